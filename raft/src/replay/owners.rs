//! Derives from the order log alone which order has each seat on each leg. The state's seat maps must agree.
//!
//! A removed or retired SKU has no map any more, so its seats are skipped.

use std::collections::{BTreeMap, BTreeSet};

use holdfast_inventory::{EventKind, Inventory, Journey, OrderOptions, OrderRef, Seat, SeatMap, Seated, Seating, Sku, SkuId, Status};

/// Which order has each seat, according to the events of the order log that were processed so far.
#[derive(Debug, Default)]
pub(super) struct Owners {
    /// The seat map of each SKU, rebuilt from the events. `None` if the state has no map for the SKU, as for a removed or retired one.
    maps: BTreeMap<SkuId, Option<Map>>,
    /// The order of the last event, and its status after that event.
    last: Option<(OrderRef, Status)>,
    /// For each pending exchange, the seats that stay with its paid order.
    shared: BTreeMap<OrderRef, Vec<(SkuId, Journey, Seat)>>,
}

#[derive(Debug)]
struct Map {
    name: String,
    seating: Seating,
    tickets: BTreeMap<Seat, Vec<Ticket>>,
    blocked: BTreeSet<Seat>,
}

/// The claim of a held or confirmed order on one seat, for one journey.
#[derive(Clone, Copy, Debug)]
struct Ticket {
    order: OrderRef,
    journey: Journey,
    is_held: bool,
}

impl Owners {
    /// Processes the next event of the order log. The error text completes a sentence that the caller begins.
    pub(super) fn follow(&mut self, inventory: &Inventory, event: &EventKind) -> Result<(), String> {
        match (event, self.last.take()) {
            (EventKind::Accepted { order, status }, _) => self.last = Some((order.at, *status)),
            (EventKind::Changed { order, status, .. } | EventKind::Reduced { order, status, .. }, _) => self.last = Some((*order, *status)),
            (EventKind::Annotated { order, options }, Some((of, status))) if of == *order => {
                self.annotate(inventory, of, status, options)?;
            }
            (EventKind::Annotated { options, .. }, _) if !options.seats().is_empty() => {
                return Err("seats follow no event of their order".into());
            }
            (EventKind::Blocked { sku, seats, blocked }, _) => {
                if let Some(map) = self.map(inventory, *sku) {
                    seats.iter().try_for_each(|seat| map.block(*seat, *blocked))?;
                }
            }
            _ => {}
        }
        Ok(())
    }

    fn annotate(&mut self, inventory: &Inventory, order: OrderRef, status: Status, options: &OrderOptions) -> Result<(), String> {
        let is_held = matches!(status, Status::Held { .. });
        let stays = is_held || status == Status::Confirmed;
        let shared = match options.pending().filter(|_| is_held) {
            Some(old) => self.seats_of(old, options.seats()),
            None => self.shared.remove(&order).filter(|_| status != Status::Confirmed).unwrap_or_default(),
        };
        for (lines, stays) in [(options.seats_back(), false), (options.seats(), stays)] {
            for Seated { map, journey, seats, .. } in lines {
                let mut own = seats.iter().filter(|seat| !shared.contains(&(*map, *journey, **seat)));
                let Some(map) = self.map(inventory, *map) else { continue };
                let ticket = Ticket { order, journey: *journey, is_held };
                own.try_for_each(|seat| if stays { map.take(*seat, ticket) } else { map.give_back(*seat, ticket) })?;
            }
        }
        if is_held && !shared.is_empty() {
            self.shared.insert(order, shared);
        }
        Ok(())
    }

    /// Those of the seats in `lines` that `owner` has for the same journey.
    fn seats_of(&self, owner: OrderRef, lines: &[Seated]) -> Vec<(SkuId, Journey, Seat)> {
        let is_owned = |(sku, journey, seat): &(SkuId, Journey, Seat)| {
            let tickets = self.maps.get(sku).and_then(Option::as_ref).map_or(&[][..], |map| map.tickets_of(*seat));
            tickets.iter().any(|ticket| (ticket.order, ticket.journey) == (owner, *journey))
        };
        lines.iter().flat_map(|line| line.seats.iter().map(|seat| (line.map, line.journey, *seat))).filter(is_owned).collect()
    }

    fn map(&mut self, inventory: &Inventory, sku: SkuId) -> Option<&mut Map> {
        self.maps.entry(sku).or_insert_with(|| Map::of(inventory, inventory.sku_or_removed(sku)?)).as_mut()
    }

