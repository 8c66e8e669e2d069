//! Whether one buyer's token can take a whole sale, or buy without paying.
//!
//! The cluster cannot know whether a shop gives its buyers tokens, so every SKU that is not closed is checked.

use std::collections::{BTreeSet, HashMap};
use std::iter;

use holdfast_client::api::limits::MAX_PATH;
use holdfast_client::api::{SaleState, SkuInfo, SkuKind};

use super::{Case, Finding};
use crate::limits::DOCTOR_NAMED_SKUS;
use crate::output::word;

pub(super) fn unlimited(case: &Case) -> Vec<Finding> {
    let skus = match case.skus() {
        Ok(skus) => skus,
        Err(unchecked) => return vec![unchecked],
    };
    let by_name: HashMap<&str, &SkuInfo> = skus.iter().map(|sku| (sku.sku.as_str(), sku)).collect();
    let (mut no_limit, mut no_hold) = (BTreeSet::new(), BTreeSet::new());
    for goods in skus.iter().filter(|sku| sku.kind != SkuKind::Sale && sku.state != SaleState::Closed) {
        let path: Vec<&SkuInfo> = iter::successors(Some(goods), |sku| by_name.get(sku.sale.as_deref()?).copied()).take(MAX_PATH).collect();
        if path.iter().all(|sku| sku.per_buyer_limit.is_none()) {
            // Suggest the top sale, because one limit there covers all its goods.
            no_limit.extend(path.last().map(|top| top.sku.as_str()));
        }
        no_hold.extend((goods.hold_ttl_ms == 0).then_some(goods.sku.as_str()));
    }
    let findings = [
        finding(&no_limit, "no limit for each buyer, so one buyer's token can hold all the stock", "--per-buyer-limit 4"),
        finding(&no_hold, "no hold time, so a buyer's token can buy without paying", "--hold-ttl-ms 10m"),
    ];
    findings.into_iter().flatten().collect()
}

fn finding(skus: &BTreeSet<&str>, problem: &str, option: &str) -> Option<Finding> {
    let names: Vec<_> = skus.iter().take(DOCTOR_NAMED_SKUS).copied().map(word).collect();
    let more = if skus.len() > names.len() { format!(" and {} more", skus.len() - names.len()) } else { String::new() };
    // Put a name that begins with a hyphen after `--`, so that the suggested command works.
    let name = names.first().map(|name| if name.starts_with('-') { format!("{option} -- {name}") } else { format!("{name} {option}") })?;
    let fix = format!("`holdfast sku set {name}`, for each. If your shop signs no tokens, repeat with `--skip tokens`");
    Some(Finding::fault(format!("{}{more}: {problem}", names.join(", ")), fix))
}
