//! This node's identity towards its peers, and the validation of a peer's identity during the handshake.
//!
//! **Older copies of a disk.** Each time a node starts, it records that *start* (an incarnation and a random nonce) in a list on its disk.
//! In the handshake, each side sends the latest start of the other that it has seen. If the other's list lacks that start, its disk is an
//! older copy, and would vote without the promises that the original made. A count of starts is not enough, because a copy that was started
//! often enough passes the count of the original. The price is that a start syncs one more small file. `vetting` decides which peers are
//! trusted to report an older copy.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use holdfast_inventory::{Incarnation, Level, MemberRecords, NodeId, Stay};
use holdfast_storage::{AdmitError, ClusterId, DiskId, Identity, OwnStarts, PeerStart, Peers, Roster};

use super::handshake::HandshakeError;
use super::hello::{NodeIdentity, Purpose, Refusal, SeenStart, level_of};
use super::levels::Levels;
use super::proof::ClusterKeys;
use super::strangers::Strangers;
use super::vetting::Vetting;
use crate::health::alarm::Alarm;
use crate::planted::{self, Planted};
use crate::system::blocking::blocking;
use crate::wire::Connection;
use crate::wire::link::PeerStarts;
use crate::{Fatal, limits};

/// This node's identity towards its peers, and the rules by which it admits them. Shared by all connections.
#[derive(Debug)]
pub(crate) struct Gate {
    node: u64,
    disk: u128,
    incarnation: u64,
    start_nonce: u64,
    own_starts: OwnStarts,
    cluster: OnceLock<u128>,
    pub(super) keys: ClusterKeys,
    pub(crate) strangers: Strangers,
    pub(crate) vetting: Vetting,
    peers: Peers,
    peer_starts: PeerStarts,
    levels: Arc<Levels>,
    alarm: Alarm,
}

impl Gate {
    pub(crate) fn new(identity: &Identity, keys: ClusterKeys, peers: Peers, vetting: Vetting, alarm: Alarm) -> Self {
        let cluster = OnceLock::new();
        if let Some(roster) = &identity.cluster {
            cluster.get_or_init(|| roster.cluster.0);
        }
        Self {
            node: identity.node.0,
            disk: identity.disk.0,
            incarnation: identity.incarnation.0,
            start_nonce: identity.start_nonce,
            own_starts: identity.starts.clone(),
            cluster,
            keys,
            strangers: Strangers::default(),
            vetting,
            peers,
            peer_starts: PeerStarts::default(),
            levels: Arc::new(Levels::new(identity.level)),
            alarm,
        }
    }

    /// Sets the cluster's id and the disks of its founders, so that members are admitted from now on. `roster` must already be durable.
    pub(crate) fn join(&self, roster: &Roster) {
        self.peers.set_roster(roster);
        self.cluster.get_or_init(|| roster.cluster.0);
    }

    /// Admits peers by these member records from now on, and closes the connections of removed members.
    pub(crate) fn set_member_records(&self, records: &MemberRecords) {
        if records.is_empty() {
            return;
        }
        self.peers.set_records(records);
        for gone in records.iter().filter(|record| record.stay == Stay::Gone) {
            self.peer_starts.end(gone.node.0);
        }
    }

    pub(crate) fn node(&self) -> u64 {
        self.node
    }

    pub(crate) fn disk(&self) -> u128 {
        self.disk
    }

    pub(crate) fn levels(&self) -> &Arc<Levels> {
        &self.levels
    }

    /// Whether this node encrypts its connections.
    pub(crate) fn encrypts(&self) -> bool {
        self.keys.is_secret
    }

    pub(crate) fn accepts_other_secret(&self) -> bool {
        self.keys.other.is_some()
    }

    /// Refuses a peer whose build is older than the previous release or than the cluster's level. With a secret, also one without TLS.
    pub(super) fn check_protocol(&self, protocol: u16, connection: &Connection) -> Option<Refusal> {
        if level_of(protocol) < Some(self.levels.used().max(Level::PREVIOUS)) {
            return Some(Refusal::Protocol);
        }
        if planted::is(Planted::AdmitPlainPeer) {
            return None;
        }
        (self.encrypts() && connection.get_ref().exporter().is_none()).then_some(Refusal::Plain)
    }

    pub(super) fn identity(&self) -> NodeIdentity {
        NodeIdentity {
            node: self.node,
            disk: self.disk,
            incarnation: self.incarnation,
            start_nonce: self.start_nonce,
            cluster: self.cluster.get().copied(),
        }
    }

    /// The latest start (disk, incarnation and nonce) of `node` that this node has recorded. Always `None` on a connection for founding or
    /// joining a cluster, because founders and new members have recorded none.
    pub(super) fn last_seen(&self, node: u64, purpose: Purpose) -> Option<SeenStart> {
        let seen = self.peers.latest_start(NodeId(node)).filter(|_| !matches!(purpose, Purpose::Bootstrap | Purpose::Join))?;
        Some(SeenStart { disk: seen.disk.0, incarnation: seen.incarnation.0, start_nonce: seen.nonce })
    }

    /// Whether this disk's list of its own starts has `seen`, the latest start of this node that a peer has seen. If not, this disk is an
    /// older copy. Also true if the peer has seen no start, or a start of another disk, which says nothing about this one.
    pub(super) fn is_own(&self, seen: Option<SeenStart>) -> bool {
        seen.is_none_or(|seen| seen.disk != self.disk || self.own_starts.has(Incarnation(seen.incarnation), seen.start_nonce))
    }

