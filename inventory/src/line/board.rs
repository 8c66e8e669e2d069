//! What everybody may know of a line.

use serde::{Deserialize, Serialize};

use crate::{LineTerms, LogIndex, Millis, Rank, SkuId, Stamp};

/// A line at one applied index. It names no buyer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Board {
    /// Its terms.
    pub terms: LineTerms,
    /// Number of tickets given.
    pub joined: u32,
    /// Places that wait, also those set aside.
    pub waiting: u32,
    /// Places that are set aside. They wait ahead of the front.
    pub aside: u32,
    /// Places that got an order.
    pub served: u32,
    /// Places that were removed.
    pub removed: u32,
    /// The first rank that has not had its turn.
    pub front: Rank,
    /// The [`draw_commitment`](crate::draw_commitment); none in a line of arrival.
    pub commitment: Option<[u8; 32]>,
    /// The chain of all receipts so far; once `frozen`, of those in the draw.
    pub roll: [u8; 32],
    /// Number of tickets in the draw, once it has closed.
    pub frozen: Option<u32>,
    /// The draw, once it is made.
    pub drawn: Option<Drawn>,
    /// Whether an operator has ended it.
    pub ended: bool,
    /// The shortest time for which an offer was held, of those since [`Level::SAFEGUARDS`](crate::Level::SAFEGUARDS).
    pub shortest_offer: Option<Millis>,
    /// Free units of the SKU; of a sale, as far as its goods have them.
    pub available: u64,
    /// Held units of the SKU. They may come back.
    pub held: u64,
    /// Whether only cancellations or new stock can help: nothing is held, and the free units are none or too few for each waiting place.
    pub is_final: bool,
    /// All goods of a sale, ascending. Empty for any other SKU.
    pub choices: Vec<ChoiceBoard>,
}

/// Goods of a sale, in that sale's line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ChoiceBoard {
    /// The goods.
    pub sku: SkuId,
    /// Waiting places that name them among their choices.
    pub waiting: u32,
    /// The least free units on their path.
    pub available: u64,
    /// Units that could come back to them.
    pub held: u64,
    /// Whether they can serve nobody who waits for them, even if all holds come back. While nobody does: whether nothing can be left.
    pub is_final: bool,
    /// The highest rank that has got them.
    pub served_to: Option<Rank>,
}

/// A draw that was made. The serialized layout is frozen: never add a field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Drawn {
    /// The bytes behind the commitment, public from now on.
    pub secret: [u8; 32],
    /// The beacon's number; none if the line drew itself.
    pub number: Option<Box<str>>,
    /// The [`draw_seed`](crate::draw_seed).
    pub seed: [u8; 32],
    /// The entry that made it.
    pub index: LogIndex,
    /// Stamp of that entry.
    pub stamp: Stamp,
}
