//! Halts, pauses, outages and postponements in snapshots, in the digest and in a restore.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::outage::Outages;
use super::{Pause, Pauses};
use crate::state::hashing::Keyed;
use crate::state::{Inventory, Sku};
use crate::{Halt, Level, Millis, SkuId, codec};

/// The part of a snapshot with the halt and the ended pauses of one SKU. The serialized layout is frozen: never add a field.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::state) struct HaltPart(SkuId, Option<Halt>, Option<Vec<Pause>>);

/// A part of a snapshot. The serialized layout is frozen and hashed: append variants, but never add a field.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::state) enum ClockStopPart {
    Outages(Outages),
    Postponed(SkuId, Vec<Pause>),
}

impl Pause {
    pub(super) fn set_back(&mut self, by: Millis) {
        (self.began.stamp, self.ended) = (self.began.stamp.before(by), self.ended.before(by));
    }
}

impl Pauses {
    pub(in crate::state) fn clock_stop_parts(&self) -> impl Iterator<Item = ClockStopPart> {
        let outages = (*self.outages != Outages::default()).then(|| ClockStopPart::Outages(Outages::clone(&self.outages)));
        outages.into_iter().chain(self.postponed.iter().map(|(sku, all)| ClockStopPart::Postponed(*sku, all.clone())))
    }

    /// Loads a part of a snapshot. Returns false if it is invalid, or repeats another.
    pub(in crate::state) fn fill_clock_stops(&mut self, part: ClockStopPart) -> bool {
        match part {
            ClockStopPart::Outages(outages) => {
                outages.is_valid() && *std::mem::replace(&mut self.outages, Arc::new(outages)) == Outages::default()
            }
            ClockStopPart::Postponed(sku, all) => Arc::make_mut(&mut self.postponed).insert(sku, all).is_none(),
        }
    }

    pub(in crate::state) fn hash_into(&self, hash: &mut Keyed) {
        if !self.by_sku.is_empty() {
            hash.bytes(&codec::encode(&*self.by_sku));
        }
        for part in self.clock_stop_parts() {
            hash.bytes(&codec::encode(&part));
        }
    }
}

impl Inventory {
    /// Moves all pauses earlier by `by`, like the holds. A call-off keeps its time, which history has too. Use it only in a restore.
    pub(in crate::state) fn set_pauses_back(&mut self, by: Millis) {
        for (id, ended) in Arc::make_mut(&mut self.pauses.by_sku) {
            for pause in ended {
                pause.set_back(by);
            }
            if let Some(Sku { halt: Some(Halt::Paused(began)), .. }) = self.skus.get_mut(*id) {
                began.stamp = began.stamp.before(by);
            }
        }
        Arc::make_mut(&mut self.pauses.outages).set_back(by);
        for pause in Arc::make_mut(&mut self.pauses.postponed).values_mut().flatten() {
            // An opening that is still to come is a date, which stays.
            let opening = Some(pause.ended).filter(|ended| *ended > self.clock + by);
            pause.set_back(by);
            pause.ended = opening.unwrap_or(pause.ended);
        }
    }

    /// The parts of a snapshot. A state without halts and pauses has none.
    pub(in crate::state) fn halt_parts(&self) -> impl Iterator<Item = HaltPart> {
        let parts = self.skus.records().map(|sku| HaltPart(sku.id, sku.halt, self.pauses.by_sku.get(&sku.id).cloned()));
        parts.filter(|HaltPart(_, halt, ended)| halt.is_some() || ended.is_some())
    }

    /// Loads a part of a snapshot. Returns false if it is invalid.
    pub(in crate::state) fn fill_halt(&mut self, HaltPart(id, halt, ended): HaltPart) -> bool {
        let is_valid = self.level >= Level::HALTS && (ended.is_some() || matches!(halt, Some(Halt::CalledOff(_))));
        if let Some(ended) = ended {
            Arc::make_mut(&mut self.pauses.by_sku).insert(id, ended);
        }
        let is_known = self.skus.get_mut(id).map(|sku| sku.halt = halt).is_some();
        self.note_halt(id);
        is_valid && is_known
    }
}
