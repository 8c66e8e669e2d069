//! Checks that refusals were justified. A refusal for lack of stock must be true at its log index, and that index must be recent. A SKU
//! that is called unknown or not on sale must have been so (I17). A buyer who is refused for the limit must have reached it (I11). A
//! refusal may name a sale above the ordered goods.

use holdfast_api::{ProblemKind, ProblemType};

use super::body::Line;
use super::call::{Asked, Call, Heard};
use super::case::Case;
use super::judgement::{Invariant, Judgement};
use super::ledger::Change;
use super::limits::FRESH_FOR_US;
use super::names::Name;
use super::presales::PresaleTerms;

/// Checks every refusal about a SKU, and every "sold out" of the ledger.
pub(super) fn check(case: &Case<'_>, judgement: &mut Judgement) {
    for call in case.history.calls() {
        check_call(case, call, judgement);
    }
    for entry in case.ledger.entries() {
        if let Change::SoldOut(sku) = entry.change
            && !case.replay.moments_at(sku, entry.place.0).iter().any(|moment| moment.available() == 0)
        {
            judgement.violation(Invariant::I17, || format!("the ledger reports sold out, but has units left: {entry:?}"));
        }
    }
}

fn check_call(case: &Case<'_>, call: &Call, judgement: &mut Judgement) {
    let Heard::Refused { problem, sku, index, available, is_final } = call.heard else { return };
    let is_true = match (problem, sku, index) {
        _ if call.heard.problem() == Some(ProblemKind::PresaleFull) => {
            sku.zip(index).is_some_and(|(sku, index)| is_fresh(case, call, index) && is_presale_full(case, call, sku, index))
        }
        _ if call.heard.problem() == Some(ProblemKind::NotGoods) => {
            written(case, call).iter().any(|line| Some(line.sku) == sku && !case.sales.under(line.sku).is_empty())
        }
        _ if matches!(call.heard.problem(), Some(ProblemKind::SeatTaken | ProblemKind::NotTogether)) => {
            matches!(call.asked, Asked::Adjust { .. }) || is_of_a_map(case, call, sku, index)
        }
        (ProblemType::SoldOut | ProblemType::InsufficientStock, Some(train), _) if case.sales.is_train(train) => {
            is_of_a_map(case, call, sku, index)
        }
        (ProblemType::BuyerLimit, _, _) => return check_limit(case, call, sku, index, judgement),
        (ProblemType::SoldOut, Some(sku), Some(index)) => {
            is_fresh(case, call, index)
                && asked_units(case, call, sku).is_some()
                && case.replay.moments_at(sku, index).iter().any(|moment| moment.available() == 0 && (!is_final || moment.held == 0))
        }
        (ProblemType::InsufficientStock, Some(sku), Some(index)) => {
            let reported = available.filter(|available| asked_units(case, call, sku).is_some_and(|asked| *available < asked));
            is_fresh(case, call, index)
                && reported.is_some_and(|reported| case.replay.moments_at(sku, index).iter().any(|moment| moment.available() == reported))
                && reported.is_some_and(|reported| has_fewest(case, call, sku, index, reported))
        }
        (ProblemType::SoldOut | ProblemType::InsufficientStock, _, _) => false,
        (ProblemType::NotOpen, Some(sku), Some(index)) if case.sales.opening(sku).is_some() => {
            asked_units(case, call, sku).is_some() && is_early(case, call, sku, index)
        }
        (ProblemType::NotOpen | ProblemType::Closed, sku, _) => {
            sku.is_some_and(|sku| case.terms_of(sku).is_none_or(|terms| !terms.is_always_open))
        }
        // Every SKU in `case.terms` existed before the first call, so only a retirement can make it unknown.
        (ProblemType::UnknownSku, Some(sku), _) => !case.replay.moments.contains_key(&sku) || case.retired.may_have(sku, call.ended_us),
        _ => return,
    };
    if !is_true {
        let moments = index.zip(sku).map(|(index, sku)| case.replay.moments_at(sku, index));
        judgement.violation(Invariant::I17, || {
            let known = case.known.index_before(call.began_us.saturating_sub(FRESH_FOR_US));
            format!("{}; the ledger has {moments:?} there, and a client had seen index {known} a second before", case.history.tell(call))
        });
    }
}

/// Whether a refusal about seats is plausible: its log index is recent, and it names an ordered SKU that has a seating plan. A
/// [`SeatBook`](super::SeatBook) checks whether the seats really were unavailable.
fn is_of_a_map(case: &Case<'_>, call: &Call, sku: Option<Name>, index: Option<u64>) -> bool {
    sku.zip(index)
        .is_some_and(|(sku, index)| case.sales.has_plan(sku) && asked_units(case, call, sku).is_some() && is_fresh(case, call, index))
}

