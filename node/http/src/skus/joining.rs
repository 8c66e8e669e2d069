//! Refuses a new SKU in a sale, or a move of goods, after which units would sell that nobody meant to sell.

use holdfast_api::NewSku;
use holdfast_inventory::{Inventory, SaleState, Sku, SkuId, SkuOptions};

use super::{same_seats, upwards};
use crate::app::App;
use crate::port::Port;
use crate::reply::{Reply, sale_problems};

/// Checks a new SKU with these validated `options`.
pub(super) async fn check_new<P: Port>(app: &App<P>, name: &str, body: &NewSku, options: &SkuOptions) -> Result<(), Reply> {
    let lacks_stock = body.kind.is_goods() && body.stock.is_none() && body.plan.is_none();
    let plan = options.plan().filter(|_| !body.separate_seats);
    let Some(sale) = options.sale().filter(|_| lacks_stock || plan.is_some()) else { return Ok(()) };
    app.wait_for_read_index().await?;
    {
        let inventory = app.port.inventory();
        // A repeated request must get `sku-exists`.
        if inventory.sku_id(name).is_some() {
            return Ok(());
        }
        if lacks_stock && !has_units(&inventory, sale) {
            return Err(sale_problems::no_stock(name).at(inventory.last_index(), inventory.clock()));
        }
    }
    same_seats::check(app, name, plan, sale).await
}

/// Checks the move of a SKU into the sale `to`, or into none. The caller has waited for a read index.
pub(super) async fn check_move<P: Port>(app: &App<P>, sku: SkuId, to: Option<SkuId>, has_separate_seats: bool) -> Result<(), Reply> {
    let (name, plan) = {
        let inventory = app.port.inventory();
        // The state refuses to move a sale or goods with orders, and knows why.
        let moves = |goods: &&Sku| goods.sale() != to && !goods.is_sale() && goods.held + goods.confirmed == 0;
        let Some(goods) = inventory.sku(sku).filter(moves) else { return Ok(()) };
        check_leaving(&inventory, goods, to).map_err(|refusal| refusal.at(inventory.last_index(), inventory.clock()))?;
        let top = |sku| inventory.path(sku).last().copied();
        let is_new_there = to.and_then(top) != top(sku);
        (goods.name.as_str().to_owned(), goods.settings.options.plan().filter(|_| is_new_there && !has_separate_seats))
    };
    let Some(to) = to else { return Ok(()) };
    same_seats::check(app, &name, plan, to).await
}

fn check_leaving(inventory: &Inventory, goods: &Sku, to: Option<SkuId>) -> Result<(), Reply> {
    let (name, Some(from)) = (goods.name.as_str(), goods.sale()) else { return Ok(()) };
    if !is_counted(inventory, goods) && to.is_none_or(|to| has_units(inventory, from) && !has_units(inventory, to)) {
        return Err(sale_problems::no_limit(name));
    }
    let is_open = |sale| inventory.terms(sale).is_some_and(|terms| matches!(terms.sale_state(inventory.clock()), SaleState::Open));
    if goods.is_stopped() || !to.is_none_or(is_open) {
        return Ok(());
    }
    let stays = to.map_or_default(|to| inventory.path(to));
    let left = upwards(inventory, from).find(|sale| !stays.contains(&sale.id) && restricts(inventory, sale));
    left.map_or(Ok(()), |sale| Err(sale_problems::leaves_rules(name, sale.name.as_str())))
}

/// Whether goods in this sale need no stock, because they share seats or a capacity. A capacity over seated SKUs does not count: goods
/// beside those would sell tickets without a seat.
fn has_units(inventory: &Inventory, sale: SkuId) -> bool {
    let has_seated = |sale: &Sku| inventory.skus_under(sale.id).into_iter().any(|sku| inventory.sku(sku).is_some_and(Sku::has_plan));
    upwards(inventory, sale).any(|sale| is_counted(inventory, sale) && !has_seated(sale))
}

/// Whether the SKU has seats or a stock. "No limit" is stored as the largest stock, which an adjustment may have lowered a little.
fn is_counted(inventory: &Inventory, sku: &Sku) -> bool {
    sku.has_plan() || sku.stock <= inventory.params().max_stock / 2
}

/// Whether a sale stops or limits the goods under it, now or later.
fn restricts(inventory: &Inventory, sale: &Sku) -> bool {
    let settings = &sale.settings;
    let has_hours = settings.opens_at > Some(inventory.clock()) || settings.closes_at.is_some();
    has_hours || sale.is_stopped() || settings.per_buyer_limit.is_some() || is_counted(inventory, sale)
}
