//! A winner changes her offer before she pays, from level 14 on. The change is an ordinary replacement of a hold, and its result is an
//! offer again. This file has the rules that the line adds.
//!
//! It is her turn, so she goes before all later ranks. Earlier ranks that still wait are set aside, and she must not take from them:
//!
//! * She adds no units to goods that such a place has chosen, or to a sale above them, unless enough remain for all set-aside places.
//! * She takes no new seat while only the pace or a pause keeps such a place from seats of that map. Seats that are too few for the place
//!   are hers to take, because the line would give them to a later rank too.
//!
//! Her turn in a presale gives her no head start in later phases: once it has ended, she takes nothing new that their buyers wait for.

use super::choices::wanted_by;
use super::line::WaitingLine;
use crate::order::units_of;
use crate::state::Inventory;
use crate::{
    Fate, Former, Level, MAX_OFFER_LOOKS, Order, OrderLine, OrderOptions, OrderRef, OrderRequest, Party, PlaceRef, PlaceStatus, Rank,
    Refusal, Seated, SkuId,
};

impl Inventory {
    /// Checks that the request keeps the buyer, the sale and the deadline of the offer `old`, and has no more units than were offered.
    /// The offer of a removed buyer stays as it is.
    pub(in crate::state::features) fn validate_within_offer(
        &self,
        old: &Order,
        request: &OrderRequest<'_>,
        options: &OrderOptions,
    ) -> Result<(), Refusal> {
        let sale =
            old.lines.first().map(|line| self.top(line.sku)).filter(|_| self.level >= Level::OFFERS_CHANGE).ok_or(Refusal::Offered)?;
        let offered = self.place_of_offer(old.at, &old.lines);
        let most = match offered.and_then(|place| self.place(place)) {
            Some(place) if place.mark.changed_by.is_none() => place.quantity,
            // The offer is older than the public record, so its rank is unknown.
            None if self.has_running_line(sale) => 0,
            // She cannot take back what the shop or an operator took away.
            _ => total(&old.lines),
        };
        let is_within = total(&request.lines) <= most && request.lines.iter().all(|line| self.top(line.sku) == sale);
        let keeps_terms = *request.buyer == *old.buyer && !request.confirm && options.hold_ttl().is_none();
        let latest = offered.and_then(|place| self.place_of(place.line(), &request.buyer));
        let is_removed = latest.and_then(|at| self.claim(at)).is_some_and(|(_, claim)| claim.bars_buyer());
        if is_within && keeps_terms && !is_removed { Ok(()) } else { Err(Refusal::Offered) }
    }

    /// Refuses to change the offer `old` into these units and seats if an earlier rank waits for them. `all` includes the implied lines.
    pub(in crate::state::features) fn validate_turn(
        &self,
        (old, former): (OrderRef, &Former),
        all: &[OrderLine],
        seats: &[Seated],
    ) -> Result<(), Refusal> {
        let Some(place) = self.place_of_offer(old, &former.lines) else { return Ok(()) };
        let Some(line) = self.lines.running(place.line()).filter(|line| line.places.aside() > 0 || self.is_past(line)) else {
            return Ok(());
        };
        let (had, plenty) = (self.with_implied(&former.lines), u64::from(line.places.aside()) * u64::from(line.head.terms.max_quantity));
        let takes_units = |goods: SkuId| {
            self.upwards(goods).any(|sku| {
                let added = u64::from(units_of(all, sku.id).saturating_sub(units_of(&had, sku.id)));
                added > 0 && (sku.has_plan() || sku.pool < plenty + added)
            })
        };
        let has_new_seat =
            |new: &&Seated| new.seats.iter().any(|seat| !former.seats.iter().any(|own| own.map == new.map && own.seats.contains(seat)));
        let maps: Vec<SkuId> = seats.iter().filter(has_new_seat).map(|new| new.map).collect();
        if self.is_past(line) {
            let added = all.iter().map(|new| OrderLine { units: new.units.saturating_sub(units_of(&had, new.sku)), ..*new });
            let added: Vec<OrderLine> = added.filter(|added| added.units > 0 || maps.contains(&added.sku)).collect();
            let harmed = self.live_lines(place.sku).find(|later| self.is_awaited(later, &added, false));
            return harmed.map_or(Ok(()), |later| Err(Refusal::InLine { sku: place.sku, waiting: later.places.waiting() }));
        }
        let wanted = self.wanted(line);
        let held = self.held_back(line, &wanted);
        let is_harmed = |number: u16, quantity: u8| {
            wanted_by(&wanted, number).iter().any(|&(_, goods)| {
                let reach = self.reach(line, goods);
                let is_due = u64::from(quantity) <= if held.has(number) { reach.free } else { reach.room(self.clock) };
                is_due && self.upwards(goods).any(|sku| maps.contains(&sku.id)) || takes_units(goods) && !self.is_over_for(line, goods)
            })
        };
        if line.has_earlier(place, is_harmed) { Err(Refusal::InLine { sku: place.sku, waiting: line.places.waiting() }) } else { Ok(()) }
    }

