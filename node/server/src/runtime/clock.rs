//! The node's clocks: monotonic time, wall time and cluster time. The leader steers cluster time, and the other nodes estimate it from the
//! leader's answers.
//!
//! No other file of the node reads a clock for the protocol.
//!
//! Every order reads cluster time twice, on any thread. So readers take no mutex: they copy the value from a sequence lock, and spin only
//! while a writer is storing a new one.

mod credentials;
pub(super) mod keeper;
#[cfg(feature = "simulation")]
pub(crate) mod simulated;
mod test_clock;
mod time_service;

use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use crossbeam_utils::atomic::AtomicCell;
use holdfast_inventory::desk::ClusterTime;
use holdfast_inventory::{Millis, MonotonicTime, Stamp};
use holdfast_node_process::locks::locked;
use holdfast_raft::StampSource;
use tokio::time::Instant;

use self::time_service::Trust;
use super::steering::{Steered, Steering};

/// Maximum drift between two nodes' hardware clocks, in parts per million. A generous bound.
const DRIFT_PPM: u64 = 500;
/// The error bound of cluster time until this node has set the time as leader, or has received it from a leader.
const UNKNOWN_ERROR: Millis = Millis(3_600_000);

/// The node's clocks.
#[derive(Debug)]
pub(crate) struct Clock {
    began: Instant,
    /// Added to the wall clock, to simulate clock faults in tests.
    wall_offset_ms: i64,
    /// How far the test clock of `holdfast dev` has advanced the wall clock.
    advanced_ms: AtomicU64,
    /// What a majority of the wall clocks says that the time was at `began`. 0 while cluster time is close to them.
    agreed_start_ms: AtomicU64,
    trust: AtomicCell<Trust>,
    inner: AtomicCell<Inner>,
    /// Held while `inner` is changed, so that no change is lost.
    changing: Mutex<()>,
}

#[derive(Clone, Copy, Debug)]
struct Inner {
    steering: Steering,
    leads: bool,
    /// The last cluster time that a leader reported to this node.
    reading: Option<Reading>,
}

/// Cluster time as a leader reported it. The value is assumed to be from the middle of the round trip, so its error is half the round trip.
#[derive(Clone, Copy, Debug)]
struct Reading {
    stamp: Stamp,
    at: MonotonicTime,
    half_trip: Millis,
}

impl Clock {
    /// Starts monotonic time now.
    pub(crate) fn start(wall_offset_ms: i64) -> Self {
        let began = Instant::now();
        let steering = Steering::new(Stamp(0), MonotonicTime(0));
        let inner = AtomicCell::new(Inner { steering, leads: false, reading: None });
        let (agreed_start_ms, trust) = (AtomicU64::new(0), AtomicCell::new(Trust::Given));
        Self { began, wall_offset_ms, advanced_ms: AtomicU64::new(0), agreed_start_ms, trust, inner, changing: Mutex::new(()) }
    }

    fn change<R>(&self, change: impl FnOnce(&mut Inner) -> R) -> R {
        let _changing = locked(&self.changing);
        let mut inner = self.inner.load();
        let result = change(&mut inner);
        self.inner.store(inner);
        result
    }

    /// Monotonic time since the start.
    pub(crate) fn moment(&self) -> MonotonicTime {
        MonotonicTime(u64::try_from(self.began.elapsed().as_micros()).unwrap_or(u64::MAX))
    }

    /// The [`Instant`] of a moment, for timers.
    pub(crate) fn instant(&self, moment: MonotonicTime) -> Instant {
        self.began + Duration::from_micros(moment.0)
    }

    /// The node's wall clock. No decision about stock uses it.
    pub(crate) fn wall(&self) -> Stamp {
        self.real_wall() + Millis(self.advanced_ms.load(Ordering::Acquire))
    }

    fn advance_wall_to(&self, target: Stamp) {
        self.advanced_ms.fetch_max(target.0.saturating_sub(self.real_wall().0), Ordering::AcqRel);
    }

    fn real_wall(&self) -> Stamp {
        let ms = u64::try_from(since_epoch().as_millis()).unwrap_or(u64::MAX);
        Stamp(ms.saturating_add_signed(self.wall_offset_ms))
    }

    /// Cluster time with an error bound.
    pub(crate) fn cluster(&self) -> ClusterTime {
        let now = self.moment();
        let inner = self.inner.load();
        if inner.leads && inner.steering.has_time() {
            return ClusterTime { now: inner.steering.at(now), error: Millis(0) };
        }
        match inner.reading {
            None => ClusterTime { now: inner.steering.at(now), error: UNKNOWN_ERROR },
            Some(reading) => {
                let passed = now.since(reading.at);
                // The leader's clock may run at double speed, so the error grows by the time since the reading.
                let error = Millis(reading.half_trip.0 + 1 + passed.0 + passed.0 * DRIFT_PPM / 1_000_000);
                ClusterTime { now: reading.stamp + passed, error }
            }
        }
    }

