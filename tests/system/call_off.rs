//! A call-off that the cluster finishes through crashes, and one that was made before the upgrade to level 16.

use std::collections::HashSet;
use std::time::{SystemTime, UNIX_EPOCH};

use anyhow::{Context, Result, ensure};
use holdfast_api::{RefundReason, RefundRecord, RefundRecords, Time};
use holdfast_inventory::Level;
use holdfast_tests::cluster::Cluster;
use holdfast_tests::http::{self, Call};
use holdfast_tests::limits::{AGREED_WITHIN, READY_WITHIN};
use holdfast_tests::sale::{Sale, SalePlan};
use holdfast_tests::{operator, wait};
use serde_json::{Value, json};

use crate::sales::Operator;

/// Enough for the cancels to take two seconds.
const ORDERS: usize = 4_000;

async fn send(cluster: &Cluster, call: Call) -> Result<Value> {
    http::definite(cluster.admin(cluster.up()[0]), &call, READY_WITHIN).await?.expect(200)
}

/// Waits until fewer than `units` units of `sku` are left, and returns their number.
async fn left_below(cluster: &Cluster, sku: &str, units: usize) -> Result<usize> {
    let left = async || {
        let left = send(cluster, Call::get(format!("/v1/skus/{sku}/call-off"))).await.ok()?["units_left"].as_u64()?;
        usize::try_from(left).ok().filter(|left| *left < units)
    };
    wait::until("a cancel", READY_WITHIN, left).await
}

/// The refund records of `sku`.
async fn records(cluster: &Cluster, sku: &str) -> Result<Vec<RefundRecord>> {
    let (mut records, mut cursor) = (Vec::new(), String::new());
    loop {
        let page: RefundRecords = serde_json::from_value(send(cluster, Call::get(format!("/v1/refunds?sku={sku}{cursor}"))).await?)?;
        ensure!(page.refunds.iter().all(|record| record.reason == RefundReason::CallOff), "{page:?}");
        records.extend(page.refunds);
        let Some(next) = page.next else { return Ok(records) };
        cursor = format!("&cursor={next}");
    }
}

/// Sells `sku` out and calls it off. After the first cancel the leader dies, or all nodes do. Returns whether any cancels were still to do.
async fn crash_a_call_off(cluster: &mut Cluster, sku: &str, kills_all: bool) -> Result<bool> {
    operator::create_sku(cluster.admin(1), sku, ORDERS as u64).await?;
    Sale::begin(cluster.apis(), SalePlan::new(sku, ORDERS)).finish().await?;
    let (leader, path) = (cluster.leader().await?, format!("/v1/skus/{sku}/call-off"));
    let begun = send(cluster, Call::post(path.clone(), &json!({ "orders": "refund" }))).await?;
    ensure!(begun["call_off"]["units_total"] == ORDERS, "{begun}");

    let mut left = left_below(cluster, sku, ORDERS).await?;
    if kills_all { cluster.kill_all().await } else { cluster.kill(leader).await }?;
    let crashed_at = Time(u64::try_from(SystemTime::now().duration_since(UNIX_EPOCH)?.as_millis())?);
    if kills_all {
        cluster.start_all().await?;
    }
    while left > 0 {
        left = left_below(cluster, sku, left).await?;
    }

    assert_eq!(send(cluster, Call::get(path)).await?["state"], "done");
    let records = records(cluster, sku).await?;
    assert_eq!((records.len(), records.iter().map(|record| &record.order).collect::<HashSet<_>>().len()), (ORDERS, ORDERS));
    cluster.start_all().await?;
    Ok(records.iter().any(|record| record.at > crashed_at))
}

#[tokio::test(flavor = "multi_thread")]
async fn one_call_refunds_each_order_once_through_a_killed_leader_and_a_restart() -> Result<()> {
    let mut cluster = Cluster::shared(crate::options()).await?;
    // On a busy machine the cancels may be over before the crash. That shows nothing, so it is repeated with another SKU.
    let mut skus = (1..=8).map(|number| format!("gala-{number}"));
    for kills_all in [false, true] {
        while !crash_a_call_off(&mut cluster, &skus.next().context("every crash came too late")?, kills_all).await? {}
    }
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
    assert_eq!((records(&cluster, "fest").await?.len(), records(&cluster, "gala").await?.len()), (1, 0));

    shop.run_all(&["sku call-off gala --apply", "sku call-off play --keep-orders --apply"]).await?;
    assert_eq!((records(&cluster, "gala").await?.len(), records(&cluster, "play").await?.len()), (1, 0));
    assert_eq!(shop.run("sku show play").await?["confirmed"], 1);
    let said = shop.enter("status --check").await?;
    ensure!(said.code == Some(0), "{said:?}");
    cluster.end().await
}
