//! The first start on the killed data of each release, when more is wrong: the logs end at different entries, a disk is gone, or the holds
//! are long overdue.

use std::path::Path;
use std::sync::mpsc;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use holdfast_inventory::Level;
use holdfast_storage::{DataDir, LogRecord, OpenMode};
use holdfast_tests::command_line;
use holdfast_tests::http::{self, Call};
use holdfast_tests::limits::AGREED_WITHIN;
use holdfast_tests::turn::Turn;
use serde_json::json;

use super::going_on::sell_on;
use super::journals::SIXTH;
use super::records::EIGHTH;
use super::remedies::SEVENTH;
use super::starting::{await_level, catch_up, clock_after, prepare, restore, spawn_all, start, unpack};
use super::volumes::FIFTH;
use super::{FIRST, FOURTH, Release, SECOND, THIRD, Written, ensure_verified, ensure_whole, get};

/// Longer than any hold of the data.
const LONG_STOP: Duration = Duration::from_hours(8 * 24);

macro_rules! of_each_release {
    ($($name:ident: $release:ident),*) => {$(
        mod $name {
            #[tokio::test(flavor = "multi_thread")]
            async fn logs_that_end_at_different_entries_open_whole() -> anyhow::Result<()> {
                super::opens_whole(super::$release, false).await
            }

            #[tokio::test(flavor = "multi_thread")]
            async fn two_of_three_directories_open_whole() -> anyhow::Result<()> {
                super::opens_whole(super::$release, true).await
            }

            #[tokio::test(flavor = "multi_thread")]
            async fn holds_outlast_the_stop() -> anyhow::Result<()> {
                super::holds_outlast_the_stop(super::$release).await
            }
        }
    )*};
}

of_each_release!(v0_1: FIRST, v0_2: SECOND, v0_3: THIRD, v0_4: FOURTH, v0_5: FIFTH, v0_6: SIXTH, v0_7: SEVENTH, v0_8: EIGHTH);

async fn opens_whole(release: Release, loses_a_disk: bool) -> Result<()> {
    let (turn, room) = (Turn::share().await?, unpack(release).await?);
    let (written, dir) = (Written::read(room.path(), "killed")?, room.path().join("killed"));
    lengthen_log(&dir.join("node-2"), 5)?;
    lengthen_log(&dir.join("node-3"), 2)?;
    if loses_a_disk {
        std::fs::remove_dir_all(dir.join("node-3"))?;
    }
    let mut cluster = start(&turn, &dir).await?;
    if loses_a_disk && release == EIGHTH {
        // The silent member may still run that release, or hold the upgrade.
        await_level(&cluster, Level::PREVIOUS).await?;
        let said = command_line::enter(&cluster, 1, "", "member remove 3 --no-spare").await?;
        ensure!(said.code == Some(0), "{said:?}");
    }
    await_level(&cluster, Level::NEWEST).await?;
    for id in cluster.up() {
        ensure_whole(&cluster, id, &written).await.with_context(|| format!("node {id}"))?;
    }
    sell_on(&cluster, &written).await?;
    ensure_verified(&mut cluster).await?;
    cluster.end().await
}

/// Appends `more` uncommitted entries. They repeat the last one, as a node does that has missed its response.
fn lengthen_log(node: &Path, more: u64) -> Result<()> {
    let log = DataDir::open(node, OpenMode::Existing)?.log()?;
    let (last, _) = log.bounds().last.context("an empty log")?;
    let record = log.read(last, last + 1, usize::MAX)?.remove(0);
    let (done, synced) = mpsc::channel();
    let records = (last + 1..=last + more).map(|index| LogRecord { index, ..record.clone() });
    log.append(records.collect(), Box::new(move |result| drop(done.send(result))));
    Ok(synced.recv()??)
}

async fn holds_outlast_the_stop(release: Release) -> Result<()> {
    let (turn, room) = (Turn::share().await?, unpack(release).await?);
    let (written, dir) = (Written::read(room.path(), "killed")?, room.path().join("killed"));
    let mut cluster = prepare(&turn, &dir)?;
    spawn_all(&mut cluster, &clock_after(&dir, LONG_STOP)?).await?;
    await_level(&cluster, Level::NEWEST).await?;
    let path = path_of_a_hold(&written)?;
    let hold = get(cluster.admin(1), &path).await?;
    ensure!(hold["status"] == "held", "{hold}");
    let confirm = Call::post(format!("{path}/confirm"), &json!({ "payment": "paid-in-time" }));
    http::definite(cluster.api(1), &confirm, AGREED_WITHIN).await?.expect(200)?;
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn the_age_of_an_older_backup_is_no_outage_and_takes_no_hold() -> Result<()> {
    let (turn, room) = (Turn::share().await?, unpack(SEVENTH).await?);
    let (written, dir) = (Written::read(room.path(), "clean")?, room.path().join("clean"));
    restore(&dir, "../clean.backup").await?;
    let mut cluster = prepare(&turn, &dir)?;
    spawn_all(&mut cluster, &clock_after(&dir, LONG_STOP)?).await?;
    catch_up(&cluster).await?;
    let hold = get(cluster.admin(1), &path_of_a_hold(&written)?).await?;
    let health = get(cluster.admin(1), "/v1/cluster/health").await?;
    ensure!(hold["status"] == "held" && health["last_outage"].is_null(), "{hold} {health}");
    cluster.end().await
}

fn path_of_a_hold(written: &Written) -> Result<String> {
    let mut holds = written.orders.iter().filter(|(_, order)| order.status == "held" && order.lines[0].0 == "plain");
    Ok(format!("/v1/orders/{}", holds.next().context("no hold")?.0))
}
