//! Compares the formats of this crate with the bytes in `tests/fixtures/format-v1.txt`: peer frames, and what goes into log and snapshots.
//!
//! If a test fails, the format has changed: nodes of two builds could not talk to each other, or a node could not read its own files.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use bytes::Bytes;
use holdfast_inventory::membership_reconciler::{Change, Pending, Wait};
use holdfast_inventory::{
    Addresses, DiskId, FirstMember, Level, LogIndex, MemberCommand, MemberDone, MemberRecords, MemberRefusal, Millis, NodeId, Standing,
    Who, codec,
};
use holdfast_storage::{ClusterId, KnownMembers, Missing, Succession};
use openraft::EntryPayload;
use openraft::raft::{AppendEntriesRequest, AppendError, TransferLeaderRequest, VoteRequest, VoteResponse};
use openraft::vote::RaftLeaderId;

use crate::PeerNode;
use crate::adapter::mirror::{LogIdV1, SnapshotMetaV1, VoteV1, to_disk};
use crate::adapter::types::{LogEntry, LogId, Membership, Payload, SnapshotMeta, StoredMembership, TypeConfig, Vote};
use crate::members::{FIRST_PROTOCOL, Hello, MAGIC, NodeIdentity, Purpose, Refusal, SeenStart, Verdict, Welcome};
use crate::store::log::to_record;
use crate::wire::{
    Admitted, Append, Appended, BootstrapInfo, CallBody, CallRequest, CallResponse, Confirmed, ControlRequest, ControlResponse,
    HeldHistory, JoinRequest, JoinResponse, MemberAnswer, MemberReply, MemberRequest, Pong, SnapshotDone, SnapshotPart, framed, pack,
};
use crate::{LinkFault, MemberError, RecordList, RecordStatus};

const FIXTURE: &str = include_str!("../../tests/fixtures/format-v1.txt");

fn id(index: u64) -> LogId {
    LogId::new(RaftLeaderId::new(3, 2), index)
}

fn members() -> Membership {
    let node =
        |n: u64| PeerNode { peer: format!("p:{n}"), api: format!("a:{n}"), admin: format!("o:{n}"), disk: u128::from(n) << 64, weight: 2 };
    Membership::new(vec![BTreeSet::from([1, 2])], BTreeMap::from([(1, node(1)), (2, node(2)), (3, node(3))])).unwrap()
}

fn entries() -> [LogEntry; 3] {
    [EntryPayload::Blank, EntryPayload::Normal(Payload(Bytes::from_static(b"command"))), EntryPayload::Membership(members())]
        .map(|payload| LogEntry { log_id: id(7), payload })
}

fn append() -> AppendEntriesRequest<TypeConfig> {
    let vote = Vote::new_committed(3, 2);
    AppendEntriesRequest { vote, prev_log_id: Some(id(6)), entries: entries().into(), leader_commit: Some(id(5)) }
}

fn meta() -> SnapshotMeta {
    SnapshotMeta { last_log_id: Some(id(7)), last_membership: StoredMembership::new(Some(id(6)), members()) }
}

