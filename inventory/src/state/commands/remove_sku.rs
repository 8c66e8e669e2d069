//! `RemoveSku`: removes a SKU that has no held or confirmed units. The units in its pool and slices leave the stock, with an adjustment
//! event. Its waiting line is deleted too; from [`Level::L6_SAFEGUARDS`] on, the removal is refused while buyers wait. The name becomes
//! free for a new SKU. A sale can be removed only after the SKUs under it.
//!
//! The SKU's record is kept, so that its id is never reused and history can still show its name. All other lookups fail: orders, grants and
//! adjustments in flight are refused or have no effect, as for an unknown SKU.

use crate::state::entry::EntryContext;
use crate::state::{Inventory, Sku};
use crate::{EventKind, Level, SKU_REMOVED, SkuDone, SkuId, SkuRefusal, Version};

impl Inventory {
    pub(in crate::state) fn remove_sku(
        &mut self,
        cx: &mut EntryContext,
        id: SkuId,
        if_version: Option<Version>,
    ) -> Result<SkuDone, SkuRefusal> {
        let sku = self.validate_removal(cx, id, if_version)?;
        let done = SkuDone { sku: id, version: sku.version, replayed: false, index: cx.index };
        let stock = sku.stock;
        // Validation is done: change the state.
        self.clear_stock(cx, id);
        self.take_off(cx, id);
        if stock > 0 {
            let delta = 0_i64.saturating_sub_unsigned(stock);
            cx.record(EventKind::Adjusted { sku: id, delta, stock: 0, reason: SKU_REMOVED.into(), reference: None });
        }
        Ok(done)
    }

    /// Takes a SKU out of its sale, deletes its waiting line and its seat map, and frees its name. It must have no slices.
    pub(super) fn take_off(&mut self, cx: &mut EntryContext, id: SkuId) {
        let Some(sku) = self.skus.get(id) else { return };
        self.note_in_sale(id, sku.sale(), false);
        self.touch(cx, id, |sku| sku.waiting = None);
        self.set_halt(cx, id, None);
        self.remedies.note_removed(id);
        self.lines.remove(id);
        self.maps.remove(id);
        self.skus.remove(id);
    }

    /// Looks up a SKU. Refuses if `if_version`, the version that the caller has seen, is given and is not the SKU's current version.
    pub(in crate::state) fn sku_of_version(&self, id: SkuId, if_version: Option<Version>) -> Result<&Sku, SkuRefusal> {
        let sku = self.skus.get(id).ok_or(SkuRefusal::Unknown)?;
        if if_version.is_some_and(|version| version != sku.version) {
            return Err(SkuRefusal::VersionStale { version: sku.version });
        }
        Ok(sku)
    }

    /// A catch-up does not repeat that buyers have left a line.
    fn validate_removal(&self, cx: &EntryContext, id: SkuId, if_version: Option<Version>) -> Result<&Sku, SkuRefusal> {
        let sku = self.sku_of_version(id, if_version)?;
        if sku.held + sku.confirmed > 0 {
            return Err(SkuRefusal::InUse { held: sku.held, confirmed: sku.confirmed });
        }
        self.validate_removal_by_sales(sku)?;
        match self.waiting_in_all_phases(id) {
            waiting @ 1.. if self.level >= Level::LINE_GUARDS_REMOVAL && !cx.is_repeated => Err(SkuRefusal::BuyersWait { waiting }),
            _ => Ok(sku),
        }
    }
}
