//! `POST /v1/skus/{sku}/close` and `/open`: stop and resume a sale immediately.

use axum::extract::Request;
use axum::response::Response;
use holdfast_api::OpenSku;
use holdfast_api::headers::IDEMPOTENCY_KEY;
use holdfast_inventory::{Command, OperatorCommand, SkuId};
use http::{HeaderMap, StatusCode};

use super::{command, counts, if_match, reply};
use crate::gate::Caller;
use crate::port::Port;
use crate::reply::{Reply, problem};
use crate::request::params::PathParam;
use crate::request::{asked, body};

/// Stops the sale.
pub(crate) async fn close<P: Port>(caller: Caller<P>, name: PathParam, headers: HeaderMap) -> Response {
    let outcome = set(&caller, &name, &headers, None).await;
    caller.respond(outcome)
}

/// Resumes the sale.
pub(crate) async fn open<P: Port>(caller: Caller<P>, name: PathParam, request: Request) -> Response {
    let outcome = async {
        let (head, content) = request.into_parts();
        let asked = asked::optional(&head.headers, content, caller.limits.max_body_bytes).await?;
        set(&caller, &name, &head.headers, Some(asked)).await
    };
    caller.respond(outcome.await)
}

async fn set<P: Port>(app: &Caller<P>, name: &PathParam, headers: &HeaderMap, open: Option<OpenSku>) -> Result<Response, Reply> {
    let name = name.text()?;
    if_match::require(app, name, headers, None).await?;
    let sku = command::named(app, name).await?;
    let command = match open {
        Some(asked) if asked.only_close => Command::Operate(Box::new(OperatorCommand::EndClose { sku })),
        Some(_) => opening(app, sku, headers).await?,
        None => Command::SetSale { sku, open: false },
    };
    if open.is_some() {
        counts::check_opening(app, sku)?;
    }
    let done = command::run(app, name, command).await?;
    reply::current(app, done.sku, StatusCode::OK)
}

/// The opening of a halted SKU is audited in every access mode, like the halt: the feed reports both from the audit log.
async fn opening<P: Port>(caller: &Caller<P>, sku: SkuId, headers: &HeaderMap) -> Result<Command<'static>, Reply> {
    caller.port.linearize().await.map_err(problem::of_unavailable)?;
    let is_halted = caller.port.inventory().sku(sku).is_some_and(|sku| sku.halt.is_some());
    if !is_halted {
        return Ok(Command::SetSale { sku, open: true });
    }
    Ok(caller.audited(if headers.contains_key(IDEMPOTENCY_KEY) {
        OperatorCommand::Open { sku, key: caller.id_codec()?.hashes.payment(&body::require_key(headers)?) }
    } else {
        OperatorCommand::SetSale { sku, open: true }
    }))
}
