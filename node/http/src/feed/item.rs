//! Converts events of the order log into items of the change feed, and those into server-sent events (frames).

use std::io;
use std::sync::Arc;

use axum::response::sse::Event as Frame;
use holdfast_api::{ChangeEvent, EventId, FeedChange, FeedEvent, GapEvent, HistoryGap, Time, hex};
use holdfast_inventory::history::{Ending, Origin, StockMove};
use holdfast_inventory::{self as core, EventKind, LogIndex, OrderLines, OrderOption, OrderOptions, OrderRef, SkuId, Stamp, Status};
use holdfast_storage::{Annotations, LogPosition, StoredRefund};

use super::history::after;
use crate::app::{App, MissingHistory};
use crate::orders;
use crate::orders::order_json::lines_to_api;
use crate::port::Port;
use crate::reply::status_word;
use crate::skus::state_word;

/// An event that the feed reports.
pub(super) struct FeedItem {
    pub(super) log_position: LogPosition,
    pub(super) at: Stamp,
    pub(super) kind: ItemKind,
}

/// What happened.
pub(super) enum ItemKind {
    /// An order has changed. The content has the order lines that remain after the change.
    Order(Box<Content>, Status, OrderUpdate),
    /// A SKU's stock, sale or waiting line has changed, or a refund is due. No buyer sees this. `moved` is set if the stock has changed.
    Stock { change: Box<FeedChange>, is_retired: bool, moved: Option<StockMove> },
    /// A range of history is lost or dropped. With `None`, the item reports the range itself. With `Some((order, status))`, it reports that
    /// `order` got `status` later, but cannot be shown because its content was in that range. Only operators see the second kind.
    Gap(HistoryGap, Option<(OrderRef, Status)>),
}

/// An order after an event.
pub(super) struct Content {
    order: Arc<core::Order>,
    options: OrderOptions,
    /// The SKUs in this event that are retired now, when the event is read from history.
    retired: Vec<SkuId>,
    /// The refund of a cancelled order that has replaced another. Its own `payment` is at most that of a difference.
    refund: Option<StoredRefund>,
    /// The option by which a catch-up has marked this event. `options` may have that of an earlier one.
    marked: OrderOptions,
}

impl Content {
    fn new(order: Arc<core::Order>, options: OrderOptions) -> Self {
        Self { order, options, retired: Vec::new(), refund: None, marked: OrderOptions::NONE }
    }
}

/// How an order has changed.
pub(super) enum OrderUpdate {
    /// The order has a new status.
    Status,
    /// These units were returned.
    Reduced(OrderLines),
    /// An option, such as a payment, was added to the order.
    Amended,
}

impl FeedItem {
    /// The buyer of the order that this item is about. `None` for stock events and gaps.
    pub(super) fn buyer(&self) -> Option<&str> {
        match &self.kind {
            ItemKind::Order(content, ..) => Some(&content.order.buyer),
            ItemKind::Stock { .. } | ItemKind::Gap(..) => None,
        }
    }

    /// Whether the feed marks the item as `imported`.
    pub(super) fn is_imported(&self) -> bool {
        match &self.kind {
            // The shop itself has said that it refunded these units.
            ItemKind::Order(content, Status::Confirmed, OrderUpdate::Reduced(_)) if content.marked.repeats() == Some(None) => true,
            ItemKind::Order(content, status, _) => match Ending::of(*status, &content.options) {
                Some(Ending::TakenBack) => true,
                Some(Ending::Expired | Ending::Released | Ending::ReplacedUnpaid(_) | Ending::Cancelled | Ending::Replaced(_)) => false,
                None => match Origin::of(content.order.node, &content.options) {
                    // Only its arrival: what happens to the order later is news to the shop.
                    Origin::Import(_) => (content.order.at.index, content.order.at.position) == self.log_position,
                    Origin::Shop | Origin::WaitingLine | Origin::BoxOffice => false,
                },
            },
            ItemKind::Stock { moved: Some(moved), .. } => match moved {
                StockMove::Import | StockMove::TakeBack => true,
                StockMove::WriteOff
                | StockMove::HouseSale
                | StockMove::Removal
                | StockMove::Adjustment
                | StockMove::AdjustmentLikeImport => false,
            },
            ItemKind::Stock { moved: None, .. } | ItemKind::Gap(..) => false,
        }
    }

