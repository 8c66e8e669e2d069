//! Disks that hang in the middle of a sale: the node exits with 3, and the others continue.

use std::net::SocketAddr;

use anyhow::{Result, ensure};
use futures_util::future::try_join_all;
use holdfast_tests::buyer::Wanted;
use holdfast_tests::cluster::{Cluster, left_with};
use holdfast_tests::disk::{self, PowerCutDisk};
use holdfast_tests::http::{self, Call, Connection};
use holdfast_tests::limits::{ATTEMPT_WITHIN, LEADER_WITHIN, LOG_TAIL_LINES, STOPPED_WITHIN};
use holdfast_tests::options::ClusterOptions;
use holdfast_tests::process::tail;
use holdfast_tests::sale::{Sale, SalePlan};
use holdfast_tests::turn::Turn;
use holdfast_tests::{checks, operator, skip, wait};

const EXIT_DISK: i32 = 3;
const STOCK: usize = 3_000;

fn options() -> ClusterOptions {
    let mut options = crate::options();
    options.disks_can_hang = true;
    options
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_whose_syncs_hang_leaves_and_the_others_sell_on() -> Result<()> {
    let mut cluster = Cluster::shared(options()).await?;
    let sale = sale_under_way(&cluster).await?;
    let hung = cluster.leader().await?;

    cluster.hang_disk(hung)?;
    let other = cluster.admin(if hung == 1 { 2 } else { 1 });
    wait::until("another leader", LEADER_WITHIN, async || {
        let status = http::call(other, &Call::get("/v1/cluster")).await.ok()?.json().ok()?;
        status["leader"].as_u64().filter(|leader| *leader != hung)
    })
    .await?;
    ensure!(cluster.is_running(hung)?, "the hanging leader did not hand over before it left");
    answers(cluster.api(hung)).await?;

    left_with(cluster.left(hung, STOPPED_WITHIN).await?, EXIT_DISK)?;
    let told = tail(&cluster.log(hung), 1);
    ensure!(told.starts_with("error: ") && told.contains("the disk hangs"), "the last line of the log is not the reason: {told}");
    cluster.mend_disk(hung)?;
    cluster.start_all().await?;
    checks::sells_out(&cluster, "sneaker", STOCK, sale).await?;
    cluster.end().await
}

/// The kernel keeps the process of a node on a frozen file system until the file system thaws.
#[tokio::test(flavor = "multi_thread")]
async fn a_node_on_a_frozen_file_system_says_why_and_is_gone_when_it_thaws() -> Result<()> {
    let turn = Turn::share().await?;
    if let Some(reason) = disk::why_not().await {
        return skip::not_run(&format!("no file system can be frozen on this machine: {reason}"));
    }
    let room = tempfile::tempdir()?;
    let disks = PowerCutDisk::several(room.path(), 3).await?;
    let mut cluster = Cluster::start(&turn, options().on_disks(&disks)).await?;
    let sale = sale_under_way(&cluster).await?;
    let hung = cluster.follower().await?;
    let frozen = &disks[usize::try_from(hung)? - 1];

    frozen.freeze().await?;
    let answered = answers(cluster.api(hung)).await;
    let log = cluster.log(hung);
    let told = wait::until("the node to log why it stops", STOPPED_WITHIN, async || {
        Some(tail(&log, LOG_TAIL_LINES)).filter(|told| told.lines().any(|line| line.starts_with("error: ")))
    })
    .await;
    frozen.thaw().await?;
    answered?;

    ensure!(told?.contains("the disk hangs"));
    left_with(cluster.left(hung, STOPPED_WITHIN).await?, EXIT_DISK)?;
    cluster.start_all().await?;
    checks::sells_out(&cluster, "sneaker", STOCK, sale).await?;
    cluster.end().await
}

/// Long enough for the leader to step down, for elections, and for buyers to give up. The nodes wait far longer for a disk.
#[tokio::test(flavor = "multi_thread")]
async fn while_all_disks_stand_still_buyers_hear_so_in_time_and_then_it_sells_on() -> Result<()> {
    let turn = Turn::share().await?;
    if let Some(reason) = disk::why_not().await {
        return skip::not_run(&format!("no file system can be frozen on this machine: {reason}"));
    }
    let room = tempfile::tempdir()?;
    let disks = PowerCutDisk::several(room.path(), 3).await?;
    let cluster = Cluster::start(&turn, crate::options().on_disks(&disks)).await?;
    let sale = sale_under_way(&cluster).await?;

    for disk in &disks {
        disk.freeze().await?;
    }
    let mut answered = Ok(());
    for _ in 0..3 {
        let all = try_join_all(cluster.ids().into_iter().map(|id| answers(cluster.api(id)))).await;
        answered = answered.and(all.map(drop));
    }
    for disk in &disks {
        disk.thaw().await?;
    }

    answered?;
    checks::sells_out(&cluster, "sneaker", STOCK, sale).await?;
    cluster.end().await
}

/// Fails unless the node answers an order in time, even if only with "outcome unknown", and still answers reads from memory.
async fn answers(node: SocketAddr) -> Result<()> {
    let mut connection = Connection::to(node);
    connection.send(&Wanted::one("ann", "beside", "beside").call(), ATTEMPT_WITHIN).await?;
    connection.send(&Call::get("/v1/skus/beside/availability"), ATTEMPT_WITHIN).await?.expect(200)?;
    Ok(())
}

async fn sale_under_way(cluster: &Cluster) -> Result<Sale> {
    operator::create_sku(cluster.admin(1), "beside", 10).await?;
    operator::open_sale(cluster.admin(1), "sneaker", STOCK as u64, 3).await?;
    let sale = Sale::begin(cluster.apis(), SalePlan::new("sneaker", 2 * STOCK).per_second(300));
    sale.reached(STOCK / 10).await?;
    Ok(sale)
}
