//! The fuzz target for sheets.
#![allow(clippy::missing_panics_doc, reason = "a target panics if its promise is broken")]

use holdfast_api::limits::{MAX_STOCK, MAX_TITLE_CHARS};
use holdfast_inventory::check_sku_text;

use super::header::Hints;
use super::plan::Action;
use super::sheet;

/// A sheet is refused, or its entries follow its lines, and the cluster accepts each new SKU.
pub fn sheet(bytes: &[u8]) {
    let Ok(plan) = sheet::read(bytes, &Hints::default()) else { return };
    assert!(plan.entries.is_sorted_by(|one, next| one.line < next.line));
    for entry in plan.entries.iter().filter(|entry| entry.action == Action::New) {
        assert!(check_sku_text(&entry.sku).is_ok() && entry.stock.is_some_and(|stock| stock <= MAX_STOCK));
        assert!(entry.title.iter().all(|title| title.chars().count() <= MAX_TITLE_CHARS && !title.contains(char::is_control)));
    }
}

/// The first inputs of the fuzzer.
pub fn sheets() -> Vec<Vec<u8>> {
    let own = include_str!("fixtures/own.csv");
    let exports = [
        include_str!("fixtures/pretix.csv"),
        include_str!("fixtures/shopify-inventory.csv"),
        include_str!("fixtures/shopify-products.csv"),
        include_str!("fixtures/woocommerce.csv"),
    ];
    let utf16 = format!("\u{feff}{own}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    exports.into_iter().chain([own]).map(Vec::from).chain([utf16]).collect()
}
