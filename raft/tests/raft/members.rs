//! Members join, get and lose votes, are replaced and removed, while nodes stop and start.

use std::time::Duration;

use holdfast_inventory::{MemberRecords, MemberRefusal, NodeId, RecordChange, Standing, Who};
use holdfast_raft::{MemberError, SnapshotPolicy};

use crate::harness::members::{LEARNER, VOTER, all_agree, four, is_known_at, refusal, replacing, set, settled};
use crate::harness::{Cluster, DEADLINE, Running};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_joins_and_is_promoted_and_demoted_and_everyone_restarts_after_each_change() {
    let mut cluster = Cluster::started(3).await;
    cluster.add(4);
    cluster.try_join(4, LEARNER).await.expect("it is admitted");
    settled(&cluster, &[1, 2, 3, 4], &[1, 2, 3]).await;
    restart_all(&mut cluster, "joined").await;

    // Ask the new node 4 to promote itself. It does not lead, so it must forward the request.
    set(&cluster, 4, 4, RecordChange::Vote(true)).await;
    settled(&cluster, &[1, 2, 3, 4], &[1, 2, 3, 4]).await;
    restart_all(&mut cluster, "promoted").await;

    set(&cluster, 2, 1, RecordChange::Vote(false)).await;
    settled(&cluster, &[1, 2, 3, 4], &[2, 3, 4]).await;
    restart_all(&mut cluster, "demoted").await;

    set(&cluster, 2, 1, RecordChange::Weight(7)).await;
    let weight = cluster
        .node(4)
        .member_records()
        .await
        .records
        .iter()
        .find(|status| status.record.node == NodeId(1))
        .map(|status| status.record.weight);
    assert_eq!(weight, Some(7));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn history_names_the_operator_of_a_change() {
    let cluster = Cluster::started(3).await;
    let leader = cluster.leader().await;
    for asked in 1..=3 {
        let who = Some(Who::new(&format!("anna.{asked}")));
        let change = cluster.node(asked).set_member(NodeId(asked), RecordChange::Weight(7), false, who).await;
        assert!(change.is_ok_and(|done| done.changed));
    }
    cluster.node(1).set_member(NodeId(1), RecordChange::Weight(8), false, None).await.expect("the change is taken");
    let audit_entries = cluster.node(leader.0).orders().audit_entries(None, 9, &[]).expect("a healthy disk").expect("no page is missing");
    let told: Vec<String> =
        audit_entries.iter().map(|stored| format!("{}: {}", stored.audit_entry.who, stored.audit_entry.action)).collect();
    assert_eq!(told, ["anna.3: member weight 3: 7", "anna.2: member weight 2: 7", "anna.1: member weight 1: 7"]);
}

async fn restart_all(cluster: &mut Cluster, name: &str) {
    let nodes: Vec<NodeId> = cluster.running.keys().copied().collect();
    for node in nodes {
        cluster.stop(node).await;
        cluster.try_start(node, false).await.expect("it is a member");
        all_agree(cluster, &format!("{name}-{node}")).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_removed_leader_hands_over_and_stops() {
    let mut cluster = Cluster::started(3).await;
    cluster.add(4);
    cluster.try_join(4, VOTER).await.expect("it is admitted");
    settled(&cluster, &[1, 2, 3, 4], &[1, 2, 3, 4]).await;
    let leader = cluster.leader().await;
    let removed = cluster.running[&leader].clone();
    removed.node.remove_member(leader, false, None).await.expect("three voters stay");
    assert!(refusal(&removed).await.contains("was removed"));
    cluster.stop(leader).await;
    let rest: Vec<u64> = (1..=4).filter(|node| *node != leader.0).collect();
    settled(&cluster, &rest, &rest).await;
    all_agree(&cluster, "after").await;

    let next = NodeId(rest[0]);
    let spare = cluster.node(rest[1]).remove_member(next, false, None).await;
    assert_eq!(spare, Err(MemberError::NoSpare { node: next }));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_leadership_goes_to_the_voter_that_is_named() {
    let cluster = Cluster::started(3).await;
    let leader = cluster.leader().await;
    let next = NodeId(leader.0 % 3 + 1);
    assert_eq!(cluster.node(next.0).transfer_leader(Some(next)).await, Ok(next));
    assert_eq!(cluster.leader().await, next);
    let other = cluster.node(1).transfer_leader(None).await.expect("two others can lead");
    assert_ne!(other, next);
    assert_eq!(
        cluster.node(1).transfer_leader(Some(NodeId(9))).await,
        Err(MemberError::Refused(MemberRefusal::Unknown { node: NodeId(9) }))
    );
    all_agree(&cluster, "after").await;
}

/// Node 4 joins and becomes the leader while node 3 is down. Node 3 knows it neither from its log nor from its configuration file.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_member_that_was_away_follows_a_leader_that_it_has_never_heard_of() {
    let mut cluster = Cluster::started(3).await;
    set(&cluster, 1, 1, RecordChange::Weight(2)).await;
    all_agree(&cluster, "before").await;
    cluster.stop(NodeId(3)).await;
    cluster.add(4);
    cluster.try_join(4, VOTER).await.expect("it is admitted");
    settled(&cluster, &[1, 2, 3, 4], &[1, 2, 3, 4]).await;
    assert_eq!(cluster.node(1).transfer_leader(Some(NodeId(4))).await, Ok(NodeId(4)));
    cluster.stop(NodeId(1)).await;
    // Only two of the four voters run now, which is no majority. So the next commit needs node 3.
    cluster.try_start(NodeId(3), false).await.expect("it is a member");
    all_agree(&cluster, "after").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_last_member_that_sells_is_neither_drained_nor_removed() {
    let cluster = Cluster::started(3).await;
    cluster.leader().await;
    for node in [1, 2] {
        set(&cluster, 3, node, RecordChange::Drained(true)).await;
    }
    let last = Err(MemberError::LastSeller { node: NodeId(3) });
    assert_eq!(cluster.node(1).set_member(NodeId(3), RecordChange::Drained(true), false, None).await, last);
    assert_eq!(cluster.node(1).remove_member(NodeId(3), true, None).await, last);
    set(&cluster, 3, 1, RecordChange::Drained(false)).await;
    set(&cluster, 1, 3, RecordChange::Drained(true)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn what_could_stop_the_cluster_is_refused_with_a_way_out() {
    let mut cluster = Cluster::started(3).await;
    assert_eq!(
        cluster.node(1).remove_member(NodeId(9), false, None).await,
        Err(MemberError::Refused(MemberRefusal::Unknown { node: NodeId(9) }))
    );
    cluster.leader().await;
    let silent = NodeId(cluster.leader().await.0 % 3 + 1);
    cluster.stop(silent).await;
    let asked = cluster.running.keys().next().expect("two run").0;
    set(&cluster, asked, asked, RecordChange::Weight(2)).await;

    let leader = cluster.leader().await;
    let other = cluster.running.keys().copied().find(|node| *node != leader).expect("two run");
    tokio::time::sleep(Duration::from_secs(1)).await;
    let blocked = cluster.node(leader.0).remove_member(other, true, None).await.expect_err("no majority would be left");
    assert!(blocked.to_string().contains(&format!("without it a majority needs node {silent}")), "{blocked}");
    cluster.node(leader.0).remove_member(silent, true, None).await.expect("a dead member can go");
    settled(&cluster, &[leader.0.min(other.0), leader.0.max(other.0)], &[leader.0, other.0]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_member_that_moved_is_found_again() {
    let mut cluster = Cluster::started(3).await;
    cluster.add(4);
    cluster.try_join(4, VOTER).await.expect("it is admitted");
    settled(&cluster, &[1, 2, 3, 4], &[1, 2, 3, 4]).await;
    cluster.stop(NodeId(4)).await;
    // Change the leader while node 4 is down. The new leader then dials node 4's old address, and node 4 contacts the old leader.
    let old = cluster.leader().await;
    assert_ne!(cluster.node(1).transfer_leader(None).await.expect("another can lead"), old);
    cluster.relocate(NodeId(4));
    let peer = cluster.joined[&NodeId(4)].peer.clone();
    cluster.try_start(NodeId(4), false).await.expect("it is a member");
    all_agree(&cluster, "moved").await;
    is_known_at(&cluster, NodeId(4), &peer).await;
}

/// Whether the leader has reached or passed the stage of a membership change at which the test stops it. A later stage counts too, because
/// some stages last only for a moment.
type Point = fn(&Running) -> bool;

fn records<T>(running: &Running, read: impl FnOnce(&MemberRecords) -> T) -> T {
    read(running.node.inventory().read().expect("no holder panicked").member_records())
}

fn is_leaving(running: &Running) -> bool {
    records(running, |records| matches!(records.standing(NodeId(3)), Some(Standing::Leaving | Standing::Gone)))
}

fn loses_vote(running: &Running) -> bool {
    records(running, |records| records.membership().is_joint() || !records.membership().votes(NodeId(3)))
}

fn has_lost_vote(running: &Running) -> bool {
    records(running, |records| !records.membership().is_joint() && !records.membership().votes(NodeId(3)))
}

/// Stops the leader once it has reached `point`.
async fn stop_at(leader: Running, point: Point) {
    let reached = async {
        while !point(&leader) {
            tokio::task::yield_now().await;
        }
    };
    tokio::time::timeout(2 * DEADLINE, reached).await.expect("the change begins");
    leader.node.shutdown().await;
}

/// Stops the leader at each stage of replacing node 3 by node 5. The next leader must complete the replacement.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replacement_completes_although_the_leader_dies_at_any_point() {
    let points: [(&str, Point); 4] = [
        ("the node is admitted", |leader| records(leader, |records| records.get(NodeId(5)).is_some())),
        ("it receives the log", |leader| leader.node.status().members.contains_key(&NodeId(5))),
        ("both sets of voters decide", loses_vote),
        ("the old one leaves", is_leaving),
    ];
    for (name, point) in points {
        let mut cluster = four().await;
        let leader = cluster.leader().await;
        cluster.add(5);
        let stopped = stop_at(cluster.running[&leader].clone(), point);
        let (joined, ()) = tokio::join!(cluster.try_join(5, replacing(3)), stopped);
        joined.unwrap_or_else(|error| panic!("{name}: {error}"));
        cluster.running.remove(&leader);
        cluster.try_start(leader, false).await.expect("it is a member");
        settled(&cluster, &[1, 2, 4, 5], &[1, 2, 4, 5]).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_removal_and_a_demotion_complete_although_the_leader_dies_at_any_point() {
    let points: [(bool, Point); 4] = [(true, is_leaving), (true, loses_vote), (true, has_lost_vote), (false, loses_vote)];
    for (removes, point) in points {
        let mut cluster = four().await;
        let leader = cluster.leader().await;
        let stopped = stop_at(cluster.running[&leader].clone(), point);
        let asked = cluster.running.keys().copied().find(|node| *node != leader && *node != NodeId(3)).expect("two others");
        let asked = cluster.running[&asked].node.clone();
        let change = async {
            if removes {
                asked.remove_member(NodeId(3), false, None).await
            } else {
                asked.set_member(NodeId(3), RecordChange::Vote(false), false, None).await
            }
        };
        // The answer may be lost when the leader stops, but the requested change must not be.
        drop(tokio::join!(change, stopped));
        cluster.running.remove(&leader);
        cluster.try_start(leader, false).await.expect("it is a member");
        if removes {
            let removed = cluster.running[&NodeId(3)].clone();
            assert!(refusal(&removed).await.contains("was removed"));
            drop(removed);
            cluster.stop(NodeId(3)).await;
        }
        settled(&cluster, if removes { &[1, 2, 4] } else { &[1, 2, 3, 4] }, &[1, 2, 4]).await;
    }
}

/// Afterwards no founder is left, and every snapshot and every log names only members that came later.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cluster_whose_founders_are_all_replaced_starts_from_its_snapshots() {
    let mut cluster = Cluster::new(3);
    cluster.snapshots = SnapshotPolicy { every_entries: 20, keep_entries: 1, ..SnapshotPolicy::default() };
    cluster.start_all(true).await;
    cluster.founded().await;
    for n in 0..30 {
        cluster.create_sku(&format!("early-{n}")).await;
    }
    for (old, new) in [(1, 4), (2, 5), (3, 6)] {
        cluster.add(new);
        let joined = cluster.try_join(new, replacing(old)).await.expect("it is admitted");
        let stopped = cluster.running[&NodeId(old)].clone();
        assert!(refusal(&stopped).await.contains("was removed"));
        drop(stopped);
        cluster.stop(NodeId(old)).await;
        for n in 0..30 {
            cluster.create_sku(&format!("of-{new}-{n}")).await;
        }
        assert!(joined.observed.installed.load(std::sync::atomic::Ordering::SeqCst) <= 2, "one snapshot must be enough");
    }
    settled(&cluster, &[4, 5, 6], &[4, 5, 6]).await;
    for node in [4, 5, 6].map(NodeId) {
        cluster.stop(node).await;
    }
    for node in [4, 5, 6].map(NodeId) {
        cluster.try_start(node, false).await.expect("it knows its cluster");
    }
    all_agree(&cluster, "after").await;
    assert_eq!(cluster.node(5).inventory().read().expect("no holder panicked").skus().count(), 121);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_single_node_grows_and_is_itself_replaced() {
    let mut cluster = Cluster::started(1).await;
    cluster.create_sku("before").await;
    cluster.add(2);
    cluster.try_join(2, replacing(1)).await.expect("it is admitted");
    let first = cluster.running[&NodeId(1)].clone();
    assert!(refusal(&first).await.contains("was removed"));
    drop(first);
    cluster.stop(NodeId(1)).await;
    settled(&cluster, &[2], &[2]).await;
    all_agree(&cluster, "after").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn joining_needs_a_secret_and_a_cluster_of_the_same_name() {
    let mut cluster = Cluster::started(1).await;
    cluster.add(2);
    let secret = std::mem::take(&mut cluster.secret);
    let refused = cluster.try_join(2, LEARNER).await.err().expect("it joined without a secret");
    assert!(refused.refused() && refused.to_string().contains("cluster.secret"), "{refused}");
    cluster.secret = secret;
    cluster.try_join(2, LEARNER).await.expect("it is admitted");
}
