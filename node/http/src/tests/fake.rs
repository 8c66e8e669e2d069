//! A fake node without Raft, which applies every request at once. Tests can script its answers, and check whether a request has reached it.

mod port;
mod restored;

use std::collections::VecDeque;
use std::future::Future;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, OnceLock, RwLock};
use std::time::Duration;

use futures_util::FutureExt;
use holdfast_inventory::{
    Answer, Applied, Attempt, Batch, BatchResult, Bootstrap, BuyerRequest, ChainPayments, Command, CommandOutcome, Content, CreateSku,
    DiskId, Entry, Event, FirstMember, Incarnation, Inventory, Level, LogIndex, MemberCommand, MemberDone, MemberRecords, NodeId,
    OpenSession, OrderOption, OrderRef, Outcome, Params, Request, Secret, Seq, SessionId, SettingsPatch, SkuName, Stamp, Transition,
};
use holdfast_raft::backup::LogSource;
use holdfast_raft::{MemberError, SharedRestores};
use holdfast_storage::{DataDir, OpenMode, OrderLog};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use crate::overload::{Admission, AdmissionConfig, Flow, Waiting};
use crate::port::{Answered, HealthReply, Readiness, Resource, Unavailable, Work};
use crate::throttle::Meter;

const BATCH: usize = 2_048;

pub(crate) struct Fake {
    inventory: RwLock<Inventory>,
    restores: SharedRestores,
    orders: OrderLog,
    /// The Raft log that backups read. It stays empty.
    log_source: LogSource,
    applied: watch::Sender<LogIndex>,
    policy: watch::Sender<u64>,
    seq: AtomicU64,
    session: SessionId,
    _dir: tempfile::TempDir,
    entries: Mutex<Vec<Entry<'static>>>,
    /// The events of all applied entries, including those that did not reach the order log because `publishes` was off.
    history: Mutex<Vec<(LogIndex, Stamp, Vec<Event>)>>,
    /// If set, each applied entry is written to the order log and announced on `applied`. Tests clear it to simulate a lagging node.
    pub(crate) publishes: AtomicBool,
    /// If a test sets this to n, the nth next call of `await_applied` runs `publish`, which brings the order log up to date. The calls
    /// before it report success without doing so.
    pub(crate) publishes_at_wait: AtomicUsize,
    /// If set, the next request is applied twice, as if another node had received it too and had been faster.
    pub(crate) has_rival: AtomicBool,
    /// If set, the answer to a request lacks the events of its log entry, as if the node had skipped the entry by installing a snapshot.
    pub(crate) skips_entries: AtomicBool,
    /// How many more operator commands succeed. Later commands fail with `NoLeader`.
    pub(crate) commands_left: AtomicUsize,
    /// Makes every request panic.
    pub(crate) is_broken: AtomicBool,
    /// Scripted answers for the next requests. A request that gets a scripted answer is not applied.
    pub(crate) script: Mutex<VecDeque<Answer>>,
    /// If set, operator commands and linearizable reads fail with this error, and the node is not ready.
    pub(crate) unavailable: Mutex<Option<Unavailable>>,
    /// Number of requests and commands that reached the node.
    pub(crate) reached: AtomicUsize,
    /// Whether the node counts as up to date. A request for a read index sets this flag, but only if `read_index_comes` is set.
    pub(crate) is_fresh: AtomicBool,
    pub(crate) read_index_comes: AtomicBool,
    /// Whether the node reports full disks. The fake node still accepts orders then.
    pub(crate) shortage: Mutex<Option<Resource>>,
    /// If set, a health request takes its whole timeout, as if one member never answered.
    pub(crate) has_hanging_member: AtomicBool,
    /// The records of three members. Member commands change only these records, because the fake node has no Raft membership to update.
    records: Mutex<MemberRecords>,
    /// Makes changes of members fail.
    pub(crate) member_error: Mutex<Option<MemberError>>,
    readiness: OnceLock<Readiness>,
    /// The replies of the other members to a health request.
    pub(crate) others: Mutex<Vec<(NodeId, HealthReply)>>,
    meter: Meter,
    admission: Admission,
    /// The kinds of work that the node refuses as if it were overloaded.
    pub(crate) shed: Mutex<Vec<Work>>,
    pub(crate) leader: Mutex<Option<NodeId>>,
    /// Cluster time.
    pub(crate) now: AtomicU64,
    pub(crate) stopping: CancellationToken,
}

