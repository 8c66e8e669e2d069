//! All SKUs, by id and by name. They are stored in copy-on-write chunks, which clones of the state share.

use std::sync::Arc;

use super::Shared;
use super::gradual_map::{GradualMap, HashedKey};
use crate::state::Sku;
use crate::state::hashing::{Domain, Keyed, StateHash};
use crate::state::limits::SKU_CHUNK;
use crate::{Secret, Settings, SkuId, codec};

/// Keyed hash of a SKU's name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
struct NameHash(u128);

impl HashedKey for NameHash {
    fn bits(self) -> u128 {
        self.0
    }
}

impl StateHash for SkuId {
    fn hash_into(&self, hash: &mut Keyed) {
        hash.u64(u64::from(self.0));
    }
}

/// A table of all SKUs. Only [`record`](Self::record), [`records`](Self::records) and [`numbers`](Self::numbers) include removed SKUs.
/// [`kept`](Self::kept) includes retired SKUs, but no other removed ones.
#[derive(Clone)]
pub(in crate::state) struct SkuTable {
    chunks: Vec<Shared<Vec<Sku>>>,
    /// Maps the name of each SKU that is not removed to its id.
    names: GradualMap<NameHash, SkuId>,
    /// The last retired SKU of each name.
    retired: GradualMap<NameHash, SkuId>,
    /// Sum of the hashes of all names and settings, as commands have set them.
    settings_sum: u128,
    secret: Secret,
}

impl SkuTable {
    pub(in crate::state) fn new(secret: Secret) -> Self {
        Self { chunks: Vec::new(), names: GradualMap::new(secret), retired: GradualMap::new(secret), settings_sum: 0, secret }
    }

    pub(in crate::state) fn len(&self) -> usize {
        self.names.len()
    }

    pub(in crate::state) fn id(&self, name: &str) -> Option<SkuId> {
        self.names.get(self.name_hash(name)).copied()
    }

    pub(in crate::state) fn retired_id(&self, name: &str) -> Option<SkuId> {
        self.retired.get(self.name_hash(name)).copied()
    }

    pub(in crate::state) fn get(&self, id: SkuId) -> Option<&Sku> {
        self.record(id).filter(|sku| !sku.removed)
    }

    pub(in crate::state) fn get_mut(&mut self, id: SkuId) -> Option<&mut Sku> {
        self.record_mut(id).filter(|sku| !sku.removed)
    }

    /// Looks up a SKU that may still have units: a live or a retired one. None for any other removed SKU.
    pub(in crate::state) fn kept(&self, id: SkuId) -> Option<&Sku> {
        self.record(id).filter(|sku| !sku.removed || sku.retired)
    }

    pub(in crate::state) fn kept_mut(&mut self, id: SkuId) -> Option<&mut Sku> {
        self.record_mut(id).filter(|sku| !sku.removed || sku.retired)
    }

    /// Marks a removed SKU as retired while a snapshot is loaded. Returns false if it is unknown, not removed, or already retired.
    pub(in crate::state) fn mark_retired(&mut self, id: SkuId) -> bool {
        let Some(sku) = self.record_mut(id).filter(|sku| sku.removed && !sku.retired) else { return false };
        sku.retired = true;
        let name = Arc::clone(&sku.name);
        self.retired.insert(self.name_hash(name.as_str()), id);
        true
    }

    /// Marks a SKU as having a shortfall (`is_short`) while a snapshot is loaded. Returns false if the SKU is unknown, not stopped, or
    /// already marked.
    pub(in crate::state) fn mark_short(&mut self, id: SkuId) -> bool {
        self.record_mut(id).is_some_and(|sku| sku.stopped.is_some() && !std::mem::replace(&mut sku.is_short, true))
    }

    pub(in crate::state) fn iter(&self) -> impl Iterator<Item = &Sku> {
        self.records().filter(|sku| !sku.removed)
    }

    /// A SKU, removed or not.
    pub(in crate::state) fn record(&self, id: SkuId) -> Option<&Sku> {
        let at = id.0 as usize;
        self.chunks.get(at / SKU_CHUNK)?.get(at % SKU_CHUNK)
    }

    /// All SKUs, also the removed ones.
    pub(in crate::state) fn records(&self) -> impl Iterator<Item = &Sku> {
        self.chunks.iter().flat_map(|chunk| chunk.iter())
    }

    /// How many SKU ids have been assigned. This is also the next id.
    pub(in crate::state) fn numbers(&self) -> u32 {
        self.chunks.last().and_then(|chunk| chunk.last()).map_or(0, |last| last.id.0.saturating_add(1))
    }

    /// Appends a SKU. Returns false if its id is not the next unused one, or if its name is taken.
    pub(in crate::state) fn push(&mut self, sku: Sku) -> bool {
        let name = self.name_hash(sku.name.as_str());
        if sku.id.0 != self.numbers() || !sku.removed && self.names.get(name).is_some() {
            return false;
        }
        if !sku.removed {
            self.names.insert(name, sku.id);
        }
        self.settings_sum = self.settings_sum.wrapping_add(self.settings_hash(&sku));
        match self.chunks.last_mut() {
            Some(chunk) if chunk.len() < SKU_CHUNK => Shared::make_mut(chunk).push(sku),
            _ => self.chunks.push(Shared::new(vec![sku])),
        }
        true
    }

    /// The only way to change settings. Any other change counts as corruption at the next snapshot.
    pub(in crate::state) fn set_settings(&mut self, id: SkuId, settings: Settings) {
        let hash = |table: &Self| table.record(id).map_or(0, |sku| table.settings_hash(sku));
        let before = hash(self);
        if let Some(sku) = self.get_mut(id) {
            sku.settings = Arc::new(settings);
        }
        self.settings_sum = self.settings_sum.wrapping_sub(before).wrapping_add(hash(self));
    }

    pub(in crate::state) fn settings_sum(&self) -> u128 {
        self.settings_sum
    }

    /// Hashes a SKU's name and settings as they are in memory.
    pub(in crate::state) fn settings_hash(&self, sku: &Sku) -> u128 {
        Keyed::new(&self.secret, Domain::Record).bytes(&codec::encode(&(sku.id, &*sku.name, &*sku.settings, &sku.settings.options))).wide()
    }

    /// Marks a SKU as removed and frees its name.
    pub(in crate::state) fn remove(&mut self, id: SkuId) {
        let Some(sku) = self.get_mut(id) else { return };
        sku.removed = true;
        let (name, is_retired) = (Arc::clone(&sku.name), sku.retired);
        let name = self.name_hash(name.as_str());
        self.names.remove(name);
        if is_retired {
            self.retired.insert(name, id);
        }
    }

    pub(in crate::state) fn chunk(&self, at: usize) -> Option<&[Sku]> {
        self.chunks.get(at).map(|chunk| chunk.as_slice())
    }

    pub(in crate::state) fn chunks(&self) -> usize {
        self.chunks.len()
    }

    fn record_mut(&mut self, id: SkuId) -> Option<&mut Sku> {
        let at = id.0 as usize;
        Shared::make_mut(self.chunks.get_mut(at / SKU_CHUNK)?).get_mut(at % SKU_CHUNK)
    }

    fn name_hash(&self, name: &str) -> NameHash {
        NameHash(Keyed::new(&self.secret, Domain::SkuName).bytes(name.as_bytes()).wide())
    }
}
