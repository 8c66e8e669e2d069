//! Checks who was served in an entry and with which goods, and who was not. A line of plain goods is one whose places have one choice.

use holdfast_inventory::{
    Applied, EventKind, Fate, Inventory, Millis, Mode, OrderLine, OrderRef, PlaceRef, PlaceStatus, Refusal, Seat, Sku, SkuId, Stamp, Ticket,
};

use super::guards::fate_of;
use super::{Queue, Spot, served};
use crate::offers::Shop;
use crate::seats::together;
use crate::tally::{Seen, Tally};
use crate::violation::{Checked, hold};

/// A line rests no longer than this when the cluster can remember no more orders.
const PAUSE: Millis = Millis(1_000);

/// The free units of all SKUs, by their numbers.
struct Pools<'a> {
    shop: Shop<'a>,
    free: Vec<u64>,
    head: &'a Inventory,
    /// Seats that count as free although `head` has given them away, each with its map.
    freed: Vec<(SkuId, Seat)>,
}

impl<'a> Pools<'a> {
    fn of(shop: Shop<'a>, head: &'a Inventory) -> Self {
        Self { shop, free: shop.ids().map(|id| head.sku(id).map_or(0, |sku| sku.pool)).collect(), head, freed: Vec::new() }
    }

    fn change(&mut self, lines: &[OrderLine], by: fn(u64, u64) -> u64) {
        for line in self.shop.implied(lines) {
            let free = &mut self.free[line.sku.0 as usize];
            *free = by(*free, line.units.into());
        }
    }

    /// The room of each SKU: the least pool on its path, at most the seats side by side, and zero while a SKU there does not sell.
    /// Pauses are ignored, because they must change no winner.
    fn rooms(&self, at: Stamp) -> Vec<u64> {
        let sells = |sku| self.shop.get(sku).is_some_and(|offer| !offer.stopped && !offer.is_over(at) && offer.opens_after(at).is_none());
        let own = |sku: SkuId| if sells(sku) { together(self.head, sku, &self.freed).unwrap_or(self.free[sku.0 as usize]) } else { 0 };
        self.shop.ids().map(|sku| self.shop.path(sku).map(own).min().unwrap_or(0)).collect()
    }
}

impl Spot {
    /// Its first choice that has room for all its units.
    fn best(&self, rooms: &[u64]) -> Option<SkuId> {
        self.choices.iter().copied().find(|choice| rooms[choice.0 as usize] >= self.wants.0.into())
    }

    /// Whether a limit on the path of a choice forbids its units.
    fn is_over_a_limit(&self, shop: Shop<'_>, head: &Inventory) -> bool {
        let buyer = head.buyer_hash(&self.buyer);
        let limit = |sku| shop.get(sku)?.settings.per_buyer_limit;
        let is_over = |sku| limit(sku).is_some_and(|limit| head.buyer_units(buyer, sku) + self.wants.0 > limit);
        self.choices.iter().flat_map(|choice| shop.path(*choice)).any(is_over)
            || head.has_room(Some(buyer)) == Err(Refusal::Capacity { of_buyer: true })
    }
}

impl Queue {
    /// The ticket of the earliest rank that can be served.
    fn next(&self, rooms: &[u64]) -> Option<usize> {
        let drawn = self.drawn.as_ref().filter(|_| !self.ended)?;
        let mut tickets = drawn.iter().copied().chain(drawn.len()..self.places.len());
        tickets.find(|ticket| self.places[*ticket].waits && self.places[*ticket].best(rooms).is_some())
    }

    /// Whether every place that waits ahead of `ticket` can get the same goods from both rooms.
    fn spares_earlier(&self, ticket: usize, before: &[u64], after: &[u64]) -> bool {
        let Some(drawn) = &self.drawn else { return false };
        let earlier = drawn.iter().copied().chain(drawn.len()..self.places.len()).take_while(|other| *other != ticket);
        earlier.map(|other| &self.places[other]).all(|spot| !spot.waits || spot.best(before) == spot.best(after))
    }

    /// Serving only adds to what a buyer has, so a limit that stopped a place still does after the entry.
    pub(super) fn note_passed_over(&mut self, sku: &Sku, shop: Shop<'_>, head: &Inventory, tally: &mut Tally) -> Checked {
        if sku.changed_at != head.last_index() {
            return Ok(());
        }
        for ((_, status), spot) in head.place_statuses(sku.id, Ticket(0)).zip(&mut self.places).filter(|(_, spot)| spot.waits) {
            match status {
                PlaceStatus::OverLimit => {
                    hold!(InTurn, spot.is_over_a_limit(shop, head), "{spot:?} is passed over");
                    (spot.waits, spot.is_over) = (false, true);
                    if shop.is_sale(sku.id) {
                        tally.saw(Seen::ChoiceOverLimit);
                    }
                }
                PlaceStatus::Gone => {
                    hold!(InTurn, spot.is_refused(head), "{spot:?} is passed over");
                    (spot.waits, spot.is_over, spot.mark.fate) = (false, true, Some(Fate::Refused));
                    tally.saw(Seen::BuyerPassedOver);
                }
                PlaceStatus::Aside => {
                    spot.is_aside = true;
                    tally.saw(Seen::SetAside);
                }
                _ => {}
            }
        }
        Ok(())
    }

