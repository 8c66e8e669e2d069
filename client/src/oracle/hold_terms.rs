//! Computes how long orders are held, from their SKUs' hold times and from requested extensions.

use std::collections::HashMap;

use super::body::Line;
use super::call::{Asked, Heard, Step};
use super::history::History;
use super::ledger::LedgerOrder;
use super::names::Name;
use super::terms::Terms;

/// How long orders are held.
pub(super) struct HoldTerms {
    /// The hold time of each SKU. 0 means that its orders are sold at once.
    ttl_ms: HashMap<Name, u64>,
    /// Orders with a requested extension, and whether it was acknowledged. The feed does not show extensions.
    pub(super) extended: HashMap<Name, bool>,
}

impl HoldTerms {
    pub(super) fn of(history: &History, terms: &[Terms]) -> Self {
        let mut extended = HashMap::new();
        for call in history.calls() {
            let Asked::Step { order, step: Step::Extend } = call.asked else { continue };
            let is_acknowledged = matches!(call.heard, Heard::Order { .. });
            if is_acknowledged || call.heard.is_unknown() {
                *extended.entry(order).or_default() |= is_acknowledged;
            }
        }
        Self { ttl_ms: terms.iter().map(|terms| (terms.sku, terms.hold_ttl_ms)).collect(), extended }
    }

    /// How long `lines` are held, in milliseconds: the shortest non-zero hold time of their SKUs, or 0 if all are sold at once. `None` if
    /// the terms of a SKU are unknown.
    pub(super) fn ttl_ms(&self, lines: &[Line]) -> Option<u64> {
        let ttls = lines.iter().map(|line| self.ttl_ms.get(&line.sku).copied()).collect::<Option<Vec<_>>>()?;
        Some(ttls.into_iter().filter(|ttl| *ttl > 0).min().unwrap_or(0))
    }

    /// An order's deadline without an extension, in milliseconds of cluster time. It is computed from the SKUs' hold times if they are
    /// known, and otherwise taken from the ledger. `None` if there is no hold.
    pub(super) fn deadline_ms(&self, order: &LedgerOrder) -> Option<u64> {
        match self.ttl_ms(&order.lines) {
            Some(ttl) => (ttl > 0).then(|| order.at_ms.saturating_add(ttl)),
            None => order.expires_at_ms,
        }
    }

    /// Whether the hold may have been extended.
    pub(super) fn may_be_extended(&self, order: Name) -> bool {
        self.extended.contains_key(&order)
    }
}
