//! Decides when a batch is sent, and when it is proposed again.
//!
//! A node has one batch in flight, and collects the next one meanwhile. Two or four in flight were measured to be slower, because
//! batches get smaller and syncs more frequent. One batch also keeps deduplication simple: `apply` answers a repeated `seq` from the
//! outcomes that the session stores, also in snapshots. So a node may propose the same bytes any number of times.
//!
//! The module `gather` decides how long the next batch waits for more requests.

use crate::desk::flight::{self, Flight};
use crate::desk::gather::LaunchRule;
use crate::desk::limits::ENTRY_HEADER_BYTES;
use crate::desk::pending::Pending;
use crate::desk::{Answer, Desk, DeskConfig, Effect, Records};
use crate::planted::planted;
use crate::{LogIndex, MAX_CHANGES, MAX_SCAN_WORDS, MonotonicTime, NodeId, OrderRef, Seq, Status};

impl<W> Desk<W> {
    /// Handles a change of leader. The batch in flight is proposed to the new leader at once, because the old one may have lost it.
    pub fn leader_changed(&mut self, now: MonotonicTime, leader: Option<NodeId>) {
        self.leader = leader;
        if leader.is_none() {
            return;
        }
        if let Some(flight) = &mut self.flight {
            flight.backoff = self.config.resend_after;
        }
        self.propose_again(now);
        // Requests to the old leader for a read index or a session may be lost.
        self.read_indexes.forget_asking();
        self.session_state.forget_asking();
        if self.read_indexes.wanted {
            self.probe(now);
        }
        self.open_session(now);
        self.launch(now);
    }

    /// Handles a proposal that was refused or whose connection was lost. The batch may be in the log anyway, so the Desk only schedules
    /// an early resend.
    pub fn proposal_refused(&mut self, now: MonotonicTime) {
        let soon = now.after(self.config.resend_after_refusal);
        if let Some(flight) = &mut self.flight {
            flight.resend_at = flight.resend_at.min(soon);
        }
    }

    /// Handles the response to the read index request that was sent at `sent`. A quorum must have confirmed the leader.
    pub fn fresh(&mut self, now: MonotonicTime, sent: MonotonicTime, read_index: LogIndex, records: &impl Records) {
        self.begin(records);
        planted!(ReadIndexDatedByAnswer => let sent = now);
        // Compare with the last entry passed to this Desk, not with the state: the Desk's cached views may be older than the state.
        if self.read_indexes.answered(sent, read_index, self.applied.0) {
            self.on_read_index(now, records);
        }
        self.launch(now);
    }

    /// Re-evaluates the waiting requests after a newer read index has confirmed that the state is fresh.
    pub(super) fn on_read_index(&mut self, now: MonotonicTime, records: &impl Records) {
        self.open_session(now);
        self.pump_all(now, records);
        self.empty_lobby(now, records);
    }

    /// Requests a read index from the leader, unless a request is outstanding.
    pub(super) fn probe(&mut self, now: MonotonicTime) {
        if self.leader.is_some() && self.read_indexes.ask(now, self.config.probe_again) {
            self.effects.push(Effect::Probe);
        }
    }

    /// Sends the next batch if none is in flight and the batch has enough requests or has waited long enough.
    pub(super) fn launch(&mut self, now: MonotonicTime) {
        let Some((session, seq)) = self.session_state.next_batch() else { return };
        if self.in_flight() > 0 || self.leader.is_none() || self.forming.is_empty() {
            return;
        }
        let is_full = self.forming.len() >= self.config.max_batch_requests;
        if !is_full && !self.launch_rule.allows(now, self.forming.len()) {
            return;
        }
        let mut items = self.take_batch();
        self.launch_rule.batch_left(now, items.len());
        let bytes = flight::encode(session, seq, &items);
        self.effects.push(Effect::Propose(bytes.clone()));
        planted!(AcceptGap => self.effects.push(Effect::Propose(flight::encode::<W>(session, Seq(seq.0 + 1), &[]))));
        planted!(AcknowledgeBeforeCommit => self.acknowledge_early(&mut items));
        let backoff = self.config.resend_after;
        let is_cut = !self.forming.is_empty();
        self.flight = Some(Flight { seq, bytes, items, is_cut, resend_at: now.after(backoff), backoff });
    }

