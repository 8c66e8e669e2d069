//! Replaces the set of members, including learners. A dropped node loses its session in this entry, and its slices return to the pool. So
//! an order proposed by that node is accepted only if it was applied before this entry.

use std::sync::Arc;

use crate::planted::planted;
use crate::state::Inventory;
use crate::state::entry::EntryContext;
use crate::{CommandOutcome, Level, Membership, NodeId, SessionId, Standing};

impl Inventory {
    pub(in crate::state) fn set_members(&mut self, cx: &mut EntryContext, membership: Membership) -> CommandOutcome {
        let dropped = |node: &NodeId| !membership.has(*node);
        let gone: Vec<SessionId> =
            self.sessions.iter().filter(|session| session.open && dropped(&session.node)).map(|session| session.id).collect();
        for session in gone {
            planted!(KeepSessionOfRemoved => continue);
            self.shut(cx, session);
        }
        self.members = membership.members.as_slice().into();
        if self.level >= Level::MEMBER_RECORDS {
            Arc::make_mut(&mut self.member_records).follow(membership);
            self.forget_sessions();
        }
        CommandOutcome::MembersSet
    }

    /// Forgets the sessions of removed members. Each session keeps the outcomes of its last batch. A snapshot stores all sessions in its
    /// first part (`Head`), and hundreds of them would exceed the size limit of a part.
    fn forget_sessions(&mut self) {
        for record in self.member_records.iter().filter(|record| self.member_records.standing(record.node) == Some(Standing::Gone)) {
            self.sessions.remove(record.node);
        }
    }
}
