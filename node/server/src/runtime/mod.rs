//! The runtime connects the Desk, the clock and the leader's stock policy with Raft.
//!
//! Promises:
//!
//! * A node acknowledges an order only after it has applied the order's entry itself.
//! * Every wait is bounded, and no lock is held across an await.
//! * Locks are taken in one order: first the Desk, then the state.
//!
//! | module | holds |
//! |---|---|
//! | `desk_side`, `views`, `waiter` | the Desk, its effects, its view of the state, its answers |
//! | `background_tasks` | background tasks of every node: sessions, read indexes, reports |
//! | `proposals`, `group` | how batches reach the log: the proposer, and group commit on the leader |
//! | `leader_side`, `peer_reports`, `hand_over` | the leader's policy, the reports that it receives, and when it lets another node lead |
//! | `links`, `answers`, `message` | messages to the leader and from other nodes |
//! | `clock`, `steering`, `alarm` | time and how the leader keeps it; timers |
//! | `charges`, `delay` | shares the counts of rate limits; measures the load |
//! | `port`, `status`, `counters` | the interface of the HTTP handlers, and the cluster's status |
//! | `readiness`, `health`, `level` | whether this node can sell; asks the members how they are; asks a leader of 0.8.0 for the level |
//! | `facts`, `settings` | what each node reports of its set-up; warns of settings that differ from its file |
//! | `digests`, `outvoted` | compares the state with that of the other members; stops a node that differs |
//! | `space`, `memory` | stopping new orders before disks or memory are full |
//! | `superseded` | stopping all when a restored cluster has replaced this one |
//! | `shared_disk` | a backup on the node's file system |

mod alarm;
mod answers;
mod background_tasks;
mod charges;
pub(crate) mod clock;
mod counters;
mod delay;
mod desk_side;
mod digests;
mod facts;
mod group;
mod hand_over;
mod health;
mod leader_side;
mod level;
pub mod limits;
mod links;
mod memory;
mod message;
mod outvoted;
mod peer_reports;
mod port;
mod proposals;
mod readiness;
mod settings;
mod shared_disk;
mod space;
mod status;
mod steering;
mod superseded;
mod views;
mod waiter;

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64};
use std::sync::{Arc, Mutex, OnceLock, RwLockReadGuard, Weak};

use bytes::Bytes;
use holdfast_inventory::desk::{Desk, DeskConfig};
use holdfast_inventory::reconcile::{ReconcileConfig, Reconciler};
use holdfast_inventory::{Applied, LogIndex, Millis, MonotonicTime, NodeId, OpenSession, SkuId, Stamp};
use holdfast_node_http::Gate;
use holdfast_node_http::metrics::Metrics;
use holdfast_node_http::overload::{Admission, AdmissionConfig};
use holdfast_node_http::port::Readiness;
use holdfast_node_http::throttle::Meter;
use holdfast_node_process::locks::read;
use holdfast_raft::RaftNode;
use tokio::sync::{Notify, mpsc, watch};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use alarm::Alarm;
use delay::Delay;
use group::{Batch, Group};
use peer_reports::PeerReports;
use waiter::Waiter;

pub use answers::Answers;
pub(crate) use clock::Clock;
pub(crate) use outvoted::outvoted;
pub use port::Serving;

