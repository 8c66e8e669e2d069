//! The SKUs of a round, and the operator who restocks some of them.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use holdfast_client::oracle::{Asked, Heard, Sales, Terms};
use serde_json::json;
use tokio::sync::watch;

use super::limits::{ASKED_WITHIN, BRIEF_HOLD_MS};
use super::recorder::{Attempted, Recorder};
use super::site::Site;
use super::tour;
use crate::http::{self, Call};
use crate::limits::ATTEMPT_WITHIN;
use crate::nodes::{Lines, Nodes};
use crate::operator;

/// A SKU of the round.
#[derive(Clone, Copy, Debug)]
pub struct Ware {
    /// Its name.
    pub sku: &'static str,
    /// Initial stock.
    pub stock: u64,
    /// Length of a hold; 0: orders are confirmed at once.
    pub hold_ttl_ms: u64,
    /// Limit per buyer.
    pub limit: Option<u32>,
    /// Whether an expired hold can be confirmed.
    pub confirms_late: bool,
    /// Whether other SKUs lie in it.
    pub is_sale: bool,
    /// The sale directly above it.
    pub sale: Option<&'static str>,
    /// Whether it is restocked when half is sold.
    pub is_kept: bool,
}

impl Ware {
    /// Its terms, for the oracle.
    pub fn terms(self, recorder: &Recorder) -> Terms {
        let Ware { sku, stock, hold_ttl_ms, limit, .. } = self;
        Terms { sku: recorder.name(sku), stock, per_buyer_limit: limit, hold_ttl_ms, is_always_open: sku != SHUT.sku }
    }
}

/// The stock of a SKU that is created without one: the default of `max_stock`.
pub const NO_LIMIT: u64 = 1_000_000_000_000;

/// Goods in no sale and without a limit.
pub const fn ware(sku: &'static str, stock: u64, hold_ttl_ms: u64, is_kept: bool) -> Ware {
    Ware { sku, stock, hold_ttl_ms, limit: None, confirms_late: false, is_sale: false, sale: None, is_kept }
}

/// Confirmed at once, restocked.
pub const HOT: Ware = ware("hot", 20_000, 0, true);
/// Long holds, restocked.
pub const HELD: Ware = ware("held", 20_000, 600_000, true);
/// Short holds that can be confirmed late, restocked.
pub const BRIEF: Ware = Ware { confirms_late: true, ..ware("brief", 4_000, BRIEF_HOLD_MS, true) };
/// Two units per buyer, restocked.
pub const LIMITED: Ware = Ware { limit: Some(2), ..ware("limited", 4_000, 0, true) };
/// Confirmed at once, restocked, and sometimes stopped.
pub const SHUT: Ware = ware("shut", 4_000, 0, true);
/// Very few units, which are sold out, returned and sold again.
pub const TINY: [Ware; 4] = [
    ware("tiny-0", 0, BRIEF_HOLD_MS, false),
    ware("tiny-1", 1, BRIEF_HOLD_MS, false),
    ware("tiny-2", 2, BRIEF_HOLD_MS, false),
    ware("tiny-3", 3, BRIEF_HOLD_MS, false),
];

/// A few units per node, in slices, all bought at the end.
pub const SMALL: Ware = ware("small", 150, BRIEF_HOLD_MS, false);

/// All SKUs of a round with the [`tour`], or without it.
pub fn wares(has_tour: bool) -> Vec<Ware> {
    [HOT, HELD, BRIEF, LIMITED, SHUT, SMALL].into_iter().chain(TINY).chain(tour::SKUS.into_iter().filter(|_| has_tour)).collect()
}

/// SKUs whose last units are bought at the end.
pub fn small(has_tour: bool) -> Vec<Ware> {
    [SMALL].into_iter().chain(TINY).chain(tour::GOODS.into_iter().filter(|_| has_tour)).collect()
}

/// Creates all SKUs.
pub async fn open(site: &Site) -> Result<()> {
    for ware in wares(site.has_tour) {
        let mut body = if ware.is_sale { json!({ "kind": "sale" }) } else { json!({ "hold_ttl_ms": ware.hold_ttl_ms }) };
        body["sku"] = ware.sku.into();
        if ware.stock != NO_LIMIT {
            body["stock"] = ware.stock.into();
        }
        if let Some(sale) = ware.sale {
            body["sale"] = sale.into();
        }
        if let Some(limit) = ware.limit {
            body["per_buyer_limit"] = limit.into();
        }
        if ware.confirms_late {
            body["late_confirm"] = "reacquire".into();
        }
        operator::create_sku_with(site.cluster.admin(1), &body).await?;
    }
    Ok(())
}

/// The terms of all SKUs and their sales, for the oracle.
pub fn terms(recorder: &Recorder, has_tour: bool) -> (Vec<Terms>, Sales) {
    let mut sales = Sales::default();
    for (sku, sale) in wares(has_tour).into_iter().filter_map(|ware| Some((ware.sku, ware.sale?))) {
        sales.put(recorder.name(sku), recorder.name(sale));
    }
    (wares(has_tour).into_iter().map(|ware| ware.terms(recorder)).collect(), sales)
}

/// Restocks SKUs until `stop` is set.
pub async fn keep(recorder: Arc<Recorder>, nodes: Arc<Nodes>, mut stop: watch::Receiver<bool>) {
    let mut lines = Lines::default();
    for number in 0.. {
        if *stop.borrow() {
            return;
        }
        for ware in wares(false).into_iter().filter(|ware| ware.is_kept) {
            if available(nodes.pick().admin, ware.sku).await.is_some_and(|available| available < ware.stock / 2) {
                let delta = i64::try_from(ware.stock).unwrap_or(i64::MAX);
                adjust(&recorder, (&nodes, &mut lines), ware.sku, delta, &format!("more-{}-{number}", ware.sku)).await;
            }
        }
        // Only a pace: the stock lasts longer than this.
        drop(tokio::time::timeout(Duration::from_millis(100), stop.wait_for(|stop| *stop)).await);
    }
}

async fn available(admin: SocketAddr, sku: &str) -> Option<u64> {
    let call = Call::get(format!("/v1/skus/{sku}"));
    let answer = tokio::time::timeout(ATTEMPT_WITHIN, http::call(admin, &call)).await.ok()?.ok()?;
    answer.expect(200).ok()?["available"].as_u64()
}

/// Adjusts the stock once, with the same key at one node after another. Returns whether it was acknowledged.
pub async fn adjust(recorder: &Recorder, (nodes, lines): (&Arc<Nodes>, &mut Lines), sku: &str, delta: i64, reference: &str) -> bool {
    let body = json!({ "delta": delta, "reason": "delivery", "reference": reference });
    let call = Call::post(format!("/v1/skus/{sku}/adjustments"), &body).header("idempotency-key", reference);
    let asked = Asked::Adjust { sku: recorder.name(sku), delta, reference: recorder.name(reference) };
    let mut attempts = nodes.attempts(ASKED_WITHIN);
    while let Some(node) = attempts.next().await {
        let attempt = recorder.attempt(lines.at(node.admin), node.id, asked, &call, ATTEMPT_WITHIN).await;
        if let Attempted::Heard(Heard::Adjusted { .. }, _) = attempt {
            return true;
        }
    }
    false
}
