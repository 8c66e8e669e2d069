//! The messages of the handshake (the *hello*) that opens every peer connection.

use std::borrow::Cow;

use holdfast_inventory::Level;
use holdfast_storage::MEMBER_LOST;
use serde::{Deserialize, Serialize};

use crate::wire::frame::Message;

/// First bytes of every hello.
pub(crate) const MAGIC: [u8; 8] = *b"HOLDFAST";

/// The peer protocol version of the first release.
pub(crate) const FIRST_PROTOCOL: u16 = 3;

/// The peer protocol version of this build. Each level has its own version, so the handshake reveals the newest level that a build knows.
pub(crate) const PROTOCOL: u16 = FIRST_PROTOCOL + Level::NEWEST.0;

/// The newest level that a build of this peer protocol knows; none if it is too old to talk to.
pub(crate) fn level_of(protocol: u16) -> Option<Level> {
    protocol.checked_sub(FIRST_PROTOCOL).map(Level)
}

/// What a connection is for. Each purpose has its own connection, so that a snapshot never delays a heartbeat; the price is more
/// handshakes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Purpose {
    /// A stream of log entries.
    Append,
    /// Heartbeats, votes, leader transfer, pings.
    Control,
    /// Snapshots, one at a time.
    Snapshot,
    /// Calls between the services of two nodes, and missing pages of the order log.
    Forward,
    /// Founding a cluster: the founders exchange their disk ids before they have a cluster id.
    Bootstrap,
    /// Finds out which process answers at a member's address, and what it remembers of the caller's disk. One ping may follow the
    /// handshake.
    Inquiry,
    /// A new node asks for a member record. It has no cluster id yet.
    Join,
}

impl Purpose {
    /// Whether both sides must admit each other, and record each other's start, before they talk.
    pub(crate) fn needs_admission(self) -> bool {
        !matches!(self, Purpose::Bootstrap | Purpose::Inquiry | Purpose::Join)
    }
}

/// A node, its disk and its current start.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct NodeIdentity {
    pub(crate) node: u64,
    pub(crate) disk: u128,
    pub(crate) incarnation: u64,
    pub(crate) start_nonce: u64,
    /// The id of the node's cluster. `None` until the node has founded or joined one.
    pub(crate) cluster: Option<u128>,
}

impl NodeIdentity {
    pub(crate) fn start(&self) -> SeenStart {
        SeenStart { disk: self.disk, incarnation: self.incarnation, start_nonce: self.start_nonce }
    }
}

/// Identifies one run of a node: its disk, the count of that disk's starts, and a random number of this start.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct SeenStart {
    pub(crate) disk: u128,
    pub(crate) incarnation: u64,
    pub(crate) start_nonce: u64,
}

/// The caller's first message.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Hello {
    pub(crate) magic: [u8; 8],
    pub(crate) protocol: u16,
    pub(crate) from: NodeIdentity,
    pub(crate) to: u64,
    pub(crate) purpose: Purpose,
    /// The latest start of the called node that the caller has seen. If the called node's disk does not list it, that disk is an older
    /// copy.
    pub(crate) last_seen: Option<SeenStart>,
    pub(crate) challenge: [u8; 16],
}

impl Message for Hello {
    const KIND: u8 = 1;
}

/// The called node's response to [`Hello`], with its identity and its HMAC. It does not admit the caller yet.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Welcome {
    pub(crate) magic: [u8; 8],
    pub(crate) protocol: u16,
    pub(crate) from: NodeIdentity,
    /// The latest start of the caller that the called node has seen. If the caller's disk does not list it, that disk is an older copy.
    pub(crate) last_seen: Option<SeenStart>,
    /// Whether the called node's disk lists the start in [`Hello::last_seen`]. If not, it is an older copy.
    pub(crate) is_last_seen_own: bool,
    /// Whether consensus runs. Until then the called node may still find out that its disk is an older copy.
    pub(crate) ready: bool,
    pub(crate) challenge: [u8; 16],
    /// The HMAC over the [`Hello`] and this message, computed with zeros in this field.
    pub(crate) proof: [u8; 32],
}

