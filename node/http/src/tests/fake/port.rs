//! Implements `Port`, the trait through which the handlers call a node, for the fake node.

use std::sync::atomic::Ordering;
use std::sync::{Arc, RwLockReadGuard};

use holdfast_api::{NodeCounters, NodeFacts};
use holdfast_inventory::membership_reconciler::{Change, Pending, Wait};
use holdfast_inventory::{
    Addresses, BuyerRequest, ClusterTime, Command, CommandOutcome, Inventory, Level, LogIndex, MemberCommand, MemberDone, MemberRecord,
    Millis, NodeId, RecordChange, Stamp, Standing, Who,
};
use holdfast_raft::backup::LogSource;
use holdfast_raft::{Cleanliness, MemberError, RecordList, RecordStatus, SharedRestores};
use holdfast_storage::OrderLog;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use super::{Fake, NODE};
use crate::overload::Admission;
use crate::port::{Answered, ClusterView, Condition, HealthReply, MemberView, Port, Readiness, Resource, Unavailable, Work};
use crate::throttle::Meter;

impl Port for Arc<Fake> {
    async fn submit(&self, request: BuyerRequest) -> Answered {
        self.judge(request)
    }

    /// A real node parses uploaded spreadsheets in a child process of `holdfast`. The fake node names a program that always fails instead,
    /// so only the system tests cover that child process.
    fn program(&self) -> std::io::Result<std::path::PathBuf> {
        Ok("/bin/false".into())
    }

    async fn submit_many(&self, requests: Vec<BuyerRequest>) -> Vec<Answered> {
        requests.into_iter().map(|request| self.judge(request)).collect()
    }

    async fn operate(&self, command: Command<'static>) -> Result<(LogIndex, Stamp, CommandOutcome), Unavailable> {
        self.reached.fetch_add(1, Ordering::Relaxed);
        self.available()?;
        self.commands_left
            .try_update(Ordering::Relaxed, Ordering::Relaxed, |left| left.checked_sub(1))
            .map_err(|_| Unavailable::NoLeader)?;
        Ok(self.command(command))
    }

    async fn linearize(&self) -> Result<LogIndex, Unavailable> {
        self.available()?;
        Ok(*self.applied.borrow())
    }

    async fn await_applied(&self, index: LogIndex) -> bool {
        let waits = self.publishes_at_wait.try_update(Ordering::Relaxed, Ordering::Relaxed, |waits| waits.checked_sub(1));
        if waits == Ok(1) {
            self.publish();
        }
        waits.is_ok() || index <= *self.applied.borrow()
    }

    async fn await_notice(&self) {}

    async fn request_read_index(&self) -> bool {
        let comes = self.read_index_comes.load(Ordering::Relaxed);
        self.is_fresh.fetch_or(comes, Ordering::Relaxed);
        comes
    }

