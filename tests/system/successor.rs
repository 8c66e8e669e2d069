//! A restored cluster starts at the address of a node of the old one, which still runs.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use holdfast_tests::buyer::Wanted;
use holdfast_tests::cluster::Cluster;
use holdfast_tests::command_line::{ask, enter};
use holdfast_tests::limits::READY_WITHIN;
use holdfast_tests::sale::{Sale, SalePlan};
use holdfast_tests::{http, operator, wait};
use tokio::time::{Instant, sleep_until};

use crate::sales::Operator;

/// Usually ends after the clusters have met.
const HOLD: Duration = Duration::from_secs(12);
const OLD: [u64; 2] = [1, 2];
const NEW: u64 = 3;

#[tokio::test(flavor = "multi_thread")]
async fn without_the_flag_both_clusters_raise_an_alarm_and_the_old_one_sells_on() -> Result<()> {
    let mut cluster = Cluster::shared(crate::options()).await?;
    let [old, new] = restore_in_place_of_a_node(&mut cluster, |_| String::new()).await?;
    alarm(&cluster, NEW, &format!("has met a node of cluster {old}")).await?;
    alarm(&cluster, OLD[0], &format!("has met a node of cluster {new}")).await?;
    sell(&cluster, &OLD, "old").await?;
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn the_named_cluster_stops_selling_until_an_operator_undoes_that() -> Result<()> {
    let mut cluster = Cluster::shared(crate::options()).await?;
    Operator(&cluster, "")
        .run_all(&[&format!("sku create cap --stock 1 --hold-ttl-ms {}s", HOLD.as_secs()), "buy cap --buyer ann"])
        .await?;
    let long_expired = Instant::now() + HOLD + Duration::from_secs(2);
    let [_, new] = restore_in_place_of_a_node(&mut cluster, |old| format!(" --supersede {old}")).await?;
    old_nodes_refuse(&cluster, &new).await?;
    let held = async || Operator(&cluster, "").run("sku show cap").await?["held"].as_u64().context("no held units");
    let held_at_stop = held().await?;
    sleep_until(long_expired).await;
    ensure!(held().await? == held_at_stop, "the stopped cluster has expired a hold");
    sell(&cluster, &[NEW], "new").await?;
    let wrong = enter(&cluster, NEW, "", &format!("restore saved --out again --supersede {new}")).await?;
    ensure!(wrong.code == Some(1) && wrong.stderr.contains("the backup is of cluster"), "{wrong:?}");

    cluster.stop_all().await?;
    OLD.into_iter().try_for_each(|id| cluster.spawn(id))?;
    old_nodes_refuse(&cluster, &new).await.context("after a restart without the successor")?;

    cluster.kill_all().await?;
    cluster.set_everywhere("cluster", "ignore_successor", Some(&new))?;
    cluster.start_all().await?;
    alarm(&cluster, OLD[0], &format!("has met a node of cluster {new}")).await?;
    sell(&cluster, &OLD, "old").await?;
    cluster.end().await
}

/// Returns the ids of the old cluster and of the new one. `flags` gets the first.
async fn restore_in_place_of_a_node(cluster: &mut Cluster, flags: impl Fn(&str) -> String) -> Result<[String; 2]> {
    operator::create_sku(cluster.admin(1), "tee", 1_000).await?;
    let id = async |cluster: &Cluster, line: &str| {
        let said = enter(cluster, 1, "", line).await?.json()?;
        said["cluster_id"].as_str().map(str::to_owned).context("no cluster id")
    };
    let old = id(cluster, "backup --out saved --json").await?;
    cluster.kill(NEW).await?;
    std::fs::remove_dir_all(cluster.data(NEW))?;
    cluster.show_members(NEW, &cluster.members()[2..])?;
    let new = id(cluster, &format!("restore saved --config cluster-{NEW}.toml --out . --json{}", flags(&old))).await?;
    cluster.spawn(NEW)?;
    cluster.ready(NEW).await?;
    enter(cluster, NEW, "", "catch-up end --json").await?.json()?;
    Ok([old, new])
}

/// Waits until `status --check` at this node fails with these words.
async fn alarm(cluster: &Cluster, id: u64, words: &str) -> Result<()> {
    let status = async || ask(cluster, id, &["status", "--check"]).await.ok();
    wait::until(words, READY_WITHIN, async || status().await.filter(|said| said.code == Some(1) && said.stdout.contains(words)))
        .await
        .map(drop)
}

async fn old_nodes_refuse(cluster: &Cluster, new: &str) -> Result<()> {
    for id in OLD {
        alarm(cluster, id, &format!("node {id} is not ready: a restored cluster has replaced this one")).await?;
        alarm(cluster, id, &format!("cluster.ignore_successor = \"{new}\"")).await?;
        let answer = http::call(cluster.api(id), &Wanted::one("late", "late", "tee").call()).await?;
        ensure!(answer.status == 503 && answer.problem().is_some_and(|problem| problem.ends_with("draining")), "{answer:?}");
    }
    Ok(())
}

async fn sell(cluster: &Cluster, nodes: &[u64], name: &str) -> Result<()> {
    let apis = nodes.iter().map(|id| cluster.api(*id)).collect();
    Sale::begin(apis, SalePlan::new("tee", 50).named(name)).finish().await?.ensure_exactly(50, "")
}