/// Checks a `buyer-limit` refusal: the buyer's units at `index`, plus the requested units, must exceed the limit.
fn check_limit(case: &Case<'_>, call: &Call, sku: Option<Name>, index: Option<u64>, judgement: &mut Judgement) {
    let Asked::Order { body, .. } = call.asked else { return };
    let is_true = sku.zip(index).is_some_and(|(sku, index)| {
        let of_presale = presale_at(case, call, sku, index).and_then(|presale| presale.per_buyer_limit);
        let limit = case.terms_of(sku).and_then(|terms| terms.per_buyer_limit).into_iter().chain(of_presale).min();
        let bought = case.replay.bought_at(case.history.body_of(body).buyer, sku, index);
        let asked = asked_units(case, call, sku);
        is_fresh(case, call, index) && limit.zip(asked).is_some_and(|(limit, asked)| bought + asked > u64::from(limit))
    });
    if !is_true {
        judgement.violation(Invariant::I11, || format!("the limit was not reached: {}", case.history.tell(call)));
    }
}

/// Whether a refusal that reports `reported` units of `sku` names the scarcest SKU on the path of an ordered line. If another SKU on that
/// path was also short and had even fewer units, a buyer who then ordered the reported units would be refused again.
fn has_fewest(case: &Case<'_>, call: &Call, sku: Name, index: u64, reported: u64) -> bool {
    let has_fewer = |other: Name| {
        let least = asked_units(case, call, other).map_or(0, |asked| asked.min(reported));
        case.replay.moments_at(other, index).iter().all(|moment| moment.available() < least)
    };
    written(case, call).iter().any(|line| case.sales.path(line.sku).any(|on| on == sku) && !case.sales.path(line.sku).any(has_fewer))
}

/// Whether the order would have exceeded `up_to`, the unit limit of its buyer's presale.
fn is_presale_full(case: &Case<'_>, call: &Call, sku: Name, index: u64) -> bool {
    let up_to = presale_at(case, call, sku, index).and_then(|presale| presale.up_to);
    let Some((up_to, asked)) = up_to.zip(asked_units(case, call, sku)) else { return false };
    case.replay.moments_at(sku, index).iter().any(|moment| moment.held + moment.confirmed + asked > up_to)
}

/// Whether `sku` may not yet have been open to the call's buyer at `index`. If the buyer's presale lasts until the general opening, the SKU
/// is open to that buyer from the presale's start.
fn is_early(case: &Case<'_>, call: &Call, sku: Name, index: u64) -> bool {
    let Some(opening) = case.sales.opening(sku) else { return false };
    let lasting = presale_at(case, call, sku, index).filter(|presale| opening.end_of(presale) == opening.at_ms);
    earliest_ms(case, index) < lasting.map_or(opening.at_ms, |presale| presale.opens_at_ms)
}

/// The presale of `sku` to which the call's buyer is entitled, unless it had ended by `index`.
fn presale_at<'a>(case: &Case<'a>, call: &Call, sku: Name, index: u64) -> Option<&'a PresaleTerms> {
    let Asked::Order { body, .. } = call.asked else { return None };
    let presale = case.sales.presale(sku, case.history.body_of(body).buyer)?;
    (earliest_ms(case, index) < case.sales.opening(sku)?.end_of(presale)).then_some(presale)
}

/// A lower bound for the cluster time at `index`: the stamp of the last ledger entry at or before `index`.
fn earliest_ms(case: &Case<'_>, index: u64) -> u64 {
    let entries = case.ledger.entries();
    entries[..entries.partition_point(|entry| entry.place.0 <= index)].last().map_or(0, |entry| entry.at_ms)
}

/// Whether a refusal at `index` is recent enough: `FRESH_FOR_US` before the call began, no client had yet seen a higher index.
fn is_fresh(case: &Case<'_>, call: &Call, index: u64) -> bool {
    case.known.index_before(call.began_us.saturating_sub(FRESH_FOR_US)) <= index
}

/// The units of `sku` that the call requested. If `sku` is a sale, sums the requested goods under it. `None` if the call requested none.
fn asked_units(case: &Case<'_>, call: &Call, sku: Name) -> Option<u64> {
    case.sales.with_implied(written(case, call)).iter().find(|line| line.sku == sku).map(|line| u64::from(line.units))
}

/// The lines that the call requested.
fn written<'a>(case: &Case<'a>, call: &Call) -> &'a [Line] {
    let Asked::Order { body, .. } = call.asked else { return &[] };
    &case.history.body_of(body).lines
}
