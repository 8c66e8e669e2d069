//! The change feed: server-sent events. `event:` is the type, `id:` an [`EventId`], `data:` a [`ChangeEvent`].

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::{LineInfo, OrderInfo, OrderStatus, RefundRecord, SaleState, Time};

/// Position of an event in history. `Last-Event-ID` carries it as `<index>-<position>`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct EventId {
    /// Log index.
    pub index: u64,
    /// Position within the log entry.
    pub position: u16,
}

/// The text is not an event id.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NotAnEventId;

/// One event of the change feed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = Event)]
#[non_exhaustive]
pub struct ChangeEvent {
    /// Log index.
    pub index: u64,
    /// Position within the log entry.
    pub position: u16,
    /// Cluster time of the event.
    pub at: Time,
    /// What happened.
    #[serde(flatten)]
    pub change: FeedChange,
    /// Whether the event's `sku` was retired or removed by the time the event was read, so that its name may belong to another SKU. An order
    /// has its own field `retired`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub retired: bool,
    /// Whether this is the arrival or the take-back of an imported order, or of the units that it brought. Its other changes are not marked.
    /// A partial refund that the shop has reported after a restore is marked too.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub imported: bool,
    /// The id that this event had before a restore, if the catch-up has repeated it. A webhook has that id, so it is an ordinary duplicate.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub repeats: Option<String>,
}

/// What happened. `type` equals the `event:` line of the feed.
///
/// The lines of an order are those that are left after the event. If the event ended the order, they are the units that it returned.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(tag = "type", rename_all = "kebab-case")]
#[schema(as = Change)]
#[non_exhaustive]
pub enum FeedChange {
    /// An order was accepted and its units are held. Extending the hold sends no further event.
    #[non_exhaustive]
    OrderHeld {
        /// The order after the event.
        order: OrderInfo,
    },
    /// An order was confirmed: its units are sold.
    #[non_exhaustive]
    OrderConfirmed {
        /// The order after the event.
        order: OrderInfo,
    },
    /// A held order was released: its units are available again, unless the order in `replaced_by` has them.
    #[non_exhaustive]
    OrderReleased {
        /// The order after the event.
        order: OrderInfo,
    },
    /// A hold expired: its units are available again.
    #[non_exhaustive]
    OrderExpired {
        /// The order after the event.
        order: OrderInfo,
    },
    /// A confirmed order was cancelled. With `replaced_by` it was changed: do not refund it, because the next order has the buyer's goods.
    #[non_exhaustive]
    OrderCancelled {
        /// The order after the event.
        order: OrderInfo,
    },
    /// Some units of a held or confirmed order were returned: they are available again, and the order goes on with the rest.
    #[non_exhaustive]
    OrderReduced {
        /// The order after the event.
        order: OrderInfo,
        /// The units that were returned.
        returned: Vec<LineInfo>,
    },
    /// Stock was added or removed, or seats were blocked or unblocked.
    #[non_exhaustive]
    StockAdjusted {
        /// The SKU's name.
        sku: String,
        /// Units added; negative if units were removed. 0 for the seats of a train, whose stock has no limit, and if a
        /// shortfall has closed a SKU without free units.
        delta: i64,
        /// Stock after the adjustment.
        stock: u64,
        /// The operator's reason.
        reason: String,
        /// The operator's own reference.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        reference: Option<String>,
        /// The seats that were blocked.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        blocked: Vec<String>,
        /// The seats that were unblocked.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        unblocked: Vec<String>,
    },
    /// The SKU has no units left to sell.
    #[non_exhaustive]
    SoldOut {
        /// The SKU's name.
        sku: String,
    },
    /// A sold-out SKU has units again.
    #[non_exhaustive]
    BackInStock {
        /// The SKU's name.
        sku: String,
        /// Whether the SKU was on sale at that moment. Only if it was `open` could the units be bought. Absent from events that were stored below level 6.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        state: Option<SaleState>,
    },
    /// A place in a queue got an order. It follows the order's own event. A buyer's stream has only that one.
    #[non_exhaustive]
    PlaceServed {
        /// The SKU's name.
        sku: String,
        /// The place's id.
        place: String,
        /// Its ticket.
        ticket: u32,
        /// The order's id.
        order_id: String,
    },
    /// A raffle was drawn.
    #[non_exhaustive]
    LineDrawn {
        /// The SKU's name.
        sku: String,
        /// The presale whose raffle was drawn. Absent for the SKU's own queue.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        presale: Option<String>,
        /// How many tickets were in the raffle.
        drawn: u32,
        /// The seed of the shuffle, in hex.
        seed: String,
    },
    /// An order that had been confirmed without a payment got one.
    #[non_exhaustive]
    OrderAmended {
        /// The order after the event.
        order: OrderInfo,
    },
    /// A sale was paused. Only with `sales=true`.
    #[non_exhaustive]
    SalePaused {
        /// The name of the SKU or sale. The event also applies to everything under it.
        sku: String,
    },
    /// A sale's pause was ended. A sale that is also closed stays closed. Only with `sales=true`.
    #[non_exhaustive]
    SaleResumed {
        /// The name of the SKU or sale. The event also applies to everything under it.
        sku: String,
    },
    /// A sale was put off. Only with `sales=true`.
    #[non_exhaustive]
    SalePostponed {
        /// The name of the SKU or sale. The event also applies to everything under it.
        sku: String,
        /// The new opening.
        opens_at: Time,
    },
    /// A sale was called off, which ends its pause. The cancels of its orders follow as their own events. Only with `sales=true`.
    #[non_exhaustive]
    SaleCalledOff {
        /// The name of the SKU or sale. The event also applies to everything under it.
        sku: String,
    },
    /// A sale that was closed, paused or called off was opened, and is now none of these. Only with `sales=true`.
    #[non_exhaustive]
    SaleReopened {
        /// The name of the SKU or sale. The event also applies to everything under it.
        sku: String,
    },
    /// The shop owes a buyer money. Only with `refunds=true`.
    #[non_exhaustive]
    RefundDue {
        /// The record.
        refund: Box<RefundRecord>,
    },
    /// An event of a newer server that this build does not know.
    #[serde(other)]
    Unknown,
}