    /// Whether the item goes to every buyer's stream. A gap does, because it may hide any buyer's events.
    pub(super) fn is_for_all(&self) -> bool {
        matches!(self.kind, ItemKind::Gap(_, None))
    }
}

/// The result of converting one event of the order log for the feed.
pub(super) enum Reported {
    Event(ItemKind),
    Nothing,
    /// The order log lacks a page with the content of the order that the event is about.
    ContentMissing,
}

/// Converts one event of the order log for the feed. `next` is the following event, if it has been read. `lacks` is this node's missing
/// history, and must have been captured before the event was read.
///
/// If you add a kind of order event, make it update [`StoredOrder::changed`](holdfast_storage::StoredOrder::changed) too. A buyer's stream
/// skips the history after that time (`leap.rs`), and would otherwise miss the event.
pub(super) fn reported<P: Port>(
    app: &App<P>,
    log_position: LogPosition,
    (kind, next): (EventKind, Option<&EventKind>),
    lacks: &MissingHistory,
    annotations: &mut Annotations,
) -> io::Result<Reported> {
    let amended = if let EventKind::Amended { options, .. } = &kind { options.repeats() } else { None };
    let mut of_order = |order: OrderRef, known, status, update| {
        let content = content(app, order, known, (log_position, next), lacks, annotations);
        if let Some(dropped) = app.dropped_with(order.index) {
            return Ok(Reported::Event(ItemKind::Gap(dropped, Some((order, status)))));
        }
        if let Some(mut content) = content? {
            content.marked.extend(amended.map(OrderOption::Repeats));
            content.retired = retired(app, &content.order, &update);
            let is_exchanged = content.options.replaces().is_some() && content.options.replaced_by().is_none();
            if status == Status::Cancelled
                && is_exchanged
                && app.port.inventory().refunds_begin().is_some_and(|begin| begin < log_position.0)
            {
                content.refund = refund_of(app, &content.order, log_position)?;
            }
            return Ok(Reported::Event(ItemKind::Order(Box::new(content), status, update)));
        }
        let (accepted, end) = ((order.index, order.position), after(after(log_position)));
        let may_arrive = lacks.awaited().iter().any(|range| range.meets(accepted, end));
        let lost = lacks.lost_in(accepted, end).filter(|_| !may_arrive);
        Ok(lost.map_or(Reported::ContentMissing, |lost| Reported::Event(ItemKind::Gap(lacks.name(&lost), Some((order, status))))))
    };
    let mut moved = None;
    let (sku, change) = match kind {
        // The feed leaves these events out. A change to `Held` is an extended hold, and the feed reports a hold only once.
        EventKind::Changed { status: Status::Held { .. }, .. }
        | EventKind::BuyerForgotten { .. }
        | EventKind::Noted { .. }
        | EventKind::Annotated { .. }
        | EventKind::Blocked { .. }
        | EventKind::RefundDue(_)
        | EventKind::RefundWithSums(_)
        | EventKind::Acted(_) => {
            return Ok(Reported::Nothing);
        }
        EventKind::Accepted { order, status } => return of_order(order.at, Some(Arc::new(order)), status, OrderUpdate::Status),
        EventKind::Changed { order, status, content } => return of_order(order, content.map(Arc::new), status, OrderUpdate::Status),
        EventKind::Reduced { order, returned, status, content, .. } => {
            return of_order(order, content, status, OrderUpdate::Reduced(returned));
        }
        EventKind::Amended { order, status, .. } => return of_order(order, None, status, OrderUpdate::Amended),
        EventKind::Adjusted { sku, delta, stock, reason, reference } => {
            moved = Some(StockMove::of(delta, &reason, reference.as_deref()));
            let change = FeedChange::stock_adjusted(name(app, sku), delta, stock, reason.into(), reference.map(Into::into));
            (sku, with_blocked(app, change, sku, (log_position, next))?)
        }
        EventKind::SoldOut { sku } => (sku, FeedChange::sold_out(name(app, sku))),
        EventKind::BackInStock { sku } => (sku, FeedChange::back_in_stock(name(app, sku), None)),
        EventKind::Restocked { sku, state } => (sku, FeedChange::back_in_stock(name(app, sku), Some(state_word(state)))),
        EventKind::Drawn { sku, count, seed } => (sku, FeedChange::line_drawn(name(app, sku), None, count, hex::encode(&seed))),
        EventKind::PresaleDrawn { sku, presale, count, seed } => {
            (sku, FeedChange::line_drawn(name(app, sku), Some(presale.into()), count, hex::encode(&seed)))
        }
        EventKind::Served { place: at, order, buyer } => {
            let Ok(id_codec) = app.id_codec() else { return Ok(Reported::ContentMissing) };
            (at.sku, FeedChange::place_served(name(app, at.sku), id_codec.place_id(at, &buyer), at.in_line().0, id_codec.order_id(order)))
        }
    };
    let is_retired = app.port.inventory().sku_or_removed(sku).is_some_and(|sku| sku.removed);
    Ok(Reported::Event(ItemKind::Stock { change: Box::new(change), is_retired, moved }))
}

