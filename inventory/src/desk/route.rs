//! Routes a request: into the next batch, into the queue of a SKU, into the queue that waits for a session, or to a refusal.
//!
//! An order that would be refused anyway (sale closed, buyer's limit, too many orders) requests no refill. It waits for a read index
//! that confirms the local state, and is then refused.

use crate::desk::limits::SCARCE_UNITS;
use crate::desk::pending::Pending;
use crate::desk::{Answer, Desk, Effect, Records};
use crate::{LogIndex, MonotonicTime, Refusal, SkuId, SkuView, Stamp};

/// The Desk's decision on a request, based on its cached views of the SKUs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Placement {
    /// This node can sell the units now.
    Fits,
    /// The units exist, but other nodes have them, or undecided requests have reserved them.
    WaitForUnits(SkuId),
    /// There is a reason to refuse, but no recent read index shows that the state is fresh.
    WaitForReadIndex(SkuId),
    /// There is a reason to refuse, and a recent read index shows that the state is fresh.
    Refuse(Refusal),
}

impl<W> Desk<W> {
    /// Decides whether `pending` joins the next batch, waits, or is refused.
    pub(super) fn decide_placement(&mut self, now: MonotonicTime, pending: &Pending<W>, records: &impl Records) -> Placement {
        let placement = self.placement_by_mirror(now, pending, records);
        if pending.in_sale.is_none() {
            return placement;
        }
        let placement = self.placement_in_sale(now, pending, placement, records);
        if pending.scan_words() > 0 { self.placement_by_seats(now, pending, placement, records) } else { placement }
    }

    /// Decides from the cached SKU views. A refusal for any order line wins over a wait for an earlier line. Among several refusals,
    /// this picks the one that `apply` would give.
    fn placement_by_mirror(&mut self, now: MonotonicTime, pending: &Pending<W>, records: &impl Records) -> Placement {
        let is_fresh = self.is_fresh(now);
        let patient = pending.waits_since.is_some_and(|since| now.since(since).0 * 2 >= self.config.refill_wait.0);
        let (mut placement, mut refused): (_, Option<Refusal>) = (Placement::Fits, None);
        for line in pending.lines() {
            let units = u64::from(line.units);
            let Some(cached) = self.sku_cache.load(line.sku, self.generation, records) else {
                if !pending.is_order() {
                    // Only `apply` may refuse a confirm of an expired hold, because that refusal may require a refund.
                    return Placement::Fits;
                }
                if is_fresh {
                    return Placement::Refuse(Refusal::UnknownSku { sku: line.sku });
                }
                // The local state may lag and not know a new SKU yet. If this node has the units for the other order lines, the order is
                // proposed, and `apply` decides.
                continue;
            };
            if cached.sellable(patient) >= units && cached.view.waiting == 0 {
                continue;
            }
            match shortage(&cached.view, units) {
                Some(_) if !pending.is_order() => return Placement::Fits,
                Some(refusal) if is_fresh => {
                    refused = refused.filter(|first| first.precedence() <= refusal.precedence()).or(Some(refusal));
                }
                Some(_) if placement == Placement::Fits => placement = Placement::WaitForReadIndex(line.sku),
                None if placement == Placement::Fits => placement = Placement::WaitForUnits(line.sku),
                _ => {}
            }
        }
        match (refused, placement) {
            (Some(refusal), _) => Placement::Refuse(refusal),
            // Request no refill for an order that would be refused anyway.
            (None, Placement::WaitForUnits(sku)) => match self.foreseen(pending, records) {
                None => placement,
                Some(refusal) if is_fresh => Placement::Refuse(refusal),
                Some(_) => Placement::WaitForReadIndex(sku),
            },
            (None, placement) => placement,
        }
    }

    /// Sends a repeated order to the log without units, and otherwise returns `placement`. A repeat that waited for units or reserved them
    /// would keep them from the new orders behind it, on every attempt. It still passes the log, so that its response shows the order as
    /// it is now.
    ///
    /// The lookup misses the processor's cache, so it is left out while there are enough units for all.
    pub(super) fn unless_repeated(&self, pending: &mut Pending<W>, placement: Placement, records: &impl Records) -> Placement {
        let left = |sku| self.sku_cache.get(sku).map_or(0, |cached| cached.view.available().saturating_sub(cached.provisional));
        let competes = match placement {
            Placement::Fits => pending.lines().any(|line| left(line.sku) < SCARCE_UNITS + u64::from(line.units)),
            // Another order line may be sold out, in a state that is not confirmed yet. Such an order gets no entry.
            Placement::WaitForUnits(_) => {
                !pending.lines().any(|line| self.sku_cache.get(line.sku).is_some_and(|cached| cached.view.available() == 0))
            }
            Placement::WaitForReadIndex(_) | Placement::Refuse(_) => false,
        };
        if !competes || recorded(pending, records).is_none() {
            return placement;
        }
        (pending.draws, pending.in_sale) = (false, None);
        Placement::Fits
    }

