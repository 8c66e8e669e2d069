//! `POST /v1/catch-up/…`: brings back what happened after the backup of a restored cluster, and ends its catch-up.
//!
//! The node keeps no progress. Each item is looked up first and has no effect the second time, so a request may break off anywhere. A
//! problem that a retry may solve ends the request. Any other is the result of its item, and the rest goes on.
//!
//! | file | holds |
//! |---|---|
//! | `steps` | the steps of a backup |
//! | `payments` | the payments and refunds of a shop |
//! | `exchanges` | the exchanges among those payments |
//! | `acts` | the requests that all make |

mod acts;
mod exchanges;
mod payments;
mod steps;

use axum::extract::Request;
use axum::response::Response;
use holdfast_api::limits::MAX_CATCH_UP_ITEMS;
use holdfast_api::{
    CatchUpEnded, CatchUpOutcome, CatchUpResult, CatchUpResults, EndCatchUp, LaterSteps, ProblemKind, ProblemType, ShopPayments,
};
use holdfast_inventory::catch_up::{CatchUpCommand, Step};
use holdfast_inventory::{OperatorCommand, OrderRef, UpkeepRefusal, codec};
use http::StatusCode;

use super::find;
use crate::gate::Caller;
use crate::limits::MAX_FILL_BODY_BYTES;
use crate::port::Port;
use crate::reply::problem::of_unavailable;
use crate::reply::{Reply, json_answer};
use crate::request::{asked, body, json};

/// Whether an item has changed the cluster, or why it could not.
type Brought = Result<bool, Reply>;

pub(crate) async fn take_payments<P: Port>(caller: Caller<P>, request: Request) -> Response {
    let results = Box::pin(payments_in(&caller, request)).await;
    caller.respond(results.map(|results| json_answer(StatusCode::OK, &CatchUpResults { results })))
}

pub(crate) async fn take_steps<P: Port>(caller: Caller<P>, request: Request) -> Response {
    let results = Box::pin(steps_in(&caller, request)).await;
    caller.respond(results.map(|results| json_answer(StatusCode::OK, &CatchUpResults { results })))
}

pub(crate) async fn end<P: Port>(caller: Caller<P>, request: Request) -> Response {
    let ended = end_as_asked(&caller, request).await;
    caller.respond(ended.map(|ended| json_answer(StatusCode::OK, &CatchUpEnded { ended })))
}

async fn payments_in<P: Port>(caller: &Caller<P>, request: Request) -> Result<Vec<CatchUpResult>, Reply> {
    let (_, bytes) = body::receive(request, MAX_FILL_BODY_BYTES.min(caller.limits.max_batch_body_bytes)).await?;
    let ShopPayments { payments, ignore_pending, .. } = json::parse(&bytes)?;
    if payments.len() > MAX_CATCH_UP_ITEMS {
        return Err(Reply::malformed_at("/payments", format!("Send at most {MAX_CATCH_UP_ITEMS} payments at once.")));
    }
    require_catching_up(caller).await?;
    let has_pending = caller.port.inventory().restores().has_pending();
    if has_pending && !ignore_pending {
        return Err(caller.upkeep_refused(UpkeepRefusal::LaterEntriesPending));
    }
    if !payments.is_empty() {
        caller.upkeep(OperatorCommand::CatchUp(CatchUpCommand::NotePayments { count: payments.len() as u64 })).await?;
    }
    payments::take(&caller.unnamed(), &payments).await
}

