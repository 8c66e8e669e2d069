//! Judges the waiting line of a sale by its buyers' responses and by the change feed. The line creates its orders itself, so
//! [`judge`](super::judge) must not get their events: it would find no call for them.
//!
//! A place gets one order, for its first choice that has enough units, and a buyer has one such order at a time (I7, I11). No SKU on the
//! path is oversold (I2). Nobody overtakes a place that could be served (I16), and no unit stays free that a place could take (I18). A
//! place is `final` if, and only if, it could not be served even if all holds came back (I17). A changed offer keeps its deadline,
//! has no more units than were offered (I7), and takes none that an earlier rank lacks (I16).

use std::collections::{BTreeMap, BTreeSet};
use std::iter::successors;

use holdfast_api::{ChangeEvent, FeedChange, OrderInfo, OrderStatus};

use super::judgement::{Invariant, Violation};
use super::outages::inherited_deadlines;
use crate::draw::Shuffle;

/// The waiting line of a sale, with its buyers' requests and responses. The sale must stay open throughout the run. Its buyers must make no
/// partial returns, and reach no limit.
#[derive(Clone, Debug, Default)]
pub struct ChoiceLine {
    skus: BTreeMap<String, Units>,
    /// What each buyer asked for, by the buyer's name.
    wishes: BTreeMap<String, Wish>,
    readings: Vec<Reading>,
    is_paced: bool,
}

#[derive(Clone, Debug)]
struct Units {
    sale: Option<String>,
    stock: u64,
    held: u64,
    confirmed: u64,
}

#[derive(Clone, Debug)]
struct Wish {
    quantity: u32,
    choices: Vec<String>,
    /// The ticket and log index of the buyer's place; `None` if the join was not acknowledged, or the buyer will try to leave.
    place: Option<(u32, u64)>,
    /// How many choices at the end were appended, and the log index by which that had certainly happened.
    appended: (usize, u64),
}

impl Wish {
    /// The choices that the place certainly had at `index`.
    fn choices_at(&self, index: u64) -> &[String] {
        &self.choices[..self.choices.len() - if index < self.appended.1 { self.appended.0 } else { 0 }]
    }
}

/// A read that showed a place as waiting.
#[derive(Clone, Debug)]
struct Reading {
    buyer: String,
    ticket: u32,
    index: u64,
    is_final: bool,
}

impl ChoiceLine {
    /// Adds a SKU with its stock. `sale` is the sale directly above it, or `None` for the sale that has the line.
    pub fn sku(&mut self, sku: &str, stock: u64, sale: Option<&str>) {
        self.skus.insert(sku.to_owned(), Units { sale: sale.map(str::to_owned), stock, held: 0, confirmed: 0 });
    }

    /// Declares that the line limits its rate of offers. It is then no violation if units are free while places wait, unless that is still
    /// so at the end of the feed.
    pub fn pace(&mut self) {
        self.is_paced = true;
    }

    /// Notes what every join of `buyer` asks for. Call it before the first attempt.
    pub fn wish(&mut self, buyer: &str, quantity: u32, choices: &[impl ToString]) {
        let choices = choices.iter().map(ToString::to_string).collect();
        self.wishes.insert(buyer.to_owned(), Wish { quantity, choices, place: None, appended: (0, 0) });
    }

    /// Notes that `buyer` has appended one choice by log index `index`. A buyer may do that once.
    pub fn appended(&mut self, buyer: &str, choice: &str, index: u64) {
        if let Some(wish) = self.wishes.get_mut(buyer) {
            wish.choices.push(choice.to_owned());
            wish.appended = (1, index);
        }
    }

    /// Records the place that an acknowledged join returned. Do not call this for a buyer who will try to leave the line, because a
    /// recorded place is expected to wait until it is served.
    pub fn joined(&mut self, buyer: &str, ticket: u32, index: u64) {
        if let Some(wish) = self.wishes.get_mut(buyer) {
            wish.place = Some((ticket, index));
        }
    }

    /// Notes that a read at `index` showed a place as waiting.
    pub fn waits(&mut self, buyer: &str, ticket: u32, index: u64, is_final: bool) {
        self.readings.push(Reading { buyer: buyer.to_owned(), ticket, index, is_final });
    }