/// Configuration of the runtime.
#[derive(Clone, Debug)]
#[allow(clippy::struct_excessive_bools, reason = "independent keys of the configuration")]
pub struct RuntimeConfig {
    /// This node's id.
    pub node: NodeId,
    /// The Desk's times and bounds. The data directory provides its incarnation.
    pub desk: DeskConfig,
    /// The bounds of admission control.
    pub admission: AdmissionConfig,
    /// The stock policy's ratios and times.
    pub reconcile: ReconcileConfig,
    /// Time from the admission of a request to its deadline.
    pub request_ttl: Millis,
    /// Interval of the reports to the leader.
    pub report_every: std::time::Duration,
    /// Interval at which the leader's policy checks the stock.
    pub reconcile_every: std::time::Duration,
    /// The data directory, for the disk usage.
    pub data: std::path::PathBuf,
    /// Added to the wall clock, to simulate clock faults in tests.
    pub wall_offset_ms: i64,
    /// Whether a restarted node asks its time service before it lets cluster time jump.
    pub asks_time_service: bool,
    /// The replicated parameters that the configuration file sets explicitly, each with the file's value.
    pub named_params: Vec<(&'static str, u64)>,
    /// The shortest election timeout. Only reported to operators.
    pub election_timeout: Millis,
    /// Whether the HTTP listeners require TLS. Only reported to operators.
    pub tls_only: bool,
    /// Whether this node keeps the cluster at the level of the previous release.
    pub hold_upgrade: bool,
    /// The members on this node's machine, itself included.
    pub nodes_on_machine: u64,
    /// Whether this node's lack of memory counts towards stopping new orders.
    pub reserve_memory: bool,
    /// Makes the allocator return its unused memory to the system.
    pub release_memory: fn(),
}

/// The runtime of a node. A process has one, which all tasks and handlers share.
pub struct Runtime {
    config: RuntimeConfig,
    clock: Arc<Clock>,
    metrics: Arc<Metrics>,
    core: OnceLock<Core>,
    /// The applied entries that the Desk is processing. Any thread that calls the Desk may have to deliver some of their answers.
    settling: Mutex<Option<Arc<[Applied]>>>,
    alarm: Alarm,
    /// The queue of batches for the task that sends them to the leader. The Desk has one batch in flight, so a short queue is enough.
    proposals: mpsc::Sender<Bytes>,
    /// When the batch in flight was first proposed, in microseconds. Zero without a batch in flight.
    proposed_at: AtomicU64,
    /// Until when the leader notifies this node of commits without delay, because it has sent a batch. In microseconds of monotonic time.
    awaits_until: AtomicU64,
    /// The leader's group commit.
    group: Mutex<Group<Batch>>,
    group_alarm: Alarm,
    /// Batches that this node queued as the leader and that consensus dropped.
    dropped: mpsc::Sender<(NodeId, Bytes)>,
    session_wanted: watch::Sender<Option<OpenSession>>,
    probe_wanted: Notify,
    report_wanted: Notify,
    refills: Mutex<BTreeMap<SkuId, (u64, u64)>>,
    applied: watch::Sender<LogIndex>,
    last_read_index: watch::Sender<Option<AppliedReadIndex>>,
    /// The version of the access policy that this node has applied. Every request reads the atomic; tasks wait for a change on the channel.
    access: AtomicU64,
    access_changes: watch::Sender<u64>,
    /// How many SKUs this node has seen created. Every order reads it.
    sku_numbers: AtomicU32,
    meter: Meter,
    admission: Admission,
    delay: Delay,
    policy: Mutex<Reconciler>,
    policy_wanted: Notify,
    shared_disk: shared_disk::SharedDisk,
    reports: Mutex<PeerReports>,
    space: Mutex<space::Space>,
    memory: Mutex<memory::Memory>,
    /// The function that answers `/readyz`. The HTTP gate supplies it later, because the gate is created after the runtime.
    readiness: OnceLock<Readiness>,
    /// Set when this node is outvoted: the last entry whose orders it has written down.
    outvoted_listed: OnceLock<LogIndex>,
    /// The HTTP gate. The reference is weak, because the gate owns the runtime.
    gate: OnceLock<Weak<Gate<Serving>>>,
    /// The members for which a leader of 0.8.0 waits before it raises the level.
    level_awaits: Mutex<Vec<NodeId>>,
    leads: AtomicBool,
    /// Whether the node had a majority at the last check.
    had_majority: AtomicBool,
    /// Whether the node reached a majority but has not caught up with it.
    is_behind: AtomicBool,
    /// Whether the node had requests of buyers since the last report.
    asked: AtomicBool,
    draining: AtomicBool,
    drained: Notify,
    stopping: CancellationToken,
    /// Cancelled when the node drains, so that event streams end and the listeners can close.
    leaving: CancellationToken,
    tasks: TaskTracker,
}

/// The parts that exist only after consensus has started. A Desk belongs to one incarnation of the data directory.
struct Core {
    raft: RaftNode,
    desk: Mutex<Desk<Waiter>>,
}

/// Records that this node has caught up with a read index: its state includes everything that was committed before `sent`.
#[derive(Clone, Copy, Debug)]
pub struct AppliedReadIndex {
    /// When the node requested the read index, in monotonic time.
    pub sent: MonotonicTime,
    /// The same moment in cluster time, minus the error bound.
    pub as_of: Stamp,
}

/// The receiving ends of the runtime's queues of batches. `Runtime::new` returns them, and [`Runtime::start`] gives them to its tasks.
pub struct Intake {
    proposals: mpsc::Receiver<Bytes>,
    dropped: mpsc::Receiver<(NodeId, Bytes)>,
}

impl Runtime {
    /// Creates a runtime without its Raft node, which needs the runtime as its observer and service at the start.
    pub fn new(config: RuntimeConfig, metrics: Arc<Metrics>) -> (Arc<Self>, Intake) {
        let (proposals, to_propose) = mpsc::channel(limits::PROPOSALS_QUEUED);
        let (dropped, to_repeat) = mpsc::channel(limits::PROPOSALS_QUEUED);
        let runtime = Self {
            clock: Arc::new(Clock::start(config.wall_offset_ms)),
            metrics,
            core: OnceLock::new(),
            settling: Mutex::default(),
            alarm: Alarm::default(),
            proposals,
            proposed_at: AtomicU64::new(0),
            awaits_until: AtomicU64::new(0),
            group: Mutex::default(),
            group_alarm: Alarm::default(),
            dropped,
            session_wanted: watch::Sender::new(None),
            probe_wanted: Notify::new(),
            report_wanted: Notify::new(),
            refills: Mutex::new(BTreeMap::new()),
            applied: watch::Sender::new(LogIndex(0)),
            last_read_index: watch::Sender::new(None),
            access: AtomicU64::new(0),
            sku_numbers: AtomicU32::new(0),
            access_changes: watch::Sender::new(0),
            meter: Meter::default(),
            admission: Admission::new(config.admission),
            delay: Delay::default(),
            policy: Mutex::new(Reconciler::new(config.reconcile.clone())),
            policy_wanted: Notify::new(),
            shared_disk: shared_disk::SharedDisk::default(),
            reports: Mutex::new(PeerReports::default()),
            space: Mutex::default(),
            memory: Mutex::default(),
            readiness: OnceLock::new(),
            outvoted_listed: OnceLock::new(),
            gate: OnceLock::new(),
            level_awaits: Mutex::default(),
            leads: AtomicBool::new(false),
            had_majority: AtomicBool::new(false),
            is_behind: AtomicBool::new(false),
            asked: AtomicBool::new(false),
            draining: AtomicBool::new(false),
            drained: Notify::new(),
            stopping: CancellationToken::new(),
            leaving: CancellationToken::new(),
            tasks: TaskTracker::new(),
            config,
        };
        (Arc::new(runtime), Intake { proposals: to_propose, dropped: to_repeat })
    }

