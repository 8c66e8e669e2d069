//! `holdfast verify`: checks the data of a stopped node, or compares running nodes.

mod data;
mod room;

use std::io;
use std::path::PathBuf;

use clap::Args;
use holdfast_node_cli::ca::Ca;
use holdfast_node_cli::endpoints::addresses;
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::list::{self, List};

pub(crate) use data::on_copy;

/// Check the data of a stopped node, or compare running nodes.
#[derive(Debug, Args)]
#[command(group = clap::ArgGroup::new("what").required(true).args(["data", "from"]))]
pub(crate) struct VerifyArgs {
    /// Data directory of a stopped node. Replays its log and checks units, digests and orders; changes nothing.
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
    /// Admin addresses of running nodes. Compares their digests, units and orders at the same log index.
    #[arg(long, num_args = 1.., value_name = "URL", value_parser = addresses)]
    from: Vec<List<String>>,
    #[command(flatten)]
    ca: Ca,
    /// Print JSON.
    #[arg(long)]
    json: bool,
}

impl VerifyArgs {
    pub(crate) fn json(&self) -> bool {
        self.json
    }
}

/// Runs the check. Fails with the first fault.
pub(crate) async fn run(args: VerifyArgs) -> Result<(), Failure> {
    let report = match args.data {
        Some(data) => {
            crate::guest::spare_nodes(args.json);
            tokio::task::spawn_blocking(move || data::verify(&data)).await.map_err(io::Error::other)??
        }
        None => holdfast_node_cli::verify::running(&list::all(&args.from), &args.ca.trust()).await?,
    };
    report.show(args.json)
}
