//! `holdfast order release` and `cancel`: return an order, or some of its units.

use clap::Args;
use holdfast_client::api::{Order, OrderInfo};
use holdfast_client::{Client, ClientError, IdempotencyKey};

use super::cancel_all::AllOrders;
use crate::endpoints::Endpoints;
use crate::values::{read_key, read_line};

#[derive(Debug, Args)]
pub(super) struct ReleaseArgs {
    /// Id of the order.
    pub(super) id: String,
    #[command(flatten)]
    pub(super) part: Part,
    #[command(flatten)]
    pub(super) endpoints: Endpoints,
}

#[derive(Debug, Args)]
pub(super) struct CancelArgs {
    /// Id of the order.
    #[arg(required_unless_present = "sku", conflicts_with_all = ["sku", "apply", "whole_orders"])]
    pub(super) id: Option<String>,
    #[command(flatten)]
    pub(super) part: Part,
    /// Also cancel an order that is older than the cluster's cancel window. With --sku that is always done.
    #[arg(long)]
    pub(super) any_age: bool,
    #[command(flatten)]
    pub(super) all: AllOrders,
    #[command(flatten)]
    pub(super) endpoints: Endpoints,
}

// What to return of one order.
#[derive(Debug, Args)]
pub(super) struct Part {
    /// The units to return: one or more SKUs, each with a number of units (1 if omitted). The order goes on with the rest. Default: the whole
    /// order.
    #[arg(value_name = "SKU[:UNITS]", value_parser = read_line)]
    lines: Vec<(String, u32)>,
    /// Idempotency key, only together with units. Repeating the command with the same key returns them only once. Random if omitted.
    // Without units it is refused: a user who repeats a command and forgets them must not return the whole order.
    #[arg(long, value_name = "KEY", value_parser = read_key, requires = "lines")]
    key: Option<IdempotencyKey>,
}

impl Part {
    /// These units, under a random key. Without any, the whole order.
    pub(super) fn of(lines: Vec<(String, u32)>) -> Self {
        Self { lines, key: None }
    }

    pub(super) async fn release(&self, client: &Client, id: &str) -> Result<Order, ClientError> {
        match self.units() {
            None => client.release(id).await,
            Some((key, lines)) => client.release_units(id, &key, &lines).await,
        }
    }

    pub(super) async fn cancel(&self, client: &Client, id: &str) -> Result<Order, ClientError> {
        match self.units() {
            None => client.cancel(id).await,
            Some((key, lines)) => client.cancel_units(id, &key, &lines).await,
        }
    }

    pub(super) async fn cancel_any_age(&self, client: &Client, id: &str) -> Result<OrderInfo, ClientError> {
        match self.units() {
            None => client.cancel_any_age(id).await,
            Some((key, lines)) => client.cancel_units_any_age(id, &key, &lines).await,
        }
    }

    /// The key and the units of a partial return. None for the whole order.
    fn units(&self) -> Option<(IdempotencyKey, Vec<(&str, u32)>)> {
        if self.lines.is_empty() {
            return None;
        }
        let key = self.key.clone().unwrap_or_else(IdempotencyKey::random);
        Some((key, self.lines.iter().map(|(sku, units)| (sku.as_str(), *units)).collect()))
    }
}
