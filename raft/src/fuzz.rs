//! Fuzz targets: properties that must hold for arbitrary bytes from a peer or a disk. The repository's `tests/fuzz/` folder runs them.

#[path = "../../tests/fuzz/target.rs"]
mod target;

use bytes::{Bytes, BytesMut};
use holdfast_inventory::codec;
use holdfast_storage::LogRecord;
use openraft::raft::{AppendEntriesRequest, AppendResult, TransferLeaderRequest, VoteRequest, VoteResponse};
use serde::Serialize;
use serde::de::DeserializeOwned;

pub use target::Target;

use crate::adapter::mirror::{SnapshotMetaV1, VoteV1, from_disk, to_disk};
use crate::adapter::types::{SnapshotMeta, TypeConfig, Vote};
use crate::backup::fuzz::{backup_file, backup_files};
use crate::members::{Hello, Verdict, Welcome};
use crate::store::log::{to_entry, to_record};
use crate::wire::{
    Append, Appended, BootstrapInfo, CallRequest, CallResponse, ControlRequest, ControlResponse, JoinRequest, JoinResponse, Message,
    SnapshotDone, SnapshotPart, pack, seal, unpack,
};

/// Every format that this crate reads.
pub const TARGETS: &[Target] = &[
    Target { name: "peer_frame", check: peer_frame, seeds: peer_frames },
    Target { name: "log_record", check: log_record, seeds: log_records },
    Target { name: "backup_file", check: backup_file, seeds: backup_files },
    Target { name: "vote", check: on_disk::<VoteV1, Vote>, seeds: || vec![to_disk(&VoteV1::from(&Vote::new(3, 2))).to_vec()] },
    Target {
        name: "snapshot_meta",
        check: on_disk::<SnapshotMetaV1, SnapshotMeta>,
        seeds: || vec![to_disk(&SnapshotMetaV1::from(&SnapshotMeta::default())).to_vec()],
    },
];

/// Checks that a peer's frame is either refused, or is a message that survives encoding again and converts to openraft's type. The first
/// byte is the frame's kind. The bytes are also tried with a correct checksum, because almost no random input has one.
fn peer_frame(bytes: &[u8]) {
    let Some((&kind, body)) = bytes.split_first() else { return };
    let raw = BytesMut::from(bytes);
    let sealed = BytesMut::from(&seal(kind, body.len(), |frame| frame.extend_from_slice(body))[..]);
    for frame in [&raw, &sealed] {
        read::<Hello>(frame);
        read::<Welcome>(frame);
        read::<Verdict>(frame);
        read::<SnapshotPart>(frame);
        read::<SnapshotDone>(frame);
        read::<CallRequest>(frame);
        read::<CallResponse>(frame);
        read::<BootstrapInfo>(frame);
        read::<JoinRequest>(frame);
        read::<JoinResponse>(frame);
        read::<Append>(frame).map(AppendEntriesRequest::<TypeConfig>::from);
        read::<Appended>(frame).map(AppendResult::<TypeConfig>::from);
        if let Some(request) = read::<ControlRequest>(frame) {
            convert(request);
        }
        if let Some(ControlResponse::Ballot(ballot)) = read(frame) {
            let _converted: VoteResponse<TypeConfig> = ballot.into();
        }
    }
}

/// Converts the request to openraft's type.
fn convert(request: ControlRequest) {
    match request {
        ControlRequest::Append(append) => {
            let _converted: AppendEntriesRequest<TypeConfig> = append.into();
        }
        ControlRequest::Vote(candidacy) | ControlRequest::PreVote(candidacy) => {
            let _converted: VoteRequest<TypeConfig> = candidacy.into_request(None);
        }
        ControlRequest::Transfer(transfer) => {
            let _converted: TransferLeaderRequest<TypeConfig> = transfer.into();
        }
        ControlRequest::Ping(_) => {}
    }
}

