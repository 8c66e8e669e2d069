//! The level of a cluster: raised in the middle of a sale, once every member is there and knows the new one.

use std::time::Duration;

use anyhow::{Result, ensure};
use holdfast_tests::cluster::Cluster;
use holdfast_tests::command_line::ask;
use holdfast_tests::http::{self, Call};
use holdfast_tests::options::ClusterOptions;
use holdfast_tests::sale::{Sale, SalePlan};
use holdfast_tests::turn::Turn;
use holdfast_tests::{checks, operator, program, wait};

const STOCK: usize = 2_000;
const MISSED_WITHIN: Duration = Duration::from_secs(20);

#[tokio::test(flavor = "multi_thread")]
async fn the_level_rises_during_a_sale_when_no_member_is_missing_and_stays_after_restarts() -> Result<()> {
    let turn = Turn::share().await?;
    let mut cluster = Cluster::start(&turn, ClusterOptions::new(program!())).await?;
    operator::create_sku(cluster.admin(1), "sneaker", STOCK as u64).await?;
    operator::granted(cluster.admin(1), "sneaker", 3).await?;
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
    ensure!(raised["level"] == 4, "{raised}");
    sale.reached(STOCK / 2).await?;
    for id in cluster.ids() {
        cluster.stop(id).await?;
        cluster.start_all().await?;
        let shown = ask(&cluster, id, &["level", "show", "--json"]).await?.json()?;
        ensure!(shown["level"] == 4, "node {id} after a restart: {shown}");
    }
    let report = sale.finish().await?;
    println!("{report}");
    report.ensure_exactly(STOCK, "sold-out")?;
    checks::all(&cluster, "sneaker", &report).await?;
    cluster.end().await
}
