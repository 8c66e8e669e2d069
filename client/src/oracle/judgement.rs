//! The result: violations and counts.

use std::collections::BTreeMap;
use std::fmt;

use holdfast_api::ProblemType;

use super::call::{Asked, Heard};
use super::history::History;
use super::ledger::Ledger;
use super::limits::MAX_TOLD;

/// A rule that a correct cluster never breaks. `tests/INVARIANTS.md` lists them by number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Invariant {
    /// Held and confirmed units never exceed the stock, or the ceiling of a presale.
    I2,
    /// An acknowledged order is in the ledger with the same content.
    I5,
    /// An acknowledged order is never lost: no call reports it as missing, or with a status that it never had.
    I6,
    /// Every order in the ledger was requested by a buyer who was allowed to order at that time. It was applied before the `Apply-Before`
    /// deadline of one of its attempts.
    I7,
    /// An idempotency key has at most one order. A retry with that key gets the order, not a refusal.
    I8,
    /// Ids and log indexes are unique, and grow with the log.
    I10,
    /// No buyer exceeds the limit, and a refusal for the limit is justified.
    I11,
    /// An order changes status only as its life cycle allows. Its units return once.
    I12,
    /// Cluster time never goes back. No hold ends early or lasts forever.
    I13,
    /// A call that ended before another began is before it in the log. Reads show the state at their index.
    I16,
    /// "Sold out" and "insufficient stock" were true and recent. A SKU on sale is never called unknown, closed or not open.
    I17,
    /// When the run is over every unit can be sold: no slice belongs to a closed session.
    I18,
    /// Counters and gauges match the ledger.
    I24,
}

/// One violation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// The violated invariant.
    pub invariant: Invariant,
    /// Details, with the calls and entries involved.
    pub told: String,
}

/// What a history and its ledger contain.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    /// Calls.
    pub calls: usize,
    /// Order calls that were answered with an order, replays included.
    pub acknowledged: usize,
    /// Problems received, by type.
    pub refused: BTreeMap<ProblemType, usize>,
    /// Calls with an unknown outcome.
    pub unknown: usize,
    /// Idempotency keys whose order is in the ledger, although no client received it in a response.
    pub settled_present: usize,
    /// Idempotency keys with an unknown outcome whose order is not in the ledger.
    pub settled_absent: usize,
    /// Orders in the ledger.
    pub orders: usize,
}

/// The oracle's result for one run.
#[derive(Clone, Debug, Default)]
pub struct Judgement {
    /// The first violations, with details.
    pub violations: Vec<Violation>,
    /// The number of violations of each invariant.
    pub violated: BTreeMap<Invariant, usize>,
    /// What was checked.
    pub counts: Counts,
}

impl Judgement {
    /// Whether there is no violation.
    pub fn holds(&self) -> bool {
        self.violated.is_empty()
    }

    /// Counts a violation. Keeps the details of the first ones.
    pub(super) fn violation(&mut self, invariant: Invariant, details: impl FnOnce() -> String) {
        *self.violated.entry(invariant).or_default() += 1;
        if self.violations.len() < MAX_TOLD {
            self.violations.push(Violation { invariant, told: details() });
        }
    }

    pub(super) fn count(&mut self, history: &History, ledger: &Ledger) {
        let counts = &mut self.counts;
        counts.calls = history.calls().len();
        counts.orders = ledger.orders().len();
        for call in history.calls() {
            counts.unknown += usize::from(call.heard.is_unknown());
            match call.heard {
                Heard::Order { .. } => counts.acknowledged += usize::from(matches!(call.asked, Asked::Order { .. })),
                Heard::Refused { problem, .. } => *counts.refused.entry(problem).or_default() += 1,
                Heard::Available { .. } | Heard::Adjusted { .. } | Heard::Nothing => {}
            }
        }
    }
}

impl fmt::Display for Judgement {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.holds() {
            return f.write_str("no violation");
        }
        for (invariant, count) in &self.violated {
            writeln!(f, "{invariant:?} violated {count} times")?;
        }
        self.violations.iter().try_for_each(|violation| writeln!(f, "{:?}: {}", violation.invariant, violation.told))
    }
}
