//! Processes applied entries for this node's requests. Only an applied entry or a snapshot decides a request in flight.

use crate::desk::{Desk, Records};
use crate::{Applied, BatchApplied, BatchResult, CommandOutcome, MonotonicTime, SkuId};

impl<W> Desk<W> {
    /// Tells the Desk that this node has applied an entry. Call it for every entry, in order.
    pub fn applied(&mut self, now: MonotonicTime, applied: &Applied, records: &impl Records) {
        self.settle_rest(now, records);
        if applied.index > self.applied.0 {
            self.applied = (applied.index, applied.stamp);
        }
        // Refresh the cached views first: requests that `apply` refused for lack of units are re-evaluated against them.
        self.refresh(&applied.touched, records);
        match &applied.outcome {
            CommandOutcome::Batch(batch) => self.batch_applied(now, batch, records),
            CommandOutcome::SessionOpened(opened) => self.session_opened(now, opened, records),
            CommandOutcome::SessionClosed { session, .. } => self.session_closed(now, *session),
            CommandOutcome::MembersSet | CommandOutcome::Member(_) => self.follow_member_record(records),
            CommandOutcome::Done | CommandOutcome::Sku(_) | CommandOutcome::Policy(_) | CommandOutcome::Upkeep(_) => {}
        }
        if self.read_indexes.reached(applied.index) {
            self.on_read_index(now, records);
        } else if !self.hungry.is_empty() {
            for &sku in &applied.touched {
                if self.hungry.contains(&sku) {
                    self.pump(now, sku, true, records);
                }
            }
        }
        self.advance_drain(records);
        self.launch(now);
    }

    /// Refreshes the cached views of the changed SKUs. SKUs that are not cached are read on demand.
    fn refresh(&mut self, touched: &[SkuId], records: &impl Records) {
        let read_at = records.applied();
        for &sku in touched {
            let Some(cached) = self.sku_cache.get_mut(sku) else { continue };
            match records.view(sku) {
                Some(view) => cached.refresh(view, read_at, self.generation),
                None => cached.sku_is_gone(),
            }
        }
    }

    fn batch_applied(&mut self, now: MonotonicTime, batch: &BatchApplied, records: &impl Records) {
        if self.session() != Some(batch.session) {
            return;
        }
        match &batch.result {
            BatchResult::Judged(outcomes) | BatchResult::Repeated(outcomes) => {
                if let Some(flight) = self.flight.take_if(|flight| flight.seq == batch.seq) {
                    self.settle(now, flight, outcomes, records);
                }
            }
            BatchResult::Closed => self.lose_session(now),
            // This is a late duplicate of an earlier batch, whose requests got their responses when the original was applied.
            BatchResult::Outdated | BatchResult::Gap => {}
        }
    }
}
