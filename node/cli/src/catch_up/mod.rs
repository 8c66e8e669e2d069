//! `holdfast catch-up`: brings back what happened after the backup of a restored cluster, and lets it sell again.
//!
//! | file | purpose |
//! |---|---|
//! | `run` | shows and sends the steps of the backup, and then the shop's payments |
//! | `choice` | which steps are left out |
//! | `shop_file` | reads the shop's payments and refunds |

mod choice;
mod run;
mod shop_file;

use std::path::Path;

use clap::{Args, Subcommand};
use holdfast_api::{EndCatchUp, LaterEntries};
use holdfast_inventory::catch_up::Later;

use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::output;

/// Bring a restored cluster up to date, and let it sell again.
///
/// A restored cluster sells nothing until `catch-up end`. Payment notices get a 503 meanwhile, so the provider sends them again.
#[derive(Debug, Args)]
pub struct CatchUpArgs {
    #[command(subcommand)]
    command: CatchUpCommand,
}

#[derive(Debug, Subcommand)]
enum CatchUpCommand {
    /// Repeat what the backup has after the restored point, and enter the shop's payments and refunds. Shows what it would do until you add
    /// --apply. It is safe to run again.
    Run(run::RunArgs),
    /// End the catch-up. All that was on sale sells again, and the clocks of holds go on.
    End(EndArgs),
}

#[derive(Debug, Args)]
struct EndArgs {
    /// End it although the backup has later entries that were not repeated. The units of their orders are sold again.
    #[arg(long)]
    discard_later: bool,
    #[command(flatten)]
    endpoints: Endpoints,
}

/// Finds which of these restores a backup belongs to, and reads what it has after that point. Blocks. This crate cannot read backups.
pub type ReadLater = fn(&Path, &[LaterEntries]) -> Result<(LaterEntries, Later), Failure>;

impl CatchUpArgs {
    /// Whether `--json` was given.
    pub fn json(&self) -> bool {
        match &self.command {
            CatchUpCommand::Run(args) => args.endpoints.json,
            CatchUpCommand::End(args) => args.endpoints.json,
        }
    }
}

/// Runs the command.
pub async fn run(args: CatchUpArgs, read_later: ReadLater) -> Result<(), Failure> {
    match args.command {
        CatchUpCommand::Run(args) => Box::pin(run::run(&args, read_later)).await,
        CatchUpCommand::End(EndArgs { discard_later, endpoints }) => {
            let mut request = EndCatchUp::default();
            request.discard_later = discard_later;
            let answer = endpoints.client()?.end_catch_up(&request).await?;
            if endpoints.json {
                return output::json(&answer);
            }
            output::line(if answer.ended { "The cluster has caught up, and sells again." } else { "The cluster is not catching up." })
        }
    }
}
