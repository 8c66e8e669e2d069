//! F42: a standby joins from another site, follows, and stops. The leader must report its lag, and its directory must give a backup with
//! all that it had applied. Then it catches up and leaves.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use holdfast_workload::Recorder;
use serde_json::Value;
use tokio::time::sleep;

use crate::chaos::fault::Made;
use crate::chaos::limits::{STANDBY_DELAY, STANDBY_FOLLOWS_FOR, STANDBY_LAGS_SECONDS};
use crate::chaos::protection::run_in;
use crate::chaos::proxy::{FAIR, Weather};
use crate::chaos::site::Site;
use crate::chaos::traces;
use crate::http::{self, Call};
use crate::limits::{AGREED_WITHIN, CHANGED_WITHIN};
use crate::members::{self, Wanted};
use crate::{operator, wait};

pub(super) async fn follow(site: &mut Site, recorder: &Recorder) -> Result<Made> {
    let Some(id) = site.add().await? else { return Ok(Made::not_run("all hosts of this round are taken")) };
    site.links.set(|from, to| (from == id || to == id).then_some(Weather { delay: STANDBY_DELAY, ..FAIR }));
    site.cluster.join(id, &[])?;
    for wanted in [Wanted::Joined, Wanted::Drained(true)] {
        members::change(&site.nodes, id, wanted).await?;
    }
    sleep(STANDBY_FOLLOWS_FOR).await;
    let followed = catches_up(site, id).await?;
    let status = site.cluster.stop(id).await?;
    ensure!(status.success(), "the standby exited with {status} after SIGTERM");
    let lag = wait::until("the leader to report the standby's lag", AGREED_WITHIN, async || lag(site, id).await).await?;
    let copied = back_up(site, id, recorder).await?;
    ensure!(copied >= followed, "I25: the standby had applied index {followed}, and its backup ends at {copied}");
    site.cluster.spawn(id)?;
    catches_up(site, id).await?;
    members::change(&site.nodes, id, Wanted::Gone).await?;
    site.farewell(id).await?;
    members::settled(&site.nodes).await?;
    let variant = if site.cables.is_some() { "nearby" } else { "far away" };
    Ok(Made::fired(variant, format!("node {id} followed to index {followed}, lagged by {lag:.1?}, and gave a backup at {copied}")))
}

/// Waits until the standby has applied what a voter has now. Returns that index.
async fn catches_up(site: &Site, id: u64) -> Result<u64> {
    let applied = async |admin| operator::status(admin).await.ok()?["applied"].as_u64();
    let due = wait::until("a voter's index", AGREED_WITHIN, async || applied(site.nodes.pick().admin).await).await?;
    let has_all = async || applied(site.cluster.admin(id)).await.filter(|applied| *applied >= due);
    wait::until("the standby to catch up", CHANGED_WITHIN, has_all).await.map(|_| due)
}

/// The standby's lag by the leader's metrics, once it is long enough.
async fn lag(site: &Site, id: u64) -> Option<Duration> {
    let metrics = http::call(site.cluster.admin(members::leader(&site.nodes).await?), &Call::get("/metrics")).await.ok()?;
    let seconds: f64 = metrics.sample(&format!("holdfast_raft_member_lag_seconds{{node=\"{id}\"}}"))?;
    (seconds >= STANDBY_LAGS_SECONDS).then(|| Duration::from_secs_f64(seconds))
}

/// Makes a backup of the stopped standby, checks it, and returns its index.
async fn back_up(site: &Site, id: u64, recorder: &Recorder) -> Result<u64> {
    let (dir, program, data, file) = (site.cluster.dir(), &site.cluster.options().program, site.cluster.data(id), format!("standby-{id}"));
    let data = data.to_str().context("a path that is not text")?;
    let told: Value =
        serde_json::from_str(&run_in(dir, program, &["backup", "--json", "--may-lack-orders", "--data", data, "--out", &file]).await?)?;
    let index = told["index"].as_u64().context("a backup without an index")?;
    run_in(dir, program, &["restore", "--check", &file]).await.context("I25")?;
    traces::ensure_none_in(&dir.join(file), &recorder.erased_in_state_at(index))?;
    Ok(index)
}
