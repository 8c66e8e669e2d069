//! Checks that cluster time advances with the clients' clock (I13): at most at double speed, plus one jump of `CLOCK_STEP_US`.

use super::call::{Asked, Call, Heard};
use super::case::Case;
use super::judgement::{Invariant, Judgement};
use super::limits::{CLOCK_FACTOR, CLOCK_STEP_US};

/// Checks that cluster time did not advance too fast between any two consecutive acknowledged orders.
pub(super) fn check(case: &Case<'_>, judgement: &mut Judgement) {
    let made = |call: &Call| {
        let (Asked::Order { .. }, Heard::Order { id, replayed: false, .. }) = (call.asked, call.heard) else { return None };
        let order = case.order(case.ledger.number(id)?);
        Some((order.index, order.at_ms, call.began_us, call.ended_us))
    };
    let mut made: Vec<_> = case.history.calls().iter().filter_map(made).collect();
    made.sort_unstable();
    for pair in made.windows(2) {
        let [(_, at, began_us, _), (index, next, _, ended_us)] = *pair else { continue };
        // Each order was stamped during its call. So the real time between the two stamps is at most the time from the start of the first
        // call to the end of the second.
        let passed_us = ended_us.saturating_sub(began_us);
        let advance_us = next.saturating_sub(at) * 1_000;
        if advance_us > passed_us * CLOCK_FACTOR + CLOCK_STEP_US {
            judgement.violation(Invariant::I13, || {
                format!("cluster time advanced by {advance_us} µs within {passed_us} µs, up to the order at index {index}")
            });
        }
    }
}
