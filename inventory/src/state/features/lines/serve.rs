//! Serves the waiting lines at the end of every command, so that a returned unit goes to the next buyer in the entry that returned it.
//!
//! An entry examines at most [`MAX_LOOKS`] places, and scans at most [`MAX_SCAN_WORDS`] 64-bit words of seat maps. A line with work left
//! stays *due* (scheduled to run now), but queues after the other due lines, and the leader's ticks continue its work.
//!
//! The front of a line advances only while the free units suffice for some waiting place. So one leftover unit does not make the line step
//! through a million buyers who each want two. However, a unit of an unpopular size does make it step through all of them, if the only
//! buyer of that size is last in line.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::choices::Wanted;
use super::line::WaitingLine;
use super::places::Claim;
use super::search::Search;
use crate::planted::planted;
use crate::state::entry::EntryContext;
use crate::state::ledger::requests::basket::validate_limit;
use crate::state::ledger::requests::batch::Proposer;
use crate::state::ledger::requests::order::OrderDecision;
use crate::state::limits::LINE_PAUSE;
use crate::state::sales::presales;
use crate::state::tables::records::Buyer;
use crate::state::{Hashes, Inventory};
use crate::{
    BY_THE_LINE, EventKind, Fate, Level, LineId, MAX_LOOKS, MAX_PLAN_WORDS, MAX_SCAN_WORDS, Millis, OrderLine, OrderLines, OrderOption,
    OrderOptions, OrderRef, OrderRequest, PlaceRef, PlaceStatus, Refusal, SessionId, SkuId, Stamp,
};

/// The searches of the lines that this entry has looked at.
pub(super) type Searches = BTreeMap<LineId, Search>;

impl Inventory {
    pub(in crate::state) fn serve_lines(&mut self, cx: &mut EntryContext) {
        self.lines.free_some();
        if self.lines.by_id.is_empty() {
            return;
        }
        let mut searches = Searches::new();
        for touched in &cx.touched {
            planted!(KeepReturnedUnit if touched.available_before == Some(0) => continue);
            for id in self.lines.ids(touched.sku) {
                self.schedule(id, cx.clock, &mut searches);
            }
        }
        if self.restores.is_catching_up() {
            return;
        }
        let may_scan = |cx: &EntryContext| cx.scanned + MAX_PLAN_WORDS <= MAX_SCAN_WORDS;
        for looks_left in (0..MAX_LOOKS).rev() {
            let Some(id) = self.lines.line_in_turn(cx.clock).filter(|_| may_scan(cx)) else { return };
            // The line's `due`, the time of its next work, changes below. Mark the SKU as changed so that the digest covers this, even if
            // the sale has closed since the line became due.
            self.touch(cx, id.sku, |_| ());
            if !self.freeze_if_due(cx, id) && !self.lapse_if_due(cx, id) {
                let is_turn = self.work_at(id, cx.clock, &mut searches) == Some(cx.clock);
                match searches.get_mut(&id) {
                    Some(search) if is_turn => self.look(cx, id, search),
                    _ => self.begin_list_if_due(cx, id),
                }
            }
            if looks_left == 0 || !may_scan(cx) {
                self.lines.set_due(id, None);
            }
            self.schedule(id, cx.clock, &mut searches);
        }
    }

    /// Recomputes when a waiting line next has work to do. A line that was already waiting to run keeps its position among such lines.
    pub(super) fn schedule(&mut self, id: LineId, clock: Stamp, searches: &mut Searches) {
        let Some(line) = self.lines.get(id) else { return };
        let at = if line.is_lapsing() { Some(clock) } else { self.work_at(id, clock, searches) };
        let at = at.or_else(|| self.list_begins_at(line, clock));
        let due = at.map(|at| line.head.due.filter(|due| at == clock && *due < at).unwrap_or(at));
        self.lines.set_due(id, due);
    }

    fn work_at(&self, id: LineId, clock: Stamp, searches: &mut Searches) -> Option<Stamp> {
        let line = self.lines.get(id)?;
        searches.entry(id).or_insert_with(|| Search::new(self, line)).work_at(self, line, clock)
    }