impl Message for Welcome {
    const KIND: u8 = 2;
}

/// Whether one side admits the other, with proof that it knows the secret.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Verdict {
    pub(crate) refused: Option<Refusal>,
    pub(crate) proof: [u8; 32],
}

impl Message for Verdict {
    const KIND: u8 = 3;
}

/// Why one side does not admit the other. The order of the variants is the wire format: append only.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Refusal {
    /// Not a peer of this protocol, or another version of it.
    Protocol,
    /// The hello was meant for another node, or the caller does not answer at its address.
    WrongNode,
    /// The node belongs to another cluster.
    WrongCluster,
    /// The node is not a member.
    NotMember,
    /// The cluster does not know this member's disk: it was wiped, or this is another machine.
    UnknownDisk,
    /// The node runs on an older copy of its data directory: the original was started again after the copy was made.
    OlderCopy,
    /// Not ready for this purpose; the caller tries again.
    NotReady,
    /// The refusing node could not record the other's start.
    Fault,
    /// The member was removed.
    Removed,
    /// The connection is unencrypted, although the refusing node has a secret.
    Plain,
    /// The refusing node's cluster was restored from a backup to replace the other's cluster.
    Superseded,
}

impl Refusal {
    /// Whether the refused node must stop: no later attempt can succeed.
    pub(crate) fn is_final(self) -> bool {
        matches!(self, Refusal::UnknownDisk | Refusal::OlderCopy | Refusal::NotMember | Refusal::Removed)
    }

    /// The explanation and remedy for the operator of the refused node.
    pub(crate) fn to_refused(self) -> Cow<'static, str> {
        Cow::Borrowed(match self {
            Refusal::NotMember => "this node is not a member of the cluster: give it the configuration of its own cluster",
            Refusal::UnknownDisk => {
                let why = "the cluster knows this node with another disk: a wiped disk may not vote again";
                return Cow::Owned(format!("{why}. Put the original disk back, or {MEMBER_LOST}"));
            }
            Refusal::OlderCopy => {
                let why = "this is an older copy of the data directory: the cluster has seen another start of this node, which is later or still runs";
                let wrong = "If this is the current directory, see `holdfast readmit --help`";
                return Cow::Owned(format!("{why}. Put the current directory back, or {MEMBER_LOST}. {wrong}"));
            }
            Refusal::Fault => "it could not record this node on its disk",
            Refusal::Removed => {
                "this node was removed from the cluster, for ever: to use the machine again, join it with an empty directory and a new id"
            }
            Refusal::Protocol => "the cluster uses what this build does not know: start the build that the other nodes run",
            Refusal::Superseded => "its cluster was restored to replace this one",
            Refusal::WrongNode => {
                "it cannot reach this node at the address that it has for it: check the firewalls and both configurations"
            }
            Refusal::WrongCluster | Refusal::NotReady | Refusal::Plain => self.of_peer(),
        })
    }

    /// What is wrong with the other side, for the log of the refusing node.
    pub(crate) fn of_peer(self) -> &'static str {
        match self {
            Refusal::Protocol => {
                "its build is too old for this cluster. Upgrade a node of 0.8.0. From an earlier release, stop all nodes and start this \
                 build on each"
            }
            Refusal::WrongNode => "a peer address leads to the wrong node: correct the configured addresses",
            Refusal::WrongCluster | Refusal::Superseded => "it belongs to another cluster",
            Refusal::NotMember => "it is not a member of this cluster",
            Refusal::UnknownDisk => "its disk is not the one that the cluster knows for this member",
            Refusal::OlderCopy => "its data directory is an older copy",
            Refusal::NotReady => "it is still starting",
            Refusal::Fault => "this node could not record it on disk",
            Refusal::Removed => "it was removed from the cluster",
            Refusal::Plain => "the connection is not encrypted, although it must be",
        }
    }
}
