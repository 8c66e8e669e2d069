//! The orders whose buyer must not be shown in history: orders that were erased, and orders in the dropped part of history.

use std::fmt;
use std::sync::Arc;

use super::pages::{Packed, Pages};
use crate::fast_codec::{Onto, Rest};
use crate::state::hashing::{Keyed, StateHash};
use crate::state::snapshot::bytes::SnapshotBytes;
use crate::{LogIndex, OrderRef, Secret};

/// The erased orders. The set only grows. A clone copies one pointer.
#[derive(Clone)]
pub struct ErasedOrders {
    /// The orders that were erased individually. Only those from `dropped_before` on are listed.
    listed: Arc<Pages<()>>,
    dropped_before: LogIndex,
}

impl ErasedOrders {
    /// Whether the order is erased, or is in the part of history that an operator has dropped.
    pub fn contains(&self, order: OrderRef) -> bool {
        order.index < self.dropped_before || Packed::try_new(order).is_some_and(|at| self.listed.get(at).is_some())
    }

    /// The number of erased orders, without those in the dropped part of history.
    pub fn len(&self) -> usize {
        self.listed.len()
    }

    /// Whether no order is erased or dropped.
    pub fn is_empty(&self) -> bool {
        self.version() == Self::FIRST_VERSION
    }

    /// The version of the set while no order is erased or dropped.
    pub const FIRST_VERSION: (LogIndex, usize) = (LogIndex(0), 0);

    /// A version that increases with each change. Of two sets from the same cluster, the one with the higher version contains the other.
    pub fn version(&self) -> (LogIndex, usize) {
        (self.dropped_before, self.len())
    }

    /// All orders before this log index are dropped. Zero if no history was dropped.
    pub fn dropped_before(&self) -> LogIndex {
        self.dropped_before
    }

    /// Marks all orders before the entry `index` as dropped from history. Erased orders among them no longer need to be listed, so they
    /// stop counting towards the limit on erased orders.
    pub fn drop_before(&mut self, index: LogIndex) {
        self.dropped_before = self.dropped_before.max(index);
        let needless: Vec<Packed> = self.iter().take_while(|order| order.index < index).filter_map(Packed::try_new).collect();
        // Remove the newest first, so that the pages shift as few records as possible.
        for at in needless.into_iter().rev() {
            self.pages_mut().remove(at);
        }
    }

    /// The erased orders, oldest first, without those in the dropped part of history.
    pub fn iter(&self) -> impl Iterator<Item = OrderRef> {
        self.listed.page_keys().filter_map(|first| self.listed.page(first)).flat_map(|page| page.iter().map(|(at, ())| at.order()))
    }

    pub(in crate::state) fn pages(&self) -> &Pages<()> {
        &self.listed
    }

    pub(in crate::state) fn pages_mut(&mut self) -> &mut Pages<()> {
        Arc::make_mut(&mut self.listed)
    }
}

impl Default for ErasedOrders {
    /// An empty set. It hashes with a zero secret, because its checksum only has to show whether two sets differ.
    fn default() -> Self {
        Self { listed: Arc::new(Pages::new(Secret([0; 16]))), dropped_before: LogIndex(0) }
    }
}

impl FromIterator<OrderRef> for ErasedOrders {
    fn from_iter<I: IntoIterator<Item = OrderRef>>(orders: I) -> Self {
        let mut erased = Self::default();
        orders.into_iter().filter_map(Packed::try_new).for_each(|at| erased.pages_mut().insert(at, ()));
        erased
    }
}

impl PartialEq for ErasedOrders {
    fn eq(&self, other: &Self) -> bool {
        (self.version(), self.listed.sum()) == (other.version(), other.listed.sum())
    }
}

impl Eq for ErasedOrders {}

impl fmt::Debug for ErasedOrders {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} erased orders", self.len())
    }
}

impl StateHash for () {
    fn hash_into(&self, _: &mut Keyed) {}
}

impl SnapshotBytes for () {
    const LEAST_BYTES: usize = 0;

    fn write(&self, _: &mut Onto<'_>) {}

    fn read(_: &mut Rest<'_>) -> Option<Self> {
        Some(())
    }
}
