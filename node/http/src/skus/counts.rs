//! Refuses to reopen a SKU that was closed for so long that a limit per buyer has forgotten its counts.

use holdfast_inventory::{Sku, SkuId, Stamp};

use super::{name_of, upwards};
use crate::app::App;
use crate::port::Port;
use crate::reply::{Reply, sale_problems};

/// Checks a request that ends the close of a SKU.
pub(super) fn check_opening<P: Port>(app: &App<P>, sku: SkuId) -> Result<(), Reply> {
    check(app, sku, |sku, _| sku.stopped.is_some())
}

/// Checks a request that sets or removes the closing time of a SKU.
pub(super) fn check_closing_time<P: Port>(app: &App<P>, sku: SkuId, closes_at: Option<Stamp>) -> Result<(), Reply> {
    check(app, sku, |sku, now| has_passed(sku.settings.closes_at, now) && !has_passed(closes_at, now))
}

fn check<P: Port>(app: &App<P>, id: SkuId, reopens: impl Fn(&Sku, Stamp) -> bool) -> Result<(), Reply> {
    let inventory = app.port.inventory();
    let now = inventory.clock();
    if !inventory.sku(id).is_some_and(|sku| reopens(sku, now)) {
        return Ok(());
    }
    // An old item that stays closed must not keep the rest of its sale from opening.
    let is_closed = |sku: &Sku| sku.stopped.is_some() || has_passed(sku.settings.closes_at, now);
    let stays_closed = |sku: SkuId| upwards(&inventory, sku).take_while(|sku| sku.id != id).any(is_closed);
    let forgotten = [id].into_iter().chain(inventory.skus_under(id)).find(|sku| inventory.forgets_counts(*sku) && !stays_closed(*sku));
    forgotten.map_or(Ok(()), |sku| Err(sale_problems::counts_forgotten(&name_of(&inventory, sku)).at(inventory.last_index(), now)))
}

fn has_passed(time: Option<Stamp>, now: Stamp) -> bool {
    time.is_some_and(|time| time <= now)
}
