//! What a later opening does to the offers of the ledger: their clocks stand still until then.

use std::collections::BTreeMap;

use holdfast_inventory::{Applied, BY_THE_LINE, LogIndex, OrderRef, SkuId, Stamp, Status};

use super::offers::{Offers, Shop};
use super::sold::Sold;

/// The entry that last postponed each running SKU, and its opening.
#[derive(Clone, Debug, Default)]
pub(super) struct Postponements(BTreeMap<SkuId, (LogIndex, Stamp)>);

impl Postponements {
    /// The time until which the clock of a hold stands still. It is `now` if the clock runs.
    pub(super) fn stand_until(&self, order: OrderRef, sold: &Sold, shop: Shop<'_>, now: Stamp) -> Stamp {
        let above = sold.lines_now().iter().flat_map(|line| shop.path(line.sku));
        let stops = above.filter_map(|sku| self.0.get(&sku)).filter(|(began, _)| sold.node == BY_THE_LINE && order.index < *began);
        stops.map(|(_, opening)| *opening).fold(now, Stamp::max)
    }

    /// Takes an entry that may have changed settings, before its events.
    pub(super) fn note(&mut self, applied: &Applied, offers: &Offers, orders: &mut BTreeMap<OrderRef, Sold>) {
        let (earlier, shop, now) = (self.clone(), offers.at(applied.index), applied.stamp);
        for (sku, offer) in shop.all() {
            let was_open = offers.before(applied.index).get(sku).is_some_and(|was| was.opens_after(now).is_none());
            match (offer.opens_after(now), self.0.get_mut(&sku)) {
                (Some(opening), _) if was_open => {
                    self.0.insert(sku, (applied.index, opening));
                }
                (opening, Some((_, end))) if *end > now => *end = opening.unwrap_or(now),
                _ => {}
            }
        }
        for (order, sold) in orders {
            let (was, is) = (earlier.stand_until(*order, sold, shop, now), self.stand_until(*order, sold, shop, now));
            if let Status::Held { until, extended } = sold.status()
                && until > was
                && is != was
            {
                sold.statuses.push((applied.index, Status::Held { until: is + (until - was), extended }));
            }
        }
    }
}
