//! The SKUs of a round, and the operator who restocks some of them.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use holdfast_client::oracle::{Asked, Heard, Terms};
use serde_json::json;
use tokio::sync::watch;

use super::limits::{ASKED_WITHIN, BRIEF_HOLD_MS};
use super::recorder::{Attempted, Recorder};
use crate::cluster::Cluster;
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
    hold_ttl_ms: u64,
    /// Limit per buyer.
    limit: Option<u32>,
    /// Whether it is restocked when half is sold.
    pub is_kept: bool,
}

const fn ware(sku: &'static str, stock: u64, hold_ttl_ms: u64, is_kept: bool) -> Ware {
    Ware { sku, stock, hold_ttl_ms, limit: None, is_kept }
}

/// Confirmed at once, restocked.
pub const HOT: Ware = ware("hot", 20_000, 0, true);
/// Long holds, restocked.
pub const HELD: Ware = ware("held", 20_000, 600_000, true);
/// Short holds that can be confirmed late, restocked.
pub const BRIEF: Ware = ware("brief", 4_000, BRIEF_HOLD_MS, true);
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

/// All SKUs.
pub fn wares() -> Vec<Ware> {
    [HOT, HELD, BRIEF, LIMITED, SHUT, SMALL].into_iter().chain(TINY).collect()
}

/// SKUs whose last units are bought at the end.
pub fn small() -> Vec<Ware> {
    [SMALL].into_iter().chain(TINY).collect()
}

/// Creates all SKUs.
pub async fn open(cluster: &Cluster) -> Result<()> {
    for ware in wares() {
        let mut body = json!({ "sku": ware.sku, "stock": ware.stock, "hold_ttl_ms": ware.hold_ttl_ms });
        if let Some(limit) = ware.limit {
            body["per_buyer_limit"] = limit.into();
        }
        if ware.sku == BRIEF.sku {
            body["late_confirm"] = "reacquire".into();
        }
        operator::create_sku_with(cluster.admin(1), &body).await?;
    }
    Ok(())
}

/// The terms of all SKUs, for the oracle.
pub fn terms(recorder: &Recorder) -> Vec<Terms> {
    let terms = |ware: Ware| Terms {
        sku: recorder.name(ware.sku),
        stock: ware.stock,
        per_buyer_limit: ware.limit,
        hold_ttl_ms: ware.hold_ttl_ms,
        is_always_open: ware.sku != SHUT.sku,
    };
    wares().into_iter().map(terms).collect()
}

/// Restocks SKUs until `stop` is set.
pub async fn keep(recorder: Arc<Recorder>, nodes: Arc<Nodes>, mut stop: watch::Receiver<bool>) {
    let mut lines = Lines::default();
    for number in 0.. {
        if *stop.borrow() {
            return;
        }
        for ware in wares().into_iter().filter(|ware| ware.is_kept) {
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
