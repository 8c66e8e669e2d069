//! `Grant`: moves units from the pool into slices. A grant has no effect if its session is not open, its SKU is pooled, or the pool has too
//! few units. So the leader may use any strategy for grants without risk, and a late grant does no harm.

use crate::state::Inventory;
use crate::state::entry::EntryContext;
use crate::{CommandOutcome, Grant, Mode};

impl Inventory {
    pub(in crate::state) fn grant(&mut self, cx: &mut EntryContext, grants: &[Grant]) -> CommandOutcome {
        for grant in grants {
            if self.may_grant(grant) {
                self.grant_slice(cx, grant);
            }
        }
        CommandOutcome::Done
    }

    fn may_grant(&self, grant: &Grant) -> bool {
        let Some(sku) = self.skus.get(grant.sku) else { return false };
        grant.units > 0 && sku.mode == Mode::Sliced && grant.units <= sku.pool && self.sessions.is_open(grant.session)
    }
}