    fn inventory(&self) -> RwLockReadGuard<'_, Inventory> {
        self.inventory.read().unwrap()
    }

    fn restores(&self) -> &SharedRestores {
        &self.restores
    }

    fn orders(&self) -> &OrderLog {
        &self.orders
    }

    fn share_disk(&self, _: Option<u64>) -> Option<holdfast_api::BackupDisk> {
        None
    }

    fn log_source(&self) -> &LogSource {
        &self.log_source
    }

    fn time(&self) -> ClusterTime {
        ClusterTime { now: Stamp(self.now.load(Ordering::Relaxed)), error: Millis(5) }
    }

    fn node(&self) -> NodeId {
        NODE
    }

    fn leader(&self) -> Option<NodeId> {
        *self.leader.lock().unwrap()
    }

    fn cluster_id(&self) -> u128 {
        9
    }

    fn is_fresh(&self) -> bool {
        self.is_fresh.load(Ordering::Relaxed)
    }

    fn fresh_as_of(&self) -> Option<Stamp> {
        self.is_fresh().then(|| self.time().earliest())
    }

    fn has_recent_read_index(&self) -> bool {
        self.is_fresh()
    }

    fn sku_numbers(&self) -> u32 {
        self.inventory().sku_numbers()
    }

    fn policy_version(&self) -> u64 {
        *self.policy.borrow()
    }

    fn policy_changes(&self) -> watch::Receiver<u64> {
        self.policy.subscribe()
    }

    fn meter(&self) -> &Meter {
        &self.meter
    }

    fn shortage(&self) -> Option<Resource> {
        *self.shortage.lock().unwrap()
    }

    fn admission(&self) -> &Admission {
        &self.admission
    }

    fn sheds(&self, work: Work) -> bool {
        self.shed.lock().unwrap().contains(&work)
    }

    fn readiness(&self) -> Result<(), String> {
        self.available().map_err(|_| "no leader is known".to_owned())
    }

    fn report_readiness(&self, readiness: Readiness) {
        self.readiness.get_or_init(|| readiness);
    }

    async fn health(&self, within: std::time::Duration) -> Vec<(NodeId, HealthReply)> {
        if self.has_hanging_member.load(Ordering::Relaxed) {
            tokio::time::sleep(within).await;
        }
        let own = Condition { unready: self.readiness.get().unwrap()().err(), missing: self.orders.missing(), alarms: Vec::new() };
        [(NODE, HealthReply::Received(own))].into_iter().chain(self.others.lock().unwrap().clone()).collect()
    }

    async fn facts(&self, _within: std::time::Duration) -> Vec<(NodeId, NodeFacts)> {
        let mut facts = NodeFacts::default();
        facts.newest_level = Level::NEWEST.0;
        vec![(NODE, facts)]
    }

    async fn cluster(&self) -> ClusterView {
        let applied = *self.applied.borrow();
        let member = MemberView {
            node: NODE,
            is_voter: true,
            api: "a".into(),
            admin: "b".into(),
            peer: "c".into(),
            disk: Some(5),
            is_alive: Some(true),
            lag: Some(0),
            lag_ms: Some(0),
            session: Some(self.session),
            clock_offset_ms: None,
            version: None,
            standing: Standing::Member,
            is_drained: false,
        };
        let (leader, term, committed) = (Some(NODE), 1, applied);
        ClusterView {
            cluster_id: self.cluster_id(),
            leader,
            term,
            committed,
            applied,
            members: vec![member],
            used_bytes: 1,
            free_bytes: 2,
            set_aside: 0,
            missing_files: 0,
            alarms: 0,
            comparisons: Vec::new(),
            space: holdfast_api::Space::default(),
            cleanliness: Cleanliness::default(),
            memory_free_bytes: None,
            memory_percent: None,
            sync: None,
            round_trips: Vec::new(),
        }
    }

    async fn counters(&self) -> Vec<NodeCounters> {
        Vec::new()
    }

    async fn member_records(&self) -> RecordList {
        let records = self.records.lock().unwrap();
        let one = |record: &MemberRecord| RecordStatus {
            standing: records.standing(record.node).unwrap(),
            votes: records.membership().votes(record.node),
            addresses: Addresses { peer: "c".into(), api: "a".into(), admin: "b".into() },
            sells: records.may_sell(record.node),
            behind: Some(if record.node == NODE { 0 } else { u64::MAX }),
            silent: Some(Millis(3)),
            record: record.clone(),
        };
        let pending = records.vote_change().map(|node| Pending { node, change: Change::Leave, wait: Wait::Turn });
        RecordList { leader: Some(NODE), records: records.iter().map(one).collect(), pending: pending.into_iter().collect() }
    }

    async fn set_member(&self, node: NodeId, change: RecordChange, _no_spare: bool, _by: Option<Who>) -> Result<MemberDone, MemberError> {
        self.change(&MemberCommand::Set { node, change })
    }

    async fn remove_member(&self, node: NodeId, no_spare: bool, _by: Option<Who>) -> Result<MemberDone, MemberError> {
        if no_spare { self.change(&MemberCommand::Remove { node }) } else { Err(MemberError::NoSpare { node }) }
    }

    async fn transfer_leader(&self, to: Option<NodeId>) -> Result<NodeId, MemberError> {
        self.reached.fetch_add(1, Ordering::Relaxed);
        Ok(to.unwrap_or(NodeId(2)))
    }

    fn request_ttl(&self) -> Millis {
        Millis(2_000)
    }

    fn applied(&self) -> watch::Receiver<LogIndex> {
        self.applied.subscribe()
    }

    fn stopping(&self) -> CancellationToken {
        self.stopping.clone()
    }
}
