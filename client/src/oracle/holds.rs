//! Checks how long holds last, by the ledger's stamps (I13). A hold's deadline must follow from its SKUs' hold time. The hold must not
//! expire before the deadline. An order that is still held at its deadline must expire soon, and get no other status first.

use holdfast_api::OrderStatus;

use super::case::Case;
use super::judgement::{Invariant, Judgement};
use super::limits::{EXPIRY_LAG_MS, HOLD_GRANULE_MS, SWEPT_PER_ENTRY};
use super::outages::Gaps;

/// Checks every order that was held.
pub(super) fn check(case: &Case<'_>, judgement: &mut Judgement) {
    let is_held = |number: &u32| case.replay.phases(*number).first().is_some_and(|first| first.status == OrderStatus::Held);
    let held: Vec<u32> = (0u32..).take(case.ledger.orders().len()).filter(is_held).collect();
    let gaps = Gaps::of(case.history, case.ledger);
    let sweeps = Sweeps::of(case, &held, &gaps);
    for number in held {
        check_order(case, number, (&sweeps, &gaps), judgement);
    }
}

/// For each hold deadline, the ledger entry by which the cluster must have *swept* it: taken the deadline from its queue, and expired the
/// order if it was still held. One log entry sweeps only a limited number, so this assumes the slowest case: a log with no entries besides
/// those in the ledger.
struct Sweeps {
    /// The deadlines of all holds, ascending. Holds that ended early count too: their deadlines stay in the cluster's queue, and delay the
    /// others.
    deadlines: Vec<u64>,
    /// For each of `deadlines`, the position of the ledger entry that processes it at the latest.
    entries: Vec<usize>,
}

impl Sweeps {
    fn of(case: &Case<'_>, held: &[u32], gaps: &Gaps) -> Self {
        let mut deadlines = Vec::with_capacity(held.len());
        for order in held.iter().map(|number| case.order(*number)) {
            let Some(until) = case.hold_terms.deadline_ms(order) else { continue };
            deadlines.push(until);
            let extended = case.hold_terms.may_be_extended(order.id).then(|| until + until.saturating_sub(order.at_ms));
            deadlines.extend(extended);
            let own = extended.unwrap_or(until);
            deadlines.extend(Some(gaps.latest(order.at_ms, own)).filter(|latest| *latest > own));
        }
        deadlines.sort_unstable();
        let (mut entries, mut index) = (Vec::with_capacity(deadlines.len()), None);
        for (at, entry) in case.ledger.entries().iter().enumerate() {
            if index.replace(entry.place.0) != Some(entry.place.0) {
                let is_due = |deadline: &&u64| granule(**deadline) < granule(entry.at_ms);
                let due = deadlines[entries.len()..].iter().take(SWEPT_PER_ENTRY).take_while(is_due).count();
                entries.resize(entries.len() + due, at);
            }
        }
        Self { deadlines, entries }
    }

    /// Returns the position of the ledger entry by which every hold with this deadline must have ended; `None` if the ledger ends earlier.
    /// Deadlines within one period of `HOLD_GRANULE_MS` are processed in any order, so the period's last one decides.
    fn after(&self, deadline: u64) -> Option<usize> {
        let swept = self.deadlines.partition_point(|other| granule(*other) <= granule(deadline));
        swept.checked_sub(1).map_or(Some(0), |last| self.entries.get(last).copied())
    }
}

/// The number of the period of `HOLD_GRANULE_MS` that contains `at_ms`. Holds that are due in one period expire together, after its end.
fn granule(at_ms: u64) -> u64 {
    at_ms / HOLD_GRANULE_MS
}

fn check_order(case: &Case<'_>, number: u32, (sweeps, gaps): (&Sweeps, &Gaps), judgement: &mut Judgement) {
    let order = case.order(number);
    let until = case.hold_terms.deadline_ms(order);
    if order.expires_at_ms.is_none() || until != order.expires_at_ms {
        let reported = order.expires_at_ms;
        judgement
            .violation(Invariant::I13, || format!("held until {reported:?} instead of {until:?}, by its terms: {}", case.describe(number)));
    }
    let Some(until) = until else { return };
    let more = until.saturating_sub(order.at_ms);
    // An extension doubles the hold time. If it was requested but not acknowledged (`Some(false)`), either deadline is possible.
    let (earliest, latest) = match case.hold_terms.extended.get(&order.id) {
        None => (until, until),
        Some(false) => (until, until + more),
        Some(true) => (until + more, until + more),
    };
    let (latest, end) = (gaps.latest(order.at_ms, latest), case.replay.phases(number).get(1));
    if let Some(end) = end {
        let is_expiry = end.status == OrderStatus::Expired;
        if is_expiry && end.at_ms < earliest {
            judgement
                .violation(Invariant::I13, || format!("expired early, its deadline is {earliest}: {end:?} of {}", case.describe(number)));
        }
        if !is_expiry && end.at_ms >= latest {
            judgement.violation(Invariant::I13, || format!("its deadline was {latest}: {end:?} of {}", case.describe(number)));
        }
    }
    // Holds expire only when a log entry is applied. So the hold must have ended by the first entry more than `EXPIRY_LAG_MS` after its
    // deadline. If more holds are due than one entry may expire, `sweeps` allows a later entry.
    let entries = case.ledger.entries();
    let long_after = entries.partition_point(|entry| entry.at_ms <= latest + EXPIRY_LAG_MS);
    let sweep = sweeps.after(latest).and_then(|swept| entries.get(long_after.max(swept)));
    if let Some(sweep) = sweep.filter(|sweep| end.is_none_or(|end| end.index > sweep.place.0)) {
        let late = sweep.at_ms - latest;
        judgement
            .violation(Invariant::I13, || format!("{} is still held {late} ms after its deadline, after {sweep:?}", case.describe(number)));
    }
}
