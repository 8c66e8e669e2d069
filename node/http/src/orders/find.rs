//! Finds an order: in the replicated state if that still has its content, otherwise in the order log.
//!
//! An order that the state has forgotten can still be cancelled. The state then keeps only the index of the last cancel in the order's slot,
//! so a read of the order log is current if the log had reached that index before it.

use std::sync::Arc;

use holdfast_api::{ProblemKind, ProblemType};
use holdfast_inventory::{
    HoldNotes, Inventory, Level, Line, Lines, LiveHold, LogIndex, Millis, MissingNotes, Order, OrderOption, OrderOptions, OrderRef, Seated,
    Seats, SkuId, Stamp, Status,
};
use holdfast_storage::{LogPosition, Missing, StoredOrder};

use super::order_json::NO_OPTIONS;
use super::reply::retired_skus;
use crate::app::{App, MissingHistory};
use crate::gate::Caller;
use crate::limits::MAX_LOG_READS;
use crate::planted::{self, Planted};
use crate::port::Port;
use crate::reply::Reply;

/// An order, as it was at `index`.
pub(crate) struct Found {
    pub(crate) order: Arc<Order>,
    /// The seats of its lines.
    pub(crate) seats: Vec<Seated>,
    /// The retired SKUs of its lines.
    pub(crate) retired: Vec<SkuId>,
    pub(crate) status: Status,
    pub(crate) index: LogIndex,
    pub(crate) stamp: Stamp,
    /// What only the order log has. [`find`] reads it only if it needs the log anyway.
    history: Option<Box<History>>,
    /// What the state has of the options of a hold.
    hold_notes: Option<HoldNotes>,
}

struct History {
    accepted_lines: Lines,
    accepted_seats: Seats,
    accepted_hold: Millis,
    options: OrderOptions,
}

impl Found {
    /// The lines before any unit was returned.
    pub(crate) fn accepted_lines(&self) -> &[Line] {
        self.history.as_ref().map_or(&self.order.lines, |history| &history.accepted_lines)
    }

    /// The seats of those lines.
    pub(crate) fn accepted_seats(&self) -> &[Seated] {
        self.history.as_ref().map_or(self.seats.as_slice(), |history| &*history.accepted_seats)
    }

    /// How long the order was to be held when it was accepted. Zero: it was confirmed at once.
    pub(crate) fn accepted_hold(&self) -> Option<Millis> {
        self.history.as_ref().map(|history| history.accepted_hold)
    }

    /// The options that it has kept. They are complete only if [`find_whole`] found it.
    pub(crate) fn options(&self) -> &OrderOptions {
        self.history.as_ref().map_or(&NO_OPTIONS, |history| &history.options)
    }

    /// Its reference, payment and links, as far as they were read: see [`find_noted`].
    pub(crate) fn notes(&self) -> impl Iterator<Item = OrderOption> {
        use OrderOption::{Payment, Reference, ReplacedBy, Replaces};
        let logged = self.options().iter().filter(|option| matches!(option, Reference(_) | Payment(_) | Replaces(_) | ReplacedBy(_)));
        logged.cloned().chain(self.hold_notes.iter().flat_map(HoldNotes::options))
    }

    /// The order that it has replaced, if its notes were read.
    pub(super) fn replaces(&self) -> Option<OrderRef> {
        self.notes().find_map(|note| if let OrderOption::Replaces(order) = note { Some(order) } else { None })
    }

    fn of(stored: StoredOrder, retired: Vec<SkuId>, status: Status, index: LogIndex, stamp: Stamp) -> Self {
        let accepted_hold = match stored.accepted_status {
            Status::Held { until, .. } => Millis(until.0.saturating_sub(stored.order.created.0)),
            _ => Millis(0),
        };
        let StoredOrder { order, accepted_lines, accepted_seats, options, .. } = stored;
        let seats = options.seats().to_vec();
        let history = Some(Box::new(History { accepted_lines, accepted_seats, accepted_hold, options }));
        Self { order: Arc::new(order), seats, retired, status, index, stamp, history, hold_notes: None }
    }
}

/// What the replicated state knows of an order.
struct Known {
    /// `None` if the state has dropped the order: the order log then has it.
    status: Option<Status>,
    content: Option<(Arc<Order>, Vec<Seated>)>,
    hold_notes: Option<HoldNotes>,
    index: LogIndex,
    stamp: Stamp,
}

/// Finds an order, after this node has applied the entry that accepted it. An order that the caller may not see does not exist.
///
/// All calls about one order find it here.
pub(crate) async fn find<P: Port>(caller: &Caller<P>, order: OrderRef) -> Result<Found, Reply> {
    if_visible(caller, any(caller, order).await?)
}

pub(super) fn if_visible<P: Port>(caller: &Caller<P>, found: Found) -> Result<Found, Reply> {
    caller.may_see(&found.order.buyer).map_err(|unknown| unknown.at(found.index, found.stamp))?;
    Ok(found)
}

async fn any<P: Port>(caller: &Caller<P>, order: OrderRef) -> Result<Found, Reply> {
    if !caller.port.await_applied(order.index).await && !planted::is(Planted::ReadBeforeApply) {
        return Err(behind());
    }
    let known = known(&caller.port.inventory(), order);
    match (known.status, known.content) {
        // A SKU with holds cannot be retired.
        (Some(status), Some((order, seats))) => Ok(Found {
            order,
            seats,
            retired: Vec::new(),
            status,
            index: known.index,
            stamp: known.stamp,
            history: None,
            hold_notes: known.hold_notes,
        }),
        // Boxed, because every waiting confirm would have the memory for it.
        (status, _) => Box::pin(in_log(caller, order, status)).await?.ok_or_else(|| Reply::unknown_order().at(known.index, known.stamp)),
    }
}

