//! A child process whose output goes to a log file.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::{ExitStatus, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};
pub use rustix::process::Signal;
use rustix::process::{Pid, kill_process};
use tokio::process::{Child, ChildStdin, Command};

use crate::limits::{POLL_EVERY, STOPPED_WITHIN};
use crate::proc::{children, is_there};

/// Sends `signal` to the process `id`.
pub fn send(signal: Signal, id: u32) -> Result<()> {
    let process = Pid::from_raw(id.try_into()?).context("no process id")?;
    kill_process(process, signal).with_context(|| format!("cannot send {signal:?} to process {id}"))
}

/// A child process whose output goes to a log file. Dropping it kills it, and waits until it and its own children are gone: the
/// directory that they write to is removed next. The children are not killed. They must exit with it, as the nodes of `dev` and the
/// processes of `PostgreSQL` do.
#[derive(Debug)]
pub struct Process {
    child: Child,
    /// Stays open as long as this process lives. A child that exits when its input ends does not outlive a killed test.
    input: Option<ChildStdin>,
    id: u32,
    log: PathBuf,
}

impl Process {
    /// Starts `command` and appends its output to `log`.
    pub fn start(mut command: Command, log: &Path) -> Result<Process> {
        let open = || File::options().create(true).append(true).open(log).with_context(|| format!("cannot open {}", log.display()));
        let mut child = command.stdin(Stdio::piped()).stdout(open()?).stderr(open()?).kill_on_drop(true).spawn().context("cannot start")?;
        let id = child.id().context("it exited at once")?;
        // `Child::wait` would close it.
        let input = child.stdin.take();
        Ok(Process { child, input, id, log: log.to_owned() })
    }

    /// Its process id.
    pub fn id(&self) -> u32 {
        self.id
    }

    /// Its exit status, if it has exited.
    pub fn left(&mut self) -> Result<Option<ExitStatus>> {
        Ok(self.child.try_wait()?)
    }

    /// Kills it and waits until it is gone.
    pub async fn kill(mut self) -> Result<()> {
        self.child.kill().await.context("cannot kill")
    }

    /// Sends `signal`.
    pub fn signal(&self, signal: Signal) -> Result<()> {
        send(signal, self.id)
    }

    /// Waits until it exits by itself.
    pub async fn wait(&mut self, within: Duration) -> Result<ExitStatus> {
        match tokio::time::timeout(within, self.child.wait()).await {
            Ok(status) => Ok(status?),
            Err(_) => bail!("process {} still runs after {within:?}; its log is {}", self.id, self.log.display()),
        }
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // None if it was already waited for.
        let Some(id) = self.child.id() else { return };
        let all: Vec<u32> = children(id).into_iter().chain([id]).collect();
        self.input = None;
        _ = self.child.start_kill();
        let deadline = Instant::now() + STOPPED_WITHIN;
        while all.iter().any(|&id| is_there(id)) && Instant::now() < deadline {
            std::thread::sleep(POLL_EVERY);
        }
    }
}

/// The last `lines` lines of a file; empty if it does not exist.
pub fn tail(path: &Path, lines: usize) -> String {
    let text = std::fs::read(path).map_or_default(|bytes| String::from_utf8_lossy(&bytes).into_owned());
    let all: Vec<&str> = text.lines().collect();
    all[all.len().saturating_sub(lines)..].join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_child_gets_signals_and_its_exit_code_and_output_are_kept() {
        let dir = tempfile::tempdir().unwrap();
        let log = dir.path().join("child.log");
        let mut command = Command::new("sh");
        command.args(["-c", "trap 'echo bye; exit 7' TERM; echo up; while :; do sleep 0.05; done"]);
        let mut child = Process::start(command, &log).unwrap();
        crate::wait::until("the child to be up", Duration::from_secs(5), async || tail(&log, 1).contains("up").then_some(()))
            .await
            .unwrap();
        child.signal(Signal::TERM).unwrap();
        assert_eq!(child.wait(Duration::from_secs(5)).await.unwrap().code(), Some(7));
        assert_eq!(tail(&log, 1), "bye");
    }

    #[tokio::test]
    async fn a_killed_child_is_gone_at_once() {
        let dir = tempfile::tempdir().unwrap();
        let mut command = Command::new("sleep");
        command.arg("60");
        let child = Process::start(command, &dir.path().join("child.log")).unwrap();
        let id = child.id();
        assert!(is_there(id));
        child.kill().await.unwrap();
        assert!(!is_there(id));
    }

    #[tokio::test]
    async fn a_dropped_child_is_gone_and_so_are_those_that_end_with_it() {
        let dir = tempfile::tempdir().unwrap();
        let log = dir.path().join("child.log");
        let mut command = Command::new("sh");
        // The inner one ends some time after its input did.
        command.args(["-c", "exec 3<&0; (cat; sleep 0.3) <&3 & echo up; wait"]);
        let child = Process::start(command, &log).unwrap();
        crate::wait::until("the child to be up", Duration::from_secs(5), async || tail(&log, 1).contains("up").then_some(()))
            .await
            .unwrap();
        let (own, inner) = (child.id(), children(child.id()));
        assert_eq!(inner.len(), 1);
        drop(child);
        assert!(!is_there(own) && !is_there(inner[0]));
    }
}
