//! The nodes of a round, with their links and disks.

mod newcomers;
mod upgrade;

use std::sync::Arc;

use anyhow::{Context, Result, bail, ensure};
use rand::RngExt;
use rand::rngs::StdRng;
use tempfile::TempDir;
use tokio::process::Command;

use super::fault::FaultKind;
use super::limits::{CLEAN_EVERY_MS, HOSTS, PAST, REMEMBERED_MS, SMALL_BATCH_REQUESTS, VERIFIED_WITHIN};
use super::links::Links;
use super::plan::RoundPlan;
use super::protection::Protection;
use super::slowness::{self, Slowness};
use crate::cables::Cables;
use crate::cluster::{Cluster, Start};
use crate::command_line;
use crate::disk::PowerCutDisk;
use crate::nodes::Nodes;
use crate::options::ClusterOptions;
use crate::turn::Turn;

/// Log entries between two snapshots, and kept behind one. Few, so that a restarted node needs a snapshot.
const SNAPSHOT_EVERY: i64 = 1_000;
const KEEP_ENTRIES: i64 = 200;

/// The nodes of a round and their disks.
#[derive(Debug)]
pub struct Site {
    /// Declared before the disks, so that the processes end before their file systems are unmounted.
    pub cluster: Cluster,
    /// The members, for all who send them calls. The cluster also knows those that were removed.
    pub nodes: Arc<Nodes>,
    /// Between the nodes, unless cables join them.
    pub links: Arc<Links>,
    /// One for each node in order of id, if this machine can cut power. Otherwise the nodes share a directory.
    pub disks: Vec<PowerCutDisk>,
    /// Of the nodes, unless proxies join them.
    pub cables: Option<Cables>,
    /// What callers need.
    pub protection: Protection,
    /// The number of the round, plus its changes of members so far.
    pub changes: u64,
    /// Nodes that died while they joined. Their directories may be unfinished.
    pub lost: Vec<u64>,
    /// The node that still holds the upgrade.
    holder: Option<u64>,
    /// Directory of the disk images.
    room: TempDir,
}

impl Site {
    /// Prepares the cluster of this plan; if `on_disks`, with a file system for each node.
    pub async fn prepare(turn: &Turn, program: &str, plan: &RoundPlan, on_disks: bool) -> Result<Site> {
        let on_cables = plan.on_cables;
        let room = TempDir::with_prefix("holdfast-chaos-")?;
        let disks = PowerCutDisk::several(room.path(), if on_disks { plan.founders().into() } else { 0 }).await?;
        let options = ClusterOptions::new(program).nodes(plan.founders().into()).on_disks(&disks).set(
            "raft",
            "snapshot_every_entries",
            SNAPSHOT_EVERY,
        );
        let mut options = options.set("raft", "log_keep_entries", KEEP_ENTRIES);
        if plan.forgets() {
            for key in ["idempotency_ttl_ms", "idempotency_after_end_ms", "cancel_window_ms"] {
                options = options.set("orders", key, i64::try_from(REMEMBERED_MS)?);
            }
            options = options.set("raft", "clean_every_ms", i64::try_from(CLEAN_EVERY_MS)?);
        }
        if plan.has_small_batches() {
            options = options.set("orders", "max_batch_requests", SMALL_BATCH_REQUESTS);
        }
        if !plan.has_secret() {
            options = options.without_secret();
        }
        options.can_abort = plan.has(FaultKind::F2) || plan.has(FaultKind::F17);
        let cables = if on_cables { Some(Cables::join(HOSTS).await?) } else { None };
        options.hosts = cables.as_ref().map_or_default(Cables::hosts);
        let cluster = Cluster::prepare(turn, Protection::configure(plan, options))?;
        let protection = Protection::prepare(plan, &cluster).await?;
        let links = Arc::new(if on_cables { Links::default() } else { Links::between(&cluster).await? });
        let nodes = Nodes::new(cluster.ids().into_iter().map(|id| cluster.node(id)));
        let mut site =
            Site { cluster, nodes, links, disks, cables, protection, changes: plan.number, lost: Vec::new(), holder: None, room };
        plan.holder().map_or(Ok(()), |id| site.hold_upgrade(id))?;
        if plan.has(FaultKind::F32) {
            Slowness::worst(&site.ids()).apply(&site.cluster, &site.links)?;
            site.ids().into_iter().try_for_each(|id| slowness::spawn(&mut site.cluster, id))?;
        }
        Ok(site)
    }

