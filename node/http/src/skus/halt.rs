//! `POST /v1/skus/{sku}/pause`, `/resume` and `/postpone`: what a merchant does when a sale goes wrong.
//!
//! Each call is idempotent, and the audit log records it in every access mode.

use axum::extract::Request;
use axum::response::Response;
use holdfast_api::alarms::limits::ALARM_PAUSE;
use holdfast_api::{self as api, HaltKind, Postpone, Time};
use holdfast_inventory::{Halt, HaltChange, Inventory, OperatorCommand, Sku, SkuId, SkuRefusal, Stamp};
use http::{HeaderMap, StatusCode};

use super::{command, if_match, moved, reply};
use crate::app::App;
use crate::gate::Caller;
use crate::limits::MAX_PAUSE_ALARMS;
use crate::port::Port;
use crate::reply::{Reply, problem};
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

/// Postpones a sale.
pub(crate) async fn postpone<P: Port>(caller: Caller<P>, name: PathParam, request: Request) -> Response {
    let outcome = async {
        let (headers, bytes) = body::receive(request, caller.limits.max_body_bytes).await?;
        put_off(&caller, name.text()?, &headers, json::parse(&bytes)?).await
    };
    caller.respond(outcome.await)
}

async fn put_off<P: Port>(caller: &Caller<P>, name: &str, headers: &HeaderMap, asked: Postpone) -> Result<Response, Reply> {
    let if_version = if_match::require(caller, name, headers, None).await?;
    // The response compares the settings before and after, so those before must be current.
    caller.port.linearize().await.map_err(problem::of_unavailable)?;
    let (sku, opens_at) = (command::named(caller, name).await?, Stamp(asked.opens_at.0));
    let before = with_skus_under(&caller.port.inventory(), sku);
    let now = caller.port.time().now;
    let (index, stamp, moved) = if asked.dry_run {
        let inventory = caller.port.inventory();
        let planned = inventory.postponement(sku, opens_at, now).map(|mut changes| {
            changes.sort_by_key(|(changed, _)| *changed != sku);
            moved::planned(&inventory, &changes)
        });
        (inventory.last_index(), inventory.clock(), planned)
    } else {
        let (index, stamp, done) = command::send(caller, caller.audited(OperatorCommand::Postpone { sku, opens_at, if_version })).await?;
        let inventory = caller.port.inventory();
        let moved: Vec<_> = before.iter().filter_map(|old| Some(moved::between(old, &inventory.sku(old.id)?.settings))).flatten().collect();
        (index, stamp, done.map(|_| moved))
    };
    match (moved, before.first().and_then(|own| own.settings.closes_at)) {
        (Ok(moved), _) => reply::postponed(caller, sku, moved),
        (Err(SkuRefusal::OutOfBounds), Some(end)) if end <= now.max(stamp) => {
            let detail = format!("{name} has ended at {}, so it cannot be put off. To sell it again, set its hours.", Time(end.0));
            Err(Reply::malformed_at("/opens_at", detail).at(index, stamp))
        }
        (Err(refusal), _) => Err(command::refused(caller, name, refusal, index, stamp)),
    }
}

fn with_skus_under(inventory: &Inventory, sku: SkuId) -> Vec<Sku> {
    [sku].into_iter().chain(inventory.skus_under(sku)).filter_map(|sku| inventory.sku(sku).cloned()).collect()
}

async fn change<P: Port>(caller: &Caller<P>, name: &PathParam, headers: &HeaderMap, change: HaltChange) -> Response {
    let outcome = async {
        let name = name.text()?;
        if_match::require(caller, name, headers, None).await?;
        let sku = command::named(caller, name).await?;
        command::run(caller, name, caller.audited(OperatorCommand::Halt { sku, change })).await?;
        reply::current(caller, sku, StatusCode::OK)
    };
    caller.respond(outcome.await)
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
    shown.closed_since_halt = inventory.is_closed_since_halt(sku.id);
    Some(shown)
}

/// An alarm for each long pause, which staff may have forgotten. Holds keep their units for as long as a pause lasts.
pub(crate) fn alarms<P: Port>(app: &App<P>) -> Vec<String> {
    let (now, inventory) = (app.port.time().now, app.port.inventory());
    let mut long = inventory.paused_skus().filter(|(_, since)| u128::from((now - *since).0) >= ALARM_PAUSE.as_millis());
    let sentence = |(sku, since): (&Sku, Stamp)| {
        let (name, time) = (&sku.name, Time(since.0));
        format!("{name} has been paused since {time}: run `holdfast sku resume`, after `holdfast sku close` if it is not to sell again")
    };
    let mut alarms: Vec<String> = long.by_ref().take(MAX_PAUSE_ALARMS).map(sentence).collect();
    if let more @ 1.. = long.count() {
        alarms.push(format!("further SKUs that have been paused for long: {more}"));
    }
    alarms
}
