//! `GET /v1/orders/{id}/history`: the events of one order. It is complete as of the request, says that it is not, or is `stale`.

use std::sync::Arc;

use axum::response::Response;
use holdfast_api::{HistoryEvent, OrderHistory, Time};
use holdfast_inventory::{BY_THE_LINE, LogIndex, OrderRef};
use holdfast_storage::{OrderChange, OrderEvent};
use http::StatusCode;

use super::order_json::lines_to_api;
use super::{find, reply};
use crate::app::{App, Lacks};
use crate::gate::Caller;
use crate::port::Port;
use crate::reply::{Reply, json_answer};
use crate::request::params::PathParam;

/// Reads the history.
pub(crate) async fn history<P: Port>(caller: Caller<P>, id: PathParam) -> Response {
    let outcome = run(&caller, &id).await;
    caller.respond(outcome.map(|history| json_answer(StatusCode::OK, &history)))
}

async fn run<P: Port>(caller: &Caller<P>, id: &PathParam) -> Result<OrderHistory, Reply> {
    let order = reply::named(caller, id.text()?)?;
    caller.admit_list()?;
    caller.port.await_notice().await;
    let found = find::find(caller, order).await?;
    let is_applied = caller.port.await_applied(found.index).await;
    // Any page from the order's own on may have an event of it.
    let (lacks, from, to) = (Lacks::of(caller), (order.index, order.position), (LogIndex(u64::MAX), u16::MAX));
    if !is_applied || lacks.awaited().iter().any(|range| range.meets(from, to)) {
        return Err(find::behind());
    }
    let reader = Arc::clone(caller);
    let stored = find::blocking(move || reader.port.orders().order_history(order)).await?;
    if caller.is_dropped(order.index) {
        return Err(find::dropped(caller));
    }
    let (id, mut history) = (caller.seal()?.token(order), OrderHistory::default());
    // Without its page, which is lost, the state may still know a held order.
    let Some(stored) = stored else { return Ok(history) };
    history.complete = stored.is_complete && lacks.lost_in(from, to).is_none();
    history.events = stored.events.iter().map(|event| to_api(caller, &id, event)).collect();
    if let Some(accepted) = history.events.first_mut() {
        accepted.by_line = found.order.node == BY_THE_LINE;
    }
    Ok(history)
}

fn to_api<P: Port>(app: &App<P>, id: &str, event: &OrderEvent) -> HistoryEvent {
    let word = match event.change {
        OrderChange::Status(status) => status.word(),
        OrderChange::Reduced => "reduced",
        OrderChange::Amended => "amended",
    };
    let lines = lines_to_api(&event.lines, &event.seats, &app.names.covering(&event.lines, &event.seats, || app.port.inventory()));
    let mut shown = HistoryEvent::new(format!("order-{word}"), Time(event.stamp.0), event.log_position.0.0, lines);
    shown.payment = event.options.payment().map(str::to_owned);
    let link = |order: Option<OrderRef>| Some(app.seal().ok()?.token(order?));
    (shown.replaces, shown.replaced_by) = (link(event.options.replaces()), link(event.options.replaced_by()));
    shown.by =
        event.audit_entry.as_ref().filter(|audit_entry| *audit_entry.action.on == *id).map(|audit_entry| audit_entry.who.to_string());
    shown
}
