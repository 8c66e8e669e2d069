//! The data of release 0.8.0. It has a refund record of each reason, a hold until a time, an honoured order and changed choices.

use std::net::SocketAddr;

use anyhow::{Context, Result, ensure};

use super::volumes::opens_whole_after_a_raise_and_a_kill;
use super::{Release, is_restored_whole, list, opens_whole_and_sells_on};

pub(super) const EIGHTH: Release = "f3c44ea";

/// The orders that the release's file does not name: the two of the line with changed choices, and the hold until a time.
pub(super) async fn unnamed_orders(admin: SocketAddr) -> Result<Vec<String>> {
    let mut ids = Vec::new();
    for (buyer, sku, status) in [("n0", "left", "confirmed"), ("n1", "right", "confirmed"), ("m3", "slow", "held")] {
        let orders = list(admin, &format!("&buyer={buyer}")).await?;
        ensure!(orders.len() == 1 && orders[0]["lines"][0]["sku"] == sku && orders[0]["status"] == status, "{orders:?}");
        ids.push(orders[0]["id"].as_str().context("an order without an id")?.to_owned());
    }
    Ok(ids)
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
