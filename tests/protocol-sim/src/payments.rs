//! Confirms that name a payment, returns that name their author, and an independent record of the payments that orders have kept.

use std::collections::{BTreeMap, BTreeSet};

use holdfast_inventory::{
    Applied, Author, BatchApplied, BatchResult, Command, CommandOutcome, Hashes, Inventory, OrderOption, OrderOptions, OrderRef, Outcome,
    Refusal, Request, Status,
};

use super::World;
use super::history::Wish;
use super::tally::{Operation, Seen, Tally};
use super::violation::{Checked, hold};

/// The ids of all payments.
pub(super) const IDS: [&str; 2] = ["pay-a", "pay-b"];

impl World {
    /// Notices of payments for one order arrive at the same time, at any nodes.
    pub(super) fn pay(&mut self) {
        let erased: Vec<OrderRef> = self.head.erased().iter().filter(|order| self.head.order(*order).is_some()).collect();
        let replaced: Vec<OrderRef> = self.head.orders().filter(|order| self.head.is_replaced(*order)).collect();
        let special = if replaced.is_empty() { erased } else { [erased, replaced].concat() };
        let order = if !special.is_empty() && self.random.chance(500) { self.random.pick(&special) } else { self.late_order() };
        let Some(order) = order else { return };
        self.tally.did(Operation::Pay);
        for _ in 0..self.random.one([1, 2, 3]) {
            let node = self.random.place(self.nodes.len());
            self.ask(node, Wish::Step { step: Operation::Pay, order });
        }
    }

    /// What an attempt at the node `at` says beside its wish.
    pub(super) fn options_of(&mut self, attempt: usize, at: usize) -> OrderOptions {
        let mut options = OrderOptions::NONE;
        let wish = &self.history.attempts[attempt].wish;
        let returns = matches!(wish, Wish::Step { step: Operation::Release | Operation::Cancel, .. } | Wish::Part { .. });
        let replaces = wish.terms().is_some() && wish.order().is_some();
        match *wish {
            Wish::Order { .. } if self.plan.entitles => options = self.entitlement(),
            Wish::Step { step: Operation::Pay, order } => {
                let (named, state) = (OrderOption::Payment(self.random.one(IDS).into()).into(), &self.nodes[at].inventory);
                return if state.erased().contains(order) { state.masked_options(order, &named) } else { named };
            }
            Wish::Step { step: Operation::Cancel, .. } => options.extend(self.writes_off().then_some(OrderOption::WriteOff)),
            _ => {}
        }
        if self.plan.pays() && (returns || replaces) {
            match self.random.below(3) {
                0 if returns => options.set(OrderOption::By(Author::Buyer)),
                1 => options.set(OrderOption::By(Author::Operator(self.author()))),
                _ => {}
            }
        }
        options
    }
}

/// The requests that an entry has judged, with their outcomes.
pub(super) fn judged<'a>(command: Option<&'a Command<'a>>, applied: &'a Applied) -> impl Iterator<Item = (&'a Request<'a>, &'a Outcome)> {
    let (requests, outcomes): (&[_], &[_]) = match (command, &applied.outcome) {
        (Some(Command::Batch(batch)), CommandOutcome::Batch(BatchApplied { result: BatchResult::Judged(judged), .. })) => {
            (&batch.requests, &judged.outcomes)
        }
        _ => (&[], &[]),
    };
    requests.iter().zip(outcomes)
}

/// The first payment that was accepted for each order, and those that were refunded for coming too late.
#[derive(Debug, Default)]
pub(super) struct Payments {
    pub(super) kept: BTreeMap<OrderRef, String>,
    refunded: BTreeSet<(OrderRef, String)>,
    /// The orders that were cancelled or replaced, in the order of the requests.
    ended: BTreeSet<OrderRef>,
}

impl Payments {
    /// Takes an entry that was applied to the state `head`.
    pub(super) fn note(&mut self, command: Option<&Command<'_>>, applied: &Applied, head: &Inventory, tally: &mut Tally) -> Checked {
        let mut new = Vec::new();
        for (request, outcome) in judged(command, applied) {
            match outcome {
                Outcome::Accepted { .. } => self.ended.extend(request.options().replaces()),
                Outcome::Transitioned(step) if step.status == Status::Cancelled => _ = self.ended.insert(step.order),
                _ => {}
            }
            let of_hash = |hash| IDS.into_iter().find(|id| Hashes::new(*head.secret()).payment(id) == hash);
            let payment = request.options().payment().or_else(|| request.options().payment_hash().and_then(of_hash));
            let (Request::Confirm(step), Some(payment)) = (request.bare(), payment) else { continue };
            let is_erased = head.erased().contains(step.order);
            if is_erased && request.options().payment().is_some() {
                let is_cleaned = head.last_erasure().is_some_and(|last| last.index == applied.index);
                hold!(ErasedIsGone, is_cleaned, "entry {} has {payment} of an erased order, and no node will clean it", applied.index);
            }
            let (order, kept) = (step.order, self.kept.get(&step.order));
            let is_live = request.options().newest_order().is_some_and(|last| !self.ended.contains(&last) && head.order(last).is_some());
            match (outcome, kept) {
                (Outcome::Transitioned(_), Some(kept)) => {
                    hold!(OnePayment, kept == payment, "{order} was paid by {kept}, and accepts {payment} too");
                    tally.saw(Seen::PaymentRepeated);
                }
                (Outcome::Transitioned(done), None) => {
                    hold!(OnePayment, head.has_payment(order), "{order} accepts {payment}, and the state has none");
                    hold!(
                        OnePayment,
                        !self.refunded.contains(&(order, payment.to_owned())),
                        "{order} accepts {payment}, which was refunded"
                    );
                    if !done.changed {
                        tally.saw(Seen::PaymentAdded);
                    }
                    self.kept.insert(order, payment.to_owned());
                    new.extend((!is_erased).then(|| (order, payment.to_owned())));
                }
                (Outcome::Refused(Refusal::OtherPayment), _) => {
                    hold!(OnePayment, kept.is_some_and(|kept| kept != payment), "{order} refuses {payment}, and was paid by {kept:?}");
                    if is_erased {
                        tally.saw(Seen::ErasedKeepsPayment);
                    }
                }
                (Outcome::Refused(Refusal::OrderState { status: Status::Cancelled }), None) if is_live => {
                    tally.saw(Seen::LatePaymentKept);
                    self.kept.insert(order, payment.to_owned());
                    new.extend((!is_erased).then(|| (order, payment.to_owned())));
                }
                (Outcome::Refused(Refusal::HoldExpired { .. }), _) => _ = self.refunded.insert((order, payment.to_owned())),
                _ => {}
            }
        }
        let options = applied.events.iter().filter_map(|event| event.kind.options());
        let told: Vec<_> = options.filter_map(|(order, options)| Some((order, options.payment()?.to_owned()))).collect();
        hold!(OnePayment, told == new, "entry {} accepts the payments {new:?}, and history has {told:?}", applied.index);
        Ok(())
    }
}