    /// Whether an event is about one of this line's SKUs.
    pub fn concerns(&self, event: &ChangeEvent) -> bool {
        match &event.change {
            FeedChange::OrderHeld { order, .. }
            | FeedChange::OrderConfirmed { order, .. }
            | FeedChange::OrderReleased { order, .. }
            | FeedChange::OrderExpired { order, .. }
            | FeedChange::OrderCancelled { order, .. }
            | FeedChange::OrderReduced { order, .. } => order.lines.iter().any(|line| self.skus.contains_key(&line.sku)),
            FeedChange::StockAdjusted { sku, .. }
            | FeedChange::SoldOut { sku, .. }
            | FeedChange::BackInStock { sku, .. }
            | FeedChange::PlaceServed { sku, .. }
            | FeedChange::LineDrawn { sku, .. } => self.skus.contains_key(sku),
            _ => false,
        }
    }

    /// Returns the served tickets in the order of their turns, or the first violation. Pass a `shuffle` if the line has a draw. The feed
    /// must end after the last answer, when the line has nothing left to do. Events of other SKUs are skipped.
    pub fn judge(&self, shuffle: Option<&Shuffle>, feed: &[ChangeEvent]) -> Result<Vec<u32>, Violation> {
        let (is_serving, skus, live, offered) = (shuffle.is_none(), self.skus.clone(), BTreeMap::new(), BTreeSet::new());
        let mut replay = Replay {
            line: self,
            shuffle,
            is_serving,
            skus,
            live,
            offered,
            served: Vec::new(),
            offer: None,
            won: BTreeMap::new(),
            released: None,
        };
        let mut readings: Vec<&Reading> = self.readings.iter().collect();
        readings.sort_by_key(|reading| reading.index);
        let mut readings = readings.into_iter().peekable();
        let events: Vec<&ChangeEvent> = feed.iter().filter(|event| self.concerns(event)).collect();
        for entry in events.chunk_by(|one, next| one.index == next.index) {
            let index = entry[0].index;
            while let Some(reading) = readings.next_if(|reading| reading.index < index) {
                replay.check_reading(reading)?;
            }
            entry.iter().try_for_each(|event| replay.take(event, entry))?;
            replay.released = None;
            demand(replay.offer.is_none(), Invariant::I7, || format!("{:?} has no place", replay.offer))?;
            if !self.is_paced {
                replay.check_idle(index)?;
            }
        }
        readings.try_for_each(|reading| replay.check_reading(reading))?;
        demand(replay.is_serving, Invariant::I18, || "the feed lacks the draw".into())?;
        replay.check_idle(u64::MAX)?;
        Ok(replay.served)
    }
}

/// The state of the waiting line, rebuilt from the events of the change feed that were replayed so far.
struct Replay<'a> {
    line: &'a ChoiceLine,
    shuffle: Option<&'a Shuffle>,
    is_serving: bool,
    skus: BTreeMap<String, Units>,
    /// The held and confirmed orders, by id.
    live: BTreeMap<&'a str, &'a OrderInfo>,
    /// The ids of all orders of the line.
    offered: BTreeSet<&'a str>,
    served: Vec<u32>,
    /// An order that the line has just created. Its units are counted at the following `PlaceServed` event, which names its ticket.
    offer: Option<&'a OrderInfo>,
    /// The latest ticket with which each buyer was served.
    won: BTreeMap<&'a str, u32>,
    /// The hold that this entry has released last.
    released: Option<&'a OrderInfo>,
}

