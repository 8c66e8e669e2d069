//! Applies and reverts the faults of a plan.

use std::rc::Rc;
use std::time::Duration;

use holdfast_storage::simulated::Broken;

use super::undo::{AtRisk, Undo};
use super::{End, World};
use crate::cluster::host;
use crate::outcome::Counts;
use crate::plan::{Fault, Planned, Target};
use crate::{network, trace};

impl World {
    pub(super) fn make(&mut self, planned: Planned, counts: &mut Counts) {
        let nodes: Vec<u64> = match planned.target {
            Target::All => self.cluster.members.keys().copied().collect(),
            Target::Node(node) => vec![node],
            Target::Leader => vec![self.cluster.leader().unwrap_or(1)],
        };
        trace::log(format_args!("fault {:?} of {nodes:?} for {:?}", planned.fault, planned.lasts));
        let end = self.sim.elapsed() + planned.lasts;
        for node in nodes {
            self.make_at(node, planned.fault, planned.lasts, end, counts);
        }
    }

    fn make_at(&mut self, node: u64, fault: Fault, lasts: Duration, end: Duration, counts: &mut Counts) {
        if fault.ends_process() && !self.is_well(node) || matches!(fault, Fault::VoteAtRisk { .. }) && !self.down.is_empty() {
            return;
        }
        let cluster = Rc::clone(&self.cluster);
        let machine = &cluster.members[&node];
        let own = host(node);
        let others = || cluster.members.keys().map(|other| host(*other)).filter(|other| *other != own);
        if matches!(fault, Fault::WallClock(_)) && !cluster.may_be_wrong(node) {
            return;
        }
        match fault {
            Fault::Kill | Fault::PowerCut => {
                let how = if fault == Fault::Kill { End::Killed } else { End::PowerCut };
                counts.fired(if fault == Fault::Kill { "kill" } else { "power-cut" });
                self.kill(node, how);
                self.undo.push((end, Undo::Start(node)));
            }
            Fault::KillAtSync | Fault::PowerCutAtSync => {
                let how = if fault == Fault::KillAtSync { Broken::Killed } else { Broken::PowerCut };
                machine.disk.break_at_next_sync(how);
                self.ending.insert(node, lasts);
            }
            Fault::VoteAtRisk { away, gone } => {
                let third = cluster.members.keys().copied().find(|other| *other != node).unwrap_or(node);
                // It may be stopping for a rotation, and then never ends by itself.
                self.ending.remove(&third);
                self.kill(third, End::Killed);
                self.kill(node, End::PowerCut);
                self.undo.push((end, Undo::Start(node)));
                self.undo.push((end + gone, Undo::Start(third)));
                self.at_risk.insert(node, AtRisk { away, gone, third });
            }
            Fault::FailedSync => {
                machine.disk.fail_syncs(1);
                self.ending.insert(node, lasts);
            }
            Fault::Stop => {
                counts.fired("stop");
                machine.stop.notify_one();
                self.ending.insert(node, lasts);
            }
            Fault::SlowDisk(ms) => {
                counts.fired("slow-disk");
                machine.disk.set_sync_time(Duration::from_millis(ms / 2), Duration::from_millis(ms));
                self.undo.push((end, Undo::FastDisk(node)));
            }
            Fault::CutOff | Fault::Deaf | Fault::Mute => {
                counts.fired(if fault == Fault::CutOff { "cut-off" } else { "one-way-cut" });
                for other in others() {
                    if fault != Fault::Deaf {
                        network::cut(&own, &other);
                    }
                    if fault != Fault::Mute {
                        network::cut(&other, &own);
                    }
                }
                self.undo.push((end, Undo::HealLinks(node)));
            }
            Fault::CutFromBuyers => {
                counts.fired("cut-from-buyers");
                network::cut("shop", &own);
                network::cut(&own, "shop");
                self.undo.push((end, Undo::HealLinks(node)));
            }
            Fault::WallClock(ms) => {
                counts.fired("wall-clock");
                machine.wall_offset_ms.set(ms);
                self.undo.push((end, Undo::WallClock(node)));
            }
            Fault::Delay(ms) => {
                counts.fired("delay");
                self.sim.set_max_message_latency(Duration::from_millis(ms));
                self.undo.push((end, Undo::Latency));
            }
        }
    }

    /// Plans one kill of each node between a received snapshot and the purge of its log, or cancels those that have not happened.
    pub(super) fn kill_before_purge(&self, kills: bool) {
        for machine in self.cluster.members.values() {
            machine.disk.kill_before_purge(kills);
        }
    }

    pub(super) fn undo(&mut self, undo: Undo) {
        trace::log(format_args!("undo {undo:?}"));
        match undo {
            Undo::Start(node) => self.start(node),
            Undo::HealLinks(node) => {
                let own = host(node);
                network::heal(|(from, to)| *from == own || *to == own);
            }
            Undo::FastDisk(node) => {
                let (least, most) = self.plan.sync_us;
                self.cluster.members[&node].disk.set_sync_time(Duration::from_micros(least), Duration::from_micros(most));
            }
            Undo::WallClock(node) => self.cluster.members[&node].wall_offset_ms.set(0),
            Undo::Slowness => self.end_slowness(),
            Undo::Handicap => network::end_handicaps(),
            Undo::Latency => self.sim.set_max_message_latency(Duration::from_millis(self.plan.latency_ms)),
        }
    }

    /// Handles a lost vote: kills the leader that was elected with it before the voter is back, and starts the third node.
    pub(super) fn lose_vote(&mut self, risk: AtRisk) {
        let now = self.sim.elapsed();
        let at = now + risk.away.mul_f64(0.6);
        let since_opening = at.saturating_sub(self.progress.opened.get().unwrap_or_default());
        self.planned.push(Planned { at: since_opening, lasts: risk.gone, fault: Fault::Kill, target: Target::Leader });
        self.undo.push((at, Undo::Start(risk.third)));
    }
}
