//! The handshake (the *hello*): four messages. Afterwards each side knows that the other has the secret, belongs to the same cluster, is
//! the member that it claims to be, and runs on that member's current disk.
//!
//! The caller sends `Hello`, the called node answers `Welcome`, and then each sends a `Verdict` that admits or refuses the other, the
//! caller first. All but `Hello` carry a proof: an HMAC over the cluster's name, its secret and the random challenges of both sides. A side
//! checks and records the other only after it has verified the other's proof, and a refused node stops only if the verdict's proof is
//! valid. So a caller without the secret can neither corrupt what a node records of its peers nor stop a node, and learns no verdict.
//!
//! **Rotation.** A node authenticates itself with its own secret and accepts two. So the two sides of a connection may use different
//! secrets.
//!
//! **Order of the records.** The called node records the caller's start on disk before it sends its verdict. The caller records the called
//! node's start after it has received that verdict. So if the called node refuses, the caller does not record it.

use std::sync::Arc;

use holdfast_inventory::codec;
use holdfast_storage::{ClusterId, Succession};
use thiserror::Error;

use super::dial::Dialer;
use super::gate::Gate;
use super::hello::{Hello, MAGIC, NodeIdentity, PROTOCOL, Purpose, Refusal, SeenStart, Verdict, Welcome, level_of};
use super::proof::ClusterKey;
use crate::planted::{self, Planted};
use crate::system::chance;
use crate::wire::frame::{Connection, Sequences, WireError, admit, receive, send};
use crate::wire::link::Exporter;
use crate::wire::sequence::Sequence;

/// The authenticated peer of a connection.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Peer {
    pub(crate) node: u64,
    pub(crate) start: SeenStart,
    pub(crate) purpose: Purpose,
}

/// The target and the purpose of an outgoing connection.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Call {
    pub(crate) to: u64,
    pub(crate) purpose: Purpose,
    /// Whether the caller's configuration has a different address for node `to` than the one dialled. The caller may then belong to a copy
    /// of the cluster and have reached the original, so its verdict must not stop that node.
    pub(crate) is_configured_elsewhere: bool,
    /// Whether the dialled address is only where node `to` has connected from. That is not the member's address, so it proves nothing
    /// about a new start: only the start that has passed the check for copies counts as node `to` there.
    pub(crate) is_at_source: bool,
}

/// Why a handshake failed.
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
    /// The peer has restarted since this node last verified that it is not a copy of the member (see `vetting`). The check must be
    /// repeated.
    #[error("the peer has just restarted")]
    Restarted,
}

impl Gate {
    fn verdict(&self, label: &[u8], transcript: &Transcript, refused: Option<Refusal>) -> Verdict {
        Verdict { refused, proof: self.keys.own.prove(label, &[&transcript.0, &codec::encode(&refused)]) }
    }

    /// Derives the `Sequence` that numbers the frames of each direction, from the key of that direction's sender. The random challenges of
    /// both sides are inputs, so no two connections share a sequence.
    fn sequences(&self, [sent, read]: [&[u8]; 2], peer_key: &ClusterKey, transcript: &Transcript) -> Sequences {
        let peer_key = if planted::is(Planted::SequenceByOwnSecret) { &self.keys.own } else { peer_key };
        let sequence = |key: &ClusterKey, way: &[u8]| Sequence::new(&key.prove(way, &[&transcript.0]));
        Sequences { sent: sequence(&self.keys.own, sent), read: sequence(peer_key, read) }
    }

    /// Verifies the HMAC of a verdict, and returns the key that the peer used.
    fn prover(&self, label: &[u8], transcript: &Transcript, verdict: &Verdict) -> Result<&ClusterKey, HandshakeError> {
        self.keys.maker_of(label, &[&transcript.0, &codec::encode(&verdict.refused)], &verdict.proof).ok_or(HandshakeError::Secret)
    }

    /// Verifies a verdict from another cluster, and records if that cluster supersedes this one. Without a cluster secret anybody could
    /// forge the verdict, so it is then ignored.
    fn hear_stranger(&self, label: &[u8], transcript: &Transcript, verdict: &Verdict, other: ClusterId) -> Result<(), HandshakeError> {
        self.prover(label, transcript, verdict)?;
        if verdict.refused == Some(Refusal::Superseded) && self.keys.is_secret {
            self.strangers.learn(Succession { supersedes: None, superseded_by: Some(other) });
        }
        Ok(())
    }
}

/// The HMAC labels from which the frame sequences of a connection's two directions are derived.
const CLIENT_FRAMES: &[u8] = b"client frames";
const SERVER_FRAMES: &[u8] = b"server frames";

/// The input of the handshake's HMACs: the `Hello`, the `Welcome`, and the TLS exporter value that identifies the connection, if it has
/// TLS.
struct Transcript(Vec<u8>);

impl Transcript {
    fn new(hello: &Hello, welcome: &Welcome, exporter: Option<Exporter>) -> Self {
        let mut bytes = codec::encode(&(hello, welcome));
        bytes.extend(exporter.filter(|_| !planted::is(Planted::ProofWithoutExporter)).into_iter().flatten());
        Self(bytes)
    }
}

/// The bytes that the HMAC in a `Welcome` covers: the transcript of the handshake, with zeros in place of that HMAC.
fn proved_by_welcome(hello: &Hello, welcome: &Welcome, exporter: Option<Exporter>) -> Vec<u8> {
    Transcript::new(hello, &Welcome { proof: [0; 32], ..welcome.clone() }, exporter).0
}

