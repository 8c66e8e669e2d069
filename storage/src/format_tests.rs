//! The format on disk, byte for byte: this build writes what `tests/fixtures/directory-v4.txt` holds, and reads it.
//!
//! If these bytes change, the format has changed. That needs a new format version of the directory, a new fixture, and code that still
//! reads the present format. The fixture is what the first released build wrote, with these format versions: small files 4, Raft log 2,
//! order log 1, snapshot files 1. Directories of earlier versions are refused.

use std::fmt::Write as _;
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::sync::Arc;

use bytes::Bytes;
use holdfast_inventory::{
    Addresses, AuditAction, AuditEntry, AuditResult, BuyerHash, Event, EventKind, FirstMember, Incarnation, KeyHash, LogIndex,
    MemberRecords, NodeId, Order, OrderLine, OrderRef, SkuId, Stamp, Status, Who, codec,
};

use crate::directory::identity::IdentityV1;
use crate::disk::durable_file::DurableFile;
use crate::disk::lock::DirLock;
use crate::limits::{FULL_PACKING, PACK_BYTES, PACKING, Packing};
use crate::log::group::{Edit, Group};
use crate::log::segment::{Fill, Segment};
use crate::orders::format::form::{Form, Owner};
use crate::orders::format::marks::{self, Marks};
use crate::orders::format::pages::{Page, puts_of};
use crate::orders::format::statuses::{self, ByOrder};
use crate::orders::layers::items::put_all;
use crate::orders::shared::core::OrderCore;
use crate::orders::shared::page_writer::{pack_slice, write_all};
use crate::{ClusterId, DataDir, DataSync, Disk, DiskId, KnownMembers, LogRecord, OpenMode, OrderLog, Roster};
use crate::{OwnStarts, PeerStart};

const FIXTURE: &str = include_str!("../tests/fixtures/directory-v4.txt");
/// The expected bytes of the order log's database from level 11 on, when it stores its items in packs.
const PACKS: &str = include_str!("../tests/fixtures/packs.txt");
/// The expected bytes of the order log's catalog and of one volume. These files exist from level 12 on.
const VOLUMES: &str = include_str!("../tests/fixtures/volumes.txt");
/// The same from level 13 on, with a journal.
const JOURNALS: &str = include_str!("../tests/fixtures/journals.txt");
/// A run and its filter from level 16 on, and a volume that was a journal.
const ADOPTION: &str = include_str!("../tests/fixtures/adoption.txt");

fn record(index: u64) -> LogRecord {
    LogRecord { index, head: Bytes::from_static(b"head"), payload: vec![index.to_le_bytes()[0]; 300].into() }
}

/// The bytes of a Raft log file (segment) with two writes (groups of records), which together have every kind of record.
fn segment(dir: &Path) -> Vec<u8> {
    let segment = Segment::make(&dir.join("new"), 1, 0xfeed_beef, 4_096, Fill::Zeros, &DataSync, &false.into()).unwrap();
    let mut first = Group::default();
    first.add_edit(Edit::Begin { next: None });
    first.add_edit(Edit::Vote(Bytes::from_static(b"vote")));
    (256..260).for_each(|index| first.add_entry(&record(index)));
    let mut second = Group::default();
    second.add_edit(Edit::Truncate { next: Some(259) });
    second.add_edit(Edit::Purge { upto: 257, marker: Bytes::from_static(b"marker") });
    second.add_edit(Edit::Committed(Bytes::from_static(b"committed")));
    let mut at = 512;
    for (group, sequence) in [(first, 1), (second, 2)] {
        let (bytes, _) = group.seal(segment.salt, sequence);
        segment.file.write_all_at(&bytes, at).unwrap();
        at += bytes.len() as u64;
    }
    let mut bytes = std::fs::read(&segment.path).unwrap();
    assert!(bytes.drain(usize::try_from(at).unwrap()..).all(|byte| byte == 0), "the rest is zeros");
    bytes
}

