//! After an erasure no node gives the texts out, and the running nodes clean their files.

use std::collections::BTreeSet;
use std::path::Path;

use holdfast_inventory::*;
use holdfast_raft::backup::BackupChunks;
use holdfast_raft::{RaftNode, SnapshotPolicy};
use holdfast_storage::ClusterId;

use crate::harness::{Cluster, DEADLINE, eventually, opened};

/// A marker that every text of the erased buyer contains, so that tests can search files for it.
const SECRET: &[u8] = b"-secret";

/// A cluster at the newest level, with a SKU.
async fn started(size: u64, snapshots: SnapshotPolicy) -> Cluster {
    let mut cluster = Cluster::new(size);
    cluster.snapshots = snapshots;
    cluster.start_all(true).await;
    cluster.founded().await;
    // The raise seals what came before it, and that would mask an order that is erased meanwhile.
    for id in 1..=size {
        eventually("a journal", || cluster.node(id).orders().is_journaled().then_some(())).await;
    }
    cluster.create_sku("tee").await;
    cluster
}

async fn propose(cluster: &Cluster, command: Command<'_>) -> (LogIndex, CommandOutcome) {
    let (index, outcome) = cluster.propose(codec::encode(&command).into()).await;
    cluster.everyone_has(index).await;
    (index, outcome)
}

async fn tick(cluster: &Cluster, times: u32) {
    for _ in 0..times {
        propose(cluster, Command::Tick).await;
    }
}

/// Places one order with texts, and erases it.
async fn buy_and_erase(cluster: &Cluster) -> OrderRef {
    let open = OpenSession { node: NodeId(1), incarnation: Incarnation(1), attempt: Attempt(1) };
    let (session, _) = propose(cluster, Command::OpenSession(open)).await;
    let (lines, apply_before) = ([OrderLine { sku: SkuId(0), units: 1 }].into_iter().collect(), Stamp(u64::MAX));
    let order =
        OrderRequest { caller: "".into(), key: "key-secret".into(), buyer: "ann-secret".into(), lines, confirm: true, apply_before };
    let requests = vec![Request::Order(order).with(OrderOption::Reference("ref-secret".into()).into())];
    let (index, _) = propose(cluster, Command::Batch(Batch { session: SessionId(session.0), seq: Seq(1), requests })).await;
    let order = OrderRef { index, position: 0 };
    assert!(!is_masked(cluster.node(1), order));
    cluster.clock.pass(Millis(2 * Params::default().idempotency_ttl.0));
    tick(cluster, 3).await;
    let erase = OperatorCommand::Erase(Erasure { orders: vec![order], places: Vec::new() });
    let (_, outcome) = propose(cluster, Command::Operate(Box::new(erase))).await;
    assert!(matches!(outcome, CommandOutcome::Upkeep(Ok(UpkeepDone { orders: 1, .. }))), "{outcome:?}");
    order
}

/// Whether the node's order log returns `order` as erased, and a backup of the node contains none of the buyer's texts.
fn is_masked(node: &RaftNode, order: OrderRef) -> bool {
    let state = node.inventory().read().unwrap().clone();
    let backup: Vec<u8> = BackupChunks::new(ClusterId(1), NodeId(1), state, node.orders().clone()).flat_map(Result::unwrap).collect();
    let stored = node.orders().order(order).unwrap().unwrap();
    stored.order.is_erased() && stored.options.is_empty() && !has_secret(&backup)
}

fn has_secret(bytes: &[u8]) -> bool {
    bytes.windows(SECRET.len()).any(|window| window == SECRET)
}

/// The top-level files and folders of a node's data directory that still contain the erased buyer's texts.
fn parts_with_texts(cluster: &Cluster, id: u64) -> BTreeSet<String> {
    fn has_texts(path: &Path) -> bool {
        match std::fs::read_dir(path) {
            Ok(entries) => entries.flatten().any(|entry| has_texts(&entry.path())),
            Err(_) => std::fs::read(path).is_ok_and(|bytes| has_secret(&bytes)),
        }
    }
    let parts = std::fs::read_dir(cluster.dirs[&NodeId(id)].path()).unwrap().flatten();
    parts.filter(|part| has_texts(&part.path())).map(|part| part.file_name().into_string().unwrap()).collect()
}