    pub(super) fn note_served(&mut self, sku: SkuId, shop: Shop<'_>, applied: &Applied, head: &Inventory, tally: &mut Tally) -> Checked {
        let own = served(applied).filter(|(place, _)| place.sku == sku);
        let orders: Vec<_> = own.map(|(PlaceRef { ticket, .. }, order)| (ticket.0 as usize, order, lines_of(order, applied))).collect();
        if orders.is_empty() {
            return Ok(());
        }
        let mut pools = Pools::of(shop, head);
        for (_, order, lines) in &orders {
            pools.change(lines, u64::saturating_add);
            pools.freed.extend(seats_of(*order, applied));
        }
        for (ticket, order, lines) in orders {
            let rooms = pools.rooms(applied.stamp);
            let (spot, next) = (self.places.get(ticket), self.next(&rooms));
            hold!(OnePlace, spot.is_some_and(|spot| spot.waits), "ticket {ticket} of {sku} is served and does not wait: {spot:?}");
            pools.change(lines, u64::saturating_sub);
            let is_in_turn =
                next == Some(ticket) || shop.has_pause(sku) && self.spares_earlier(ticket, &rooms, &pools.rooms(applied.stamp));
            hold!(InTurn, is_in_turn, "ticket {ticket} of {sku} is served at {} before {next:?}: {rooms:?}", applied.stamp);
            let spot = &mut self.places[ticket];
            hold!(InTurn, !spot.is_refused(head), "{spot:?} is refused, and served");
            let best = spot.best(&rooms).map(|sku| OrderLine { sku, units: spot.wants.0 });
            hold!(BestChoice, lines == best.as_slice(), "{spot:?} gets {lines:?}, and the rooms are {rooms:?}");
            (spot.waits, spot.served, spot.got) = (false, true, best.map(|line| line.sku));
            spot.offer = Some(order);
            spot.mark.fate = head.order(order).map(|order| fate_of(order.status.status));
            pools.freed.retain(|freed| !seats_of(order, applied).any(|seat| seat == *freed));
            let gap = self.terms.per_second.map_or(0, |pace| 1_000_u64.div_ceil(pace.into()));
            self.rests_until = self.rests_until.max(applied.stamp + Millis(gap));
            tally.saw(Seen::Served);
            if shop.is_sale(sku) {
                tally.saw(if spot.got == spot.choices.first().copied() { Seen::ServedFirstChoice } else { Seen::ServedLaterChoice });
            }
        }
        Ok(())
    }

    /// No unit idles that a place could take, now or when a SKU opens.
    pub(super) fn compare(&mut self, sku: &Sku, shop: Shop<'_>, head: &Inventory) -> Checked {
        let (waiting, now) = (self.waiting(), head.clock());
        hold!(OnePlace, sku.waiting.map(|waiting| waiting as usize) == Some(waiting), "{waiting} wait for {sku:?}");
        hold!(NoIdleUnit, sku.mode == Mode::Pooled, "{sku:?} has a line");
        if head.has_room(None).is_err() {
            self.rests_until = now + PAUSE;
        }
        if waiting == 0 || shop.has_pause(sku.id) {
            return Ok(());
        }
        let pools = Pools::of(shop, head);
        for at in shop.all().filter_map(|(_, offer)| offer.opens_after(now)).chain([now]).map(|at| at.max(self.rests_until)) {
            let rooms = pools.rooms(at);
            let Some(next) = self.next(&rooms) else { continue };
            hold!(NoIdleUnit, now < at, "ticket {next} of {} waits, and the rooms are {rooms:?}", sku.id);
            hold!(NoIdleUnit, head.next_deadline().is_some_and(|due| due <= at), "no tick is due at {at} for ticket {next} of {}", sku.id);
        }
        Ok(())
    }
}

fn seats_of(order: OrderRef, applied: &Applied) -> impl Iterator<Item = (SkuId, Seat)> {
    let lines = applied.seats_of(order).map_or(&[][..], |seats| &seats[..]);
    lines.iter().flat_map(|seated| seated.seats.iter().map(move |seat| (seated.map, *seat)))
}

fn lines_of(at: OrderRef, applied: &Applied) -> &[OrderLine] {
    let lines = applied.events.iter().find_map(|event| match &event.kind {
        EventKind::Accepted { order, .. } if order.at == at => Some(&order.lines[..]),
        _ => None,
    });
    lines.unwrap_or_default()
}
