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
    /// The orders that were erased individually. Before `dropped_before`, at most those of the last drop are listed.
    listed: Arc<Pages<()>>,
    dropped_before: LogIndex,
    /// How many of `listed` are dropped.
    listed_dropped: usize,
    /// The refund records that are kept still name the payments of the dropped orders from this index on.
    payments_from: LogIndex,
}

impl ErasedOrders {
    /// Whether the order is erased, or is in the part of history that an operator has dropped.
    pub fn contains(&self, order: OrderRef) -> bool {
        order.index < self.dropped_before || self.is_listed(order)
    }

    /// Whether a refund record must not name the order's payment.
    pub(crate) fn hides_payment(&self, order: OrderRef) -> bool {
        order.index < self.payments_from || self.is_listed(order)
    }

    fn is_listed(&self, order: OrderRef) -> bool {
        Packed::try_new(order).is_some_and(|at| self.listed.get(at).is_some())
    }

    /// The number of erased orders, without those in the dropped part of history.
    pub fn len(&self) -> usize {
        self.listed.len() - self.listed_dropped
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
        self.payments_from = self.dropped_before;
        self.unlist_before(index);
        self.listed_dropped = self.count_dropped();
    }

    /// Like [`drop_before`](Self::drop_before), but the records that are kept keep their payments. A node may not have scrubbed those of
    /// erased orders from its files yet, so such orders stay listed until the next drop. They no longer count towards the limit.
    pub(in crate::state) fn drop_keeping_payments(&mut self, index: LogIndex) {
        self.unlist_before(self.dropped_before);
        self.dropped_before = self.dropped_before.max(index);
        self.listed_dropped = self.count_dropped();
    }

    fn unlist_before(&mut self, index: LogIndex) {
        let needless: Vec<Packed> = self.all().take_while(|order| order.index < index).filter_map(Packed::try_new).collect();
        // Remove the newest first, so that the pages shift as few records as possible.
        for at in needless.into_iter().rev() {
            self.pages_mut().remove(at);
        }
    }

    /// The index from which dropped orders have kept their payments, if any have.
    pub(in crate::state) fn payments_from(&self) -> Option<LogIndex> {
        (self.payments_from < self.dropped_before).then_some(self.payments_from)
    }

    /// Loads that index from a snapshot, after the begin of history. Returns false if it is invalid or repeated.
    pub(in crate::state) fn fill_payments_from(&mut self, index: LogIndex) -> bool {
        std::mem::replace(&mut self.payments_from, index) == self.dropped_before && index < self.dropped_before
    }

    /// Loads a page of a snapshot. Returns false if it is out of order.
    pub(in crate::state) fn push_page(&mut self, first: Packed, orders: Vec<(Packed, ())>) -> bool {
        self.listed_dropped += orders.iter().filter(|(at, ())| at.order().index < self.dropped_before).count();
        self.pages_mut().push_page(first, orders)
    }

    fn count_dropped(&self) -> usize {
        self.all().take_while(|order| order.index < self.dropped_before).count()
    }

    /// The erased orders, oldest first, without those in the dropped part of history.
    pub fn iter(&self) -> impl Iterator<Item = OrderRef> {
        self.all().skip(self.listed_dropped)
    }

    fn all(&self) -> impl Iterator<Item = OrderRef> {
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
        Self { listed: Arc::new(Pages::new(Secret([0; 16]))), dropped_before: LogIndex(0), listed_dropped: 0, payments_from: LogIndex(0) }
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
        (self.version(), self.payments_from, self.listed.sum()) == (other.version(), other.payments_from, other.listed.sum())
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
