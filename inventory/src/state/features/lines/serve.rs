//! Serves the waiting lines at the end of every command, so that a returned unit goes to the next buyer in the entry that returned it.
//!
//! An entry examines at most [`MAX_LOOKS`] places, and scans at most [`MAX_SCAN_WORDS`] 64-bit words of seat maps. A line with work left
//! stays *due* (scheduled to run now), but queues after the other due lines, and the leader's ticks continue its work.
//!
//! The front of a line advances only while the free units suffice for some waiting place. So one leftover unit does not make the line step
//! through a million buyers who each want two. However, a unit of an unpopular size does make it step through all of them, if the only
//! buyer of that size is last in line.

use std::sync::Arc;

use super::places::Claim;
use crate::planted::planted;
use crate::state::entry::EntryContext;
use crate::state::ledger::requests::basket::validate_limit;
use crate::state::ledger::requests::batch::Proposer;
use crate::state::ledger::requests::order::OrderDecision;
use crate::state::limits::LINE_PAUSE;
use crate::state::{Hashes, Inventory};
use crate::{
    BY_THE_LINE, EventKind, Fate, Level, MAX_LOOKS, MAX_PLAN_WORDS, MAX_SCAN_WORDS, Millis, OrderLine, OrderLines, OrderOptions, OrderRef,
    PlaceRef, PlaceStatus, SessionId, SkuId, Stamp,
};

impl Inventory {
    pub(in crate::state) fn serve_lines(&mut self, cx: &mut EntryContext) {
        self.lines.free_some();
        if self.lines.by_sku.is_empty() {
            return;
        }
        for touched in &cx.touched {
            planted!(KeepReturnedUnit if touched.available_before == Some(0) => continue);
            self.schedule(touched.sku, cx.clock);
        }
        let may_scan = |cx: &EntryContext| cx.scanned + MAX_PLAN_WORDS <= MAX_SCAN_WORDS;
        for looks_left in (0..MAX_LOOKS).rev() {
            let Some(&(_, sku)) = self.lines.due.first().filter(|(at, _)| *at <= cx.clock && may_scan(cx)) else { return };
            // The line's `due`, the time of its next work, changes below. Mark the SKU as changed so that the digest covers this, even if
            // the sale has closed since the line became due.
            self.touch(cx, sku, |_| ());
            if !self.freeze_if_due(cx, sku) && self.work_at(sku, cx.clock) == Some(cx.clock) {
                self.look(cx, sku);
            }
            if looks_left == 0 || !may_scan(cx) {
                self.lines.set_due(sku, None);
            }
            self.schedule(sku, cx.clock);
        }
    }

    /// Recomputes when a waiting line next has work to do. A line that was already waiting to run keeps its position among such lines.
    pub(super) fn schedule(&mut self, sku: SkuId, clock: Stamp) {
        let Some(line) = self.lines.get(sku) else { return };
        let due = self.work_at(sku, clock).map(|at| line.head.due.filter(|due| at == clock && *due < at).unwrap_or(at));
        self.lines.set_due(sku, due);
    }

    pub(super) fn work_at(&self, sku: SkuId, clock: Stamp) -> Option<Stamp> {
        self.lines.get(sku)?.work_at(sku, clock, self.held_back(sku), |goods| self.reach(goods))
    }

