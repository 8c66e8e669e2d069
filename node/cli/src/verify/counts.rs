//! What is compared between running nodes: the units of a SKU, and the orders.

use std::collections::BTreeMap;
use std::fmt;
use std::hash::{DefaultHasher, Hash, Hasher};

use holdfast_client::api::{AuditInfo, HistoryBegin, HistoryGap, OrderInfo, SkuKind};

use super::report::{SkuReport, by_status, in_words};

/// The units of one SKU.
#[derive(Debug, PartialEq)]
pub(super) struct Units {
    kind: SkuKind,
    sale: Option<String>,
    is_unlimited: bool,
    pub(super) stock: u64,
    pub(super) pool: u64,
    pub(super) slices: Vec<(u64, u64)>,
    pub(super) held: u64,
    pub(super) confirmed: u64,
}

impl From<&AuditInfo> for Units {
    fn from(audit: &AuditInfo) -> Self {
        let slices = audit.slices.iter().map(|slice| (slice.session, slice.units)).collect();
        Self {
            kind: audit.kind,
            sale: audit.sale.clone(),
            is_unlimited: audit.unlimited,
            stock: audit.stock,
            pool: audit.pool,
            slices,
            held: audit.held,
            confirmed: audit.confirmed,
        }
    }
}

impl Units {
    fn sliced(&self) -> u64 {
        self.slices.iter().map(|(_, units)| units).sum()
    }

    pub(super) fn report(&self, sku: &str, index: u64) -> SkuReport {
        SkuReport {
            sku: sku.to_owned(),
            kind: self.kind,
            sale: self.sale.clone(),
            is_unlimited: self.is_unlimited,
            index,
            stock: self.stock,
            confirmed: self.confirmed,
            held: self.held,
            available: self.pool + self.sliced(),
            pool: self.pool,
            sliced: self.sliced(),
            adjusted: None,
            orders: None,
        }
    }
}

impl fmt::Display for Units {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let slices: Vec<_> = self.slices.iter().map(|(session, units)| format!("{units} of session {session}")).collect();
        let slices = if slices.is_empty() { "none".to_owned() } else { slices.join(" and ") };
        write!(f, "stock {}, pool {}, slices {slices}, held {}, confirmed {}", self.stock, self.pool, self.held, self.confirmed)?;
        self.sale.as_ref().map_or(Ok(()), |sale| write!(f, ", in the sale {sale}"))
    }
}

/// A summary of the orders that a node lists: their number by status, and a hash.
#[derive(Debug, Default, PartialEq)]
pub(super) struct Orders {
    pub(super) counts: BTreeMap<&'static str, u64>,
    /// A running hash of each order's id, status, replacement links and lines. It depends on the sequence of the orders.
    pub(super) hash: u64,
    pub(super) replaced: u64,
    /// The gaps in history whose loss an operator has accepted. Orders whose status is unknown because of a gap are not counted.
    pub(super) gaps: Vec<HistoryGap>,
    pub(super) begin: Option<HistoryBegin>,
}

impl Orders {
    pub(super) fn count(&mut self, order: &OrderInfo) {
        let status = order.status.word();
        *self.counts.entry(status).or_default() += 1;
        self.replaced += u64::from(order.replaced_by.is_some());
        let mut hash = DefaultHasher::new();
        (self.hash, &order.id, status, &order.replaces, &order.replaced_by).hash(&mut hash);
        for line in &order.lines {
            (&line.sku, line.quantity, &line.seats, &line.from, &line.to).hash(&mut hash);
        }
        self.hash = hash.finish();
    }

    pub(super) fn total(&self) -> u64 {
        self.counts.values().sum()
    }
}

impl fmt::Display for Orders {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} (hash {:016x})", in_words(&by_status(&self.counts)), self.hash)
    }
}