    /// The clock that stamps entries while this node leads.
    pub(crate) fn clock(&self) -> Arc<Clock> {
        Arc::clone(&self.clock)
    }

    /// Adds the Raft node and starts all tasks.
    pub fn start(self: &Arc<Self>, raft: RaftNode, intake: Intake) {
        let desk = DeskConfig { incarnation: raft.identity().incarnation, ..self.config.desk };
        if self.core.set(Core { raft, desk: Mutex::new(Desk::new(desk)) }).is_err() {
            return;
        }
        // The Desk did not see the entries that were applied so far, so it starts from the current state.
        self.desk_reloaded();
        // A new cluster has no time that a jump could spoil.
        if self.config.asks_time_service && desk.incarnation.0 > 1 {
            self.await_time_service();
        }
        self.spawn(Self::run_credential_time(Arc::clone(self)));
        self.spawn(Self::run_superseded(Arc::clone(self)));
        self.spawn(Self::run_alarm(Arc::clone(self)));
        self.spawn(Self::run_proposer(Arc::clone(self), intake.proposals));
        self.spawn(Self::run_group(Arc::clone(self)));
        self.spawn(Self::run_dropped(Arc::clone(self), intake.dropped));
        self.spawn(Self::run_level(Arc::clone(self)));
        self.spawn(Self::run_sessions(Arc::clone(self)));
        self.spawn(Self::run_retirement(Arc::clone(self)));
        self.spawn(Self::run_probes(Arc::clone(self)));
        self.spawn(Self::run_reports(Arc::clone(self)));
        self.spawn(Self::run_charges(Arc::clone(self)));
        self.spawn(Self::run_delay(Arc::clone(self)));
        self.spawn(Self::run_leadership(Arc::clone(self)));
        self.spawn(Self::run_policy(Arc::clone(self)));
        self.spawn(Self::run_hand_overs(Arc::clone(self)));
        self.spawn(Self::run_digests(Arc::clone(self)));
        if !self.config.named_params.is_empty() {
            self.spawn(Self::run_settings(Arc::clone(self)));
        }
        // Skipped in a simulation: simulated disks have no size, and the real machine must not influence a run.
        if !cfg!(feature = "simulation") {
            self.spawn(Self::run_own_space(Arc::clone(self)));
            self.spawn(Self::run_own_memory(Arc::clone(self)));
            self.spawn(Self::run_space(Arc::clone(self)));
        }
        self.with_desk(|desk, records, now| desk.wake(now, records));
    }

