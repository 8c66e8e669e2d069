//! What stops the clock of a hold: pauses, outages and postponements. Also call-offs, which end a pause.
//!
//! None of them changes a hold, so each is one small entry however many holds there are. A hold keeps its own deadline, and `deadline` adds
//! the time for which its clock has stood still.
//!
//! The sweep meets a hold at its own deadline. It files the hold again under the later one, or parks it until the running pause ends.
//!
//! | file | holds |
//! |---|---|
//! | `deadline` | when a hold ends |
//! | `halt` | the operator's command |
//! | `overrun` | the hours that end during a pause |
//! | `outage` | gaps between stamps, and their report |
//! | `postponed` | the offers of a postponed sale |
//! | `stored` | snapshots, digest and restore |

mod deadline;
mod halt;
mod outage;
mod overrun;
mod postponed;
mod stored;

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

pub(in crate::state) use stored::{ClockStopPart, HaltPart};

use crate::state::entry::EntryContext;
use crate::state::{Inventory, Sku};
use crate::{EntryAt, Halt, MAX_PAUSES, SkuId, Stamp};
use outage::Outages;

/// A pause that has ended. The serialized layout is frozen and hashed: never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::state) struct Pause {
    began: EntryAt,
    ended: Stamp,
}

#[derive(Clone, Default)]
pub(in crate::state) struct Pauses {
    /// The ended pauses of each SKU, oldest first. A SKU that is paused now has an entry too, so that a cluster without pauses finds this
    /// empty.
    by_sku: Arc<BTreeMap<SkuId, Vec<Pause>>>,
    /// The postponements of each SKU, oldest first. Each ends with the new opening, so the last may end in the future.
    postponed: Arc<BTreeMap<SkuId, Vec<Pause>>>,
    outages: Arc<Outages>,
}

impl Pauses {
    pub(in crate::state) fn is_empty(&self) -> bool {
        self.by_sku.is_empty()
    }
}

impl Inventory {
    /// The pause or call-off of a SKU or of a sale above it, with the SKU that has it. A call-off comes first, and then the topmost sale.
    pub fn halt_of(&self, sku: SkuId) -> Option<(&Sku, Halt)> {
        self.upwards(sku).filter_map(|sku| Some((sku, sku.halt?))).max_by_key(|(sku, _)| sku.is_called_off())
    }

    /// The SKUs that are paused now, each with the time at which its pause began.
    pub fn paused_skus(&self) -> impl Iterator<Item = (&Sku, Stamp)> {
        let skus = self.pauses.by_sku.keys().filter_map(|sku| self.skus.get(*sku));
        skus.filter_map(|sku| Some((sku, sku.paused_at()?.stamp)))
    }

    /// Whether the SKU can be paused once more.
    fn has_room_for_pause(&self, sku: SkuId) -> bool {
        self.pauses.by_sku.get(&sku).is_none_or(|ended| ended.iter().filter(|pause| self.is_needed(sku, pause)).count() < MAX_PAUSES)
    }

    /// Sets or ends the halt of a SKU. This is the only way to change it.
    pub(in crate::state) fn set_halt(&mut self, cx: &mut EntryContext, id: SkuId, halt: Option<Halt>) {
        let paused_at = self.skus.get(id).and_then(Sku::paused_at);
        if halt.is_none() {
            self.note_end_of_halt(id, cx.index);
        }
        self.touch(cx, id, |sku| sku.halt = halt);
        self.note_halt(id);
        if let Some(began) = paused_at {
            Arc::make_mut(&mut self.pauses.by_sku).entry(id).or_default().push(Pause { began, ended: cx.clock });
            self.unpark_holds(id, cx.clock);
        } else if matches!(halt, Some(Halt::Paused(_))) {
            Arc::make_mut(&mut self.pauses.by_sku).entry(id).or_default();
        }
        self.forget_pauses_of(id);
    }

    /// Forgets the ended pauses of one SKU in the table, if no hold needs them. The log index picks the SKU, so that no cursor is stored.
    pub(in crate::state) fn forget_pauses(&mut self, cx: &EntryContext) {
        let table = &self.pauses.by_sku;
        let pick = cx.index.0.checked_rem(table.len() as u64).and_then(|pick| table.keys().nth(usize::try_from(pick).ok()?));
        if let Some(&sku) = pick {
            self.forget_pauses_of(sku);
        }
        self.forget_postponements(cx);
        self.forget_outages();
    }

    fn forget_pauses_of(&mut self, sku: SkuId) {
        let Some(ended) = self.pauses.by_sku.get(&sku) else { return };
        let needed: Vec<Pause> = ended.iter().copied().filter(|pause| self.is_needed(sku, pause)).collect();
        if needed.is_empty() && self.skus.get(sku).and_then(Sku::paused_at).is_none() {
            Arc::make_mut(&mut self.pauses.by_sku).remove(&sku);
        } else if needed.len() < ended.len() {
            Arc::make_mut(&mut self.pauses.by_sku).insert(sku, needed);
        }
    }

    /// Whether the SKU may have holds, and the cluster's oldest hold is from before the pause. A pending exchange may hold no unit of it.
    fn is_needed(&self, sku: SkuId, pause: &Pause) -> bool {
        self.skus.get(sku).is_some_and(|sku| sku.held > 0 || self.ledger.pending().len() > 0) && self.has_hold_from_before(pause.began)
    }

    fn has_hold_from_before(&self, entry: EntryAt) -> bool {
        self.ledger.held().values().next().is_some_and(|oldest| oldest.order.at.index < entry.index)
    }
}