    /// Carries out a [`Placement`]: adds the request to the next batch, or to the queue of the SKU that it waits for. While this node has
    /// no session, the request waits in the queue `lobby` instead.
    pub(super) fn put(&mut self, now: MonotonicTime, mut pending: Pending<W>, placement: Placement) {
        self.next_expiry = self.next_expiry.min(pending.deadline);
        pending.waits_for_read_index = matches!(placement, Placement::WaitForReadIndex(_));
        if pending.waits_for_read_index {
            self.read_indexes.wanted = true;
            self.probe(now);
        }
        match placement {
            Placement::WaitForUnits(sku) if self.session().is_some() => {
                pending.waits_since.get_or_insert(now);
                self.queue(now, sku, pending);
            }
            Placement::WaitForReadIndex(sku) if self.session().is_some() => self.queue(now, sku, pending),
            Placement::Fits if self.session().is_some() => self.take(now, pending),
            _ => {
                self.waiting += 1;
                self.lobby.push_back(pending);
            }
        }
    }

    /// Whether a refill can arrive: needs a session to receive it and a leader to grant it.
    pub(super) fn can_refill(&self) -> bool {
        self.session().is_some() && self.leader.is_some()
    }

    /// Re-evaluates and routes a request that was admitted earlier.
    pub(super) fn place_again(&mut self, now: MonotonicTime, mut pending: Pending<W>, records: &impl Records) {
        pending.follow_moves(records);
        match self.decide_placement(now, &pending, records) {
            Placement::Refuse(refusal) => self.refuse_by_mirror(pending, refusal, records),
            placement => self.put(now, pending, placement),
        }
    }

    fn queue(&mut self, now: MonotonicTime, sku: SkuId, pending: Pending<W>) {
        let Some(cached) = self.sku_cache.get_mut(sku) else {
            // Unreachable, because `decide_placement` has just cached this SKU. Keep the request in `lobby` anyway, so that it is not lost.
            self.lobby.push_back(pending);
            self.waiting += 1;
            return;
        };
        let is_for_read_index = pending.waits_for_read_index;
        cached.waiting.push_back(pending);
        self.waiting += 1;
        self.hungry.insert(sku);
        self.mark_active(sku);
        if !is_for_read_index {
            self.ask_refill(now, sku);
        }
    }

    /// Adds a request to the next batch. Its units are provisional until its outcome is known.
    fn take(&mut self, now: MonotonicTime, pending: Pending<W>) {
        for line in pending.lines() {
            let Some(cached) = self.sku_cache.get_mut(line.sku) else { continue };
            let units = u64::from(line.units);
            cached.provisional = cached.provisional.saturating_add(units);
            cached.rate.add(now, units);
            let (is_low, is_active) = (cached.is_low(), cached.active);
            if !is_active {
                self.mark_active(line.sku);
            }
            if is_low {
                self.ask_refill(now, line.sku);
            }
        }
        self.forming.push_back(pending);
    }

    fn mark_active(&mut self, sku: SkuId) {
        if let Some(cached) = self.sku_cache.get_mut(sku) {
            cached.active = true;
            self.active.insert(sku);
        }
    }

    /// Re-evaluates the requests that wait for `sku`, in order. `changed` means that the call was triggered by an entry that changed the
    /// SKU. In that case nothing is done unless the SKU's new numbers allow a request to be served or refused.
    pub(super) fn pump(&mut self, now: MonotonicTime, sku: SkuId, changed: bool, records: &impl Records) {
        let is_fresh = self.is_fresh(now);
        // A removed SKU has no view any more, but its waiting requests still need a response.
        let can_tell = self
            .sku_cache
            .load(sku, self.generation, records)
            .is_none_or(|cached| cached.sellable(false) > 0 || (cached.view.available() == 0 || cached.view.waiting > 0) && is_fresh);
        if changed && !can_tell {
            return;
        }
        let Some(cached) = self.sku_cache.get(sku) else { return };
        let were_units_needed = cached.waiting_units(sku) > 0;
        let waiting = cached.waiting.len();
        self.hungry.remove(&sku);
        let can_refill = self.can_refill();
        // Dequeue one request at a time, so that a refill requested meanwhile counts the requests that are still in the queue.
        for _ in 0..waiting {
            let Some(mut pending) = self.sku_cache.get_mut(sku).and_then(|cached| cached.waiting.pop_front()) else { break };
            self.waiting -= 1;
            if pending.deadline <= now {
                self.give_up(now, pending, records);
                continue;
            }
            if !can_refill {
                // Without a leader or a session no refill can arrive. So the request may wait until its deadline, and its limit on waiting
                // for units (`refill_wait`) starts anew.
                pending.waits_since = None;
            }
            pending.follow_moves(records);
            match self.decide_placement(now, &pending, records) {
                Placement::WaitForUnits(short) if self.has_waited_enough(now, &pending) => {
                    self.refuse_by_mirror(pending, Refusal::Refilling { sku: short }, records);
                }
                Placement::Refuse(refusal) => self.refuse_by_mirror(pending, refusal, records),
                placement => self.put(now, pending, placement),
            }
        }
        if were_units_needed {
            self.ask_no_longer(sku);
        }
    }

