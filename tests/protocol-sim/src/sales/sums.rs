//! Checks that a sale's numbers are the sums of its goods, that all of it stays pooled, and what buyers read of it.

use holdfast_inventory::{Action, Applied, Command, Inventory, Journey, Mode, SkuId};

use crate::offers::Shop;
use crate::violation::{Checked, hold};

/// Compares the sales of `head` after an entry that touched any SKU.
pub(crate) fn compare(shop: Shop<'_>, applied: &Applied, head: &Inventory) -> Checked {
    if applied.touched.is_empty() {
        return Ok(());
    }
    for sku in head.skus().filter(|sku| is_of_a_sale(shop, sku.id)) {
        hold!(SaleAddsUp, sku.mode == Mode::Pooled, "{sku:?} is of a sale");
        if shop.is_sale(sku.id) {
            let goods = shop.goods_of(sku.id).chain(shop.retired_in(sku.id)).filter_map(|goods| head.sku_or_removed(goods));
            let sums = goods.fold((0, 0), |(held, confirmed), goods| (held + goods.held, confirmed + goods.confirmed));
            hold!(SaleAddsUp, (sku.held, sku.confirmed) == sums, "the goods of {sku:?} have {sums:?} held and confirmed");
        }
        let (now, at_most) = (reach(shop, sku.id, head, false), reach(shop, sku.id, head, true));
        let told = head.offer(sku.id).map(|offer| (offer.available(), offer.held == 0));
        let is_true = told.is_some_and(|(available, is_final)| available == now && (now > 0 || is_final == (at_most == 0)));
        hold!(SaleAddsUp, is_true, "{} offers {told:?}; buyers can get {now}, and {at_most} if all holds come back", sku.id);
    }
    Ok(())
}

/// The most units that buyers can get of a SKU, now or if all holds come back.
pub(crate) fn reach(shop: Shop<'_>, sku: SkuId, head: &Inventory, with_holds: bool) -> u64 {
    let above = shop.path(sku).skip(1).map(|sale| units(sale, head, with_holds));
    above.fold(reach_below(shop, sku, head, with_holds), u64::min)
}

fn reach_below(shop: Shop<'_>, sku: SkuId, head: &Inventory, with_holds: bool) -> u64 {
    let own = units(sku, head, with_holds);
    let inside = shop.all().filter(|(_, offer)| offer.sale() == Some(sku) && !offer.is_closed(head.clock()));
    if shop.is_sale(sku) {
        own.min(inside.map(|(id, _)| reach_below(shop, id, head, with_holds).min(seats_of_train(id, head, with_holds))).sum())
    } else {
        own
    }
}

fn units(sku: SkuId, head: &Inventory, with_holds: bool) -> u64 {
    head.sku(sku).map_or(0, |sku| sku.pool + if with_holds { sku.held } else { 0 })
}

/// The seats that a journey of one leg could get. No bound if the SKU is no train.
fn seats_of_train(sku: SkuId, head: &Inventory, with_holds: bool) -> u64 {
    let Some(train) = head.seating(sku).filter(|seating| seating.map == sku && !seating.stops.is_empty()) else { return u64::MAX };
    let legs: Vec<_> = (0..train.route().to).filter_map(|from| head.seat_map(sku, Journey { from, to: from + 1 })).collect();
    let seats = |byte: usize| legs.iter().fold(0, |bits, leg| bits | leg.free[byte] | if with_holds { leg.held[byte] } else { 0 });
    (0..legs[0].free.len()).map(|byte| u64::from(seats(byte).count_ones())).sum()
}

/// The leader's policy spends no entry on slicing what must stay pooled. `shop` is what the leader has applied.
pub(crate) fn stays_pooled(action: &Action, shop: Shop<'_>) -> Checked {
    let Action::Propose(Command::SetMode { skus, mode: Mode::Sliced }) = action else { return Ok(()) };
    hold!(SaleAddsUp, !skus.iter().any(|sku| is_of_a_sale(shop, *sku)), "the leader wants to slice {skus:?}");
    Ok(())
}

fn is_of_a_sale(shop: Shop<'_>, sku: SkuId) -> bool {
    shop.get(sku).is_some_and(|offer| offer.is_sale() || offer.sale().is_some())
}
