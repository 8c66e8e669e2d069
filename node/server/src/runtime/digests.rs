//! Compares this node's digest with those of the other members while it runs.
//!
//! Each node asks all others about its own last index, so one round gives it every opinion on one state. A peer that lags or runs an older
//! build gives none. Any difference is an alarm at both nodes. A node stops only if it is [outvoted](holdfast_raft::outvoting), and the
//! voters that outvote it are a majority, so they sell on.

use std::sync::Arc;

use futures_util::future::join_all;
use holdfast_inventory::{LogIndex, NodeId};
use holdfast_node_process::locks::read;
use holdfast_raft::{Comparison, Opinion, RaftNode, outvoting};
use tokio::time::sleep;

use super::message::{Message, Reply};
use super::{Runtime, limits};

impl Runtime {
    pub(crate) async fn run_digests(self: Arc<Self>) {
        let Some(raft) = self.consensus() else { return };
        loop {
            sleep(limits::COMPARE_EVERY).await;
            self.compare(raft).await;
        }
    }

    async fn compare(&self, raft: &RaftNode) {
        let Some((index, digest)) = raft.trail().last() else { return };
        let (members, voters) = {
            let state = read(raft.inventory());
            (state.members().to_vec(), state.voters().to_vec())
        };
        let ask = async |peer: NodeId| match self.ask_node(raft, peer, &Message::Digest { index, digest }, limits::COMPARE_TIMEOUT).await {
            Ok(Reply::Digest(Some(opinion))) => self.note(raft, peer, index, opinion.digest).map(|_| (peer, opinion)),
            _ => None,
        };
        let opinions: Vec<_> =
            join_all(members.into_iter().filter(|peer| *peer != self.config.node).map(ask)).await.into_iter().flatten().collect();
        // A snapshot may have replaced this state meanwhile.
        if let Some(against) = outvoting(digest, &voters, &opinions).filter(|_| raft.trail().at(index) == Some(digest)) {
            self.stop_outvoted(raft, index, &against).await;
        }
    }

    /// The answer to [`Message::Digest`].
    pub(super) async fn opinion(&self, raft: &RaftNode, peer: NodeId, index: LogIndex, digest: u128) -> Reply {
        raft.await_applied(index, limits::COMPARE_TIMEOUT / 2).await;
        Reply::Digest(self.note(raft, peer, index, digest))
    }

    /// Records a peer's digest, and logs a new difference.
    fn note(&self, raft: &RaftNode, peer: NodeId, index: LogIndex, digest: u128) -> Option<Opinion> {
        let alarm = || raft.trail().comparisons(&[peer]).into_iter().find_map(|compared| self.alarm_of(compared));
        let (before, opinion) = (alarm(), raft.trail().compare(peer, index, digest));
        if let (None, Some(alarm)) = (before, alarm()) {
            tracing::error!("alarm: {alarm}");
        }
        opinion
    }

    /// The latest result for each member.
    pub(crate) fn comparisons(raft: &RaftNode) -> Vec<(NodeId, Comparison)> {
        let members = read(raft.inventory()).members().to_vec();
        raft.trail().comparisons(&members)
    }

    pub(super) fn alarm_of(&self, (peer, result): (NodeId, Comparison)) -> Option<String> {
        let Comparison::Differs(index) = result else { return None };
        Some(format!(
            "nodes {} and {peer} have different states at log index {index}, so they may hold different orders. Keep both data directories: \
             docs/operating/failures.md#nodes-differ",
            self.config.node
        ))
    }
}
