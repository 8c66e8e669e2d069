//! Checks that a call that ended before another began is before it in the log (I16), and how long holds lasted by the clients' clock (I13).

use holdfast_api::OrderStatus;

use super::call::{Asked, Call, Heard};
use super::case::Case;
use super::judgement::{Invariant, Judgement};
use super::limits::{CLOCK_FACTOR, CLOCK_STEP_US, EXPIRY_LAG_MS};
use super::offers;
use super::outages::Gaps;
use super::replay::Moment;
use super::settle::Settled;
use super::steps::{Causes, step_to};

/// Checks the real-time order of calls, and how long holds lasted.
pub(super) fn check(case: &Case<'_>, settled: &Settled, causes: &Causes, judgement: &mut Judgement) {
    for call in case.history.calls() {
        check_call(case, call, judgement);
    }
    let gaps = Gaps::of(case.history, case.ledger);
    for (number, first_us) in (0u32..).zip(&settled.first_us) {
        let Some(first_us) = *first_us else { continue };
        let known = case.known.index_before(first_us);
        if known >= case.order(number).index {
            judgement.violation(Invariant::I16, || {
                let at = first_us as f64 / 1e6;
                format!("{} was first requested at {at:.6} s, after a client had seen index {known}", case.describe(number))
            });
        }
        check_steps(case, number, causes, judgement);
        check_hold(case, (number, first_us), &gaps, judgement);
    }
}

/// Checks that a linearizable answer is not older than any answer that ended before its call began.
fn check_call(case: &Case<'_>, call: &Call, judgement: &mut Judgement) {
    let (Asked::Step { .. } | Asked::Look { .. }, Heard::Order { index, .. } | Heard::Available { index, .. }) = (call.asked, call.heard)
    else {
        return;
    };
    let known = case.known.index_before(call.began_us);
    if known > index {
        judgement.violation(Invariant::I16, || format!("a client had seen index {known} before: {}", case.history.tell(call)));
    }
    if let (Asked::Look { sku }, Heard::Available { available, held, .. }) = (call.asked, call.heard)
        && !offers::is_true(case, sku, index, (available, held))
    {
        let (moment, room) = (case.replay.moments_at(sku, index).last(), offers::room(case, sku, index, Moment::available));
        judgement.violation(Invariant::I16, || {
            format!("the ledger has {moment:?} at that index, and {room} to offer: {}", case.history.tell(call))
        });
    }
}

/// Checks that each step of an order comes later in the log than everything that a client had seen before the step was first requested.
fn check_steps(case: &Case<'_>, number: u32, causes: &Causes, judgement: &mut Judgement) {
    for phase in case.replay.phases(number).iter().skip(1) {
        let first_us = step_to(phase.status).and_then(|step| causes.first_us(case.order(number).id, step));
        let known = first_us.map_or(0, |first_us| case.known.index_before(first_us));
        if known >= phase.index {
            judgement.violation(Invariant::I16, || {
                format!("a client had seen index {known} before {phase:?} of {} was requested", case.describe(number))
            });
        }
    }
}

/// Checks by the clients' clock that a hold neither expired early nor lasted far too long, as a wrong cluster clock could cause. An
/// extended hold may last twice as long.
fn check_hold(case: &Case<'_>, (number, first_us): (u32, u64), gaps: &Gaps, judgement: &mut Judgement) {
    let order = case.order(number);
    let Some(until) = case.hold_terms.deadline_ms(order) else { return };
    let ttl_us = until.saturating_sub(order.at_ms) * 1_000;
    let Some(last) = case.replay.phases(number).last() else { return };
    match last.status {
        OrderStatus::Expired => {
            let lasted = case.known.applied_by(last.index).map(|known| known.saturating_sub(first_us));
            if lasted.is_some_and(|lasted| lasted + CLOCK_STEP_US < ttl_us / CLOCK_FACTOR) {
                judgement
                    .violation(Invariant::I13, || format!("expired after {lasted:?} µs instead of {ttl_us}: {}", case.describe(number)));
            }
        }
        OrderStatus::Held => {
            let from = case.known.applied_by(order.index);
            let to = case.known.last_us();
            let lasted = from.map_or(0, |from| to.saturating_sub(from));
            let times = if case.hold_terms.may_be_extended(order.id) { 2 } else { 1 };
            let longest_us = (gaps.latest(order.at_ms, order.at_ms + times * ttl_us / 1_000) - order.at_ms).saturating_mul(1_000);
            if lasted > longest_us * CLOCK_FACTOR + CLOCK_STEP_US + EXPIRY_LAG_MS * 1_000 {
                judgement
                    .violation(Invariant::I13, || format!("still held after {lasted} µs instead of {ttl_us}: {}", case.describe(number)));
            }
        }
        _ => {}
    }
}
