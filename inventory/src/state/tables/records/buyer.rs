//! What the state knows of a buyer: the units bought of each SKU, the number of remembered idempotency keys, and the latest order.
//!
//! A buyer's orders are a linked list through the order log, and its head is here: see [`Order::previous`](crate::Order::previous).

use crate::fast_codec::{Onto, Rest};
use crate::state::hashing::{Keyed, StateHash};
use crate::state::snapshot::bytes::SnapshotBytes;
use crate::state::tables::pages::Packed;
use crate::{OrderLine, SkuId};

/// Units of one SKU that a buyer has, held and confirmed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::state) struct Bought {
    pub(in crate::state) sku: SkuId,
    pub(in crate::state) units: u32,
}

/// The record of one buyer, from which per-buyer limits are enforced.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::state) struct Buyer {
    /// How many of this buyer's idempotency keys are remembered.
    pub(in crate::state) keys: u32,
    /// The buyer's latest order.
    pub(in crate::state) latest: Packed,
    /// The buyer's units of the first SKU bought. They are stored inline, because most buyers buy no other SKU.
    pub(in crate::state) first: Option<Bought>,
    /// The buyer's units of further SKUs, in ascending order of SKU id. Boxed to keep the usual record small. Never an empty list.
    #[allow(clippy::box_collection)]
    pub(in crate::state) more: Option<Box<Vec<Bought>>>,
}

impl Buyer {
    pub(in crate::state) fn new(latest: Packed) -> Self {
        Self { keys: 0, latest, first: None, more: None }
    }

    /// A new buyer with a first order.
    pub(in crate::state) fn bought_first(order: Packed, lines: &[OrderLine]) -> Self {
        let mut buyer = Self::new(order);
        buyer.note(order, lines);
        buyer
    }

    /// Adds a new order: counts its units and its idempotency key, and makes it the latest order.
    pub(in crate::state) fn note(&mut self, order: Packed, lines: &[OrderLine]) {
        self.keys += 1;
        self.latest = order;
        for line in lines {
            self.add(line.sku, line.units);
        }
    }

    pub(in crate::state) fn units(&self, sku: SkuId) -> u32 {
        self.bought().find(|bought| bought.sku == sku).map_or(0, |bought| bought.units)
    }

    pub(in crate::state) fn bought(&self) -> impl Iterator<Item = &Bought> {
        self.first.iter().chain(self.more.iter().flat_map(|more| more.iter()))
    }

    pub(in crate::state) fn add(&mut self, sku: SkuId, units: u32) {
        if let Some(bought) = self.slot(sku) {
            bought.units = bought.units.saturating_add(units);
        } else if self.first.is_none() {
            self.first = Some(Bought { sku, units });
        } else {
            let more = self.more.get_or_insert_default();
            let at = more.partition_point(|bought| bought.sku < sku);
            more.insert(at, Bought { sku, units });
        }
    }

    /// Subtracts returned units, stopping at zero, because the count may have been forgotten since the order.
    pub(in crate::state) fn subtract(&mut self, sku: SkuId, units: u32) {
        if let Some(bought) = self.slot(sku) {
            bought.units = bought.units.saturating_sub(units);
        }
        self.keep(|bought| bought.units > 0);
    }

    /// Keeps only the per-SKU counts for which `wanted` is true.
    pub(in crate::state) fn keep(&mut self, wanted: impl Fn(&Bought) -> bool) {
        self.first = self.first.filter(&wanted);
        if let Some(more) = &mut self.more {
            more.retain(|bought| wanted(bought));
            if more.is_empty() {
                self.more = None;
            }
        }
    }

    /// Whether the record is in canonical form: `more` is `None` instead of an empty list. Equal buyers must serialize to equal bytes.
    pub(in crate::state) fn is_normal(&self) -> bool {
        self.more.as_ref().is_none_or(|more| !more.is_empty())
    }

    /// Whether the record can be dropped: it counts no remembered idempotency keys and no units, and has only the id of the latest order.
    pub(in crate::state) fn is_forgettable(&self) -> bool {
        self.keys == 0 && self.first.is_none() && self.more.is_none()
    }

    fn slot(&mut self, sku: SkuId) -> Option<&mut Bought> {
        self.first.iter_mut().chain(self.more.iter_mut().flat_map(|more| more.iter_mut())).find(|bought| bought.sku == sku)
    }
}

impl StateHash for Buyer {
    #[inline]
    fn hash_into(&self, hash: &mut Keyed) {
        let Self { keys, latest, first: _, more: _ } = self;
        hash.u64(u64::from(*keys)).u64(latest.0);
        for Bought { sku, units } in self.bought() {
            hash.u64(u64::from(sku.0) << 32 | u64::from(*units));
        }
    }
}

impl SnapshotBytes for Buyer {
    const LEAST_BYTES: usize = 1 + Packed::LEAST_BYTES + 1 + 1;

    #[inline]
    fn write(&self, onto: &mut Onto<'_>) {
        let Self { keys, latest, first, more } = self;
        onto.number((*keys).into());
        latest.write(onto);
        onto.chunk([first.is_some().into()]);
        onto.number(more.as_ref().map_or(0, |more| more.len() as u64));
        for Bought { sku, units } in self.bought() {
            onto.number(sku.0.into());
            onto.number((*units).into());
        }
    }

    #[inline]
    fn read(rest: &mut Rest<'_>) -> Option<Self> {
        let (keys, latest) = (rest.narrow()?, Packed::read(rest)?);
        let (has_first, more) = (rest.flag()?, rest.number()?);
        let mut buyer = Self { keys, latest, first: None, more: None };
        if has_first {
            buyer.first = Some(bought(rest)?);
        }
        for _ in 0..more {
            buyer.more.get_or_insert_default().push(bought(rest)?);
        }
        Some(buyer)
    }
}

fn bought(rest: &mut Rest<'_>) -> Option<Bought> {
    Some(Bought { sku: SkuId(rest.narrow()?), units: rest.narrow()? })
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::BuyerHash;
    use crate::state::snapshot::bytes::testing::{packed, reads_back};

    fn buyer() -> impl Strategy<Value = (BuyerHash, Buyer)> {
        let bought = || (any::<u32>(), 0_u32..300).prop_map(|(sku, units)| Bought { sku: SkuId(sku), units });
        let more = prop_oneof![Just(None), prop::collection::vec(bought(), 1..4).prop_map(|more| Some(Box::new(more)))];
        (any::<u128>(), 0_u32..300, packed(), prop::option::of(bought()), more)
            .prop_map(|(buyer, keys, latest, first, more)| (BuyerHash(buyer), Buyer { keys, latest, first, more }))
    }

    proptest! {
        #[test]
        fn every_buyer_reads_back(buyers in prop::collection::vec(buyer(), 0..9)) {
            reads_back(&buyers)?;
        }
    }

    #[test]
    fn a_count_of_skus_that_do_not_follow_is_refused() {
        let mut bytes = Vec::new();
        Buyer::new(Packed(1)).write(&mut Onto(&mut bytes));
        bytes.truncate(bytes.len() - 1);
        Onto(&mut bytes).number(u64::MAX);
        assert_eq!(Buyer::read(&mut Rest(&bytes)), None);
    }
}
