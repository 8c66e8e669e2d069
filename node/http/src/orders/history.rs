//! `GET /v1/orders/{id}/history`: the events of one order. If some may be lost for good, the response has `"complete":false`. If this node
//! may still have to fetch some from its peers, it answers with the problem `stale`.

use std::io;
use std::sync::Arc;

use axum::response::Response;
use holdfast_api::{HistoryEvent, OrderHistory, RefundRecord, Time};
use holdfast_inventory::history::{Origin, StockMove};
use holdfast_inventory::{Event, EventKind, LogIndex, OrderLine, OrderRef, SkuId};
use holdfast_storage::{OrderChange, OrderEvent};
use http::StatusCode;

use super::order_json::{lines_to_api, paid_to_api, priced_to_api};
use super::{find, house, refunds, reply};
use crate::app::{App, MissingHistory};
use crate::gate::Caller;
use crate::port::Port;
use crate::reply::{Reply, json_answer};
use crate::request::params::PathParam;

/// Lists the events of one order, oldest first.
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
    // The order's events can be anywhere in history after its acceptance.
    let (lacks, from, to) = (MissingHistory::of(caller), (order.index, order.position), (LogIndex(u64::MAX), u16::MAX));
    if !is_applied || lacks.awaited().iter().any(|range| range.meets(from, to)) {
        return Err(find::behind());
    }
    let (reader, id) = (Arc::clone(caller), caller.id_codec()?.order_id(order));
    let stored = find::blocking(move || read(&reader, order, &id)).await?;
    if caller.is_dropped(order.index) {
        return Err(find::dropped(caller));
    }
    // A held order can be in the state although its page in the order log is lost. Its history is then empty.
    let mut history = stored.unwrap_or_default();
    history.complete &= lacks.lost_in(from, to).is_none();
    if let Some(accepted) = history.events.first_mut() {
        accepted.by_line = match Origin::of(found.order.node, found.options()) {
            Origin::WaitingLine => true,
            Origin::Shop | Origin::BoxOffice | Origin::Import(_) => false,
        };
    }
    Ok(history)
}

fn read<P: Port>(app: &App<P>, order: OrderRef, id: &str) -> io::Result<Option<OrderHistory>> {
    let Some(stored) = app.port.orders().order_history(order)? else { return Ok(None) };
    let mut history = OrderHistory::default();
    history.complete = stored.is_complete;
    for (place, event) in stored.events.iter().enumerate() {
        let ((index, position), mut shown) = (event.log_position, to_api(app, id, event));
        let entry = app.port.orders().events_of(index)?.unwrap_or_default();
        let next = stored.events.get(place + 1).filter(|next| next.log_position.0 == index).map(|next| next.log_position.1);
        let after = || entry.iter().filter(|other| other.position > position && next.is_none_or(|next| other.position < next));
        shown.by = author(after(), id).or(shown.by);
        shown.written_off = written_off(after(), id);
        let mut records = after().filter_map(|other| other.kind.refund()).filter(|refund| refund.order == order && !refund.is_whole);
        if let Some(refund) = records.next() {
            let mut record = RefundRecord::default();
            refunds::add_money(&mut record, refund);
            (shown.refund_amount, shown.settled) = (record.amount, record.settled);
        }
        if place == 0 {
            shown.house_seats = house_seats(app, order, &entry);
        }
        history.events.push(shown);
    }
    Ok(Some(history))
}

/// Returns who caused an event of the order `id`. `after` are the events that follow in the same log entry. The first of them is the audit
/// record, if there is one, not counting `Annotated` and `Noted` events, which only carry the order's options.
fn author<'a>(mut after: impl Iterator<Item = &'a Event>, id: &str) -> Option<String> {
    match &after.find(|event| !matches!(event.kind, EventKind::Annotated { .. } | EventKind::Noted { .. }))?.kind {
        EventKind::Acted(audit_entry) if *audit_entry.action.on == *id => Some(audit_entry.who.to_string()),
        _ => None,
    }
}

/// Sums the units that an event of the order `id` wrote off. Write-offs are among `after`, the following events of the same log entry.
fn written_off<'a>(after: impl Iterator<Item = &'a Event>, id: &str) -> Option<u64> {
    after.filter_map(|event| write_off_of(event, id)).map(|(_, units)| units).reduce(u64::saturating_add)
}

/// The SKU and the units, if `event` is a write-off by the order `id`.
pub(super) fn write_off_of(event: &Event, id: &str) -> Option<(SkuId, u64)> {
    let EventKind::Adjusted { sku, delta, reason, reference, .. } = &event.kind else { return None };
    match StockMove::of(*delta, reason, reference.as_deref()) {
        StockMove::WriteOff => (reference.as_deref() == Some(id)).then_some((*sku, delta.unsigned_abs())),
        StockMove::Import
        | StockMove::TakeBack
        | StockMove::HouseSale
        | StockMove::Removal
        | StockMove::Adjustment
        | StockMove::AdjustmentLikeImport => None,
    }
}

/// The names of the house seats that an order bought. `entry` has the events of its log entry.
fn house_seats<P: Port>(app: &App<P>, order: OrderRef, entry: &[Event]) -> Vec<String> {
    let unblocked = house::unblocked_for(order, entry).into_iter();
    unblocked.filter_map(|(map, seats)| Some(app.names.seating(map, || app.port.inventory())?.names(seats))).flatten().collect()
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
    let (paid, value) = (event.options.paid(), event.options.value());
    let priced = paid.into_iter().flat_map(|paid| &paid.lines).chain(value);
    let priced: Vec<OrderLine> = priced.map(|line| OrderLine { sku: line.sku, units: line.units }).collect();
    let names = app.names.covering(&priced, &[], || app.port.inventory());
    (shown.paid, shown.value) = (paid.map(|paid| paid_to_api(paid, &names)), priced_to_api(value, &names));
    let link = |order: Option<OrderRef>| Some(app.id_codec().ok()?.order_id(order?));
    (shown.replaces, shown.replaced_by) = (link(event.options.replaces().or(event.options.pending())), link(event.options.replaced_by()));
    shown.by =
        event.audit_entry.as_ref().filter(|audit_entry| *audit_entry.action.on == *id).map(|audit_entry| audit_entry.who.to_string());
    shown
}
