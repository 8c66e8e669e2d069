//! Orders that staff enter or import, and the ids of imported ones, so that a second run of an import enters nothing twice.
//!
//! An idempotency key is forgotten after a day, and a reference with its buyer or with dropped history. So the state keeps a keyed hash of
//! each id and its source, whatever becomes of the order. The hash ends when the order is taken back, or all its SKUs are retired or removed.
//!
//! | file | holds |
//! |---|---|
//! | `entered` | what an entered order has besides an ordinary one |
//! | `take_back` | undoing the import of an order |
//! | `stored` | snapshots and digest |

mod entered;
mod honour;
mod stored;
mod take_back;

use smallvec::SmallVec;

pub(in crate::state) use stored::ImportsEnd;

use crate::state::Inventory;
use crate::state::tables::gradual_map::GradualMap;
use crate::state::tables::pages::Packed;
use crate::{KeyHash, OrderLine, OrderRef, Secret, SkuId};

#[derive(Clone)]
pub(in crate::state) struct Imports {
    by_id: GradualMap<KeyHash, Imported>,
    /// The shard in which the next tick looks for records to forget.
    cursor: usize,
}

/// An imported order and its goods.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::state) struct Imported {
    order: Packed,
    skus: SmallVec<SkuId, 4>,
}

impl Imports {
    pub(in crate::state) fn new(secret: Secret) -> Self {
        Self { by_id: GradualMap::new(secret), cursor: 0 }
    }

    pub(in crate::state) fn is_empty(&self) -> bool {
        self.by_id.len() == 0
    }
}

impl Inventory {
    /// The order that was imported with this [hash](crate::Hashes::import).
    pub fn imported(&self, id: KeyHash) -> Option<OrderRef> {
        self.imports.by_id.get(id).filter(|imported| self.has_live_sku(imported)).map(|imported| imported.order.order())
    }

    fn note_import(&mut self, id: KeyHash, order: Packed, lines: &[OrderLine]) {
        self.imports.by_id.insert(id, Imported { order, skus: lines.iter().map(|line| line.sku).collect() });
    }

    /// Frees the records of one shard whose SKUs are all gone.
    pub(in crate::state) fn forget_imports(&mut self) {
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

    fn forget_import(&mut self, id: KeyHash) {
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
