//! SIGTERM in the middle of a sale, and to a whole cluster.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use holdfast_tests::cluster::{Cluster, left_with};
use holdfast_tests::operator::Audit;
use holdfast_tests::proc::is_there;
use holdfast_tests::process::{Signal, send};
use holdfast_tests::sale::{Sale, SalePlan};
use holdfast_tests::{checks, operator};

const STOCK: usize = 4_000;

/// Less than the timeout of a hand-over.
const AT_ONCE: Duration = Duration::from_secs(4);

#[tokio::test(flavor = "multi_thread")]
async fn a_stopped_node_finishes_returns_its_slice_and_leaves_no_pid_file() -> Result<()> {
    // A drain that times out keeps its slice, and an election on a busy machine would use up the usual second.
    let mut cluster = Cluster::shared(crate::options().set("http", "drain_timeout_ms", 5_000)).await?;
    operator::open_sale(cluster.admin(1), "sneaker", STOCK as u64, 3).await?;
    let stopped = cluster.follower().await?;
    let pid: u32 = std::fs::read_to_string(cluster.pid_file(stopped))?.trim().parse()?;
    ensure!(is_there(pid), "the PID file names process {pid}, which does not exist");
    let sale = Sale::begin(cluster.apis(), SalePlan::new("sneaker", 2 * STOCK).per_second(1_500));
    sale.reached(STOCK / 4).await?;

    let status = cluster.stop(stopped).await?;

    ensure!(status.code() == Some(0), "exited with {status}");
    ensure!(!cluster.pid_file(stopped).exists(), "the PID file still exists");
    let audit = Audit::of(cluster.admin(cluster.leader().await?), "sneaker").await?;
    audit.ensure_conserved()?;
    let kept = audit.slices.iter().find(|(node, units)| *node == stopped && *units > 0);
    ensure!(kept.is_none(), "its slice was not returned: {audit:?}");
    checks::sells_out(&cluster, "sneaker", STOCK, sale).await?;
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_clean_stop_of_a_whole_cluster_logs_no_error() -> Result<()> {
    let mut cluster = Cluster::shared(crate::options()).await?;
    operator::create_sku(cluster.admin(1), "sneaker", 100).await?;
    Sale::begin(cluster.apis(), SalePlan::new("sneaker", 200)).finish().await?.ensure_exactly(100, "sold-out")?;

    cluster.stop_all().await?;

    for id in cluster.ids() {
        let log = std::fs::read_to_string(cluster.log(id))?;
        let errors: Vec<&str> = log.lines().filter(|line| line.contains("ERROR")).collect();
        ensure!(errors.is_empty(), "node {id} logged errors:\n{}", errors.join("\n"));
    }
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn the_last_node_waits_for_no_peer_that_has_ended_but_for_a_silent_one() -> Result<()> {
    let mut cluster = Cluster::shared(crate::options().set("http", "drain_timeout_ms", 60_000)).await?;
    for (sku, leads, is_silent) in [("cap", true, false), ("tee", false, false), ("bag", true, true)] {
        cluster.start_all().await?;
        operator::open_sale(cluster.admin(1), sku, 900, 3).await?;
        let last = if leads { cluster.leader().await? } else { cluster.follower().await? };
        let [ended, other] = [last % 3 + 1, (last + 1) % 3 + 1];
        cluster.pause(other)?;
        cluster.kill(ended).await?;
        send(Signal::TERM, cluster.process_id(last).context("it does not run")?)?;
        ensure!(!is_silent || cluster.left(last, Duration::from_secs(2)).await.is_err(), "it did not wait for a silent peer");
        cluster.kill(other).await?;
        left_with(cluster.left(last, AT_ONCE).await?, 0)?;
    }
    cluster.end().await
}
