//! Cancel slots: an upper bound on the log index at which a confirmed order last returned units. This is all that the state knows about the
//! cancels of an order that it has forgotten.
//!
//! Each order's id hashes to one of [`CANCEL_SLOTS`] slots, and a slot stores the log index of the last cancel of any of its orders. So the
//! index reported for an order may be too late, but is never too early.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::state::hashing::{Domain, Keyed};
use crate::state::limits::CANCEL_SLOTS;
use crate::{LogIndex, OrderRef, Secret};

/// The table of cancel slots. The serialized layout is frozen and hashed: never add a field.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::state) struct Slots {
    /// The log index of the last entry before the slots began to record cancels. A slot that has recorded no cancel reports this index.
    /// Zero below [`Level::L9_YEARS`](crate::Level::L9_YEARS).
    before: LogIndex,
    last: Arc<BTreeMap<u64, LogIndex>>,
}

impl Slots {
    /// Creates empty slots that record the cancels after the entry `before`.
    pub(in crate::state) fn after(before: LogIndex) -> Self {
        Self { before, last: Arc::default() }
    }

    pub(in crate::state) fn are_kept(&self) -> bool {
        self.before > LogIndex(0)
    }

    pub(in crate::state) fn last(&self, secret: &Secret, order: OrderRef) -> LogIndex {
        self.last.get(&slot(secret, order)).copied().unwrap_or(self.before)
    }

    pub(in crate::state) fn note(&mut self, secret: &Secret, order: OrderRef, index: LogIndex) {
        if self.are_kept() {
            Arc::make_mut(&mut self.last).insert(slot(secret, order), index);
        }
    }
}

pub(in crate::state) fn slot(secret: &Secret, order: OrderRef) -> u64 {
    Keyed::new(secret, Domain::Slot).u64(order.index.0).u64(order.position.into()).narrow() % CANCEL_SLOTS
}
