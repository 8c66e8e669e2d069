//! The node's clocks: monotonic time, wall time and cluster time. The leader steers cluster time, and the other nodes estimate it from the
//! leader's answers.
//!
//! No other file of the node reads a clock for the protocol.
//!
//! Every order reads cluster time twice, on any thread. So readers take no mutex: they copy from a sequence lock, and spin only if they
//! meet a store.

use std::sync::Mutex;
use std::time::Duration;

use crossbeam_utils::atomic::AtomicCell;
use holdfast_inventory::desk::ClusterTime;
use holdfast_inventory::{Millis, Moment, Stamp};
use holdfast_raft::StampSource;
use tokio::time::Instant;

use super::locks::locked;
use super::steering::{Steered, Steering};

/// Maximum drift between two nodes' hardware clocks, in parts per million. A generous bound.
const DRIFT_PPM: u64 = 500;
/// Error bound of an estimate before the first answer of a leader.
const UNKNOWN_ERROR: Millis = Millis(3_600_000);

/// The node's clocks.
#[derive(Debug)]
pub(crate) struct Clock {
    began: Instant,
    /// Added to the wall clock, to simulate clock faults in tests.
    wall_offset_ms: i64,
    inner: AtomicCell<Inner>,
    /// Held while `inner` is changed, so that no change is lost.
    changing: Mutex<()>,
}

#[derive(Clone, Copy, Debug)]
struct Inner {
    steering: Steering,
    leads: bool,
    leads_since: Option<Moment>,
    /// The last answer of a leader.
    reading: Option<Reading>,
}

/// Cluster time as a leader answered it. It is taken as true in the middle of the round trip, so half the round trip is its error.
#[derive(Clone, Copy, Debug)]
struct Reading {
    stamp: Stamp,
    at: Moment,
    half_trip: Millis,
}

impl Clock {
    /// Starts monotonic time now.
    pub(crate) fn start(wall_offset_ms: i64) -> Self {
        let began = Instant::now();
        let steering = Steering::new(Stamp(0), Moment(0));
        let inner = AtomicCell::new(Inner { steering, leads: false, leads_since: None, reading: None });
        Self { began, wall_offset_ms, inner, changing: Mutex::new(()) }
    }

    fn change<R>(&self, change: impl FnOnce(&mut Inner) -> R) -> R {
        let _changing = locked(&self.changing);
        let mut inner = self.inner.load();
        let result = change(&mut inner);
        self.inner.store(inner);
        result
    }

    /// Monotonic time since the start.
    pub(crate) fn moment(&self) -> Moment {
        Moment(u64::try_from(self.began.elapsed().as_micros()).unwrap_or(u64::MAX))
    }

    /// The [`Instant`] of a moment, for timers.
    pub(crate) fn instant(&self, moment: Moment) -> Instant {
        self.began + Duration::from_micros(moment.0)
    }

    /// The node's wall clock. No decision about stock uses it.
    pub(crate) fn wall(&self) -> Stamp {
        let ms = u64::try_from(since_epoch().as_millis()).unwrap_or(u64::MAX);
        Stamp(ms.saturating_add_signed(self.wall_offset_ms))
    }

    /// Cluster time with an error bound.
    pub(crate) fn cluster(&self) -> ClusterTime {
        let now = self.moment();
        let inner = self.inner.load();
        if inner.leads {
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

    /// Records an applied stamp.
    pub(crate) fn saw(&self, stamp: Stamp) {
        let now = self.moment();
        if stamp > self.inner.load().steering.at(now) {
            self.change(|inner| inner.steering.saw(stamp, now));
        }
    }

    /// Records a leader's answer to a message of `sent`: cluster time was `stamp` at some moment between `sent` and now.
    pub(crate) fn leader_answered(&self, stamp: Stamp, sent: Moment) {
        let now = self.moment();
        let half = now.since(sent).0.div_ceil(2);
        let at = Moment(sent.0 + (now.0 - sent.0) / 2);
        self.change(|inner| {
            inner.reading = Some(Reading { stamp, at, half_trip: Millis(half) });
            inner.steering.saw(stamp, now);
        });
    }

    /// Records whether this node leads from now on.
    pub(crate) fn set_leads(&self, leads: bool) {
        let now = self.moment();
        let wall = self.wall();
        self.change(|inner| inner.set_leads(leads, now, wall));
    }

    /// Whether a new leader still has to decide about a step of the cluster clock, as after a pause of the whole cluster. Ends after a
    /// bounded time, even if the leader cannot measure a majority of the wall clocks.
    pub(crate) fn is_settling(&self) -> bool {
        let (now, wall) = (self.moment(), self.wall());
        let inner = self.inner.load();
        let since = inner.leads_since.map_or(Millis(0), |since| now.since(since));
        inner.leads && since < SETTLE_AT_MOST && inner.steering.is_settling(now, wall)
    }

    /// Steers cluster time towards the members' wall clocks. Only the leader calls it.
    pub(crate) fn steer(&self, others: &[Stamp], members: usize) -> Steered {
        let now = self.moment();
        let own = self.wall();
        self.change(|inner| inner.steering.steer(now, own, others, members))
    }
}

impl Inner {
    fn set_leads(&mut self, leads: bool, now: Moment, wall: Stamp) {
        if leads == self.leads {
            return;
        }
        self.leads = leads;
        self.leads_since = leads.then_some(now);
        if !leads {
            self.steering.follow(now);
            // A reading from before the term is outdated: the clock may have been stepped since.
            let stamp = self.steering.at(now);
            self.reading = Some(Reading { stamp, at: now, half_trip: Millis(0) });
            return;
        }
        self.steering.lead(now);
        if self.steering.at(now) < NEVER_STAMPED_BELOW {
            // A new cluster has no time yet. It starts with the wall clock of its first leader.
            self.steering.saw(wall, now);
        }
    }
}

#[cfg(feature = "simulation")]
use crate::simulated::since_epoch;

/// The machine's wall clock.
#[cfg(not(feature = "simulation"))]
fn since_epoch() -> Duration {
    use std::time::{SystemTime, UNIX_EPOCH};
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default()
}

/// Longest time for which a new leader delays orders until it has decided about a step of the cluster clock.
const SETTLE_AT_MOST: Millis = Millis(1_000);

/// 1971. The clock of a cluster that has stamped an entry is always later.
const NEVER_STAMPED_BELOW: Stamp = Stamp(31_536_000_000);

impl StampSource for Clock {
    fn stamp(&self) -> Stamp {
        let now = self.moment();
        if self.inner.load().steering.at(now) < NEVER_STAMPED_BELOW {
            // The first entry may be proposed before this node has noticed that it leads.
            self.saw(self.wall());
        }
        self.inner.load().steering.at(now)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_change_is_lost_and_readers_do_not_wait_for_one() {
        let clock = Clock::start(0);
        std::thread::scope(|scope| {
            scope.spawn(|| (0..20_000).for_each(|turn| clock.set_leads(turn % 2 == 1)));
            for hours in 1..20_000 {
                let stamp = clock.wall() + Millis(hours * 3_600_000);
                clock.saw(stamp);
                assert!(clock.stamp() >= stamp);
            }
        });
        clock.change(|_| assert_eq!(clock.cluster().error, Millis(0), "it leads"));
    }
}
