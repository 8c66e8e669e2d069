//! Replays the change feed, and checks that each seat has at most one owner on each leg (I2), that orders keep and return only their own
//! seats (I12), and that they get what was requested (I7).

use std::collections::BTreeMap;

use holdfast_api::{ChangeEvent, FeedChange, LineInfo, OrderInfo, OrderStatus};

use super::map::{Legs, Map, Use};
use super::{Asked, SeatBook};
use crate::oracle::judgement::{Invariant, Judgement};

/// The seat maps and orders, rebuilt from the events of the change feed that were replayed so far.
pub(super) struct Replay<'a> {
    pub(super) book: &'a SeatBook,
    pub(super) maps: BTreeMap<String, Map>,
    /// The orders seen so far, by id.
    pub(super) orders: BTreeMap<&'a str, Life<'a>>,
    pub(super) judgement: Judgement,
    /// For each buyer, the lines of every order that the buyer requested.
    wishes: BTreeMap<&'a str, Vec<&'a [Asked]>>,
    /// The requested partial returns that the feed has not shown yet, by order id.
    returns: BTreeMap<String, Vec<Vec<Asked>>>,
}

/// The state of an order in the replay, with every version of its lines.
pub(super) struct Life<'a> {
    number: usize,
    used: Use,
    /// Its lines as they were accepted and after each partial return, each with the log index of that change.
    pub(super) lines: Vec<(u64, &'a [LineInfo])>,
    /// While it is a pending exchange: the seats that it holds, and those that stay with the paid order.
    pending: Option<[Vec<LineInfo>; 2]>,
}

/// The seats of an order line.
struct Seated<'a> {
    map: &'a str,
    legs: Legs,
    seats: Vec<usize>,
}

impl<'a> Replay<'a> {
    pub(super) fn new(book: &'a SeatBook) -> Self {
        let mut wishes: BTreeMap<&str, Vec<&[Asked]>> = BTreeMap::new();
        for wish in book.wishes.values() {
            wishes.entry(&wish.buyer).or_default().push(&wish.lines);
        }
        let (maps, returns) = (book.maps.clone(), book.returns.clone());
        Self { book, maps, orders: BTreeMap::new(), judgement: Judgement::default(), wishes, returns }
    }

    pub(super) fn take(&mut self, event: &'a ChangeEvent) {
        let index = event.index;
        match (&event.change, event.change.order()) {
            (FeedChange::StockAdjusted { sku, blocked, unblocked, .. }, _) => {
                self.block(index, sku, blocked, (Use::Free, Use::Blocked));
                self.block(index, sku, unblocked, (Use::Blocked, Use::Free));
            }
            (FeedChange::OrderReduced { order, returned, .. }, _) if self.orders.contains_key(&*order.id) => {
                self.reduce(index, order, returned);
            }
            (_, Some(order)) if self.orders.contains_key(&*order.id) || self.book.concerns(event) => self.step(index, order),
            _ => {}
        }
    }

    fn block(&mut self, index: u64, sku: &str, names: &[String], (from, to): (Use, Use)) {
        let Some(map) = self.maps.get_mut(sku) else { return };
        let (route, seats) = (map.route(), map.numbers(names));
        if !seats.is_some_and(|seats| seats.into_iter().all(|seat| map.change(seat, &route, from, to))) {
            self.judgement
                .violation(Invariant::I2, || format!("{names:?} of {sku} become {to:?} at index {index}, and were not all {from:?}"));
        }
    }