pub(crate) const NODE: NodeId = NodeId(1);
pub(crate) const START: u64 = 1_000_000_000_000;

impl Fake {
    /// A node of the newest level that sells `stock` units of the SKU `tee`, at most two per buyer. No jump of its clock is an outage.
    pub(crate) fn selling(stock: u64) -> Self {
        let fake = Self::at(Level::NEWEST, stock);
        fake.command(Command::SkipTime { until: Stamp(u64::MAX) });
        fake
    }

    /// A bootstrapped node of `level`, with an open session and the SKU `tee`.
    pub(crate) fn at(level: Level, stock: u64) -> Self {
        let fake = Self::empty(level);
        fake.apply(&Entry::Members(vec![NODE].into()));
        fake.command(Command::Bootstrap(Bootstrap { params: Params::default(), secret: Secret([7; 16]) }));
        fake.command(Command::OpenSession(OpenSession { node: NODE, incarnation: Incarnation(1), attempt: Attempt(1) }));
        let records = vec![FirstMember { node: NODE, disk: DiskId(1), weight: 1, votes: true }];
        fake.command(Command::RaiseWithMembers { to: level, records });
        fake.create("tee", stock, SettingsPatch { per_buyer_limit: Some(Some(2)), ..SettingsPatch::default() });
        fake
    }

    fn empty(level: Level) -> Self {
        let dir = tempfile::tempdir().unwrap();
        let data = DataDir::open(dir.path(), OpenMode::Create).unwrap();
        data.start(NODE).unwrap();
        data.raise_level(level).unwrap();
        let orders = data.orders().unwrap();
        Self {
            inventory: RwLock::new(Inventory::new()),
            restores: SharedRestores::default(),
            orders,
            log_source: LogSource::new(data.log().unwrap(), holdfast_raft::Trail::default()),
            applied: watch::Sender::new(LogIndex(0)),
            policy: watch::Sender::new(0),
            seq: AtomicU64::new(0),
            session: SessionId(3),
            _dir: dir,
            entries: Mutex::default(),
            history: Mutex::default(),
            publishes: AtomicBool::new(true),
            publishes_at_wait: AtomicUsize::new(0),
            has_rival: AtomicBool::new(false),
            skips_entries: AtomicBool::new(false),
            commands_left: AtomicUsize::new(usize::MAX),
            is_broken: AtomicBool::new(false),
            script: Mutex::default(),
            unavailable: Mutex::default(),
            reached: AtomicUsize::new(0),
            is_fresh: AtomicBool::new(true),
            read_index_comes: AtomicBool::new(true),
            shortage: Mutex::default(),
            has_hanging_member: AtomicBool::new(false),
            records: Mutex::new(three_members()),
            member_error: Mutex::default(),
            readiness: OnceLock::new(),
            others: Mutex::default(),
            meter: Meter::default(),
            admission: Admission::new(AdmissionConfig { batch: BATCH, request_ttl: Duration::ZERO, memory_bytes: 1, connections: 1 }),
            shed: Mutex::default(),
            leader: Mutex::new(Some(NODE)),
            now: AtomicU64::new(START),
            stopping: CancellationToken::new(),
        }
    }

    /// From now on all permits are taken, and the queue of callers without a key is full.
    pub(crate) fn overload(&self) {
        self.admission.leader_changed(true);
        for _ in 0..2 {
            let waiting = || Waiting { flow: Flow::default(), bytes: 0, lifetime: Duration::ZERO };
            Box::leak(Box::new(self.admission.enter(2 * BATCH, waiting).now_or_never()));
        }
    }

    /// Creates another SKU.
    pub(crate) fn create(&self, name: &str, stock: u64, settings: SettingsPatch) {
        self.command(Command::CreateSku(CreateSku { name: SkuName::of_text(name).unwrap(), stock, settings }));
    }

    /// Raises the cluster to the newest level, as its leader does before it serves.
    pub(crate) fn upgrade(&self) {
        self.command(Command::RaiseLevel { to: Level::NEWEST });
    }

    /// Advances cluster time.
    pub(crate) fn pass(&self, millis: u64) {
        self.now.fetch_add(millis, Ordering::Relaxed);
        self.command(Command::Tick);
    }

    pub(crate) fn command(&self, command: Command<'static>) -> (LogIndex, Stamp, CommandOutcome) {
        let Applied { index, stamp, outcome, .. } = self.log(command);
        (index, stamp, outcome)
    }

