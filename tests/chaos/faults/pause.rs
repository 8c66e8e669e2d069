//! F4 and F5: processes that are paused and do not notice when they resume.

use std::net::SocketAddr;
use std::time::Duration;

use anyhow::{Context, Result};
use holdfast_client::api::ClusterStatus;
use rand::RngExt;
use rand::rngs::StdRng;
use tokio::time::{Instant, sleep_until, timeout_at};

use crate::chaos::fault::Made;
use crate::chaos::site::Site;
use crate::limits::LEADER_WITHIN;
use crate::operator::find_status;
use crate::{proc, wait};

/// Longer than every election timeout, in milliseconds.
const BEYOND_ELECTION_MS: std::ops::Range<u64> = 1_000..5_000;

/// Longer than the reclaim time plus an election, in milliseconds.
const BEYOND_RECLAIM_MS: std::ops::Range<u64> = 3_500..8_000;

/// Pauses the leader until another node leads.
pub(super) async fn leader(site: &mut Site, random: &mut StdRng) -> Result<Made> {
    let (id, leads) = site.leader_or_any(random).await;
    if !leads {
        return Ok(Made::not_run("nobody led when it was the leader's turn"));
    }
    let is_replaced = |status: &ClusterStatus| status.leader.is_some_and(|leader| leader != id);
    let (told, happened) = pause(site, id, random.random_range(BEYOND_ELECTION_MS), is_replaced).await?;
    Ok(if happened { Made::fired("", format!("{told} while another led")) } else { Made::not_run(format!("{told}: no other led")) })
}

/// Pauses any node until its session is closed.
pub(super) async fn any(site: &mut Site, random: &mut StdRng) -> Result<Made> {
    let id = site.any(random);
    let admins = others(site, id);
    let Some(before) = find_status(&admins, |status| status.members.into_iter().find(|member| member.id == id)?.session).await else {
        return Ok(Made::not_run(format!("node {id} had no session when it was its turn")));
    };
    let is_fenced = move |status: &ClusterStatus| {
        status.leader == Some(status.node) && status.members.iter().any(|member| member.id == id && member.session != Some(before))
    };
    let (told, happened) = pause(site, id, random.random_range(BEYOND_RECLAIM_MS), is_fenced).await?;
    Ok(if happened {
        Made::fired("", format!("{told} and lost session {before}"))
    } else {
        Made::not_run(format!("{told}: session {before} lived on"))
    })
}

/// Pauses node `id` for `ms`. Returns a description, and whether another node reported what `happened` checks.
async fn pause(site: &mut Site, id: u64, ms: u64, happened: impl Fn(&ClusterStatus) -> bool) -> Result<(String, bool)> {
    let process = site.cluster.process_id(id).with_context(|| format!("node {id} is down"))?;
    let admins = others(site, id);
    site.cluster.pause(id)?;
    wait::until("the process to stand still", LEADER_WITHIN, async || (proc::state(process) == Some('T')).then_some(())).await?;
    let until = Instant::now() + Duration::from_millis(ms);
    let seen = wait::until("it to happen", Duration::from_millis(ms), async || {
        find_status(&admins, |status| happened(&status).then_some(())).await
    });
    let seen = matches!(timeout_at(until, seen).await, Ok(Ok(())));
    sleep_until(until).await;
    site.cluster.resume(id)?;
    Ok((format!("node {id} stood still for {ms} ms"), seen))
}

/// Admin addresses of the other nodes.
fn others(site: &Site, id: u64) -> Vec<SocketAddr> {
    site.cluster.up().into_iter().filter(|other| *other != id).map(|other| site.cluster.admin(other)).collect()
}