/// The record of the cancel at `at`, which follows it in the same entry. None if it names another buyer's payment: buyers read this event.
fn refund_of<P: Port>(app: &App<P>, order: &core::Order, at: LogPosition) -> io::Result<Option<StoredRefund>> {
    let log = app.port.orders();
    let refunds = log.order_history(order.at)?.map_or_default(|history| history.refunds);
    let Some(stored) = refunds.into_iter().find(|stored| stored.log_position.0 == at.0 && stored.log_position > at) else {
        return Ok(None);
    };
    for paid in &stored.refund.payments {
        if log.order_at(paid.order, at)?.is_none_or(|paid_for| paid_for.order.buyer != order.buyer) {
            return Ok(None);
        }
    }
    Ok(Some(stored))
}

/// The retired SKUs among an order's lines, including lines that this event has returned completely.
fn retired<P: Port>(app: &App<P>, order: &core::Order, update: &OrderUpdate) -> Vec<SkuId> {
    let mut lines = order.lines.clone();
    if let OrderUpdate::Reduced(returned) = update {
        lines.extend(returned.iter().copied().filter(|line| order.lines.iter().all(|left| left.sku != line.sku)));
    }
    orders::retired_skus(&app.port.inventory(), &lines)
}

/// Adds to `change`, a stock adjustment, the seats that it blocked or unblocked. The order log stores them in the following event.
fn with_blocked<P: Port>(
    app: &App<P>,
    change: FeedChange,
    sku: SkuId,
    (log_position, next): (LogPosition, Option<&EventKind>),
) -> io::Result<FeedChange> {
    let Some(seating) = app.names.seating(sku, || app.port.inventory()).filter(|seating| seating.map == sku) else { return Ok(change) };
    let read = if next.is_none() { app.port.orders().events(after(log_position), 1)? } else { Vec::new() };
    Ok(match next.or(read.first().map(|(_, _, event)| &event.kind)) {
        Some(EventKind::Blocked { seats, blocked, .. }) => change.with_seats(seating.names(seats), *blocked),
        _ => change,
    })
}

/// Reconstructs the order `at` as it was after the event at `log_position`. Events of held orders carry a copy of the order, which is
/// passed as `known`. Without it, the order is read from the order log.
///
/// `None` if a part of the order may be on a page that this node lacks. Options that were lost in an accepted gap are left out.
fn content<P: Port>(
    app: &App<P>,
    at: OrderRef,
    known: Option<Arc<core::Order>>,
    (log_position, next): (LogPosition, Option<&EventKind>),
    lacks: &MissingHistory,
    annotations: &mut Annotations,
) -> io::Result<Option<Content>> {
    let mut behind = |log_position| {
        let lost = || lacks.lost_in(log_position, after(after(log_position))).map(|_| OrderOptions::NONE);
        annotations.behind(log_position).map(|options| options.or_else(lost))
    };
    let accepted = (at.index, at.position);
    let before = match known {
        Some(order) if log_position == accepted => Some(Content::new(order, OrderOptions::NONE)),
        Some(order) => behind(accepted)?.map(|options| Content::new(order, options)),
        None => stored(app, at, log_position, lacks)?,
    };
    let added = next.map_or_else(|| behind(log_position), |next| Ok(Some(next.annotation())))?;
    Ok(before.zip(added).map(|(mut content, added)| {
        content.options.extend(added.iter().cloned());
        content.marked.extend(added.repeats().map(OrderOption::Repeats));
        content
    }))
}

