//! `SetStock`: sets a SKU's stock to an absolute number, optionally only if it still has the value that the caller has seen
//! (compare-and-set). Selling never changes the stock, so the comparison works even during a rush.
//!
//! The command is an adjustment: it has an idempotency key and records an adjustment event. A call that changes nothing stores no key.
//! Otherwise a warehouse that reports every SKU every minute would fill the table of keys.
//!
//! The stock never falls below the held and confirmed units. If the caller asks for less, it can choose to have the SKU stopped instead of
//! getting a refusal. Stopping keeps the units of expiring holds off sale, so the state need not count the missing units. A late confirm
//! succeeds even on a stopped SKU, so the SKU also gets the flag `is_short`, which refuses late confirms. The flag stays until the SKU is
//! reopened or gets a stock that covers its orders.

use super::adjust_stock::{Change, texts_in_bounds};
use crate::planted::planted;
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
        let done = self.validate_change_of_stock(cx, &change, is_in_bounds)?;
        if done.replayed {
            return Ok(done);
        }
        let Some((delta, is_short)) = self.validate_stock(sku, set)? else { return Ok(done) };

        // Validation is done: change the state.
        if sku.pool.checked_add_signed(delta).is_none() {
            self.pool_slices(cx, *id);
        }
        self.change_stock(cx, &change, delta, done);
        let closes = is_short;
        planted!(ShortfallStaysOpen => let closes = false);
        if closes {
            self.set_sale(cx, *id, false)?;
        }
        if self.level >= Level::SHORTFALLS {
            self.touch(cx, *id, |sku| sku.is_short = is_short);
        }
        Ok(done)
    }

    /// Whether the command would change nothing.
    pub(super) fn has_stock(&self, set: &SetStock) -> bool {
        self.skus.get(set.sku).is_some_and(|sku| self.validate_stock(sku, set) == Ok(None))
    }

    /// Validates the command. Returns the change of the stock, and whether the requested stock is less than the held and confirmed units.
    /// None if the command changes nothing.
    fn validate_stock(&self, sku: &Sku, set: &SetStock) -> Result<Option<(i64, bool)>, SkuRefusal> {
        let is_stale = set.if_stock.is_some_and(|seen| seen != sku.stock);
        planted!(IgnoreIfStock => let is_stale = false);
        if is_stale {
            return Err(SkuRefusal::StockStale { stock: sku.stock });
        }
        let in_orders = sku.held + sku.confirmed;
        let is_short = set.stock < in_orders;
        if is_short && !set.close_if_short {
            return Err(SkuRefusal::AdjustmentRefused { takeable: sku.available() });
        }
        let delta = set.stock.max(in_orders).checked_signed_diff(sku.stock).ok_or(SkuRefusal::OutOfBounds)?;
        let (stops, marks) = (is_short && sku.stopped.is_none(), self.level >= Level::SHORTFALLS && is_short != sku.is_short);
        Ok((delta != 0 || stops || marks).then_some((delta, is_short)))
    }
}
