//! Runs one node from start to stop.
//!
//! * **Start**: lock the data directory, bind the addresses, serve HTTP, start consensus and the runtime. The lock comes first, so that a
//!   second process on the same directory fails before it touches anything else. Until the end of the start, HTTP answers that the node is
//!   starting. Then the node notifies systemd, with or without a quorum.
//! * **Stop**: take no new connections, and a moment later no orders. Finish the accepted ones, return the slices and the session, let
//!   another node lead, close the listeners, stop consensus.
//! * **Fault**: close the listeners and leave. Nothing is finished, because a failed disk may block for ever.

use std::backtrace::{Backtrace, BacktraceStatus};
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::LocalBoxFuture;
use holdfast_node_http::Gate;
use holdfast_node_http::metrics::Metrics;
use holdfast_node_http::{Cors, Entrance, FastOrders, Front, Origin, run_alarm_log, run_call_offs};
use holdfast_node_listen as listen;
use holdfast_node_listen::{Dismissal, ListenConfig, NoFastPath, Tls};
use holdfast_node_process::{log, systemd};
use holdfast_raft::{Fatal, PeerListener, RaftNode};
use holdfast_storage::{DataDir, OpenMode};
use tokio::net::TcpListener;
use tokio::task::JoinHandle;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use crate::config::{Config, duration};
use crate::descriptors::{self, Share};
use crate::error::ServeError;
use crate::limits::{
    ANSWERS_TAKEN_WITHIN, BUYERS_LEAVE_WITHIN, CONSENSUS_STOPPED_WITHIN, FAULT_LINGER, FIRST_START_REFUSED_WITHIN, MAX_VOTERS,
};
use crate::options::ServeOptions;
use crate::pid_file::PidFile;
use crate::runtime::{Answers, Runtime, Serving, outvoted};
use crate::{last_resort, memory_room, wiring};

struct Listeners {
    api: TcpListener,
    admin: TcpListener,
    peer: std::net::TcpListener,
}

/// The entry points through which HTTP requests reach the node.
#[derive(Default)]
struct Entrances {
    api: Entrance<Front<Serving>>,
    admin: Entrance<Front<Serving>>,
    fast: Entrance<FastOrders<Serving>>,
    /// Of the api listener.
    dismissal: Dismissal,
}

impl Entrances {
    fn open(&self, gate: &Arc<Gate<Serving>>) {
        self.fast.open(FastOrders::new(gate));
        self.api.open(Front::api(gate));
        self.admin.open(Front::admin(gate));
    }

    /// Serves both listeners until `stop` is cancelled. The api listener takes no new connections from `leaving` on.
    fn serve(
        &self,
        listeners: (TcpListener, TcpListener),
        (common, origins): (&ListenConfig, &[Origin]),
        share: Share,
        [leaving, stop]: [&CancellationToken; 2],
    ) -> JoinHandle<()> {
        let (api, admin) = listeners;
        let (leaving, dismissal) = (leaving.clone(), self.dismissal.clone());
        let bounds = ListenConfig { max_connections: share.api, max_refusals: share.refusals, leaving, dismissal, ..common.clone() };
        let api = listen::serve(api, Cors::new(origins, self.api.clone()), Cors::new(origins, self.fast.clone()), bounds, stop.clone());
        // On the admin listener, a new connection never waits, and may replace an idle one at once. So an operator always gets in.
        let bounds = ListenConfig {
            max_connections: share.admin,
            max_refusals: share.refusals,
            grace: Duration::ZERO,
            newcomers: None,
            ..common.clone()
        };
        let admin = listen::serve(admin, self.admin.clone(), NoFastPath, bounds, stop.clone());
        tokio::spawn(async move {
            tokio::join!(api, admin);
        })
    }
}

/// Runs one node until `options.stop` is cancelled or the node fails.
///
/// After an error the caller must end the process without waiting for threads, because a failed disk may block them for ever. If it does
/// not, `last_resort` ends the process.
pub fn serve(options: ServeOptions) -> LocalBoxFuture<'static, Result<(), ServeError>> {
    // An `async fn` is compiled in the crate that polls it. With this box the node and its handlers are compiled here.
    Box::pin(run(options))
}

/// Reads the certificate and the access secret that a configuration names, as a start does.
pub fn check_files(config: &Config) -> Result<(), ServeError> {
    open_tls(config)?;
    wiring::access_secret(config).map(drop)
}

fn open_tls(config: &Config) -> Result<Option<Arc<Tls>>, ServeError> {
    Tls::open(&config.tls).map_err(|error| ServeError::Failed(error.to_string()))
}