    /// Gives the next place in a waiting line its turn: the place gets an order, is set aside, or drops out.
    fn look(&mut self, cx: &mut EntryContext, id: LineId, search: &mut Search) {
        let clock = cx.clock;
        if self.validate_capacity(None).is_err() {
            // The table of remembered orders is full. Pause the line, so that nobody loses a place because of that.
            return self.change_line(cx, id, |line| line.head.pause_until(clock + LINE_PAUSE));
        }
        let queue = self.lines.get(id).and_then(|line| search.next_queue(self, line));
        let Some((rank, ticket)) = self.lines.change(id, |line| line.take_turn(queue)).flatten() else { return };
        let place = id.place(ticket);
        self.learn_refused();
        let Some((line, (buyer, claim))) = self.lines.get(id).zip(self.claim(place)) else { return };
        let is_refused = claim.status.is_waiting() && self.lines.refused.1.contains(buyer);
        let is_allowed = |goods: SkuId| !self.is_over_limit(line, buyer, OrderLine { sku: goods, units: claim.quantity.into() });
        let found = search.best(self, line, claim, is_allowed);
        let choice: Wanted = found.unwrap_or((0, id.sku));
        let units = OrderLine { sku: choice.1, units: claim.quantity.into() };
        let before = claim.status;
        planted!(ServeEachChoice if before == PlaceStatus::Served && units.sku != id.sku => let before = PlaceStatus::Aside);
        planted!(ServeLeftPlace if before == PlaceStatus::Left => let before = PlaceStatus::Aside);
        let mut status = match before {
            PlaceStatus::Left => PlaceStatus::Gone,
            PlaceStatus::Served | PlaceStatus::Gone | PlaceStatus::OverLimit | PlaceStatus::Barred => return,
            _ if is_refused => PlaceStatus::Gone,
            _ if found.is_none() => PlaceStatus::Aside,
            _ if !is_allowed(units.sku) => PlaceStatus::OverLimit,
            _ => PlaceStatus::Served,
        };
        // The place's new status is decided: change the state.
        if status == PlaceStatus::Served {
            let buyer = buyer.into();
            self.pass_on_freed(id, rank, units);
            self.serve(cx, place, buyer, units, claim.confirm);
            planted!(ServeTwice => status = PlaceStatus::Aside);
        }
        if is_refused {
            self.change_mark(place, |mark| mark.with(Some(Fate::Refused), None));
        }
        let is_requeued = self.level >= Level::CHOICES_CHANGE;
        self.change_line(cx, id, |line| {
            let mut picks = claim.picks;
            match status {
                // A place that has dropped a choice is still in the queue of that choice, and is in its own queues already.
                PlaceStatus::Aside if claim.status == PlaceStatus::Aside && is_requeued => {}
                PlaceStatus::Aside => picks.numbers().for_each(|choice| line.aside.push((choice, claim.quantity), rank)),
                PlaceStatus::Served => {
                    line.head.count_served(clock);
                    picks = picks.served(line.note_served(choice, rank));
                }
                _ => {}
            }
            line.places.set(ticket, Claim { status, picks, ..claim });
        });
    }

    /// Refreshes the cache of the buyers whom the access policy refuses, if that policy has changed. Below `Level::L6_SAFEGUARDS` a waiting
    /// line serves them like all other buyers.
    fn learn_refused(&mut self) {
        if self.level >= Level::LINE_SKIPS_REFUSED && self.lines.refused.0 != self.policy.version {
            self.lines.refused = (self.policy.version, Arc::new(self.policy.refused_buyers()));
        }
    }

    fn is_over_limit(&self, line: &WaitingLine, buyer: &str, units: OrderLine) -> bool {
        let buyer = self.ledger.buyers().get(self.buyer_hash(buyer));
        self.validate_capacity(buyer).is_err() || self.validate_limits(line, buyer, units).is_err()
    }

    /// Checks the limits per buyer of a SKU, of the sales above it and of the line's presale.
    pub(super) fn validate_limits(&self, line: &WaitingLine, buyer: Option<&Buyer>, units: OrderLine) -> Result<(), Refusal> {
        self.upwards(units.sku).try_for_each(|sku| validate_limit(sku, buyer, units.units))?;
        self.line_presale(line).map_or(Ok(()), |(sku, presale)| presales::validate_limit(sku, presale, buyer, units.units))
    }

    fn serve(&mut self, cx: &mut EntryContext, place: PlaceRef, buyer: Box<str>, units: OrderLine, confirm: bool) {
        let line = self.lines.get(place.line()).zip(self.skus.get(units.sku)).filter(|_| !confirm);
        let hold = line.and_then(|(line, sku)| Some(line.offer_time(line.head.terms.offer_time(&sku.settings)?)));
        let order = self.order_for_place(cx, place, &buyer, units, hold);
        cx.record(EventKind::Served { place, order, buyer });
        if self.level >= Level::LINE_RECORD {
            self.lines.change(place.line(), |line| line.record.offer(order, place.in_line(), hold));
        }
    }

    /// Creates the order for a place whose turn has come. The waiting line has already validated it.
    fn order_for_place(&mut self, cx: &mut EntryContext, place: PlaceRef, name: &str, units: OrderLine, hold: Option<Millis>) -> OrderRef {
        let (hashes, lines) = (Hashes::new(*self.secret()), OrderLines::from([units]));
        let buyer = hashes.buyer(name);
        let previous = self.ledger.buyers().get(buyer).map(|buyer| buyer.latest.order());
        let (mut key, fingerprint) = (hashes.place_key(place), hashes.fingerprint(name, &lines, hold.is_none()));
        planted!(ServeEachChoice => while self.ledger.keys().get(key).is_some() { key.0 = key.0.wrapping_add(1) });
        let options: OrderOptions = self.presale_of_line(place.line()).map(|name| OrderOption::Presale(name.into())).into_iter().collect();
        let request =
            OrderRequest { caller: "".into(), key: "".into(), buyer: name.into(), lines, confirm: hold.is_none(), apply_before: cx.clock };
        let decision = OrderDecision {
            all: self.with_implied(&request.lines),
            key,
            fingerprint,
            buyer,
            previous,
            hold,
            extended: false,
            seats: self.seats_for_place(cx, units),
            options: &options,
        };
        // No session has the id 0, so the order has no slice to take from, and all units come from the pool.
        self.accept(cx, Proposer { session: SessionId(0), node: BY_THE_LINE }, &request, &decision).0
    }
}
