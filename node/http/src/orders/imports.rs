//! `POST /v1/imports/lookup`: finds which order ids of an import file the cluster already has.
//!
//! A valid order id of this cluster does not prove that the order exists: it may have been lost in a restore. So each such order is looked
//! up.

use axum::extract::Request;
use axum::response::Response;
use holdfast_api::{ImportLookup, KnownImport, KnownImports, ProblemKind, ProblemType};
use http::StatusCode;

use super::entered::{checked, import_hash};
use super::find::find;
use crate::gate::Caller;
use crate::limits::MAX_NAMES_BODY_BYTES;
use crate::port::Port;
use crate::reply::problem::of_unavailable;
use crate::reply::{Reply, json_answer};
use crate::request::{body, json};

/// Returns those of the request's order ids that the cluster already has.
pub(crate) async fn look_up<P: Port>(caller: Caller<P>, request: Request) -> Response {
    let outcome = run(&caller, request).await;
    caller.respond(outcome.map(|known| json_answer(StatusCode::OK, &known)))
}

async fn run<P: Port>(caller: &Caller<P>, request: Request) -> Result<KnownImports, Reply> {
    let (_, bytes) = body::receive(request, MAX_NAMES_BODY_BYTES).await?;
    let ImportLookup { source, ids, .. } = json::parse(&bytes)?;
    if ids.is_empty() {
        return Err(Reply::malformed_at("/ids", "Name at least one id."));
    }
    let source = checked(&source, "/source")?;
    caller.port.linearize().await.map_err(of_unavailable)?;
    let mut answer = KnownImports::default();
    for (number, id) in ids.into_iter().enumerate() {
        let hash = import_hash(caller, &source, &checked(&id, &format!("/ids/{number}"))?)?;
        let imported = caller.port.inventory().imported(hash);
        if let Some(order) = imported {
            answer.known.push(KnownImport::new(id, caller.id_codec()?.order_id(order)));
        } else if is_own_order(caller, &id).await? {
            answer.known.push(KnownImport::new(id.clone(), id));
        }
    }
    Ok(answer)
}

/// Whether this cluster has an order with this id, or had one in the history that was dropped.
async fn is_own_order<P: Port>(caller: &Caller<P>, id: &str) -> Result<bool, Reply> {
    let issued = caller.id_codec()?.parse_order_id(id).ok().filter(|order| order.index <= caller.port.inventory().last_index());
    let Some(order) = issued else { return Ok(false) };
    if caller.port.inventory().order(order).is_some() {
        return Ok(true);
    }
    match find(caller, order).await {
        Err(reply) if reply.kind == ProblemType::UnknownOrder => Ok(false),
        Err(reply) if reply.kind != ProblemKind::OrderDropped => Err(reply),
        _ => Ok(true),
    }
}
