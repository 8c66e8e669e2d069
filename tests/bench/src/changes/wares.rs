//! What is sold: one SKU with most of the orders, and one whose every call the oracle judges.
//!
//! The oracle reads each order again at each node, which takes longer than the load itself if it has all orders.

use std::net::SocketAddr;

use anyhow::{Result, ensure};
use holdfast_harness::http::{self, Call};
use holdfast_harness::limits::AGREED_WITHIN;
use holdfast_harness::operator::{self, Audit};
use holdfast_harness::wait;
use serde_json::json;

use super::limits::{LAST_UNITS, STOCK};

/// The SKU with most of the orders.
pub(super) const MANY: &str = "many";
/// The SKU that the oracle judges.
pub(super) const JUDGED: &str = "judged";

/// Puts both on sale, and waits until each of `nodes` nodes has a slice of them.
pub(super) async fn open(admin: SocketAddr, nodes: usize) -> Result<()> {
    for sku in [MANY, JUDGED] {
        operator::open_sale(admin, sku, STOCK, nodes).await?;
    }
    Ok(())
}

/// Takes all but the last units of the judged SKU away, and returns how many can still be bought.
pub(super) async fn leave_last_units(admin: SocketAddr) -> Result<u64> {
    let audit = Audit::of(admin, JUDGED).await?;
    let free = audit.stock - audit.sold();
    ensure!(free > LAST_UNITS, "{JUDGED} was nearly sold out: {audit:?}");
    let less = i64::try_from(free - LAST_UNITS)?;
    let body = json!({ "delta": -less, "reason": "only the last units are left", "reference": "last-units" });
    let call = Call::post(format!("/v1/skus/{JUDGED}/adjustments"), &body).header("idempotency-key", "last-units");
    // The units first have to come back from the nodes.
    wait::until("the last units", AGREED_WITHIN, async || http::call(admin, &call).await.ok().filter(|answer| answer.status == 200))
        .await?;
    Ok(LAST_UNITS)
}
