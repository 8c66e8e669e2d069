//! Code shared by all status changes (*steps*) of an order. The legal steps are `held → confirmed | released | expired`, `confirmed →
//! cancelled`, and by a late confirm `expired → confirmed`. Every step goes through [`Inventory::set_phase`], which asserts that it is
//! legal.

use crate::planted::planted;
use crate::state::entry::EntryContext;
use crate::state::hashing;
use crate::state::ledger::sku::{Taken, Use};
use crate::state::tables::pages::Packed;
use crate::state::tables::records::{Buyer, Hold, Marks, OrderRecord, Phase, key_kept_until};
use crate::state::{Inventory, hooks};
use crate::{
    BuyerHash, Content, EventKind, Fingerprint, Level, Order, OrderLine, OrderRef, Outcome, Refusal, Seated, Seats, Stamp, Status,
    Transition, Transitioned,
};

/// The order that a request refers to, as found in the state.
pub(in crate::state) struct Found {
    pub(in crate::state) at: Packed,
    pub(in crate::state) record: OrderRecord,
    /// The order's hold, which includes its buyer and lines. Present while the order is held, and if the lookup has just expired it.
    pub(in crate::state) held: Option<Hold>,
    /// The seats of the hold, if it has any.
    pub(in crate::state) seats: Option<Seats>,
}

/// The data of an order that is needed to change its status.
#[derive(Clone, Copy)]
pub(in crate::state) struct Ended<'a> {
    pub(in crate::state) buyer: &'a str,
    pub(in crate::state) lines: &'a [OrderLine],
    pub(in crate::state) created: Stamp,
}

impl<'a> From<&'a Order> for Ended<'a> {
    fn from(order: &'a Order) -> Self {
        Self { buyer: &order.buyer, lines: &order.lines, created: order.created }
    }
}

impl<'a> From<&'a Content<'_>> for Ended<'a> {
    fn from(content: &'a Content<'_>) -> Self {
        Self { buyer: &content.buyer, lines: &content.lines, created: content.created }
    }
}

impl Inventory {
    /// Finds the order that a request wants to change. `seats` are the order's seats according to the request. If the hold is past its
    /// deadline, expires it first, even if the request is then refused.
    pub(in crate::state) fn find_for_step(
        &mut self,
        cx: &mut EntryContext,
        step: &Transition<'_>,
        seats: &[Seated],
    ) -> Result<Found, Refusal> {
        self.note_texts_of_erased(cx, step);
        if cx.clock >= step.apply_before {
            return Err(Refusal::TooLate);
        }
        let at = Packed::try_new(step.order).ok_or(Refusal::UnknownOrder)?;
        let held = self.ledger.held.get(at).cloned();
        let held_seats = self.ledger.held_seats.get(at).cloned();
        let is_overdue = held.as_ref().is_some_and(|held| held.until <= cx.clock && hooks::deadline(self, held).until <= cx.clock);
        planted!(ConfirmPastDeadline => let is_overdue = false);
        if is_overdue {
            self.expire(cx, at);
        }
        let record = *self.ledger.orders.get(at).ok_or(Refusal::UnknownOrder)?;
        let found = Found { at, record, held, seats: held_seats };
        planted!(TrustOldLines => return Ok(found));
        let is_old = |content| !self.is_up_to_date(&found, content, seats);
        if self.level >= Level::PARTIAL_RETURNS && step.content.as_ref().is_some_and(is_old) {
            return Err(Refusal::OrderChanged);
        }
        Ok(found)
    }

    /// Whether a command carries the order's current lines and seats. If not, the proposing node read the order before a partial return,
    /// and its response would list outdated lines.
    fn is_up_to_date(&self, found: &Found, content: &Content<'_>, seats: &[Seated]) -> bool {
        match &found.held {
            Some(held) => held.order.lines == content.lines && found.seats.as_deref().unwrap_or_default() == seats,
            None => hashing::content_fingerprint(self.secret(), content, seats) == found.record.content,
        }
    }

