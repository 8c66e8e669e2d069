//! What a seed decides: the cluster, the load and the faults.

mod faults;

use std::time::Duration;

use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};

pub(crate) use self::faults::{Fault, Planned, Target};
use self::faults::{planned, votes_at_risk};
use crate::acts::{self, PlannedAction, SPARES};
use crate::climate::{HalfBroken, Slowness, WrongClocks};
use crate::limits::{ROTATION_LOAD, SCENARIO_LOAD};
use crate::scenario::Scenario;
use crate::secrets::Secrets;
use crate::upgrade::Hold;

/// The million seeds from this one on all have a line. Of the others about one in seven has, but none that once found a bug.
pub const LINES_FROM: u64 = 1_000_000_000;

/// The million seeds from this one on all have a sale with presales, and a line over another. Of the others four in eleven have a sale, but
/// none that once found a bug.
pub const SALES_FROM: u64 = 2_000_000_000;

/// The million seeds from this one on all have a past season, and scrub all nodes. Of the others about a third have one, but none that once
/// found a bug.
pub const YEARS_FROM: u64 = 3_000_000_000;

/// The million seeds from this one on have seats, unless time is skipped during their sale. Of the others four in nineteen have, but none
/// that once found a bug.
pub const SEATS_FROM: u64 = 4_000_000_000;

/// In the million seeds from this one on, the links of one node half work. Of the first million, two in 32 have that, but none that once
/// found a bug.
pub const HALF_BROKEN_FROM: u64 = 5_000_000_000;

/// The million seeds from this one on change orders, unless time is skipped during their sale. Of the first million six in 23 do, but none
/// that once found a bug.
pub const CHANGES_FROM: u64 = 6_000_000_000;

/// The million seeds from this one on all have a scenario. Of the first million three in 29 have, but none that once found a bug, and none
/// of the first [`SEARCHED_SEEDS`].
pub const SCENARIOS_FROM: u64 = 7_000_000_000;

/// The million seeds from this one on have mishaps and entered orders, unless time is skipped during their sale. Of the first million six in
/// 31 have, but none that once found a bug, and none of the first [`SEARCHED_SEEDS`].
pub const MISHAPS_FROM: u64 = 8_000_000_000;

/// The million seeds from this one on all have a burst of buyers, unless their disks or links are slow throughout or their time skips. Of the
/// first million about six in 37 have, but none that once found a bug, and none of the first [`SEARCHED_SEEDS`].
pub const BURSTS_FROM: u64 = 9_000_000_000;

/// In the million seeds from this one on, winners change their offers, unless time is skipped during their sale.
pub const OFFERS_FROM: u64 = 10_000_000_000;

/// In the million seeds from this one on, all nodes are away for so long that it is an outage, while buyers change orders and pay late.
pub const OUTAGES_FROM: u64 = 11_000_000_000;

/// The million seeds from this one on have a line for each phase of a sale, unless time is skipped during their sale. So have those with an
/// outage, and eight in 41 of the first million, but none that once found a bug, and none of the first [`SEARCHED_SEEDS`].
pub const PHASES_FROM: u64 = 12_000_000_000;

/// Whether shops extend holds until a time, buyers pay late, and staff honour their orders.
pub(crate) fn has_checkouts(seed: u64) -> bool {
    is_among(seed, OUTAGES_FROM)
}

/// The tests search so many seeds of a range for a planted bug.
pub const SEARCHED_SEEDS: u64 = 200;

/// What a seed does with a past season.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Years {
    /// Whether all nodes are scrubbed after the faults, and their files searched.
    pub(crate) scrubs_all: bool,
    /// Whether its orders are still in their cancel window when their buyers are erased.
    pub(crate) keeps_orders: bool,
}

/// The sales of a seed.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Selling {
    /// Whether buyers also order the goods of a sale.
    pub(crate) tour: bool,
    /// Whether that sale has presales.
    pub(crate) presales: bool,
    /// Whether another sale is sold by a line with choices. It replaces the line of one SKU.
    pub(crate) choices: bool,
}

