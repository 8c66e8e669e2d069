//! Tests of erased orders. No read returns their texts. A scrub removes the texts from the order log's files, and the steps of `Renewal`
//! remove them from the Raft log's files.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use bytes::Bytes;
use holdfast_inventory::{BuyerHash, ErasedOrders, Event, EventKind, Level, LogIndex, OrderOption, OrderRef, Status, reference_hash};
use holdfast_storage::{BuyerChain, DataDir, DataSync, LogRecord, OpenMode, OrderChange, OrderLog, Query, Renewal};

use crate::common::history::{accepted, append, at, changed, forgotten, noted, open, order, scrub};
use crate::common::{append_and_wait, record, started, wait};

/// Part of every text of the buyer who is erased.
const SECRET: &str = "secret";
const ANN: &str = "ann-secret";
const ANN_HASH: u128 = 0x0123_4567_89ab_cdef_0123_4567_89ab_cdef;
const LAST: LogIndex = LogIndex(6);

/// Writes the history from which the tests erase the buyer Ann. Her first order is paid, and the state forgets her. Her second order is
/// released. Bob and Cy have one order each, which must stay readable.
fn write_history(log: &OrderLog) {
    let paid = Event { position: 1, kind: EventKind::annotated(at(1, 0), OrderOption::Payment("pay-secret".into()).into()) };
    let bob = [accepted(order(at(1, 2), "bob", &[1], None)), noted(at(1, 2), "bob's")];
    append(log, 1, &[[accepted(order(at(1, 0), ANN, &[1], None)), noted(at(1, 0), "ref-secret")], bob].concat());
    append(log, 2, &[changed(0, at(1, 0), Status::Confirmed), paid]);
    append(log, 3, &[forgotten(0, ANN_HASH, at(1, 0))]);
    append(log, 4, &[accepted(order(at(4, 0), ANN, &[1], None))]);
    let content = Some(order(at(4, 0), ANN, &[1], None));
    append(log, 5, &[Event { position: 0, kind: EventKind::Changed { order: at(4, 0), status: Status::Released, content } }]);
    append(log, 6, &[accepted(order(at(6, 0), "cy", &[1], None))]);
}

fn erased() -> ErasedOrders {
    [at(1, 0), at(4, 0)].into_iter().collect()
}

fn erased_history(data: &DataDir) -> OrderLog {
    let log = data.orders().unwrap();
    write_history(&log);
    log.erase(&erased());
    log
}

fn ann(head: OrderRef) -> BuyerChain {
    BuyerChain { hash: BuyerHash(ANN_HASH), name: ANN.into(), head: Some(head) }
}

/// The results of every kind of read of the history from `write_history`, as one text that a test can search or compare.
fn reads(log: &OrderLog) -> String {
    let by_reference = |text: &str| log.list(&Query { reference: Some(text.into()), limit: 9, ..Query::default() }).unwrap();
    let of_orders = [at(1, 0), at(1, 2), at(4, 0)].map(|order| (log.order(order).unwrap(), log.order_history(order).unwrap()));
    let lists = [log.list(&Query { limit: 9, ..Query::default() }).unwrap(), by_reference("ref-secret"), by_reference("bob's")];
    let (events, options) = (log.events((LogIndex(1), 0), usize::MAX).unwrap(), log.annotations().behind((LogIndex(2), 0)).unwrap());
    let pages = log.pages((LogIndex(1), 0), LAST, usize::MAX).unwrap();
    format!("{of_orders:?} {lists:?} {events:?} {options:?} {:?} {pages:?}", log.events_of(LogIndex(1)).unwrap())
}

fn files_with(top: &Path, bytes: &[u8]) -> Vec<PathBuf> {
    if top.is_dir() {
        return std::fs::read_dir(top).unwrap().flat_map(|entry| files_with(&entry.unwrap().path(), bytes)).collect();
    }
    let has_them = std::fs::read(top).unwrap().windows(bytes.len()).any(|window| window == bytes);
    Vec::from_iter(has_them.then(|| top.to_owned()))
}

/// Whether any file under `root` still has each trace of the erased buyer: her texts, the hash of her reference, the hash of her name.
fn traces(root: &Path) -> [bool; 3] {
    // The database omits the prefix that neighbouring keys share, so search only for the ends of the hashes.
    let (reference, name) = (reference_hash("ref-secret").to_be_bytes(), ANN_HASH.to_be_bytes());
    [SECRET.as_bytes(), &reference[2..], &name[2..]].map(|bytes| !files_with(root, bytes).is_empty())
}

