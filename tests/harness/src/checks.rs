//! Checks a cluster after a sale: the oracle compares what the buyers were answered with the change feed, and all nodes must agree.

use std::collections::{BTreeMap, BTreeSet};
use std::iter::successors;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Instant;

use anyhow::{Context, Result, ensure};
use futures_util::future::try_join_all;
use holdfast_client::api::{ChangeEvent, FeedChange, SkuInfo, SkuKind, SkuPage, headers, limits};
use holdfast_client::oracle::{self, Asked, Heard, History, Ledger, LedgerOrder, Line, Names, Sales, Terms, judge_with_sales};
use serde_json::json;

use crate::cluster::Cluster;
use crate::feed;
use crate::http::{self, Call, Connection};
use crate::ledger::{self, Content, Entry};
use crate::limits::{AGREED_WITHIN, CALL_WITHIN, CHECKS_AT_ONCE};
use crate::operator::{self, Audit, digest};
use crate::options::Member;
use crate::report::{Attempt, SaleReport};
use crate::sale::Sale;
use crate::wait;

/// Checks all running nodes after sales of `sku`, and returns the audit that they agree on. `report` must have every order of this SKU.
/// If it is a sale or lies in one, all SKUs of its top sale are checked together, and `report` must have the orders of all of them.
pub async fn all(cluster: &Cluster, sku: &str, report: &SaleReport) -> Result<Audit> {
    let admins: Vec<SocketAddr> = cluster.up().iter().map(|&id| cluster.admin(id)).collect();
    replicas_agree(&admins).await?;
    let audit = one_audit(&admins, sku).await?;
    let skus = family(admins[0], sku).await?;
    let mut history = history(cluster.members(), report, &read_again(cluster, report).await?)?;

    let end = end_of_feed(admins[0]).await?;
    let mut first: Option<Ledger> = None;
    for &admin in &admins {
        let listed = listed_of(admin, &skus).await?;
        let events = events(admin, &end, &skus).await.with_context(|| format!("change feed of {admin}"))?;
        let mut ledger = Ledger::default();
        for event in &events {
            ledger.push(event, &mut history.names);
        }
        let known: BTreeSet<Content<'_>> = ledger.orders().iter().map(|order| content_of(order, &ledger, &history.names)).collect();
        ensure!(listed.values().map(Entry::content).eq(known), "{admin} lists other orders than its change feed has");
        if let Some(first) = &first {
            ensure!(first.difference(&ledger).is_none(), "change feeds differ: {:?}", first.difference(&ledger));
        } else {
            let terms = skus.iter().map(|sku| terms(sku, &events, &mut history)).collect::<Result<Vec<_>>>()?;
            let sales = sales(&skus, &mut history.names);
            let judgement = judge_with_sales(&history, &ledger, &terms, &sales, None);
            ensure!(judgement.holds(), "{judgement}");
            first = Some(ledger);
        }
    }
    Ok(audit)
}

/// Waits for the end of a sale that must sell exactly `stock` units and refuse the other orders as sold out. Then checks [`all`].
pub async fn sells_out(cluster: &Cluster, sku: &str, stock: usize, sale: Sale) -> Result<Audit> {
    let report = sale.finish().await?;
    println!("{report}");
    report.ensure_exactly(stock, "sold-out")?;
    all(cluster, sku, &report).await
}

/// The order's content as a list tells it.
fn content_of<'a>(order: &LedgerOrder, ledger: &Ledger, names: &'a Names) -> Content<'a> {
    let lines = ledger.left(order).iter().map(|line| (names.text(line.sku), u64::from(line.units)));
    (names.text(order.id), names.text(order.buyer), lines.collect())
}

/// Waits until all nodes have reported a digest for the same log index. Fails if two digests of an index differ.
pub async fn replicas_agree(admins: &[SocketAddr]) -> Result<()> {
    // Earlier digests are kept, because nodes reach an index at different times.
    let mut seen = Seen::new();
    wait::until("digests of all nodes at one log index", AGREED_WITHIN, async || {
        for &admin in admins {
            if let Ok((index, digest)) = digest(admin).await {
                seen.entry(index).or_default().insert(admin, digest);
            }
        }
        verdict(&seen, admins.len())
    })
    .await?
}

/// The digests by log index and node.
type Seen = BTreeMap<u64, BTreeMap<SocketAddr, String>>;