/// Every kind of frame, by name.
fn frames() -> Vec<(&'static str, Bytes)> {
    let vote = VoteV1::from(&Vote::new(3, 2));
    let from = NodeIdentity { node: 1, disk: 2, incarnation: 3, start_nonce: 4, cluster: Some(5) };
    let candidate = VoteRequest::<TypeConfig>::new(Vote::new(3, 2), Some(id(7)));
    let ballot = VoteResponse::<TypeConfig>::new(Vote::new(3, 2), Some(id(7)), true);
    let transfer = TransferLeaderRequest::<TypeConfig>::new(Vote::new_committed(3, 2), 1, Some(id(7)));
    let body = || Bytes::from_static(b"body");
    let seen = SeenStart { disk: 10, incarnation: 11, start_nonce: 12 };
    let hello =
        Hello { magic: MAGIC, protocol: FIRST_PROTOCOL, from, to: 2, purpose: Purpose::Control, last_seen: Some(seen), challenge: [6; 16] };
    vec![
        ("hello", pack(&hello)),
        (
            "welcome",
            pack(&Welcome {
                magic: MAGIC,
                protocol: FIRST_PROTOCOL,
                from,
                last_seen: None,
                is_last_seen_own: true,
                ready: true,
                challenge: [7; 16],
                proof: [8; 32],
            }),
        ),
        ("verdict", pack(&Verdict { refused: Some(Refusal::OlderCopy), proof: [9; 32] })),
        ("append", pack(&Append::from(&append()))),
        ("appended", pack(&Appended::from(&Ok(Some(id(7)))))),
        ("appended conflict", pack(&Appended::from(&Err(AppendError::Conflict { log_id: id(7), hint: None })))),
        ("appended higher vote", pack(&Appended::from(&Err(AppendError::HigherVote(Vote::new(4, 1)))))),
        ("ask append", pack(&ControlRequest::Append((&append()).into()))),
        ("ask vote", pack(&ControlRequest::Vote((&candidate).into()))),
        ("ask pre-vote", pack(&ControlRequest::PreVote((&candidate).into()))),
        ("ask transfer", pack(&ControlRequest::Transfer((&transfer).into()))),
        ("answer ballot", pack(&ControlResponse::Ballot((&ballot).into()))),
        ("answer stopped", pack(&ControlResponse::Stopped)),
        ("snapshot begin", pack(&SnapshotPart::Begin { vote, meta: (&meta()).into() })),
        ("snapshot chunks", pack(&SnapshotPart::Chunks(vec![body(), body()]))),
        ("snapshot end", pack(&SnapshotPart::End { chunks: 2, sum: 1 })),
        ("snapshot done", pack(&SnapshotDone { refused: Some("no".into()), vote: Some(VoteV1::from(&Vote::new(3, 2))) })),
        ("forward service", pack(&CallRequest { id: 1, body: CallBody::Service(body()) })),
        ("forward pages", pack(&CallRequest { id: 2, body: CallBody::Pages { from: (3, 4), through: 5, max_bytes: 6 } })),
        ("forward answer", pack(&CallResponse { id: 2, body: Some(body()) })),
        ("bootstrap", pack(&BootstrapInfo { members: vec![1, 2], roster: Some((5, [(1, 10), (2, 20)].into())) })),
    ]
}

/// The frames of the builds that know [`Level::L2_MEMBERS`](holdfast_inventory::Level::L2_MEMBERS).
fn frames_of_members() -> Vec<(&'static str, Bytes)> {
    let (node, change) = (NodeId(4), Change::Promote);
    let addresses = || Addresses { peer: "p:4".into(), api: "a:4".into(), admin: "o:4".into() };
    let first = FirstMember { node: NodeId(1), disk: DiskId(10), weight: 2, votes: true };
    let records = MemberRecords::first(&[NodeId(1)], &[first]);
    let members =
        KnownMembers { at: LogIndex(7), records: records.clone(), peers: [(NodeId(1), "p:1".to_owned())].into(), own: addresses() };
    let admitted = Admitted { level: Level::L2_MEMBERS, roster: (5, [(1, 10)].into()), members };
    let status = records.iter().map(|record| RecordStatus {
        record: record.clone(),
        standing: Standing::Member,
        votes: true,
        addresses: addresses(),
        sells: true,
        behind: Some(300),
        silent: Some(Millis(20)),
    });
    let pending = Pending { node, change, wait: Wait::Behind { entries: 300 } };
    let list = RecordList { leader: Some(NodeId(1)), records: status.collect(), pending: vec![pending] };
    let ask = |request| pack(&CallRequest { id: 3, body: CallBody::Members(request) });
    let answer = |answer: MemberAnswer| pack(&CallResponse { id: 3, body: Some(codec::encode(&answer).into()) });
    let silent = Some(Millis(40_000));
    let waits = [
        Wait::Turn,
        Wait::Silent { silent },
        Wait::Majority { node, silent },
        Wait::History { node, percent: Some(61) },
        Wait::Orders,
        Wait::NextLeader,
    ];
    let errors = [
        MemberError::Refused(MemberRefusal::Unknown { node }),
        MemberError::Busy(pending),
        MemberError::NoSpare { node },
        MemberError::OlderMembers(vec![node]),
        MemberError::NotVoter { node },
        MemberError::NoNextLeader { node: Some(node) },
        MemberError::NoLeader,
        MemberError::Unknown,
        MemberError::SilentMembers(vec![node]),
    ];
    let held = HeldHistory { last: LogIndex(300), missing: vec![Missing { from: (LogIndex(7), 2), through: LogIndex(9) }] };
    let blocked = waits.map(|wait| MemberError::Blocked(Pending { node, change, wait }));
    vec![
        ("ask for history", ask(MemberRequest::History)),
        ("ask for records", ask(MemberRequest::List)),
        ("ask to remove", ask(MemberRequest::Change { command: MemberCommand::Remove { node }, no_spare: true })),
        ("ask to hand over", ask(MemberRequest::Transfer { to: Some(node) })),
        ("answer history", answer(Ok(MemberReply::History(held)))),
        ("answer records", answer(Ok(MemberReply::Listed(list)))),
        ("answer done", answer(Ok(MemberReply::Done(MemberDone { node, changed: true, index: LogIndex(300) })))),
        ("answer leader", answer(Ok(MemberReply::Leads(node)))),
        ("answer errors", pack(&CallResponse { id: 3, body: Some(codec::encode(&errors.to_vec()).into()) })),
        ("answer blocked", pack(&CallResponse { id: 3, body: Some(codec::encode(&blocked.to_vec()).into()) })),
        ("join", pack(&JoinRequest::Join { addresses: addresses(), weight: 2, vote: true, replaces: Some(NodeId(2)) })),
        ("move", pack(&JoinRequest::Move(addresses()))),
        ("admitted", pack(&JoinResponse(Ok(admitted)))),
        ("removed", pack(&Verdict { refused: Some(Refusal::Removed), proof: [9; 32] })),
    ]
}

