//! What the state remembers for remedies: in snapshots and in the digest, and after a raise of the level or a restore.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{Move, Remedies, Span};
use crate::state::hashing::Keyed;
use crate::state::{Inventory, Sku};
use crate::{Decided, Fingerprint, Level, Millis, SkuId, Stamp, codec};

/// A part of a snapshot. The serialized layout is frozen and hashed: append variants, but never add a field.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::state) enum RemedyPart {
    CallOffs(SkuId, Vec<Span>),
    Moves(SkuId, Vec<Move>),
    ClosedLater(SkuId),
    Unsold(SkuId),
    Opening(SkuId, Fingerprint),
    Decided(SkuId, Decided),
    CallOffsActive(Stamp),
}

impl RemedyPart {
    /// The lowest level whose snapshots may have it.
    pub(in crate::state) fn level(&self) -> Level {
        if matches!(self, Self::Decided(..) | Self::CallOffsActive(_)) { Level::CALL_OFFS_FINISH } else { Level::REMEDIES_ARE_STORED }
    }
}

impl Remedies {
    /// Use it only in a restore.
    pub(in crate::state) fn set_back(&mut self, by: Millis) {
        self.decisions.active_at = self.decisions.active_at.map(|at| at.before(by));
    }

    pub(in crate::state) fn parts(&self) -> impl Iterator<Item = RemedyPart> {
        (self.call_offs.iter().map(|(sku, spans)| RemedyPart::CallOffs(*sku, spans.clone())))
            .chain(self.moves.iter().map(|(sku, moves)| RemedyPart::Moves(*sku, moves.clone())))
            .chain(self.closed_later.iter().copied().map(RemedyPart::ClosedLater))
            .chain(self.unsold.iter().copied().map(RemedyPart::Unsold))
            .chain(self.openings.iter().map(|(sku, key)| RemedyPart::Opening(*sku, *key)))
            .chain(self.decisions.of_goods.iter().map(|(goods, decided)| RemedyPart::Decided(*goods, decided.clone())))
            .chain(self.decisions.active_at.map(RemedyPart::CallOffsActive))
    }

    /// Loads a part of a snapshot. Returns false if it repeats another.
    pub(in crate::state) fn fill(&mut self, part: RemedyPart) -> bool {
        match part {
            RemedyPart::CallOffs(sku, spans) => Arc::make_mut(&mut self.call_offs).insert(sku, spans).is_none(),
            RemedyPart::Moves(sku, moves) => Arc::make_mut(&mut self.moves).insert(sku, moves).is_none(),
            RemedyPart::ClosedLater(sku) => Arc::make_mut(&mut self.closed_later).insert(sku),
            RemedyPart::Opening(sku, key) => Arc::make_mut(&mut self.openings).insert(sku, key).is_none(),
            RemedyPart::Decided(goods, decided) => Arc::make_mut(&mut self.decisions.of_goods).insert(goods, decided).is_none(),
            RemedyPart::CallOffsActive(at) => self.decisions.active_at.replace(at).is_none(),
            RemedyPart::Unsold(sku) => Arc::make_mut(&mut self.unsold).insert(sku),
        }
    }

    pub(in crate::state) fn hash_into(&self, hash: &mut Keyed) {
        for part in self.parts() {
            hash.bytes(&codec::encode(&part));
        }
    }
}

impl Inventory {
    /// Derives what it can from a state of a lower level. That does not know which SKUs have sold since an import, so each closed one with
    /// a limit keeps the counts that it still has.
    pub(in crate::state) fn begin_remedies(&mut self) {
        self.note_closes_in_pauses();
        if !self.imports.is_empty() {
            let is_waiting = |sku: &&Sku| self.upwards(sku.id).any(|sku| sku.stopped.is_some()) && !self.is_long_closed(sku.id);
            let limited = self.skus().filter(|sku| sku.confirmed > 0 && !self.is_unlimited(sku.id));
            self.remedies.unsold = Arc::new(limited.filter(is_waiting).map(|sku| sku.id).collect());
        }
    }

    /// Finds the closes during a pause that no command has noted, because it had a lower level.
    fn note_closes_in_pauses(&mut self) {
        let closed = self.paused_skus().filter(|(sku, since)| self.level >= Level::OPEN_KEEPS_HALT && sku.stopped >= Some(*since));
        for sku in closed.map(|(sku, _)| sku.id).collect::<Vec<_>>() {
            self.remedies.set_closed_later(sku, true);
        }
    }
}
