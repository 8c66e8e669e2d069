//! `holdfast leader`: hands the leadership over.

use clap::{Args, Subcommand};
use holdfast_client::api::TransferLeader;

use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::output;

/// Make another node the leader.
///
/// A node that shuts down gracefully hands the leadership over by itself.
#[derive(Debug, Args)]
pub(crate) struct LeaderArgs {
    #[command(subcommand)]
    command: LeaderCommand,
}

#[derive(Debug, Subcommand)]
enum LeaderCommand {
    /// Hand the leadership to a voter. It takes milliseconds, and orders wait meanwhile.
    Transfer(TransferArgs),
}

#[derive(Debug, Args)]
struct TransferArgs {
    /// Id of the next leader. Default: the most up-to-date voter among those with a fast disk and good network connections.
    #[arg(value_name = "NODE")]
    node: Option<u64>,
    #[command(flatten)]
    endpoints: Endpoints,
}

impl LeaderArgs {
    pub(crate) fn json(&self) -> bool {
        let LeaderCommand::Transfer(args) = &self.command;
        args.endpoints.json
    }
}

/// Transfers the leadership, and prints the new leader.
pub(crate) async fn run(args: LeaderArgs) -> Result<(), Failure> {
    let LeaderCommand::Transfer(TransferArgs { node, endpoints }) = args.command;
    let leads = endpoints.patient_client()?.transfer_leader(&TransferLeader { to: node }).await?;
    if let Some(wanted) = node.filter(|wanted| *wanted != leads.leader) {
        let why = "it is drained and has handed over again, or it lost the election: see `holdfast member list`";
        return Err(Failure::Failed(format!("node {} leads. Node {wanted} does not, because {why}", leads.leader)));
    }
    if endpoints.json { output::json(&leads) } else { output::line(&format!("node {} leads", leads.leader)) }
}
