//! A call-off that the cluster finishes through crashes, and one that was made before the upgrade to level 16.

use std::collections::HashSet;

use anyhow::{Context, Result, ensure};
use holdfast_inventory::Level;
use holdfast_tests::cluster::Cluster;
use holdfast_tests::http::{self, Call};
use holdfast_tests::limits::{AGREED_WITHIN, READY_WITHIN};
use holdfast_tests::sale::{Sale, SalePlan};
use holdfast_tests::{operator, wait};
use serde_json::{Value, json};

use crate::sales::Operator;

/// Enough for the cancels to take seconds.
const ORDERS: usize = 8_000;

async fn send(cluster: &Cluster, call: Call) -> Result<Value> {
    http::definite(cluster.admin(cluster.up()[0]), &call, READY_WITHIN).await?.expect(200)
}

/// Waits until fewer than `units` units of `gala` are left, and returns their number.
async fn left_below(cluster: &Cluster, units: usize) -> Result<usize> {
    let left = async || {
        let left = send(cluster, Call::get("/v1/skus/gala/call-off")).await.ok()?["units_left"].as_u64()?;
        usize::try_from(left).ok().filter(|left| *left < units)
    };
    wait::until("a cancel", READY_WITHIN, left).await
}

/// The order of each refund record.
async fn refunded_orders(cluster: &Cluster) -> Result<Vec<String>> {
    let (mut orders, mut path) = (Vec::new(), "/v1/refunds".to_owned());
    loop {
        let page = send(cluster, Call::get(path)).await?;
        for record in page["refunds"].as_array().context("no refunds")? {
            ensure!(record["reason"] == "call_off", "{record}");
            orders.push(record["order"].as_str().context("no order")?.to_owned());
        }
        let Some(next) = page["next"].as_str() else { return Ok(orders) };
        path = format!("/v1/refunds?cursor={next}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn one_call_refunds_each_order_once_through_a_killed_leader_and_a_restart() -> Result<()> {
    let mut cluster = Cluster::shared(crate::options()).await?;
    operator::create_sku(cluster.admin(1), "gala", ORDERS as u64).await?;
    Sale::begin(cluster.apis(), SalePlan::new("gala", ORDERS)).finish().await?;
    let leader = cluster.leader().await?;

    let begun = send(&cluster, Call::post("/v1/skus/gala/call-off", &json!({ "orders": "refund" }))).await?;
    ensure!(begun["call_off"]["state"] == "running" && begun["call_off"]["units_total"] == ORDERS, "{begun}");
    left_below(&cluster, ORDERS).await?;
    cluster.kill(leader).await?;
    let after_failover = left_below(&cluster, ORDERS).await?;
    ensure!(after_failover > 0, "the call-off was over before the leader died");
    let mut left = left_below(&cluster, after_failover).await?;
    ensure!(left > 0, "the call-off was over before the restart");
    cluster.kill_all().await?;
    cluster.start_all().await?;
    while left > 0 {
        left = left_below(&cluster, left).await?;
    }

    assert_eq!(send(&cluster, Call::get("/v1/skus/gala/call-off")).await?["state"], "done");
    let orders = refunded_orders(&cluster).await?;
    assert_eq!((orders.len(), orders.iter().collect::<HashSet<_>>().len()), (ORDERS, ORDERS));
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn below_level_16_the_command_cancels_and_a_bare_call_off_is_an_alarm_after_the_upgrade() -> Result<()> {
    let mut cluster = Cluster::shared(crate::options().nodes(1).hold_upgrade()).await?;
    let shop = Operator(&cluster, "");
    shop.run_all(&["sale create fest", "sku create fri --sale fest --stock 9", "sku create sun --sale fest --stock 9"]).await?;
    shop.run_all(&["sku create gala --stock 9", "sku create play --stock 9"]).await?;
    for sku in ["fri", "sun", "gala", "play"] {
        shop.run(&format!("buy {sku} --buyer ann --confirm --payment pay-{sku}")).await?;
    }
    shop.run("sku set fri --closes-at 2020-01-01T00:00Z").await?;
    shop.is_refused("sale call-off fest --apply", "have paid orders: fri. To choose").await?;
    shop.is_refused("buy sun --buyer bob", "closed").await?;
    let done = shop.run("sale call-off fest --spare fri --apply").await?;
    ensure!(done["in_call_off"] == 1 && done["refunds"][0]["payments"] == json!(["pay-sun"]) && done["units_left"] == 0, "{done}");
    for sku in ["gala", "play"] {
        send(&cluster, Call::post(format!("/v1/skus/{sku}/call-off"), &json!({}))).await?;
    }
    assert_eq!(shop.run("level show").await?["level"], Level::PREVIOUS.0);

    cluster.stop_all().await?;
    cluster.set_everywhere("cluster", "hold_upgrade", None)?;
    cluster.start_all().await?;
    let shop = Operator(&cluster, "");
    let raised = async || shop.run("level show").await.ok().filter(|shown| shown["level"] == Level::NEWEST.0);
    wait::until("the upgrade", AGREED_WITHIN, raised).await?;
    let said = shop.enter("status --check").await?;
    let is_alarm = |sku: &str| said.stdout.contains(&format!("ALARM {sku} is called off"));
    ensure!(said.code == Some(1) && is_alarm("gala") && is_alarm("play") && !is_alarm("fest"), "{said:?}");
    ensure!(shop.enter("doctor").await?.stdout.contains("holdfast sku call-off gala --apply"));
    assert_eq!(refunded_orders(&cluster).await?.len(), 1);

    shop.run_all(&["sku call-off gala --apply", "sku call-off play --keep-orders --apply"]).await?;
    assert_eq!((refunded_orders(&cluster).await?.len(), &shop.run("sku show play").await?["confirmed"]), (2, &json!(1)));
    let said = shop.enter("status --check").await?;
    ensure!(said.code == Some(0), "{said:?}");
    cluster.end().await
}
