//! What the feed reports of an event of the order log, and its frame.

use std::io;
use std::sync::Arc;

use axum::response::sse::Event as Frame;
use holdfast_api::{Change, Event, Time, hex};
use holdfast_inventory::{self as core, EventKind, Lines, LogIndex, OrderRef, SkuId, Stamp, Status};
use holdfast_storage::{Missing, Place};

use crate::http::port::Port;
use crate::http::{App, orders};

/// An event that the feed reports.
pub(super) struct Happened {
    pub(super) place: Place,
    pub(super) at: Stamp,
    pub(super) what: What,
}

/// What happened.
pub(super) enum What {
    /// An order has a new status.
    Order(Arc<core::Order>, Status),
    /// A part of an order was returned. The order has the lines that are left.
    Reduced(Arc<core::Order>, Status, Lines),
    /// Stock or a line changed. Only operators see this.
    Stock(Box<Change>),
}

impl Happened {
    /// The buyer whose order it is about.
    pub(super) fn buyer(&self) -> Option<&str> {
        match &self.what {
            What::Order(order, _) | What::Reduced(order, ..) => Some(&order.buyer),
            What::Stock(_) => None,
        }
    }
}

/// What the feed reports of an event of the order log.
pub(super) enum Reported {
    Event(What),
    Nothing,
    /// The order log lacks a page with the content of the order that the event is about.
    ContentMissing,
}

/// `missing` must have been read before the event. A new kind of event about an order must also count for
/// [`StoredOrder::changed`](holdfast_storage::StoredOrder::changed), by which `leap` skips history.
pub(super) fn reported<P: Port>(app: &App<P>, place: Place, kind: EventKind, missing: &[Missing]) -> io::Result<Reported> {
    let content = |order, known: Option<_>| known.map_or_else(|| stored(app, order, place, missing), |known| Ok(Some(known)));
    let what = match kind {
        // The hold was extended: the feed reports a held order only once.
        EventKind::Changed { status: Status::Held { .. }, .. }
        | EventKind::BuyerForgotten { .. }
        | EventKind::Noted { .. }
        | EventKind::Acted(_) => {
            return Ok(Reported::Nothing);
        }
        EventKind::Accepted { order, status } => What::Order(Arc::new(order), status),
        EventKind::Changed { order, status, content: known } => match content(order, known)? {
            Some(order) => What::Order(order, status),
            None => return Ok(Reported::ContentMissing),
        },
        EventKind::Reduced { order, returned, status, content: known, .. } => match content(order, known)? {
            Some(order) => What::Reduced(order, status, returned),
            None => return Ok(Reported::ContentMissing),
        },
        EventKind::Adjusted { sku, delta, stock, reason, reference } => {
            let (sku, reason, reference) = (name(app, sku), reason.into(), reference.map(Into::into));
            What::Stock(Box::new(Change::StockAdjusted { sku, delta, stock, reason, reference }))
        }
        EventKind::SoldOut { sku } => What::Stock(Box::new(Change::SoldOut { sku: name(app, sku) })),
        EventKind::BackInStock { sku } => What::Stock(Box::new(Change::BackInStock { sku: name(app, sku) })),
        EventKind::Drawn { sku, count, seed } => {
            What::Stock(Box::new(Change::LineDrawn { sku: name(app, sku), drawn: count, seed: hex::encode(&seed) }))
        }
        EventKind::Served { place: at, order, buyer } => {
            let Ok(seal) = app.seal() else { return Ok(Reported::ContentMissing) };
            let (place, order_id) = (seal.place_id(at, &buyer), seal.token(order));
            What::Stock(Box::new(Change::PlaceServed { sku: name(app, at.sku), place, ticket: at.ticket.0, order_id }))
        }
    };
    Ok(Reported::Event(what))
}

/// An order from the order log, with the lines that it had after the event at `place`. None if a page in between is missing: it may have
/// the order, or a partial return of it.
fn stored<P: Port>(app: &App<P>, order: OrderRef, place: Place, missing: &[Missing]) -> io::Result<Option<Arc<core::Order>>> {
    if missing.iter().any(|range| range.meets((order.index, order.position), place)) {
        return Ok(None);
    }
    let stored = app.port.orders().order_at(order, place)?;
    let stored = stored.ok_or_else(|| io::Error::new(io::ErrorKind::InvalidData, format!("the order log has no order at {order:?}")))?;
    Ok(Some(Arc::new(stored.order)))
}

/// A frame of the feed, and about its size in bytes.
pub(super) fn frame<P: Port>(app: &App<P>, event: &Happened) -> Option<(Frame, usize)> {
    let event = to_api(app, event)?;
    // Serializing the contract's structs cannot fail.
    let data = serde_json::to_string(&event).ok()?;
    Some((Frame::default().id(event.id().to_string()).event(event.change.name()).data(&data), data.len()))
}

/// The contract's struct.
pub(super) fn to_api<P: Port>(app: &App<P>, event: &Happened) -> Option<Event> {
    let (index, position) = event.place;
    Some(Event { index: index.0, position, at: Time(event.at.0), change: change(app, index, &event.what)? })
}

fn change<P: Port>(app: &App<P>, index: LogIndex, what: &What) -> Option<Change> {
    let told = |order: &core::Order, status| orders::to_api(app, order, status, index).ok();
    Some(match what {
        What::Order(order, status) => {
            let order = told(order, *status)?;
            match status {
                Status::Held { .. } => Change::OrderHeld { order },
                Status::Confirmed => Change::OrderConfirmed { order },
                Status::Released => Change::OrderReleased { order },
                Status::Expired => Change::OrderExpired { order },
                Status::Cancelled => Change::OrderCancelled { order },
            }
        }
        What::Reduced(order, status, returned) => {
            let line = |line: &core::Line| holdfast_api::Line { sku: name(app, line.sku), quantity: line.units };
            Change::OrderReduced { order: told(order, *status)?, returned: returned.iter().map(line).collect() }
        }
        What::Stock(change) => (**change).clone(),
    })
}

fn name<P: Port>(app: &App<P>, sku: SkuId) -> String {
    let line = core::Line { sku, units: 1 };
    app.names.covering(&[line], || app.port.inventory()).name(sku).to_owned()
}