/// Finds an order with its [notes](Found::notes), and reads the order log for them only if the state lacks them. A hold must be payable
/// while this node lacks its page, so it is then found without notes.
pub(super) async fn find_noted<P: Port>(caller: &Caller<P>, order: OrderRef) -> Result<Found, Reply> {
    let found = find(caller, order).await?;
    if found.hold_notes.is_some() || found.history.is_some() {
        return Ok(found);
    }
    // Boxed, because every waiting confirm would have the memory for it.
    Ok(Box::pin(find_whole(caller, order)).await.unwrap_or(found))
}

/// Finds those of the `orders` that are held, like [`find_noted`], but with one read of the order log at most. Each result must still pass
/// [`if_visible`].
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
            order: Arc::clone(order),
            seats: seats.to_vec(),
            retired: Vec::new(),
            status,
            index,
            stamp,
            history: None,
            hold_notes,
        })
    }));
    (holds, missing)
}

/// Finds an order with its options and the lines that were accepted.
pub(crate) async fn find_whole<P: Port>(caller: &Caller<P>, order: OrderRef) -> Result<Found, Reply> {
    let found = find(caller, order).await?;
    // Below this level there are no options, and no units were returned by themselves.
    if caller.port.inventory().level() < Level::L1_SHOPS {
        return Ok(found);
    }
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

/// Whether the order log does not have the payment or the successor yet that the state knows of. One that may be in an accepted gap is not awaited.
pub(crate) fn awaits_options(inventory: &Inventory, order: OrderRef, stored: &OrderOptions, lacks: &MissingHistory) -> bool {
    let (place, end) = needed(order, None);
    let lacks_payment = stored.payment().is_none() && inventory.has_payment(order) && !inventory.erased().contains(order);
    (lacks_payment || stored.replaced_by().is_none() && inventory.is_replaced(order)) && lacks.lost_in(place, end).is_none()
}

/// Reads the order log, and again if that was still behind a return or an erasure that the state has applied. The state is asked
/// afterwards, so that status and lines are of one moment.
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
        // The state no longer vouches for the order, so the read must be one that has looked for gaps behind it.
        if is_current.is_none() && status.take().is_some() {
            continue;
        }
        if is_current.unwrap_or(!is_cancelled_since || planted::is(Planted::IndexAfterRead)) {
            // The state is newer than the order log if it still knows the order.
            let status = known.status.unwrap_or(stored.status.status);
            return Ok(Some(Found::of(stored, retired, status, known.index, known.stamp)));
        }
        if !caller.port.await_applied(known.index).await {
            break;
        }
    }
    Err(incomplete(caller, order, None))
}

/// The last entry in the order log. Take it before the missing ranges: a snapshot moves it past a new one.
pub(super) fn logged<P: Port>(app: &App<P>) -> LogIndex {
    app.port.orders().appended_index().unwrap_or(LogIndex(0))
}

fn known(inventory: &Inventory, order: OrderRef) -> Known {
    let now = inventory.order(order);
    Known {
        status: now.as_ref().map(|now| now.status.status),
        content: now.as_ref().and_then(|now| Some((Arc::clone(now.content?), now.seats.to_vec()))),
        hold_notes: now.as_ref().and_then(|now| now.notes.cloned()),
        index: inventory.last_index(),
        stamp: inventory.clock(),
    }
}

/// Reads the order log on a blocking thread. `None` only if no page is missing there: an order may be on a page that is still being
/// fetched.
async fn stored<P: Port>(caller: &Caller<P>, order: OrderRef, known: Option<Status>) -> Result<Option<StoredOrder>, Reply> {
    let reader = Arc::clone(caller);
    let skip_check = planted::is(Planted::ToldOverMissingPages);
    let read = move || {
        let log = reader.port.orders();
        // Checked before the read: a page that arrives in between then still counts as missing, which is safe.
        let is_complete = skip_check || is_complete(&log.missing(), order, known);
        Ok::<_, std::io::Error>(if is_complete { Ok(log.order(order)?) } else { Err(incomplete(&reader, order, known)) })
    };
    let stored = blocking(read).await;
    // After the read: an order that a drop has just deleted would otherwise be unknown, and its shop would refund it.
    if caller.is_dropped(order.index) && !planted::is(Planted::DroppedIsUnknown) {
        return Err(dropped(caller));
    }
    stored?
}

/// The answer for an order from before the begin of history.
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

/// Whether the order is dropped, or an accepted gap in history may have the order or a later change of it.
pub(crate) fn is_lost<P: Port>(app: &App<P>, order: OrderRef) -> bool {
    let (place, end) = needed(order, None);
    app.is_dropped(order.index) || MissingHistory::of(app).lost_in(place, end).is_some()
}

fn needed(order: OrderRef, known: Option<Status>) -> (LogPosition, LogPosition) {
    let end = if known.is_some() { (LogIndex(order.index.0.saturating_add(1)), 0) } else { (LogIndex(u64::MAX), u16::MAX) };
    ((order.index, order.position), end)
}

/// The answer for an order of which the order log does not have everything. Accepting a gap changes the words and not the type: the
/// order is neither known nor absent.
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
            "This node's copy of that history is damaged. Ask another node, or repeat the request later.",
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

/// This node has not applied or fetched enough to answer.
pub(crate) fn behind() -> Reply {
    Reply::new(ProblemType::Stale, "This node is still catching up with the cluster. Repeat the request, or ask another node.")
}
