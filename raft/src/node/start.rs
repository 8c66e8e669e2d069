//! Starts a node, in this order:
//!
//! 1. The node's incarnation is incremented and durable, and the stores are open.
//! 2. Peers can complete a handshake; nothing else is served yet.
//! 3. If the cluster or this member is new, the roster (the founders and their disks) is made durable.
//! 4. The node asks all reachable members whether they know a later start or state of this disk, which would make it an outdated copy. No
//!    member has recorded this start yet.
//! 5. Consensus runs, and the members that have answered check this disk once more.
//! 6. Peers are served.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use futures_util::future::{BoxFuture, join_all};
use holdfast_inventory::Level;
use holdfast_storage::{DataDir, Identity, KnownMembers, Roster, Succession, is_readmission};
use tokio::sync::watch;
use tokio::time::Instant;
use tokio_util::task::AbortOnDropHandle;

use crate::backup::LogSource;
use crate::changes::keep::{self, Keeper};
use crate::changes::{NodeMembers, level, membership_reconciler, stuck};
use crate::elections::Starvation;
use crate::health::alarm::Alarm;
use crate::members::bootstrap::{self, Founders};
use crate::members::strangers::{self, Strangers};
use crate::members::{ClusterKeys, Dialer, Gate, Known, Roll, Vetting, join};
use crate::network::{Calls, Network, Newcomers, Spares, Transfers, Waiting};
use crate::node::handle::{Handle, RaftNode};
use crate::node::tenure::Tenure;
use crate::node::watcher;
use crate::pings::Pings;
use crate::server::{self, Host, Running};
use crate::store::machine::{Consensus, Machine};
use crate::store::replica::Replica;
use crate::store::stores::Stores;
use crate::system::blocking::blocking;
use crate::upkeep::clean::Cleaner;
use crate::upkeep::files::Files;
use crate::upkeep::trim::Trimmer;
use crate::upkeep::{backfill, hold_notes};
use crate::wire::{Admitted, BootstrapInfo, Tls};
use crate::{Fatal, LeaderView, Observer, PeerNode, RaftConfig, Service, StampSource, StartError, elections, limits};

impl RaftNode {
    /// Resumes from the data directory, or founds a new cluster with the other members. Returns when consensus runs. With `bootstrap` that
    /// is after every configured member has answered, without a time limit. By then the observer has been notified of the restored snapshot
    /// and of replayed entries. Dropping the future stops everything that it started.
    // Boxed, so that openraft is compiled here, and not again in every crate and test that awaits this.
    pub fn start(
        config: RaftConfig,
        data: DataDir,
        observer: Arc<dyn Observer>,
        service: Arc<dyn Service>,
        stamps: Arc<dyn StampSource>,
    ) -> BoxFuture<'static, Result<RaftNode, StartError>> {
        Box::pin(start(config, data, observer, service, stamps))
    }
}