impl<'a> Replay<'a> {
    fn take(&mut self, event: &'a ChangeEvent, entry: &[&ChangeEvent]) -> Result<(), Violation> {
        let index = event.index;
        match &event.change {
            FeedChange::LineDrawn { .. } => self.is_serving = true,
            FeedChange::StockAdjusted { sku, stock, .. } => self.skus.get_mut(sku).into_iter().for_each(|units| units.stock = *stock),
            FeedChange::OrderHeld { order, .. } | FeedChange::OrderConfirmed { order, .. }
                if order.node == 0 && !self.offered.contains(&*order.id) =>
            {
                self.offered.insert(&order.id);
                let is_served =
                    |event: &&ChangeEvent| matches!(&event.change, FeedChange::PlaceServed { order_id, .. } if *order_id == order.id);
                if let Some(old) = self.released.take().filter(|old| old.buyer == order.buyer && !entry.iter().any(is_served)) {
                    return self.change(old, order, index);
                }
                let other = self.offer.replace(order);
                demand(other.is_none(), Invariant::I7, || format!("{other:?} has no place"))?;
            }
            FeedChange::PlaceServed { ticket, order_id, .. } => {
                let order = self.offer.take().filter(|order| order.id == *order_id);
                let order = order.ok_or_else(|| violation(Invariant::I7, format!("ticket {ticket} is served without an order")))?;
                self.serve(*ticket, order, index)?;
                self.won.insert(&order.buyer, *ticket);
                self.count(order, index)?;
            }
            FeedChange::OrderHeld { order, .. } | FeedChange::OrderConfirmed { order, .. } if !self.live.contains_key(&*order.id) => {
                let passed = self.waiting(index.saturating_sub(1)).next();
                demand(passed.is_none(), Invariant::I16, || format!("{order:?} gets units at index {index}, past {passed:?}"))?;
                self.count(order, index)?;
            }
            FeedChange::OrderReleased { order, .. } => {
                self.released = self.live.get(&*order.id).copied();
                self.count(order, index)?;
            }
            FeedChange::OrderHeld { order, .. }
            | FeedChange::OrderConfirmed { order, .. }
            | FeedChange::OrderExpired { order, .. }
            | FeedChange::OrderCancelled { order, .. } => self.count(order, index)?,
            _ => {}
        }
        Ok(())
    }

    fn serve(&mut self, ticket: u32, order: &OrderInfo, index: u64) -> Result<(), Violation> {
        let told = |what: &str| format!("ticket {ticket} {what} at index {index}: {order:?}");
        demand(self.is_serving, Invariant::I16, || told("is served before the draw"))?;
        demand(!self.served.contains(&ticket), Invariant::I7, || told("is served twice"))?;
        let mut owners = self.line.wishes.iter().filter(|(_, wish)| wish.place.is_some_and(|place| place.0 == ticket));
        let wish = self.line.wishes.get(&order.buyer).filter(|_| owners.all(|(buyer, _)| *buyer == order.buyer));
        let wish = wish.ok_or_else(|| violation(Invariant::I7, told("goes to another buyer")))?;
        let best = self.best(wish, u64::MAX, Units::available);
        let is_best = matches!(&order.lines[..], [line] if Some(&line.sku) == best && line.quantity == wish.quantity);
        demand(is_best, Invariant::I7, || told(&format!("wants {wish:?}, has room in {best:?}, and gets something else")))?;
        let has_won = self.live.values().any(|live| live.node == 0 && live.buyer == order.buyer);
        demand(!has_won, Invariant::I11, || told("is the second win of its buyer"))?;
        let passed = self.fitting(index).find(|(other, _)| self.rank(*other) < self.rank(ticket));
        demand(passed.is_none(), Invariant::I16, || told(&format!("overtakes {passed:?}")))?;
        self.served.push(ticket);
        Ok(())
    }

    /// Takes the order that replaces the offer `old`.
    fn change(&mut self, old: &OrderInfo, new: &'a OrderInfo, index: u64) -> Result<(), Violation> {
        let told = |what: &str| format!("{old:?} becomes {new:?} at index {index}, which {what}");
        let winner = self.won.get(&*new.buyer).copied().zip(self.line.wishes.get(&new.buyer)).filter(|_| old.node == 0);
        let (ticket, wish) = winner.ok_or_else(|| violation(Invariant::I7, told("has no place")))?;
        let deadlines = inherited_deadlines(old.expires_at, new.created_at.0.saturating_sub(old.created_at.0));
        let is_within = new.lines.iter().map(|line| line.quantity).sum::<u32>() <= wish.quantity && deadlines.contains(&new.expires_at);
        demand(is_within, Invariant::I7, || told("goes beyond the offer"))?;
        self.count(new, index)?;
        let under = |order: &OrderInfo, sku: &str| -> u32 {
            order.lines.iter().filter(|line| self.path(&line.sku).any(|(above, _)| above == sku)).map(|line| line.quantity).sum()
        };
        let lacks = |wish: &Wish| {
            let mut skus = wish.choices_at(index.saturating_sub(1)).iter().flat_map(|choice| self.path(choice));
            skus.any(|(sku, units)| under(new, sku) > under(old, sku) && units.available() < u64::from(wish.quantity))
        };
        let passed = self.waiting(index).find(|(other, wish)| self.rank(*other) < self.rank(ticket) && lacks(wish));
        demand(passed.is_none(), Invariant::I16, || told(&format!("overtakes {passed:?}")))
    }

