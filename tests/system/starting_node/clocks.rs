//! Wrong wall clocks at the founding of a cluster and after a stop of all its nodes.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::time::{SystemTime, UNIX_EPOCH};

use anyhow::{Context, Result, ensure};
use holdfast_tests::cluster::{Cluster, Start};
use holdfast_tests::command_line::ask;
use holdfast_tests::http::{self, Call};
use holdfast_tests::keys::{self, Keys};
use holdfast_tests::limits::READY_WITHIN;
use holdfast_tests::turn::Turn;
use holdfast_tests::{operator, wait};
use serde_json::json;

const HOUR_MS: i64 = 3_600_000;
const YEAR_MS: i64 = 365 * 24 * HOUR_MS;

/// Starts these nodes with these errors of their clocks.
async fn start(cluster: &mut Cluster, offsets: &[(u64, i64)]) -> Result<()> {
    for (id, offset) in offsets {
        cluster.spawn_as(*id, &Start { more: vec![format!("--clock-offset-ms={offset}")], ..Start::default() })?;
    }
    for (id, _) in offsets {
        cluster.ready(*id).await?;
    }
    Ok(())
}

/// Places an order, and returns by how many hours its stamp is ahead of this machine's clock.
async fn hours_ahead(cluster: &Cluster, buyer: &str) -> Result<i64> {
    let call = Call::post("/v1/orders", &json!({ "buyer": buyer, "lines": [{ "sku": "mug", "quantity": 1 }] }));
    let call = call.header("idempotency-key", buyer);
    let order = wait::until("an order", READY_WITHIN, async || http::call(cluster.api(2), &call).await.ok()?.expect(201).ok()).await?;
    let created: holdfast_api::Time = serde_json::from_value(order["created_at"].clone()).context("no time")?;
    let ahead = i64::try_from(created.0)? - i64::try_from(SystemTime::now().duration_since(UNIX_EPOCH)?.as_millis())?;
    Ok((ahead + HOUR_MS / 2).div_euclid(HOUR_MS))
}

