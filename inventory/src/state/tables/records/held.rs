//! An order whose units are kept for its buyer.

use std::sync::OnceLock;

use crate::fast_codec::{Onto, Rest};
use crate::state::hashing::{Keyed, StateHash};
use crate::state::limits::SPARE_HOLDS;
use crate::state::prefetch::{prefetch_ahead, prefetch_from};
use crate::state::snapshot::bytes::SnapshotBytes;
use crate::state::tables::Shared;
use crate::{InlineText, Order, OrderOption, OrderOptions, OrderRef, Stamp};

/// A pointer to a hold, as stored in the table of holds. Each confirm removes a record and shifts the rest of its page, so the records are
/// kept small.
pub(in crate::state) type Hold = Shared<HeldOrder>;

/// A held order: its buyer, lines and other data, and the deadline of its hold. All of it is in one allocation, which begins with `until`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[repr(C)]
pub(in crate::state) struct HeldOrder {
    /// The hold's own deadline. Pauses move the real one: see `Inventory::deadline`.
    pub(in crate::state) until: Stamp,
    pub(in crate::state) extended: bool,
    pub(in crate::state) order: Order,
    /// Cached options of the order. A hold that was loaded from a snapshot gets them through [`MissingNotes`].
    pub(in crate::state) notes: OnceLock<HoldNotes>,
}

/// The options of a held order that are repeated in the response to a confirm, release or extension. Keeping them here saves each confirm a
/// read of the order log.
///
/// This is only a cache: it is not hashed, is not stored in snapshots, and affects no outcome.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HoldNotes {
    reference: Option<InlineText>,
    replaces: Option<OrderRef>,
}

impl HoldNotes {
    #[inline]
    fn of(options: &OrderOptions) -> Self {
        Self { reference: options.inline_reference().cloned(), replaces: options.replaces() }
    }

    /// Converts the cached reference and the id of the replaced order back into order options.
    pub fn options(&self) -> impl Iterator<Item = OrderOption> {
        self.reference.clone().map(OrderOption::Reference).into_iter().chain(self.replaces.map(OrderOption::Replaces))
    }
}

/// A hold that was loaded from a snapshot, and lacks its [notes](HoldNotes). Filling them in needs no lock of the state.
#[derive(Debug)]
pub struct MissingNotes(Hold);

impl MissingNotes {
    pub(in crate::state) fn check(hold: &Hold) -> Result<&HoldNotes, Self> {
        hold.notes.get().ok_or_else(|| Self(hold.clone()))
    }

    /// The held order.
    pub fn order(&self) -> OrderRef {
        self.0.order.at
    }

    /// Takes the notes from the options that history has for the order's acceptance.
    pub fn fill(self, options: &OrderOptions) {
        self.0.notes.get_or_init(|| HoldNotes::of(options));
    }
}

impl HeldOrder {
    /// The hold of a new order that has these `options`.
    #[inline]
    pub(in crate::state) fn new(order: &Order, until: Stamp, extended: bool, options: &OrderOptions) -> Self {
        Self { until, extended, order: order.clone(), notes: HoldNotes::of(options).into() }
    }

    /// Begins to load the hold into the processor's cache.
    #[inline]
    pub(in crate::state) fn prefetch(&self) {
        prefetch_from(&self.until, size_of::<Self>());
    }
}

/// The memory of the holds that ended last, which the next holds reuse while it is still in the processor's cache. Holds end in random
/// order, so the allocator would take several cache misses to collect and hand out each block.
///
/// It is no part of the replicated state, and its clone is empty.
#[derive(Default)]
pub(in crate::state) struct SpareHolds(Vec<Hold>);

impl SpareHolds {
    #[inline]
    pub(in crate::state) fn keep(&mut self, ended: Hold) {
        if self.0.len() < SPARE_HOLDS {
            self.0.push(ended);
        }
    }

    /// Moves `held` into a spare block, or else into a new one. A block that a snapshot or a reader still has is not reused.
    #[inline]
    pub(in crate::state) fn allocate(&mut self, held: HeldOrder) -> Hold {
        if let Some(mut spare) = self.0.pop()
            && let Some(block) = Hold::get_mut(&mut spare)
        {
            *block = held;
            if let Some(next) = self.0.last() {
                next.prefetch();
            }
            return spare;
        }
        let new = Hold::new(held);
        // The allocator usually places the next holds right after this one.
        prefetch_ahead(&new.until, size_of::<HeldOrder>());
        new
    }
}

impl Clone for SpareHolds {
    fn clone(&self) -> Self {
        Self::default()
    }
}

impl StateHash for Hold {
    /// Leaves out the order's buyer, lines and other data, because its `OrderRecord` already has a hash of them.
    #[inline]
    fn hash_into(&self, hash: &mut Keyed) {
        let HeldOrder { order: _, until, extended, notes: _ } = &**self;
        hash.u64(until.0).u64(u64::from(*extended));
    }
}

impl SnapshotBytes for Hold {
    /// At least one byte for each of the order's eight numbers and flags, and for the hold's two.
    const LEAST_BYTES: usize = 8 + 2;

    #[inline]
    fn write(&self, onto: &mut Onto<'_>) {
        let HeldOrder { order, until, extended, notes: _ } = &**self;
        onto.order(order);
        onto.number(until.0);
        onto.chunk([u8::from(*extended)]);
    }

    #[inline]
    fn read(rest: &mut Rest<'_>) -> Option<Self> {
        Some(Self::new(HeldOrder { order: rest.order()?, until: Stamp(rest.number()?), extended: rest.flag()?, notes: OnceLock::new() }))
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::fast_codec::testing::{number, order};
    use crate::state::snapshot::bytes::testing::reads_back;
    use crate::{KeyHash, LogIndex, NodeId, OrderLines};

    fn held() -> impl Strategy<Value = Hold> {
        (order(), number(), any::<bool>())
            .prop_map(|(order, until, extended)| Hold::new(HeldOrder { order, until: Stamp(until), extended, notes: OnceLock::new() }))
    }

    #[test]
    fn a_block_is_reused_only_if_nobody_else_has_it() {
        let (at, lines) = (OrderRef { index: LogIndex(1), position: 0 }, OrderLines::new());
        let order = Order { at, buyer: "ann".into(), lines, created: Stamp(0), node: NodeId(1), key: KeyHash(0), previous: None };
        let until = |stamp| HeldOrder::new(&order, Stamp(stamp), false, &OrderOptions::NONE);
        let mut spares = SpareHolds::default();
        let (shared, free) = (spares.allocate(until(1)), spares.allocate(until(2)));
        let address = std::ptr::from_ref::<HeldOrder>(&free);
        spares.keep(shared.clone());
        spares.keep(free);
        let (reused, new) = (spares.allocate(until(3)), spares.allocate(until(4)));
        assert_eq!(std::ptr::from_ref::<HeldOrder>(&reused), address);
        assert_eq!((&*shared, &*reused, &*new), (&until(1), &until(3), &until(4)));
    }

    proptest! {
        #[test]
        fn every_hold_reads_back(holds in prop::collection::vec(held(), 0..4)) {
            reads_back(&holds)?;
        }
    }
}
