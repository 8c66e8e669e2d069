//! F48: of five voters one is down, and the leader's links to two others half work. The three sound voters are a majority, and must sell.

use anyhow::{Result, bail, ensure};
use futures_util::future::join_all;
use holdfast_workload::Actor;
use holdfast_workload::half_broken::{Handicap, longest_pause};
use holdfast_workload::limits::{BLAMED_WITHIN, SOUND_SELL_WITHIN};
use tokio::time::Instant;

use crate::chaos::fault::Made;
use crate::chaos::links::Links;
use crate::cluster::Cluster;

/// Heals the links afterwards, and leaves the dead voter stopped.
pub async fn two_faults(cluster: &mut Cluster, links: &Links, buyer: &Actor, handicap: Handicap) -> Result<Made> {
    let leader = cluster.leader().await?;
    let others: Vec<u64> = cluster.up().into_iter().filter(|id| *id != leader).collect();
    let [down, one, other, near] = others[..] else { bail!("the cluster has no five running voters") };
    cluster.kill(down).await?;
    links.handicap_links(leader, |peer| peer == one || peer == other, handicap);
    let sound = [one, other, near];
    let pauses = async || {
        let began = Instant::now();
        join_all(sound.map(|node| longest_pause(buyer, node, began))).await
    };
    let (first, then) = (pauses().await, pauses().await);
    links.heal();
    let told = format!(
        "node {down} down, and {handicap:?} between leader {leader} and nodes {one} and {other}: nodes {sound:?} paused for {first:.2?}, then \
         for {then:.2?}"
    );
    ensure!(first.iter().all(|pause| *pause < BLAMED_WITHIN) && then.iter().all(|pause| *pause <= SOUND_SELL_WITHIN), "I41: {told}");
    Ok(Made::fired(handicap.name(), told))
}
