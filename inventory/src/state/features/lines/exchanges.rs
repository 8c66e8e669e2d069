//! Tracks winners of a waiting line who exchange their order, for example for another size. The place is then linked to the new order, so
//! the buyer still counts as a winner. Requires [`Level::L12_CHAINS`].
//!
//! A replacement is an exchange if it has the same buyer and at least as many units under the line's SKU. Any other replacement counts as a
//! return.
//!
//! Staff could favour a friend by moving a winner to another size, which frees the old size. So the line records the units that each
//! exchange has freed, and treats them as the last units of their SKU to be sold. If a place with a later rank gets such a unit, the public
//! record of the winner's ticket (its [`Mark`](crate::Mark)) names the author of the exchange as having changed that turn.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::order::units_of;
use crate::state::Inventory;
use crate::state::hashing::{Domain, Keyed};
use crate::state::limits::PAGE_PLACES;
use crate::{Fate, Level, LineId, OrderLine, OrderOptions, OrderRef, Party, Rank, Secret, SkuId, Ticket, codec};

/// The latest exchange by one winner of a waiting line: the order that replaced the winner's previous order, for example in another size.
/// The serialized layout is frozen and hashed: never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::state) struct Exchange {
    pub(super) order: OrderRef,
    /// The first SKU in the new order that is under the line's SKU.
    pub(super) goods: SkuId,
    /// The highest party that has made an exchange of the ticket.
    by: Exchanger,
}

/// How a [`Party`] is stored. The first two variants have the bytes of `false` and `true`, which levels below 14 wrote.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Exchanger {
    Shop,
    Operator,
    Buyer,
}

impl Exchange {
    pub(super) fn by(self) -> Party {
        match self.by {
            Exchanger::Shop => Party::Shop,
            Exchanger::Operator => Party::Operator,
            Exchanger::Buyer => Party::Buyer,
        }
    }
}

/// A part of a snapshot with a line's exchanges. The serialized layout is frozen: append variants, but never add fields.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::state) enum ExchangesPart {
    Latest(Vec<(Ticket, Exchange)>),
    Freed(SkuId, Vec<Ticket>),
    Taken(Vec<(OrderRef, Taken)>),
}

/// What an entered order has taken from a waiting place. The serialized layout is frozen and hashed: never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::state) struct Taken {
    pub(super) ticket: Ticket,
    /// The units by which it has lowered the place. It may have settled the rest.
    pub(super) units: u8,
    pub(super) is_import: bool,
}

/// The exchanges in one waiting line: which winners have replaced their order, for example for another size, and the units that this freed.
#[derive(Clone)]
pub(super) struct Exchanges {
    latest: BTreeMap<Ticket, Exchange>,
    /// For each SKU, one entry per unit that an exchange has freed and that is not sold again yet: the ticket that freed it.
    freed: BTreeMap<SkuId, Vec<Ticket>>,
    /// By entered order. Each entry has cost a place at least one unit, which bounds their number. Empty below level 15.
    taken: BTreeMap<OrderRef, Taken>,
    /// Sum of the hashes of all entries in these three.
    sum: u128,
    secret: Secret,
}

impl Exchanges {
    pub(super) fn new(secret: Secret) -> Self {
        Self { latest: BTreeMap::new(), freed: BTreeMap::new(), taken: BTreeMap::new(), sum: 0, secret }
    }

    /// Adds the exchanges to the hash. A line without exchanges leaves the hash unchanged.
    pub(super) fn hash_into(&self, hash: &mut Keyed) {
        if !self.latest.is_empty() || !self.taken.is_empty() {
            hash.u128(self.sum);
        }
    }

    pub(super) fn of(&self, ticket: Ticket) -> Option<Exchange> {
        self.latest.get(&ticket).copied()
    }

