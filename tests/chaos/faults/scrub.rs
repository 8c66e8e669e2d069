//! F40: a stopped node is scrubbed after an erasure. Before the scrub that completes, one may be killed and one may lose its power.
//! The running node may have been faster.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use holdfast_workload::Recorder;
use holdfast_workload::shop::HOT;
use rand::RngExt;
use rand::rngs::StdRng;
use tokio::process::Command;
use tokio::time::{Instant, sleep};

use crate::chaos::fault::Made;
use crate::chaos::limits::{CLEANED_WITHIN, SCRUB_STRUCK_AFTER_MS, VERIFIED_WITHIN};
use crate::chaos::site::Site;
use crate::chaos::traces;
use crate::process::{Process, Signal};
use crate::{command_line, operator, wait};

/// The directory of the order log. The running node cleans all others first.
const ORDERS: &str = "orders";

/// Between two searches of a running node's files.
const SEARCH_EVERY: Duration = Duration::from_secs(1);

pub(super) async fn scrub(site: &mut Site, recorder: &Recorder, random: &mut StdRng) -> Result<Made> {
    let (erased, id) = (recorder.erased(), site.any(random));
    let data = site.cluster.data(id);
    let cleaned = log_is_clean(site, id, &erased).await?;
    site.kill(id).await?;
    let had = traces::files_with(&data, &erased).await?.len();
    let cuts_power = random.random_range(0..3) > 0 && !site.disks.is_empty();
    let was_killed = random.random_range(0..3) > 0 && strike(site, id, false, random).await?;
    let was_cut = cuts_power && strike(site, id, true, random).await?;
    if (was_killed || was_cut) && random.random() {
        site.cluster.spawn(id)?;
        site.cluster.ready(id).await.context("the node does not start after a broken scrub")?;
        site.kill(id).await?;
    }
    let began = Instant::now();
    command_line::succeed(&mut command(site, id), VERIFIED_WITHIN).await?;
    let took = began.elapsed();
    if cuts_power {
        site.disk(id)?.cut().await?;
        power_on(site, id).await?;
    }
    let left = traces::files_with(&data, &erased).await?;
    ensure!(left.is_empty(), "I5: erased names are left in {left:?}");
    site.verify(id).await.context("after the scrub")?;
    let by_itself = had == 0 && !erased.is_empty() && data.join(ORDERS).join("catalog").exists();
    let variant = match (was_killed, was_cut) {
        _ if by_itself => "by the running node",
        (false, false) => "undisturbed",
        (true, false) => "killed",
        (false, true) => "with a power cut",
        (true, true) => "killed, and with a power cut",
    };
    let names = erased.len();
    let told =
        format!("node {id}: log clean after {cleaned:.1?}; {had} files had one of {names} names, and none after {took:.1?}; {variant}");
    Ok(if had > 0 || by_itself { Made::fired(variant, told) } else { Made::not_run(told) })
}

fn command(site: &Site, id: u64) -> Command {
    let mut command = command_line::holdfast(&site.cluster.options().program, &["scrub", "--data"]);
    command.arg(site.cluster.data(id));
    command
}

/// Waits until the node has applied the erasures, and has taken the names out of its Raft log and its snapshots.
async fn log_is_clean(site: &Site, id: u64, erased: &[String]) -> Result<Duration> {
    let (began, data) = (Instant::now(), site.cluster.data(id));
    // An audit is linearizable.
    wait::until("a current node", CLEANED_WITHIN, async || operator::Audit::of(site.cluster.admin(id), HOT).await.ok()).await?;
    loop {
        let left = traces::files_with(&data, erased).await;
        // Only a scrub removes a snapshot that was set aside.
        let needs_scrub = |file: &PathBuf| file.starts_with(data.join(ORDERS)) || file.extension().is_some_and(|kind| kind == "damaged");
        if left.as_ref().is_ok_and(|left| left.iter().all(needs_scrub)) {
            return Ok(began.elapsed());
        }
        ensure!(began.elapsed() < CLEANED_WITHIN, "I20: after {CLEANED_WITHIN:?} node {id} has erased names in {left:?}");
        sleep(SEARCH_EVERY).await;
    }
}

/// Starts a scrub, and ends it soon after it has begun its copy. Returns false if it was faster.
async fn strike(site: &Site, id: u64, cuts_power: bool, random: &mut StdRng) -> Result<bool> {
    let (data, deadline) = (site.cluster.data(id), Instant::now() + VERIFIED_WITHIN);
    let before = directories(&data)?;
    let mut scrub = Process::start(command(site, id), &site.note(&format!("scrub-{id}.txt")))?;
    while directories(&data)? == before && scrub.left()?.is_none() && Instant::now() < deadline {
        sleep(Duration::from_millis(1)).await;
    }
    sleep(Duration::from_millis(random.random_range(SCRUB_STRUCK_AFTER_MS))).await;
    if let Some(status) = scrub.left()? {
        ensure!(status.success(), "the scrub of node {id} ends with {status}");
        return Ok(false);
    }
    // The tool that cuts the power needs longer than a small scrub.
    scrub.signal(Signal::STOP)?;
    if cuts_power {
        site.disk(id)?.cut().await?;
    }
    scrub.kill().await?;
    if cuts_power {
        power_on(site, id).await?;
    }
    Ok(true)
}

fn directories(data: &Path) -> Result<BTreeSet<PathBuf>> {
    let entries = std::fs::read_dir(data)?.chain(std::fs::read_dir(data.join(ORDERS)).into_iter().flatten());
    Ok(entries.flatten().map(|entry| entry.path()).filter(|path| path.is_dir()).collect())
}

async fn power_on(site: &Site, id: u64) -> Result<()> {
    site.disk(id)?.unmount().await?;
    site.disk(id)?.mount().await
}
