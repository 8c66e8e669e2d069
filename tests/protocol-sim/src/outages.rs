//! What an outage does to the holds of the ledger. In these runs, time that passes at once is an outage.

use std::collections::BTreeMap;

use holdfast_inventory::{Applied, Inventory, Millis, OrderRef, Stamp, Status};

use super::offers::Shop;
use super::postponements::Postponements;
use super::sold::Sold;
use super::tally::{Seen, Tally};

const GAP: Millis = Millis(12_000);
const MOST_BONUS: u64 = 600_000;

#[derive(Debug)]
pub(super) struct Outages {
    /// The clock after the entry before.
    before: Stamp,
    bonuses: BTreeMap<OrderRef, u64>,
}

impl Outages {
    pub(super) fn new(head: &Inventory) -> Self {
        Self { before: head.clock(), bonuses: BTreeMap::new() }
    }

    /// Takes an entry, before its events.
    pub(super) fn note(
        &mut self,
        applied: &Applied,
        (postponements, shop): (&Postponements, Shop<'_>),
        orders: &mut BTreeMap<OrderRef, Sold>,
        tally: &mut Tally,
    ) {
        let began = std::mem::replace(&mut self.before, applied.stamp);
        let away = applied.stamp - began;
        for (order, sold) in orders.iter_mut().filter(|_| away > GAP) {
            if let Status::Held { until, extended } = sold.status()
                && until > began
            {
                let gained = self.bonuses.entry(*order).or_default();
                let bonus = away.0.min(MOST_BONUS - *gained);
                *gained += bonus;
                let lost = applied.stamp - postponements.stand_until(*order, sold, shop, began).min(applied.stamp);
                sold.statuses.push((applied.index, Status::Held { until: until + lost + Millis(bonus), extended }));
                tally.saw(Seen::KeptThroughOutage);
            }
        }
    }
}
