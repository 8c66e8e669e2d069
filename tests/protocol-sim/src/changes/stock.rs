//! Sets stocks as a warehouse job does, from what some node has applied, and checks each outcome against the ledger's numbers.

use holdfast_inventory::{Applied, EventKind, Inventory, MapRefusal, OperatorCommand, SetStock, SkuDone, SkuRefusal};

use super::credit::units_of;
use crate::World;
use crate::ledger::Ledger;
use crate::tally::{Operation, Seen, Tally};
use crate::violation::{Checked, hold};

impl World {
    /// Often two jobs run at once. Now and then one has the key of the job before it.
    pub(super) fn set_stock(&mut self) {
        let sku = self.any_sku();
        for _ in 0..self.random.one([1, 2]) {
            let at = self.random.place(self.nodes.len());
            let (seen, confirmed) = self.nodes[at].inventory.sku(sku).map_or((0, 0), |sku| (sku.stock, sku.confirmed));
            let counted = confirmed + self.random.below(8);
            let stock = self.random.one([counted, counted, counted, seen, seen + 1, confirmed.saturating_sub(1)]);
            let number = self.tally.operations(Operation::SetStock).saturating_sub(self.random.chance(100).into());
            let set = SetStock {
                sku,
                stock,
                if_stock: self.random.chance(700).then_some(seen),
                close_if_short: self.random.chance(400),
                reason: "counted".into(),
                reference: None,
                key: format!("count-{number}").into(),
            };
            for _ in 0..self.random.one([1, 1, 2]) {
                self.operate_with(Operation::SetStock, OperatorCommand::SetStock(set.clone()));
            }
        }
    }
}

impl Ledger {
    /// Takes an entry whose events the ledger has.
    pub(super) fn note_set_stock(
        &mut self,
        set: &SetStock,
        result: Result<SkuDone, SkuRefusal>,
        applied: &Applied,
        head: &Inventory,
        tally: &mut Tally,
    ) -> Checked {
        let (sku, before, after) = (set.sku, self.offers.before(applied.index), self.offers.at(applied.index));
        let (Some(was), Some(now)) = (before.get(sku), after.get(sku)) else {
            hold!(ExactStock, result == Err(SkuRefusal::Unknown), "{set:?} of an unknown SKU comes to {result:?}");
            return Ok(());
        };
        // A line serves after the command.
        let served = applied.events.iter().map(|event| match &event.kind {
            EventKind::Accepted { order, .. } => units_of(&after.implied(&order.lines), sku),
            _ => 0,
        });
        let (stock, numbers) = (self.numbers_at(sku, applied.index)[0].stock, self.numbers_now(sku));
        let in_orders = numbers.held + numbers.confirmed - served.sum::<u64>();
        let is_short = set.stock < in_orders;
        let replayed = result.map(|done| done.replayed);
        // A key may be kept for longer than was promised.
        let is_kept =
            |made| applied.stamp < made + head.params().idempotency_ttl || matches!(replayed, Ok(true) | Err(SkuRefusal::KeyReused));
        let due = match self.changes.set.get(&set.key).filter(|(_, made)| is_kept(*made)) {
            _ if self.maps.on_path(before, sku) == Some(sku) => Err(MapRefusal::StockWithPlan.into()),
            Some((same, _)) if same == set => Ok(true),
            _ if set.stock > head.params().max_stock => Err(SkuRefusal::OutOfBounds),
            Some(_) => Err(SkuRefusal::KeyReused),
            None if set.if_stock.is_some_and(|seen| seen != stock) => Err(SkuRefusal::StockStale { stock }),
            None if is_short && !set.close_if_short => Err(SkuRefusal::AdjustmentRefused { takeable: stock - in_orders }),
            None => Ok(false),
        };
        hold!(ExactStock, replayed == due, "{set:?} finds {stock} with {in_orders} in orders, and comes to {result:?}, not {due:?}");
        let (found, made) = ((stock, was.stopped, was.is_short), (numbers.stock, now.stopped, now.is_short));
        let left = if due == Ok(false) { (set.stock.max(in_orders), was.stopped || is_short, is_short) } else { found };
        hold!(ExactStock, made == left, "{set:?} with {in_orders} in orders turns stock and stop from {found:?} to {made:?}, not {left:?}");
        if made != found {
            self.changes.set.insert(set.key.clone(), (set.clone(), applied.stamp));
            tally.saw(if is_short { Seen::StockShort } else { Seen::StockSet });
        } else if due == Ok(false) {
            hold!(Bounded, !head.has_adjustment(&set.key, applied.stamp), "{set:?} changes nothing, and keeps its key");
        } else if matches!(due, Err(SkuRefusal::StockStale { .. })) {
            tally.saw(Seen::StockStale);
        }
        Ok(())
    }
}
