//! `holdfast config check`: reads a configuration as `serve` does, without starting a node.

use std::path::PathBuf;

use clap::{Args, Subcommand};
use holdfast_inventory::NodeId;
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::output;
use holdfast_node_process::log;
use holdfast_node_server::check_files;
use holdfast_node_server::config::Config;
use holdfast_raft::NEEDLESS_LOGS;

use crate::failure::of_node;

/// Check a configuration before you restart a node with it.
#[derive(Debug, Args)]
pub(crate) struct ConfigArgs {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Read a configuration with its secrets and its certificate, and fail if a node would refuse them. Run it as the node's user,
    /// with the node's environment variables.
    Check {
        /// Configuration of the cluster.
        #[arg(default_value = "cluster.toml")]
        file: PathBuf,
        /// Also fail unless the configuration has this member.
        #[arg(long, value_name = "ID")]
        node: Option<u64>,
    },
}

/// Opens no port and no data directory, so it can run beside the node. It logs the warnings that a start would log.
pub(crate) fn run(args: &ConfigArgs) -> Result<(), Failure> {
    let Command::Check { file, node } = &args.command;
    let config = Config::load(file).map_err(of_node)?;
    if let Some(node) = node {
        config.require_member(file, NodeId(*node)).map_err(of_node)?;
    }
    config.require_protection(file).map_err(of_node)?;
    log::start(&config.log, &NEEDLESS_LOGS).map_err(Failure::Failed)?;
    for warning in config.warnings() {
        tracing::warn!("{warning}");
    }
    check_files(&config).map_err(of_node)?;
    let needs_mode = config.is_exposed() && !config.access.required;
    let condition = if needs_mode { " for a cluster whose mode is keys: `holdfast access status` shows it" } else { "" };
    output::line(&format!("{} is valid{condition}", file.display()))
}
