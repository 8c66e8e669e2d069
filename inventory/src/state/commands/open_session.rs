//! `OpenSession`: gives a node the right to propose orders.
//!
//! A node requests a session with (node, incarnation, attempt). The session's id is the log index of this entry, so ids only grow. The pair
//! (incarnation, attempt) is compared with that of the node's latest session. An equal pair is a repeated command and gets the same
//! session, even if it has been closed since. A lower pair is outdated and has no effect. A higher pair closes the earlier session and
//! opens a new one.
//!
//! A restarting node increments its incarnation and syncs it to disk before it sends any message. So an older process of a node never owns
//! a newer session. A restart costs one log entry, and the node's slices return to the pool.

use std::sync::Arc;

use crate::planted::planted;
use crate::state::entry::EntryContext;
use crate::state::{Inventory, Session};
use crate::{OpenSession, Seq, SessionId, SessionOpened};

impl Inventory {
    pub(in crate::state) fn open_session(&mut self, cx: &mut EntryContext, request: OpenSession) -> SessionOpened {
        if !self.may_sell(request.node) {
            return SessionOpened::NotMember;
        }
        let asked = (request.incarnation, request.attempt);
        let earlier = self.sessions.of(request.node).map(|session| ((session.incarnation, session.attempt), session.id, session.open));
        let replaced = match earlier {
            Some((known, _, _)) if asked < known => return SessionOpened::Outdated,
            Some((known, session, open)) if asked == known => return answer(request, session, false, open),
            Some((_, session, open)) => open.then_some(session),
            None => None,
        };
        // Validation is done: change the state.
        if let Some(session) = replaced {
            planted!(StrandSlices => if let Some(stranded) = self.sessions.get_mut(session) { stranded.skus = Arc::default() });
            self.shut(cx, session);
        }
        let id = SessionId(cx.index.0);
        self.sessions.insert(Session {
            id,
            node: request.node,
            incarnation: request.incarnation,
            attempt: request.attempt,
            open: true,
            last_seq: Seq(0),
            last_batch: None,
            skus: Arc::default(),
        });
        answer(request, id, true, true)
    }
}

fn answer(request: OpenSession, session: SessionId, fresh: bool, open: bool) -> SessionOpened {
    SessionOpened::Opened { node: request.node, incarnation: request.incarnation, attempt: request.attempt, session, fresh, open }
}
