//! A cluster of child processes that a test starts, disturbs and stops.

mod addresses;
mod copies;
mod starts;
mod surroundings;

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::ExitStatus;
use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail, ensure};
use tempfile::TempDir;
use tokio::process::Command;

pub use self::copies::NewAddresses;
pub use self::surroundings::caller;
use crate::http::{self, Call};
use crate::limits::{LEADER_WITHIN, LOG_TAIL_LINES, READY_WITHIN, STOPPED_WITHIN};
use crate::options::{ClusterOptions, Member, change};
use crate::process::{Process, Signal, tail};
use crate::turn::Turn;
use crate::wait;
use crate::{operator, ports};

/// Environment variable with the path of a file. A node built with `abort-points` crashes where this file says.
pub const ABORT_FILE: &str = "HOLDFAST_TEST_ABORT_FILE";

/// Extra settings for the start of a node.
#[derive(Clone, Debug, Default)]
pub struct Start {
    /// A program that runs the node, with its arguments, such as `strace …`.
    pub under: Vec<String>,
    /// More arguments for `serve`.
    pub more: Vec<String>,
}

/// A cluster of child processes. Dropping it kills them. If the test did not reach [`Cluster::end`], the last lines of their logs are
/// printed.
#[derive(Debug)]
pub struct Cluster {
    options: ClusterOptions,
    dir: TempDir,
    members: Vec<Member>,
    running: Vec<Option<Process>>,
    /// How each node that is no founder starts.
    joins: BTreeMap<u64, Vec<String>>,
    ended: bool,
    /// Behind the processes, so that it is given up after them.
    turn: Option<Turn>,
}

impl Cluster {
    /// Starts a new cluster and waits until every node is ready.
    pub async fn start(turn: &Turn, options: ClusterOptions) -> Result<Cluster> {
        let mut cluster = Cluster::prepare(turn, options)?;
        cluster.start_all().await?;
        Ok(cluster)
    }

    /// The same beside other tests, for a test with one cluster: the cluster has the turn.
    pub async fn shared(options: ClusterOptions) -> Result<Cluster> {
        let turn = Turn::share().await?;
        let mut cluster = Cluster::start(&turn, options).await?;
        cluster.turn = Some(turn);
        Ok(cluster)
    }

    /// Makes a directory with a `cluster.toml` and starts nothing. Takes the turn so that no test forgets it.
    pub fn prepare(_turn: &Turn, options: ClusterOptions) -> Result<Cluster> {
        let dir = TempDir::with_prefix("holdfast-test-")?;
        let addresses = ports::free(3 * usize::try_from(options.nodes)?)?;
        let members: Vec<Member> = (1..).zip(addresses.as_chunks::<3>().0).map(|(id, local)| starts::member(&options, id, local)).collect();
        std::fs::write(dir.path().join("cluster.toml"), options.cluster_file(&members))?;
        let running = members.iter().map(|_| None).collect();
        Ok(Cluster { options, dir, members, running, joins: BTreeMap::new(), ended: false, turn: None })
    }

    /// Starts every stopped node and waits until all are ready.
    pub async fn start_all(&mut self) -> Result<()> {
        for id in self.ids() {
            if self.running[index(id)].is_none() {
                self.spawn(id)?;
            }
        }
        for id in self.ids() {
            self.ready(id).await?;
        }
        Ok(())
    }

    /// Starts node `id` without waiting.
    pub fn spawn(&mut self, id: u64) -> Result<()> {
        self.spawn_as(id, &Start::default())
    }

    /// Starts node `id` with extra settings, without waiting.
    pub fn spawn_as(&mut self, id: u64, how: &Start) -> Result<()> {
        ensure!(self.running[index(id)].is_none(), "node {id} runs already");
        let mut command = self.command(id);
        command.arg("--stop-on-stdin-close").args(&how.more);
        if let Some((program, args)) = how.under.split_first() {
            let node = command.as_std();
            let mut under = Command::new(program);
            under.args(args).arg(node.get_program()).args(node.get_args());
            command = under;
        }
        if self.options.disks_can_hang {
            command.env("HOLDFAST_TEST_DISK_HANGS", self.hang_file(id));
        }
        self.surround(id, &mut command);
        command.envs(self.options.can_abort.then(|| (ABORT_FILE, self.abort_file(id))));
        let process = Process::start(command, &self.log(id))?;
        self.running[index(id)] = Some(process);
        Ok(())
    }

    /// `serve --bootstrap` for node `id`. The flag does nothing on a directory with data; a test of a refused directory uses
    /// [`Cluster::serve_without_bootstrap`].
    pub fn serve_command(&self, id: u64) -> Command {
        let mut command = self.serve_without_bootstrap(id);
        command.arg("--bootstrap");
        command
    }

    /// `serve` for node `id`, as an operator restarts it.
    pub fn serve_without_bootstrap(&self, id: u64) -> Command {
        self.serve_on(id, &self.config_of(id), &self.data(id))
    }