/// Waits until each running node has one alarm about clocks, which begins with `wanted`.
async fn only_alarm(cluster: &Cluster, wanted: &str) -> Result<()> {
    for id in cluster.up() {
        wait::until(&format!("`{wanted}` at node {id}"), READY_WITHIN, async || {
            let status = ask(cluster, id, &["status"]).await.ok()?.stdout;
            let alarms: Vec<&str> =
                status.lines().filter_map(|line| line.strip_prefix("ALARM ")).filter(|it| it.contains("clock")).collect();
            matches!(alarms[..], [alarm] if alarm.starts_with(wanted)).then_some(())
        })
        .await?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn one_clock_that_is_a_year_ahead_sets_no_time_at_the_founding_or_after_a_stop_and_is_named() -> Result<()> {
    let turn = Turn::share().await?;
    let mut cluster = Cluster::prepare(&turn, crate::options())?;
    // Node 1 is the first candidate of a new cluster.
    start(&mut cluster, &[(1, YEAR_MS), (2, 0), (3, 0)]).await?;
    operator::create_sku(cluster.admin(1), "mug", 10).await?;
    ensure!(hours_ahead(&cluster, "ann").await? == 0, "the first leader's clock became cluster time");
    only_alarm(&cluster, "the clock of node 1 is").await?;

    // Five hours later, with one node down: whichever leads, one of the two clocks is wrong.
    cluster.kill_all().await?;
    start(&mut cluster, &[(1, YEAR_MS), (2, 5 * HOUR_MS)]).await?;
    ensure!(hours_ahead(&cluster, "bob").await? == 5, "the first order after the stop has a wrong time");
    only_alarm(&cluster, "no majority of the clocks agrees").await?;
    start(&mut cluster, &[(3, 5 * HOUR_MS)]).await?;
    only_alarm(&cluster, "the clock of node 1 is").await?;
    wait::until("the wrong clock in the metrics", READY_WITHIN, async || {
        let page = http::call(cluster.admin(1), &Call::get("/metrics")).await.ok()?;
        let is_off =
            |id| page.sample(&format!("holdfast_clock_offset_seconds{{member=\"{id}\"}}")).map(|seconds: f64| seconds.abs() > 60.0);
        ([1, 2, 3].map(is_off) == [true, false, false].map(Some)).then_some(())
    })
    .await?;
    cluster.end().await
}

/// Restarts all nodes two hours ahead. `timedatectl` says what the file `said` has, and `systemctl` finds only the unit `active` running.
async fn boot_ahead(cluster: &mut Cluster, said: &str, active: &str) -> Result<()> {
    let dir = cluster.dir().display().to_string();
    fs::write(cluster.dir().join("said"), said)?;
    let is_active = format!("case \"$*\" in is-active*{active}*) exit 0;; *) exit 3;; esac");
    for (program, script) in [("timedatectl", format!("/bin/cat '{dir}/said'")), ("systemctl", is_active)] {
        fs::write(cluster.dir().join(program), format!("#!/bin/sh\n{script}\n"))?;
        fs::set_permissions(cluster.dir().join(program), fs::Permissions::from_mode(0o755))?;
    }
    cluster.kill_all().await?;
    let how = Start { under: vec!["env".into(), format!("PATH={dir}")], more: vec![format!("--clock-offset-ms={}", 2 * HOUR_MS)] };
    cluster.ids().into_iter().try_for_each(|id| cluster.spawn_as(id, &how))
}

#[tokio::test(flavor = "multi_thread")]
async fn cluster_time_does_not_jump_to_clocks_that_their_time_service_has_not_confirmed() -> Result<()> {
    let turn = Turn::share().await?;
    let mut cluster = Cluster::start(&turn, crate::options()).await?;
    operator::create_sku(cluster.admin(1), "mug", 10).await?;
    ensure!(hours_ahead(&cluster, "ann").await? == 0);
    let waiting = async |cluster: &Cluster| {
        let says_so = async || ask(cluster, 1, &["status"]).await.ok().filter(|said| said.stdout.contains("for their time services"));
        wait::until("a leader that waits", READY_WITHIN, says_so).await
    };
    boot_ahead(&mut cluster, "NTP=no\nNTPSynchronized=no\n", "ntpsec").await?;
    waiting(&cluster).await?;
    cluster.kill_all().await?;
    cluster.start_all().await?;
    ensure!(hours_ahead(&cluster, "bob").await? == 0, "the wrong clocks have left a trace");

    boot_ahead(&mut cluster, "NTP=yes\nNTPSynchronized=no\n", "chrony").await?;
    waiting(&cluster).await?;
    fs::write(cluster.dir().join("said"), "NTP=yes\nNTPSynchronized=yes\n")?;
    ensure!(hours_ahead(&cluster, "cyd").await? == 2, "the cluster had really stood still for two hours");
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_without_a_time_service_believes_its_clock() -> Result<()> {
    let turn = Turn::share().await?;
    let mut cluster = Cluster::start(&turn, crate::options()).await?;
    operator::create_sku(cluster.admin(1), "mug", 10).await?;
    boot_ahead(&mut cluster, "NTP=no\nNTPSynchronized=no\n", "cron").await?;
    ensure!(hours_ahead(&cluster, "ann").await? == 2);
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn buyers_and_operators_get_in_when_the_clocks_are_right_again() -> Result<()> {
    let turn = Turn::share().await?;
    for nodes in [1, 3] {
        let mut cluster = Cluster::prepare(&turn, crate::options().nodes(nodes).set("access", "secret_file", keys::SECRET_FILE))?;
        fs::write(cluster.dir().join(keys::SECRET_FILE), "a".repeat(64))?;
        cluster.start_all().await?;
        operator::create_sku(cluster.admin(1), "mug", 100).await?;
        let Keys { shop, .. } = Keys::require(holdfast_tests::program!(), cluster.dir(), cluster.admin(1)).await?;
        for hours in [-2, 48] {
            cluster.kill_all().await?;
            let wrong: Vec<_> = cluster.ids().into_iter().map(|id| (id, hours * HOUR_MS)).collect();
            start(&mut cluster, &wrong).await?;
            cluster.kill_all().await?;
            cluster.start_all().await?;
            let (root, token) =
                (keys::root(holdfast_tests::program!(), cluster.dir()).await?, keys::token(&shop, "ann").context("no token")?);
            for id in cluster.ids() {
                let order = Call::post("/v1/orders", &json!({ "buyer": "ann", "lines": [{ "sku": "mug", "quantity": 1 }] }));
                let order = order.header("idempotency-key", format!("{hours}-{id}")).key(&token);
                for (to, call, status) in [(cluster.api(id), order, 201), (cluster.admin(id), Call::get("/v1/cluster").key(&root), 200)] {
                    let works = async || http::call(to, &call).await.ok()?.expect(status).ok();
                    wait::until(&format!("{status} at node {id} after {hours} h"), READY_WITHIN, works).await?;
                }
            }
        }
        cluster.end().await?;
    }
    Ok(())
}
