//! The handle of a running node.
//!
//! **Proposals without a quorum.** openraft drops a proposal if no quorum has answered the leader within its lease, and does not report it
//! unless somebody waits for the result. The proposer would try again only after `resend_after_ms` (500 by default, growing to five
//! seconds), and all nodes' batches may be dropped at once. So this crate does two things:
//!
//! * [`RaftNode::propose_unwatched`] refuses at once when the metrics show no quorum. The proposer then tries again after 20 ms.
//! * openraft may process a queued proposal well after that check, and drop it then. If one thread runs the node, an entry of 2,048 orders
//!   occupies it for 50 to 130 ms, and the responses that would extend the lease wait unread. On a slow network the lease also lapses
//!   between two responses. So each proposal carries a callback that reports the drop, and the leader proposes again every 20 ms as long as
//!   it leads. After a change of leader, each node sends its batch to the new leader itself.
//!
//! The price: one allocation and one entry in openraft's list for each batch. Also, a batch may be logged twice, but the second copy
//! changes nothing.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError, RwLock};
use std::time::Duration;

use bytes::Bytes;
use holdfast_inventory::{CommandOutcome, Inventory, Level, LogIndex, NodeId, Stamp, codec};
use holdfast_storage::{ClusterId, Identity, OrderLog, Succession};
use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::{ClientWriteError, ForwardReason, ForwardToLeader, LinearizableReadError, RaftError};
use openraft::raft::ClientWriteResult;
use openraft::{LinearizerOption, ServerState};
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tokio_util::task::AbortOnDropHandle;

use crate::adapter::types::{Callback, LogId, Payload, TypeConfig, log_index};
use crate::backup::LogSource;
use crate::elections::Starvation;
use crate::health::alarm::Alarm;
use crate::health::entry_ages::EntryAges;
use crate::health::sync_times::SyncTimes;
use crate::members::{Dialer, Roll, membership};
use crate::network::{Calls, Waiting};
use crate::node::tenure::Tenure;
use crate::pings::Pings;
use crate::store::cleanliness::{Cleaning, Cleanliness};
use crate::store::machine::Consensus;
use crate::upkeep::files::Files;
use crate::wire::CallBody;
use crate::{
    CallError, Fatal, LeaderView, PeerNode, ProposeError, RaftRole, RaftStatus, Service, SharedRestores, StampSource, Timing, Trail, limits,
};

/// A running node. Clones are handles of the same node. It stops when the last handle is dropped; [`shutdown`](Self::shutdown) stops it in
/// order.
#[derive(Clone)]
pub struct RaftNode(pub(crate) Arc<Handle>);

pub(crate) struct Handle {
    pub(crate) own: NodeId,
    pub(crate) identity: Identity,
    pub(crate) consensus: Consensus,
    pub(crate) inventory: Arc<RwLock<Inventory>>,
    pub(crate) restores: SharedRestores,
    pub(crate) orders: OrderLog,
    pub(crate) log_source: LogSource,
    pub(crate) cleaning: Arc<Cleaning>,
    pub(crate) files: Files,
    pub(crate) calls: Arc<Calls>,
    pub(crate) waiting: Waiting,
    pub(crate) service: Arc<dyn Service>,
    pub(crate) stamps: Arc<dyn StampSource>,
    pub(crate) progress: watch::Receiver<LogIndex>,
    pub(crate) leader: watch::Receiver<LeaderView>,
    pub(crate) timing: Timing,
    pub(crate) syncs: SyncTimes,
    pub(crate) ages: EntryAges,
    pub(crate) tenure: Arc<Tenure>,
    pub(crate) starvation: Starvation,
    pub(crate) pings: Arc<Pings>,
    pub(crate) alarm: Alarm,
    /// Cancelled to stop serving peers.
    pub(crate) stopping: CancellationToken,
    /// The level to which this node lets the cluster rise.
    pub(crate) offered: Level,
    pub(crate) roll: Arc<Roll>,
    pub(crate) dialer: Dialer,
    /// The members in this node's configuration.
    pub(crate) configured: BTreeMap<NodeId, PeerNode>,
    pub(crate) began: Instant,
    pub(crate) serving: Mutex<Option<AbortOnDropHandle<()>>>,
    pub(crate) tasks: Mutex<Vec<AbortOnDropHandle<()>>>,
}

