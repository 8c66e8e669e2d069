//! The runtime's side of the interface to the HTTP handlers.

use std::sync::RwLockReadGuard;
use std::sync::atomic::Ordering;

use holdfast_api::{NodeCounters, NodeFacts};
use holdfast_inventory::desk::{Answer, BuyerRequest, ClusterTime};
use holdfast_inventory::{Command, CommandOutcome, Inventory, LogIndex, MemberDone, Millis, NodeId, RecordChange, Stamp, Who};
use holdfast_node_http::overload::Admission;
use holdfast_node_http::port::{Answered, ClusterView, HealthReply, Port, Readiness, Resource, Unavailable, Work};
use holdfast_node_http::throttle::Meter;
use holdfast_node_process::locks::read;
use holdfast_raft::backup::LogSource;
use holdfast_raft::{MemberError, RecordList, SharedRestores};
use holdfast_storage::OrderLog;
use tokio::sync::{oneshot, watch};
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use super::waiter::{Many, Waiter};
use super::{Runtime, limits};

/// A started runtime with its Raft node. Handlers exist only after consensus has started.
#[derive(Clone)]
pub struct Serving {
    runtime: std::sync::Arc<Runtime>,
    raft: holdfast_raft::RaftNode,
}

impl Serving {
    /// Returns `None` if it is called before [`Runtime::start`].
    pub fn new(runtime: &std::sync::Arc<Runtime>) -> Option<Self> {
        Some(Self { runtime: std::sync::Arc::clone(runtime), raft: runtime.consensus()?.clone() })
    }
}

impl Port for Serving {
    async fn submit(&self, request: BuyerRequest) -> Answered {
        let (sender, receiver) = oneshot::channel();
        self.runtime.admit(request, Waiter::One(sender));
        // The Desk answers every request. A dropped sender means that the node is stopping.
        receiver.await.unwrap_or_else(|_| Answer::OutcomeUnknown.into())
    }

    fn program(&self) -> std::io::Result<std::path::PathBuf> {
        holdfast_node_process::confined::own_program()
    }

    async fn submit_many(&self, requests: Vec<BuyerRequest>) -> Vec<Answered> {
        let count = requests.len();
        if count == 0 {
            return Vec::new();
        }
        let (many, receiver) = Many::new(count);
        self.runtime.admit_many(requests, &many);
        drop(many);
        receiver.await.unwrap_or_else(|_| vec![Answer::OutcomeUnknown.into(); count])
    }

    async fn operate(&self, command: Command<'static>) -> Result<(LogIndex, Stamp, CommandOutcome), Unavailable> {
        if self.runtime.draining.load(Ordering::Acquire) {
            return Err(Unavailable::Draining);
        }
        self.runtime.command(&command).await
    }

    async fn linearize(&self) -> Result<LogIndex, Unavailable> {
        let index = self.runtime.read_index().await?;
        let is_applied = self.raft.await_applied(index, limits::AWAIT_APPLIED).await;
        if is_applied && self.raft.may_serve() { Ok(index) } else { Err(Unavailable::Stale) }
    }

    async fn await_applied(&self, index: LogIndex) -> bool {
        self.raft.await_applied(index, limits::AWAIT_APPLIED).await
    }

    async fn await_notice(&self) {
        if !self.runtime.learns_commits_at_once()
            && let Some(index) = self.raft.last_unapplied()
        {
            // Boxed, so that the futures of the hot paths stay small.
            Box::pin(self.raft.await_applied(index, limits::AWAIT_NOTICE)).await;
        }
    }

    async fn request_read_index(&self) -> bool {
        let asked = self.runtime.clock.moment();
        let mut read_indexes = self.runtime.last_read_index.subscribe();
        let arrived = async {
            loop {
                self.runtime.probe_wanted.notify_one();
                drop(timeout(limits::READ_TRY_TIMEOUT, read_indexes.changed()).await);
                if read_indexes.borrow_and_update().is_some_and(|last_read_index| last_read_index.sent >= asked) {
                    return;
                }
            }
        };
        timeout(limits::READ_TIMEOUT, arrived).await.is_ok()
    }

