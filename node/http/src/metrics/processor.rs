//! Processor time of this process, and of its serial parts: those that more cores do not make faster.

use std::time::Duration;

use holdfast_raft::{APPLY_TIME, CONSENSUS_TIME};
use holdfast_storage::{CpuTime, LOG_TIME, ORDER_LOG_TIME};
use rustix::time::{ClockId, clock_gettime};

/// Time under the Desk's lock for admitting single requests. Measured separately, because sampling these many short calls would miss the
/// rare long ones.
pub static ADMIT_TIME: CpuTime = CpuTime::zero();
/// Admissions of batch calls.
pub static ADMIT_MANY_TIME: CpuTime = CpuTime::zero();
/// Everything else under the Desk's lock.
pub static DESK_TIME: CpuTime = CpuTime::zero();

/// Each serial part, by its label. `hash` remains for queries that name it.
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

/// All threads together.
pub(super) fn total() -> Duration {
    clock_gettime(ClockId::ProcessCPUTime).try_into().unwrap_or_default()
}
