//! What the checks read.

use super::history::History;
use super::hold_terms::HoldTerms;
use super::known::KnownIndexes;
use super::ledger::{Ledger, LedgerOrder};
use super::names::Name;
use super::replay::{Replay, describe};
use super::retirements::Retirements;
use super::sales::Sales;
use super::terms::Terms;

/// The input of every check.
pub(super) struct Case<'a> {
    pub(super) history: &'a History,
    pub(super) ledger: &'a Ledger,
    pub(super) terms: &'a [Terms],
    pub(super) sales: &'a Sales,
    pub(super) replay: &'a Replay,
    pub(super) known: &'a KnownIndexes,
    pub(super) hold_terms: &'a HoldTerms,
    pub(super) retired: &'a Retirements,
}

impl Case<'_> {
    pub(super) fn order(&self, number: u32) -> &LedgerOrder {
        &self.ledger.orders()[number as usize]
    }

    pub(super) fn terms_of(&self, sku: Name) -> Option<&Terms> {
        self.terms.iter().find(|terms| terms.sku == sku)
    }

    /// An upper bound for the cluster time at `index`: the stamp of the first ledger entry at or after `index`.
    pub(super) fn latest_ms(&self, index: u64) -> u64 {
        let entries = self.ledger.entries();
        entries.get(entries.partition_point(|entry| entry.place.0 < index)).map_or(u64::MAX, |entry| entry.at_ms)
    }

    pub(super) fn describe(&self, number: u32) -> String {
        describe(self.history, self.order(number))
    }
}
