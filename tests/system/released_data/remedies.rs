//! The data of release 0.7.0. It has a changed offer, tags, a notice, a reopened call-off, an import that was taken back and a door's key.

use anyhow::{Context, Result, ensure};
use holdfast_tests::cluster::Cluster;
use holdfast_tests::http::{self, Call};
use holdfast_tests::limits::AGREED_WITHIN;
use holdfast_tests::turn::Turn;
use serde_json::{Value, json};

use super::starting::{catch_up, restore, start, unpack};
use super::volumes::opens_whole_after_a_raise_and_a_kill;
use super::{Release, get, includes, is_restored_whole, opens_whole_and_sells_on};

pub(super) const SEVENTH: Release = "207d49d";

#[tokio::test(flavor = "multi_thread")]
async fn a_stopped_cluster_opens_whole_and_sells_on() -> Result<()> {
    opens_whole_and_sells_on(SEVENTH, "clean").await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_killed_cluster_opens_whole_and_sells_on() -> Result<()> {
    opens_whole_and_sells_on(SEVENTH, "killed").await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_backup_is_restored_whole() -> Result<()> {
    is_restored_whole(SEVENTH, "../clean.backup").await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_continuous_backup_is_restored_whole() -> Result<()> {
    is_restored_whole(SEVENTH, "../clean.follow").await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_that_is_killed_after_its_level_was_raised_opens_whole_and_sells_on() -> Result<()> {
    opens_whole_after_a_raise_and_a_kill(SEVENTH).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stopped_cluster_keeps_its_remedies() -> Result<()> {
    keeps_its_remedies("clean", None).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_killed_cluster_keeps_its_remedies() -> Result<()> {
    keeps_its_remedies("killed", None).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_backup_keeps_its_remedies() -> Result<()> {
    keeps_its_remedies("clean", Some("../clean.backup")).await
}

async fn keeps_its_remedies(name: &str, backup: Option<&str>) -> Result<()> {
    let turn = Turn::share().await?;
    let room = unpack(SEVENTH).await?;
    let dir = room.path().join(name);
    if let Some(backup) = backup {
        restore(&dir, backup).await?;
    }
    let cluster = start(&turn, &dir).await?;
    if backup.is_some() {
        catch_up(&cluster).await?;
    }
    ensure_line(&cluster).await?;
    ensure_refunds(&cluster).await?;
    ensure_imports(&cluster).await?;
    let access = get(cluster.admin(1), "/v1/access").await?;
    let mut keys = access["keys"].as_array().context("no keys")?.iter();
    ensure!(keys.any(|key| key["name"] == "gate" && key["role"] == "door"), "{access}");
    cluster.end().await
}

async fn ensure_read(cluster: &Cluster, path: &str, due: Value) -> Result<()> {
    let now = get(cluster.admin(1), path).await?;
    ensure!(includes(&now, &due), "{path} lacks {due}: {now}");
    Ok(())
}

async fn post(cluster: &Cluster, path: &str, body: Value) -> Result<http::Answer> {
    http::definite(cluster.admin(1), &Call::post(path, &body).header("idempotency-key", "after-the-upgrade"), AGREED_WITHIN).await
}

/// The winner's place has followed her changed offer, and the bot that was removed stays out.
async fn ensure_line(cluster: &Cluster) -> Result<()> {
    ensure_read(cluster, "/v1/skus/zoo/line", json!({ "notice": { "text": "Soon" } })).await?;
    ensure_read(cluster, "/v1/skus/zoo/line/tags", json!({ "groups": [{ "tag": "net-bot-3", "waiting": 1 }] })).await?;
    let record = json!([{ "ticket": 0, "fate": "paid", "exchanged_by": "operator" }, { "ticket": 1, "fate": "removed" }]);
    ensure_read(cluster, "/v1/skus/zoo/line/roll", json!({ "record": record })).await?;
    let refused = post(cluster, "/v1/skus/zoo/line", json!({ "buyer": "bot-2", "choices": ["big"] })).await?.expect(409)?;
    ensure!(refused["rule"] == "removed", "{refused}");
    Ok(())
}

/// The call-off of `gala` still lasts. That of `again` has ended, so only the state's record of it marks the refund.
async fn ensure_refunds(cluster: &Cluster) -> Result<()> {
    for sku in ["gala", "again"] {
        let refunds = json!([{ "in_call_off": true, "payments": [format!("pi_{sku}")] }]);
        ensure_read(cluster, &format!("/v1/skus/{sku}/refunds"), json!({ "refunds": refunds })).await?;
    }
    Ok(())
}

/// The import that was taken back is no refund, and only its id can be imported again.
async fn ensure_imports(cluster: &Cluster) -> Result<()> {
    ensure_read(cluster, "/v1/skus/mistake/refunds", json!({ "refunds": [] })).await?;
    let found = post(cluster, "/v1/imports/lookup", json!({ "source": "old-shop", "ids": ["1001", "2001"] })).await?.expect(200)?;
    ensure!(includes(&found, &json!({ "known": [{ "id": "1001" }] })), "{found}");
    Ok(())
}
