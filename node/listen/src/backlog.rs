//! Counts begun work that waits for its turn. While there is much of it, the listener starts few new connections.
//!
//! Only work that waits for the node counts. An idle connection, a slow client and a long poll do not, so they cannot keep others out.

use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;

/// The length of some queues. Clones share it.
#[derive(Clone, Debug, Default)]
pub(crate) struct Backlog(Arc<AtomicUsize>);

/// Counts towards a backlog until it is dropped.
#[derive(Debug)]
#[must_use]
pub struct Queued(Backlog);

impl Backlog {
    pub(crate) fn join(&self) -> Queued {
        self.0.fetch_add(1, Relaxed);
        Queued(self.clone())
    }

    pub(crate) fn length(&self) -> usize {
        self.0.load(Relaxed)
    }
}

impl Drop for Queued {
    fn drop(&mut self) {
        self.0.0.fetch_sub(1, Relaxed);
    }
}
