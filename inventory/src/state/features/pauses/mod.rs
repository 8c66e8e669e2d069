//! Pauses and call-offs, and how pauses move the deadlines of holds.
//!
//! A pause and its end change no hold, so each is one small entry however many holds there are. A hold keeps its own deadline, and
//! `deadline` adds the time for which any of its SKUs was paused while it was live. Overlapping pauses count once.
//!
//! The sweep meets a hold at its own deadline. It files the hold again under the later one, or parks it until the running pause ends.
//!
//! | file | holds |
//! |---|---|
//! | `halt` | the operator's command |
//! | `overrun` | the hours that end during a pause |
//! | `stored` | snapshots, digest and restore |

mod halt;
mod overrun;
mod stored;

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use smallvec::SmallVec;

pub(in crate::state) use stored::HaltPart;

use crate::state::entry::EntryContext;
use crate::state::holds::Deadline;
use crate::state::tables::records::HeldOrder;
use crate::state::{Inventory, Sku};
use crate::{EntryAt, Halt, LogIndex, MAX_PAUSES, OrderLine, SkuId, Stamp};

/// A pause that has ended. The serialized layout is frozen and hashed: never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::state) struct Pause {
    began: EntryAt,
    ended: Stamp,
}

/// The ended pauses of each SKU, oldest first. A SKU that is paused now has an entry too, so that a cluster without pauses finds this empty.
#[derive(Clone, Default)]
pub(in crate::state) struct Pauses(Arc<BTreeMap<SkuId, Vec<Pause>>>);

impl Pauses {
    pub(in crate::state) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl Inventory {
    /// The pause or call-off of a SKU or of a sale above it, with the SKU that has it. A call-off comes first, and then the topmost sale.
    pub fn halt_of(&self, sku: SkuId) -> Option<(&Sku, Halt)> {
        self.upwards(sku).filter_map(|sku| Some((sku, sku.halt?))).max_by_key(|(sku, _)| sku.is_called_off())
    }

    /// The SKUs that are paused now, each with the time at which its pause began.
    pub fn paused_skus(&self) -> impl Iterator<Item = (&Sku, Stamp)> {
        let skus = self.pauses.0.keys().filter_map(|sku| self.skus.get(*sku));
        skus.filter_map(|sku| Some((sku, sku.paused_at()?.stamp)))
    }

    #[inline]
    pub(in crate::state) fn deadline(&self, held: &HeldOrder) -> Deadline {
        if self.pauses.0.is_empty() {
            return Deadline { until: held.until, paused_by: None };
        }
        self.deadline_with(held.until, held.order.at.index, &held.order.lines)
    }

    /// The own deadline that a live hold needs so that it ends at the same time with only the lines in `left`. It would otherwise lose
    /// the pauses of the SKUs that it has returned.
    pub(super) fn own_deadline_with(&self, held: &HeldOrder, left: &[OrderLine]) -> Stamp {
        let until = self.deadline(held).until;
        until.before(self.deadline_with(until, held.order.at.index, left).until - until)
    }

    fn deadline_with(&self, own: Stamp, accepted: LogIndex, lines: &[OrderLine]) -> Deadline {
        let mut pauses: SmallVec<[(Pause, Option<SkuId>); 4]> = SmallVec::new();
        for OrderLine { sku, .. } in self.with_implied(lines).iter() {
            let Some(ended) = self.pauses.0.get(sku) else { continue };
            let running = self.skus.get(*sku).and_then(Sku::paused_at).map(|began| (Pause { began, ended: self.clock }, Some(*sku)));
            pauses.extend(ended.iter().map(|pause| (*pause, None)).chain(running).filter(|(pause, _)| accepted < pause.began.index));
        }
        pauses.sort_unstable_by_key(|(pause, _)| pause.began.index);
        let (mut deadline, mut counted_to) = (Deadline { until: own, paused_by: None }, Stamp(0));
        for (Pause { began, ended }, running) in pauses {
            if deadline.until <= began.stamp {
                break;
            }
            deadline =
                Deadline { until: deadline.until + (ended - began.stamp.max(counted_to)), paused_by: deadline.paused_by.or(running) };
            counted_to = counted_to.max(ended);
        }
        deadline
    }

    /// Whether the SKU can be paused once more.
    fn has_room_for_pause(&self, sku: SkuId) -> bool {
        self.pauses.0.get(&sku).is_none_or(|ended| ended.iter().filter(|pause| self.is_needed(sku, pause)).count() < MAX_PAUSES)
    }

    /// Sets or ends the halt of a SKU. This is the only way to change it.
    pub(in crate::state) fn set_halt(&mut self, cx: &mut EntryContext, id: SkuId, halt: Option<Halt>) {
        let paused_at = self.skus.get(id).and_then(Sku::paused_at);
        if halt.is_none() {
            self.note_end_of_halt(id, cx.index);
        }
        self.touch(cx, id, |sku| sku.halt = halt);
        if let Some(began) = paused_at {
            Arc::make_mut(&mut self.pauses.0).entry(id).or_default().push(Pause { began, ended: cx.clock });
            self.hold_deadlines.unpark(id.0, cx.clock);
        } else if matches!(halt, Some(Halt::Paused(_))) {
            Arc::make_mut(&mut self.pauses.0).entry(id).or_default();
        }
        self.forget_pauses_of(id);
    }

    /// Forgets the ended pauses of one SKU in the table, if no hold needs them. The log index picks the SKU, so that no cursor is stored.
    pub(in crate::state) fn forget_pauses(&mut self, cx: &EntryContext) {
        let table = &self.pauses.0;
        let pick = cx.index.0.checked_rem(table.len() as u64).and_then(|pick| table.keys().nth(usize::try_from(pick).ok()?));
        if let Some(&sku) = pick {
            self.forget_pauses_of(sku);
        }
    }

    fn forget_pauses_of(&mut self, sku: SkuId) {
        let Some(ended) = self.pauses.0.get(&sku) else { return };
        let needed: Vec<Pause> = ended.iter().copied().filter(|pause| self.is_needed(sku, pause)).collect();
        if needed.is_empty() && self.skus.get(sku).and_then(Sku::paused_at).is_none() {
            Arc::make_mut(&mut self.pauses.0).remove(&sku);
        } else if needed.len() < ended.len() {
            Arc::make_mut(&mut self.pauses.0).insert(sku, needed);
        }
    }

    /// Whether the SKU has holds, and the cluster's oldest hold is from before the pause.
    fn is_needed(&self, sku: SkuId, pause: &Pause) -> bool {
        self.skus.get(sku).is_some_and(|sku| sku.held > 0)
            && self.held.values().next().is_some_and(|oldest| oldest.order.at.index < pause.began.index)
    }
}
