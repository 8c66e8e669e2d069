//! Runs all checks.

use super::case::Case;
use super::closing::{self, Closing};
use super::erasures::Erasures;
use super::history::History;
use super::hold_terms::HoldTerms;
use super::judgement::{Invariant, Judgement};
use super::known::KnownIndexes;
use super::ledger::Ledger;
use super::replay::replay;
use super::retirements::{self, Retirements};
use super::sales::Sales;
use super::settle::Settled;
use super::terms::Terms;
use super::{adjustments, cancels, clock, holds, keys, real_time, refusals, settings, steps};

/// Checks `history` against `ledger`, and both against `closing`, the nodes' reports after the run. `terms` must cover every SKU that
/// occurs in these three.
pub fn judge(history: &History, ledger: &Ledger, terms: &[Terms], closing: Option<&Closing>) -> Judgement {
    judge_with_sales(history, ledger, terms, &Sales::default(), closing)
}

/// Like [`judge`], for SKUs of which some lie in sales or have presales. An order counts for each sale above its goods.
pub fn judge_with_sales(history: &History, ledger: &Ledger, terms: &[Terms], sales: &Sales, closing: Option<&Closing>) -> Judgement {
    let mut judgement = Judgement::default();
    judgement.count(history, ledger);
    for flaw in ledger.flaws() {
        judgement.violation(Invariant::I10, || flaw.clone());
    }
    let (known, erasures) = (KnownIndexes::of(history), Erasures::of(history, ledger));
    let ledger = &*erasures.named(history, ledger, &known);
    let replay = replay(history, ledger, terms, sales, &mut judgement);
    let (hold_terms, retired) = (HoldTerms::of(history, terms), Retirements::of(history));
    let case = Case { history, ledger, terms, sales, replay: &replay, known: &known, hold_terms: &hold_terms, retired: &retired };
    let settled = Settled::of(&case, &mut judgement);
    keys::check(&case, &settled, &mut judgement);
    let causes = steps::check(&case, &mut judgement);
    cancels::check(&case, &mut judgement);
    settings::check(&case, &mut judgement);
    retirements::check(&case, &mut judgement);
    erasures.check(&case, &mut judgement);
    holds::check(&case, &mut judgement);
    adjustments::check(&case, &mut judgement);
    real_time::check(&case, &settled, &causes, &mut judgement);
    clock::check(&case, &mut judgement);
    refusals::check(&case, &mut judgement);
    if let Some(closing) = closing {
        closing::check(&case, closing, &mut judgement);
    }
    judgement
}
