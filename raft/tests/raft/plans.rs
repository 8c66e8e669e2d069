//! Tests that seating plans of the maximum size fit into a call to the leader, a log entry, snapshots and backups.

use holdfast_inventory::*;
use holdfast_raft::backup::{Backup, BackupChunks};
use holdfast_raft::{History, SnapshotPolicy, replay};
use holdfast_storage::ClusterId;

use crate::harness::{Cluster, DEADLINE, eventually, opened};

/// The number of seating plans. Together they are larger than one part of a backup file.
const PLANS: usize = 5;

/// A seating plan whose encoding is close to the maximum size. `number` makes it differ from the others.
fn largest(number: usize) -> Plan {
    let seats: Vec<Box<str>> = (0..MAX_ROW_SEATS).map(|seat| format!("{seat:063}").into()).collect();
    let row = |row: usize| Row { name: format!("{number}-{row}").into(), seats: seats.clone(), at: Vec::new() };
    Plan::new((0..250).map(row).collect::<Vec<_>>()).unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn the_largest_plans_reach_every_member_and_a_backup() {
    let mut cluster = Cluster::new(3);
    cluster.snapshots = SnapshotPolicy { every_entries: 4, keep_entries: 0, ..SnapshotPolicy::default() };
    cluster.start_all(true).await;
    cluster.founded().await;
    let leader = cluster.leader().await;
    let [follower, absent] = [1, 2].map(|step| NodeId((leader.0 + step - 1) % 3 + 1));
    cluster.stop(absent).await;
    let plans: Vec<Plan> = (0..PLANS).map(largest).collect();
    for plan in &plans {
        let command = codec::encode(&plan.command());
        assert!(command.len() > 1_000_000, "{} bytes", command.len());
        let answer = cluster.node(follower.0).call(leader, command.clone().into(), DEADLINE).await.unwrap();
        assert!(answer.iter().rev().eq(&command));
        let (_, _, outcome) = cluster.node(leader.0).propose(command.into()).await.unwrap();
        assert!(matches!(outcome, CommandOutcome::Upkeep(Ok(UpkeepDone { changed: true, .. }))), "{outcome:?}");
    }
    cluster.try_start(absent, false).await.unwrap();
    cluster.everyone_has(cluster.create_sku("tee").await).await;

    let node = cluster.node(absent.0);
    eventually("the whole history", || node.orders().missing().is_empty().then_some(())).await;
    let state = node.inventory().read().unwrap().clone();
    let file: Vec<u8> = BackupChunks::new(ClusterId(1), absent, state, node.orders().clone()).flat_map(Result::unwrap).collect();
    let mut states = vec![Backup::read(&file[..]).unwrap().state];
    for id in [follower, absent] {
        cluster.stop(id).await;
        let replayed = replay(&opened(cluster.dirs[&id].path()).await).unwrap();
        assert!(matches!(replayed.history, History::Whole(_) | History::Ahead(_)));
        states.push(replayed.inventory);
    }
    for state in states {
        assert!(plans.iter().all(|plan| state.plan(plan.id()).is_some_and(|kept| kept.rows() == plan.rows())));
    }
}