    /// Compares the rebuilt seat maps with every map that the state has. Returns the number of seats in held and confirmed orders. The
    /// error is a sentence for the operator.
    pub(super) fn compare(mut self, inventory: &Inventory) -> Result<u64, String> {
        let mut tickets = 0;
        for sku in inventory.skus() {
            if let Some(map) = self.maps.remove(&sku.id).unwrap_or_else(|| Map::of(inventory, sku)) {
                tickets += map.compare(inventory, sku)?;
            }
        }
        Ok(tickets)
    }
}

impl Map {
    /// An empty seat map for `sku`. `None` if the state has no map for it, or if it uses the map of another SKU.
    fn of(inventory: &Inventory, sku: &Sku) -> Option<Self> {
        let seating = inventory.seating(sku.id).filter(|seating| seating.map == sku.id)?;
        inventory.seat_map(sku.id, seating.route())?;
        Some(Self { name: sku.name.as_str().to_owned(), seating, tickets: BTreeMap::new(), blocked: BTreeSet::new() })
    }

    /// Assigns the seat to the ticket's order. The same order may already have it, as when a hold is confirmed.
    fn take(&mut self, seat: Seat, ticket: Ticket) -> Result<(), String> {
        let Journey { from, to } = ticket.journey;
        if seat.0 >= self.seating.plan.seat_count() || from >= to || to > self.seating.route().to {
            return Err(self.fault(seat, "is given for a journey or in a place that does not exist"));
        }
        let tickets = self.tickets.entry(seat).or_default();
        tickets.retain(|known| (known.order, known.journey) != (ticket.order, ticket.journey));
        if self.blocked.contains(&seat) || tickets.iter().any(|other| other.journey.from < to && from < other.journey.to) {
            return Err(self.fault(seat, "is given to an order while it is taken or blocked"));
        }
        tickets.push(ticket);
        Ok(())
    }

    fn give_back(&mut self, seat: Seat, ticket: Ticket) -> Result<(), String> {
        let tickets = self.tickets.entry(seat).or_default();
        let Some(at) = tickets.iter().position(|known| (known.order, known.journey) == (ticket.order, ticket.journey)) else {
            return Err(self.fault(seat, "is returned by an order that does not have it"));
        };
        tickets.swap_remove(at);
        Ok(())
    }

    fn block(&mut self, seat: Seat, blocks: bool) -> Result<(), String> {
        let is_right = if blocks { self.tickets_of(seat).is_empty() && self.blocked.insert(seat) } else { self.blocked.remove(&seat) };
        if is_right { Ok(()) } else { Err(self.fault(seat, "is blocked while it is not free, or unblocked while it is not blocked")) }
    }

    fn tickets_of(&self, seat: Seat) -> &[Ticket] {
        self.tickets.get(&seat).map_or(&[], Vec::as_slice)
    }

    fn compare(&self, inventory: &Inventory, sku: &Sku) -> Result<u64, String> {
        let route = self.seating.route();
        for leg in (route.from..route.to).map(|from| Journey { from, to: from + 1 }) {
            self.compare_bits(inventory, leg, |bits, seat| {
                let is_taken = self.tickets_of(seat).iter().any(|ticket| (ticket.journey.from..ticket.journey.to).contains(&leg.from));
                bits.is_free(seat) != (is_taken || self.blocked.contains(&seat))
            })?;
        }
        self.compare_bits(inventory, route, |bits, seat| {
            let is_held = self.tickets_of(seat).iter().any(|ticket| ticket.is_held);
            (bits.is_held(seat), bits.is_blocked(seat)) == (is_held, self.blocked.contains(&seat))
        })?;
        let (tickets, units) = (self.tickets.values().map(|tickets| tickets.len() as u64).sum::<u64>(), sku.held + sku.confirmed);
        if tickets != units {
            return Err(format!("its orders of {} have {tickets} seats for {units} units", self.name));
        }
        Ok(tickets)
    }

    fn compare_bits(&self, inventory: &Inventory, journey: Journey, agrees: impl Fn(&SeatMap, Seat) -> bool) -> Result<(), String> {
        let bits = inventory.seat_map(self.seating.map, journey);
        let differs = |seat: &Seat| bits.as_ref().is_none_or(|bits| !agrees(bits, *seat));
        let Some(seat) = (0..self.seating.plan.seat_count()).map(Seat).find(differs) else { return Ok(()) };
        let ends = self.seating.ends(journey).map_or_default(|(from, to)| format!(" from {from} to {to}"));
        Err(self.fault(seat, &format!("is not free, held, sold or blocked{ends} in it as it is in the state")))
    }

    fn fault(&self, seat: Seat, what: &str) -> String {
        let name = self.seating.plan.name(seat).unwrap_or_else(|| format!("number {}", seat.0));
        format!("seat {name} of {} {what}", self.name)
    }
}