/// Logs ticks, as a leader's runtime would, until all running nodes have cleaned log and snapshots.
async fn until_cleaned(cluster: &Cluster) {
    let deadline = std::time::Instant::now() + 2 * DEADLINE;
    while cluster.running.values().any(|running| running.node.cleanliness().log.due_since.is_some()) {
        assert!(std::time::Instant::now() < deadline, "the logs were not cleaned");
        tick(cluster, 1).await;
        tokio::time::sleep(std::time::Duration::from_millis(100)).await;
    }
}

/// Node 3 is down during the erasure, and must not get the texts when it catches up.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_texts_leave_every_file_and_do_not_come_back_from_a_peer() {
    let mut cluster = started(3, SnapshotPolicy::default()).await;
    cluster.stop(NodeId(3)).await;
    let order = buy_and_erase(&cluster).await;
    until_cleaned(&cluster).await;
    cluster.try_start(NodeId(3), false).await.unwrap();
    tick(&cluster, 1).await;
    eventually("the history on node 3", || cluster.node(3).orders().missing().is_empty().then_some(())).await;
    until_cleaned(&cluster).await;
    for id in 1..=3 {
        eventually("a scrubbed order log", || cluster.node(id).cleanliness().orders.due_since.is_none().then_some(())).await;
        assert!(is_masked(cluster.node(id), order) && parts_with_texts(&cluster, id).is_empty());
    }
}

#[test]
fn an_erasure_that_only_the_snapshot_has_is_masked_after_a_start() {
    tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build().unwrap().block_on(async {
        let mut cluster = started(1, SnapshotPolicy { every_entries: 5, lag_entries: 10, ..SnapshotPolicy::default() }).await;
        let order = buy_and_erase(&cluster).await;
        let erased = cluster.node(1).status().applied;
        while cluster.node(1).status().snapshot_index < erased {
            tick(&cluster, 1).await;
        }
        cluster.stop(NodeId(1)).await;
        cluster.try_start(NodeId(1), false).await.unwrap();
        tick(&cluster, 1).await;
        assert!(is_masked(cluster.node(1), order), "the texts are back");
    });
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_order_log_that_was_set_aside_is_not_clean() {
    let mut cluster = started(1, SnapshotPolicy { every_entries: 5, lag_entries: 10, ..SnapshotPolicy::default() }).await;
    buy_and_erase(&cluster).await;
    let erased = cluster.node(1).status().applied;
    while cluster.node(1).status().snapshot_index < erased {
        tick(&cluster, 1).await;
    }
    cluster.stop(NodeId(1)).await;
    let data = opened(cluster.dirs[&NodeId(1)].path()).await;
    let (orders, aside) = (data.path().join("orders"), data.path().join("orders.damaged-1"));
    std::fs::rename(&orders, &aside).unwrap();
    std::fs::create_dir(orders).unwrap();
    drop(data);
    cluster.try_start(NodeId(1), false).await.unwrap();
    tick(&cluster, 1).await;
    let due = || cluster.node(1).cleanliness().orders.due_since;
    assert!(cluster.node(1).orders().scrubbed_index() >= erased && due().is_some(), "the damaged log has the texts");
    // Remove everything that was set aside. That includes a note, added by the start, on the history that the new log lacks.
    let dir = cluster.dirs[&NodeId(1)].path();
    for name in holdfast_storage::set_aside_in(dir) {
        std::fs::remove_dir_all(dir.join(name)).unwrap();
    }
    eventually("a clean directory", || due().is_none().then_some(())).await;
}

#[cfg(feature = "planted-bugs")]
#[test]
#[ignore = "plants a bug in the whole process, and runs alone"]
fn a_planted_bug_of_erasing_is_caught() {
    use holdfast_raft::planted::{Planted, plant};
    let test = an_erasure_that_only_the_snapshot_has_is_masked_after_a_start as fn();
    assert_eq!(planted::not_caught(plant, &[(Planted::ForgetMaskAtInstall, test, "the texts are back")]), []);
}
