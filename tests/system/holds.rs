//! Holds that expire.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use holdfast_tests::cluster::Cluster;
use holdfast_tests::http::{self, Call};
use holdfast_tests::sale::{Sale, SalePlan};
use holdfast_tests::turn::Turn;
use holdfast_tests::{checks, operator, wait};
use serde_json::json;

const STOCK: usize = 900;

/// From the last hold, which lasts two seconds, until all units are available again.
const SELLABLE_WITHIN: Duration = Duration::from_secs(2).saturating_add(EXPIRY_LAG);

/// Holds that expire at the same moment: one batch.
const CROWD: usize = 4_096;

/// Longest delay between the end of a hold and its sweep. The oracle and the alert have the same limit.
const EXPIRY_LAG: Duration = Duration::from_secs(5);

/// From the orders until all holds are swept.
const SWEPT_WITHIN: Duration = Duration::from_secs(30);

#[tokio::test(flavor = "multi_thread")]
async fn holds_of_two_seconds_are_sellable_again_in_time_on_every_node() -> Result<()> {
    let turn = Turn::take().await?;
    let cluster = Cluster::start(&turn, crate::options()).await?;
    let sku = json!({ "sku": "seat", "stock": STOCK, "hold_ttl_ms": 2_000 });
    operator::create_sku_with(cluster.admin(1), &sku).await?;
    operator::granted(cluster.admin(1), "seat", 3).await?;

    let mut held = Sale::begin(cluster.apis(), SalePlan::new("seat", STOCK)).finish().await?;
    let last_hold = Instant::now();
    held.ensure_exactly(STOCK, "")?;
    for id in cluster.ids() {
        let api = cluster.api(id);
        wait::until(&format!("all units to be available on node {id}"), SELLABLE_WITHIN.saturating_sub(last_hold.elapsed()), async || {
            let call = Call::get("/v1/skus/seat/availability?consistency=linearizable");
            let said = http::call(api, &call).await.ok()?.expect(200).ok()?;
            (said["available"] == STOCK && said["held"] == 0).then_some(())
        })
        .await?;
    }
    let expired = last_hold.elapsed();
    println!("all units are available {expired:.1?} after the last hold");

    for id in cluster.ids() {
        let plan = SalePlan::new("seat", STOCK / 3).named(&format!("again-{id}"));
        let again = Sale::begin(vec![cluster.api(id)], plan).finish().await?;
        again.ensure_exactly(STOCK / 3, "")?;
        held.orders.extend(again.orders);
    }
    // The audits of two nodes would differ if holds ended between them.
    let swept = async || operator::Audit::of(cluster.admin(1), "seat").await.ok().filter(|audit| audit.held == 0);
    wait::until("the second holds to end", SWEPT_WITHIN, swept).await?;
    let audit = checks::all(&cluster, "seat", &held).await?;
    ensure!(audit.confirmed == 0, "a hold became a confirmed order by itself: {audit:?}");
    cluster.end().await
}

/// Starts a cluster with thousands of holds that end at the same moment.
async fn with_a_crowd(turn: &Turn, sweep_per_entry: i64) -> Result<Cluster> {
    let cluster = Cluster::start(turn, crate::options().set("orders", "sweep_per_entry", sweep_per_entry)).await?;
    let stock = 4 * CROWD;
    operator::create_sku_with(cluster.admin(1), &json!({ "sku": "seat", "stock": stock, "hold_ttl_ms": 5_000 })).await?;
    operator::granted(cluster.admin(1), "seat", 3).await?;
    let order =
        |n| json!({ "idempotency_key": format!("key-{n}"), "buyer": format!("buyer-{n}"), "lines": [{ "sku": "seat", "quantity": 1 }] });
    let orders: Vec<_> = (0..CROWD).map(order).collect();
    let placed = http::call(cluster.api(1), &Call::post("/v1/orders/batch", &json!({ "orders": orders }))).await?.expect(200)?;
    let accepted = placed["results"].as_array().context("no results")?.iter().filter(|result| result["order"].is_object()).count();
    // On a slow machine some orders may time out.
    ensure!(accepted >= CROWD / 2, "{accepted} of {CROWD} holds were placed");
    Ok(cluster)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_sweep_that_falls_behind_shows_in_the_metric() -> Result<()> {
    let turn = Turn::take().await?;
    // This sweep takes thousands of commits.
    let cluster = with_a_crowd(&turn, 1).await?;
    wait::until("a lag", SWEPT_WITHIN, async || {
        let told = http::call(cluster.admin(1), &Call::get("/metrics")).await.ok()?;
        told.sample::<f64>("holdfast_expiry_lag_seconds").filter(|lag| *lag > 0.0)
    })
    .await?;
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn thousands_of_holds_that_end_at_once_lag_within_the_bound() -> Result<()> {
    let turn = Turn::take().await?;
    let cluster = with_a_crowd(&turn, 256).await?;
    let (mut held, mut longest) = (0.0_f64, 0.0_f64);
    wait::until("every hold to be swept", SWEPT_WITHIN, async || {
        let told = http::call(cluster.admin(1), &Call::get("/metrics")).await.ok()?;
        let [units, lag] = [r#"holdfast_held_units{sku="seat"}"#, "holdfast_expiry_lag_seconds"].map(|series| told.sample::<f64>(series));
        (held, longest) = (held.max(units?), longest.max(lag?));
        (held > 0.0 && units? + lag? == 0.0).then_some(())
    })
    .await?;
    println!("at most {held} holds; at most {longest} s late");
    ensure!(longest <= EXPIRY_LAG.as_secs_f64(), "the longest reported delay of a sweep is {longest} s");
    cluster.end().await
}
