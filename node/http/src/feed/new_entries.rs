//! Waits for new entries of the log.

use holdfast_inventory::LogIndex;
use tokio::sync::watch;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

use super::history::Rest;
use crate::app::App;
use crate::limits::{EVENT_HOLE_LOOK, EVENT_PACE};
use crate::port::Port;

/// Tells a reader of history when there may be more.
pub(super) struct NewEntries {
    applied: watch::Receiver<LogIndex>,
    stopping: CancellationToken,
}

impl NewEntries {
    pub(super) fn new<P: Port>(app: &App<P>) -> Self {
        Self { applied: app.port.applied(), stopping: app.port.stopping() }
    }

    /// Marks the entries applied so far as seen. Call it before reading history, so that `wait` notices entries applied during the read.
    pub(super) fn mark_seen(&mut self) {
        self.applied.borrow_and_update();
    }

    /// Waits until a new entry is applied, and then a moment longer, so that one read of history covers several entries. If
    /// the last read stopped at a gap, it also wakes after [`EVENT_HOLE_LOOK`], because nothing signals that a gap was
    /// filled. `None` when the node drains.
    pub(super) async fn wait(&mut self, rest: Rest) -> Option<()> {
        tokio::select! {
            biased;
            () = self.stopping.cancelled() => return None,
            moved = self.applied.changed() => moved.ok()?,
            () = sleep(EVENT_HOLE_LOOK), if rest == Rest::Gap => {}
        }
        tokio::select! {
            biased;
            () = self.stopping.cancelled() => None,
            () = sleep(EVENT_PACE) => Some(()),
        }
    }
}
