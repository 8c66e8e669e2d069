//! `holdfast sku adjust`: adds or removes stock.

use clap::Args;
use holdfast_client::api::{NewAdjustment, SkuInfo};
use holdfast_client::{Client, ClientError, IdempotencyKey};

use crate::endpoints::Endpoints;
use crate::values::read_key;

#[derive(Debug, Args)]
pub(super) struct AdjustArgs {
    /// Name of the SKU.
    sku: String,
    /// Units to add, or to remove if negative. Removes all of them or none.
    #[arg(long, allow_hyphen_values = true, value_name = "UNITS")]
    delta: i64,
    /// Reason for the change.
    #[arg(long)]
    reason: String,
    /// Your own reference, for example the number of a delivery note.
    #[arg(long)]
    reference: Option<String>,
    /// Idempotency key. Repeating the command with the same key changes the stock only once. Random if omitted.
    #[arg(long, value_name = "KEY", value_parser = read_key)]
    key: Option<IdempotencyKey>,
    #[command(flatten)]
    pub(super) endpoints: Endpoints,
}

impl AdjustArgs {
    pub(super) async fn send(self, client: &Client) -> Result<SkuInfo, ClientError> {
        let key = self.key.unwrap_or_else(IdempotencyKey::random);
        let mut adjustment = NewAdjustment::by(self.delta, self.reason);
        adjustment.reference = self.reference;
        client.adjust(&self.sku, &key, &adjustment).await
    }
}
