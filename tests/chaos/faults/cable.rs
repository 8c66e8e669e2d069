//! F27: a node without its cable. Unlike a cut by proxies, packets are lost, and the node's clients do not reach it either.

use std::time::Duration;

use anyhow::{Context, Result};
use rand::RngExt;
use rand::rngs::StdRng;
use tokio::time::{Instant, sleep};

use crate::chaos::fault::Made;
use crate::chaos::limits::PLUGGED_READY_WITHIN;
use crate::chaos::site::Site;
use crate::http::{Call, Connection};
use crate::wait;

/// How long the cable is out, in milliseconds. TCP alone would send again only after as long once more.
const OUT_MS: std::ops::Range<u64> = 1_000..25_000;

/// An attempt whose first packet was lost is given up.
const ASKED_WITHIN: Duration = Duration::from_millis(300);

/// Pulls the cable of a node for a while. Afterwards the node must soon be ready.
pub(super) async fn pull(site: &mut Site, random: &mut StdRng) -> Result<Made> {
    let (id, leads) = if random.random() { site.leader_or_any(random).await } else { (site.any(random), false) };
    let Some(cables) = &site.cables else { return Ok(Made::not_run("the nodes of this round have no cables")) };
    let out = Duration::from_millis(random.random_range(OUT_MS));
    cables.pull(id).await?;
    sleep(out).await;
    let is_reached = is_ready(site, id).await.is_some();
    cables.plug(id).await?;
    let plugged = Instant::now();
    if is_reached {
        return Ok(Made::not_run(format!("node {id} answered without its cable")));
    }
    let ready = wait::until("the node to be ready", PLUGGED_READY_WITHIN, async || is_ready(site, id).await).await;
    ready.with_context(|| format!("node {id} was without its cable for {out:.1?}"))?;
    let variant = if leads { "the leader" } else { "any node" };
    Ok(Made::fired(variant, format!("node {id} without its cable for {out:.1?}: ready {:.2?} later", plugged.elapsed())))
}

async fn is_ready(site: &Site, id: u64) -> Option<()> {
    let answer = Connection::to(site.cluster.api(id)).send(&Call::get("/readyz"), ASKED_WITHIN).await;
    answer.is_ok_and(|answer| answer.status == 200).then_some(())
}
