//! The changes that cannot be undone, and so have a dry run: retiring a SKU, erasing a buyer, and dropping history.

use holdfast_api::{DropHistory, EraseBuyer, Erasure, HistoryDrop, RetireSku, Retirement, paths};

use crate::call::Call;
use crate::endpoints::Listener;
use crate::fate::Effect;
use crate::{Client, ClientError};

impl Client {
    /// Retires a closed SKU without holds, or a sale whose SKUs are retired. Its name becomes free, and its orders can still be cancelled.
    /// If a retry gets `unknown-sku`, an unanswered attempt may have retired the SKU, so this call returns [`ClientError::Unknown`].
    pub async fn retire_sku(&self, sku: &str, retire: &RetireSku) -> Result<Retirement, ClientError> {
        self.answer(&Call::write(Listener::Admin, effect(retire.dry_run), paths::fill(paths::RETIRE, sku)).with_body(retire)?).await
    }

    /// Removes a buyer's name, references, payments and metadata from all orders and places. The units stay sold. After
    /// [`ClientError::Unknown`] call again: it erases the rest. The answer counts only what the last attempt erased. A node searches every
    /// waiting line first: set [`attempt_timeout`](crate::ClientConfig::attempt_timeout) to 20 s or more.
    pub async fn erase_buyer(&self, erase: &EraseBuyer) -> Result<Erasure, ClientError> {
        self.answer(&Call::write(Listener::Admin, effect(erase.dry_run), paths::ERASURES.to_owned()).with_body(erase)?).await
    }

    /// Drops the oldest history for good. A repeated call has no further effect. A node first searches that history for orders that are still
    /// needed: set [`attempt_timeout`](crate::ClientConfig::attempt_timeout) to 20 s or more.
    pub async fn drop_history(&self, request: &DropHistory) -> Result<HistoryDrop, ClientError> {
        self.answer(&Call::write(Listener::Admin, effect(request.dry_run), paths::HISTORY_DROP.to_owned()).with_body(request)?).await
    }
}

/// A dry run counts as a read, so that a lost response is not reported as an unknown outcome.
fn effect(is_dry_run: bool) -> Effect {
    if is_dry_run { Effect::None } else { Effect::Unbounded }
}
