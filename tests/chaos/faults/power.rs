//! F13: a power cut, which loses unsynced data. It comes in a rush, because stores reuse their space only under load.

use std::time::Duration;

use anyhow::{Result, ensure};
use rand::RngExt;
use rand::rngs::StdRng;

use crate::chaos::crowd::Crowd;
use crate::chaos::fault::Made;
use crate::chaos::limits::RUSH_MS;
use crate::chaos::site::Site;

/// Cuts the power of one node, a majority or all. File systems go first, so that processes cannot write any more.
pub(super) async fn cut(site: &mut Site, crowd: &Crowd, random: &mut StdRng) -> Result<Made> {
    if site.disks.is_empty() {
        return Ok(Made::not_run("the nodes of this round have no disks of their own"));
    }
    let spared = site.any(random);
    let (victims, variant): (Vec<u64>, _) = match random.random_range(0..3) {
        0 => (vec![spared], "one"),
        2 => (site.ids(), "all"),
        _ => (site.ids().into_iter().filter(|id| *id != spared).collect(), "a majority"),
    };
    let (lasting, from_us) = (Duration::from_millis(random.random_range(RUSH_MS)), crowd.recorder.now_us());
    let rush = crowd.rush();
    if rush.is_some() {
        tokio::time::sleep(lasting).await;
    }
    for &id in &victims {
        site.disk(id)?.cut().await?;
    }
    drop(rush);
    for &id in &victims {
        let written = std::fs::write(site.disk(id)?.path().join("after-the-cut"), "none of this may stay");
        ensure!(written.is_err(), "the power of node {id} was not cut");
        site.end(id).await?;
    }
    for &id in &victims {
        site.disk(id)?.unmount().await?;
        site.disk(id)?.mount().await?;
    }
    let acknowledged = crowd.recorder.orders_since(from_us, None).acknowledged;
    Ok(Made::fired(variant, format!("no power at nodes {victims:?}, after {acknowledged} new orders")))
}
