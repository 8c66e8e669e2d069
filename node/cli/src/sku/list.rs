//! `holdfast sku list`: lists all SKUs.

use futures_util::{StreamExt, TryStreamExt, stream};
use holdfast_client::Client;
use holdfast_client::api::limits::{MAX_PAGE, MAX_PATH};
use holdfast_client::api::{AvailabilityInfo, Consistency, SkuInfo, SkuKind, SkuQuery};

use crate::failure::Failure;
use crate::limits::READS_AT_ONCE;
use crate::output::{self, units};

const OWN_NUMBERS: &str =
    "A sale's HELD and CONFIRMED are the sums under it. AVAILABLE ignores the sales above: `holdfast sale show` has what buyers can get.";

/// Reads all SKUs.
pub(crate) async fn all(client: &Client) -> Result<Vec<SkuInfo>, Failure> {
    matching(client, SkuQuery::default()).await
}

/// Reads the SKUs that `query` asks for, page by page.
pub(crate) async fn matching(client: &Client, mut query: SkuQuery) -> Result<Vec<SkuInfo>, Failure> {
    let mut skus = Vec::new();
    query.limit = Some(MAX_PAGE);
    loop {
        let page = client.sku_page(&query).await?;
        skus.extend(page.skus);
        query.cursor = page.next;
        if query.cursor.is_none() {
            return Ok(skus);
        }
    }
}

/// The availability of each of these SKUs, in their order.
pub(crate) async fn availabilities(client: &Client, skus: &[SkuInfo], consistency: Consistency) -> Result<Vec<AvailabilityInfo>, Failure> {
    let asked = skus.iter().map(|sku| client.availability_info(&sku.sku, consistency));
    Ok(stream::iter(asked).buffered(READS_AT_ONCE).try_collect().await?)
}

/// A SKU, followed by the sales above it.
pub(crate) async fn path(client: &Client, sku: SkuInfo) -> Result<Vec<SkuInfo>, Failure> {
    let mut path = vec![sku];
    while let Some(sale) = path.last().and_then(|sku| sku.sale.clone()).filter(|_| path.len() < MAX_PATH) {
        path.push(client.sku_info(&sale).await?);
    }
    Ok(path)
}

/// Prints a list as a table, or as JSON.
pub(super) fn show(skus: &[SkuInfo], json: bool) -> Result<(), Failure> {
    if json {
        return output::json(&skus);
    }
    let row = |sku: &SkuInfo| {
        let (stock, available) = (units(sku.stock, sku.unlimited), super::available(sku));
        let (held, confirmed, part) = (sku.held.to_string(), sku.confirmed.to_string(), super::part(sku.kind, sku.sale.as_deref()));
        [sku.sku.clone(), super::state(sku), sku.mode.to_string(), stock, available, held, confirmed, part]
    };
    let rows: Vec<_> = skus.iter().map(row).collect();
    output::lines(&output::trimmed_table_lines(["SKU", "STATE", "MODE", "STOCK", "AVAILABLE", "HELD", "CONFIRMED", "SALE"], &rows))?;
    if skus.iter().any(|sku| sku.kind == SkuKind::Sale) { output::line(OWN_NUMBERS) } else { Ok(()) }
}
