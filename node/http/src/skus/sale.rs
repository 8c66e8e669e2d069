//! `POST /v1/skus/{sku}/close` and `/open`: stop and resume a sale immediately.
//!
//! A job that closes, counts and opens must not sell a cancelled show. So an opening ends a call-off only if it says so, and never a pause.
//!
//! A plain opening of a called-off SKU is refused, because it cannot lead to a sale. That of a paused SKU is not: its close would otherwise
//! outlast the resume.

use axum::extract::Request;
use axum::response::Response;
use holdfast_api::OpenSku;
use holdfast_api::headers::IDEMPOTENCY_KEY;
use holdfast_inventory::{Command, Halt, Level, OperatorCommand, SkuId};
use http::{HeaderMap, StatusCode};

use super::{command, counts, if_match, reply};
use crate::gate::Caller;
use crate::port::Port;
use crate::reply::{Reply, problem, sale_problems};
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
    if open.is_some() {
        counts::check_opening(app, sku)?;
    }
    let command = match open {
        Some(asked) if asked.only_close && asked.end_call_off => {
            return Err(Reply::malformed_at("/end_call_off", "only_close and end_call_off contradict each other. Send one of them."));
        }
        Some(asked) if asked.end_call_off => ending_call_off(app, name, sku).await?,
        Some(asked) if asked.only_close => ending_close(sku),
        Some(_) => opening(app, name, sku, headers).await?,
        None => Command::SetSale { sku, open: false },
    };
    let done = command::run(app, name, command).await?;
    reply::current(app, done.sku, StatusCode::OK)
}

fn ending_close(sku: SkuId) -> Command<'static> {
    Command::Operate(Box::new(OperatorCommand::EndClose { sku }))
}

/// The end of a call-off is audited in every access mode, like its beginning: the feed reports both from the audit log.
async fn ending_call_off<P: Port>(caller: &Caller<P>, name: &str, sku: SkuId) -> Result<Command<'static>, Reply> {
    caller.port.linearize().await.map_err(problem::of_unavailable)?;
    let is_closed_too = {
        let inventory = caller.port.inventory();
        match inventory.halt_of(sku) {
            Some((own, Halt::CalledOff(_))) if own.id == sku => inventory.is_closed_since_halt(sku),
            Some((sale, Halt::CalledOff(_))) => return Err(sale_problems::called_off_above(name, sale.name.as_str())),
            _ => return Ok(ending_close(sku)),
        }
    };
    if is_closed_too {
        command::run(caller, name, ending_close(sku)).await?;
    }
    Ok(caller.audited(OperatorCommand::SetSale { sku, open: true }))
}

/// A plain opening. At the previous level it also ends a halt.
async fn opening<P: Port>(caller: &Caller<P>, name: &str, sku: SkuId, headers: &HeaderMap) -> Result<Command<'static>, Reply> {
    caller.port.linearize().await.map_err(problem::of_unavailable)?;
    let halt = caller.port.inventory().sku(sku).and_then(|sku| sku.halt);
    if caller.port.inventory().level() >= Level::OPEN_ENDS_ONLY_CLOSE {
        return if matches!(halt, Some(Halt::CalledOff(_))) { Err(sale_problems::stays_called_off(name)) } else { Ok(ending_close(sku)) };
    }
    if halt.is_none() {
        return Ok(Command::SetSale { sku, open: true });
    }
    Ok(caller.audited(if headers.contains_key(IDEMPOTENCY_KEY) {
        OperatorCommand::Open { sku, key: caller.id_codec()?.hashes.payment(&body::require_key(headers)?) }
    } else {
        OperatorCommand::SetSale { sku, open: true }
    }))
}
