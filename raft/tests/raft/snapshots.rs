//! When snapshots are made, how much log is kept behind them, and how nodes use them.

use std::path::PathBuf;
use std::sync::atomic::Ordering;

use holdfast_inventory::*;
use holdfast_raft::{SnapshotPolicy, StartError};
use holdfast_storage::{LogRecord, LogStore};

use crate::harness::{self, Cluster, eventually};

/// Entries from one snapshot to the next.
const EVERY: u64 = 20;

/// A new cluster that makes many snapshots, and keeps no log for nodes that lag.
async fn started(size: u64) -> Cluster {
    let mut cluster = Cluster::new(size);
    cluster.snapshots = SnapshotPolicy { every_entries: EVERY, keep_entries: 1, lag_entries: 2 * EVERY, ..SnapshotPolicy::default() };
    cluster.start_all(true).await;
    cluster.founded().await;
    cluster
}

/// Creates one SKU for each number, and after each waits for the snapshots that are due. Otherwise the log could grow by any length during
/// a slow snapshot, and all those entries would be kept.
pub(crate) async fn create_skus(cluster: &Cluster, numbers: std::ops::Range<u64>) -> LogIndex {
    let mut last = LogIndex(0);
    for number in numbers {
        last = cluster.create_sku(&format!("sku-{number}")).await;
        let keeps_up = |running: &harness::Running| running.node.status().snapshot_index.0 + EVERY + EVERY / 4 > last.0;
        eventually("the snapshots that are due", || cluster.running.values().all(keeps_up).then_some(())).await;
    }
    last
}

fn snapshots(cluster: &Cluster, id: u64) -> PathBuf {
    cluster.dirs[&NodeId(id)].path().join("snapshots")
}

fn damage(file: &std::path::Path) {
    let mut bytes = std::fs::read(file).unwrap();
    let middle = bytes.len() / 2;
    bytes[middle] ^= 1;
    std::fs::write(file, bytes).unwrap();
}

/// Waits until node `id` has made its last snapshot, and has purged its log up to the snapshot before. Returns the last purged entry.
async fn settled(cluster: &Cluster, id: u64, last: LogIndex) -> LogIndex {
    eventually("the last snapshot, and a purged log", || {
        let status = cluster.node(id).status();
        let is_last = status.snapshot_index.0 + EVERY > last.0 && status.applied >= last;
        (is_last && status.purged.0 + 2 * EVERY > status.snapshot_index.0).then_some(status.purged)
    })
    .await
}

/// The node must recover from its older snapshot and its log. The cluster has one node, so that nothing can come from a peer.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_whose_newest_snapshot_is_damaged_has_everything() {
    let mut cluster = started(1).await;
    let last = create_skus(&cluster, 0..100).await;
    let purged = settled(&cluster, 1, last).await;
    assert!(purged > LogIndex(0), "the log is complete, so no snapshot is needed");
    cluster.stop(NodeId(1)).await;
    damage(&harness::newest_snapshot(&snapshots(&cluster, 1)).unwrap());

    cluster.try_start(NodeId(1), false).await.unwrap();
    cluster.everyone_has(last).await;
    assert_eq!(cluster.node(1).inventory().read().unwrap().skus().count(), 100);
    let files = std::fs::read_dir(snapshots(&cluster, 1)).unwrap().map(|file| file.unwrap().path());
    assert_eq!(files.filter(|file| file.extension().is_some_and(|kind| kind == "damaged")).count(), 1);
}

