//! Ends the hold of an upgrade, and checks that the level waits for that.

use std::time::Duration;

use holdfast_inventory::{Level, NodeId, Standing};

use super::World;
use crate::cluster::host;
use crate::outcome::Counts;
use crate::plan::{Planned, Target};
use crate::upgrade::Hold;

impl World {
    /// Removes the key when its time has come, and restarts the holder. One that is down or ending loses the key with its next start.
    pub(super) fn release_upgrade(&mut self, since_opening: Duration, counts: &mut Counts) {
        let Some(Hold { node, ends, fault, away }) = self.plan.hold else { return };
        self.is_hold_over |= since_opening >= ends;
        if self.is_hold_over && self.cluster.holder.get().is_some() && self.is_well(node) {
            counts.fired("restart-for-upgrade");
            self.make(Planned { at: since_opening, lasts: away, fault, target: Target::Node(node) }, counts);
        }
    }

    /// Whether a process still runs with the key.
    pub(super) fn awaits_release(&self) -> bool {
        self.cluster.holder.get().is_some_and(|node| !self.down.contains_key(&node))
    }

    /// A holder keeps the level down also while it is away, until it is removed.
    pub(super) fn check_level(&self, node: u64, level: Level) {
        let is_member = |holder: &u64| self.member_records().standing(NodeId(*holder)) != Some(Standing::Gone);
        if let Some(holder) = self.cluster.holder.get().filter(|holder| level > Level::PREVIOUS && is_member(holder)) {
            self.progress.violation(format!("I52: {} holds the upgrade, and {} has level {level}", host(holder), host(node)));
        }
    }
}