    pub(super) fn parts(&self) -> Vec<ExchangesPart> {
        let latest: Vec<_> = self.latest.iter().map(|(ticket, exchange)| (*ticket, *exchange)).collect();
        let freed =
            self.freed.iter().flat_map(|(sku, all)| all.chunks(PAGE_PLACES).map(|chunk| ExchangesPart::Freed(*sku, chunk.to_vec())));
        let taken: Vec<_> = self.taken.iter().map(|(order, taken)| (*order, *taken)).collect();
        let taken = taken.chunks(PAGE_PLACES).map(|chunk| ExchangesPart::Taken(chunk.to_vec()));
        latest.chunks(PAGE_PLACES).map(|chunk| ExchangesPart::Latest(chunk.to_vec())).chain(freed).chain(taken).collect()
    }

    /// Loads exchanges from a part of a snapshot. `places` is the number of places in the waiting line. Returns false if the part is
    /// malformed.
    pub(super) fn push_part(&mut self, part: ExchangesPart, places: u32) -> bool {
        match part {
            ExchangesPart::Latest(all) => {
                all.into_iter().all(|(ticket, exchange)| ticket.0 < places && self.set(ticket, exchange).is_none())
            }
            ExchangesPart::Freed(sku, tickets) => tickets.into_iter().all(|ticket| {
                self.free(sku, ticket);
                self.latest.contains_key(&ticket)
            }),
            ExchangesPart::Taken(all) => all.into_iter().all(|(order, taken)| {
                let is_new = self.taken_by(order).is_none();
                self.note_taken(order, taken);
                is_new && taken.ticket.0 < places
            }),
        }
    }

    pub(super) fn taken_by(&self, order: OrderRef) -> Option<Taken> {
        self.taken.get(&order).copied()
    }

    /// Adds to what the order's other lines have taken.
    pub(super) fn note_taken(&mut self, order: OrderRef, taken: Taken) {
        let taken = Taken { units: taken.units.saturating_add(self.taken_by(order).map_or(0, |before| before.units)), ..taken };
        self.forget_taken(order);
        self.sum = self.sum.wrapping_add(hash(&self.secret, &(2_u8, order, taken)));
        self.taken.insert(order, taken);
    }

    pub(super) fn forget_taken(&mut self, order: OrderRef) {
        if let Some(taken) = self.taken.remove(&order) {
            self.sum = self.sum.wrapping_sub(hash(&self.secret, &(2_u8, order, taken)));
        }
    }

    /// Links a ticket to an order that staff have entered.
    pub(super) fn link(&mut self, ticket: Ticket, order: OrderRef, goods: SkuId) {
        self.follow(ticket, order, goods, Party::Operator);
    }

    /// Links a ticket to the order by which `by` has replaced its last one.
    pub(super) fn follow(&mut self, ticket: Ticket, order: OrderRef, goods: SkuId, by: Party) {
        let by = match self.of(ticket).map_or(by, |last| last.by().max(by)) {
            Party::Shop => Exchanger::Shop,
            Party::Operator => Exchanger::Operator,
            Party::Buyer => Exchanger::Buyer,
        };
        self.set(ticket, Exchange { order, goods, by });
    }

    /// Takes [`link`](Self::link) back. Returns false if the ticket has another order, or an exchange of it has freed units.
    pub(super) fn unlink(&mut self, ticket: Ticket, order: OrderRef) -> bool {
        let has_freed = || self.freed.values().any(|tickets| tickets.contains(&ticket));
        let Some(exchange) = self.of(ticket).filter(|exchange| exchange.order == order && !has_freed()) else { return false };
        self.sum = self.sum.wrapping_sub(hash(&self.secret, &(0_u8, ticket, exchange)));
        self.latest.remove(&ticket).is_some()
    }

    fn set(&mut self, ticket: Ticket, exchange: Exchange) -> Option<Exchange> {
        let before = self.latest.insert(ticket, exchange);
        let hash_of = |exchange: Exchange| hash(&self.secret, &(0_u8, ticket, exchange));
        self.sum = self.sum.wrapping_sub(before.map_or(0, hash_of)).wrapping_add(hash_of(exchange));
        before
    }

    fn free(&mut self, sku: SkuId, ticket: Ticket) {
        let freed = self.freed.entry(sku).or_default();
        self.sum = self.sum.wrapping_add(hash(&self.secret, &(1_u8, sku, freed.len() as u64, ticket)));
        freed.push(ticket);
    }

