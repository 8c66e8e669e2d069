//! Fuzz targets: properties that must hold for arbitrary bytes from a disk or a peer. See `tests/fuzz`.
//!
//! If a format has a checksum, the target first gives the input a correct one. Otherwise only the checksums would be tested.

#[path = "../../tests/fuzz/target.rs"]
mod target;

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::os::unix::fs::FileExt;

use holdfast_inventory::{
    AuditAction, AuditEntry, AuditResult, Event, EventKind, Incarnation, LogIndex, NodeId, OrderRef, SkuId, Stamp, Status, StatusAt, Who,
    codec,
};

pub use target::Target;

use crate::directory::identity::IdentityV1;
use crate::disk::durable_file::{DurableFile, VERSION};
use crate::disk::frame::seal;
use crate::limits::SNAPSHOT_CHUNK_BYTES;
use crate::log::group::{Edit, Group, GroupHeader, read_entry};
use crate::log::segment::{header, read_header};
use crate::orders::format::catalog::CatalogV1;
use crate::orders::format::journal_file::{FIRST_RECORD, JournalFile};
use crate::orders::format::keys::{Put, StatusV1, log_position_of, mark_list_key, pack_key, page_key, sku_of, status_in, statuses_key};
use crate::orders::format::log_position::{END, FIRST};
use crate::orders::format::marks::{self, Marks};
use crate::orders::format::packs::{Cutter, Packs, unpack};
use crate::orders::format::pages::{Page, puts_of};
use crate::orders::format::statuses::{self, ByOrder};
use crate::orders::layers::volume::{Volume, trailer_of};
use crate::snapshots::reader::SnapshotReader;
use crate::{ClusterId, DataDir, DiskId, KnownMembers, OpenMode, Roster};
use crate::{OwnStarts, PeerStart};

/// One fuzz target for each format that this crate reads.
pub const TARGETS: &[Target] = &[
    Target { name: "log_group", check: log_group, seeds: log_groups },
    Target { name: "log_segment", check: log_segment, seeds: || vec![header(3, 7).to_vec()] },
    Target { name: "order_page", check: order_page, seeds: order_pages },
    Target { name: "order_status", check: order_status, seeds: statuses },
    Target { name: "order_marks", check: order_marks, seeds: mark_lists },
    Target { name: "order_pack", check: order_pack, seeds: || vec![b"\0\x02Ta\x01\x81b\x01\0\0\0v\x01\x01c".to_vec()] },
    Target { name: "order_volume", check: order_volume, seeds: || vec![b"\x04\0\0\0\x03pEa\x09\0\0\0\x03pTb".to_vec()] },
    Target { name: "order_journal", check: order_journal, seeds: || vec![b"\x07HFJ\x01\x05\0\0\0rubbish".to_vec()] },
    Target { name: "small_file", check: small_file, seeds: small_files },
    Target { name: "snapshot_file", check: snapshot_file, seeds: snapshot_files },
];

const SALT: u32 = 7;
const INDEX: LogIndex = LogIndex(5);

/// Fuzzes a group, the records that the Raft log writes at once. The input is split into records (kind, length, content), which are written
/// as one group. Reading that group must not panic. Each log entry in it must be refused, or stay the same when it is written and read
/// again.
fn log_group(mut bytes: &[u8]) {
    // First read the raw input as a group. It is expected to be refused or damaged, and must only cause no panic.
    if let Some(read) = GroupHeader::read(bytes, SALT) {
        drop(read.read_body(bytes));
    }
    let mut group = Group::default();
    while let [kind, length, rest @ ..] = bytes {
        let (content, rest) = rest.split_at(usize::from(*length).min(rest.len()));
        group.add(*kind, &[content]);
        bytes = rest;
    }
    let (sealed, _) = group.seal(SALT, 1);
    let header = GroupHeader::read(&sealed, SALT).expect("a header just written");
    let Ok(edits) = header.read_body(&sealed).expect("a body just written") else { return };
    for edit in edits {
        let Edit::Entry { offset, bytes, .. } = edit else { continue };
        let Ok(record) = read_entry(&sealed[offset as usize..][..bytes as usize]) else { continue };
        let mut again = Group::default();
        again.add_entry(&record);
        let (again, edits) = again.seal(SALT, 1);
        let [Edit::Entry { offset, bytes, .. }] = edits[..] else { panic!("one entry is one edit") };
        assert_eq!(read_entry(&again[offset as usize..][..bytes as usize]).ok(), Some(record));
    }
}

