//! `holdfast order release` and `cancel`: return an order, or some of its units.

use clap::Args;
use holdfast_client::api::Order;
use holdfast_client::{Client, ClientError, IdempotencyKey};

use crate::endpoints::Endpoints;
use crate::values::{read_key, read_line};

#[derive(Debug, Args)]
pub(super) struct GiveBackArgs {
    /// Id of the order.
    id: String,
    /// The units to return: one or more SKUs, each with a number of units (1 if omitted). The order goes on with the rest. Default: the whole
    /// order.
    #[arg(value_name = "SKU[:UNITS]", value_parser = read_line)]
    lines: Vec<(String, u32)>,
    /// Idempotency key, only together with units. Repeating the command with the same key returns them only once. Random if omitted.
    // Without units it is refused: a user who repeats a command and forgets them must not return the whole order.
    #[arg(long, value_name = "KEY", value_parser = read_key, requires = "lines")]
    key: Option<IdempotencyKey>,
    #[command(flatten)]
    pub(super) endpoints: Endpoints,
}

impl GiveBackArgs {
    pub(super) async fn release(&self, client: &Client) -> Result<Order, ClientError> {
        match self.part() {
            None => client.release(&self.id).await,
            Some((key, lines)) => client.release_units(&self.id, &key, &lines).await,
        }
    }

    pub(super) async fn cancel(&self, client: &Client) -> Result<Order, ClientError> {
        match self.part() {
            None => client.cancel(&self.id).await,
            Some((key, lines)) => client.cancel_units(&self.id, &key, &lines).await,
        }
    }

    /// The key and the units of a partial return. None for the whole order.
    fn part(&self) -> Option<(IdempotencyKey, Vec<(&str, u32)>)> {
        if self.lines.is_empty() {
            return None;
        }
        let key = self.key.clone().unwrap_or_else(IdempotencyKey::random);
        Some((key, self.lines.iter().map(|(sku, units)| (sku.as_str(), *units)).collect()))
    }
}
