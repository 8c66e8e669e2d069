//! Entries, votes, and the order log behind a snapshot are durable before consensus acts on them.
//!
//! With the feature `planted-bugs` the same checks run on nodes with one bug at a time. Each bug must fail the check of the promise that it
//! breaks.

#![allow(clippy::unwrap_used, reason = "a test may panic")]

mod harness;

use std::future::Future;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use harness::held_disk::{HeldDisk, Hold, LOG_WRITER};
use harness::{CALM, Cluster, DEADLINE, eventually, opened, sku};
use holdfast_inventory::{LogIndex, NodeId};
use holdfast_raft::{SnapshotPolicy, Timing};
use tokio::time::timeout;

/// How long a test waits to see that nothing happens. Whatever does not wait for the disk happens in a hundredth of this time.
const QUIET: Duration = Duration::from_millis(1_500);
const QUICK: Timing = Timing { heartbeat_ms: 50, election_min_ms: 200, election_max_ms: 400 };

fn on_a_runtime(test: impl Future<Output = ()>) {
    tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build().unwrap().block_on(test);
}

/// A cluster of one node, with a leader, and its disk.
async fn node_of_one(timing: Timing, snapshots: SnapshotPolicy) -> (Cluster, Arc<HeldDisk>) {
    let (mut cluster, disk) = (Cluster::new(1), HeldDisk::under(LOG_WRITER));
    (cluster.timing, cluster.snapshots, cluster.disk) = (timing, snapshots, disk.as_disk());
    cluster.start_all(true).await;
    cluster.founded().await;
    (cluster, disk)
}

fn no_proposal_returns_before_its_entry_is_durable() {
    on_a_runtime(async {
        let (cluster, disk) = node_of_one(CALM, SnapshotPolicy::default()).await;
        let hold = Hold::of(&disk);
        let mut proposal = pin!(cluster.node(1).propose(sku("ticket")));
        let early = timeout(QUIET, &mut proposal).await;
        assert!(early.is_err(), "the proposal returned before the sync of the log: {early:?}");
        drop(hold);
        proposal.await.unwrap();
    });
}

fn no_node_leads_before_its_vote_is_durable() {
    on_a_runtime(async {
        let (mut cluster, disk) = node_of_one(QUICK, SnapshotPolicy::default()).await;
        cluster.stop(NodeId(1)).await;
        // Wait until the stopped node releases its directory. Its last thread still writes to the log, and if the disk were blocked during
        // that sync, the directory would stay locked.
        drop(opened(cluster.dirs[&NodeId(1)].path()).await);
        let hold = Hold::of(&disk);
        let mut view = cluster.try_start(NodeId(1), false).await.unwrap().node.leader();
        let early = timeout(QUIET, view.wait_for(|view| view.leader.is_some())).await.map(|view| *view.unwrap());
        assert!(early.is_err(), "it leads before the sync of its vote: {early:?}");
        drop(hold);
        timeout(DEADLINE, view.wait_for(|view| view.is_self)).await.unwrap().unwrap();
    });
}

fn no_snapshot_is_listed_before_the_order_log_is_durable() {
    on_a_runtime(async {
        let often = SnapshotPolicy { every_entries: 20, keep_entries: 1, lag_entries: 40, ..SnapshotPolicy::default() };
        let (cluster, _disk) = node_of_one(CALM, often).await;
        for n in 0..30 {
            cluster.create_sku(&format!("sku-{n}")).await;
        }
        let made = || Some(cluster.node(1).status().snapshot_index).filter(|made| *made > LogIndex(0));
        let made = eventually("a snapshot", made).await;
        let durable = cluster.node(1).orders().durable_index();
        assert!(durable >= Some(made), "the snapshot is at {made}, but the order log is durable only up to {durable:?}");
    });
}

#[test]
fn consensus_acts_only_on_what_is_durable() {
    no_proposal_returns_before_its_entry_is_durable();
    no_node_leads_before_its_vote_is_durable();
    no_snapshot_is_listed_before_the_order_log_is_durable();
}

#[cfg(feature = "planted-bugs")]
#[test]
#[ignore = "plants bugs"]
fn every_planted_bug_is_caught_by_the_promise_that_it_breaks() {
    use holdfast_inventory::planted::{Catch, not_caught};
    use holdfast_raft::planted::{Planted, plant};

    let promises: [Catch<Planted>; 3] = [
        (Planted::CallBackBeforeSync, no_proposal_returns_before_its_entry_is_durable, "returned before the sync"),
        (Planted::VoteNotAwaited, no_node_leads_before_its_vote_is_durable, "leads before the sync"),
        (Planted::SnapshotBeforeOrders, no_snapshot_is_listed_before_the_order_log_is_durable, "is durable only up to"),
    ];
    assert_eq!(not_caught(plant, &promises), []);
}
