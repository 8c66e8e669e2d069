//! Moves of free units: into and out of the stock, and between the pool and the slices. The caller has validated each move.

use std::sync::Arc;

use super::sku::Sku;
use crate::state::Inventory;
use crate::state::entry::EntryContext;
use crate::{EventKind, Grant, SessionId, SkuId};

impl Inventory {
    /// Changes pool and stock by `delta`, and records the event.
    pub(in crate::state) fn move_stock(&mut self, cx: &mut EntryContext, id: SkuId, delta: i64, reason: &str, reference: Option<&str>) {
        let stock = self.touch(cx, id, |sku| {
            sku.adjust(delta);
            sku.stock
        });
        let (reason, reference) = (reason.into(), reference.map(Into::into));
        cx.record(EventKind::Adjusted { sku: id, delta, stock: stock.unwrap_or(0), reason, reference });
    }

    /// Removes all units from the stock of a SKU that is about to be removed. No order may have any of them.
    pub(in crate::state) fn clear_stock(&mut self, cx: &mut EntryContext, id: SkuId) {
        self.pool_slices(cx, id);
        self.touch(cx, id, Sku::clear);
    }

    /// Moves units from the pool into a slice.
    pub(in crate::state) fn grant_slice(&mut self, cx: &mut EntryContext, grant: &Grant) {
        self.touch(cx, grant.sku, |sku| sku.grant(grant.session, grant.units));
        self.sessions.note_slice(grant.session, grant.sku, true);
    }

    /// Moves all slices of a session back to their pools.
    pub(in crate::state) fn pool_slices_of(&mut self, cx: &mut EntryContext, id: SessionId) {
        let Some(session) = self.sessions.get_mut(id) else { return };
        for sku in Arc::unwrap_or_clone(std::mem::take(&mut session.skus)) {
            self.touch(cx, sku, |sku| sku.give_back(id, u64::MAX));
        }
    }

    /// Moves all slices of a SKU back to its pool.
    pub(in crate::state) fn pool_slices(&mut self, cx: &mut EntryContext, id: SkuId) {
        let sliced = self.touch(cx, id, |sku| {
            let sessions: Vec<SessionId> = sku.slices.iter().map(|slice| slice.session).collect();
            sku.pool_all();
            sessions
        });
        for session in sliced.unwrap_or_default() {
            self.sessions.note_slice(session, id, false);
        }
    }
}
