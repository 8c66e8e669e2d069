//! Buyers, who retry at other nodes with the same key, give up, and change their orders; and the operator.

use std::ops::Range;

use holdfast_inventory::{
    AdjustStock, Answer, ClusterTime, Command, Content, LateConfirm, LogIndex, Millis, MonotonicTime, OrderLine, OrderLines, OrderOption,
    OrderOptions, OrderRef, PatchSku, SettingsPatch, SkuId, Stamp, codec,
};

use super::World;
use super::bus::Message;
use super::history::{Terms, Wish, is_worth_repeating};
use super::tally::{Fault, Operation};
use super::world::Event;

/// An order that a buyer wants, with its key; asked for until it is had or given up.
#[derive(Clone, Debug)]
pub(super) struct Intent {
    pub(super) wish: Wish,
    pub(super) tries: u32,
}

/// A buyer gives up after so many tries.
const MOST_TRIES: u32 = 6;

impl World {
    pub(super) fn operate(&mut self) {
        if self.is_healed {
            return;
        }
        let pause = self.random.between(0, self.plan.operate_every.0 * 2_000);
        self.at(MonotonicTime(self.now.0 + pause), Event::Operate);
        let Some(operation) = self.random.pick(&self.plan.operations) else { return };
        match operation {
            Operation::Order | Operation::OwnTerms => self.order(operation),
            Operation::Repeat => {
                if !self.intents.is_empty() {
                    let intent = self.random.place(self.intents.len());
                    self.tally.did(Operation::Repeat);
                    self.try_order(intent);
                }
            }
            Operation::OtherBody => self.other_body(),
            Operation::Confirm | Operation::Release | Operation::Cancel | Operation::Extend => self.step_on(operation),
            Operation::Pay => self.pay(),
            Operation::Adjust => self.adjust(),
            Operation::Settings => self.patch(),
            Operation::StopSale => {
                let open = self.random.chance(600);
                let sku = self.any_sku();
                self.command(operation, &Command::SetSale { sku, open });
            }
            Operation::ReturnPart => self.return_part(),
            Operation::LongestHold => self.allow_longer_holds(),
            Operation::RemoveSku => self.remove_sku(),
            Operation::SetLine => {
                let sku = self.any_line();
                self.set_line(sku);
            }
            Operation::DrawLine => self.draw_line(),
            Operation::JoinLine => self.join_line(),
            Operation::LeaveLine | Operation::ChangePlace => self.change_place(operation),
            Operation::RefuseBuyers => self.refuse_buyers(),
            Operation::CreateKey | Operation::RevokeKey => self.change_keys(operation),
            Operation::MoveGoods => self.move_goods(),
            Operation::CreateInSale => self.create_in_sale(),
            Operation::SetPresales => self.set_presales(),
            Operation::WrongCommand => self.wrong_command(),
            Operation::Remedy => self.remedy(),
            Operation::PassTime => self.pass_time(),
            Operation::CancelOld => self.cancel_old(),
            Operation::SetParams => self.set_params(),
            Operation::Retire => self.retire(),
            Operation::Erase => self.erase(),
            Operation::Restore => self.restore(),
            Operation::Block => self.block(),
            Operation::Replace | Operation::Rush | Operation::SellHouse | Operation::SetStock | Operation::ChangePlans => {
                self.change(operation);
            }
        }
    }

    pub(super) fn any_sku(&mut self) -> SkuId {
        self.any_of(0..self.plan.all_skus())
    }

    pub(super) fn any_of(&mut self, skus: Range<usize>) -> SkuId {
        SkuId(u32::try_from(skus.start + self.random.place(skus.len())).unwrap_or_default())
    }

    /// A new order, sometimes at two nodes at once.
    fn order(&mut self, operation: Operation) {
        let buyer = format!("buyer-{}", self.random.below(self.plan.buyers));
        let key = format!("key-{}", self.intents.len());
        let lines = self.some_lines();
        let mut terms = if operation == Operation::OwnTerms {
            self.own_terms()
        } else {
            Terms { confirm: self.random.chance(if self.plan.has_years() { 800 } else { 300 }), ..Terms::default() }
        };
        terms.options.set_seat_preferences(self.draw_seat_preferences(&lines));
        self.intents.push(Intent { wish: Wish::Order { key, buyer, lines, terms }, tries: 0 });
        let intent = self.intents.len() - 1;
        self.tally.did(operation);
        self.try_order(intent);
        if self.random.chance(100) {
            self.try_order(intent);
        }
    }

    pub(super) fn some_lines(&mut self) -> OrderLines {
        let first = self.any_goods();
        let units = |world: &mut Self| u32::try_from(world.random.between(1, world.plan.most_units)).unwrap_or(1);
        let mut lines = OrderLines::from([OrderLine { sku: first, units: units(self) }]);
        let second = self.any_goods();
        if second != first && self.random.chance(400) {
            lines.push(OrderLine { sku: second, units: units(self) });
        }
        lines
    }

