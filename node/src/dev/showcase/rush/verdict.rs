//! Compares the buyers' receipts with the change feed of each node.
//!
//! The oracle of the tests also replays each feed, against the receipts and that node's seat map. A node that cannot be read is a finding,
//! so a good verdict always covers every node.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::error::Error;

use holdfast_client::api::{ChangeEvent, EventQuery, FeedChange, FeedEvent, MapQuery, OrderInfo, OrderStatus, SeatMap, SkuInfo};
use holdfast_client::oracle::SeatBook;
use serde::Serialize;
use tokio::task::{JoinSet, block_in_place};
use tokio::time::{Instant, sleep, timeout};

use super::Rush;
use super::nodes::Node;
use crate::limits::{DEMO_PATIENCE, DEMO_RETRY_PAUSE};

/// The response that a buyer got to a hold or a confirm.
pub(super) struct Receipt {
    /// The buyer who made the call, whatever the response says.
    pub(super) buyer: String,
    pub(super) order: OrderInfo,
}

#[derive(Default, Serialize)]
pub(super) struct Verdict {
    /// Seats on the receipts of confirmed orders.
    sold: usize,
    /// Seats that were sold to more than one buyer, by any receipt or node.
    twice: usize,
    /// Buyers with a receipt that some node lacks.
    lost: usize,
    /// The nodes that were read.
    checked: Vec<u64>,
    /// All else that is wrong, such as the oracle's objections and the nodes that could not be read.
    findings: Vec<String>,
    #[serde(skip)]
    pub(super) faulty_seats: BTreeSet<String>,
}

impl Verdict {
    fn expect_none(&mut self, what: &str, count: usize) {
        if count > 0 {
            self.findings.push(format!("{what}: {count}."));
        }
    }
}

type Reading = Result<(SeatMap, Vec<ChangeEvent>), Box<dyn Error + Send + Sync>>;

pub(super) fn seats_of(order: &OrderInfo) -> impl Iterator<Item = &String> {
    order.lines.iter().flat_map(|line| &line.seats)
}

/// Starts dead nodes again, because they must have the receipts too.
pub(super) async fn check(rush: &Rush, sku: &SkuInfo, receipts: Vec<Receipt>) -> Verdict {
    let mut readings = JoinSet::new();
    for node in rush.nodes.all.clone() {
        let sku = sku.clone();
        readings.spawn(async move { (node.member.id.0, read_patiently(&node, &sku).await) });
    }
    let mut readings = readings.join_all().await;
    readings.sort_by_key(|(node, _)| *node);
    let mut book = SeatBook::default();
    book.map(&sku.sku, &rush.hall.plan.rows, &[]);
    let mut verdict = block_in_place(|| judge(book, &receipts, readings));
    // A cluster that sells nothing loses nothing either. And a retry that has ordered twice leaves seats without a receipt.
    verdict.expect_none("Seats that no buyer has paid for", rush.hall.numbers.len().saturating_sub(verdict.sold));
    verdict.expect_none("Buyers who got no response, or could not confirm", rush.progress().failed);
    verdict
}

async fn read_patiently(node: &Node, sku: &SkuInfo) -> Reading {
    let began = Instant::now();
    loop {
        node.revive().await;
        let reading = timeout(DEMO_PATIENCE, read(node, sku)).await?;
        if reading.is_ok() || began.elapsed() >= DEMO_PATIENCE {
            return reading;
        }
        sleep(DEMO_RETRY_PAUSE).await;
    }
}

/// Reads the map first, so that the feed covers it. A feed that ends has all that any node has acknowledged.
async fn read(node: &Node, sku: &SkuInfo) -> Reading {
    let map = node.holdfast.skus().map(&sku.sku, &MapQuery::default()).await?;
    let (mut feed, mut events) = (node.holdfast.events(&EventQuery { from: Some(sku.index), buyer: None }).with_imported(), Vec::new());
    while let Some(event) = feed.next_until_caught_up().await? {
        let FeedEvent::Change(event) = event else { return Err("its history has a gap".into()) };
        events.push(event);
    }
    Ok((map, events))
}

fn judge(mut book: SeatBook, receipts: &[Receipt], readings: Vec<(u64, Reading)>) -> Verdict {
    for receipt in receipts {
        book.shown(receipt.order.clone());
    }
    let (mut checked, mut findings, mut feeds) = (Vec::new(), Vec::new(), Vec::new());
    for (node, reading) in readings {
        match reading {
            Ok((map, mut feed)) => {
                feed.retain(|event| book.concerns(event));
                let mut book = book.clone();
                book.looked(map);
                let violated = book.judge(&feed).violated;
                findings.extend(violated.iter().map(|(rule, count)| format!("Violations of invariant {rule:?} at node {node}: {count}.")));
                checked.push(node);
                feeds.push(feed);
            }
            Err(error) => findings.push(format!("Node {node} could not be checked: {error}")),
        }
    }
    Verdict { checked, findings, ..count(receipts, &feeds) }
}

