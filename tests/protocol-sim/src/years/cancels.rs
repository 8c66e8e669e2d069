//! Cancels and replacements at any age, in the steps of a node's handler: note the index, read the order log, propose. Anything may happen
//! between two steps, also minutes of cluster time.

use std::collections::BTreeMap;

use holdfast_inventory::{Answer, Content, LogIndex, Millis, MonotonicTime, OrderOption, OrderOptions, OrderRef, Refusal, Status};

use crate::World;
use crate::buyers::Intent;
use crate::history::{Attempt, Wish};
use crate::tally::{Fault, Operation, Seen, Tally};
use crate::verdict::Court;
use crate::violation::{Checked, Invariant, hold};
use crate::world::Event;

/// Orders that are cancelled after the faults.
const CANCELLED_AT_THE_END: usize = 2;
/// Attempts for each of them.
const MOST_TRIES: usize = 12;

/// A cancel that its node has not proposed yet.
#[derive(Clone, Debug)]
pub(crate) struct Cancel {
    at: usize,
    life: u64,
    wish: Wish,
    read_at: LogIndex,
    read: Option<(Content<'static>, OrderOptions)>,
}

/// Why a node cannot read an order.
enum Unread {
    Behind,
    Gap,
}

impl World {
    /// Cancels an order or a part of it, mostly a confirmed one that is forgotten. Often several clerks do so at once.
    /// Two orders that share a slot come first.
    pub(crate) fn cancel_old(&mut self) {
        let all: Vec<OrderRef> = self.ledger.orders.keys().copied().collect();
        let sold: Vec<OrderRef> = all.iter().copied().filter(|order| self.ledger.orders[order].status() == Status::Confirmed).collect();
        let old: Vec<OrderRef> = sold.iter().copied().filter(|order| self.head.order(*order).is_none()).collect();
        let among = self.random.one([&old, &old, &old, &old, &old, &sold, &all]);
        let Some(order) = self.random.pick(among) else { return };
        self.tally.did(Operation::CancelOld);
        let mut slots = BTreeMap::new();
        let mut pairs = all.iter().filter_map(|order| Some([*order, slots.insert(self.ledger.orders[order].slot, *order)?]));
        let pair =
            pairs.find(|pair| pair.iter().any(|order| sold.contains(order)) && pair.iter().any(|order| self.head.order(*order).is_none()));
        for order in pair.map_or(vec![order], Vec::from) {
            for _ in 0..self.random.one([1, 2, 2, 3]) {
                if self.random.chance(400) {
                    self.return_part_of(order);
                } else {
                    self.intents.push(Intent { wish: Wish::Step { step: Operation::Cancel, order }, tries: 0 });
                    self.try_order(self.intents.len() - 1);
                }
            }
        }
    }

    /// Whether this attempt at a wish says `any_age`. The next one may not.
    pub(crate) fn is_of_any_age(&mut self, wish: &Wish) -> bool {
        let cancels = matches!(wish, Wish::Step { step: Operation::Cancel, .. } | Wish::Part { cancels: true, .. });
        let replaces = wish.terms().is_some() && wish.order().is_some();
        (cancels || replaces) && self.plan.has_years() && self.random.chance(850)
    }

    pub(crate) fn begin_cancel(&mut self, at: usize, wish: Wish) {
        let node = &self.nodes[at];
        let cancel = Cancel { at, life: node.life, wish, read_at: node.inventory.last_index(), read: None };
        if cancel.wish.order().is_some_and(|order| order.index <= cancel.read_at) {
            self.later(cancel);
        }
    }

    fn later(&mut self, cancel: Cancel) {
        let most = self.random.one([300, 300, 3_000, 50_000]);
        let soon = MonotonicTime(self.now.0 + self.random.between(1, most)).max(self.nodes[cancel.at].paused_until);
        self.at(soon, Event::Cancel(Box::new(cancel)));
    }

    /// Takes the next step of a cancel.
    pub(crate) fn go_on_with(&mut self, mut cancel: Cancel) {
        let (at, node) = (cancel.at, &self.nodes[cancel.at]);
        let Some(order) = cancel.wish.order().filter(|_| !self.is_healed) else { return };
        if node.life != cancel.life {
            return self.asks_later(&cancel.wish);
        }
        if !node.is_running(self.now) {
            return self.later(cancel);
        }
        let Some((content, read)) = cancel.read.take() else {
            match self.read(at, order, cancel.read_at) {
                Ok(read) => cancel.read = Some(read),
                Err(Unread::Behind) => self.tally.saw(Seen::OrderLogBehind),
                Err(Unread::Gap) => {
                    self.tally.saw(Seen::CancelOverGap);
                    return self.asks_later(&cancel.wish);
                }
            }
            return self.later(cancel);
        };
        self.admit(at, cancel.wish, Some(content), &read);
        if !self.plan.faults.is_empty() && self.random.chance(40) {
            let soon = MonotonicTime(self.now.0 + self.random.between(1, 5_000));
            self.at(soon, Event::Strike(at));
        }
    }

