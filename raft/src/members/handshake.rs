//! The hello: four messages. Afterwards each side knows that the other has the secret, belongs to the same cluster, is the member that it
//! claims to be, and runs on that member's current disk.
//!
//! `Hello →`, `← Welcome` with a proof, `Verdict →` with a proof, `← Verdict` with a proof. Each proof is an HMAC over the cluster's name,
//! its secret and the challenges of both sides. A side checks and records the other only after the other's proof held, and only a proved
//! verdict stops a refused node. So a stranger can neither spoil the record nor stop a node, and learns no verdict.
//!
//! **Plain connections.** With a secret, two builds that know TLS refuse to talk without it. The proofs cover what each side knows, so nobody
//! in between can hide that, except by forcing the first protocol at level 0. From [`Level::YEARS`] on only such builds are admitted,
//! and a node that is [`tls_only`](crate::RaftConfig::tls_only) admits no other at any level.
//!
//! **Rotation.** A node proves with its own secret and accepts two. So the two sides of a connection may use different secrets.
//!
//! **Older copies of a disk.** Each side sends the latest start of the other that it has seen. A disk lists its own starts: if the list
//! lacks that one, the disk is an older copy, and would vote without the promises that the original made. A count of starts is not enough,
//! because a copy that was started often enough passes the count of the original. A starting node asks every member that it can reach
//! before anything else, so that a member that knows a later start refuses the copy before another member records it. The price and the
//! limits:
//!
//! * A start syncs one more small file, and waits up to a second for a member that does not answer.
//! * If a copy starts while no member that knows better is up, the cluster takes it for the disk and refuses the original from then on.
//! * A copy of a running node's directory that was made after its last start passes the hello. `pings::rollback` recognises it.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use holdfast_inventory::{Incarnation, Level, MemberRecords, NodeId, Stay, codec};
use holdfast_storage::{AdmitError, ClusterId, DiskId, Identity, OwnStarts, Peers, Roster, Succession};
use thiserror::Error;

use super::hello::{Hello, MAGIC, NodeIdentity, PROTOCOL, Purpose, Refusal, SeenStart, Verdict, Welcome, exchanges_verdicts, level_of};
use super::levels::Levels;
use super::proof::{ClusterKey, ClusterKeys};
use super::strangers::Strangers;
use crate::alarm::Alarm;
use crate::blocking::blocking;
use crate::planted::{self, Planted};
use crate::wire::frame::{Connection, Sequences, WireError, admit, receive, send};
use crate::wire::link::{Exporter, PeerStarts};
use crate::wire::sequence::Sequence;
use crate::{Fatal, PeerTraffic, chance, limits};

/// This node's identity towards its peers, and the rules by which it admits them. Shared by all connections.
#[derive(Debug)]
pub(crate) struct Gate {
    node: u64,
    disk: u128,
    incarnation: u64,
    start_nonce: u64,
    own_starts: OwnStarts,
    cluster: OnceLock<u128>,
    keys: ClusterKeys,
    /// Whether it refuses plain connections also below [`Level::YEARS`].
    pub(crate) is_tls_only: bool,
    pub(crate) strangers: Strangers,
    peers: Peers,
    peer_starts: PeerStarts,
    levels: Arc<Levels>,
    alarm: Alarm,
}

/// The other side of a connection, proved.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Peer {
    pub(crate) node: u64,
    pub(crate) disk: u128,
    pub(crate) purpose: Purpose,
}

/// Why a hello failed.
#[derive(Debug, Error)]
pub(crate) enum HandshakeError {
    /// The connection broke.
    #[error(transparent)]
    Wire(#[from] WireError),
    /// One side has the wrong cluster secret.
    #[error("the peer has another cluster.name or cluster.secret: both must be the same on all nodes")]
    Secret,
    /// The other side refused this node.
    #[error("the peer refused this node: {}", .0.to_refused())]
    Refused(Refusal),
    /// This node refused the other side.
    #[error("this node refused the peer: {}", .0.of_peer())]
    Rejected(Refusal),
}

impl Gate {
    pub(crate) fn new(identity: &Identity, keys: ClusterKeys, peers: Peers, alarm: Alarm) -> Self {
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
            is_tls_only: false,
            strangers: Strangers::default(),
            peers,
            peer_starts: PeerStarts::default(),
            levels: Arc::new(Levels::new(identity.level)),
            alarm,
        }
    }

    /// Admits members from here on; `roster` must be durable.
    pub(crate) fn join(&self, roster: &Roster) {
        self.peers.set_roster(roster);
        self.cluster.get_or_init(|| roster.cluster.0);
    }

