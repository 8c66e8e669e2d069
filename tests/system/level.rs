//! The level of a cluster: the newest from the beginning, or raised in the middle of a sale, once no member holds it back or is missing.

use anyhow::{Context, Result, ensure};
use holdfast_inventory::Level;
use holdfast_tests::cluster::Cluster;
use holdfast_tests::command_line::ask;
use holdfast_tests::http::{self, Call};
use holdfast_tests::limits::{AGREED_WITHIN, READY_WITHIN};
use holdfast_tests::sale::{Sale, SalePlan};
use holdfast_tests::turn::Turn;
use holdfast_tests::{checks, operator, wait};
use serde_json::json;

const NEWEST: u16 = Level::NEWEST.0;
const STOCK: usize = 2_000;

async fn await_level(cluster: &Cluster, id: u64, level: Level) -> Result<()> {
    let shown = async || ask(cluster, id, &["level", "show", "--json"]).await.ok()?.json().ok().filter(|shown| shown["level"] == level.0);
    wait::until("the level", AGREED_WITHIN, shown).await.map(drop)
}

async fn await_warning(cluster: &Cluster, words: &str) -> Result<()> {
    let status = async || ask(cluster, 1, &["status"]).await.ok().filter(|said| said.stdout.contains(words));
    wait::until(words, AGREED_WITHIN, status).await.map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_held_upgrade_finishes_during_a_sale_when_its_key_is_removed_and_stays_after_restarts() -> Result<()> {
    let turn = Turn::share().await?;
    let mut cluster = Cluster::prepare(&turn, crate::options())?;
    cluster.configure(3, &crate::options().hold_upgrade(), cluster.members())?;
    cluster.start_all().await?;
    operator::open_sale(cluster.admin(1), "sneaker", STOCK as u64, 3).await?;
    let sale = Sale::begin(cluster.apis(), SalePlan::new("sneaker", 2 * STOCK).per_second(500));
    sale.reached(STOCK / 10).await?;
    await_level(&cluster, 1, Level::PREVIOUS).await?;
    await_warning(&cluster, "node 3 holds the upgrade back").await?;

    cluster.kill(3).await?;
    sale.reached(STOCK / 2).await?;
    await_warning(&cluster, "node 3 does not answer, so the upgrade cannot finish").await?;
    await_level(&cluster, 1, Level::PREVIOUS).await?;

    cluster.configure(3, &crate::options(), cluster.members())?;
    cluster.start_all().await?;
    await_level(&cluster, 1, Level::NEWEST).await?;
    for id in cluster.ids() {
        cluster.stop(id).await?;
        cluster.start_all().await?;
        await_level(&cluster, id, Level::NEWEST).await?;
    }
    let log = ask(&cluster, 1, &["audit", "log", "--json"]).await?.json()?;
    let raises: Vec<_> =
        log["acts"].as_array().context("no acts")?.iter().filter(|act| act["act"] == format!("level raise {NEWEST}")).collect();
    ensure!(raises.len() == 1 && raises[0]["who"] == "upgrade", "{log}");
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
