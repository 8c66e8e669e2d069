//! Clusters in one process, with real disks, and real connections on free local ports.

#![allow(clippy::unwrap_used, reason = "a test may panic")]
#![allow(dead_code, unreachable_pub, reason = "each of the two test executables uses a part of this")]

pub mod held_disk;
pub mod members;

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, TcpListener};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use bytes::Bytes;
use futures_util::future::BoxFuture;
use holdfast_inventory::{
    Applied, Command, CommandOutcome, CreateSku, LogIndex, Millis, NodeId, Params, SettingsPatch, SkuName, Stamp, codec,
};
use holdfast_raft::{
    Fatal, Join, Observer, PeerNode, ProposeError, RaftConfig, RaftNode, Service, SnapshotPolicy, StampSource, StartError, Timing,
};
use holdfast_storage::{DataDir, Disk, OpenError, OpenMode};
use tempfile::TempDir;

/// Time limit for every wait.
pub const DEADLINE: Duration = Duration::from_secs(20);

/// The notifications of an observer.
#[derive(Default)]
pub struct Observed {
    pub applied: Mutex<Vec<LogIndex>>,
    pub installed: AtomicU64,
}

impl Observer for Observed {
    fn applied(&self, batch: Vec<Applied>) {
        self.applied.lock().unwrap().extend(batch.iter().map(|applied| applied.index));
    }

    fn installed(&self) {
        self.installed.fetch_add(1, Ordering::SeqCst);
    }
}

/// Returns the body reversed. Never responds to "sleep".
struct Reverse;

impl Service for Reverse {
    fn handle(&self, _from: NodeId, body: Bytes) -> BoxFuture<'static, Bytes> {
        Box::pin(async move {
            if &body[..] == b"sleep" {
                std::future::pending::<()>().await;
            }
            body.iter().rev().copied().collect::<Vec<_>>().into()
        })
    }
}

/// A clock that advances by a millisecond for each entry.
#[derive(Default)]
pub struct Counter(AtomicU64);

impl Counter {
    pub fn pass(&self, time: Millis) {
        self.0.fetch_add(time.0, Ordering::SeqCst);
    }
}

impl StampSource for Counter {
    fn stamp(&self) -> Option<Stamp> {
        Some(Stamp(1_000_000 + self.0.fetch_add(1, Ordering::SeqCst)))
    }
}

/// A running node and its observer's notifications.
#[derive(Clone)]
pub struct Running {
    pub node: RaftNode,
    pub observed: Arc<Observed>,
}

/// Members with their directories, running or not.
pub struct Cluster {
    pub members: BTreeMap<NodeId, PeerNode>,
    /// Nodes that were added after the founding. The other nodes' configurations do not list them.
    pub joined: BTreeMap<NodeId, PeerNode>,
    pub dirs: BTreeMap<NodeId, TempDir>,
    pub running: BTreeMap<NodeId, Running>,
    pub secret: String,
    pub other_secret: Option<String>,
    /// The nodes that hold the upgrade back, from their next start on.
    pub holding: Vec<NodeId>,
    /// The time of all nodes.
    pub clock: Arc<Counter>,
    pub timing: Timing,
    pub snapshots: SnapshotPolicy,
    /// The disk of every node's stores.
    pub disk: Disk,
    listeners: BTreeMap<NodeId, TcpListener>,
}

/// Timeouts that are long enough to avoid needless elections on a busy test machine.
pub const CALM: Timing = Timing { heartbeat_ms: 100, election_min_ms: 500, election_max_ms: 1_000 };

impl Cluster {
    /// Nodes 1 to `size`, not started.
    pub fn new(size: u64) -> Self {
        let listeners: BTreeMap<_, _> = (1..=size).map(|id| (NodeId(id), listener())).collect();
        Self {
            members: listeners.iter().map(|(id, listener)| (*id, member(listener))).collect(),
            joined: BTreeMap::new(),
            dirs: (1..=size).map(|id| (NodeId(id), tempfile::tempdir().unwrap())).collect(),
            running: BTreeMap::new(),
            secret: "a secret for tests".into(),
            other_secret: None,
            holding: Vec::new(),
            clock: Arc::default(),
            timing: CALM,
            snapshots: SnapshotPolicy::default(),
            disk: Disk::default(),
            listeners,
        }
    }

    /// Starts a new cluster, and waits until every node may serve.
    pub async fn started(size: u64) -> Self {
        let mut cluster = Self::new(size);
        cluster.start_all(true).await;
        cluster.founded().await;
        cluster
    }

    /// A new node with an empty directory, not started.
    pub fn add(&mut self, id: u64) {
        let listener = listener();
        self.joined.insert(NodeId(id), member(&listener));
        self.listeners.insert(NodeId(id), listener);
        self.dirs.insert(NodeId(id), tempfile::tempdir().unwrap());
    }

    /// A new node at the address of a stopped one.
    pub fn add_in_place_of(&mut self, old: NodeId, id: u64) {
        self.add(id);
        self.listeners.remove(&NodeId(id));
        let peer = self.members[&old].peer.clone();
        self.joined.get_mut(&NodeId(id)).unwrap().peer = peer;
    }

