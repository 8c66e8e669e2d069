//! F33: orders get two payments each, at any nodes. The oracle does not know these orders, so their events bypass it.

use anyhow::Result;
use serde_json::json;

use super::{Routines, api};
use crate::chaos::fault::Made;
use crate::chaos::limits::BETWEEN_PAYMENTS_MS;
use crate::nodes::Node;
use crate::payments::{Paid, pay_twice};

/// Its holds last longer than a round.
pub(super) const SKU: &str = "paid-twice";

pub(super) async fn pay(routines: &Routines) -> Result<Vec<Paid>> {
    let mut paid = Vec::new();
    while routines.next_turn(BETWEEN_PAYMENTS_MS).await {
        if paid.is_empty() {
            routines.create(&json!({ "sku": SKU, "stock": 100_000, "hold_ttl_ms": 3_600_000 })).await?;
        }
        paid.push(pay_twice(SKU, &format!("payer-{}", paid.len()), async |_, call| routines.insist(api, &call).await).await?);
    }
    Ok(paid)
}

/// Every node has each payment that was kept.
pub(super) async fn check(nodes: &[Node], paid: &[Paid]) -> Result<Vec<Made>> {
    for order in paid {
        for node in nodes {
            order.ensure_kept_at(node.api).await?;
        }
    }
    Ok(paid.iter().map(|order| Made::Fired { variant: "", proof: format!("of two payments one was refunded: {order:?}") }).collect())
}
