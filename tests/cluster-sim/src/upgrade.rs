//! A founder that holds the upgrade back, and is restarted without that key among the other faults (I52).

use std::time::Duration;

use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};

use crate::limits::HOLDER_AWAY_MS;
use crate::plan::{Fault, RunPlan};

/// Makes the numbers drawn here independent of those for the rest of the plan.
const STREAM: u64 = 0x7570_6772_6164_6500;

/// The node that holds the upgrade, and its restart.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Hold {
    pub(crate) node: u64,
    /// Time from the opening of the sale until the key is removed from the node's configuration.
    pub(crate) ends: Duration,
    /// What then ends the node's process.
    pub(crate) fault: Fault,
    pub(crate) away: Duration,
}

impl Hold {
    /// Half of the seeds that allow a further restart have one.
    pub(crate) fn of(seed: u64, plan: &RunPlan) -> Option<Self> {
        let mut random = SmallRng::seed_from_u64(seed ^ STREAM);
        (plan.allows_restarts() && random.random()).then(|| Self {
            node: random.random_range(1..=plan.nodes),
            ends: plan.load.mul_f64(random.random_range(0.0..0.9)),
            fault: [Fault::Stop, Fault::Kill, Fault::PowerCut][random.random_range(0..3)],
            away: Duration::from_millis(random.random_range(HOLDER_AWAY_MS)),
        })
    }
}
