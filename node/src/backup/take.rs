//! `holdfast backup`: writes a backup file, or keeps a folder up to date.

use std::path::{Path, PathBuf};

use clap::Args;
use holdfast_api::BackupQuery;
use holdfast_client::{Client, ClientError};
use holdfast_inventory::LogIndex;
use holdfast_node_cli::endpoints::Endpoints;
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::output;
use holdfast_node_process::stop;
use holdfast_raft::backup::Manifest;

use super::download::{download, record};
use super::draft::Draft;
use super::follow::{self, Options};
use super::salvage;
use super::summary::Summary;
use crate::limits::BACKUP_ATTEMPTS;

/// Write stock, orders and their history into one file, or continuously into a folder, while the cluster sells.
#[derive(Debug, Args)]
pub(crate) struct BackupArgs {
    /// The file to write. It must not exist. Only its owner can read it.
    #[arg(long, value_name = "FILE", required_unless_present = "follow", conflicts_with_all = ["every", "base_every", "keep", "name"])]
    out: Option<PathBuf>,
    /// Run until stopped, and keep whole backups and all changes since in this folder.
    #[arg(long, value_name = "DIR", conflicts_with_all = ["out", "data", "may_lack_orders", "json"])]
    follow: Option<PathBuf>,
    #[command(flatten)]
    options: Options,
    /// Read the data directory of a stopped node instead, if no majority can start. Changes nothing in it. Fails at an entry
    /// that is damaged or cannot be applied, and names it for --before.
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
    /// With --data: stop before this log entry, and say what that leaves out.
    #[arg(long, value_name = "INDEX", requires = "data", conflicts_with = "follow")]
    before: Option<u64>,
    /// Accept a node that may lack orders: a stopped one, or one with gaps in its history.
    #[arg(long)]
    may_lack_orders: bool,
    #[command(flatten)]
    endpoints: Endpoints,
}

const NEEDS_CONSENT: &str = "one node's data may lack the newest acknowledged orders. If a majority of the nodes can be started, do that and \
                             leave out --data. If not, add --may-lack-orders";

impl BackupArgs {
    pub(crate) fn json(&self) -> bool {
        self.endpoints.json
    }
}

/// Blocks the thread that it is awaited on: the program has no other work.
pub(crate) async fn run(args: BackupArgs) -> Result<(), Failure> {
    match (&args.follow, &args.out) {
        (Some(folder), _) => follow::run(folder, args.options.clone(), args.endpoints.config()).await,
        (None, Some(out)) => match &args.data {
            Some(_) if !args.may_lack_orders => Err(Failure::Usage(NEEDS_CONSENT.into())),
            Some(data) => salvage::run(data, args.before.map(LogIndex), out, args.json()),
            None => Summary::of(out, &write(&args, out).await?)?.show(args.json()),
        },
        (None, None) => unreachable!("the command line needs one of them"),
    }
}

/// Writes the file, or nothing.
async fn write(args: &BackupArgs, out: &Path) -> Result<Manifest, Failure> {
    let (mut config, query, stop) = (args.endpoints.config(), BackupQuery { may_lack_orders: args.may_lack_orders }, stop::on_signal()?);
    // A node that meets damage breaks the backup off. The next attempt begins with the next node. One address may stand for several nodes,
    // and a single node may have repaired itself.
    let mut attempts_left = config.admin.len().max(BACKUP_ATTEMPTS);
    let reserve = follow::reserve_beside(out, config.clone()).await?;
    loop {
        let (client, draft) = (Client::new(config.clone())?, Draft::of(out)?.sparing(reserve.clone()));
        let downloaded = stop.run_until_cancelled(download(&client, query, &draft)).await;
        attempts_left -= 1;
        match downloaded.ok_or_else(|| Failure::Interrupted("interrupted: no backup was written".into()))? {
            Err(failure @ Failure::Client(ClientError::Unavailable { .. })) if attempts_left > 0 => {
                drop(draft);
                if !args.json() {
                    output::warning(&format!("warning: {}. Trying again", failure.detail()));
                }
                config.admin.rotate_left(1);
            }
            Err(failure) => return Err(failure),
            Ok(()) => {
                let manifest = finish(draft, out)?;
                record(&client, &manifest).await;
                return Ok(manifest);
            }
        }
    }
}

fn finish(draft: Draft, out: &Path) -> Result<Manifest, Failure> {
    let (checked, manifest) = draft.check(Manifest::of_whole)?;
    checked.keep(out).map(|()| manifest)
}
