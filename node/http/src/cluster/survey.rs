//! Chooses the SKUs for the console's overview. If there are too many, it prefers those that are not closed and have changed recently.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use holdfast_api::limits::MAX_TEXT_CHARS;
use holdfast_api::{SaleState, SkuOverview, Time};
use holdfast_inventory::{Inventory, Sku, SkuId, Stamp};

use crate::app::App;
use crate::limits::SKUS_PER_LOCK;
use crate::line::board;
use crate::port::Port;
use crate::reply::Reply;
use crate::request::text::folded;
use crate::skus::audit::slices;
use crate::skus::reply::sale_state;

/// The result of scanning all SKUs.
#[derive(Default)]
pub(crate) struct Survey {
    /// The SKUs to show, newest first, with closed SKUs last. They are not sorted by activity, or the console's rows would keep moving.
    pub(crate) skus: Vec<SkuOverview>,
    pub(crate) matching: u64,
    /// The held units of all goods, including those that do not match the search.
    pub(crate) held: u64,
}

/// Finds up to `limit` SKUs with the words of `text` in name or title. Reads them in groups, so that no apply waits long for the lock.
pub(crate) fn survey<P: Port>(app: &App<P>, text: &str, limit: usize) -> Survey {
    let now = app.port.time().now;
    let (mut survey, mut best) = (Survey::default(), BinaryHeap::new());
    let count = app.port.inventory().sku_numbers();
    for first in (0..count).step_by(SKUS_PER_LOCK as usize) {
        let inventory = app.port.inventory();
        for sku in (first..first.saturating_add(SKUS_PER_LOCK)).filter_map(|id| inventory.sku(SkuId(id))) {
            survey.held = survey.held.saturating_add(if sku.settings.options.is_sale() { 0 } else { sku.held });
            if matches(&[sku], text) {
                survey.matching += 1;
                best.push(Reverse((sale_state(&sku.view(None), now) != SaleState::Closed, sku.changed_at, sku.id)));
                if best.len() > limit {
                    best.pop();
                }
            }
        }
    }
    let mut chosen: Vec<_> = best.into_iter().map(|Reverse((is_current, _, id))| (is_current, id)).collect();
    chosen.sort_unstable();
    let inventory = app.port.inventory();
    survey.skus = chosen.iter().rev().filter_map(|(_, id)| inventory.sku(*id)).map(|sku| to_api(sku, &inventory, now)).collect();
    survey
}

/// Validates the search parameter `q`, and folds its case and accents.
pub(super) fn searched(text: Option<&str>) -> Result<String, Reply> {
    let text = text.unwrap_or_default();
    if text.chars().count() > MAX_TEXT_CHARS {
        return Err(Reply::malformed_at("query/q", format!("The text to find may have at most {MAX_TEXT_CHARS} characters.")));
    }
    Ok(folded(text.trim()))
}

/// Whether each word of `text` is part of the name or title of one of `skus`.
pub(super) fn matches(skus: &[&Sku], text: &str) -> bool {
    if text.is_empty() {
        return true;
    }
    let names: Vec<_> =
        skus.iter().flat_map(|sku| [Some(sku.name.as_str()), sku.settings.title.as_deref()]).flatten().map(folded).collect();
    text.split(|c: char| c.is_whitespace() || c == ',').all(|word| names.iter().any(|name| name.contains(word)))
}

/// Converts a SKU to its row in the overview. The counts of units describe this SKU alone. `state` and `opens_at` also
/// depend on the sales above it.
pub(super) fn to_api(sku: &Sku, inventory: &Inventory, now: Stamp) -> SkuOverview {
    let offer = inventory.terms(sku.id).unwrap_or_else(|| sku.view(None));
    SkuOverview {
        sku: sku.name.as_str().to_owned(),
        title: sku.settings.title.as_deref().map(str::to_owned),
        state: sale_state(&offer, now),
        stopped: sku.is_stopped(),
        opens_at: offer.opens_at.map(|stamp| Time(stamp.0)),
        stock: sku.stock,
        pool: sku.pool,
        slices: slices(sku, inventory),
        held: sku.held,
        confirmed: sku.confirmed,
        waiting: board::waiting(inventory, sku),
        awaits_number: board::awaits_number(inventory, sku),
    }
}
