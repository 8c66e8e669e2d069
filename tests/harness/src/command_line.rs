//! Runs subcommands of the program as an operator does.

use std::net::SocketAddr;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use serde_json::Value;
use tokio::process::Command;

use crate::cluster::Cluster;
use crate::limits::{READY_WITHIN, REFUSED_WITHIN, TOOL_WITHIN};
use crate::nodes::Node;

/// Exit code and output of a subcommand.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Said {
    /// Exit code; none if a signal ended it.
    pub code: Option<i32>,
    /// Standard output.
    pub stdout: String,
    /// Standard error.
    pub stderr: String,
}

impl Said {
    /// Its standard output as JSON. Fails unless it exited with 0.
    pub fn json(&self) -> Result<Value> {
        if self.code != Some(0) {
            bail!("exit code {:?}: {}{}", self.code, self.stdout, self.stderr);
        }
        serde_json::from_str(&self.stdout).with_context(|| format!("not JSON: {}", self.stdout))
    }
}

/// Runs a command to its end.
pub async fn run(command: Command) -> Result<Said> {
    run_within(command, REFUSED_WITHIN).await
}

/// Runs a command that may take as long as `within`.
pub async fn run_within(mut command: Command, within: Duration) -> Result<Said> {
    command.kill_on_drop(true);
    let output = tokio::time::timeout(within, command.output()).await.context("the command does not exit")??;
    Ok(Said {
        code: output.status.code(),
        stdout: String::from_utf8_lossy(&output.stdout).into_owned(),
        stderr: String::from_utf8_lossy(&output.stderr).into_owned(),
    })
}

/// `holdfast ARGS`.
pub fn holdfast(program: impl AsRef<Path>, args: &[&str]) -> Command {
    let mut command = Command::new(program.as_ref());
    command.args(args);
    command
}

/// Runs a command that must exit with 0 in time, and returns its standard output.
pub async fn succeed(command: &mut Command, within: Duration) -> Result<String> {
    let output = tokio::time::timeout(within, command.kill_on_drop(true).output()).await;
    let output = output
        .with_context(|| format!("{:?} does not exit", command.as_std()))?
        .with_context(|| format!("cannot run {:?}", command.as_std()))?;
    let [stdout, stderr] = [&output.stdout, &output.stderr].map(|bytes| String::from_utf8_lossy(bytes));
    ensure!(output.status.success(), "{:?}: {}: {stdout}{}", command.as_std(), output.status, stderr.trim());
    Ok(stdout.into_owned())
}

/// Runs a tool of the system, which must exit with 0.
pub async fn tool(command: &mut Command) -> Result<()> {
    succeed(command, TOOL_WITHIN).await.map(drop)
}

/// `holdfast ARGS` against these nodes.
pub fn against(program: impl AsRef<Path>, nodes: &[Node], args: &[&str]) -> Command {
    let urls = |at: fn(&Node) -> SocketAddr| nodes.iter().map(|node| format!("http://{}", at(node))).collect::<Vec<_>>().join(",");
    let mut command = holdfast(program, args);
    command.env("HOLDFAST_API", urls(|node| node.api)).env("HOLDFAST_ADMIN", urls(|node| node.admin));
    command
}

/// Runs a subcommand against node `id` of `cluster`.
pub async fn ask(cluster: &Cluster, id: u64, args: &[&str]) -> Result<Said> {
    run(against(&cluster.options().program, &[cluster.node(id)], args)).await
}

/// The same for a line of words, in the directory of the cluster, with this key and with time for a change of members or a restore.
pub async fn enter(cluster: &Cluster, id: u64, key: &str, line: &str) -> Result<Said> {
    let mut command = against(&cluster.options().program, &[cluster.node(id)], &line.split(' ').collect::<Vec<_>>());
    command.current_dir(cluster.dir()).envs((!key.is_empty()).then_some(("HOLDFAST_KEY", key)));
    run_within(command, READY_WITHIN).await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn exit_code_and_both_outputs_are_kept() {
        let said = run(holdfast("sh", &["-c", "echo '{}'; echo no >&2; exit 4"])).await.unwrap();
        assert_eq!((said.code, said.stdout.as_str(), said.stderr.as_str()), (Some(4), "{}\n", "no\n"));
        assert!(said.json().unwrap_err().to_string().contains("no"));
    }
}
