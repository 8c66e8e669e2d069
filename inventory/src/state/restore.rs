//! Turns the state of a backup into the first state of a new cluster.
//!
//! No log has this step: every member of the new cluster starts from a snapshot of its result. So it belongs to no level, and keeps the level.

use std::sync::Arc;

use super::Inventory;
use super::limits::HOLD_GRANULE;
use super::tables::deadlines::Deadlines;
use super::tables::records::Hold;
use super::tables::session::Sessions;
use crate::{Applied, Entry, FirstMember, Level, LogIndex, MemberRecords, Membership, Millis, NodeId, Policy, SkuId};

impl Inventory {
    /// Sets cluster time back, before a [`restore`](Self::restore). Everything that lasts for a time keeps the time that it has left: holds,
    /// the retention of keys, orders and buyers, and the pace of lines. Retention may end up to a minute later.
    ///
    /// Dates that operators have set stay: opening hours and the times of draws. So does an order's `created`, which its fingerprint covers.
    pub fn set_time_back(&mut self, by: Millis) {
        self.clock = self.clock.before(by);
        self.orders.update_all(|_, record| record.set_back(by));
        self.hold_deadlines = Deadlines::new(HOLD_GRANULE);
        self.held.update_all(|at, held| {
            Hold::make_mut(held).until = held.until.before(by);
            self.hold_deadlines.push(held.until, at);
        });
        let adjusted: Vec<_> = (0..self.adjustments.pages()).flat_map(|page| self.adjustments.page(page)).map(|(key, _)| *key).collect();
        for key in adjusted {
            self.adjustments.update(key, |adjustment| adjustment.made = adjustment.made.before(by));
        }
        self.key_deadlines.set_back(by);
        self.order_deadlines.set_back(by);
        self.adjustment_deadlines.set_back(by);
        self.part_deadlines.set_back(by);
        self.timeline.set_back(by);
        for entry in [&mut self.latest.erasure, &mut self.latest.backup].into_iter().flatten() {
            entry.stamp = entry.stamp.before(by);
        }
        if let Some(begin) = &mut self.history_begin {
            begin.dropped_at = begin.dropped_at.before(by);
        }
        for id in (0..self.skus.numbers()).map(SkuId) {
            if let Some(sku) = self.skus.get_mut(id) {
                sku.stopped = sku.stopped.map(|stopped| stopped.before(by));
            }
        }
        self.set_lines_back(by);
    }

    /// Gives the state to `founders`, as of the entry `at`. All slices return to the pool. Secret and epoch stay, and with them the ids and keys
    /// of all orders. `policy` replaces the access policy, if the state has one.
    ///
    /// The slots of cancels stay too. They name entries of the backup, so they are below every index that the new cluster reads at.
    ///
    /// The sale of every SKU with a running line is stopped. A line needs no buyer to go on: the first tick would offer it the units that were
    /// paid for after the backup. So is that of every SKU with a map, which would sell the very seats that were paid for since.
    ///
    /// # Panics
    /// If there is no index between the last one and `at`.
    pub fn restore(&mut self, at: LogIndex, founders: &[FirstMember], policy: Option<&[u8]>) -> Applied {
        // Dropping all members closes their sessions. That moves units between slices and pool only, so it has no events.
        self.apply(LogIndex(at.0.saturating_sub(1)), &Entry::Membership(Membership::default()));
        // A new disk counts its starts from 1. Beside an old session of its node id, it would be outdated.
        self.sessions = Sessions::default();
        let nodes: Vec<NodeId> = founders.iter().map(|record| record.node).collect();
        let member_records = MemberRecords::first(&nodes, founders);
        let membership = member_records.membership().clone();
        if self.level >= Level::MEMBERS {
            self.member_records = Arc::new(member_records);
        }
        if let Some(bytes) = policy.filter(|_| self.policy.version > 0) {
            self.policy = Policy { version: self.policy.version.saturating_add(1), bytes: bytes.into() };
        }
        self.stop_lines();
        self.stop_maps();
        self.apply(at, &Entry::Membership(membership))
    }
}
