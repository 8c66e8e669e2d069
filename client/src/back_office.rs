//! The read-only calls that the console and the shop page use.

use holdfast_api::{
    CallerInfo, ExportPage, Holdings, ImportLookup, KnownImports, OrderHistory, PaymentExportQuery, RefundPage, RefundQuery,
    ReportProgress, SkuTable, SkuTableQuery, paths,
};

use crate::call::Call;
use crate::endpoints::Listener;
use crate::fate::Effect;
use crate::orders::with_query;
use crate::{Client, ClientError};

impl Client {
    /// This client's identity and permitted operations. Asks the admin listener if one is configured, otherwise the api listener.
    pub async fn me(&self) -> Result<CallerInfo, ClientError> {
        self.answer(&Call::read(self.shared.admin_or_api(), paths::ME.to_owned())).await
    }

    /// Reads a buyer's orders and place for a SKU or a sale. The client's credential must be that buyer's token, whatever the access mode.
    pub async fn holdings(&self, sku: &str) -> Result<Holdings, ClientError> {
        self.answer(&Call::read(Listener::Api, paths::fill(paths::HOLDINGS, sku))).await
    }

    /// The events of an order, oldest first.
    pub async fn order_history(&self, id: &str) -> Result<OrderHistory, ClientError> {
        self.answer(&Call::read(Listener::Admin, paths::fill(paths::ORDER_HISTORY, id))).await
    }

    /// Finds which order ids in `lookup` were imported already, or belong to this cluster's own orders. The read is linearizable.
    pub async fn known_imports(&self, lookup: &ImportLookup) -> Result<KnownImports, ClientError> {
        self.answer(&Call::write(Listener::Admin, Effect::None, paths::IMPORT_LOOKUP.to_owned()).with_body(lookup)?).await
    }

    /// Asks a node to compute the next part of a sale's report. Repeat the call until the response contains the finished report.
    pub async fn sale_report(&self, sku: &str) -> Result<ReportProgress, ClientError> {
        self.answer(&Call::read(Listener::Admin, paths::fill(paths::REPORT, sku))).await
    }

    /// One page of the refunds of a SKU or a sale. Pass the answer's `next` as the cursor of the next page.
    pub async fn refund_page(&self, sku: &str, query: &RefundQuery) -> Result<RefundPage, ClientError> {
        let target = with_query(&paths::fill(paths::REFUNDS, sku), &[("cursor", query.cursor.clone())]);
        self.answer(&Call::read(Listener::Admin, target)).await
    }

    /// One page of the payments and refunds of a period, as CSV. Pass the answer's `next` as the cursor of the next page.
    pub async fn payment_export(&self, query: &PaymentExportQuery) -> Result<ExportPage, ClientError> {
        let values = [
            ("since", query.since.map(|since| since.to_string())),
            ("until", query.until.map(|until| until.to_string())),
            ("separator", query.separator.and_then(word)),
            ("cursor", query.cursor.clone()),
        ];
        self.answer(&Call::read(Listener::Admin, with_query(paths::PAYMENTS_EXPORT, &values))).await
    }

    /// A sorted page of SKUs and sales, with the totals of all that match.
    pub async fn sku_table(&self, query: &SkuTableQuery) -> Result<SkuTable, ClientError> {
        let values = [
            ("sale", query.sale.clone()),
            ("sku", query.sku.clone()),
            ("q", query.q.clone()),
            ("phase", query.phase.and_then(word)),
            ("sort", query.sort.and_then(word)),
            ("desc", query.desc.map(|desc| desc.to_string())),
            ("offset", query.offset.map(|offset| offset.to_string())),
            ("limit", query.limit.map(|limit| limit.to_string())),
        ];
        self.answer(&Call::read(Listener::Admin, with_query(paths::SKU_TABLE, &values))).await
    }
}

fn word(variant: impl serde::Serialize) -> Option<String> {
    serde_json::to_value(variant).ok()?.as_str().map(str::to_owned)
}