impl std::fmt::Debug for RaftNode {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("RaftNode").field("node", &self.0.own).finish_non_exhaustive()
    }
}

impl RaftNode {
    /// The identity of this disk: node, cluster, incarnation.
    pub fn identity(&self) -> &Identity {
        &self.0.identity
    }

    pub(crate) fn new(handle: Handle) -> Self {
        Self(Arc::new(handle))
    }

    /// Stops `task` with the node.
    pub(crate) fn add_task(&self, task: JoinHandle<()>) {
        self.0.tasks.lock().unwrap_or_else(PoisonError::into_inner).push(AbortOnDropHandle::new(task));
    }

    /// On the leader: stamps an encoded command, appends it and waits until it is applied here. If the future is dropped, the outcome is
    /// unknown.
    pub async fn propose(&self, command: Bytes) -> Result<(LogIndex, Stamp, CommandOutcome), ProposeError> {
        if !self.may_serve() {
            return Err(self.not_yet());
        }
        self.write(&command, None).await
    }

    /// Logs a command at any level, with `stamp` or else with cluster time.
    pub(crate) async fn write(&self, command: &[u8], stamp: Option<Stamp>) -> Result<(LogIndex, Stamp, CommandOutcome), ProposeError> {
        loop {
            return match self.0.consensus.client_write(self.stamped(command, stamp)?).await {
                Ok(written) => Ok((written.data.index, written.data.stamp, written.data.outcome)),
                Err(RaftError::Fatal(_)) => Err(ProposeError::Stopped),
                Err(RaftError::APIError(ClientWriteError::ForwardToLeader(to))) => {
                    if to.reason == ForwardReason::LeaseExpired && self.has_quorum() {
                        tokio::time::sleep(Duration::from_millis(limits::LEASE_RETRY_MS)).await;
                        continue;
                    }
                    Err(not_leader(&to))
                }
                Err(RaftError::APIError(_)) => Err(ProposeError::Unknown),
            };
        }
    }

    /// On the leader: stamps an encoded command and returns when it is queued. If it is dropped before it is logged, `dropped` is called
    /// with the command, unless the node stops. Nothing reports a command that was logged and then lost in a change of leader.
    pub async fn propose_unwatched(&self, command: Bytes, dropped: impl FnOnce(Bytes) + Send + 'static) -> Result<(), ProposeError> {
        let view = *self.0.leader.borrow();
        if !view.is_self {
            return Err(ProposeError::NotLeader { leader: view.leader });
        }
        if !self.has_quorum() || !self.may_serve() {
            return Err(ProposeError::NotLeader { leader: None });
        }
        let payload = self.stamped(&command, None)?;
        let command = codec::command_of(&payload.0);
        let callback = Callback(Box::new(|written: ClientWriteResult<TypeConfig>| {
            if let Err(ClientWriteError::ForwardToLeader(_)) = written {
                dropped(command);
            }
        }));
        self.0.consensus.client_write_ff(payload, Some(callback)).await.map_err(|_| ProposeError::Stopped)
    }

    /// On the leader: notes that `peer` has sent a batch, so that commit notifications to that peer are not held back for a while.
    pub fn peer_awaits_batch(&self, peer: NodeId) {
        self.0.waiting.waits(peer.0, Duration::from_millis(limits::BATCH_AWAITED_MS));
    }

    /// On the leader: notes that `peer` has asked for a read index, so that the current commit index is sent to that peer without delay.
    pub fn peer_awaits_read(&self, peer: NodeId) {
        self.0.waiting.waits(peer.0, Duration::from_millis(limits::NOTICE_DELAY_MS));
    }

    /// On the leader: sends all nodes the current commit index without the usual delay.
    pub fn announce_commits(&self) {
        self.0.waiting.all_wait();
    }

