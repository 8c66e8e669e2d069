//! Finds an order: in the replicated state if that still has its content, otherwise in the order log.
//!
//! An order that the state has forgotten can still be cancelled. The state then records only the log index of the cancel, in the order's
//! cancel slot. The order log may lag behind the state. So a forgotten order that was read from the order log is known to be up to date
//! only if the order log had already reached the index in that slot.

use std::sync::Arc;

use holdfast_api::{ProblemKind, ProblemType};
use holdfast_inventory::{
    HoldMarks, HoldNotes, Inventory, LiveHold, LogIndex, MissingNotes, Order, OrderLine, OrderOptions, OrderRef, Seated, SkuId, Stamp,
    Status,
};
use holdfast_storage::{LogPosition, Missing, StoredOrder};

pub(crate) use super::found::Found;
use crate::app::{App, MissingHistory};
use crate::gate::Caller;
use crate::limits::MAX_LOG_READS;
use crate::planted::{self, Planted};
use crate::port::Port;
use crate::reply::Reply;

/// What the replicated state knows of an order.
struct Known {
    /// `None` if the state has forgotten the order. Its status must then come from the order log.
    status: Option<Status>,
    content: Option<(Arc<Order>, Vec<Seated>)>,
    hold_notes: Option<HoldNotes>,
    marks: HoldMarks,
    index: LogIndex,
    stamp: Stamp,
}

/// Finds an order, after this node has applied the entry that accepted it. Answers `unknown-order` if the caller may not see the order.
///
/// Every endpoint that acts on one order looks it up with this function.
pub(crate) async fn find<P: Port>(caller: &Caller<P>, order: OrderRef) -> Result<Found, Reply> {
    if_visible(caller, any(caller, order).await?.ok_or_else(|| unknown(caller))?)
}

pub(super) fn if_visible<P: Port>(caller: &Caller<P>, found: Found) -> Result<Found, Reply> {
    caller.may_see(&found.order.buyer).map_err(|unknown| unknown.at(found.index, found.stamp))?;
    Ok(found)
}

/// The problem for an order that does not exist.
pub(super) fn unknown<P: Port>(app: &App<P>) -> Reply {
    let inventory = app.port.inventory();
    Reply::unknown_order().at(inventory.last_index(), inventory.clock())
}

async fn any<P: Port>(caller: &Caller<P>, order: OrderRef) -> Result<Option<Found>, Reply> {
    if !caller.port.await_applied(order.index).await && !planted::is(Planted::ReadBeforeApply) {
        return Err(behind());
    }
    let known = known(&caller.port.inventory(), order);
    match (known.status, known.content) {
        // The state has an order's content only during its hold. A SKU with holds cannot be retired, so `retired` is empty.
        (Some(status), Some((order, seats))) => Ok(Some(Found {
            order,
            seats,
            retired: Vec::new(),
            status,
            index: known.index,
            stamp: known.stamp,
            history: None,
            hold_notes: known.hold_notes,
            marks: known.marks,
        })),
        // Boxed, because the future that reads the order log would otherwise enlarge the future of every confirm request.
        (status, _) => Box::pin(in_log(caller, order, status)).await,
    }
}

/// Finds an order with its [notes](Found::notes). Reads the order log only if the state lacks the notes. If that read fails, the order is
/// returned without notes, because a hold must be payable even while this node lacks its history.
pub(super) async fn find_noted<P: Port>(caller: &Caller<P>, order: OrderRef) -> Result<Found, Reply> {
    noted_if_any(caller, order).await?.ok_or_else(|| unknown(caller))
}

/// Like [`find_noted`]. `None` if the order does not exist.
pub(super) async fn noted_if_any<P: Port>(caller: &Caller<P>, order: OrderRef) -> Result<Option<Found>, Reply> {
    let Some(found) = any(caller, order).await? else { return Ok(None) };
    let found = if_visible(caller, found)?;
    if found.hold_notes.is_some() || found.history.is_some() {
        return Ok(Some(found));
    }
    // Boxed, because the future that reads the order log would otherwise enlarge the future of every confirm request.
    Ok(Some(Box::pin(find_whole(caller, order)).await.unwrap_or(found)))
}

/// Finds many held orders like [`find_noted`], but with at most one read of the order log. Returns `None` for each order that is not held.
/// Pass each result to [`if_visible`], which checks that the caller may see it.
pub(super) async fn find_holds<P: Port>(caller: &Caller<P>, orders: &[OrderRef]) -> Vec<Option<Found>> {
    let (holds, missing) = holds_in(&caller.port.inventory(), orders);
    if missing.is_empty() {
        return holds;
    }
    let log = caller.port.orders().clone();
    drop(blocking(move || holdfast_raft::read_hold_notes(&log, missing)).await);
    holds_in(&caller.port.inventory(), orders).0
}

