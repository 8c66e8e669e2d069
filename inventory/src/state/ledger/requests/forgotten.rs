//! Cancels of orders of any age. The state has no record of a forgotten order, so it trusts the status, buyer and lines that a node has
//! read from its order log. It only checks that the order has not changed since that read.
//!
//! Every order hashes to one of a fixed number of *slots*. A confirmed order changes only when it returns units, and each return stores the
//! entry's log index in the order's slot. So the order is unchanged if its slot is not above `read_at`, the index of the read. Ordinary
//! cancels update the slot too: a node may read an order that is then cancelled normally and forgotten before the node's own cancel is
//! applied. From level 15 on, a refund record and an honoured order update the slot as well.

use super::transition::Found;
use crate::planted::planted;
use crate::state::entry::EntryContext;
use crate::state::tables::pages::Packed;
use crate::state::tables::records::{OrderRecord, Phase};
use crate::state::tables::slots::slot;
use crate::state::{Inventory, hashing};
use crate::{LogIndex, OrderLine, OrderOptions, OrderRef, Refusal, Seated, Status, Transition};

impl Inventory {
    /// A log index after which the order has returned no units. If the state has forgotten the order, an order log that has reached this
    /// index has its current status and lines. Zero below [`Level::L9_YEARS`](crate::Level::L9_YEARS), where a forgotten order never
    /// changes.
    pub fn last_cancel_in_slot(&self, order: OrderRef) -> LogIndex {
        self.slots.last(self.secret(), order)
    }

    /// The number of the order's cancel slot. Tests use it to find orders whose cancels collide.
    #[doc(hidden)]
    pub fn slot_of(&self, order: OrderRef) -> u64 {
        slot(self.secret(), order)
    }

    /// Finds the order that a request returns units of. For a forgotten order, rebuilds the record from the data in the request.
    pub(in crate::state) fn find_for_return(
        &mut self,
        cx: &mut EntryContext,
        step: &Transition<'_>,
        options: &OrderOptions,
    ) -> Result<Found, Refusal> {
        match (self.find_for_step(cx, step, options.seats()), options.forgotten()) {
            (Err(Refusal::UnknownOrder), Some((read_at, status))) => self.recall(cx, step, options.seats(), read_at, status),
            (found, _) => found,
        }
    }

    /// Finds the order, of any age, whose history a node [has read](crate::OrderOption::HistoryRead). Refuses if the order may have got
    /// another status or a refund record since.
    pub(in crate::state) fn find_as_read(
        &mut self,
        cx: &mut EntryContext,
        step: &Transition<'_>,
        options: &OrderOptions,
    ) -> Result<Found, Refusal> {
        let (read_at, status) = options.history_read().ok_or(Refusal::UnknownOrder)?;
        let found = match self.find_for_step(cx, step, options.seats()) {
            Err(Refusal::UnknownOrder) => self.recall(cx, step, options.seats(), read_at, status)?,
            found => found?,
        };
        let has_status = found.record.status().map_or(matches!(status, Status::Held { .. }), |now| now == status);
        if has_status && self.last_cancel_in_slot(step.order) <= read_at { Ok(found) } else { Err(Refusal::OrderChanged) }
    }

    /// Whether a confirmed order is too old for a cancel with these options.
    pub(in crate::state) fn is_too_old(&self, cx: &EntryContext, found: &Found, options: &OrderOptions) -> bool {
        options.forgotten().is_none() && cx.clock >= found.record.since + self.params().cancel_window
    }

    /// Checks that the SKUs have at least these units confirmed. This fails only if a node has sent wrong lines for a forgotten order. Such
    /// a request must not crash the cluster: neither in its own entry, nor later, when the order that really owned the returned units is
    /// cancelled.
    pub(in crate::state) fn validate_confirmed(&self, lines: &[OrderLine]) -> Result<(), Refusal> {
        lines.iter().try_for_each(|&OrderLine { sku, units }| {
            let confirmed = self.skus.record(sku).map_or(0, |sku| sku.confirmed);
            u32::try_from(confirmed).ok().filter(|left| *left < units).map_or(Ok(()), |left| Err(Refusal::MoreThanLeft { sku, left }))
        })
    }

    /// Stores this entry's index in the cancel slot of a confirmed order that returns units.
    pub(in crate::state) fn note_cancel(&mut self, cx: &EntryContext, at: Packed) {
        planted!(SlotOnlyIfForgotten if self.ledger.orders.get(at).is_some() => return);
        self.slots.note(&self.founding.secret, at.order(), cx.index);
    }

    fn recall(
        &self,
        cx: &EntryContext,
        step: &Transition<'_>,
        seats: &[Seated],
        read_at: LogIndex,
        status: Status,
    ) -> Result<Found, Refusal> {
        let at = Packed::try_new(step.order).filter(|_| (step.order.index..cx.index).contains(&read_at));
        let is_goods = |line: &OrderLine| self.skus.record(line.sku).is_some_and(|sku| !sku.is_sale());
        let content =
            step.content.as_ref().filter(|content| self.validate_shape(&content.lines).is_ok() && content.lines.iter().all(is_goods));
        let (at, content) = at.zip(content).ok_or(Refusal::UnknownOrder)?;
        let is_outdated = self.last_cancel_in_slot(step.order) > read_at;
        planted!(IgnoreSlot => let is_outdated = false);
        if is_outdated {
            return Err(Refusal::OrderChanged);
        }
        // The order is in the dropped part of history. The node may have read it while the history that contains its cancel was being
        // dropped, so the status may be stale. On retry the node finds that the order is dropped.
        let is_dropped = step.order.index < self.erased.dropped_before();
        planted!(RecallDropped => let is_dropped = false);
        if is_dropped {
            return Err(Refusal::OrderChanged);
        }
        let phase = match status {
            // A held order is never forgotten, so the hold must have ended after the node read it.
            Status::Held { .. } => return Err(Refusal::OrderChanged),
            Status::Confirmed => Phase::Confirmed,
            Status::Released => Phase::Released,
            Status::Expired => Phase::Expired,
            Status::Cancelled => Phase::Cancelled,
        };
        let content = hashing::content_fingerprint(self.secret(), content, seats);
        Ok(Found {
            at,
            record: OrderRecord { since: cx.clock, content, key_until_minute: 0, phase, keyed: false, replaced: false, payment: None },
            held: None,
            seats: None,
        })
    }
}
