//! How many orders the cluster takes at most on this machine, by the product's own load generator.

use anyhow::{Context, Result};

use super::limits::{LADDER_CONNECTIONS, LADDER_SECONDS, LADDER_WITHIN};
use holdfast_harness::cluster::Cluster;
use holdfast_harness::command_line::{holdfast, run_within};
use holdfast_harness::options::ClusterOptions;
use holdfast_harness::turn::Turn;

/// Orders per second of three nodes.
pub(super) async fn measure(turn: &Turn, program: &str) -> Result<f64> {
    let cluster = Cluster::start(turn, ClusterOptions::new(program)).await?;
    let urls = |at: fn(&Cluster, u64) -> std::net::SocketAddr| {
        let urls = cluster.ids().into_iter().map(|id| format!("http://{}", at(&cluster, id)));
        urls.collect::<Vec<_>>().join(",")
    };
    let mut ladder = holdfast(program, &["bench", "ladder", "--json", "--hold-ms", "0"]);
    ladder.args(["--seconds", LADDER_SECONDS, "--connections", LADDER_CONNECTIONS]);
    ladder.env("HOLDFAST_API", urls(Cluster::api)).env("HOLDFAST_ADMIN", urls(Cluster::admin));
    let told = run_within(ladder, LADDER_WITHIN).await?.json()?;
    cluster.end().await?;
    told["plateau"]["per_second"].as_f64().with_context(|| format!("no plateau in {told}"))
}
