//! The house seats of an order: those that were blocked until the order, or an earlier one of its chain, took them.
//!
//! The state does not know them, so the node reads them from history, and its request to return them names them.

use std::io;
use std::sync::Arc;

use holdfast_inventory::{Event, EventKind, Level, Millis, OrderOption, OrderRef, Seat, Seated, SkuId, Status};
use holdfast_storage::OrderLog;

use super::chain::Side;
use super::find::{self, Found};
use crate::gate::Caller;
use crate::port::Port;
use crate::reply::Reply;

/// The option that blocks the order's house seats again when its buyer gives them up. `None` if it has no such seat.
pub(super) async fn to_block<P: Port>(caller: &Caller<P>, found: &Found) -> Result<Option<OrderOption>, Reply> {
    let is_possible = found.status == Status::Confirmed && !found.seats.is_empty() && (was_never_held(found) || found.pending().is_some());
    if !is_possible || caller.port.inventory().level() < Level::HOUSE_SEATS_RETURN {
        return Ok(None);
    }
    let earlier = Side::before(caller, found).await?;
    let (mut kept, mut house) = (found.seats.clone(), Vec::new());
    for order in [found].into_iter().chain(&earlier.orders) {
        // A seat that the chain gave up in between was bought anew.
        kept = only(&kept, |map, seat| order.seats.iter().any(|own| own.map == map && own.seats.contains(&seat)));
        // An import takes blocked seats because another system has sold them.
        if kept.is_empty() || order.options().is_import() || !was_never_held(order) {
            continue;
        }
        let (log, at) = (caller.port.orders().clone(), order.order.at);
        let Some(entry) = find::blocking(move || entry_if_unblocking(&log, at)).await? else {
            if find::is_lost(caller, OrderRef { position: 0, ..at }) {
                break;
            }
            return Err(find::behind());
        };
        let taken = unblocked_for(at, &entry);
        house.extend(only(&kept, |map, seat| taken.iter().any(|(sku, seats)| *sku == map && seats.contains(&seat))));
    }
    Ok((!house.is_empty()).then(|| OrderOption::HouseSeats(Arc::from(house))))
}

/// The seats that were unblocked for `order`, by map. `entry` has the events of the order's log entry, in which a sale of house seats
/// unblocks them just before its order is accepted.
pub(super) fn unblocked_for(order: OrderRef, entry: &[Event]) -> Vec<(SkuId, &[Seat])> {
    let before = &entry[..entry.partition_point(|event| event.position < order.position)];
    let own = before.rsplit(|event| matches!(event.kind, EventKind::Accepted { .. })).next().unwrap_or_default();
    let unblocked = own.iter().filter_map(|event| match &event.kind {
        EventKind::Blocked { sku, seats, blocked: false } => Some((*sku, &seats[..])),
        _ => None,
    });
    unblocked.collect()
}

/// The events of the order's log entry, or none if the event before the order shows that it took no house seat. That spares a call-off from
/// reading a whole entry for each order. `None` if history is missing.
fn entry_if_unblocking(log: &OrderLog, order: OrderRef) -> io::Result<Option<Vec<Event>>> {
    let Some(before) = order.position.checked_sub(1) else { return Ok(Some(Vec::new())) };
    match log.events((order.index, before), 1)?.first() {
        Some((_, _, event)) if !matches!(event.kind, EventKind::Blocked { .. }) => Ok(Some(Vec::new())),
        _ => log.events_of(order.index),
    }
}

/// Only such an order can take house seats.
fn was_never_held(order: &Found) -> bool {
    order.accepted_hold() == Some(Millis(0))
}

fn only(seats: &[Seated], is_wanted: impl Fn(SkuId, Seat) -> bool) -> Vec<Seated> {
    let of_line = |line: &Seated| Seated { seats: line.seats.iter().copied().filter(|seat| is_wanted(line.map, *seat)).collect(), ..*line };
    seats.iter().map(of_line).filter(|line| !line.seats.is_empty()).collect()
}
