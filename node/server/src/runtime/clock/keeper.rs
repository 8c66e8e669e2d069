//! The leader measures the voters' wall clocks, steers cluster time by them, and logs which clocks are wrong.

use holdfast_api::alarms::wall_clocks::{Finding, WallClock, WallClocks};
use holdfast_inventory::{NodeId, Stamp};
use holdfast_node_process::locks::locked;
use holdfast_raft::{RaftNode, StampSource};
use tokio::time::Instant;

use crate::runtime::steering::Steered;
use crate::runtime::{Runtime, limits};

/// What the leader remembers between two checks of the wall clocks.
pub(crate) struct Timekeeper {
    looked: Instant,
    was_measured: bool,
    /// What the last check found wrong with the members' wall clocks, each finding with whether it has been logged.
    findings: Vec<(Finding, bool)>,
}

impl Timekeeper {
    pub(crate) fn new() -> Self {
        Self { looked: Instant::now(), was_measured: true, findings: Vec::new() }
    }

    /// Logs a finding once, when two checks in a row have made it. One check is not enough, because a new leader may have only one delayed
    /// report of a member.
    fn log(&mut self, findings: Vec<Finding>) {
        let before = std::mem::take(&mut self.findings);
        for finding in findings {
            let was_logged = before.iter().find(|(earlier, _)| earlier.is_like(&finding)).map(|(_, was_logged)| *was_logged);
            if was_logged == Some(false) {
                tracing::warn!("alarm: {finding}");
            }
            self.findings.push((finding, was_logged.is_some()));
        }
    }
}

/// How far a wall clock is ahead of cluster time, in milliseconds. Negative if it is behind.
pub(crate) fn offset_ms(wall: Stamp, cluster: Stamp) -> i64 {
    wall.0.cast_signed().saturating_sub(cluster.0.cast_signed())
}

impl Runtime {
    /// Steers cluster time and logs wrong wall clocks, if a check is due.
    pub(crate) fn keep_time(&self, raft: &RaftNode, keeper: &mut Timekeeper) {
        if keeper.looked.elapsed() < limits::STEER_EVERY && !self.clock.is_settling() {
            return;
        }
        keeper.looked = Instant::now();
        let is_measured = self.steer(raft) != Steered::Unmeasured;
        if std::mem::replace(&mut keeper.was_measured, is_measured) && !is_measured {
            tracing::info!("cluster time is not set or corrected until a majority of the wall clocks is measured");
        }
        if let Some(cluster) = self.clock.stamp() {
            let clock = |(node, votes, wall): Measured| WallClock { node: node.0, votes, offset_ms: wall.map(|at| offset_ms(at, cluster)) };
            keeper.log(WallClocks::new(self.measure(raft).into_iter().map(clock)).findings());
        }
    }

    /// Steers cluster time towards the voters' wall clocks, and logs if it was set for the first time or set forward.
    pub(crate) fn steer(&self, raft: &RaftNode) -> Steered {
        let voters: Vec<Option<Stamp>> = self.measure(raft).into_iter().filter_map(|(_, votes, wall)| votes.then_some(wall)).collect();
        let steered = self.clock.steer(&voters.iter().flatten().copied().collect::<Vec<_>>(), voters.len());
        match steered {
            Steered::Settled => tracing::info!("cluster time is set by a majority of the wall clocks"),
            Steered::SettledInDoubt => tracing::warn!(
                "alarm: cluster time is set to the earliest of the wall clocks, which disagree: if it is set forward later, holds end early"
            ),
            Steered::Stepped(by) => {
                tracing::warn!(%by, "alarm: the cluster clock was behind a majority of the wall clocks and was set forward");
            }
            Steered::Paced(_) | Steered::Unmeasured => {}
        }
        steered
    }

    /// The wall clock of each member. Uses openraft's membership, because just after a start the applied state may have no members or
    /// outdated ones.
    fn measure(&self, raft: &RaftNode) -> Vec<Measured> {
        let members = raft.status().members;
        let (reports, now) = (locked(&self.reports), self.clock.moment());
        let reported = |node| reports.recent(node, now).and_then(|report| report.wall_at(now));
        let wall = |node| if node == self.config.node { self.clock.vouched_wall() } else { reported(node) };
        members.iter().map(|(node, member)| (*node, member.voter, wall(*node))).collect()
    }
}

/// A member, whether it votes, and its wall clock if it has reported lately.
type Measured = (NodeId, bool, Option<Stamp>);