/// Runs the caller's side of the handshake, offering peer protocols up to `protocol`. Afterwards the connection accepts full-sized frames.
pub(crate) async fn initiate(connection: &mut Connection, gate: &Arc<Gate>, call: Call, protocol: u16) -> Result<Peer, HandshakeError> {
    let Call { to, purpose, is_configured_elsewhere, is_at_source } = call;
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
        send(connection, &gate.verdict(b"client", &transcript, Some(refusal))).await?;
        gate.hear_stranger(b"server", &transcript, &receive(connection).await?, other)?;
        return Err(HandshakeError::Rejected(if welcome.from.node == to { refusal } else { Refusal::WrongNode }));
    }
    let is_wanted = welcome.from.node == to && (!is_at_source || gate.vetting.passed(to) == Some(welcome.from.start()));
    if is_wanted && !gate.is_own(welcome.last_seen) {
        return Err(gate.refused(Refusal::OlderCopy, to));
    }
    let refused = if !is_wanted {
        Some(Refusal::WrongNode)
    } else if let Some(refusal) = gate.check_protocol(welcome.protocol, connection) {
        Some(refusal)
    } else if purpose.needs_admission() && !welcome.ready {
        Some(gate.why_not(&welcome.from))
    } else if !welcome.is_last_seen_own {
        Some(Refusal::OlderCopy)
    } else {
        gate.check(&welcome.from, purpose).err()
    };
    if let Some(refusal) = refused {
        let told = if refusal.is_final() && is_configured_elsewhere { Refusal::WrongNode } else { refusal };
        send(connection, &gate.verdict(b"client", &transcript, Some(told))).await?;
        return Err(HandshakeError::Rejected(refusal));
    }
    if purpose.needs_admission() && gate.vetting.passed(to) != Some(welcome.from.start()) {
        return Err(HandshakeError::Restarted);
    }
    send(connection, &gate.verdict(b"client", &transcript, None)).await?;
    let verdict: Verdict = receive(connection).await?;
    let peer_key = gate.prover(b"server", &transcript, &verdict)?;
    if let Some(refusal) = verdict.refused {
        return Err(gate.refused(refusal, to));
    }
    if let Some(refusal) = gate.record(welcome.from, purpose).await {
        return Err(HandshakeError::Rejected(refusal));
    }
    admit(connection, gate.sequences([CLIENT_FRAMES, SERVER_FRAMES], peer_key, &transcript));
    gate.admitted(connection, &welcome.from, welcome.protocol, purpose, true);
    Ok(Peer { node: to, start: welcome.from.start(), purpose })
}

/// Runs the called node's side of the handshake. `ready` says whether consensus runs. Afterwards the connection accepts full-sized frames.
pub(crate) async fn respond(connection: &mut Connection, dialer: &Dialer, ready: bool) -> Result<Peer, HandshakeError> {
    let gate = &dialer.gate;
    let hello: Hello = receive(connection).await?;
    if hello.magic != MAGIC || level_of(hello.protocol).is_none() {
        return Err(HandshakeError::Rejected(Refusal::Protocol));
    }
    let mut welcome = Welcome {
        magic: MAGIC,
        // Use the newest protocol that both sides know.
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
        send(connection, &gate.verdict(b"server", &transcript, Some(refusal))).await?;
        return Err(HandshakeError::Rejected(refusal));
    }
    let peer_key = gate.prover(b"client", &transcript, &verdict)?;
    if let Some(refusal) = verdict.refused {
        // The caller has refused this node, which may have to stop. Normally this node first verifies the refusal at the caller's address.
        // A node without a cluster believes it unchecked: it has nothing to lose, and may know no address of the caller.
        let obeys = gate.identity().cluster.is_none()
            || (refusal.is_final() || !welcome.is_last_seen_own) && dialer.check_claim(hello.from.node, hello.from.start()).await;
        return Err(if obeys { gate.refused(refusal, hello.from.node) } else { HandshakeError::Refused(refusal) });
    }
    let refused = if hello.to != gate.node() {
        Some(Refusal::WrongNode)
    } else if let Some(refusal) = gate.check_protocol(hello.protocol, connection) {
        Some(refusal)
    } else if hello.purpose.needs_admission() && !ready {
        Some(Refusal::NotReady)
    } else {
        admit_caller(dialer, hello.from, hello.purpose).await
    };
    if refused == Some(Refusal::Protocol) {
        // A build without TLS ends this node's own calls before the hello, so only its call shows what is wrong.
        dialer.report_failure(hello.from.node, &HandshakeError::Rejected(Refusal::Protocol));
    }
    send(connection, &gate.verdict(b"server", &transcript, refused)).await?;
    if let Some(refusal) = refused {
        return Err(HandshakeError::Rejected(refusal));
    }
    admit(connection, gate.sequences([SERVER_FRAMES, CLIENT_FRAMES], peer_key, &transcript));
    gate.admitted(connection, &hello.from, hello.protocol, hello.purpose, hello.purpose.needs_admission());
    Ok(Peer { node: hello.from.node, start: hello.from.start(), purpose: hello.purpose })
}

/// Validates a caller's identity, verifies that it is not a copy of a member, and records its start.
async fn admit_caller(dialer: &Dialer, caller: NodeIdentity, purpose: Purpose) -> Option<Refusal> {
    let refused = match dialer.gate.check(&caller, purpose) {
        Err(refusal) => Some(refusal),
        Ok(is_recorded) if purpose.needs_admission() => dialer.vet(caller.node, caller.start(), is_recorded).await,
        // An existing member sends a join request only to announce its new addresses.
        Ok(_) if purpose == Purpose::Join && caller.cluster.is_some() => dialer.vet_move(caller.node, caller.start()).await,
        Ok(_) => None,
    };
    if refused.is_some() { refused } else { dialer.gate.record(caller, purpose).await }
}