fn events() -> Vec<Event> {
    let at = OrderRef { index: LogIndex(258), position: 0 };
    let order = Order {
        at,
        buyer: "ann".into(),
        lines: [OrderLine { sku: SkuId(3), units: 2 }].into_iter().collect(),
        created: Stamp(77),
        node: NodeId(1),
        key: KeyHash(9),
        previous: Some(OrderRef { index: LogIndex(7), position: 1 }),
    };
    let status = Status::Held { until: Stamp(99), extended: false };
    vec![
        Event { position: 0, kind: EventKind::Accepted { order, status } },
        Event { position: 1, kind: EventKind::Changed { order: at, status: Status::Confirmed, content: None } },
        Event { position: 2, kind: EventKind::BuyerForgotten { buyer: BuyerHash(5), latest: at } },
    ]
}

/// The additional events that only clusters at a raised level write.
fn events_of_shops() -> Vec<Event> {
    let order = OrderRef { index: LogIndex(258), position: 0 };
    let lines = |units| [OrderLine { sku: SkuId(3), units }].into_iter().collect();
    vec![
        Event { position: 0, kind: EventKind::Noted { order, reference: Some("A-1".into()), metadata: Some("{}".into()) } },
        Event {
            position: 1,
            kind: EventKind::Reduced { order, returned: lines(1), left: lines(1), status: Status::Confirmed, content: None },
        },
    ]
}

/// The audit entries that a cluster writes when its operators have names.
fn events_of_operators() -> Vec<Event> {
    let action = AuditAction::new("sku adjust", "tee", "-5, broken");
    let audit_entry = AuditEntry { who: Who::new("anna.1"), action, result: AuditResult::Done };
    vec![Event { position: 0, kind: EventKind::Acted(Box::new(audit_entry)) }]
}

/// Entries of the order log's index from SKUs to pages (marks). There are so many for neighbouring log entries that they are stored as one
/// list, and not one by one.
fn many_marks() -> Marks {
    let skus = |of: u32| (0..70).map(|n| SkuId(of * n)).collect();
    [((LogIndex(64), 3), skus(1)), ((LogIndex(127), 300), skus(900))].into()
}

fn identity() -> IdentityV1 {
    let roster = Roster { cluster: ClusterId(4), members: [(NodeId(1), DiskId(6))].into() };
    IdentityV1 { disk: DiskId(6), node: NodeId(1), incarnation: Incarnation(3), cluster: Some(roster) }
}

fn starts() -> OwnStarts {
    let mut starts = OwnStarts::default();
    starts.add(Incarnation(2), 5);
    starts.add(Incarnation(3), 9);
    starts
}

fn peer_starts() -> std::collections::BTreeMap<NodeId, PeerStart> {
    [(NodeId(2), PeerStart { disk: DiskId(8), incarnation: Incarnation(4), nonce: 11 })].into()
}

/// Everything that this build writes, by name.
fn written(dir: &Path) -> Vec<(String, Vec<u8>)> {
    let mut all = Vec::new();
    all.push(("segment".to_owned(), segment(dir)));
    let puts = puts_of(LogIndex(258), Stamp(77), &events());
    let items = puts.items();
    let statuses: Vec<_> = statuses::puts_of(&puts.statuses.into_iter().collect()).collect();
    let marks = marks::puts_of(&puts.marks.into_iter().chain(many_marks()).collect());
    for (key, value) in items.into_iter().chain(marks).chain(statuses) {
        all.push((format!("orders {}", hex(&key)), value.to_vec()));
    }
    for (name, kind, body) in
        [("identity", 1, codec::encode(&identity())), ("starts", 3, codec::encode(&starts())), ("peers", 2, codec::encode(&peer_starts()))]
    {
        let file = DurableFile::new(dir.join(name), kind);
        file.write(&body).unwrap();
        all.push((name.to_owned(), std::fs::read(file.path()).unwrap()));
    }
    let data = DataDir::open(&dir.join("data"), OpenMode::Create).unwrap();
    data.start(NodeId(1)).unwrap();
    let mut writer = data.snapshots().unwrap().writer(258, 2, b"meta").unwrap();
    writer.chunk(b"first").unwrap();
    writer.chunk(b"second").unwrap();
    all.push(("snapshot".to_owned(), std::fs::read(writer.finish().unwrap().path).unwrap()));
    for (key, value) in puts_of(LogIndex(300), Stamp(78), &events_of_shops()).items() {
        all.push((format!("orders {}", hex(&key)), value.to_vec()));
    }
    data.set_members(&members()).unwrap();
    all.push(("members".to_owned(), std::fs::read(dir.join("data/members")).unwrap()));
    for (key, value) in puts_of(LogIndex(301), Stamp(79), &events_of_operators()).items() {
        all.push((format!("orders {}", hex(&key)), value.to_vec()));
    }
    all
}

