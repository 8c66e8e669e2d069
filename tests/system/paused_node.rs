//! A node that is paused and does not notice when it resumes: the case that leases and locks get wrong.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use holdfast_tests::cluster::Cluster;
use holdfast_tests::http::{self, Call};
use holdfast_tests::report::SaleReport;
use holdfast_tests::sale::{Sale, SalePlan};
use holdfast_tests::turn::Turn;
use holdfast_tests::{checks, operator};
use serde_json::json;

const STOCK: usize = 5_000;
const MORE: usize = 300;

/// Longer than `reclaim_after` and than any election.
const PAUSE: Duration = Duration::from_secs(10);

#[tokio::test(flavor = "multi_thread")]
async fn the_slice_of_a_paused_node_is_sold_by_the_others_and_it_rejoins() -> Result<()> {
    let turn = Turn::share().await?;
    let mut cluster = started(&turn).await?;
    let paused = cluster.follower().await?;
    sell_out_around_a_pause(&mut cluster, paused).await?;
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_paused_leader_sells_nothing_twice_when_it_goes_on() -> Result<()> {
    let turn = Turn::share().await?;
    let mut cluster = started(&turn).await?;
    let paused = cluster.leader().await?;
    sell_out_around_a_pause(&mut cluster, paused).await?;
    cluster.end().await
}

/// As when the host of all virtual machines freezes. The leader resumes last.
#[tokio::test(flavor = "multi_thread")]
async fn a_pause_of_all_nodes_causes_no_election() -> Result<()> {
    const TIMEOUT_MS: u32 = 2_400;
    let turn = Turn::share().await?;
    let options = crate::options().set("raft", "election_timeout_max_ms", TIMEOUT_MS).set("stock", "resend_after_ms", TIMEOUT_MS);
    let mut cluster = Cluster::start(&turn, options.set("stock", "reclaim_after_ms", 4 * TIMEOUT_MS)).await?;
    let leader = cluster.leader().await?;
    let admin = cluster.admin(leader);
    let term = async || http::call(admin, &Call::get("/v1/cluster")).await?.expect(200)?["term"].as_u64().context("no term");
    let before = term().await?;

    cluster.ids().into_iter().try_for_each(|id| cluster.pause(id))?;
    tokio::time::sleep(Duration::from_millis(TIMEOUT_MS.into())).await;
    cluster.ids().into_iter().filter(|id| *id != leader).try_for_each(|id| cluster.resume(id))?;
    tokio::time::sleep(Duration::from_millis(TIMEOUT_MS.into()) / 8).await;
    cluster.resume(leader)?;

    operator::open_sale(admin, "sneaker", 1_000, 3).await?;
    ensure!(term().await? == before, "the followers took their own pause for the death of the leader");
    cluster.end().await
}

async fn started(turn: &Turn) -> Result<Cluster> {
    let cluster = Cluster::start(turn, crate::options()).await?;
    operator::open_sale(cluster.admin(1), "sneaker", STOCK as u64, 3).await?;
    Ok(cluster)
}

async fn sell_out_around_a_pause(cluster: &mut Cluster, paused: u64) -> Result<()> {
    let sale = Sale::begin(cluster.apis(), SalePlan::new("sneaker", 2 * STOCK).per_second(1_000));
    sale.reached(STOCK / 5).await?;
    let began = sale.elapsed();
    cluster.pause(paused)?;
    sale.reached(STOCK).await.context("the others did not sell the slice of the paused node")?;
    // The pause has a fixed length, however fast the sale is.
    tokio::time::sleep((began + PAUSE).saturating_sub(sale.elapsed())).await;
    cluster.resume(paused)?;
    let mut report = sale.finish().await?;
    println!("{report}");
    report.ensure_exactly(STOCK, "sold-out")?;

    cluster.ready(paused).await?;
    checks::all(cluster, "sneaker", &report).await?;
    let sold_there = sell_more_at(cluster, paused).await?;
    report.orders.extend(sold_there.orders);
    checks::all(cluster, "sneaker", &report).await?;
    Ok(())
}

/// Adds stock and sells it at the node that was paused: it must have a session again.
async fn sell_more_at(cluster: &Cluster, id: u64) -> Result<SaleReport> {
    let adjustment = json!({ "delta": MORE, "reason": "found behind the shelf", "reference": "shelf-1" });
    let call = Call::post("/v1/skus/sneaker/adjustments", &adjustment).header("idempotency-key", "shelf-1");
    let adjusted = http::call(cluster.admin(id), &call).await?;
    ensure!((200..300).contains(&adjusted.status), "adjustment: {adjusted:?}");
    let plan = SalePlan::new("sneaker", MORE).named("second");
    let report = Sale::begin(vec![cluster.api(id)], plan).finish().await?;
    report.ensure_exactly(MORE, "")?;
    Ok(report)
}
