//! The nodes as hosts of a simulation. Each has a disk, a wall clock, and a process while it runs.
//!
//! In some scenarios each node has a *twin*: another machine that runs under the same id, on a copy of the node's disk or on an empty one.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::rc::Rc;
use std::time::Duration;

use holdfast_inventory::{Millis, NodeId};
use holdfast_node_server::ServeOptions;
use holdfast_node_server::config::{Config, Member};
use holdfast_node_server::simulated::SimulatedNode;
use holdfast_raft::Join;
use holdfast_storage::simulated::SimulatedDisk;
use holdfast_storage::{DataDir, Disk, OpenMode};
use tokio::sync::Notify;
use tokio::time::{Instant, sleep};

use crate::limits::{
    API_PORT, BURST_BATCH_REQUESTS, CLEAN_EVERY_MS, DOWN_FOR_MINUTES, EPOCH, LOOK_EVERY, PEER_PORT, REMEMBERED_MS, STOP_WITHIN,
};
use crate::plan::RunPlan;
use crate::process::{Process, Ration};
use crate::scenario::Scenario;
use crate::secrets::Secrets;
use crate::{call, network, secrets, trace};

/// The reason given by a process that was asked to stop.
pub(crate) const STOPPED: &str = "stopped";

/// The name of a node's host.
pub(crate) fn host(node: u64) -> String {
    format!("node-{node}")
}

/// The numbers of twins begin above this one.
const TWINS_FROM: u64 = 100;

/// The number of a node's twin. It names a host and a machine, as the id of a node does.
pub(crate) fn twin(node: u64) -> u64 {
    TWINS_FROM + node
}

/// One node, over all its processes.
pub(crate) struct Machine {
    pub(crate) disk: SimulatedDisk,
    /// The current process, once it has started.
    pub(crate) running: RefCell<Option<SimulatedNode>>,
    /// Asks the process to shut down cleanly.
    pub(crate) stop: Notify,
    /// Whether its history had a gap at the last check.
    pub(crate) has_gap: Cell<bool>,
    /// Why the process ended by itself.
    pub(crate) left: RefCell<Option<String>>,
    /// Difference between its wall clock and simulated time, in milliseconds.
    pub(crate) wall_offset_ms: Cell<i64>,
    /// How it joins the cluster; none for a founder.
    pub(crate) join: Cell<Option<Join>>,
    /// Whether a process was started and has not ended.
    pub(crate) is_up: Cell<bool>,
    /// Whether its disk was replaced by an empty one.
    pub(crate) is_wiped: Cell<bool>,
    /// The step of the rotation with whose secrets its last process started.
    pub(crate) rotation: Cell<usize>,
    /// Set when a process has completed its start.
    pub(crate) has_served: Cell<bool>,
    /// Whether its configuration has the addresses of the twins.
    pub(crate) has_own_addresses: Cell<bool>,
    /// When its process runs, if not all the time.
    pub(crate) ration: Cell<Option<Ration>>,
    /// The most that a timer of its process has been late.
    pub(crate) longest_delay: Cell<Duration>,
}

/// All nodes, with those that may join.
pub(crate) struct Cluster {
    pub(crate) members: BTreeMap<u64, Machine>,
    /// By their numbers. They do not run at first.
    pub(crate) twins: BTreeMap<u64, Machine>,
    /// The step of the rotation that the files of all nodes have.
    pub(crate) rotation: Cell<usize>,
    /// The node whose last process was started with `hold_upgrade`.
    pub(crate) holder: Cell<Option<u64>>,
    secrets: Secrets,
    founders: u64,
    config: Config,
}

