//! `Return`: moves units from the session's own slice back to the pool. A request for more than the slice has returns the whole slice.

use crate::state::Inventory;
use crate::state::entry::EntryContext;
use crate::state::ledger::requests::batch::Proposer;
use crate::{Outcome, SkuId};

impl Inventory {
    pub(super) fn return_units(&mut self, cx: &mut EntryContext, proposer: Proposer, id: SkuId, units: u64) -> Outcome {
        let slice = self.skus.get(id).map_or(0, |sku| sku.slice(proposer.session));
        let units = units.min(slice);
        if units > 0 {
            self.touch(cx, id, |sku| sku.give_back(proposer.session, units));
            self.sessions.note_slice(proposer.session, id, units < slice);
        }
        Outcome::Returned { sku: id, units }
    }
}
