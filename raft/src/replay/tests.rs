//! Tests of the replay on data directories after a crash, with files that an operator has copied in, and with damage.

use holdfast_inventory::{Applied, DiskId, FirstMember, MemberRecords, NodeId};
use holdfast_storage::{ClusterId, KnownMembers, OpenMode, Roster};

use super::*;
use crate::adapter::mirror::{LogIdV1, to_disk};
use crate::store::log::to_record;
use crate::testing;

/// Like the real `replay`, but without the checks of the node's identity. The test directories belong to no cluster, which a start would
/// refuse.
fn replay(data: &DataDir) -> Result<Replay, ReplayError> {
    check_stores(data, Stores::read(data)?)
}

/// A data directory as a crash leaves it, with `log` in the Raft log and `events` in the order log. The stored commit index is one entry
/// behind, because it is written only with the next append.
fn crashed(root: &tempfile::TempDir, log: &[LogEntry], events: &[Applied]) -> DataDir {
    let data = DataDir::open(&root.path().join("data"), OpenMode::Create).unwrap();
    data.start(NodeId(1)).unwrap();
    let (store, orders) = (data.log().unwrap(), data.orders().unwrap());
    let mut committed = None;
    for entry in log {
        store.save_committed(to_disk(&committed));
        store.append(vec![to_record(entry)], Box::new(|written| written.unwrap()));
        committed = Some(LogIdV1::from(&entry.log_id));
    }
    for applied in events {
        orders.append(applied.index, applied.stamp, &applied.events).unwrap();
    }
    data
}

#[test]
fn an_order_log_ahead_of_the_committed_mark_is_sound() {
    let (_, log, events) = testing::history();
    let root = tempfile::tempdir().unwrap();
    // The last of these entries confirms an order. The stored commit index does not cover it, but the order log does, so it must be
    // replayed.
    let data = crashed(&root, &log[..7], &events[..7]);
    assert_eq!(committed_in(&data.log().unwrap()).unwrap(), Some(5), "the mark is one entry behind");
    let replay = replay(&data).unwrap();
    assert_eq!((replay.inventory.last_index(), replay.entries), (LogIndex(7), 7));
    let orders = &replay.history.ledger().unwrap().orders;
    assert_eq!(*orders, [("confirmed", 1), ("held", 1)].into());
}

#[test]
fn an_order_log_ahead_of_the_log_is_sound_up_to_the_end_of_the_log() {
    let (_, log, events) = testing::history();
    let root = tempfile::tempdir().unwrap();
    let replay = replay(&crashed(&root, &log[..6], &events[..7])).unwrap();
    assert_eq!(replay.inventory.last_index(), LogIndex(6));
    assert!(matches!(replay.history, History::Ahead(LogIndex(7))), "it was compared");
}

#[test]
fn a_log_that_ends_before_its_committed_mark_is_reported_with_the_missing_entry() {
    let (_, log, _) = testing::history();
    let root = tempfile::tempdir().unwrap();
    let data = crashed(&root, &log[..3], &[]);
    let store = data.log().unwrap();
    store.save_committed(to_disk(&Some(LogIdV1::from(&log[7].log_id))));
    store.append(vec![to_record(&log[3])], Box::new(|written| written.unwrap()));
    drop(store);
    let Err(error) = replay(&data) else { panic!("no error") };
    assert!(matches!(error, ReplayError::Contradiction { index: 5, .. }), "{error}");
}

#[test]
fn a_wrong_event_after_the_committed_mark_is_reported() {
    let (_, log, mut events) = testing::history();
    events[6].events.clear();
    let root = tempfile::tempdir().unwrap();
    let Err(error) = replay(&crashed(&root, &log[..7], &events[..7])) else { panic!("no error") };
    assert!(error.to_string().contains("its events of index 7"), "{error}");
}

/// Adds the snapshot of the first `index` entries to the directory, as if made here or copied from a peer.
fn add_snapshot(data: &DataDir, log: &[LogEntry], index: usize) {
    let root = tempfile::tempdir().unwrap();
    let state = replay(&crashed(&root, &log[..=index], &[])).unwrap().inventory;
    assert_eq!(state.last_index(), LogIndex(index as u64));
    let mut writer = data.snapshots().unwrap().writer(index as u64, 1, b"").unwrap();
    state.into_snapshot().for_each(|chunk| writer.chunk(&chunk).unwrap());
    writer.finish().unwrap();
}

#[test]
fn an_order_log_behind_the_snapshot_is_reported_as_behind_and_not_as_damaged() {
    let (_, log, events) = testing::history();
    // Three cases: the Raft log ends after the snapshot, at the snapshot, and before it.
    for (entries, last) in [(8, 7), (6, 6), (3, 6)] {
        let root = tempfile::tempdir().unwrap();
        let data = crashed(&root, &log[..entries], &events[..3]);
        add_snapshot(&data, &log, 6);
        let replay = replay(&data).unwrap();
        assert!(matches!(replay.history, History::Behind { reached: Some(LogIndex(3)), snapshot: LogIndex(6) }));
        assert_eq!((replay.inventory.last_index(), replay.passed_snapshot), (LogIndex(last), entries == 8));
        let orders = data.orders().unwrap();
        assert_eq!(orders.missing()[0].through, LogIndex(6), "a start would record it");
    }
}

