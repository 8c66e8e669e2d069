//! `serve --stay-down`: keeps a node with a failed or refused disk from being restarted.
//!
//! Kubernetes restarts a container whatever its exit code, and a restart on a failing disk can do harm. So the process does not exit. It
//! replaces itself with one that only waits for a signal, which ends every thread and closes every file and socket as an exit does. A note on
//! the disk would not do: that disk has just failed.

use std::env;
use std::os::unix::process::CommandExt as _;
use std::process::Command;
use std::sync::OnceLock;

use tokio_util::sync::CancellationToken;

use crate::exit::Exit;

/// Set if the process shall stay. Cancelled once somebody has asked it to stop.
static STOP: OnceLock<CancellationToken> = OnceLock::new();

/// From now on the process stays after a fault, until `stop` is cancelled.
pub fn enable(stop: &CancellationToken) {
    STOP.get_or_init(|| stop.clone());
}

/// Replaces the process if it shall stay instead of ending with `exit`. Otherwise, and if the program cannot be read, it returns.
pub fn instead_of(exit: Exit) {
    if matches!(exit, Exit::Disk | Exit::DataDirectory)
        && STOP.get().is_some_and(|stop| !stop.is_cancelled())
        && let Ok(program) = env::current_exe()
    {
        drop(Command::new(program).args(env::args_os().skip(1)).arg(format!("--down-with={}", exit as i32)).exec());
    }
}
