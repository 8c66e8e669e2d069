//! Checks retired SKUs: they have no holds (I12), and nothing but cancels happens to them any more (I7).

use std::collections::HashMap;

use super::acts::Deed;
use super::case::Case;
use super::history::History;
use super::judgement::{Invariant, Judgement};
use super::ledger::Change;
use super::names::Name;
use super::replay::is_live;

/// The retirements of a history, by SKU.
#[derive(Debug, Default)]
pub(super) struct Retirements {
    /// The start of the first attempt that may have retired each SKU.
    asked_us: HashMap<Name, u64>,
    /// The lowest log index at which each SKU's retirement was acknowledged.
    done_by: HashMap<Name, u64>,
}

impl Retirements {
    pub(super) fn of(history: &History) -> Self {
        let mut all = Self::default();
        for act in history.acts().iter().filter(|act| act.may_have_had_effect()) {
            let Deed::Retire { sku } = act.deed else { continue };
            all.asked_us.entry(sku).and_modify(|first| *first = act.began_us.min(*first)).or_insert(act.began_us);
            if let Some(index) = act.done_by() {
                all.done_by.entry(sku).and_modify(|least| *least = index.min(*least)).or_insert(index);
            }
        }
        all
    }

    /// Whether `sku` may have been retired by this time.
    pub(super) fn may_have(&self, sku: Name, until_us: u64) -> bool {
        self.asked_us.get(&sku).is_some_and(|asked_us| *asked_us <= until_us)
    }

    /// Whether `sku` was certainly retired before `index`.
    pub(super) fn has(&self, sku: Name, index: u64) -> bool {
        self.done_by.get(&sku).is_some_and(|done| *done < index)
    }
}

/// Checks that each retired SKU had no holds at its retirement, and no new orders or adjustments afterwards.
pub(super) fn check(case: &Case<'_>, judgement: &mut Judgement) {
    let mut retired: Vec<(&Name, &u64)> = case.retired.done_by.iter().collect();
    retired.sort_unstable();
    let Some(first) = retired.iter().map(|(_, index)| **index).min() else { return };
    for (sku, index) in retired {
        if let Some(moment) = case.replay.moments_at(*sku, *index).last().filter(|moment| moment.held > 0) {
            judgement
                .violation(Invariant::I12, || format!("{} is retired at {index} with holds: {moment:?}", case.history.names.text(*sku)));
        }
    }
    for entry in case.ledger.entries().iter().filter(|entry| entry.place.0 > first) {
        let is_retired = |sku: Name| case.retired.has(sku, entry.place.0);
        let is_wrong = match entry.change {
            Change::Order(number, status) if is_live(status) => {
                case.sales.with_implied(case.ledger.left(case.order(number))).iter().any(|line| is_retired(line.sku))
            }
            Change::Adjusted { sku, .. } | Change::SoldOut(sku) => is_retired(sku),
            Change::Order(..) | Change::Reduced(_) => false,
        };
        if is_wrong {
            judgement
                .violation(Invariant::I7, || format!("after the retirement of its SKU: {}", case.ledger.tell(entry, &case.history.names)));
        }
    }
}