    /// A bug planted by tests: acknowledges orders before the commit, assuming that the batch will be the next entry.
    fn acknowledge_early(&mut self, items: &mut [Pending<W>]) {
        let (index, stamp) = (LogIndex(self.applied.0.0 + 1), self.applied.1);
        for (position, item) in (0..).zip(items.iter_mut().filter(|item| item.is_order())) {
            if let Some(waiter) = item.waiter.take() {
                let order = OrderRef { index, position };
                self.effects.push(Effect::Answer(waiter, Answer::Accepted { order, status: Status::Confirmed, index, stamp }));
            }
        }
    }

    /// Returns how many of the requests queued for the next batch fit into one entry. One request always fits, because names, keys,
    /// order lines and seat maps are bounded.
    pub(super) fn cut(&self) -> usize {
        let mut room = self.config.max_entry_bytes.saturating_sub(ENTRY_HEADER_BYTES);
        let (mut scanned, mut changes) = (0, 0);
        let fitting = self.forming.iter().take(self.config.max_batch_requests).take_while(|pending| {
            let bytes = flight::most_bytes(&pending.submitted.request);
            scanned += pending.scan_words();
            changes += usize::from(pending.change.is_some());
            planted!(EventsUnbounded => changes = 0);
            let fits = bytes <= room && scanned <= MAX_SCAN_WORDS && changes <= MAX_CHANGES;
            room = room.saturating_sub(bytes);
            fits
        });
        fitting.count().max(1)
    }

    /// Proposes the batch in flight once more, byte for byte.
    pub(super) fn propose_again(&mut self, now: MonotonicTime) {
        let Some(flight) = &mut self.flight else { return };
        flight.resend_at = now.after(flight.backoff);
        flight.backoff.0 = (flight.backoff.0 * 2).min(self.config.resend_at_most.0);
        self.effects.push(Effect::Propose(flight.bytes.clone()));
    }

    /// Lowers this node's limits on a batch's requests and bytes to the cluster's replicated limits, because `apply` refuses whatever
    /// exceeds the replicated limits. A local limit that is already lower stays as it is.
    pub fn bound_batches(&mut self, requests: usize, entry_bytes: usize) {
        self.config.max_batch_requests = self.config.max_batch_requests.min(requests);
        self.config.max_entry_bytes = self.config.max_entry_bytes.min(entry_bytes);
    }

    /// Copies the timeouts from a configuration that was [adapted to the commit latency](DeskConfig::paced).
    pub fn set_waits(&mut self, paced: &DeskConfig) {
        let DeskConfig { resend_after, refill_wait, outcome_grace, .. } = *paced;
        self.config = DeskConfig { resend_after, refill_wait, outcome_grace, ..self.config };
    }

    /// Lets the next batch be sent without waiting for more requests.
    pub(super) fn reset_launch_rule(&mut self) {
        self.launch_rule = LaunchRule::default();
    }

    /// The time at which the next batch is sent even if fewer requests than expected have arrived.
    pub(super) fn launch_at(&self) -> Option<MonotonicTime> {
        let waits = self.in_flight() == 0 && !self.forming.is_empty() && self.leader.is_some() && self.session().is_some();
        waits.then_some(self.launch_rule.gather_until)
    }

    /// The time at which the batch in flight is proposed again.
    pub(super) fn resend_at(&self) -> Option<MonotonicTime> {
        self.leader?;
        self.flight.as_ref().map(|flight| flight.resend_at)
    }
}
