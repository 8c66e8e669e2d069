//! F40: a node is killed after an erasure, or loses its power. After its restart it must remove the erased names from all its files.

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use holdfast_workload::Recorder;
use holdfast_workload::shop::HOT;
use rand::RngExt;
use rand::rngs::StdRng;
use tokio::time::{Instant, sleep};

use crate::chaos::fault::Made;
use crate::chaos::limits::CLEANED_WITHIN;
use crate::chaos::site::Site;
use crate::chaos::traces;
use crate::{operator, wait};

/// Between two searches of a running node's files.
const SEARCH_EVERY: Duration = Duration::from_secs(1);

pub(super) async fn scrub(site: &mut Site, recorder: &Recorder, random: &mut StdRng) -> Result<Made> {
    let (erased, id) = (recorder.erased(), site.any(random));
    let data = site.cluster.data(id);
    let cuts_power = random.random_range(0..3) > 0 && !site.disks.is_empty();
    if cuts_power {
        site.disk(id)?.cut().await?;
    }
    site.kill(id).await?;
    if cuts_power {
        site.disk(id)?.unmount().await?;
        site.disk(id)?.mount().await?;
    }
    let had = left(&data, &erased).await?.len();
    site.cluster.spawn(id)?;
    site.cluster.ready(id).await.context("the node does not start after an erasure")?;
    let took = until_clean(site, id, &erased).await?;
    site.kill(id).await?;
    let left = left(&data, &erased).await?;
    ensure!(left.is_empty(), "I5: erased names are left in {left:?}");
    site.verify(id).await.context("after the scrub")?;
    let variant = if cuts_power { "with a power cut" } else { "killed" };
    Ok(Made::fired(variant, format!("node {id}: {had} files had one of {} names, and none after {took:.1?}; {variant}", erased.len())))
}

/// Waits until the node has applied the erasures, and has taken the names out of its files.
async fn until_clean(site: &Site, id: u64, erased: &[String]) -> Result<Duration> {
    let (began, data) = (Instant::now(), site.cluster.data(id));
    // An audit is linearizable.
    wait::until("a current node", CLEANED_WITHIN, async || operator::Audit::of(site.cluster.admin(id), HOT).await.ok()).await?;
    loop {
        let left = left(&data, erased).await;
        if left.as_ref().is_ok_and(Vec::is_empty) {
            return Ok(began.elapsed());
        }
        ensure!(began.elapsed() < CLEANED_WITHIN, "I20: after {CLEANED_WITHIN:?} node {id} has erased names in {left:?}");
        sleep(SEARCH_EVERY).await;
    }
}

/// The files with an erased name, but for those that were set aside as damaged: only an operator removes them.
async fn left(data: &Path, erased: &[String]) -> Result<Vec<PathBuf>> {
    let (mut files, aside) = (traces::files_with(data, erased).await?, holdfast_storage::set_aside_in(data));
    files.retain(|file| !aside.iter().any(|name| file.starts_with(data.join(name))));
    Ok(files)
}
