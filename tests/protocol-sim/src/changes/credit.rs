//! What an order brings with it: the units and seats of the order that it replaces, and house seats. Any other request brings nothing.

use holdfast_inventory::{LogIndex, OrderLine, SeatList, Seated, SkuId};

use crate::history::{Attempt, Wish};
use crate::ledger::Ledger;

/// See the top of the file. All lines include the implied ones.
#[derive(Debug, Default)]
pub(crate) struct Credit {
    old: Vec<OrderLine>,
    is_same_buyer: bool,
    pub(crate) old_seats: Vec<Seated>,
    /// The named seats that the old order lacks, by line.
    pub(crate) house: Vec<Seated>,
    /// The SKUs of the new order whose top gets no more units by it.
    exchanged: Vec<SkuId>,
}

impl Ledger {
    /// What an attempt brings by the old order that it carries, and by the paths at `index`.
    pub(crate) fn credit(&self, attempt: &Attempt, index: LogIndex) -> Credit {
        let (Wish::Order { buyer, lines, terms, .. }, true) = (&attempt.wish, attempt.is_change()) else { return Credit::default() };
        let (shop, old_seats) = (self.offers.at(index), attempt.options.seats().to_vec());
        let old = attempt.content.as_ref().map_or_else(Vec::new, |content| shop.implied(&content.lines));
        let mut house = Vec::new();
        for wish in terms.options.seat_preferences().iter().filter(|_| terms.options.is_house()) {
            let Some(map) = self.maps.on_path(shop, wish.sku) else { continue };
            let is_own = |seat: &_| old_seats.iter().any(|own| own.map == map && own.seats.contains(seat));
            let seats: SeatList = wish.seats.iter().copied().filter(|seat| !is_own(seat)).collect();
            house.extend((!seats.is_empty()).then_some(Seated { sku: wish.sku, map, journey: self.maps.route(map), seats }));
        }
        let new = shop.implied(lines);
        let brought = |top| units_of(&old, top) + house.iter().filter(|seated| shop.top(seated.map) == top).map(count).sum::<u64>();
        let exchanged = new.iter().map(|line| line.sku).filter(|sku| units_of(&new, shop.top(*sku)) <= brought(shop.top(*sku))).collect();
        let is_same_buyer = attempt.content.as_ref().is_some_and(|content| content.buyer == *buyer);
        Credit { old, is_same_buyer, old_seats, house, exchanged }
    }
}

impl Credit {
    /// Whether the order adds nothing to the top of this SKU's path.
    pub(crate) fn is_exchange(&self, sku: SkuId) -> bool {
        self.exchanged.contains(&sku)
    }

    /// By how much an order with so many units raises those in all orders.
    pub(crate) fn added(&self, sku: SkuId, units: u64) -> u64 {
        units.saturating_sub(units_of(&self.old, sku))
    }

    /// By how much it raises those of its buyer.
    pub(crate) fn added_to_buyer(&self, sku: SkuId, units: u64) -> u64 {
        if self.is_same_buyer { self.added(sku, units) } else { units }
    }

    /// How many units a refusal adds to the free ones.
    pub(crate) fn counted(&self, sku: SkuId) -> u64 {
        let house: u64 = self.house.iter().filter(|seated| seated.map == sku).map(count).sum();
        units_of(&self.old, sku) + house
    }

    /// How many must be free.
    pub(crate) fn needed(&self, sku: SkuId, units: u64) -> u64 {
        self.added(sku, units).saturating_sub(self.house.iter().filter(|seated| seated.map == sku).map(count).sum())
    }
}

pub(super) fn units_of(lines: &[OrderLine], sku: SkuId) -> u64 {
    lines.iter().filter(|line| line.sku == sku).map(|line| u64::from(line.units)).sum()
}

fn count(seated: &Seated) -> u64 {
    seated.seats.len() as u64
}