    fn serve_on(&self, id: u64, config: &Path, data: &Path) -> Command {
        let mut command = match self.options.host(id).and_then(|host| host.enter.split_first()) {
            Some((enter, args)) => {
                let mut command = Command::new(enter);
                command.args(args).arg(&self.options.program);
                command
            }
            None => Command::new(&self.options.program),
        };
        command.arg("serve").arg("--config").arg(config).args(["--node", &id.to_string()]).arg("--data").arg(data);
        command
    }

    /// A node `id` built with `abort-points` crashes at the point that this file names.
    pub fn abort_file(&self, id: u64) -> PathBuf {
        self.dir.path().join(format!("abort-{id}"))
    }

    /// Waits until node `id` is ready for orders. Fails at once if it exits.
    pub async fn ready(&mut self, id: u64) -> Result<()> {
        let (api, log) = (self.api(id), self.log(id));
        let process = self.process(id)?;
        wait::until(&format!("node {id} to be ready"), READY_WITHIN, async || match process.left() {
            Ok(None) => http::call(api, &Call::get("/readyz")).await.is_ok_and(|a| a.status == 200).then_some(Ok(())),
            Ok(Some(status)) => Some(Err(anyhow!("node {id} exited with {status}"))),
            Err(e) => Some(Err(e)),
        })
        .await?
        .with_context(|| tail(&log, LOG_TAIL_LINES))
    }

    /// Sends SIGKILL and waits until the process is gone.
    pub async fn kill(&mut self, id: u64) -> Result<()> {
        let process = self.running[index(id)].take().with_context(|| format!("node {id} is already stopped"))?;
        process.kill().await
    }

    /// Sends SIGKILL to every running node at once.
    pub async fn kill_all(&mut self) -> Result<()> {
        for process in self.running.iter().flatten() {
            process.signal(Signal::KILL)?;
        }
        for id in self.ids() {
            if self.running[index(id)].is_some() {
                self.kill(id).await?;
            }
        }
        Ok(())
    }

    /// Pauses node `id` with SIGSTOP.
    pub fn pause(&mut self, id: u64) -> Result<()> {
        self.process(id)?.signal(Signal::STOP)
    }

    /// Resumes node `id` with SIGCONT.
    pub fn resume(&mut self, id: u64) -> Result<()> {
        self.process(id)?.signal(Signal::CONT)
    }

    /// Stops node `id` with SIGTERM and returns its exit status.
    pub async fn stop(&mut self, id: u64) -> Result<ExitStatus> {
        let mut process = self.running[index(id)].take().with_context(|| format!("node {id} is already stopped"))?;
        process.signal(Signal::TERM)?;
        process.wait(STOPPED_WITHIN).await
    }

    /// Makes every sync of node `id` hang.
    pub fn hang_disk(&self, id: u64) -> Result<()> {
        ensure!(self.options.disks_can_hang, "the disks of this cluster cannot hang");
        Ok(std::fs::write(self.hang_file(id), b"")?)
    }

    /// Repairs the disk of node `id` for its next start.
    pub fn mend_disk(&self, id: u64) -> Result<()> {
        Ok(std::fs::remove_file(self.hang_file(id))?)
    }

    /// Waits until node `id` exits by itself and returns its exit code.
    pub async fn left(&mut self, id: u64, within: Duration) -> Result<Option<i32>> {
        let code = self.process(id)?.wait(within).await?.code();
        self.running[index(id)] = None;
        Ok(code)
    }

    /// The exit status of node `id` if it exited by itself. From then on it counts as stopped.
    pub fn has_left(&mut self, id: u64) -> Result<Option<ExitStatus>> {
        let Some(process) = self.running[index(id)].as_mut() else { return Ok(None) };
        let left = process.left()?;
        if left.is_some() {
            self.running[index(id)] = None;
        }
        Ok(left)
    }

    /// Whether node `id` runs. Unlike [`Cluster::has_left`] this does not mark an exited node as stopped.
    pub fn is_running(&mut self, id: u64) -> Result<bool> {
        Ok(self.running[index(id)].as_mut().map(Process::left).transpose()?.is_some_and(|left| left.is_none()))
    }

    /// The process id of node `id`, if it runs.
    pub fn process_id(&self, id: u64) -> Option<u32> {
        self.running[index(id)].as_ref().map(Process::id)
    }

    /// Sends SIGTERM to every running node at once. Fails unless all exit with 0.
    pub async fn stop_all(&mut self) -> Result<()> {
        for process in self.running.iter().flatten() {
            process.signal(Signal::TERM)?;
        }
        for id in self.ids() {
            if let Some(mut process) = self.running[index(id)].take() {
                let status = process.wait(STOPPED_WITHIN).await?;
                ensure!(status.success(), "node {id} exited with {status} after SIGTERM");
            }
        }
        Ok(())
    }

