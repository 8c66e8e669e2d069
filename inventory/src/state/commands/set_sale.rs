//! `SetSale`, `Open`, `EndClose`: stop or resume the selling of a SKU at once. The SKU's version does not change, because the version covers only the
//! settings, and being stopped is not a setting.
//!
//! `EndClose` never ends a halt, and is what a plain opening proposes from level 16 on. `SetSale` and `Open` also end a pause or a call-off.
//! But from level 14 on, if the SKU was closed during its halt, they end only that close. Only the key of `Open` tells its retry from a
//! second opening.

use crate::planted::planted;
use crate::state::Inventory;
use crate::state::entry::EntryContext;
use crate::{Fingerprint, Level, SkuDone, SkuId, SkuRefusal};

impl Inventory {
    pub(in crate::state) fn set_sale(&mut self, cx: &mut EntryContext, id: SkuId, open: bool) -> Result<SkuDone, SkuRefusal> {
        let sku = self.skus.get(id).ok_or(SkuRefusal::Unknown)?;
        let done = SkuDone { sku: id, version: sku.version, replayed: false, index: cx.index };
        let (is_halted, keeps_halt) = (sku.halt.is_some(), self.is_closed_since_halt(id));
        planted!(OpenEndsAnyHalt => let keeps_halt = false);
        // A SKU that is called off is always stopped.
        let stopped = if open { sku.stopped.filter(|_| keeps_halt && sku.is_called_off()) } else { Some(cx.clock) };
        // Validation is done: change the state.
        if sku.stopped.is_some() == open {
            self.touch(cx, id, |sku| (sku.stopped, sku.is_short) = (stopped, false));
        }
        if is_halted && self.level >= Level::OPEN_KEEPS_HALT {
            self.touch(cx, id, |_| ());
            self.remedies.set_closed_later(id, !open);
        }
        if open && is_halted && !keeps_halt {
            self.set_halt(cx, id, None);
        }
        Ok(done)
    }

    pub(super) fn open_once(&mut self, cx: &mut EntryContext, id: SkuId, key: Fingerprint) -> Result<SkuDone, SkuRefusal> {
        let version = self.skus.get(id).ok_or(SkuRefusal::Unknown)?.version;
        if self.is_closed_since_halt(id) {
            self.remedies.note_opening(id, key);
        } else if self.remedies.was_opened_by(id, key) || self.is_set_to(id, true) {
            return Ok(SkuDone { sku: id, version, replayed: true, index: cx.index });
        }
        self.set_sale(cx, id, true)
    }

    pub(super) fn end_close(&mut self, cx: &mut EntryContext, id: SkuId) -> Result<SkuDone, SkuRefusal> {
        let sku = self.skus.get(id).ok_or(SkuRefusal::Unknown)?;
        let is_closed = self.is_closed_since_halt(id) || sku.stopped.is_some() && !sku.is_called_off();
        if !is_closed {
            return Ok(SkuDone { sku: id, version: sku.version, replayed: true, index: cx.index });
        }
        if sku.halt.is_some() {
            self.remedies.set_closed_later(id, true);
        }
        self.set_sale(cx, id, true)
    }

    /// Whether opening the SKU, or else stopping it, would change nothing.
    pub(super) fn is_set_to(&self, id: SkuId, open: bool) -> bool {
        self.skus.get(id).is_some_and(|sku| match sku.halt {
            _ if open => !sku.is_stopped(),
            Some(_) if self.level >= Level::OPEN_KEEPS_HALT => self.is_closed_since_halt(id),
            _ => sku.stopped.is_some(),
        })
    }
}
