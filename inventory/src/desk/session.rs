//! The node's session, which is its right to propose: requesting it, opening it, and losing it, also in entries that a snapshot
//! skipped.
//!
//! A node requests a session only when it has caught up with the log. It must have applied a read index that it requested after it lost
//! the previous session.

use crate::desk::pending::Pending;
use crate::desk::{Answer, Desk, Effect, Records, SessionNow};
use crate::planted::planted;
use crate::{Attempt, MonotonicTime, OpenSession, Seq, SessionId, SessionOpened};

/// This node's open session, or the progress of its request for one.
#[derive(Clone, Copy, Debug)]
pub(super) struct SessionState {
    /// The open session and the sequence number of its next batch.
    open: Option<(SessionId, Seq)>,
    /// Number of this session, or of the next one, within this process.
    attempt: Attempt,
    /// When the last session was lost. Only a read index requested after this time shows that the node has caught up.
    lost_at: MonotonicTime,
    /// When the session was last asked for.
    asked: Option<MonotonicTime>,
}

impl SessionState {
    pub(super) fn new() -> Self {
        Self { open: None, attempt: Attempt(1), lost_at: MonotonicTime(0), asked: None }
    }

    pub(super) fn session(&self) -> Option<SessionId> {
        self.open.map(|(session, _)| session)
    }

    pub(super) fn attempt(&self) -> Attempt {
        self.attempt
    }

    pub(super) fn next_batch(&self) -> Option<(SessionId, Seq)> {
        self.open
    }

    pub(super) fn batch_done(&mut self) {
        if let Some((_, seq)) = &mut self.open {
            seq.0 += 1;
            planted!(AcceptGap => seq.0 += 1);
        }
    }

    /// Allows the session to be requested again at once, because a new leader may not have received the request.
    pub(super) fn forget_asking(&mut self) {
        self.asked = None;
    }

    /// Prepares to request the next session, after the previous one was closed. `attempt` numbers the sessions of this process.
    fn next_attempt(&mut self, now: MonotonicTime) {
        self.open = None;
        self.attempt.0 += 1;
        self.lost_at = now;
        self.asked = None;
    }
}

impl<W> Desk<W> {
    /// Tells the Desk that a snapshot was installed. The Desk never sees the entries that the snapshot skipped, only the resulting
    /// state.
    pub fn snapshot_installed(&mut self, now: MonotonicTime, records: &impl Records) {
        self.applied = records.applied();
        self.generation += 1;
        self.settle_rest(now, records);
        self.follow_member_record(records);
        let latest = records.session();
        match (self.session(), latest) {
            (Some(ours), Some(latest)) if latest.session == ours && latest.open => self.jumped_within_session(now, &latest, records),
            (Some(_), _) => self.jumped_over_session(now, records),
            (None, Some(latest)) => self.adopt_after_jump(now, &latest, records),
            (None, None) => {}
        }
        if self.read_indexes.reached(self.applied.0) {
            self.on_read_index(now, records);
        } else {
            self.pump_all(now, records);
        }
        self.propose_again(now);
        self.launch(now);
    }

    fn jumped_within_session(&mut self, now: MonotonicTime, latest: &SessionNow, records: &impl Records) {
        let Some(flight) = self.flight.take_if(|flight| flight.seq <= latest.last_seq) else { return };
        assert_eq!(flight.seq, latest.last_seq, "one batch is in flight, so none follows it in the log");
        if let Some(outcomes) = &latest.last {
            self.settle(now, flight, outcomes, records);
        } else {
            // The state normally keeps the outcomes of an open session's last batch. If they are missing, the outcomes are unknown.
            self.abandon(flight.items, records);
            self.session_state.batch_done();
        }
    }

    /// Handles a session that was closed in an entry that a snapshot skipped. The batch in flight may or may not have been applied
    /// first.
    fn jumped_over_session(&mut self, now: MonotonicTime, records: &impl Records) {
        if let Some(flight) = self.flight.take() {
            self.abandon(flight.items, records);
        }
        self.lose_session(now);
    }

    /// Responds to requests whose outcomes are lost. An accepted order is found by its idempotency key; all others get "outcome
    /// unknown".
    fn abandon(&mut self, items: Vec<Pending<W>>, records: &impl Records) {
        for pending in items {
            self.release_claims(&pending);
            let answer = match super::route::recorded(&pending, records) {
                Some(Answer::Replayed { order }) => Answer::Replayed { order },
                _ => Answer::OutcomeUnknown,
            };
            self.finish(pending, answer);
        }
    }

