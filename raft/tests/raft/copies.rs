//! Tests with copies and images of a member's disk, which run beside the original or in its place.

use holdfast_inventory::NodeId;
use tempfile::TempDir;

use crate::harness::members::{VOTER, all_agree, refusal, settled};
use crate::harness::{self, Cluster, Running, refused};

/// Three voters that have all applied and synced an entry. Node 1 leads.
async fn production() -> Cluster {
    let mut cluster = Cluster::new(3);
    cluster.start_all(true).await;
    cluster.founded().await;
    cluster.node(1).transfer_leader(Some(NodeId(1))).await.unwrap();
    all_agree(&cluster, "first").await;
    let is_level = |running: &Running| running.node.status().members.values().all(|member| member.lag == Some(0));
    harness::eventually("the entry on all disks", || cluster.running.values().any(is_level).then_some(())).await;
    cluster
}

/// Copies the data directory of a node that is idle or stopped.
fn image(cluster: &Cluster, id: u64) -> TempDir {
    let image = tempfile::tempdir().unwrap();
    harness::copy_dir(cluster.dirs[&NodeId(id)].path(), image.path());
    image
}

/// Checks that no node has stopped, that each can restart, and that all still reach the same state.
async fn is_unharmed(cluster: &mut Cluster) {
    let has_stopped = |running: &Running| running.node.fatal().borrow().is_some();
    assert!(!cluster.running.values().any(has_stopped), "a sound node has stopped");
    for id in cluster.dirs.keys().copied().collect::<Vec<_>>() {
        if cluster.running.contains_key(&id) {
            cluster.stop(id).await;
        }
        assert!(cluster.try_start(id, false).await.is_ok(), "the real disk is refused");
    }
    all_agree(cluster, "last").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_copy_beside_its_original_is_refused_with_the_old_address_and_with_a_new_one() {
    let mut cluster = production().await;
    for has_new_address in [false, true] {
        let (mut config, address) = cluster.config_elsewhere(NodeId(3));
        if has_new_address {
            config.members.get_mut(&NodeId(3)).unwrap().peer = address;
        }
        let reason = refused(config, &image(&cluster, 3)).await;
        assert!(reason.contains("another start of this node"), "{reason}");
    }
    is_unharmed(&mut cluster).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_clone_that_nobody_can_dial_is_not_recorded_while_its_original_is_down() {
    let mut cluster = production().await;
    cluster.stop(NodeId(3)).await;
    let (dir, (config, _)) = (image(&cluster, 3), cluster.config_elsewhere(NodeId(3)));
    let clone = harness::start(config, dir.path()).await.unwrap();
    let is_turned_away = || clone.node.why_no_leader().matches("cannot reach this node").count() == 2;
    harness::eventually("both refusals of the clone", || is_turned_away().then_some(())).await;
    clone.node.shutdown().await;
    is_unharmed(&mut cluster).await;
}

/// A copy of a member must not be able to stop a real member by calling it outdated. The copy of node 1 runs in a test cluster, where it
/// sees a later start of node 2. Then it is given the address of the real node 2.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_copy_that_has_seen_a_later_start_stops_no_member() {
    let (mut cluster, mut test) = (production().await, Cluster::new(3));
    test.dirs = (1..=3).map(|id| (NodeId(id), image(&cluster, id))).collect();
    test.start_all(false).await;
    all_agree(&test, "in-the-test").await;
    for id in [1, 2, 3].map(NodeId) {
        test.stop(id).await;
    }
    test.members.insert(NodeId(2), cluster.members[&NodeId(2)].clone());
    let stray = test.try_start(NodeId(1), false).await.unwrap();
    let has_claimed = || stray.node.why_no_leader().contains("its data directory is an older copy");
    harness::eventually("the stray's claim", || has_claimed().then_some(())).await;
    all_agree(&cluster, "meanwhile").await;

    // While the real node 1 is down, node 2 cannot refute the copy's claim that it is outdated. It must raise an alarm, and not stop.
    cluster.stop(NodeId(1)).await;
    let is_doubt = |alarm: &String| alarm.contains("a caller that claims to be node 1");
    let has_noticed = || cluster.node(2).alarms().iter().any(is_doubt) || cluster.node(2).fatal().borrow().is_some();
    harness::eventually("the alarm of node 2", || has_noticed().then_some(())).await;
    test.stop(NodeId(1)).await;
    is_unharmed(&mut cluster).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_refused_image_leaves_the_way_open_for_the_real_disk() {
    let mut cluster = production().await;
    let image = image(&cluster, 3);
    // Without node 2 this entry needs node 3, so the leader knows that node 3 had it.
    cluster.stop(NodeId(2)).await;
    all_agree(&cluster, "second").await;
    cluster.stop(NodeId(3)).await;
    let reason = refused(cluster.config(NodeId(3), false), &image).await;
    assert!(reason.contains("as from an image"), "{reason}");
    assert!(cluster.try_start(NodeId(3), false).await.is_ok(), "the real disk is refused");
    all_agree(&cluster, "third").await;
    is_unharmed(&mut cluster).await;
}

/// Nodes 1 to 3 are started from images made before node 4 joined. They must stop when node 4 says that they are outdated, although they
/// have no address of node 4 at which to check that claim.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_member_that_joined_later_stops_a_majority_of_old_images() {
    let mut cluster = production().await;
    let images: Vec<_> = (1..=3).map(|id| (NodeId(id), image(&cluster, id))).collect();
    cluster.add(4);
    cluster.try_join(4, VOTER).await.unwrap();
    settled(&cluster, &[1, 2, 3, 4], &[1, 2, 3, 4]).await;
    is_unharmed(&mut cluster).await;
    for id in [1, 2, 3, 4].map(NodeId) {
        cluster.stop(id).await;
    }
    cluster.dirs.extend(images);
    cluster.start_all(false).await;
    all_agree(&cluster, "on-the-images").await;

    let (config, dir) = (cluster.config(NodeId(4), false), cluster.dirs[&NodeId(4)].path());
    let knows_better = harness::start(config, dir).await.unwrap();
    for running in cluster.running.values() {
        let reason = refusal(running).await;
        assert!(reason.starts_with("refused by node 4") && reason.contains("older copy"), "{reason}");
    }
    assert_eq!(*knows_better.node.fatal().borrow(), None);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_readmitted_disk_catches_up_with_what_its_copy_acknowledged_and_the_copy_is_refused() {
    let mut cluster = production().await;
    cluster.stop(NodeId(3)).await;
    let copy = image(&cluster, 3);
    let real = cluster.dirs.insert(NodeId(3), copy).unwrap();
    cluster.try_start(NodeId(3), false).await.unwrap();
    all_agree(&cluster, "with-the-copy").await;
    cluster.stop(NodeId(3)).await;
    assert!(refused(cluster.config(NodeId(3), false), &real).await.contains("older copy"));

    assert_eq!(holdfast_raft::readmit(&harness::opened(real.path()).await).unwrap(), NodeId(3));
    let copy = cluster.dirs.insert(NodeId(3), real).unwrap();
    cluster.try_start(NodeId(3), false).await.unwrap();
    all_agree(&cluster, "with-the-real-disk").await;

    cluster.stop(NodeId(3)).await;
    assert!(refused(cluster.config(NodeId(3), false), &copy).await.contains("older copy"));
    is_unharmed(&mut cluster).await;
}

/// Node 3 knows only the leader's old address, so it cannot call the leader back to verify it. It must follow that leader anyway.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_that_was_away_follows_a_leader_that_has_moved() {
    let mut cluster = production().await;
    cluster.stop(NodeId(3)).await;
    let stale = cluster.config(NodeId(3), false);
    cluster.stop(NodeId(1)).await;
    cluster.relocate(NodeId(1));
    cluster.stop(NodeId(2)).await;
    for id in [1, 2].map(NodeId) {
        cluster.try_start(id, false).await.unwrap();
    }
    harness::members::is_known_at(&cluster, NodeId(1), &cluster.members[&NodeId(1)].peer).await;
    cluster.node(1).transfer_leader(Some(NodeId(1))).await.unwrap();
    let back = harness::start(stale, cluster.dirs[&NodeId(3)].path()).await.unwrap();
    cluster.running.insert(NodeId(3), back);
    all_agree(&cluster, "back").await;
}

#[cfg(feature = "planted-bugs")]
#[test]
#[ignore = "plants a bug in the whole process, and runs alone"]
fn planted_bugs_of_the_vetting_are_caught() {
    use holdfast_inventory::planted::not_caught;
    use holdfast_raft::planted::{Planted, plant};
    let bugs = [
        (Planted::AdmitAnyCaller, a_clone_that_nobody_can_dial_is_not_recorded_while_its_original_is_down as fn(), "refusals of the clone"),
        (Planted::ObeyAnyCaller, a_copy_that_has_seen_a_later_start_stops_no_member, "a sound node has stopped"),
        (Planted::RecordBeforeAsking, a_refused_image_leaves_the_way_open_for_the_real_disk, "the real disk is refused"),
    ];
    assert_eq!(not_caught(plant, &bugs), []);
}
