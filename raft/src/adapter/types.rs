//! openraft's type parameters, and aliases for the openraft types that take them.
//!
//! Node ids are bare numbers here, because openraft needs `From<u64>`. They do not appear in the public names of this crate.

use std::fmt;

use bytes::Bytes;
use holdfast_inventory::codec::{self, CodecError};
use holdfast_inventory::{Applied, CommandOutcome, Entry, Inventory, LogIndex, NodeId, Stamp};
use openraft::impls::leader_id_adv::LeaderId;
use openraft::impls::{BoxedErrorSource, InlineBatch};
use openraft::raft::responder::Responder;
use openraft::vote::RaftLeaderId;
use openraft::{ChangeMembers, EntryPayload, OptionalSend, RaftTypeConfig};

use crate::PeerNode;
use crate::adapter::runtime::Runtime;

/// The content of a log entry: version, stamp, encoded command. Clones share the bytes.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct Payload(pub(crate) Bytes);

impl fmt::Debug for Payload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl fmt::Display for Payload {
    /// Prints only the length, because entries hold buyers' names, and one entry holds the cluster's secret.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} bytes", self.0.len())
    }
}

/// The result of a proposal.
#[derive(Clone, Debug)]
pub(crate) struct Response {
    /// The log index of the applied entry.
    pub(crate) index: LogIndex,
    /// Cluster time after the entry was applied.
    pub(crate) stamp: Stamp,
    /// The outcome of the command.
    pub(crate) outcome: CommandOutcome,
}

/// Called with the result of a proposal, on a thread of consensus.
pub(crate) struct Callback<T>(pub(crate) Box<dyn FnOnce(T) + Send>);

impl<T: OptionalSend + 'static> Responder<TypeConfig, T> for Callback<T> {
    fn on_complete(self, result: T) {
        (self.0)(result);
    }
}

/// openraft's type parameters. Implemented by hand, because openraft's macro accepts no custom responder.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct TypeConfig;

impl RaftTypeConfig for TypeConfig {
    type D = Payload;
    type R = Response;
    type NodeId = u64;
    type Node = PeerNode;
    type Term = u64;
    type LeaderId = LeaderId<u64, u64>;
    type Vote = openraft::impls::Vote<Self::LeaderId>;
    type Membership = Membership;
    type MembershipEdit = ChangeMembers<u64, PeerNode>;
    type Payload = EntryPayload<Payload, Membership>;
    type Entry = openraft::Entry<<Self::LeaderId as RaftLeaderId>::Committed, Self::Payload>;
    type AsyncRuntime = Runtime;
    type Responder<T: OptionalSend + 'static> = Callback<T>;
    type Batch<T: OptionalSend + 'static> = InlineBatch<T>;
    type ErrorSource = BoxedErrorSource;
}

pub(crate) type LogId = openraft::alias::LogIdOf<TypeConfig>;
pub(crate) type Vote = openraft::alias::VoteOf<TypeConfig>;
pub(crate) type LogEntry = openraft::alias::EntryOf<TypeConfig>;
pub(crate) type Membership = openraft::Membership<u64, PeerNode>;
pub(crate) type StoredMembership = openraft::alias::StoredMembershipOf<TypeConfig>;
pub(crate) type SnapshotMeta = openraft::alias::SnapshotMetaOf<TypeConfig>;

/// The index of an entry as the other crates count: openraft counts from 0, Holdfast from 1, so that 0 means "nothing yet".
pub(crate) fn log_index(id: &LogId) -> LogIndex {
    LogIndex(id.index() + 1)
}

/// Converts openraft's membership to the type that the replicated state uses.
pub(crate) fn to_state_membership(membership: &Membership) -> holdfast_inventory::Membership {
    let voters = membership.get_joint_config().iter().map(|voters| voters.iter().copied().map(NodeId).collect());
    holdfast_inventory::Membership { members: membership.nodes().map(|(id, _)| NodeId(*id)).collect(), voters: voters.collect() }
}

/// Decodes an openraft entry into the type that the replicated state applies.
pub(crate) fn to_state_entry(entry: &LogEntry) -> Result<Entry<'_>, CodecError> {
    Ok(match &entry.payload {
        EntryPayload::Blank => Entry::Blank,
        EntryPayload::Membership(membership) => Entry::Membership(to_state_membership(membership)),
        EntryPayload::Normal(payload) => {
            let (stamp, command) = codec::read_entry(&payload.0)?;
            Entry::Command(stamp, command)
        }
    })
}

/// Applies `change`, which was decoded from `entry`. A test build may panic afterwards, as a failed assertion of the state would.
pub(crate) fn apply_to(state: &mut Inventory, entry: &LogEntry, change: &Entry<'_>) -> Applied {
    let applied = state.apply(log_index(&entry.log_id), change);
    if let EntryPayload::Normal(payload) = &entry.payload {
        holdfast_storage::abort::panic_if_poisoned(&payload.0);
    }
    applied
}
