//! `POST /v1/skus/{sku}/pause`, `/resume`, `/call-off` and `/postpone`: what a merchant does when a sale goes wrong.
//!
//! Each call is idempotent, and the audit log records it in every access mode.

use axum::extract::Request;
use axum::response::Response;
use holdfast_api::alarms::limits::ALARM_PAUSE;
use holdfast_api::{self as api, HaltKind, Postpone, Time};
use holdfast_inventory::{Halt, HaltChange, Inventory, OperatorCommand, SkuId, Stamp, Version};
use http::{HeaderMap, StatusCode};

use super::{command, if_match, reply};
use crate::app::App;
use crate::gate::Caller;
use crate::limits::MAX_PAUSE_ALARMS;
use crate::port::Port;
use crate::reply::Reply;
use crate::request::params::PathParam;
use crate::request::{body, json};

/// Pauses a sale.
pub(crate) async fn pause<P: Port>(caller: Caller<P>, name: PathParam, headers: HeaderMap) -> Response {
    change(&caller, &name, &headers, HaltChange::Pause).await
}

/// Ends a pause.
pub(crate) async fn resume<P: Port>(caller: Caller<P>, name: PathParam, headers: HeaderMap) -> Response {
    change(&caller, &name, &headers, HaltChange::Resume).await
}

/// Calls a sale off.
pub(crate) async fn call_off<P: Port>(caller: Caller<P>, name: PathParam, headers: HeaderMap) -> Response {
    change(&caller, &name, &headers, HaltChange::CallOff).await
}

/// Postpones a sale.
pub(crate) async fn postpone<P: Port>(caller: Caller<P>, name: PathParam, request: Request) -> Response {
    let outcome = async {
        let (headers, bytes) = body::receive(request, caller.limits.max_body_bytes).await?;
        let opens_at = Stamp(json::parse::<Postpone>(&bytes)?.opens_at.0);
        run(&caller, &name, &headers, |sku, if_version| OperatorCommand::Postpone { sku, opens_at, if_version }).await
    };
    caller.respond(outcome.await)
}

async fn change<P: Port>(caller: &Caller<P>, name: &PathParam, headers: &HeaderMap, change: HaltChange) -> Response {
    let outcome = run(caller, name, headers, |sku, _| OperatorCommand::Halt { sku, change }).await;
    caller.respond(outcome)
}

async fn run<P: Port>(
    caller: &Caller<P>,
    name: &PathParam,
    headers: &HeaderMap,
    build: impl FnOnce(SkuId, Option<Version>) -> OperatorCommand,
) -> Result<Response, Reply> {
    let name = name.text()?;
    let if_version = if_match::require(caller, name, headers, None).await?;
    let sku = command::named(caller, name).await?;
    command::run(caller, name, caller.audited(build(sku, if_version))).await?;
    reply::current(caller, sku, StatusCode::OK)
}

/// The pause or call-off of a SKU or of a sale above it.
pub(crate) fn to_api(inventory: &Inventory, sku: SkuId) -> Option<api::Halt> {
    let (sku, halt) = inventory.halt_of(sku)?;
    let kind = match halt {
        Halt::Paused(_) => HaltKind::Paused,
        Halt::CalledOff(_) => HaltKind::CalledOff,
    };
    let mut shown = api::Halt::new(kind, sku.name.as_str().to_owned(), Time(halt.began().stamp.0), halt.began().index.0);
    shown.stays_closed = kind == HaltKind::Paused && sku.stopped.is_some();
    Some(shown)
}

/// An alarm for each long pause, which staff may have forgotten. Holds keep their units for as long as a pause lasts.
pub(crate) fn alarms<P: Port>(app: &App<P>) -> Vec<String> {
    let (now, inventory) = (app.port.time().now, app.port.inventory());
    let mut long = inventory.paused_skus().filter(|(_, since)| u128::from((now - *since).0) >= ALARM_PAUSE.as_millis());
    let sentence = |(sku, since): (&holdfast_inventory::Sku, Stamp)| {
        let (name, time) = (&sku.name, Time(since.0));
        format!("{name} has been paused since {time}: run `holdfast sku resume`, after `holdfast sku close` if it is not to sell again")
    };
    let mut alarms: Vec<String> = long.by_ref().take(MAX_PAUSE_ALARMS).map(sentence).collect();
    if let more @ 1.. = long.count() {
        alarms.push(format!("further SKUs that have been paused for long: {more}"));
    }
    alarms
}
