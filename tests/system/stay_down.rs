//! With `--stay-down` a node that must not be restarted closes everything, and exits only when it is stopped.

use std::net::TcpStream;

use anyhow::{Result, ensure};
use holdfast_tests::cluster::{Cluster, Start, left_with};
use holdfast_tests::limits::STOPPED_WITHIN;
use holdfast_tests::process::tail;
use holdfast_tests::turn::Turn;
use holdfast_tests::{operator, wait};

const EXIT_DISK: i32 = 3;

#[tokio::test(flavor = "multi_thread")]
async fn a_node_whose_disk_hangs_stays_without_its_ports() -> Result<()> {
    let turn = Turn::share().await?;
    let mut options = crate::options().nodes(1);
    options.disks_can_hang = true;
    let mut cluster = Cluster::prepare(&turn, options)?;
    cluster.spawn_as(1, &Start { more: vec!["--stay-down".into()], ..Start::default() })?;
    cluster.ready(1).await?;

    cluster.hang_disk(1)?;
    ensure!(operator::create_sku(cluster.admin(1), "never", 1).await.is_err(), "a write succeeded on a disk that hangs");
    let log = cluster.log(1);
    let told =
        wait::until("the node to stay down", STOPPED_WITHIN, async || Some(tail(&log, 2)).filter(|told| told.contains("stays down")))
            .await?;
    ensure!(told.contains("the disk hangs"), "the cause is not in the line before: {told}");
    ensure!(cluster.is_running(1)?, "the process has exited");
    for address in [cluster.api(1), cluster.admin(1), cluster.peer(1)] {
        ensure!(TcpStream::connect(address).is_err(), "{address} is still open");
    }
    left_with(cluster.stop(1).await?.code(), EXIT_DISK)?;
    cluster.end().await
}
