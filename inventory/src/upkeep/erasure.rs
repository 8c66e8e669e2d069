//! The commands that erase a buyer. They list orders and places, so neither the log nor an act has the name.

use serde::{Deserialize, Serialize};

use super::MAX_ERASED_AT_ONCE;
use crate::planted::{self, Planted};
use crate::{BuyerHash, Fingerprint, OrderRef, PlaceRef};

/// Orders and places that lose their buyer. The serialized layout is frozen: never add a field.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Erasure {
    /// The orders.
    pub orders: Vec<OrderRef>,
    /// The places. The other tickets that their buyers have in the same lines go with them.
    pub places: Vec<PlaceRef>,
}

/// An erasure after which the orders follow the same rules as before. [`Inventory::erasing`](crate::Inventory::erasing) makes it. The
/// serialized layout is frozen: never add a field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BuyerErasure {
    /// What loses its buyer.
    pub erasure: Erasure,
    /// Whose counts a cancel of these orders lowers.
    pub buyer: BuyerHash,
    /// One for each order that the state remembers.
    pub contents: Vec<MaskedContent>,
}

/// The fingerprint of an order's content covers the buyer's name, so an erasure replaces it. The serialized layout is frozen: never add
/// a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MaskedContent {
    /// The order.
    pub order: OrderRef,
    /// The fingerprint that the state had when the node read the order.
    pub named: Fingerprint,
    /// That of the same content without the name. Zero if history has lost a part of the content.
    pub masked: Fingerprint,
}

impl Erasure {
    /// Cuts it into commands, which must be applied in this order.
    ///
    /// Places come first, so that none is served meanwhile. Orders come oldest first: a buyer's orders are found from the newest, and an
    /// erased one ends the search. So a repetition finds what a broken-off erasure has left.
    pub fn pieces(mut self) -> Vec<Self> {
        self.places.sort_unstable();
        self.orders.sort_unstable();
        if planted::is(Planted::EraseNewestFirst) {
            self.orders.reverse();
        }
        let (mut places, mut orders) = (self.places.into_iter(), self.orders.into_iter());
        let next = || {
            let places: Vec<_> = places.by_ref().take(MAX_ERASED_AT_ONCE).collect();
            let orders = orders.by_ref().take(MAX_ERASED_AT_ONCE - places.len()).collect();
            Some(Self { orders, places }).filter(|piece| piece.size() > 0)
        };
        std::iter::from_fn(next).collect()
    }

    pub(crate) fn size(&self) -> usize {
        self.orders.len() + self.places.len()
    }
}