    /// Gives a stopped node another address, which only its own configuration has.
    pub fn relocate(&mut self, id: NodeId) {
        let listener = listener();
        let own = self.members.get_mut(&id).or_else(|| self.joined.get_mut(&id)).unwrap();
        *own = member(&listener);
        self.listeners.insert(id, listener);
    }

    /// Starts the node `id`, which asks to join the running cluster.
    pub async fn try_join(&mut self, id: u64, join: Join) -> Result<Running, StartError> {
        let config = RaftConfig { join: Some(join), ..self.config(NodeId(id), false) };
        let running = start_on(config, self.dirs[&NodeId(id)].path(), self.disk.clone(), Arc::clone(&self.clock)).await?;
        self.running.insert(NodeId(id), running.clone());
        Ok(running)
    }

    pub fn config(&mut self, id: NodeId, bootstrap: bool) -> RaftConfig {
        let address = &self.members.get(&id).unwrap_or_else(|| &self.joined[&id]).peer;
        let listener = self.listeners.remove(&id).unwrap_or_else(|| rebound(address));
        RaftConfig {
            node: id,
            members: self.members.clone().into_iter().chain(self.joined.get(&id).map(|own| (id, own.clone()))).collect(),
            listener: listener.into(),
            bootstrap,
            join: None,
            params: Params::default(),
            hold_upgrade: self.holding.contains(&id),
            cluster_name: "test".into(),
            cluster_secret: self.secret.clone(),
            other_secret: self.other_secret.clone(),
            ignore_successor: None,
            timing: self.timing,
            snapshots: self.snapshots,
        }
    }

    /// The unchanged configuration of a node with a listener at another address, and that address.
    pub fn config_elsewhere(&mut self, id: NodeId) -> (RaftConfig, String) {
        let listener = listener();
        let address = member(&listener).peer;
        self.listeners.insert(id, listener);
        (self.config(id, false), address)
    }

    pub async fn try_start(&mut self, id: NodeId, bootstrap: bool) -> Result<Running, StartError> {
        let config = self.config(id, bootstrap);
        let running = start_on(config, self.dirs[&id].path(), self.disk.clone(), Arc::clone(&self.clock)).await?;
        self.running.insert(id, running.clone());
        Ok(running)
    }

    pub async fn start_all(&mut self, bootstrap: bool) {
        let ids: Vec<_> = self.members.keys().copied().filter(|id| !self.running.contains_key(id)).collect();
        let configs: Vec<_> = ids.iter().map(|id| (*id, self.config(*id, bootstrap))).collect();
        let starts = configs.into_iter().map(|(id, config)| {
            let (path, disk, clock) = (self.dirs[&id].path().to_owned(), self.disk.clone(), Arc::clone(&self.clock));
            async move { (id, start_on(config, &path, disk, clock).await.unwrap()) }
        });
        let started = futures_util::future::join_all(starts).await;
        self.running.extend(started);
    }

    pub async fn stop(&mut self, id: NodeId) {
        let running = self.running.remove(&id).unwrap();
        running.node.shutdown().await;
    }

    pub fn node(&self, id: u64) -> &RaftNode {
        &self.running[&NodeId(id)].node
    }

    /// Waits until all running nodes agree on a leader.
    pub async fn leader(&self) -> NodeId {
        eventually("one leader", || {
            let mut views = self.running.values().map(|running| *running.node.leader().borrow());
            let first = views.next()?.leader?;
            (views.all(|view| view.leader == Some(first)) && self.running.contains_key(&first)).then_some(first)
        })
        .await
    }

    pub async fn founded(&self) {
        eventually("a founded cluster everywhere", || {
            let founded = |running: &Running| running.node.may_serve();
            self.running.values().all(founded).then_some(())
        })
        .await;
    }

    /// Creates a SKU through the current leader.
    pub async fn create_sku(&self, name: &str) -> LogIndex {
        let (index, outcome) = self.propose(sku(name)).await;
        assert!(matches!(outcome, CommandOutcome::Sku(Ok(_))), "{outcome:?}");
        index
    }

    /// Proposes through the current leader. On a busy machine its lease may lapse for a moment.
    pub async fn propose(&self, command: Bytes) -> (LogIndex, CommandOutcome) {
        let deadline = Instant::now() + DEADLINE;
        loop {
            assert!(Instant::now() < deadline, "no leader took the command");
            let leader = self.leader().await;
            match self.running[&leader].node.propose(command.clone()).await {
                Ok((index, _, outcome)) => return (index, outcome),
                Err(ProposeError::NotLeader { .. }) => tokio::time::sleep(Duration::from_millis(5)).await,
                Err(error) => panic!("{error}"),
            }
        }
    }

    pub async fn everyone_has(&self, index: LogIndex) {
        for (id, running) in &self.running {
            assert!(running.node.await_applied(index, DEADLINE).await, "node {id} never applied {index}");
        }
    }
}

