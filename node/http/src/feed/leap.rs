//! Skips history in which a buyer did nothing.
//!
//! A page that was closed for an hour, or that asks for everything from the beginning, would otherwise make the node read gigabytes for a
//! few events. When a node stops, thousands of pages continue at the others at the same moment.
//!
//! The order log finds a buyer's orders. Nothing happens to an order before it is accepted or after its latest event.

use std::io;

use holdfast_inventory::Stamp;
use holdfast_raft::limits::RESTORE_LEAP_ENTRIES;
use holdfast_storage::{BuyerChain, LogPosition, Query};

use super::history;
use crate::app::App;
use crate::limits::MAX_LEAP_ORDERS;
use crate::port::Port;

/// Where a buyer's next event can be.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Leap {
    /// Not before this place.
    To(LogPosition),
    /// Anywhere, until an event after this cluster time was read.
    NotBefore(Stamp),
}

/// Looks from `from` on for an event of the buyer's orders. `since` is a cluster time before which no event from `from` on happened, if one
/// is known.
pub(super) fn over<P: Port>(app: &App<P>, buyer: &str, from: LogPosition, since: Option<Stamp>) -> io::Result<Leap> {
    let log = app.port.orders();
    // Both before the look-up: what comes later may be read twice, but is never skipped.
    let end = history::end(app);
    // The next read reports the dropped history, and then the stream asks again.
    if end <= from || app.is_dropped(from.0) {
        return Ok(Leap::To(from));
    }
    if log.missing().iter().any(|range| range.meets(from, end)) {
        return Ok(Leap::NotBefore(Stamp(u64::MAX)));
    }
    // A restore may have set the time back since that stamp.
    let is_same_cluster = end.0.0 - from.0.0 < RESTORE_LEAP_ENTRIES;
    let since = since.filter(|since| is_same_cluster && *since <= app.port.inventory().clock());
    let chain = {
        let inventory = app.port.inventory();
        BuyerChain { hash: inventory.buyer_hash(buyer), name: buyer.to_owned(), head: inventory.buyer_latest(buyer) }
    };
    let query = Query { buyer: Some(chain), limit: MAX_LEAP_ORDERS, ..Query::default() };
    let Some(page) = log.list(&query)?.filter(|page| page.next.is_none()) else { return Ok(Leap::NotBefore(Stamp(u64::MAX))) };
    let (mut first, mut last_change) = (end, None);
    for stored in page.orders {
        let accepted = (stored.order.at.index, stored.order.at.position);
        if accepted >= from {
            first = first.min(accepted);
        } else if since.is_none_or(|since| stored.changed >= since) {
            last_change = last_change.max(Some(stored.changed));
        }
    }
    Ok(if app.is_dropped(from.0) { Leap::To(from) } else { last_change.map_or(Leap::To(first), Leap::NotBefore) })
}