impl Cluster {
    pub(crate) fn new(seed: u64, plan: &RunPlan) -> Rc<Self> {
        let machine = |node: u64| {
            let disk = SimulatedDisk::insert(PathBuf::from("/").join(host(node)), seed.wrapping_mul(31).wrapping_add(node));
            disk.set_sync_time(Duration::from_micros(plan.sync_us.0), Duration::from_micros(plan.sync_us.1));
            Machine {
                disk,
                running: RefCell::default(),
                stop: Notify::new(),
                has_gap: Cell::new(false),
                left: RefCell::default(),
                wall_offset_ms: Cell::new(0),
                join: Cell::new(None),
                is_up: Cell::new(node <= plan.nodes),
                is_wiped: Cell::new(false),
                rotation: Cell::new(0),
                has_served: Cell::new(false),
                has_own_addresses: Cell::new(false),
                ration: Cell::new(None),
                longest_delay: Cell::default(),
            }
        };
        let nodes = 1..=plan.nodes + plan.spares();
        let twins = nodes.clone().filter(|_| plan.scenario.is_some_and(Scenario::has_twins)).map(twin);
        let mut config = config(plan);
        config.access.secret_file = secrets::access_file(seed);
        if plan.has_burst(seed) {
            config.orders.max_batch_requests = BURST_BATCH_REQUESTS;
        }
        Rc::new(Self {
            members: nodes.map(|node| (node, machine(node))).collect(),
            twins: twins.map(|twin| (twin, machine(twin))).collect(),
            rotation: Cell::new(0),
            holder: Cell::new(plan.hold.map(|hold| hold.node)),
            secrets: plan.secrets,
            founders: plan.nodes,
            config,
        })
    }

    /// The highest id that a node can have.
    pub(crate) fn last_node(&self) -> u64 {
        self.members.keys().next_back().copied().unwrap_or_default()
    }

    /// The nodes that may join. They do not run at first.
    pub(crate) fn spares(&self) -> impl Iterator<Item = u64> {
        self.members.keys().copied().filter(|node| *node > self.founders)
    }

    /// The machine of a node or a twin.
    pub(crate) fn machine(&self, number: u64) -> &Machine {
        self.twins.get(&number).unwrap_or_else(|| &self.members[&number])
    }

    fn options(&self, number: u64) -> ServeOptions {
        let (mut config, machine, node) = (self.config.clone(), self.machine(number), number % TWINS_FROM);
        self.secrets.set(self.rotation.get(), &mut config);
        machine.rotation.set(self.rotation.get());
        config.cluster.hold_upgrade = self.holder.get() == Some(number);
        if machine.has_own_addresses.get() {
            let has_started = |node: &u64| *node <= self.founders || self.members[node].join.get().is_some();
            config.members = self.members.keys().copied().filter(has_started).map(|node| member(node, twin(node))).collect();
        } else {
            // A new node knows those before it. The founders' configuration stays as it was.
            config.members.retain(|member| member.id.0 <= node.max(self.founders));
        }
        ServeOptions {
            config,
            node: NodeId(node),
            data: machine.disk.root().join("data"),
            disk: Disk::default(),
            bootstrap: node <= self.founders,
            join: self.members[&node].join.get(),
            clock_offset_ms: 0,
            test_clock: false,
            release_memory: || (),
            stop: tokio_util::sync::CancellationToken::new(),
        }
    }

    /// A process of a node that can be starved. It also measures how late its timers are.
    pub(crate) fn process(self: &Rc<Self>, node: u64) -> Process {
        let cluster = Rc::clone(self);
        Process::new(async move {
            tokio::task::spawn_local(Rc::clone(&cluster).run(node));
            loop {
                let due = Instant::now() + LOOK_EVERY;
                sleep(LOOK_EVERY).await;
                cluster.members[&node].longest_delay.update(|longest| longest.max(due.elapsed()));
            }
        })
    }

    /// Runs a process of a node or a twin until its host is stopped.
    pub(crate) async fn run(self: Rc<Self>, node: u64) {
        network::name_host(&host(node));
        trace::log(format_args!("{} starts", host(node)));
        if let Err(reason) = self.serve(node).await {
            self.leave(node, reason);
        }
        std::future::pending::<()>().await;
    }