    /// Calls [`pump`](Self::pump) for every SKU with waiting requests.
    pub(super) fn pump_all(&mut self, now: MonotonicTime, records: &impl Records) {
        for sku in self.hungry.iter().copied().collect::<Vec<_>>() {
            self.pump(now, sku, false, records);
        }
    }

    /// Routes the requests that waited for a session, in order. Called after a session has opened or a read index has arrived.
    pub(super) fn empty_lobby(&mut self, now: MonotonicTime, records: &impl Records) {
        let lobby = std::mem::take(&mut self.lobby);
        self.waiting -= lobby.len();
        for pending in lobby {
            self.place_again(now, pending, records);
        }
    }

    fn has_waited_enough(&self, now: MonotonicTime, pending: &Pending<W>) -> bool {
        pending.waits_since.is_some_and(|since| now >= since.after(self.config.refill_wait))
    }

    /// Responds with a refusal that the Desk decided without a log entry. The response names a log index at which the refusal holds. That
    /// index may be beyond the last entry passed to this Desk, because the cached SKU view may be newer.
    pub(super) fn refuse_by_mirror(&mut self, pending: Pending<W>, refusal: Refusal, records: &impl Records) {
        let read_at = match refusal {
            _ if pending.in_sale.is_some() => Some(records.applied()),
            Refusal::NotOpen { sku, .. }
            | Refusal::Closed { sku }
            | Refusal::InsufficientStock { sku, .. }
            | Refusal::SoldOut { sku, .. }
            | Refusal::InLine { sku, .. }
            | Refusal::Refilling { sku } => self.sku_cache.get(sku).map(|cached| cached.read_at),
            // These refusals were just read from the state itself, not from a cached view.
            Refusal::BuyerLimit { .. } | Refusal::Capacity { .. } | Refusal::UnknownSku { .. } | Refusal::NotGoods { .. } => {
                Some(records.applied())
            }
            _ => None,
        };
        self.refuse(pending, refusal, read_at.map_or(self.applied, |read_at| read_at.max(self.applied)), records);
    }

    /// Responds with a refusal that holds at `at`, unless an order with this idempotency key exists: a retry must not get "sold out"
    /// when its first attempt was accepted.
    pub(super) fn refuse(&mut self, pending: Pending<W>, refusal: Refusal, at: (LogIndex, Stamp), records: &impl Records) {
        let answer = recorded(&pending, records).unwrap_or(Answer::Refused { refusal, index: at.0, stamp: at.1 });
        self.finish(pending, answer);
    }

    /// Ends a request that was never proposed, because it expired or too many requests are waiting.
    pub(super) fn give_up(&mut self, now: MonotonicTime, pending: Pending<W>, records: &impl Records) {
        // A leader that has neither confirmed a read index nor committed a batch for a whole request lifetime is treated as absent.
        let commits = self.settled_at.is_some_and(|at| now.since(at) < self.config.request_ttl);
        let has_leader = self.leader.is_some() && (commits || self.read_indexes.is_fresh(now, self.config.request_ttl));
        let answer = match recorded(&pending, records) {
            Some(answer) => answer,
            None if pending.waits_for_read_index => Answer::Stale,
            None if !has_leader && !self.is_full_for(&pending) => Answer::NoLeader,
            None => Answer::Overloaded,
        };
        self.finish(pending, answer);
    }

    /// Ends a request: releases its idempotency key and sends the response to its caller.
    pub(super) fn finish(&mut self, pending: Pending<W>, answer: Answer) {
        if let Some(key) = pending.submitted.key {
            self.keys.remove(key);
        }
        if let Some(waiter) = pending.waiter {
            self.effects.push(Effect::Answer(waiter, answer));
        }
    }

    /// Frees the provisional units of a request.
    pub(super) fn release_claims(&mut self, pending: &Pending<W>) {
        pending.for_each_claim(|sku, units| {
            if let Some(cached) = self.sku_cache.get_mut(sku) {
                cached.provisional = cached.provisional.saturating_sub(units);
            }
        });
    }
}

/// Returns the response for a request whose idempotency key the state already knows. Only orders and partial returns have keys.
pub(super) fn recorded<W>(pending: &Pending<W>, records: &impl Records) -> Option<Answer> {
    let record = records.find(pending.submitted.key?)?;
    if Some(record.fingerprint) == pending.submitted.fingerprint {
        return Some(Answer::Replayed { order: record.order });
    }
    // Use the index at which the record was read. That entry may not have been passed to the Desk yet.
    let (index, stamp) = records.applied();
    Some(Answer::Refused { refusal: Refusal::KeyReused, index, stamp })
}

/// Returns a refusal if buyers wait in the SKU's waiting line, or if the pool and all slices together hold fewer than `units`.
fn shortage(view: &SkuView, units: u64) -> Option<Refusal> {
    match view.available() {
        _ if view.waiting > 0 => Some(Refusal::InLine { sku: view.sku, waiting: view.waiting }),
        0 => Some(Refusal::SoldOut { sku: view.sku, is_final: view.held == 0 }),
        available if available < units => Some(Refusal::InsufficientStock { sku: view.sku, available }),
        _ => None,
    }
}