impl FeedChange {
    /// The `event:` of the feed.
    pub fn name(&self) -> &'static str {
        match self {
            Self::OrderHeld { .. } => "order-held",
            Self::OrderConfirmed { .. } => "order-confirmed",
            Self::OrderReleased { .. } => "order-released",
            Self::OrderExpired { .. } => "order-expired",
            Self::OrderCancelled { .. } => "order-cancelled",
            Self::OrderReduced { .. } => "order-reduced",
            Self::StockAdjusted { .. } => "stock-adjusted",
            Self::SoldOut { .. } => "sold-out",
            Self::BackInStock { .. } => "back-in-stock",
            Self::PlaceServed { .. } => "place-served",
            Self::LineDrawn { .. } => "line-drawn",
            Self::OrderAmended { .. } => "order-amended",
            Self::SalePaused { .. } => "sale-paused",
            Self::SaleResumed { .. } => "sale-resumed",
            Self::SalePostponed { .. } => "sale-postponed",
            Self::SaleCalledOff { .. } => "sale-called-off",
            Self::SaleReopened { .. } => "sale-reopened",
            Self::RefundDue { .. } => "refund-due",
            Self::Unknown => "unknown",
        }
    }

    /// The order after the event, if the event is about one.
    pub fn order(&self) -> Option<&OrderInfo> {
        match self {
            Self::OrderHeld { order }
            | Self::OrderConfirmed { order }
            | Self::OrderReleased { order }
            | Self::OrderExpired { order }
            | Self::OrderCancelled { order }
            | Self::OrderReduced { order, .. }
            | Self::OrderAmended { order } => Some(order),
            _ => None,
        }
    }

    /// The refund, if the event is `refund-due`.
    pub fn refund(&self) -> Option<&RefundRecord> {
        if let Self::RefundDue { refund } = self { Some(refund) } else { None }
    }

    /// See [`RefundDue`](Self::RefundDue).
    pub fn refund_due(refund: RefundRecord) -> Self {
        Self::RefundDue { refund: Box::new(refund) }
    }

    /// The event that gave the order its status.
    pub fn of_status(order: OrderInfo) -> Self {
        match order.status {
            OrderStatus::Held => Self::OrderHeld { order },
            OrderStatus::Confirmed => Self::OrderConfirmed { order },
            OrderStatus::Released => Self::OrderReleased { order },
            OrderStatus::Expired => Self::OrderExpired { order },
            OrderStatus::Cancelled => Self::OrderCancelled { order },
        }
    }

    /// See [`OrderReduced`](Self::OrderReduced).
    pub fn order_reduced(order: OrderInfo, returned: Vec<LineInfo>) -> Self {
        Self::OrderReduced { order, returned }
    }

    /// See [`OrderAmended`](Self::OrderAmended).
    pub fn order_amended(order: OrderInfo) -> Self {
        Self::OrderAmended { order }
    }

    /// See [`StockAdjusted`](Self::StockAdjusted).
    pub fn stock_adjusted(sku: String, delta: i64, stock: u64, reason: String, reference: Option<String>) -> Self {
        Self::StockAdjusted { sku, delta, stock, reason, reference, blocked: Vec::new(), unblocked: Vec::new() }
    }

    /// A [`StockAdjusted`](Self::StockAdjusted) that blocked or unblocked these seats. Other events stay as they are.
    #[must_use]
    pub fn with_seats(mut self, seats: Vec<String>, are_blocked: bool) -> Self {
        if let Self::StockAdjusted { blocked, unblocked, .. } = &mut self {
            *(if are_blocked { blocked } else { unblocked }) = seats;
        }
        self
    }

    /// See [`SoldOut`](Self::SoldOut).
    pub fn sold_out(sku: String) -> Self {
        Self::SoldOut { sku }
    }

    /// See [`BackInStock`](Self::BackInStock).
    pub fn back_in_stock(sku: String, state: Option<SaleState>) -> Self {
        Self::BackInStock { sku, state }
    }

    /// See [`PlaceServed`](Self::PlaceServed).
    pub fn place_served(sku: String, place: String, ticket: u32, order_id: String) -> Self {
        Self::PlaceServed { sku, place, ticket, order_id }
    }

    /// See [`LineDrawn`](Self::LineDrawn).
    pub fn line_drawn(sku: String, presale: Option<String>, drawn: u32, seed: String) -> Self {
        Self::LineDrawn { sku, presale, drawn, seed }
    }

    /// See [`SalePaused`](Self::SalePaused).
    pub fn sale_paused(sku: String) -> Self {
        Self::SalePaused { sku }
    }

    /// See [`SaleResumed`](Self::SaleResumed).
    pub fn sale_resumed(sku: String) -> Self {
        Self::SaleResumed { sku }
    }

    /// See [`SalePostponed`](Self::SalePostponed).
    pub fn sale_postponed(sku: String, opens_at: Time) -> Self {
        Self::SalePostponed { sku, opens_at }
    }

    /// See [`SaleCalledOff`](Self::SaleCalledOff).
    pub fn sale_called_off(sku: String) -> Self {
        Self::SaleCalledOff { sku }
    }

    /// See [`SaleReopened`](Self::SaleReopened).
    pub fn sale_reopened(sku: String) -> Self {
        Self::SaleReopened { sku }
    }
}

impl ChangeEvent {
    /// The event at this position in history.
    pub fn new(EventId { index, position }: EventId, at: Time, change: FeedChange) -> Self {
        Self { index, position, at, change, retired: false, imported: false, repeats: None }
    }

    /// The event's position in history.
    pub fn id(&self) -> EventId {
        EventId { index: self.index, position: self.position }
    }
}

impl fmt::Display for EventId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.index, self.position)
    }
}

impl FromStr for EventId {
    type Err = NotAnEventId;

    fn from_str(text: &str) -> Result<Self, NotAnEventId> {
        let (index, position) = text.split_once('-').ok_or(NotAnEventId)?;
        let digits = |part: &str| !part.is_empty() && part.bytes().all(|b| b.is_ascii_digit());
        if !digits(index) || !digits(position) {
            return Err(NotAnEventId);
        }
        Ok(Self { index: index.parse().map_err(|_| NotAnEventId)?, position: position.parse().map_err(|_| NotAnEventId)? })
    }
}

impl fmt::Display for NotAnEventId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("must be <log index>-<position>, as the feed's `id:` lines give it")
    }
}

impl std::error::Error for NotAnEventId {}

#[cfg(test)]
mod tests;
