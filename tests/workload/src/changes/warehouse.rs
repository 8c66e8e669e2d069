//! A warehouse job reads a SKU, and sets its stock unless another job or a write-off has changed it since.

use anyhow::Result;
use holdfast_client::api::SkuInfo;
use serde_json::json;

use super::{Changes, SIZES, SOCKS};
use crate::Request;

/// Each SKU that is set, with the most unsold units that the warehouse reports.
const SHELVES: [(&str, u64); 3] = [(SIZES[0], 8), (SIZES[1], 8), (SOCKS, 150)];

impl Changes {
    pub(super) async fn sync_stock(&self) -> Result<()> {
        let actor = &self.actor;
        while actor.turn(0..10).await {
            let (sku, most) = *actor.any(&SHELVES);
            let Some(read) = self.send(&reading(sku)).await?.filter(|read| !read.is("unknown-sku")) else { continue };
            let (SkuInfo { stock, confirmed, .. }, key) = (read.expect(200)?, self.new_key());
            actor.pause(0..6).await;
            let wanted = confirmed + actor.number(0..=most);
            let body = json!({ "stock": wanted, "if_stock": stock, "reason": "counted", "reference": key });
            let request = actor.with_new_key(Request::post(format!("/v1/skus/{sku}/adjustments"), &body).admin(), &key);
            if let Some(answer) = self.send(&request).await? {
                let refused = if answer.is("stock-stale") { "refused: a stale stock" } else { "refused: less than orders have" };
                actor.count(if answer.is_ok() { "a stock set" } else { refused });
            }
        }
        Ok(())
    }
}

pub(super) fn reading(sku: &str) -> Request {
    Request::get(format!("/v1/skus/{sku}")).admin()
}