async fn start(
    config: RaftConfig,
    data: DataDir,
    observer: Arc<dyn Observer>,
    service: Arc<dyn Service>,
    stamps: Arc<dyn StampSource>,
) -> Result<RaftNode, StartError> {
    check(&config, &data)?;
    let (last_known, roll, alarm) = (data.members()?, Arc::new(Roll::default()), Alarm::new());
    if let Some(known) = &last_known {
        roll.publish(known.into());
    }
    let (mut identity, mut stores) = Stores::open(&data, config.node).await?;
    stores.alarm_on_fault(&alarm);
    let vetting = Vetting::new((!is_readmission(identity.incarnation)).then_some(stores.content()?), config.timing);
    let (gate, succession) = (Gate::new(&identity, keys(&config), data.peers(&identity)?, vetting, alarm.clone()), data.succession()?);
    let dialer = dialer(&config, gate, succession, &roll)?;
    let configured = config.members.get(&config.node).map_or_default(PeerNode::addresses);
    dialer.set_moving(last_known.as_ref().is_some_and(|known| known.own.peer != configured.peer));
    let roster = identity.cluster.as_ref().map(bootstrap::to_wire);
    let own = BootstrapInfo { members: config.members.keys().map(|id| id.0).collect(), roster };
    let host = Arc::new(Host::new(&dialer, Arc::clone(&service), &stores, alarm.clone(), own));
    let listener = config.listener.listen().map_err(|error| StartError::Config(format!("cannot listen for peers: {error}")))?;
    let serving = AbortOnDropHandle::new(tokio::spawn(server::serve(listener, Arc::clone(&host))));

    let is_first_start = identity.cluster.is_none();
    if is_first_start {
        become_member(&config, &data, &mut identity, &dialer, &host, &roll).await?;
    }
    inquire(&dialer).await;
    unless_refused(&alarm).inspect_err(|_| drop(data.forget_start(&identity)))?;
    let levels = Arc::clone(host.gate.levels());
    let replica = Replica::new(&stores, observer, Arc::clone(&levels), Arc::clone(&roll), alarm.clone(), config.snapshots);
    let machine = Machine::new(config.node, replica.clone(), stores.loaded.take());
    let (transfers, waiting, spares) = (Transfers::default(), Waiting::default(), Spares::new(dialer.clone()));
    let (snapshots, newcomers) = (stores.snapshots, Newcomers::default());
    let network = Network { spares: spares.clone(), snapshots, transfers: transfers.clone(), waiting: waiting.clone(), newcomers, alarm };
    let consensus = run(&config, machine, network).await?;
    let pings = Pings::new(consensus.clone(), spares.clone(), replica.log.syncs.clone(), config.timing);
    if !is_first_start {
        Box::pin(pings.check_own_disk()).await;
    }
    unless_refused(&host.alarm)?;
    host.open(Running { consensus: consensus.clone(), syncs: replica.log.syncs.clone(), timing: config.timing, pings: Arc::clone(&pings) });
    initialize(&config, &identity, &consensus).await?;

    let calls = Arc::new(Calls::new(spares.clone()));
    let (starvation, tenure) = (Starvation::default(), Arc::new(Tenure::default()));
    let (leader, mut tasks) = spawn_tasks(&config, &consensus, &replica, &calls, &pings, spares, starvation.clone());
    let log_source = LogSource::new(replica.log.store().clone(), replica.trail.clone());
    let trimmer = Trimmer { consensus: consensus.clone(), replica: replica.clone(), transfers, log_source: log_source.clone() };
    tasks.push(AbortOnDropHandle::new(tokio::spawn(trimmer.run(Cleaner::open(data.clone(), replica.clone())))));
    tasks.push(AbortOnDropHandle::new(tokio::spawn(record_level(data.clone(), levels.watch(), replica.alarm.clone()))));
    let recorded = strangers::record(data.clone(), succession, host.gate.strangers.watch(), replica.alarm.clone());
    tasks.push(AbortOnDropHandle::new(tokio::spawn(recorded)));
    let files = Files::open(&data, &replica).await;
    tasks.push(AbortOnDropHandle::new(tokio::spawn(files.clone().run())));
    let has_recorded = last_known.is_some();
    let own = watch::Sender::new(last_known.map_or_else(|| configured.clone(), |known| known.own));
    let keeper = Keeper { data, gate: Arc::clone(&host.gate), known: roll.watch(), own: own.subscribe(), alarm: replica.alarm.clone() };
    tasks.push(AbortOnDropHandle::new(tokio::spawn(keeper.run())));
    tasks.push(AbortOnDropHandle::new(tokio::spawn(keep::look_out(dialer.clone(), config.node.0, leader.clone(), roll.watch()))));
    tasks.push(AbortOnDropHandle::new(tokio::spawn(Arc::clone(&tenure).follow(leader.clone()))));
    let node = RaftNode::new(Handle {
        own: config.node,
        identity,
        consensus,
        inventory: replica.inventory,
        restores: replica.restores,
        orders: replica.orders,
        log_source,
        cleaning: replica.cleaning,
        files,
        calls,
        waiting,
        service,
        stamps,
        progress: replica.progress.subscribe(),
        leader,
        timing: config.timing,
        syncs: replica.log.syncs,
        ages: replica.log.ages,
        tenure,
        starvation,
        pings,
        alarm: replica.alarm,
        stopping: host.stopping.clone(),
        offered: if config.hold_upgrade { Level::PREVIOUS } else { Level::NEWEST },
        roll,
        dialer,
        configured: config.members,
        began: Instant::now(),
        serving: Mutex::new(Some(serving)),
        tasks: Mutex::new(tasks),
    });
    host.members.get_or_init(|| Box::new(NodeMembers(node.downgrade())));
    if !has_recorded && !is_first_start && config.join.is_none() {
        node.add_task(tokio::spawn(keep::tell_first_addresses(node.downgrade(), configured.clone())));
    }
    node.add_task(tokio::spawn(keep::tell_addresses(node.downgrade(), configured, own)));
    node.add_task(tokio::spawn(membership_reconciler::run(node.downgrade(), node.leader(), node.0.roll.watch())));
    node.add_task(tokio::spawn(stuck::hand_over_when_stuck(node.downgrade(), config.timing)));
    node.add_task(tokio::spawn(level::run(node.downgrade(), node.leader(), config.params)));
    Ok(node)
}

fn keys(config: &RaftConfig) -> ClusterKeys {
    ClusterKeys::new(&config.cluster_name, &config.cluster_secret, config.other_secret.as_deref())
}