impl Selling {
    fn of(seed: u64) -> Self {
        match seed % 11 {
            _ if is_among(seed, LINES_FROM) => Self::default(),
            _ if is_among(seed, SALES_FROM) => Self { tour: true, presales: true, choices: true },
            rest @ (1 | 8..=10) => Self { tour: true, presales: matches!(rest, 8 | 10), choices: rest >= 9 },
            _ => Self::default(),
        }
    }
}

/// Whether a seed is one of the million from `first` on.
fn is_among(seed: u64, first: u64) -> bool {
    (first..first + 1_000_000).contains(&seed)
}

/// Everything that a seed decides in advance.
#[derive(Clone, Debug)]
pub(crate) struct RunPlan {
    pub(crate) nodes: u64,
    pub(crate) buyers: u64,
    /// How long buyers are active.
    pub(crate) load: Duration,
    /// Average pause between two actions of a buyer, in milliseconds.
    pub(crate) pace_ms: u64,
    pub(crate) latency_ms: u64,
    /// Shortest and longest sync, in microseconds.
    pub(crate) sync_us: (u64, u64),
    pub(crate) snapshot_every: u64,
    pub(crate) keep_entries: u64,
    /// Whether buyers have something noted on orders. Never with seeds that leave 2 or 3 when divided by four.
    pub(crate) notes: bool,
    /// Whether one more SKU is sold by a line.
    pub(crate) line: bool,
    /// Whether the orders of one more SKU get two payments each.
    pub(crate) payments: bool,
    pub(crate) selling: Selling,
    pub(crate) faults: Vec<Planned>,
    /// Changes of members, one after the other.
    pub(crate) acts: Vec<PlannedAction>,
    pub(crate) slowness: Option<Slowness>,
    pub(crate) half_broken: Option<HalfBroken>,
    pub(crate) scenario: Option<Scenario>,
    pub(crate) wrong_clocks: Option<WrongClocks>,
    pub(crate) years: Option<Years>,
    pub(crate) secrets: Secrets,
    /// The node that joins as a drained member without a vote, at another site. Then the acts do nothing else.
    pub(crate) standby: Option<u64>,
    pub(crate) hold: Option<Hold>,
}

/// Whether members change. Never with seeds that leave 2 or 3 when divided by four: see [`RunPlan::notes`].
fn changes_members(seed: u64) -> bool {
    matches!(seed % 8, 0 | 1 | 4)
}

impl RunPlan {
    pub(crate) fn of(seed: u64) -> Self {
        let mut plan = Self::draw(seed);
        plan.hold = Hold::of(seed, &plan);
        plan
    }

