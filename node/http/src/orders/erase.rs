//! `POST /v1/erasures`: erases a buyer from orders and places.
//!
//! The commands list only orders and places, so the buyer's name reaches neither the Raft log nor the audit log. Do not log it here either.
//!
//! A buyer's orders form a linked list from the newest one, and erasing an order cuts the list there. So the oldest are erased first, which
//! lets an interrupted call be repeated.

use std::sync::Arc;

use axum::extract::Request;
use axum::response::Response;
use holdfast_api::{self as api, EraseBuyer, HistoryGap, ProblemType};
use holdfast_inventory::{Erasure, Inventory, OperatorCommand, OrderRef, UpkeepDone, UpkeepRefusal, check_visible};
use holdfast_storage::BuyerChain;
use http::StatusCode;

use super::find::{behind, blocking};
use crate::app::MissingHistory;
use crate::gate::{Caller, key_gone_by};
use crate::port::Port;
use crate::reply::problem::of_unavailable;
use crate::reply::{Reply, json_answer};
use crate::request::{body, json};

const NEEDS_GAP: &str = "An erasure needs history that this node lacks. Repeat the request, or ask another node. If no node has \
                         that history, an operator must fill the gap from a backup, or else accept it.";

/// The orders and places that were found for a buyer.
struct Traces {
    erasure: Erasure,
    /// How many orders and places `erasure` would erase. A dry run reports these numbers.
    judged: UpkeepDone,
    gaps: Vec<HistoryGap>,
    later: Vec<OrderRef>,
}

/// Erases a buyer. With `dry_run`, only reports what would be erased.
pub(crate) async fn erase<P: Port>(caller: Caller<P>, request: Request) -> Response {
    let outcome = run(&caller, request).await;
    caller.respond(outcome.map(|erasure| json_answer(StatusCode::OK, &erasure)))
}

async fn run<P: Port>(caller: &Caller<P>, request: Request) -> Result<api::Erasure, Reply> {
    let (_, bytes) = body::receive(request, caller.limits.max_body_bytes).await?;
    let EraseBuyer { buyer, dry_run, .. } = json::parse(&bytes)?;
    check_visible(&buyer).map_err(|error| Reply::malformed_at("/buyer", format!("The buyer {error}.")))?;
    caller.port.linearize().await.map_err(of_unavailable)?;
    caller.require_bootstrapped()?;
    // Search a copy of the state, because holding the lock while scanning the waiting lines would delay every apply.
    let state = Arc::new(caller.port.inventory().clone());
    let index = state.last_index();
    if !caller.port.await_applied(index).await {
        return Err(behind());
    }
    let (searcher, copy, name) = (caller.clone(), Arc::clone(&state), buyer.clone());
    let Traces { erasure, judged, gaps, later } = blocking(move || search(&searcher, &copy, &name)).await??;
    let mut answer = api::Erasure::default();
    (answer.applied, answer.gaps, answer.index) = (!dry_run, gaps, index.0);
    let id_codec = caller.id_codec()?;
    answer.later_orders = later.into_iter().map(|order| id_codec.order_id(order)).collect();
    answer.is_refused = caller.access()?.refused_buyers.contains(&buyer);
    if dry_run {
        (answer.orders, answer.places) = (judged.orders.into(), judged.places.into());
        return Ok(answer);
    }
    carry_out(caller, commands(caller, state, buyer.clone(), erasure).await?, &mut answer).await?;
    // If the buyer got a new order after the search, such as an offer from a waiting line, that order was not erased. Report that.
    let is_outdated = caller.port.inventory().buyer_latest(&buyer).is_some_and(|latest| latest.index > index);
    if is_outdated { Err(unfinished("The buyer has got a new order meanwhile.")) } else { Ok(answer) }
}

