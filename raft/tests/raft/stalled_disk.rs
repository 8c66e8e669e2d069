//! A node whose disk hangs still does everything that needs no disk: its worker thread never blocks.

use std::borrow::Cow;
use std::future::Future;
use std::sync::Arc;
use std::sync::mpsc::{self, Receiver};
use std::time::Duration;

use bytes::Bytes;
use holdfast_inventory::*;
use holdfast_raft::RaftNode;
use tokio::runtime::Runtime;

use crate::harness::held_disk::{HeldDisk, Hold, LOG_WRITER, ORDER_WRITER};
use crate::harness::{Cluster, DEADLINE};

/// How long a test waits to see that nothing happens. Whatever does not wait for the disk happens in a hundredth of this time.
const QUIET: Duration = Duration::from_millis(1_500);
/// More entries than a store buffers in memory.
const MANY: u64 = 100;
/// A store buffers at least so many entries in memory.
const BUFFERED: u64 = 16;
/// The number of orders in one entry. With a buyer name of [`BUYER_BYTES`] each, the entry has a mebibyte.
const ORDERS: usize = 1_024;
const BUYER_BYTES: usize = 1_024;

/// One worker thread, as a node has on one core.
fn one_thread() -> Runtime {
    tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap()
}

/// Spawns `work` and returns a channel for its result. The test thread can wait on it even if the runtime is blocked.
fn spawned<T: Send + 'static>(runtime: &Runtime, work: impl Future<Output = T> + Send + 'static) -> Receiver<T> {
    let (sender, result) = mpsc::channel();
    runtime.spawn(async move { drop(sender.send(work.await)) });
    result
}

fn ensure_the_thread_is_free(runtime: &Runtime) {
    spawned(runtime, async {}).recv_timeout(QUIET).expect("the node's worker thread is blocked");
}

/// A batch of orders, one mebibyte together.
fn orders(session: SessionId, seq: u64) -> Bytes {
    let order = |n: usize| {
        let key = format!("{seq}-{n}");
        let buyer = format!("{key:-<BUYER_BYTES$}");
        let lines = [OrderLine { sku: SkuId(0), units: 1 }].into_iter().collect();
        let (key, buyer) = (Cow::Owned(key), Cow::Owned(buyer));
        Request::Order(OrderRequest { caller: "".into(), key, buyer, lines, confirm: true, apply_before: Stamp(u64::MAX) })
    };
    codec::encode(&Command::Batch(Batch { session, seq: Seq(seq), requests: (0..ORDERS).map(order).collect() })).into()
}

/// Proposes batches one after the other until one gets no result in time. Returns the channel for that result, and the number of batches.
fn propose_until_blocked(runtime: &Runtime, node: &RaftNode, session: SessionId) -> (Receiver<BatchResult>, u64) {
    for seq in 1..=MANY {
        let (node, batch) = (node.clone(), orders(session, seq));
        let result = spawned(runtime, async move {
            match node.propose(batch).await.unwrap() {
                (_, _, CommandOutcome::Batch(applied)) => applied.result,
                (_, _, other) => panic!("{other:?}"),
            }
        });
        // A slow sync of the Raft log must not be taken for the block.
        match result.recv_timeout(if seq <= BUFFERED { DEADLINE } else { QUIET }) {
            Ok(outcomes) => ensure_accepted(&outcomes),
            Err(_) => return (result, seq),
        }
    }
    panic!("the node accepted {MANY} MiB while its disk was hanging");
}

fn ensure_accepted(result: &BatchResult) {
    let BatchResult::Judged(outcomes) = result else { panic!("{result:?}") };
    assert!(outcomes.outcomes.iter().all(|outcome| matches!(outcome, Outcome::Accepted { .. })));
}

/// Starts a cluster of one node on `disk`. Returns the cluster, the node, an open session of the node, and the index of the last entry.
async fn founded(disk: &Arc<HeldDisk>) -> (Cluster, RaftNode, SessionId, LogIndex) {
    let mut cluster = Cluster::new(1);
    cluster.disk = disk.as_disk();
    cluster.start_all(true).await;
    cluster.founded().await;
    cluster.create_sku("ticket").await;
    let node = cluster.node(1).clone();
    let open = OpenSession { node: NodeId(1), incarnation: Incarnation(1), attempt: Attempt(1) };
    let (index, _, outcome) = node.propose(codec::encode(&Command::OpenSession(open)).into()).await.unwrap();
    let CommandOutcome::SessionOpened(SessionOpened::Opened { session, .. }) = outcome else { panic!("{outcome:?}") };
    (cluster, node, session, index)
}

#[test]
fn a_node_whose_order_log_hangs_still_does_other_work() {
    let (runtime, disk) = (one_thread(), HeldDisk::under(ORDER_WRITER));
    let (cluster, node, session, index) = runtime.block_on(founded(&disk));
    let hold = Hold::of(&disk);
    let orders = node.orders().clone();
    let syncing = std::thread::spawn(move || orders.sync_through(index));

    let (result, accepted) = propose_until_blocked(&runtime, &node, session);
    ensure_the_thread_is_free(&runtime);
    assert!(accepted > BUFFERED, "it blocked after {accepted} MiB");

    drop(hold);
    ensure_accepted(&result.recv_timeout(DEADLINE).unwrap());
    syncing.join().unwrap().unwrap();
    drop(cluster);
}

#[test]
fn a_node_whose_raft_log_hangs_still_does_other_work() {
    let (runtime, disk) = (one_thread(), HeldDisk::under(LOG_WRITER));
    let (cluster, node, session, _) = runtime.block_on(founded(&disk));
    let hold = Hold::of(&disk);

    let batches: Vec<_> = (1..=MANY).map(|seq| orders(session, seq)).collect();
    let results: Vec<_> = batches
        .into_iter()
        .map(|batch| {
            let node = node.clone();
            spawned(&runtime, async move { node.propose(batch).await.map(drop) })
        })
        .collect();
    let early = results[0].recv_timeout(QUIET);
    assert!(early.is_err(), "a proposal returned before its entry was durable: {early:?}");
    ensure_the_thread_is_free(&runtime);
    let accepted = node.status().last_log.0;
    assert!((BUFFERED..MANY).contains(&accepted), "it blocked after {accepted} MiB");

    drop(hold);
    for result in results {
        result.recv_timeout(DEADLINE).unwrap().unwrap();
    }
    drop(cluster);
}
