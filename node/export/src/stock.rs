//! The export of stock, which `holdfast sku import` can read again.

use holdfast_api::SkuInfo;

use crate::Cell;

/// The first row.
pub const HEADINGS: [&str; 6] = ["SKU", "Title", "Stock", "Sold", "Held", "Sale"];

/// The row of goods. A sale has none, so that the sum of a column is right.
pub fn row(sku: &SkuInfo) -> Option<Vec<Cell<'_>>> {
    let stock = if sku.unlimited { Cell::Empty } else { Cell::Number(sku.stock) };
    let [title, sale] = [&sku.title, &sku.sale].map(|text| Cell::optional(text.as_ref()));
    sku.kind.is_goods().then(|| vec![Cell::text(&sku.sku), title, stock, Cell::Number(sku.confirmed), Cell::Number(sku.held), sale])
}
