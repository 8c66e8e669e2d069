//! Units that move between this node and the pool: refill, return, drain.
//!
//! A node reports how many units its waiting buyers need: the sum over all that wait for the SKU. The leader collects them from other nodes
//! (`reconcile/allocate.rs`). When nobody waits any more, or fewer units were enough, the node withdraws the need.

use crate::desk::pending::Pending;
use crate::desk::{Desk, Effect, Records};
use crate::{MonotonicTime, SkuId};

/// Progress of a drain: the node shuts down, or an operator has drained it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Drain {
    /// The Desk is not draining, and admits requests.
    No,
    /// The Desk admits nothing, finishes what it has admitted, then returns its slices.
    Going,
    /// No request waits and no slice is left.
    Done,
}

impl<W> Desk<W> {
    /// Asks the leader for units of `sku`, unless a request is under way.
    pub(super) fn ask_refill(&mut self, now: MonotonicTime, sku: SkuId) {
        if !self.can_refill() {
            return;
        }
        let again_after = self.config.refill_again;
        let Some(cached) = self.sku_cache.get_mut(sku) else { return };
        let is_asked = cached.refill_asked.is_some_and(|asked| now < asked.after(again_after));
        if is_asked || !cached.may_refill() {
            return;
        }
        cached.refill_asked = Some(now);
        let needed = cached.waiting_units(sku).saturating_sub(cached.unpromised());
        cached.reported_need = needed;
        let units = cached.appetite().max(needed).max(1);
        self.effects.push(Effect::AskRefill { sku, units, needed });
    }

    /// Tells the leader that no buyer waits for `sku` here any more, so that the units go to buyers at other nodes.
    pub(super) fn ask_no_longer(&mut self, sku: SkuId) {
        let can_refill = self.can_refill();
        let Some(cached) = self.sku_cache.get_mut(sku) else { return };
        if cached.waiting_units(sku) > 0 || cached.reported_need == 0 {
            return;
        }
        (cached.refill_asked, cached.reported_need) = (None, 0);
        if can_refill {
            self.effects.push(Effect::AskRefill { sku, units: cached.appetite(), needed: 0 });
        }
    }

    /// Handles the leader's request to return up to `units` of a SKU. The node keeps what it expects to sell shortly, unless the leader
    /// asks for everything. The node stops selling the returned units at once, and the pool receives them when the return is applied.
    pub fn give_back(&mut self, now: MonotonicTime, sku: SkuId, units: u64, records: &impl Records) {
        if self.session().is_none() {
            return;
        }
        let Some(cached) = self.sku_cache.load(sku, self.generation, records) else { return };
        cached.rate.per_second(now);
        let unpromised = cached.unpromised();
        // If the leader asks for all free units, keep none. It does so when a buyer waits at another node or an adjustment removes stock,
        // and keeping half each time would deliver the last units too late. If it only wanted to rebalance, this node merely needs one more
        // refill. If the leader asks for fewer, keep at most half, so that repeated requests eventually get everything.
        let kept = if units >= unpromised { 0 } else { (cached.appetite() / 4).min(unpromised / 2) };
        let units = units.min(unpromised - kept);
        self.push_return(sku, units);
        self.launch(now);
    }

    fn push_return(&mut self, sku: SkuId, units: u64) {
        let Some(cached) = self.sku_cache.get_mut(sku) else { return };
        if units > 0 {
            cached.provisional = cached.provisional.saturating_add(units);
            // Mark the SKU as active, so that the next report to the leader includes these units and the leader does not ask for them
            // again.
            cached.active = true;
            self.active.insert(sku);
            self.forming.push_back(Pending::give_back(sku, units));
        }
    }

    /// Stops or resumes selling, as this node's member record says. A node that shuts down does not resume.
    pub(super) fn follow_member_record(&mut self, records: &impl Records) {
        match (records.is_retired() || self.is_stopping, self.drain) {
            (true, Drain::No) => self.drain = Drain::Going,
            (false, _) => self.drain = Drain::No,
            (true, _) => {}
        }
    }

    /// Stops admitting, finishes what waits, then returns every slice.
    pub fn drain(&mut self, now: MonotonicTime, records: &impl Records) {
        self.is_stopping = true;
        if self.drain == Drain::No {
            self.drain = Drain::Going;
        }
        self.advance_drain(records);
        self.launch(now);
    }

    /// Whether [`drain`](Self::drain) has finished.
    pub fn is_drained(&self) -> bool {
        self.drain == Drain::Done
    }

    pub(super) fn is_draining(&self) -> bool {
        self.drain != Drain::No
    }

    /// Whether the Desk is draining and has no queued request, so that it need not open another session.
    pub(super) fn is_done_draining(&self) -> bool {
        self.is_draining() && self.queued() == 0
    }

    /// Returns the slices once no request waits. The drain is complete when no slice is left, or when the session was closed, which
    /// also returns the slices.
    pub(super) fn advance_drain(&mut self, records: &impl Records) {
        if self.drain != Drain::Going || self.queued() > 0 || self.in_flight() > 0 {
            return;
        }
        if self.session().is_some() {
            for sku in (0..records.sku_count()).map(SkuId) {
                let left = self.sku_cache.load(sku, self.generation, records).map_or(0, |cached| cached.unpromised());
                self.push_return(sku, left);
            }
        }
        if self.forming.is_empty() {
            self.drain = Drain::Done;
        }
    }
}
