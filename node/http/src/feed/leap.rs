//! Skips history in which a buyer did nothing.
//!
//! Without this, a browser that reconnects after an hour, or asks for all history, would make the node read gigabytes for a few events. And
//! when a node stops, thousands of browsers reconnect to the others at once.
//!
//! The order log has an index of each buyer's orders. A stream needs to read only between each order's first and last event.

use std::io;

use holdfast_inventory::Stamp;
use holdfast_raft::limits::RESTORE_LEAP_ENTRIES;
use holdfast_storage::{BuyerChain, LogPosition, Query};

use super::history;
use crate::app::App;
use crate::limits::MAX_LEAP_ORDERS;
use crate::port::Port;

/// How much history a buyer's stream can skip.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Leap {
    /// Skip to this log position.
    To(LogPosition),
    /// Skip nothing, and try again after reading an event later than this cluster time.
    NotBefore(Stamp),
}

/// Finds how much history after the position `from` has no events of `buyer`, so that the buyer's stream can skip it. If `since` is given,
/// no event at or after `from` is older than that time.
pub(super) fn over<P: Port>(app: &App<P>, buyer: &str, from: LogPosition, since: Option<Stamp>) -> io::Result<Leap> {
    let log = app.port.orders();
    // Get the end of history and its gaps before looking up the buyer's orders, so that an order that arrives meanwhile is not skipped.
    let end = history::end(app);
    // Do not skip dropped history: the next read must report it as a gap.
    if end <= from || app.is_dropped(from.0) {
        return Ok(Leap::To(from));
    }
    if log.missing().iter().any(|range| range.meets(from, end)) {
        return Ok(Leap::NotBefore(Stamp(u64::MAX)));
    }
    // A restore from a backup can set cluster time back, which makes `since` invalid. Such a restore shows as a huge jump of the log index.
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
