//! All nodes stop at once under load, by SIGKILL or by a power cut that loses unsynced data.

use anyhow::{Result, ensure};
use holdfast_tests::cluster::Cluster;
use holdfast_tests::dev::Dev;
use holdfast_tests::disk::{self, PowerCutDisk};
use holdfast_tests::sale::{Sale, SalePlan};
use holdfast_tests::turn::Turn;
use holdfast_tests::{checks, operator, ports, program, skip};

const STOCK: usize = 5_000;

#[tokio::test(flavor = "multi_thread")]
async fn every_acknowledged_order_outlives_a_kill_of_all_nodes() -> Result<()> {
    let mut cluster = Cluster::shared(crate::options()).await?;
    let sale = sale_under_way(&cluster).await?;
    cluster.kill_all().await?;
    cluster.start_all().await?;
    checks::sells_out(&cluster, "sneaker", STOCK, sale).await?;
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn every_acknowledged_order_outlives_a_power_cut_of_all_nodes() -> Result<()> {
    let turn = Turn::share().await?;
    if let Some(reason) = disk::why_not().await {
        return skip::not_run(&format!("no power can be cut on this machine: {reason}"));
    }
    let room = tempfile::tempdir()?;
    let disks = PowerCutDisk::several(room.path(), 3).await?;
    let mut cluster = Cluster::start(&turn, crate::options().on_disks(&disks)).await?;
    let sale = sale_under_way(&cluster).await?;

    for disk in &disks {
        disk.cut().await?;
    }
    cluster.kill_all().await?;
    for disk in &disks {
        disk.unmount().await?;
        disk.mount().await?;
    }
    cluster.start_all().await?;
    checks::sells_out(&cluster, "sneaker", STOCK, sale).await?;
    cluster.end().await
}

/// Every file that was not synced is lost, as after a power cut in the first half minute.
#[tokio::test(flavor = "multi_thread")]
async fn a_new_dev_cluster_outlives_a_power_cut() -> Result<()> {
    let turn = Turn::share().await?;
    if let Some(reason) = disk::why_not().await {
        return skip::not_run(&format!("no power can be cut on this machine: {reason}"));
    }
    let room = tempfile::tempdir()?;
    let disk = PowerCutDisk::create(room.path(), "disk").await?;
    let data = disk.path().join("cluster");
    let dev = Dev::start(&turn, program!(), &data, ports::free_base(3)?).await?;
    let config = std::fs::read(data.join("cluster.toml"))?;
    dev.kill_nodes().await?;
    disk.cut().await?;
    disk.unmount().await?;
    disk.mount().await?;
    ensure!(std::fs::read(data.join("cluster.toml"))? == config, "the configuration is lost");
    let dev = Dev::start(&turn, program!(), &data, ports::free_base(3)?).await?;
    ensure!(dev.interrupt().await? == Some(0), "Ctrl-C must end `dev` with exit code 0");
    Ok(())
}

/// Starts a sale and returns when half of the stock is sold. The other buyers retry until the nodes are back.
async fn sale_under_way(cluster: &Cluster) -> Result<Sale> {
    operator::open_sale(cluster.admin(1), "sneaker", STOCK as u64, 3).await?;
    let sale = Sale::begin(cluster.apis(), SalePlan::new("sneaker", 2 * STOCK).per_second(2_000));
    sale.reached(STOCK / 2).await?;
    Ok(sale)
}
