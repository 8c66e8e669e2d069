//! The ids of imported orders, so that a second run of an import enters nothing twice.
//!
//! An idempotency key is forgotten after a day, and a reference with its buyer or with dropped history. So the state keeps a keyed hash of
//! each id and its source, whatever becomes of the order. The hash ends when the order is taken back, or all its SKUs are retired or removed.

use serde::{Deserialize, Serialize};
use smallvec::SmallVec;

use super::hashing::{Keyed, StateHash};
use super::limits::MAX_IMPORTED;
use super::snapshot::bytes::SnapshotBytes;
use super::tables::gradual_map::GradualMap;
use super::tables::pages::Packed;
use super::{Fill, Inventory};
use crate::fast_codec::{Onto, Rest};
use crate::{KeyHash, OrderLine, OrderRef, Secret, SkuId};

#[derive(Clone)]
pub(super) struct Imports {
    by_id: GradualMap<KeyHash, Imported>,
    /// The shard in which the next tick looks for records to forget.
    cursor: usize,
}

/// An imported order and its goods.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Imported {
    order: Packed,
    skus: SmallVec<[SkuId; 4]>,
}

/// The part of a snapshot that follows the pages of imports. The serialized layout is frozen: never add a field.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct ImportsEnd {
    shards: usize,
    cursor: usize,
    pub(super) sum: u128,
}

impl Imports {
    pub(super) fn new(secret: Secret) -> Self {
        Self { by_id: GradualMap::new(secret), cursor: 0 }
    }

    pub(super) fn hash_into(&self, hash: &mut Keyed) {
        if !self.is_empty() {
            hash.u128(self.by_id.sum()).u64(self.cursor as u64);
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.by_id.len() == 0
    }

    pub(super) fn pages(&self) -> usize {
        self.by_id.pages()
    }

    pub(super) fn page(&self, at: usize) -> &[(KeyHash, Imported)] {
        self.by_id.page(at)
    }

    pub(super) fn end(&self) -> ImportsEnd {
        ImportsEnd { shards: self.by_id.shards(), cursor: self.cursor, sum: self.by_id.sum() }
    }

    /// Loads a page of a snapshot. Returns false if it is out of order.
    pub(super) fn push_page(&mut self, secret: Secret, records: Vec<(KeyHash, Imported)>) -> bool {
        if self.is_empty() {
            self.by_id = GradualMap::unfilled(secret);
        }
        !self.is_indexed() && self.by_id.push_page(records)
    }

    /// Indexes the loaded pages. Returns false if they differ from what was written.
    pub(super) fn finish(&mut self, &ImportsEnd { shards, cursor, sum }: &ImportsEnd) -> bool {
        self.cursor = cursor;
        !self.is_indexed() && self.by_id.place_all(shards) && self.by_id.sum() == sum && cursor < shards
    }

    /// False only while a snapshot is loaded.
    pub(super) fn is_indexed(&self) -> bool {
        self.by_id.shards() > 0
    }
}

impl Inventory {
    /// The order that was imported with this [hash](crate::Hashes::import).
    pub fn imported(&self, id: KeyHash) -> Option<OrderRef> {
        self.imports.by_id.get(id).filter(|imported| self.has_live_sku(imported)).map(|imported| imported.order.order())
    }

    /// The number of imported orders whose ids the state keeps, and its limit.
    pub fn fill_of_imports(&self) -> Fill {
        Fill { used: self.imports.by_id.len() as u64, limit: MAX_IMPORTED }
    }

    pub(super) fn note_import(&mut self, id: KeyHash, order: Packed, lines: &[OrderLine]) {
        self.imports.by_id.insert(id, Imported { order, skus: lines.iter().map(|line| line.sku).collect() });
    }

    /// Frees the records of one shard whose SKUs are all gone.
    pub(super) fn forget_imports(&mut self) {
        if self.imports.is_empty() {
            return;
        }
        let shard = self.imports.by_id.sorted_shard(self.imports.cursor);
        let ended: Vec<KeyHash> = shard.into_iter().filter(|(_, imported)| !self.has_live_sku(imported)).map(|(id, _)| id).collect();
        for id in ended {
            self.imports.by_id.remove(id);
        }
        self.imports.cursor = (self.imports.cursor + 1) % self.imports.by_id.shards();
        self.reset_empty_imports();
    }

    pub(super) fn forget_import(&mut self, id: KeyHash) {
        self.imports.by_id.remove(id);
        self.reset_empty_imports();
    }

    /// A snapshot has nothing of an empty table, so it must equal a new one.
    fn reset_empty_imports(&mut self) {
        if self.imports.is_empty() {
            self.imports = Imports::new(*self.secret());
        }
    }

    fn has_live_sku(&self, imported: &Imported) -> bool {
        imported.skus.iter().any(|sku| self.skus.get(*sku).is_some())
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