fn dialer(config: &RaftConfig, mut gate: Gate, succession: Succession, roll: &Arc<Roll>) -> Result<Dialer, StartError> {
    gate.strangers = Strangers::new(succession, config.ignore_successor);
    gate.set_member_records(&roll.now().records);
    let tls = Tls::new().map_err(|error| StartError::Raft(format!("cannot set up TLS between nodes: {error}")))?;
    let configured = config.members.iter().map(|(id, node)| (id.0, node.peer.clone())).collect();
    Ok(Dialer::new(Arc::new(gate), tls, Arc::clone(roll), configured))
}

/// Validates the configuration against the data directory. Runs before anything is written, so that a directory given by mistake stays
/// unchanged.
fn check(config: &RaftConfig, data: &DataDir) -> Result<(), StartError> {
    if !config.members.contains_key(&config.node) {
        return Err(StartError::Config(format!(
            "node {} is not among the configured members: correct --node or the list of members",
            config.node
        )));
    }
    match data.peek()?.and_then(|identity| identity.cluster) {
        Some(roster) if !bootstrap::is_named(&roster, &config.cluster_name) => Err(StartError::OtherCluster(config.cluster_name.clone())),
        None if !config.bootstrap && config.join.is_none() => Err(StartError::EmptyDirectory),
        None => join::check(config),
        Some(_) => Ok(()),
    }
}

/// Founds a cluster with the other members, or joins one. When this returns, the roster (the founders and their disks) is durable.
async fn become_member(
    config: &RaftConfig,
    data: &DataDir,
    identity: &mut Identity,
    dialer: &Dialer,
    host: &Host,
    roll: &Roll,
) -> Result<(), StartError> {
    if let Some(wanted) = config.join {
        let admitted = until_refused(host, join::join(config, wanted, dialer)).await?;
        return enter(config, data, identity, host, roll, admitted);
    }
    let founders = Founders { name: &config.cluster_name, own: config.node.0, disk: host.gate.disk(), members: &config.members };
    let roster = until_refused(host, bootstrap::gather(&founders, dialer)).await?;
    settle(data, identity, host, &roster)
}

fn unless_refused(alarm: &Alarm) -> Result<(), StartError> {
    if let Some(Fatal::Refused(reason)) = alarm.raised() { Err(StartError::RefusedDisk(reason)) } else { Ok(()) }
}

/// Runs `work` until it is done or a fault stops this node.
async fn until_refused<T>(host: &Host, work: impl Future<Output = Result<T, StartError>>) -> Result<T, StartError> {
    let mut fatal = host.alarm.watch();
    tokio::select! {
        biased;
        done = work => done,
        fatal = fatal.wait_for(Option::is_some) => {
            let fatal = fatal.ok().and_then(|fatal| fatal.clone());
            Err(match fatal {
                Some(Fatal::Refused(reason)) => StartError::RefusedDisk(reason),
                fault => StartError::Raft(fault.map_or_else(String::new, |fault| fault.to_string())),
            })
        }
    }
}

/// Persists the roster (the cluster's id, its founders and their disks), and only then starts admitting peers according to it.
fn settle(data: &DataDir, identity: &mut Identity, host: &Host, roster: &Roster) -> Result<(), StartError> {
    data.set_roster(identity, roster.clone())?;
    host.bootstrap.write().unwrap_or_else(PoisonError::into_inner).roster = Some(bootstrap::to_wire(roster));
    host.gate.join(roster);
    Ok(())
}

/// Stores this node's admission to a running cluster. The list of members is made durable before the cluster's id, because a directory with
/// that id counts as a member's.
fn enter(
    config: &RaftConfig,
    data: &DataDir,
    identity: &mut Identity,
    host: &Host,
    roll: &Roll,
    admitted: Admitted,
) -> Result<(), StartError> {
    let own = config.members.get(&config.node).map_or_default(PeerNode::addresses);
    let members = KnownMembers { own, ..admitted.members };
    data.set_members(&members)?;
    identity.level = admitted.level;
    host.gate.levels().raise(admitted.level);
    settle(data, identity, host, &bootstrap::roster_of(&config.cluster_name, &admitted.roster.1))?;
    roll.publish(Known::from(&members));
    host.gate.set_member_records(&members.records);
    tracing::info!(node = config.node.0, "this node is admitted to the cluster, and waits for its log");
    Ok(())
}

/// Asks all other members in parallel whether this disk is an older copy, and stops this node if so. Thus one member that has seen a later
/// start stops the copy before another member records the copy's start. Members that do not respond in time are asked before the first
/// connection to them.
async fn inquire(dialer: &Dialer) {
    let limit = Duration::from_millis(limits::INQUIRY_MS);
    join_all(dialer.others().into_iter().map(|id| tokio::time::timeout(limit, dialer.inquire(id, "")))).await;
}

