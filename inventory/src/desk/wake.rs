//! The timers of the Desk.

use crate::desk::limits::EXPIRY_GRAIN;
use crate::desk::{Answer, Desk, Effect, Records};
use crate::{MonotonicTime, SkuId};

impl<W> Desk<W> {
    /// Does what is due at `now`. Early or repeated calls do no harm.
    pub fn wake(&mut self, now: MonotonicTime, records: &impl Records) {
        self.begin(records);
        self.settle_piece(now, records);
        if now >= self.next_expiry {
            self.settle_rest(now, records);
            self.expire(now, records);
        }
        if self.resend_at().is_some_and(|at| now >= at) {
            self.propose_again(now);
        }
        self.open_session(now);
        if self.read_indexes.wanted {
            self.probe(now);
        }
        if !self.hungry.is_empty() && now >= self.next_pump {
            self.next_pump = now.after(EXPIRY_GRAIN);
            self.pump_all(now, records);
            // Requests that wait for a read index need no units.
            let needs_units = |sku: &SkuId| self.sku_cache.get(*sku).is_some_and(|cached| cached.waiting_units(*sku) > 0);
            for sku in self.hungry.iter().copied().filter(needs_units).collect::<Vec<_>>() {
                self.ask_refill(now, sku);
            }
        }
        self.advance_drain(records);
        self.launch(now);
    }

    /// When to call [`wake`](Self::wake) next; none if nothing is due before the next event.
    pub fn wake_at(&self) -> Option<MonotonicTime> {
        let expiry = (self.next_expiry < MonotonicTime(u64::MAX)).then_some(self.next_expiry);
        let pump = (!self.hungry.is_empty()).then_some(self.next_pump);
        let probe = (self.read_indexes.wanted && self.leader.is_some()).then(|| self.read_indexes.ask_at(self.config.probe_again));
        let settle = self.settling.as_ref().map(|batch| batch.due);
        [expiry, settle, pump, probe, self.launch_at(), self.resend_at(), self.open_at()].into_iter().flatten().min()
    }

    /// Responds to expired requests that wait for a session, are queued for the next batch, or are in flight. [`pump`](Self::pump)
    /// handles those in the queues of SKUs.
    fn expire(&mut self, now: MonotonicTime, records: &impl Records) {
        let mut next = MonotonicTime(u64::MAX);
        let lobby = std::mem::take(&mut self.lobby);
        for pending in lobby {
            if pending.deadline > now {
                next = next.min(pending.deadline);
                self.lobby.push_back(pending);
                continue;
            }
            self.waiting -= 1;
            self.give_up(now, pending, records);
        }
        let forming = std::mem::take(&mut self.forming);
        for pending in forming {
            if pending.deadline > now {
                next = next.min(pending.deadline);
                self.forming.push_back(pending);
                continue;
            }
            self.release_claims(&pending);
            self.give_up(now, pending, records);
        }
        next = next.min(self.expire_in_flight(now));
        for sku in &self.hungry {
            let deadlines = self.sku_cache.get(*sku).into_iter().flat_map(|cached| cached.waiting.iter().map(|pending| pending.deadline));
            next = deadlines.fold(next, MonotonicTime::min);
        }
        // Deadlines can be microseconds apart. Wait at least `EXPIRY_GRAIN`, so that one wake-up handles many of them.
        self.next_expiry = if next == MonotonicTime(u64::MAX) { next } else { next.max(now.after(EXPIRY_GRAIN)) };
    }

    /// Answers expired requests in flight with "outcome unknown". They stay in the batch and may still take effect.
    fn expire_in_flight(&mut self, now: MonotonicTime) -> MonotonicTime {
        let grace = self.config.outcome_grace;
        let mut next = MonotonicTime(u64::MAX);
        let Some(flight) = &mut self.flight else { return next };
        for pending in &mut flight.items {
            let until = pending.deadline.after(grace);
            if until > now {
                next = if pending.waiter.is_some() { next.min(until) } else { next };
            } else if let Some(waiter) = pending.waiter.take() {
                self.effects.push(Effect::Answer(waiter, Answer::OutcomeUnknown));
            }
        }
        next
    }
}
