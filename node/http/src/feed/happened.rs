//! What the feed reports of an event of the order log, and its frame.

use std::io;
use std::sync::Arc;

use axum::response::sse::Event as Frame;
use holdfast_api::{Change, Event, EventId, FeedEvent, GapEvent, HistoryGap, Time, hex};
use holdfast_inventory::{self as core, EventKind, Lines, LogIndex, OrderRef, SkuId, Stamp, Status};
use holdfast_storage::Place;

use crate::app::{App, Lacks};
use crate::orders;
use crate::port::Port;
use crate::reply::status_word;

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
    /// History is lost. With an order and its new status: the order has changed, and its content was lost. Only operators see that.
    Gap(HistoryGap, Option<(OrderRef, Status)>),
}

impl Happened {
    /// The buyer whose order it is about.
    pub(super) fn buyer(&self) -> Option<&str> {
        match &self.what {
            What::Order(order, _) | What::Reduced(order, ..) => Some(&order.buyer),
            What::Stock(_) | What::Gap(..) => None,
        }
    }

    /// Whether every buyer gets it: a gap may have taken events of anybody.
    pub(super) fn is_for_all(&self) -> bool {
        matches!(self.what, What::Gap(_, None))
    }
}

/// What the feed reports of an event of the order log.
pub(super) enum Reported {
    Event(What),
    Nothing,
    /// The order log lacks a page with the content of the order that the event is about.
    ContentMissing,
}

/// `lacks` must have been read before the event. A new kind of event about an order must also count for
/// [`StoredOrder::changed`](holdfast_storage::StoredOrder::changed), by which `leap` skips history.
pub(super) fn reported<P: Port>(app: &App<P>, place: Place, kind: EventKind, lacks: &Lacks) -> io::Result<Reported> {
    let content = |order, known: Option<_>| known.map_or_else(|| stored(app, order, place, lacks), |known| Ok(Some(known)));
    let without_content = |order: OrderRef, status| {
        let accepted = (order.index, order.position);
        let may_arrive = lacks.awaited().iter().any(|range| range.meets(accepted, place));
        let lost = lacks.lost_in(accepted, place).filter(|_| !may_arrive);
        lost.map_or(Reported::ContentMissing, |lost| Reported::Event(What::Gap(lacks.name(&lost), Some((order, status)))))
    };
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
            None => return Ok(without_content(order, status)),
        },
        EventKind::Reduced { order, returned, status, content: known, .. } => match content(order, known)? {
            Some(order) => What::Reduced(order, status, returned),
            None => return Ok(without_content(order, status)),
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

/// An order from the order log, with the lines that it had after the event at `place`. None if a missing page may have the order, or
/// a partial return of it. Lines only shrink, so none had one if the state still has the same lines.
fn stored<P: Port>(app: &App<P>, order: OrderRef, place: Place, lacks: &Lacks) -> io::Result<Option<Arc<core::Order>>> {
    let stored = app.port.orders().order_at(order, place)?;
    if lacks.missing.iter().any(|range| range.meets((order.index, order.position), place)) {
        return Ok(stored.map(|stored| Arc::new(stored.order)).filter(|order| app.port.inventory().is_current(order) == Some(true)));
    }
    let stored = stored.ok_or_else(|| io::Error::new(io::ErrorKind::InvalidData, format!("the order log has no order at {order:?}")))?;
    Ok(Some(Arc::new(stored.order)))
}

/// A frame of the feed, and about its size in bytes.
pub(super) fn frame<P: Port>(app: &App<P>, event: &Happened) -> Option<(Frame, usize)> {
    let event = match event.what {
        What::Gap(gap, changed) => FeedEvent::Gap(gap_event(app, event, gap, changed)?),
        _ => FeedEvent::Change(to_api(app, event)?),
    };
    // Serializing the contract's structs cannot fail.
    let data = serde_json::to_string(&event).ok()?;
    Some((Frame::default().id(event.id().to_string()).event(event.name()).data(&data), data.len()))
}

fn gap_event<P: Port>(app: &App<P>, event: &Happened, gap: HistoryGap, changed: Option<(OrderRef, Status)>) -> Option<GapEvent> {
    let mut told = GapEvent::new(EventId { index: event.place.0.0, position: event.place.1 }, Time(event.at.0), gap);
    if let Some((order, status)) = changed {
        (told.order_id, told.status) = (Some(app.seal().ok()?.token(order)), Some(status_word(status)));
    }
    Some(told)
}

/// The contract's struct. None for a gap.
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
        What::Gap(..) => return None,
    })
}

fn name<P: Port>(app: &App<P>, sku: SkuId) -> String {
    let line = core::Line { sku, units: 1 };
    app.names.covering(&[line], || app.port.inventory()).name(sku).to_owned()
}
