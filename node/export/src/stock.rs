//! The export of stock, which `holdfast sku import` can read again.

use holdfast_api::SkuInfo;

use crate::Cell;

/// The first row.
pub const HEADINGS: [&str; 6] = ["SKU", "Title", "Stock", "Sold", "Held", "Sale"];

/// The row of goods. A sale has none, so that the sum of a column is right. But a sale with a plan has the stock that its ticket kinds share.
pub fn row(sku: &SkuInfo) -> Option<Vec<Cell<'_>>> {
    let [title, sale] = [&sku.title, &sku.sale].map(|text| Cell::optional(text.as_ref()));
    let is_goods = sku.kind.is_goods();
    let numbers = [(!sku.unlimited).then_some(sku.stock), is_goods.then_some(sku.confirmed), is_goods.then_some(sku.held)];
    let [stock, sold, held] = numbers.map(|number| number.map_or(Cell::Empty, Cell::Number));
    (is_goods || sku.seating.is_some()).then(|| vec![Cell::text(&sku.sku), title, stock, sold, held, sale])
}
