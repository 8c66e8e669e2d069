//! The orders whose buyers were erased.

use std::fmt;
use std::sync::Arc;

use super::pages::{Packed, Pages};
use crate::plain::{Onto, Rest};
use crate::state::hashing::{Keyed, StateHash};
use crate::state::snapshot::bytes::SnapshotBytes;
use crate::{OrderRef, Secret};

/// The erased orders. The set only grows. A clone copies one pointer.
#[derive(Clone)]
pub struct ErasedOrders(Arc<Pages<()>>);

impl ErasedOrders {
    /// Whether the order is erased.
    pub fn contains(&self, order: OrderRef) -> bool {
        Packed::try_new(order).is_some_and(|at| self.0.get(at).is_some())
    }

    /// Their number.
    pub fn len(&self) -> usize {
        self.0.len()
    }

    /// Whether no order is erased.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// All of them, oldest first.
    pub fn iter(&self) -> impl Iterator<Item = OrderRef> {
        self.0.page_keys().filter_map(|first| self.0.page(first)).flat_map(|page| page.iter().map(|(at, ())| at.order()))
    }

    pub(in crate::state) fn pages(&self) -> &Pages<()> {
        &self.0
    }

    pub(in crate::state) fn pages_mut(&mut self) -> &mut Pages<()> {
        Arc::make_mut(&mut self.0)
    }
}

impl Default for ErasedOrders {
    /// The sum of the pages needs no secret: it only shows whether two sets differ.
    fn default() -> Self {
        Self(Arc::new(Pages::new(Secret([0; 16]))))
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
        (self.len(), self.0.sum()) == (other.len(), other.0.sum())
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
