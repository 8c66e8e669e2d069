//! `RaiseLevel`, `RaiseWithMembers`: the cluster uses a higher [`Level`] from this entry on. The level never decreases, because existing
//! entries and snapshots may depend on it.

use std::sync::Arc;

use crate::state::Inventory;
use crate::state::tables::slots::Slots;
use crate::{CommandOutcome, FirstMember, Level, MemberRecords};

impl Inventory {
    /// Raises the level. Without member records it stays below [`Level::L2_MEMBERS`], because that level needs the id of each member's
    /// disk.
    pub(in crate::state) fn raise_level(&mut self, to: Level) -> CommandOutcome {
        let most = if self.member_records.is_empty() { Level::L1_SHOPS } else { to };
        let had_remedies = self.has_remedies();
        self.level = self.level.max(to.min(most));
        if self.has_remedies() && !had_remedies {
            self.begin_remedies();
            self.watch_all_draws();
        }
        if self.level >= Level::L9_YEARS && !self.slots.are_kept() {
            self.slots = Slots::after(self.last_index);
        }
        CommandOutcome::Done
    }

    pub(in crate::state) fn raise_with_members(&mut self, to: Level, first: &[FirstMember]) -> CommandOutcome {
        if self.member_records.is_empty() && to >= Level::L2_MEMBERS {
            self.member_records = Arc::new(MemberRecords::first(&self.members, first));
        }
        self.raise_level(to)
    }
}