#[test]
fn no_read_has_a_text_of_an_erased_order() {
    let root = tempfile::tempdir().unwrap();
    let log = open(root.path());
    write_history(&log);
    assert!(reads(&log).contains(SECRET));
    assert_eq!(log.orders_of(&ann(at(4, 0)), &[]).unwrap().unwrap().orders, [at(1, 0), at(4, 0)]);
    log.erase(&[at(1, 0)].into_iter().collect());
    assert_eq!(log.orders_of(&ann(at(4, 0)), &[]).unwrap().unwrap().orders, [at(4, 0)], "a repetition finds the rest");
    log.erase(&erased());
    log.erase(&ErasedOrders::default());
    let read = reads(&log);
    assert!(!read.contains(SECRET) && !read.contains(&ANN_HASH.to_string()), "a read has an erased text: {read}");
    assert!(read.contains("bob's"));
    let stored = log.order(at(1, 0)).unwrap().unwrap();
    assert!(stored.order.is_erased() && stored.status.status == Status::Confirmed && stored.order.lines.len() == 1);

    append(&log, 7, &[accepted(order(at(7, 0), ANN, &[1], Some(at(4, 0))))]);
    assert_eq!(log.orders_of(&ann(at(7, 0)), &[]).unwrap().unwrap().orders, [at(7, 0)]);
    log.sync_through(LogIndex(7)).unwrap();
    log.check().unwrap();
    drop(log);
    assert_eq!(open(root.path()).order(at(7, 0)).unwrap().unwrap().order.previous, None, "the link was not stored");
}

#[test]
fn the_orders_of_a_buyer_are_all_found_or_the_gap_is_named() {
    let root = tempfile::tempdir().unwrap();
    let log = open(root.path());
    let mut all: Vec<OrderRef> = Vec::new();
    for index in (1..1_200).chain(1_300..2_500) {
        append(&log, index, &[accepted(order(at(index, 0), ANN, &[1], (index > 1).then(|| at(index - 1, 0))))]);
        all.push(at(index, 0));
    }
    assert_eq!(log.orders_of(&ann(at(2_499, 0)), &[]).unwrap(), None);
    let found = log.orders_of(&ann(at(2_499, 0)), &log.missing()).unwrap().unwrap();
    assert_eq!((found.orders, found.lost), (all, log.missing()));
}

#[test]
fn a_scrub_removes_texts_and_hashes_from_history_of_the_first_level_and_changes_no_read() {
    let root = tempfile::tempdir().unwrap();
    let data = started(root.path());
    let log = erased_history(&data);
    append(&log, 9, &[changed(0, at(1, 0), Status::Cancelled)]);
    log.sync_through(LogIndex(9)).unwrap();
    assert_eq!(traces(root.path()), [true; 3]);
    let before = (reads(&log), log.missing(), log.appended_index());
    drop(log);
    data.raise_level(Level::NEWEST).unwrap();
    scrub(&data.orders().unwrap(), &erased(), LogIndex(9));
    assert_eq!(traces(root.path()), [false; 3]);
    let log = data.orders().unwrap();
    assert_eq!((reads(&log), log.missing(), log.appended_index()), before);
    assert_eq!(log.scrubbed_index(), LogIndex(9));
    log.check().unwrap();
}

#[test]
fn a_new_log_stores_the_pages_of_a_peer_masked_and_needs_no_scrub() {
    let (root, of_peer) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let (log, peer) = (open(root.path()), open(of_peer.path()));
    write_history(&peer);
    log.erase_as_of(&erased(), LAST).unwrap();
    log.jump_to(LAST).unwrap();
    log.install(&peer.pages((LogIndex(0), 0), LAST, usize::MAX).unwrap().unwrap()).unwrap();
    peer.erase_as_of(&erased(), LAST).unwrap();
    assert_eq!(reads(&log), reads(&peer));
    drop(log);
    assert_eq!(traces(root.path()), [false; 3]);
    assert_eq!([open(root.path()).scrubbed_index(), peer.scrubbed_index()], [LAST, LogIndex(0)]);
}

#[test]
fn an_opening_completes_a_scrub_that_has_renamed_the_original_and_takes_back_any_other() {
    let steps: [(&[(&str, &str)], bool); 3] = [
        (&[("original", "orders"), ("copy", "orders.scrubbed")], false),
        (&[("original", "orders.unscrubbed"), ("copy", "orders.scrubbed")], true),
        (&[("original", "orders.unscrubbed"), ("copy", "orders")], true),
    ];
    for (names, is_done) in steps {
        let root = tempfile::tempdir().unwrap();
        drop(started(root.path()));
        std::fs::remove_dir(root.path().join("orders")).unwrap();
        for (content, name) in names {
            std::fs::create_dir_all(root.path().join(name)).unwrap();
            std::fs::write(root.path().join(name).join("db"), content).unwrap();
        }
        DataDir::open(root.path(), OpenMode::Existing).unwrap();
        let found = [&b"original"[..], b"copy"].map(|content| files_with(root.path(), content));
        let kept = vec![root.path().join("orders/db")];
        assert_eq!(found, if is_done { [Vec::new(), kept] } else { [kept, Vec::new()] }, "{names:?}");
    }
}

