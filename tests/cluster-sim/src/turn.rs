//! Runs one simulation at a time in a process, each from the same start of tokio's task numbers.
//!
//! tokio numbers the tasks of the whole process. It spreads the tasks of a runtime over a few lists by their number, and empties one list
//! after the other when a host ends. Without this module the order in which a killed process closes its connections would depend on earlier
//! or parallel simulations.

use std::sync::{Mutex, MutexGuard, PoisonError};

/// Number of lists over which tokio spreads the tasks of a single-threaded runtime.
const LISTS: u64 = 4;

static TURN: Mutex<()> = Mutex::new(());

/// Waits for this simulation's turn. The turn ends when the guard is dropped.
pub(crate) fn take() -> MutexGuard<'static, ()> {
    let turn = TURN.lock().unwrap_or_else(PoisonError::into_inner);
    if let Ok(runtime) = tokio::runtime::Builder::new_current_thread().build() {
        runtime.block_on(async { while tokio::spawn(async {}).id().to_string().parse::<u64>().is_ok_and(|id| id % LISTS != 0) {} });
    }
    turn
}
