//! Random changes of members, while nodes stop and start. No entry may be lost, and in the end the membership must match the member
//! records.

use std::time::Duration;

use holdfast_inventory::{LogIndex, NodeId, RecordChange, Standing};
use holdfast_raft::{Join, RecordList};
use tokio::time::{Instant, sleep, timeout};

use crate::harness::{Cluster, DEADLINE, sku};

const SEEDS: [u64; 2] = [1, 2];
const STEPS: u64 = 25;
/// With more nodes the test takes longer and shows no more.
const MOST_NODES: usize = 6;

struct Storm {
    cluster: Cluster,
    chance: u64,
    next: u64,
    /// At most one node is down, so a majority is always there.
    down: Option<NodeId>,
    created: Vec<LogIndex>,
}

impl Storm {
    /// A number below `below` (xorshift).
    fn draw(&mut self, below: usize) -> usize {
        self.chance ^= self.chance << 13;
        self.chance ^= self.chance >> 7;
        self.chance ^= self.chance << 17;
        usize::try_from(self.chance % below as u64).expect("it is small")
    }

    fn any(&mut self) -> NodeId {
        let nodes: Vec<NodeId> = self.cluster.running.keys().copied().collect();
        nodes[self.draw(nodes.len())]
    }

    /// Stops nodes that were removed.
    async fn prune(&mut self) {
        let is_refused = |id: &NodeId| self.cluster.running[id].node.fatal().borrow().is_some();
        for node in self.cluster.running.keys().copied().filter(is_refused).collect::<Vec<_>>() {
            self.cluster.stop(node).await;
        }
    }

    /// Creates a SKU through the leader, whichever it is.
    async fn create(&mut self) {
        let (name, until) = (format!("sku-{}", self.created.len()), Instant::now() + DEADLINE);
        loop {
            self.prune().await;
            let leaders = self.cluster.running.values().filter(|running| running.node.leader().borrow().is_self);
            for leader in leaders.map(|running| running.node.clone()).collect::<Vec<_>>() {
                if let Ok(Ok((index, _, _))) = timeout(Duration::from_secs(2), leader.propose(sku(&name))).await {
                    return self.created.push(index);
                }
            }
            assert!(Instant::now() < until, "nobody commits: {:#?}", self.list().await);
            sleep(Duration::from_millis(20)).await;
        }
    }

    async fn list(&self) -> RecordList {
        self.cluster.running.values().next().expect("a node runs").node.member_records().await
    }

    /// Makes one random membership change, or stops or starts a node. The cluster may refuse the change, which is no failure.
    async fn step(&mut self) {
        let (asked, node) = (self.any(), self.any());
        let asked = self.cluster.running[&asked].node.clone();
        match self.draw(10) {
            0 | 1 if self.cluster.running.len() < MOST_NODES => {
                self.cluster.add(self.next);
                let joined = timeout(DEADLINE, self.cluster.try_join(self.next, Join::default())).await;
                joined.expect("it is admitted in time").expect("it is admitted");
                self.next += 1;
            }
            0..=3 => drop(asked.set_member(node, RecordChange::Vote(true), false, None).await),
            4 => drop(asked.set_member(node, RecordChange::Vote(false), false, None).await),
            5 => drop(asked.remove_member(node, false, None).await),
            6 => drop(asked.transfer_leader(None).await),
            _ => match self.down.take() {
                Some(down) => drop(self.cluster.try_start(down, false).await),
                None if self.cluster.running.len() > 3 => {
                    self.cluster.stop(node).await;
                    self.down = Some(node);
                }
                None => {}
            },
        }
    }

    async fn end(&mut self) {
        if let Some(down) = self.down.take() {
            // It may have been removed meanwhile.
            drop(self.cluster.try_start(down, false).await);
        }
        let until = Instant::now() + 3 * DEADLINE;
        let present = loop {
            self.prune().await;
            let list = self.list().await;
            let wanted = list.records.iter().all(|status| status.votes == status.record.vote && status.standing != Standing::Leaving);
            let present: Vec<NodeId> =
                list.records.iter().filter(|status| status.standing == Standing::Member).map(|status| status.record.node).collect();
            if list.leader.is_some() && list.pending.is_empty() && wanted && self.cluster.running.keys().eq(&present) {
                break present;
            }
            assert!(Instant::now() < until, "{:?} run: {list:#?}", self.cluster.running.keys());
            sleep(Duration::from_millis(50)).await;
        };
        self.create().await;
        self.cluster.everyone_has(*self.created.last().expect("just created")).await;
        for node in present {
            let state = self.cluster.running[&node].node.inventory().read().expect("no holder panicked");
            let lost = (0..self.created.len()).find(|number| state.sku_id(&format!("sku-{number}")).is_none());
            assert_eq!(lost, None, "a SKU is missing on node {node}");
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn members_change_at_random_while_nodes_stop_and_nothing_is_lost() {
    for seed in SEEDS {
        let cluster = Cluster::started(3).await;
        let mut storm = Storm { cluster, chance: seed.wrapping_mul(0x9e37_79b9_7f4a_7c15), next: 4, down: None, created: Vec::new() };
        for _ in 0..STEPS {
            storm.step().await;
            storm.create().await;
        }
        storm.end().await;
        println!("seed {seed}: {} nodes in all, {} at the end", storm.next - 1, storm.cluster.running.len());
    }
}
