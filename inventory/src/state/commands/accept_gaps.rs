//! `AcceptGaps`: records which history is permanently lost. The state cannot see the members' order logs, so it trusts the node that
//! queried them and proposed the command.

use std::sync::Arc;

use crate::state::Inventory;
use crate::state::entry::EntryContext;
use crate::{AcceptedGaps, CommandOutcome, Gap};

impl Inventory {
    /// The gaps in history that an operator has accepted.
    pub fn accepted_gaps(&self) -> &AcceptedGaps {
        &self.gaps
    }

    pub(in crate::state) fn accept_gaps(&mut self, cx: &EntryContext, lost: &[Gap]) -> CommandOutcome {
        self.gaps = Arc::new(self.gaps.replaced(lost, cx.index, cx.clock));
        CommandOutcome::Done
    }
}
