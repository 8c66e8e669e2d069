//! `holdfast install`: gives this machine the files of one node, and makes that node's first start under systemd.
//!
//! It may be repeated. A node that has started keeps its files, and one that has lost its data is refused instead of founded anew.
//! `step` has all else that `holdfast setup` does on a machine.

pub(crate) mod backup;
pub(crate) mod data;
pub(crate) mod environment;
mod files;
pub(crate) mod renewal;
pub(crate) mod senders;
mod service;
pub(crate) mod services;
pub(crate) mod step;
mod vacancy;

use std::io::ErrorKind;
use std::net::IpAddr;
use std::path::{Path, PathBuf};

use clap::{ArgGroup, Args};
use holdfast_inventory::NodeId;
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::output;
use holdfast_node_server::config::Config;

pub(crate) use self::files::Files;
use self::vacancy::Newcomer;
use super::host;
use crate::serve::JoinArgs;

/// Where the units look for their files.
pub(crate) const ETC: &str = "/etc/holdfast";
/// The folder of the nodes' data directories.
const DATA: &str = "/var/lib/holdfast";

/// Install the folder of a node on this machine, and make the node's first start under systemd.
///
/// Run it as root where the package is installed. `holdfast setup` does that for you. It refuses a machine that has another node, and may be
/// repeated.
#[derive(Debug, Args)]
#[command(group = ArgGroup::new("start").args(["bootstrap", "join"]).required(true))]
pub(crate) struct InstallArgs {
    /// A folder `node-ID` that `holdfast init` or `holdfast enroll` wrote.
    #[arg(value_name = "DIR")]
    folder: PathBuf,
    /// Create a new cluster together with all other members.
    #[arg(long)]
    bootstrap: bool,
    #[command(flatten)]
    join: JoinArgs,
    /// Only say whether this machine can take the node.
    #[arg(long)]
    check: bool,
    /// Read the files as JSON from standard input, where `holdfast setup` sends them. DIR only names the node.
    #[arg(long, hide = true)]
    stdin: bool,
}

/// Changes nothing before all checks have passed. Blocks the thread that it is awaited on: the program has no other work.
pub(crate) async fn run(args: &InstallArgs) -> Result<(), Failure> {
    let (node, replaces) = (node_of(&args.folder)?, args.join.wanted().and_then(|join| join.replaces));
    let files = if args.stdin { Files::from_input() } else { Files::read(&args.folder) }?;
    let config = files.config(node)?;
    let group = service::require()?;
    let newcomer = Newcomer { node, replaces, files: &files, is_enabled: service::is_enabled(&service::unit(node))? };
    let has_started = newcomer.has_started(Path::new("/"))?;
    check_addresses(&config, node, has_started || replaces.is_some()).await?;
    if args.check {
        return output::line(&format!("this machine can take node {node}"));
    }
    if let Some(old) = replaces {
        service::disable(&service::unit(old))?;
    }
    if !has_started {
        files.install_node(group)?;
    }
    service::first_start(node, &if args.bootstrap { "--bootstrap".to_owned() } else { args.join.flags() })?;
    if files.install_backup()? {
        service::enable(backup::UNIT, true)?;
    }
    output::line(&format!("node {node} runs as {}", service::unit(node)))
}

fn node_of(folder: &Path) -> Result<NodeId, Failure> {
    let id = folder.file_name().and_then(|name| name.to_str()?.strip_prefix("node-")?.parse().ok());
    id.map(NodeId).ok_or_else(|| Failure::Usage(format!("{} is not named like the folder of a node, such as node-1", folder.display())))
}

/// Fails unless the node could listen where others look for it. With `may_be_in_use`, the node or its predecessor may have the ports.
async fn check_addresses(config: &Config, node: NodeId, may_be_in_use: bool) -> Result<(), Failure> {
    let own = config.member(node).into_iter().flat_map(|own| [("api", &own.api), ("admin", &own.admin), ("peer", &own.peer)]);
    for (what, address) in own {
        let bound = match holdfast_node_listen::bind(what, address, config.cluster.bind_host).await {
            Ok(listener) => listener.local_addr()?,
            Err(error) if may_be_in_use && error.source.kind() == ErrorKind::AddrInUse => continue,
            Err(error) => return Err(Failure::Failed(error.to_string())),
        };
        let name = host::of_address(address);
        if bound.ip().is_loopback() && config.cluster.bind_host.is_none() && name != "localhost" && name.parse::<IpAddr>().is_err() {
            return Err(Failure::Failed(format!(
                "this machine resolves {name} to {}, where no other machine can reach it: name it by its address, or correct /etc/hosts",
                bound.ip()
            )));
        }
    }
    Ok(())
}
