//! An order's content (its buyer, order lines and so on), which never changes, and its status, which does.
//!
//! [`Order`] is serialized as `OrderV1`: in order logs, in snapshots and between nodes.

use serde::{Deserialize, Serialize};
use smallvec::SmallVec;

use crate::codec::written_as;
use crate::fast_codec::{Onto, Rest};
use crate::{BuyerName, KeyHash, NodeId, OrderRef, SkuId, Stamp};

/// One line of an order: a SKU and its number of units. The serialized layout is frozen: never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct OrderLine {
    /// The SKU that is ordered.
    pub sku: SkuId,
    /// Number of units, 1 or more. Order lines with the same SKU have been merged earlier.
    pub units: u32,
}

/// The lines of an order: each SKU once, in the order that the buyer sent. One or two lines need no allocation.
pub type OrderLines = SmallVec<OrderLine, 2>;

/// The total number of units of `sku` in these order lines.
pub(crate) fn units_of(lines: &[OrderLine], sku: SkuId) -> u32 {
    lines.iter().filter(|line| line.sku == sku).fold(0, |sum, line| sum.saturating_add(line.units))
}

/// The content of an order, fixed at acceptance.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Order {
    /// The order's position in the log, which identifies it.
    pub at: OrderRef,
    /// The buyer's name; empty if the buyer was erased.
    pub buyer: BuyerName,
    /// SKUs and units.
    pub lines: OrderLines,
    /// Cluster time of the log entry that accepted the order.
    pub created: Stamp,
    /// The node that admitted the order, or the placeholder [`BY_THE_LINE`](crate::BY_THE_LINE) if a waiting line created the order.
    pub node: NodeId,
    /// Hash of the order's idempotency key.
    pub key: KeyHash,
    /// The same buyer's previous order. This linked list allows listing a buyer's orders without an index.
    pub previous: Option<OrderRef>,
}

impl Order {
    /// Whether this order's buyer was erased, that is, [`mask`](crate::mask) has removed the buyer's name from it.
    pub fn is_erased(&self) -> bool {
        self.buyer.is_empty()
    }
}

/// The serialized form of [`Order`].
#[derive(Serialize, Deserialize)]
#[serde(remote = "Order")]
struct OrderV1 {
    at: OrderRef,
    buyer: BuyerName,
    lines: OrderLines,
    created: Stamp,
    node: NodeId,
    key: KeyHash,
    previous: Option<OrderRef>,
}

written_as!(Order, OrderV1);

impl Onto<'_> {
    /// Appends an order with the same bytes as `OrderV1`, but faster than serde.
    #[inline]
    pub(crate) fn order(&mut self, order: &Order) {
        self.place(order.at);
        self.text(order.buyer.as_bytes());
        self.lines(&order.lines);
        self.number(order.created.0);
        self.number(order.node.0);
        self.wide(order.key.0);
        self.0.push(order.previous.is_some().into());
        if let Some(previous) = order.previous {
            self.place(previous);
        }
    }
}

impl Rest<'_> {
    /// Decodes an order from the same bytes as `OrderV1`, but faster than serde.
    #[inline]
    pub(crate) fn order(&mut self) -> Option<Order> {
        let (at, buyer, lines) = (self.place()?, self.inline_text()?, self.lines()?);
        let (created, node, key) = (Stamp(self.number()?), NodeId(self.number()?), KeyHash(self.wide()?));
        let previous = if self.flag()? { Some(self.place()?) } else { None };
        Some(Order { at, buyer, lines, created, node, key, previous })
    }
}

/// The status of an order: `held → confirmed | released | expired`, `confirmed → cancelled`, and by a late confirm
/// `expired → confirmed`.
///
/// The serialized layout is frozen: append variants, but never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Status {
    /// The order's units are reserved for the buyer until `until`.
    Held {
        /// First stamp at which the hold has expired.
        until: Stamp,
        /// Whether the hold was extended, which is allowed only once.
        extended: bool,
    },
    /// Sold.
    Confirmed,
    /// Returned by the buyer before it was confirmed.
    Released,
    /// Returned because the hold ended.
    Expired,
    /// Returned after it was confirmed.
    Cancelled,
}

impl Status {
    /// The status as HTTP responses spell it.
    pub fn word(self) -> &'static str {
        match self {
            Status::Held { .. } => "held",
            Status::Confirmed => "confirmed",
            Status::Released => "released",
            Status::Expired => "expired",
            Status::Cancelled => "cancelled",
        }
    }

    /// Whether the order's units are counted as held or confirmed.
    pub fn is_live(self) -> bool {
        matches!(self, Status::Held { .. } | Status::Confirmed)
    }
}
