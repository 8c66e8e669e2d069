//! A leader hands the leadership over by itself before it stops, and when an operator has drained it, so that no election interrupts the
//! sale.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use holdfast_inventory::NodeId;
use holdfast_node_process::locks::read;
use holdfast_raft::RaftNode;
use tokio::time::{sleep, timeout};

use super::{Runtime, limits};

impl Runtime {
    /// Hands the leadership over if this node has it and another voter can take it. Gives up after a bounded time: the others then elect a
    /// leader once this one is silent.
    pub async fn hand_over(&self) {
        let Some(raft) = self.consensus() else { return };
        // Without a majority, no other node could become the leader.
        if !raft.leader().borrow().is_self || !self.has_recent_read_index() || other_voters(raft).next().is_none() {
            return;
        }
        match timeout(limits::HAND_OVER_WITHIN, raft.transfer_leader(None)).await {
            Ok(Ok(next)) => tracing::info!(next = next.0, "handed the leadership over"),
            Ok(Err(error)) => tracing::info!(%error, "the leadership was not handed over"),
            Err(_) => tracing::info!("the leadership was not handed over in time"),
        }
    }

    /// Checks at intervals whether this node is a drained leader, and hands over if a suitable voter exists.
    pub(crate) async fn run_hand_overs(self: Arc<Self>) {
        loop {
            sleep(limits::HAND_OVER_LOOK).await;
            let Some(raft) = self.consensus().filter(|_| self.leads.load(Ordering::Acquire)) else { continue };
            if !raft.that_lead_well(self.better_than_drained(raft)).await.is_empty() {
                self.hand_over().await;
                sleep(limits::HAND_OVER_PAUSE).await;
            }
        }
    }

    /// The other voters that may sell. Empty unless an operator has drained this node and it has finished its orders. The caller hands over
    /// only if one of them would also lead well: otherwise the transfer would choose another drained voter, which would hand back.
    fn better_than_drained(&self, raft: &RaftNode) -> Vec<NodeId> {
        let own = self.config.node;
        let voters: Vec<NodeId> = other_voters(raft).collect();
        let state = read(raft.inventory());
        let records = state.member_records();
        let is_done = records.get(own).is_some_and(|record| record.drained) && state.session_of(own).is_none_or(|session| !session.open);
        voters.into_iter().filter(|voter| is_done && records.may_sell(*voter)).collect()
    }
}

fn other_voters(raft: &RaftNode) -> impl Iterator<Item = NodeId> {
    let own = raft.identity().node;
    raft.status().members.into_iter().filter(move |(node, member)| *node != own && member.voter).map(|(node, _)| node)
}
