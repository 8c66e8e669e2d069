//! Sales and presales: the calls of SKUs in the types that know them.
//!
//! A sale is a SKU with other SKUs under it, so it has no calls of its own. The methods of `skus` send the same requests in the released types.

use holdfast_api::{
    AdjustStock, AuditInfo, AuditPage, AvailabilityInfo, Consistency, NewSku, PageQuery, SkuInfo, SkuPage, SkuPatch, SkuQuery, paths,
};
use http::Method;

use crate::call::Call;
use crate::endpoints::Listener;
use crate::fate::Effect;
use crate::orders::with_query;
use crate::{Client, ClientError, IdempotencyKey, seats};

impl Client {
    /// Like [`create_sku`](Self::create_sku), and also creates a sale, goods in a sale, or a SKU with presales.
    pub async fn add_sku(&self, sku: &NewSku) -> Result<SkuInfo, ClientError> {
        self.answer(&Call::write(Listener::Admin, Effect::Unbounded, paths::SKUS.to_owned()).with_body(sku)?).await
    }

    /// Like [`sku`](Self::sku), with its kind, its sale and its presales.
    pub async fn sku_info(&self, sku: &str) -> Result<SkuInfo, ClientError> {
        self.answer(&Call::read(Listener::Admin, paths::fill(paths::SKU, sku))).await
    }

    /// Like [`skus`](Self::skus), and can list only the SKUs under a sale, or those of one kind.
    pub async fn sku_page(&self, query: &SkuQuery) -> Result<SkuPage, ClientError> {
        let values = [
            ("cursor", query.cursor.clone()),
            ("limit", query.limit.map(|limit| limit.to_string())),
            ("sale", query.sale.clone()),
            ("kind", query.kind.map(|kind| kind.to_string())),
        ];
        self.answer(&Call::read(Listener::Admin, with_query(paths::SKUS, &values))).await
    }

    /// Like [`patch_sku`](Self::patch_sku), and also moves goods into or out of a sale, and replaces the list of presales.
    pub async fn change_sku(&self, sku: &str, version: u64, patch: &SkuPatch) -> Result<SkuInfo, ClientError> {
        let mut call = Call::write(Listener::Admin, Effect::Unbounded, paths::fill(paths::SKU, sku))
            .with_body(patch)?
            .with_header("if-match", format!("\"{version}\""));
        call.request.method = Method::PATCH;
        self.answer(&call).await
    }

    /// Like [`adjust_stock`](Self::adjust_stock). The stock of a sale is its capacity.
    pub async fn adjust_sku(&self, sku: &str, key: &IdempotencyKey, adjustment: &AdjustStock) -> Result<SkuInfo, ClientError> {
        self.answer(&seats::adjustment_call(sku, key).with_body(adjustment)?).await
    }

    /// Like [`close_sku`](Self::close_sku). Stopping a sale stops everything under it, and its presales.
    pub async fn stop_sku(&self, sku: &str) -> Result<SkuInfo, ClientError> {
        self.answer(&Call::write(Listener::Admin, Effect::Unbounded, paths::fill(paths::CLOSE, sku))).await
    }

    /// Like [`open_sku`](Self::open_sku). The hours and stops of the sales above it still apply.
    pub async fn resume_sku(&self, sku: &str) -> Result<SkuInfo, ClientError> {
        self.answer(&Call::write(Listener::Admin, Effect::Unbounded, paths::fill(paths::OPEN, sku))).await
    }

    /// Like [`audit`](Self::audit). That of a sale also has the units of everything under it, at the same log index.
    pub async fn audit_info(&self, sku: &str) -> Result<AuditInfo, ClientError> {
        self.answer(&Call::read(Listener::Admin, paths::fill(paths::AUDIT, sku))).await
    }

    /// One page of the audits of all SKUs. Pass the answer's `next` as the cursor of the next page. A node of an older build answers
    /// `not-found`.
    pub async fn audit_page(&self, page: &PageQuery) -> Result<AuditPage, ClientError> {
        let values = [("cursor", page.cursor.clone()), ("limit", page.limit.map(|limit| limit.to_string()))];
        self.answer(&Call::read(Listener::Admin, with_query(paths::AUDITS, &values))).await
    }

    /// Like [`availability`](Self::availability), with the presales. That of a sale also has everything under it, at the same log index.
    pub async fn availability_info(&self, sku: &str, consistency: Consistency) -> Result<AvailabilityInfo, ClientError> {
        let target = with_query(&paths::fill(paths::AVAILABILITY, sku), &[seats::consistency(consistency)]);
        self.answer(&Call::read(Listener::Api, target)).await
    }
}
