//! Turns the state of a backup into the first state of a new cluster.
//!
//! A restore is not a log entry: every member of the new cluster starts from a snapshot of the result. So a restore requires no particular
//! level, and leaves the level unchanged.

use std::sync::Arc;

use super::Inventory;
use super::tables::session::Sessions;
use crate::planted::planted;
use crate::{Applied, Entry, FirstMember, Level, LogIndex, MemberRecords, Membership, Millis, NodeId, Policy, SkuId};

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
        self.set_pauses_back(by);
        self.remedies.set_back(by);
        self.set_lines_back(by);
    }

    /// Stops the selling of every SKU that is in no sale, and so of all others, before a [`restore`](Self::restore). Returns the SKUs that
    /// were not stopped yet.
    pub fn stop_all(&mut self) -> Vec<SkuId> {
        let selling: Vec<SkuId> = self.skus().filter(|sku| sku.sale().is_none() && sku.stopped.is_none()).map(|sku| sku.id).collect();
        for id in &selling {
            if let Some(sku) = self.skus.get_mut(*id) {
                sku.stopped = Some(self.clock);
            }
        }
        selling
    }

    /// Makes `founders` the only members, as of the entry `at`. All slices return to the pool. The secret and the epoch are kept, so the
    /// ids and idempotency keys of all orders stay valid. `policy` replaces the access policy, if the state has one.
    ///
    /// The cancel slots are kept too. They hold log indexes of the backup, which are below every read index of the new cluster.
    ///
    /// Selling is stopped for every SKU with a running waiting line. A line advances without requests, so the first tick would offer units
    /// that were sold after the backup. Selling is also stopped for every SKU with a seat map, which would otherwise sell the same seats
    /// again.
    ///
    /// # Panics
    /// If no log index lies between the last applied one and `at`. The restore needs one for the entry that drops the old members.
    pub fn restore(&mut self, at: LogIndex, founders: &[FirstMember], policy: Option<&[u8]>) -> Applied {
        // Dropping all members closes their sessions. That moves units between slices and pool only, so it has no events.
        self.apply(LogIndex(at.0.saturating_sub(1)), &Entry::Membership(Membership::default()));
        // A new disk counts its incarnations from 1. If the node id still had an old session, the node's request would be refused as
        // outdated.
        self.sessions = Sessions::default();
        let nodes: Vec<NodeId> = founders.iter().map(|record| record.node).collect();
        let member_records = MemberRecords::first(&nodes, founders);
        let membership = member_records.membership().clone();
        if self.level >= Level::MEMBER_RECORDS {
            self.member_records = Arc::new(member_records);
        }
        if let Some(bytes) = policy.filter(|_| self.policy.version > 0) {
            self.policy = Policy { version: self.policy.version.saturating_add(1), bytes: bytes.into() };
        }
        // The new cluster has no backup yet. The monitors stay, so that a program which nobody starts again becomes overdue.
        if self.level >= Level::RESTORES_ARE_RECORDED {
            self.latest.backup = None;
        }
        let excused_until = self.clock;
        planted!(RestoreIsOutage => let excused_until = crate::Stamp(0));
        self.excuse_gaps_until(excused_until);
        self.forget_outage_report();
        self.stop_lines();
        self.stop_maps();
        self.note_closes_in_pauses();
        self.watch_all_draws();
        self.apply(at, &Entry::Membership(membership))
    }
}
