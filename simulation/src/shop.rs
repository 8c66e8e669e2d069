//! The SKUs on sale.

use holdfast_client::oracle::{Name, Terms};
use serde_json::{Value, json};

use crate::limits::BRIEF_HOLD_MS;

/// A SKU.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Ware {
    pub(crate) sku: &'static str,
    pub(crate) stock: u64,
    /// How long it is held, in milliseconds; 0: sold at once.
    pub(crate) hold_ttl_ms: u64,
    pub(crate) limit: Option<u32>,
    pub(crate) confirms_late: bool,
    pub(crate) is_sale: bool,
    /// The sale directly above it.
    pub(crate) sale: Option<&'static str>,
}

/// The stock of a SKU that is created without one: the default of `max_stock`.
pub(crate) const NO_LIMIT: u64 = 1_000_000_000_000;

/// Goods in no sale and without a limit.
pub(crate) const fn ware(sku: &'static str, stock: u64, hold_ttl_ms: u64) -> Ware {
    Ware { sku, stock, hold_ttl_ms, limit: None, confirms_late: false, is_sale: false, sale: None }
}

/// Sold at once. Sells out during the run.
pub(crate) const HOT: Ware = ware("hot", 150, 0);
/// Held for long. Never sells out.
pub(crate) const HELD: Ware = ware("held", 2_000, 600_000);
/// Held briefly.
pub(crate) const BRIEF: Ware = Ware { confirms_late: true, ..ware("brief", 60, BRIEF_HOLD_MS) };
/// At most two units for each buyer.
pub(crate) const LIMITED: Ware = Ware { limit: Some(2), ..ware("limited", 500, 0) };
/// Two units, held briefly: sells out, comes back, sells out again.
pub(crate) const TINY: Ware = ware("tiny", 2, BRIEF_HOLD_MS);

/// The SKUs of every seed.
pub(crate) const WARES: [Ware; 5] = [HOT, HELD, BRIEF, LIMITED, TINY];

impl Ware {
    /// The request body that creates it.
    pub(crate) fn creation(&self) -> Value {
        let mut body = json!({ "sku": self.sku });
        if self.stock != NO_LIMIT {
            body["stock"] = self.stock.into();
        }
        if self.is_sale {
            body["kind"] = "sale".into();
        } else {
            body["hold_ttl_ms"] = self.hold_ttl_ms.into();
        }
        if let Some(sale) = self.sale {
            body["sale"] = sale.into();
        }
        if let Some(limit) = self.limit {
            body["per_buyer_limit"] = limit.into();
        }
        if self.confirms_late {
            body["late_confirm"] = "reacquire".into();
        }
        body
    }

    /// Its terms for the oracle.
    pub(crate) fn terms(&self, sku: Name) -> Terms {
        Terms { sku, stock: self.stock, per_buyer_limit: self.limit, hold_ttl_ms: self.hold_ttl_ms, is_always_open: true }
    }
}
