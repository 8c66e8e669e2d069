//! `Member`: changes the member records, which describe the desired membership. The leader's
//! [`membership_reconciler`](crate::membership_reconciler) then changes the Raft membership to match.

use std::sync::Arc;

use crate::state::Inventory;
use crate::state::entry::EntryContext;
use crate::{MemberCommand, MemberDone, MemberRefusal};

impl Inventory {
    pub(in crate::state) fn change_member(&mut self, cx: &EntryContext, command: &MemberCommand) -> Result<MemberDone, MemberRefusal> {
        let next = self.member_records.after_at(self.level, command)?;
        // Validation is done: change the state.
        let changed = next != *self.member_records;
        if changed {
            self.member_records = Arc::new(next);
        }
        Ok(MemberDone { node: command.node(), changed, index: cx.index })
    }
}
