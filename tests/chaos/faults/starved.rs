//! F47: the leader dies while all other nodes are short of processor time.

use std::time::Duration;

use anyhow::{Result, ensure};
use tokio::time::{Instant, sleep};

use crate::chaos::fault::Made;
use crate::chaos::limits::{STARVED_BEFORE_KILL, STARVED_CYCLE, STARVED_RUNS_FOR, VOTES_ASKED_WITHIN};
use crate::cluster::Cluster;

/// What a node logs when it begins to ask for votes.
const ASKS: &str = "no leader answers: asking for votes";

/// Kills the leader, and leaves it stopped. Fails unless a starved node asks for votes in time.
pub async fn kill_leader(cluster: &mut Cluster) -> Result<Made> {
    let leader = cluster.leader().await?;
    let others: Vec<u64> = cluster.up().into_iter().filter(|id| *id != leader).collect();
    let waited = starve_and_kill(cluster, leader, &others).await;
    others.iter().try_for_each(|id| cluster.resume(*id))?;
    let waited = waited?;
    ensure!(waited <= VOTES_ASKED_WITHIN, "I41: no starved node asked for votes within {waited:.1?} of the leader's death");
    Ok(Made::fired("", format!("one of the starved nodes {others:?} asked for votes {waited:.1?} after the leader's death")))
}

async fn starve_and_kill(cluster: &mut Cluster, leader: u64, others: &[u64]) -> Result<Duration> {
    let requests = |cluster: &Cluster| -> usize {
        others.iter().map(|id| std::fs::read_to_string(cluster.log(*id)).unwrap_or_default().matches(ASKS).count()).sum()
    };
    let began = Instant::now();
    while began.elapsed() < STARVED_BEFORE_KILL {
        starve(cluster, others).await?;
    }
    cluster.kill(leader).await?;
    let (before, killed) = (requests(cluster), Instant::now());
    while requests(cluster) == before && killed.elapsed() <= VOTES_ASKED_WITHIN {
        starve(cluster, others).await?;
    }
    Ok(killed.elapsed())
}

/// Lets each node run once, one after the other, and pauses it again.
async fn starve(cluster: &mut Cluster, nodes: &[u64]) -> Result<()> {
    let pause = (STARVED_CYCLE / u32::try_from(nodes.len())?).saturating_sub(STARVED_RUNS_FOR);
    for id in nodes {
        sleep(pause).await;
        cluster.resume(*id)?;
        sleep(STARVED_RUNS_FOR).await;
        cluster.pause(*id)?;
    }
    Ok(())
}