fn members() -> KnownMembers {
    let first = |node: u64| FirstMember { node: NodeId(node), disk: DiskId(u128::from(node) << 64), weight: 3, votes: true };
    let own = Addresses { peer: "a:3".into(), api: "a:1".into(), admin: "a:2".into() };
    let records = MemberRecords::first(&[NodeId(1), NodeId(2)], &[first(1), first(2)]);
    KnownMembers { at: LogIndex(300), records, peers: [(NodeId(1), "a:3".to_owned())].into(), own }
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().fold(String::new(), |mut text, byte| {
        write!(text, "{byte:02x}").unwrap();
        text
    })
}

fn unhex(text: &str) -> Vec<u8> {
    (0..text.len()).step_by(2).map(|at| u8::from_str_radix(&text[at..at + 2], 16).unwrap()).collect()
}

fn fixture(text: &str) -> Vec<(String, Vec<u8>)> {
    text.lines().map(|line| line.split_once(" = ").unwrap()).map(|(name, value)| (name.to_owned(), unhex(value))).collect()
}

fn fixed(name: &str) -> Vec<u8> {
    fixture(FIXTURE).into_iter().find(|(other, _)| other == name).unwrap().1
}

#[test]
fn this_build_writes_the_committed_bytes() {
    let dir = tempfile::tempdir().unwrap();
    let written = written(dir.path());
    let text = written.iter().map(|(name, value)| format!("{name} = {}\n", hex(value))).collect::<Vec<_>>().concat();
    assert!(written == fixture(FIXTURE), "the format changed; now it is:\n{text}");
}

#[test]
fn this_build_reads_the_committed_bytes() {
    let at = OrderRef { index: LogIndex(258), position: 0 };
    for (name, value) in fixture(FIXTURE) {
        let Some(key) = name.strip_prefix("orders ").map(unhex) else { continue };
        match key[0] {
            b'E' => {
                let page = Page::read_raw(&key, &value).unwrap();
                let written = [(at.index, events()), (LogIndex(300), events_of_shops()), (LogIndex(301), events_of_operators())];
                assert!(written.contains(&(page.first.0, page.events)));
            }
            b'S' => {
                let mut statuses = ByOrder::new();
                statuses::read(&key, &value, &mut statuses).unwrap();
                assert_eq!(statuses[&at].status.status, Status::Confirmed);
            }
            b'L' => {
                let mut read = Marks::new();
                marks::read(&key, &value).unwrap().into_iter().for_each(|(sku, page)| read.entry(page).or_default().push(sku));
                assert_eq!(read, many_marks());
            }
            _ => assert!(value.is_empty()),
        }
    }
}

