//! A buyer's place in a line.

use serde::{Deserialize, Serialize};

use crate::{Choices, Mark, NodeId, OrderRef, Party, SkuId, Ticket};

/// The [`Order::node`](crate::Order::node) of a served place's order. No node admitted it, and no member has this number.
pub const BY_THE_LINE: NodeId = NodeId(0);

/// Identity of a place. The serialized layout is frozen: never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct PlaceRef {
    /// The SKU of the line.
    pub sku: SkuId,
    /// Its ticket.
    pub ticket: Ticket,
}

/// Keyed hash of a place and its buyer. It stands for the buyer in the public roll.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Receipt(pub [u8; 16]);

/// A place at one applied index.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Place {
    /// Its identity.
    pub at: PlaceRef,
    /// The buyer's name; empty if the buyer was erased.
    pub buyer: Box<str>,
    /// Units that it asks for.
    pub quantity: u32,
    /// The goods that it asks for in the line of a sale, best first.
    pub choices: Choices,
    /// The choice that it got, or the goods for which that was exchanged.
    pub goods: Option<SkuId>,
    /// Whether its order is confirmed at once.
    pub confirm: bool,
    /// Its status.
    pub status: PlaceStatus,
    /// Whether it waits, and nothing could serve it even if all holds came back. Only cancellations or new stock can.
    pub is_final: bool,
    /// Its public record.
    pub mark: Mark,
    /// Who has exchanged its order. Of a shop and an operator, the operator.
    pub exchanged_by: Option<Party>,
    /// Its receipt.
    pub receipt: Receipt,
    /// The order of a served place, or the one for which that was exchanged, as long as the state remembers that order's key.
    pub order: Option<OrderRef>,
}

/// The status of a place. Snapshots have these numbers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PlaceStatus {
    /// It waits for its turn.
    Waiting = 0,
    /// Too few units were free at its turn. It waits ahead of all later ranks.
    Aside = 1,
    /// It got an order.
    Served = 2,
    /// The buyer left, and may return to it until its turn.
    Left = 3,
    /// It ended without an order: the buyer left and its turn is over, it was removed, or its buyer was refused.
    Gone = 4,
    /// It was passed over, because its order would have exceeded a limit of the buyer.
    OverLimit = 5,
}

impl PlaceStatus {
    /// Whether it waits for units.
    pub fn is_waiting(self) -> bool {
        matches!(self, Self::Waiting | Self::Aside)
    }
}
