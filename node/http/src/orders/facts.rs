//! The field `facts` of an order list: when each order was paid and ended, what it returned, and its presale.
//!
//! For most orders the stored status is enough. Events are read only for cancelled or partly returned orders.

use std::io;

use holdfast_api::{OrderFacts, PartialReturn, Time};
use holdfast_inventory::history::Ending;
use holdfast_inventory::{Inventory, LogIndex, Order, OrderLine, Status, StatusAt};
use holdfast_storage::{OrderChange, StoredOrder};

use super::order_json::lines_to_api;
use crate::app::App;
use crate::port::Port;
use crate::reply::status_word;

/// Returns the stored status and its time, if they alone tell when the order was paid or ended. `None` if the order's events must be read
/// instead: it was cancelled or partly returned, or the stored status differs from `now`, the current status.
pub(super) fn sufficient_status(stored: &StoredOrder, now: Status) -> Option<StatusAt> {
    let is_plain = stored.status.status == now && now != Status::Cancelled && stored.order.lines == stored.accepted_lines;
    is_plain.then_some(stored.status)
}

/// Works out when an order was paid and ended, its partial returns, and its presale. `status` is the order's status at the log index
/// `index`, and later events are ignored.
pub(super) fn of<P: Port>(
    app: &App<P>,
    id: String,
    (order, presale): (&Order, Option<&str>),
    (status, index): (Status, LogIndex),
    sufficient: Option<StatusAt>,
) -> io::Result<OrderFacts> {
    let mut facts = OrderFacts::default();
    facts.id = id;
    facts.presale = presale.map(Into::into);
    if let Some(StatusAt { status, since }) = sufficient {
        note(&mut facts, status, Time(since.0));
        return Ok(facts);
    }
    let events = app.port.orders().order_history(order.at)?.map_or_default(|order_history| order_history.events);
    let mut last = status;
    for event in events.iter().filter(|event| event.log_position.0 <= index) {
        match event.change {
            OrderChange::Status(status) => {
                note(&mut facts, status, Time(event.stamp.0));
                last = status;
                facts.in_call_off = match Ending::of(status, &event.options) {
                    Some(Ending::Cancelled) => is_in_call_off(&app.port.inventory(), &order.lines, event.log_position.0),
                    Some(Ending::Replaced(_) | Ending::TakenBack | Ending::Expired | Ending::Released | Ending::ReplacedUnpaid(_))
                    | None => false,
                };
            }
            OrderChange::Reduced => {
                let lines =
                    lines_to_api(&event.lines, &event.seats, &app.names.covering(&event.lines, &event.seats, || app.port.inventory()));
                let how = if matches!(last, Status::Held { .. }) { Status::Released } else { Status::Cancelled };
                let mut part = PartialReturn::new(Time(event.stamp.0), status_word(how), lines);
                part.in_call_off = how == Status::Cancelled && is_in_call_off(&app.port.inventory(), &event.lines, event.log_position.0);
                facts.returns.push(part);
            }
            OrderChange::Amended => {}
        }
    }
    Ok(facts)
}

fn note(facts: &mut OrderFacts, status: Status, at: Time) {
    match status {
        Status::Held { .. } => {}
        // An expired order can still be confirmed late. It then no longer counts as ended, so clear `ended_at`.
        Status::Confirmed => (facts.paid_at, facts.ended_at) = (Some(at), None),
        Status::Released | Status::Expired | Status::Cancelled => facts.ended_at = Some(at),
    }
}

/// Whether the refund of `lines`, which were cancelled at `index`, belongs to any call-off.
pub(super) fn is_in_call_off(inventory: &Inventory, lines: &[OrderLine], index: LogIndex) -> bool {
    lines.iter().any(|line| inventory.is_in_call_off(line.sku, line.sku, index))
}
