//! Founding a cluster, and the disks, secrets and clusters that a member refuses.

use std::time::Duration;

use holdfast_inventory::{LogIndex, NodeId};
use holdfast_raft::{SnapshotPolicy, StartError};

use crate::harness::{self, Cluster, copy_dir, eventually};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_empty_directory_needs_the_bootstrap_flag() {
    let mut cluster = Cluster::new(1);
    let refused = cluster.try_start(NodeId(1), false).await.err().unwrap();
    assert!(matches!(refused, StartError::EmptyDirectory) && refused.refused());
    assert!(refused.to_string().starts_with("the data directory is empty: check the path and that its disk is mounted"), "{refused}");
    assert!(std::fs::read_dir(cluster.dirs[&NodeId(1)].path().join("log")).is_err(), "the refused start left a file");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_cluster_waits_for_its_last_member() {
    let mut cluster = Cluster::new(3);
    let (first, second) = (cluster.config(NodeId(1), true), cluster.config(NodeId(2), true));
    let early = async {
        tokio::join!(harness::start(first, cluster.dirs[&NodeId(1)].path()), harness::start(second, cluster.dirs[&NodeId(2)].path()))
    };
    assert!(tokio::time::timeout(Duration::from_millis(800), early).await.is_err(), "two of three members founded a cluster");
    cluster.start_all(true).await;
    cluster.founded().await;
    let disks: Vec<_> = cluster.node(1).status().members.values().map(|member| member.node.disk).collect();
    assert!(disks.iter().all(|disk| *disk != 0), "{disks:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_wiped_disk_is_refused() {
    let mut cluster = Cluster::started(3).await;
    cluster.stop(NodeId(3)).await;
    cluster.dirs.insert(NodeId(3), tempfile::tempdir().unwrap());
    let without_flag = cluster.try_start(NodeId(3), false).await.err().unwrap();
    assert!(matches!(without_flag, StartError::EmptyDirectory), "{without_flag}");
    let refused = cluster.try_start(NodeId(3), true).await.err().unwrap();
    // The wiped node asks the other founders, and they call it. The refusal may come on either connection, so check only what both say.
    assert!(refused.refused() && refused.to_string().contains("wiped"), "{refused}");
    let index = cluster.create_sku("ticket").await;
    cluster.everyone_has(index).await;
}

/// The foreign snapshot has a higher index than the node's own log. Installing it would purge that log, so the start must refuse it first.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_snapshot_of_another_cluster_is_refused_before_anything_changes() {
    let (mut own, mut other) = (Cluster::new(1), Cluster::new(1));
    let snapshots = |cluster: &Cluster| cluster.dirs[&NodeId(1)].path().join("snapshots");
    for (cluster, skus) in [(&mut own, 25), (&mut other, 60)] {
        cluster.snapshots = SnapshotPolicy { every_entries: 20, keep_entries: 1, ..SnapshotPolicy::default() };
        cluster.start_all(true).await;
        cluster.founded().await;
        crate::snapshots::create_skus(cluster, 0..skus).await;
        cluster.stop(NodeId(1)).await;
    }
    let foreign = harness::newest_snapshot(&snapshots(&other)).unwrap();
    let copied = snapshots(&own).join(foreign.file_name().unwrap());
    assert!(!copied.exists());
    std::fs::copy(&foreign, &copied).unwrap();
    let refused = own.try_start(NodeId(1), false).await.err().unwrap();
    assert!(matches!(refused, StartError::ForeignSnapshot(_)) && refused.refused(), "{refused}");
    std::fs::remove_file(copied).unwrap();
    own.try_start(NodeId(1), false).await.unwrap();
    eventually("all SKUs", || (own.node(1).inventory().read().unwrap().skus().count() == 25).then_some(())).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_member_on_an_unknown_disk_is_refused_before_any_vote() {
    let mut cluster = Cluster::started(3).await;
    cluster.stop(NodeId(1)).await;
    cluster.stop(NodeId(3)).await;
    let forged = tempfile::tempdir().unwrap();
    {
        let roster = harness::opened(cluster.dirs[&NodeId(1)].path()).await.peek().unwrap().unwrap().cluster.unwrap();
        let data = harness::opened(forged.path()).await;
        let mut identity = data.start(NodeId(3)).unwrap();
        data.set_roster(&mut identity, roster).unwrap();
    }
    cluster.try_start(NodeId(1), false).await.unwrap();
    let reason = harness::refused(cluster.config(NodeId(3), false), &forged).await;
    assert!(reason.starts_with("refused by node ") && reason.contains("another disk"), "the disk was believed: {reason}");
    let index = cluster.create_sku("ticket").await;
    cluster.everyone_has(index).await;
    let log = harness::opened(forged.path()).await.log().unwrap();
    assert!(log.bounds().last.is_none(), "it received an entry");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_older_copy_of_a_disk_is_refused() {
    let mut cluster = Cluster::started(3).await;
    cluster.stop(NodeId(3)).await;
    let copy = tempfile::tempdir().unwrap();
    // When the node has started again, its directory is complete and no longer in use by the first start.
    cluster.try_start(NodeId(3), false).await.unwrap();
    cluster.stop(NodeId(3)).await;
    let settled = cluster.try_start(NodeId(3), false).await.unwrap();
    let index = cluster.create_sku("first").await;
    cluster.everyone_has(index).await;
    drop(settled);
    cluster.stop(NodeId(3)).await;
    copy_dir(cluster.dirs[&NodeId(3)].path(), copy.path());
    cluster.try_start(NodeId(3), false).await.unwrap();
    let index = cluster.create_sku("ticket").await;
    cluster.everyone_has(index).await;
    cluster.stop(NodeId(3)).await;

    cluster.dirs.insert(NodeId(3), copy);
    // Try several times. Each attempt raises the copy's incarnation, until it exceeds the one that the other nodes have recorded.
    for _ in 0..3 {
        let refused = cluster.try_start(NodeId(3), false).await.err().expect("an older copy started");
        assert!(matches!(&refused, StartError::RefusedDisk(reason) if reason.contains("older copy")), "{refused}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_older_copy_that_was_started_alone_is_refused_and_the_disk_itself_is_not() {
    let mut cluster = Cluster::started(3).await;
    let index = cluster.create_sku("first").await;
    cluster.everyone_has(index).await;
    cluster.stop(NodeId(3)).await;
    let copy = tempfile::tempdir().unwrap();
    copy_dir(cluster.dirs[&NodeId(3)].path(), copy.path());
    cluster.try_start(NodeId(3), false).await.unwrap();
    let index = cluster.create_sku("ticket").await;
    cluster.everyone_has(index).await;
    cluster.stop(NodeId(3)).await;
    // The copy was started more often than the disk, while it reached no other node.
    for _ in 0..5 {
        harness::opened(copy.path()).await.start(NodeId(3)).unwrap();
    }
    let disk = cluster.dirs.insert(NodeId(3), copy).unwrap();
    let refused = cluster.try_start(NodeId(3), false).await.err().expect("an older copy started");
    assert!(matches!(&refused, StartError::RefusedDisk(reason) if reason.contains("older copy")), "{refused}");

    cluster.dirs.insert(NodeId(3), disk);
    cluster.try_start(NodeId(3), false).await.unwrap();
    let index = cluster.create_sku("again").await;
    cluster.everyone_has(index).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_member_that_knows_better_is_enough_to_refuse_an_older_copy() {
    let mut cluster = Cluster::started(3).await;
    let index = cluster.create_sku("first").await;
    cluster.everyone_has(index).await;
    cluster.stop(NodeId(3)).await;
    let copy = tempfile::tempdir().unwrap();
    copy_dir(cluster.dirs[&NodeId(3)].path(), copy.path());
    // Only node 1 sees the later start.
    cluster.stop(NodeId(2)).await;
    cluster.try_start(NodeId(3), false).await.unwrap();
    let index = cluster.create_sku("ticket").await;
    cluster.everyone_has(index).await;
    cluster.stop(NodeId(3)).await;
    cluster.try_start(NodeId(2), false).await.unwrap();
    let disk = cluster.dirs.insert(NodeId(3), copy).unwrap();
    for _ in 0..3 {
        let refused = cluster.try_start(NodeId(3), false).await.err().expect("an older copy started");
        assert!(matches!(&refused, StartError::RefusedDisk(reason) if reason.contains("older copy")), "{refused}");
    }
    cluster.dirs.insert(NodeId(3), disk);
    cluster.try_start(NodeId(3), false).await.unwrap();
    let index = cluster.create_sku("again").await;
    cluster.everyone_has(index).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_with_another_secret_changes_nothing() {
    let mut cluster = Cluster::started(3).await;
    cluster.stop(NodeId(3)).await;
    let right = std::mem::replace(&mut cluster.secret, "another secret".into());
    let stranger = cluster.try_start(NodeId(3), false).await.unwrap();
    cluster.running.remove(&NodeId(3));
    let index = cluster.create_sku("ticket").await;
    cluster.everyone_has(index).await;
    let term = cluster.node(1).status().term;
    assert!(!stranger.node.await_applied(index, Duration::from_millis(1_500)).await, "it received an entry");
    assert_eq!(cluster.node(1).status().term, term, "it forced an election");
    assert!(stranger.node.fatal().borrow().is_none(), "a node without the secret stopped it");
    stranger.node.shutdown().await;
    drop(stranger);

    cluster.secret = right;
    cluster.try_start(NodeId(3), false).await.unwrap();
    cluster.everyone_has(index).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_disk_of_another_cluster_is_refused() {
    let mut other = Cluster::started(3).await;
    let foreign = other.create_sku("foreign").await;
    other.everyone_has(foreign).await;
    for id in [1, 2, 3].map(NodeId) {
        other.stop(id).await;
    }
    let mut cluster = Cluster::started(3).await;
    cluster.stop(NodeId(3)).await;
    cluster.dirs.insert(NodeId(3), other.dirs.remove(&NodeId(3)).unwrap());
    let stranger = cluster.try_start(NodeId(3), false).await.unwrap();
    cluster.running.remove(&NodeId(3));
    let mut last = LogIndex(0);
    for n in 0..20 {
        last = cluster.create_sku(&format!("sku-{n}")).await;
    }
    assert!(!stranger.node.await_applied(last, Duration::from_millis(1_500)).await, "it received entries of another cluster");
    assert!(!stranger.node.leader().borrow().is_self);
    cluster.everyone_has(last).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_bootstrap_flag_has_no_effect_on_a_member() {
    let mut cluster = Cluster::started(1).await;
    let index = cluster.create_sku("ticket").await;
    cluster.stop(NodeId(1)).await;
    cluster.try_start(NodeId(1), true).await.unwrap();
    eventually("the old state", || cluster.node(1).inventory().read().unwrap().sku_id("ticket")).await;
    assert!(cluster.create_sku("later").await > index);
}

#[cfg(feature = "planted-bugs")]
#[test]
#[ignore = "plants a bug in the whole process, and runs alone"]
fn a_planted_bug_of_the_hello_is_caught() {
    use holdfast_inventory::planted::not_caught;
    use holdfast_raft::planted::{Planted, plant};
    let test = a_member_on_an_unknown_disk_is_refused_before_any_vote as fn();
    assert_eq!(not_caught(plant, &[(Planted::BelieveAnyDisk, test, "the disk was believed")]), []);
}
