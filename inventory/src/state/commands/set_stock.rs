//! `SetStock`: sets a stock to a number, if it still is the one that the caller has seen. Selling never changes a stock, so that comparison
//! works during a rush.
//!
//! It is an adjustment, with the key and the event of one. A call that changes nothing keeps no key: a warehouse that reports every SKU
//! every minute would use up all keys of a day.
//!
//! A stock never falls below the units of its orders. If the caller asks for less, the SKU may be stopped instead. That keeps expiring holds
//! off sale, so the state needs no count of missing units. Late confirms pass a stop, so the SKU is also marked as short, until it is opened or
//! gets a stock that covers its orders.

use super::adjust_stock::{Change, texts_in_bounds};
use crate::planted::{self, Planted};
use crate::state::entry::EntryContext;
use crate::state::hashing::{Domain, Keyed};
use crate::state::{Inventory, Sku};
use crate::{Fingerprint, Level, MapRefusal, SetStock, SkuDone, SkuRefusal, codec};

impl Inventory {
    pub(in crate::state) fn set_stock(&mut self, cx: &mut EntryContext, set: &SetStock) -> Result<SkuDone, SkuRefusal> {
        let SetStock { sku: id, stock, if_stock, close_if_short, reason, reference, key } = set;
        let sku = self.skus.get(*id).ok_or(SkuRefusal::Unknown)?;
        if sku.has_plan() {
            return Err(MapRefusal::StockWithPlan.into());
        }
        let said = codec::encode(&(id, stock, if_stock, close_if_short, reason, reference));
        let fingerprint = Fingerprint(Keyed::new(self.secret(), Domain::SetStock).bytes(&said).narrow());
        let change = Change { sku: *id, key, fingerprint, reason, reference: reference.as_deref() };
        let is_in_bounds = *stock <= self.params().max_stock && texts_in_bounds(reason, change.reference);
        let done = self.judge_change_of_stock(cx, &change, is_in_bounds)?;
        if done.replayed {
            return Ok(done);
        }
        let Some((delta, is_short)) = self.judge_stock(sku, set)? else { return Ok(done) };

        // Carry out.
        if sku.pool.checked_add_signed(delta).is_none() {
            self.pool_slices(cx, *id);
        }
        self.change_stock(cx, &change, delta, done);
        if is_short && !planted::is(Planted::ShortfallStaysOpen) {
            self.set_sale(cx, *id, false)?;
        }
        if self.level >= Level::CHAINS {
            self.touch(cx, *id, |sku| sku.is_short = is_short);
        }
        Ok(done)
    }

    /// Whether the command would change nothing.
    pub(super) fn has_stock(&self, set: &SetStock) -> bool {
        self.skus.get(set.sku).is_some_and(|sku| self.judge_stock(sku, set) == Ok(None))
    }

    /// The change of the stock, and whether orders have more units than asked for. None if nothing changes.
    fn judge_stock(&self, sku: &Sku, set: &SetStock) -> Result<Option<(i64, bool)>, SkuRefusal> {
        if set.if_stock.is_some_and(|seen| seen != sku.stock) && !planted::is(Planted::IgnoreIfStock) {
            return Err(SkuRefusal::StockStale { stock: sku.stock });
        }
        let in_orders = sku.held + sku.confirmed;
        let is_short = set.stock < in_orders;
        if is_short && !set.close_if_short {
            return Err(SkuRefusal::AdjustmentRefused { takeable: sku.available() });
        }
        let delta = set.stock.max(in_orders).checked_signed_diff(sku.stock).ok_or(SkuRefusal::OutOfBounds)?;
        let (stops, marks) = (is_short && sku.stopped.is_none(), self.level >= Level::CHAINS && is_short != sku.is_short);
        Ok((delta != 0 || stops || marks).then_some((delta, is_short)))
    }
}