    fn draw(seed: u64) -> Self {
        let mut random = SmallRng::seed_from_u64(seed);
        let nodes = if random.random_range(0..8) == 0 { 5 } else { 3 };
        let load = Duration::from_millis(random.random_range(2_000..5_000));
        let count = random.random_range(0..=4);
        let acts = if changes_members(seed) { acts::draw(seed) } else { Vec::new() };
        // Members change one after the other, which takes longer.
        let load = if acts.is_empty() { load } else { load * 2 };
        let targets = if acts.is_empty() { nodes } else { nodes + SPARES };
        let mut faults: Vec<Planned> = (0..count).map(|_| planned(&mut random, targets, load)).collect();
        faults.sort_by_key(|planned| planned.at);
        let least = random.random_range(100..1_000);
        let selling = Selling::of(seed);
        let mut plan = Self {
            nodes,
            buyers: random.random_range(3..=8),
            load,
            pace_ms: random.random_range(20..150),
            latency_ms: random.random_range(1..=8),
            sync_us: (least, least + random.random_range(100..5_000)),
            snapshot_every: random.random_range(20..150),
            keep_entries: random.random_range(1..40),
            notes: matches!(seed % 8, 0 | 4 | 5),
            payments: seed % 7 == 6,
            line: matches!(seed % 16, 4 | 6 | 15) && !selling.choices || is_among(seed, LINES_FROM),
            selling,
            faults,
            acts,
            slowness: Slowness::of(seed, nodes),
            half_broken: None,
            scenario: None,
            wrong_clocks: WrongClocks::of(seed, nodes, load),
            years: None,
            secrets: if seed % 17 == 8 { Secrets::None } else { Secrets::Fixed },
            standby: None,
            hold: None,
        };
        if is_among(seed, YEARS_FROM) {
            (plan.slowness, plan.wrong_clocks) = (None, None);
        }
        if let Some(slowness) = &plan.slowness {
            plan.load = slowness.lasts();
        }
        if plan.slowness.is_some() || plan.wrong_clocks.as_ref().is_some_and(|clocks| clocks.downtime.is_some()) {
            plan.faults.clear();
        }
        if seed % 8 == 5 && nodes == 3 {
            plan.load = Duration::from_secs(6);
            plan.faults = votes_at_risk(&mut random, plan.load);
        }
        if is_among(seed, OUTAGES_FROM) {
            let (at, lasts) = (load.mul_f64(random.random_range(0.1..0.8)), Duration::from_millis(random.random_range(12_000..15_000)));
            (plan.slowness, plan.wrong_clocks, plan.acts, plan.load) = (None, None, Vec::new(), load + lasts);
            plan.faults =
                vec![Planned { at, lasts, fault: if seed.is_multiple_of(3) { Fault::PowerCut } else { Fault::Kill }, target: Target::All }];
            return plan;
        }
        if is_among(seed, SCENARIOS_FROM) || is_among(seed, 0) && seed >= SEARCHED_SEEDS && matches!(seed % 29, 4..=6) {
            plan.set_scenario(Scenario::of(seed), &mut random);
            return plan;
        }
        if is_among(seed, HALF_BROKEN_FROM) || is_among(seed, 0) && seed % 16 == 15 {
            let half_broken = HalfBroken::draw(seed, nodes);
            (plan.half_broken, plan.load) = (Some(half_broken), half_broken.lasts());
            (plan.slowness, plan.wrong_clocks, plan.faults, plan.acts) = (None, None, Vec::new(), Vec::new());
            return plan;
        }
        plan.draw_upkeep(seed, &mut random);
        plan
    }

    /// Replaces all other faults and changes of members.
    fn set_scenario(&mut self, scenario: Scenario, random: &mut SmallRng) {
        (self.scenario, self.load) = (Some(scenario), SCENARIO_LOAD);
        (self.slowness, self.wrong_clocks, self.faults, self.acts) = (None, None, Vec::new(), Vec::new());
        match scenario {
            Scenario::TwoFaults => self.nodes = 5,
            // Without a secret no cluster supersedes another.
            Scenario::Meeting => self.secrets = Secrets::Fixed,
            // A member that has joined has a recorded address, which copies may dial. A join needs a secret.
            _ if scenario.copies_disks() && self.secrets != Secrets::None && random.random_range(0..3) > 0 => {
                self.acts = acts::for_new_voter();
            }
            _ => {}
        }
    }

    /// Adds what happens over the years. The remainders are those of no seed that once found a bug.
    fn draw_upkeep(&mut self, seed: u64, random: &mut SmallRng) {
        // These demand a run without other faults, or skip time themselves.
        let is_special = self.slowness.is_some() || self.wrong_clocks.as_ref().is_some_and(|clocks| clocks.downtime.is_some());
        if is_special || is_among(seed, LINES_FROM) || is_among(seed, SALES_FROM) {
            return;
        }
        let is_years = is_among(seed, YEARS_FROM);
        let years = Years { scrubs_all: is_years || matches!(seed % 13, 2 | 7 | 10), keeps_orders: seed % 13 == 10 };
        self.years = (is_years || matches!(seed % 13, 2 | 4 | 5 | 7 | 8 | 10)).then_some(years);
        if matches!(seed % 17, 2 | 4 | 5) {
            self.load = self.load.max(ROTATION_LOAD);
            let restarts = u32::try_from(3 * self.nodes).unwrap_or(1);
            self.secrets = Secrets::Rotated { pause: (self.load / restarts).mul_f64(random.random_range(0.6..1.3)) };
        }
        if matches!(seed % 17, 12..=15) && seed % 4 >= 2 && self.wrong_clocks.is_none() {
            (self.standby, self.acts) = (Some(self.nodes + 1), acts::for_standby(self.nodes + 1));
            self.load = self.load.max(Duration::from_secs(3));
        }
    }