    /// The key of an order once more, for something else.
    fn other_body(&mut self) {
        if self.intents.is_empty() {
            return;
        }
        let intent = self.random.place(self.intents.len());
        let wish = match self.intents[intent].wish.clone() {
            Wish::Order { key, buyer, lines, mut terms } => {
                let lines = if self.plan.has_seats() && self.random.chance(500) { lines } else { self.some_lines() };
                terms.options = terms.options.only(|option| !matches!(option, OrderOption::SeatPreferences(_)));
                terms.options.set_seat_preferences(self.draw_seat_preferences(&lines));
                Wish::Order { key, buyer, lines, terms }
            }
            Wish::Part { key, order, cancels: true, lines, seats, writes_off } if self.plan.has_changes() && self.random.chance(500) => {
                Wish::Part { key, order, cancels: true, lines, seats, writes_off: !writes_off }
            }
            Wish::Part { key, order, cancels, lines, seats, writes_off } if !seats.is_empty() => {
                let seats = self.seats_to_return(order, &lines);
                Wish::Part { key, order, cancels, lines, seats, writes_off }
            }
            Wish::Part { key, order, cancels, writes_off, .. } => {
                let mut lines = self.some_lines();
                lines.sort_unstable();
                Wish::Part { key, order, cancels, lines, seats: Vec::new(), writes_off }
            }
            Wish::Step { .. } | Wish::Line(_) => return,
        };
        self.tally.did(Operation::OtherBody);
        let node = self.random.place(self.nodes.len());
        self.ask(node, wish);
    }

    /// One of the latest orders, which still have a life before them.
    pub(super) fn late_order(&mut self) -> Option<OrderRef> {
        let latest: Vec<OrderRef> = self.ledger.orders.keys().rev().take(8).copied().collect();
        self.random.pick(&latest)
    }

    fn step_on(&mut self, step: Operation) {
        let Some(order) = self.late_order() else { return };
        self.tally.did(step);
        let node = self.random.place(self.nodes.len());
        self.ask(node, Wish::Step { step, order });
    }

    pub(super) fn try_order(&mut self, intent: usize) {
        let node = self.random.place(self.nodes.len());
        let wish = self.intents[intent].wish.clone();
        self.ask(node, wish);
    }

    pub(super) fn again(&mut self, intent: usize) {
        self.try_order(intent);
    }

    /// A call at a node; none if nobody answers there. Gives the attempt.
    pub(super) fn ask(&mut self, at: usize, wish: Wish) -> Option<usize> {
        if !self.nodes[at].is_running(self.now) {
            return None;
        }
        if self.is_of_any_age(&wish) {
            self.begin_cancel(at, wish);
            return None;
        }
        let applied = self.nodes[at].inventory.last_index();
        let content = match wish.order() {
            // A node that has not applied the order says so at once, without its Desk.
            Some(order) if order.index > applied => return None,
            order => order.and_then(|order| self.ledger.orders.get(&order)).map(|sold| sold.content_at(applied)),
        };
        let mut read = OrderOptions::NONE;
        read.set_seats(wish.order().map_or(&[][..], |order| self.ledger.maps.seats_at(order, applied)));
        Some(self.admit(at, wish, content, &read))
    }

    /// Hands a request to a node's Desk, with the order as the node has read it. Gives the attempt.
    pub(super) fn admit(&mut self, at: usize, wish: Wish, content: Option<Content<'static>>, read: &OrderOptions) -> usize {
        let (applied, time) = (self.nodes[at].inventory.last_index(), self.time_at(at));
        let ttl = self.plan.desk.request_ttl;
        // A node that knows the key of a replacement sends nothing of the old order.
        let is_retry =
            matches!(&wish, Wish::Order { key, buyer, .. } if self.nodes[at].inventory.find_key(self.history.key(buyer, key)).is_some());
        let asked_for = if self.random.chance(200) { Millis(self.random.between(1, ttl.0)) } else { ttl };
        let life = self.nodes[at].life;
        let attempt = self.history.begin(wish, (at, life), self.now, time.now, time.now + asked_for, ttl);
        self.history.attempts[attempt].content = content.filter(|_| !is_retry);
        self.history.attempts[attempt].stamp = self.stamp_now();
        self.history.attempts[attempt].known = self.nodes[at].untold.first().map_or(applied, |untold| LogIndex(untold.index.0 - 1));
        self.history.attempts[attempt].options = self.options_of(attempt, at);
        self.history.attempts[attempt].options.extend(read.iter().filter(|_| !is_retry).cloned());
        let of_chain = self.read_of_chain(&self.history.attempts[attempt].wish, at).filter(|_| !is_retry);
        let of_refunds = super::refunds::read(&self.history.attempts[attempt].wish, &self.nodes[at].inventory);
        self.history.attempts[attempt].options.extend(of_chain.into_iter().chain(of_refunds));
        let ask = self.history.ask(attempt);
        self.trace.note(self.now, || format!("attempt {attempt} at node {}: {:?}", at + 1, self.history.attempts[attempt].wish));
        self.on_node(at, |desk, records, now| desk.admit(now, time, ask, attempt, records));
        attempt
    }

