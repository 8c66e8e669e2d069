//! Finds the next place and its goods, at a cost that does not grow with the number of goods.
//!
//! While one entry serves the lines, free units and waiting places only become fewer. So what did not fit once cannot fit later in that
//! entry, and each search resumes where the last one stopped. Only a pause can release goods meanwhile (`held_back`). A [`Search`] lives for
//! one entry, and gives the same results as a search from scratch.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap};

use super::aside::QueueKey;
use super::choices::{Wanted, wanted_by};
use super::held_back::HeldBack;
use super::line::WaitingLine;
use super::places::Claim;
use crate::planted::planted;
use crate::state::Inventory;
use crate::{Rank, SkuId, Stamp};

pub(super) struct Search {
    wanted: Vec<Wanted>,
    /// None if no wanted goods are paused.
    held: Option<HeldBack>,
    /// The position in `wanted` of the goods that last fitted a waiting place.
    fitted: usize,
    /// For a choice with several goods and a quantity: how many of the best goods have too few units.
    skipped: BTreeMap<QueueKey, usize>,
    /// The queues of set-aside places that may fit, by their first ranks. A rank may have been popped since. Built on first use.
    queues: Option<BinaryHeap<Reverse<(Rank, QueueKey)>>>,
}

impl Search {
    pub(super) fn new(state: &Inventory, line: &WaitingLine) -> Self {
        let wanted = if line.places.waiting() > 0 { state.wanted(line) } else { Vec::new() };
        let held = state.is_any_paused(&wanted).then(HeldBack::default);
        Self { wanted, held, fitted: 0, skipped: BTreeMap::new(), queues: None }
    }

    /// The earliest stamp, not before `clock`, at which the line can close its draw or serve a place, assuming that only time passes. Call
    /// it before each turn.
    pub(super) fn work_at(&mut self, state: &Inventory, line: &WaitingLine, clock: Stamp) -> Option<Stamp> {
        if let Some(at) = line.head.freezes_at() {
            return Some(at.max(clock));
        }
        line.turns.as_ref()?;
        let soonest = line.head.next_turn()?.max(clock);
        if let Some(before) = self.held {
            let held = state.held_back(line, &self.wanted);
            self.queues.take_if(|_| held != before);
            self.held = Some(held);
        }
        let mut first = None;
        for position in (self.fitted..self.wanted.len()).chain(0..self.fitted) {
            let (number, goods) = self.wanted[position];
            if self.is_held(number) || !line.places.any_fits(number, u64::MAX) {
                continue;
            }
            let reach = state.reach(line, goods);
            let at = soonest.max(reach.opens_at);
            if line.places.any_fits(number, reach.room(at)) {
                if at == soonest {
                    self.fitted = position;
                    return Some(at);
                }
                first = first.into_iter().chain([at]).min();
            }
        }
        first
    }

    /// The queue with the earliest set-aside rank for which enough units are now free.
    pub(super) fn next_queue(&mut self, state: &Inventory, line: &WaitingLine) -> Option<QueueKey> {
        let mut queues = self.queues.take().unwrap_or_else(|| self.fitting_queues(state, line));
        let found = loop {
            let Some(&Reverse((rank, queue_key))) = queues.peek() else { break None };
            let first = line.aside.first(queue_key).filter(|_| self.first_fitting(state, line, queue_key).is_some());
            if first == Some(rank) {
                break Some(queue_key);
            }
            queues.pop();
            queues.extend(first.map(|rank| Reverse((rank, queue_key))));
        };
        self.queues = Some(queues);
        found
    }

    /// The place's most preferred choice that has enough free units, with the goods that serve it. Among the goods of a sale it prefers
    /// those that `is_allowed` accepts.
    pub(super) fn best(
        &mut self,
        state: &Inventory,
        line: &WaitingLine,
        claim: Claim,
        is_allowed: impl Fn(SkuId) -> bool,
    ) -> Option<Wanted> {
        let mut fitting =
            claim.picks.numbers().filter_map(|number| Some((number, self.first_fitting(state, line, (number, claim.quantity))?)));
        let found = fitting.next();
        planted!(ServeLastChoice => let found = fitting.next_back().or(found));
        let (number, skipped) = found?;
        let left = wanted_by(&self.wanted, number).get(skipped..).unwrap_or_default();
        let fits = |&(_, goods): &Wanted| u64::from(claim.quantity) <= state.reach(line, goods).room(state.clock) && is_allowed(goods);
        let allowed = if left.len() > 1 { left.iter().copied().find(fits) } else { None };
        planted!(BestIsWorst => let allowed = left.iter().copied().rfind(fits));
        allowed.or_else(|| left.first().copied())
    }

    fn fitting_queues(&mut self, state: &Inventory, line: &WaitingLine) -> BinaryHeap<Reverse<(Rank, QueueKey)>> {
        // The queues of a choice come by quantity, so none fits after the first that does not.
        let (mut fitting, mut too_few) = (Vec::new(), None);
        for (queue_key @ (number, _), rank) in line.aside.firsts() {
            if too_few != Some(number) && self.first_fitting(state, line, queue_key).is_some() {
                fitting.push(Reverse((rank, queue_key)));
            } else {
                too_few = Some(number);
            }
        }
        fitting.into()
    }

    /// The position, among the goods of a choice, of the best that have this quantity free.
    fn first_fitting(&mut self, state: &Inventory, line: &WaitingLine, (number, quantity): QueueKey) -> Option<usize> {
        if self.is_held(number) {
            return None;
        }
        let fits = |&(_, goods): &Wanted| u64::from(quantity) <= state.reach(line, goods).room(state.clock);
        match wanted_by(&self.wanted, number) {
            [only] => fits(only).then_some(0),
            all => {
                let skipped = self.skipped.entry((number, quantity)).or_default();
                *skipped += all[*skipped..].iter().take_while(|goods| !fits(goods)).count();
                (*skipped < all.len()).then_some(*skipped)
            }
        }
    }

    fn is_held(&self, number: u16) -> bool {
        self.held.as_ref().is_some_and(|held| held.has(number))
    }
}
