//! Draws the settings and operations of a run that lasts for years.

use holdfast_inventory::{Millis, Secret};

use crate::plan::{RunPlan, half_of};
use crate::random::Random;
use crate::tally::{Fault, Operation};

/// Values of `cancel_window`. With most of them an order is forgotten with its key.
pub(super) const WINDOWS: [u64; 5] = [1, 1, 60_000, 200_000, 3_600_000];

/// The first `max_hold_ttl`. No SKU of a run asks for more.
pub(super) const LONGEST_HOLD: u64 = 10_000;

/// The secret decides the slots. With this one six pairs of the entries 11 to 46 give their first orders the same slot, where most secrets
/// have none. It is the best of the first twelve million numbers.
const COLLIDING: Secret = Secret(4_204_740_u128.to_le_bytes());

impl RunPlan {
    /// Lets orders grow old, and shops cancel them.
    pub(crate) fn draw_years(&mut self, random: &mut Random) {
        // A change of settings is judged with all others, so these are what a configuration may have.
        let params = &mut self.params;
        (params.idempotency_ttl, params.idempotency_after_end) = (Millis(60_000), Millis(500));
        params.cancel_window = Millis(random.one(WINDOWS));
        params.max_orders = params.max_orders.max(12);
        params.max_orders_per_buyer = params.max_orders_per_buyer.min(u32::try_from(params.max_orders).unwrap_or(u32::MAX));
        params.sliced_above_per_node = params.sliced_above_per_node.max(params.pooled_below_per_node + 1);
        (params.default_hold_ttl, params.max_hold_ttl) = (Millis(1), Millis(LONGEST_HOLD));
        self.secret = COLLIDING;
        if !self.uses_lines() && random.chance(150) {
            self.draw_lines(random, true);
        }
        let stock = random.one([2, 6, 20, 100]);
        for (create, _) in &mut self.skus {
            create.stock = create.stock.max(stock);
        }
        if random.chance(700) {
            self.sell_freely();
        }
        self.most_units = self.most_units.max(random.one([1, 2, 4]));
        self.operate_every = self.operate_every.min(Millis(5));
        self.lasts = Millis(300);
        self.operations.extend([Operation::CancelOld; 3]);
        self.operations.extend([Operation::PassTime, Operation::Order, Operation::Order]);
        let rest = [Operation::SetParams, Operation::Retire, Operation::Erase, Operation::Erase, Operation::Restore, Operation::Confirm];
        self.operations.extend(half_of(random, &rest));
        if !self.faults.is_empty() {
            self.faults.push(Fault::SnapshotJump);
        }
    }

    /// If the run erases at all, it erases paid orders while the state remembers them.
    pub(crate) fn erase_paid_orders(&mut self) {
        if self.operations.contains(&Operation::Erase) {
            self.params.cancel_window = Millis(3_600_000);
            self.operations.extend([Operation::Pay, Operation::Pay, Operation::Erase].repeat(2));
        }
    }

    /// Few orders are refused, so that there are many to cancel or to seat.
    pub(crate) fn sell_freely(&mut self) {
        (self.params.max_orders, self.params.max_orders_per_buyer) = (1_000, 1_000);
        for (create, _) in &mut self.skus {
            create.stock = create.stock.max(20);
            create.settings.per_buyer_limit = create.settings.per_buyer_limit.map(|limit| limit.map(|units| units * 8));
            create.settings.closes_at = None;
        }
        self.operations.retain(|operation| !matches!(operation, Operation::StopSale | Operation::Settings));
    }

    /// Whether its orders grow old.
    pub(crate) fn has_years(&self) -> bool {
        self.operations.contains(&Operation::CancelOld)
    }
}
