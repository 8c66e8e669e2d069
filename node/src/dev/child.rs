//! The node processes of a `dev` cluster.

use std::collections::BTreeMap;
use std::fs::{File, OpenOptions};
use std::future::pending;
use std::io;
use std::num::NonZero;
use std::os::fd::OwnedFd;
use std::os::unix::process::ExitStatusExt;
use std::path::PathBuf;
use std::process::{ExitStatus, Stdio};
use std::sync::{Arc, Mutex, PoisonError};

use holdfast_inventory::NodeId;
use holdfast_node_cli::failure::Failure;
use holdfast_node_process::exit::Exit;
use holdfast_node_server::pid_file::PidFile;
use tokio::net::UnixStream;
use tokio::process::{Child, Command};
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;

use super::layout::Layout;
use crate::limits::{DEV_RESTART_PAUSE, DEV_STOP_TIMEOUT};

/// Environment variable with the number of the runtime's worker threads. Default: one per core.
const WORKER_THREADS: &str = "TOKIO_WORKER_THREADS";

/// Asks `dev` to start a node again that has ended.
pub(super) type Revivals = mpsc::Sender<NodeId>;

/// How a node process ended.
#[derive(Debug)]
pub(super) struct Ended {
    /// Id of the node.
    pub(super) node: NodeId,
    /// Exit code or signal, in words.
    pub(super) how: String,
    /// Whether a signal killed it.
    pub(super) by_signal: bool,
    /// Meaning of its exit code. A signal counts as a failure.
    pub(super) exit: Exit,
}

/// The process id of each node's latest start.
#[derive(Clone, Debug, Default)]
pub(super) struct Started(Arc<Mutex<BTreeMap<NodeId, u32>>>);

impl Started {
    fn note(&self, node: NodeId, child: &Child) {
        if let Some(pid) = child.id() {
            self.0.lock().unwrap_or_else(PoisonError::into_inner).insert(node, pid);
        }
    }

    /// Whether the process started for `node` has bound the node's addresses.
    pub(super) fn has_bound(&self, layout: &Layout, node: NodeId) -> bool {
        let started = self.0.lock().unwrap_or_else(PoisonError::into_inner).get(&node).copied();
        started.is_some() && PidFile::read(&layout.data(node)) == started
    }
}

/// The running node processes. A task owns each process and ends with it.
#[derive(Debug)]
pub(super) struct Children<'a> {
    layout: &'a Layout,
    program: PathBuf,
    running: JoinSet<Ended>,
    started: Started,
    stop: CancellationToken,
}

impl<'a> Children<'a> {
    /// Starts all nodes, always with `--bootstrap` or `--join`: they have no effect on a directory with data.
    ///
    /// With a test clock, `clocks` gets a socket to each node.
    pub(super) fn new(layout: &'a Layout, mut clocks: Option<&mut Vec<UnixStream>>) -> io::Result<Self> {
        let (running, started, stop) = (JoinSet::new(), Started::default(), CancellationToken::new());
        let mut children = Self { layout, program: std::env::current_exe()?, running, started, stop };
        for member in layout.members() {
            let mut command = children.command(member.id)?;
            if let Some(clocks) = &mut clocks {
                let (ours, theirs) = UnixStream::pair()?;
                command.arg("--test-clock").stdout(OwnedFd::from(theirs.into_std()?));
                clocks.push(ours);
            }
            let child = command.spawn()?;
            children.started.note(member.id, &child);
            children.running.spawn(own(member.id, child, children.stop.clone()));
        }
        Ok(children)
    }

    /// Restarts a node after a pause, so that a node that keeps failing does not load the machine.
    pub(super) fn restart(&mut self, node: NodeId) -> io::Result<()> {
        let (mut command, started, stop) = (self.command(node)?, self.started.clone(), self.stop.clone());
        self.running.spawn(async move {
            tokio::select! {
                biased;
                () = stop.cancelled() => return Ended { node, how: "not restarted".into(), by_signal: false, exit: Exit::Done },
                () = sleep(DEV_RESTART_PAUSE) => {}
            }
            match command.spawn() {
                Ok(child) => {
                    started.note(node, &child);
                    own(node, child, stop).await
                }
                Err(error) => Ended { node, how: error.to_string(), by_signal: false, exit: Exit::Failed },
            }
        });
        Ok(())
    }

    /// The process ids, kept up to date after restarts.
    pub(super) fn started(&self) -> Started {
        self.started.clone()
    }

    /// Whether every node has ended.
    pub(super) fn all_ended(&self) -> bool {
        self.running.is_empty()
    }

    /// Waits for the next node to end; for ever if none is running. Cancel safe.
    pub(super) async fn next_end(&mut self) -> Ended {
        loop {
            match self.running.join_next().await {
                Some(Ok(ended)) => return ended,
                Some(Err(error)) => tracing::error!(%error, "the task that watches a node failed"),
                None => pending().await,
            }
        }
    }