/// `None`: no index has the digests of all nodes yet.
fn verdict(seen: &Seen, nodes: usize) -> Option<Result<()>> {
    for (index, digests) in seen {
        let different: BTreeSet<&String> = digests.values().collect();
        if different.len() > 1 {
            return Some(Err(anyhow::anyhow!("digests differ at index {index}: {digests:?}")));
        }
    }
    seen.values().any(|digests| digests.len() == nodes).then_some(Ok(()))
}

async fn one_audit(admins: &[SocketAddr], sku: &str) -> Result<Audit> {
    let mut agreed: Option<Audit> = None;
    for &admin in admins {
        let audit = Audit::of(admin, sku).await?;
        audit.ensure_conserved()?;
        if let Some(other) = &agreed {
            ensure!((audit.stock, audit.sold()) == (other.stock, other.sold()), "nodes differ: {other:?} and {audit:?}");
        }
        agreed = Some(audit);
    }
    agreed.context("no node runs")
}

/// The top of the path of `sku`, and all SKUs under it.
async fn family(admin: SocketAddr, sku: &str) -> Result<Vec<SkuInfo>> {
    let mut connection = Connection::to(admin);
    let mut top: SkuInfo = serde_json::from_value(http::read(&mut connection, &format!("/v1/skus/{sku}")).await?)?;
    while let Some(sale) = &top.sale {
        top = serde_json::from_value(http::read(&mut connection, &format!("/v1/skus/{sale}")).await?)?;
    }
    if top.kind == SkuKind::Goods {
        return Ok(vec![top]);
    }
    let path = format!("/v1/skus?sale={}&limit={}", top.sku, limits::MAX_SALE_SKUS);
    let under: SkuPage = serde_json::from_value(http::read(&mut connection, &path).await?)?;
    Ok([top].into_iter().chain(under.skus).collect())
}

fn sales(skus: &[SkuInfo], names: &mut Names) -> Sales {
    let mut sales = Sales::default();
    for (sku, sale) in skus.iter().filter_map(|sku| Some((&sku.sku, sku.sale.as_ref()?))) {
        sales.put(names.number(sku), names.number(sale));
    }
    sales
}

/// The orders of all these SKUs by id. A sale is listed too, so its audit must have the units of the goods under it.
async fn listed_of(admin: SocketAddr, skus: &[SkuInfo]) -> Result<BTreeMap<String, Entry>> {
    let mut all = BTreeMap::new();
    let sale_of = |sku: &&str| skus.iter().find(|known| known.sku == *sku)?.sale.as_deref();
    for SkuInfo { sku, .. } in skus {
        let under = skus.iter().map(|goods| &*goods.sku).filter(|goods| successors(Some(*goods), sale_of).any(|on| on == sku));
        all.extend(listed(admin, sku, &under.collect::<Vec<_>>()).await?.into_iter().map(|entry| (entry.id.clone(), entry)));
    }
    Ok(all)
}

/// All orders of `sku`, whose units of `goods` must be those of the node's audit. If an entry was applied between the two calls, both are repeated.
async fn listed(admin: SocketAddr, sku: &str, goods: &[&str]) -> Result<Vec<Entry>> {
    wait::until(&format!("a list of orders at {admin} that matches its audit"), AGREED_WITHIN, async || {
        let read = async { anyhow::Ok((Audit::of(admin, sku).await?, ledger::read(admin, sku).await?, Audit::of(admin, sku).await?)) };
        match read.await {
            Ok((before, listed, after)) if before.sold() == after.sold() => {
                let live: u64 =
                    listed.iter().filter(|entry| entry.is_live()).flat_map(|entry| goods.iter().map(|goods| entry.units(goods))).sum();
                if live == after.sold() {
                    return Some(Ok(listed));
                }
                // A hold is listed as expired at once, and its units are counted as held until the next sweep.
                let may_be_swept = live < after.sold() && after.sold() - live <= after.held;
                let differs = || Err(anyhow::anyhow!("{admin} lists {live} units of {sku}, and its audit says {after:?}"));
                (!may_be_swept).then(differs)
            }
            Ok(_) => None,
            Err(error) => Some(Err(error)),
        }
    })
    .await?
}

