//! The time by which keys, tokens and signatures are judged.
//!
//! Shops and operators date them by their own clocks. Cluster time may be hours from those after a boot with a wrong clock, and takes hours
//! to return. Meanwhile a credential is judged by both: by cluster time, and by the time on which a majority of the voters' wall clocks
//! agrees. One node's clock never counts alone, or it could revive expired tokens.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use holdfast_api::alarms::wall_clocks::{WallClock, WallClocks};
use holdfast_inventory::Stamp;
use tokio::time::sleep;

use super::Clock;
use crate::runtime::message::{Message, Reply, ReportedStatus};
use crate::runtime::{Runtime, limits};

impl Clock {
    /// The earliest and the latest time that it may be. Both are real time once a test clock has advanced: the shop under test still signs
    /// its tokens by its own clock.
    pub(crate) fn for_credentials(&self) -> [Stamp; 2] {
        if self.advanced_ms.load(Ordering::Acquire) > 0 {
            return [self.real_wall(); 2];
        }
        let now = self.cluster().now;
        let agreed = match self.agreed_start_ms.load(Ordering::Relaxed) {
            0 => now,
            start => Stamp(start + self.moment().0 / 1_000),
        };
        [now.min(agreed), now.max(agreed)]
    }

    /// Records that cluster time is this far ahead of a majority of the wall clocks.
    fn measured_ahead(&self, ahead_ms: i64) {
        let start = self.cluster().now.0.saturating_add_signed(ahead_ms.saturating_neg()).saturating_sub(self.moment().0 / 1_000);
        self.agreed_start_ms.store(if ahead_ms.unsigned_abs() > limits::CREDENTIAL_SKEW.0 { start } else { 0 }, Ordering::Relaxed);
    }

    fn may_differ_from_majority(&self) -> bool {
        self.agreed_start_ms.load(Ordering::Relaxed) != 0 || self.wall().0.abs_diff(self.cluster().now.0) > limits::CREDENTIAL_SKEW.0
    }
}

impl Runtime {
    /// Asks the leader for the voters' wall clocks, while this node's own differs from cluster time.
    pub(crate) async fn run_credential_time(self: Arc<Self>) {
        loop {
            sleep(limits::CREDENTIAL_LOOK).await;
            if self.clock.may_differ_from_majority()
                && let Ok(Reply::Status(statuses)) = self.ask_leader(&Message::Status, limits::STATUS_TIMEOUT).await
                && let Some(ahead_ms) = self.cluster_time_ahead_ms(&statuses)
            {
                self.clock.measured_ahead(ahead_ms);
            }
        }
    }

    fn cluster_time_ahead_ms(&self, statuses: &[ReportedStatus]) -> Option<i64> {
        let offset_ms = |node| statuses.iter().find(|status| status.node == node)?.clock_offset_ms;
        let members = self.consensus()?.status().members;
        let clocks = members.iter().map(|(node, member)| WallClock { node: node.0, votes: member.voter, offset_ms: offset_ms(*node) });
        WallClocks::new(clocks).cluster_time_ahead_ms()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn credentials_follow_a_majority_that_is_far_from_cluster_time_and_never_the_own_clock() {
        let clock = Clock::start(-3_600_000);
        clock.saw(Stamp(10_000_000));
        let after = |ahead_ms| {
            clock.measured_ahead(ahead_ms);
            clock.for_credentials().map(|time| time.0)
        };
        assert_eq!(after(7_200_000), [2_800_000, 10_000_000]);
        assert_eq!(after(-7_200_000), [10_000_000, 17_200_000]);
        assert_eq!(after(4_000), [10_000_000; 2]);
    }
}
