//! Checks that a majority remembers each election. Otherwise a second leader could be elected in the same term, which few runs would show.

use std::collections::BTreeMap;

use super::World;
use crate::cluster::host;
use crate::plan::Fault;

/// The terms that a run has seen.
#[derive(Default)]
pub(super) struct Terms {
    /// The last term that each node has shown.
    shown: BTreeMap<u64, u64>,
    /// The highest term that has had a leader.
    led: u64,
}

impl World {
    /// A node may restart with an earlier term only if no election has depended on its vote.
    pub(super) fn check_terms(&mut self) {
        // In these runs all nodes vote from beginning to end.
        if !self.plan.faults.iter().any(|planned| matches!(planned.fault, Fault::VoteAtRisk { .. })) {
            return;
        }
        let Terms { shown, led } = &mut self.terms;
        *led = self.leader.map_or(0, |(_, term)| term).max(*led);
        for (&node, machine) in &self.cluster.members {
            // A node shows term 0 until it has read its vote.
            let Some(term) = machine.running.borrow().as_ref().map(|process| process.status().term).filter(|term| *term > 0) else {
                continue;
            };
            let has_forgotten = shown.insert(node, term) >= Some(*led) && term < *led;
            if has_forgotten && 2 * shown.values().filter(|term| **term >= *led).count() <= self.cluster.members.len() {
                self.progress.violation(format!("I6: {} has lost the vote that elected the leader of term {led}", host(node)));
            }
        }
    }
}
