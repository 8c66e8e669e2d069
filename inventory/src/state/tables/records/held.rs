//! An order whose units are kept for its buyer.

use std::hint::black_box;
use std::sync::{Arc, OnceLock};

use crate::fast_codec::{Onto, Rest};
use crate::state::hashing::{Keyed, StateHash};
use crate::state::prefetch::{prefetch_ahead, prefetch_one};
use crate::state::snapshot::bytes::SnapshotBytes;
use crate::state::tables::Shared;
use crate::{Order, OrderOption, OrderOptions, OrderRef, Stamp};

/// A pointer to a hold, as stored in the table of holds. Each confirm removes a record and shifts the rest of its page, so the records are
/// kept small.
pub(in crate::state) type Hold = Shared<HeldOrder>;

/// A held order: its buyer, lines and other data, and the deadline of its hold.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::state) struct HeldOrder {
    pub(in crate::state) order: Arc<Order>,
    /// The hold's own deadline. Pauses move the real one: see `Inventory::deadline`.
    pub(in crate::state) until: Stamp,
    pub(in crate::state) extended: bool,
    /// Cached options of the order. A hold that was loaded from a snapshot gets them through [`MissingNotes`].
    pub(in crate::state) notes: OnceLock<HoldNotes>,
}

/// The options of a held order that are repeated in the response to a confirm, release or extension. Keeping them here saves each confirm a
/// read of the order log.
///
/// This is only a cache: it is not hashed, is not stored in snapshots, and affects no outcome.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HoldNotes {
    reference: Option<Arc<str>>,
    replaces: Option<OrderRef>,
}

impl HoldNotes {
    #[inline]
    fn of(options: &OrderOptions) -> Self {
        let reference = options.iter().find_map(|option| if let OrderOption::Reference(text) = option { Some(text) } else { None });
        Self { reference: reference.cloned(), replaces: options.replaces() }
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
        let order = Arc::new(order.clone());
        // The allocator usually places the next orders right after this one, so prefetch that memory.
        prefetch_ahead(&order.created, size_of::<Order>());
        Self { order, until, extended, notes: HoldNotes::of(options).into() }
    }

    /// Loads the memory that ending these holds will touch into the processor's cache. Each pass follows one pointer of every hold, so
    /// that the cache misses overlap.
    #[inline]
    pub(in crate::state) fn prefetch(holds: &[&Hold]) {
        for hold in holds {
            prefetch_one(&hold.order);
            prefetch_one(&hold.notes);
            prefetch_one(&hold.extended);
        }
        for hold in holds {
            let Order { at, buyer, lines, key, previous, .. } = &*hold.order;
            prefetch_one(at);
            prefetch_one(buyer);
            prefetch_one(lines);
            prefetch_one(key);
            prefetch_one(previous);
        }
        for hold in holds {
            black_box((Arc::strong_count(&hold.order), hold.notes.get().and_then(|notes| notes.reference.as_ref()).map(Arc::strong_count)));
        }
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
        Some(Self::new(HeldOrder {
            order: Arc::new(rest.order()?),
            until: Stamp(rest.number()?),
            extended: rest.flag()?,
            notes: OnceLock::new(),
        }))
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::fast_codec::testing::{number, order};
    use crate::state::snapshot::bytes::testing::reads_back;

    fn held() -> impl Strategy<Value = Hold> {
        (order(), number(), any::<bool>()).prop_map(|(order, until, extended)| {
            Hold::new(HeldOrder { order: Arc::new(order), until: Stamp(until), extended, notes: OnceLock::new() })
        })
    }

    proptest! {
        #[test]
        fn every_hold_reads_back(holds in prop::collection::vec(held(), 0..4)) {
            reads_back(&holds)?;
        }
    }
}