/// The file that receives the first snapshot is a link to `/dev/full`, so writing it fails as on a full disk. The snapshot is small, so
/// that one write is also its last. The leader's next attempt must succeed.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_without_room_for_a_snapshot_goes_on_and_gets_it_when_there_is_room() {
    let mut cluster = started(3).await;
    cluster.stop(NodeId(3)).await;
    let last = create_skus(&cluster, 0..100).await;
    let leader = cluster.leader().await;
    settled(&cluster, leader.0, last).await;
    std::os::unix::fs::symlink("/dev/full", snapshots(&cluster, 3).join("1.part")).unwrap();

    let back = cluster.try_start(NodeId(3), false).await.unwrap();
    cluster.everyone_has(last).await;
    assert_eq!(*back.node.fatal().borrow(), None);
    assert_eq!(back.observed.installed.load(Ordering::SeqCst), 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_follower_that_lags_behind_the_log_gets_a_snapshot() {
    let mut cluster = started(3).await;
    cluster.stop(NodeId(3)).await;
    let last = create_skus(&cluster, 0..100).await;
    let leader = cluster.leader().await;
    eventually("a purged log", || (cluster.running[&leader].node.status().purged > LogIndex(60)).then_some(())).await;
    let back = cluster.try_start(NodeId(3), false).await.unwrap();
    cluster.everyone_has(last).await;
    assert!(back.observed.installed.load(Ordering::SeqCst) > 0, "it caught up from the log");
    drop(back);
    let digest = |id| cluster.node(id).inventory().read().unwrap().digest();
    assert_eq!(digest(3), digest(leader.0));

    cluster.stop(NodeId(3)).await;
    cluster.try_start(NodeId(3), false).await.unwrap();
    cluster.everyone_has(last).await;
}

/// Node 3 gets the disk of a node that was killed between listing a received snapshot and purging its log. That log is shorter than the
/// snapshot, and ends in an uncommitted entry of a higher term.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_with_a_snapshot_over_a_shorter_log_of_a_higher_term_starts_and_catches_up() {
    let mut cluster = started(3).await;
    cluster.everyone_has(cluster.create_sku("first").await).await;
    cluster.stop(NodeId(3)).await;
    let last = create_skus(&cluster, 0..2 * EVERY + EVERY / 4).await;
    settled(&cluster, 1, last).await;
    stop_two(&mut cluster).await;
    let snapshot = harness::newest_snapshot(&snapshots(&cluster, 1)).unwrap();
    std::fs::copy(&snapshot, snapshots(&cluster, 3).join(snapshot.file_name().unwrap())).unwrap();

    // A restart begins a higher term, which supplies the entry and the vote.
    start_two(&mut cluster).await;
    cluster.everyone_has(cluster.create_sku("of-a-higher-term").await).await;
    stop_two(&mut cluster).await;
    {
        let open = async |id| harness::opened(cluster.dirs[&NodeId(id)].path()).await.log().unwrap();
        let (from, to) = (open(1).await, open(3).await);
        let end = |log: &LogStore| log.bounds().last.unwrap().0;
        let entry = from.read(end(&from), u64::MAX, 0).unwrap().remove(0);
        to.save_vote(from.vote().unwrap(), Box::new(|saved| saved.unwrap()));
        to.append(vec![LogRecord { index: end(&to) + 1, ..entry }], Box::new(|saved| saved.unwrap()));
    }

    start_two(&mut cluster).await;
    cluster.leader().await;
    let back = cluster.try_start(NodeId(3), false).await.unwrap();
    cluster.everyone_has(cluster.create_sku("last").await).await;
    assert_eq!(*back.node.fatal().borrow(), None);
    assert_eq!(back.observed.installed.load(Ordering::SeqCst), 1, "it needed a second snapshot");
    assert_eq!(back.node.inventory().read().unwrap().skus().count() as u64, 2 * EVERY + EVERY / 4 + 3);
}

async fn stop_two(cluster: &mut Cluster) {
    for id in [1, 2] {
        cluster.stop(NodeId(id)).await;
    }
}

