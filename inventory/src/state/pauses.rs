//! How pauses move the deadlines of holds.
//!
//! A pause and its end change no hold, so each is one small entry however many holds there are. A hold keeps its own deadline, and
//! `deadline` adds the time for which any of its SKUs was paused while it was live. Overlapping pauses count once.
//!
//! The sweep meets a hold at its own deadline. It files the hold again under the later one, or parks it until the running pause ends.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use smallvec::SmallVec;

use super::entry::EntryContext;
use super::hashing::Keyed;
use super::tables::records::HeldOrder;
use super::{Inventory, Sku};
use crate::{EntryAt, Halt, Level, LogIndex, MAX_PAUSES, Millis, OrderLine, SkuId, Stamp, Status, codec};

/// A pause that has ended. The serialized layout is frozen and hashed: never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Pause {
    began: EntryAt,
    ended: Stamp,
}

/// The ended pauses of each SKU, oldest first. A SKU that is paused now has an entry too, so that a cluster without pauses finds this empty.
#[derive(Clone, Default)]
pub(super) struct Pauses(Arc<BTreeMap<SkuId, Vec<Pause>>>);

/// The part of a snapshot with the halt and the ended pauses of one SKU. The serialized layout is frozen: never add a field.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct HaltPart(SkuId, Option<Halt>, Option<Vec<Pause>>);

/// When a hold ends.
pub(super) struct Deadline {
    /// During a pause: the cluster time plus the time left.
    pub(super) until: Stamp,
    /// A SKU whose running pause keeps the hold live.
    pub(super) paused_by: Option<SkuId>,
}

impl Pauses {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn hash_into(&self, hash: &mut Keyed) {
        if !self.0.is_empty() {
            hash.bytes(&codec::encode(&*self.0));
        }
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

    /// When the oldest running pause of the SKU or of a sale above it began. None below level 14, whose rules alone ask for it.
    pub(super) fn paused_since(&self, sku: SkuId) -> Option<Stamp> {
        self.upwards(sku).filter_map(Sku::paused_at).map(|began| began.stamp).min().filter(|_| self.level >= Level::PAUSES_STOP_CLOSING)
    }

    #[inline]
    pub(super) fn deadline(&self, held: &HeldOrder) -> Deadline {
        if self.pauses.0.is_empty() {
            return Deadline { until: held.until, paused_by: None };
        }
        self.deadline_with(held.until, held.order.at.index, &held.order.lines)
    }

    #[inline]
    pub(super) fn status_of_hold(&self, held: &HeldOrder) -> Status {
        Status::Held { until: self.deadline(held).until, extended: held.extended }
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
    pub(super) fn has_room_for_pause(&self, sku: SkuId) -> bool {
        self.pauses.0.get(&sku).is_none_or(|ended| ended.iter().filter(|pause| self.is_needed(sku, pause)).count() < MAX_PAUSES)
    }

    /// Sets or ends the halt of a SKU. This is the only way to change it.
    pub(super) fn set_halt(&mut self, cx: &mut EntryContext, id: SkuId, halt: Option<Halt>) {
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
    pub(super) fn forget_pauses(&mut self, cx: &EntryContext) {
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

    /// Moves all pauses earlier by `by`, like the holds. A call-off keeps its time, which history has too. Use it only in a restore.
    pub(super) fn set_pauses_back(&mut self, by: Millis) {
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
    pub(super) fn halt_parts(&self) -> impl Iterator<Item = HaltPart> {
        let parts = self.skus.records().map(|sku| HaltPart(sku.id, sku.halt, self.pauses.0.get(&sku.id).cloned()));
        parts.filter(|HaltPart(_, halt, ended)| halt.is_some() || ended.is_some())
    }

    /// Loads a part of a snapshot. Returns false if it is invalid.
    pub(super) fn fill_halt(&mut self, HaltPart(id, halt, ended): HaltPart) -> bool {
        let is_valid = self.level >= Level::HALTS && (ended.is_some() || matches!(halt, Some(Halt::CalledOff(_))));
        if let Some(ended) = ended {
            Arc::make_mut(&mut self.pauses.0).insert(id, ended);
        }
        is_valid && self.skus.get_mut(id).map(|sku| sku.halt = halt).is_some()
    }
}
