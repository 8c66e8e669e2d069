//! The data of release 0.8.0. It has a refund record of each reason, a hold until a time, an honoured order and changed choices.

use std::net::SocketAddr;

use anyhow::{Context, Result, ensure};

use super::volumes::opens_whole_after_a_raise_and_a_kill;
use super::{Release, is_restored_whole, list, opens_whole_and_sells_on};

pub(super) const EIGHTH: Release = "f3c44ea";

/// The one order that the release's file does not name: that of a buyer who was served after she had changed her choices.
pub(super) async fn order_of_changed_choices(admin: SocketAddr) -> Result<String> {
    let orders = list(admin, "&sku=right").await?;
    ensure!(orders.len() == 1 && orders[0]["buyer"] == "n1" && orders[0]["status"] == "confirmed", "{orders:?}");
    orders[0]["id"].as_str().map(str::to_owned).context("an order without an id")
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stopped_cluster_opens_whole_and_sells_on() -> Result<()> {
    opens_whole_and_sells_on(EIGHTH, "clean").await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_killed_cluster_opens_whole_and_sells_on() -> Result<()> {
    opens_whole_and_sells_on(EIGHTH, "killed").await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_backup_is_restored_whole() -> Result<()> {
    is_restored_whole(EIGHTH, "../clean.backup").await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_continuous_backup_is_restored_whole() -> Result<()> {
    is_restored_whole(EIGHTH, "../clean.follow").await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_that_is_killed_after_its_level_was_raised_opens_whole_and_sells_on() -> Result<()> {
    opens_whole_after_a_raise_and_a_kill(EIGHTH).await
}
