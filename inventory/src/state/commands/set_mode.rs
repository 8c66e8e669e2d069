//! `SetMode`: switches SKUs between pooled and sliced. When a SKU becomes pooled, all its slices return to the pool in this entry. No
//! effect on an unknown SKU, or one that has the mode already. A SKU with a line or a plan, a sale, and the SKUs in a sale stay pooled.

use crate::state::Inventory;
use crate::state::entry::EntryContext;
use crate::{CommandOutcome, Mode, SessionId, SkuId};

impl Inventory {
    pub(in crate::state) fn set_mode(&mut self, cx: &mut EntryContext, skus: &[SkuId], mode: Mode) -> CommandOutcome {
        for &id in skus {
            let Some(sku) = self.skus.get(id).filter(|sku| sku.mode != mode && (mode == Mode::Pooled || !sku.stays_pooled())) else {
                continue;
            };
            let sliced: Vec<SessionId> = sku.slices.iter().map(|slice| slice.session).collect();
            // Carry out.
            self.touch(cx, id, |sku| {
                sku.mode = mode;
                if mode == Mode::Pooled {
                    sku.pool_all();
                }
            });
            if mode == Mode::Pooled {
                for session in sliced {
                    self.sessions.note_slice(session, id, false);
                }
            }
        }
        CommandOutcome::Done
    }
}
