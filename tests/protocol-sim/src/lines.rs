//! Operators set, draw and end lines, and buyers join and leave them. Some runs also remove and lower places, refuse buyers, and give a
//! beacon a format.

use holdfast_inventory::{
    AuditAction, BeaconFormat, Command, DrawSecret, LineCommand, LineOrder, LineTerms, Millis, PlaceChange, PlaceRef, PlaceStatus,
    SetPolicy, SkuId, Ticket, Who, codec,
};

use super::World;
use super::buyers::Intent;
use super::history::{LineWish, Wish};
use super::tally::Operation;
use super::violation::Invariant;

/// Buyers who only join lines, beside those who also order.
const MORE_BUYERS: u64 = 12;

/// Without faults the leader's ticks reach a line that is due within this time.
const TICKS_WITHIN: Millis = Millis(300);

impl World {
    /// Mostly keeps the order that the line has, so that the new terms are taken.
    pub(super) fn set_line(&mut self, sku: SkuId) {
        let at = self.head.clock() + Millis(self.random.between(1, 250));
        let order = match (self.head.board(sku), self.random.below(3)) {
            (Some(board), _) if self.random.chance(800) => board.terms.order,
            (_, 0) => LineOrder::Arrival,
            (_, 1) if self.plan.guards_lines() && self.random.chance(500) => {
                LineOrder::DrawWithFormat { at, beacon: "the lottery".into(), format: BeaconFormat::Digits(1) }
            }
            (_, kind) => LineOrder::Draw { at, beacon: (kind == 1).then(|| "the lottery".into()) },
        };
        let terms = LineTerms {
            order,
            offer_ttl: self.random.one([None, Some(5), Some(40)]).filter(|_| !self.plan.has_remedies()).map(Millis),
            per_second: self.random.one([None, None, Some(10), Some(3_000)]),
            max_quantity: self.random.one([1, 3, 3]),
            max_places: self.random.one([4, 100, 100, 100]),
        };
        let secret = DrawSecret([self.random.below(256).to_le_bytes()[0]; 32]);
        self.command(Operation::SetLine, &Command::Line(LineCommand::Set { sku, terms, secret }));
    }

    pub(super) fn draw_line(&mut self) {
        let other = if self.plan.guards_lines() { "07" } else { "8" };
        let (sku, number) = (self.any_line(), self.random.one(["7", other]).into());
        let command = if self.random.chance(20) { LineCommand::End { sku } } else { LineCommand::Draw { sku, number } };
        self.command(Operation::DrawLine, &Command::Line(command));
    }

    /// Sometimes at two nodes at once.
    pub(super) fn join_line(&mut self) {
        let sku = self.any_line();
        if self.head.board(sku).is_none() && self.random.chance(900) {
            return self.set_line(sku);
        }
        // One buyer comes back again and again, to use up a share of the tickets.
        let is_eager = self.plan.guards_lines() && self.random.chance(300);
        let buyer = format!("buyer-{}", if is_eager { 0 } else { self.random.below(self.plan.buyers + MORE_BUYERS) });
        let choices = self.choices_in(sku);
        let join = LineWish::Join {
            sku,
            buyer,
            choices,
            quantity: self.random.one([1, 1, 1, 2, 3]),
            confirm: self.random.chance(if self.plan.has_years() { 700 } else { 100 }),
        };
        self.intents.push(Intent { wish: Wish::Line(join), tries: 0 });
        self.tally.did(Operation::JoinLine);
        for _ in 0..self.random.one([1, 1, 1, 2]) {
            self.try_order(self.intents.len() - 1);
        }
    }

    /// Leaves, removes or lowers a place.
    pub(super) fn change_place(&mut self, operation: Operation) {
        let sku = self.any_line();
        let Some(board) = self.head.board(sku) else { return };
        let ticket = Ticket(u32::try_from(self.random.between(0, board.joined.into())).unwrap_or_default());
        let wish = if operation == Operation::LeaveLine {
            LineWish::Leave(PlaceRef { sku, ticket })
        } else {
            // A place that is set aside has to move to another queue when it lowers its quantity.
            let aside = self.head.place_statuses(sku, Ticket(0)).find(|(_, status)| *status == PlaceStatus::Aside);
            let eager = self.head.place_of(sku, "buyer-0").filter(|_| self.random.chance(600));
            let any = self.random.one([PlaceChange::Remove, PlaceChange::Lower(1), PlaceChange::Lower(1), PlaceChange::Lower(2)]);
            let (place, change) = match (aside, eager) {
                (Some((ticket, _)), _) => (PlaceRef { sku, ticket }, any),
                (None, Some(place)) => (place, PlaceChange::Remove),
                (None, None) => (PlaceRef { sku, ticket }, any),
            };
            LineWish::Change { place, change, is_own: self.random.chance(400) }
        };
        self.intents.push(Intent { wish: Wish::Line(wish), tries: 0 });
        self.tally.did(operation);
        self.try_order(self.intents.len() - 1);
    }

    /// Replaces the policy by one that refuses two buyers.
    pub(super) fn refuse_buyers(&mut self) {
        let [one, other] = [(); 2].map(|()| self.random.below(self.plan.buyers + MORE_BUYERS));
        let bytes = format!(r#"{{"refused_buyers":["buyer-{one}","buyer-{other}"]}}"#).into_bytes();
        let set = SetPolicy { if_version: self.head.policy().version, bytes, action: AuditAction::new("access refuse", "", "") };
        self.command(Operation::RefuseBuyers, &set.by(Who::anyone()));
    }

    /// After the faults every line is drawn and moves on ticks alone. Then it ends, so that the rest can be bought.
    pub(super) fn finish_lines(&mut self) {
        self.tell_all_lines(|sku| LineCommand::Draw { sku, number: "9".into() });
        let began = self.head.clock();
        self.run_until(self.now.after(TICKS_WITHIN));
        // Holds have deadlines too, and some runs sweep only one with each tick.
        if let Some(due) = self.head.next_deadline().filter(|due| *due < began && self.head.expiry_lag() == Millis(0)) {
            self.fail(Invariant::NoIdleUnit, format!("a line is due since {due}, at {}", self.head.clock()));
        }
        self.tell_all_lines(|sku| LineCommand::End { sku });
        self.run_until(self.now.after(Millis(20)));
    }

    fn tell_all_lines(&mut self, command: impl Fn(SkuId) -> LineCommand) {
        let Some(leader) = self.log.leader else { return };
        for sku in self.head.skus().filter(|sku| sku.waiting.is_some()).map(|sku| sku.id).collect::<Vec<_>>() {
            self.append(leader, &codec::encode(&Command::Line(command(sku))));
        }
    }
}
