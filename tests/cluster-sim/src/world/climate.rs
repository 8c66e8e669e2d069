//! Makes the lasting conditions of a plan, and checks that leader, sessions and cluster time are steady under them.

use std::collections::BTreeMap;
use std::time::Duration;

use holdfast_inventory::{NodeId, SessionId, Stamp};
use holdfast_workload::half_broken::Handicap;

use super::undo::Undo;
use super::{End, World};
use crate::climate::{HalfBroken, Speeds};
use crate::cluster::{Cluster, host};
use crate::limits::{CLOCK_TOLERANCE, LONGEST, RESTART_AFTER, STANDBY_ROUND_TRIP};
use crate::outcome::Counts;
use crate::plan::Target;
use crate::{network, trace};

/// What must not change in a slow cluster without a fault.
#[derive(Default)]
pub(super) struct Steady {
    leader: Option<(u64, u64)>,
    sessions: BTreeMap<u64, SessionId>,
}

impl World {
    /// Sets what holds from before the bootstrap.
    pub(super) fn begin_climate(&mut self, counts: &mut Counts) {
        if let Some(slowness) = self.plan.slowness.clone() {
            counts.fired("lasting-slowness");
            self.set_speeds(&slowness.first);
            self.undo.push((LONGEST, Undo::Slowness));
        }
        if let Some(standby) = self.plan.standby {
            counts.fired("standby");
            (1..=self.plan.nodes).for_each(|node| self.set_round_trip(node, standby, STANDBY_ROUND_TRIP));
        }
        if self.plan.wrong_clocks.as_ref().is_some_and(|clocks| clocks.downtime.is_none()) {
            counts.fired("wrong-clock-at-bootstrap");
            self.set_clocks_wrong();
        }
    }

    /// Makes what is due at this time since the opening of the sale.
    pub(super) fn follow_climate(&mut self, since_opening: Duration, counts: &mut Counts) {
        let is_due = |at: Duration| (at..at + crate::limits::TICK).contains(&since_opening);
        if let Some((_, lasts)) = self.plan.wrong_clocks.as_ref().and_then(|clocks| clocks.downtime).filter(|(at, _)| is_due(*at)) {
            counts.fired("wrong-clock-after-downtime");
            self.stand_still(lasts);
        }
        if let Some(half_broken) = self.plan.half_broken.filter(|half_broken| is_due(half_broken.at)) {
            counts.fired(half_broken.handicap.name());
            self.break_half(half_broken);
        }
        let Some(slowness) = &self.plan.slowness else { return };
        let (is_changed, is_killed) = (is_due(slowness.changes_at), is_due(slowness.kill_at));
        let is_failover = (slowness.kill_at..slowness.kill_at + slowness.then.failover()).contains(&since_opening);
        if is_changed {
            self.set_speeds(&slowness.then.clone());
        }
        if is_killed && let Some(leader) = self.cluster.leader() {
            counts.fired("kill-while-slow");
            self.kill(leader, End::Killed);
            self.undo.push((LONGEST, Undo::Start(leader)));
            self.progress.leader_lost.set(Some((leader, self.sim.elapsed())));
            self.steady.leader = None;
        }
        if !is_failover {
            self.check_leader_stays();
        }
        self.check_sessions_stay();
    }

    fn break_half(&mut self, HalfBroken { handicap, target, .. }: HalfBroken) {
        let node = if let Target::Node(node) = target { node } else { self.cluster.leader().unwrap_or(1) };
        for other in (1..=self.plan.nodes).filter(|other| *other != node) {
            self.set_handicap(node, other, handicap);
        }
        self.progress.half_broken.set(Some(node));
    }

    /// Gives `node` a handicap on its link to `other`, until the healing.
    pub(super) fn set_handicap(&mut self, node: u64, other: u64, handicap: Handicap) {
        if let Handicap::Slow(round_trip) = handicap {
            self.set_round_trip(node, other, round_trip);
        }
        network::set_handicap(host(node), host(other), handicap);
        self.undo.extend([(LONGEST, Undo::Handicap), (LONGEST, Undo::Slowness)]);
    }

    fn set_speeds(&self, speeds: &Speeds) {
        trace::log(format_args!("{speeds:?}"));
        for (node, sync) in (1..).zip(&speeds.syncs) {
            self.cluster.members[&node].disk.set_sync_time(sync.mul_f64(0.9), *sync);
        }
        let nodes = || (1..).zip(&speeds.round_trips);
        for ((one, own), (other, theirs)) in
            nodes().flat_map(|one| nodes().skip_while(move |other| other.0 <= one.0).map(move |other| (one, other)))
        {
            self.set_round_trip(one, other, *own.max(theirs));
        }
    }

    fn set_round_trip(&self, one: u64, other: u64, round_trip: Duration) {
        // The first call sets both bounds.
        self.sim.set_link_latency(host(one), host(other), (round_trip / 2).mul_f64(0.9));
        self.sim.set_link_max_message_latency(host(one), host(other), round_trip / 2);
    }

    /// At the healing, after the cluster has shown that it needs none.
    pub(super) fn end_slowness(&self) {
        let quick = vec![Duration::from_millis(2); self.cluster.members.len()];
        self.set_speeds(&Speeds { round_trips: quick.clone(), syncs: quick });
    }

    fn set_clocks_wrong(&self) {
        for (node, offset) in self.plan.wrong_clocks.iter().flat_map(|clocks| &clocks.offsets) {
            self.cluster.members[node].wall_offset_ms.set(*offset);
        }
    }

    /// Kills all nodes, and lets true time pass without simulating it.
    fn stand_still(&mut self, lasts: Duration) {
        for node in 1..=self.plan.nodes {
            self.kill(node, End::Killed);
            self.undo.push((self.sim.elapsed() + RESTART_AFTER, Undo::Start(node)));
        }
        trace::skip(lasts);
        self.set_clocks_wrong();
    }

    fn check_leader_stays(&mut self) {
        let now = self.cluster.leader_and_term();
        let before = std::mem::replace(&mut self.steady.leader, now);
        if now.is_none() || before.is_some() && before != now {
            self.progress.violation(format!("I20: without a fault, leader and term changed from {before:?} to {now:?}"));
        }
    }

    fn check_sessions_stay(&mut self) {
        for (&node, machine) in &self.cluster.members {
            let Some(process) = &*machine.running.borrow() else { continue };
            let now = process.session(NodeId(node));
            if let Some(before) = self.steady.sessions.get(&node).filter(|before| Some(**before) != now) {
                self.progress.violation(format!("I20: without a fault, {} lost its session {before}", host(node)));
            }
            self.steady.sessions.extend(now.map(|session| (node, session)));
        }
    }

    /// Checks the clock of the newest state. It is never ahead of true time, and once the sale is over it is not behind either.
    pub(super) fn check_clock(&self, clock: Stamp) {
        let (clock, true_time) = (Duration::from_millis(clock.0), Cluster::true_time());
        // Errors and downtimes are longer than any run, so this needs no tighter bound.
        let is_behind = self.progress.healed.get().is_some() && clock + self.sim.elapsed() + CLOCK_TOLERANCE < true_time;
        if clock > true_time + CLOCK_TOLERANCE || is_behind {
            self.progress.violation(format!("I13: cluster time is {clock:?}, and a majority of the clocks shows {true_time:?}"));
        }
    }
}