    fn rank(&self, ticket: u32) -> u32 {
        self.shuffle.map_or(ticket, |shuffle| shuffle.rank(ticket))
    }

    /// Updates the held and confirmed units for the order's new status, in each of its SKUs and in the sales above them.
    fn count(&mut self, order: &'a OrderInfo, index: u64) -> Result<(), Violation> {
        let is_live = matches!(order.status, OrderStatus::Held | OrderStatus::Confirmed);
        let before = if is_live { self.live.insert(&order.id, order) } else { self.live.remove(&*order.id) };
        for line in &order.lines {
            let path: BTreeSet<String> = self.path(&line.sku).map(|(sku, _)| sku.clone()).collect();
            for (sku, units) in self.skus.iter_mut().filter(|(sku, _)| path.contains(*sku)) {
                let of = |order: Option<&OrderInfo>, status| {
                    order.filter(|order| order.status == status).map_or(0, |_| u64::from(line.quantity))
                };
                for (count, status) in [(&mut units.held, OrderStatus::Held), (&mut units.confirmed, OrderStatus::Confirmed)] {
                    *count = count.saturating_sub(of(before, status)) + of(Some(order), status);
                }
                demand(units.held + units.confirmed <= units.stock, Invariant::I2, || format!("{sku} is oversold at index {index}"))?;
            }
        }
        Ok(())
    }

    fn check_idle(&self, index: u64) -> Result<(), Violation> {
        let idle = self.fitting(index).find(|_| self.is_serving);
        demand(idle.is_none(), Invariant::I18, || format!("units idle at index {index}, and {idle:?} waits: {:?}", self.skus))
    }

    fn check_reading(&self, reading: &Reading) -> Result<(), Violation> {
        demand(!self.served.contains(&reading.ticket), Invariant::I6, || format!("a served place is shown as waiting: {reading:?}"))?;
        let wish = self.line.wishes.get(&reading.buyer);
        let is_true = wish.is_some_and(|wish| reading.is_final == self.best(wish, reading.index, Units::unconfirmed).is_none());
        demand(is_true, Invariant::I17, || format!("`final` is wrong in {reading:?} of {wish:?}: {:?}", self.skus))
    }

    /// The tickets that had certainly joined by log index `index`, and still wait.
    fn waiting(&self, index: u64) -> impl Iterator<Item = (u32, &'a Wish)> {
        let places = self.line.wishes.values().filter_map(move |wish| Some((wish.place.filter(|place| place.1 <= index)?.0, wish)));
        places.filter(|(ticket, _)| !self.served.contains(ticket))
    }

    /// The tickets that wait at `index`, and for which one of their choices has enough available units.
    fn fitting(&self, index: u64) -> impl Iterator<Item = (u32, &'a Wish)> {
        self.waiting(index).filter(move |(_, wish)| self.best(wish, index.saturating_sub(1), Units::available).is_some())
    }

    /// Finds the first choice of `wish` for which every SKU on its path has enough units, as counted by `room`.
    fn best<'w>(&self, wish: &'w Wish, index: u64, room: fn(&Units) -> u64) -> Option<&'w String> {
        wish.choices_at(index).iter().find(|choice| self.path(choice).all(|(_, units)| room(units) >= wish.quantity.into()))
    }

    fn path(&self, sku: &str) -> impl Iterator<Item = (&String, &Units)> + use<'_> {
        successors(self.skus.get_key_value(sku), |(_, units)| self.skus.get_key_value(units.sale.as_ref()?)).take(self.skus.len())
    }
}

impl Units {
    fn available(&self) -> u64 {
        self.unconfirmed().saturating_sub(self.held)
    }

    fn unconfirmed(&self) -> u64 {
        self.stock.saturating_sub(self.confirmed)
    }
}

fn demand(holds: bool, invariant: Invariant, told: impl FnOnce() -> String) -> Result<(), Violation> {
    if holds { Ok(()) } else { Err(violation(invariant, told())) }
}

fn violation(invariant: Invariant, told: String) -> Violation {
    Violation { invariant, told }
}
