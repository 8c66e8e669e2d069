//! New orders stop before the disks of a majority are full, and resume by themselves.

use anyhow::{Context, Result, ensure};
use holdfast_tests::cluster::Cluster;
use holdfast_tests::disk::{self, PowerCutDisk};
use holdfast_tests::http::{self, Answer, Call};
use holdfast_tests::limits::READY_WITHIN;
use holdfast_tests::turn::Turn;
use holdfast_tests::{command_line, operator, skip, wait};
use serde_json::{Value, json};
use tokio::process::Command;

/// Less than a node's reserve, and enough to go on.
const LEFT_BYTES: u64 = 50 << 20;

async fn fill(cluster: &Cluster, id: u64) -> Result<()> {
    let bytes = operator::status(cluster.admin(id)).await?["disk"]["free_bytes"].as_u64().context("no free bytes")? - LEFT_BYTES;
    let filler = cluster.data(id).with_file_name("filler");
    ensure!(Command::new("fallocate").args(["--length", &bytes.to_string()]).arg(filler).status().await?.success());
    Ok(())
}

async fn all_know(cluster: &Cluster, short: &[u64], stopped: bool) -> Result<()> {
    let is_so = |status: &Value| status["space"]["short"] == json!(short) && status["space"]["orders_stopped"] == stopped;
    for id in cluster.ids() {
        let what = format!("node {id} to know that {short:?} are short");
        wait::until(&what, READY_WITHIN, async || operator::status(cluster.admin(id)).await.ok().filter(is_so)).await?;
        let metrics = http::call(cluster.admin(id), &Call::get("/metrics")).await?;
        ensure!(metrics.sample("holdfast_disk_orders_stopped") == Some(u8::from(stopped)));
    }
    Ok(())
}

/// Repeats the order during an election, as a buyer does.
async fn hold(cluster: &Cluster, id: u64, key: &str) -> Result<Answer> {
    let call =
        Call::post("/v1/orders", &json!({ "buyer": "ann", "lines": [{ "sku": "tee", "quantity": 1 }] })).header("idempotency-key", key);
    let is_decided = |answer: &Answer| answer.problem().is_none_or(|problem| problem == "capacity");
    wait::until("an order or `capacity`", READY_WITHIN, async || http::call(cluster.api(id), &call).await.ok().filter(is_decided)).await
}

#[tokio::test(flavor = "multi_thread")]
async fn new_orders_stop_while_a_majority_is_short_of_space_and_all_else_goes_on() -> Result<()> {
    let turn = Turn::share().await?;
    if let Some(reason) = disk::why_not().await {
        return skip::not_run(&format!("nearly full disks: {reason}"));
    }
    let room = tempfile::tempdir()?;
    let disks = PowerCutDisk::several(room.path(), 2).await?;
    // On a busy machine a loop device takes longer to sync a vote than an election lasts.
    let options = crate::options().set("raft", "election_timeout_min_ms", 500).set("raft", "election_timeout_max_ms", 1_000).set(
        "stock",
        "resend_after_ms",
        1_000,
    );
    let cluster = Cluster::start(&turn, options.on_disks(&disks)).await?;
    operator::create_sku_with(cluster.admin(1), &json!({ "sku": "tee", "stock": 1_000, "hold_ttl_ms": 600_000 })).await?;

    fill(&cluster, 1).await?;
    all_know(&cluster, &[1], false).await?;
    let (paid, left) = (hold(&cluster, 1, "paid").await?.expect(201)?, hold(&cluster, 1, "left").await?.expect(201)?);

    fill(&cluster, 2).await?;
    all_know(&cluster, &[1, 2], true).await?;
    // The next leader knows it too. A hand-over to a named node can be repeated.
    let hand_over = Call::post("/v1/cluster/leader", &json!({ "to": cluster.follower().await? }));
    wait::until("another leader", READY_WITHIN, async || http::call(cluster.admin(1), &hand_over).await.ok()?.expect(200).ok()).await?;
    for id in cluster.ids() {
        ensure!(hold(&cluster, id, "new").await?.expect(503)?["rule"] == "disks");
    }
    ensure!(hold(&cluster, 1, "paid").await?.json()?["id"] == paid["id"], "a retry must find its order");
    for (step, order) in [("confirm", &paid), ("cancel", &paid), ("release", &left)] {
        command_line::ask(&cluster, 2, &["order", step, order["id"].as_str().context("no id")?, "--json"]).await?.json()?;
    }
    let said = command_line::ask(&cluster, 3, &["status"]).await?.stdout;
    ensure!(said.contains("ALARM new orders are refused") && said.contains("the disk of node 2 is nearly full"), "{said}");
    let saved = room.path().join("saved").display().to_string();
    command_line::ask(&cluster, 1, &["backup", "--out", &saved, "--json"]).await?.json()?;

    std::fs::remove_file(disks[0].path().join("filler"))?;
    all_know(&cluster, &[2], false).await?;
    hold(&cluster, 2, "new").await?.expect(201)?;
    cluster.end().await
}
