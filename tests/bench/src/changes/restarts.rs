//! Rolling restarts of the whole cluster under load: each node gets SIGTERM, and the leader hands over.

use std::time::Duration;

use anyhow::{Result, ensure};
use holdfast_client::api::MemberSeat;
use holdfast_harness::cluster::Cluster;
use holdfast_harness::members;
use holdfast_harness::options::ClusterOptions;
use holdfast_harness::turn::Turn;

use super::book::Span;
use super::limits::{CHANGED_WITHIN, GAP, NEAR_ENTRIES, ORDERS_FOR_A_RETRY};
use super::row::{Row, Table, tell};
use super::site::Site;
use super::{ChangesPlan, closing};

/// What a node has by default to finish its orders.
const DRAIN_MS: i64 = 10_000;

/// Restarts every node so many times, the leader last.
pub(super) async fn run(turn: &Turn, plan: &ChangesPlan) -> Result<Table> {
    let options = ClusterOptions::new(&plan.program).set("http", "drain_timeout_ms", DRAIN_MS);
    let mut site = Site::open(turn, options, plan.during_restarts).await?;
    let (from, mut slowest) = (site.load.now(), Duration::ZERO);
    for _ in 0..plan.restarts {
        let leader = site.cluster.leader().await?;
        for id in site.cluster.ids().into_iter().filter(|id| *id != leader).chain([leader]) {
            let began = site.load.now();
            restart(&mut site.cluster, id).await?;
            slowest = slowest.max(site.load.now().saturating_sub(began));
        }
    }
    let span = Span { from, to: site.load.now() };
    let title = format!("{} rolling restarts at {:.0} orders/s", plan.restarts, plan.during_restarts);
    let mut table = Table { title, ..Table::default() };
    let (cluster, book) = closing::close(site, &mut table).await?;
    table.notes.push(format!("p99 {}, slowest restart {}", tell(book.p99(span)), tell(slowest)));
    table.rows.extend([
        Row::count("orders sent again", book.sent_again(), book.placed.len() / ORDERS_FOR_A_RETRY),
        Row::time("longest gap between accepted orders", book.longest_gap(span), GAP),
    ]);
    closing::end(cluster, table).await
}

/// As an upgrade does it: the next node stops only when this one serves and has the log.
async fn restart(cluster: &mut Cluster, id: u64) -> Result<()> {
    let status = cluster.stop(id).await?;
    ensure!(status.success(), "node {id} exited with {status} after SIGTERM");
    cluster.spawn(id)?;
    cluster.ready(id).await?;
    let is_near = |record: &MemberSeat| record.id == id && record.behind.is_some_and(|behind| behind <= NEAR_ENTRIES);
    members::until(&cluster.nodes(), &format!("node {id} to have the log"), CHANGED_WITHIN, |list| list.members.iter().any(is_near))
        .await?;
    Ok(())
}