/// Reads an order from the order log, as it was after the event at `log_position`. `None` if the order, its payment or a partial return may
/// be on a page that this node lacks.
///
/// In spite of a gap, the order counts as complete if it matches the replicated state: a partial return would have shrunk its lines.
fn stored<P: Port>(app: &App<P>, order: OrderRef, log_position: LogPosition, lacks: &MissingHistory) -> io::Result<Option<Content>> {
    let stored = app.port.orders().order_at(order, log_position)?.map(|stored| Content::new(Arc::new(stored.order), stored.options));
    if lacks.missing.iter().any(|range| range.meets((order.index, order.position), log_position)) {
        let inventory = app.port.inventory();
        let is_whole = |Content { order, options, .. }: &Content| {
            inventory.is_current(order, options.seats()) == Some(true) && !orders::awaits_options(&inventory, order.at, options, lacks)
        };
        return Ok(stored.filter(is_whole));
    }
    stored.map(Some).ok_or_else(|| io::Error::new(io::ErrorKind::InvalidData, format!("the order log has no order at {order:?}")))
}

/// Encodes an item as a server-sent event. Also returns its approximate size in bytes.
pub(super) fn frame<P: Port>(app: &App<P>, event: &FeedItem) -> Option<(Frame, usize)> {
    let event = match event.kind {
        ItemKind::Gap(gap, changed) => FeedEvent::Gap(gap_event(app, event, gap, changed)?),
        _ => FeedEvent::Change(to_api(app, event)?),
    };
    // Serializing the API's structs cannot fail.
    let data = serde_json::to_string(&event).ok()?;
    Some((Frame::default().id(event.id().to_string()).event(event.name()).data(&data), data.len()))
}

fn gap_event<P: Port>(app: &App<P>, event: &FeedItem, gap: HistoryGap, changed: Option<(OrderRef, Status)>) -> Option<GapEvent> {
    let mut shown = GapEvent::new(EventId { index: event.log_position.0.0, position: event.log_position.1 }, Time(event.at.0), gap);
    if let Some((order, status)) = changed {
        (shown.order_id, shown.status) = (Some(app.id_codec().ok()?.order_id(order)), Some(status_word(status)));
    }
    Some(shown)
}

/// Converts an item to its API type. `None` for a gap.
pub(super) fn to_api<P: Port>(app: &App<P>, event: &FeedItem) -> Option<ChangeEvent> {
    let (index, position) = event.log_position;
    let change = change(app, index, &event.kind)?;
    let mut shown = ChangeEvent::new(EventId { index: index.0, position }, Time(event.at.0), change);
    shown.retired = matches!(event.kind, ItemKind::Stock { is_retired: true, .. });
    shown.imported = event.is_imported();
    if let ItemKind::Order(content, ..) = &event.kind {
        shown.repeats = content.marked.repeats().flatten().map(|was| EventId { index: was.index.0, position: was.position }.to_string());
    }
    Some(shown)
}

fn change<P: Port>(app: &App<P>, index: LogIndex, kind: &ItemKind) -> Option<FeedChange> {
    let (content, status, update) = match kind {
        ItemKind::Order(content, status, update) => (content, *status, update),
        ItemKind::Stock { change, .. } => return Some((**change).clone()),
        ItemKind::Gap(..) => return None,
    };
    let mut order = orders::to_api(app, (&content.order, &[]), &content.options, status, index).ok()?;
    // Fill `retired` here, because it may name a SKU whose units this event has all returned, and which is thus no longer in the order.
    order.retired = content.retired.iter().map(|sku| name(app, *sku)).collect();
    let owner = Some((&*content.order, &content.options));
    order.refund = content.refund.as_ref().and_then(|stored| orders::refunds::to_api(app, stored, owner).ok()).map(Into::into);
    Some(match update {
        OrderUpdate::Status => FeedChange::of_status(order),
        OrderUpdate::Reduced(returned) => {
            let seats = content.options.seats_back();
            FeedChange::order_reduced(order, lines_to_api(returned, seats, &app.names.covering(returned, seats, || app.port.inventory())))
        }
        OrderUpdate::Amended => FeedChange::order_amended(order),
    })
}

fn name<P: Port>(app: &App<P>, sku: SkuId) -> String {
    app.names.of(sku, || app.port.inventory())
}
