//! `holdfast sku block` and `unblock`: take seats off sale, and put them back.

use clap::{ArgGroup, Args};
use holdfast_client::api::{MapQuery, NewAdjustment, SkuInfo};
use holdfast_client::{Client, IdempotencyKey};

use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::output::word;
use crate::seats::{self, Names, read_names};
use crate::values::read_key;

#[derive(Debug, Args)]
#[command(group = ArgGroup::new("which").required(true).multiple(true))]
pub(super) struct BlockArgs {
    /// Name of the SKU or the sale that has the plan.
    sku: String,
    /// Full names of seats, separated by commas.
    #[arg(long, value_name = "SEATS", value_parser = read_names, group = "which")]
    seats: Vec<Names>,
    /// All seats of these rows, separated by commas.
    #[arg(long, value_name = "ROWS", value_parser = read_names, group = "which")]
    rows: Vec<Names>,
    /// Reason for the change.
    #[arg(long)]
    reason: String,
    /// Your own reference, for example the number of a lost order.
    #[arg(long)]
    reference: Option<String>,
    /// Idempotency key. Repeating the command with the same key changes the seats only once. Random if omitted.
    #[arg(long, value_name = "KEY", value_parser = read_key)]
    key: Option<IdempotencyKey>,
    #[command(flatten)]
    pub(super) endpoints: Endpoints,
}

impl BlockArgs {
    pub(super) async fn send(self, blocks: bool) -> Result<SkuInfo, Failure> {
        let client = self.endpoints.admin_client()?;
        let seats = [seats::all(&self.seats), self.seats_of_rows(&client).await?].concat();
        let mut adjustment = if blocks { NewAdjustment::block(seats, self.reason) } else { NewAdjustment::unblock(seats, self.reason) };
        adjustment.reference = self.reference;
        Ok(client.adjust(&self.sku, &self.key.unwrap_or_else(IdempotencyKey::random), &adjustment).await?)
    }

    async fn seats_of_rows(&self, client: &Client) -> Result<Vec<String>, Failure> {
        let names = seats::all(&self.rows);
        if names.is_empty() {
            return Ok(names);
        }
        let plan = client.plan(&client.seat_map(&self.sku, &MapQuery::default()).await?.plan).await?;
        if let Some(name) = names.iter().find(|name| plan.rows.iter().all(|row| row.name != **name)) {
            let sku = word(&self.sku);
            return Err(Failure::Failed(format!(
                "{sku} has no row {name}, so nothing was changed: `holdfast sku map {sku}` shows its rows"
            )));
        }
        let rows = plan.rows.iter().filter(|row| names.contains(&row.name));
        Ok(rows.flat_map(|row| row.seats.iter().map(|seat| row.full_name(seat))).collect())
    }
}
