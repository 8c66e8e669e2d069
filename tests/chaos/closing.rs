//! The end of a round: collects the reports of all nodes for the oracle.

use std::collections::BTreeSet;
use std::net::SocketAddr;

use anyhow::{Context, Result};
use holdfast_client::api::FeedChange;
use holdfast_client::oracle::{Closing, Counters, SkuCounters};
use holdfast_workload::closing::{self, Feed, THE_END};
use holdfast_workload::{NO_LIMIT, Recorder, Ware};

use super::crowd::Crowd;
use super::limits::LEDGER_WITHIN;
use super::shop;
use crate::http::{self, Call};
use crate::nodes::Node;
use crate::{checks, feed};

/// Most SKUs that have series in the metrics, as docs/reference/metrics.md says.
const SKUS_WITH_SERIES: usize = 200;

/// The change feeds and reports of all members, by id. `whole` has the nodes that were not restarted in this round.
pub(super) async fn close(crowd: &Crowd, whole: &BTreeSet<u64>) -> Result<(Vec<(u64, Feed)>, Closing)> {
    let (recorder, ids, mut feeds) = (&crowd.recorder, crowd.nodes.ids(), Vec::new());
    let mut closing = closing::close(crowd, &ids, &ids).await?;
    checks::replicas_agree(&crowd.nodes.admins()).await?;
    for Node { id, admin, .. } in crowd.nodes.all() {
        let feed = read_feed(admin, recorder, &crowd.recorder.erased()).await?;
        let mut counters = counters(id, admin, recorder, &shop::wares(crowd), whole.contains(&id)).await?;
        counters.accepted += recorder.accepted_before_skip(id);
        // The node may also have counted orders that the oracle does not know. Offers name no node, but a node counts a changed one.
        let known = feed.ledger.orders().iter().filter(|order| order.node == id).count() as u64;
        let aside = feed.aside.iter().filter_map(|event| match &event.change {
            FeedChange::OrderHeld { order, .. } | FeedChange::OrderConfirmed { order, .. } if order.node == id => Some(&order.id),
            _ => None,
        });
        let changed_offers = feed.aside.windows(2).filter(|pair| match (&pair[0].change, &pair[1].change) {
            (FeedChange::OrderReleased { order: old, .. }, FeedChange::OrderHeld { order: new, .. }) => {
                new.node == 0 && old.buyer == new.buyer
            }
            _ => false,
        });
        counters.accepted -=
            ((aside.collect::<BTreeSet<_>>().len() + changed_offers.count()) as u64).min(counters.accepted.saturating_sub(known));
        closing.counters.push(counters);
        feeds.push((id, feed));
    }
    Ok((feeds, closing))
}

/// The change feed of a node. It must not name one of the `erased` buyers.
pub(super) async fn read_feed(admin: SocketAddr, recorder: &Recorder, erased: &[String]) -> Result<Feed> {
    let (mut read, mut wrong) = (Feed::default(), None);
    let reading =
        feed::read_with_text(admin, THE_END, |event, text| wrong = wrong.take().or(read.push(event, text, recorder, erased).err()));
    tokio::time::timeout(LEDGER_WITHIN, reading).await.with_context(|| format!("the change feed of {admin} does not end"))??;
    wrong.map_or(Ok(read), Err)
}

/// The metrics of a node.
async fn counters(node: u64, admin: SocketAddr, recorder: &Recorder, wares: &[Ware], is_whole: bool) -> Result<Counters> {
    let answer = http::call(admin, &Call::get("/metrics")).await?;
    let accepted = answer.sample("holdfast_orders_total{outcome=\"accepted\"}").unwrap_or(0);
    let mut skus = Vec::new();
    // The shop's SKUs are the oldest, so they lose their series if the routines of a round have created that many.
    let page = String::from_utf8_lossy(&answer.body);
    let series = page.lines().filter(|line| line.starts_with("holdfast_held_units{") || line.starts_with("holdfast_sale_held_units{"));
    let is_full = series.count() >= SKUS_WITH_SERIES;
    for ware in wares.iter().filter(|_| !is_full) {
        let units = |name: &str| {
            let (prefix, label) = if ware.is_sale() { ("sale_", "sale") } else { ("", "sku") };
            let series = format!("holdfast_{prefix}{name}_units{{{label}=\"{}\"}}", ware.sku);
            answer.sample(&series).with_context(|| format!("node {node} has no metric {series}"))
        };
        let (held, confirmed) = (units("held")?, units("confirmed")?);
        let (stock, available) = match ware {
            Ware { stock: NO_LIMIT, .. } => (NO_LIMIT, NO_LIMIT - held - confirmed),
            _ if ware.is_sale() => (units("stock")?, units("available")?),
            _ => (units("stock")?, units("pool")? + units("slice")?),
        };
        skus.push(SkuCounters { sku: recorder.name(&ware.sku), stock, available, held, confirmed });
    }
    Ok(Counters { node, accepted, is_whole, skus })
}