async fn run(mut options: ServeOptions) -> Result<(), ServeError> {
    log_panics();
    let tls = open_tls(&options.config)?;
    let share = descriptors::divide(&options.config.http);
    // Admission control and the buyers' event streams take their parts of the connections that there really are.
    options.config.http.max_connections = u32::try_from(share.api).unwrap_or(u32::MAX);
    memory_room::fit(&mut options.config, options.node);
    let data = DataDir::open(&options.data, OpenMode::Create)?.on_disk(options.disk.clone());
    let is_first_start = data.peek()?.is_none_or(|identity| identity.cluster.is_none());
    if is_first_start {
        refuse_many_founders(&options)?;
    }
    outvoted(&options.data).map_or(Ok(()), |reason| Err(ServeError::DataDirectory(reason)))?;
    let listeners = bind(&options).await?;
    // Write the process id file after the directory is locked, so that a refused second process does not overwrite the file of the running
    // node. Write it after the bind, so that a process id in the file proves that this process answers at the addresses.
    let pid = PidFile::create(&options.data).inspect_err(|error| tracing::warn!(%error, "cannot write the process id file"));
    let http = &options.config.http;
    let drain_limit = duration(http.drain_timeout_ms);
    let (entrances, leaving, http_stop) = (Entrances::default(), CancellationToken::new(), CancellationToken::new());
    // Also ends the listeners if the start fails.
    let _stops = http_stop.clone().drop_guard();
    if let Some(tls) = &tls {
        tokio::spawn(Arc::clone(tls).run(http_stop.clone()));
    }
    // Both listeners share this configuration's certificate and its memory budget for requests.
    let common = ListenConfig { tls, ..wiring::listen_config(http) };
    let serving = entrances.serve((listeners.api, listeners.admin), (&common, &http.cors_origins), share, [&leaving, &http_stop]);
    let Node { runtime, raft, gate, metrics } = tokio::select! {
        biased;
        () = options.stop.cancelled() => return Ok(()),
        started = start(&options, data, listeners.peer.into()) => {
            started.map_err(|error| if options.bootstrap { error.of_founder() } else { error })?
        }
        never = notify_while_waiting(), if is_first_start => match never {},
    };
    if options.test_clock {
        runtime.follow_test_clock().map_err(|error| ServeError::Failed(format!("only `holdfast dev` has a test clock: {error}")))?;
    }
    let mut fatal = raft.fatal();
    last_resort::watch(fatal.clone()).map_err(|error| ServeError::Failed(format!("cannot start a thread: {error}")))?;

    tokio::spawn(Arc::clone(&gate).run_dismissal(entrances.dismissal.clone(), http_stop.clone()));
    if let Some(port) = Serving::new(&runtime) {
        tokio::spawn(run_alarm_log(port, Arc::clone(&metrics), http_stop.clone()));
    }
    metrics.listeners.follow(&common);
    let upkeep = tokio::spawn(metrics.run_upkeep(http_stop.clone()));
    entrances.open(&gate);
    tracing::info!(node = %options.node, "serving");
    systemd::notify_ready();

    tokio::select! {
        biased;
        () = options.stop.cancelled() => {}
        why = wait_fatal(&mut fatal) => {
            http_stop.cancel();
            drop(tokio::time::timeout(FAULT_LINGER, serving).await);
            runtime.finish_outvoted(&raft).await;
            #[allow(clippy::mem_forget, reason = "dropping waits for the disk, which may hang")]
            std::mem::forget((runtime, pid));
            return Err(ServeError::from(why));
        }
    }
    tracing::info!("stopping: finishing accepted requests and returning slices");
    leaving.cancel();
    tokio::time::sleep(BUYERS_LEAVE_WITHIN).await;
    let drained_by = Instant::now() + drain_limit;
    runtime.leave(drain_limit).await;
    http_stop.cancel();
    // Clients may read their last responses until shortly after the drain's deadline.
    drop(tokio::time::timeout_at(drained_by + ANSWERS_TAKEN_WITHIN, serving).await);
    upkeep.abort();
    drop(tokio::time::timeout(CONSENSUS_STOPPED_WITHIN, runtime.stop()).await);
    Ok(())
}

/// A first start waits for members that the operator may start only after this one has succeeded.
async fn notify_while_waiting() -> Infallible {
    tokio::time::sleep(FIRST_START_REFUSED_WITHIN).await;
    systemd::notify_ready();
    std::future::pending().await
}

/// A running node without its listeners.
pub(crate) struct Node {
    pub(crate) runtime: Arc<Runtime>,
    pub(crate) raft: RaftNode,
    pub(crate) gate: Arc<Gate<Serving>>,
    pub(crate) metrics: Arc<Metrics>,
}

