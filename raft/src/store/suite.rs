//! openraft's own test suite, run on this crate's log and state machine, and tests of what the suite does not cover.

use std::io;
use std::pin::pin;
use std::sync::Arc;

use futures_util::{FutureExt, Stream, stream};
use holdfast_inventory::*;
use holdfast_storage::{DataDir, Loaded, OpenMode, SnapshotInfo};
use openraft::storage::{EntryResponder, RaftSnapshotBuilder, RaftStateMachine};
use openraft::testing::log::{StoreBuilder, Suite};
use openraft::vote::RaftLeaderId;
use openraft::{EntryPayload, StorageError};

use crate::Observer;
use crate::adapter::types::{LogEntry, LogId, Payload, TypeConfig, log_index};
use crate::health::alarm::Alarm;
use crate::interface::config::SnapshotPolicy;
use crate::members::Levels;
use crate::store::log::Log;
use crate::store::machine::Machine;
use crate::store::replica::Replica;
use crate::store::snapshot::SnapshotFile;
use crate::store::stores::Stores;
use crate::{limits, testing};

struct NoObserver;

impl Observer for NoObserver {
    fn applied(&self, _batch: Vec<Applied>) {}
    fn installed(&self) {}
}

struct Builder;

impl StoreBuilder<TypeConfig, Log, Machine, tempfile::TempDir> for Builder {
    async fn build(&self) -> Result<(tempfile::TempDir, Log, Machine), StorageError<TypeConfig>> {
        let root = tempfile::tempdir().unwrap();
        let data = DataDir::open(root.path(), OpenMode::Create).unwrap();
        data.start(NodeId(1)).unwrap();
        let stores =
            Stores { log: data.log().unwrap(), orders: data.orders().unwrap(), snapshots: data.snapshots().unwrap(), loaded: None };
        let levels = Arc::new(Levels::new(Level::L0_FIRST_RELEASE));
        let replica = Replica::new(&stores, Arc::new(NoObserver), levels, Arc::default(), Alarm::new(), SnapshotPolicy::default());
        Ok((root, replica.log.clone(), Machine::new(NodeId(1), replica, None)))
    }
}

#[test]
fn the_stores_pass_the_suite_of_openraft() {
    tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build().unwrap().block_on(async {
        Suite::test_all(Builder).await.unwrap();
    });
}

/// Orders of a session that is not open. They have no effect, but applying them costs time.
fn many_orders(bytes: usize) -> Payload {
    let name = "n".repeat(60);
    let order = OrderRequest {
        caller: "".into(),
        key: name.as_str().into(),
        buyer: name.as_str().into(),
        lines: [OrderLine { sku: SkuId(0), units: 1 }].into_iter().collect(),
        confirm: false,
        apply_before: Stamp(u64::MAX),
    };
    let requests = vec![Request::Order(order); bytes / name.len()];
    let batch = Command::Batch(Batch { session: SessionId(99), seq: Seq(1), requests });
    Payload(codec::stamp_entry(Stamp(2_000), &codec::encode(&batch)))
}

fn normal(log_id: LogId, payload: &Payload) -> LogEntry {
    LogEntry { log_id, payload: EntryPayload::Normal(payload.clone()) }
}

fn committed(entries: impl IntoIterator<Item = LogEntry>) -> impl Stream<Item = io::Result<EntryResponder<TypeConfig>>> + Unpin {
    stream::iter(entries.into_iter().map(|entry| Ok((entry, None))).collect::<Vec<_>>())
}

#[tokio::test]
async fn the_machine_yields_between_large_entries() {
    let (_root, _log, mut machine) = Builder.build().await.unwrap();
    let mut entries = testing::history().1;
    let small = entries.len() as u64;
    let ids: Vec<LogId> = (small..small + 3).map(|index| LogId::new(RaftLeaderId::new(1, 1), index)).collect();
    let payload = many_orders(limits::APPLY_BYTES);
    entries.extend(ids.iter().map(|&log_id| normal(log_id, &payload)));
    let progress = machine.replica.progress.subscribe();
    let mut applying = pin!(machine.apply(committed(entries)));
    let mut seen = Vec::new();
    while applying.as_mut().now_or_never().is_none() {
        seen.push(*progress.borrow());
    }
    // The machine yields once after all small entries and the first large one, and then after each further large entry.
    assert_eq!(seen, ids.iter().map(log_index).collect::<Vec<_>>());
}

#[tokio::test]
async fn the_machine_also_yields_between_small_entries_across_calls_and_chunks() {
    let (_root, _log, mut machine) = Builder.build().await.unwrap();
    let payload = many_orders(limits::APPLY_BYTES / 40);
    let entries_between_yields = limits::APPLY_BYTES.div_ceil(payload.0.len()) as u64;
    let (mut applied, mut yields) = (0, 0);
    for calls in [1, limits::APPLY_CHUNK as u64 + 1, 1, entries_between_yields] {
        let ids = (applied..applied + calls).map(|index| LogId::new(RaftLeaderId::new(1, 1), index));
        let entries: Vec<LogEntry> = ids.map(|id| normal(id, &payload)).collect();
        let mut applying = pin!(machine.apply(committed(entries)));
        while applying.as_mut().now_or_never().is_none() {
            yields += 1;
        }
        applied += calls;
        assert_eq!(yields, applied / entries_between_yields, "after {applied} entries, {entries_between_yields} for each yield");
    }
    assert!(yields > 3);
}

#[tokio::test]
async fn a_state_loaded_at_the_start_is_installed_without_reading_the_file_again() {
    let (_root, _log, mut machine) = Builder.build().await.unwrap();
    let made = machine.get_snapshot_builder().await.build_snapshot().await.unwrap();
    let SnapshotFile::Stored(info) = made.snapshot else { panic!("a built snapshot is stored") };
    std::fs::remove_file(&info.path).unwrap();
    let file = || SnapshotFile::Stored(info.clone());
    let loaded = |index| Some(Box::new(Loaded { info: SnapshotInfo { index, ..info.clone() }, value: Inventory::new() }));
    machine.loaded = loaded(info.index + 1);
    assert!(machine.install(&made.meta, file()).await.is_err(), "the state of another snapshot was used, or the deleted file was read");
    machine.loaded = loaded(info.index);
    machine.install(&made.meta, file()).await.unwrap();
    assert!(machine.loaded.is_none());
}

#[test]
fn a_cancelled_snapshot_leaves_no_file() {
    // The only blocking thread is busy, so the snapshot is cancelled before it begins.
    let runtime = tokio::runtime::Builder::new_current_thread().max_blocking_threads(1).build().unwrap();
    runtime.block_on(async {
        let (root, _log, mut machine) = Builder.build().await.unwrap();
        let (release, held) = std::sync::mpsc::channel::<()>();
        let holder = tokio::task::spawn_blocking(move || held.recv());
        assert!(machine.get_snapshot_builder().await.build_snapshot().now_or_never().is_none());
        release.send(()).unwrap();
        holder.await.unwrap().unwrap();
        tokio::task::spawn_blocking(|| ()).await.unwrap();

        assert_eq!(machine.replica.snapshots.newest(), None);
        assert_eq!(std::fs::read_dir(root.path().join("snapshots")).unwrap().count(), 0);
        machine.get_snapshot_builder().await.build_snapshot().await.unwrap();
        assert!(machine.replica.snapshots.newest().is_some());
    });
}
