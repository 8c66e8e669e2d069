//! Idle nodes use almost no processor time, in a cluster and alone after a restart.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use holdfast_tests::cluster::Cluster;
use holdfast_tests::http::{self, Call};
use holdfast_tests::limits::READY_WITHIN;
use holdfast_tests::turn::Turn;
use holdfast_tests::{operator, proc, wait};

/// Length of the measurement.
const IDLE: Duration = Duration::from_secs(4);

/// Share of one core. A spinning thread takes more even on a busy machine.
const BUSY_AT_MOST: f64 = 0.1;

#[tokio::test(flavor = "multi_thread")]
async fn an_idle_node_does_not_spin_in_a_cluster_nor_alone_after_a_restart() -> Result<()> {
    let turn = Turn::quiet().await?;
    let mut cluster = Cluster::start(&turn, crate::options()).await?;
    operator::open_sale(cluster.admin(1), "sneaker", 1_000, 3).await?;
    ensure_idle(&cluster).await.context("in a cluster")?;
    cluster.kill_all().await?;
    cluster.spawn(1)?;
    let admin = cluster.admin(1);
    let started = async || http::call(admin, &Call::get("/v1/time")).await.is_ok_and(|answer| answer.status == 200).then_some(());
    wait::until("the end of the start", READY_WITHIN, started).await?;
    ensure_idle(&cluster).await.context("alone after a restart")?;
    cluster.start_all().await?;
    cluster.end().await
}

/// Measures the processor time of every running node.
async fn ensure_idle(cluster: &Cluster) -> Result<()> {
    let nodes: Vec<u32> = cluster.up().into_iter().filter_map(|id| cluster.process_id(id)).collect();
    let before: Vec<f64> = nodes.iter().copied().map(proc::processor_seconds).collect();
    // The measurement itself.
    tokio::time::sleep(IDLE).await;
    let busy: Vec<f64> =
        nodes.iter().zip(before).map(|(node, before)| (proc::processor_seconds(*node) - before) / IDLE.as_secs_f64()).collect();
    println!("of a core: {busy:.3?}");
    ensure!(busy.iter().all(|share| *share <= BUSY_AT_MOST), "idle nodes use too much processor time: {busy:?}");
    Ok(())
}
