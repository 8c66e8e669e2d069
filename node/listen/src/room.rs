//! Makes room on a full listener by evicting a connection.
//!
//! Otherwise unauthenticated clients could hold all connections, and lock out orders and operators. Connections that have been idle for a
//! while go first, then the one whose wait or read began earliest. A write is never interrupted.
//!
//! A page that polls keeps its connection: evicted, it would return within seconds and evict the next, until the node did nothing else.
//! Only a client that is not part of the crowd, such as a shop, may [force](Room::force) it out.

use std::cmp::Reverse;
use std::collections::HashMap;
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

use holdfast_node_process::locks::locked;
use tokio::sync::OwnedSemaphorePermit;
use tokio::task::AbortHandle;
use tokio::time::Instant;

use crate::activity::{Activity, ConnectionState, StateWord};
use crate::backlog::Backlog;
use crate::clients::Clients;
use crate::limits::{GRACES_IN_USE, IDLE_AFTER, LOOKS_PER_GRACE, RARE_SOFTWARE_PART};
use crate::software::Software;

/// The connections of a listener.
pub(crate) struct Room {
    epoch: Instant,
    grace: Duration,
    backlog: Backlog,
    clients: Arc<Clients>,
    /// All open connections, and ended ones that are not pruned yet.
    known: Vec<Connection>,
    /// Length of `known` at which the ended ones are removed.
    prune_at: usize,
    scan: Scan,
    next_look: Instant,
}

struct Connection {
    activity: Arc<Activity>,
    task: AbortHandle,
    /// The task owns the permit.
    place: Weak<Mutex<OwnedSemaphorePermit>>,
}

/// What the last scan has found. Candidates for eviction have their state at that time and their index in `known`. The best is last.
#[derive(Default)]
struct Scan {
    unused: Vec<(StateWord, usize)>,
    in_use: Vec<(StateWord, usize)>,
    open: usize,
    open_by_software: HashMap<Software, usize>,
}

impl Room {
    /// Connections are evicted only after they have been waiting or reading for `grace`.
    pub(crate) fn new(grace: Duration) -> Self {
        let epoch = Instant::now();
        Self {
            epoch,
            grace,
            backlog: Backlog::default(),
            clients: Arc::default(),
            known: Vec::new(),
            prune_at: 0,
            scan: Scan::default(),
            next_look: epoch,
        }
    }

    /// The requests of these connections that wait for the node.
    pub(crate) fn backlog(&self) -> &Backlog {
        &self.backlog
    }

    pub(crate) fn clients(&self) -> &Clients {
        &self.clients
    }

    /// The activity of a new connection.
    pub(crate) fn activity(&self) -> Arc<Activity> {
        Arc::new(Activity::new(self.epoch, self.backlog.clone(), Arc::clone(&self.clients)))
    }

    /// Adds the connection that `task` serves.
    pub(crate) fn add(&mut self, activity: Arc<Activity>, task: AbortHandle, place: Weak<Mutex<OwnedSemaphorePermit>>) {
        if self.known.len() >= self.prune_at {
            self.known.retain(|connection| !connection.task.is_finished());
            self.prune_at = 2 * self.known.len();
            // Pruning has invalidated the candidates' indexes.
            self.next_look = self.epoch;
        }
        self.known.push(Connection { activity, task, place });
    }

    /// Evicts a connection that is not in use, if there is one. That connection keeps `permit` until it has closed, and gives its own.
    pub(crate) fn make(&mut self, permit: &mut OwnedSemaphorePermit) -> bool {
        self.look_if_due();
        evict(&self.known, &mut self.scan.unused, permit)
    }

    /// Like [`make`](Self::make), but also evicts a connection that polls.
    pub(crate) fn force(&mut self, permit: &mut OwnedSemaphorePermit) -> bool {
        self.make(permit) || evict(&self.known, &mut self.scan.in_use, permit)
    }

    /// Whether few of the open connections are of this program.
    pub(crate) fn is_rare(&mut self, software: Software) -> bool {
        self.look_if_due();
        software != Software::UNKNOWN && self.scan.open_by_software.get(&software).unwrap_or(&0) * RARE_SOFTWARE_PART < self.scan.open
    }

    /// Reuses the last scan for a while: scanning thousands of connections for each new one would overload the node.
    fn look_if_due(&mut self) {
        let now = Instant::now();
        if now >= self.next_look {
            self.scan = self.look(now - self.epoch);
            self.next_look = now + self.grace / LOOKS_PER_GRACE;
        }
    }

    fn look(&self, now: Duration) -> Scan {
        let age = |word: StateWord| now.saturating_sub(word.began());
        let mut scan = Scan::default();
        for (position, Connection { activity, .. }) in self.known.iter().enumerate().filter(|(_, one)| !one.task.is_finished()) {
            scan.open += 1;
            *scan.open_by_software.entry(activity.software()).or_default() += 1;
            let word = activity.word();
            if (word.is(ConnectionState::Waiting) || word.is(ConnectionState::Reading)) && age(word) >= self.grace {
                let is_in_use = activity.is_used() && age(word) < self.grace * GRACES_IN_USE;
                if is_in_use { &mut scan.in_use } else { &mut scan.unused }.push((word, position));
            }
        }
        for candidates in [&mut scan.unused, &mut scan.in_use] {
            // Prefer only those that have been idle for a while. New ones are waiting too, and reconnecting readers would evict them all.
            candidates.sort_unstable_by_key(|(word, _)| (word.is(ConnectionState::Waiting) && age(*word) >= IDLE_AFTER, Reverse(*word)));
        }
        scan
    }
}

fn evict(known: &[Connection], candidates: &mut Vec<(StateWord, usize)>, permit: &mut OwnedSemaphorePermit) -> bool {
    while let Some((word, position)) = candidates.pop() {
        let Connection { activity, task, place } = &known[position];
        if let Some(place) = place.upgrade()
            && activity.try_evict(word)
        {
            std::mem::swap(&mut *locked(&place), permit);
            task.abort();
            return true;
        }
    }
    false
}
