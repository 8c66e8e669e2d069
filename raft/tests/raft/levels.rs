//! The leader raises the level by itself, unless a member holds the upgrade back or is silent.

use std::time::Duration;

use holdfast_inventory::{Level, NodeId};
use holdfast_raft::MemberError;
use holdfast_raft::limits::OFFERS_EVERY_MS;

use crate::harness::members::settled;
use crate::harness::{Cluster, eventually};

fn levels(cluster: &Cluster) -> Vec<Level> {
    cluster.running.values().map(|running| running.node.inventory().read().expect("no holder panicked").level()).collect()
}

/// Gives the leader several rounds in which it could raise the level.
async fn stays_at_the_previous_level(cluster: &Cluster, sku: &str) {
    cluster.leader().await;
    tokio::time::sleep(Duration::from_millis(3 * OFFERS_EVERY_MS)).await;
    cluster.everyone_has(cluster.create_sku(sku).await).await;
    assert!(levels(cluster).iter().all(|level| *level == Level::PREVIOUS), "{sku}: {:?}", levels(cluster));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_cluster_has_the_newest_level_before_anything_else() {
    let mut cluster = Cluster::new(3);
    cluster.start_all(true).await;
    cluster.everyone_has(cluster.create_sku("first").await).await;
    assert_eq!(levels(&cluster), [Level::NEWEST; 3]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_member_holds_the_upgrade_whether_it_leads_follows_or_is_down() {
    let (mut cluster, holder) = (Cluster::new(3), NodeId(3));
    cluster.holding = vec![holder];
    cluster.start_all(true).await;
    cluster.founded().await;
    for (leader, sku) in [(holder, "leads"), (NodeId(1), "follows")] {
        assert_eq!(cluster.node(1).transfer_leader(Some(leader)).await, Ok(leader));
        stays_at_the_previous_level(&cluster, sku).await;
    }
    cluster.stop(holder).await;
    stays_at_the_previous_level(&cluster, "down").await;

    cluster.holding.clear();
    cluster.try_start(holder, false).await.unwrap();
    eventually("the newest level", || (levels(&cluster) == [Level::NEWEST; 3]).then_some(())).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_member_that_holds_a_finished_upgrade_is_a_member_like_any_other() {
    let (mut cluster, late) = (Cluster::started(3).await, NodeId(3));
    cluster.stop(late).await;
    cluster.holding = vec![late];
    cluster.try_start(late, false).await.unwrap();
    cluster.everyone_has(cluster.create_sku("after").await).await;
    assert_eq!(levels(&cluster), [Level::NEWEST; 3]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_last_member_that_holds_the_upgrade_is_not_removed_whether_it_leads_or_follows() {
    let (mut cluster, holder) = (Cluster::new(3), NodeId(3));
    cluster.holding = vec![NodeId(2), holder];
    cluster.start_all(true).await;
    cluster.founded().await;
    assert_eq!(cluster.node(1).transfer_leader(Some(holder)).await, Ok(holder));
    cluster.node(1).remove_member(NodeId(2), true, None).await.unwrap();
    settled(&cluster, &[1, 3], &[1, 3]).await;
    for leader in [holder, NodeId(1)] {
        assert_eq!(cluster.node(1).transfer_leader(Some(leader)).await, Ok(leader));
        assert_eq!(cluster.node(1).remove_member(holder, true, None).await, Err(MemberError::LastHolder { node: holder }));
    }
    assert!(levels(&cluster).iter().all(|level| *level == Level::PREVIOUS));
}
