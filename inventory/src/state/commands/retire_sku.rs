//! `RetireSku`: permanently ends a closed SKU that has no holds, even if it has confirmed orders. Its name becomes free for a new SKU, and
//! its waiting line and seat map are deleted. A sale can be retired only after the SKUs under it.
//!
//! A retired SKU counts as removed, so ordinary lookups do not find it. But its record keeps its unit counts and its sale, and its orders
//! can still be cancelled. Their units return to its pool, where nobody can buy them, and to the sales above it as usual.

use crate::planted::planted;
use crate::state::entry::EntryContext;
use crate::state::{Inventory, Sku};
use crate::{Level, Mode, SkuDone, SkuId, SkuRefusal, Version};

impl Inventory {
    /// Checks that the SKU can be retired now, and returns it. Changes nothing.
    pub fn validate_retirement(&self, id: SkuId, if_version: Option<Version>) -> Result<&Sku, SkuRefusal> {
        let sku = self.sku_of_version(id, if_version)?;
        if self.upwards(id).all(|sku| sku.closed_since(self.clock).is_none()) {
            return Err(SkuRefusal::NotClosed);
        }
        if sku.held > 0 {
            return Err(SkuRefusal::HasHolds { held: sku.held });
        }
        let owed = self.units_owed(sku);
        let owes_refunds = self.level >= Level::CALL_OFF_STOPS_RETIRING && owed > 0;
        planted!(RetireUnrefunded => let owes_refunds = false);
        if owes_refunds {
            return Err(SkuRefusal::InUse { held: 0, confirmed: owed });
        }
        self.validate_removal_by_sales(sku)?;
        Ok(sku)
    }

    /// The last SKU that was retired with this name. The state may still remember the idempotency keys of its orders.
    pub fn retired_sku_id(&self, name: &str) -> Option<SkuId> {
        self.skus.retired_id(name)
    }

    /// The retired SKUs, in ascending order of id.
    pub fn retired_skus(&self) -> impl Iterator<Item = &Sku> {
        self.skus.records().filter(|sku| sku.retired)
    }

    pub(in crate::state) fn retire_sku(
        &mut self,
        cx: &mut EntryContext,
        id: SkuId,
        if_version: Option<Version>,
    ) -> Result<SkuDone, SkuRefusal> {
        let sku = self.validate_retirement(id, if_version)?;
        let done = SkuDone { sku: id, version: sku.version, replayed: false, index: cx.index };
        // Validation is done: change the state.
        self.pool_slices(cx, id);
        self.touch(cx, id, |sku| (sku.mode, sku.retired) = (Mode::Pooled, true));
        self.take_off(cx, id);
        self.note_retired(id);
        Ok(done)
    }
}
