//! `holdfast sku list`: lists all SKUs.

use holdfast_client::Client;
use holdfast_client::api::{PageQuery, Sku};

use crate::failure::Failure;
use crate::output;

/// Reads all SKUs, page by page.
pub(crate) async fn all(client: &Client) -> Result<Vec<Sku>, Failure> {
    let (mut skus, mut cursor) = (Vec::new(), None);
    loop {
        let page = client.skus(&PageQuery { cursor, limit: None }).await?;
        skus.extend(page.skus);
        cursor = page.next;
        if cursor.is_none() {
            return Ok(skus);
        }
    }
}

/// Prints a list as a table, or as JSON.
pub(super) fn show(skus: &[Sku], json: bool) -> Result<(), Failure> {
    if json {
        return output::json(&skus);
    }
    let row = |sku: &Sku| {
        let numbers = [sku.stock, sku.available, sku.held, sku.confirmed].map(|units| units.to_string());
        let [stock, available, held, confirmed] = numbers;
        [sku.sku.clone(), sku.state.to_string(), sku.mode.to_string(), stock, available, held, confirmed]
    };
    let rows: Vec<_> = skus.iter().map(row).collect();
    output::table(["SKU", "STATE", "MODE", "STOCK", "AVAILABLE", "HELD", "CONFIRMED"], &rows)
}
