//! The public state of a waiting line.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::{LineTerms, LogIndex, MAX_NOTICE_CHARS, Millis, MoreTerms, Rank, SkuId, Stamp};

/// The public state of a waiting line at one applied log index. It names no buyer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Board {
    /// The presale that the line belongs to. `None` for the SKU's own line.
    pub presale: Option<Box<str>>,
    /// The rules by which the line serves its buyers.
    pub terms: LineTerms,
    /// Its other terms.
    pub more: MoreTerms,
    /// When its waiting list began.
    pub list_began: Option<Stamp>,
    /// Number of tickets issued so far, one for each join.
    pub joined: u32,
    /// Number of places that still wait, including those counted in `aside`.
    pub waiting: u32,
    /// Number of places whose turn has come but that still wait for units. They are served before the places whose turn has not come.
    pub aside: u32,
    /// Places that got an order.
    pub served: u32,
    /// Places that were removed.
    pub removed: u32,
    /// The counts above zero of what has changed since the draw closed. `None` before that, and below level 14.
    pub changes: Option<BTreeMap<DrawChange, u64>>,
    /// Units of orders that staff have entered past the line.
    pub passed: u64,
    /// How often buyers and shops have changed the choices of a waiting place.
    pub choices_changed: u64,
    /// The next position in the serving order: the first one whose turn has not come.
    pub front: Rank,
    /// The hash of the draw's secret, which is published in advance: see [`draw_commitment`](crate::draw_commitment). `None` in a
    /// first-come, first-served line.
    pub commitment: Option<[u8; 32]>,
    /// The hash chain over all receipts so far. Once the draw has closed (`frozen` is set), it covers only the receipts in the draw.
    pub roll: [u8; 32],
    /// Number of tickets in the draw, once it has closed.
    pub frozen: Option<u32>,
    /// The draw, once it is made.
    pub drawn: Option<Drawn>,
    /// Whether an operator has ended the line.
    pub ended: bool,
    /// The shortest hold time of any offer that the line has made since [`Level::L6_SAFEGUARDS`](crate::Level::L6_SAFEGUARDS).
    pub shortest_offer: Option<Millis>,
    /// Free units of the SKU. For a sale, this is capped by the free units of its goods. A presale's line counts only what it may sell.
    pub available: u64,
    /// Held units of the SKU, which become available again if their holds end.
    pub held: u64,
    /// Whether only cancellations or new stock can help: nothing is held, and the free units are none or too few for each waiting place.
    pub is_final: bool,
    /// All goods of a sale that the line sells, ascending. Empty for any other SKU.
    pub choices: Vec<ChoiceBoard>,
    /// The best that is left of a sale, and of each sale under it that a place has chosen. Empty below level 16.
    pub best: Vec<ChoiceBoard>,
    /// The goods and choices that the line does not serve because of a pause.
    pub held_back: BTreeSet<SkuId>,
}

/// The public state of one SKU that buyers can choose in a sale's waiting line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ChoiceBoard {
    /// The SKU that buyers can choose.
    pub sku: SkuId,
    /// Number of waiting places that have this SKU among their choices.
    pub waiting: u32,
    /// The minimum of the free units of this SKU and of the sales above it.
    pub available: u64,
    /// Held units that could become available for this SKU again.
    pub held: u64,
    /// Whether this SKU can serve none of the places that wait for it, even if all holds come back. If no place waits for it: whether
    /// no unit can become available.
    pub is_final: bool,
    /// The highest rank (position in the serving order) among the places that were served with this SKU.
    pub served_to: Option<Rank>,
}

/// What can change a draw that has closed. The serialized layout is frozen: append variants.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum DrawChange {
    /// The SKUs under the sale.
    Items,
    /// An opening or closing time.
    Hours,
    /// A stock, a capacity, or the number of blocked seats.
    Stock,
    /// The presales.
    Presales,
    /// A limit per buyer, a rule for holds, or the terms of the line.
    Limits,
    /// A close, a pause or a call-off began or ended.
    Halts,
    /// Places were removed, or put back.
    Removals,
    /// A unit was taken other than by an offer.
    Units,
    /// A shop or an operator returned a unit that the line had not offered.
    Returns,
}

impl DrawChange {
    /// Its name on the public board.
    pub fn word(self) -> &'static str {
        match self {
            Self::Items => "items",
            Self::Hours => "hours",
            Self::Stock => "stock",
            Self::Presales => "presales",
            Self::Limits => "limits",
            Self::Halts => "halts",
            Self::Removals => "removals",
            Self::Units => "units",
            Self::Returns => "returns",
        }
    }
}

/// A draw that was made. The serialized layout is frozen: never add a field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Drawn {
    /// The secret whose hash was published as the commitment. It is public after the draw.
    pub secret: [u8; 32],
    /// The beacon's number; `None` if the draw used no beacon.
    pub number: Option<Box<str>>,
    /// The seed that determines the serving order: see [`draw_seed`](crate::draw_seed).
    pub seed: [u8; 32],
    /// Index of the entry that made the draw.
    pub index: LogIndex,
    /// Stamp of that entry.
    pub stamp: Stamp,
}

/// What the merchant tells the buyers in a line. The serialized layout is frozen and hashed: never add a field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Notice {
    /// Plain text.
    pub text: Box<str>,
    /// Stamp of the entry that posted this text.
    pub posted_at: Stamp,
}

/// Whether a [`Notice`] can have this text.
pub fn is_notice_text(text: &str) -> bool {
    (1..=MAX_NOTICE_CHARS).contains(&text.chars().count()) && !text.contains(char::is_control)
}
