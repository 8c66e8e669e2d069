//! Computes how many units of a SKU are available at a log index. Within a sale, the sales above the SKU and the SKUs under it limit that
//! number too.

use super::case::Case;
use super::names::Name;
use super::replay::Moment;

/// Whether a read of availability at `index` may show these numbers.
pub(super) fn is_true(case: &Case<'_>, sku: Name, index: u64, (available, held): (u64, u64)) -> bool {
    let Some(own) = case.replay.moments_at(sku, index).last() else { return true };
    if !case.sales.has(sku) {
        return (own.available(), own.held) == (available, held);
    }
    // A sale does not offer the units of closed SKUs, and the history does not tell when they closed. So check only the upper bound.
    if may_close_under(case, sku) {
        return available <= room(case, sku, index, Moment::available);
    }
    // For a SKU in a sale, `held` is how many more units would be available if all holds came back.
    (available, available.saturating_add(held)) == (room(case, sku, index, Moment::available), room(case, sku, index, Moment::unconfirmed))
}

fn may_close_under(case: &Case<'_>, sale: Name) -> bool {
    let may_close = |sku: &Name| case.terms_of(*sku).is_some_and(|terms| !terms.is_always_open) || may_close_under(case, *sku);
    case.sales.under(sale).iter().any(may_close)
}

/// How many units `sku` can offer at `index`: the minimum of `units` over the SKU and the sales above it. A sale is also limited to the sum
/// of what the SKUs under it can offer.
pub(super) fn room(case: &Case<'_>, sku: Name, index: u64, units: fn(&Moment) -> u64) -> u64 {
    let own = |sku| case.replay.moments_at(sku, index).last().filter(|_| !case.retired.has(sku, index)).map_or(0, units);
    case.sales.path(sku).map(own).fold(within(case, sku, &own), u64::min)
}

fn within(case: &Case<'_>, sku: Name, own: &impl Fn(Name) -> u64) -> u64 {
    let under = case.sales.under(sku).iter().map(|under| within(case, *under, own)).reduce(u64::saturating_add);
    own(sku).min(under.unwrap_or(u64::MAX))
}