/// Pins the order log's format of level 11. The test writes three entries and then packs all their index keys. So the database has pages,
/// every kind of index key, a run (the packs of hashed keys) with its Bloom filter, and the item `MI`, which records the pages whose keys
/// are all stored.
#[test]
fn this_build_writes_and_reads_the_committed_packs() {
    let open = |dir: &Path| {
        let form = Form::of(Packing { pack_bytes: PACK_BYTES, set_keys: 1, slice_keys: 99, ..PACKING });
        form.allow_packs();
        Arc::new(OrderCore::open(&dir.join("orders"), &Disk::default(), form, Arc::new(DirLock::take(dir).unwrap())).unwrap())
    };
    let (dir, other) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let (core, entries) = (open(dir.path()), [(258, events()), (300, events_of_shops()), (301, events_of_operators())]);
    for (index, events) in &entries {
        OrderLog::of(&core).append(LogIndex(*index), Stamp(77), events).unwrap();
    }
    write_all(&core).unwrap();
    while pack_slice(&core).unwrap() {}
    let items = core.layers().open.engine.range(b"A", b"z").map(Result::unwrap);
    let text = items.map(|(key, value)| format!("{} = {}\n", hex(&key), hex(&value))).collect::<Vec<_>>().concat();
    assert!(text == PACKS, "the format changed; now it is:\n{text}");

    let core = Arc::into_inner(open(other.path())).unwrap();
    put_all(&core.layers().open.engine, fixture(PACKS).into_iter().map(|(key, value)| (unhex(&key), value.into()))).unwrap();
    let log = OrderLog::of(&Arc::new(core.restarted().unwrap()));
    log.check().unwrap();
    assert!(entries.into_iter().all(|(index, events)| log.events_of(LogIndex(index)).unwrap() == Some(events)));
}

/// Pins the order log's format of level 12: a volume with three entries that follow a gap, and the catalog that names the volume.
#[test]
fn this_build_writes_and_reads_the_committed_volume() {
    let (dir, form) = (tempfile::tempdir().unwrap(), Form::default());
    form.allow_packs();
    form.allow_volumes();
    let (orders, entries) = (dir.path().join("orders"), [(258, events()), (259, events_of_shops()), (260, events_of_operators())]);
    let open = || Arc::new(OrderCore::open(&orders, &Disk::default(), form.clone(), Arc::new(DirLock::take(dir.path()).unwrap())).unwrap());
    let core = open();
    for (index, events) in &entries {
        OrderLog::of(&core).append(LogIndex(*index), Stamp(77), events).unwrap();
    }
    write_all(&core).unwrap();
    core.sealer().rotate(&core).unwrap();
    while core.seal().unwrap() {}
    drop(core);
    let text = ["catalog", "2.volume"].map(|name| format!("{name} = {}\n", hex(&std::fs::read(orders.join(name)).unwrap()))).concat();
    assert!(text == VOLUMES, "the format changed; now it is:\n{text}");

    let log = OrderLog::of(&open());
    log.check().unwrap();
    assert!(entries.into_iter().all(|(index, events)| log.events_of(LogIndex(index)).unwrap() == Some(events)));
}

/// Pins the order log's format of level 13: a volume with its label, the journal of the open database, and the catalog.
#[test]
fn this_build_writes_and_reads_the_committed_journal() {
    let (dir, form) = (tempfile::tempdir().unwrap(), Form::default());
    form.allow_packs();
    form.allow_volumes();
    form.allow_journals(Owner { cluster: Some(5), disk: DiskId(20) });
    let (orders, entries) = (dir.path().join("orders"), [(258, events()), (259, events_of_shops()), (260, events_of_operators())]);
    let open = || Arc::new(OrderCore::open(&orders, &Disk::default(), form.clone(), Arc::new(DirLock::take(dir.path()).unwrap())).unwrap());
    let core = open();
    for (index, events) in &entries {
        OrderLog::of(&core).append(LogIndex(*index), Stamp(77), events).unwrap();
        write_all(&core).unwrap();
        while core.seal().unwrap() {}
    }
    core.packer().sync().unwrap();
    drop(core);
    // The slots of the journal are mostly zeros.
    let short = |name| hex(&std::fs::read(orders.join(name)).unwrap()).replace(&"00".repeat(256), "-");
    let text = ["catalog", "2.volume", "1.journal"].map(|name| format!("{name} = {}\n", short(name))).concat();
    assert!(text == JOURNALS, "the format changed; now it is:\n{text}");

    let log = OrderLog::of(&open());
    log.check().unwrap();
    assert!(entries.into_iter().all(|(index, events)| log.events_of(LogIndex(index)).unwrap() == Some(events)));
}

