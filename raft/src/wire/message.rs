//! The messages that follow the handshake, grouped by the purpose of the connection.

use std::collections::BTreeMap;

use bytes::Bytes;
use holdfast_inventory::{Addresses, Level, LogIndex, MemberCommand, MemberDone, NodeId, Who};
use holdfast_storage::{KnownMembers, Missing};
use openraft::raft::{AppendEntriesRequest, AppendError, AppendResult, TransferLeaderRequest, VoteRequest, VoteResponse};
use serde::{Deserialize, Serialize};

use super::Pong;
use super::frame::Message;
use crate::adapter::mirror::{EntryV1, LogIdV1, SnapshotMetaV1, VoteV1};
use crate::adapter::types::{LogEntry, TypeConfig, Vote};
use crate::{MemberError, RecordList};

/// Entries for a follower. A heartbeat has none.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Append {
    vote: VoteV1,
    prev: Option<LogIdV1>,
    entries: Vec<EntryV1>,
    commit: Option<LogIdV1>,
}

impl Message for Append {
    const KIND: u8 = 10;
}

impl From<&AppendEntriesRequest<TypeConfig>> for Append {
    fn from(request: &AppendEntriesRequest<TypeConfig>) -> Self {
        Self {
            vote: (&request.vote).into(),
            prev: request.prev_log_id.as_ref().map(LogIdV1::from),
            entries: request.entries.iter().map(EntryV1::from).collect(),
            commit: request.leader_commit.as_ref().map(LogIdV1::from),
        }
    }
}

impl From<Append> for AppendEntriesRequest<TypeConfig> {
    fn from(append: Append) -> Self {
        Self {
            vote: append.vote.into(),
            prev_log_id: append.prev.map(Into::into),
            entries: append.entries.into_iter().map(LogEntry::from).collect(),
            leader_commit: append.commit.map(Into::into),
        }
    }
}

/// The response to an [`Append`]. The stream ends after anything but `Matched`.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Appended {
    /// The follower has the leader's log up to this entry, durably.
    Matched(Option<LogIdV1>),
    /// The follower does not have this entry.
    Conflict(LogIdV1),
    /// The follower has voted for a later leader.
    HigherVote(VoteV1),
}

impl Message for Appended {
    const KIND: u8 = 11;
}

impl From<&AppendResult<TypeConfig>> for Appended {
    fn from(result: &AppendResult<TypeConfig>) -> Self {
        match result {
            Ok(matched) => Appended::Matched(matched.as_ref().map(LogIdV1::from)),
            Err(AppendError::Conflict { log_id, hint: _ }) => Appended::Conflict(log_id.into()),
            Err(AppendError::HigherVote(vote)) => Appended::HigherVote(vote.into()),
        }
    }
}

impl From<Appended> for AppendResult<TypeConfig> {
    fn from(appended: Appended) -> Self {
        match appended {
            Appended::Matched(matched) => Ok(matched.map(Into::into)),
            Appended::Conflict(at) => Err(AppendError::Conflict { log_id: at.into(), hint: None }),
            Appended::HigherVote(vote) => Err(AppendError::HigherVote(vote.into())),
        }
    }
}

/// A candidate's request for a vote.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Candidacy {
    vote: VoteV1,
    pub(crate) last: Option<LogIdV1>,
    /// Whether the election is part of a leadership transfer. Voters then do not wait for the old leader's lease to expire.
    pub(crate) transfer: bool,
}

impl From<&VoteRequest<TypeConfig>> for Candidacy {
    fn from(request: &VoteRequest<TypeConfig>) -> Self {
        let transfer = request.leadership_transfer_from.is_some();
        Self { vote: (&request.vote).into(), last: request.last_log_id.as_ref().map(LogIdV1::from), transfer }
    }
}