    /// What the leader would stamp now, if there is one.
    pub(super) fn stamp_now(&self) -> Option<Stamp> {
        self.log.leader.map(|leader| self.nodes[leader].clock.at(self.now))
    }

    /// Cluster time as a node believes it to be, with an honest bound on how wrong it is.
    fn time_at(&self, at: usize) -> ClusterTime {
        let own = self.nodes[at].clock.at(self.now);
        let error = match self.stamp_now() {
            Some(leader) => Millis(own.0.abs_diff(leader.0) + 2),
            None => Millis(3_600_000),
        };
        ClusterTime { now: own, error }
    }

    /// A buyer hears an answer, or has hung up; who has not got what he wants may try again.
    pub(super) fn hears(&mut self, attempt: usize, answer: &Answer) {
        match answer {
            Answer::Accepted { .. } | Answer::Replayed { .. } | Answer::Transitioned { .. } | Answer::Placed { .. } => {
                self.tally.acknowledged += 1;
            }
            Answer::OutcomeUnknown => self.tally.unknown += 1,
            _ => self.tally.refused += 1,
        }
        let hung_up = self.random.chance(self.plan.hang_up) && !self.is_healed;
        if hung_up {
            self.tally.fired(Fault::HangUp);
        }
        if hung_up || is_worth_repeating(answer) {
            self.tries_again(attempt);
        }
    }

    /// The buyer of an attempt asks once more in a moment, somewhere.
    pub(super) fn tries_again(&mut self, attempt: usize) {
        let wish = self.history.attempts[attempt].wish.clone();
        self.asks_later(&wish);
    }

    pub(super) fn asks_later(&mut self, wish: &Wish) {
        let Some(intent) = self.intents.iter().position(|intent| intent.wish == *wish) else { return };
        self.intents[intent].tries += 1;
        if self.intents[intent].tries < MOST_TRIES && !self.is_healed {
            let soon = self.now.after(Millis(self.random.between(1, 40)));
            self.at(soon, Event::Again(intent));
        }
    }

    /// One buyer, one unit, one order.
    pub(super) fn ask_one(&mut self, at: usize, sku: SkuId, key: &str) -> Option<usize> {
        let lines = OrderLines::from([OrderLine { sku, units: 1 }]);
        self.ask(at, Wish::Order { key: key.into(), buyer: format!("buyer-of-{key}"), lines, terms: Terms::at_once() })
    }

    pub(super) fn command(&mut self, operation: Operation, command: &Command<'_>) {
        self.tally.did(operation);
        let at = self.random.place(self.nodes.len());
        if self.nodes[at].is_running(self.now) {
            let command = self.signed(command.clone());
            self.tell_leader(at, Message::Propose(codec::encode(&command).into()));
        }
    }

    fn adjust(&mut self) {
        let sku = self.any_sku();
        let delta = self.random.one([-2, -1, 1, 1, 2]);
        let key = format!("delivery-{}", self.random.below(12));
        let reference = format!("{key} of {delta} {sku}");
        self.record.adjustments.push((self.now, sku, delta, reference.clone()));
        let adjust = AdjustStock { sku, delta, reason: "counted".into(), reference: Some(reference.into()), key: key.into() };
        self.command(Operation::Adjust, &Command::AdjustStock(adjust));
    }

    fn patch(&mut self) {
        let sku = self.any_sku();
        let Some(if_version) = self.head.sku(sku).map(|sku| sku.version) else { return };
        let mut settings = SettingsPatch::default();
        match self.random.below(4) {
            0 => settings.per_buyer_limit = Some(self.random.one([None, Some(1), Some(2)])),
            1 => settings.hold_ttl = Some(Millis(self.random.one([0, 1, 50]))),
            2 => settings.late_confirm = Some(self.random.one([LateConfirm::Refuse, LateConfirm::Reacquire])),
            _ => {
                let closes = Stamp(self.head.clock().0 + self.random.between(1, 100));
                settings.closes_at = Some(self.random.one([None, Some(closes)]));
            }
        }
        self.command(Operation::Settings, &Command::PatchSku(PatchSku { sku, if_version, settings }));
    }
}
