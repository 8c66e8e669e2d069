//! The checks after each step of a run.

use holdfast_inventory::LogIndex;
use holdfast_raft::Comparison;

use super::World;
use crate::cluster::host;
use crate::outcome::Counts;
use crate::trace;

impl World {
    /// Checks after each step that all nodes have the same digest at the same index, also after restarts.
    pub(super) fn look(&mut self, counts: &mut Counts) {
        self.directory.known().running.clear();
        for (&node, machine) in &self.cluster.members {
            let running = machine.running.borrow();
            let Some(process) = &*running else { continue };
            self.directory.known().running.push(node);
            let state = process.state();
            let had_gap = machine.has_gap.replace(process.has_gap());
            counts.gaps += u64::from(!had_gap && machine.has_gap.get());
            if state.index == LogIndex(0) {
                continue;
            }
            self.check_level(node, state.level);
            // A node that catches up may show an old index that no other was seen at.
            if self.digests.last_key_value().is_none_or(|(newest, _)| *newest < state.index) {
                self.check_clock(state.clock);
            }
            let known = *self.digests.entry(state.index).or_insert_with(|| {
                trace::log(format_args!("{} is first at index {} with {:x}", host(node), state.index, state.digest));
                state.digest
            });
            if let Some(differs) = process.comparisons().iter().find(|(_, result)| matches!(result, Comparison::Differs(_))) {
                self.progress.violation(format!("I14: {} raises an alarm about {differs:?}", host(node)));
            }
            if known != state.digest {
                let index = state.index;
                self.progress.violation(format!("I14: {} has digest {:x} at index {index}, not {known:x}", host(node), state.digest));
            }
        }
        let leader = self.cluster.leader_and_term();
        if leader != self.leader {
            counts.leaders += u64::from(leader.is_some());
            trace::log(format_args!("leader and term {leader:?}"));
            self.check_leader(leader);
            self.leader = leader;
        }
        self.check_terms();
    }
}
