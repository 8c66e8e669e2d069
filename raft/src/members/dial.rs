//! Makes outgoing connections: TCP, TLS if the cluster has a secret, then the handshake.
//!
//! A member may have two addresses: the one in its member record, which it announced itself, and the one in this node's configuration. Both
//! are tried in turn, beginning with the last one that worked. So a member that moved is found, and so is a cluster that moved as a whole.
//! A founder that never moved has no address in its record.
//!
//! A node that runs on another address than its recorded one may be a copy in a test cluster, whose member records still have the addresses
//! of production. So such a node dials only configured addresses until its cluster has accepted the move.
//!
//! A member's host name may still resolve to its old address, as after the restart of a pod. If that member has connected from another
//! address and was admitted, it is dialled there too. The name goes first, and only the admitted start is accepted at the other address.
//! So this admits no process that `vetting` has not admitted already.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::io;
use std::pin::pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use holdfast_inventory::{Level, NodeId};
use tokio::time::Instant;

use super::contacts::Contacts;
use super::gate::Gate;
use super::handshake::{Call, HandshakeError, Peer, initiate};
use super::hello::{PROTOCOL, Purpose, Refusal};
use super::roll::Roll;
use crate::limits;
use crate::system::net::{Names, Stream, tune};
use crate::wire::{self, Connection, Tls, WireError};

/// Makes connections; cheap to clone.
#[derive(Clone, Debug)]
pub(crate) struct Dialer {
    pub(crate) gate: Arc<Gate>,
    pub(crate) names: Arc<Names>,
    pub(crate) tls: Tls,
    contacts: Arc<Contacts>,
    roll: Arc<Roll>,
    configured: Arc<BTreeMap<u64, String>>,
    is_moving: Arc<AtomicBool>,
    /// For each peer with several addresses, the one to try first.
    turns: Arc<Mutex<BTreeMap<u64, usize>>>,
    outages: Arc<Mutex<BTreeMap<u64, Outage>>>,
}

/// A peer whose last connection attempt failed.
#[derive(Debug)]
struct Outage {
    since: Instant,
    logged: Instant,
}

impl Dialer {
    /// Creates a dialer. The `configured` addresses override those in Raft's membership, which date from the founding of the cluster.
    pub(crate) fn new(gate: Arc<Gate>, tls: Tls, roll: Arc<Roll>, configured: BTreeMap<u64, String>) -> Self {
        Self {
            gate,
            names: Arc::default(),
            tls,
            contacts: Arc::default(),
            roll,
            configured: Arc::new(configured),
            is_moving: Arc::default(),
            turns: Arc::default(),
            outages: Arc::default(),
        }
    }

    /// This dialer for connections that carry only pings: see [`Tls::for_probes`].
    pub(crate) fn for_probes(&self) -> Self {
        Self { tls: self.tls.for_probes(), ..self.clone() }
    }

    /// All other members that this node knows.
    pub(crate) fn others(&self) -> Vec<u64> {
        let known = self.roll.now();
        let mut others: Vec<u64> = known.present().map(|node| node.0).collect();
        if known.records.is_empty() {
            others.extend(self.configured.keys());
        }
        others.retain(|node| *node != self.gate.node());
        others
    }

    /// The newest level that the build of `node` knows; none if there has been no handshake with it since this node started.
    pub(crate) fn known_level(&self, node: u64) -> Option<Level> {
        self.gate.levels().known(node)
    }

    /// Whether the build of `node` knows the level that the cluster uses.
    pub(crate) fn knows_the_level(&self, node: u64) -> bool {
        self.known_level(node) >= Some(self.gate.levels().used())
    }

    pub(crate) fn contacts(&self) -> &Arc<Contacts> {
        &self.contacts
    }

    /// Sets whether this node is *moving*: its address differs from the one that its cluster has accepted. A moving node dials the
    /// addresses in its configuration, not those in the member records.
    pub(crate) fn set_moving(&self, is_moving: bool) {
        self.is_moving.store(is_moving, Ordering::Relaxed);
    }

