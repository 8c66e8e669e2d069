//! Checks what the nodes report when the run is over: audits match the ledger (I6), no units are stranded (I18), metrics are correct (I24).

use std::collections::BTreeMap;

use holdfast_api::AuditInfo;

use super::call::{Asked, Heard};
use super::case::Case;
use super::judgement::{Invariant, Judgement};
use super::names::Name;
use super::offers;
use super::replay::Moment;

/// Reports of the nodes, taken after the last call ended, all faults were healed and the reclaim time had passed.
#[derive(Clone, Debug, Default)]
pub struct Closing {
    /// The audits of every SKU by each node, with the SKU's name.
    pub audits: Vec<(Name, AuditInfo)>,
    /// The session of each serving node.
    pub sessions: BTreeMap<u64, u64>,
    /// The metrics of each node.
    pub counters: Vec<Counters>,
}

/// Metrics of one node.
#[derive(Clone, Debug, Default)]
pub struct Counters {
    /// The node.
    pub node: u64,
    /// `holdfast_orders_total{outcome="accepted"}`.
    pub accepted: u64,
    /// Whether the node's process has run since before the first recorded call, so that `accepted` covers the whole run.
    pub is_whole: bool,
    /// Gauges of every SKU.
    pub skus: Vec<SkuCounters>,
}

/// Gauges of one SKU.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SkuCounters {
    /// The SKU.
    pub sku: Name,
    /// `holdfast_stock_units`.
    pub stock: u64,
    /// `holdfast_pool_units` plus `holdfast_slice_units`; of a sale, `holdfast_sale_available_units`.
    pub available: u64,
    /// `holdfast_held_units`.
    pub held: u64,
    /// `holdfast_confirmed_units`.
    pub confirmed: u64,
}

/// Checks the nodes' final audits and metrics against the ledger.
pub(super) fn check(case: &Case<'_>, closing: &Closing, judgement: &mut Judgement) {
    for (sku, audit) in &closing.audits {
        check_audit(case, *sku, audit, closing, judgement);
    }
    for counters in &closing.counters {
        check_counters(case, counters, judgement);
    }
}

/// The SKU's numbers at the end of the ledger.
fn at_end(case: &Case<'_>, sku: Name) -> Option<Moment> {
    case.replay.moments.get(&sku)?.last().copied()
}

fn check_audit(case: &Case<'_>, sku: Name, audit: &AuditInfo, closing: &Closing, judgement: &mut Judgement) {
    let stranded = audit.slices.iter().find(|slice| slice.units > 0 && closing.sessions.get(&slice.node) != Some(&slice.session));
    if let Some(slice) = stranded {
        judgement
            .violation(Invariant::I18, || format!("{slice:?} of {} belongs to none of the sessions {:?}", audit.sku, closing.sessions));
    }
    if case.sales.has(sku) && audit.slices.iter().any(|slice| slice.units > 0) {
        judgement.violation(Invariant::I18, || format!("a sale and its SKUs stay pooled: {audit:?}"));
    }
    if !audit.adds_up() {
        judgement.violation(Invariant::I2, || format!("the audit does not add up: {audit:?}"));
    }
    let Some(end) = at_end(case, sku) else { return };
    if (audit.stock, audit.held, audit.confirmed) != (end.stock, end.held, end.confirmed) {
        judgement.violation(Invariant::I6, || format!("the audit differs from the ledger, {end:?}: {audit:?}"));
    }
}

fn check_counters(case: &Case<'_>, counters: &Counters, judgement: &mut Judgement) {
    let node = counters.node;
    let in_ledger = case.ledger.orders().iter().filter(|order| order.node == node).count() as u64;
    let orders = case.history.calls().iter().filter(|call| call.node == node && matches!(call.asked, Asked::Order { .. }));
    let fresh = orders.filter(|call| matches!(call.heard, Heard::Order { replayed: false, .. })).count() as u64;
    let least = if counters.is_whole { fresh } else { 0 };
    if !(least..=in_ledger).contains(&counters.accepted) {
        let accepted = counters.accepted;
        judgement.violation(Invariant::I24, || {
            format!("node {node} counts {accepted} accepted orders; clients got {fresh} from it, the ledger has {in_ledger}")
        });
    }
    for reported in &counters.skus {
        let Some(end) = at_end(case, reported.sku) else { continue };
        let is_sale = !case.sales.under(reported.sku).is_empty();
        let available = if is_sale { offers::room(case, reported.sku, u64::MAX, Moment::available) } else { end.available() };
        let expected = SkuCounters { sku: reported.sku, stock: end.stock, available, held: end.held, confirmed: end.confirmed };
        if *reported != expected {
            judgement.violation(Invariant::I24, || format!("node {node} reports {reported:?} instead of {expected:?}"));
        }
    }
}
