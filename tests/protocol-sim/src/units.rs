//! Counts the units of SKUs and of buyers in the ledger, and checks both against their bounds.

use holdfast_inventory::{Applied, Inventory, LogIndex, OrderLine, Status};

use super::changes::Credit;
use super::ledger::Ledger;
use super::violation::{Checked, hold};

impl Ledger {
    /// Moves units of an order from one status to the next, of the SKUs on its paths and of its buyer.
    pub(super) fn count(
        &mut self,
        applied: &Applied,
        head: &Inventory,
        (from, to): (Option<Status>, Status),
        buyer: &str,
        (lines, credit): (&[OrderLine], &Credit),
    ) -> Checked {
        // Holds expire before the command of their entry, which may move their goods.
        let was_live = from.is_some_and(Status::is_live);
        let shop = if was_live { self.offers.before(applied.index) } else { self.offers.at(applied.index) };
        for line in shop.implied(lines) {
            let units = u64::from(line.units);
            let numbers = &mut self.numbers[line.sku.0 as usize];
            let mut now = numbers[numbers.len() - 1];
            now.index = applied.index;
            let is_held = |status: Status| matches!(status, Status::Held { .. });
            if let Some(from) = from.filter(|from| from.is_live()) {
                let place = if is_held(from) { &mut now.held } else { &mut now.confirmed };
                *place -= units;
            }
            if to.is_live() {
                let place = if is_held(to) { &mut now.held } else { &mut now.confirmed };
                *place += units;
            }
            numbers.push(now);
            hold!(NoOversell, now.held + now.confirmed <= now.stock, "{} is sold {} of {}", line.sku, now.held + now.confirmed, now.stock);
            if was_live != to.is_live() {
                let bought = self.bought.entry((buyer.to_owned(), line.sku)).or_insert_with(|| vec![(LogIndex(0), 0)]);
                let before = bought[bought.len() - 1].1;
                let after = if to.is_live() { before + line.units } else { before - line.units };
                bought.push((applied.index, after));
                let limit = head.sku(line.sku).and_then(|sku| sku.settings.per_buyer_limit);
                let is_within = !to.is_live() || credit.added_to_buyer(line.sku, units) == 0 || limit.is_none_or(|limit| after <= limit);
                hold!(BuyerLimit, is_within, "{buyer} has {after} of {}, more than {limit:?}", line.sku);
                self.recounted.push((buyer.to_owned(), line.sku, after));
            }
        }
        Ok(())
    }
}
