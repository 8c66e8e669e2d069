//! `holdfast readmit`: makes the cluster accept a data directory that it refuses as an older copy.

use std::path::PathBuf;

use clap::Args;
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::output;

use crate::failure::of_node;
use crate::stopped;

const RISK: &str = "the node may lack votes and orders that a copy of it has acknowledged. If a majority lacks such an order, the order is \
                    lost and its units are sold again. If both the copy and this disk have sold, the nodes keep different orders. First \
                    stop every copy of this node for good. Replacing the node is safer, if a majority still sells";

/// Make the cluster accept a data directory that it refuses as an older copy.
///
/// Use it on the real disk, after the cluster has taken a copy for it. It changes only this directory. The node's next start skips the checks
/// against older copies, and the other nodes refuse every earlier copy from then on.
///
/// This can lose orders: the node may lack votes and orders that the copy has acknowledged. If a majority of the voters is still selling,
/// replace the node instead.
#[derive(Debug, Args)]
pub(crate) struct ReadmitArgs {
    /// Data directory of a stopped node.
    #[arg(long, value_name = "DIR")]
    data: PathBuf,
    /// Accept the risk. Without this the command only explains it.
    #[arg(long)]
    yes: bool,
}

/// Marks the directory. Blocks: the program has no other work.
pub(crate) fn run(args: &ReadmitArgs) -> Result<(), Failure> {
    let data = stopped::open(&args.data, "readmit")?;
    if !args.yes {
        return Err(Failure::Failed(format!("nothing was changed, because {RISK}. To go on, add --yes")));
    }
    let node = holdfast_raft::readmit(&data).map_err(of_node)?;
    output::line(&format!(
        "Start node {node} now. That causes one election. Before buyers return, compare all running nodes with `holdfast verify --from URL...`."
    ))
}