    /// Links the place of the offer `old` to the order that has just replaced it.
    ///
    /// A shop's server sends its buyers' own changes. So the public record calls a change an intervention only if an operator made it, or
    /// if the shop took units away, as with a partial release.
    pub(in crate::state::features) fn follow_offer(
        &mut self,
        (old, had): (OrderRef, &[OrderLine]),
        (order, lines): (OrderRef, &[OrderLine]),
        by: Party,
    ) {
        let Some((place, first)) = self.place_of_offer(old, had).zip(lines.first()) else { return };
        let changer = (by == Party::Operator || total(lines) < total(had)).then_some(by);
        self.change_mark(place, |mark| mark.with(Some(Fate::Held), None).changed(changer));
        self.lines.change(place.line(), |line| {
            line.record.push_offer(order, place.in_line());
            line.exchanges.follow(place.in_line(), order, first.sku, by);
        });
    }

    /// Called before the offer `old` becomes `lines`. Like a new offer, it may take units that the exchange of an earlier winner has freed.
    pub(in crate::state::features) fn pass_on_to_offer(&mut self, (old, had): (OrderRef, &[OrderLine]), lines: &[OrderLine]) {
        let Some(place) = self.place_of_offer(old, had) else { return };
        let Some(rank) = self.lines.get(place.line()).and_then(|line| line.rank_of(place)) else { return };
        for line in lines.iter().filter(|line| line.units > units_of(had, line.sku)) {
            self.pass_on_freed(place.line(), rank, OrderLine { units: line.units - units_of(had, line.sku), ..*line });
        }
    }
}

impl WaitingLine {
    fn rank_of(&self, place: PlaceRef) -> Option<Rank> {
        self.turns.as_ref().map(|turns| turns.rank(place.in_line()))
    }

    /// Whether a place before `place` is set aside with a choice and a quantity that `matters` accepts. The queues also list places that
    /// wait no more. After [`MAX_OFFER_LOOKS`] of those the answer is yes, which is the safe one.
    fn has_earlier(&self, place: PlaceRef, matters: impl Fn(u16, u8) -> bool) -> bool {
        let Some((turns, own)) = self.turns.as_ref().zip(self.rank_of(place)) else { return false };
        let mut earlier =
            self.aside.before(own, |(number, quantity)| self.places.any_fits(number, quantity.into()) && matters(number, quantity));
        let waits = |rank: Rank| self.places.get(turns.ticket(rank)).is_some_and(|(_, claim)| claim.status == PlaceStatus::Aside);
        earlier.by_ref().take(MAX_OFFER_LOOKS).any(waits) || earlier.next().is_some()
    }
}

fn total(lines: &[OrderLine]) -> u32 {
    lines.iter().fold(0, |sum, line| sum.saturating_add(line.units))
}
