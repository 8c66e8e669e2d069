//! Processor time of this process, and of its serial parts: those that more cores do not make faster.

use std::time::Duration;

use holdfast_raft::{APPLY_TIME, CONSENSUS_TIME};
use holdfast_storage::{CpuTime, LOG_TIME, ORDER_LOG_TIME};
use rustix::time::{ClockId, clock_gettime};

/// Processor time spent under the Desk's lock to admit single requests. A `CpuTime` measures only a sample of its calls. If these many
/// short calls shared `DESK_TIME`, the sample would miss the Desk's rare long calls.
pub static ADMIT_TIME: CpuTime = CpuTime::zero();
/// Time under the Desk's lock for admitting the requests of batch calls.
pub static ADMIT_MANY_TIME: CpuTime = CpuTime::zero();
/// Time under the Desk's lock for all work other than admitting requests.
pub static DESK_TIME: CpuTime = CpuTime::zero();

/// The processor time of each serial part, with its metric label. `hash` is always zero, and is kept so that existing queries still work.
pub(super) fn serial() -> [(&'static str, Duration); 6] {
    let desk = ADMIT_TIME.total() + ADMIT_MANY_TIME.total() + DESK_TIME.total();
    [
        ("desk", desk),
        ("consensus", CONSENSUS_TIME.total()),
        ("log", LOG_TIME.total()),
        ("apply", APPLY_TIME.total()),
        ("order_log", ORDER_LOG_TIME.total()),
        ("hash", Duration::ZERO),
    ]
}

/// The processor time of all threads of this process.
pub(super) fn total() -> Duration {
    clock_gettime(ClockId::ProcessCPUTime).try_into().unwrap_or_default()
}
