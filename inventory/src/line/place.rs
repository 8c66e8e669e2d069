//! A buyer's place in a line.

use serde::{Deserialize, Serialize};

use crate::{Choices, Mark, NodeId, OrderRef, Party, SkuId, Ticket};

/// The node id that is stored as [`Order::node`](crate::Order::node) in an order that a waiting line has created. No node admitted such an
/// order, and no member has this id.
pub const BY_THE_LINE: NodeId = NodeId(0);

/// Identity of a place. The serialized layout is frozen: never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct PlaceRef {
    /// The SKU of the line.
    pub sku: SkuId,
    /// The place's number in the order of joining, with the number of [its line](Self::line) in the top bits. See [`in_line`](Self::in_line).
    pub ticket: Ticket,
}

/// Keyed hash of a place and its buyer. The public roll lists it instead of the buyer's name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Receipt(pub [u8; 16]);

/// A buyer's place in a waiting line, as of one applied log index.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Place {
    /// The line and the ticket that identify the place.
    pub at: PlaceRef,
    /// The buyer's name; empty if the buyer was erased.
    pub buyer: Box<str>,
    /// Number of units that the buyer asks for.
    pub quantity: u32,
    /// In the line of a sale: the goods that the buyer asks for, most preferred first.
    pub choices: Choices,
    /// In the line of a sale: the goods that the buyer got, or the goods for which the order was later exchanged.
    pub goods: Option<SkuId>,
    /// Whether the place's order is confirmed at once instead of held.
    pub confirm: bool,
    /// Whether the place waits, was served, or has ended.
    pub status: PlaceStatus,
    /// Whether the place waits but could not be served even if all holds came back. Only cancellations or new stock can help it.
    pub is_final: bool,
    /// The public record of what happened to the place's ticket.
    pub mark: Mark,
    /// What its buyer has asked for since joining.
    pub flags: PlaceFlags,
    /// Who has changed the place's offer, or exchanged its order. An operator comes before a shop, and a shop before the buyer.
    pub exchanged_by: Option<Party>,
    /// The hash by which the buyer finds this place in the public roll.
    pub receipt: Receipt,
    /// The order that the place got or, after an exchange, the order that replaced it. Known only while the state remembers the order's
    /// idempotency key.
    pub order: Option<OrderRef>,
}

/// What only a few places have. All are false below level 16.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PlaceFlags {
    /// The buyer has asked to stay for the waiting list.
    pub stays: bool,
    /// The waiting list has begun, and she had not. She gets her rank back by joining again.
    pub has_lapsed: bool,
    /// She has paid and left the place, so her next join gets a new one.
    pub is_finished: bool,
}

impl PlaceFlags {
    pub(crate) fn byte(self) -> u8 {
        u8::from(self.stays) | u8::from(self.has_lapsed) << 1 | u8::from(self.is_finished) << 2
    }

    pub(crate) fn of_byte(byte: u8) -> Self {
        Self { stays: byte & 1 != 0, has_lapsed: byte & 2 != 0, is_finished: byte & 4 != 0 }
    }
}

/// The status of a place. Snapshots store the discriminants, so they must not change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PlaceStatus {
    /// The place waits for its turn.
    Waiting = 0,
    /// Too few units were free at the place's turn. It waits ahead of all later places.
    Aside = 1,
    /// The place got an order.
    Served = 2,
    /// The buyer left, but may return to the place until its turn comes.
    Left = 3,
    /// The place ended without an order: the buyer left and missed the turn, the place was removed or has lapsed, or its buyer was refused.
    Gone = 4,
    /// The place was skipped, because its order would have exceeded a limit of the buyer.
    OverLimit = 5,
    /// The place ended without an order, and its buyer cannot join this line again.
    Barred = 6,
}

/// What [barring](crate::OperatorCommand::Bar) a buyer from a waiting line does, or taking that back.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Barring {
    /// The buyer is barred.
    Barred,
    /// The buyer is barred, and keeps a held or confirmed order.
    BarredWithOrder,
    /// The place waits again.
    Restored,
    /// The place does not wait again, but its buyer may join.
    Lifted,
    /// The buyer is already as requested.
    Unchanged,
    /// The place has got its order, and stays as it is: its buyer is barred already, or the level is below 14.
    Served,
}

impl PlaceStatus {
    /// Whether the place still waits for units, before or after its turn.
    pub fn is_waiting(self) -> bool {
        matches!(self, Self::Waiting | Self::Aside)
    }
}