    /// Replays an event that accepts an order or changes its status.
    fn step(&mut self, index: u64, order: &'a OrderInfo) {
        if !self.orders.contains_key(&*order.id) {
            self.check_acceptance(order);
            let (number, pending) = (self.orders.len(), self.split(order));
            self.orders.insert(&order.id, Life { number, used: Use::Free, lines: vec![(index, &*order.lines)], pending });
        }
        let Some(life) = self.orders.get_mut(&*order.id) else { return };
        let to = match order.status {
            OrderStatus::Held => Use::Held(life.number),
            OrderStatus::Confirmed => Use::Sold(life.number),
            _ => Use::Free,
        };
        let (from, had) = (std::mem::replace(&mut life.used, to), life.now());
        let pending = if order.status == OrderStatus::Held { life.pending.clone() } else { life.pending.take() };
        if had != order.lines {
            self.judgement.violation(Invariant::I12, || format!("at index {index} an order with {had:?} has other seats: {order:?}"));
        }
        if from != to {
            self.change(index, &order.id, pending.as_ref().map_or(had, |[held, _]| held.as_slice()), (from, to));
        }
        // The paid order has just ended.
        if let Some([_, shared]) = pending.filter(|_| order.status == OrderStatus::Confirmed) {
            self.change(index, &order.id, &shared, (Use::Free, to));
        }
    }

    /// Splits the lines of a pending exchange into the seats that its paid order lacks, and those that it has for the same journey.
    fn split(&self, order: &OrderInfo) -> Option<[Vec<LineInfo>; 2]> {
        let old = self.orders.get(order.replaces.as_deref().filter(|_| order.pending_exchange)?)?.now();
        let part = |line: &LineInfo, is_shared: bool| {
            let map_of = &self.book.map_of;
            let is_alike = |had: &LineInfo| (map_of.get(&had.sku), &had.from, &had.to) == (map_of.get(&line.sku), &line.from, &line.to);
            let mut part = line.clone();
            part.seats.retain(|seat| old.iter().any(|had| is_alike(had) && had.seats.contains(seat)) == is_shared);
            part.quantity = u32::try_from(part.seats.len()).unwrap_or(u32::MAX);
            part
        };
        Some([false, true].map(|is_shared| order.lines.iter().map(|line| part(line, is_shared)).collect()))
    }

    fn reduce(&mut self, index: u64, order: &'a OrderInfo, returned: &[LineInfo]) {
        let Some(life) = self.orders.get_mut(&*order.id) else { return };
        let (from, had) = (life.used, life.now());
        life.lines.push((index, &*order.lines));
        let mut parts = tickets(&order.lines);
        parts.extend(tickets(returned));
        parts.sort_unstable();
        let told =
            |what: &str| format!("at index {index} {} with {had:?} returns {returned:?} and keeps {:?}: {what}", order.id, order.lines);
        if parts != tickets(had) || !self.are_seated(returned) || !self.are_seated(&order.lines) {
            self.judgement.violation(Invariant::I12, || told("the seats do not add up"));
        }
        if let Some(open) = self.returns.get_mut(&order.id) {
            let is_it = |asked: &Vec<Asked>| {
                asked.len() == returned.len() && asked.iter().all(|asked| returned.iter().any(|line| is_return_of(asked, line, had)))
            };
            match open.iter().position(is_it) {
                Some(at) => drop(open.swap_remove(at)),
                None => self.judgement.violation(Invariant::I7, || told("nobody asked for that")),
            }
        }
        self.change(index, &order.id, returned, (from, Use::Free));
    }

    fn change(&mut self, index: u64, id: &str, lines: &[LineInfo], (from, to): (Use, Use)) {
        for line in lines {
            let Some(Seated { map, legs, seats }) = self.seated(line) else { continue };
            let Some(map) = self.maps.get_mut(map) else { continue };
            if seats.into_iter().filter(|seat| !map.change(*seat, &legs, from, to)).count() > 0 {
                let (invariant, what) =
                    if from == Use::Free { (Invariant::I2, "not all free") } else { (Invariant::I12, "not all its own") };
                self.judgement.violation(invariant, || format!("at index {index} the seats of {id} were {what}: {line:?}"));
            }
        }
    }

