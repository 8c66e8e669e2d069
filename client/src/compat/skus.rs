//! Older calls for SKUs.

use holdfast_api::{AdjustStock, Audit, Availability, Consistency, CreateSku, PageQuery, PatchSku, Sku, SkuInfo, SkuList, SkuQuery};

use crate::{Client, ClientError, IdempotencyKey, seats};

/// Kept for programs written against earlier releases.
impl Client {
    /// Older form of [`add_sku`](Self::add_sku), without sales and presales.
    pub async fn create_sku(&self, sku: &CreateSku) -> Result<Sku, ClientError> {
        self.add_sku(&sku.clone().into()).await.map(Sku::from)
    }

    /// Older form of [`sku_info`](Self::sku_info), without sales and presales.
    pub async fn sku(&self, sku: &str) -> Result<Sku, ClientError> {
        self.sku_info(sku).await.map(Sku::from)
    }

    /// Older form of [`sku_page`](Self::sku_page), without sales and presales.
    pub async fn skus(&self, page: &PageQuery) -> Result<SkuList, ClientError> {
        let mut query = SkuQuery::default();
        (query.cursor, query.limit) = (page.cursor.clone(), page.limit);
        self.sku_page(&query).await.map(SkuList::from)
    }

    /// Older form of [`change_sku`](Self::change_sku), without sales and presales.
    pub async fn patch_sku(&self, sku: &str, version: u64, patch: &PatchSku) -> Result<Sku, ClientError> {
        self.change_sku(sku, version, &patch.clone().into()).await.map(Sku::from)
    }

    /// Older form of [`adjust`](Self::adjust). This one only adds or removes stock, and answers without sales and presales.
    pub async fn adjust_stock(&self, sku: &str, key: &IdempotencyKey, adjustment: &AdjustStock) -> Result<Sku, ClientError> {
        self.adjust_sku(sku, key, adjustment).await.map(Sku::from)
    }

    /// Older form of [`adjust`](Self::adjust). This one only adds or removes stock.
    pub async fn adjust_sku(&self, sku: &str, key: &IdempotencyKey, adjustment: &AdjustStock) -> Result<SkuInfo, ClientError> {
        self.answer(&seats::adjustment_call(sku, key).with_body(adjustment)?).await
    }

    /// Older form of [`stop_sku`](Self::stop_sku), without sales and presales.
    pub async fn close_sku(&self, sku: &str) -> Result<Sku, ClientError> {
        self.stop_sku(sku).await.map(Sku::from)
    }

    /// Older form of [`resume_sku`](Self::resume_sku), without sales and presales.
    pub async fn open_sku(&self, sku: &str) -> Result<Sku, ClientError> {
        self.resume_sku(sku).await.map(Sku::from)
    }

    /// Older form of [`audit_info`](Self::audit_info), without sales and presales.
    pub async fn audit(&self, sku: &str) -> Result<Audit, ClientError> {
        self.audit_info(sku).await.map(Audit::from)
    }

    /// Older form of [`availability_info`](Self::availability_info), without sales and presales.
    pub async fn availability(&self, sku: &str, consistency: Consistency) -> Result<Availability, ClientError> {
        self.availability_info(sku, consistency).await.map(Availability::from)
    }
}
