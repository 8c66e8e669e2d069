//! The calls of SKUs, sales and presales.
//!
//! A sale is a SKU with other SKUs under it, so it has no calls of its own.

use holdfast_api::{
    AuditInfo, AuditPage, AvailabilityInfo, Consistency, NewSku, OpenSku, PageQuery, SkuInfo, SkuPage, SkuPatch, SkuQuery, paths,
};
use http::Method;

use crate::call::Call;
use crate::endpoints::Listener;
use crate::fate::{Effect, Fate};
use crate::orders::with_query;
use crate::{Client, ClientError, IdempotencyKey, seats};

impl Client {
    /// Creates a SKU or a sale. The call has no idempotency key. So if a retry gets `sku-exists` after an unanswered attempt, that attempt
    /// may have created the SKU, and this call returns [`ClientError::Unknown`]. Read the SKU to find out.
    pub async fn add_sku(&self, sku: &NewSku) -> Result<SkuInfo, ClientError> {
        self.answer(&Call::write(Listener::Admin, Effect::Unbounded, paths::SKUS.to_owned()).with_body(sku)?).await
    }

    /// A SKU's current state.
    pub async fn sku_info(&self, sku: &str) -> Result<SkuInfo, ClientError> {
        self.answer(&Call::read(Listener::Admin, paths::fill(paths::SKU, sku))).await
    }

    /// One page of SKUs. Pass the answer's `next` as the cursor of the next page. The query can select the SKUs under a sale, or those of
    /// one kind.
    pub async fn sku_page(&self, query: &SkuQuery) -> Result<SkuPage, ClientError> {
        let values = [
            ("cursor", query.cursor.clone()),
            ("limit", query.limit.map(|limit| limit.to_string())),
            ("sale", query.sale.clone()),
            ("kind", query.kind.map(|kind| kind.to_string())),
        ];
        self.answer(&Call::read(Listener::Admin, with_query(paths::SKUS, &values))).await
    }

    /// Changes the settings of a SKU if they are still at `version`. A patch can also move goods into or out of a sale, and replace the
    /// list of presales. If a retry gets `version-stale` after an unanswered attempt, that attempt may have made the change, so this call
    /// returns [`ClientError::Unknown`].
    pub async fn change_sku(&self, sku: &str, version: u64, patch: &SkuPatch) -> Result<SkuInfo, ClientError> {
        let mut call = Call::write(Listener::Admin, Effect::Unbounded, paths::fill(paths::SKU, sku))
            .with_body(patch)?
            .with_header("if-match", format!("\"{version}\""));
        call.request.method = Method::PATCH;
        self.answer(&call).await
    }

    /// Removes a SKU that has no held or confirmed units. If a retry gets `unknown-sku` after an unanswered attempt, that attempt may have
    /// removed the SKU, so this call returns [`ClientError::Unknown`].
    pub async fn remove_sku(&self, sku: &str) -> Result<(), ClientError> {
        let mut call = Call::write(Listener::Admin, Effect::Unbounded, paths::fill(paths::SKU, sku));
        call.request.method = Method::DELETE;
        self.reply(&call, &mut Fate::default()).await.map(drop)
    }

    /// Stops the sale of a SKU at once. Stopping a sale stops everything under it, and its presales.
    pub async fn stop_sku(&self, sku: &str) -> Result<SkuInfo, ClientError> {
        self.answer(&Call::write(Listener::Admin, Effect::Unbounded, paths::fill(paths::CLOSE, sku))).await
    }

    /// Resumes the sale of a SKU at once. The SKU still sells nothing while a sale above it is stopped or outside its opening hours.
    ///
    /// This ends only a close. [`unpause_sku`](Self::unpause_sku) ends a pause, and [`OpenSku::end_call_off`] a call-off.
    pub async fn resume_sku(&self, sku: &str) -> Result<SkuInfo, ClientError> {
        self.open_with(sku, OpenSku::only_close()).await
    }

    pub(crate) async fn open_with(&self, sku: &str, open: OpenSku) -> Result<SkuInfo, ClientError> {
        let call = Call::write(Listener::Admin, Effect::Unbounded, paths::fill(paths::OPEN, sku));
        let call = if open == OpenSku::default() { call } else { call.with_body(&open)? };
        self.answer(&call.with_header(holdfast_api::headers::IDEMPOTENCY_KEY, IdempotencyKey::random().header())).await
    }

    /// Where all units of a SKU are. Linearizable. The audit of a sale also has the units of everything under it, at the same log index.
    pub async fn audit_info(&self, sku: &str) -> Result<AuditInfo, ClientError> {
        self.answer(&Call::read(Listener::Admin, paths::fill(paths::AUDIT, sku))).await
    }

    /// One page of the audits of all SKUs. Pass the answer's `next` as the cursor of the next page.
    pub async fn audit_page(&self, page: &PageQuery) -> Result<AuditPage, ClientError> {
        let values = [("cursor", page.cursor.clone()), ("limit", page.limit.map(|limit| limit.to_string()))];
        self.answer(&Call::read(Listener::Admin, with_query(paths::AUDITS, &values))).await
    }

    /// How many units of a SKU can be bought now. `consistency` says how fresh the answer must be. The answer for a sale also has
    /// everything under it, at the same log index.
    pub async fn availability_info(&self, sku: &str, consistency: Consistency) -> Result<AvailabilityInfo, ClientError> {
        let target = with_query(&paths::fill(paths::AVAILABILITY, sku), &[seats::consistency(consistency)]);
        self.answer(&Call::read(Listener::Api, target)).await
    }
}