    fn adopt_after_jump(&mut self, now: MonotonicTime, latest: &SessionNow, records: &impl Records) {
        let is_ours = latest.incarnation == self.config.incarnation && latest.attempt == self.session_state.attempt;
        match (is_ours, latest.open) {
            (true, true) => self.adopt(now, latest.session, Seq(latest.last_seq.0 + 1), records),
            (true, false) => self.session_state.next_attempt(now),
            (false, _) => {}
        }
    }

    pub(super) fn session_opened(&mut self, now: MonotonicTime, opened: &SessionOpened, records: &impl Records) {
        let SessionOpened::Opened { node, incarnation, attempt, session, open, fresh } = *opened else { return };
        if node != self.config.node || self.session() == Some(session) {
            return;
        }
        if fresh && self.session().is_some() {
            // A node has only one open session, so the new session has closed ours, whichever process requested it.
            self.lose_session(now);
        }
        let is_awaited = self.session().is_none() && incarnation == self.config.incarnation && attempt == self.session_state.attempt;
        match (is_awaited, open) {
            (true, true) => self.adopt(now, session, Seq(1), records),
            (true, false) => self.session_state.next_attempt(now),
            (false, _) => {}
        }
    }

    pub(super) fn session_closed(&mut self, now: MonotonicTime, session: SessionId) {
        if self.session() == Some(session) {
            self.lose_session(now);
        }
    }

    /// Starts to use the session, and re-evaluates the requests that waited for it, in order.
    fn adopt(&mut self, now: MonotonicTime, session: SessionId, next: Seq, records: &impl Records) {
        self.session_state.open = Some((session, next));
        self.generation += 1;
        self.empty_lobby(now, records);
        self.pump_all(now, records);
    }

    /// Handles an applied entry that closed the session. The batch in flight can no longer take effect: had it been applied earlier,
    /// its requests would already have their responses. So all its requests are admitted again under the next session, in order and
    /// with their original deadlines. Returns are dropped, because the whole slice has gone back to the pool.
    pub(super) fn lose_session(&mut self, now: MonotonicTime) {
        self.session_state.next_attempt(now);
        self.generation += 1;
        for cached in self.sku_cache.iter_mut() {
            cached.provisional = 0;
            (cached.refill_asked, cached.reported_need) = (None, 0);
        }
        let flying = self.flight.take().map_or_default(|flight| flight.items);
        let mut forming = std::mem::take(&mut self.forming);
        planted!(ForgetWaitersOfSession => forming.clear());
        for mut pending in flying.into_iter().chain(forming) {
            if pending.waiter.is_none() {
                // Nobody waits for a response: this is the Desk's own return of units, or its caller has already got "outcome unknown".
                self.finish(pending, Answer::OutcomeUnknown);
                continue;
            }
            pending.waits_since = None;
            self.next_expiry = self.next_expiry.min(pending.deadline);
            self.waiting += 1;
            self.lobby.push_back(pending);
        }
        self.reset_launch_rule();
        self.probe(now);
    }

    /// Asks for a session if there is none and the node has caught up.
    pub(super) fn open_session(&mut self, now: MonotonicTime) {
        if self.session().is_some() || self.leader.is_none() || self.is_done_draining() {
            return;
        }
        if !self.read_indexes.has_read_index_since(self.session_state.lost_at) {
            return self.probe(now);
        }
        if self.session_state.asked.is_none_or(|asked| now >= asked.after(self.config.resend_after)) {
            self.session_state.asked = Some(now);
            let (node, incarnation) = (self.config.node, self.config.incarnation);
            self.effects.push(Effect::OpenSession(OpenSession { node, incarnation, attempt: self.session_state.attempt }));
        }
    }

    /// When to repeat the request for a session, or for the read index that must precede it.
    pub(super) fn open_at(&self) -> Option<MonotonicTime> {
        if self.session().is_some() || self.leader.is_none() || self.is_done_draining() {
            return None;
        }
        if self.read_indexes.has_read_index_since(self.session_state.lost_at) {
            return Some(self.session_state.asked.map_or(MonotonicTime(0), |asked| asked.after(self.config.resend_after)));
        }
        Some(self.read_indexes.ask_at(self.config.probe_again))
    }
}
