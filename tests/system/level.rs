//! The level of a cluster: the newest from the beginning, or raised in the middle of a sale, once every member is there and knows the new one.

use std::time::Duration;

use anyhow::{Result, ensure};
use holdfast_inventory::Level;
use holdfast_tests::cluster::Cluster;
use holdfast_tests::command_line::ask;
use holdfast_tests::http::{self, Call};
use holdfast_tests::limits::READY_WITHIN;
use holdfast_tests::sale::{Sale, SalePlan};
use holdfast_tests::{checks, operator, wait};
use serde_json::json;

const NEWEST: u16 = Level::NEWEST.0;
const STOCK: usize = 2_000;
const MISSED_WITHIN: Duration = Duration::from_secs(20);

#[tokio::test(flavor = "multi_thread")]
async fn the_level_rises_during_a_sale_when_no_member_is_missing_and_stays_after_restarts() -> Result<()> {
    let mut cluster = Cluster::shared(crate::options().founded_at(0)).await?;
    operator::open_sale(cluster.admin(1), "sneaker", STOCK as u64, 3).await?;
    let sale = Sale::begin(cluster.apis(), SalePlan::new("sneaker", 2 * STOCK).per_second(500));
    sale.reached(STOCK / 10).await?;

    let down = cluster.follower().await?;
    cluster.kill(down).await?;
    let asked = cluster.up()[0];
    wait::until("the leader to miss the node", MISSED_WITHIN, async || {
        let status = http::call(cluster.admin(asked), &Call::get("/v1/cluster")).await.ok()?.json().ok()?;
        status["members"].as_array()?.iter().any(|member| member["id"] == down && member["alive"] == false).then_some(())
    })
    .await?;
    let refused = ask(&cluster, asked, &["level", "raise"]).await?;
    ensure!(refused.code == Some(1) && refused.stderr.contains(&format!("node {down}")), "{refused:?}");
    ensure!(ask(&cluster, asked, &["level", "show", "--json"]).await?.json()?["level"] == 0, "a refused command changed the level");

    cluster.start_all().await?;
    let raised = ask(&cluster, asked, &["level", "raise", "--json"]).await?.json()?;
    ensure!(raised["level"] == NEWEST, "{raised}");
    sale.reached(STOCK / 2).await?;
    for id in cluster.ids() {
        cluster.stop(id).await?;
        cluster.start_all().await?;
        let shown = ask(&cluster, id, &["level", "show", "--json"]).await?.json()?;
        ensure!(shown["level"] == NEWEST, "node {id} after a restart: {shown}");
    }
    checks::sells_out(&cluster, "sneaker", STOCK, sale).await?;
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_cluster_has_the_newest_level_when_it_is_ready_and_needs_no_member_for_it_later() -> Result<()> {
    let mut cluster = Cluster::shared(crate::options()).await?;
    for id in cluster.ids() {
        let status = http::call(cluster.admin(id), &Call::get("/v1/cluster")).await?.expect(200)?;
        ensure!(status["level"] == NEWEST, "node {id} is ready: {status}");
    }
    operator::create_sku(cluster.admin(1), "sneaker", 10).await?;
    cluster.kill(cluster.follower().await?).await?;
    let order = json!({ "buyer": "ann", "reference": "WEB-1", "lines": [{ "sku": "sneaker", "quantity": 1 }] });
    let (api, call) = (cluster.api(cluster.up()[0]), Call::post("/v1/orders", &order).header("idempotency-key", "first"));
    wait::until("an order with a reference", READY_WITHIN, async || http::call(api, &call).await.ok()?.expect(201).ok()).await?;
    cluster.end().await
}
