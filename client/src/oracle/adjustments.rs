//! Checks adjustments of stock against the ledger: none is lost (I5), invented (I7) or applied twice (I8). Each must come later in the log
//! than everything that a client had seen before the adjustment was first requested (I16). A response's log index must not be below the
//! adjustment's. A repeated request gets the index of the original adjustment.

use std::collections::HashMap;

use super::call::{Asked, Heard};
use super::case::Case;
use super::judgement::{Invariant, Judgement};
use super::ledger::{Change, Entry};
use super::names::Name;

/// An adjustment that clients requested.
struct Adjustment {
    sku: Name,
    delta: i64,
    first_us: u64,
    index: Option<u64>,
}

/// Checks every adjustment.
pub(super) fn check(case: &Case<'_>, judgement: &mut Judgement) {
    let mut asked: HashMap<Name, Adjustment> = HashMap::new();
    for call in case.history.calls() {
        if let Asked::Adjust { sku, delta, reference } = call.asked {
            let known = asked.entry(reference).or_insert(Adjustment { sku, delta, first_us: call.began_us, index: None });
            known.first_us = known.first_us.min(call.began_us);
        }
    }
    for entry in case.ledger.entries() {
        if let Change::Adjusted { sku, delta, reference, .. } = entry.change {
            let known = reference.and_then(|reference| asked.get_mut(&reference));
            match_entry(case, entry, known, (sku, delta), judgement);
        }
    }
    for call in case.history.calls() {
        let (Asked::Adjust { reference, .. }, Heard::Adjusted { index }) = (call.asked, call.heard) else { continue };
        match asked.get(&reference).and_then(|known| known.index) {
            None => judgement.violation(Invariant::I5, || format!("acknowledged but missing from the ledger: {}", case.history.tell(call))),
            Some(at) if index < at => {
                judgement.violation(Invariant::I5, || {
                    format!("answered with an index before {at}, where the ledger has it: {}", case.history.tell(call))
                });
            }
            Some(_) => {}
        }
    }
}

fn match_entry(case: &Case<'_>, entry: &Entry, known: Option<&mut Adjustment>, what: (Name, i64), judgement: &mut Judgement) {
    let Some(known) = known.filter(|known| (known.sku, known.delta) == what) else {
        judgement.violation(Invariant::I7, || format!("no client asked for {entry:?}"));
        return;
    };
    if known.index.is_some() {
        judgement.violation(Invariant::I8, || format!("adjusted twice: {entry:?}"));
        return;
    }
    known.index = Some(entry.place.0);
    let before = case.known.index_before(known.first_us);
    if before >= entry.place.0 {
        judgement.violation(Invariant::I16, || format!("a client had seen index {before} before the first request for {entry:?}"));
    }
}
