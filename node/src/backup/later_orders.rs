//! The orders that a restore to an earlier point loses, and what became of the orders that it keeps.
//!
//! A lost order may have replaced others. Only the last confirmed order of such a chain is entered again, so it names the kept order with
//! which the chain began, and takes over the newest payment that would otherwise be lost.

use std::collections::BTreeMap;
use std::iter::successors;
use std::sync::Arc;

use holdfast_inventory::history::Ending;
use holdfast_inventory::{
    Applied, EntryAt, EventKind, Inventory, Order, OrderLines, OrderOption, OrderOptions, OrderRef, RefundDue, RefundId, Seated, Stamp,
    Status,
};

use super::later_stock::LaterStock;

/// Collects both from the entries after the point.
#[derive(Debug, Default)]
pub(super) struct LaterOrders {
    /// Those accepted after the point, but for holds that were released without a successor.
    lost: BTreeMap<OrderRef, Lost>,
    kept: BTreeMap<OrderRef, Kept>,
    /// The records of payments that have bought nothing.
    pub(super) refused: Vec<(EntryAt, Arc<RefundDue>)>,
    /// What these orders have done to the stock.
    pub(super) stock: LaterStock,
}

/// An order that was accepted and confirmed after the point.
pub(super) struct LostOrder<'a> {
    /// With the lines that it has left. It may have been erased since.
    pub(super) order: &'a Order,
    /// Its seats, texts and channel.
    pub(super) options: &'a OrderOptions,
    /// When it was confirmed.
    pub(super) paid_at: Option<Stamp>,
    /// The payments of its chain that the restore loses, newest first, each with its order.
    pub(super) payments: Vec<(OrderRef, &'a str)>,
    /// The confirmed order from before the point that it has replaced, directly or not.
    pub(super) replaces: Option<OrderRef>,
}

/// A cancel of paid units of a lost order. The restored cluster will never list its refund.
#[derive(Debug)]
pub(super) struct LostCancel {
    /// Its entry.
    pub(super) at: EntryAt,
    /// The record that pays it. None below level 15.
    pub(super) id: Option<RefundId>,
    /// The cancelled units.
    pub(super) lines: OrderLines,
    /// Their seats.
    pub(super) seats: Vec<Seated>,
    /// Whether the order went on with other units.
    pub(super) is_partial: bool,
    /// Whether some of these goods were called off at that time.
    pub(super) in_call_off: bool,
}