fn holds_in(inventory: &Inventory, orders: &[OrderRef]) -> (Vec<Option<Found>>, Vec<MissingNotes>) {
    let (mut holds, mut missing) = (Vec::with_capacity(orders.len()), Vec::new());
    let (index, stamp) = (inventory.last_index(), inventory.clock());
    holds.extend(inventory.live_holds(orders).map(|hold| {
        let LiveHold { order, status, seats, notes } = hold?;
        let hold_notes = notes.map_err(|notes| missing.push(notes)).ok().cloned();
        Some(Found {
            order: Arc::new(order.clone()),
            seats: seats.to_vec(),
            retired: Vec::new(),
            status,
            index,
            stamp,
            history: None,
            hold_notes,
            marks: inventory.hold_marks(order.at),
        })
    }));
    (holds, missing)
}

/// An order that the order log has listed, with its status in the state. `None` if the state has a later version of its content. It names
/// no retired SKUs.
pub(super) fn listed(inventory: &Inventory, stored: StoredOrder) -> Option<Found> {
    let is_old = inventory.is_current(&stored.order, stored.options.seats()) == Some(false);
    let status = inventory.order(stored.order.at).map_or(stored.status.status, |now| now.status.status);
    (!is_old).then(|| Found::of(stored, Vec::new(), status, inventory.last_index(), inventory.clock()))
}

/// Like [`find`], but also reads what only the order log has: all of the order's options, and its lines before any partial return.
pub(crate) async fn find_whole<P: Port>(caller: &Caller<P>, order: OrderRef) -> Result<Found, Reply> {
    let found = find(caller, order).await?;
    let mut found = if found.history.is_some() { found } else { in_log(caller, order, Some(found.status)).await?.ok_or_else(behind)? };
    for _ in 0..MAX_LOG_READS {
        let lacks = MissingHistory::of(caller);
        if !awaits_options(&caller.port.inventory(), order, found.options(), &lacks) {
            return Ok(found);
        }
        let applied = caller.port.inventory().last_index();
        caller.port.await_applied(applied).await;
        found = in_log(caller, order, Some(found.status)).await?.ok_or_else(behind)?;
    }
    Err(behind())
}

/// Whether a reader must wait for the order log to catch up. That is so if the state knows of a payment or a replacement of `order` that is
/// missing in `stored`, the options read from the order log. Returns false if the event may be in history that is lost for good.
pub(crate) fn awaits_options(inventory: &Inventory, order: OrderRef, stored: &OrderOptions, lacks: &MissingHistory) -> bool {
    let (place, end) = needed(order, None);
    let lacks_payment = stored.payment().is_none() && inventory.has_payment(order) && !inventory.erased().contains(order);
    (lacks_payment || stored.replaced_by().is_none() && inventory.is_replaced(order)) && lacks.lost_in(place, end).is_none()
}

/// Reads an order from the order log. Reads again if the result misses a return or an erasure that the state has already applied. The
/// status is taken from the state after the read, so that status and order lines belong to the same moment.
pub(super) async fn in_log<P: Port>(caller: &Caller<P>, order: OrderRef, mut status: Option<Status>) -> Result<Option<Found>, Reply> {
    for _ in 0..MAX_LOG_READS {
        let (logged, was_erased) = (logged(caller), caller.port.inventory().erased().contains(order));
        let Some(stored) = stored(caller, order, status).await? else { return Ok(None) };
        let (is_current, is_cancelled_since, known, retired) = {
            let inventory = caller.port.inventory();
            if inventory.erased().contains(order) != was_erased {
                continue;
            }
            (
                inventory.is_current(&stored.order, stored.options.seats()),
                inventory.last_cancel_in_slot(order) > logged,
                known(&inventory, order),
                retired_skus(&inventory, &stored.order.lines),
            )
        };
        // If the state forgot the order during the read, the status must come from the order log. Read again with `status` as `None`, which
        // also checks that no later gap in history can hide a change of status.
        if is_current.is_none() && status.take().is_some() {
            continue;
        }
        if is_current.unwrap_or(!is_cancelled_since || planted::is(Planted::IndexAfterRead)) {
            // Prefer the status in the state, which is newer than the status in the order log.
            let status = known.status.unwrap_or(stored.status.status);
            return Ok(Some(Found { marks: known.marks, ..Found::of(stored, retired, status, known.index, known.stamp) }));
        }
        if !caller.port.await_applied(known.index).await {
            break;
        }
    }
    Err(incomplete(caller, order, None))
}

/// The index of the last entry in the order log. Call this before reading the list of gaps. Installing a snapshot advances the index and
/// creates a gap, so an index read afterwards could lie beyond a gap that the list lacks.
pub(super) fn logged<P: Port>(app: &App<P>) -> LogIndex {
    app.port.orders().appended_index().unwrap_or(LogIndex(0))
}

fn known(inventory: &Inventory, order: OrderRef) -> Known {
    let now = inventory.order(order);
    Known {
        status: now.as_ref().map(|now| now.status.status),
        content: now.as_ref().and_then(|now| Some((Arc::new(now.content?.clone()), now.seats.to_vec()))),
        hold_notes: now.as_ref().and_then(|now| now.notes.cloned()),
        marks: inventory.hold_marks(order),
        index: inventory.last_index(),
        stamp: inventory.clock(),
    }
}

