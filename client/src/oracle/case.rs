//! What the checks read.

use super::history::History;
use super::hold_terms::HoldTerms;
use super::known::KnownIndexes;
use super::ledger::{Ledger, LedgerOrder};
use super::names::Name;
use super::replay::{Replay, describe};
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
}

impl Case<'_> {
    pub(super) fn order(&self, number: u32) -> &LedgerOrder {
        &self.ledger.orders()[number as usize]
    }

    pub(super) fn terms_of(&self, sku: Name) -> Option<&Terms> {
        self.terms.iter().find(|terms| terms.sku == sku)
    }

    pub(super) fn describe(&self, number: u32) -> String {
        describe(self.history, self.order(number))
    }
}