    /// Judges by these member records from here on, and ends the connections of removed members.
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
    pub(crate) fn traffic(&self) -> PeerTraffic {
        match (self.keys.is_secret, self.is_tls_only || self.levels.used() >= Level::YEARS) {
            (false, _) => PeerTraffic::Plain,
            (true, false) => PeerTraffic::Preferred,
            (true, true) => PeerTraffic::Encrypted,
        }
    }

    pub(crate) fn accepts_other_secret(&self) -> bool {
        self.keys.other.is_some()
    }

    /// Refuses a peer of this protocol if it cannot follow what the cluster writes, or does without TLS although it must not.
    fn check_protocol(&self, protocol: u16, connection: &Connection) -> Option<Refusal> {
        let Some(level) = level_of(protocol).filter(|level| *level >= self.levels.used()) else { return Some(Refusal::Protocol) };
        (self.lacks_tls(connection) && (self.is_tls_only || level >= Level::YEARS)).then_some(Refusal::Plain)
    }

    fn lacks_tls(&self, connection: &Connection) -> bool {
        self.keys.is_secret && connection.get_ref().exporter().is_none() && !planted::is(Planted::FallBackAtLevel)
    }

    fn identity(&self) -> NodeIdentity {
        NodeIdentity {
            node: self.node,
            disk: self.disk,
            incarnation: self.incarnation,
            start_nonce: self.start_nonce,
            cluster: self.cluster.get().copied(),
        }
    }

    /// The latest start of `node` that this node has recorded. Founders of a cluster and new members have recorded none.
    fn last_seen(&self, node: u64, purpose: Purpose) -> Option<SeenStart> {
        let seen = self.peers.latest_start(NodeId(node)).filter(|_| !matches!(purpose, Purpose::Bootstrap | Purpose::Join))?;
        Some(SeenStart { disk: seen.disk.0, incarnation: seen.incarnation.0, start_nonce: seen.nonce })
    }

    /// Whether this disk lists the start that a peer has seen. A start of another disk says nothing about this one.
    fn is_own(&self, seen: Option<SeenStart>) -> bool {
        seen.is_none_or(|seen| seen.disk != self.disk || self.own_starts.has(Incarnation(seen.incarnation), seen.start_nonce))
    }

    /// Checks a side whose proof held, and records its start. Blocks on the disk if the start is new.
    fn check(&self, peer: &NodeIdentity, purpose: Purpose) -> Option<Refusal> {
        if !purpose.needs_admission() {
            // A removed member that gets no more messages asks for the reason. A disk that has not joined yet gets its answer from the leader.
            let is_of_cluster = peer.cluster.is_some() && self.cluster.get().copied() == peer.cluster;
            return (is_of_cluster && self.peers.is_removed(NodeId(peer.node))).then_some(Refusal::Removed);
        }
        match (self.cluster.get(), peer.cluster) {
            (None, _) | (_, None) => return Some(Refusal::NotReady),
            (Some(own), Some(theirs)) if *own != theirs => return Some(Refusal::WrongCluster),
            _ => {}
        }
        match self.peers.admit(NodeId(peer.node), DiskId(peer.disk), Incarnation(peer.incarnation), peer.start_nonce) {
            Ok(()) => None,
            Err(AdmitError::OlderCopy { .. }) => Some(Refusal::OlderCopy),
            Err(AdmitError::UnknownDisk { .. }) => Some(Refusal::UnknownDisk).filter(|_| !planted::is(Planted::BelieveAnyDisk)),
            Err(AdmitError::Removed { .. }) => Some(Refusal::Removed),
            Err(AdmitError::Io(error)) => {
                self.alarm.fault(format!("cannot record a peer: {error}"));
                Some(Refusal::Fault)
            }
        }
    }

    /// Why a called node that does not run consensus is refused. A wiped founder may wait for other founders that are gone meanwhile. Only the
    /// members that call it can say so.
    fn why_not(&self, starting: &NodeIdentity) -> Refusal {
        let is_wiped = starting.cluster.is_none() && self.peers.knows_other_disk(NodeId(starting.node), DiskId(starting.disk));
        if is_wiped { Refusal::UnknownDisk } else { Refusal::NotReady }
    }

    async fn check_off_thread(self: &Arc<Self>, peer: NodeIdentity, purpose: Purpose) -> Option<Refusal> {
        let gate = Arc::clone(self);
        blocking(move || gate.check(&peer, purpose)).await.unwrap_or(Some(Refusal::Fault))
    }