    /// Ends a successful test: every node must stop cleanly.
    pub async fn end(mut self) -> Result<()> {
        self.stop_all().await?;
        self.ended = true;
        Ok(())
    }

    /// The leader. Waits until all running nodes name the same one.
    pub async fn leader(&self) -> Result<u64> {
        let admins: Vec<SocketAddr> = self.up().iter().map(|&id| self.admin(id)).collect();
        wait::until("a leader", LEADER_WITHIN, async || {
            let mut named = Vec::new();
            for &admin in &admins {
                named.push(operator::status(admin).await.ok()?["leader"].as_u64()?);
            }
            named.windows(2).all(|pair| pair[0] == pair[1]).then(|| named.first().copied()).flatten()
        })
        .await
    }

    /// The first running node that does not lead.
    pub async fn follower(&self) -> Result<u64> {
        let leader = self.leader().await?;
        self.up().into_iter().find(|&id| id != leader).context("no follower runs")
    }

    /// The members in `cluster.toml`.
    pub fn members(&self) -> &[Member] {
        &self.members
    }

    /// The options of this cluster.
    pub fn options(&self) -> &ClusterOptions {
        &self.options
    }

    /// Path of its `cluster.toml`.
    pub fn config(&self) -> PathBuf {
        self.dir.path().join("cluster.toml")
    }

    /// From its next start on node `id` uses these addresses of the members. This puts a proxy between nodes.
    pub fn show_members(&self, id: u64, members: &[Member]) -> Result<()> {
        self.configure(id, &self.options, members)
    }

    /// The same, with other options than the other nodes have.
    pub fn configure(&self, id: u64, options: &ClusterOptions, members: &[Member]) -> Result<()> {
        Ok(std::fs::write(self.own_config(id), options.cluster_file(members))?)
    }

    /// Sets or removes a key in the configuration of every node, from its next start on, and of the nodes that are added later.
    pub fn set_everywhere(&mut self, section: &str, key: &str, value: Option<&str>) -> Result<()> {
        change(&mut self.options.settings, section, key, value.map(Into::into));
        self.ids().into_iter().try_for_each(|id| edit(&self.config_of(id), &self.config_of(id), section, key, value.map(Into::into)))
    }

    /// Sets or removes a key in the configuration of node `id` alone, from its next start on.
    pub fn set_at(&self, id: u64, section: &str, key: &str, value: Option<toml::Value>) -> Result<()> {
        edit(&self.config_of(id), &self.own_config(id), section, key, value)
    }

    fn own_config(&self, id: u64) -> PathBuf {
        self.dir.path().join(format!("cluster-{id}.toml"))
    }

    fn config_of(&self, id: u64) -> PathBuf {
        Some(self.own_config(id)).filter(|own| own.exists()).unwrap_or_else(|| self.config())
    }

    /// Keeps its directory, with the data and logs of every node, after the test.
    pub fn keep(&mut self) {
        self.dir.disable_cleanup(true);
    }

    /// The directory with its configuration and logs.
    pub fn dir(&self) -> &Path {
        self.dir.path()
    }

    /// Data directory of node `id`.
    pub fn data(&self, id: u64) -> PathBuf {
        let root = self.options.data_roots.get(index(id)).map_or_else(|| self.dir.path(), PathBuf::as_path);
        root.join(format!("node-{id}"))
    }

    /// PID file of node `id`.
    pub fn pid_file(&self, id: u64) -> PathBuf {
        self.data(id).with_extension("pid")
    }

    /// Log file of node `id`, over all its starts.
    pub fn log(&self, id: u64) -> PathBuf {
        self.dir.path().join(format!("node-{id}.log"))
    }

    fn hang_file(&self, id: u64) -> PathBuf {
        self.dir.path().join(format!("node-{id}.hangs"))
    }

    fn process(&mut self, id: u64) -> Result<&mut Process> {
        self.running[index(id)].as_mut().with_context(|| format!("node {id} is not running"))
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        if self.ended {
            return;
        }
        for id in self.ids() {
            eprintln!("---- last lines of the log of node {id}\n{}", tail(&self.log(id), LOG_TAIL_LINES));
        }
    }
}

/// Position of node `id` in a list: ids start at 1.
/// Writes the configuration in the file `from` to the file `to`, with one key set or removed.
fn edit(from: &Path, to: &Path, section: &str, key: &str, value: Option<toml::Value>) -> Result<()> {
    let mut config: toml::Table = std::fs::read_to_string(from)?.parse()?;
    change(&mut config, section, key, value);
    Ok(std::fs::write(to, config.to_string())?)
}

fn index(id: u64) -> usize {
    usize::try_from(id).unwrap_or(usize::MAX) - 1
}

/// Fails unless `status` is the exit code `code`.
pub fn left_with(status: Option<i32>, code: i32) -> Result<()> {
    match status {
        Some(exited) if exited == code => Ok(()),
        other => bail!("exit code {other:?} instead of {code}"),
    }
}
