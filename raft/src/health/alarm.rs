//! Reports the fault or refusal that stops this node. Only the first one counts.

use std::sync::Arc;

use tokio::sync::watch;

use crate::Fatal;

/// Holds the first reason for which this node must stop. Clones share that reason.
#[derive(Clone, Debug)]
pub(crate) struct Alarm(Arc<watch::Sender<Option<Fatal>>>);

impl Alarm {
    pub(crate) fn new() -> Self {
        Self(Arc::new(watch::Sender::new(None)))
    }

    /// Stops the node.
    pub(crate) fn raise(&self, fatal: Fatal) {
        self.0.send_if_modified(|current| {
            let first = current.is_none();
            if first {
                tracing::error!(reason = %fatal, "this node must stop");
                *current = Some(fatal);
            }
            first
        });
    }

    /// Stops the node because of a fault of disk, log or state.
    pub(crate) fn fault(&self, reason: impl Into<String>) {
        self.raise(Fatal::Fault(reason.into()));
    }

    /// The reason to stop, if there is one.
    pub(crate) fn raised(&self) -> Option<Fatal> {
        self.0.borrow().clone()
    }

    pub(crate) fn watch(&self) -> watch::Receiver<Option<Fatal>> {
        self.0.subscribe()
    }
}
