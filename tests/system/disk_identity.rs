//! Nodes that restart with a wiped disk, with an older copy of their disk, or far behind the log; copies beside the cluster.

use anyhow::{Context, Result, ensure};
use holdfast_tests::cluster::{Cluster, NewAddresses, left_with};
use holdfast_tests::command_line::enter;
use holdfast_tests::files::copy_dir;
use holdfast_tests::limits::{LOG_TAIL_LINES, READY_WITHIN, STOPPED_WITHIN};
use holdfast_tests::process::tail;
use holdfast_tests::report::SaleReport;
use holdfast_tests::sale::{Sale, SalePlan};
use holdfast_tests::{checks, operator, wait};

const EXIT_DATA_DIRECTORY: i32 = 4;

/// Parts of the message about an empty directory.
const WAYS_OUT: &[&str] = &["--bootstrap", "--join"];

#[tokio::test(flavor = "multi_thread")]
async fn a_follower_with_a_wiped_disk_is_refused_and_told_the_ways_out() -> Result<()> {
    let mut cluster = Cluster::shared(crate::options()).await?;
    operator::create_sku(cluster.admin(1), "sneaker", 1_000).await?;
    let mut report = sell(&cluster, "before", 200).await?;
    let wiped = cluster.follower().await?;
    cluster.kill(wiped).await?;
    std::fs::remove_dir_all(cluster.data(wiped))?;

    left_with(cluster.refused(wiped).await?, EXIT_DATA_DIRECTORY)?;

    ensure_told(&cluster, wiped, WAYS_OUT)?;
    report.orders.extend(sell(&cluster, "after", 200).await?.orders);
    checks::all(&cluster, "sneaker", &report).await?;
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn bootstrap_does_not_let_a_wiped_disk_back_into_a_cluster_that_lives() -> Result<()> {
    let mut cluster = Cluster::shared(crate::options()).await?;
    let wiped = cluster.follower().await?;
    cluster.kill(wiped).await?;
    std::fs::remove_dir_all(cluster.data(wiped))?;

    let status = cluster.refused_bootstrap(wiped).await?;

    left_with(status, EXIT_DATA_DIRECTORY)?;
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_whose_disk_is_lost_while_all_are_down_is_told_the_ways_out_and_the_others_sell() -> Result<()> {
    let mut cluster = Cluster::shared(crate::options()).await?;
    operator::create_sku(cluster.admin(1), "sneaker", 1_000).await?;
    let mut report = sell(&cluster, "before", 200).await?;
    let wiped = cluster.leader().await?;
    cluster.kill_all().await?;
    std::fs::remove_dir_all(cluster.data(wiped))?;

    for id in cluster.ids() {
        cluster.spawn(id)?;
    }

    left_with(cluster.left(wiped, STOPPED_WITHIN).await?, EXIT_DATA_DIRECTORY)?;
    ensure_told(&cluster, wiped, &["refused by node", "wiped disk", "new id"])?;
    for id in cluster.up() {
        cluster.ready(id).await?;
    }
    left_with(cluster.refused(wiped).await?, EXIT_DATA_DIRECTORY)?;
    ensure_told(&cluster, wiped, WAYS_OUT)?;
    report.orders.extend(sell(&cluster, "after", 800).await?.orders);
    checks::all(&cluster, "sneaker", &report).await?;
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn an_older_copy_of_a_followers_disk_is_refused() -> Result<()> {
    let mut cluster = Cluster::shared(crate::options()).await?;
    operator::create_sku(cluster.admin(1), "sneaker", 1_000).await?;
    let mut report = sell(&cluster, "first", 200).await?;
    let follower = cluster.follower().await?;
    let old = cluster.dir().join("old-copy");
    cluster.stop(follower).await?;
    copy_dir(&cluster.data(follower), &old)?;
    cluster.start_all().await?;
    report.orders.extend(sell(&cluster, "second", 200).await?.orders);
    cluster.stop(follower).await?;
    std::fs::remove_dir_all(cluster.data(follower))?;
    copy_dir(&old, &cluster.data(follower))?;

    left_with(cluster.refused(follower).await?, EXIT_DATA_DIRECTORY)?;

    ensure_told(&cluster, follower, &["older copy"])?;
    report.orders.extend(sell(&cluster, "third", 200).await?.orders);
    checks::all(&cluster, "sneaker", &report).await?;
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn an_image_of_a_running_follower_is_refused_at_every_start_and_the_real_disk_returns() -> Result<()> {
    let mut cluster = Cluster::shared(crate::options()).await?;
    operator::create_sku(cluster.admin(1), "sneaker", 1_000).await?;
    let (node, real) = (cluster.follower().await?, cluster.dir().join("real"));
    let image = cluster.image(node).await?;
    // A node answers an order when it has applied it, and has synced it before the next one.
    let mut report = Sale::begin(vec![cluster.api(node)], SalePlan::new("sneaker", 50).at_once(1)).finish().await?;
    cluster.kill(node).await?;
    std::fs::rename(cluster.data(node), &real)?;
    std::fs::rename(image, cluster.data(node))?;

    for _ in 0..2 {
        left_with(cluster.refused(node).await?, EXIT_DATA_DIRECTORY)?;
        ensure_told(&cluster, node, &["older copy", "image", "new id"])?;
    }

    std::fs::remove_dir_all(cluster.data(node))?;
    std::fs::rename(real, cluster.data(node))?;
    cluster.start_all().await?;
    report.orders.extend(sell(&cluster, "after", 200).await?.orders);
    checks::all(&cluster, "sneaker", &report).await?;
    cluster.end().await
}

/// The record of node 3 has its address in production, because it joined later.
#[tokio::test(flavor = "multi_thread")]
async fn production_sells_on_beside_a_test_cluster_of_its_copies() -> Result<()> {
    let mut cluster = Cluster::shared(crate::options().nodes(2)).await?;
    operator::create_sku(cluster.admin(1), "sneaker", 1_000).await?;
    let joined = cluster.add()?;
    cluster.join(joined, &["--vote"])?;
    cluster.ready(joined).await?;
    let mut images = Vec::new();
    for id in cluster.ids() {
        images.push((id, cluster.image(id).await?));
    }
    let mut report = sell(&cluster, "before", 100).await?;

    let copies: Vec<_> = images.iter().map(|(id, image)| cluster.start_copy(*id, image, NewAddresses::All)).collect::<Result<_>>()?;
    let logs = || images.iter().map(|(_, image)| std::fs::read_to_string(image.with_extension("log")).unwrap_or_default());
    // A copy that has moved may dial node 3 of production, which refuses it. The other copies can then lack the majority for their moves.
    let has_settled = async || {
        let (refused, others): (Vec<_>, Vec<_>) = logs().partition(|log| log.contains("refused by node"));
        let is_left_alone = |log: &String| !refused.is_empty() && log.contains("no majority of the members answers");
        others.iter().all(|log| log.contains("has its new addresses") || is_left_alone(log)).then_some(())
    };
    let told = || logs().collect::<Vec<_>>().join("\n");
    wait::until("the moves or refusals of the copies", READY_WITHIN, has_settled).await.with_context(told)?;
    report.orders.extend(sell(&cluster, "meanwhile", 100).await?.orders);
    drop(copies);

    cluster.stop_all().await?;
    cluster.start_all().await?;
    report.orders.extend(sell(&cluster, "after", 100).await?.orders);
    checks::all(&cluster, "sneaker", &report).await?;
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn readmit_explains_its_risk_and_brings_back_a_disk_whose_copy_was_taken_for_it() -> Result<()> {
    let mut cluster = Cluster::shared(crate::options()).await?;
    operator::create_sku(cluster.admin(1), "sneaker", 1_000).await?;
    let (node, real) = (cluster.follower().await?, cluster.dir().join("real"));
    let readmit = async |cluster: &Cluster, more: &str| enter(cluster, 1, "", &format!("readmit --data node-{node}{more}")).await;
    let running = readmit(&cluster, " --yes").await?;
    ensure!(running.code == Some(EXIT_DATA_DIRECTORY) && running.stderr.contains("stop its node"), "{running:?}");
    cluster.stop(node).await?;
    copy_dir(&cluster.data(node), &real)?;
    cluster.start_all().await?;
    let mut report = sell(&cluster, "with-the-copy", 200).await?;
    cluster.stop(node).await?;
    std::fs::remove_dir_all(cluster.data(node))?;
    std::fs::rename(real, cluster.data(node))?;

    let unconfirmed = readmit(&cluster, "").await?;
    ensure!(unconfirmed.code == Some(1) && unconfirmed.stderr.contains("the order is lost"), "{unconfirmed:?}");
    left_with(cluster.refused(node).await?, EXIT_DATA_DIRECTORY)?;
    left_with(readmit(&cluster, " --yes").await?.code, 0)?;

    cluster.start_all().await?;
    report.orders.extend(sell(&cluster, "after", 200).await?.orders);
    checks::all(&cluster, "sneaker", &report).await?;
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_follower_behind_a_purge_catches_up_by_snapshot() -> Result<()> {
    let options = crate::options().set("raft", "snapshot_every_entries", 200).set("raft", "log_keep_entries", 50);
    let mut cluster = Cluster::shared(options).await?;
    operator::create_sku(cluster.admin(1), "sneaker", 10_000).await?;
    let mut report = sell(&cluster, "before", 100).await?;
    let lagging = cluster.follower().await?;
    cluster.kill(lagging).await?;
    let log_before = std::fs::metadata(cluster.log(lagging))?.len();
    // Two concurrent buyers make small batches, and so many log entries, snapshots and purges.
    report
        .orders
        .extend(Sale::begin(cluster.apis_up(), SalePlan::new("sneaker", 3_000).named("meanwhile").at_once(2)).finish().await?.orders);

    cluster.start_all().await?;

    checks::all(&cluster, "sneaker", &report).await?;
    let log = std::fs::read(cluster.log(lagging))?;
    let since = String::from_utf8_lossy(&log[usize::try_from(log_before)?..]).into_owned();
    ensure!(since.contains("snapshot installed"), "it caught up without a snapshot\n{since}");
    cluster.end().await
}

/// Fails unless the last line of the node's log has all `words`.
fn ensure_told(cluster: &Cluster, id: u64, words: &[&str]) -> Result<()> {
    let told = tail(&cluster.log(id), 1);
    ensure!(
        words.iter().all(|word| told.contains(word)),
        "the last line of the log must contain {words:?}:\n{}",
        tail(&cluster.log(id), LOG_TAIL_LINES)
    );
    Ok(())
}

async fn sell(cluster: &Cluster, name: &str, orders: usize) -> Result<SaleReport> {
    let report = Sale::begin(cluster.apis_up(), SalePlan::new("sneaker", orders).named(name)).finish().await?;
    report.ensure_exactly(orders, "")?;
    Ok(report)
}