    /// Whether a quorum has answered this leader lately, by openraft's latest metrics.
    fn has_quorum(&self) -> bool {
        let metrics = self.0.consensus.metrics();
        let (is_alone, acked) = {
            let now = metrics.borrow_watched();
            (now.membership_config.membership().voter_ids().count() == 1, now.last_quorum_acked)
        };
        is_alone || acked.is_some_and(|at| membership::elapsed_ms(&*at) < self.0.timing.silence_ms())
    }

    /// The error for a proposal that comes too early: before the cluster may serve, or before the leader knows cluster time.
    pub(crate) fn not_yet(&self) -> ProposeError {
        ProposeError::NotLeader { leader: self.0.leader.borrow().leader.filter(|leader| *leader != self.0.own) }
    }

    fn stamped(&self, command: &[u8], stamp: Option<Stamp>) -> Result<Payload, ProposeError> {
        let stamp = stamp.or_else(|| self.0.stamps.stamp()).ok_or_else(|| self.not_yet())?;
        let entry = codec::stamp_entry(stamp, command);
        if entry.len() > limits::MAX_ENTRY_BYTES {
            return Err(ProposeError::TooLong(entry.len()));
        }
        Ok(Payload(entry))
    }

    /// On the leader: an index up to which the log holds everything that was acknowledged before this call. A quorum has confirmed the
    /// leader since. The index may not be applied here yet.
    pub async fn read_index(&self) -> Result<LogIndex, ProposeError> {
        // A maximum age of zero forces a new round of heartbeats. Any other age would be a lease read, which trusts clocks.
        let confirmed = LinearizerOption::new(Some(Duration::ZERO), true).with_wait_timeout(Duration::from_millis(limits::READ_INDEX_MS));
        match self.0.consensus.get_read_linearizer(confirmed).await {
            Ok(read) => Ok(log_index(read.read_log_id().log_id())),
            Err(RaftError::Fatal(_)) => Err(ProposeError::Stopped),
            Err(RaftError::APIError(LinearizableReadError::ForwardToLeader(to))) => Err(not_leader(&to)),
            Err(RaftError::APIError(_)) => Err(ProposeError::NotLeader { leader: None }),
        }
    }

    /// Waits until `index` is applied here, for `limit` at most. Returns whether it is.
    pub async fn await_applied(&self, index: LogIndex, limit: Duration) -> bool {
        // Fast path without a timer. Nearly every confirm request takes it.
        if *self.0.progress.borrow() >= index {
            return true;
        }
        let mut progress = self.0.progress.clone();
        matches!(Box::pin(tokio::time::timeout(limit, progress.wait_for(|applied| *applied >= index))).await, Ok(Ok(_)))
    }

    /// The index of the last entry in this node's log, committed or not. `None` if that entry is already applied.
    pub fn last_unapplied(&self) -> Option<LogIndex> {
        let last = LogIndex(self.0.consensus.metrics().borrow_watched().last_log_index? + 1);
        (last > *self.0.progress.borrow()).then_some(last)
    }

    /// The replicated state. Never hold the lock across an await.
    pub fn inventory(&self) -> &Arc<RwLock<Inventory>> {
        &self.0.inventory
    }

    /// What the state knows of its restores. Reading it takes no lock of the state.
    pub fn restores(&self) -> &SharedRestores {
        &self.0.restores
    }

    /// The order log. Its methods may block on the disk.
    pub fn orders(&self) -> &OrderLog {
        &self.0.orders
    }

    /// The Raft log, for continuous backups.
    pub fn log_source(&self) -> &LogSource {
        &self.0.log_source
    }

    /// The latest digests, for the comparison with peers.
    pub fn trail(&self) -> &Trail {
        &self.0.log_source.trail
    }

    /// Stops the node because its state is wrong.
    pub fn fail(&self, reason: String) {
        self.0.alarm.fault(reason);
    }

