//! A fake node without Raft, which applies every request at once. Tests can script its answers, and check whether a request has reached it.

use std::collections::VecDeque;
use std::future::Future;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, OnceLock, RwLock, RwLockReadGuard};

use holdfast_api::NodeCounters;
use holdfast_inventory::steward::{Change, Pending, Wait};
use holdfast_inventory::{
    Addresses, Answer, Ask, Attempt, Batch, BatchResult, Bootstrap, ClusterTime, Command, CommandOutcome, CreateSku, DiskId, Entry, Event,
    FirstMember, Incarnation, Inventory, Level, LogIndex, MemberCommand, MemberDone, MemberRecord, MemberRecords, Millis, NodeId,
    OpenSession, Outcome, Params, RecordChange, Secret, Seq, SessionId, SettingsPatch, SkuName, Stamp, Standing, Who,
};
use holdfast_raft::{MemberError, RecordList, RecordStatus};
use holdfast_storage::{DataDir, OpenMode, OrderLog};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use crate::port::{ClusterView, Condition, Heard, MemberView, Port, RaiseError, Readiness, Unavailable, Work};
use crate::throttle::Meter;

pub(crate) struct Fake {
    inventory: RwLock<Inventory>,
    orders: OrderLog,
    applied: watch::Sender<LogIndex>,
    policy: watch::Sender<u64>,
    seq: AtomicU64,
    session: SessionId,
    _dir: tempfile::TempDir,
    /// All applied entries, as a peer would have them.
    history: Mutex<Vec<(LogIndex, Stamp, Vec<Event>)>>,
    /// Whether applied entries reach the order log and the watchers of the applied index.
    pub(crate) publishes: AtomicBool,
    /// Makes every request panic.
    pub(crate) is_broken: AtomicBool,
    /// The next answers. Their requests are not applied.
    pub(crate) script: Mutex<VecDeque<Answer>>,
    /// Makes calls to the cluster fail.
    pub(crate) unavailable: Mutex<Option<Unavailable>>,
    /// Number of requests and commands that reached the node.
    pub(crate) reached: AtomicUsize,
    /// Whether the node has a freshness proof, and whether it can get one.
    pub(crate) is_fresh: AtomicBool,
    pub(crate) proof_comes: AtomicBool,
    /// Whether a member runs a build that knows no higher level.
    pub(crate) has_older_member: AtomicBool,
    /// Whether a member never answers.
    pub(crate) has_hanging_member: AtomicBool,
    /// The member records of three members. No steward carries their changes out.
    records: Mutex<MemberRecords>,
    /// Makes changes of members fail.
    pub(crate) member_error: Mutex<Option<MemberError>>,
    readiness: OnceLock<Readiness>,
    /// What other members say about themselves.
    pub(crate) others: Mutex<Vec<(NodeId, Heard)>>,
    meter: Meter,
    /// What the node sheds.
    pub(crate) shed: Mutex<Vec<Work>>,
    /// Cluster time.
    pub(crate) now: AtomicU64,
    pub(crate) stopping: CancellationToken,
}

pub(crate) const NODE: NodeId = NodeId(1);
pub(crate) const START: u64 = 1_000_000_000_000;

impl Fake {
    /// A bootstrapped node with an open session. It sells `stock` units of the SKU `tee`, at most two per buyer.
    pub(crate) fn selling(stock: u64) -> Self {
        let dir = tempfile::tempdir().unwrap();
        let data = DataDir::open(dir.path(), OpenMode::Create).unwrap();
        data.start(NODE).unwrap();
        let orders = data.orders().unwrap();
        let fake = Self {
            inventory: RwLock::new(Inventory::new()),
            orders,
            applied: watch::Sender::new(LogIndex(0)),
            policy: watch::Sender::new(0),
            seq: AtomicU64::new(0),
            session: SessionId(3),
            _dir: dir,
            history: Mutex::default(),
            publishes: AtomicBool::new(true),
            is_broken: AtomicBool::new(false),
            script: Mutex::default(),
            unavailable: Mutex::default(),
            reached: AtomicUsize::new(0),
            is_fresh: AtomicBool::new(true),
            proof_comes: AtomicBool::new(true),
            has_older_member: AtomicBool::new(false),
            has_hanging_member: AtomicBool::new(false),
            records: Mutex::new(three_members()),
            member_error: Mutex::default(),
            readiness: OnceLock::new(),
            others: Mutex::default(),
            meter: Meter::default(),
            shed: Mutex::default(),
            now: AtomicU64::new(START),
            stopping: CancellationToken::new(),
        };
        fake.apply(&Entry::Members(vec![NODE].into()));
        fake.command(Command::Bootstrap(Bootstrap { params: Params::default(), secret: Secret([7; 16]) }));
        fake.command(Command::OpenSession(OpenSession { node: NODE, incarnation: Incarnation(1), attempt: Attempt(1) }));
        fake.create("tee", stock, SettingsPatch { per_buyer_limit: Some(Some(2)), ..SettingsPatch::default() });
        fake
    }