/// Every call of the buyers, and the reads after the sale.
fn history(members: &[Member], report: &SaleReport, reads: &[(String, Attempt)]) -> Result<History> {
    let mut history = History::default();
    let Some(began) = report.orders.iter().flat_map(|order| &order.attempts).map(|attempt| attempt.began).min() else { return Ok(history) };
    for order in &report.orders {
        let [key, buyer, sku] = [&order.wanted.key, &order.wanted.buyer, &order.wanted.sku].map(|name| history.names.number(name));
        let body = history.body(buyer, &[Line { sku, units: order.wanted.quantity.try_into()? }], false);
        for attempt in &order.attempts {
            record(&mut history, members, began, Asked::Order { key, body, apply_before: None }, attempt)?;
        }
    }
    for (id, attempt) in reads {
        let order = history.names.number(id);
        record(&mut history, members, began, Asked::Read { order }, attempt)?;
    }
    Ok(history)
}

fn record(history: &mut History, members: &[Member], since: Instant, asked: Asked, attempt: &Attempt) -> Result<()> {
    let heard = match &attempt.answer {
        None => Heard::Nothing,
        Some(answer) => {
            let replayed = answer.header(headers::IDEMPOTENCY_REPLAYED) == Some("true");
            let read = oracle::Answer { status: answer.status, replayed, body: &answer.body }.read(asked, &mut history.names);
            ensure!(read.oddity.is_none(), "an answer against the contract: {:?}", read.oddity);
            read.heard
        }
    };
    let us = |at: Instant| u64::try_from(at.duration_since(since).as_micros());
    let node = members.iter().find(|member| member.api == attempt.node).map_or(0, |member| member.id);
    history.record(oracle::Call { began_us: us(attempt.began)?, ended_us: us(attempt.ended)?, node, asked, heard });
    Ok(())
}

/// Reads every acknowledged order at every running node.
async fn read_again(cluster: &Cluster, report: &SaleReport) -> Result<Vec<(String, Attempt)>> {
    let ids = report.ids();
    let share = ids.len().div_ceil(CHECKS_AT_ONCE).max(1);
    let shares = cluster.up().into_iter().flat_map(|id| ids.chunks(share).map(move |ids| read_orders(cluster.api(id), ids)));
    Ok(try_join_all(shares).await?.into_iter().flatten().collect())
}

async fn read_orders(node: SocketAddr, ids: &[String]) -> Result<Vec<(String, Attempt)>> {
    let (mut connection, mut reads) = (Connection::to(node), Vec::with_capacity(ids.len()));
    for id in ids {
        let call = Call::get(format!("/v1/orders/{id}"));
        let read = wait::until(&format!("order {id} at {node}"), AGREED_WITHIN, async || {
            let began = Instant::now();
            let answer = connection.send(&call, CALL_WITHIN).await.ok().filter(|answer| answer.status != 503)?;
            Some(Attempt { began, ended: Instant::now(), node, answer: Some(answer) })
        })
        .await?;
        reads.push((id.clone(), read));
    }
    Ok(reads)
}

/// Adjusts the stock of a new SKU. Returns the reference of this last event.
pub async fn end_of_feed(admin: SocketAddr) -> Result<String> {
    let end = format!("end-{:08x}", rand::random::<u32>());
    operator::create_sku(admin, &end, 1).await?;
    let body = json!({ "delta": 1, "reason": "end of the feed", "reference": end });
    let call = Call::post(format!("/v1/skus/{end}/adjustments"), &body).header("idempotency-key", &end);
    http::call(admin, &call).await?.expect(200)?;
    Ok(end)
}

/// The events of a node that are about these SKUs.
async fn events(admin: SocketAddr, end: &str, skus: &[SkuInfo]) -> Result<Vec<ChangeEvent>> {
    let (mut events, is_wanted) = (Vec::new(), |event: &ChangeEvent| skus.iter().any(|sku| is_about(&event.change, &sku.sku)));
    let read = AtomicUsize::new(0);
    let reading = feed::read_until(admin, end, |event| {
        read.fetch_add(1, Ordering::Relaxed);
        events.extend(is_wanted(event).then(|| event.clone()));
    });
    wait::while_it_advances(AGREED_WITHIN, &read, reading).await??;
    Ok(events)
}

