//! The commands that erase a buyer. They list orders and places, so that neither the log nor the audit entry contains the buyer's name.

use serde::{Deserialize, Serialize};

use super::MAX_ERASED_AT_ONCE;
use crate::planted::planted;
use crate::{BuyerHash, Fingerprint, OrderRef, PlaceRef};

/// The orders and places from which a buyer is erased. The serialized layout is frozen: never add a field.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Erasure {
    /// The buyer's orders.
    pub orders: Vec<OrderRef>,
    /// The buyer's places in waiting lines. The buyer's other tickets in the same lines are erased too.
    pub places: Vec<PlaceRef>,
}

/// The command that erases a buyer without making the state forget the orders, so that they follow the same rules as before.
/// [`Inventory::erasing`](crate::Inventory::erasing) creates it. The serialized layout is frozen: never add a field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BuyerErasure {
    /// The orders and places from which the buyer is erased.
    pub erasure: Erasure,
    /// Hash of the buyer's name, so that a later cancel of these orders can lower the buyer's unit counts.
    pub buyer: BuyerHash,
    /// For each order that the state remembers, the new fingerprint of its content, which no longer covers the buyer's name.
    pub contents: Vec<MaskedContent>,
}

/// The old and new fingerprint of an erased order's content. The fingerprint covers the buyer's name, so an erasure must replace it.
/// The serialized layout is frozen: never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MaskedContent {
    /// The order whose fingerprint is replaced.
    pub order: OrderRef,
    /// The fingerprint that the state had when the node read the order.
    pub named: Fingerprint,
    /// The fingerprint of the same content without the name. Zero if history has lost part of the content.
    pub masked: Fingerprint,
}

impl Erasure {
    /// Splits the erasure into commands of bounded size, which must be applied in the returned order.
    ///
    /// Places come first, so that none is served meanwhile. Orders come oldest first, because the search for a buyer's orders starts at
    /// the newest and stops at an erased one. So a retry finds whatever an interrupted erasure has left.
    pub fn pieces(mut self) -> Vec<Self> {
        self.places.sort_unstable();
        self.orders.sort_unstable();
        planted!(EraseNewestFirst => self.orders.reverse());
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
