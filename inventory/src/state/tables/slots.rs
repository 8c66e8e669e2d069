//! When a confirmed order last gave units back, at most: all that the state knows of the cancels of an order that it has forgotten.
//!
//! A hash of its id gives each order one of [`CANCEL_SLOTS`] slots, and a slot has the index of the last cancel of any of its orders. So
//! the answer for an order may be too late, but never too early.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::state::hashing::{Domain, Keyed};
use crate::state::limits::CANCEL_SLOTS;
use crate::{LogIndex, OrderRef, Secret};

/// Written and hashed as it is: never add a field.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::state) struct Slots {
    /// The last entry whose cancels no slot has. Zero below [`Level::YEARS`](crate::Level::YEARS).
    before: LogIndex,
    last: Arc<BTreeMap<u64, LogIndex>>,
}

impl Slots {
    /// Slots for the cancels after the entry `before`.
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