    /// Returns the order data (buyer, lines, creation time and node) that the request `step` carries, if that data and `seats` match the
    /// hash in the order's `record`.
    pub(in crate::state) fn checked_content<'a>(
        &self,
        record: &OrderRecord,
        step: &'a Transition<'_>,
        seats: &[Seated],
    ) -> Option<&'a Content<'a>> {
        step.content.as_ref().filter(|content| hashing::content_fingerprint(self.secret(), content, seats) == record.content)
    }

    /// Ends a hold. Its units and seats either become confirmed, or return to the pool and no longer count towards the buyer's limits.
    pub(in crate::state) fn end_hold(&mut self, cx: &mut EntryContext, at: Packed, phase: Phase) {
        self.end_hold_with(cx, at, phase, None);
    }

    /// Like [`end_hold`](Self::end_hold), and records the order's first payment.
    pub(super) fn end_hold_with(&mut self, cx: &mut EntryContext, at: Packed, phase: Phase, payment: Option<Fingerprint>) {
        let Some(held) = self.ledger.held.remove(at) else { return };
        let (order, seats) = (&held.order, self.ledger.held_seats.remove(at));
        let taken = seats.as_deref().unwrap_or_default();
        if let Some(pending) = self.ledger.pending.remove(at) {
            self.end_pending(cx, &pending, order, taken, phase);
        } else if phase == Phase::Confirmed {
            hooks::move_seats(self, taken, Use::Held, Use::Confirmed);
            for line in self.with_implied(&order.lines).iter() {
                self.touch(cx, line.sku, |sku| sku.confirm(line.units.into()));
            }
        } else {
            hooks::move_seats(self, taken, Use::Held, Use::Free);
            self.put_back(cx, at, &order.buyer, &order.lines, Taken::Held);
        }
        let Some(record) = self.set_phase(cx, at, phase, &order.lines, order.created, payment) else { return };
        self.ledger.key_deadlines.push(record.key_until(), order.key);
        if let Some(status) = record.status() {
            cx.record(EventKind::Changed { order: at.order(), status, content: Some(order.clone()) });
            cx.annotate_seats(at.order(), seats);
        }
        self.ledger.spare_holds.keep(held);
    }

    /// Changes an order's phase, and how long its idempotency key is kept. Returns the updated record, or None for a forgotten order.
    /// A first `payment` goes into the same update, because each update hashes the record twice.
    ///
    /// # Panics
    /// If the change of phase is illegal, because it could return units twice.
    pub(super) fn set_phase(
        &mut self,
        cx: &EntryContext,
        at: Packed,
        phase: Phase,
        lines: &[OrderLine],
        created: Stamp,
        payment: Option<Fingerprint>,
    ) -> Option<OrderRecord> {
        let for_record = payment.and_then(|payment| self.route_payment(at, payment));
        let (key_until, mut changed) = (key_kept_until(self.params(), phase, created, cx.clock), None);
        self.ledger.orders.update(at, |record| {
            let arrow = (record.phase, phase);
            let legal = matches!(
                arrow,
                (Phase::Held, Phase::Confirmed | Phase::Released | Phase::Expired)
                    | (Phase::Confirmed, Phase::Cancelled)
                    | (Phase::Expired, Phase::Confirmed)
            );
            planted!(CancelTwice => let legal = true);
            assert!(legal, "no order changes its status like {arrow:?}");
            record.phase = phase;
            record.since = cx.clock;
            record.payment = for_record.or(record.payment);
            record.keep_key_until(key_until);
            changed = Some(*record);
        });
        if phase != Phase::Expired {
            self.ledger.presales.remove(at);
            self.set_mark(at, Marks::OF_HOLDS, false);
        }
        hooks::phase_changed(self, at.order(), lines, phase);
        changed
    }

    /// Returns the units of an order's lines to the pools of their SKUs and of the sales above them. They then no longer count towards the
    /// buyer's limits. Every unit that an order gives back goes through this function.
    pub(in crate::state::ledger) fn put_back(
        &mut self,
        cx: &mut EntryContext,
        at: Packed,
        buyer: &str,
        written: &[OrderLine],
        from: Taken,
    ) {
        if from == Taken::Confirmed {
            self.note_cancel(cx, at);
        }
        let lines = self.with_implied(written);
        planted!(ReturnSkipsSale => let lines = written.into());
        for line in lines.iter() {
            let Some(sku) = self.skus.kept_mut(line.sku) else { continue };
            planted!(ReturnSkipsRetired if sku.retired => continue);
            cx.touch(sku).put_back(line.units.into(), from);
            if let Some(sale) = sku.retired.then(|| sku.sale()).flatten() {
                self.note_return_of_retired(sale, line.units.into());
            }
        }
        // An erased order has no buyer's name, so use the stored hash. Remove it too: an erased order can only be returned whole.
        let hash = self.ledger.erased_buyers.remove(at).unwrap_or_else(|| self.buyer_hash(buyer));
        self.ledger.buyers.update(hash, |buyer| {
            for line in lines.iter() {
                buyer.subtract(line.sku, line.units);
            }
        });
    }

    /// Whom the order's units count for. Only a catch-up sells an erased order, which has no `name`.
    pub(super) fn buyer_of(&self, order: Packed, name: &str) -> BuyerHash {
        self.ledger.erased_buyers.get(order).copied().unwrap_or_else(|| self.buyer_hash(name))
    }

    /// Counts an order's units towards its buyer's limits. `lines` must include the implied lines.
    pub(super) fn count(&mut self, buyer: &str, order: Packed, lines: &[OrderLine]) {
        let hash = self.buyer_of(order, buyer);
        let mut buyer = self.ledger.buyers.get(hash).cloned().unwrap_or_else(|| Buyer::new(order));
        for line in lines {
            buyer.add(line.sku, line.units);
        }
        self.ledger.buyers.insert(hash, buyer);
    }

    /// Records an event with the order's new status, and its seats.
    pub(super) fn record_change(&self, cx: &mut EntryContext, at: Packed, content: Option<Order>, seats: Option<Seats>) {
        let Some(status) = self.status_of(at) else { return };
        cx.record(EventKind::Changed { order: at.order(), status, content });
        cx.annotate_seats(at.order(), seats);
    }

    fn status_of(&self, at: Packed) -> Option<Status> {
        self.ledger.orders.get(at)?.status().or_else(|| self.ledger.held.get(at).map(|held| self.status_of_hold(held)))
    }

    /// The refusal of a step that the order's status does not allow.
    pub(in crate::state) fn wrong_state(&self, found: &Found) -> Refusal {
        let held = found.held.as_ref().map(|held| self.status_of_hold(held));
        found.record.status().or(held).map_or(Refusal::UnknownOrder, |status| Refusal::OrderState { status })
    }
}

/// Copies a request's seats into the shared form that events use. None if there are no seats.
pub(in crate::state) fn shared(seats: &[Seated]) -> Option<Seats> {
    (!seats.is_empty()).then(|| seats.into())
}

/// The outcome of a successful status change. `changed` is false if the order already had that status.
pub(in crate::state) fn transitioned(order: OrderRef, status: Status, changed: bool) -> Outcome {
    Outcome::Transitioned(Transitioned { order, status, changed })
}
