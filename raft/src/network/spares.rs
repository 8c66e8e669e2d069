//! Idle connections to peers, ready for use.
//!
//! A new connection costs four round trips with TLS, and the first one after a start also syncs a file on both nodes. A failover needs
//! three connections in a row: for the votes, for the log entries, and for forwarding batches of orders. So each voter keeps a *spare* (an
//! idle connection) of each kind to every other voter. A connection that has done its work returns to this pool.
//!
//! In a contested election a node has several requests in flight to each peer, but only one spare. So a request that has to dial also
//! watches the pool, and takes a connection that returns there before the dial completes. Otherwise the winner's first heartbeat would wait
//! for a handshake, and distant voters would start the next election.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt, StreamExt};
use openraft::async_runtime::watch::WatchReceiver;
use tokio::sync::Notify;
use tokio::time::sleep;

use crate::limits;
use crate::members::{Dialer, HandshakeError, Purpose};
use crate::store::machine::Consensus;
use crate::wire::Connection;

const KEPT: [Purpose; 3] = [Purpose::Control, Purpose::Append, Purpose::Forward];

type Idle = BTreeMap<u64, Vec<(Purpose, Connection)>>;

/// A node's pool of idle peer connections. Clones share the pool.
#[derive(Clone)]
pub(crate) struct Spares {
    pub(crate) dialer: Dialer,
    idle: Arc<Mutex<Idle>>,
    returned: Arc<Notify>,
    /// Peers to which a dial has failed.
    failed: Arc<Mutex<BTreeSet<u64>>>,
}

impl std::fmt::Debug for Spares {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Spares").finish_non_exhaustive()
    }
}

impl Spares {
    pub(crate) fn new(dialer: Dialer) -> Self {
        Self { dialer, idle: Arc::default(), returned: Arc::default(), failed: Arc::default() }
    }

    /// An idle connection or a new one, whichever is ready first. See [`Dialer::dial`].
    pub(super) async fn take(&self, to: u64, fallback: &str, purpose: Purpose) -> Result<Connection, HandshakeError> {
        tokio::select! {
            biased;
            connection = self.next_idle(to, purpose) => Ok(connection),
            dialled = self.dial(to, fallback, purpose) => dialled,
        }
    }

    async fn next_idle(&self, to: u64, purpose: Purpose) -> Connection {
        loop {
            let returned = self.returned.notified();
            match self.with_open(to, |open| open.iter().rposition(|(kept, _)| *kept == purpose).map(|at| open.remove(at).1)) {
                Some(connection) => return connection,
                None => returned.await,
            }
        }
    }

    async fn dial(&self, to: u64, fallback: &str, purpose: Purpose) -> Result<Connection, HandshakeError> {
        let dialled = self.dialer.dial(to, fallback, purpose).await;
        if dialled.is_err() {
            self.failed.lock().unwrap_or_else(PoisonError::into_inner).insert(to);
        }
        Ok(dialled?.0)
    }

    /// Whether a dial to this peer has failed since the last call.
    pub(crate) fn take_failure(&self, to: u64) -> bool {
        self.failed.lock().unwrap_or_else(PoisonError::into_inner).remove(&to)
    }

    /// Returns a connection to the pool, or closes it if the pool has enough of its kind. No response may be outstanding on it.
    pub(super) fn put(&self, to: u64, purpose: Purpose, connection: Connection) {
        let mut idle = self.lock();
        let open = idle.entry(to).or_default();
        if count(open, purpose) < limits::SPARE_CONNECTIONS {
            open.push((purpose, connection));
        }
        drop(idle);
        self.returned.notify_waiters();
    }

    /// Closes the idle connections to a peer that has not answered. They may be dead as well, and each would take seconds to show it.
    pub(super) fn discard(&self, to: u64) {
        self.lock().remove(&to);
    }

    fn with_open<T>(&self, to: u64, act: impl FnOnce(&mut Vec<(Purpose, Connection)>) -> T) -> T {
        // The level may have risen since the handshake. Connections to a build that is now too old must be dropped.
        let may_talk = self.dialer.knows_the_level(to);
        let mut idle = self.lock();
        let open = idle.entry(to).or_default();
        // A peer sends nothing unasked, so an idle connection that is readable has been closed.
        open.retain_mut(|(_, connection)| may_talk && connection.next().now_or_never().is_none());
        act(open)
    }

    fn lock(&self) -> MutexGuard<'_, Idle> {
        self.idle.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// While this node is a voter, keeps idle connections open to the other voters. Closes the idle connections to former members.
    pub(crate) async fn keep(self, consensus: Consensus, own: u64) {
        let (mut filling, mut busy) = (FuturesUnordered::new(), Vec::new());
        loop {
            let members = Arc::clone(&consensus.metrics().borrow_watched().membership_config);
            self.lock().retain(|peer, _| members.get_node(peer).is_some());
            let votes = members.voter_ids().any(|voter| voter == own);
            for peer in members.voter_ids().filter(|voter| votes && *voter != own) {
                if let Some(node) = members.get_node(&peer).filter(|_| !busy.contains(&peer)) {
                    busy.push(peer);
                    filling.push(self.fill(peer, node.peer.clone()));
                }
            }
            let mut pause = std::pin::pin!(sleep(Duration::from_millis(limits::SPARES_EVERY_MS)));
            loop {
                tokio::select! {
                    biased;
                    Some(done) = filling.next() => busy.retain(|peer| *peer != done),
                    () = &mut pause => break,
                }
            }
        }
    }

    /// Opens a spare connection to `to` for each purpose that has none. Returns `to`, so that the caller knows which peer is done.
    async fn fill(&self, to: u64, address: String) -> u64 {
        for purpose in KEPT {
            if self.with_open(to, |open| count(open, purpose)) == 0 {
                // The dialer logs a failure.
                let Ok(connection) = self.dial(to, &address, purpose).await else { break };
                self.put(to, purpose, connection);
            }
        }
        to
    }
}

fn count(open: &[(Purpose, Connection)], purpose: Purpose) -> usize {
    open.iter().filter(|(kept, _)| *kept == purpose).count()
}
