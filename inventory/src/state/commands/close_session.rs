//! `CloseSession`: reclaims a node's session, which fences the node. No later batch of the session is applied, and all its slices return to
//! the pool in this entry.
//!
//! A slice belongs to a session, and only a log entry closes a session. A lease that expires by time would need synchronized clocks,
//! whereas a log entry needs none. This design has two costs: a paused node's units cannot be sold until it is reclaimed after 2 s, and
//! every response waits until the node has applied the request's entry.

use crate::state::Inventory;
use crate::state::entry::EntryContext;
use crate::{CommandOutcome, SessionId};

impl Inventory {
    pub(in crate::state) fn close_session(&mut self, cx: &mut EntryContext, session: SessionId) -> CommandOutcome {
        let known = self.sessions.get(session).map(|known| (known.node, known.open));
        let was_open = matches!(known, Some((_, true)));
        if was_open {
            self.shut(cx, session);
        }
        CommandOutcome::SessionClosed { session, node: known.map(|(node, _)| node), was_open }
    }

    /// Closes an open session and returns its slices to the pool.
    pub(in crate::state) fn shut(&mut self, cx: &mut EntryContext, id: SessionId) {
        let Some(session) = self.sessions.get_mut(id) else { return };
        session.open = false;
        self.pool_slices_of(cx, id);
    }
}