/// The frames of the builds that know [`Level::L3_ACCESS`](holdfast_inventory::Level::L3_ACCESS).
fn frames_of_operators() -> Vec<(&'static str, Bytes)> {
    let request = MemberRequest::ChangeBy { who: Who::new("anna.1"), command: MemberCommand::Remove { node: NodeId(4) }, no_spare: true };
    vec![("ask to remove by", pack(&CallRequest { id: 3, body: CallBody::Members(request) }))]
}

/// The frames of the builds that know [`Level::L11_CHANGES`](holdfast_inventory::Level::L11_CHANGES).
fn frames_of_pings() -> Vec<(&'static str, Bytes)> {
    let pong = Pong {
        padding: Bytes::from_static(b"body"),
        own: Confirmed { term: 3, index: 7 },
        yours: Confirmed { term: 2, index: 6 },
        fault: Some(LinkFault::Thin(300)),
        objection: Some((&Vote::new_committed(3, 2)).into()),
        reaches_majority: true,
        sync_ms: 5,
        succession: Succession { supersedes: Some(ClusterId(4)), superseded_by: Some(ClusterId(6)) },
    };
    vec![
        ("ask ping", pack(&ControlRequest::Ping(pong.padding.clone()))),
        ("answer pong", pack(&ControlResponse::Pong(pong))),
        ("superseded", pack(&Verdict { refused: Some(Refusal::Superseded), proof: [9; 32] })),
    ]
}

/// Every value that is written to disk, by name.
fn stored() -> Vec<(String, Bytes)> {
    let mut stored = vec![
        ("vote".to_owned(), to_disk(&VoteV1::from(&Vote::new_committed(3, 2)))),
        ("log id".to_owned(), to_disk(&LogIdV1::from(&id(7)))),
        ("snapshot meta".to_owned(), to_disk(&SnapshotMetaV1::from(&meta()))),
    ];
    for (kind, entry) in ["blank", "normal", "members"].into_iter().zip(entries()) {
        let record = to_record(&entry);
        stored.push((format!("head {kind}"), record.head));
        stored.push((format!("payload {kind}"), record.payload));
    }
    stored
}

fn written() -> String {
    let mut text = String::new();
    let on_the_wire = frames().into_iter().map(|(name, frame)| (format!("frame {name}"), framed(frame).unwrap().freeze()));
    let later = frames_of_members().into_iter().chain(frames_of_operators()).chain(frames_of_pings());
    let later = later.map(|(name, frame)| (format!("frame {name}"), framed(frame).unwrap().freeze()));
    for (name, bytes) in on_the_wire.chain(stored()).chain(later) {
        write!(text, "{name} = ").unwrap();
        bytes.iter().for_each(|byte| write!(text, "{byte:02x}").unwrap());
        text.push('\n');
    }
    text
}

#[test]
fn this_build_writes_the_committed_bytes() {
    assert_eq!(written(), FIXTURE, "the format changed");
}
