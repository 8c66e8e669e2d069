//! How batches reach the log: the proposer of every node, and on the leader the group commit of `group.rs`.

use std::iter;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use bytes::Bytes;
use futures_util::future::join_all;
use holdfast_inventory::{Applied, BatchApplied, BatchResult, CommandOutcome, Millis, NodeId};
use holdfast_node_process::locks::locked;
use holdfast_raft::limits::BATCH_AWAITED_MS;
use holdfast_raft::{ProposeError, RaftNode};
use tokio::sync::{mpsc, oneshot};
use tokio::time::sleep;

use super::group::Batch;
use super::message::{self, Message, Reply};
use super::{Runtime, limits};

impl Runtime {
    /// Sends the Desk's batches to the leader.
    pub(crate) async fn run_proposer(self: Arc<Self>, mut batches: mpsc::Receiver<Bytes>) {
        while let Some(batch) = batches.recv().await {
            let Some(raft) = self.consensus() else { continue };
            let view = *raft.leader().borrow();
            if view.is_self {
                if self.log_batch(raft, self.config.node, batch).await.is_err() {
                    self.proposal_refused();
                }
            } else if let Some(leader) = view.leader {
                self.awaits_until.store(self.clock.moment().after(Millis(BATCH_AWAITED_MS)).0, Ordering::Release);
                // In its own task, because the next batch may be ready before the answer comes.
                let (runtime, raft) = (Arc::clone(&self), raft.clone());
                self.spawn(async move {
                    let body = message::encode(&Message::Propose(batch));
                    let reply = raft.call(leader, body, limits::PROPOSE_TIMEOUT).await;
                    match reply.ok().and_then(|body| message::decode(&body).ok()) {
                        Some(Reply::Queued) => {}
                        // Do not report this refusal to the Desk, which would propose the batch again at once. That is useless, because
                        // only another leader may be able to decode the batch.
                        Some(Reply::Refused(reason)) => {
                            tracing::error!(%leader, reason, "alarm: the leader refuses this node's batch");
                        }
                        _ => runtime.proposal_refused(),
                    }
                });
            }
        }
    }

    /// Whether this node learns of commits without delay: it leads, or has sent the leader a batch lately. The leader delays commit
    /// notifications to other nodes.
    pub(super) fn learns_commits_at_once(&self) -> bool {
        self.leads.load(Ordering::Acquire) || self.clock.moment().0 < self.awaits_until.load(Ordering::Acquire)
    }

    fn proposal_refused(&self) {
        self.with_desk(|desk, _, now| desk.proposal_refused(now));
    }

    /// On the leader: queues a node's batch for the log, alone or in a group, and returns when it is queued. The batch may still be lost.
    pub(super) async fn log_batch(&self, raft: &RaftNode, node: NodeId, bytes: Bytes) -> Result<(), ProposeError> {
        let (queued, result) = oneshot::channel();
        let (size, now, sync) = (bytes.len(), self.clock.moment(), raft.sync_time());
        let (due, wake_at) = {
            let mut group = locked(&self.group);
            group.follow_disk(sync);
            (group.offer(now, node, Batch { node, bytes, queued }, size), group.wake_at())
        };
        self.group_alarm.set(wake_at);
        self.log_all(raft, due).await;
        tokio::select! {
            biased;
            result = result => result.unwrap_or(Err(ProposeError::Unknown)),
            () = self.stopping.cancelled() => Err(ProposeError::Stopped),
        }
    }

    async fn log_all(&self, raft: &RaftNode, batches: Vec<Batch>) {
        if !batches.is_empty() {
            self.metrics.group_batches.record(batches.len() as f64);
        }
        for Batch { node, bytes, queued } in batches {
            let dropped = self.dropped.clone();
            // If this queue is full, the batch is lost, and its node proposes it again.
            let result = raft.propose_unwatched(bytes, move |again| drop(dropped.try_send((node, again)))).await;
            // The sender may have stopped waiting. Its node then sees the batch when it applies it, or proposes the batch again.
            drop(queued.send(result));
        }
    }

    /// While this node leads, proposes batches again that openraft dropped. A batch that is logged twice has no second effect. This has no
    /// test of its own, because openraft drops a queued batch only if a thread stalls between two readings of the clock.
    /// `raft/tests/raft/replication.rs` tests that the drop is reported.
    pub(super) async fn run_dropped(self: Arc<Self>, mut dropped: mpsc::Receiver<(NodeId, Bytes)>) {
        while let Some(first) = dropped.recv().await {
            sleep(limits::DROPPED_PAUSE).await;
            let Some(raft) = self.consensus() else { continue };
            let again = iter::successors(Some(first), |_| dropped.try_recv().ok());
            join_all(again.map(async |(node, batch)| {
                self.metrics.reproposals.increment(1);
                if self.log_batch(raft, node, batch.clone()).await.is_err() && raft.leader().borrow().is_self {
                    // If this queue is full, the batch is lost, and its node proposes it again.
                    drop(self.dropped.try_send((node, batch)));
                }
            }))
            .await;
        }
    }

    /// On the leader: logs the batches that were held back for a group commit, when their wait times out.
    pub(super) async fn run_group(self: Arc<Self>) {
        loop {
            self.group_alarm.ring(&self.clock).await;
            let Some(raft) = self.consensus() else { continue };
            let now = self.clock.moment();
            let (due, wake_at) = {
                let mut group = locked(&self.group);
                (group.overdue(now), group.wake_at())
            };
            self.group_alarm.set(wake_at);
            self.log_all(raft, due).await;
        }
    }

    /// Tells the group commit which batches were applied. Must be called before the Desk gets these entries, because the Desk sends its
    /// next batch as soon as the last one is applied.
    pub(super) fn batches_applied(&self, entries: &[Applied]) {
        let now = self.clock.moment();
        for entry in entries {
            if let CommandOutcome::Batch(BatchApplied { node: Some(node), result, .. }) = &entry.outcome {
                let requests = if let BatchResult::Judged(judged) = result { judged.outcomes.len() } else { 0 };
                let mut group = locked(&self.group);
                group.saw_applied(now, *node, requests);
                // Set the alarm again: the wait for the next batches may end earlier than the wait for the group in flight would have.
                self.group_alarm.set(group.wake_at());
            }
        }
    }
}
