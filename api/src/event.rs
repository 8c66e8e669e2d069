//! The change feed: server-sent events. `event:` is the type, `id:` an [`EventId`], `data:` an [`Event`].

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use crate::{Line, Order, Time, whole};

/// Query of `GET /v1/events`. The api listener requires `buyer`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct EventQuery {
    /// Log index of the first event. Default: only new events. A `Last-Event-ID` header takes precedence.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::parameter")]
    pub from: Option<u64>,
    /// Only events of this buyer's orders.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub buyer: Option<String>,
}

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
mod tests {
    use super::*;

    #[test]
    fn event_ids_travel_as_text() {
        let id = EventId { index: 77, position: 3 };
        assert_eq!(id.to_string().parse(), Ok(id));
        for bad in ["", "7", "7-", "-3", "+7-3", "7-3-1", "7-65536", "x-1", "99999999999999999999-1"] {
            assert_eq!(bad.parse::<EventId>(), Err(NotAnEventId), "{bad}");
        }
    }

    #[test]
    fn an_event_says_its_type_beside_its_place() {
        let event = Event { index: 7, position: 0, at: Time(0), change: Change::SoldOut { sku: "s".into() } };
        let text = r#"{"index":7,"position":0,"at":"1970-01-01T00:00:00.000Z","type":"sold-out","sku":"s"}"#;
        assert_eq!(serde_json::to_string(&event).unwrap(), text);
        assert_eq!(serde_json::from_str::<Event>(text).unwrap(), event);
        assert_eq!(serde_json::to_value(&event).unwrap()["type"], event.change.name());
    }

    #[test]
    fn an_event_of_a_newer_server_is_unknown_not_an_error() {
        let text = r#"{"index":7,"position":0,"at":"1970-01-01T00:00:00.000Z","type":"order-gifted","to":{"a":1}}"#;
        assert_eq!(serde_json::from_str::<Event>(text).unwrap().change, Change::Unknown);
    }
}
