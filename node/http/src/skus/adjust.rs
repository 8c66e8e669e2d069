//! `POST /v1/skus/{sku}/adjustments`: adds, removes or sets stock, or blocks or unblocks seats, once per idempotency key.

use axum::extract::Request;
use axum::response::Response;
use holdfast_api::headers::IDEMPOTENCY_REPLAYED;
use holdfast_api::limits::{MAX_STOCK, MAX_TEXT_CHARS};
use holdfast_api::{NewAdjustment, ProblemType};
use holdfast_inventory::{AdjustStock, Command, Sku, SkuId};
use http::{HeaderValue, StatusCode};

use super::settings::check_text;
use super::{block, command, if_match, reply, set_stock};
use crate::gate::Caller;
use crate::port::Port;
use crate::reply::Reply;
use crate::request::params::PathParam;
use crate::request::{body, json};

/// Adds or removes stock.
pub(crate) async fn adjust<P: Port>(caller: Caller<P>, name: PathParam, request: Request) -> Response {
    let outcome = run(&caller, &name, request).await;
    caller.respond(outcome)
}

async fn run<P: Port>(caller: &Caller<P>, name: &PathParam, request: Request) -> Result<Response, Reply> {
    let (headers, bytes) = body::receive(request, caller.limits.max_body_bytes).await?;
    let name = name.text()?;
    let key = body::require_key(&headers)?;
    let body: NewAdjustment = json::parse(&bytes)?;
    check(&body)?;
    if_match::require(caller, name, &headers, Some(&key)).await?;
    let sku = command::named(caller, name).await?;
    let done = if let Some(delta) = body.delta {
        let adjust = AdjustStock { sku, delta, reason: body.reason.into(), reference: body.reference.map(Into::into), key: key.into() };
        let done = command::run(caller, name, Command::AdjustStock(adjust)).await;
        done.map_err(|refusal| explain(caller, sku, unless_free(caller, (name, sku), delta, refusal)))?
    } else if let Some(stock) = body.stock {
        set_stock::run(caller, (name, sku), stock, body, &key).await?
    } else {
        block::run(caller, name, sku, body, &key).await?
    };
    if !done.replayed {
        return reply::current(caller, done.sku, StatusCode::OK);
    }
    let mut response = reply::replayed(caller, &done)?;
    response.headers_mut().insert(IDEMPOTENCY_REPLAYED, HeaderValue::from_static("true"));
    Ok(response)
}

/// The state removes units only from the pool, so it also refuses while free units are in the slice of a node that has not returned them,
/// such as a dead one. That refusal is not final: the leader is about to reclaim them.
fn unless_free<P: Port>(caller: &Caller<P>, (name, sku): (&str, SkuId), delta: i64, refusal: Reply) -> Reply {
    let free = caller.port.inventory().sku(sku).map(Sku::available);
    match free.filter(|_| refusal.kind == ProblemType::AdjustmentRefused) {
        None => refusal,
        Some(free) if free >= delta.unsigned_abs() => {
            let detail = format!("Enough units of {name} are free, but a node has not returned its share yet. Repeat the request.");
            Reply::new(ProblemType::Refilling, detail).with(|problem| problem.sku = Some(name.to_owned()))
        }
        Some(free) => refusal.with(|problem| {
            (problem.takeable, problem.detail) = (Some(free), format!("Only {free} units of {name} are free. Remove fewer.").into());
        }),
    }
}

/// Rewords the refusal of an adjustment if the SKU's stock is unlimited. Such stock is stored as the maximum, so the state refuses an
/// addition only as "out of bounds".
fn explain<P: Port>(caller: &Caller<P>, sku: SkuId, refusal: Reply) -> Reply {
    let inventory = caller.port.inventory();
    let is_out_of_bounds = refusal.kind == ProblemType::Malformed;
    if !inventory.view(sku, None).is_some_and(|view| is_out_of_bounds && !view.has_plan && reply::is_unlimited(&view, &inventory)) {
        return refusal;
    }
    let detail = "The SKU has no limit. To give it one, send stock instead of delta, or run `holdfast sku set --stock`.";
    refusal.with(|problem| (problem.pointer, problem.detail) = (Some("/delta".to_owned()), detail.into()))
}

fn check(body: &NewAdjustment) -> Result<(), Reply> {
    if [body.delta.is_some(), body.stock.is_some(), !body.block.is_empty(), !body.unblock.is_empty()]
        .into_iter()
        .filter(|is_there| *is_there)
        .count()
        != 1
    {
        return Err(Reply::malformed_at("", "An adjustment must have exactly one of delta, stock, block and unblock."));
    }
    if let Some(field) =
        body.if_stock.map(|_| "if_stock").or(body.close_if_short.then_some("close_if_short")).filter(|_| body.stock.is_none())
    {
        return Err(Reply::malformed_at(format!("/{field}"), format!("{field} needs stock. Send the new stock, or leave {field} out.")));
    }
    if body.stock.is_some_and(|stock| stock > MAX_STOCK) {
        return Err(Reply::malformed_at("/stock", format!("The stock must be a whole number of units from 0 to {MAX_STOCK}.")));
    }
    if body.delta.is_some_and(|delta| delta == 0 || delta.unsigned_abs() > MAX_STOCK) {
        let detail = format!("The delta must be a whole number of units from -{MAX_STOCK} to {MAX_STOCK}, and not 0.");
        return Err(Reply::malformed_at("/delta", detail));
    }
    if body.reason.trim().is_empty() {
        return Err(Reply::malformed_at("/reason", "The reason is empty. Say why the stock changes."));
    }
    check_text("/reason", &body.reason, MAX_TEXT_CHARS)?;
    body.reference.as_deref().map_or(Ok(()), |reference| check_text("/reference", reference, MAX_TEXT_CHARS))
}
