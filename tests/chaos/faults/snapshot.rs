//! F23: a node that needs a snapshot after a long stop, and is killed while it receives it.

use std::net::SocketAddr;
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};

use super::damage::files;
use crate::chaos::fault::Made;
use crate::chaos::site::Site;
use crate::process::{Signal, send};
use crate::{operator, wait};

/// Entries after which the log that the node needs is gone: two snapshots, and what is kept behind one.
const MISSED: u64 = 2_500;

/// Until so many were applied. A debug build on a busy machine applies fewer than 50 entries a second.
const MISSED_WITHIN: Duration = Duration::from_mins(2);

/// Until it has taken the snapshot at last.
const TAKEN_WITHIN: Duration = Duration::from_secs(30);

/// Until it begins to take it.
const BEGUN_WITHIN: Duration = Duration::from_secs(20);

/// What the name of a snapshot that is being written ends with.
const UNFINISHED: &str = "part";

/// Between two looks: a snapshot of these shops is taken within milliseconds.
const LOOK_EVERY: Duration = Duration::from_micros(100);

/// What a node logs when it took one.
const TAKEN: &str = "snapshot installed";

/// A follower that misses much, comes back, is killed as it takes a snapshot, and comes back.
pub(super) async fn lag(site: &mut Site) -> Result<Made> {
    let id = site.cluster.follower().await?;
    let other = site.ids().into_iter().find(|other| *other != id).context("no other node")?;
    let other = site.cluster.admin(other);
    site.kill(id).await?;
    let (snapshots, log) = (site.cluster.data(id).join("snapshots"), site.cluster.log(id));
    let taken = taken(&log);
    let missed = match missed(other).await {
        Ok(missed) => missed,
        // The buyers are too slow to leave it behind.
        Err(error) => {
            site.cluster.spawn(id)?;
            return Ok(Made::not_run(format!("node {id}: {error:#}")));
        }
    };
    for unfinished in files(&snapshots, UNFINISHED)? {
        std::fs::remove_file(unfinished)?;
    }
    site.cluster.spawn(id)?;
    let process = site.cluster.process_id(id).with_context(|| format!("node {id} is down"))?;
    let begun = tokio::task::spawn_blocking(move || kill_when_begun(process, &snapshots)).await??;
    site.end(id).await?;
    let was_taking = begun && self::taken(&log) == taken;
    site.cluster.spawn(id)?;
    let (admin, goal) = (site.cluster.admin(id), applied(other).await.unwrap_or(u64::MAX));
    let took = wait::until("the snapshot", TAKEN_WITHIN, async || {
        let has_caught_up = applied(admin).await >= Some(goal);
        Some(self::taken(&log) > taken).filter(|took| *took || has_caught_up)
    });
    Ok(match (was_taking, took.await) {
        (true, Ok(true)) => Made::fired("", format!("node {id} missed {missed} entries, was killed as it took a snapshot, and took one")),
        (true, Err(_)) => anyhow::bail!("node {id} missed {missed} entries, was killed as it took a snapshot, and took none afterwards"),
        // If the leader has kept its log for a backup, the unfinished snapshot was the node's own.
        _ => Made::not_run(format!("node {id} missed {missed} entries and was not killed as it took a snapshot")),
    })
}

/// Kills a process at the moment at which a snapshot is being written in `snapshots`; false if there was none.
fn kill_when_begun(process: u32, snapshots: &Path) -> Result<bool> {
    let until = Instant::now() + BEGUN_WITHIN;
    while Instant::now() < until {
        if !files(snapshots, UNFINISHED)?.is_empty() {
            return send(Signal::KILL, process).map(|()| true);
        }
        std::thread::sleep(LOOK_EVERY);
    }
    Ok(false)
}

/// Waits until much was applied at `admin`; how much.
async fn missed(admin: SocketAddr) -> Result<u64> {
    let from = applied(admin).await.unwrap_or(0);
    wait::until("entries to miss", MISSED_WITHIN, async || {
        applied(admin).await.map(|now| now.saturating_sub(from)).filter(|missed| *missed >= MISSED)
    })
    .await
}

async fn applied(admin: SocketAddr) -> Option<u64> {
    operator::status(admin).await.ok()?["applied"].as_u64()
}

/// How often a node says that it took a snapshot.
fn taken(log: &Path) -> usize {
    std::fs::read(log).map_or(0, |bytes| String::from_utf8_lossy(&bytes).matches(TAKEN).count())
}
