//! Turns the state of a backup into the first state of a new cluster.
//!
//! No log has this step: every member of the new cluster starts from a snapshot of its result. So it belongs to no level, and keeps the level.

use std::sync::Arc;

use super::Inventory;
use super::tables::session::Sessions;
use crate::{Applied, Entry, FirstSeat, Level, LogIndex, Membership, NodeId, Policy, Seats};

impl Inventory {
    /// Gives the state to `founders`, as of the entry `at`. All slices return to the pool. Secret and epoch stay, and with them the ids and keys
    /// of all orders. `policy` replaces the access policy, if the state has one.
    ///
    /// The sale of every SKU with a running line is stopped. A line needs no buyer to go on: the first tick would offer it the units that were
    /// paid for after the backup.
    ///
    /// # Panics
    /// If there is no index between the last one and `at`.
    pub fn restore(&mut self, at: LogIndex, founders: &[FirstSeat], policy: Option<&[u8]>) -> Applied {
        // Dropping all members closes their sessions. That moves units between slices and pool only, so it has no events.
        self.apply(LogIndex(at.0.saturating_sub(1)), &Entry::Membership(Membership::default()));
        // A new disk counts its starts from 1. Beside an old session of its node id, it would be outdated.
        self.sessions = Sessions::default();
        let nodes: Vec<NodeId> = founders.iter().map(|seat| seat.node).collect();
        let seats = Seats::first(&nodes, founders);
        let membership = seats.membership().clone();
        if self.level >= Level::MEMBERS {
            self.seats = Arc::new(seats);
        }
        if let Some(bytes) = policy.filter(|_| self.policy.version > 0) {
            self.policy = Policy { version: self.policy.version.saturating_add(1), bytes: bytes.into() };
        }
        self.stop_lines();
        self.apply(at, &Entry::Membership(membership))
    }
}
