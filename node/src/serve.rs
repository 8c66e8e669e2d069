//! `holdfast serve`: runs one node.

use std::net::IpAddr;
use std::path::{Path, PathBuf};

use clap::Args;
use holdfast_inventory::NodeId;
use holdfast_node_cli::failure::Failure;
use holdfast_node_process::exit::Exit;
use holdfast_node_process::log::LogSection;
use holdfast_node_process::stop;
use holdfast_node_server::ServeOptions;
use holdfast_node_server::config::Config;
use holdfast_node_server::serve;
use holdfast_raft::{Join, NEEDLESS_LOGS};
use holdfast_storage::Disk;
use tokio_util::sync::CancellationToken;

use crate::failure::of_node;

/// Run one node of a cluster.
#[derive(Debug, Args)]
pub(crate) struct ServeArgs {
    /// Configuration of the cluster.
    #[arg(long, value_name = "FILE", default_value = "cluster.toml")]
    config: PathBuf,
    /// Member id of this node in the configuration.
    #[arg(long, value_name = "ID")]
    node: u64,
    /// Data directory of the node. Default: `node-ID` in the directory of the configuration.
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
    /// Create a new cluster together with all other members, if the data directory is empty.
    #[arg(long, conflicts_with = "join")]
    bootstrap: bool,
    #[command(flatten)]
    join: JoinArgs,
    /// Do not exit with code 3 or 4, but close everything and wait for a signal. For Kubernetes and Docker, which would restart the node
    /// on its failed disk.
    #[arg(long)]
    stay_down: bool,
    /// Only wait for a signal, then exit with this code. A node that stays down passes it to itself.
    #[arg(long, hide = true)]
    down_with: Option<i32>,
    /// Milliseconds added to this node's wall clock, to test a wrong clock.
    #[arg(long, hide = true, default_value_t = 0, allow_hyphen_values = true)]
    clock_offset_ms: i64,
    /// Overrides `cluster.bind_host`, for `holdfast dev`.
    #[arg(long, hide = true)]
    bind_host: Option<IpAddr>,
    #[command(flatten)]
    parent: ParentArgs,
}

/// What the process that has started the node may do.
#[derive(Debug, Args)]
struct ParentArgs {
    /// Stop when standard input closes, so that the node does not outlive the process that started it.
    #[arg(long, hide = true)]
    stop_on_stdin_close: bool,
    /// Let `holdfast dev` advance the clock.
    #[arg(long, hide = true)]
    test_clock: bool,
}

/// How a new node becomes a member. On a directory that belongs to the cluster these do nothing.
#[derive(Debug, Args)]
pub(crate) struct JoinArgs {
    /// Join the running cluster of the other members in the configuration, if the data directory is empty. Needs the cluster secret.
    #[arg(long)]
    join: bool,
    /// Let the joining node vote once it has the log.
    #[arg(long, requires = "join")]
    vote: bool,
    /// Let the joining node take the place and the vote of this member, which may be lost. It is removed for ever.
    #[arg(long, value_name = "ID", requires = "join")]
    replace: Option<u64>,
}

impl JoinArgs {
    pub(crate) fn wanted(&self) -> Option<Join> {
        self.join.then(|| Join { vote: self.vote, replaces: self.replace.map(NodeId) })
    }

    /// The same options for another process.
    pub(crate) fn flags(&self) -> String {
        let replace = self.replace.map(|old| format!("--replace {old}"));
        [self.join.then_some("--join"), self.vote.then_some("--vote"), replace.as_deref()]
            .into_iter()
            .flatten()
            .collect::<Vec<_>>()
            .join(" ")
    }
}

/// Runs the node on `disk` until a signal stops it. `slow_build` is a warning for its log.
pub(crate) async fn run(args: ServeArgs, disk: Disk, slow_build: Option<&str>) -> Result<(), Failure> {
    let stop = stop::on_signal()?;
    stop::on_hangup(|| tracing::info!("SIGHUP: this node goes on; it has nothing to read again"))?;
    if args.parent.stop_on_stdin_close {
        stop::on_input_end(stop.clone())?;
    }
    if let Some(code) = args.down_with {
        return wait_down(code, &stop).await;
    }
    if args.stay_down {
        holdfast_node_process::stay_down::enable(&stop);
    }
    let (mut config, node) = (Config::load(&args.config).map_err(of_node)?, NodeId(args.node));
    config.cluster.bind_host = args.bind_host.or(config.cluster.bind_host);
    // The file of `dev` is for loopback. In a container it requires keys, and the network is the container's own.
    if args.bind_host.is_some() && config.is_of_dev() && config.is_exposed() {
        (config.access.required, config.tls.private_network) = (true, true);
    }
    config.require_member(&args.config, node).map_err(of_node)?;
    config.require_protection(&args.config).map_err(of_node)?;
    let test_clock = args.parent.test_clock;
    if test_clock && !config.is_of_dev() {
        return Err(Failure::Usage("only a cluster of `holdfast dev` can have a test clock".into()));
    }
    holdfast_node_process::log::start(&config.log, &NEEDLESS_LOGS).map_err(Failure::Failed)?;
    for warning in config.warnings().into_iter().chain(slow_build) {
        tracing::warn!("{warning}");
    }
    if args.clock_offset_ms != 0 {
        tracing::warn!(
            offset_ms = args.clock_offset_ms,
            "--clock-offset-ms is only for tests: on a majority of the nodes it moves cluster time, which never goes back"
        );
    }
    let data = args.data.unwrap_or_else(|| data_beside(&args.config, node));
    let (bootstrap, join, clock_offset_ms) = (args.bootstrap, args.join.wanted(), args.clock_offset_ms);
    let release_memory = || mimalloc::collect(true);
    serve(ServeOptions { config, node, data, disk, bootstrap, join, clock_offset_ms, test_clock, release_memory, stop })
        .await
        .map_err(of_node)
}

async fn wait_down(code: i32, stop: &CancellationToken) -> Result<(), Failure> {
    holdfast_node_process::log::start(&LogSection::default(), &NEEDLESS_LOGS).map_err(Failure::Failed)?;
    tracing::error!("this node stays down instead of exiting with code {code}: mend the cause above, then restart it");
    stop.cancelled().await;
    Err(Failure::Node { sentence: "the node was down when it was stopped".into(), exit: Exit::from_code(code) })
}

fn data_beside(config: &Path, node: NodeId) -> PathBuf {
    config.with_file_name(format!("node-{node}"))
}
