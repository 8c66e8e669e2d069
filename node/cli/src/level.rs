//! `holdfast level`: shows and raises the level of the cluster.

use clap::{Args, Subcommand};
use holdfast_client::Client;
use holdfast_client::api::ClusterLevel;
use holdfast_inventory::Level;

use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::output;

/// Show the cluster version (level), or raise it after an upgrade.
///
/// The level decides which formats and rules the nodes use. It stays as it is during an upgrade, so that old and new builds work together and
/// the old build can be put back. Once it is raised, older builds are refused.
#[derive(Debug, Args)]
pub(crate) struct LevelArgs {
    #[command(subcommand)]
    command: LevelCommand,
}

#[derive(Debug, Subcommand)]
enum LevelCommand {
    /// Show the level.
    Show(Endpoints),
    /// Raise the level to the newest that all nodes know. Older builds cannot be put back afterwards.
    Raise(Endpoints),
}

impl LevelArgs {
    pub(crate) fn json(&self) -> bool {
        let (LevelCommand::Show(endpoints) | LevelCommand::Raise(endpoints)) = &self.command;
        endpoints.json
    }
}

/// Reads or raises the cluster's level, and prints the result.
pub(crate) async fn run(args: LevelArgs) -> Result<(), Failure> {
    let (endpoints, level) = match &args.command {
        LevelCommand::Show(endpoints) => (endpoints, ClusterLevel { level: endpoints.client()?.cluster().await?.level }),
        LevelCommand::Raise(endpoints) => (endpoints, endpoints.client()?.raise_level().await.map_err(Failure::of_newer_call)?),
    };
    if matches!(args.command, LevelCommand::Raise(_)) && level.level < Level::NEWEST.0 {
        output::warning(&format!("the leader's build does not know level {}: upgrade every node, and repeat this", Level::NEWEST.0));
    }
    if endpoints.json { output::json(&level) } else { output::line(&format!("level {}", level.level)) }
}

/// Warns of the `harm` that a remedy can do below the level of `rule`. A remedy does not raise the level itself: that would fail with a node
/// down, and would end the way back to the older release. A key that may not read the level gets no warning.
pub(crate) async fn warn_below(client: &Client, rule: Level, harm: &str) {
    if client.cluster().await.is_ok_and(|cluster| cluster.level < rule.0) {
        output::warning(&format!("warning: below level {rule}, {harm}. Run `holdfast level raise`"));
    }
}