    fn log(&self, command: Command<'static>) -> Applied {
        self.apply(&Entry::Command(Stamp(self.now.load(Ordering::Relaxed)), command))
    }

    fn apply(&self, entry: &Entry<'static>) -> Applied {
        let mut inventory = self.inventory.write().unwrap();
        let next = LogIndex(inventory.last_index().0 + 1);
        let applied = inventory.apply(next, entry);
        self.entries.lock().unwrap().push(entry.clone());
        self.restores.follow(&inventory);
        self.policy.send_if_modified(|version| std::mem::replace(version, inventory.policy().version) != inventory.policy().version);
        self.history.lock().unwrap().push((applied.index, applied.stamp, applied.events.clone()));
        self.orders.erase(inventory.erased());
        drop(inventory);
        if self.publishes.load(Ordering::Relaxed) {
            self.orders.append(applied.index, applied.stamp, &applied.events).unwrap();
            self.applied.send_replace(applied.index);
        }
        applied
    }

    /// Turns `publishes` on again, and brings the order log up to date with the entries that were applied while it was off.
    pub(crate) fn publish(&self) {
        self.write_pages();
        self.applied.send_replace(self.inventory.read().unwrap().last_index());
        self.publishes.store(true, Ordering::Relaxed);
    }

    /// Brings the order log up to date, but announces no entry as applied.
    pub(crate) fn write_pages(&self) {
        for (index, stamp, events) in &*self.history.lock().unwrap() {
            self.orders.append(*index, *stamp, events).unwrap();
        }
    }

    /// Runs `act` without writing its events to the order log, which leaves a gap in history.
    pub(crate) async fn without_pages<T>(&self, act: impl Future<Output = T>) -> T {
        self.publishes.store(false, Ordering::Relaxed);
        let done = act.await;
        self.publishes.store(true, Ordering::Relaxed);
        self.command(Command::Tick);
        done
    }

    /// Loads the state from its own snapshot, as a restart does.
    pub(crate) fn reload(&self) {
        let (mut inventory, mut reader) = (self.inventory.write().unwrap(), holdfast_inventory::SnapshotReader::new());
        inventory.snapshot().for_each(|chunk| reader.push(&chunk).unwrap());
        *inventory = reader.finish().unwrap();
    }

    /// Fills the gaps in the order log, as a backfill does. The peer is a temporary order log that is built from `history`.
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

    pub(crate) fn judge(&self, request: BuyerRequest) -> Answered {
        assert!(!self.is_broken.load(Ordering::Relaxed), "planted");
        self.reached.fetch_add(1, Ordering::Relaxed);
        if let Some(answer) = self.script.lock().unwrap().pop_front() {
            return answer.into();
        }
        if self.has_rival.swap(false, Ordering::Relaxed) {
            self.judge(request.clone());
        }
        let seq = Seq(self.seq.fetch_add(1, Ordering::Relaxed) + 1);
        let batch = Command::Batch(Batch { session: self.session, seq, requests: vec![request.request] });
        let applied = self.log(batch);
        let (index, stamp) = (applied.index, applied.stamp);
        let CommandOutcome::Batch(batch) = &applied.outcome else { panic!("{:?}", applied.outcome) };
        let BatchResult::Judged(judged) = &batch.result else { panic!("{:?}", batch.result) };
        let answer = match judged.outcomes[0] {
            Outcome::Accepted { order, status } => Answer::Accepted { order, status, index, stamp },
            Outcome::Replayed { order } => Answer::Replayed { order },
            Outcome::Transitioned(step) => Answer::Transitioned { step, index, stamp },
            Outcome::Placed { place, changed } => Answer::Placed { place, changed, index, stamp },
            Outcome::Refused(refusal) => Answer::Refused { refusal, index, stamp },
            other @ Outcome::Returned { .. } => panic!("{other:?}"),
        };
        if self.skips_entries.load(Ordering::Relaxed) { answer.into() } else { Answered::new(answer, &[applied]) }
    }

    /// Cancels a confirmed order without a payment id, as another node would.
    pub(crate) fn cancel_unpaid(&self, order: OrderRef, content: Option<Content<'static>>) -> Answer {
        let payments = OrderOption::Payments(Arc::new(ChainPayments { unpaid: vec![order], ..ChainPayments::default() }));
        let request = Request::Cancel(Transition { order, content, apply_before: Stamp(u64::MAX) }).with(payments.into());
        self.judge(BuyerRequest { request, key: None, fingerprint: None, buyer: None }).answer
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