/// Pins the order log's format of level 16: a run with the keys of changed orders, and the volume that the database's journal becomes.
#[test]
fn this_build_writes_and_reads_the_committed_adoption() {
    let (dir, form) = (tempfile::tempdir().unwrap(), Form::of(Packing { set_keys: 1, ..FULL_PACKING }));
    form.allow_packs();
    form.allow_volumes();
    form.allow_journals(Owner { cluster: Some(5), disk: DiskId(20) });
    form.allow_writing_once();
    let (orders, entries) = (dir.path().join("orders"), [(1, events()), (2, events_of_shops()), (3, events_of_operators())]);
    let open = || Arc::new(OrderCore::open(&orders, &Disk::default(), form.clone(), Arc::new(DirLock::take(dir.path()).unwrap())).unwrap());
    let core = open();
    while core.seal().unwrap() {}
    for (index, events) in &entries {
        OrderLog::of(&core).append(LogIndex(*index), Stamp(77), events).unwrap();
    }
    write_all(&core).unwrap();
    while pack_slice(&core).unwrap() {}
    let items = core.layers().open.engine.range(b"F", b"G").chain(core.layers().open.engine.range(b"pU", b"pV")).map(Result::unwrap);
    let run = items.map(|(key, value)| format!("{} = {}\n", hex(&key), hex(&value))).collect::<Vec<_>>().concat();
    core.sealer().rotate(&core).unwrap();
    while core.seal().unwrap() {}
    drop(core);
    let text = format!("{run}3.volume = {}\n", hex(&std::fs::read(orders.join("3.volume")).unwrap()).replace(&"00".repeat(256), "-"));
    assert!(text == ADOPTION, "the format changed; now it is:\n{text}");

    let log = OrderLog::of(&open());
    log.check().unwrap();
    assert!(entries.into_iter().all(|(index, events)| log.events_of(LogIndex(index)).unwrap() == Some(events)));
}

#[test]
fn this_build_reads_the_committed_log() {
    let dir = tempfile::tempdir().unwrap();
    let data = DataDir::open(dir.path(), OpenMode::Create).unwrap();
    data.start(NodeId(1)).unwrap();
    let mut segment = fixed("segment");
    segment.resize(8_192, 0);
    std::fs::write(dir.path().join("log/0000000001.segment"), segment).unwrap();
    let log = data.log().unwrap();
    assert_eq!(log.read(258, 300, usize::MAX).unwrap(), [record(258)]);
    assert_eq!(log.bounds().purged, Some((257, Bytes::from_static(b"marker"))));
    assert_eq!(log.bounds().last, Some((258, Bytes::from_static(b"head"))));
    assert_eq!((log.vote(), log.committed()), (Some(Bytes::from_static(b"vote")), Some(Bytes::from_static(b"committed"))));
}

#[test]
fn this_build_reads_the_committed_files() {
    let dir = tempfile::tempdir().unwrap();
    for (name, kind, expected) in
        [("identity", 1, codec::encode(&identity())), ("starts", 3, codec::encode(&starts())), ("peers", 2, codec::encode(&peer_starts()))]
    {
        std::fs::write(dir.path().join(name), fixed(name)).unwrap();
        assert_eq!(DurableFile::new(dir.path().join(name), kind).read().unwrap().unwrap(), expected);
    }
    let data = DataDir::open(&dir.path().join("data"), OpenMode::Create).unwrap();
    data.start(NodeId(1)).unwrap();
    std::fs::write(dir.path().join("data/members"), fixed("members")).unwrap();
    assert_eq!(data.members().unwrap(), Some(members()));
    std::fs::write(dir.path().join("data/snapshots/258-2.snap"), fixed("snapshot")).unwrap();
    let snapshots = data.snapshots().unwrap();
    let newest = snapshots.newest().unwrap();
    assert_eq!((newest.index, newest.term, &newest.meta[..]), (258, 2, &b"meta"[..]));
    let chunks: Vec<_> = snapshots.reader(&newest).unwrap().map(Result::unwrap).collect();
    assert_eq!(chunks, [b"first".to_vec(), b"second".to_vec()]);
}