async fn run(config: &RaftConfig, machine: Machine, network: Network) -> Result<Consensus, StartError> {
    let settings = Arc::new(settings(config).validate().map_err(|error| StartError::Raft(error.to_string()))?);
    let (log, inventory, newcomers) = (machine.replica.log.clone(), Arc::clone(&machine.replica.inventory), network.newcomers.clone());
    let consensus =
        Consensus::new(config.node.0, settings, network, log, machine).await.map_err(|error| StartError::Raft(error.to_string()))?;
    newcomers.follow(consensus.metrics(), inventory);
    Ok(consensus)
}

fn settings(config: &RaftConfig) -> openraft::Config {
    openraft::Config {
        cluster_name: "holdfast".into(),
        heartbeat_interval: config.timing.heartbeat_ms,
        // The module `elections` starts elections instead. openraft uses the longest election timeout as the lease.
        enable_elect: false,
        election_timeout_min: config.timing.lease_ms() - 1,
        election_timeout_max: config.timing.lease_ms(),
        heartbeat_min_interval: None,
        enable_pre_vote: Some(true),
        // openraft's probe for a lost quorum would also silence a leader that was only paused. Instead, `changes::stuck` hands the
        // leadership over if another voter can lead.
        quorum_loss_probe_interval: None,
        // A leader that resumed its term after a restart would have lost proposals without notice to their proposers.
        enable_leader_restore: Some(false),
        allow_log_reversion: Some(false),
        max_payload_entries: limits::APPEND_ENTRIES,
        install_snapshot_timeout: limits::SNAPSHOT_INSTALL_MS,
        snapshot_policy: openraft::SnapshotPolicy::LogsSinceLast(config.snapshots.every_entries),
        // openraft purges nothing by itself: see `trim`.
        max_in_snapshot_log_to_keep: u64::MAX,
        replication_lag_threshold: config.snapshots.lag_entries,
        ..openraft::Config::default()
    }
}

/// The founder with the lowest id writes the first entry of a new cluster's log. If the node stops in between, the next start finds either
/// no log and tries again, or the log that it began.
async fn initialize(config: &RaftConfig, identity: &Identity, consensus: &Consensus) -> Result<(), StartError> {
    let Some(roster) = &identity.cluster else { return Ok(()) };
    let is_lowest = roster.members.keys().next() == Some(&config.node);
    if !is_lowest || consensus.is_initialized().await.map_err(|error| StartError::Raft(error.to_string()))? {
        return Ok(());
    }
    let mut members = BTreeMap::new();
    for (id, disk) in &roster.members {
        let node = config.members.get(id);
        let node = node.ok_or_else(|| StartError::Config(format!("node {id} is a member of the cluster but not configured: add it")))?;
        members.insert(id.0, node.on_disk(disk.0));
    }
    consensus.initialize(members).await.map_err(|error| StartError::Raft(error.to_string()))
}

/// The tasks that run as long as the node, and the view of the leader that one of them publishes.
fn spawn_tasks(
    config: &RaftConfig,
    consensus: &Consensus,
    replica: &Replica,
    calls: &Arc<Calls>,
    pings: &Arc<Pings>,
    spares: Spares,
    starvation: Starvation,
) -> (watch::Receiver<LeaderView>, Vec<AbortOnDropHandle<()>>) {
    let (publish, leader) = watch::channel(LeaderView::default());
    let (dialer, syncs) = (spares.dialer.clone(), replica.log.syncs.clone());
    let tasks = [
        tokio::spawn(watcher::follow(consensus.clone(), config.node.0, publish, replica.alarm.clone())),
        tokio::spawn(backfill::run(replica.orders.clone(), Arc::clone(calls), dialer.clone(), leader.clone(), replica.alarm.clone())),
        tokio::spawn(hold_notes::refill(replica.clone())),
        tokio::spawn(spares.keep(consensus.clone(), config.node.0)),
        tokio::spawn(elections::run(consensus.clone(), syncs, dialer, pings.links.clone(), starvation, config.timing)),
        tokio::spawn(Arc::clone(pings).run()),
    ];
    (leader, tasks.map(AbortOnDropHandle::new).into())
}

/// Writes a raised level into the data directory. An older build then refuses the directory and says why, instead of stopping at a log
/// entry that it cannot read. The level is already in the log, so after a crash before this write the next start repeats it.
async fn record_level(data: DataDir, mut used: watch::Receiver<Level>, alarm: Alarm) {
    // Run once immediately, because startup may already have applied an entry that raises the level.
    used.mark_changed();
    while used.changed().await.is_ok() {
        let (data, level) = (data.clone(), *used.borrow_and_update());
        if let Ok(Err(error)) = blocking(move || data.raise_level(level)).await {
            alarm.fault(format!("cannot record level {level}: {error}"));
        }
    }
}
