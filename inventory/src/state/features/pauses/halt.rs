//! `Halt`: pauses, resumes or calls off a SKU and everything under it. A repeated command has no effect.
//!
//! A pause is apart from a stop, so its end reopens nothing that an operator, a shortfall or a restore has stopped. Unlike a stop, it does
//! not let the state forget what buyers have bought, and does not let a late confirm pass the line.
//!
//! A call-off is a stop that also refuses joins and payments. It cancels no order before a decision. Its entry tells the cancels that belong
//! to it from earlier ones, so a repeated call-off keeps the first entry.

use crate::state::Inventory;
use crate::state::entry::EntryContext;
use crate::{EntryAt, Halt, HaltChange, SaleRefusal, SkuDone, SkuId, SkuRefusal};

impl Inventory {
    pub(in crate::state) fn halt(&mut self, cx: &mut EntryContext, id: SkuId, change: HaltChange) -> Result<SkuDone, SkuRefusal> {
        let (sku, now) = (self.skus.get(id).ok_or(SkuRefusal::Unknown)?, EntryAt { index: cx.index, stamp: cx.clock });
        let halt = match (change, sku.halt) {
            (HaltChange::Pause, Some(Halt::Paused(_))) | (HaltChange::CallOff, Some(Halt::CalledOff(_))) => sku.halt,
            (_, Some(Halt::CalledOff(_))) => return Err(SaleRefusal::CalledOff.into()),
            (HaltChange::Pause, None) if !self.has_room_for_pause(id) => return Err(SaleRefusal::TooManyPauses.into()),
            (HaltChange::Pause, None) => Some(Halt::Paused(now)),
            (HaltChange::Resume, _) => None,
            (HaltChange::CallOff, _) => Some(Halt::CalledOff(now)),
        };
        let done = SkuDone { sku: id, version: sku.version, replayed: halt == sku.halt, index: cx.index };
        // Validation is done: change the state.
        if !done.replayed {
            self.set_halt(cx, id, halt);
            if change == HaltChange::CallOff {
                self.touch(cx, id, |sku| _ = sku.stopped.get_or_insert(now.stamp));
            }
        }
        Ok(done)
    }
}
