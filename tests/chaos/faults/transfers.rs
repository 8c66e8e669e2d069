//! F22: a storm of leadership transfers.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use holdfast_client::api::{ClusterStatus, ProblemType};
use rand::RngExt;
use rand::rngs::StdRng;
use serde_json::json;
use tokio::task::JoinSet;
use tokio::time::sleep;

use crate::chaos::fault::Made;
use crate::chaos::limits::{BETWEEN_TRANSFERS_MS, KILLED_IN_CHANGE_FOR_MS, LEADERS_CHANGED, TRANSFERS};
use crate::chaos::site::Site;
use crate::http::{Call, Connection};
use crate::limits::{ATTEMPT_WITHIN, CALL_WITHIN, LEADER_WITHIN, POLL_EVERY};
use crate::members;
use crate::nodes::{Lines, Nodes};
use crate::wait;

/// Why a transfer may fail while another is under way, or a node is down, starting or behind.
const MAY_FAIL: [ProblemType; 5] =
    [ProblemType::NoNextLeader, ProblemType::NoLeader, ProblemType::OutcomeUnknown, ProblemType::Overloaded, ProblemType::Stale];

const IN_TURN: &str = "one after another";
const AT_ONCE: &str = "some at once";
const WITH_A_KILL: &str = "with a kill";

/// Hands the leadership to random voters. Fired if so many leaders followed one another.
pub(super) async fn storm(site: &mut Site, random: &mut StdRng) -> Result<Made> {
    let variant = [IN_TURN, AT_ONCE, WITH_A_KILL][random.random_range(0..3)];
    let (nodes, mut leaders) = (Arc::clone(&site.nodes), BTreeMap::new());
    let told = tokio::select! {
        told = transfers(site, variant, random) => told?,
        never = watch(&nodes, &mut leaders) => match never {},
    };
    let changed = changes(&leaders);
    let told = format!("{told}; {changed} changes of the leader in {} terms", leaders.len());
    Ok(if changed >= LEADERS_CHANGED { Made::fired(variant, told) } else { Made::not_run(format!("{variant}: {told}")) })
}

/// Asks for the transfers, and waits until a node leads afterwards.
async fn transfers(site: &mut Site, variant: &str, random: &mut StdRng) -> Result<String> {
    let (nodes, count) = (Arc::clone(&site.nodes), random.random_range(TRANSFERS));
    let kill_at = (variant == WITH_A_KILL).then(|| random.random_range(0..count));
    let (mut under_way, mut done, mut killed) = (JoinSet::new(), 0, String::new());
    for number in 0..count {
        let leader = members::leader(&nodes).await;
        let others: Vec<u64> = site.ids().into_iter().filter(|id| Some(*id) != leader).collect();
        under_way.spawn(transfer(Arc::clone(&nodes), others[random.random_range(0..others.len())]));
        if kill_at == Some(number) {
            let (id, away) = (site.any(random), Duration::from_millis(random.random_range(KILLED_IN_CHANGE_FOR_MS)));
            site.kill(id).await?;
            sleep(away).await;
            site.cluster.spawn(id)?;
            killed = format!(", node {id} killed for {away:.1?}");
        }
        // Otherwise the next one begins while this one is under way.
        if variant != AT_ONCE || random.random_range(0..3) == 0 {
            done += all(&mut under_way).await?;
        }
        sleep(Duration::from_millis(random.random_range(BETWEEN_TRANSFERS_MS))).await;
    }
    done += all(&mut under_way).await?;
    wait::until("a leader after the storm", LEADER_WITHIN, async || members::leader(&nodes).await).await?;
    Ok(format!("{done} of {count} transfers done{killed}"))
}

/// Waits for all transfers under way. Returns how many were done.
async fn all(under_way: &mut JoinSet<Result<bool>>) -> Result<usize> {
    let mut done = 0;
    while let Some(transferred) = under_way.join_next().await {
        done += usize::from(transferred.context("a transfer panicked")??);
    }
    Ok(done)
}

/// Asks a random node to hand the leadership to node `to`. Returns whether it says that this was done.
async fn transfer(nodes: Arc<Nodes>, to: u64) -> Result<bool> {
    let call = Call::post("/v1/cluster/leader", &json!({ "to": to }));
    // A killed node does not answer.
    let Ok(answer) = Connection::to(nodes.pick().admin).send(&call, CALL_WITHIN).await else { return Ok(false) };
    let may_fail = answer.problem().is_some_and(|problem| MAY_FAIL.iter().any(|kind| kind.name() == problem));
    ensure!(answer.status == 200 || may_fail, "a transfer to node {to} is answered {answer:?}");
    Ok(answer.status == 200)
}

/// Notes the leader of each term.
async fn watch(nodes: &Nodes, leaders: &mut BTreeMap<u64, u64>) -> Infallible {
    let mut lines = Lines::default();
    loop {
        let answer = lines.at(nodes.pick().admin).send(&Call::get("/v1/cluster"), ATTEMPT_WITHIN).await;
        let status = answer.ok().and_then(|answer| serde_json::from_slice::<ClusterStatus>(&answer.body).ok());
        if let Some(ClusterStatus { term, leader: Some(leader), .. }) = status {
            leaders.insert(term, leader);
        }
        sleep(POLL_EVERY).await;
    }
}

/// How often another node led than in the term before.
fn changes(leaders: &BTreeMap<u64, u64>) -> usize {
    leaders.values().zip(leaders.values().skip(1)).filter(|(before, after)| before != after).count()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_another_leader_is_a_change() {
        assert_eq!(changes(&BTreeMap::from([(3, 1), (4, 2), (7, 2), (8, 1)])), 2);
        assert_eq!(changes(&BTreeMap::from([(3, 1)])), 0);
    }
}