    /// Records what an admitted peer knows, and sets when its connection ends. One without admission is short, and outlasts no start.
    fn admitted(&self, connection: &mut Connection, peer: &NodeIdentity, protocol: u16, purpose: Purpose) {
        if let Some(level) = level_of(protocol) {
            self.levels.record(peer.node, peer.incarnation, level);
        }
        if purpose.needs_admission() {
            connection.get_mut().end_with(self.peer_starts.record(peer.node, peer.incarnation));
        }
        if self.lacks_tls(connection) {
            connection.get_mut().end_with(self.levels.all_know_tls().clone());
        }
        if purpose == Purpose::Snapshot {
            connection.get_mut().wait_for_records(Duration::from_millis(limits::SNAPSHOT_STALL_MS));
        }
    }

    fn verdict(&self, label: &[u8], transcript: &Transcript, refused: Option<Refusal>) -> Verdict {
        Verdict { refused, proof: self.keys.own.prove(label, &[&transcript.0, &codec::encode(&refused)]) }
    }

    /// The frame sequences, each from its sender's key. Both challenges go in, so no two connections share one.
    fn sequences(&self, [sent, read]: [&[u8]; 2], peer_key: &ClusterKey, transcript: &Transcript) -> Sequences {
        let peer_key = if planted::is(Planted::SequenceByOwnSecret) { &self.keys.own } else { peer_key };
        let sequence = |key: &ClusterKey, way: &[u8]| Sequence::new(&key.prove(way, &[&transcript.0]));
        Sequences { sent: sequence(&self.keys.own, sent), read: sequence(peer_key, read) }
    }

    /// Checks the proof of a verdict, then obeys it: a final refusal stops this node. Returns the key with which the peer proves.
    fn obey(&self, label: &[u8], transcript: &Transcript, verdict: &Verdict, from: u64) -> Result<&ClusterKey, HandshakeError> {
        let key = self.prover(label, transcript, verdict)?;
        verdict.refused.map_or(Ok(key), |refusal| Err(self.refused(refusal, from)))
    }

    fn prover(&self, label: &[u8], transcript: &Transcript, verdict: &Verdict) -> Result<&ClusterKey, HandshakeError> {
        self.keys.maker_of(label, &[&transcript.0, &codec::encode(&verdict.refused)], &verdict.proof).ok_or(HandshakeError::Secret)
    }

    /// The cluster of `peer`, if both nodes have one and they differ.
    fn other_cluster(&self, peer: &NodeIdentity) -> Option<ClusterId> {
        peer.cluster.filter(|theirs| self.cluster.get().is_some_and(|own| own != theirs)).map(ClusterId)
    }

    /// Checks the proof of a verdict from another cluster. Without a secret anybody could make it, so it stops nothing then.
    fn hear_stranger(&self, label: &[u8], transcript: &Transcript, verdict: &Verdict, other: ClusterId) -> Result<(), HandshakeError> {
        self.prover(label, transcript, verdict)?;
        if verdict.refused == Some(Refusal::Superseded) && self.keys.is_secret {
            self.strangers.learn(Succession { supersedes: None, superseded_by: Some(other) });
        }
        Ok(())
    }

    /// Node `by` refused this one, which stops if the refusal is final.
    fn refused(&self, refusal: Refusal, by: u64) -> HandshakeError {
        if refusal.is_final() {
            self.alarm.raise(Fatal::Refused(format!("refused by node {by}: {}", refusal.to_refused())));
        }
        HandshakeError::Refused(refusal)
    }
}

/// Labels of the two directions.
const CLIENT_FRAMES: &[u8] = b"client frames";
const SERVER_FRAMES: &[u8] = b"server frames";

/// What both sides sent before the verdicts, and the TLS connection on which they did.
struct Transcript(Vec<u8>);

impl Transcript {
    fn new(hello: &Hello, welcome: &Welcome, exporter: Option<Exporter>) -> Self {
        let mut bytes = codec::encode(&(hello, welcome));
        bytes.extend(exporter.filter(|_| !planted::is(Planted::ProofWithoutExporter)).into_iter().flatten());
        Self(bytes)
    }
}

/// The input of a welcome's proof: the transcript with zeros in place of that proof.
fn proved_by_welcome(hello: &Hello, welcome: &Welcome, exporter: Option<Exporter>) -> Vec<u8> {
    Transcript::new(hello, &Welcome { proof: [0; 32], ..welcome.clone() }, exporter).0
}

