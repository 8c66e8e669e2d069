//! A node that applies one order differently is found while the cluster sells.

use std::fs;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use holdfast_tests::buyer::Wanted;
use holdfast_tests::cluster::{Cluster, Start};
use holdfast_tests::http::{self, Call};
use holdfast_tests::limits::READY_WITHIN;
use holdfast_tests::sale::{Sale, SalePlan};
use holdfast_tests::{command_line, operator, wait};
use serde_json::json;

const STOPS_WITHIN: Duration = Duration::from_secs(30);

/// The index in the metric of node `at` about `member`.
async fn compared(cluster: &Cluster, at: u64, result: &str, member: u64) -> Option<u64> {
    let page = http::call(cluster.admin(at), &Call::get("/metrics")).await.ok()?;
    page.sample(&format!("holdfast_digest_{result}_index{{member=\"{member}\"}}"))
}

/// Node 3 refuses a buyer the last unit of her limit.
async fn a_wrong_node_stops(leader: u64) -> Result<()> {
    let options = crate::options().set("raft", "election_timeout_min_ms", 500).set("raft", "election_timeout_max_ms", 1_000).set(
        "stock",
        "resend_after_ms",
        1_000,
    );
    let mut cluster = Cluster::shared(options).await?;
    operator::create_sku(cluster.admin(1), "tee", 100_000).await?;
    operator::create_sku_with(cluster.admin(1), &json!({ "sku": "rare", "stock": 90, "per_buyer_limit": 1 })).await?;
    operator::create_sku(cluster.admin(1), "late", 100_000).await?;
    cluster.stop(3).await?;
    cluster.spawn_as(3, &Start { under: vec!["env".into(), "HOLDFAST_PLANT=LimitTooStrict".into()], ..Start::default() })?;
    cluster.ready(3).await?;
    let order = |sku| Wanted::one("ann", sku, sku).call();
    let first = http::definite(cluster.api(3), &order("tee"), READY_WITHIN).await?.expect(201)?;
    for at in [1, 2] {
        wait::until("a comparison", READY_WITHIN, async || {
            compared(&cluster, at, "agreed", 3).await.filter(|at| Some(*at) >= first["index"].as_u64())
        })
        .await?;
    }
    // A transfer is refused while its target lags or syncs slowly.
    let leads = async || command_line::enter(&cluster, 1, "", &format!("leader transfer {leader} --json")).await.ok()?.json().ok();
    wait::until(&format!("node {leader} to lead"), READY_WITHIN, leads).await?;

    let sale = Sale::begin(vec![cluster.api(1), cluster.api(2)], SalePlan::new("tee", 1_500).per_second(150));
    sale.reached(100).await?;
    let began = Instant::now();
    // A wrong leader may give the wrong answer, or stop before it answers.
    drop(http::definite(cluster.api(1), &order("rare"), READY_WITHIN).await);
    let mut only_here = Vec::new();
    while let Ok(Ok(order)) = http::call(cluster.api(3), &Wanted::one("bo", &format!("late-{}", only_here.len()), "late").call())
        .await
        .map(|answer| answer.expect(201))
    {
        only_here.push(order["id"].as_str().context("an order has no id")?.to_owned());
    }
    let code = cluster.left(3, STOPS_WITHIN).await?;
    let listed = fs::read_to_string(cluster.data(3).join("outvoted-orders.csv"))?;
    ensure!(only_here.iter().all(|id| listed.contains(id)) && !listed.contains(",ann,"), "{only_here:?} were acknowledged: {listed}");
    let log = fs::read_to_string(cluster.log(3))?;
    ensure!(
        code == Some(3) && log.contains("differs from that of nodes 1, 2") && log.contains("Keep its data directory"),
        "{code:?}: {log}"
    );
    println!("node 3 has stopped after {:?}", began.elapsed());
    sale.finish().await?.ensure_exactly(1_500, "")?;
    // Without the fault, its replay would give the right state.
    cluster.spawn_as(3, &Start::default())?;
    ensure!(cluster.left(3, STOPS_WITHIN).await? == Some(4) && fs::read_to_string(cluster.log(3))?.contains("outvoted forbids a start"));

    let index = compared(&cluster, 1, "differs", 3).await.context("node 1 has forgotten the difference")?;
    let status = command_line::enter(&cluster, 2, "", "status --check").await?;
    ensure!(
        status.code == Some(1) && status.stdout.contains(&format!("nodes 1 and 3 have different states at log index {index}")),
        "{status:?}"
    );
    ensure!(compared(&cluster, 1, "differs", 2).await.is_none() && operator::Audit::of(cluster.admin(1), "rare").await?.sold() == 1);
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_follower_that_applies_an_order_differently_stops_and_the_others_sell_on() -> Result<()> {
    a_wrong_node_stops(1).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_that_applies_an_order_differently_stops_and_the_others_sell_on() -> Result<()> {
    a_wrong_node_stops(3).await
}