    fn inventory(&self) -> RwLockReadGuard<'_, Inventory> {
        read(self.raft.inventory())
    }

    fn restores(&self) -> &SharedRestores {
        self.raft.restores()
    }

    fn orders(&self) -> &OrderLog {
        self.raft.orders()
    }

    fn share_disk(&self, growth_bytes: Option<u64>) -> Option<holdfast_api::BackupDisk> {
        self.runtime.share_disk(growth_bytes)
    }

    fn log_source(&self) -> &LogSource {
        self.raft.log_source()
    }

    fn time(&self) -> ClusterTime {
        self.runtime.clock.cluster()
    }

    fn credential_time(&self) -> Stamp {
        self.runtime.clock.for_credentials()[0]
    }

    fn latest_credential_time(&self) -> Stamp {
        self.runtime.clock.for_credentials()[1]
    }

    fn node(&self) -> NodeId {
        self.runtime.config.node
    }

    fn leader(&self) -> Option<NodeId> {
        self.raft.leader().borrow().leader
    }

    fn cluster_id(&self) -> u128 {
        super::status::cluster_id(&self.raft)
    }

    fn is_fresh(&self) -> bool {
        let now = self.runtime.clock.moment();
        self.runtime
            .last_read_index
            .borrow()
            .is_some_and(|last_read_index| now.since(last_read_index.sent) <= self.runtime.config.desk.fresh_for)
    }

    fn fresh_as_of(&self) -> Option<Stamp> {
        self.runtime.last_read_index.borrow().map(|last_read_index| last_read_index.as_of)
    }

    fn has_recent_read_index(&self) -> bool {
        self.runtime.has_recent_read_index()
    }

    fn sku_numbers(&self) -> u32 {
        self.runtime.sku_numbers.load(Ordering::Acquire)
    }

    fn policy_version(&self) -> u64 {
        self.runtime.access.load(Ordering::Acquire)
    }

    fn policy_changes(&self) -> watch::Receiver<u64> {
        self.runtime.access_changes.subscribe()
    }

    fn meter(&self) -> &Meter {
        &self.runtime.meter
    }

    fn shortage(&self) -> Option<Resource> {
        self.runtime.shortage()
    }

    fn shortage_age(&self) -> Millis {
        self.runtime.shortage_age()
    }

    fn admission(&self) -> &Admission {
        &self.runtime.admission
    }

    fn sheds(&self, work: Work) -> bool {
        self.runtime.delay.sheds(work, self.request_ttl())
    }

    fn readiness(&self) -> Result<(), String> {
        self.runtime.readiness(&self.raft)
    }

    fn report_readiness(&self, readiness: Readiness) {
        self.runtime.readiness.get_or_init(|| readiness);
    }

    async fn health(&self, within: std::time::Duration) -> Vec<(NodeId, HealthReply)> {
        self.runtime.health(&self.raft, within).await
    }

    async fn facts(&self, within: std::time::Duration) -> Vec<(NodeId, NodeFacts)> {
        self.runtime.facts(&self.raft, within).await
    }

    async fn cluster(&self) -> ClusterView {
        self.runtime.cluster(&self.raft).await
    }

    async fn counters(&self) -> Vec<NodeCounters> {
        self.runtime.counters(&self.raft).await
    }

    async fn member_records(&self) -> RecordList {
        self.raft.member_records().await
    }

    async fn set_member(&self, node: NodeId, change: RecordChange, no_spare: bool, by: Option<Who>) -> Result<MemberDone, MemberError> {
        self.raft.set_member(node, change, no_spare, by).await
    }

    async fn remove_member(&self, node: NodeId, no_spare: bool, by: Option<Who>) -> Result<MemberDone, MemberError> {
        self.raft.remove_member(node, no_spare, by).await
    }

    async fn transfer_leader(&self, to: Option<NodeId>) -> Result<NodeId, MemberError> {
        self.raft.transfer_leader(to).await
    }

    fn request_ttl(&self) -> Millis {
        self.runtime.config.request_ttl
    }

    fn applied(&self) -> watch::Receiver<LogIndex> {
        self.runtime.applied.subscribe()
    }

    fn stopping(&self) -> CancellationToken {
        self.runtime.leaving.clone()
    }
}
