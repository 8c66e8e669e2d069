//! Warns of a stock that is as good as no limit.

use holdfast_client::api::SkuInfo;
use holdfast_client::api::limits::MAX_STOCK;

use crate::output::{self, word};

/// "No limit" is stored as `MAX_STOCK`, so an adjustment of such a SKU leaves a huge stock.
pub(crate) fn warn(changed: &[SkuInfo]) {
    for sku in changed.iter().filter(|sku| sku.seating.is_none() && !sku.unlimited && (MAX_STOCK / 2 + 1..MAX_STOCK).contains(&sku.stock)) {
        output::warning(&format!(
            "warning: {} has {} units, which is as good as no limit. Give it a stock with `holdfast sku set {} --stock UNITS`.",
            sku.sku,
            sku.stock,
            word(&sku.sku)
        ));
    }
}
