//! `SetSale`: stops or resumes the selling of a SKU at once. A repeated command has no effect. The SKU's version does not change, because
//! the version covers only the settings, and being stopped is not a setting.
//!
//! Opening also ends a pause or a call-off, because released programs see those as a stop.

use crate::state::Inventory;
use crate::state::entry::EntryContext;
use crate::{SkuDone, SkuId, SkuRefusal};

impl Inventory {
    pub(in crate::state) fn set_sale(&mut self, cx: &mut EntryContext, id: SkuId, open: bool) -> Result<SkuDone, SkuRefusal> {
        let sku = self.skus.get(id).ok_or(SkuRefusal::Unknown)?;
        let done = SkuDone { sku: id, version: sku.version, replayed: false, index: cx.index };
        let (changes, ends_halt) = (sku.stopped.is_some() == open, open && sku.halt.is_some());
        // Validation is done: change the state.
        if changes {
            let stopped = (!open).then_some(cx.clock);
            self.touch(cx, id, |sku| (sku.stopped, sku.is_short) = (stopped, false));
        }
        if ends_halt {
            self.set_halt(cx, id, None);
        }
        Ok(done)
    }
}
