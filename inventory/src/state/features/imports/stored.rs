//! The ids of imported orders in snapshots and in the digest, and how full their table is.

use serde::{Deserialize, Serialize};
use smallvec::SmallVec;

use super::{Imported, Imports};
use crate::fast_codec::Onto;
use crate::fast_codec::Rest;
use crate::state::hashing::{Keyed, StateHash};
use crate::state::limits::MAX_IMPORTED;
use crate::state::snapshot::bytes::SnapshotBytes;
use crate::state::tables::gradual_map::GradualMap;
use crate::state::tables::pages::Packed;
use crate::state::{Fill, Inventory};
use crate::{KeyHash, Secret, SkuId};

/// The part of a snapshot that follows the pages of imports. The serialized layout is frozen: never add a field.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::state) struct ImportsEnd {
    shards: usize,
    cursor: usize,
    pub(in crate::state) sum: u128,
}

impl Imports {
    pub(in crate::state) fn hash_into(&self, hash: &mut Keyed) {
        if !self.is_empty() {
            hash.u128(self.by_id.sum()).u64(self.cursor as u64);
        }
    }

    pub(in crate::state) fn pages(&self) -> usize {
        self.by_id.pages()
    }

    pub(in crate::state) fn page(&self, at: usize) -> &[(KeyHash, Imported)] {
        self.by_id.page(at)
    }

    pub(in crate::state) fn end(&self) -> ImportsEnd {
        ImportsEnd { shards: self.by_id.shards(), cursor: self.cursor, sum: self.by_id.sum() }
    }

    /// Loads a page of a snapshot. Returns false if it is out of order.
    pub(in crate::state) fn push_page(&mut self, secret: Secret, records: Vec<(KeyHash, Imported)>) -> bool {
        if self.is_empty() {
            self.by_id = GradualMap::unfilled(secret);
        }
        !self.is_indexed() && self.by_id.push_page(records)
    }

    /// Indexes the loaded pages. Returns false if they differ from what was written.
    pub(in crate::state) fn finish(&mut self, &ImportsEnd { shards, cursor, sum }: &ImportsEnd) -> bool {
        self.cursor = cursor;
        !self.is_indexed() && self.by_id.place_all(shards) && self.by_id.sum() == sum && cursor < shards
    }

    /// False only while a snapshot is loaded.
    pub(in crate::state) fn is_indexed(&self) -> bool {
        self.by_id.shards() > 0
    }
}

impl Inventory {
    /// The number of imported orders whose ids the state keeps, and its limit.
    pub fn fill_of_imports(&self) -> Fill {
        Fill { used: self.imports.by_id.len() as u64, limit: MAX_IMPORTED }
    }
}

impl StateHash for Imported {
    fn hash_into(&self, hash: &mut Keyed) {
        let Self { order, skus } = self;
        hash.u64(order.0).u64(skus.len() as u64);
        for sku in skus {
            sku.hash_into(hash);
        }
    }
}

impl SnapshotBytes for Imported {
    const LEAST_BYTES: usize = Packed::LEAST_BYTES + 1;

    fn write(&self, onto: &mut Onto<'_>) {
        let Self { order, skus } = self;
        order.write(onto);
        onto.number(skus.len() as u64);
        for sku in skus {
            onto.number(sku.0.into());
        }
    }

    fn read(rest: &mut Rest<'_>) -> Option<Self> {
        let (order, mut skus) = (Packed::read(rest)?, SmallVec::new());
        for _ in 0..rest.number()? {
            skus.push(SkuId(rest.number()?.try_into().ok()?));
        }
        Some(Self { order, skus })
    }
}
