//! Entries reach every node, also after it was away.

use std::fs::File;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use holdfast_inventory::{LogIndex, NodeId};
use holdfast_raft::{CallError, ProposeError, RaftRole, Timing};
use holdfast_storage::{DataSync, Disk, Syncer};
use tokio::sync::oneshot;
use tokio::time::timeout;

use crate::harness::held_disk::{HeldDisk, Hold, LOG_WRITER};
use crate::harness::{CALM, Cluster, DEADLINE, Running, eventually, rebound, sku};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn three_nodes_elect_one_leader_and_apply_the_same() {
    let cluster = Cluster::started(3).await;
    let index = cluster.create_sku("ticket").await;
    cluster.everyone_has(index).await;
    let digests: Vec<_> = cluster.running.values().map(|running| running.node.inventory().read().unwrap().digest()).collect();
    assert!(digests.windows(2).all(|pair| pair[0] == pair[1]), "{digests:?}");
    for running in cluster.running.values() {
        assert!(running.node.inventory().read().unwrap().sku_id("ticket").is_some());
        let observed = running.observed.applied.lock().unwrap().clone();
        let expected: Vec<_> = (1..=observed.len() as u64).map(LogIndex).collect();
        assert_eq!(observed, expected, "every entry once, in order");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_follower_learns_of_a_commit_before_the_next_heartbeat() {
    let mut cluster = Cluster::new(3);
    cluster.timing = Timing { heartbeat_ms: 3_000, election_min_ms: 7_000, election_max_ms: 8_000 };
    cluster.start_all(true).await;
    cluster.founded().await;
    let index = cluster.create_sku("first").await;
    cluster.everyone_has(index).await;
    let index = cluster.create_sku("ticket").await;
    for running in cluster.running.values() {
        assert!(running.node.await_applied(index, Duration::from_secs(1)).await);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_the_leader_proposes_and_gives_read_indices() {
    let cluster = Cluster::started(3).await;
    let leader = cluster.leader().await;
    let index = cluster.create_sku("ticket").await;
    assert!(cluster.running[&leader].node.read_index().await.unwrap() >= index);
    for (id, running) in cluster.running.iter().filter(|(id, _)| **id != leader) {
        let refused = ProposeError::NotLeader { leader: Some(leader) };
        assert_eq!(running.node.propose(sku("other")).await.unwrap_err(), refused, "node {id}");
        assert_eq!(running.node.propose_unwatched(sku("other"), drop).await.unwrap_err(), refused);
        assert_eq!(running.node.read_index().await.unwrap_err(), refused);
    }
    let status = cluster.running[&leader].node.status();
    assert_eq!((status.state, status.leader, status.members.len()), (RaftRole::Leader, Some(leader), 3));
    assert!(status.committed >= index && status.applied >= index && status.last_quorum_ack_ms.is_some());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_without_a_quorum_refuses_to_queue_a_proposal() {
    let mut cluster = Cluster::started(3).await;
    let leader = cluster.leader().await;
    let others: Vec<_> = cluster.members.keys().copied().filter(|id| *id != leader).collect();
    for other in &others {
        cluster.stop(*other).await;
    }
    let node = cluster.running[&leader].node.clone();
    let two_leases = 2 * CALM.election_max_ms;
    eventually("the end of the lease", || node.status().last_quorum_ack_ms.filter(|since| *since > two_leases)).await;
    let why = node.why_no_leader();
    assert!(why.contains("reaches 1 of 3 voters") && others.iter().all(|other| why.contains(&format!("node {other}: "))), "{why}");
    assert_eq!(node.propose_unwatched(sku("dropped"), drop).await.unwrap_err(), ProposeError::NotLeader { leader: None });
    cluster.try_start(others[0], false).await.unwrap();
    let index = cluster.create_sku("ticket").await;
    cluster.everyone_has(index).await;
    assert!(node.inventory().read().unwrap().sku_id("dropped").is_none());
}

/// A disk on which each sync of the Raft log takes longer than the leader's default lease.
struct SlowDisk;

impl Syncer for SlowDisk {
    fn sync(&self, file: &File) -> io::Result<()> {
        if std::thread::current().name() == Some(LOG_WRITER) {
            std::thread::sleep(Duration::from_millis(350));
        }
        DataSync.sync(file)
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn slow_disks_elect_a_leader_and_the_next_one_with_the_default_timeouts() {
    let mut cluster = Cluster::new(3);
    (cluster.timing, cluster.disk) = (Timing::default(), Disk { syncer: Arc::new(SlowDisk), ..Disk::default() });
    cluster.start_all(true).await;
    cluster.founded().await;
    cluster.stop(cluster.leader().await).await;
    let index = cluster.create_sku("ticket").await;
    cluster.everyone_has(index).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn followers_answer_heartbeats_during_a_sync_until_their_disks_count_as_stalled() {
    let (mut cluster, disk) = (Cluster::new(3), HeldDisk::under(LOG_WRITER));
    cluster.disk = disk.as_disk();
    cluster.start_all(true).await;
    cluster.founded().await;
    let index = cluster.create_sku("ticket").await;
    let node = &cluster.running[&cluster.leader().await].node;
    eventually("synced logs", || node.status().members.values().all(|member| member.matched == Some(index)).then_some(())).await;

    let _hold = Hold::of(&disk);
    node.propose_unwatched(sku("waits"), drop).await.unwrap();
    let has_entry = |running: &Running| running.node.status().last_log > index;
    eventually("the entry everywhere", || cluster.running.values().all(has_entry).then_some(())).await;
    assert_eq!(node.read_index().await, Ok(index), "a majority confirms the leader, and the entry is not committed");

    eventually("silence", || node.status().last_quorum_ack_ms.filter(|since| *since > CALM.election_max_ms)).await;
    assert!(node.why_no_leader().contains("disk has completed no write"), "{}", node.why_no_leader());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_peer_that_is_down_is_not_dialled_without_pause() {
    let mut cluster = Cluster::started(3).await;
    let leader = cluster.leader().await;
    let down = cluster.members.keys().copied().find(|id| *id != leader).unwrap();
    cluster.stop(down).await;
    let closing = rebound(&cluster.members[&down].peer);
    closing.set_nonblocking(true).unwrap();
    let closing = tokio::net::TcpListener::from_std(closing).unwrap();
    let mut dials = 0;
    let counting = async {
        loop {
            drop(closing.accept().await.unwrap());
            dials += 1;
        }
    };
    cluster.create_sku("ticket").await;
    assert!(timeout(Duration::from_secs(1), counting).await.is_err());
    assert!((1..100).contains(&dials), "{dials} dials in a second");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_unwatched_proposal_is_applied() {
    let cluster = Cluster::started(1).await;
    cluster.leader().await;
    let (dropped, report) = oneshot::channel();
    cluster.node(1).propose_unwatched(sku("ticket"), move |command| dropped.send(command).unwrap()).await.unwrap();
    eventually("the SKU", || cluster.node(1).inventory().read().unwrap().sku_id("ticket")).await;
    assert!(timeout(DEADLINE, report).await.unwrap().is_err(), "it was reported as dropped");
}

/// On one thread, as on a small machine: the proposal is queued while the leader has a quorum, and consensus takes it up only after the
/// lease has ended.
#[tokio::test]
async fn a_queued_proposal_that_is_dropped_is_reported() {
    let cluster = Cluster::started(3).await;
    let leader = cluster.leader().await;
    let node = &cluster.running[&leader].node;
    let (dropped, report) = oneshot::channel();
    // On a busy machine the lease may end before the next line; the proposal would then be refused instead of queued.
    eventually("a quorum", || node.status().last_quorum_ack_ms.filter(|since| *since < CALM.heartbeat_ms)).await;
    node.propose_unwatched(sku("dropped"), move |command| dropped.send(command).unwrap()).await.unwrap();
    // Blocks the only thread until the lease has ended.
    std::thread::sleep(Duration::from_millis(CALM.election_max_ms));
    assert_eq!(timeout(DEADLINE, report).await.unwrap().unwrap(), sku("dropped"));
    let index = cluster.create_sku("ticket").await;
    cluster.everyone_has(index).await;
    assert!(node.inventory().read().unwrap().sku_id("dropped").is_none());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_entry_that_cannot_be_decoded_stops_all_nodes_at_the_same_index() {
    let cluster = Cluster::started(3).await;
    let before = cluster.create_sku("ticket").await;
    cluster.everyone_has(before).await;
    let leader = cluster.leader().await;
    let proposed = cluster.running[&leader].node.propose(bytes::Bytes::from_static(b"rubbish")).await;
    assert!(matches!(proposed, Err(ProposeError::Stopped | ProposeError::Unknown)), "{proposed:?}");
    // The leader may stop before it announces the commit. The other two then elect a leader that commits the entry again and stops. The
    // last node alone never learns of the commit, and serves nothing.
    eventually("a majority that has stopped", || {
        let stopped = cluster.running.values().filter(|running| running.node.fatal().borrow().is_some()).count();
        (stopped >= 2).then_some(())
    })
    .await;
    for (id, running) in &cluster.running {
        assert_eq!(running.node.inventory().read().unwrap().last_index(), before, "node {id} applied the entry");
    }
    let digests: Vec<_> = cluster.running.values().map(|running| running.node.inventory().read().unwrap().digest()).collect();
    assert!(digests.windows(2).all(|pair| pair[0] == pair[1]), "{digests:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_alone_gives_no_read_index() {
    let mut cluster = Cluster::started(3).await;
    let leader = cluster.leader().await;
    for id in [1, 2, 3].map(NodeId).into_iter().filter(|id| *id != leader) {
        cluster.stop(id).await;
    }
    let node = &cluster.running[&leader].node;
    let refused = async {
        while node.read_index().await.is_ok() {
            tokio::task::yield_now().await;
        }
    };
    timeout(DEADLINE, refused).await.expect("it still gives read indices");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restarted_node_gets_the_entries_that_it_missed() {
    let mut cluster = Cluster::started(3).await;
    cluster.create_sku("before").await;
    cluster.stop(NodeId(3)).await;
    let index = cluster.create_sku("meanwhile").await;
    cluster.try_start(NodeId(3), false).await.unwrap();
    cluster.everyone_has(index).await;
    assert!(cluster.node(3).inventory().read().unwrap().sku_id("meanwhile").is_some());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_that_stops_is_replaced() {
    let mut cluster = Cluster::started(3).await;
    let old = cluster.leader().await;
    cluster.stop(old).await;
    let index = cluster.create_sku("after").await;
    assert_ne!(cluster.leader().await, old);
    cluster.try_start(old, false).await.unwrap();
    cluster.everyone_has(index).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_stopped_cluster_restarts_with_all_entries() {
    let mut cluster = Cluster::started(3).await;
    let index = cluster.create_sku("ticket").await;
    for id in [1, 2, 3].map(NodeId) {
        cluster.stop(id).await;
    }
    cluster.start_all(false).await;
    let later = cluster.create_sku("later").await;
    assert!(later > index);
    cluster.everyone_has(later).await;
    assert!(cluster.running.values().all(|running| running.node.inventory().read().unwrap().sku_id("ticket").is_some()));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn calls_finish_in_any_order_and_time_out() {
    let mut cluster = Cluster::started(2).await;
    let node = cluster.node(1).clone();
    let stuck = tokio::spawn({
        let node = node.clone();
        async move { node.call(NodeId(2), "sleep".into(), Duration::from_millis(500)).await }
    });
    for own_or_other in [NodeId(1), NodeId(2)] {
        assert_eq!(node.call(own_or_other, "abc".into(), DEADLINE).await.unwrap(), "cba");
    }
    assert_eq!(stuck.await.unwrap().unwrap_err(), CallError::Timeout);
    cluster.stop(NodeId(2)).await;
    let gone = node.call(NodeId(2), "abc".into(), DEADLINE).await.unwrap_err();
    assert!(matches!(gone, CallError::Broken | CallError::Unreachable), "{gone}");
}
