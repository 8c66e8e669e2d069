//! `holdfast level`: shows the level of the cluster.

use clap::{Args, Subcommand};
use serde_json::json;

use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::output;

/// Show the cluster version (level).
///
/// The level decides which formats and rules the nodes use. It rises by itself when every member runs a newer
/// release, unless one has `cluster.hold_upgrade`. From then on, older builds are refused.
#[derive(Debug, Args)]
pub(crate) struct LevelArgs {
    #[command(subcommand)]
    command: LevelCommand,
}

#[derive(Debug, Subcommand)]
enum LevelCommand {
    /// Show the level.
    Show(Endpoints),
}

impl LevelArgs {
    pub(crate) fn json(&self) -> bool {
        let LevelCommand::Show(endpoints) = &self.command;
        endpoints.json
    }
}

/// Prints the cluster's level.
pub(crate) async fn run(args: LevelArgs) -> Result<(), Failure> {
    let LevelCommand::Show(endpoints) = &args.command;
    let level = endpoints.client()?.cluster().await?.level;
    if endpoints.json { output::json(&json!({ "level": level })) } else { output::line(&format!("level {level}")) }
}
