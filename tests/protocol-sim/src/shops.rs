//! Orders on terms of their own, partial returns, longer holds and removed SKUs.

use holdfast_inventory::{Command, Millis, MoreSettings, OrderLine, OrderLines, OrderOptions, OrderRef, PatchSku, SettingsPatch, Status};

use super::World;
use super::buyers::Intent;
use super::history::{Terms, Wish};
use super::tally::Operation;

impl World {
    pub(super) fn own_terms(&mut self) -> Terms {
        let hold_ttl = self.random.one([None, None, Some(0), Some(1), Some(20), Some(100), Some(5_000)]).map(Millis);
        let reference = self.random.one([None, Some("web-1"), Some("web-2")]);
        let metadata = self.random.one([None, Some(r#"{"gift":true}"#)]);
        let confirm = hold_ttl.is_none() && self.random.chance(300);
        Terms { confirm, options: OrderOptions::of_order(hold_ttl, reference, metadata) }
    }

    /// Some units of an order go back. Sometimes two clerks return some at once, and neither knows of the other.
    pub(super) fn return_part(&mut self) {
        if let Some(order) = self.late_order() {
            self.return_part_of(order);
        }
    }

    pub(super) fn return_part_of(&mut self, order: OrderRef) {
        let sold = &self.ledger.orders[&order];
        let (had, is_sold) = (sold.lines_now().clone(), sold.status() == Status::Confirmed);
        let sale = self.shop().path(had[0].sku).nth(1);
        let cancels = is_sold != self.random.chance(50);
        for _ in 0..self.random.one([1, 1, 2]) {
            let mut lines = OrderLines::new();
            for line in &had {
                // Now and then one unit more than there is.
                let most = u64::from(line.units) + u64::from(self.random.chance(100));
                let units = u32::try_from(self.random.between(0, most)).unwrap_or_default();
                if units > 0 {
                    lines.push(OrderLine { units, ..*line });
                }
            }
            // A return that names the sale must not lower the buyer's count there.
            if let Some(sale) = sale.filter(|_| self.random.chance(200)) {
                lines.truncate(self.random.place(2));
                lines.push(OrderLine { sku: sale, units: 1 });
            }
            lines.sort_unstable();
            if !lines.is_empty() {
                self.return_lines(order, cancels, lines);
            }
        }
    }

    /// Sometimes the same request goes to two nodes.
    fn return_lines(&mut self, order: OrderRef, cancels: bool, lines: OrderLines) {
        let key = format!("part-{}", self.intents.len());
        let seats = self.seats_to_return(order, &lines);
        let writes_off = cancels && self.writes_off();
        self.intents.push(Intent { wish: Wish::Part { key, order, cancels, lines, seats, writes_off }, tries: 0 });
        let intent = self.intents.len() - 1;
        self.tally.did(Operation::ReturnPart);
        self.try_order(intent);
        if self.random.chance(300) {
            self.try_order(intent);
        }
    }

    pub(super) fn allow_longer_holds(&mut self) {
        let sku = self.any_sku();
        let Some(if_version) = self.head.sku(sku).map(|sku| sku.version) else { return };
        let max_hold_ttl = Some(self.random.one([None, Some(Millis(0)), Some(Millis(100)), Some(Millis(10_000))]));
        let patch = PatchSku { sku, if_version, settings: SettingsPatch::default() };
        self.command(Operation::LongestHold, &Command::PatchSkuWith { patch, more: MoreSettings { max_hold_ttl } });
    }

    pub(super) fn remove_sku(&mut self) {
        let sku = self.any_sku();
        if sku != self.plan.first_goods() {
            self.command(Operation::RemoveSku, &Command::RemoveSku { sku, if_version: None });
        }
    }
}
