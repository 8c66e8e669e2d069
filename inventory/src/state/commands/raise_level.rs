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
        let most = if self.member_records.is_empty() { Level::LAST_WITHOUT_MEMBER_RECORDS } else { to };
        let had_remedies = self.level >= Level::REMEDIES_ARE_STORED;
        let had_decisions = self.level >= Level::CALL_OFFS_FINISH;
        self.level = self.level.max(to.min(most));
        if self.level >= Level::REMEDIES_ARE_STORED && !had_remedies {
            self.begin_remedies();
            self.watch_all_draws();
        }
        if self.level >= Level::CANCEL_AT_ANY_AGE && !self.slots.are_kept() {
            self.slots = Slots::after(self.last_index);
        }
        if self.level >= Level::REFUND_RECORDS {
            self.refunds_begin.get_or_insert(self.last_index);
        }
        if self.level >= Level::CALL_OFFS_FINISH && !had_decisions {
            self.begin_decisions();
        }
        CommandOutcome::Done
    }

    pub(in crate::state) fn raise_with_members(&mut self, to: Level, first: &[FirstMember]) -> CommandOutcome {
        if self.member_records.is_empty() && to >= Level::MEMBER_RECORDS {
            self.member_records = Arc::new(MemberRecords::first(&self.members, first));
        }
        self.raise_level(to)
    }
}
