//! After a start, a node does not vouch for a wall clock that is far ahead while its time service has not confirmed that clock.
//!
//! A machine may boot with a wrong clock, which its time service corrects seconds later. Cluster time never goes back, so a jump in those
//! seconds would open sales early and end holds. The node reports no wall clock meanwhile. A leader without cluster time then waits for a
//! majority of the clocks, and one that has the time sells on.
//!
//! The kernel's own flag would need a system call that the unit forbids, and it is also unset on a machine without any time service.

use std::path::Path;
use std::process::Stdio;
use std::sync::Arc;

use holdfast_inventory::Stamp;
use tokio::process::Command;
use tokio::time::{Instant, sleep, timeout};

use super::Clock;
use crate::runtime::{Runtime, limits};

/// systemd-timesyncd has this directory while it runs.
const TIMESYNCD: &str = "/run/systemd/timesync";
/// Succeeds if any of these runs. `timedatectl` knows only the services in `ntp-units.d`, where Debian 12 lists neither.
const IS_OTHER_SERVICE_ACTIVE: [&str; 3] = ["is-active", "ntpsec.service", "openntpd.service"];
const UNCONFIRMED: &str = "its time service has not synchronized its clock, and it has stopped waiting for that: if the clock is wrong, \
                           sales open and holds end at wrong times. Check `timedatectl`: docs/operating/failures.md#a-clock-is-wrong";

/// What a node knows about its wall clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Trust {
    /// The time service has not confirmed it yet.
    Awaited,
    /// The time service has not confirmed it in time.
    Assumed,
    Given,
}

impl Clock {
    /// The wall clock, unless it would make cluster time jump and may still be corrected.
    pub(crate) fn vouched_wall(&self) -> Option<Stamp> {
        (self.trust.load() != Trust::Awaited || !self.is_wall_far_ahead()).then(|| self.wall())
    }

    /// The alarm of a node that uses a clock which its time service has not confirmed.
    pub(crate) fn alarm(&self) -> Option<String> {
        (self.trust.load() == Trust::Assumed).then(|| UNCONFIRMED.to_owned())
    }

    fn is_wall_far_ahead(&self) -> bool {
        self.wall() - self.cluster().now > limits::LARGE_JUMP
    }

    async fn await_synchronization(&self, is_unsynchronized: impl AsyncFn() -> bool) {
        let (end, mut is_logged) = (Instant::now() + limits::TIME_SERVICE_WAIT, false);
        while self.is_wall_far_ahead() && is_unsynchronized().await {
            if Instant::now() >= end {
                self.trust.store(Trust::Assumed);
                tracing::warn!("alarm: {UNCONFIRMED}");
                while is_unsynchronized().await {
                    sleep(limits::TIME_SERVICE_LATER_LOOK).await;
                }
                break;
            }
            if !std::mem::replace(&mut is_logged, true) {
                tracing::warn!(
                    "the clock is far ahead of cluster time, and not synchronized: this node waits two minutes for its time service"
                );
            }
            sleep(limits::TIME_SERVICE_LOOK).await;
        }
        self.trust.store(Trust::Given);
    }
}

impl Runtime {
    /// Call it before any task reports or measures the wall clock.
    pub(in crate::runtime) fn await_time_service(self: &Arc<Self>) {
        let clock = self.clock();
        clock.trust.store(Trust::Awaited);
        self.spawn(async move { clock.await_synchronization(is_unsynchronized).await });
    }
}

/// Whether a time service runs, and has not synchronized the clock. Both commands need D-Bus.
async fn is_unsynchronized() -> bool {
    let Some(shown) = output("timedatectl", &["show", "--property=NTP", "--property=NTPSynchronized"]).await else {
        return Path::new(TIMESYNCD).exists() && !Path::new(TIMESYNCD).join("synchronized").exists();
    };
    let says = |wanted| shown.lines().any(|line| line == wanted);
    says("NTPSynchronized=no") && (says("NTP=yes") || output("systemctl", &IS_OTHER_SERVICE_ACTIVE).await.is_some())
}

/// What a command prints, if it succeeds in time.
async fn output(program: &str, args: &[&str]) -> Option<String> {
    let mut command = Command::new(program);
    command.args(args).stdin(Stdio::null()).kill_on_drop(true);
    let ended = timeout(limits::TIME_SERVICE_TIMEOUT, command.output()).await.ok()?.ok()?;
    ended.status.success().then(|| String::from_utf8_lossy_owned(ended.stdout))
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use holdfast_inventory::Millis;

    use super::*;

    /// A clock whose last stamp is this old.
    fn started(after: Millis) -> Clock {
        let clock = Clock::start(0);
        clock.saw(Stamp(clock.wall().0 - after.0));
        clock.trust.store(Trust::Awaited);
        clock
    }

    #[tokio::test(start_paused = true)]
    async fn a_large_jump_waits_two_minutes_at_most_and_then_is_an_alarm_until_the_clock_is_synchronized() {
        let (clock, began) = (started(Millis(7_200_000)), Instant::now());
        let looks = async {
            let mut seen = Vec::new();
            for seconds in [0, 119, 2, 200] {
                sleep(Duration::from_secs(seconds)).await;
                seen.push((clock.vouched_wall().is_some(), clock.alarm().is_some()));
            }
            seen
        };
        let ((), seen) = tokio::join!(clock.await_synchronization(async || began.elapsed().as_secs() < 300), looks);
        assert_eq!(seen, [(false, false), (false, false), (true, true), (true, false)]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_short_stop_or_a_machine_without_a_time_service_waits_for_nothing() {
        for (after, is_unsynchronized) in [(60_000, true), (7_200_000, false)] {
            let (clock, began) = (started(Millis(after)), Instant::now());
            clock.await_synchronization(async || is_unsynchronized).await;
            assert!(began.elapsed().is_zero() && clock.vouched_wall().is_some() && clock.alarm().is_none());
        }
    }
}
