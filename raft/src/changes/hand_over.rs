//! Passes the leadership on, and notices when no node is left to take it.
//!
//! When a leadership transfer begins, openraft stops writes and heartbeats at once, and it never cancels the transfer. If the chosen voter
//! does not take over, the others elect a leader only when the old leader's lease has expired. So the leader chooses only a voter that has
//! just answered and has nearly the whole log.
//!
//! Among those, a voter that would lead well comes first. One with bad links could commit nothing, and one with a much slower disk would
//! lose its election while it syncs its vote. Such a voter is the last resort, and a healthy leader refuses an explicit request to hand
//! over to it.

use std::io::ErrorKind;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use holdfast_inventory::{MemberRecords, MemberRefusal, NodeId};
use openraft::async_runtime::watch::WatchReceiver;
use tokio::time::{Instant, sleep};

use crate::members::{HandshakeError, Purpose};
use crate::wire::WireError;
use crate::{MemberError, RaftNode, limits};

impl RaftNode {
    /// Completes when so many voters refuse connections that no majority is left, as when a whole cluster stops. A silent voter may only be
    /// slow, and does not count. This function dials the voters itself, because a node may have restarted since it last refused a
    /// connection.
    pub async fn majority_ended(&self) {
        loop {
            sleep(Duration::from_millis(limits::ENDED_LOOK_MS)).await;
            let members = Arc::clone(&self.0.consensus.metrics().borrow_watched().membership_config);
            for voters in members.membership().get_joint_config() {
                let dials = voters.iter().filter(|voter| **voter != self.0.own.0).map(|voter| self.refuses_connections(*voter));
                let ended = join_all(dials.collect::<Vec<_>>()).await.into_iter().filter(|refuses| *refuses).count();
                if 2 * ended >= voters.len() {
                    return;
                }
            }
        }
    }

    async fn refuses_connections(&self, peer: u64) -> bool {
        let dialled = self.0.dialer.dial(peer, "", Purpose::Control).await;
        matches!(dialled, Err(HandshakeError::Wire(WireError::Io(error))) if error.kind() == ErrorKind::ConnectionRefused)
    }

    /// On the leader: hands over to `to`, or to the best voter, and waits for the next leader.
    pub(super) async fn hand_over(&self, to: Option<NodeId>) -> Result<NodeId, MemberError> {
        if to == Some(self.0.own) {
            return Ok(self.0.own);
        }
        let records = self.current_records();
        let voters = records.membership().voters().to_vec();
        if let Some(node) = to.filter(|to| !voters.contains(to)) {
            let is_member = records.get(node).is_some();
            return Err(if is_member { MemberError::NotVoter { node } } else { MemberError::Refused(MemberRefusal::Unknown { node }) });
        }
        let (among, takes_any) = (to.map_or(voters, |to| vec![to]), to.is_none() || !self.0.pings.reaches_majority());
        let next = self.next_leader(records, &among, takes_any).await.ok_or(MemberError::NoNextLeader { node: to })?;
        self.transfer_to(next).await
    }

    /// On the leader: hands over to this voter, and waits for the next leader.
    pub(super) async fn transfer_to(&self, next: NodeId) -> Result<NodeId, MemberError> {
        let mut leader = self.leader();
        tracing::info!(to = next.0, "handing the leadership over");
        self.0.consensus.trigger().transfer_leader(next.0).await.map_err(|_| MemberError::Unknown)?;
        let is_other = |view: &crate::LeaderView| view.leader.is_some_and(|leader| leader != self.0.own);
        let changed = tokio::time::timeout(Duration::from_millis(limits::HAND_OVER_MS), leader.wait_for(is_other)).await;
        match changed {
            Ok(Ok(view)) => view.leader.ok_or(MemberError::Unknown),
            _ => Err(MemberError::Unknown),
        }
    }

    async fn next_leader(&self, records: Arc<MemberRecords>, among: &[NodeId], takes_any: bool) -> Option<NodeId> {
        let until = Instant::now() + Duration::from_millis(limits::SILENCE_MS);
        loop {
            let next = self.best_next_leader(Arc::clone(&records), among, takes_any).await;
            if next.is_some() || Instant::now() >= until {
                return next;
            }
            sleep(Duration::from_millis(limits::MEMBER_RETRY_MS)).await;
        }
    }

    /// The voter in `among` that is best suited to be the next leader at this moment. If no voter with good links and a good disk qualifies
    /// and `takes_any` is set, falls back to one with bad links or a slow disk.
    pub(super) async fn best_next_leader(&self, records: Arc<MemberRecords>, among: &[NodeId], takes_any: bool) -> Option<NodeId> {
        let look = self.look(records).await;
        let best = |among: &[NodeId]| self.membership_reconciler().next_leader(&look.view(), among);
        let able = among.iter().copied().filter(|node| best(&[*node]).is_some());
        let well = self.that_lead_well(able.collect()).await;
        best(&well).or_else(|| best(among).filter(|_| takes_any))
    }

    /// Those of `voters` that have working links to a majority, and a disk that is neither stalled nor much slower than this node's.
    pub async fn that_lead_well(&self, voters: Vec<NodeId>) -> Vec<NodeId> {
        let asked: Vec<_> = voters.into_iter().map(|node| self.if_it_leads_well(node)).collect();
        join_all(asked).await.into_iter().flatten().collect()
    }

    /// Returns `node` if its links and its disk are good enough to lead.
    async fn if_it_leads_well(&self, node: NodeId) -> Option<NodeId> {
        let pong = self.0.pings.ask(node.0, self.0.timing.lease()).await?;
        let is_slow = pong.sync_ms >= limits::DISK_STALL_MS
            || Duration::from_millis(pong.sync_ms) > self.0.timing.too_slow().max(2 * self.sync_time());
        (pong.reaches_majority && !is_slow).then_some(node)
    }
}
