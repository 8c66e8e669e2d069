//! `SetMode`: switches SKUs between pooled and sliced. When a SKU becomes pooled, all its slices return to the pool in this entry. The
//! command has no effect on an unknown SKU, or on one that has the mode already. These SKUs always stay pooled: those with a waiting line
//! or a seating plan, sales, and the SKUs in a sale.

use crate::state::Inventory;
use crate::state::entry::EntryContext;
use crate::{CommandOutcome, Mode, SkuId};

impl Inventory {
    pub(in crate::state) fn set_mode(&mut self, cx: &mut EntryContext, skus: &[SkuId], mode: Mode) -> CommandOutcome {
        for &id in skus {
            if self.skus.get(id).is_some_and(|sku| sku.mode != mode && (mode == Mode::Pooled || !sku.stays_pooled())) {
                self.touch(cx, id, |sku| sku.mode = mode);
                if mode == Mode::Pooled {
                    self.pool_slices(cx, id);
                }
            }
        }
        CommandOutcome::Done
    }
}