fn read<M: Message>(frame: &BytesMut) -> Option<M> {
    let message = unpack::<M>(frame).ok()?;
    let again = pack(&message);
    let back = unpack::<M>(&BytesMut::from(&again[..])).expect("a frame just packed");
    assert_eq!(pack(&back), again);
    Some(message)
}

fn peer_frames() -> Vec<Vec<u8>> {
    let frame = |kind: u8, body: Vec<u8>| [vec![kind], body].concat();
    let info = BootstrapInfo { members: vec![1, 2, 3], roster: Some((5, [(1, 10), (2, 20), (3, 30)].into())) };
    let done = SnapshotDone { refused: Some("no".into()), vote: Some(VoteV1::from(&Vote::new(3, 2))) };
    let part = SnapshotPart::Chunks(vec![Bytes::from_static(b"one"), Bytes::from_static(b"two")]);
    let response = CallResponse { id: 7, body: Some(Bytes::from_static(b"answer")) };
    let append = Append::from(&AppendEntriesRequest::<TypeConfig> {
        vote: Vote::new_committed(3, 2),
        prev_log_id: None,
        entries: records().into_iter().map(|record| to_entry(record).expect("an entry just written")).collect(),
        leader_commit: None,
    });
    vec![
        frame(BootstrapInfo::KIND, body(&info)),
        frame(SnapshotDone::KIND, body(&done)),
        frame(SnapshotPart::KIND, body(&part)),
        frame(CallResponse::KIND, body(&response)),
        frame(Append::KIND, body(&append)),
        frame(ControlRequest::KIND, body(&ControlRequest::Append(append))),
        frame(ControlResponse::KIND, body(&ControlResponse::Transferred)),
    ]
}

fn body(message: &impl Serialize) -> Vec<u8> {
    codec::encode(message)
}

/// Checks that a Raft log record is either refused, or is an entry that survives encoding again. The first byte is the length of the
/// record's head.
fn log_record(bytes: &[u8]) {
    let Some((&length, content)) = bytes.split_first() else { return };
    let (head, payload) = content.split_at(usize::from(length).min(content.len()));
    let record = LogRecord { index: 7, head: Bytes::copy_from_slice(head), payload: Bytes::copy_from_slice(payload) };
    let Ok(entry) = to_entry(record) else { return };
    let again = to_record(&entry);
    let back = to_entry(again.clone()).expect("a record just written");
    assert_eq!(to_record(&back), again);
}

fn records() -> Vec<LogRecord> {
    // Records of term 3 and leader 2: a blank one, one with a payload, and a membership.
    let head = |kind| to_disk(&(3_u64, 2_u64, kind));
    let members = to_disk(&(vec![vec![1_u64]], vec![(1_u64, ("peer:1", "api:1", "admin:1", 9_u128, 1_u32))]));
    let payloads = [(0_u32, Bytes::new()), (1, Bytes::from_static(b"payload")), (2, members)];
    payloads.map(|(kind, payload)| LogRecord { index: 7, head: head(kind), payload }).into()
}

fn log_records() -> Vec<Vec<u8>> {
    let flat = |record: LogRecord| [&[u8::try_from(record.head.len()).unwrap_or(u8::MAX)], &record.head[..], &record.payload[..]].concat();
    records().into_iter().map(flat).collect()
}

/// Checks that a stored value is either refused, or survives encoding again and the conversion to openraft's type and back.
fn on_disk<T, V>(bytes: &[u8])
where
    T: Serialize + DeserializeOwned + PartialEq + std::fmt::Debug,
    V: From<T>,
    for<'a> T: From<&'a V>,
{
    let Ok(value) = from_disk::<T>(bytes) else { return };
    let written = to_disk(&value);
    let converted = V::from(from_disk(&written).expect("a value just written"));
    assert_eq!(T::from(&converted), value);
}

#[cfg(test)]
mod tests {
    #[test]
    fn any_bytes_are_read_or_refused() {
        super::target::hold(super::TARGETS);
    }
}
