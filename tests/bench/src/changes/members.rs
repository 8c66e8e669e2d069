//! What operators want of the members, by the calls behind `holdfast member`.

use std::net::SocketAddr;

use anyhow::{Context, Result};
use holdfast_harness::cluster::Cluster;
use holdfast_harness::http::{Answer, Call, Connection};
use holdfast_harness::limits::POLL_EVERY;
use holdfast_harness::members::{self, Wanted};
use holdfast_harness::wait;
use serde_json::json;
use tokio::time::{Instant, sleep};

use super::limits::{ASKED_WITHIN, CHANGED_WITHIN};

/// Asks the node at `admin` for a change, until the cluster has accepted it. An error says what it answered at last.
pub(super) async fn ask(admin: SocketAddr, node: u64, wish: Wanted) -> Result<()> {
    let (call, until) = (wish.call(node).context("a node joins by itself")?, Instant::now() + ASKED_WITHIN);
    loop {
        let answer = Connection::to(admin).send(&call, ASKED_WITHIN).await;
        match answer {
            Ok(answer) if answer.status == 200 => return Ok(()),
            Ok(answer) if may_pass(&answer) && Instant::now() < until => {}
            Ok(answer) => drop(answer.expect(200)?),
            Err(error) => return Err(error),
        }
        sleep(POLL_EVERY).await;
    }
}

/// Another change of votes is in its way, a voter is just starting, or there is no leader.
fn may_pass(answer: &Answer) -> bool {
    answer.status == 503 || matches!(answer.problem().as_deref(), Some("votes-changing" | "quorum-at-risk"))
}

/// Waits until the change is complete.
pub(super) async fn done(cluster: &Cluster, node: u64, wish: Wanted) -> Result<()> {
    let what = format!("this to be true: node {node} {wish}");
    members::until(&cluster.nodes(), &what, CHANGED_WITHIN, |list| wish.is_complete(list, node)).await.map(drop)
}

/// Asks for a change at any running node and waits until it is complete.
pub(super) async fn change(cluster: &Cluster, node: u64, wish: Wanted) -> Result<()> {
    let by = cluster.up().into_iter().find(|id| *id != node).context("no other node runs")?;
    ask(cluster.admin(by), node, wish).await.with_context(|| format!("node {node}: {wish:?}"))?;
    done(cluster, node, wish).await
}

/// Hands the leadership to node `to`.
pub(super) async fn let_lead(cluster: &Cluster, to: u64) -> Result<()> {
    let call = Call::post("/v1/cluster/leader", &json!({ "to": to }));
    let (what, mut last) = (format!("node {to} to lead"), None);
    let leads = wait::until(&what, CHANGED_WITHIN, async || {
        let answer = Connection::to(cluster.admin(to)).send(&call, ASKED_WITHIN).await;
        let leads = answer.as_ref().is_ok_and(|answer| answer.status == 200);
        last = Some(answer);
        leads.then_some(())
    });
    leads.await.with_context(|| format!("{last:?}"))
}
