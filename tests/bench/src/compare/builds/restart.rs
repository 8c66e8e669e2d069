//! The time from the start of a killed node until it accepts an order ÷ that of the other build.
//!
//! The other build fills one node, once. Each start gets a new copy of the directory that the kill left, because a start changes it. The
//! cluster has no other member: those would refuse a node that has gone back in time.

use std::fs;
use std::time::Instant;

use anyhow::{Context, Result, anyhow};
use holdfast_harness::buyer::Wanted;
use holdfast_harness::cluster::Cluster;
use holdfast_harness::files::copy_dir;
use holdfast_harness::http::{self, Call};
use holdfast_harness::limits::{LEADER_WITHIN, LOG_TAIL_LINES};
use holdfast_harness::operator::create_sku;
use holdfast_harness::options::ClusterOptions;
use holdfast_harness::process::{Process, tail};
use holdfast_harness::turn::Turn;
use holdfast_harness::wait;
use tokio::process::Command;

use crate::compare::disk;
use crate::compare::encryption::ALLOCATOR;
use crate::compare::extra::{Extra, Pairs};
use crate::compare::holdfast::SKU;
use crate::compare::limits::{LONG_STEP_WITHIN, STOCK};
use crate::compare::run::Compare;
use crate::generator;

const NODE: u64 = 1;

/// With the orders of `--stored`.
pub async fn measure(asked: &Compare, turn: &Turn) -> Result<Vec<Extra>> {
    let builds = asked.builds()?;
    let mut cluster = Cluster::start(turn, ClusterOptions::new(builds[1]).nodes(1)).await?;
    create_sku(cluster.admin(NODE), SKU, STOCK).await?;
    let stored = generator::fill(&asked.holdfast, &[cluster.node(NODE)], asked.growth.orders as f64).await?;
    cluster.kill_all().await?;
    let (data, killed) = (cluster.data(NODE), cluster.dir().join("killed"));
    fs::rename(&data, &killed)?;
    let side = async |side: usize| {
        copy_dir(&killed, &data)?;
        disk::settle().await?;
        let seconds = start(&cluster, builds[side]).await.with_context(|| tail(&cluster.log(NODE), LOG_TAIL_LINES))?;
        eprintln!("  {}: ready after {seconds:.2} s", builds[side]);
        fs::remove_dir_all(&data)?;
        Ok(seconds)
    };
    let pairs = Pairs::in_turn(asked.rounds, side).await?;
    cluster.end().await?;
    Ok(pairs.rows(&format!("ready after a kill, {:.1} M stored", stored / 1e6), "s", |seconds| Some(*seconds)).into())
}

/// Returns the seconds until the first order, and kills the node.
async fn start(cluster: &Cluster, program: &str) -> Result<f64> {
    let mut command = Command::new("env");
    command.args([ALLOCATOR, program]).args(cluster.serve_without_bootstrap(NODE).as_std().get_args()).arg("--stop-on-stdin-close");
    let (api, began) = (cluster.api(NODE), Instant::now());
    let mut node = Process::start(command, &cluster.log(NODE))?;
    wait::until("the node to be ready", LONG_STEP_WITHIN, async || match node.left() {
        Ok(None) => http::call(api, &Call::get("/readyz")).await.is_ok_and(|answer| answer.status == 200).then_some(Ok(())),
        left => Some(Err(anyhow!("the node has exited: {left:?}"))),
    })
    .await??;
    http::definite(api, &Wanted::one("first", "first", SKU).call(), LEADER_WITHIN).await?.expect(201)?;
    let seconds = began.elapsed().as_secs_f64();
    node.kill().await.map(|()| seconds)
}