impl Candidacy {
    /// Converts this message to openraft's request. In a leadership transfer, the message does not name the old leader, so the receiver
    /// supplies that leader's vote as `transfer_from`.
    pub(crate) fn into_request(self, transfer_from: Option<Vote>) -> VoteRequest<TypeConfig> {
        let mut request = VoteRequest::new(self.vote.into(), self.last.map(Into::into));
        request.leadership_transfer_from = transfer_from;
        request
    }
}

/// The response to a [`Candidacy`].
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Ballot {
    vote: VoteV1,
    pub(crate) granted: bool,
    pub(crate) last: Option<LogIdV1>,
}

impl From<&VoteResponse<TypeConfig>> for Ballot {
    fn from(response: &VoteResponse<TypeConfig>) -> Self {
        Self { vote: (&response.vote).into(), granted: response.vote_granted, last: response.last_log_id.as_ref().map(LogIdV1::from) }
    }
}

impl From<Ballot> for VoteResponse<TypeConfig> {
    fn from(ballot: Ballot) -> Self {
        VoteResponse::new(Vote::from(ballot.vote), ballot.last.map(Into::into), ballot.granted)
    }
}

/// A leader hands its leadership to `to`.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Transfer {
    from: VoteV1,
    to: u64,
    last: Option<LogIdV1>,
}

impl From<&TransferLeaderRequest<TypeConfig>> for Transfer {
    fn from(request: &TransferLeaderRequest<TypeConfig>) -> Self {
        Self { from: request.from_leader().into(), to: *request.to_node_id(), last: request.last_log_id().map(LogIdV1::from) }
    }
}

impl From<Transfer> for TransferLeaderRequest<TypeConfig> {
    fn from(transfer: Transfer) -> Self {
        TransferLeaderRequest::new(transfer.from.into(), transfer.to, transfer.last.map(Into::into))
    }
}

/// A request on a control connection, one at a time.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum ControlRequest {
    /// A heartbeat, or a single append.
    Append(Append),
    /// Asks for a vote.
    Vote(Candidacy),
    /// Asks whether the node would vote for the candidate.
    PreVote(Candidacy),
    /// Transfers leadership.
    Transfer(Transfer),
    /// Measures the link, with this padding.
    Ping(Bytes),
}

impl Message for ControlRequest {
    const KIND: u8 = 12;
}

/// The response to a [`ControlRequest`].
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum ControlResponse {
    /// The response to an append.
    Appended(Appended),
    /// The response to a request for a vote or a pre-vote.
    Ballot(Ballot),
    /// The transfer was refused, because the responding node's vote has changed.
    VoteChanged {
        /// The vote in the request.
        expected: VoteV1,
        /// The vote of the responding node.
        actual: VoteV1,
    },
    /// The transfer was refused, because the responding node's durable log is too short.
    LogNotFlushed {
        /// The last entry that the node needs.
        expected: Option<LogIdV1>,
        /// The responding node's last durable entry.
        actual: Option<LogIdV1>,
    },
    /// The transfer was accepted.
    Transferred,
    /// The node has stopped.
    Stopped,
    /// The response to a ping.
    Pong(Pong),
}

impl Message for ControlResponse {
    const KIND: u8 = 13;
}

/// A part of a snapshot transfer.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum SnapshotPart {
    /// The first part.
    Begin {
        /// The leader's vote.
        vote: VoteV1,
        /// The last entry and the members in the snapshot.
        meta: SnapshotMetaV1,
    },
    /// Bytes of the file, in order.
    Chunks(Vec<Bytes>),
    /// The last part.
    End {
        /// Number of chunks.
        chunks: u64,
        /// CRC-32 of all chunks.
        sum: u32,
    },
}

impl Message for SnapshotPart {
    const KIND: u8 = 14;
}

/// The response to a snapshot.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct SnapshotDone {
    /// Why the receiver did not install it.
    pub(crate) refused: Option<String>,
    /// The receiver's vote, if it installed the snapshot or knows a later leader.
    pub(crate) vote: Option<VoteV1>,
}

impl Message for SnapshotDone {
    const KIND: u8 = 15;
}

