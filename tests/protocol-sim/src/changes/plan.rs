//! Draws the operations of a run that changes what is sold.

use holdfast_inventory::Millis;

use crate::plan::{RunPlan, half_of};
use crate::random::Random;
use crate::tally::Operation;

impl RunPlan {
    /// Comes after all else. It adds lines and seats to many runs, because most rules of a change are about these.
    pub(crate) fn draw_changes(&mut self, random: &mut Random) {
        if !self.uses_lines() && random.chance(200) {
            self.draw_lines(random, true);
        }
        if !self.has_seats() && random.chance(500) {
            self.sell_freely();
        }
        if !self.has_seats() && random.chance(300) {
            self.draw_seats(random);
        }
        if random.chance(800) {
            (self.params.max_orders, self.params.max_orders_per_buyer) = (1_000, 1_000);
        }
        for (create, _) in &mut self.skus[self.sales..] {
            create.settings.hold_ttl = random.one([create.settings.hold_ttl, Some(Millis(40)), Some(Millis(150))]);
        }
        self.most_units = self.most_units.max(2);
        self.operate_every = self.operate_every.min(Millis(5));
        self.operations.extend([Operation::Replace; 4]);
        self.operations.extend([Operation::Confirm, Operation::Cancel]);
        let rest = [Operation::SetStock, Operation::Pay, Operation::ReturnPart, Operation::Repeat, Operation::Settings];
        self.operations.extend(half_of(random, &rest));
        if self.has_seats() {
            self.operations.extend([Operation::SellHouse, Operation::Block]);
            self.operations.extend([Operation::ChangePlans].repeat(random.one([0, 0, 0, 3, 3])));
        }
        if !self.has_years() && random.chance(120) {
            self.operations.push(Operation::Rush);
            (self.params.max_batch_requests, self.desk.max_batch_requests, self.desk.max_waiting) = (8_192, 8_192, 1_000);
        }
    }

    /// Whether it replaces orders, and cancels keep units off sale.
    pub(crate) fn has_changes(&self) -> bool {
        self.operations.contains(&Operation::Replace)
    }
}
