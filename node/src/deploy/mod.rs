//! `holdfast deploy`: writes configuration for the programs around a cluster.
//!
//! `all` works from the operator's folder alone, so it never mixes the keys of one cluster with the authority of another. The files in
//! `shipped/` are links to those of the repository's `deploy/`, so that the source package has them.

mod files;
mod haproxy;
#[cfg(test)]
mod tests;

use std::fs::DirBuilder;
use std::os::unix::fs::DirBuilderExt as _;
use std::path::PathBuf;
use std::time::SystemTime;

use clap::{Args, Subcommand};
use holdfast_api::{AccessRole, NewKey};
use holdfast_client::{Client, ClientConfig};
use holdfast_node_cli::deploy::{self as nginx, NginxArgs};
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::limits::{MEMBER_ATTEMPT, MEMBER_RETRY_FOR};
use holdfast_node_cli::output;
use holdfast_node_cli::whole_file::folder_of;

use self::files::{Cluster, Keys};
use crate::init::authority::{Authority, CERTIFICATE, Life};
use crate::init::folder::{replace, unwritable};
use crate::init::top::Top;
use crate::init::{DEFAULT_FOLDER, host, sync};

/// The folder of the files, in the operator's folder.
const FOLDER: &str = "deploy";

/// Write configuration for the programs around the cluster.
#[derive(Debug, Args)]
pub(crate) struct DeployArgs {
    #[command(subcommand)]
    command: DeployCommand,
}

#[derive(Debug, Subcommand)]
enum DeployCommand {
    /// Write the files of `haproxy`, keepalived, Prometheus, Alertmanager, the continuous backup and the webhook sender for a running cluster of
    /// `holdfast init`, with authority and keys. It also does `holdfast enroll --sync`. Run it again when members have changed.
    All(AllArgs),
    Nginx(NginxArgs),
}

#[derive(Debug, Args)]
struct AllArgs {
    /// The name or IPv4 address by which shops call the load balancer. It gets a certificate of the cluster's authority.
    #[arg(long, value_name = "NAME", value_parser = host::further_name)]
    server_name: String,
    /// The folder that `holdfast init` wrote. It names the cluster to ask, and gets the files in `deploy`.
    #[arg(long, value_name = "DIR", default_value = DEFAULT_FOLDER)]
    dir: PathBuf,
    #[command(flatten)]
    life: Life,
}

impl DeployArgs {
    pub(crate) fn json(&self) -> bool {
        matches!(&self.command, DeployCommand::Nginx(args) if args.json())
    }
}

pub(crate) async fn run(args: DeployArgs) -> Result<(), Failure> {
    match args.command {
        DeployCommand::All(args) => write_all(&args).await,
        DeployCommand::Nginx(args) => nginx::run(args).await,
    }
}

/// Learns everything before it replaces a file of an earlier run. Blocks the thread that it is awaited on: the program has no other work.
async fn write_all(args: &AllArgs) -> Result<(), Failure> {
    let synced = sync::run(&Top::read(&args.dir)?, args.life).await?;
    output::lines(&synced.lines)?;
    let top = Top::read(&args.dir)?;
    let (shared_name, authorities) = (top.shared_name(&synced.called)?, top.authorities()?);
    let front = Authority::open(&args.dir)?.new_front_pair(&args.server_name, SystemTime::now())?;
    let cluster = Cluster { synced: &synced, front, shared_name, authorities, keys: keys(&top).await? };
    let out = args.dir.join(FOLDER);
    for (name, content, mode) in cluster.files() {
        let file = out.join(name);
        DirBuilder::new().recursive(true).mode(0o700).create(folder_of(&file)).map_err(|error| unwritable(&file, &error))?;
        replace(&file, content, mode)?;
    }
    let row = |(folder, next): (&str, &str)| [out.join(folder).display().to_string(), next.to_owned()];
    output::line("")?;
    output::table(["WRITTEN", "INSTALL IT IN"], &files::FOLDERS.map(row))?;
    output::line("")?;
    output::line(&format!("Shops call https://{}:8443, and trust {}.", args.server_name, args.dir.join(CERTIFICATE).display()))?;
    output::line(files::SCRIPTS)
}

/// A holder that has a key gets the same one again. One at a time, because each changes the policy.
async fn keys(top: &Top<'_>) -> Result<Keys, Failure> {
    let client = Client::new(ClientConfig { attempt_timeout: MEMBER_ATTEMPT, retry_for: MEMBER_RETRY_FOR, ..top.client_config()? })?;
    let key = async |name: &str, role| client.create_key_info(&NewKey::new(name.to_owned(), role)).await.map(|given| given.key);
    Ok(Keys {
        prometheus: key("prometheus", AccessRole::Viewer).await?,
        backups: key("backups", AccessRole::Backup).await?,
        webhooks: key("webhooks", AccessRole::Viewer).await?,
    })
}