    /// Whether this node's files still have texts that were erased. Does not block.
    pub fn cleanliness(&self) -> Cleanliness {
        let last = self.0.inventory.read().unwrap_or_else(PoisonError::into_inner).last_erasure();
        self.0.cleaning.cleanliness(self.0.orders.scrubbed_index(), last)
    }

    /// Subscribes to the current leader, as this node sees it.
    pub fn leader(&self) -> watch::Receiver<LeaderView> {
        self.0.leader.clone()
    }

    /// Subscribes to which cluster this one supersedes, and which cluster has superseded it.
    pub fn succession(&self) -> watch::Receiver<Succession> {
        self.0.dialer.gate.strangers.watch()
    }

    /// The id of another cluster with the same name and secret, if this node has recently had a handshake with one of its nodes.
    pub fn other_cluster(&self) -> Option<ClusterId> {
        self.0.dialer.gate.strangers.met()
    }

    /// Role, log positions and members.
    pub fn status(&self) -> RaftStatus {
        // Clone the metrics, because holding the borrow would block openraft.
        let now = self.0.consensus.metrics().borrow_watched().clone();
        let at = |id: &Option<LogId>| id.as_ref().map_or(LogIndex(0), log_index);
        RaftStatus {
            state: match now.state {
                _ if now.running_state.is_err() => RaftRole::Stopped,
                ServerState::Learner => RaftRole::Learner,
                ServerState::Follower => RaftRole::Follower,
                ServerState::Candidate => RaftRole::Candidate,
                ServerState::Leader => RaftRole::Leader,
                ServerState::Shutdown => RaftRole::Stopped,
            },
            term: now.current_term,
            leader: now.current_leader.map(NodeId),
            last_log: LogIndex(now.last_log_index.map_or(0, |index| index + 1)),
            committed: at(&now.cluster_committed),
            applied: *self.0.progress.borrow(),
            snapshot_index: at(&now.snapshot),
            purged: at(&now.purged),
            members: membership::status(&now, &self.0.ages, self.0.tenure.age()),
            last_quorum_ack_ms: now.last_quorum_acked.map(|at| membership::elapsed_ms(&*at)),
        }
    }

    /// Calls the [`Service`] of another node, or this node's own. Calls to one peer share a connection and may finish in any order. If the
    /// future is dropped, the call may or may not be handled.
    pub async fn call(&self, peer: NodeId, body: Bytes, timeout: Duration) -> Result<Bytes, CallError> {
        if body.len() > limits::MAX_CALL_BYTES {
            return Err(CallError::TooLong(body.len()));
        }
        if peer == self.0.own {
            let handled = tokio::time::timeout(timeout, self.0.service.handle(peer, body));
            return handled.await.map_err(|_| CallError::Timeout);
        }
        self.0.calls.call(peer.0, CallBody::Service(body), timeout).await?.ok_or(CallError::Broken)
    }

    /// Becomes `Some` when the process must exit.
    pub fn fatal(&self) -> watch::Receiver<Option<Fatal>> {
        self.0.alarm.watch()
    }

    /// Stops serving peers, then the node's tasks, then consensus. In this order consensus gets no more requests when it stops, so it logs
    /// no errors. Everything acknowledged is durable already; the order log writes the rest when the last handle is dropped.
    pub async fn shutdown(&self) {
        self.0.stopping.cancel();
        let serving = self.0.serving.lock().unwrap_or_else(PoisonError::into_inner).take();
        if let Some(serving) = serving {
            // Wait for the task to end. Its result does not matter.
            drop(serving.await);
        }
        let tasks = std::mem::take(&mut *self.0.tasks.lock().unwrap_or_else(PoisonError::into_inner));
        for task in tasks {
            task.abort();
            // The result only says that the task was cancelled.
            drop(task.await);
        }
        if let Err(error) = self.0.consensus.shutdown().await {
            tracing::warn!(%error, "consensus did not stop cleanly");
        }
        self.0.files.finish().await;
    }
}

fn not_leader(to: &ForwardToLeader<TypeConfig>) -> ProposeError {
    ProposeError::NotLeader { leader: to.leader_id.map(NodeId) }
}
