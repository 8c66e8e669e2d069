//! Retires SKUs, and checks that only a finished one is retired. The ledger goes on to compare its numbers.

use holdfast_inventory::{Command, Inventory, Millis, MonotonicTime, OperatorCommand, SaleRefusal, SkuDone, SkuId, SkuRefusal};

use crate::World;
use crate::ledger::Ledger;
use crate::node;
use crate::tally::{Operation, Seen, Tally};
use crate::violation::{Checked, hold};

impl World {
    /// Mostly stops the SKU first. A sale is mostly retired after the SKUs under it, in commands that may overtake each other.
    pub(crate) fn retire(&mut self) {
        // The first half of a run sells.
        if self.now.since(MonotonicTime(0)) < Millis(self.plan.lasts.0 / 2) {
            return;
        }
        let top = if self.random.chance(400) { self.any_line() } else { self.any_sku() };
        let is_thorough = self.random.chance(700);
        self.retire_from(top, is_thorough);
    }

    /// `is_thorough`: stops the SKU, and retires those under it too.
    pub(crate) fn retire_from(&mut self, top: SkuId, is_thorough: bool) {
        if is_thorough && self.head.sku(top).is_some_and(|sku| sku.stopped.is_none()) {
            self.command(Operation::StopSale, &Command::SetSale { sku: top, open: false });
        }
        let under = if is_thorough { self.head.skus_under(top) } else { Vec::new() };
        for sku in under.into_iter().rev().chain([top]) {
            self.operate_with(Operation::Retire, OperatorCommand::RetireSku { sku, if_version: None });
        }
    }
}

/// The SKU that a command retires.
pub(crate) fn retired_by(command: &Command<'_>) -> Option<SkuId> {
    let Command::Operate(command) = command else { return None };
    if let OperatorCommand::RetireSku { sku, .. } = **command { Some(sku) } else { None }
}

/// Judges the last entry of `head`. The ledger has its settings, and nothing else of it yet.
pub(crate) fn judge(sku: SkuId, result: Result<SkuDone, SkuRefusal>, ledger: &Ledger, head: &Inventory, tally: &mut Tally) -> Checked {
    let (before, after) = (ledger.offers.before(head.last_index()), ledger.offers.at(head.last_index()));
    let holds = head.sku_or_removed(sku).map_or(0, |sku| sku.held);
    let is_closed = before.path(sku).filter_map(|on| before.get(on)).any(|offer| offer.is_closed(head.clock()));
    let line_runs = before.top(sku) != sku && ledger.turns.runs(before.top(sku)) == Some(true);
    let is_empty = !before.all().any(|(_, offer)| offer.sale() == Some(sku));
    let is_true = match result {
        Err(SkuRefusal::Unknown) => before.get(sku).is_none(),
        Err(SkuRefusal::NotClosed) => !is_closed,
        Err(SkuRefusal::HasHolds { held: told }) => told == holds && holds > 0,
        Err(SkuRefusal::Sale(SaleRefusal::LineRuns)) => line_runs,
        Err(SkuRefusal::Sale(SaleRefusal::NotEmpty { .. })) => !is_empty,
        Err(_) => false,
        Ok(_) => is_closed && holds == 0 && !line_runs && is_empty,
    };
    hold!(RetiredStays, is_true, "retiring {sku} comes to {result:?}, with {holds} held: {:?}", before.get(sku));
    let changed: Vec<SkuId> = after.ids().filter(|id| before.get(*id) != after.get(*id)).collect();
    hold!(RetiredStays, changed == result.ok().map(|_| sku).as_slice(), "retiring {sku} comes to {result:?}, and changes {changed:?}");
    if result.is_err() {
        tally.saw(Seen::RetireRefused);
        return Ok(());
    }
    let record = head.sku_or_removed(sku).filter(|record| record.retired && head.sku_id(record.name.as_str()).is_none());
    hold!(RetiredStays, record.is_some(), "{sku} is retired, and is {:?}", head.sku_or_removed(sku));
    tally.saw(if before.is_sale(sku) { Seen::SaleRetired } else { Seen::GoodsRetired });
    node::copy(head).map(drop)
}
