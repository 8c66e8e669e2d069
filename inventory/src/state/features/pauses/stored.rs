//! Halts and pauses in snapshots, in the digest and in a restore.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{Pause, Pauses};
use crate::state::hashing::Keyed;
use crate::state::{Inventory, Sku};
use crate::{Halt, Level, Millis, SkuId, codec};

/// The part of a snapshot with the halt and the ended pauses of one SKU. The serialized layout is frozen: never add a field.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::state) struct HaltPart(SkuId, Option<Halt>, Option<Vec<Pause>>);

impl Pauses {
    pub(in crate::state) fn hash_into(&self, hash: &mut Keyed) {
        if !self.0.is_empty() {
            hash.bytes(&codec::encode(&*self.0));
        }
    }
}

impl Inventory {
    /// Moves all pauses earlier by `by`, like the holds. A call-off keeps its time, which history has too. Use it only in a restore.
    pub(in crate::state) fn set_pauses_back(&mut self, by: Millis) {
        for (id, ended) in Arc::make_mut(&mut self.pauses.0) {
            for pause in ended {
                (pause.began.stamp, pause.ended) = (pause.began.stamp.before(by), pause.ended.before(by));
            }
            if let Some(Sku { halt: Some(Halt::Paused(began)), .. }) = self.skus.get_mut(*id) {
                began.stamp = began.stamp.before(by);
            }
        }
    }

    /// The parts of a snapshot. A state without halts and pauses has none.
    pub(in crate::state) fn halt_parts(&self) -> impl Iterator<Item = HaltPart> {
        let parts = self.skus.records().map(|sku| HaltPart(sku.id, sku.halt, self.pauses.0.get(&sku.id).cloned()));
        parts.filter(|HaltPart(_, halt, ended)| halt.is_some() || ended.is_some())
    }

    /// Loads a part of a snapshot. Returns false if it is invalid.
    pub(in crate::state) fn fill_halt(&mut self, HaltPart(id, halt, ended): HaltPart) -> bool {
        let is_valid = self.level >= Level::HALTS && (ended.is_some() || matches!(halt, Some(Halt::CalledOff(_))));
        if let Some(ended) = ended {
            Arc::make_mut(&mut self.pauses.0).insert(id, ended);
        }
        is_valid && self.skus.get_mut(id).map(|sku| sku.halt = halt).is_some()
    }
}
