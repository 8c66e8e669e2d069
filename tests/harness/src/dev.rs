//! Runs `holdfast dev`: a cluster behind one process.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, anyhow};
use tempfile::TempDir;
use tokio::process::Command;

use crate::http::{self, Call};
use crate::limits::{LOG_TAIL_LINES, READY_WITHIN, STOPPED_WITHIN};
use crate::proc::is_there;
use crate::process::{Process, Signal, send, tail};
use crate::turn::Turn;
use crate::wait;

/// A running `holdfast dev`. Dropping it kills it, and its nodes exit with it.
#[derive(Debug)]
pub struct Dev {
    process: Process,
    base: u16,
    data: PathBuf,
    output: PathBuf,
}

impl Dev {
    /// Starts three nodes with data in `data`, and waits for the line that begins with `ready`.
    pub async fn start(turn: &Turn, program: &str, data: &Path, base: u16) -> Result<Dev> {
        Dev::start_with(turn, program, data, base, &[]).await
    }

    /// Like [`Dev::start`], with more arguments.
    pub async fn start_with(turn: &Turn, program: &str, data: &Path, base: u16, more: &[&str]) -> Result<Dev> {
        Dev::start_by(turn, Command::new(program), data, base, more).await
    }

    /// The same with a command that runs the program, and has none of its arguments yet.
    pub async fn start_by(_turn: &Turn, mut command: Command, data: &Path, base: u16, more: &[&str]) -> Result<Dev> {
        let output = data.with_extension("output");
        // Remove the output of an earlier run.
        std::fs::write(&output, "")?;
        command.arg("dev").arg("--data").arg(data).args(["--base-port", &base.to_string()]).args(more);
        let process = Process::start(command, &output)?;
        let mut dev = Dev { process, base, data: data.to_owned(), output };
        dev.said("ready").await?;
        Ok(dev)
    }

    /// Waits for a line of output that begins with `beginning`, and returns it.
    pub async fn said(&mut self, beginning: &str) -> Result<String> {
        let (process, output) = (&mut self.process, &self.output);
        wait::until(&format!("a line {beginning:?} from dev"), READY_WITHIN, async || {
            let printed = std::fs::read_to_string(output).unwrap_or_default();
            if let Some(line) = printed.lines().find(|line| line.starts_with(beginning)) {
                return Some(Ok(line.to_owned()));
            }
            match process.left() {
                Ok(None) => None,
                Ok(Some(status)) => Some(Err(anyhow!("dev exited with {status}"))),
                Err(e) => Some(Err(e)),
            }
        })
        .await
        .and_then(|line| line)
        .with_context(|| tail(&self.output, LOG_TAIL_LINES))
    }

    /// Its base port.
    pub fn base(&self) -> u16 {
        self.base
    }

    /// Its output so far.
    pub fn printed(&self) -> String {
        std::fs::read_to_string(&self.output).unwrap_or_default()
    }

    /// The last lines of the logs of its three nodes.
    pub fn logs(&self) -> String {
        [1, 2, 3].map(|id| format!("---- node {id}\n{}\n", tail(&self.data.join(format!("node-{id}.log")), LOG_TAIL_LINES))).concat()
    }

    /// API address of node `id`.
    pub fn api(&self, id: u16) -> SocketAddr {
        (Ipv4Addr::LOCALHOST, self.base + 10 * id).into()
    }

    /// Admin address of node `id`.
    pub fn admin(&self, id: u16) -> SocketAddr {
        (Ipv4Addr::LOCALHOST, self.base + 10 * id + 1).into()
    }

    /// Its directory.
    pub fn data(&self) -> &Path {
        &self.data
    }

    /// Process id of node `id`, from its pid file.
    pub fn pid(&self, id: u16) -> Result<u32> {
        let file = self.data.join(format!("node-{id}.pid"));
        let text = std::fs::read_to_string(&file).with_context(|| format!("cannot read {}", file.display()))?;
        Ok(text.trim().parse()?)
    }

    /// Copies the logs and current metrics of all nodes to a new directory that is kept, and returns its path.
    pub async fn testimony(&self) -> Result<PathBuf> {
        let kept = TempDir::with_prefix("holdfast-testimony-")?.keep();
        std::fs::copy(&self.output, kept.join("dev.log"))?;
        for id in 1..=3 {
            std::fs::copy(self.data.join(format!("node-{id}.log")), kept.join(format!("node-{id}.log")))?;
            let metrics = match http::call(self.admin(id), &Call::get("/metrics")).await {
                Ok(answer) => answer.body,
                Err(error) => format!("{error:#}\n").into(),
            };
            std::fs::write(kept.join(format!("node-{id}.metrics")), metrics)?;
        }
        Ok(kept)
    }

    /// Stops it as Ctrl-C does and returns its exit code. Fails if a node keeps running.
    pub async fn interrupt(mut self) -> Result<Option<i32>> {
        let nodes: Vec<u32> = (1..=7).filter_map(|id| self.pid(id).ok()).collect();
        self.process.signal(Signal::INT)?;
        let status = self.process.wait(STOPPED_WITHIN).await.with_context(|| tail(&self.output, LOG_TAIL_LINES))?;
        gone(&nodes).await?;
        Ok(status.code())
    }

    /// Kills its nodes, then the process itself. Fails if a node keeps running.
    pub async fn kill_nodes(self) -> Result<()> {
        let nodes = (1..=3).map(|id| self.pid(id)).collect::<Result<Vec<u32>>>()?;
        for &node in &nodes {
            send(Signal::KILL, node)?;
        }
        self.process.kill().await?;
        gone(&nodes).await
    }

    /// Kills it. Its nodes then stop by themselves; fails if one keeps running.
    pub async fn kill(self) -> Result<()> {
        let nodes: Vec<u32> = (1..=3).filter_map(|id| self.pid(id).ok()).collect();
        self.process.kill().await?;
        gone(&nodes).await
    }
}

async fn gone(nodes: &[u32]) -> Result<()> {
    wait::until(&format!("the nodes {nodes:?} to be gone"), STOPPED_WITHIN, async || (!nodes.iter().any(|&id| is_there(id))).then_some(()))
        .await
}