/// What happened after the point to an order from before it.
pub(super) enum LaterChange<'a> {
    /// It was paid, with this payment if the shop named one.
    Paid(Option<&'a str>),
    /// Its late payment has got these seats instead of its own.
    Reseated(&'a [Seated]),
    /// These units and seats of it were returned.
    Reduced(&'a OrderLines, &'a [Seated]),
    /// It was held at the point, and was released unpaid.
    Released,
    /// It was cancelled, and no lost order takes its place.
    Cancelled,
    /// Its import was taken back.
    TakenBack,
}

#[derive(Debug)]
struct Lost {
    order: Order,
    options: OrderOptions,
    status: Status,
    paid_at: Option<Stamp>,
    cancels: Vec<LostCancel>,
}

#[derive(Debug, Default)]
struct Kept {
    confirmed_at: Option<EntryAt>,
    payment: Option<(EntryAt, Arc<str>)>,
    /// Its payments that have bought nothing.
    refused: Vec<Arc<str>>,
    reseated: Option<(EntryAt, Vec<Seated>)>,
    returns: Vec<(EntryAt, OrderLines, Vec<Seated>)>,
    /// Its last ending.
    ended: Option<(EntryAt, Ending)>,
}

impl LaterOrders {
    /// The orders that were accepted after the point and are still confirmed, oldest first.
    pub(super) fn lost(&self) -> impl Iterator<Item = LostOrder<'_>> {
        self.lost.values().filter(|lost| lost.status == Status::Confirmed).map(|last| self.with_chain(last))
    }

    /// The cancels of paid units of the orders that were accepted after the point. A replacement or a take-back is none.
    pub(super) fn cancels(&self) -> impl Iterator<Item = (LostOrder<'_>, &LostCancel)> {
        self.lost.values().flat_map(move |lost| lost.cancels.iter().map(move |cancel| (self.with_chain(lost), cancel)))
    }

    /// Whether this lost order, or the last one that has replaced it, is still confirmed.
    pub(super) fn ends_confirmed(&self, order: OrderRef) -> bool {
        let chain = successors(self.lost.get(&order), |lost| self.lost.get(&lost.options.replaced_by()?));
        chain.last().is_some_and(|last| last.status == Status::Confirmed)
    }

    fn with_chain<'a>(&'a self, last: &'a Lost) -> LostOrder<'a> {
        let chain = successors(Some(last), |lost| self.lost.get(&lost.options.replaces()?));
        let first = chain.clone().last().and_then(|first| first.options.replaces());
        let was_confirmed = |order: &OrderRef| match self.kept.get(order).and_then(|kept| kept.ended).map(|(_, ending)| ending) {
            Some(Ending::Replaced(_) | Ending::Cancelled | Ending::TakenBack) => true,
            Some(Ending::Expired | Ending::Released | Ending::ReplacedUnpaid(_)) | None => false,
        };
        let payments = chain.filter_map(|lost| Some((lost.order.at, lost.options.payment()?))).collect();
        LostOrder { order: &last.order, options: &last.options, paid_at: last.paid_at, payments, replaces: first.filter(was_confirmed) }
    }

    /// The changes to repeat in the restored cluster before the lost orders are entered, each with its time.
    ///
    /// They keep their sequence, because the records of returns depend on whether the payment had come. Only what a hold gave back moves
    /// behind its confirm: the restored hold may have expired.
    pub(super) fn changes(&self) -> impl Iterator<Item = (OrderRef, Stamp, LaterChange<'_>)> {
        let mut all = Vec::new();
        for (order, kept) in &self.kept {
            let turn = |at: EntryAt| kept.confirmed_at.map_or(at.index, |confirmed| at.index.max(confirmed.index));
            all.extend(self.changes_of(kept).into_iter().map(|(at, change)| (turn(at), (*order, at.stamp, change))));
        }
        all.sort_by_key(|(turn, _)| *turn);
        all.into_iter().map(|(_, change)| change)
    }

    fn changes_of<'a>(&self, kept: &'a Kept) -> Vec<(EntryAt, LaterChange<'a>)> {
        let cancelled = match kept.ended {
            Some((at, Ending::TakenBack)) => return vec![(at, LaterChange::TakenBack)],
            Some((at, Ending::Released | Ending::ReplacedUnpaid(_))) => return vec![(at, LaterChange::Released)],
            Some((at, Ending::Cancelled)) => Some((at, LaterChange::Cancelled)),
            Some((at, Ending::Replaced(next))) => (!self.ends_confirmed(next)).then_some((at, LaterChange::Cancelled)),
            Some((_, Ending::Expired)) | None => None,
        };
        // The payment of a cancelled order is repeated too, so that the restored cluster has its refund. One that came after the cancel
        // is among the refused ones, which are repeated last.
        let payment = kept.payment.as_ref().filter(|(at, id)| kept.confirmed_at == Some(*at) || !kept.refused.contains(id));
        let confirm = kept.confirmed_at.filter(|confirmed| payment.is_none_or(|(at, _)| at.index > confirmed.index));
        let confirm = confirm.map(|at| (at, LaterChange::Paid(None)));
        confirm
            .into_iter()
            .chain(payment.map(|(at, id)| (*at, LaterChange::Paid(Some(&**id)))))
            .chain(kept.reseated.iter().map(|(at, seats)| (*at, LaterChange::Reseated(seats))))
            .chain(kept.returns.iter().map(|(at, lines, seats)| (*at, LaterChange::Reduced(lines, seats))))
            .chain(cancelled)
            .collect()
    }

    /// Takes the events of the next entry after the point.
    pub(super) fn take(&mut self, applied @ Applied { index, stamp, events, .. }: &Applied, state: &Inventory) {
        self.stock.take(applied);
        let entry = EntryAt { index: *index, stamp: *stamp };
        let cancel = |lines: &OrderLines, seats: &[Seated], is_partial| LostCancel {
            at: entry,
            id: None,
            lines: lines.clone(),
            seats: seats.to_vec(),
            is_partial,
            in_call_off: lines.iter().any(|line| state.is_under_call_off(line.sku)),
        };
        for event in events {
            match &event.kind {
                EventKind::Accepted { order, status } => {
                    let paid_at = (*status == Status::Confirmed).then_some(*stamp);
                    self.lost.insert(
                        order.at,
                        Lost { order: order.clone(), options: OrderOptions::NONE, status: *status, paid_at, cancels: Vec::new() },
                    );
                }
                EventKind::Changed { order, status, .. } => self.take_status(*order, *status, entry),
                EventKind::Reduced { order, returned, left, .. } => match self.lost.get_mut(order) {
                    Some(lost) => {
                        lost.order.lines.clone_from(left);
                        lost.cancels.extend((lost.status == Status::Confirmed).then(|| cancel(returned, &[], true)));
                    }
                    None => self.kept.entry(*order).or_default().returns.push((entry, returned.clone(), Vec::new())),
                },
                kind => kind.options().into_iter().for_each(|(order, options)| self.take_options(order, &options, entry)),
            }
        }
        // Only now, because the seats of a cancel follow it.
        for (order, ending) in (0..events.len()).filter_map(|at| Ending::in_entry(events, at)) {
            let Some(lost) = self.lost.get_mut(&order) else {
                self.kept.entry(order).or_default().ended = Some((entry, ending));
                continue;
            };
            match ending {
                Ending::Cancelled => lost.cancels.push(cancel(&lost.order.lines, lost.options.seats(), false)),
                Ending::Released => drop(self.lost.remove(&order)),
                // These stay in the table: for a late confirm, as links of their chain, or for the refunds of earlier cancels.
                Ending::Expired | Ending::ReplacedUnpaid(_) | Ending::Replaced(_) | Ending::TakenBack => {}
            }
        }
        for event in events {
            if let Some(refund) = event.kind.refund() {
                self.take_refund(entry, refund);
            }
        }
    }

    fn take_refund(&mut self, at: EntryAt, refund: &Arc<RefundDue>) {
        if refund.earlier.is_empty() && !refund.is_whole {
            let mut cancels = self.lost.get_mut(&refund.order).into_iter().flat_map(|lost| &mut lost.cancels);
            if let Some(cancel) = cancels.find(|cancel| cancel.at == at && cancel.id.is_none()) {
                cancel.id = Some(refund.id);
            }
        } else if !refund.earlier.is_empty() {
            let cancels = self.lost.values_mut().flat_map(|lost| &mut lost.cancels);
            for cancel in cancels.filter(|cancel| cancel.id.is_some_and(|id| refund.earlier.contains(&id))) {
                cancel.id = Some(refund.id);
            }
        }
        // A cancel of a kept order is repeated in the restored cluster, and gets its id again there.
        if refund.is_whole {
            self.refused.push((at, Arc::clone(refund)));
            for paid in &refund.payments {
                self.kept.entry(paid.order).or_default().refused.push(Arc::clone(&paid.payment));
            }
        }
    }

    fn take_status(&mut self, order: OrderRef, status: Status, at: EntryAt) {
        match (self.lost.get_mut(&order), status) {
            (Some(lost), _) => (lost.status, lost.paid_at) = (status, lost.paid_at.or((status == Status::Confirmed).then_some(at.stamp))),
            (None, Status::Confirmed) => self.kept.entry(order).or_default().confirmed_at = Some(at),
            (None, Status::Held { .. } | Status::Expired | Status::Released | Status::Cancelled) => {}
        }
    }

    fn take_options(&mut self, order: OrderRef, options: &OrderOptions, at: EntryAt) {
        if let Some(lost) = self.lost.get_mut(&order) {
            if let Some(cancel) = lost.cancels.last_mut() {
                cancel.seats.extend_from_slice(options.seats_back());
            }
            return lost.options.extend(options.iter().cloned());
        }
        if options.iter().any(|option| *option == OrderOption::Reseated) {
            self.kept.entry(order).or_default().reseated = Some((at, options.seats().to_vec()));
        }
        if options.payment().is_none() && options.seats_back().is_empty() {
            return;
        }
        let kept = self.kept.entry(order).or_default();
        kept.payment = options.payment().map(|id| (at, id.into())).or(kept.payment.take());
        if let Some((_, _, seats)) = kept.returns.last_mut() {
            seats.extend_from_slice(options.seats_back());
        }
    }
}