    /// Looks up the seats and legs of an order line. Returns `None` if its SKU has no map, or if the line is invalid. A valid line has one
    /// seat for each unit, in the order of the plan, and names its stops if, and only if, the SKU is a train.
    fn seated(&self, line: &LineInfo) -> Option<Seated<'a>> {
        let (name, map) = self.book.maps.get_key_value(self.book.map_of.get(&line.sku)?)?;
        let seats = map.numbers(&line.seats).filter(|seats| seats.len() == line.quantity as usize)?;
        let legs = map.legs(line.from.as_deref(), line.to.as_deref())?;
        let is_in_order = line.seats.iter().map(|seat| map.numbers(std::slice::from_ref(seat))).is_sorted();
        (is_in_order && [&line.from, &line.to].iter().all(|stop| stop.is_some() == map.is_train())).then_some(Seated {
            map: name,
            legs,
            seats,
        })
    }

    fn are_seated(&self, lines: &[LineInfo]) -> bool {
        lines.iter().all(|line| !self.book.map_of.contains_key(&line.sku) || self.seated(line).is_some())
    }

    fn check_acceptance(&mut self, order: &OrderInfo) {
        if !self.are_seated(&order.lines) {
            self.judgement.violation(Invariant::I12, || format!("an order has not one seat and journey for each unit: {order:?}"));
            return;
        }
        let is_asked_for = if order.node == 0 && order.replaces.is_none() {
            let plain = |line: &LineInfo| Asked { sku: line.sku.clone(), quantity: line.quantity, ..Asked::default() };
            self.fulfils(&order.lines, &order.lines.iter().map(plain).collect::<Vec<_>>())
        } else {
            self.wishes.get(&*order.buyer).is_none_or(|wishes| wishes.iter().any(|wish| self.fulfils(&order.lines, wish)))
        };
        if !is_asked_for {
            let wishes = self.wishes.get(&*order.buyer);
            self.judgement
                .violation(Invariant::I7, || format!("other seats than were asked for, or not together: {order:?} for {wishes:?}"));
        }
    }

    /// Whether the accepted `lines` have the journeys and named seats that `wish` asks for. A party that named no seats must sit together,
    /// unless it allowed `apart`.
    pub(super) fn fulfils(&self, lines: &[LineInfo], wish: &[Asked]) -> bool {
        let mut parties: BTreeMap<&str, Vec<usize>> = BTreeMap::new();
        let is_given = |(line, asked): (&LineInfo, &Asked)| {
            let is_same = (&line.sku, line.quantity) == (&asked.sku, asked.quantity);
            let Some(Seated { map: name, legs, seats }) = self.seated(line) else { return is_same && line.seats.is_empty() };
            let map = &self.maps[name];
            if asked.seats.is_empty() && !asked.apart {
                parties.entry(name).or_default().extend(&seats);
            }
            is_same
                && map.legs(asked.from.as_deref(), asked.to.as_deref()) == Some(legs)
                && (asked.seats.is_empty() || map.numbers(&asked.seats) == Some(seats))
        };
        lines.len() == wish.len()
            && lines.iter().zip(wish).all(is_given)
            && parties.iter().all(|(map, seats)| self.maps[*map].are_together(seats))
    }
}

impl<'a> Life<'a> {
    fn now(&self) -> &'a [LineInfo] {
        self.lines.last().map_or(&[], |(_, lines)| lines)
    }
}

/// Lists every seat in `lines` as `[sku, seat, from, to]`, sorted so that two lists can be compared.
fn tickets(lines: &[LineInfo]) -> Vec<[Option<&str>; 4]> {
    let mut tickets = Vec::new();
    for line in lines {
        tickets.extend(line.seats.iter().map(|seat| [Some(&*line.sku), Some(&**seat), line.from.as_deref(), line.to.as_deref()]));
    }
    tickets.sort_unstable();
    tickets
}

/// Whether `returned` matches the request `asked`. It must have the named seats or, if none were named, the last seats of its line in
/// `had`.
fn is_return_of(asked: &Asked, returned: &LineInfo, had: &[LineInfo]) -> bool {
    let are_the_last = || had.iter().any(|line| line.sku == returned.sku && line.seats.ends_with(&returned.seats));
    (&asked.sku, asked.quantity) == (&returned.sku, returned.quantity)
        && if asked.seats.is_empty() { are_the_last() } else { asked.seats.iter().all(|seat| returned.seats.contains(seat)) }
}
