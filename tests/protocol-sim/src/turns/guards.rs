//! The safeguards in the record of the lines: changes of places, the fate of each ticket, and the rules against steering.

use holdfast_inventory::{
    Applied, Author, EventKind, Fate, Inventory, Millis, OrderRef, Outcome, Party, PlaceChange, PlaceRef, Sku, SkuId, Stamp, Status,
    Ticket, Transitioned,
};

use super::{Queue, Spot, Turns};
use crate::offers::Shop;
use crate::tally::{Seen, Tally};
use crate::violation::{Checked, hold};

/// What the rules compare from one entry to the next.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Times {
    closes_at: Option<Stamp>,
    /// How long an offer of each of its goods is held.
    offers: Vec<(SkuId, Millis)>,
}

impl Turns {
    /// The fates that an entry's events give to earlier offers.
    pub(super) fn note_fates(&mut self, applied: &Applied, tally: &mut Tally) {
        for event in &applied.events {
            let EventKind::Changed { order, status, .. } = event.kind else { continue };
            let Some(spot) = self.offered(order) else { continue };
            let fate = fate_of(status);
            spot.mark.fate = Some(fate);
            if fate != Fate::Held {
                tally.saw(Seen::OfferEnded);
            }
        }
    }

    /// Notes the author of a request that returned an offer, or a part of it.
    pub(super) fn note_return(&mut self, outcome: Outcome, author: &Author) {
        let Outcome::Transitioned(Transitioned { order, status, changed: true }) = outcome else { return };
        match (self.offered(order), fate_of(status)) {
            (Some(spot), Fate::Returned) => spot.mark.by = Some(party(author)),
            (Some(spot), _) => spot.note_changer(party(author)),
            (None, _) => {}
        }
    }

    /// The quantity to which the place of this attempt to join was lowered.
    pub(crate) fn lowered(&self, attempt: usize) -> Option<u32> {
        self.lines.values().flat_map(|line| &line.places).find(|spot| spot.attempt == attempt)?.lowered
    }

    fn offered(&mut self, order: OrderRef) -> Option<&mut Spot> {
        self.lines.values_mut().flat_map(|line| &mut line.places).find(|spot| spot.offer == Some(order))
    }
}

impl Queue {
    /// Whether its units are kept for a draw at this stamp. A line without a beacon may draw itself within the entry.
    pub(super) fn keeps_units(&self, stamp: Stamp) -> bool {
        self.is_pending() && (self.terms.order.beacon().is_some() || self.terms.order.draw_at() > Some(stamp))
    }

    pub(super) fn is_pending(&self) -> bool {
        self.drawn.is_none() && !self.ended
    }

    /// Whether a buyer has had a whole share. The lines of a run have at most a hundred tickets.
    pub(super) fn is_share_used(&self, buyer: &str) -> bool {
        self.places.iter().filter(|spot| spot.buyer == buyer && !spot.is_erased).count() >= (self.terms.max_places as usize / 2).min(3)
    }

    pub(super) fn note_change(&mut self, ticket: usize, change: PlaceChange, by: Party, changed: bool, tally: &mut Tally) -> Checked {
        let Some(spot) = self.places.get_mut(ticket).filter(|spot| !spot.served) else {
            hold!(OnePlace, false, "ticket {ticket} is served or unknown, and takes {change:?}");
            return Ok(());
        };
        match change {
            PlaceChange::Remove => {
                // A place that left can be removed until its turn.
                let is_right = if changed { spot.waits || !spot.is_over } else { !spot.waits };
                hold!(OnePlace, is_right, "{spot:?} is removed: {changed}");
                if changed {
                    (spot.waits, spot.is_over, spot.mark.fate, spot.mark.by) = (false, true, Some(Fate::Removed), Some(by));
                }
            }
            PlaceChange::Choose | PlaceChange::Finish => unreachable!("the models in `inventory` and the workloads of chaos do these"),
            PlaceChange::Lower(to) => {
                hold!(
                    OnePlace,
                    spot.waits && to <= spot.wants.0 && changed == (to < spot.wants.0),
                    "{spot:?} is lowered to {to}: {changed}"
                );
                (spot.wants.0, spot.lowered) = (to, Some(to));
                if changed {
                    spot.note_changer(by);
                }
                if changed && spot.is_aside {
                    tally.saw(Seen::AsideLowered);
                }
            }
        }
        Ok(())
    }

    /// Compares the public record after an entry, and the settings with those before it.
    pub(super) fn compare_guarded(&mut self, sku: &Sku, shop: Shop<'_>, head: &Inventory) -> Checked {
        let hold_ttl = |goods| shop.get(goods).map(|offer| offer.settings.hold_ttl).filter(|ttl| ttl.0 > 0);
        let offer = |goods| (goods, self.terms.offer_ttl.or(hold_ttl(goods)).unwrap_or(Millis(u64::MAX)));
        let now = Times { closes_at: sku.settings.closes_at, offers: shop.goods_of(sku.id).map(offer).collect() };
        let before = self.times.replace(now.clone());
        for (ticket, spot) in (0..).map(Ticket).zip(&self.places).filter(|_| sku.changed_at == head.last_index()) {
            let mark = head.place(PlaceRef { sku: sku.id, ticket }).map(|place| place.mark);
            hold!(TrueRecord, mark == Some(spot.mark), "the record of {} has {mark:?} for {spot:?}", sku.id);
        }
        let Some(draw_at) = self.terms.order.draw_at().filter(|_| !self.ended) else {
            return Ok(());
        };
        let has_moved = self.is_pending() && before.as_ref().is_none_or(|before| before.closes_at != now.closes_at);
        hold!(LineGuarded, !has_moved || now.closes_at.is_none_or(|at| at > draw_at), "{sku:?} closes before its draw at {draw_at}");
        let is_frozen = draw_at <= head.clock() && !self.places.is_empty();
        let falls = |(goods, was): &(SkuId, Millis)| now.offers.iter().any(|(same, offer)| same == goods && offer < was);
        let is_shortened = before.iter().flat_map(|before| &before.offers).any(falls);
        hold!(LineGuarded, !(is_frozen && is_shortened), "{before:?} becomes {now:?} for {}", sku.id);
        Ok(())
    }
}

impl Spot {
    pub(super) fn note_changer(&mut self, by: Party) {
        self.mark.changed_by = self.mark.changed_by.max((by != Party::Buyer).then_some(by));
    }

    /// Whether a line must pass it over.
    pub(super) fn is_refused(&self, head: &Inventory) -> bool {
        String::from_utf8_lossy(&head.policy().bytes).contains(&format!("\"{}\"", self.buyer))
    }
}

pub(super) fn party(author: &Author) -> Party {
    match author {
        Author::Buyer => Party::Buyer,
        Author::Shop => Party::Shop,
        Author::Operator(_) => Party::Operator,
    }
}

pub(super) fn fate_of(status: Status) -> Fate {
    match status {
        Status::Held { .. } => Fate::Held,
        Status::Confirmed => Fate::Paid,
        Status::Expired => Fate::Expired,
        Status::Released | Status::Cancelled => Fate::Returned,
    }
}
