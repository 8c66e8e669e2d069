//! A place follows its winner's exchange, and buyers who wait only for goods that are over hold nobody back.

use holdfast_inventory::{
    Applied, BY_THE_LINE, EventKind, Fate, Inventory, OrderLine, OrderRef, Outcome, Party, PlaceRef, Request, SkuId, Stamp, Status, Ticket,
    Transitioned,
};

use super::guards::party;
use super::{Queue, Turns};
use crate::offers::Shop;
use crate::tally::{Seen, Tally};
use crate::violation::{Checked, hold};

impl Turns {
    /// Whether the request may return units to a line. An exchanged order can also have goods of other sales.
    pub(super) fn is_return_to_line(&self, request: &Request<'_>, shop: Shop<'_>) -> bool {
        match request.bare() {
            Request::ReleasePart(part) | Request::CancelPart(part) => {
                let mut queues = part.lines.iter().filter_map(|line| self.lines.get(&shop.top(line.sku)));
                queues.any(|queue| queue.places.iter().any(|spot| spot.offer == Some(part.step.order)))
            }
            other => matches!(other, Request::Release(_) | Request::Cancel(_)),
        }
    }

    /// Notes that `request` has replaced the order `old` by `new`.
    pub(super) fn note_replaced(&mut self, old: OrderRef, (request, new): (&Request<'_>, OrderRef), shop: Shop<'_>, tally: &mut Tally) {
        let author = request.options().author();
        self.note_return(Outcome::Transitioned(Transitioned { order: old, status: Status::Cancelled, changed: true }), author);
        let (Request::Order(order), Some(former)) = (request.bare(), request.options().former()) else { return };
        for (sku, line) in &mut self.lines {
            let units = |lines: &[OrderLine]| lines.iter().filter(|line| shop.top(line.sku) == *sku).map(|line| line.units).sum::<u32>();
            let (is_offer, is_whole) =
                (!order.confirm && request.options().hold_ttl().is_none(), units(&order.lines) >= units(&former.lines).max(1));
            let follows = *former.buyer == *order.buyer && (is_whole || is_offer);
            if let Some(spot) = line.places.iter_mut().find(|spot| follows && spot.offer == Some(old)) {
                (spot.offer, spot.mark.fate, spot.mark.by) = (Some(new), Some(if is_offer { Fate::Held } else { Fate::Paid }), None);
                if is_offer && (!is_whole || party(author) == Party::Operator) {
                    spot.note_changer(party(author));
                }
                spot.exchanged_by = spot.exchanged_by.max(Some(party(author)));
                spot.exchanged_for = order.lines.iter().map(|line| line.sku).find(|goods| shop.top(*goods) == *sku);
                tally.saw(Seen::PlaceFollowed);
            }
        }
    }
}

impl Queue {
    /// Whether somebody waits for goods that are not over.
    pub(super) fn has_waiting(&self, shop: Shop<'_>, at: Stamp) -> bool {
        let is_over = |goods: &SkuId| shop.is_over(*goods, at) || shop.is_called_off(*goods);
        self.places.iter().any(|spot| spot.waits && !spot.choices.iter().all(is_over))
    }

    /// A place has its winner's newest order. Its exchange may come to count as a change, but only in an entry that makes an offer.
    pub(super) fn compare_exchanges(&mut self, sku: SkuId, applied: &Applied, head: &Inventory) -> Checked {
        let has_served =
            applied.events.iter().any(|event| matches!(&event.kind, EventKind::Accepted { order, .. } if order.node == BY_THE_LINE));
        for (ticket, spot) in (0..).map(Ticket).zip(&mut self.places).filter(|(_, spot)| spot.exchanged_by.is_some()) {
            let place = head.place(PlaceRef { sku, ticket });
            let is_true = |place: &holdfast_inventory::Place| {
                place.exchanged_by == spot.exchanged_by && place.order.is_none_or(|order| Some(order) == spot.offer)
            };
            hold!(TrueRecord, place.as_ref().is_some_and(is_true), "{sku} has {place:?} for {spot:?}");
            if has_served && place.is_some_and(|place| place.mark.changed_by == spot.exchanged_by) {
                spot.mark.changed_by = spot.mark.changed_by.max(spot.exchanged_by);
            }
        }
        Ok(())
    }
}