    /// Whether halls and trains are sold too. The remainders are those of no seed that once found a bug.
    pub(crate) fn sells_seats(&self, seed: u64) -> bool {
        let is_ordinary = ![LINES_FROM, SALES_FROM, YEARS_FROM].into_iter().any(|first| is_among(seed, first));
        !self.skips_time() && (is_among(seed, SEATS_FROM) || is_ordinary && matches!(seed % 19, 2 | 5 | 8 | 13))
    }

    /// Whether orders are replaced too. The remainders are those of no seed that once found a bug.
    pub(crate) fn changes_orders(&self, seed: u64) -> bool {
        !self.skips_time()
            && (is_among(seed, CHANGES_FROM)
                || is_among(seed, OUTAGES_FROM)
                || is_among(seed, 0) && matches!(seed % 23, 2 | 4 | 8 | 9 | 13 | 16))
    }

    /// Whether two more lines run, whose winners change their offers.
    pub(crate) fn changes_offers(&self, seed: u64) -> bool {
        !self.skips_time() && (is_among(seed, OFFERS_FROM) || is_among(seed, OUTAGES_FROM))
    }

    /// Whether one more sale has a line for each phase. The remainders are those of no seed that once found a bug.
    pub(crate) fn has_phases(&self, seed: u64) -> bool {
        let is_ordinary = is_among(seed, 0) && seed >= SEARCHED_SEEDS && matches!(seed % 41, 5..=12);
        !self.skips_time() && (is_ordinary || is_among(seed, PHASES_FROM) || is_among(seed, OUTAGES_FROM))
    }

    /// Whether sales go wrong too, and staff enter orders. The remainders are those of no seed that once found a bug.
    pub(crate) fn has_mishaps(&self, seed: u64) -> bool {
        !self.skips_time() && (is_among(seed, MISHAPS_FROM) || is_among(seed, 0) && seed >= SEARCHED_SEEDS && matches!(seed % 31, 8..=13))
    }

    /// Whether more buyers come at once than the nodes admit. The remainders are those of no seed that once found a bug.
    pub(crate) fn has_burst(&self, seed: u64) -> bool {
        let is_drawn = is_among(seed, BURSTS_FROM) || is_among(seed, 0) && seed >= SEARCHED_SEEDS && matches!(seed % 37, 6..=11);
        is_drawn && !self.is_timed() && !self.skips_time()
    }

    /// Whether each node is killed once when it has received a snapshot, before it purges its shorter log.
    pub(crate) fn kills_before_purge(&self, seed: u64) -> bool {
        self.allows_restarts() && seed % 3 == 1
    }

    /// Whether the run bounds the time of single orders.
    fn is_timed(&self) -> bool {
        self.slowness.is_some() || self.half_broken.is_some() || self.scenario.is_some()
    }

    /// Whether a node may restart beside the planned faults. The other runs bound times, or depend on which nodes are up.
    pub(crate) fn allows_restarts(&self) -> bool {
        !self.is_timed() && !self.skips_time() && !self.faults.iter().any(|planned| matches!(planned.fault, Fault::VoteAtRisk { .. }))
    }

    /// The most time that holds gain beyond the length of its outage.
    pub(crate) fn outage_bonus(&self) -> Duration {
        let away = self.faults.iter().map(|planned| planned.lasts).filter(|lasts| *lasts >= Duration::from_secs(12)).sum();
        if self.skips_time() { Duration::from_mins(10) } else { away }
    }

    /// Hours that pass between two attempts of a key would let it order twice.
    fn skips_time(&self) -> bool {
        self.wrong_clocks.as_ref().is_some_and(|clocks| clocks.downtime.is_some())
    }

    /// Number of nodes that may join.
    pub(crate) fn spares(&self) -> u64 {
        if self.acts.is_empty() { 0 } else { SPARES }
    }
}
