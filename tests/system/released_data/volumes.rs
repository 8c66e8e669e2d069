//! The data of release 0.5.0. Its stopped cluster has a volume, and a continuous backup in `clean.follow`. No database has a journal.

use anyhow::{Context, Result};
use holdfast_inventory::Level;
use holdfast_tests::turn::Turn;

use super::going_on::sell_on;
use super::starting::{await_level, clock_of, spawn_all, start, unpack};
use super::{Release, Written, ensure_verified, ensure_whole, is_restored_whole, opens_whole_and_sells_on};

pub(super) const FIFTH: Release = "c5c77d5";

#[tokio::test(flavor = "multi_thread")]
async fn a_stopped_cluster_opens_whole_and_sells_on() -> Result<()> {
    opens_whole_and_sells_on(FIFTH, "clean").await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_killed_cluster_opens_whole_and_sells_on() -> Result<()> {
    opens_whole_and_sells_on(FIFTH, "killed").await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_backup_is_restored_whole() -> Result<()> {
    is_restored_whole(FIFTH, "../clean.backup").await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_continuous_backup_is_restored_whole() -> Result<()> {
    is_restored_whole(FIFTH, "../clean.follow").await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_that_is_killed_after_its_level_was_raised_opens_whole_and_sells_on() -> Result<()> {
    opens_whole_after_a_raise_and_a_kill(FIFTH).await
}

pub(super) async fn opens_whole_after_a_raise_and_a_kill(release: Release) -> Result<()> {
    let (turn, room) = (Turn::share().await?, unpack(release).await?);
    let (written, dir) = (Written::read(room.path(), "clean")?, room.path().join("clean"));
    // Taken before the first start, so that the clocks do not go back at the second.
    let clock = clock_of(&dir)?;
    let mut cluster = start(&turn, &dir).await?;
    await_level(&cluster, Level::NEWEST).await?;
    cluster.kill_all().await?;
    spawn_all(&mut cluster, &clock).await?;
    for id in cluster.ids() {
        ensure_whole(&cluster, id, &written).await.with_context(|| format!("node {id}"))?;
    }
    sell_on(&cluster, &written).await?;
    ensure_verified(&mut cluster).await?;
    cluster.end().await
}
