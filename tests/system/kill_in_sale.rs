//! SIGKILL to a follower and then to the leader in the middle of a sale.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use holdfast_tests::cluster::Cluster;
use holdfast_tests::limits::GAP_AFTER_KILL;
use holdfast_tests::report::{SaleReport, longest_gap};
use holdfast_tests::sale::{Sale, SalePlan};
use holdfast_tests::turn::Turn;
use holdfast_tests::{checks, operator};

/// So much that the survivors have units until those of the dead leader are reclaimed. Otherwise the gap would be that wait.
const STOCK: usize = 14_000;
const ORDERS: usize = 30_000;

/// Slow enough that the sale still runs when the second node is back.
const PER_SECOND: u32 = 1_000;

/// How long a killed node stays stopped.
const AWAY: Duration = Duration::from_secs(3);

#[tokio::test(flavor = "multi_thread")]
async fn a_sale_outlives_the_kill_of_a_follower_and_of_the_leader() -> Result<()> {
    let turn = Turn::take().await?;
    let mut cluster = Cluster::start(&turn, crate::options()).await?;
    operator::open_sale(cluster.admin(1), "sneaker", STOCK as u64, 3).await?;
    let sale = Sale::begin(cluster.apis(), SalePlan::new("sneaker", ORDERS).per_second(PER_SECOND));

    sale.reached(STOCK / 7).await?;
    let follower = cluster.follower().await?;
    let follower_killed = kill_and_bring_back(&mut cluster, &sale, follower).await?;
    sale.reached(STOCK / 2).await?;
    let leader = cluster.leader().await?;
    let leader_killed = kill_and_bring_back(&mut cluster, &sale, leader).await?;
    let report = sale.finish().await?;

    println!("{report}");
    ensure_selling_went_on(&report, "follower", follower_killed)?;
    ensure_selling_went_on(&report, "leader", leader_killed)?;
    report.ensure_exactly(STOCK, "sold-out")?;
    let audit = checks::all(&cluster, "sneaker", &report).await?;
    ensure!(audit.confirmed == STOCK as u64, "not everything was sold: {audit:?}");
    cluster.end().await
}

/// Kills a node and restarts it. Returns the time of the kill, counted from the start of the sale.
async fn kill_and_bring_back(cluster: &mut Cluster, sale: &Sale, id: u64) -> Result<Duration> {
    let killed = sale.elapsed();
    cluster.kill(id).await?;
    // The length of the fault.
    tokio::time::sleep(AWAY).await;
    cluster.spawn(id)?;
    cluster.ready(id).await?;
    Ok(killed)
}

fn ensure_selling_went_on(report: &SaleReport, who: &str, killed: Duration) -> Result<()> {
    let gap = longest_gap(report.acknowledged().map(|order| order.at), killed, killed + AWAY)
        .with_context(|| format!("nothing sold after the kill of the {who}"))?;
    println!("longest time without an acknowledgement after the kill of the {who}: {gap:.0?}");
    ensure!(gap < GAP_AFTER_KILL, "{gap:?} without an acknowledgement after the kill of the {who}");
    Ok(())
}
