//! What one connection does, and what it has shown of its client. Its task writes that, and the listener reads it when it is full.

use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::time::Duration;

use http::Method;
use tokio::time::Instant;

use crate::backlog::{Backlog, Queued};
use crate::clients::{Clients, Role};
use crate::peer;
use crate::software::{Software, is_forwarded};

/// What a connection does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ConnectionState {
    /// It waits for its client: to send a request or the rest of one, or to take an answer.
    Waiting,
    /// It serves a read or an event stream, which its client can repeat or resume.
    Reading,
    /// It must not be interrupted.
    Working,
}

const STATE_BITS: u32 = 2;
const EVICTED: u64 = u64::MAX;

/// A [`ConnectionState`] in the lowest bits, and above them the microsecond at which it began.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct StateWord(u64);

/// The activity of one connection.
pub(crate) struct Activity {
    word: AtomicU64,
    is_urgent: AtomicBool,
    /// Whether it has sent a whole request.
    is_used: AtomicBool,
    has_confirmed: AtomicBool,
    software: AtomicU64,
    epoch: Instant,
    backlog: Backlog,
    clients: Arc<Clients>,
}

tokio::task_local! {
    static ACTIVITY: Arc<Activity>;
}

/// Sets whether the connection that this task serves goes before others on an overloaded node.
pub fn set_urgent(is_urgent: bool) {
    let _outside_a_connection = ACTIVITY.try_with(|activity| activity.is_urgent.store(is_urgent, Relaxed));
}

pub(crate) fn is_urgent() -> bool {
    ACTIVITY.try_with(|activity| activity.is_urgent.load(Relaxed)).unwrap_or(false)
}

/// Notes that this task's request waits for the node. While many do, its listener starts few new connections.
pub fn join_backlog() -> Option<Queued> {
    ACTIVITY.try_with(|activity| activity.backlog.join()).ok()
}

/// Notes that this task's client is a shop, whose new connections must not wait among a crowd.
pub fn note_shop() {
    let _outside_a_connection = ACTIVITY.try_with(|activity| {
        if !activity.has_confirmed.load(Relaxed) {
            activity.has_confirmed.store(true, Relaxed);
            activity.note(Role::Shop);
        }
    });
}

/// Notes the program that has sent the first bytes of this task's connection. Only the first call that recognizes one counts.
pub(crate) fn note_software(first_bytes: &[u8]) {
    let _outside_a_connection = ACTIVITY.try_with(|activity| {
        if activity.software() == Software::UNKNOWN {
            activity.software.store(Software::of(first_bytes).unwrap_or(Software::UNKNOWN).0, Relaxed);
        }
    });
}

pub(crate) fn note_first_request(request: &[u8]) {
    note_software(request);
    let _outside_a_connection = ACTIVITY.try_with(|activity| {
        activity.is_used.store(true, Relaxed);
        if is_forwarded(request) {
            activity.note(Role::Proxy);
        }
    });
}

impl ConnectionState {
    /// The state of a connection while a handler serves a request with this method.
    pub(crate) fn serving(method: &Method) -> Self {
        if method.is_safe() { Self::Reading } else { Self::Working }
    }

    /// Sets the state of this task's connection. Returns false if it is being evicted, and so must start no work.
    #[must_use]
    pub(crate) fn begin(self) -> bool {
        ACTIVITY.try_with(|activity| activity.set(self)).unwrap_or(true)
    }

    /// Like [`begin`](Self::begin), but ignores an eviction. Use it only if no side effect follows.
    pub(crate) fn note(self) {
        let _is_open = self.begin();
    }
}

impl StateWord {
    pub(crate) fn is(self, state: ConnectionState) -> bool {
        self.0 % (1 << STATE_BITS) == state as u64
    }

    /// The time from the epoch until the state began.
    pub(crate) fn began(self) -> Duration {
        Duration::from_micros(self.0 >> STATE_BITS)
    }
}

impl Activity {
    /// A new connection counts as working, and so cannot be evicted, until its task runs. It is urgent until its first request is known,
    /// because that may be a confirm, and because a handshake holds its permit while it waits for the processor.
    pub(crate) fn new(epoch: Instant, backlog: Backlog, clients: Arc<Clients>) -> Self {
        Self {
            word: AtomicU64::new(ConnectionState::Working as u64),
            is_urgent: true.into(),
            is_used: false.into(),
            has_confirmed: false.into(),
            software: Software::UNKNOWN.0.into(),
            epoch,
            backlog,
            clients,
        }
    }

    /// Runs `serving` as the task of this connection.
    pub(crate) fn of<F: Future>(self: Arc<Self>, serving: F) -> impl Future<Output = F::Output> {
        ACTIVITY.scope(self, serving)
    }

    pub(crate) fn word(&self) -> StateWord {
        StateWord(self.word.load(Relaxed))
    }

    pub(crate) fn is_used(&self) -> bool {
        self.is_used.load(Relaxed)
    }

    pub(crate) fn software(&self) -> Software {
        Software(self.software.load(Relaxed))
    }

    /// Keeps the connection from starting any work, unless its state has changed since it was `seen`.
    pub(crate) fn try_evict(&self, seen: StateWord) -> bool {
        self.word.compare_exchange(seen.0, EVICTED, Relaxed, Relaxed).is_ok()
    }

    fn set(&self, state: ConnectionState) -> bool {
        // A working connection is never evicted, so it needs no timestamp. That saves each order a clock read.
        let since = if state == ConnectionState::Working { 0 } else { u64::try_from(self.epoch.elapsed().as_micros()).unwrap_or(0) };
        self.word.try_update(Relaxed, Relaxed, |word| (word != EVICTED).then_some(since << STATE_BITS | state as u64)).is_ok()
    }

    fn note(&self, role: Role) {
        if let Some(address) = peer() {
            self.clients.note(address, self.software(), role);
        }
    }
}