#[test]
fn an_order_log_that_ends_before_purged_entries_is_damaged() {
    let (_, log, events) = testing::history();
    for (reached, is_damaged) in [(5, true), (6, false)] {
        let root = tempfile::tempdir().unwrap();
        let data = crashed(&root, &log, &events[..reached]);
        add_snapshot(&data, &log, 7);
        data.log().unwrap().purge(5, to_disk(&LogIdV1::from(&log[5].log_id))).unwrap();
        match replay(&data) {
            Ok(replay) => assert!(!is_damaged && matches!(replay.history, History::Behind { .. })),
            Err(error) => assert!(is_damaged && error.to_string().contains("reaches index 5, but had reached index 6"), "{error}"),
        }
    }
}

fn sole_founder_behind_its_snapshot(root: &tempfile::TempDir) -> DataDir {
    let (_, log, events) = testing::history();
    let data = crashed(root, &log, &events[..3]);
    add_snapshot(&data, &log, 6);
    let mut identity = data.start(NodeId(1)).unwrap();
    let roster = Roster { cluster: ClusterId(5), members: [(NodeId(1), identity.disk)].into() };
    data.set_roster(&mut identity, roster).unwrap();
    data
}

#[test]
fn in_a_cluster_of_one_an_order_log_behind_the_snapshot_is_damaged() {
    let root = tempfile::tempdir().unwrap();
    let data = sole_founder_behind_its_snapshot(&root);
    let Err(error) = replay(&data) else { panic!("no error") };
    assert!(error.to_string().contains("reaches index 3, but had reached index 6"), "{error}");
}

/// An order log that ends before the snapshot is not damaged if the cluster has grown beyond one node. The snapshot may have come from a
/// member that joined, so it proves nothing about the order log.
#[test]
fn in_a_cluster_that_was_founded_alone_and_grew_it_is_not() {
    let root = tempfile::tempdir().unwrap();
    let data = sole_founder_behind_its_snapshot(&root);
    let first = |node: u64| FirstMember { node: NodeId(node), disk: DiskId(node.into()), weight: 1, votes: true };
    let records = MemberRecords::first(&[NodeId(1), NodeId(2)], &[first(1), first(2)]);
    data.set_members(&KnownMembers { records, ..KnownMembers::default() }).unwrap();
    assert!(matches!(replay(&data).unwrap().history, History::Behind { .. }));
}

#[test]
fn a_gap_between_snapshots_and_log_gives_the_error_of_a_start() {
    let (_, log, events) = testing::history();
    let root = tempfile::tempdir().unwrap();
    let data = crashed(&root, &log, &events);
    data.log().unwrap().purge(5, to_disk(&LogIdV1::from(&log[5].log_id))).unwrap();
    let Err(ReplayError::Start(error)) = replay(&data) else { panic!("no error") };
    assert!(error.to_string().contains("the log starts at entry 7"), "{error}");
}

/// After damage that may have removed items from anywhere in the order log (holes), the log is kept only if its sums match the state. The
/// test creates the directory `orders.suspect`, which a start leaves behind if it finds holes and crashes before it has checked the sums.
#[test]
fn an_order_log_with_holes_is_set_aside_unless_it_adds_up() {
    for has_lost in [false, true] {
        let (_, log, mut events) = testing::history();
        if has_lost {
            events[4].events.clear();
        }
        let root = tempfile::tempdir().unwrap();
        let data = crashed(&root, &log, &events);
        add_snapshot(&data, &log, 6);
        std::fs::create_dir(data.path().join("orders.suspect")).unwrap();
        assert!(data.orders_have_holes().unwrap(), "`verify --data` knows of them too");
        let damage = data.suspect_orders().unwrap();
        let stores = Stores::read(&data).unwrap().mend(&data, damage).unwrap();
        let set_aside = holdfast_storage::set_aside_in(data.path());
        assert_eq!((stores.orders.appended_index().is_none(), set_aside.len()), (has_lost, usize::from(has_lost)));
        assert_eq!(data.suspect_orders().unwrap(), None, "the next start has nothing to judge");
    }
}

/// If only the end of the order log's file is cut off, the log is kept without a check of its sums. This log has a gap, so it would fail
/// that check. The test creates the directory `orders.suspect-cut`, which a start leaves behind if it finds a cut-off end and crashes
/// before it has dealt with it.
#[test]
fn a_torn_tail_costs_no_history_after_an_unfinished_start() {
    let (_, log, events) = testing::history();
    let root = tempfile::tempdir().unwrap();
    let data = crashed(&root, &log, &events[..2]);
    add_snapshot(&data, &log, 6);
    let stores = Stores::read(&data).unwrap();
    let snapshot = stores.snapshot();
    stores.orders.jump_to(snapshot.unwrap()).unwrap();
    let missing = stores.orders.missing();
    assert!(!missing.is_empty());
    std::fs::create_dir(data.path().join("orders.suspect-cut")).unwrap();
    assert!(!data.orders_have_holes().unwrap());
    let damage = data.suspect_orders().unwrap();
    assert_eq!(damage, Some(holdfast_storage::OrderDamage::Cut));
    let stores = stores.mend(&data, damage).unwrap();
    assert_eq!((stores.orders.appended_index(), stores.orders.missing()), (snapshot, missing));
    assert!(holdfast_storage::set_aside_in(data.path()).is_empty());
    assert_eq!(data.suspect_orders().unwrap(), None, "the next start has nothing to judge");
}
