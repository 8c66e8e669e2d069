//! The clock of an offer stands still from a postponement of its sale until the new opening, from level 15 on. Its winner would
//! otherwise lose her turn to a later rank. Other holds run on, because their buyers have no turn to lose.
//! A patch that closes a running sale until a later opening is a postponement too. A presale with a line ends it early.

use std::sync::Arc;

use super::Pause;
use crate::planted::planted;
use crate::state::Inventory;
use crate::state::entry::EntryContext;
use crate::{BY_THE_LINE, EntryAt, Level, MAX_PAUSES, SaleRefusal, SkuId, Stamp};

impl Inventory {
    /// Stops the clocks of the SKU's offers until `opens_at`. Changes nothing if it fails.
    pub(in crate::state) fn keep_offers(&mut self, cx: &EntryContext, sku: SkuId, opens_at: Stamp) -> Result<(), SaleRefusal> {
        let new = Pause { began: EntryAt { index: cx.index, stamp: cx.clock }, ended: opens_at };
        planted!(PostponingTakesOffers => return Ok(()));
        if self.level < Level::POSTPONING_KEEPS_OFFERS || !self.is_needed(sku, &new) {
            return Ok(());
        }
        let mut all = self.needed_postponements(sku);
        match all.last_mut() {
            Some(running) if running.ended > cx.clock => running.ended = opens_at,
            _ => all.push(new),
        }
        if all.len() > MAX_PAUSES {
            return Err(SaleRefusal::TooManyPauses);
        }
        Arc::make_mut(&mut self.pauses.postponed).insert(sku, all);
        Ok(())
    }

    /// Lets a running postponement end with the SKU's opening, which an operator may just have changed.
    pub(in crate::state) fn follow_opening(&mut self, sku: SkuId) {
        let opening = self.skus.get(sku).map_or_default(|it| self.offers_resume_at(sku, &it.settings)).max(self.clock);
        let last = self.pauses.postponed.get(&sku).and_then(|all| all.last());
        let Some(before) = last.map(|last| last.ended).filter(|ended| *ended > self.clock && *ended != opening) else { return };
        if let Some(running) = Arc::make_mut(&mut self.pauses.postponed).get_mut(&sku).and_then(|all| all.last_mut()) {
            running.ended = opening;
        }
        if opening < before {
            // The sweep may have filed offers under their later deadlines.
            self.refile_holds(|order| order.node == BY_THE_LINE);
        }
    }

    /// Forgets the postponements of one SKU if no offer needs them. The log index picks the SKU.
    pub(super) fn forget_postponements(&mut self, cx: &EntryContext) {
        let table = &self.pauses.postponed;
        let pick = cx.index.0.checked_rem(table.len() as u64).and_then(|pick| table.keys().nth(usize::try_from(pick).ok()?));
        if let Some(sku) = pick.copied().filter(|sku| self.needed_postponements(*sku).is_empty()) {
            Arc::make_mut(&mut self.pauses.postponed).remove(&sku);
        }
    }

    fn needed_postponements(&self, sku: SkuId) -> Vec<Pause> {
        self.pauses.postponed.get(&sku).into_iter().flatten().copied().filter(|pause| self.is_needed(sku, pause)).collect()
    }
}
