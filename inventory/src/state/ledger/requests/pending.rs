//! Moves the units of a [pending exchange](Pending). `features/changes/pending.rs` has its rules.
//!
//! An upgrade in a full house takes units of its goods, and none of the sale above them. So the held units of a sale equal those of its
//! goods only apart from pending exchanges, whose sums the ledger keeps.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::batch::Proposer;
use super::order::{OrderDecision, packed};
use crate::order::units_of;
use crate::state::entry::EntryContext;
use crate::state::ledger::Ledger;
use crate::state::ledger::sku::{Taken, Use};
use crate::state::tables::pages::Packed;
use crate::state::tables::records::{Marks, Pending, Phase};
use crate::state::{Inventory, hooks};
use crate::{Order, OrderRef, OrderRequest, SeatList, Seated, SessionId, SkuId, Status};

/// No session has this id, so its units come from the pool.
const NO_SESSION: SessionId = SessionId(u64::MAX);

/// It is derived from the pending exchanges, so snapshots do not store it.
#[derive(Clone, Default)]
pub(in crate::state::ledger) struct PendingIndex {
    /// The hold of each paid order that has one.
    holds: Arc<BTreeMap<OrderRef, OrderRef>>,
    units: Arc<BTreeMap<SkuId, u64>>,
}

impl PendingIndex {
    pub(in crate::state::ledger) fn add(&mut self, at: Packed, pending: &Pending) {
        Arc::make_mut(&mut self.holds).insert(pending.old, at.order());
        for line in &pending.units {
            *Arc::make_mut(&mut self.units).entry(line.sku).or_default() += u64::from(line.units);
        }
    }

    fn remove(&mut self, pending: &Pending) {
        Arc::make_mut(&mut self.holds).remove(&pending.old);
        let units = Arc::make_mut(&mut self.units);
        for line in &pending.units {
            let left = units.remove(&line.sku).unwrap_or(0).saturating_sub(line.units.into());
            units.extend((left > 0).then_some((line.sku, left)));
        }
    }
}

impl Ledger {
    /// The held units of a SKU that belong to pending exchanges.
    #[inline]
    pub(in crate::state) fn pending_units(&self, sku: SkuId) -> u64 {
        self.pending_index.units.get(&sku).copied().unwrap_or(0)
    }
}

impl Inventory {
    /// The hold that replaces this paid order once it is confirmed.
    pub fn pending_exchange_of(&self, old: OrderRef) -> Option<OrderRef> {
        self.ledger.pending_index.holds.get(&old).copied()
    }

    /// Accepts the hold of a validated exchange. The lines of `decision` must be the units of `pending`.
    pub(in crate::state) fn accept_pending(
        &mut self,
        cx: &mut EntryContext,
        proposer: Proposer,
        request: &OrderRequest<'_>,
        decision: &OrderDecision<'_>,
        pending: Pending,
    ) -> (OrderRef, Status) {
        // An ordinary hold takes all its seats, and counts all its units. Give back what stays with the paid order.
        let shared = seats_without(decision.seats.as_deref().unwrap_or_default(), &pending.seats);
        hooks::move_seats(self, &shared, Use::Confirmed, Use::Free);
        let (order, status) = self.accept(cx, proposer, request, decision);
        hooks::move_seats(self, &shared, Use::Held, Use::Confirmed);
        self.ledger.buyers.update(decision.buyer, |buyer| {
            for line in &pending.units {
                buyer.subtract(line.sku, line.units.saturating_sub(units_of(&pending.counted, line.sku)));
            }
        });
        self.set_mark(packed(order), Marks::PENDING, true);
        self.ledger.pending_index.add(packed(order), &pending);
        self.ledger.pending.insert(packed(order), pending.into());
        (order, status)
    }

    /// Gives back what the hold has taken. If it is confirmed, it then takes all its units and `seats`: the paid order has just ended.
    pub(super) fn end_pending(&mut self, cx: &mut EntryContext, pending: &Pending, order: &Order, seats: &[Seated], phase: Phase) {
        self.ledger.pending_index.remove(pending);
        hooks::move_seats(self, &pending.seats, Use::Held, Use::Free);
        for line in &pending.units {
            self.touch(cx, line.sku, |sku| sku.put_back(line.units.into(), Taken::Held));
        }
        let hash = self.buyer_of(packed(order.at), &order.buyer);
        self.ledger.buyers.update(hash, |buyer| pending.counted.iter().for_each(|line| buyer.subtract(line.sku, line.units)));
        if phase == Phase::Confirmed {
            let all = self.with_implied(&order.lines);
            for line in all.iter() {
                self.touch(cx, line.sku, |sku| sku.take(NO_SESSION, line.units.into(), Taken::Confirmed));
            }
            hooks::move_seats(self, seats, Use::Free, Use::Confirmed);
            self.count(&order.buyer, packed(order.at), &all);
        }
    }
}

/// The seats of `lines` that `other` does not have for the same journey.
pub(in crate::state) fn seats_without(lines: &[Seated], other: &[Seated]) -> Vec<Seated> {
    let rest = |line: &Seated| {
        let same = || other.iter().filter(|other| (other.map, other.journey) == (line.map, line.journey));
        let seats: SeatList = line.seats.iter().copied().filter(|seat| same().all(|other| !other.seats.contains(seat))).collect();
        (!seats.is_empty()).then_some(Seated { seats, ..*line })
    };
    lines.iter().filter_map(rest).collect()
}