    /// Advances the clock to the stamp of an applied entry, if the clock is behind it.
    pub(crate) fn saw(&self, stamp: Stamp) {
        let now = self.moment();
        if stamp > self.inner.load().steering.at(now) {
            self.change(|inner| inner.steering.saw(stamp, now));
        }
    }

    /// Records a leader's response to a message sent at `sent`: cluster time was `stamp` at some moment between `sent` and now.
    pub(crate) fn leader_answered(&self, stamp: Stamp, sent: MonotonicTime) {
        let now = self.moment();
        let half = now.since(sent).0.div_ceil(2);
        let at = MonotonicTime(sent.0 + (now.0 - sent.0) / 2);
        self.change(|inner| {
            // A late response of the previous leader must not set this leader's clock back.
            if !inner.leads {
                inner.reading = Some(Reading { stamp, at, half_trip: Millis(half) });
                inner.steering.told(stamp, now.since(sent), now);
            }
        });
    }

    /// Records whether this node leads from now on.
    pub(crate) fn set_leads(&self, leads: bool) {
        let now = self.moment();
        self.change(|inner| inner.set_leads(leads, now));
    }

    /// Whether this node leads and has no cluster time yet, as in a new cluster and after a stop of all nodes.
    pub(crate) fn is_settling(&self) -> bool {
        let inner = self.inner.load();
        inner.leads && !inner.steering.has_time()
    }

    /// Steers cluster time towards the measured wall clocks of the voters. Does nothing unless this node leads.
    pub(crate) fn steer(&self, walls: &[Stamp], voters: usize) -> Steered {
        self.change(|inner| if inner.leads { inner.steering.steer(self.moment(), walls, voters) } else { Steered::Unmeasured })
    }
}

impl Inner {
    fn set_leads(&mut self, leads: bool, now: MonotonicTime) {
        if leads == self.leads {
            return;
        }
        self.leads = leads;
        if leads {
            return self.steering.lead(now);
        }
        self.steering.follow(now);
        // Replace any reading from before this node led. It is outdated, because this node may have set cluster time forward since.
        self.reading = self.steering.has_time().then(|| Reading { stamp: self.steering.at(now), at: now, half_trip: Millis(0) });
    }
}

#[cfg(feature = "simulation")]
use simulated::since_epoch;

/// The machine's wall clock.
#[cfg(not(feature = "simulation"))]
fn since_epoch() -> Duration {
    use std::time::{SystemTime, UNIX_EPOCH};
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default()
}

impl StampSource for Clock {
    fn stamp(&self) -> Option<Stamp> {
        let now = self.moment();
        let steering = self.inner.load().steering;
        steering.has_time().then(|| steering.at(now))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_change_is_lost_and_readers_do_not_wait_for_one() {
        let clock = Clock::start(0);
        clock.leader_answered(clock.wall(), clock.moment());
        std::thread::scope(|scope| {
            scope.spawn(|| (0..20_000).for_each(|turn| clock.set_leads(turn % 2 == 1)));
            for hours in 1..20_000 {
                let stamp = clock.wall() + Millis(hours * 3_600_000);
                clock.saw(stamp);
                assert!(clock.stamp() >= Some(stamp));
            }
        });
        clock.change(|_| assert_eq!(clock.cluster().error, Millis(0), "it leads"));
    }

    #[test]
    fn a_leader_stamps_and_tells_nothing_until_it_has_the_time_whatever_its_own_clock_says() {
        let clock = Clock::start(0);
        clock.saw(clock.wall());
        assert_eq!(clock.stamp(), None, "an entry may be proposed before the node notices that it leads");
        for leads in [true, false, true] {
            clock.set_leads(leads);
            assert_eq!((clock.stamp(), clock.is_settling(), clock.cluster().error), (None, leads, UNKNOWN_ERROR));
        }
        assert_eq!(clock.steer(&[clock.wall(); 2], 3), Steered::Settled);
        assert!(clock.stamp().is_some() && !clock.is_settling());
    }

    #[test]
    fn a_node_that_was_told_the_time_leads_without_a_wait_whatever_its_own_clock_says() {
        let clock = Clock::start(3_600_000);
        clock.leader_answered(Stamp(5_000), clock.moment());
        clock.set_leads(true);
        assert!(!clock.is_settling() && clock.stamp().is_some_and(|stamp| stamp < Stamp(65_000)));
    }
}