    /// Gives the next place in the SKU's waiting line its turn: the place gets an order, is set aside, or drops out.
    fn look(&mut self, cx: &mut EntryContext, sku: SkuId) {
        let clock = cx.clock;
        if self.validate_capacity(None).is_err() {
            // The table of remembered orders is full. Pause the line, so that nobody loses a place because of that.
            return self.change_line(cx, sku, |line| line.head.pause_until(clock + LINE_PAUSE));
        }
        let rooms = self.rooms(sku, clock);
        let Some((rank, ticket)) = self.lines.change(sku, |line| line.take_turn(&rooms)).flatten() else { return };
        let place = PlaceRef { sku, ticket };
        self.learn_refused();
        let Some((buyer, claim)) = self.claim(place) else { return };
        let is_refused = claim.status.is_waiting() && self.lines.refused.1.contains(buyer);
        let choice = rooms.best(claim.picks, claim.quantity);
        let goods = choice.and_then(|choice| self.lines.get(sku)?.choice(choice)).map_or(sku, |choice| choice.sku);
        let units = OrderLine { sku: goods, units: claim.quantity.into() };
        let before = claim.status;
        planted!(ServeEachChoice if before == PlaceStatus::Served && goods != sku => let before = PlaceStatus::Aside);
        planted!(ServeLeftPlace if before == PlaceStatus::Left => let before = PlaceStatus::Aside);
        let mut status = match before {
            PlaceStatus::Left => PlaceStatus::Gone,
            PlaceStatus::Served | PlaceStatus::Gone | PlaceStatus::OverLimit | PlaceStatus::Barred => return,
            _ if is_refused => PlaceStatus::Gone,
            _ if choice.is_none() => PlaceStatus::Aside,
            _ if self.is_over_limit(buyer, units) => PlaceStatus::OverLimit,
            _ => PlaceStatus::Served,
        };
        // The place's new status is decided: change the state.
        if status == PlaceStatus::Served {
            let buyer = buyer.into();
            self.pass_on_freed(sku, rank, units);
            self.serve(cx, place, buyer, units, claim.confirm);
            planted!(ServeTwice => status = PlaceStatus::Aside);
        }
        if is_refused {
            self.change_mark(place, |mark| mark.with(Some(Fate::Refused), None));
        }
        let is_requeued = self.level >= Level::CHOICES_CHANGE;
        self.change_line(cx, sku, |line| {
            let picks = choice.filter(|_| status == PlaceStatus::Served).map_or(claim.picks, |choice| claim.picks.served(choice));
            line.places.set(ticket, Claim { status, picks, ..claim });
            match status {
                // A place that has dropped a choice is still in the queue of that choice, and is in its own queues already.
                PlaceStatus::Aside if claim.status == PlaceStatus::Aside && is_requeued => {}
                PlaceStatus::Aside => claim.picks.numbers().for_each(|choice| line.aside.push((choice, claim.quantity), rank)),
                PlaceStatus::Served => {
                    line.head.count_served(clock);
                    line.note_served(choice.unwrap_or_default(), rank);
                }
                _ => {}
            }
        });
    }

    /// Refreshes the cache of the buyers whom the access policy refuses, if that policy has changed. Below `Level::L6_SAFEGUARDS` a waiting
    /// line serves them like all other buyers.
    fn learn_refused(&mut self) {
        if self.level >= Level::LINE_SKIPS_REFUSED && self.lines.refused.0 != self.policy.version {
            self.lines.refused = (self.policy.version, Arc::new(self.policy.refused_buyers()));
        }
    }

    fn is_over_limit(&self, buyer: &str, OrderLine { sku, units }: OrderLine) -> bool {
        let buyer = self.ledger.buyers().get(self.buyer_hash(buyer));
        self.validate_capacity(buyer).is_err() || self.upwards(sku).any(|sku| validate_limit(sku, buyer, units).is_err())
    }

    fn serve(&mut self, cx: &mut EntryContext, place: PlaceRef, buyer: Box<str>, units: OrderLine, confirm: bool) {
        let line = self.lines.get(place.sku).zip(self.skus.get(units.sku)).filter(|_| !confirm);
        let hold = line.and_then(|(line, sku)| line.head.terms.offer_time(&sku.settings));
        let order = self.order_for_place(cx, place, &buyer, units, hold);
        cx.record(EventKind::Served { place, order, buyer });
        if self.level >= Level::LINE_RECORD {
            self.lines.change(place.sku, |line| line.record.offer(order, place.ticket, hold));
        }
    }

    /// Creates the order for a place whose turn has come. The waiting line has already validated it.
    fn order_for_place(&mut self, cx: &mut EntryContext, place: PlaceRef, name: &str, units: OrderLine, hold: Option<Millis>) -> OrderRef {
        let (hashes, lines) = (Hashes::new(*self.secret()), OrderLines::from([units]));
        let buyer = hashes.buyer(name);
        let previous = self.ledger.buyers().get(buyer).map(|buyer| buyer.latest.order());
        let (mut key, fingerprint) = (hashes.place_key(place), hashes.fingerprint(name, &lines, hold.is_none()));
        planted!(ServeEachChoice => while self.ledger.keys().get(key).is_some() { key.0 = key.0.wrapping_add(1) });
        let decision = OrderDecision {
            all: self.with_implied(&lines),
            key,
            fingerprint,
            buyer,
            previous,
            hold,
            extended: false,
            seats: self.seats_for_place(cx, units),
            options: &OrderOptions::default(),
        };
        // No session has the id 0, so the order has no slice to take from, and all units come from the pool.
        self.carry_out_order(cx, Proposer { session: SessionId(0), node: BY_THE_LINE }, name, &lines, &decision).0
    }
}
