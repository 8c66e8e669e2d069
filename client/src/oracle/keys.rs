//! Compares the responses to each idempotency key with that key's order (I5, I6, I7, I8, I10).

use std::cell::LazyCell;
use std::collections::HashSet;

use holdfast_api::{OrderStatus, ProblemType};

use super::body::Body;
use super::call::{Call, Heard};
use super::case::Case;
use super::judgement::{Invariant, Judgement};
use super::settle::{Attempt, Settled};

/// Checks the responses to every idempotency key that has an order. For a key without an order, checks only that each
/// `idempotency-key-reused` refusal was justified.
pub(super) fn check(case: &Case<'_>, settled: &Settled, judgement: &mut Judgement) {
    let ordered = LazyCell::new(|| case.ledger.orders().iter().map(|order| (order.buyer, &*order.lines)).collect::<HashSet<_>>());
    for key in &settled.keys {
        let attempts = settled.attempts(key);
        let Some(number) = key.order else {
            check_reused(case, attempts, |body| ordered.contains(&(body.buyer, &*body.lines)), judgement);
            continue;
        };
        check_deadline(case, number, attempts, judgement);
        let answers_us =
            attempts.iter().map(|attempt| attempt.call(case.history)).filter(|call| is_accepted(call)).map(|call| call.ended_us);
        let first_answer_us = answers_us.min().unwrap_or(u64::MAX);
        for attempt in attempts {
            let call = attempt.call(case.history);
            match call.heard {
                Heard::Order { .. } => check_accepted(case, number, *attempt, call, judgement),
                heard if heard.is_final_no() => check_refused(case, number, *attempt, call, first_answer_us, judgement),
                _ => {}
            }
        }
    }
}

fn is_accepted(call: &Call) -> bool {
    matches!(call.heard, Heard::Order { .. })
}

/// Checks that the order was applied before the latest deadline of the attempts that may have placed it. Attempts that certainly had no
/// effect do not count, nor do those that began after the order was known.
fn check_deadline(case: &Case<'_>, number: u32, attempts: &[Attempt], judgement: &mut Judgement) {
    let may_have_made = |attempt: &&Attempt| {
        let call = attempt.call(case.history);
        call.heard.may_have_had_effect() && case.known.index_before(call.began_us) < case.order(number).index
    };
    let deadlines: Option<Vec<u64>> = attempts.iter().filter(may_have_made).map(|attempt| attempt.apply_before).collect();
    let Some(last) = deadlines.and_then(|deadlines| deadlines.into_iter().max()) else { return };
    let at = case.order(number).at_ms;
    if at >= last {
        judgement.violation(Invariant::I7, || format!("applied at {at}, after the last Apply-Before, {last}: {}", case.describe(number)));
    }
}

/// Checks that a successful response matches order `number` of the ledger: same content, same index, and a status that the order had.
fn check_accepted(case: &Case<'_>, number: u32, attempt: Attempt, call: &Call, judgement: &mut Judgement) {
    let Heard::Order { id, index, status, replayed, content } = call.heard else { return };
    let (order, body) = (case.order(number), case.history.body_of(attempt.body));
    let details = || format!("{}, but the ledger has {}", case.history.tell(call), case.describe(number));
    if order.id != id {
        // The idempotency key got two orders, which is reported elsewhere.
        return;
    }
    if !is_about(body, case, number) || case.ledger.never_had(number, index, content) {
        let invariant = if replayed { Invariant::I8 } else { Invariant::I5 };
        judgement.violation(invariant, || format!("different content: {}", details()));
    }
    if order.index != index {
        judgement.violation(Invariant::I10, || format!("different index: {}", details()));
    }
    let phases = if replayed { case.replay.phases(number) } else { case.replay.phases_at(number, order.index) };
    if !phases.iter().any(|phase| phase.status == status) {
        judgement.violation(Invariant::I6, || format!("a status that it never had: {}", details()));
    }
    if body.confirm && phases.first().is_some_and(|phase| phase.status != OrderStatus::Confirmed) {
        judgement.violation(Invariant::I5, || format!("held instead of sold at once: {}", details()));
    }
    let is_held = !body.confirm && case.hold_terms.ttl_ms(&body.lines).is_some_and(|ttl| ttl > 0);
    if is_held && phases.first().is_some_and(|phase| phase.status == OrderStatus::Confirmed && phase.index == order.index) {
        judgement.violation(Invariant::I5, || format!("sold at once instead of held: {}", details()));
    }
}

fn is_about(body: &Body, case: &Case<'_>, number: u32) -> bool {
    let order = case.order(number);
    (body.buyer, &body.lines) == (order.buyer, &order.lines)
}

/// Checks each `idempotency-key-reused`. It is justified only if an attempt with the same key and another body was accepted, or has an
/// unknown outcome and a matching order in the ledger.
fn check_reused(case: &Case<'_>, attempts: &[Attempt], is_ordered: impl Fn(&Body) -> bool, judgement: &mut Judgement) {
    for attempt in attempts {
        let call = attempt.call(case.history);
        if !matches!(call.heard, Heard::Refused { problem: ProblemType::IdempotencyKeyReused, .. }) {
            continue;
        }
        let body = case.history.body_of(attempt.body);
        let is_owned = attempts.iter().any(|other| {
            let (by, other) = (other.call(case.history), case.history.body_of(other.body));
            let may_own = is_accepted(by) || by.heard.is_unknown() && is_ordered(other);
            other != body && by.began_us < call.ended_us && may_own
        });
        if !is_owned {
            judgement.violation(Invariant::I8, || format!("the key has no order: {}", case.history.tell(call)));
        }
    }
}

/// Checks the refusal of an attempt whose idempotency key has an order. Once the order exists, a retry with the same body must not be
/// refused. An attempt with another body must then be refused for reusing the key, not for lack of stock.
fn check_refused(case: &Case<'_>, number: u32, attempt: Attempt, call: &Call, first_answer_us: u64, judgement: &mut Judgement) {
    let Heard::Refused { problem, index, .. } = call.heard else { return };
    let is_late = index.map_or(call.began_us > first_answer_us, |index| index >= case.order(number).index);
    let is_wrong = if is_about(case.history.body_of(attempt.body), case, number) {
        is_late || problem == ProblemType::IdempotencyKeyReused
    } else {
        is_late && is_about_stock(problem)
    };
    if is_wrong {
        let details = || format!("refused although its key has {}: {}", case.describe(number), case.history.tell(call));
        judgement.violation(Invariant::I8, details);
    }
}

/// Whether a refusal depends on the stock, which a node checks after the idempotency key.
fn is_about_stock(problem: ProblemType) -> bool {
    use ProblemType::{BuyerLimit, Closed, InsufficientStock, NotOpen, SoldOut};
    matches!(problem, SoldOut | InsufficientStock | BuyerLimit | NotOpen | Closed)
}
