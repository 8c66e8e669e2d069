//! Calls of an operator to the admin API of one node.

use std::net::SocketAddr;

use anyhow::{Context, Result, ensure};
use holdfast_client::api::ClusterStatus;
use serde_json::{Value, json};

use crate::http::{self, Call};
use crate::wait;

/// Creates a SKU whose orders are confirmed at once, without a hold.
pub async fn create_sku(admin: SocketAddr, sku: &str, stock: u64) -> Result<()> {
    create_sku_with(admin, &json!({ "sku": sku, "stock": stock, "hold_ttl_ms": 0 })).await
}

/// The same, and waits until `nodes` nodes have a slice of it.
pub async fn open_sale(admin: SocketAddr, sku: &str, stock: u64, nodes: usize) -> Result<Audit> {
    create_sku(admin, sku, stock).await?;
    granted(admin, sku, nodes).await
}

/// Creates a SKU from this request body.
pub async fn create_sku_with(admin: SocketAddr, body: &Value) -> Result<()> {
    http::call(admin, &Call::post("/v1/skus", body)).await?.expect(201)?;
    Ok(())
}

/// The audit of a SKU by one node, linearizable.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Audit {
    /// All units.
    pub stock: u64,
    /// Units in the pool.
    pub pool: u64,
    /// Units in the slice of each node.
    pub slices: Vec<(u64, u64)>,
    /// Units held.
    pub held: u64,
    /// Units confirmed.
    pub confirmed: u64,
    /// Whether the node calls its numbers conserved.
    pub conserved: bool,
    /// Log index.
    pub index: u64,
    /// Digest of the state at this index.
    pub digest: String,
}

impl Audit {
    /// Asks one node.
    pub async fn of(admin: SocketAddr, sku: &str) -> Result<Audit> {
        let body = http::call(admin, &Call::get(format!("/v1/skus/{sku}/audit"))).await?.expect(200)?;
        Audit::read(&body).with_context(|| format!("audit of {sku} at {admin}: {body}"))
    }

    fn read(body: &Value) -> Option<Audit> {
        let slices = body["slices"].as_array()?.iter().map(|s| Some((s["node"].as_u64()?, s["units"].as_u64()?))).collect::<Option<_>>()?;
        Some(Audit {
            stock: body["stock"].as_u64()?,
            pool: body["pool"].as_u64()?,
            slices,
            held: body["held"].as_u64()?,
            confirmed: body["confirmed"].as_u64()?,
            conserved: body["conserved"].as_bool()?,
            index: body["index"].as_u64()?,
            digest: plain(&body["digest"])?,
        })
    }

    /// Units in slices.
    pub fn sliced(&self) -> u64 {
        self.slices.iter().map(|(_, units)| units).sum()
    }

    /// Units of orders.
    pub fn sold(&self) -> u64 {
        self.held + self.confirmed
    }

    /// Fails unless pool, slices, held and confirmed units add up to the stock.
    pub fn ensure_conserved(&self) -> Result<()> {
        let sum = self.pool + self.sliced() + self.sold();
        ensure!(self.stock == sum && self.conserved, "not conserved: {sum} units accounted for in {self:?}");
        Ok(())
    }
}

/// Waits until `nodes` nodes have a slice of `sku`, and returns the audit.
pub async fn granted(admin: SocketAddr, sku: &str, nodes: usize) -> Result<Audit> {
    wait::until("a slice on every node", crate::limits::AGREED_WITHIN, async || {
        let audit = Audit::of(admin, sku).await.ok()?;
        (audit.slices.iter().filter(|(_, units)| *units > 0).count() == nodes).then_some(audit)
    })
    .await
}

/// What one node says about the cluster.
pub async fn status(admin: SocketAddr) -> Result<Value> {
    http::call(admin, &Call::get("/v1/cluster")).await?.expect(200)
}

/// Whether every member reports that it neither has nor takes a plain connection to a peer.
pub async fn peers_encrypted(admin: SocketAddr) -> Result<bool> {
    wait::until("the facts of all members", crate::limits::AGREED_WITHIN, async || {
        let health = http::call(admin, &Call::get("/v1/cluster/health")).await.ok()?.expect(200).ok()?;
        let facts = health["members"].as_array()?.iter().map(|member| member["facts"].as_object());
        Some(facts.collect::<Option<Vec<_>>>()?.iter().all(|facts| facts.get("peers_encrypted") == Some(&Value::Bool(true))))
    })
    .await
}

/// What `find` finds in the status of the first of these nodes where it finds anything.
pub async fn find_status<T>(admins: &[SocketAddr], find: impl Fn(ClusterStatus) -> Option<T>) -> Option<T> {
    for &admin in admins {
        if let Some(found) = status(admin).await.ok().and_then(|status| serde_json::from_value(status).ok()).and_then(&find) {
            return Some(found);
        }
    }
    None
}

/// Index and digest of one node.
pub async fn digest(admin: SocketAddr) -> Result<(u64, String)> {
    let body = status(admin).await?;
    let digest = &body["digest"];
    digest["index"].as_u64().zip(plain(&digest["value"])).with_context(|| format!("no digest in {body}"))
}

/// A digest as text; it may be a JSON string or number.
fn plain(value: &Value) -> Option<String> {
    match value {
        Value::String(text) => Some(text.clone()),
        Value::Number(number) => Some(number.to_string()),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn audit(pool: u64) -> Audit {
        let body = json!({ "sku": "x", "stock": 10, "pool": pool, "slices": [{ "node": 1, "session": 3, "units": 2 }, { "node": 2, "session": 4, "units": 1 }],
            "held": 1, "confirmed": 2, "conserved": true, "index": 9, "digest": "ab" });
        Audit::read(&body).unwrap()
    }

    #[test]
    fn units_are_added_up_here() {
        audit(4).ensure_conserved().unwrap();
        assert!(audit(5).ensure_conserved().unwrap_err().to_string().contains("11 units"));
    }

    #[test]
    fn an_audit_without_a_number_is_not_read() {
        assert_eq!(Audit::read(&json!({ "stock": 10 })), None);
    }
}
