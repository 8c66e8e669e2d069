//! The phase of a connection. Its requests set it, and its stream chooses the timeout by it.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

/// What a connection waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Waiting {
    /// The rest of a request's head. On a new connection, also its first byte.
    Head,
    /// The next request.
    NextRequest,
    /// Nothing: a request is in progress and has its own timeouts.
    Busy,
}

/// Shared by a connection's stream and its requests. All of them run in one task, so relaxed ordering is enough.
#[derive(Clone)]
pub(crate) struct Phase(Arc<Shared>);

#[derive(Default)]
struct Shared {
    /// Grows by one with each change, and its remainder modulo 3 is the phase. Two equal reads mean that nothing changed in between.
    count: AtomicU64,
    is_watched: AtomicBool,
}

impl Phase {
    /// The phase of a new connection.
    pub(crate) fn new() -> Self {
        Self(Arc::default())
    }

    /// What the connection waits for, and a number that changes with it.
    pub(crate) fn now(&self) -> (Waiting, u64) {
        let count = self.0.count.load(Ordering::Relaxed);
        let waiting = match count % 3 {
            0 => Waiting::Head,
            1 => Waiting::Busy,
            _ => Waiting::NextRequest,
        };
        (waiting, count)
    }

    /// The first bytes of a head arrived.
    pub(crate) fn head_began(&self) {
        self.advance_from(Waiting::NextRequest);
    }

    /// A head is complete, and its request starts.
    pub(crate) fn request_began(&self) {
        // The start of this head may have been read together with the previous request, so that `head_began` was not called.
        self.advance_from(Waiting::NextRequest);
        self.advance_from(Waiting::Head);
    }

    /// Marks the response as an endless stream, which must stop when the client closes its sending side.
    pub(crate) fn watch_client(&self) {
        self.0.is_watched.store(true, Ordering::Relaxed);
    }

    /// Whether an endless stream is being sent.
    pub(crate) fn is_watched(&self) -> bool {
        self.0.is_watched.load(Ordering::Relaxed)
    }

    /// The request's answer is complete.
    pub(crate) fn request_ended(&self) {
        self.0.is_watched.store(false, Ordering::Relaxed);
        self.advance_from(Waiting::Busy);
    }

    fn advance_from(&self, from: Waiting) {
        if self.now().0 == from {
            self.0.count.fetch_add(1, Ordering::Relaxed);
        }
    }
}
