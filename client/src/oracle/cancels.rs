//! Checks cancels of old orders. Each idempotency key returns its units once (I8), an acknowledged return is in the ledger (I5), and every
//! return was requested (I7). A cancel without `any_age` must obey the cancel window (I6, I12). The module `replay` checks that no order
//! returns more units than it has.

use std::collections::{BTreeMap, HashSet};

use holdfast_api::{OrderStatus, ProblemKind, ProblemType};

use super::acts::{Act, Deed, Outcome};
use super::body::Line;
use super::call::{Asked, Step};
use super::case::Case;
use super::judgement::{Invariant, Judgement};
use super::names::Name;
use super::replay::Phase;

const WINDOW: &str = "cancel_window_ms";

/// The idempotency keys of partial cancels with the same order and lines. `possible` has those that may have taken effect. `acknowledged`
/// has those that succeeded, each with the lowest log index in its responses.
#[derive(Default)]
struct Keys {
    possible: HashSet<Name>,
    acknowledged: BTreeMap<Name, u64>,
}

/// Checks every order with a recorded partial cancel, and the age of every cancelled one.
pub(super) fn check(case: &Case<'_>, judgement: &mut Judgement) {
    let mut asked: BTreeMap<u32, BTreeMap<Vec<Line>, Keys>> = BTreeMap::new();
    for act in case.history.acts() {
        let Deed::CancelPart { order, key, lines } = &act.deed else { continue };
        let Some(number) = case.ledger.number(*order) else {
            if act.done_by().is_some() {
                judgement.violation(Invariant::I5, || format!("its order is not in the ledger: {}", case.history.tell_act(act)));
            }
            continue;
        };
        if act.outcome == Outcome::Refused(ProblemKind::Released(ProblemType::UnknownOrder)) {
            judgement.violation(Invariant::I6, || format!("an existing order is called unknown: {}", case.history.tell_act(act)));
        }
        let keys = asked.entry(number).or_default().entry(sorted(lines)).or_default();
        keys.possible.extend(act.may_have_had_effect().then_some(*key));
        if let Some(index) = act.done_by() {
            keys.acknowledged.entry(*key).and_modify(|least| *least = index.min(*least)).or_insert(index);
        }
    }
    let (mut plain, mut at_any_age) = (HashSet::new(), HashSet::new());
    for (at, call) in case.history.calls().iter().enumerate().filter(|(_, call)| call.heard.may_have_had_effect()) {
        if let Asked::Step { order, step: Step::Cancel } = call.asked {
            if case.history.has_any_age(at) { &mut at_any_age } else { &mut plain }.extend(case.ledger.number(order));
        }
    }
    for (number, by_lines) in &asked {
        check_parts(case, *number, by_lines, plain.contains(number) || at_any_age.contains(number), judgement);
    }
    let mut only_plain: Vec<u32> = plain.difference(&at_any_age).copied().filter(|number| !asked.contains_key(number)).collect();
    only_plain.sort_unstable();
    for number in only_plain {
        check_age(case, number, judgement);
    }
}

fn sorted(lines: &[Line]) -> Vec<Line> {
    let mut lines = lines.to_vec();
    lines.sort_unstable();
    lines
}

fn phase(case: &Case<'_>, number: u32, status: OrderStatus) -> Option<Phase> {
    case.replay.phases(number).iter().find(|phase| phase.status == status).copied()
}

/// Checks the partial returns of order `number`: each needs its own idempotency key in `asked`, and every acknowledged return must be in
/// the ledger. The ledger shows a return of all remaining units as a cancel of the whole order.
fn check_parts(case: &Case<'_>, number: u32, asked: &BTreeMap<Vec<Line>, Keys>, may_be_whole: bool, judgement: &mut Judgement) {
    let mut applied: BTreeMap<Vec<Line>, Vec<u64>> = BTreeMap::new();
    for reduction in case.ledger.reductions_of(number) {
        applied.entry(sorted(&reduction.returned)).or_default().push(reduction.index);
    }
    let (left, end) = (sorted(case.ledger.left(case.order(number))), phase(case, number, OrderStatus::Cancelled));
    let details = |lines: &[Line]| format!("{} of {}", case.history.lines_text(lines), case.describe(number));
    for (lines, indexes) in &applied {
        let times = indexes.len() + usize::from(end.is_some() && !may_be_whole && *lines == left);
        match asked.get(lines).map_or(0, |keys| keys.possible.len()) {
            0 => judgement.violation(Invariant::I7, || format!("no client asked to return {}", details(lines))),
            keys if keys < times => judgement.violation(Invariant::I8, || format!("{keys} keys returned {times} times {}", details(lines))),
            _ => {}
        }
    }
    for (lines, keys) in asked {
        let ending = end.filter(|_| *lines == left).map(|end| end.index);
        let mut returns = applied.get(lines).into_iter().flatten().copied().chain(ending);
        let mut answers: Vec<u64> = keys.acknowledged.values().copied().collect();
        answers.sort_unstable();
        if !answers.iter().all(|answer| returns.next().is_some_and(|index| index <= *answer)) {
            judgement.violation(Invariant::I5, || format!("acknowledged at {answers:?} but not returned by then: {}", details(lines)));
        }
    }
}

/// Returns the order's id if `act` is a partial cancel that may have returned all of its remaining units.
pub(super) fn ended_by(case: &Case<'_>, act: &Act) -> Option<Name> {
    let Deed::CancelPart { order, lines, .. } = &act.deed else { return None };
    let left = case.ledger.left(case.order(case.ledger.number(*order)?));
    (act.may_have_had_effect() && sorted(left) == sorted(lines)).then_some(*order)
}

/// Checks that an order that was cancelled without `any_age` was within the longest cancel window that may have been in force.
fn check_age(case: &Case<'_>, number: u32, judgement: &mut Judgement) {
    let Some((sold, end)) = phase(case, number, OrderStatus::Confirmed).zip(phase(case, number, OrderStatus::Cancelled)) else { return };
    let until_us = case.known.applied_by(end.index).unwrap_or(u64::MAX);
    let Some(window) = case.history.settings_at(WINDOW, end.index, until_us).into_iter().max() else { return };
    let age = end.at_ms.saturating_sub(sold.at_ms);
    if age >= window {
        judgement.violation(Invariant::I12, || {
            format!("cancelled after {age} ms without any_age, in a window of {window} ms: {}", case.describe(number))
        });
    }
}

/// Whether a confirmed order may be too old at `index` for a cancel without `any_age`. It uses the shortest cancel window so far: the
/// cluster forgets orders that are older than the window, and raising the setting later does not bring them back.
pub(super) fn may_be_too_old(case: &Case<'_>, number: u32, index: u64, until_us: u64) -> bool {
    let window = case.history.settings_at(WINDOW, 0, until_us).into_iter().min();
    let is_sold = case.replay.phases_at(number, index).iter().any(|phase| phase.status == OrderStatus::Confirmed);
    let sold = phase(case, number, OrderStatus::Confirmed).filter(|_| is_sold);
    sold.zip(window).is_some_and(|(sold, window)| sold.at_ms.saturating_add(window) <= case.latest_ms(index))
}