    /// Creates another SKU.
    pub(crate) fn create(&self, name: &str, stock: u64, settings: SettingsPatch) {
        self.command(Command::CreateSku(CreateSku { name: SkuName::of_text(name).unwrap(), stock, settings }));
    }

    /// Raises the level as a leader does.
    pub(crate) fn raise(&self, to: Level, by: Option<Who>) {
        let records = vec![FirstMember { node: NODE, disk: DiskId(1), weight: 1, votes: true }];
        let is_first = to >= Level::MEMBERS && self.inventory.read().unwrap().level() < Level::MEMBERS;
        self.command(if is_first { Command::RaiseWithMembers { to, records } } else { Command::RaiseLevel { to }.by(by) });
    }

    /// Advances cluster time.
    pub(crate) fn pass(&self, millis: u64) {
        self.now.fetch_add(millis, Ordering::Relaxed);
        self.command(Command::Tick);
    }

    pub(crate) fn command(&self, command: Command<'static>) -> (LogIndex, Stamp, CommandOutcome) {
        self.apply(&Entry::Command(Stamp(self.now.load(Ordering::Relaxed)), command))
    }

    fn apply(&self, entry: &Entry<'_>) -> (LogIndex, Stamp, CommandOutcome) {
        let mut inventory = self.inventory.write().unwrap();
        let next = LogIndex(inventory.last_index().0 + 1);
        let applied = inventory.apply(next, entry);
        self.policy.send_if_modified(|version| std::mem::replace(version, inventory.policy().version) != inventory.policy().version);
        self.history.lock().unwrap().push((applied.index, applied.stamp, applied.events.clone()));
        drop(inventory);
        if self.publishes.load(Ordering::Relaxed) {
            self.orders.append(applied.index, applied.stamp, &applied.events).unwrap();
            self.applied.send_replace(applied.index);
        }
        (applied.index, applied.stamp, applied.outcome)
    }

    /// Runs `act` without writing its events to the order log, so that these pages are missing.
    pub(crate) async fn without_pages<T>(&self, act: impl Future<Output = T>) -> T {
        self.publishes.store(false, Ordering::Relaxed);
        let done = act.await;
        self.publishes.store(true, Ordering::Relaxed);
        self.command(Command::Tick);
        done
    }

    /// Fetches missing pages from a peer.
    pub(crate) fn fill_in(&self) {
        let dir = tempfile::tempdir().unwrap();
        let data = DataDir::open(dir.path(), OpenMode::Create).unwrap();
        data.start(NODE).unwrap();
        let peer = data.orders().unwrap();
        for (index, stamp, events) in &*self.history.lock().unwrap() {
            peer.append(*index, *stamp, events).unwrap();
        }
        while let Some(gap) = self.orders.missing().first() {
            self.orders.install(&peer.pages(gap.from, gap.through, usize::MAX).unwrap().unwrap()).unwrap();
        }
    }

    pub(crate) fn judge(&self, ask: Ask) -> Answer {
        assert!(!self.is_broken.load(Ordering::Relaxed), "planted");
        self.reached.fetch_add(1, Ordering::Relaxed);
        if let Some(answer) = self.script.lock().unwrap().pop_front() {
            return answer;
        }
        let seq = Seq(self.seq.fetch_add(1, Ordering::Relaxed) + 1);
        let batch = Command::Batch(Batch { session: self.session, seq, requests: vec![ask.request] });
        let (index, stamp, outcome) = self.command(batch);
        let CommandOutcome::Batch(batch) = outcome else { panic!("{outcome:?}") };
        let BatchResult::Judged(judged) = batch.result else { panic!("{:?}", batch.result) };
        match judged.outcomes[0] {
            Outcome::Accepted { order, status } => Answer::Accepted { order, status, index, stamp },
            Outcome::Replayed { order } => Answer::Replayed { order },
            Outcome::Transitioned(step) => Answer::Transitioned { step, index, stamp },
            Outcome::Placed { place, changed } => Answer::Placed { place, changed, index, stamp },
            Outcome::Refused(refusal) => Answer::Refused { refusal, index, stamp },
            other @ Outcome::Returned { .. } => panic!("{other:?}"),
        }
    }

