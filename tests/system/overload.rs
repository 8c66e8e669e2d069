//! A real node under more orders than it can take. `tests/speed/overload.py` judges the speeds.

use anyhow::{Context, Result, ensure};
use holdfast_tests::cluster::Cluster;
use holdfast_tests::command_line::enter;
use holdfast_tests::http::{self, Call};
use holdfast_tests::limits::AGREED_WITHIN;
use holdfast_tests::turn::Turn;
use holdfast_tests::wait;
use serde_json::json;

#[tokio::test(flavor = "multi_thread")]
async fn a_crowd_is_shed_every_hold_is_paid_and_no_permit_is_lost() -> Result<()> {
    let turn = Turn::take().await?;
    // Each commit carries one purchase, so the crowd asks for 20,000 syncs a second.
    let cluster = Cluster::start(&turn, crate::options().nodes(1).set("orders", "max_batch_requests", 2)).await?;
    let rush = "bench overload --joined --per-request 64 --connections 400 --capacity 20000 --at 100 --seconds 4 --json";
    let report = enter(&cluster, 1, "", rush).await?.json()?;
    let (counts, curve) = (&report["points"][0]["counts"], &report["curve"][0]);
    ensure!(counts["steps"].as_u64() > Some(0) && counts["steps"] == counts["acknowledged"], "{counts}");
    ensure!(curve["failed_confirms"] == json!({}), "{curve}");
    ensure!(counts["refused"].as_object().context("no refusals")?.keys().eq(["overloaded"]), "{counts}");
    wait::until("an empty queue", AGREED_WITHIN, async || {
        let metrics = http::call(cluster.admin(1), &Call::get("/metrics")).await.ok()?;
        let is_zero = |gauge| metrics.sample::<u64>(&format!("holdfast_admission_{gauge}")) == Some(0);
        ["waiting", "waiting_bytes", "in_progress"].into_iter().all(is_zero).then_some(())
    })
    .await?;
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn no_thread_that_a_commit_waits_for_has_a_low_priority() -> Result<()> {
    /// Its position among the fields of `stat` that follow the thread's name.
    const NICE: usize = 16;
    let turn = Turn::take().await?;
    let cluster = Cluster::start(&turn, crate::options().nodes(1)).await?;
    let pid = std::fs::read_to_string(cluster.pid_file(1))?;
    let threads = std::fs::read_dir(format!("/proc/{}/task", pid.trim()))?.flatten();
    let stats: Vec<_> = threads.flat_map(|thread| std::fs::read_to_string(thread.path().join("stat"))).collect();
    let nice = |stat: &str| stat.rsplit(") ").next()?.split(' ').nth(NICE)?.parse::<i32>().ok();
    for name in ["(order-writer)", "(order-sealer)", "(log-segments)"] {
        let stat = stats.iter().find(|stat| stat.contains(name)).context(name)?;
        ensure!(nice(stat).is_some() && nice(stat) == nice(&stats[0]), "{stat}");
    }
    cluster.end().await
}
