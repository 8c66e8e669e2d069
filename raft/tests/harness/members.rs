//! Changes of members, and waiting for them.

use std::collections::BTreeSet;
use std::time::Duration;

use holdfast_inventory::{Addresses, NodeId, RecordChange, Standing};
use holdfast_raft::{Fatal, Join, RecordList};

use super::{Cluster, DEADLINE, Running, eventually};

pub const LEARNER: Join = Join { vote: false, replaces: None };
pub const VOTER: Join = Join { vote: true, replaces: None };

pub fn replacing(node: u64) -> Join {
    Join { vote: false, replaces: Some(NodeId(node)) }
}

pub fn ids(nodes: &[u64]) -> BTreeSet<NodeId> {
    nodes.iter().copied().map(NodeId).collect()
}

pub fn members(list: &RecordList) -> BTreeSet<NodeId> {
    list.records.iter().filter(|status| status.standing == Standing::Member).map(|status| status.record.node).collect()
}

pub fn voters(list: &RecordList) -> BTreeSet<NodeId> {
    list.records.iter().filter(|status| status.votes).map(|status| status.record.node).collect()
}

/// Waits until no change is pending and these are the members and the voters.
pub async fn settled(cluster: &Cluster, wanted: &[u64], voting: &[u64]) -> RecordList {
    let until = tokio::time::Instant::now() + 2 * DEADLINE;
    loop {
        let asked = cluster.running.values().next().expect("a running node");
        let list = asked.node.member_records().await;
        if list.leader.is_some() && list.pending.is_empty() && members(&list) == ids(wanted) && voters(&list) == ids(voting) {
            return list;
        }
        assert!(tokio::time::Instant::now() < until, "not {wanted:?} with the voters {voting:?}: {list:#?}");
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}

/// Asks node `by` to change the member record of `node`. The call retries until a leader accepts the change.
pub async fn set(cluster: &Cluster, by: u64, node: u64, change: RecordChange) {
    cluster.node(by).set_member(NodeId(node), change, false, None).await.expect("the change is taken");
}

pub async fn all_agree(cluster: &Cluster, name: &str) {
    let index = cluster.create_sku(name).await;
    cluster.everyone_has(index).await;
    eventually("equal states on all nodes", || {
        let states = cluster.running.values().map(|running| running.node.inventory().read().expect("no holder panicked"));
        let digests: Vec<_> = states.map(|state| (state.last_index(), state.digest())).collect();
        digests.windows(2).all(|pair| pair[0] == pair[1]).then_some(())
    })
    .await;
}

pub async fn refusal(running: &Running) -> String {
    let mut fatal = running.node.fatal();
    let reason =
        tokio::time::timeout(DEADLINE, fatal.wait_for(Option::is_some)).await.expect("it was not refused").expect("it runs").clone();
    match reason {
        Some(Fatal::Refused(reason)) => reason,
        other => panic!("{other:?}"),
    }
}

pub async fn is_known_at(cluster: &Cluster, node: NodeId, peer: &str) {
    eventually("its new address in the state", || {
        let state = cluster.node(1).inventory().read().expect("no holder panicked");
        let addresses: Option<Addresses> = state.member_records().get(node).and_then(|record| record.addresses.clone());
        addresses.is_some_and(|addresses| *addresses.peer == *peer).then_some(())
    })
    .await;
}

/// A cluster of four voters in which node 3 does not lead. So a test can change node 3's membership and stop the leader.
pub async fn four() -> Cluster {
    let mut cluster = Cluster::started(3).await;
    cluster.add(4);
    cluster.try_join(4, VOTER).await.expect("it is admitted");
    settled(&cluster, &[1, 2, 3, 4], &[1, 2, 3, 4]).await;
    if cluster.leader().await == NodeId(3) {
        cluster.node(3).transfer_leader(None).await.expect("others can lead");
    }
    cluster
}
