//! What a measurement does, and what it returns.

use std::time::{Duration, Instant};

use super::limits::MAX_OFFERED;
use super::serial::Seconds;
use super::tally::Tally;
use super::thread::{Pace, ThreadCost};
use crate::ClientError;

/// What to measure.
#[derive(Clone, Debug)]
pub(super) struct Load {
    /// Description for the progress display.
    pub(super) what: String,
    pub(super) connections: usize,
    pub(super) pace: Pace,
    pub(super) warm_up: Duration,
    /// Duration after the warm-up.
    pub(super) measured: Duration,
}

impl Load {
    /// Rejects a load that schedules more than `MAX_OFFERED` requests. Counting the unsent ones at the end would take too long.
    pub(super) fn check_size(&self) -> Result<(), ClientError> {
        let Pace::Open { per_second, count } = self.pace else { return Ok(()) };
        let offered = (per_second * (self.warm_up + self.measured).as_secs_f64()).min(count as f64);
        if offered <= MAX_OFFERED {
            return Ok(());
        }
        Err(ClientError::Usage {
            detail: format!(
                "{per_second:.0} requests/s would be {offered:.0} requests in total, but at most {MAX_OFFERED:.0} are possible"
            ),
        })
    }
}

/// The result of a measurement.
pub(super) struct Measured {
    pub(super) tally: Tally,
    pub(super) threads: Vec<ThreadCost>,
    /// From the first request to the last answer.
    pub(super) took: Duration,
    /// Processor time of all nodes.
    pub(super) servers_cpu: Option<Duration>,
    /// Processor time of each single-threaded part of a node, taken from the node where that part was busiest.
    pub(super) serial: Option<Seconds>,
    /// Memory of all nodes together, in bytes.
    pub(super) peak_memory: Option<u64>,
    pub(super) began: Instant,
}