fn is_about(change: &FeedChange, of: &str) -> bool {
    use FeedChange::{BackInStock, LineDrawn, OrderReduced, PlaceServed, SoldOut, StockAdjusted};
    match change {
        OrderReduced { order, returned, .. } => order.lines.iter().chain(returned).any(|line| line.sku == of),
        StockAdjusted { sku, .. } | SoldOut { sku, .. } | BackInStock { sku, .. } | PlaceServed { sku, .. } | LineDrawn { sku, .. } => {
            sku == of
        }
        other => other.order().is_none_or(|order| order.lines.iter().any(|line| line.sku == of)),
    }
}

/// The terms of a SKU. Adds its adjustments to the history: tests make them without a record, and with a reference.
fn terms(told: &SkuInfo, events: &[ChangeEvent], history: &mut History) -> Result<Terms> {
    let (name, mut adjusted) = (history.names.number(&told.sku), 0_i64);
    for event in events {
        if let FeedChange::StockAdjusted { sku, delta, reference, .. } = &event.change
            && *sku == told.sku
        {
            adjusted += *delta;
            let reference = history.names.number(reference.as_deref().unwrap_or_default());
            let asked = Asked::Adjust { sku: name, delta: *delta, reference };
            history.record(oracle::Call { began_us: 0, ended_us: 0, node: 0, asked, heard: Heard::Nothing });
        }
    }
    let stock = told.stock.checked_add_signed(-adjusted).context("more was added than there is")?;
    Ok(Terms { sku: name, stock, per_buyer_limit: told.per_buyer_limit, hold_ttl_ms: told.hold_ttl_ms, is_always_open: true })
}

#[cfg(test)]
mod tests {
    use holdfast_client::oracle::{Invariant, Judgement, judge};
    use hyper::HeaderMap;

    use super::*;
    use crate::buyer::Wanted;
    use crate::http::Answer;
    use crate::report::Bought;

    const ORDER: &str = r#"{"id":"o-1","status":"confirmed","buyer":"ann","lines":[{"sku":"tee","quantity":1}],
        "created_at":"2026-01-01T00:00:00.000Z","node":1,"index":7}"#;

    /// What the oracle says of one order that ended with `answer`, when the feed has these events.
    fn judged(answer: Option<&str>, events: &[ChangeEvent]) -> Judgement {
        let node = SocketAddr::from(([127, 0, 0, 1], 1));
        let answer = answer.map(|body| Answer { status: 201, headers: HeaderMap::new(), body: body.to_owned().into() });
        let attempt = Attempt { began: Instant::now(), ended: Instant::now(), node, answer };
        let bought = Bought { attempts: vec![attempt], ..Bought::new(Wanted::one("ann", "k", "tee")) };
        let mut history = history(&[], &SaleReport { orders: vec![bought] }, &[]).unwrap();
        let mut ledger = Ledger::default();
        for event in events {
            ledger.push(event, &mut history.names);
        }
        let sku = history.names.number("tee");
        judge(&history, &ledger, &[Terms { sku, stock: 9, per_buyer_limit: None, hold_ttl_ms: 0, is_always_open: true }], None)
    }

    #[test]
    fn a_lost_and_an_invented_order_are_found() {
        let sold = |order: &str| -> ChangeEvent {
            let event = format!(r#"{{"index":7,"position":0,"at":"2026-01-01T00:00:00.000Z","type":"order-confirmed","order":{order}}}"#);
            serde_json::from_str(&event).unwrap()
        };
        let of_nobody = ORDER.replace("ann", "eve");
        assert!(judged(Some(ORDER), &[sold(ORDER)]).holds());
        assert!(judged(None, &[sold(ORDER)]).holds(), "the answer was lost");
        assert_eq!(judged(Some(ORDER), &[]).violations[0].invariant, Invariant::I5);
        assert_eq!(judged(None, &[sold(&of_nobody)]).violations[0].invariant, Invariant::I7);
    }

    #[test]
    fn digests_are_compared_at_equal_indices_only() {
        let at = |port| SocketAddr::from(([127, 0, 0, 1], port));
        let mut seen = BTreeMap::from([(4, BTreeMap::from([(at(1), "a".to_owned())])), (5, BTreeMap::from([(at(2), "b".to_owned())]))]);
        assert!(verdict(&seen, 2).is_none());
        seen.entry(5).or_default().insert(at(1), "b".into());
        assert!(verdict(&seen, 2).unwrap().is_ok());
        seen.entry(4).or_default().insert(at(2), "other".into());
        assert!(verdict(&seen, 2).unwrap().is_err());
    }
}