/// The caller's side, with the newest peer protocol that it offers. Afterwards the connection takes full-sized frames.
pub(crate) async fn initiate(
    connection: &mut Connection,
    gate: &Arc<Gate>,
    (to, purpose): (u64, Purpose),
    protocol: u16,
) -> Result<Peer, HandshakeError> {
    let (last_seen, exporter) = (gate.last_seen(to, purpose), connection.get_ref().exporter());
    let hello = Hello { magic: MAGIC, protocol, from: gate.identity(), to, purpose, last_seen, challenge: chance::random() };
    send(connection, &hello).await?;
    let welcome: Welcome = receive(connection).await?;
    if welcome.magic != MAGIC || level_of(welcome.protocol).is_none() || welcome.protocol > protocol {
        return Err(HandshakeError::Rejected(Refusal::Protocol));
    }
    if gate.keys.maker_of(b"welcome", &[&proved_by_welcome(&hello, &welcome, exporter)], &welcome.proof).is_none() {
        return Err(HandshakeError::Secret);
    }
    let transcript = Transcript::new(&hello, &welcome, exporter);
    if let Some(other) = gate.other_cluster(&welcome.from) {
        let refusal = gate.strangers.meet(other);
        if exchanges_verdicts(welcome.protocol) {
            send(connection, &gate.verdict(b"client", &transcript, Some(refusal))).await?;
            gate.hear_stranger(b"server", &transcript, &receive(connection).await?, other)?;
            return Err(HandshakeError::Rejected(if welcome.from.node == to { refusal } else { Refusal::WrongNode }));
        }
    }
    if !gate.is_own(welcome.last_seen) {
        return Err(gate.refused(Refusal::OlderCopy, to));
    }
    let refused = if welcome.from.node != to {
        Some(Refusal::WrongNode)
    } else if let Some(refusal) = gate.check_protocol(welcome.protocol, connection) {
        Some(refusal)
    } else if purpose.needs_admission() && !welcome.ready {
        Some(gate.why_not(&welcome.from))
    } else if !welcome.is_last_seen_own {
        Some(Refusal::OlderCopy)
    } else {
        gate.check_off_thread(welcome.from, purpose).await
    };
    send(connection, &gate.verdict(b"client", &transcript, refused)).await?;
    if let Some(refusal) = refused {
        return Err(HandshakeError::Rejected(refusal));
    }
    let verdict: Verdict = receive(connection).await?;
    let peer_key = gate.obey(b"server", &transcript, &verdict, to)?;
    admit(connection, gate.sequences([CLIENT_FRAMES, SERVER_FRAMES], peer_key, &transcript));
    gate.admitted(connection, &welcome.from, welcome.protocol, purpose);
    Ok(Peer { node: to, disk: welcome.from.disk, purpose })
}

/// The called node's side; `ready` says whether consensus runs. Afterwards the connection takes full-sized frames.
pub(crate) async fn respond(connection: &mut Connection, gate: &Arc<Gate>, ready: bool) -> Result<Peer, HandshakeError> {
    let hello: Hello = receive(connection).await?;
    if hello.magic != MAGIC || level_of(hello.protocol).is_none() {
        return Err(HandshakeError::Rejected(Refusal::Protocol));
    }
    let mut welcome = Welcome {
        magic: MAGIC,
        // Both go on with what both know. Builds of the first protocol accept no other.
        protocol: hello.protocol.min(PROTOCOL),
        from: gate.identity(),
        last_seen: gate.last_seen(hello.from.node, hello.purpose),
        is_last_seen_own: gate.is_own(hello.last_seen),
        ready,
        challenge: chance::random(),
        proof: [0; 32],
    };
    let exporter = connection.get_ref().exporter();
    welcome.proof = gate.keys.own.prove(b"welcome", &[&proved_by_welcome(&hello, &welcome, exporter)]);
    send(connection, &welcome).await?;
    let transcript = Transcript::new(&hello, &welcome, exporter);
    let verdict: Verdict = receive(connection).await?;
    if let Some(other) = gate.other_cluster(&hello.from) {
        gate.hear_stranger(b"client", &transcript, &verdict, other)?;
        let refusal = gate.strangers.meet(other);
        if exchanges_verdicts(welcome.protocol) {
            send(connection, &gate.verdict(b"server", &transcript, Some(refusal))).await?;
            return Err(HandshakeError::Rejected(refusal));
        }
    }
    let peer_key = gate.obey(b"client", &transcript, &verdict, hello.from.node)?;
    let refused = if hello.to != gate.node {
        Some(Refusal::WrongNode)
    } else if let Some(refusal) = gate.check_protocol(hello.protocol, connection) {
        Some(refusal)
    } else if hello.purpose.needs_admission() && !ready {
        Some(Refusal::NotReady)
    } else {
        gate.check_off_thread(hello.from, hello.purpose).await
    };
    send(connection, &gate.verdict(b"server", &transcript, refused)).await?;
    if let Some(refusal) = refused {
        return Err(HandshakeError::Rejected(refusal));
    }
    admit(connection, gate.sequences([SERVER_FRAMES, CLIENT_FRAMES], peer_key, &transcript));
    gate.admitted(connection, &hello.from, hello.protocol, hello.purpose);
    Ok(Peer { node: hello.from.node, disk: hello.from.disk, purpose: hello.purpose })
}