async fn start_two(cluster: &mut Cluster) {
    for id in [1, 2] {
        cluster.try_start(NodeId(id), false).await.unwrap();
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_with_damaged_snapshots_starts_from_a_copied_one() {
    let mut cluster = started(3).await;
    let mut last = create_skus(&cluster, 0..100).await;
    let purged = settled(&cluster, 3, last).await;
    cluster.stop(NodeId(3)).await;
    for file in std::fs::read_dir(snapshots(&cluster, 3)).unwrap() {
        damage(&file.unwrap().path());
    }

    let Err(refused) = cluster.try_start(NodeId(3), false).await else { panic!("it started without its state") };
    assert!(matches!(refused, StartError::SnapshotLost { .. }) && !refused.refused(), "{refused}");

    // Nodes make snapshots at different times, so the newest of node 1 may end before the log of node 3 starts.
    for n in 100..1_000 {
        if cluster.node(1).status().snapshot_index >= purged {
            break;
        }
        last = cluster.create_sku(&format!("sku-{n}")).await;
    }
    let other = harness::newest_snapshot(&snapshots(&cluster, 1)).unwrap();
    std::fs::copy(&other, snapshots(&cluster, 3).join(other.file_name().unwrap())).unwrap();
    cluster.try_start(NodeId(3), false).await.unwrap();
    cluster.everyone_has(last).await;
    let digest = |id| cluster.node(id).inventory().read().unwrap().digest();
    assert_eq!(digest(3), digest(1));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_log_over_its_bytes_is_purged_however_few_its_entries_are() {
    let mut cluster = Cluster::new(1);
    cluster.snapshots = SnapshotPolicy { keep_bytes: 1 << 20, ..SnapshotPolicy::default() };
    cluster.start_all(true).await;
    cluster.founded().await;
    propose_large_entries(&cluster).await;
    eventually("a purged log", || (cluster.node(1).status().purged > LogIndex(4)).then_some(())).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_snapshot_holds_a_long_log_however_few_its_entries_are() {
    let mut cluster = Cluster::new(1);
    cluster.snapshots = SnapshotPolicy { tail_bytes: 1 << 20, ..SnapshotPolicy::default() };
    cluster.start_all(true).await;
    cluster.founded().await;
    propose_large_entries(&cluster).await;
    eventually("a snapshot", || (cluster.node(1).status().snapshot_index > LogIndex(4)).then_some(())).await;
    assert_eq!(cluster.node(1).status().purged, LogIndex(0), "the log is below its size limit");
}

/// Proposes twelve entries of some hundred kilobytes each.
async fn propose_large_entries(cluster: &Cluster) {
    let large = Command::SetMode { skus: (0..150_000).map(SkuId).collect(), mode: Mode::Pooled };
    let large: bytes::Bytes = codec::encode(&large).into();
    for _ in 0..12 {
        cluster.node(1).propose(large.clone()).await.expect("it is proposed");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn pages_that_a_snapshot_skipped_are_fetched_from_a_peer_with_the_acts_of_operators() {
    let mut cluster = started(3).await;
    cluster.stop(NodeId(3)).await;
    let policy = SetPolicy { if_version: 0, bytes: b"{}".to_vec(), action: AuditAction::new("access keys", "", "") };
    let leader = cluster.leader().await;
    cluster.running[&leader].node.propose(codec::encode(&policy.by(Who::anyone())).into()).await.unwrap();
    create_skus(&cluster, 0..60).await;
    let sku = cluster.node(cluster.leader().await.0).inventory().read().unwrap().sku_id("sku-7").unwrap();
    let adjust = AdjustStock { sku, delta: 5, reason: "delivery".into(), reference: None, key: "once".into() };
    let adjust: bytes::Bytes = codec::encode(&Command::AdjustStock(adjust).by(Some(Who::new("anna.1")))).into();
    let (adjusted, ..) = cluster.running[&cluster.leader().await].node.propose(adjust).await.unwrap();
    let last = create_skus(&cluster, 60..120).await;
    let leader = cluster.leader().await;
    eventually("a purged log", || (cluster.running[&leader].node.status().purged > adjusted).then_some(())).await;
    cluster.try_start(NodeId(3), false).await.unwrap();
    cluster.everyone_has(last).await;
    let events = |id: u64| cluster.node(id).orders().events((LogIndex(1), 0), 1 << 20).unwrap();
    eventually("no missing page", || cluster.node(3).orders().missing().is_empty().then_some(())).await;
    assert!(events(3).iter().any(|(index, ..)| *index == adjusted));
    assert_eq!(events(3), events(leader.0));
    let audit_entries = |id: u64| cluster.node(id).orders().audit_entries(None, 9, &[]).unwrap().expect("no page is missing");
    assert_eq!(audit_entries(3).iter().map(|stored| stored.audit_entry.who.as_str()).collect::<Vec<_>>(), ["anna.1", "anyone"]);
    assert_eq!(audit_entries(3), audit_entries(leader.0));
    assert_eq!(cluster.node(3).inventory().read().unwrap().policy().version, 1);
}

/// Node 2 loads its own snapshot. Node 3 gets the leader's, and has to fetch the pages first.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn holds_from_a_snapshot_get_their_notes_back() {
    const HOLDS: usize = holdfast_raft::limits::NOTES_AT_ONCE + 9;
    let mut cluster = started(3).await;
    cluster.stop(NodeId(3)).await;
    let propose = async |command: Command<'_>| cluster.propose(codec::encode(&command).into()).await.0;
    propose(Command::CreateSku(CreateSku { name: SkuName::new("tee").unwrap(), stock: 9_999, settings: SettingsPatch::default() })).await;
    let session = propose(Command::OpenSession(OpenSession { node: NodeId(1), incarnation: Incarnation(1), attempt: Attempt(1) })).await;
    let reference = |number: usize| (!number.is_multiple_of(3)).then(|| OrderOption::Reference(format!("WEB-{number}").into()));
    let hold = |number: usize| {
        let (lines, buyer) = ([OrderLine { sku: SkuId(0), units: 1 }].into_iter().collect(), number.to_string().into());
        let order = OrderRequest { caller: "".into(), key: "k".into(), buyer, lines, confirm: false, apply_before: Stamp(u64::MAX) };
        Request::Order(order).with(reference(number).into_iter().collect())
    };
    propose(Command::Batch(Batch { session: SessionId(session.0), seq: Seq(1), requests: (0..HOLDS).map(hold).collect() })).await;
    let last = create_skus(&cluster, 0..4 * EVERY).await;
    for id in [1, 2] {
        settled(&cluster, id, last).await;
    }
    cluster.stop(NodeId(2)).await;
    for id in [2, 3] {
        cluster.try_start(NodeId(id), false).await.unwrap();
        cluster.everyone_has(last).await;
        let notes = eventually("the notes of all holds", || {
            let state = cluster.node(id).inventory().read().unwrap();
            state.orders().map(|order| Some(state.order(order)?.notes?.options().next())).collect::<Option<Vec<_>>>()
        });
        assert_eq!(notes.await, (0..HOLDS).map(reference).collect::<Vec<_>>());
    }
}
