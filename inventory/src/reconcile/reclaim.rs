//! Fences nodes that do not keep up: closes their sessions, so that their slices return to the pool.
//!
//! A leader whose process was paused has not yet read the other nodes' reports. So it fences nobody based on the old ones, and restarts
//! the `reclaim_after` timer. This may delay a reclaim.

use std::collections::{BTreeMap, VecDeque};

use crate::reconcile::{Action, Reconciler, Stock};
use crate::{Command, LogIndex, Millis, MonotonicTime, SessionId};

/// Number of samples of the committed index within `reclaim_after`.
const SAMPLES: u64 = 20;

/// The data for finding nodes that do not keep up. It has samples of the committed index, which reach `reclaim_after` into the past.
#[derive(Debug, Default)]
pub(super) struct Horizon {
    samples: VecDeque<(MonotonicTime, LogIndex)>,
    /// When the leader first saw each open session. The session's node has `reclaim_after` from then to send a report.
    seen: BTreeMap<SessionId, MonotonicTime>,
    /// When closing a session was last proposed.
    closing: BTreeMap<SessionId, MonotonicTime>,
    last_look: Option<MonotonicTime>,
}

impl Horizon {
    /// Adds a sample. Returns the index that was committed `reclaim_after` ago, once the samples reach so far back.
    fn advance(&mut self, now: MonotonicTime, committed: LogIndex, reclaim_after: Millis) -> Option<LogIndex> {
        let pause = Millis(reclaim_after.0 / 2);
        if self.last_look.is_some_and(|last| now > last.after(pause)) {
            // This process was paused, and the others' reports are still unread: start anew.
            *self = Self::default();
        }
        self.last_look = Some(now);
        let step = Millis(reclaim_after.0 / SAMPLES);
        if self.samples.back().is_none_or(|(at, _)| now >= at.after(step)) {
            self.samples.push_back((now, committed));
        }
        while self.samples.get(1).is_some_and(|(at, _)| at.after(reclaim_after) <= now) {
            self.samples.pop_front();
        }
        self.samples.front().filter(|(at, _)| at.after(reclaim_after) <= now).map(|(_, committed)| *committed)
    }

    fn is_due(&mut self, now: MonotonicTime, session: SessionId, reclaim_after: Millis, again_after: Millis) -> bool {
        let seen = *self.seen.entry(session).or_insert(now);
        let is_closing = self.closing.get(&session).is_some_and(|at| now < at.after(again_after));
        now >= seen.after(reclaim_after) && !is_closing
    }
}

impl Reconciler {
    /// Closes the sessions of nodes that have not reported applying what was committed `reclaim_after` ago, or have reported nothing since.
    /// The second condition finds dead nodes while nothing is committed.
    pub(super) fn reclaim(&mut self, now: MonotonicTime, committed: LogIndex, stock: &impl Stock, actions: &mut Vec<Action>) {
        let (reclaim_after, again_after) = (self.config.reclaim_after, self.config.again_after);
        let due = self.horizon.advance(now, committed, reclaim_after);
        let open = stock.open_sessions();
        self.horizon.seen.retain(|session, _| open.iter().any(|(_, id)| id == session));
        self.horizon.closing.retain(|session, _| open.iter().any(|(_, id)| id == session));
        for (node, session) in open {
            let may_close = self.horizon.is_due(now, session, reclaim_after, again_after);
            let follows = due.is_none_or(|due| {
                self.reports.get(&node).is_some_and(|last| last.report.applied >= due && now <= last.at.after(reclaim_after))
            });
            if may_close && !follows {
                self.horizon.closing.insert(session, now);
                actions.push(Action::Propose(Command::CloseSession { session }));
            }
        }
    }
}