/// Starts consensus and the runtime. With `bootstrap` this waits for all other members, without a time limit.
pub(crate) async fn start(options: &ServeOptions, data: DataDir, peers: PeerListener) -> Result<Node, ServeError> {
    let secret = wiring::access_secret(&options.config)?;
    let metrics = Metrics::new();
    let (runtime, intake) = Runtime::new(wiring::runtime_config(options), Arc::clone(&metrics));
    let service = Arc::new(Answers(Arc::downgrade(&runtime)));
    let raft_config = wiring::raft_config(options, peers);
    let raft = RaftNode::start(raft_config, data, Arc::new(Arc::downgrade(&runtime)), service, runtime.clock()).await?;
    runtime.start(raft.clone(), intake);
    let Some(port) = Serving::new(&runtime) else {
        return Err(ServeError::Failed("the runtime did not accept its Raft node".into()));
    };
    let limits = wiring::http_limits(&options.config);
    let gate = match secret {
        Some(secret) if options.config.access.required => Gate::requiring_keys(port, Arc::clone(&metrics), limits, secret),
        Some(secret) if options.config.is_exposed() => Gate::exposed(port, Arc::clone(&metrics), limits, secret),
        secret => Gate::new(port, Arc::clone(&metrics), limits, secret),
    };
    runtime.report_access_of(&gate);
    gate.name(wiring::admin_names(&options.config));
    gate.trust(&options.config.http.trusted_proxies);
    tokio::spawn(run_call_offs(Arc::clone(&gate)));
    Ok(Node { runtime, raft, gate, metrics })
}

/// Fails if a new cluster would have more founders than voters are allowed, because all founders vote. The configuration of a running
/// cluster may name more members.
fn refuse_many_founders(options: &ServeOptions) -> Result<(), ServeError> {
    let founders = options.config.members.len();
    if options.bootstrap && founders > MAX_VOTERS {
        let reason =
            format!("a new cluster can have {MAX_VOTERS} members, and the configuration has {founders}: let the others join later");
        return Err(ServeError::Failed(reason));
    }
    Ok(())
}

async fn bind(options: &ServeOptions) -> Result<Listeners, ServeError> {
    let Some(me) = options.config.member(options.node) else {
        return Err(ServeError::Failed(format!("node {} is not a member of the cluster in the configuration", options.node)));
    };
    let host = options.config.cluster.bind_host;
    let api = listen::bind("api", &me.api, host).await?;
    let admin = listen::bind("admin", &me.admin, host).await?;
    let peer = listen::bind("peer", &me.peer, host).await?.into_std().map_err(|error| ServeError::Failed(error.to_string()))?;
    Ok(Listeners { api, admin, peer })
}

async fn wait_fatal(fatal: &mut tokio::sync::watch::Receiver<Option<Fatal>>) -> Fatal {
    loop {
        if let Some(why) = fatal.borrow_and_update().clone() {
            return why;
        }
        if fatal.changed().await.is_err() {
            return Fatal::Fault("consensus ended unexpectedly".into());
        }
    }
}

/// Sends panics to the log instead of standard error: a thread that panics while it holds the state must not wait for a slow stream.
///
/// A panic in a handler ends only its request. A panic that interrupts a change of shared state poisons the state's lock, and the node
/// then stops.
fn log_panics() {
    let default_hook = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |info| {
        if holdfast_storage::is_failed_sync(info) {
            return;
        }
        if !log::is_started() {
            default_hook(info);
        }
        let trace = Backtrace::capture();
        if trace.status() == BacktraceStatus::Captured {
            tracing::error!(%info, %trace, "panic");
        } else {
            tracing::error!(%info, "panic");
        }
    }));
}

#[cfg(test)]
mod tests {
    use holdfast_storage::limits::STALL_LIMIT_MS;

    use super::*;
    use crate::config::HttpSection;
    use crate::runtime::limits::HAND_OVER_WITHIN;
    use holdfast_node_process::limits::LOG_WRITTEN_WITHIN;

    /// systemd must not kill a node that is still stopping cleanly. The last part of a stop is that the stores flush their buffers. That
    /// takes at most `STALL_LIMIT_MS`, because a longer write counts as failed.
    #[test]
    fn the_systemd_unit_waits_for_the_longest_clean_stop() {
        let unit = include_str!("../../../deploy/systemd/holdfast@.service");
        let waits = unit.lines().find_map(|line| line.strip_prefix("TimeoutStopSec=")).unwrap();
        let drained = BUYERS_LEAVE_WITHIN + duration(HttpSection::default().drain_timeout_ms) + ANSWERS_TAKEN_WITHIN;
        let longest = drained + HAND_OVER_WITHIN + CONSENSUS_STOPPED_WITHIN + Duration::from_millis(STALL_LIMIT_MS) + LOG_WRITTEN_WITHIN;
        assert!(Duration::from_secs(waits.parse().unwrap()) >= longest, "TimeoutStopSec={waits}, but a stop may take {longest:?}");
    }
}