    async fn serve(&self, node: u64) -> Result<(), String> {
        let text = |error: &dyn std::fmt::Display| error.to_string();
        let options = self.options(node);
        let peers = network::listen_peers().await.map_err(|error| text(&error))?;
        let data = DataDir::open(&options.data, OpenMode::Create).map_err(|error| text(&error))?;
        let machine = self.machine(node);
        let process = tokio::select! {
            biased;
            () = machine.stop.notified() => return Err(STOPPED.into()),
            started = SimulatedNode::start(&options, data, peers) => started.map_err(|error| text(&error))?,
        };
        let calls = network::listen(API_PORT).await.map_err(|error| text(&error))?;
        tokio::spawn(call::serve(process.clone(), calls));
        trace::log(format_args!("{} serves", host(node)));
        machine.has_served.set(true);
        let mut fatal = process.fatal();
        *machine.running.borrow_mut() = Some(process.clone());
        tokio::select! {
            biased;
            why = fatal.wait_for(Option::is_some) => Err(why.map_or_else(|error| text(&error), |why| format!("{:?}", *why))),
            () = machine.stop.notified() => {
                process.stop(STOP_WITHIN).await;
                Err(STOPPED.into())
            }
        }
    }

    fn leave(&self, node: u64, reason: String) {
        trace::log(format_args!("{} leaves: {reason}", host(node)));
        self.machine(node).left.borrow_mut().get_or_insert(reason);
    }

    /// The leader, according to the nodes themselves.
    pub(crate) fn leader(&self) -> Option<u64> {
        self.leader_and_term().map(|(leader, _)| leader)
    }

    /// The leader and its term.
    pub(crate) fn leader_and_term(&self) -> Option<(u64, u64)> {
        self.members.iter().find_map(|(&node, member)| {
            let running = member.running.borrow();
            let status = running.as_ref()?.status();
            (status.state == holdfast_raft::RaftRole::Leader).then_some((node, status.term))
        })
    }

    /// Whether the wall clock of this node may also be wrong. A majority must always be right, because cluster time follows it.
    pub(crate) fn may_be_wrong(&self, node: u64) -> bool {
        let wrong = self.members.iter().filter(|(other, member)| **other != node && member.wall_offset_ms.get() != 0).count();
        // Where members change, nobody knows in advance what a majority is.
        self.spares().next().is_none() && wrong < (self.members.len() - 1) / 2
    }

    /// What a right wall clock shows, since 1970.
    pub(crate) fn true_time() -> Duration {
        EPOCH + trace::passed()
    }

    /// Difference between the current host's wall clock and simulated time.
    pub(crate) fn wall_offset_ms(&self) -> i64 {
        let own = network::own_name();
        self.members.iter().find(|(node, _)| host(**node) == own).map_or(0, |(_, member)| member.wall_offset_ms.get())
    }
}

/// A node at the addresses of the machine with this number.
fn member(node: u64, number: u64) -> Member {
    let address = |port: u16| format!("{}:{port}", host(number));
    Member { id: NodeId(node), api: address(API_PORT), admin: address(API_PORT), peer: address(PEER_PORT), weight: 1 }
}

fn config(plan: &RunPlan) -> Config {
    let members = (1..=plan.nodes + plan.spares()).map(|node| member(node, node)).collect();
    let mut config = Config { members, ..Config::default() };
    // Nothing is bound. This lets a cluster run without keys, as one on loopback may.
    config.cluster.bind_host = Some(std::net::Ipv4Addr::LOCALHOST.into());
    config.raft.snapshot_every_entries = plan.snapshot_every;
    config.raft.log_keep_entries = plan.keep_entries;
    config.orders.default_hold_ttl_ms = Millis(600_000);
    if let Some(years) = plan.years {
        let orders = &mut config.orders;
        [orders.idempotency_ttl_ms, orders.idempotency_after_end_ms] = [Millis(REMEMBERED_MS); 2];
        orders.cancel_window_ms = Millis(if years.keeps_orders { DOWN_FOR_MINUTES.end * 120_000 } else { REMEMBERED_MS });
        config.raft.clean_every_ms = Millis(CLEAN_EVERY_MS);
    }
    config
}