/// Binds a listener at a random loopback address. At a shared address, another test could take the port while this node is down.
fn listener() -> TcpListener {
    TcpListener::bind((Ipv4Addr::new(127, rand::random_range(1..255), rand::random(), rand::random()), 0)).unwrap()
}

fn member(listener: &TcpListener) -> PeerNode {
    let peer = listener.local_addr().unwrap().to_string();
    PeerNode { peer, api: "host:1".into(), admin: "host:2".into(), weight: 1, disk: 0 }
}

pub async fn start(config: RaftConfig, path: &Path) -> Result<Running, StartError> {
    start_on(config, path, Disk::default(), Arc::default()).await
}

/// Starts a node on a directory that must be refused, at the start or soon after. Returns the reason, or an empty text if it runs on.
pub async fn refused(config: RaftConfig, dir: &TempDir) -> String {
    match start(config, dir.path()).await {
        Ok(running) => {
            let mut fatal = running.node.fatal();
            drop(tokio::time::timeout(DEADLINE, fatal.wait_for(Option::is_some)).await);
            running.node.shutdown().await;
            if let Some(Fatal::Refused(reason)) = &*fatal.borrow() { reason.clone() } else { String::new() }
        }
        Err(StartError::RefusedDisk(reason)) => reason,
        Err(other) => panic!("{other}"),
    }
}

async fn start_on(config: RaftConfig, path: &Path, disk: Disk, clock: Arc<Counter>) -> Result<Running, StartError> {
    let observed = Arc::new(Observed::default());
    let data = opened(path).await.on_disk(disk);
    let node = RaftNode::start(config, data, Arc::clone(&observed) as _, Arc::new(Reverse), clock).await?;
    Ok(Running { node, observed })
}

/// Opens a directory that a stopped node may still hold: its last thread releases it.
pub async fn opened(path: &Path) -> DataDir {
    let deadline = Instant::now() + DEADLINE;
    loop {
        match DataDir::open(path, OpenMode::Create) {
            Ok(data) => return data,
            Err(OpenError::InUse(_)) if Instant::now() < deadline => tokio::time::sleep(Duration::from_millis(5)).await,
            Err(error) => panic!("{error}"),
        }
    }
}

/// Binds an address that a stopped node may still hold: its accepting task releases it.
pub fn rebound(address: &str) -> TcpListener {
    let deadline = Instant::now() + DEADLINE;
    loop {
        match TcpListener::bind(address) {
            Ok(listener) => return listener,
            Err(error) => assert!(Instant::now() < deadline, "{address}: {error}"),
        }
        std::thread::sleep(Duration::from_millis(5));
    }
}

/// Copies a directory as it was at one moment, also while an idle node finishes its last writes.
pub fn copy_dir(from: &Path, to: &Path) {
    let deadline = Instant::now() + DEADLINE;
    let tree = loop {
        match (read_tree(from), read_tree(from)) {
            (Ok(first), Ok(second)) if first == second => break first,
            _ => assert!(Instant::now() < deadline, "{} keeps changing", from.display()),
        }
    };
    for (path, content) in tree {
        let target = to.join(path.strip_prefix(from).unwrap());
        content.map_or_else(|| std::fs::create_dir(&target), |bytes| std::fs::write(&target, bytes)).unwrap();
    }
}

/// Reads everything below `dir` except the lock file. A directory maps to `None`, and sorts before its files.
fn read_tree(dir: &Path) -> std::io::Result<BTreeMap<PathBuf, Option<Vec<u8>>>> {
    let mut tree = BTreeMap::new();
    for entry in std::fs::read_dir(dir)? {
        let path = entry?.path();
        if path.is_dir() {
            tree.extend(read_tree(&path)?);
            tree.insert(path, None);
        } else if !path.ends_with("lock") {
            tree.insert(path.clone(), Some(std::fs::read(path)?));
        }
    }
    Ok(tree)
}

/// An encoded command that creates a SKU.
pub fn sku(name: &str) -> Bytes {
    let create = CreateSku { name: SkuName::new(name).unwrap(), stock: 1_000_000, settings: SettingsPatch::default() };
    codec::encode(&Command::CreateSku(create)).into()
}

/// Waits until `probe` returns a value.
pub async fn eventually<T>(what: &str, mut probe: impl FnMut() -> Option<T>) -> T {
    let deadline = Instant::now() + DEADLINE;
    loop {
        if let Some(found) = probe() {
            return found;
        }
        assert!(Instant::now() < deadline, "{what}: not within {DEADLINE:?}");
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
}

/// The snapshot with the highest index, which is the first part of its name.
pub fn newest_snapshot(dir: &Path) -> Option<PathBuf> {
    let index = |path: &PathBuf| path.file_stem()?.to_str()?.split('-').next()?.parse::<u64>().ok();
    let files = std::fs::read_dir(dir).ok()?.filter_map(|entry| Some(entry.ok()?.path()));
    files.filter(|path| path.extension().is_some_and(|kind| kind == "snap")).max_by_key(index)
}