/// Reads an order from the order log, on a blocking thread. `None` means that the order does not exist. Fails if a gap in history may hide
/// the order or its status.
async fn stored<P: Port>(caller: &Caller<P>, order: OrderRef, known: Option<Status>) -> Result<Option<StoredOrder>, Reply> {
    let reader = Arc::clone(caller);
    let skip_check = planted::is(Planted::ToldOverMissingPages);
    let read = move || {
        let log = reader.port.orders();
        // Check for gaps before reading. A gap could be filled just after the read, and a later check would then trust an incomplete
        // result.
        let is_complete = skip_check || is_complete(&log.missing(), order, known);
        Ok::<_, std::io::Error>(if is_complete { Ok(log.order(order)?) } else { Err(incomplete(&reader, order, known)) })
    };
    let stored = blocking(read).await;
    // Check for dropped history after the read. Otherwise an order that was just dropped would look as if it had never existed, and the
    // shop would refund it.
    if caller.is_dropped(order.index) && !planted::is(Planted::DroppedIsUnknown) {
        return Err(dropped(caller));
    }
    stored?
}

/// The problem for an order whose history an operator has dropped.
pub(super) fn dropped<P: Port>(app: &App<P>) -> Reply {
    let before = app.history_begin().map_or_else(String::new, |begin| format!(" before {}", begin.at));
    let detail =
        format!("An operator has dropped the history{before}, and this order with it. It may have been paid: look in your own records.");
    let inventory = app.port.inventory();
    Reply::new(ProblemKind::OrderDropped, detail).at(inventory.last_index(), inventory.clock())
}

/// Whether the order log has everything about an order. That needs the order's own page and, if the state no longer knows the status, every
/// later page, because any of them may have changed it.
pub(super) fn is_complete(missing: &[Missing], order: OrderRef, known: Option<Status>) -> bool {
    let (place, end) = needed(order, known);
    !missing.iter().any(|range| range.meets(place, end))
}

/// Whether the order's history may be gone for good: it was dropped, or the order or a later change of it may be in a gap that an operator
/// has accepted as lost.
pub(crate) fn is_lost<P: Port>(app: &App<P>, order: OrderRef) -> bool {
    let (place, end) = needed(order, None);
    app.is_dropped(order.index) || MissingHistory::of(app).lost_in(place, end).is_some()
}

fn needed(order: OrderRef, known: Option<Status>) -> (LogPosition, LogPosition) {
    let end = if known.is_some() { (LogIndex(order.index.0.saturating_add(1)), 0) } else { (LogIndex(u64::MAX), u16::MAX) };
    ((order.index, order.position), end)
}

/// The problem for an order whose history is incomplete on this node. Its type is always `stale`, not `unknown-order`, because the order
/// may exist. If an operator has accepted the gap as lost, the message says so.
fn incomplete<P: Port>(app: &App<P>, order: OrderRef, known: Option<Status>) -> Reply {
    let (lacks, (place, end)) = (MissingHistory::of(app), needed(order, known));
    lacks.lost_in(place, end).map_or_else(behind, |range| {
        let lost = lacks.name(&range);
        Reply::new(ProblemType::Stale, format!("The status or content of this order is unknown: the history of {lost} is lost for good."))
    })
}

/// Reads the order log on a blocking thread. If the disk fails, the node stops, and the caller is sent to another node.
pub(crate) async fn blocking<T: Send + 'static>(read: impl FnOnce() -> std::io::Result<T> + Send + 'static) -> Result<T, Reply> {
    match holdfast_raft::blocking_for_request(read).await {
        Ok(Ok(read)) => Ok(read),
        Ok(Err(error)) if holdfast_storage::is_damage(&error) => Err(Reply::new(
            ProblemType::Stale,
            "This node's copy of that history is damaged. Repeat the request later, or at another node if there is one.",
        )),
        Ok(Err(error)) => {
            tracing::error!(%error, "the order log cannot be read");
            Err(Reply::new(
                ProblemType::Draining,
                "This node cannot read its disk and is shutting down. Repeat the request at another node.",
            ))
        }
        Err(_) => Err(Reply::internal()),
    }
}

/// The problem `stale`, for a node that must apply more entries or fetch more history before it can answer.
pub(crate) fn behind() -> Reply {
    Reply::new(ProblemType::Stale, "This node is still catching up with the cluster. Repeat the request, or ask another node.")
}

/// The SKUs of these lines that were retired or removed.
pub(crate) fn retired_skus(inventory: &Inventory, lines: &[OrderLine]) -> Vec<SkuId> {
    lines.iter().map(|line| line.sku).filter(|sku| inventory.sku_or_removed(*sku).is_some_and(|sku| sku.removed)).collect()
}

/// Removes the payment id from the options of a step on an erased order. Fails with `stale` if this node has not applied the erasure yet.
/// The order can look erased before that, if this node fetched its history from a peer that is further ahead.
pub(super) fn masked<P: Port>(app: &App<P>, order: OrderRef, options: &OrderOptions) -> Result<OrderOptions, Reply> {
    let inventory = app.port.inventory();
    inventory.erased().contains(order).then(|| inventory.masked_options(order, options)).ok_or_else(behind)
}