async fn steps_in<P: Port>(caller: &Caller<P>, request: Request) -> Result<Vec<CatchUpResult>, Reply> {
    let (_, bytes) = body::receive(request, caller.limits.max_batch_body_bytes).await?;
    // `json::parse` refuses so long a text, so it only explains a bad body.
    let asked = serde_json::from_slice(&bytes).ok().filter(|_| bytes.trim_ascii_start().starts_with(b"{"));
    let asked: LaterSteps = asked.map_or_else(|| json::parse(&bytes), Ok)?;
    // The encoding begins with the number of steps, which takes one byte up to this limit.
    let encoded = asked.bytes().filter(|encoded| encoded.first().is_some_and(|count| usize::from(*count) <= MAX_CATCH_UP_ITEMS));
    let steps: Vec<Step> = encoded
        .and_then(|encoded| codec::decode(&encoded).ok())
        .ok_or_else(|| Reply::malformed_at("/steps", "These are no steps of this release. Use `holdfast catch-up run`."))?;
    require_catching_up(caller).await?;
    let digest = u128::from_str_radix(&asked.digest, 16).ok();
    let digest = digest.filter(|digest| caller.port.inventory().restores().unfinished().any(|restore| restore.digest == *digest));
    let digest = digest.ok_or_else(|| Reply::malformed_at("/digest", "These steps do not continue the restored state."))?;
    let results = steps::take(&caller.unnamed(), &steps).await?;
    if asked.last {
        caller.upkeep(OperatorCommand::CatchUp(CatchUpCommand::Finish { digest })).await?;
    }
    Ok(results)
}

async fn end_as_asked<P: Port>(caller: &Caller<P>, request: Request) -> Result<bool, Reply> {
    let (head, content) = request.into_parts();
    let bytes = body::read(content, caller.limits.max_body_bytes).await?;
    let EndCatchUp { discard_later, .. } = if asked::is_absent(&bytes) {
        EndCatchUp::default()
    } else {
        body::require_json(&head.headers).and_then(|()| json::parse(&bytes))?
    };
    caller.port.linearize().await.map_err(of_unavailable)?;
    if !caller.port.restores().is_catching_up() {
        return Ok(false);
    }
    caller.upkeep(OperatorCommand::CatchUp(CatchUpCommand::End { discard_later })).await.map(|done| done.changed)
}

/// It also lets this node see what an earlier request has done at another.
async fn require_catching_up<P: Port>(caller: &Caller<P>) -> Result<(), Reply> {
    caller.port.linearize().await.map_err(of_unavailable)?;
    if caller.port.restores().is_catching_up() { Ok(()) } else { Err(caller.upkeep_refused(UpkeepRefusal::NotCatchingUp)) }
}

/// The result of an item that is about `order`. Fails if a retry may bring the item back.
fn result<P: Port>(caller: &Caller<P>, order: Option<OrderRef>, brought: Brought) -> Result<CatchUpResult, Reply> {
    let is_lost = || order.is_some_and(|order| find::is_lost(caller, order));
    match brought {
        Ok(changed) => {
            Ok(CatchUpResult { result: if changed { CatchUpOutcome::Done } else { CatchUpOutcome::Known }, order: None, detail: None })
        }
        Err(reply) if reply.kind == ProblemType::KeyInProgress => Err(find::behind()),
        Err(reply) if reply.status().is_server_error() && !(reply.kind == ProblemType::Stale && is_lost()) => Err(reply),
        Err(reply) => {
            let order = order.zip(caller.id_codec().ok()).map(|(order, id_codec)| id_codec.order_id(order));
            Ok(CatchUpResult { result: CatchUpOutcome::Failed, order, detail: Some(reply.problem.detail.to_string()) })
        }
    }
}

fn lacks_room(reply: &Reply) -> bool {
    reply.kind == ProblemType::SoldOut || reply.kind == ProblemType::InsufficientStock || reply.kind == ProblemKind::SeatTaken
}

/// Splits `items` into *waves*: runs in which each item `may_join` all earlier ones. The items of a wave go into the log together.
fn waves<T>(mut items: &[T], may_join: fn(&T, &T) -> bool) -> impl Iterator<Item = &[T]> {
    std::iter::from_fn(move || {
        let length = (1..items.len()).find(|at| !items[..*at].iter().all(|earlier| may_join(earlier, &items[*at]))).unwrap_or(items.len());
        items.split_off(..length).filter(|wave| !wave.is_empty())
    })
}