fn count(receipts: &[Receipt], feeds: &[Vec<ChangeEvent>]) -> Verdict {
    let (mut lost, mut faulty_seats) = (HashSet::new(), BTreeSet::new());
    for feed in feeds {
        let mut versions: HashMap<&str, Vec<&OrderInfo>> = HashMap::new();
        for order in feed.iter().filter_map(|event| event.change.order()) {
            versions.entry(&order.id).or_default().push(order);
        }
        for Receipt { buyer, order } in receipts {
            let is_same =
                |kept: &&OrderInfo| (kept.erased || kept.buyer == *buyer) && kept.status == order.status && kept.lines == order.lines;
            let is_kept = |newest: &&OrderInfo| {
                order.status != OrderStatus::Confirmed || matches!(newest.status, OrderStatus::Confirmed | OrderStatus::Cancelled)
            };
            if !versions.get(&*order.id).is_some_and(|versions| versions.iter().any(is_same) && versions.last().is_some_and(is_kept)) {
                lost.insert(buyer);
                faulty_seats.extend(seats_of(order).cloned());
            }
        }
    }
    let paid = receipts.iter().filter(|receipt| receipt.order.status == OrderStatus::Confirmed);
    let sold: HashSet<_> = paid.flat_map(|receipt| seats_of(&receipt.order)).collect();
    let twice = sold_twice(receipts, feeds);
    faulty_seats.extend(twice.iter().copied().cloned());
    Verdict { sold: sold.len(), twice: twice.len(), lost: lost.len(), faulty_seats, ..Verdict::default() }
}

/// The visitor may cancel an order in the console, and its seats are then rightly sold again. Only the oracle judges such orders.
fn sold_twice<'a>(receipts: &'a [Receipt], feeds: &'a [Vec<ChangeEvent>]) -> HashSet<&'a String> {
    let changes = || feeds.iter().flatten().map(|event| &event.change);
    let returns = changes().filter(|change| matches!(change, FeedChange::OrderCancelled { .. } | FeedChange::OrderReduced { .. }));
    let returned: HashSet<_> = returns.filter_map(FeedChange::order).map(|order| &order.id).collect();
    let at_nodes = changes().filter_map(FeedChange::order).filter(|order| !order.erased).map(|order| (&order.buyer, order));
    let (mut owners, mut twice) = (HashMap::new(), HashSet::new());
    for (buyer, order) in receipts.iter().map(|receipt| (&receipt.buyer, &receipt.order)).chain(at_nodes) {
        if order.status == OrderStatus::Confirmed && !returned.contains(&order.id) {
            twice.extend(seats_of(order).filter(|seat| *owners.entry(*seat).or_insert(buyer) != buyer));
        }
    }
    twice
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, from_value, json};

    use super::*;

    const AT: &str = "2026-01-01T00:00:00.000Z";

    fn order(buyer: &str, seat: &str, status: &str) -> Value {
        let lines = json!([{ "sku": "hall", "quantity": 1, "seats": [seat] }]);
        json!({ "id": buyer, "status": status, "buyer": buyer, "lines": lines, "created_at": AT, "node": 1, "index": 1 })
    }

    fn receipt(buyer: &str, seat: &str) -> Receipt {
        Receipt { buyer: buyer.to_owned(), order: from_value(order(buyer, seat, "confirmed")).unwrap() }
    }

    fn event(buyer: &str, seat: &str, status: &str) -> ChangeEvent {
        let (kind, order) = (format!("order-{status}"), order(buyer, seat, status));
        from_value(json!({ "index": 1, "position": 0, "at": AT, "type": kind, "order": order })).unwrap()
    }

    fn counts(receipts: &[Receipt], feeds: &[Vec<ChangeEvent>]) -> [usize; 3] {
        let verdict = count(receipts, feeds);
        [verdict.sold, verdict.twice, verdict.lost]
    }

    #[test]
    fn one_node_that_differs_is_enough() {
        let beside = |other| counts(&[receipt("ann", "A-1")], &[vec![event("ann", "A-1", "confirmed")], other]);
        assert_eq!(beside(vec![event("ann", "A-1", "confirmed")]), [1, 0, 0]);
        assert_eq!(beside(vec![event("ann", "A-1", "confirmed"), event("ann", "A-1", "expired")]), [1, 0, 1]);
        assert_eq!(beside(vec![]), [1, 0, 1]);
        assert_eq!(beside(vec![event("ann", "A-1", "held")]), [1, 0, 1]);
        assert_eq!(beside(vec![event("ann", "A-2", "confirmed")]), [1, 0, 1]);
        assert_eq!(beside(vec![event("bob", "A-1", "confirmed")]), [1, 1, 1]);
    }

    #[test]
    fn a_seat_on_two_receipts_is_sold_twice_unless_one_was_cancelled() {
        let receipts = [receipt("ann", "A-1"), receipt("bob", "A-1")];
        let [ann, bob] = ["ann", "bob"].map(|buyer| event(buyer, "A-1", "confirmed"));
        assert_eq!(counts(&receipts, &[vec![ann.clone(), bob.clone()]]), [1, 1, 0]);
        assert_eq!(counts(&receipts, &[vec![ann, event("ann", "A-1", "cancelled"), bob]]), [1, 0, 0]);
    }

    #[test]
    fn a_node_that_cannot_be_read_is_a_finding() {
        let verdict = judge(SeatBook::default(), &[receipt("ann", "A-1")], vec![(2, Err("no response".into()))]);
        assert!(verdict.checked.is_empty());
        assert_eq!(verdict.findings, ["Node 2 could not be checked: no response"]);
    }
}
