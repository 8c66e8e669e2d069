//! When a leader hands over by itself, so that no election interrupts the sale: before it stops, when an operator has drained it, and while
//! its disk stands still.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use holdfast_inventory::{LogIndex, NodeId};
use holdfast_node_process::locks::read;
use holdfast_raft::{RaftNode, RaftStatus};
use tokio::time::{sleep, timeout};

use super::{Runtime, limits};

impl Runtime {
    /// Hands the leadership over if this node has it and another voter can take it. Gives up after a bounded time: the others then elect a
    /// leader once this one is silent.
    pub async fn hand_over(&self) {
        let Some(raft) = self.consensus() else { return };
        // Without a majority nobody can take it.
        if !raft.leader().borrow().is_self || !self.is_proven() || other_voters(raft).next().is_none() {
            return;
        }
        match timeout(limits::HAND_OVER_WITHIN, raft.transfer_leader(None)).await {
            Ok(Ok(next)) => tracing::info!(next = next.0, "handed the leadership over"),
            Ok(Err(error)) => tracing::info!(%error, "the leadership was not handed over"),
            Err(_) => tracing::info!("the leadership was not handed over in time"),
        }
    }

    /// Looks regularly whether this node should lead on.
    pub(crate) async fn run_hand_overs(self: Arc<Self>) {
        let mut stall = Stall::default();
        loop {
            sleep(limits::HAND_OVER_LOOK).await;
            let Some(raft) = self.consensus() else { continue };
            if !self.leads.load(Ordering::Acquire) {
                stall = Stall::default();
                continue;
            }
            let stands_still = stall.lasts(self.config.node, &raft.status());
            if stands_still {
                tracing::warn!("alarm: this leader's disk stands still, and the others commit without it");
            }
            if stands_still || !raft.that_lead_well(self.better_than_drained(raft)).await.is_empty() {
                self.hand_over().await;
                // With a hanging disk this node cannot even write down that another one leads.
                sleep(limits::HAND_OVER_PAUSE).await;
            }
        }
    }

    /// The other voters that may sell, if an operator drained this node and it has finished its orders. One of them must also lead well.
    /// Otherwise the transfer would choose another drained voter, which would hand back.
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

/// Notices that the others have committed entries which this leader's disk does not take. It counts looks and not time, so that a pause of
/// the process, or a long wait for a core, does not count against the disk.
#[derive(Default)]
struct Stall {
    /// The last entry on this disk, and how many looks ago it was first seen behind the committed ones.
    since: Option<(LogIndex, u32)>,
}

impl Stall {
    fn lasts(&mut self, own: NodeId, status: &RaftStatus) -> bool {
        let written = status.members.get(&own).and_then(|member| member.matched);
        let Some(written) = written.filter(|written| *written < status.committed) else {
            self.since = None;
            return false;
        };
        let looks = self.since.filter(|(before, _)| *before == written).map_or(0, |(_, looks)| looks.saturating_add(1));
        self.since = Some((written, looks));
        limits::HAND_OVER_LOOK * looks >= limits::STALL_BEFORE_HAND_OVER
    }
}

#[cfg(test)]
mod tests {
    use holdfast_raft::{MemberStatus, PeerNode, RaftRole};

    use super::*;

    fn status(written: u64, committed: u64) -> RaftStatus {
        let member = MemberStatus {
            node: PeerNode::default(),
            voter: true,
            matched: Some(LogIndex(written)),
            lag: None,
            lag_ms: None,
            last_heard_ms: None,
        };
        let at = LogIndex(committed);
        RaftStatus {
            state: RaftRole::Leader,
            term: 1,
            leader: Some(NodeId(1)),
            last_log: at,
            committed: at,
            applied: at,
            snapshot_index: LogIndex(0),
            purged: LogIndex(0),
            members: [(NodeId(1), member)].into(),
            last_quorum_ack_ms: None,
        }
    }

    #[tokio::test(start_paused = true)]
    async fn only_a_disk_that_takes_nothing_while_others_commit_stands_still() {
        let mut stall = Stall::default();
        let mut looks = |written, committed| stall.lasts(NodeId(1), &status(written, committed));
        let patience = limits::STALL_BEFORE_HAND_OVER.as_millis() / limits::HAND_OVER_LOOK.as_millis();
        assert!(!looks(5, 9), "it has only begun");
        tokio::time::advance(limits::STALL_BEFORE_HAND_OVER * 10).await;
        assert!((1..patience).all(|_| !looks(5, 9)), "the whole process stood still");
        assert!(looks(5, 12));
        assert!(!looks(6, 12), "it writes again");
        assert!((0..=patience).all(|_| !looks(12, 12)), "nothing is missing");
        assert!(!looks(12, 13));
    }
}