/// Finds the buyer's orders and places in waiting lines, and checks that all of them can be erased now. If any cannot, for example because
/// an order's idempotency key is still remembered, the whole erasure is refused.
fn search<P: Port>(caller: &Caller<P>, state: &Inventory, buyer: &str) -> std::io::Result<Result<Traces, Reply>> {
    let lacks = MissingHistory::of(caller);
    let chain = BuyerChain { hash: state.buyer_hash(buyer), name: buyer.to_owned(), head: state.buyer_latest(buyer) };
    // Refuse while any history is still to be fetched. It may hold a partial return, and an erasure needs each order's current lines.
    let found = if lacks.awaited().is_empty() { caller.port.orders().orders_of(&chain, &lacks.lost())? } else { None };
    let Some(found) = found else {
        return Ok(Err(Reply::new(ProblemType::Stale, NEEDS_GAP)));
    };
    let gaps = found.lost.iter().map(|range| lacks.name(range)).collect();
    let later = later_orders(caller, buyer, &found.orders)?;
    let erasure = Erasure { orders: found.orders, places: state.tickets_of(buyer) };
    let refused = |refusal| caller.upkeep_refused(longest(state, &erasure, refusal)).at(state.last_index(), state.clock());
    let judged = state.validate_erasure(&erasure).map_err(refused);
    Ok(judged.map(|judged| Traces { erasure, judged, gaps, later }))
}

/// Finds orders of other buyers that have replaced the orders `own` of `buyer`. Returns those with a reference or metadata, which may have
/// been copied from `buyer`'s order, and those that cannot be read.
fn later_orders<P: Port>(caller: &Caller<P>, buyer: &str, own: &[OrderRef]) -> std::io::Result<Vec<OrderRef>> {
    let (log, mut later) = (caller.port.orders(), Vec::new());
    for order in own {
        let mut next = log.order(*order)?.and_then(|stored| stored.options.replaced_by());
        while let Some(at) = next {
            let stored = log.order(at)?;
            // The order was transferred back to this buyer. The outer loop follows the chain from there.
            if stored.as_ref().is_some_and(|stored| *stored.order.buyer == *buyer) {
                break;
            }
            if stored.as_ref().is_none_or(|stored| stored.options.reference().or(stored.options.metadata()).is_some()) {
                later.push(at);
            }
            next = stored.and_then(|stored| stored.options.replaced_by());
        }
    }
    Ok(later)
}

/// Builds the commands that erase the buyer, in the sequence in which they must be proposed.
async fn commands<P: Port>(
    caller: &Caller<P>,
    state: Arc<Inventory>,
    buyer: String,
    erasure: Erasure,
) -> Result<Vec<OperatorCommand>, Reply> {
    let mut pieces = erasure.pieces();
    if pieces.is_empty() {
        // The buyer has no order or place, but files may still contain the name from a waiting line that has ended. So propose an empty
        // erasure, which makes the nodes clean their disks.
        pieces.push(Erasure::default());
    }
    let caller = caller.clone();
    let read = move |order| Ok(caller.port.orders().order(order)?.map(|stored| (stored.order, stored.options.seats().to_vec())));
    blocking(move || pieces.into_iter().map(|piece| state.erasing(&buyer, piece, &read)).collect()).await
}

/// A buyer cannot be erased while the state remembers an idempotency key of their orders. The refusal, `BuyerActive`, names the oldest such
/// order. This function names the order whose key expires last instead, because only then can a retry succeed.
fn longest(state: &Inventory, erasure: &Erasure, refusal: UpkeepRefusal) -> UpkeepRefusal {
    let UpkeepRefusal::BuyerActive { order } = refusal else { return refusal };
    let has_key = |order: &OrderRef| {
        let alone = Erasure { orders: vec![*order], places: Vec::new() };
        matches!(state.validate_erasure(&alone), Err(UpkeepRefusal::BuyerActive { .. }))
    };
    let keyed = erasure.orders.iter().copied().filter(has_key).chain([order]);
    let last = keyed.max_by_key(|order| key_gone_by(state, *order).map_or(u64::MAX, |at| at.0));
    UpkeepRefusal::BuyerActive { order: last.unwrap_or(order) }
}

async fn carry_out<P: Port>(caller: &Caller<P>, pieces: Vec<OperatorCommand>, answer: &mut api::Erasure) -> Result<(), Reply> {
    for (number, piece) in pieces.into_iter().enumerate() {
        // If a part of the erasure may already be applied, report it as unfinished. The original problem could claim "no effect".
        let done = caller.upkeep(piece).await.map_err(|reply| {
            let is_partial = number > 0 || reply.kind == ProblemType::OutcomeUnknown;
            if is_partial { unfinished(&format!("The erasure was broken off ({}).", reply.kind)) } else { reply }
        })?;
        answer.orders += u64::from(done.orders);
        answer.places += u64::from(done.places);
    }
    Ok(())
}

fn unfinished(why: &str) -> Reply {
    Reply::new(ProblemType::OutcomeUnknown, format!("{why} A part may be erased. Repeat the request."))
}
