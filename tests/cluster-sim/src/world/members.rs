//! Changes of members: what the operator cannot do by a call, and what must hold at every moment.

mod losses;

use std::time::Duration;

use holdfast_inventory::{MemberRecords, NodeId, Standing};
use holdfast_storage::simulated::SimulatedDisk;

use super::undo::Undo;
use super::{End, World};
use crate::cluster::host;
use crate::limits::LONGEST;
use crate::outcome::Counts;
use crate::progress::MachineTask;
use crate::trace;

/// With fewer voters the loss of a disk is the loss of the majority.
const VOTERS_FOR_A_LOSS: usize = 3;

impl World {
    /// Takes note of the newest members. Checks that no wiped disk was let in.
    pub(super) fn follow_members(&mut self) {
        if self.plan.acts.is_empty() {
            return;
        }
        for (node, machine) in &self.cluster.members {
            let running = machine.running.borrow();
            let Some(process) = &*running else { continue };
            let (index, records) = process.member_records();
            if index > self.records.0 {
                self.records = (index, records);
            }
            if machine.is_wiped.get() {
                self.progress.violation(format!("I21: {} has lost its disk, and was let in again", host(*node)));
            }
        }
    }

    pub(super) fn member_records(&self) -> &MemberRecords {
        &self.records.1
    }

    /// Whether the cluster refuses a node: it was removed, lost its disk, or never had a member record.
    pub(super) fn shall_leave(&self, node: u64) -> bool {
        let machine = &self.cluster.members[&node];
        let standing = self.member_records().standing(NodeId(node));
        machine.is_wiped.get() || standing == Some(Standing::Gone) || (standing.is_none() && machine.join.get().is_some())
    }

    /// A removed node never wins an election.
    pub(super) fn check_leader(&self, leader: Option<(u64, u64)>) {
        let Some((node, term)) = leader else { return };
        let is_newer = self.leader.is_none_or(|(_, known)| term > known);
        if is_newer && self.member_records().standing(NodeId(node)) == Some(Standing::Gone) {
            self.progress.violation(format!("I21: {} was removed, and leads in term {term}", host(node)));
        }
    }

    /// Does what the operator or a scenario asked for.
    pub(super) fn run_machine_tasks(&mut self, counts: &mut Counts) {
        self.lose_a_machine();
        self.planned.append(&mut self.directory.known().strikes);
        for machine_task in self.progress.machine_tasks.take() {
            trace::log(format_args!("errand {machine_task:?}"));
            match machine_task {
                MachineTask::Start(node) => {
                    self.out.remove(&node);
                    self.start(node);
                }
                MachineTask::Kill(node) if self.is_well(node) && self.progress.healed.get().is_none() => {
                    self.kill(node, End::Killed);
                    self.undo.push((LONGEST, Undo::Start(node)));
                }
                MachineTask::Wipe(node, away) if self.may_wipe(node) => {
                    counts.fired("wipe");
                    self.wipe(node, away);
                }
                MachineTask::Sleep(lasts) => self.sleep(lasts),
                MachineTask::StartTwin { twin, has_own_addresses } => self.start_twin(twin, has_own_addresses),
                MachineTask::KillTwin(twin) => self.kill_twins(|other| other == twin),
                MachineTask::Supersede(node, old) => self.supersede(node, old),
                MachineTask::Handicap(node, other, handicap) => self.set_handicap(node, other, handicap),
                MachineTask::Kill(_) | MachineTask::Wipe(..) => {}
            }
        }
    }

    /// Whether a majority is left without this disk, whatever change is under way.
    fn may_wipe(&self, node: u64) -> bool {
        let (id, membership) = (NodeId(node), self.member_records().membership());
        let is_spared = !membership.votes(id) || membership.voters().len() >= VOTERS_FOR_A_LOSS;
        let is_settled = !membership.is_joint() && self.member_records().vote_change().is_none();
        self.is_well(node) && self.progress.healed.get().is_none() && is_settled && is_spared
    }

    fn wipe(&mut self, node: u64, away: Duration) {
        self.kill(node, End::Killed);
        let machine = &self.cluster.members[&node];
        let empty = SimulatedDisk::insert(machine.disk.root(), self.sim.elapsed().as_micros().try_into().unwrap_or(node));
        let (least, most) = self.plan.sync_us;
        empty.set_sync_time(Duration::from_micros(least), Duration::from_micros(most));
        machine.is_wiped.set(true);
        self.undo.push((self.sim.elapsed() + away, Undo::Start(node)));
    }
}