    fn change(&self, command: &MemberCommand) -> Result<MemberDone, MemberError> {
        self.reached.fetch_add(1, Ordering::Relaxed);
        self.member_error.lock().unwrap().clone().map_or(Ok(()), Err)?;
        let mut records = self.records.lock().unwrap();
        let next = records.after(command).map_err(MemberError::Refused)?;
        let changed = next != *records;
        *records = next;
        Ok(MemberDone { node: command.node(), changed, index: *self.applied.borrow() })
    }

    fn available(&self) -> Result<(), Unavailable> {
        self.unavailable.lock().unwrap().map_or(Ok(()), Err)
    }
}

fn three_members() -> MemberRecords {
    let first = |node| FirstMember { node: NodeId(node), disk: DiskId(node.into()), weight: 1, votes: true };
    MemberRecords::first(&[1, 2, 3].map(NodeId), &[1, 2, 3].map(first))
}

impl Port for Arc<Fake> {
    async fn submit(&self, ask: Ask) -> Answer {
        self.judge(ask)
    }

    async fn submit_many(&self, asks: Vec<Ask>) -> Vec<Answer> {
        asks.into_iter().map(|ask| self.judge(ask)).collect()
    }

    async fn operate(&self, command: Command<'static>) -> Result<(LogIndex, Stamp, CommandOutcome), Unavailable> {
        self.reached.fetch_add(1, Ordering::Relaxed);
        self.available()?;
        Ok(self.command(command))
    }

    async fn linearize(&self) -> Result<LogIndex, Unavailable> {
        self.available()?;
        Ok(*self.applied.borrow())
    }

    async fn await_applied(&self, index: LogIndex) -> bool {
        index <= *self.applied.borrow()
    }

    async fn await_notice(&self) {}

    async fn ask_freshness(&self) -> bool {
        let comes = self.proof_comes.load(Ordering::Relaxed);
        self.is_fresh.fetch_or(comes, Ordering::Relaxed);
        comes
    }

    fn inventory(&self) -> RwLockReadGuard<'_, Inventory> {
        self.inventory.read().unwrap()
    }

    fn orders(&self) -> &OrderLog {
        &self.orders
    }

    fn time(&self) -> ClusterTime {
        ClusterTime { now: Stamp(self.now.load(Ordering::Relaxed)), error: Millis(5) }
    }

    fn node(&self) -> NodeId {
        NODE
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

    fn is_proven(&self) -> bool {
        self.is_fresh()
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

    fn sheds(&self, work: Work) -> bool {
        self.shed.lock().unwrap().contains(&work)
    }

    fn readiness(&self) -> Result<(), String> {
        self.available().map_err(|_| "no leader is known".to_owned())
    }

    fn report_readiness(&self, readiness: Readiness) {
        self.readiness.get_or_init(|| readiness);
    }

    async fn health(&self, within: std::time::Duration) -> Vec<(NodeId, Heard)> {
        if self.has_hanging_member.load(Ordering::Relaxed) {
            tokio::time::sleep(within).await;
        }
        let own = Condition { unready: self.readiness.get().unwrap()().err(), missing: self.orders.missing(), alarms: Vec::new() };
        [(NODE, Heard::Said(own))].into_iter().chain(self.others.lock().unwrap().clone()).collect()
    }

    async fn raise_level(&self, level: Level, by: Option<Who>) -> Result<Level, RaiseError> {
        if self.has_older_member.load(Ordering::Relaxed) {
            return Err(RaiseError::OlderMembers(vec![NodeId(3)]));
        }
        self.raise(level, by);
        Ok(self.inventory().level())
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
            space: holdfast_api::Space::default(),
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