    /// Starts the nodes, with the clocks of the past if the plan has one, and waits until all serve.
    pub async fn open(&mut self, plan: &RoundPlan) -> Result<()> {
        if plan.has_past() {
            let how = Start { more: vec![format!("--clock-offset-ms=-{}", PAST.as_millis())], ..Start::default() };
            self.ids().into_iter().try_for_each(|id| self.cluster.spawn_as(id, &how))?;
        }
        self.cluster.start_all().await
    }

    /// Ids of all members.
    pub fn ids(&self) -> Vec<u64> {
        self.nodes.ids()
    }

    /// A random member.
    pub fn any(&self, random: &mut StdRng) -> u64 {
        let ids = self.ids();
        ids[random.random_range(0..ids.len())]
    }

    /// The leader, or a random node if there is none.
    pub async fn leader_or_any(&self, random: &mut StdRng) -> (u64, bool) {
        match self.cluster.leader().await {
            Ok(leader) => (leader, true),
            Err(_) => (self.any(random), false),
        }
    }

    /// Kills a node and checks that its process is gone. Does nothing if it is already stopped. Fails if it had exited by itself.
    pub async fn kill(&mut self, id: u64) -> Result<()> {
        if let Some(status) = self.cluster.has_left(id)? {
            bail!("node {id} had exited before it was killed: {status}");
        }
        self.end(id).await
    }

    /// As `kill`, for a node without a disk, which may have exited by itself.
    pub async fn end(&mut self, id: u64) -> Result<()> {
        let Some(process) = self.cluster.process_id(id) else { return Ok(()) };
        self.cluster.kill(id).await?;
        ensure!(!crate::proc::is_there(process), "process {process} of node {id} still exists");
        Ok(())
    }

    /// Kills a node, starts it with extra settings, and waits until it serves.
    pub async fn restart_as(&mut self, id: u64, how: &Start) -> Result<()> {
        self.kill(id).await?;
        self.cluster.spawn_as(id, how)?;
        self.cluster.ready(id).await
    }

    /// Starts every stopped member.
    pub fn start_down(&mut self) -> Result<()> {
        let up = self.cluster.up();
        self.ids().into_iter().filter(|id| !up.contains(id)).try_for_each(|id| self.cluster.spawn(id))
    }

    /// Members that exited by themselves, with their exit status.
    pub fn left_unasked(&mut self) -> Result<Vec<(u64, String)>> {
        let mut left = Vec::new();
        for id in self.ids() {
            if let Some(status) = self.cluster.has_left(id)? {
                left.push((id, status.to_string()));
            }
        }
        Ok(left)
    }

    /// The disk of node `id`.
    pub fn disk(&self, id: u64) -> Result<&PowerCutDisk> {
        let at = usize::try_from(id)? - 1;
        self.disks.get(at).context("the nodes of this round have no disks of their own")
    }

    /// Syncs the file system after a test has changed a node's files, so that a later power cut does not undo the change.
    pub async fn sync_data(&self, id: u64) -> Result<()> {
        let data = self.cluster.data(id);
        let synced = Command::new("sync").arg("-f").arg(&data).status().await?;
        ensure!(synced.success(), "cannot sync the file system of {}", data.display());
        Ok(())
    }

    /// Runs `verify --data` on the directory of a stopped node. Its output is kept beside the data.
    pub async fn verify(&self, id: u64) -> Result<()> {
        let mut command = command_line::holdfast(&self.cluster.options().program, &["verify", "--data"]);
        command.arg(self.cluster.data(id));
        let said = command_line::run_within(command, VERIFIED_WITHIN).await?;
        std::fs::write(self.note(&format!("verify-{id}.txt")), format!("{}{}", said.stdout, said.stderr))?;
        ensure!(said.code == Some(0), "verify ends with {:?}: {}{}", said.code, said.stdout, said.stderr);
        Ok(())
    }

    /// Path of a file beside the data, for notes of a fault.
    pub fn note(&self, name: &str) -> std::path::PathBuf {
        self.cluster.dir().join(name)
    }

    /// Keeps logs, notes and disk images after the test. Returns their directories.
    pub fn keep(&mut self) -> String {
        self.cluster.keep();
        self.room.disable_cleanup(true);
        format!("{} and {}", self.cluster.dir().display(), self.room.path().display())
    }
}