    pub(super) fn addresses(&self, to: u64, fallback: &str) -> Vec<String> {
        // A node whose new address is not accepted yet may be a test copy of a production node, so it dials only configured addresses. The
        // exception is a configuration that names no other member, because the node could then reach no peer.
        if self.is_moving.load(Ordering::Relaxed) && self.others().iter().any(|other| self.configured.contains_key(other)) {
            return Vec::from_iter(self.configured.get(&to).cloned());
        }
        let known = self.roll.now();
        let own = known.records.get(NodeId(to)).and_then(|record| record.addresses.as_ref()).map(|addresses| addresses.peer.to_string());
        let founded = || known.peers.get(&NodeId(to)).cloned().or_else(|| (!fallback.is_empty()).then(|| fallback.to_owned()));
        let configured = self.configured.get(&to).cloned().or_else(founded).filter(|address| Some(address) != own.as_ref());
        own.into_iter().chain(configured).collect()
    }

    /// Connects to node `to`, at `fallback` if no other address is known. Both sides have admitted each other when this returns. It takes
    /// [`limits::CONNECT_MS`] at most. The first connection after the peer has started takes longer, because an extra handshake first
    /// verifies that the peer is not a copy of the member (the *inquiry* of `vetting`).
    pub(crate) async fn dial(&self, to: u64, fallback: &str, purpose: Purpose) -> Result<(Connection, Peer), HandshakeError> {
        if !purpose.needs_admission() || self.gate.vetting.passed(to).is_some() {
            match self.dial_once(to, fallback, purpose).await {
                Err(HandshakeError::Restarted) => {}
                result => return result,
            }
        }
        Box::pin(self.inquire(to, fallback)).await?;
        Box::pin(self.dial_once(to, fallback, purpose)).await
    }

    pub(super) async fn dial_once(&self, to: u64, fallback: &str, purpose: Purpose) -> Result<(Connection, Peer), HandshakeError> {
        let result = wire::within(Duration::from_millis(limits::CONNECT_MS), self.connect_twice(to, fallback, purpose)).await;
        match &result {
            Ok(_) => self.report_recovery(to),
            Err(error) => self.report_failure(to, error),
        }
        result
    }

    /// Connects, and starts a second attempt in parallel if the first is slow. The first result wins. A peer that loses power during the
    /// handshake never closes the connection, and may be back long before the timeout.
    async fn connect_twice(&self, to: u64, fallback: &str, purpose: Purpose) -> Result<(Connection, Peer), HandshakeError> {
        let second = async {
            tokio::time::sleep(Duration::from_millis(limits::SECOND_DIAL_MS)).await;
            Box::pin(self.connect(to, fallback, purpose)).await
        };
        tokio::select! {
            biased;
            result = self.connect(to, fallback, purpose) => result,
            result = second => result,
        }
    }

    /// Connects at the member's addresses, or else where it has connected from. An error is always that of its addresses.
    async fn connect(&self, to: u64, fallback: &str, purpose: Purpose) -> Result<(Connection, Peer), HandshakeError> {
        let addresses = self.addresses(to, fallback);
        let mut named = pin!(self.connect_in_turn(to, &addresses, purpose));
        let Some(source) = addresses.iter().find_map(|address| self.names.elsewhere(to, address)) else { return named.await };
        let at_source = async || {
            let call = Call { to, purpose, is_configured_elsewhere: true, is_at_source: true };
            Box::pin(self.connect_at(&source, call)).await.inspect_err(|_| self.names.forget(to))
        };
        let after_head_start = async {
            tokio::time::sleep(Duration::from_millis(limits::NAME_BEFORE_SOURCE_MS)).await;
            at_source().await
        };
        let result = tokio::select! {
            biased;
            result = &mut named => result,
            Ok(connected) = after_head_start => return Ok(connected),
        };
        match result {
            // Nothing answers at the old address, or it belongs to another node by now.
            Err(error @ (HandshakeError::Wire(_) | HandshakeError::Secret | HandshakeError::Rejected(Refusal::WrongNode))) => {
                at_source().await.or(Err(error))
            }
            result => result,
        }
    }

