//! Calls of operators: stock. `sales` has their successors.

use holdfast_api::{AdjustStock, Audit, CreateSku, PageQuery, PatchSku, Sku, SkuList, SkuQuery, paths};
use http::Method;

use crate::call::Call;
use crate::endpoints::Listener;
use crate::fate::{Effect, Fate};
use crate::{Client, ClientError, IdempotencyKey};

impl Client {
    /// Creates a SKU. Its name is its only key: if an attempt got no answer, a later `sku-exists` may refer to that very attempt, and this
    /// call returns [`ClientError::Unknown`]. Read the SKU to find out.
    pub async fn create_sku(&self, sku: &CreateSku) -> Result<Sku, ClientError> {
        self.add_sku(&sku.clone().into()).await.map(Sku::from)
    }

    /// A SKU's current state.
    pub async fn sku(&self, sku: &str) -> Result<Sku, ClientError> {
        self.sku_info(sku).await.map(Sku::from)
    }

    /// One page of SKUs. Pass the answer's `next` as the cursor of the next page.
    pub async fn skus(&self, page: &PageQuery) -> Result<SkuList, ClientError> {
        let mut query = SkuQuery::default();
        (query.cursor, query.limit) = (page.cursor.clone(), page.limit);
        self.sku_page(&query).await.map(SkuList::from)
    }

    /// Changes the settings of a SKU if they are still at `version`. If an attempt got no answer, a later `version-stale` may refer to that
    /// very attempt, and this call returns [`ClientError::Unknown`].
    pub async fn patch_sku(&self, sku: &str, version: u64, patch: &PatchSku) -> Result<Sku, ClientError> {
        self.change_sku(sku, version, &patch.clone().into()).await.map(Sku::from)
    }

    /// Removes a SKU of which no order has units. If an attempt got no answer, a later `unknown-sku` may refer to that very attempt, and this
    /// call returns [`ClientError::Unknown`].
    pub async fn remove_sku(&self, sku: &str) -> Result<(), ClientError> {
        let mut call = Call::write(Listener::Admin, Effect::Unbounded, paths::fill(paths::SKU, sku));
        call.request.method = Method::DELETE;
        self.reply(&call, &mut Fate::default()).await.map(drop)
    }

    /// Adds or removes stock, at most once per `key`.
    pub async fn adjust_stock(&self, sku: &str, key: &IdempotencyKey, adjustment: &AdjustStock) -> Result<Sku, ClientError> {
        self.adjust_sku(sku, key, adjustment).await.map(Sku::from)
    }

    /// Stops the sale of a SKU at once.
    pub async fn close_sku(&self, sku: &str) -> Result<Sku, ClientError> {
        self.stop_sku(sku).await.map(Sku::from)
    }

    /// Resumes the sale of a SKU at once.
    pub async fn open_sku(&self, sku: &str) -> Result<Sku, ClientError> {
        self.resume_sku(sku).await.map(Sku::from)
    }

    /// Where all units of a SKU are. Linearizable.
    pub async fn audit(&self, sku: &str) -> Result<Audit, ClientError> {
        self.audit_info(sku).await.map(Audit::from)
    }
}