    /// Validates the identity of an authenticated peer. Returns whether this node has already recorded the peer's current start.
    pub(super) fn check(&self, peer: &NodeIdentity, purpose: Purpose) -> Result<bool, Refusal> {
        if !purpose.needs_admission() {
            // A removed member gets no more messages, so it learns of its removal from this refusal. A node that has not joined yet passes
            // here, because the leader decides whether it may join.
            let is_of_cluster = peer.cluster.is_some() && self.cluster.get().copied() == peer.cluster;
            return if is_of_cluster && self.peers.is_removed(NodeId(peer.node)) { Err(Refusal::Removed) } else { Ok(false) };
        }
        match (self.cluster.get(), peer.cluster) {
            (None, _) | (_, None) => return Err(Refusal::NotReady),
            (Some(own), Some(theirs)) if *own != theirs => return Err(Refusal::WrongCluster),
            _ => {}
        }
        let start = PeerStart { disk: DiskId(peer.disk), incarnation: Incarnation(peer.incarnation), nonce: peer.start_nonce };
        self.peers.check(NodeId(peer.node), start).or_else(|error| self.refusal(&error).map_or(Ok(false), Err))
    }

    /// Records on disk the current start (incarnation and nonce) of a validated peer, if the connection's purpose needs admission. Returns
    /// the refusal if that fails.
    pub(super) async fn record(self: &Arc<Self>, peer: NodeIdentity, purpose: Purpose) -> Option<Refusal> {
        if !purpose.needs_admission() {
            return None;
        }
        let gate = Arc::clone(self);
        let admit = move || gate.peers.admit(NodeId(peer.node), DiskId(peer.disk), Incarnation(peer.incarnation), peer.start_nonce);
        blocking(admit).await.map_or(Some(Refusal::Fault), |admitted| self.refusal(&admitted.err()?))
    }

    fn refusal(&self, error: &AdmitError) -> Option<Refusal> {
        match error {
            AdmitError::OlderCopy { .. } => Some(Refusal::OlderCopy),
            AdmitError::UnknownDisk { .. } => (!planted::is(Planted::BelieveAnyDisk)).then_some(Refusal::UnknownDisk),
            AdmitError::Removed { .. } => Some(Refusal::Removed),
            AdmitError::Io(error) => {
                self.alarm.fault(format!("cannot record a peer: {error}"));
                Some(Refusal::Fault)
            }
        }
    }

    /// Whether the cluster knows member `node`, but with a different disk than `disk`.
    pub(crate) fn knows_other_disk(&self, node: u64, disk: u128) -> bool {
        self.peers.knows_other_disk(NodeId(node), DiskId(disk))
    }

    /// The refusal for a called node that is not running consensus yet. Usually that is `NotReady`. But a founder with a wiped disk may
    /// wait for ever for founders that have left, and only the members that call it can tell it that its disk is unknown.
    pub(super) fn why_not(&self, starting: &NodeIdentity) -> Refusal {
        let is_wiped = starting.cluster.is_none() && self.knows_other_disk(starting.node, starting.disk);
        if is_wiped { Refusal::UnknownDisk } else { Refusal::NotReady }
    }

    /// Records the level that an admitted peer's build knows, and sets the conditions that close its connection. A restart of the peer
    /// closes it only if its `purpose` needs admission, because the other connections are short. `is_member` says whether the peer is
    /// verified to be the member, and not a copy of its disk.
    pub(super) fn admitted(&self, connection: &mut Connection, peer: &NodeIdentity, protocol: u16, purpose: Purpose, is_member: bool) {
        if let Some(level) = level_of(protocol) {
            // The peer may be a copy of the member's disk. Record its level under incarnation 0 then, so that it cannot override the level
            // that the real member reports at its next start.
            self.levels.record(peer.node, if is_member { peer.incarnation } else { 0 }, level);
        }
        if purpose.needs_admission() {
            connection.get_mut().end_with(self.peer_starts.record(peer.node, peer.incarnation));
        }
        if purpose == Purpose::Snapshot {
            connection.get_mut().wait_for_records(Duration::from_millis(limits::SNAPSHOT_STALL_MS));
        }
    }

    /// The cluster of `peer`, if both nodes have one and they differ.
    pub(super) fn other_cluster(&self, peer: &NodeIdentity) -> Option<ClusterId> {
        peer.cluster.filter(|theirs| self.cluster.get().is_some_and(|own| own != theirs)).map(ClusterId)
    }

    /// Handles a refusal of this node by node `by`. Stops this node if the refusal is final.
    pub(super) fn refused(&self, refusal: Refusal, by: u64) -> HandshakeError {
        if refusal.is_final() {
            self.stop(by, &refusal.to_refused());
        }
        HandshakeError::Refused(refusal)
    }

    /// Stops this node, because node `by` refuses its disk.
    pub(crate) fn stop(&self, by: u64, reason: &str) {
        self.alarm.raise(Fatal::Refused(format!("refused by node {by}: {reason}")));
    }

    pub(super) fn is_stopped(&self) -> bool {
        self.alarm.raised().is_some()
    }
}