    async fn connect_in_turn(&self, to: u64, addresses: &[String], purpose: Purpose) -> Result<(Connection, Peer), HandshakeError> {
        let first = self.turns.lock().unwrap_or_else(PoisonError::into_inner).get(&to).copied().unwrap_or(0);
        let mut result = Err(WireError::Io(io::Error::other("no address of the peer is known")).into());
        for turn in (0..addresses.len()).map(|turn| (first + turn) % addresses.len()) {
            // If the time runs out during this attempt, the next call begins with the other address.
            self.begin_with(to, turn + 1, addresses.len());
            let is_configured_elsewhere = self.configured.get(&to).is_some_and(|configured| *configured != addresses[turn]);
            result = self.connect_at(&addresses[turn], Call { to, purpose, is_configured_elsewhere, is_at_source: false }).await;
            let is_elsewhere =
                matches!(&result, Err(HandshakeError::Wire(_) | HandshakeError::Rejected(Refusal::WrongNode | Refusal::OlderCopy)));
            if !is_elsewhere {
                self.begin_with(to, turn, addresses.len());
                break;
            }
        }
        result
    }

    fn begin_with(&self, to: u64, turn: usize, addresses: usize) {
        if addresses > 1 {
            self.turns.lock().unwrap_or_else(PoisonError::into_inner).insert(to, turn % addresses);
        }
    }

    async fn connect_at(&self, address: &str, call: Call) -> Result<(Connection, Peer), HandshakeError> {
        let stream = self.open(address, call).await?;
        let mut connection =
            if self.gate.encrypts() { self.tls.connect(stream).await.map_err(WireError::Io)? } else { wire::connection(stream) };
        let peer = Box::pin(initiate(&mut connection, &self.gate, call, PROTOCOL)).await?;
        Ok((connection, peer))
    }

    async fn open(&self, address: &str, Call { to, purpose, .. }: Call) -> Result<Stream, WireError> {
        let connecting = async { self.names.connect(to, address).await.map_err(WireError::Io) };
        let stream = wire::within(Duration::from_millis(limits::TCP_CONNECT_MS), connecting).await?;
        let unacknowledged = if purpose == Purpose::Snapshot { limits::SNAPSHOT_STALL_MS } else { limits::UNACKNOWLEDGED_MS };
        tune(&stream, Duration::from_millis(unacknowledged)).map_err(WireError::Io)?;
        Ok(stream)
    }

    fn outages(&self) -> MutexGuard<'_, BTreeMap<u64, Outage>> {
        self.outages.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Records a failure, and logs it at most once in [`limits::PEER_WARNING_EVERY_MS`]: there are twenty attempts a second.
    pub(crate) fn report_failure(&self, to: u64, error: &HandshakeError) {
        self.contacts.failed(to, error);
        // A peer that is starting needs no warning.
        if matches!(
            error,
            HandshakeError::Refused(Refusal::NotReady) | HandshakeError::Rejected(Refusal::NotReady) | HandshakeError::Restarted
        ) {
            tracing::debug!(peer = to, %error, "no connection");
            return;
        }
        let now = Instant::now();
        let is_due = match self.outages().entry(to) {
            Entry::Vacant(place) => {
                place.insert(Outage { since: now, logged: now });
                true
            }
            Entry::Occupied(mut outage) => {
                let is_due = now - outage.get().logged > Duration::from_millis(limits::PEER_WARNING_EVERY_MS);
                if is_due {
                    outage.get_mut().logged = now;
                }
                is_due
            }
        };
        if is_due {
            tracing::warn!(peer = to, %error, "no connection to a peer");
        }
    }

    fn report_recovery(&self, to: u64) {
        self.contacts.connected(to);
        if let Some(outage) = self.outages().remove(&to) {
            tracing::info!(peer = to, after_ms = outage.since.elapsed().as_millis(), "a peer is connected again");
        }
    }
}
