//! Conditions that last: slow links and disks, links of one node that half work, and wrong clocks at a start. A fault passes, and the cluster only has to recover. Here it has
//! to sell all the time.

use std::time::Duration;

use holdfast_workload::half_broken::Handicap;
use holdfast_workload::limits::{BLAMED_WITHIN, HALF_BROKEN_ATTEMPT};
use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};

use crate::limits::{SLOWEST_ROUND_TRIP_MS, SLOWEST_SYNC_MS, STEADY_FOR};
use crate::plan::Target;

/// The speed of every node's links and disk.
#[derive(Clone, Debug)]
pub(crate) struct Speeds {
    /// For each node, from the first: a round trip to another node takes the longer time of the two.
    pub(crate) round_trips: Vec<Duration>,
    /// For each node: its longest sync.
    pub(crate) syncs: Vec<Duration>,
}

/// A cluster that is slow from before its bootstrap, changes its speed once, and loses its leader. Times count from the opening of the sale.
#[derive(Clone, Debug)]
pub(crate) struct Slowness {
    pub(crate) first: Speeds,
    pub(crate) then: Speeds,
    pub(crate) changes_at: Duration,
    pub(crate) kill_at: Duration,
}

/// A minority of the wall clocks is wrong when the cluster starts.
#[derive(Clone, Debug)]
pub(crate) struct WrongClocks {
    /// Nodes, and their errors in milliseconds.
    pub(crate) offsets: Vec<(u64, i64)>,
    /// When all nodes are killed, and for how long. The clocks then go wrong at that cold start, and not at the bootstrap.
    pub(crate) downtime: Option<(Duration, Duration)>,
}

/// The links of one node half work from some time on, until the end of the sale.
#[derive(Clone, Copy, Debug)]
pub(crate) struct HalfBroken {
    pub(crate) handicap: Handicap,
    pub(crate) target: Target,
    /// Since the opening of the sale.
    pub(crate) at: Duration,
}

impl HalfBroken {
    pub(crate) fn draw(seed: u64, nodes: u64) -> Self {
        let mut random = SmallRng::seed_from_u64(seed.rotate_left(8));
        let target = if random.random_range(0..4) > 0 { Target::Leader } else { Target::Node(random.random_range(1..=nodes)) };
        Self { handicap: Handicap::draw(&mut random), target, at: Duration::from_millis(random.random_range(200..2_000)) }
    }

    /// How long the sale goes on: until the last order that measures it has its answer, and the alarms are read.
    pub(crate) fn lasts(&self) -> Duration {
        self.at + BLAMED_WITHIN + 2 * HALF_BROKEN_ATTEMPT
    }
}

impl Speeds {
    fn draw(random: &mut SmallRng, nodes: u64) -> Self {
        let is_even = random.random();
        let mut times = |most: u64| {
            let slowest = match random.random_range(0..4) {
                0 => 1,
                1 => random.random_range(1..most),
                _ => most,
            };
            (0..nodes).map(|_| Duration::from_millis(if is_even { slowest } else { random.random_range(1..=slowest) })).collect()
        };
        Self { round_trips: times(SLOWEST_ROUND_TRIP_MS), syncs: times(SLOWEST_SYNC_MS) }
    }

    /// How soon the cluster must sell after its leader died: a second, and ten round trips and syncs.
    pub(crate) fn failover(&self) -> Duration {
        let slowest = |times: &[Duration]| times.iter().copied().max().unwrap_or_default();
        Duration::from_secs(1) + 10 * (slowest(&self.round_trips) + slowest(&self.syncs))
    }
}

impl Slowness {
    /// Five seeds of 32 have it. None of them changes members, or has once found a bug.
    pub(crate) fn of(seed: u64, nodes: u64) -> Option<Self> {
        let mut random = matches!(seed % 32, 2 | 7 | 19 | 27 | 30).then(|| SmallRng::seed_from_u64(!seed))?;
        let first = Speeds::draw(&mut random, nodes);
        let then = if random.random() { first.clone() } else { Speeds::draw(&mut random, nodes) };
        let changes_at = STEADY_FOR.mul_f64(random.random_range(0.2..0.8));
        Some(Self { first, then, changes_at, kill_at: STEADY_FOR + Duration::from_millis(random.random_range(0..500)) })
    }

    /// How long the cluster stays slow, and its leader dead.
    pub(crate) fn lasts(&self) -> Duration {
        self.kill_at + self.then.failover() + STEADY_FOR
    }
}

impl WrongClocks {
    /// Four seeds of 32 have them, and one of these is slow as well.
    pub(crate) fn of(seed: u64, nodes: u64, load: Duration) -> Option<Self> {
        let mut random = matches!(seed % 32, 3 | 7 | 10 | 22).then(|| SmallRng::seed_from_u64(seed.rotate_left(32)))?;
        // Mostly with the founder that leads first.
        let first = if random.random() { 0 } else { random.random_range(0..nodes) };
        let error = random.random_range(60_000..31_536_000_000) * if random.random() { 1 } else { -1 };
        let offsets = (first..first + (nodes - 1) / 2).map(|node| (node % nodes + 1, error)).collect();
        let downtime = (load.mul_f64(random.random_range(0.1..0.6)), Duration::from_mins(random.random_range(60..600)));
        Some(Self { offsets, downtime: matches!(seed % 32, 10 | 22).then_some(downtime) })
    }
}