fn log_groups() -> Vec<Vec<u8>> {
    let record = |kind: u8, content: &[u8]| [&[kind, u8::try_from(content.len()).unwrap_or(u8::MAX)], content].concat();
    let optional = [[1].as_slice(), &9_u64.to_le_bytes()].concat();
    let entry = [9_u64.to_le_bytes().as_slice(), &4_u32.to_le_bytes(), b"headpayload"].concat();
    let marked = [9_u64.to_le_bytes().as_slice(), b"mark"].concat();
    vec![
        [record(1, &optional), record(2, &entry), record(3, &optional), record(4, &marked), record(5, b"vote"), record(6, b"mark")]
            .concat(),
    ]
}

/// The header of a Raft log file must be refused, or equal the header that is built from its salt and its segment number.
fn log_segment(bytes: &[u8]) {
    let Some(bytes) = bytes.first_chunk() else { return };
    drop(read_header(bytes, 3));
    let mut bytes = *bytes;
    let sum = crc32fast::hash(&bytes[..16]);
    bytes[16..].copy_from_slice(&sum.to_le_bytes());
    if let Ok(salt) = read_header(&bytes, 3) {
        assert_eq!(header(3, salt), bytes);
    }
}

/// A page of the order log must be refused, or its events must stay the same when they are written to pages and read again.
fn order_page(body: &[u8]) {
    let key = page_key((INDEX, 0));
    drop(Page::read_raw(&key, body));
    let Ok(page) = Page::read_raw(&key, &seal(&key, &[body])) else { return };
    let pages = puts_of(INDEX, page.stamp, &page.events).pages.into_iter();
    let again = pages.map(|(key, value)| Page::read_raw(&key, &value).expect("a page just written").events);
    assert_eq!(again.collect::<Vec<_>>().concat(), page.events);
}

fn order_pages() -> Vec<Vec<u8>> {
    let adjusted = EventKind::Adjusted { sku: SkuId(1), delta: -2, stock: 9, reason: "delivery".into(), reference: Some("note 7".into()) };
    let audit_entry =
        AuditEntry { who: Who::anyone(), action: AuditAction::new("sku adjust", "tee", "-2, delivery"), result: AuditResult::Done };
    let kinds = [adjusted, EventKind::Acted(Box::new(audit_entry)), EventKind::SoldOut { sku: SkuId(1) }];
    let events = (0..).zip(kinds).map(|(position, kind)| Event { position, kind });
    let mut body = Stamp(1_000).0.to_le_bytes().to_vec();
    for event in events {
        let event = codec::encode(&event);
        body.extend_from_slice(&u32::try_from(event.len()).unwrap_or(u32::MAX).to_le_bytes());
        body.extend_from_slice(&event);
    }
    vec![body]
}

/// A pack of the order log must be refused, or its items must stay the same when they are packed and read again.
fn order_pack(body: &[u8]) {
    let read = |packs: &[Put]| {
        let mut items = Vec::new();
        for (key, value) in packs {
            unpack(key, value, |key, value| {
                drop(status_in(key));
                items.push((key.to_vec(), value.to_vec()));
                Ok(())
            })
            .ok()?;
        }
        Some(items)
    };
    let key = pack_key(b"Tc");
    let Some(found) = read(&[(key.clone(), seal(&key, &[body]).into())]) else { return };
    let mut cutter = Cutter::new(64);
    for (key, value) in &found {
        cutter.push(key, value);
    }
    cutter.cut();
    assert_eq!(read(&cutter.full), Some(found));
}

/// Uses the input as the table of packs of a volume that has nine bytes of packs. The volume must be refused, or the packs that it returns
/// must add up to exactly those nine bytes.
fn order_volume(table: &[u8]) {
    let (dir, packs, filter) = (tempfile::tempdir().expect("a temporary directory"), b"somepacks", [0; 32]);
    let path = dir.path().join("volume");
    for file in [table.to_vec(), [packs, table, &filter, &trailer_of(1, table, &filter, &[])].concat()] {
        std::fs::write(&path, file).expect("room");
        let Ok(volume) = Volume::open(&path, 1).and_then(|volume| volume.expect(&(FIRST..END), None)) else { continue };
        let read: Vec<_> = volume.packs(b"", &[u8::MAX; 256]).map(|pack| pack.expect("within the file").1.to_vec()).collect();
        assert_eq!(read.concat(), packs);
        drop(volume.check());
    }
}