    /// If more than `left` units of the SKU are listed as freed by exchanges, removes one from the list and returns the ticket that freed
    /// it.
    fn take_freed(&mut self, sku: SkuId, left: u64) -> Option<Ticket> {
        let freed = self.freed.get_mut(&sku).filter(|freed| freed.len() as u64 > left)?;
        let ticket = freed.pop()?;
        self.sum = self.sum.wrapping_sub(hash(&self.secret, &(1_u8, sku, freed.len() as u64, ticket)));
        Some(ticket)
    }
}

fn hash(secret: &Secret, entry: &impl Serialize) -> u128 {
    Keyed::new(secret, Domain::Record).bytes(&codec::encode(entry)).wide()
}

impl Inventory {
    /// Links a winner's place in a waiting line to the order that has just replaced its `old` order. Does so only for an *exchange*: the
    /// new order has at least as many units under the line's SKU. The caller has checked that both orders have the same buyer.
    pub(in crate::state::features) fn follow_exchange(
        &mut self,
        old: (OrderRef, &[OrderLine]),
        (order, lines): (OrderRef, &[OrderLine]),
        options: &OrderOptions,
    ) {
        let Some(place) = self.place_of_offer(old.0, old.1).filter(|_| self.level >= Level::PLACES_FOLLOW_EXCHANGES) else { return };
        let (had, has) = (self.with_implied(old.1), self.with_implied(lines));
        let goods = lines.iter().map(|line| line.sku).find(|sku| self.top(*sku) == place.sku);
        let Some(goods) = goods.filter(|_| units_of(&has, place.sku) >= units_of(&had, place.sku)) else { return };
        let freed = had.iter().map(|line| OrderLine { units: line.units.saturating_sub(units_of(&has, line.sku)), ..*line });
        let freed: Vec<OrderLine> = freed.filter(|line| self.top(line.sku) == place.sku && !options.writes_off()).collect();
        let pools: Vec<_> = has.iter().filter_map(|line| Some((line.sku, self.skus.get(line.sku)?.pool))).collect();

        self.change_mark(place, |mark| mark.with(Some(Fate::Paid), None));
        self.lines.change(place.line(), |line| {
            line.record.push_offer(order, place.in_line());
            line.exchanges.follow(place.in_line(), order, goods, Party::from(options.author()).max(Party::Shop));
            for OrderLine { sku, units } in freed {
                (0..units).for_each(|_| line.exchanges.free(sku, place.in_line()));
            }
            // The new order may have taken units that another exchange had freed, so drop those from the list.
            for (sku, pool) in pools {
                while line.exchanges.take_freed(sku, pool).is_some() {}
            }
        });
    }

    /// Called before the place at `rank` gets the units `served`. If an earlier winner freed some of them by exchanging an order, names the
    /// author of that exchange in the public record (the `Mark`) of that winner's ticket.
    pub(super) fn pass_on_freed(&mut self, id: LineId, rank: Rank, served: OrderLine) {
        if self.lines.get(id).is_none_or(|line| line.exchanges.latest.is_empty()) {
            return;
        }
        let pools: Vec<_> = self.upwards(served.sku).map(|sku| (sku.id, sku.pool)).collect();
        let mut givers = Vec::new();
        self.lines.change(id, |line| {
            for (sku, pool) in pools {
                // If more units are listed as freed than the pool has, orders from outside the line took the excess. Drop it from the list.
                while line.exchanges.take_freed(sku, pool).is_some() {}
                while let Some(ticket) = line.exchanges.take_freed(sku, pool.saturating_sub(served.units.into())) {
                    let is_earlier = line.turns.as_ref().is_some_and(|turns| turns.rank(ticket) < rank);
                    givers.extend(line.exchanges.of(ticket).filter(|_| is_earlier).map(|exchange| (ticket, exchange.by())));
                }
            }
        });
        for (ticket, by) in givers {
            self.change_mark(id.place(ticket), |mark| mark.changed(Some(by)));
        }
    }
}
