//! Turns the state of a backup into the first state of a new cluster.
//!
//! A restore is not a log entry: every member of the new cluster starts from a snapshot of the result. All of them run this build,
//! so the new cluster has the newest level.

use std::sync::Arc;

use super::entry::EntryContext;
use super::hashing::order_fingerprint;
use super::tables::pages::Packed;
use super::tables::session::Sessions;
use super::{ErasedOrders, Inventory};
use crate::catch_up::{LaterErasure, Restore, Restoring};
use crate::planted::planted;
use crate::{
    Applied, BuyerName, Entry, EntryAt, Fingerprint, Level, LogIndex, MemberRecords, Membership, Millis, NodeId, Order, OrderRef, Policy,
    Seated, SkuId,
};

impl Inventory {
    /// Sets cluster time back, before a [`restore`](Self::restore). Every running timer keeps its remaining time: holds, the retention of
    /// idempotency keys, orders and buyers, and the rate limits of waiting lines. Retention may end up to a minute later.
    ///
    /// Dates that operators have set do not move: opening hours and the times of draws. Neither does an order's creation time, because it
    /// is part of the hash by which the state verifies the order.
    pub fn set_time_back(&mut self, by: Millis) {
        self.clock = self.clock.before(by);
        self.ledger.set_back(by);
        let adjusted: Vec<_> = (0..self.adjustments.pages()).flat_map(|page| self.adjustments.page(page)).map(|(key, _)| *key).collect();
        for key in adjusted {
            self.adjustments.update(key, |adjustment| adjustment.made = adjustment.made.before(by));
        }
        self.adjustment_deadlines.set_back(by);
        self.timeline.set_back(by);
        for entry in [&mut self.latest.erasure, &mut self.latest.backup].into_iter().flatten() {
            entry.stamp = entry.stamp.before(by);
        }
        if let Some(begin) = &mut self.history_begin {
            begin.dropped_at = begin.dropped_at.before(by);
        }
        for monitor in Arc::make_mut(&mut self.monitors) {
            (monitor.done, monitor.due) = (monitor.done.map(|done| done.before(by)), monitor.due.before(by));
        }
        for id in (0..self.skus.numbers()).map(SkuId) {
            if let Some(sku) = self.skus.get_mut(id) {
                sku.stopped = sku.stopped.map(|stopped| stopped.before(by));
            }
        }
        Arc::make_mut(&mut self.restores).set_back(by);
        self.set_pauses_back(by);
        self.remedies.set_back(by);
        self.set_lines_back(by);
    }

    /// Makes the founders the only members, and begins the [catch-up](crate::catch_up). All slices return to the pool. The secret and the
    /// epoch are kept, so the ids and idempotency keys of all orders stay valid.
    ///
    /// The cancel slots are kept too. They hold log indexes of the backup, which are below every read index of the new cluster.
    ///
    /// # Panics
    /// If no log index lies between the last applied one and the first new one. The restore needs one for the entry that drops the old
    /// members.
    pub fn restore(&mut self, restoring: &Restoring<'_>) -> Applied {
        let Restoring { at, founders, policy, cluster, catches_up, pending } = *restoring;
        let restore = Restore { cluster, index: self.last_index, digest: self.digest, first: at, through: pending, is_repeated: false };
        // Dropping all members closes their sessions. That moves units between slices and pool only, so it has no events.
        self.apply(LogIndex(at.0.saturating_sub(1)), &Entry::Membership(Membership::default()));
        // A new disk counts its incarnations from 1. If the node id still had an old session, the node's request would be refused as
        // outdated.
        self.sessions = Sessions::default();
        let nodes: Vec<NodeId> = founders.iter().map(|record| record.node).collect();
        self.member_records = Arc::new(MemberRecords::first(&nodes, founders));
        self.raise_level(Level::NEWEST);
        if let Some(bytes) = policy {
            self.policy = Policy { version: self.policy.version.saturating_add(1), bytes: bytes.into() };
        }
        // The new cluster has no backup yet. The monitors stay, so that a program which nobody starts again becomes overdue.
        self.latest.backup = None;
        let excused_until = self.clock;
        planted!(RestoreIsOutage => let excused_until = crate::Stamp(0));
        self.excuse_gaps_until(excused_until);
        self.forget_outage_report();
        let restores = Arc::make_mut(&mut self.restores);
        restores.begin(restore, self.clock);
        if !catches_up {
            restores.end(EntryAt { index: at, stamp: self.clock });
        }
        let membership = self.member_records.membership().clone();
        self.apply(at, &Entry::Membership(membership))
    }

    /// The orders that the restored history must not show with their buyers. Call it before the [restore](Self::restore).
    pub fn erased_with(&self, later: &[LaterErasure]) -> ErasedOrders {
        let mut erased = self.erased.clone();
        for at in later.iter().flat_map(|later| self.to_erase(later, self.last_index)) {
            erased.pages_mut().insert(at, ());
        }
        erased
    }

    /// Repeats the erasures that came after the restored point. Call it after the [restore](Self::restore). `read` looks up an order and
    /// its seats in history. Such an order may still be held at that point, unlike one that a command erases.
    pub fn erase_again<E>(
        &mut self,
        later: &[LaterErasure],
        mut read: impl FnMut(OrderRef) -> Result<Option<(Order, Vec<Seated>)>, E>,
    ) -> Result<(), E> {
        let point = self.restores.all().last().map_or(self.last_index, |restore| restore.index);
        let mut cx = EntryContext::new(self.last_index, self.clock);
        for later in later {
            for at in self.to_erase(later, point) {
                let held = self.unname_hold(at);
                let buyer = later.buyer.or_else(|| held.as_ref().map(|(order, _)| self.buyer_hash(&order.buyer)));
                if self.ledger.orders().get(at).is_some() {
                    let content = if held.is_some() { held } else { read(at.order())? };
                    let masked = content.map_or(0, |(order, seats)| {
                        order_fingerprint(self.secret(), &Order { buyer: BuyerName::default(), ..order }, &seats)
                    });
                    self.mask_order(at, Fingerprint(masked));
                }
                if let Some(buyer) = buyer {
                    self.keep_erased_buyer(at, buyer);
                }
                self.erased.pages_mut().insert(at, ());
            }
            for place in self.places_to_erase(&later.erasure.places) {
                self.erase_place(&mut cx, place);
            }
            self.latest.erasure = Some(EntryAt { index: self.last_index, stamp: self.clock });
        }
        Ok(())
    }

    /// The orders of an erasure that the state had at `point`, and has not erased.
    fn to_erase(&self, later: &LaterErasure, point: LogIndex) -> Vec<Packed> {
        let orders = later.erasure.orders.iter().copied().filter(|order| order.index <= point && !self.erased.contains(*order));
        orders.filter_map(Packed::try_new).collect()
    }
}