/// A call to another node, on a connection with `Purpose::Forward`. Responses may come in any order.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct CallRequest {
    /// Unique on this connection.
    pub(crate) id: u64,
    pub(crate) body: CallBody,
}

impl Message for CallRequest {
    const KIND: u8 = 16;
}

/// The content of a [`CallRequest`].
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum CallBody {
    /// An encoded request for the receiving node's [`Service`](crate::Service).
    Service(Bytes),
    /// Reads pages of the order log.
    Pages {
        /// Index and position of the first event.
        from: (u64, u16),
        /// The index of the last log entry whose pages are wanted.
        through: u64,
        /// The size limit of the response, in bytes.
        max_bytes: u32,
    },
    /// Asks about the members, or changes them. The response is an encoded [`MemberAnswer`].
    Members(MemberRequest),
}

/// A request about the members. Any node answers `History` and `Level`. Only the leader answers the others.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum MemberRequest {
    /// How much of the history of orders the node has.
    History,
    /// Lists the member records, and what each unfinished membership change is waiting for.
    List,
    /// Changes a member record.
    Change {
        command: MemberCommand,
        /// Whether the change may leave fewer than three voters.
        no_spare: bool,
    },
    /// Hands the leadership over.
    Transfer {
        /// The voter that should lead. With `None`, the leader chooses the best one.
        to: Option<NodeId>,
    },
    /// Like `Change`, but records the operator in the audit log.
    ChangeBy {
        /// The operator.
        who: Who,
        command: MemberCommand,
        /// Whether the change may leave fewer than three voters.
        no_spare: bool,
    },
    /// To which level the node lets the cluster rise.
    Level,
}

/// The response to a [`MemberRequest`].
pub(crate) type MemberAnswer = Result<MemberReply, MemberError>;

/// The successful response to a [`MemberRequest`].
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum MemberReply {
    /// The response to `History`.
    History(HeldHistory),
    /// The response to `List`.
    Listed(RecordList),
    /// The response to `Change` and `ChangeBy`.
    Done(MemberDone),
    /// The response to `Transfer`: the node that leads now.
    Leads(NodeId),
    /// The response to `Level`.
    Offers(Level),
}

/// The history of orders that a member has.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct HeldHistory {
    /// The last entry in its order log.
    pub(crate) last: LogIndex,
    /// The ranges that it lacks, oldest first.
    pub(crate) missing: Vec<Missing>,
}

/// A request from a new or moved node, which the leader may be unable to dial. The handshake supplies the node's id and disk.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum JoinRequest {
    /// A new node asks for a member record.
    Join { addresses: Addresses, weight: u32, vote: bool, replaces: Option<NodeId> },
    /// A member has these addresses now.
    Move(Addresses),
}

impl Message for JoinRequest {
    const KIND: u8 = 19;
}

/// The response to a [`JoinRequest`], once the member record is in the state.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct JoinResponse(pub(crate) Result<Admitted, MemberError>);

impl Message for JoinResponse {
    const KIND: u8 = 20;
}

/// What a new member needs to know of its cluster.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Admitted {
    pub(crate) level: Level,
    /// The cluster's id, and the disks of its founders, from which the id is made.
    pub(crate) roster: (u128, BTreeMap<u64, u128>),
    pub(crate) members: KnownMembers,
}

/// The response to a [`CallRequest`].
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct CallResponse {
    /// The id of the request.
    pub(crate) id: u64,
    /// None if this node cannot answer.
    pub(crate) body: Option<Bytes>,
}

impl Message for CallResponse {
    const KIND: u8 = 17;
}

/// The cluster that a node belongs to, or wants to found. The handshake supplies the node's disk.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct BootstrapInfo {
    /// The configured members.
    pub(crate) members: Vec<u64>,
    /// The cluster id and the disk id of each founder. `None` while the node has no cluster yet.
    pub(crate) roster: Option<(u128, BTreeMap<u64, u128>)>,
}

impl Message for BootstrapInfo {
    const KIND: u8 = 18;
}