    /// Spawns a task that ends at the latest when the node stops.
    fn spawn(self: &Arc<Self>, task: impl Future<Output = ()> + Send + 'static) {
        let stopping = self.stopping.clone();
        self.tasks.spawn(async move {
            tokio::select! {
                biased;
                () = stopping.cancelled() => {}
                () = task => {}
            }
        });
    }

    /// Drains within `limit`, then hands the leadership over. Both steps need a majority, so this returns early if the majority has
    /// stopped.
    pub async fn leave(self: &Arc<Self>, limit: std::time::Duration) {
        let Some(raft) = self.consensus() else { return self.drain(limit).await };
        tokio::select! {
            biased;
            () = async { self.drain(limit).await; self.hand_over().await } => {}
            () = raft.majority_ended() => tracing::info!("no majority of the voters is running: stopping at once"),
        }
    }

    /// Stops admitting requests, finishes the admitted ones, and returns the slices with the session. After `limit`, the other nodes
    /// reclaim what is left.
    async fn drain(self: &Arc<Self>, limit: std::time::Duration) {
        self.draining.store(true, std::sync::atomic::Ordering::Release);
        self.leaving.cancel();
        self.with_desk(|desk, records, now| desk.drain(now, records));
        let done = async {
            self.wait_drained().await;
            self.close_session().await;
        };
        if tokio::time::timeout(limit, done).await.is_err() {
            tracing::warn!("the drain timed out: a leader, or this node's next start, will reclaim its remaining units");
        }
    }

    /// Stops all tasks, then consensus.
    pub async fn stop(&self) {
        self.stopping.cancel();
        self.tasks.close();
        self.tasks.wait().await;
        if let Some(core) = self.core.get() {
            core.raft.shutdown().await;
        }
    }

    fn consensus(&self) -> Option<&RaftNode> {
        self.core.get().map(|core| &core.raft)
    }

    fn state(&self) -> Option<RwLockReadGuard<'_, holdfast_inventory::Inventory>> {
        self.core.get().map(|core| read(core.raft.inventory()))
    }
}