    /// Hits the node of a cancel, or the leader, while the cancel is on its way.
    pub(crate) fn strike(&mut self, at: usize) {
        let at = self.log.leader.filter(|_| self.random.chance(500)).unwrap_or(at);
        if self.is_healed || !self.nodes[at].is_up {
            return;
        }
        self.trace.note(self.now, || format!("fault during a cancel, node {}", at + 1));
        self.tally.fired(Fault::InCancel);
        if self.random.chance(500) {
            // It starts again from a snapshot of this moment.
            self.nodes[at].snapshot = self.nodes[at].inventory.clone();
        }
        if self.random.chance(600) { self.crash(at) } else { self.fall_behind(at) }
    }

    /// The state has the status of an order that it remembers, and tells whether the order log has its last lines and seats.
    fn read(&mut self, at: usize, order: OrderRef, read_at: LogIndex) -> Result<(Content<'static>, OrderOptions), Unread> {
        self.write_pages(at);
        let node = &self.nodes[at];
        if node.orders.reached < read_at {
            return Err(Unread::Behind);
        }
        let remembered = node.inventory.order(order).map(|now| now.status.status);
        if self.lacks(at, order.index, if remembered.is_some() { order.index } else { LogIndex(u64::MAX) }) {
            return Err(Unread::Gap);
        }
        let (stored, status, seats) = self.stored(at, order).ok_or(Unread::Gap)?;
        if node.inventory.is_current(&stored, &seats) == Some(false) {
            return Err(Unread::Behind);
        }
        let content = Content { buyer: stored.buyer.to_string().into(), lines: stored.lines, created: stored.created, node: stored.node };
        let mut read = OrderOptions::from(OrderOption::Forgotten { read_at, status: remembered.unwrap_or(status) });
        read.set_seats(&seats);
        Ok((content, read))
    }

    /// Without faults a cancel succeeds, however old its order is, and whether it is erased or its SKU retired.
    pub(super) fn cancel_some_for_sure(&mut self) {
        for _ in 0..CANCELLED_AT_THE_END {
            let sold = self.ledger.orders.iter().filter(|(_, sold)| sold.status() == Status::Confirmed);
            let sold: Vec<OrderRef> = sold.map(|(order, _)| *order).collect();
            let Some(order) = self.random.pick(&sold) else { return };
            let mut answer = None;
            let is_done = (0..MOST_TRIES).any(|_| {
                answer = self.cancel_at_once(order);
                self.run_until(self.now.after(Millis(5)));
                matches!(answer, Some(Answer::Transitioned { .. })) || self.violation.is_some()
            });
            if !is_done {
                self.fail(Invariant::Live, format!("{order} cannot be cancelled: {answer:?}"));
            }
        }
    }

    fn cancel_at_once(&mut self, order: OrderRef) -> Option<Answer> {
        let at = self.random.pick(&self.present())?;
        let read_at = self.nodes[at].inventory.last_index();
        let (content, read) = self.read(at, order, read_at).ok()?;
        let wish = Wish::Step { step: Operation::Cancel, order };
        let attempt = self.admit(at, wish, Some(content), &read);
        self.await_answer(attempt)
    }
}

impl Court<'_> {
    /// Judges the refusals that mean something else for a cancel at any age. None for all others.
    pub(crate) fn judge_any_age(&self, attempt: &Attempt, refusal: Refusal, index: LogIndex, tally: &mut Tally) -> Option<Checked> {
        let ((read_at, read), order) = attempt.options.forgotten().zip(attempt.wish.order())?;
        let years = &self.ledger.years;
        let is_since = |at: LogIndex| read_at < at && at <= index;
        let since = || years.cancels.iter().filter(|(at, _)| is_since(*at)).map(|(_, other)| *other);
        let is_true = match refusal {
            Refusal::OrderChanged if since().any(|other| other == order) => {
                tally.saw(Seen::CancelOvertaken);
                true
            }
            Refusal::OrderChanged if since().any(|other| self.ledger.orders[&other].slot == self.ledger.orders[&order].slot) => {
                tally.saw(Seen::SlotShared);
                true
            }
            Refusal::OrderChanged if matches!(read, Status::Held { .. }) => true,
            Refusal::OrderState { status } if status == read && status != Status::Confirmed => true,
            Refusal::HoldExpired { .. } if read == Status::Expired => true,
            Refusal::UnknownOrder => false,
            _ => return None,
        };
        let check = || {
            hold!(HonestRefusal, is_true, "{:?} of any age, read at {read_at}, hears {refusal:?} at {index}", attempt.wish);
            Ok(())
        };
        Some(check())
    }

    pub(crate) fn is_part_of_erased(&self, attempt: &Attempt, index: LogIndex) -> Checked {
        let erased = attempt.wish.order().and_then(|order| self.ledger.orders.get(&order)?.erased_at);
        let is_true = matches!(attempt.wish, Wish::Part { .. } | Wish::Order { .. }) && erased.is_some_and(|at| at <= index);
        hold!(HonestRefusal, is_true, "{:?} is told erased at {index}, and was at {erased:?}", attempt.wish);
        Ok(())
    }
}
