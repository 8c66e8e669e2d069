//! Stops selling when a restored cluster has replaced this one. Also raises an alarm when this node has had contact with another cluster of
//! the same name and secret.
//!
//! The node refuses changes as it does during a shutdown, and keeps answering reads: operators may need its orders. Only a restart ends
//! this state.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use holdfast_raft::RaftNode;

use super::Runtime;

impl Runtime {
    pub(crate) async fn run_superseded(self: Arc<Self>) {
        let Some(raft) = self.consensus() else { return };
        if raft.succession().wait_for(|known| known.superseded_by.is_some()).await.is_err() {
            return;
        }
        self.draining.store(true, Ordering::Release);
        self.with_desk(|desk, records, now| desk.drain(now, records));
        tracing::error!("alarm: {}", why_superseded(raft).unwrap_or_default());
        self.wait_drained().await;
        self.close_session().await;
    }
}

/// The reason not to sell, if this cluster was replaced.
pub(super) fn why_superseded(raft: &RaftNode) -> Option<String> {
    let by = raft.succession().borrow().superseded_by?;
    Some(format!(
        "a restored cluster has replaced this one, which sells no more: stop all its nodes. If that is a mistake, stop the restored cluster, \
         set cluster.ignore_successor = \"{by}\" on all nodes of this one, and restart them"
    ))
}

/// The alarm text, if this node has recently had contact with a node of another cluster that has the same name and secret.
pub(super) fn meeting_alarm(raft: &RaftNode) -> Option<String> {
    let other = raft.other_cluster()?;
    Some(format!(
        "it has met a node of cluster {other}, which has the same name and secret. If one cluster was restored from the other, both may sell \
         the same units: stop every node of the one that must not sell"
    ))
}