    /// Stops all nodes. Kills those that take longer than [`DEV_STOP_TIMEOUT`].
    pub(super) async fn stop(mut self) -> Result<(), Failure> {
        self.stop.cancel();
        let mut unclean = Vec::new();
        while let Some(ended) = self.running.join_next().await {
            match ended {
                Ok(ended) if ended.exit == Exit::Done => {}
                Ok(ended) => unclean.push(format!("node {} ({})", ended.node, ended.how)),
                Err(error) => unclean.push(error.to_string()),
            }
        }
        if unclean.is_empty() { Ok(()) } else { Err(Failure::Failed(format!("some nodes did not stop cleanly: {}", unclean.join(", ")))) }
    }

    fn command(&self, node: NodeId) -> io::Result<Command> {
        let log = log_file(self.layout, node)?;
        let mut command = Command::new(&self.program);
        command.arg("serve").arg("--config").arg(self.layout.config_file()).arg("--node").arg(node.to_string());
        command.arg("--data").arg(self.layout.data(node)).arg("--stop-on-stdin-close");
        command.args(self.layout.bind_host.map(|host| format!("--bind-host={host}")));
        // All nodes of a new cluster vote, so those that are added do too.
        command.args(if self.layout.joins(node) { &["--join", "--vote"][..] } else { &["--bootstrap"] });
        let cores = std::thread::available_parallelism().map_or(1, NonZero::get);
        let threads = threads_per_node(cores, self.layout.members().len()).to_string();
        if std::env::var_os(WORKER_THREADS).is_none() {
            command.env(WORKER_THREADS, threads);
        }
        command.stdin(Stdio::piped()).stdout(log.try_clone()?).stderr(log);
        // With its own process group the node does not receive Ctrl-C from the terminal. This process stops it in order instead.
        command.process_group(0).kill_on_drop(true);
        Ok(command)
    }
}

/// Worker threads of each node when several share the machine. More threads than cores would only take time from each other. On two cores,
/// one thread per node gives 4 to 9 % more orders than two threads.
fn threads_per_node(cores: usize, nodes: usize) -> usize {
    (cores / nodes.max(1)).max(1)
}

fn log_file(layout: &Layout, node: NodeId) -> io::Result<File> {
    OpenOptions::new().append(true).create(true).open(layout.log(node))
}

/// Owns a node process until it ends, by itself or because of `stop`.
async fn own(node: NodeId, mut child: Child, stop: CancellationToken) -> Ended {
    // Closing standard input stops the node, and `wait` would close it. So it is kept here.
    let input = child.stdin.take();
    let ended = tokio::select! {
        biased;
        ended = child.wait() => Some(ended),
        () = stop.cancelled() => None,
    };
    drop(input);
    let ended = match ended {
        Some(ended) => ended,
        None => finish(&mut child).await,
    };
    describe(node, ended)
}

async fn finish(child: &mut Child) -> io::Result<ExitStatus> {
    if let Ok(ended) = timeout(DEV_STOP_TIMEOUT, child.wait()).await {
        return ended;
    }
    child.start_kill()?;
    child.wait().await
}

fn describe(node: NodeId, ended: io::Result<ExitStatus>) -> Ended {
    match ended {
        Ok(status) => {
            let signal = status.signal();
            let code = || status.code().map_or_else(|| "unknown".to_owned(), |code| format!("exit code {code}"));
            Ended {
                node,
                how: signal.map_or_else(code, |signal| format!("signal {signal}")),
                by_signal: signal.is_some(),
                exit: status.code().map_or(Exit::Failed, Exit::from_code),
            }
        }
        Err(error) => Ended { node, how: error.to_string(), by_signal: false, exit: Exit::Failed },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shell(script: &str) -> Child {
        Command::new("sh").args(["-c", script]).stdin(Stdio::piped()).kill_on_drop(true).spawn().unwrap()
    }

    #[tokio::test]
    async fn a_child_that_ends_is_described_by_code_or_signal() {
        let by_code = own(NodeId(1), shell("exit 4"), CancellationToken::new()).await;
        assert_eq!((by_code.how.as_str(), by_code.by_signal, by_code.exit), ("exit code 4", false, Exit::DataDirectory));
        let by_signal = own(NodeId(1), shell("kill -9 $$"), CancellationToken::new()).await;
        assert_eq!((by_signal.how.as_str(), by_signal.by_signal), ("signal 9", true));
    }

    #[test]
    fn the_nodes_share_the_cores_and_each_has_a_thread() {
        for (cores, nodes, threads) in [(2, 3, 1), (3, 3, 1), (8, 3, 2), (16, 1, 16), (1, 7, 1), (4, 0, 4)] {
            assert_eq!(threads_per_node(cores, nodes), threads, "{nodes} nodes on {cores} cores");
        }
    }

    #[tokio::test]
    async fn a_child_stops_when_its_input_ends() {
        let stop = CancellationToken::new();
        stop.cancel();
        let ended = own(NodeId(1), shell("cat > /dev/null; exit 0"), stop).await;
        assert_eq!(ended.exit, Exit::Done, "{ended:?}");
    }
}
