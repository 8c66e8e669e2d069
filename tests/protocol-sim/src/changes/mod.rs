//! What shops do to what is sold, rightly and wrongly. A replacement is an order with a key, so it is repeated, read at any age and judged
//! by the code for other orders and cancels. That code asks `credit` what the order brings with it.
//!
//! | file | holds |
//! |---|---|
//! | `plan` | what a run draws |
//! | `credit` | the units and seats that an order brings with it |
//! | `record` | which orders an entry must end and link, and what it must write off or unblock |
//! | `refusals` | refusals that only changes get, or that mean something else for them |
//! | `stock`, `plans` | setting a stock and removing a plan, and their checks |

mod credit;
mod plan;
mod plans;
mod record;
mod refusals;
mod stock;

use holdfast_inventory::{MAX_CHANGES, OrderLine, OrderLines, OrderOption, OrderOptions, OrderRef, Status};

pub(super) use self::credit::Credit;
pub(super) use self::record::Changes;
use super::World;
use super::buyers::Intent;
use super::history::{Terms, Wish};
use super::tally::Operation;

impl World {
    pub(super) fn change(&mut self, operation: Operation) {
        match operation {
            Operation::Replace => self.replace(),
            Operation::SellHouse => self.sell_house(),
            Operation::SetStock => self.set_stock(),
            Operation::ChangePlans => self.change_plans(),
            _ => self.rush(),
        }
    }

    /// Whether a cancel keeps its units off sale.
    pub(super) fn writes_off(&mut self) -> bool {
        self.plan.has_changes() && !self.is_healed && self.random.chance(400)
    }

    /// What a node adds to a request from its order log.
    pub(super) fn read_of_chain(&self, wish: &Wish, at: usize) -> Option<OrderOption> {
        let state = &self.nodes[at].inventory;
        let order = wish.order().filter(|order| self.ledger.orders.contains_key(order))?;
        match wish {
            Wish::Step { step: Operation::Pay, .. } if state.is_replaced(order) => {
                Some(OrderOption::NewestOrder(self.ledger.changes.newest(order, state.last_index())))
            }
            Wish::Order { terms, .. } if terms.options.hold_ttl().is_some() => {
                let before = |order: &OrderRef| self.ledger.changes.successors.iter().find(|(_, new)| *new == order).map(|(old, _)| *old);
                let first = std::iter::successors(Some(order), before).last()?;
                Some(OrderOption::CartBegan(self.ledger.orders[&first].created))
            }
            _ => None,
        }
    }

    /// Replaces an order, mostly a live one. Often several ways race with each other, and with a payment or a return.
    fn replace(&mut self) {
        let live = self.ledger.orders.iter().filter(|(_, sold)| sold.status().is_live()).map(|(order, _)| *order);
        let live: Vec<OrderRef> = live.collect();
        let old = if self.random.chance(850) { self.random.pick(&live) } else { self.late_order() };
        let Some(order) = old else { return };
        self.tally.did(Operation::Replace);
        for _ in 0..self.random.one([1, 1, 1, 2, 3]) {
            let wish = self.replacement_of(order);
            self.intend(wish);
        }
        if self.random.chance(300) {
            let pay = if self.plan.pays() { Operation::Pay } else { Operation::Confirm };
            let is_paid = self.ledger.orders[&order].status() == Status::Confirmed;
            let step = self.random.one(if is_paid {
                [Operation::Cancel, Operation::Cancel, pay]
            } else {
                [pay, Operation::Release, Operation::Extend]
            });
            if self.random.chance(300) { self.return_part_of(order) } else { self.intend(Wish::Step { step, order }) }
        }
    }

    /// Sometimes the same request goes to two nodes.
    fn intend(&mut self, wish: Wish) {
        self.intents.push(Intent { wish, tries: 0 });
        for _ in 0..self.random.one([1, 1, 1, 2]) {
            self.try_order(self.intents.len() - 1);
        }
    }

    /// Another size, quantity, seat, journey or buyer, or another cart altogether.
    fn replacement_of(&mut self, old: OrderRef) -> Wish {
        let sold = &self.ledger.orders[&old];
        let (mut buyer, mut lines) = (sold.buyer.clone(), sold.lines_now().clone());
        let confirm = matches!(sold.status(), Status::Confirmed | Status::Cancelled) != self.random.chance(60);
        let other = self.any_goods();
        match self.random.below(8) {
            0 | 1 if lines.iter().all(|line| line.sku != other) => lines[0].sku = other,
            2 => lines[0].units += 1,
            3 => lines[0].units = 1,
            4 => lines = self.some_lines(),
            _ => {}
        }
        if self.random.chance(250) {
            buyer = format!("buyer-{}", self.random.below(self.plan.buyers + 1));
        }
        let mut terms = if !confirm && self.random.chance(250) { self.own_terms() } else { Terms { confirm, ..Terms::default() } };
        let is_house = terms.confirm && self.plan.has_seats() && self.random.chance(200);
        let names_own = is_house || self.random.chance(400);
        terms.options.set_seat_preferences(if names_own {
            self.named_seat_preferences(&lines, Some(old), is_house)
        } else {
            self.draw_seat_preferences(&lines)
        });
        terms.options.set(OrderOption::Replaces(old));
        terms.options.extend(is_house.then_some(OrderOption::House));
        terms.options.extend((terms.confirm && self.random.chance(200)).then_some(OrderOption::WriteOff));
        Wish::Order { key: format!("key-{}", self.intents.len()), buyer, lines, terms }
    }

    fn sell_house(&mut self) {
        let lines =
            if self.random.chance(600) { OrderLines::from([OrderLine { sku: self.any_goods(), units: 1 }]) } else { self.some_lines() };
        let mut options = OrderOptions::from(OrderOption::House);
        options.set_seat_preferences(if self.random.chance(850) {
            self.named_seat_preferences(&lines, None, true)
        } else {
            self.draw_seat_preferences(&lines)
        });
        let (key, buyer) = (format!("key-{}", self.intents.len()), format!("buyer-{}", self.random.below(self.plan.buyers)));
        self.tally.did(Operation::SellHouse);
        self.intend(Wish::Order { key, buyer, lines, terms: Terms { confirm: true, options } });
    }

    /// Once in a run, one node gets more replacements of an order than fit an entry.
    fn rush(&mut self) {
        let at = self.random.place(self.nodes.len());
        let Some(old) = self.late_order().filter(|_| self.tally.operations(Operation::Rush) == 0) else { return };
        for number in 0..MAX_CHANGES + 8 {
            let mut wish = self.replacement_of(old);
            if let Wish::Order { key, .. } = &mut wish {
                *key = format!("rush-{number}");
            }
            if self.ask(at, wish).is_none() {
                return;
            }
        }
        self.tally.did(Operation::Rush);
    }
}