#[test]
fn an_order_log_that_was_made_in_the_middle_of_an_exchange_does_not_replace_both_others() {
    let root = tempfile::tempdir().unwrap();
    drop(started(root.path()));
    let both = ["orders.unscrubbed", "orders.scrubbed"].map(|name| root.path().join(name));
    both.iter().try_for_each(std::fs::create_dir).unwrap();
    let error = DataDir::open(root.path(), OpenMode::Existing).unwrap_err().to_string();
    assert!(error.contains("a scrub was interrupted") && both.iter().all(|path| path.exists()), "{error}");
}

/// After the steps of `Renewal`, no file of the Raft log may contain a purged record. The test leaves old records in all three places where
/// they can survive: spare files kept for reuse, a reused file prepared as the next one, and the current file.
#[test]
fn a_renewed_log_has_no_byte_of_its_purged_records() {
    for last in [60, 63, 66] {
        let root = tempfile::tempdir().unwrap();
        let data = started(root.path());
        let open = || data.log_sized(Arc::new(DataSync), 8 << 10, 8 << 10).unwrap();
        let log = open();
        for index in 1..=last {
            append_and_wait(&log, vec![LogRecord { payload: SECRET.repeat(100).into(), ..record(index, 0) }]);
            if index == last - 2 {
                log.purge(50, Bytes::from_static(b"mark")).unwrap();
            }
        }
        wait(|done| log.save_vote(Bytes::from_static(b"vote"), done)).unwrap();
        for step in [Renewal::StopReuse, Renewal::BeginSegment] {
            wait(|done| log.renew(step, done)).unwrap();
        }
        append_and_wait(&log, vec![record(last + 1, 90)]);
        assert_eq!(log.read(51, u64::MAX, usize::MAX).unwrap().len() as u64, last + 1 - 50);
        log.purge(last, Bytes::from_static(b"mark")).unwrap();
        wait(|done| log.renew(Renewal::Reuse, done)).unwrap();
        drop(log);
        let found = files_with(root.path(), SECRET.as_bytes());
        assert!(found.is_empty(), "purged records are in {found:?}");
        let log = open();
        assert_eq!((log.vote().unwrap(), log.read(last + 1, u64::MAX, usize::MAX).unwrap()), ("vote".into(), vec![record(last + 1, 90)]));
    }
}

/// An order's history must show its confirm even if the index of statuses lacks it. Here the confirm is fetched from a peer and stored in
/// the same write as the much later cancel, whose status overwrites it.
#[test]
fn the_history_of_an_order_that_is_cancelled_a_year_later_is_complete() {
    let (root, of_peer) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let (log, peer) = (open(root.path()), open(of_peer.path()));
    write_history(&peer);
    log.jump_to(LAST).unwrap();
    let late = LAST.0 + holdfast_storage::limits::ORDER_HISTORY_SCAN as u64 + 9;
    (LAST.0 + 1..late).for_each(|index| append(&log, index, &[forgotten(0, 1, at(6, 0))]));
    log.sync_through(LogIndex(late - 1)).unwrap();
    append(&log, late, &[changed(0, at(1, 0), Status::Cancelled)]);
    log.install(&peer.pages((LogIndex(0), 0), LAST, usize::MAX).unwrap().unwrap()).unwrap();
    let order_history = log.order_history(at(1, 0)).unwrap().unwrap();
    let changes: Vec<_> = order_history.events.iter().skip(1).map(|event| event.change).collect();
    assert_eq!((order_history.is_complete, changes), (true, [Status::Confirmed, Status::Cancelled].map(OrderChange::Status).into()));
    let cancelled = log.list(&Query { statuses: vec!["cancelled"], before: Some(at(2, 0)), limit: 9, ..Query::default() }).unwrap();
    assert_eq!(cancelled.unwrap().orders.iter().map(|stored| stored.order.at).collect::<Vec<_>>(), [at(1, 0)]);
}

#[cfg(feature = "planted-bugs")]
#[test]
#[ignore = "plants bugs in the whole process, and runs alone"]
fn every_planted_bug_of_erasing_is_caught() {
    use holdfast_inventory::planted::{self as of_state, Catch, not_caught};
    use holdfast_storage::planted::{Planted, plant};

    let promises: [Catch<Planted>; 1] =
        [(Planted::KeepSpareSegment, a_renewed_log_has_no_byte_of_its_purged_records, "purged records are in")];
    assert_eq!(not_caught(plant, &promises), []);
    let masks: [Catch<_>; 1] = [(of_state::Planted::MaskOnlyAccepted, no_read_has_a_text_of_an_erased_order, "a read has an erased text")];
    assert_eq!(not_caught(of_state::plant, &masks), []);
}
