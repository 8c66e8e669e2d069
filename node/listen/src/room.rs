//! Makes room on a full listener by evicting a connection.
//!
//! Otherwise unauthenticated clients could hold all connections, and lock out orders and operators. Connections that have been idle for a
//! while go first, then the one whose wait or read began earliest. A write is never interrupted.
//!
//! Each connection stores its state in one atomic word, which the listener reads only when it is full.

use std::cmp::Reverse;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::time::Duration;

use http::Method;
use tokio::task::AbortHandle;
use tokio::time::Instant;

use crate::limits::{IDLE_AFTER, LOOKS_PER_GRACE};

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

/// What one connection does, and since when.
pub(crate) struct Activity {
    /// Microseconds since `epoch`, then the bits of [`ConnectionState`].
    word: AtomicU64,
    is_urgent: AtomicBool,
    epoch: Instant,
}

/// The connections of a listener.
pub(crate) struct Room {
    epoch: Instant,
    grace: Duration,
    /// All open connections, and ended ones that are not pruned yet.
    known: Vec<(Arc<Activity>, AbortHandle)>,
    /// Length of `known` at which the ended ones are removed.
    prune_at: usize,
    /// Eviction candidates from the last scan, best last: each one's state word at that time, and its index in `known`.
    candidates: Vec<(u64, usize)>,
    next_look: Instant,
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

    fn is_in(self, word: u64) -> bool {
        word % (1 << STATE_BITS) == self as u64
    }
}

impl Activity {
    /// Runs `serving` as the task of this connection.
    pub(crate) fn of<F: Future>(self: Arc<Self>, serving: F) -> impl Future<Output = F::Output> {
        ACTIVITY.scope(self, serving)
    }

    fn set(&self, state: ConnectionState) -> bool {
        // A working connection is never evicted, so it needs no timestamp. That saves each order a clock read.
        let since = if state == ConnectionState::Working { 0 } else { u64::try_from(self.epoch.elapsed().as_micros()).unwrap_or(0) };
        self.word.fetch_update(Relaxed, Relaxed, |word| (word != EVICTED).then_some(since << STATE_BITS | state as u64)).is_ok()
    }
}

impl Room {
    /// Connections are evicted only after they have been waiting or reading for `grace`.
    pub(crate) fn new(grace: Duration) -> Self {
        let epoch = Instant::now();
        Self { epoch, grace, known: Vec::new(), prune_at: 0, candidates: Vec::new(), next_look: epoch }
    }

    /// The activity of a new connection. It counts as working, and so cannot be evicted, until it has its permit.
    pub(crate) fn activity(&self) -> Arc<Activity> {
        Arc::new(Activity { word: AtomicU64::new(ConnectionState::Working as u64), is_urgent: false.into(), epoch: self.epoch })
    }

    /// Adds the connection that `task` serves.
    pub(crate) fn add(&mut self, activity: Arc<Activity>, task: AbortHandle) {
        if self.known.len() >= self.prune_at {
            self.known.retain(|(_, task)| !task.is_finished());
            self.prune_at = 2 * self.known.len();
            // Pruning has invalidated the candidates' indexes.
            self.candidates.clear();
            self.next_look = self.epoch;
        }
        self.known.push((activity, task));
    }

    /// Evicts one connection if possible. Its permit is released when its task has ended.
    pub(crate) fn make(&mut self) -> bool {
        let now = Instant::now();
        // Reuse the last scan for a while: scanning thousands of connections for each new one would overload the node.
        if now >= self.next_look {
            self.look(now - self.epoch);
            self.next_look = now + self.grace / LOOKS_PER_GRACE;
        }
        while let Some((word, position)) = self.candidates.pop() {
            let (activity, task) = &self.known[position];
            if !task.is_finished() && activity.word.compare_exchange(word, EVICTED, Relaxed, Relaxed).is_ok() {
                task.abort();
                return true;
            }
        }
        false
    }

    fn look(&mut self, now: Duration) {
        let age = |word: u64| now.saturating_sub(Duration::from_micros(word >> STATE_BITS));
        let may_close =
            |word: u64| (ConnectionState::Waiting.is_in(word) || ConnectionState::Reading.is_in(word)) && age(word) >= self.grace;
        let words = self.known.iter().map(|(activity, _)| activity.word.load(Relaxed));
        self.candidates = words.zip(0..).filter(|(word, _)| may_close(*word)).collect();
        // Prefer only connections that have been idle for a while. New ones are waiting too, and reconnecting readers would evict them all.
        self.candidates
            .sort_unstable_by_key(|(word, _)| (ConnectionState::Waiting.is_in(*word) && age(*word) >= IDLE_AFTER, Reverse(*word)));
    }
}
