//! Collects the counters of all members, for the console.

use futures_util::future::join_all;
use holdfast_api::{CommitBucket, NodeCounters};
use holdfast_inventory::{MonotonicTime, NodeId};
use holdfast_node_process::locks::read;
use holdfast_raft::RaftNode;

use super::message::{Message, Reply};
use super::{Runtime, limits};

impl Runtime {
    /// The counters of the members that answer in time.
    pub(crate) async fn counters(&self, raft: &RaftNode) -> Vec<NodeCounters> {
        let members = read(raft.inventory()).members().to_vec();
        join_all(members.into_iter().map(|node| self.counters_of(raft, node))).await.into_iter().flatten().collect()
    }

    async fn counters_of(&self, raft: &RaftNode, node: NodeId) -> Option<NodeCounters> {
        let reply = self.ask_node(raft, node, &Message::Counters, limits::COUNTERS_TIMEOUT).await;
        let Ok(Reply::Counters { started, uptime_ms, counted }) = reply else { return None };
        let commit_buckets = counted.commits.into_iter().map(|(within_us, count)| CommitBucket { within_us, count }).collect();
        Some(NodeCounters { id: node.0, started, uptime_ms, orders: counted.orders.into_iter().collect(), commit_buckets })
    }

    /// The answer to [`Message::Counters`].
    pub(super) fn own_counters(&self, raft: &RaftNode) -> Reply {
        let uptime_ms = self.clock.moment().since(MonotonicTime(0)).0;
        Reply::Counters { started: raft.identity().incarnation.0, uptime_ms, counted: self.metrics.counted() }
    }
}