/// Puts the input between two records of a journal, and into the second as its page. Both records must be found, and nothing else.
fn order_journal(bytes: &[u8]) {
    let dir = tempfile::tempdir().expect("a temporary directory");
    let journal = JournalFile::create(&dir.path().join("journal"), 1).expect("room");
    let (middle, page, mut records) = ((INDEX, 0), &bytes[..bytes.len().min(4_096)], Vec::new());
    journal.encode(&mut records, FIRST_RECORD, &(FIRST..middle), &[]);
    records.extend_from_slice(bytes);
    let second = FIRST_RECORD + records.len() as u64;
    journal.encode(&mut records, FIRST_RECORD, &(middle..END), &[(middle, page)]);
    journal.file.write_all_at(&records, FIRST_RECORD).and_then(|()| journal.file.write_all_at(page, 0)).expect("room");
    drop(journal.checkpoint());
    assert_eq!(journal.scan().expect("a file just written"), [(FIRST..middle, FIRST_RECORD), (middle..END, second)]);
    assert_eq!(journal.record_at(second).expect("found").pages().expect("whole"), [(middle, page)]);
}

/// A *mark* records that a page has an order of a SKU. A stored list of marks must be refused, or its marks must stay the same when they
/// are written and read again, even if the writer splits them into other items.
fn order_marks(body: &[u8]) {
    let key = mark_list_key((INDEX, 0), (INDEX, 3));
    let Ok(found) = marks::read(&key, &seal(&key, &[body])) else { return };
    let mut pages = BTreeMap::<_, BTreeSet<_>>::new();
    for (sku, page) in &found {
        pages.entry(*page).or_default().insert(*sku);
    }
    let written: Marks = pages.into_iter().map(|(page, skus)| (page, skus.into_iter().collect())).collect();
    let mut again = BTreeSet::new();
    for (key, value) in marks::puts_of(&written) {
        match marks::read(&key, &value) {
            Ok(marks) => again.extend(marks),
            // The item is not a list but a single mark, whose SKU and page are in its key.
            Err(_) => drop(again.insert((sku_of(&key).expect("a key just made"), log_position_of(&key).expect("a key just made")))),
        }
    }
    assert_eq!(again, found.into_iter().collect());
}

fn mark_lists() -> Vec<Vec<u8>> {
    vec![codec::encode(&(vec![(5_u8, 0_u16), (5, 3)], vec![(1_u32, 0_u8), (0, 1), (7, 1)]))]
}

/// A stored item with the statuses of neighbouring orders must be refused, or they must stay the same when they are written and read again.
fn order_status(body: &[u8]) {
    let read = |key: &[u8], value: &[u8]| {
        let mut found = ByOrder::new();
        statuses::read(key, value, &mut found).ok().map(|()| found)
    };
    let key = statuses_key(OrderRef { index: INDEX, position: 0 }, (INDEX, 3));
    let Some(found) = read(&key, &seal(&key, &[body])) else { return };
    let again = statuses::puts_of(&found).map(|(key, value)| read(&key, &value)).try_fold(ByOrder::new(), |mut all, some| {
        all.extend(some?);
        Some(all)
    });
    assert_eq!(again, Some(found));
}

fn statuses() -> Vec<Vec<u8>> {
    let held = Status::Held { until: Stamp(9), extended: true };
    let status = StatusV1 { at: (INDEX, 3), status: StatusAt { status: held, since: Stamp(4) } };
    vec![codec::encode(&vec![(0_u8, status), (9, status)])]
}

