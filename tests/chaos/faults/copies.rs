//! F46: copies of disks beside their originals or in their place, and a node of another cluster. No real node may stop or be locked out.

use std::path::Path;

use anyhow::{Context, Result, ensure};
use rand::RngExt;
use rand::rngs::StdRng;
use tokio::time::{Instant, sleep};

use super::identity::{EXIT_DATA_DIRECTORY, refused_in_place};
use crate::chaos::fault::Made;
use crate::chaos::limits::COPIES_RUN_FOR;
use crate::chaos::site::Site;
use crate::cluster::{NewAddresses, left_with};
use crate::limits::{LOG_TAIL_LINES, READY_WITHIN, REFUSED_WITHIN};
use crate::process::tail;
use crate::wait;

/// Causes every variant, because a run has time for each kind only once or twice. Each ends with a restart of a real node.
pub(super) async fn make(site: &mut Site, random: &mut StdRng) -> Result<Made> {
    let new = if random.random() { NewAddresses::None } else { NewAddresses::Own };
    let [copied, imaged, replaced] = [(); 3].map(|()| site.any(random));
    let proofs =
        [beside(site, copied, new).await?, test_cluster(site).await?, in_place(site, imaged).await?, stranger(site, replaced).await?];
    Ok(Made::fired("", proofs.join("; ")))
}

async fn beside(site: &mut Site, id: u64, new: NewAddresses) -> Result<String> {
    let image = site.cluster.image(id).await?;
    let left = site.cluster.start_copy(id, &image, new)?.wait(REFUSED_WITHIN).await;
    left.and_then(|status| left_with(status.code(), EXIT_DATA_DIRECTORY))
        .with_context(|| format!("a copy of node {id}:\n{}", log(&image)))?;
    remove(&image)?;
    restart(site, id).await?;
    Ok(format!("a copy of node {id} with {new:?} addresses changed was refused"))
}

/// Copies that reach production are refused, and others may sell. Neither matters here.
async fn test_cluster(site: &mut Site) -> Result<String> {
    let (mut images, mut copies) = (Vec::new(), Vec::new());
    for id in site.ids() {
        images.push((id, site.cluster.image(id).await?));
    }
    for (id, image) in &images {
        copies.push(site.cluster.start_copy(*id, image, NewAddresses::All)?);
    }
    sleep(COPIES_RUN_FOR).await;
    drop(copies);
    for (id, image) in &images {
        let said = std::fs::read_to_string(image.with_extension("log"))?;
        ensure!(said.contains("serving node=") || said.contains("refused by node"), "the copy of node {id} did not start:\n{}", log(image));
        remove(image)?;
    }
    restart(site, images[0].0).await?;
    Ok(format!("{} copies ran as a test cluster", images.len()))
}

/// The peers must know that the node had more than its image, so it first takes part in the sale for some pings.
async fn in_place(site: &mut Site, id: u64) -> Result<String> {
    let image = site.cluster.image(id).await?;
    sleep(COPIES_RUN_FOR).await;
    site.kill(id).await?;
    refused_in_place(site, id, &image, false).await.context("an image of the running node")?;
    restart(site, id).await?;
    Ok(format!("an image of node {id} was refused, and its real disk was not"))
}

async fn stranger(site: &mut Site, id: u64) -> Result<String> {
    let data = site.note("stranger");
    site.kill(id).await?;
    let began = Instant::now();
    while !meets_members(site, id, &data).await? {
        ensure!(began.elapsed() < READY_WITHIN, "the members always called the other cluster before it was founded");
    }
    restart(site, id).await?;
    Ok(format!("the members met another cluster at the address of node {id}"))
}

/// False if a member called the stranger before it had founded its cluster. Until then it is a wiped disk, and is rightly refused as one.
async fn meets_members(site: &Site, id: u64, data: &Path) -> Result<bool> {
    let stranger = site.cluster.start_stranger(id, data)?;
    let outcome = async || {
        let said = std::fs::read_to_string(data.with_extension("log")).ok()?;
        let has_met = said.contains("another cluster with this name");
        (has_met || said.contains("a wiped disk may not vote again")).then_some(has_met)
    };
    let has_met = wait::until("the meeting of both clusters", READY_WITHIN, outcome).await.with_context(|| log(data))?;
    drop(stranger);
    remove(data)?;
    Ok(has_met)
}

/// Fails if the node has exited by itself, or is refused now.
async fn restart(site: &mut Site, id: u64) -> Result<()> {
    site.kill(id).await?;
    site.cluster.spawn(id)?;
    site.cluster.ready(id).await.context("I40: a real disk is refused")
}

fn log(data: &Path) -> String {
    tail(&data.with_extension("log"), LOG_TAIL_LINES)
}

fn remove(data: &Path) -> Result<()> {
    std::fs::remove_file(data.with_extension("log"))?;
    Ok(std::fs::remove_dir_all(data)?)
}
