//! Records that a store has failed (is *poisoned*). A failure is permanent, and is reported to every user of the store.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, OnceLock, PoisonError};
use std::time::Duration;

/// A callback that gets the reason when a store fails permanently (is poisoned).
pub(crate) type Alarm = Box<dyn FnOnce(&str) + Send>;

/// The failure of a store, and the alarms to call for it.
pub(crate) struct Poison {
    /// Path of the store.
    path: PathBuf,
    reason: OnceLock<String>,
    alarms: Mutex<Vec<Alarm>>,
}

impl Poison {
    /// Creates the failure record of the store at `path`, with no failure yet.
    pub(crate) fn new(path: &Path) -> Self {
        Self { path: path.to_owned(), reason: OnceLock::new(), alarms: Mutex::default() }
    }

    /// Marks the store as failed and calls the alarms. Only the first reason is kept.
    pub(crate) fn raise(&self, what: &str, error: &io::Error) {
        let reason = format!("{what} ({}): {error}", self.path.display());
        if self.reason.set(reason.clone()).is_ok() {
            tracing::error!(%reason, "storage failed; the node must stop");
        }
        let alarms = std::mem::take(&mut *self.alarms.lock().unwrap_or_else(PoisonError::into_inner));
        for alarm in alarms {
            alarm(self.reason.get().map_or("", String::as_str));
        }
    }

    /// Logs that a write has been stalled for `so_long`, or, if `is_over`, that the stalled write has completed.
    pub(crate) fn log_stall(&self, so_long: Duration, is_over: bool) {
        let store = self.path.display();
        if is_over {
            tracing::warn!(%store, "the stalled write completed");
        } else {
            tracing::warn!(%store, "the disk is stalled: a write has been running for {so_long:?}");
        }
    }

    /// Why the store has failed; none while it works.
    pub(crate) fn reason(&self) -> Option<&str> {
        self.reason.get().map(String::as_str)
    }

    /// Fails if the store has failed.
    pub(crate) fn check(&self) -> io::Result<()> {
        self.reason().map_or(Ok(()), |reason| Err(io::Error::other(reason.to_owned())))
    }

    /// Calls `alarm` when the store fails, or at once if it has already failed.
    pub(crate) fn on_raise(&self, alarm: Alarm) {
        let mut alarms = self.alarms.lock().unwrap_or_else(PoisonError::into_inner);
        match self.reason() {
            Some(reason) => {
                drop(alarms);
                alarm(reason);
            }
            None => alarms.push(alarm),
        }
    }
}
