//! Nodes that get little processor time, or none for a while.

use std::time::Duration;

use anyhow::{Result, ensure};
use tokio::time::sleep;

use super::{Script, until};
use crate::limits::{PINGS_SPREAD_WITHIN, RATION_MS, RATION_PERIOD_MS, SCENARIO_BEGINS_MS, STARVED_FOR_MS, VOTES_ASKED_WITHIN};
use crate::process::Ration;
use crate::progress::MachineTask;
use crate::{network, trace};

impl Script<'_> {
    /// Starves all followers and kills the leader. They stay starved until one asks for votes.
    pub(super) async fn starve_followers(&self) -> Result<()> {
        self.pause(SCENARIO_BEGINS_MS).await;
        let leader = self.leader().await?;
        let followers: Vec<u64> = self.nodes().into_iter().filter(|node| *node != leader).collect();
        let ration = self.draw_ration();
        self.starve(&followers, ration, self.actor.one_in(2));
        self.pause(STARVED_FOR_MS).await;
        let (has_led, term) = (self.cluster.leader() == Some(leader), self.highest_term());
        self.run([MachineTask::Kill(leader)]).await;
        let killed_at = trace::now();
        // A follower that deposes the leader sends no pre-vote, and begins a term at once.
        let has_asked = || network::last_pre_vote() >= Some(killed_at) || self.highest_term() > term;
        let waited = until(async || has_asked().then(|| trace::now().saturating_sub(killed_at))).await;
        trace::log(format_args!("votes are asked for after {waited:?}"));
        // If a follower had taken over, nobody needs to ask.
        let is_in_time = !has_led || waited.is_some_and(|waited| waited <= VOTES_ASKED_WITHIN);
        ensure!(is_in_time, "I41: with {ration:?}, no follower asks for votes within {VOTES_ASKED_WITHIN:?}, but after {waited:?}");
        self.starve_no_longer(&followers);
        if self.were_late(&followers, ration) && has_led {
            self.fired("starved-followers");
        }
        self.sell_at(&followers, "after it was starved").await
    }

    /// Starves all nodes alike, or pauses them. If they run at the same moments, none has a reason to replace the leader.
    pub(super) async fn starve_all(&self) -> Result<()> {
        self.pause(SCENARIO_BEGINS_MS).await;
        self.leader().await?;
        let (nodes, before) = (self.nodes(), self.cluster.leader_and_term());
        let (is_pause, lasts_ms) = (self.actor.one_in(3), self.actor.number(STARVED_FOR_MS));
        let ration = if is_pause { Ration { runs_ms: 0, period_ms: lasts_ms, phase_ms: 0 } } else { self.draw_ration() };
        let is_in_step = is_pause || self.actor.one_in(2);
        self.starve(&nodes, ration, is_in_step);
        sleep(Duration::from_millis(lasts_ms)).await;
        self.starve_no_longer(&nodes);
        sleep(PINGS_SPREAD_WITHIN).await;
        if self.were_late(&nodes, ration) {
            self.fired(if is_pause { "all-paused" } else { "all-starved" });
        }
        let after = self.cluster.leader_and_term();
        ensure!(!is_in_step || before == after, "I41: with {ration:?} for all, leader and term changed from {before:?} to {after:?}");
        self.sell_at(&nodes, "after it was starved").await
    }

    fn highest_term(&self) -> Option<u64> {
        self.cluster.members.values().filter_map(|machine| Some(machine.running.borrow().as_ref()?.status().term)).max()
    }

    fn draw_ration(&self) -> Ration {
        Ration { runs_ms: self.actor.number(RATION_MS), period_ms: self.actor.number(RATION_PERIOD_MS), phase_ms: 0 }
    }

    fn starve(&self, nodes: &[u64], ration: Ration, is_in_step: bool) {
        for node in nodes {
            let ration = Ration { phase_ms: if is_in_step { 0 } else { self.actor.number(0..ration.period_ms) }, ..ration };
            trace::log(format_args!("node {node} gets {ration:?}"));
            self.cluster.members[node].ration.set(Some(ration));
        }
    }

    fn starve_no_longer(&self, nodes: &[u64]) {
        trace::log(format_args!("nodes {nodes:?} run all the time"));
        for node in nodes {
            self.cluster.members[node].ration.set(None);
        }
    }

    /// Whether a timer of each node has been late by half of the time in which it does not run.
    fn were_late(&self, nodes: &[u64], ration: Ration) -> bool {
        let least = Duration::from_millis(ration.period_ms - ration.runs_ms) / 2;
        nodes.iter().all(|node| self.cluster.members[node].longest_delay.get() >= least)
    }
}
