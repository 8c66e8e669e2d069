//! Members that are lost, moved or cut off while the members change.

use holdfast_inventory::NodeId;
use holdfast_raft::{SnapshotPolicy, StartError};

use crate::harness::members::{LEARNER, VOTER, all_agree, four, is_known_at, refusal, replacing, settled};
use crate::harness::{Cluster, eventually, opened};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_lost_disk_is_replaced_and_never_comes_back() {
    let mut cluster = Cluster::started(3).await;
    cluster.create_sku("before").await;
    cluster.stop(NodeId(2)).await;
    cluster.add(4);
    cluster.try_join(4, replacing(2)).await.expect("it is admitted");
    settled(&cluster, &[1, 3, 4], &[1, 3, 4]).await;
    all_agree(&cluster, "after").await;

    let refused = cluster.try_start(NodeId(2), false).await.err().expect("a removed node started");
    assert!(matches!(&refused, StartError::RefusedDisk(reason) if reason.contains("was removed")), "{refused}");
    cluster.dirs.insert(NodeId(2), tempfile::tempdir().expect("a directory"));
    let refused = cluster.try_join(2, VOTER).await.err().expect("an id was used again");
    assert!(refused.to_string().contains("take 5"), "{refused}");
    all_agree(&cluster, "still").await;
}

/// The new node has the lost node's address. The leader calls the lost node there, and the new node answers
/// instead. The replacement must still complete.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_lost_disk_is_replaced_on_the_same_machine() {
    let mut cluster = Cluster::started(3).await;
    cluster.stop(NodeId(2)).await;
    cluster.add_in_place_of(NodeId(2), 4);
    cluster.try_join(4, replacing(2)).await.expect("it is admitted");
    settled(&cluster, &[1, 3, 4], &[1, 3, 4]).await;
    all_agree(&cluster, "after").await;
}

/// The wiped node 3 waits for the other founders, which have been replaced. The current members know its address, and must refuse it when
/// they call it.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_wiped_founder_whose_fellow_founders_are_gone_is_refused_by_those_who_came() {
    let mut cluster = Cluster::started(3).await;
    for (founder, new) in [(1, 4), (2, 5)] {
        cluster.stop(NodeId(founder)).await;
        cluster.add(new);
        cluster.try_join(new, replacing(founder)).await.expect("it is admitted");
        let others: Vec<u64> = (founder + 1..=new).collect();
        settled(&cluster, &others, &others).await;
    }
    cluster.stop(NodeId(3)).await;
    cluster.dirs.insert(NodeId(3), tempfile::tempdir().expect("a directory"));
    let refused = cluster.try_start(NodeId(3), true).await.err().expect("a wiped disk founded a cluster");
    assert!(refused.refused() && refused.to_string().contains("another disk"), "{refused}");
    all_agree(&cluster, "after").await;
}

/// Node 3 has stored no member records, and the others know only its original address. They must still learn its new one.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_founder_that_moved_before_it_had_member_records_is_found_again() {
    let mut cluster = Cluster::started(3).await;
    cluster.stop(NodeId(3)).await;
    let path = cluster.dirs[&NodeId(3)].path().to_owned();
    drop(opened(&path).await);
    // The node writes the file some time after it has applied the records.
    drop(std::fs::remove_file(path.join("members")));
    cluster.add(4);
    cluster.try_join(4, LEARNER).await.expect("it is admitted");
    cluster.relocate(NodeId(3));
    let peer = cluster.members[&NodeId(3)].peer.clone();
    cluster.try_start(NodeId(3), false).await.expect("it is a member");
    is_known_at(&cluster, NodeId(3), &peer).await;
    all_agree(&cluster, "moved").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn two_lost_disks_among_five_are_replaced() {
    let mut cluster = Cluster::started(5).await;
    cluster.create_sku("before").await;
    for (lost, new) in [(2, 6), (3, 7)] {
        cluster.stop(NodeId(lost)).await;
        cluster.add(new);
    }
    for (lost, new) in [(2, 6), (3, 7)] {
        cluster.try_join(new, replacing(lost)).await.expect("it is admitted");
    }
    settled(&cluster, &[1, 4, 5, 6, 7], &[1, 4, 5, 6, 7]).await;
    all_agree(&cluster, "after").await;
}

/// Without a majority, the leader is stuck for long enough to look for a successor, and may choose its only running follower. The cluster
/// must recover all the same.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn two_of_four_voters_go_on_when_a_third_one_returns() {
    let mut cluster = four().await;
    let leader = cluster.leader().await;
    let others: Vec<NodeId> = cluster.running.keys().copied().filter(|node| *node != leader).collect();
    for node in &others[1..] {
        cluster.stop(*node).await;
    }
    let stuck = Some(10 * cluster.timing.election_max_ms);
    eventually("ten leases without a majority", || {
        let status = cluster.running[&leader].node.status();
        (status.last_quorum_ack_ms > stuck || status.leader != Some(leader)).then_some(())
    })
    .await;
    cluster.try_start(others[1], false).await.expect("it is a member");
    all_agree(&cluster, "after").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn history_that_is_lost_keeps_no_member_from_being_replaced() {
    let mut cluster = Cluster::new(1);
    cluster.snapshots = SnapshotPolicy { every_entries: 20, keep_entries: 1, ..SnapshotPolicy::default() };
    cluster.start_all(true).await;
    cluster.founded().await;
    for n in 0..50 {
        cluster.create_sku(&format!("early-{n}")).await;
    }
    cluster.stop(NodeId(1)).await;
    let path = cluster.dirs[&NodeId(1)].path().to_owned();
    drop(opened(&path).await);
    for file in std::fs::read_dir(path.join("orders")).expect("an order log") {
        let file = file.expect("a file").path();
        if file.is_dir() { std::fs::remove_dir_all(file) } else { std::fs::remove_file(file) }.expect("it is removed");
    }
    cluster.try_start(NodeId(1), false).await.expect("the state is in the snapshot");
    // The new member gets a later snapshot, and lacks more than what is lost.
    for n in 0..50 {
        cluster.create_sku(&format!("late-{n}")).await;
    }
    let lost = cluster.node(1).orders().missing();
    assert_eq!(lost.len(), 1, "nothing is lost");
    cluster.add(2);
    cluster.try_join(2, replacing(1)).await.expect("it is admitted");
    let old = cluster.running[&NodeId(1)].clone();
    assert!(refusal(&old).await.contains("was removed"));
    drop(old);
    cluster.stop(NodeId(1)).await;
    settled(&cluster, &[2], &[2]).await;
    assert_eq!(cluster.node(2).orders().missing(), lost);
}