/// A small file must be refused or return the body that was written. A body must be refused, or decode to an identity, members, own starts
/// or peers' starts that survive encoding and decoding unchanged.
fn small_file(body: &[u8]) {
    let file = DurableFile::new("small".into(), 1);
    drop(file.check(body));
    let Ok(sealed) = file.seal(VERSION, body) else { return };
    assert_eq!(file.check(&sealed).ok(), Some((VERSION, body.to_vec())));
    if let Ok(identity) = codec::decode::<IdentityV1>(body) {
        assert_eq!(codec::decode(&codec::encode(&identity)).ok(), Some(identity));
    }
    if let Ok(known) = codec::decode::<KnownMembers>(body) {
        assert_eq!(codec::decode(&codec::encode(&known)).ok(), Some(known));
    }
    if let Ok(catalog) = codec::decode::<CatalogV1>(body) {
        assert_eq!(codec::decode(&codec::encode(&catalog)).ok(), Some(catalog));
    }
    if let Ok(starts) = codec::decode::<OwnStarts>(body) {
        assert_eq!(codec::decode(&codec::encode(&starts)).ok(), Some(starts));
    }
    if let Ok(starts) = codec::decode::<BTreeMap<NodeId, PeerStart>>(body) {
        assert_eq!(codec::decode(&codec::encode(&starts)).ok(), Some(starts));
    }
}

fn small_files() -> Vec<Vec<u8>> {
    let (node, disk, incarnation) = (NodeId(1), DiskId(20), Incarnation(3));
    let roster = Roster { cluster: ClusterId(5), members: [(node, disk)].into() };
    let identity = IdentityV1 { disk, node, incarnation, cluster: Some(roster) };
    let mut starts = OwnStarts::default();
    starts.add(incarnation, 9);
    vec![
        codec::encode(&identity),
        codec::encode(&starts),
        codec::encode(&KnownMembers::default()),
        codec::encode(&BTreeMap::from([(node, PeerStart { disk, incarnation, nonce: 9 })])),
    ]
}

/// A snapshot file must be refused, or meet two conditions: each chunk is within the length limit, and the chunks, their headers and the
/// file's header and trailer add up to the file's length.
fn snapshot_file(bytes: &[u8]) {
    for file in [bytes.to_vec(), with_checksums(bytes)] {
        let Ok(chunks) = SnapshotReader::begin(&file[..]) else { continue };
        let around = 29 + chunks.meta().len() + 16;
        let framed = chunks.map(|chunk| {
            let bytes = chunk?.len();
            assert!((1..=SNAPSHOT_CHUNK_BYTES).contains(&bytes), "a chunk of {bytes} bytes");
            Ok(8 + bytes)
        });
        if let Ok(framed) = framed.sum::<io::Result<usize>>() {
            assert_eq!(around + framed, file.len());
        }
    }
}

/// Treats `bytes` as a snapshot file, and corrects the checksums of its header, its chunks and its trailer, as far as the length fields
/// point inside the file.
fn with_checksums(bytes: &[u8]) -> Vec<u8> {
    let mut file = bytes.to_vec();
    let Some(meta) = u32_at(&file, 21) else { return file };
    let mut at = 25 + meta;
    seal_at(&mut file, 0, at, at);
    at += 4;
    while let Some(length) = u32_at(&file, at) {
        if length == 0 {
            seal_at(&mut file, 0, at + 12, at + 12);
            break;
        }
        seal_at(&mut file, at + 8, at + 8 + length, at + 4);
        at += 8 + length;
    }
    file
}

fn u32_at(bytes: &[u8], at: usize) -> Option<usize> {
    let number = bytes.get(at..)?.first_chunk()?;
    usize::try_from(u32::from_le_bytes(*number)).ok()
}

/// Writes the checksum of `from..to` at `at`, if the file is long enough.
fn seal_at(file: &mut [u8], from: usize, to: usize, at: usize) {
    let Some(checksum) = file.get(from..to).map(crc32fast::hash) else { return };
    if let Some(place) = file.get_mut(at..).and_then(<[u8]>::first_chunk_mut) {
        *place = checksum.to_le_bytes();
    }
}

fn snapshot_files() -> Vec<Vec<u8>> {
    let dir = tempfile::tempdir().expect("a temporary directory");
    let data = DataDir::open(&dir.path().join("data"), OpenMode::Create).expect("a new directory");
    data.start(NodeId(1)).expect("an empty directory");
    let snapshots = data.snapshots().expect("no snapshots");
    let mut writer = snapshots.writer(7, 2, b"meta").expect("a file");
    writer.chunk(b"one").and_then(|()| writer.chunk(b"two")).expect("room");
    vec![std::fs::read(writer.finish().expect("room").path).expect("a file just written")]
}

#[cfg(test)]
mod tests {
    #[test]
    fn any_bytes_are_read_or_refused() {
        super::target::hold(super::TARGETS);
    }
}
