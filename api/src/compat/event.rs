//! The released form of an event of the change feed.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::order_line::each;
use crate::{ChangeEvent, EventId, FeedChange, Line, Order, Time};

/// One event of the change feed, without the fields and types that only [`ChangeEvent`] has.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Event {
    /// Log index.
    pub index: u64,
    /// Position within the log entry.
    pub position: u16,
    /// Cluster time of the event.
    pub at: Time,
    /// What happened.
    #[serde(flatten)]
    pub change: Change,
}

/// What happened. `type` equals the `event:` line of the feed.
///
/// The lines of an order are those that are left after the event. If the event ended the order, they are the units that it returned.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(tag = "type", rename_all = "kebab-case")]
pub enum Change {
    /// An order was accepted and its units are held. Extending the hold sends no further event.
    OrderHeld {
        /// The order after the event.
        order: Order,
    },
    /// An order was confirmed: its units are sold.
    OrderConfirmed {
        /// The order after the event.
        order: Order,
    },
    /// A held order was released: its units are available again.
    OrderReleased {
        /// The order after the event.
        order: Order,
    },
    /// A hold expired: its units are available again.
    OrderExpired {
        /// The order after the event.
        order: Order,
    },
    /// A confirmed order was cancelled: its units are available again.
    OrderCancelled {
        /// The order after the event.
        order: Order,
    },
    /// Some units of a held or confirmed order were returned: they are available again, and the order goes on with the rest.
    OrderReduced {
        /// The order after the event.
        order: Order,
        /// The units that were returned.
        returned: Vec<Line>,
    },
    /// Stock was added or removed.
    StockAdjusted {
        /// The SKU's name.
        sku: String,
        /// Units added; negative if units were removed.
        delta: i64,
        /// Stock after the adjustment.
        stock: u64,
        /// The operator's reason.
        reason: String,
        /// The operator's own reference.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        reference: Option<String>,
    },
    /// The SKU has no units left to sell.
    SoldOut {
        /// The SKU's name.
        sku: String,
    },
    /// A sold-out SKU has units to sell again.
    BackInStock {
        /// The SKU's name.
        sku: String,
    },
    /// A place in a line got an order. It follows the order's own event. A buyer's stream has only that one.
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
    /// A line was drawn.
    LineDrawn {
        /// The SKU's name.
        sku: String,
        /// How many tickets were in the draw.
        drawn: u32,
        /// The seed of the shuffle, in hex.
        seed: String,
    },
    /// An event of a newer server that this build does not know.
    #[serde(other)]
    Unknown,
}

impl Change {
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
            Self::Unknown => "unknown",
        }
    }
}

impl Event {
    /// The event's position in history.
    pub fn id(&self) -> EventId {
        EventId { index: self.index, position: self.position }
    }
}

impl From<FeedChange> for Change {
    fn from(change: FeedChange) -> Self {
        match change {
            FeedChange::OrderHeld { order } => Self::OrderHeld { order: order.into() },
            FeedChange::OrderConfirmed { order } => Self::OrderConfirmed { order: order.into() },
            FeedChange::OrderReleased { order } => Self::OrderReleased { order: order.into() },
            FeedChange::OrderExpired { order } => Self::OrderExpired { order: order.into() },
            FeedChange::OrderCancelled { order } => Self::OrderCancelled { order: order.into() },
            FeedChange::OrderReduced { order, returned } => Self::OrderReduced { order: order.into(), returned: each(returned) },
            FeedChange::StockAdjusted { sku, delta, stock, reason, reference, .. } => {
                Self::StockAdjusted { sku, delta, stock, reason, reference }
            }
            FeedChange::SoldOut { sku } => Self::SoldOut { sku },
            FeedChange::PlaceServed { sku, place, ticket, order_id } => Self::PlaceServed { sku, place, ticket, order_id },
            FeedChange::LineDrawn { sku, drawn, seed } => Self::LineDrawn { sku, drawn, seed },
            FeedChange::BackInStock { sku, .. } => Self::BackInStock { sku },
            FeedChange::OrderAmended { .. }
            | FeedChange::SalePaused { .. }
            | FeedChange::SaleResumed { .. }
            | FeedChange::SalePostponed { .. }
            | FeedChange::SaleCalledOff { .. }
            | FeedChange::SaleReopened { .. }
            | FeedChange::RefundDue { .. }
            | FeedChange::Unknown => Self::Unknown,
        }
    }
}

impl From<Change> for FeedChange {
    fn from(change: Change) -> Self {
        match change {
            Change::OrderHeld { order } => Self::OrderHeld { order: order.into() },
            Change::OrderConfirmed { order } => Self::OrderConfirmed { order: order.into() },
            Change::OrderReleased { order } => Self::OrderReleased { order: order.into() },
            Change::OrderExpired { order } => Self::OrderExpired { order: order.into() },
            Change::OrderCancelled { order } => Self::OrderCancelled { order: order.into() },
            Change::OrderReduced { order, returned } => Self::OrderReduced { order: order.into(), returned: each(returned) },
            Change::StockAdjusted { sku, delta, stock, reason, reference } => Self::stock_adjusted(sku, delta, stock, reason, reference),
            Change::SoldOut { sku } => Self::SoldOut { sku },
            Change::PlaceServed { sku, place, ticket, order_id } => Self::PlaceServed { sku, place, ticket, order_id },
            Change::LineDrawn { sku, drawn, seed } => Self::LineDrawn { sku, drawn, seed },
            Change::BackInStock { sku } => Self::back_in_stock(sku, None),
            Change::Unknown => Self::Unknown,
        }
    }
}

impl From<ChangeEvent> for Event {
    fn from(ChangeEvent { index, position, at, change, retired: _, imported: _ }: ChangeEvent) -> Self {
        Self { index, position, at, change: change.into() }
    }
}

impl From<Event> for ChangeEvent {
    fn from(event: Event) -> Self {
        Self::new(event.id(), event.at, event.change.into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{OrderInfo, OrderStatus, SaleState};

    #[test]
    fn a_released_client_reads_of_an_event_what_the_conversion_keeps() {
        let mut order = OrderInfo::new("o".into(), OrderStatus::Confirmed, "ann".into(), Vec::new(), Time(1), 2, 3);
        (order.reference, order.payment) = (Some("A-1".into()), Some("pay-1".into()));
        let restocked = FeedChange::back_in_stock("tee".into(), Some(SaleState::Closed));
        for change in [FeedChange::of_status(order.clone()), FeedChange::order_amended(order), restocked] {
            let event = ChangeEvent::new(EventId { index: 7, position: 1 }, Time(5), change);
            let read: Event = serde_json::from_str(&serde_json::to_string(&event).unwrap()).unwrap();
            assert_eq!(read, event.into());
        }
    }
}
