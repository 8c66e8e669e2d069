//! What a backup has after the point that is restored, collected while the later entries of the folder are applied.

use std::collections::BTreeSet;
use std::io;

use holdfast_inventory::catch_up::Later;
use holdfast_inventory::{Applied, AuditEntry, CommandOutcome, Entry, EntryAt, EventKind, Inventory, LogIndex, OrderRef, Status};
use holdfast_raft::backup::act_of;
use holdfast_storage::OrderLog;

/// What a folder has after the point that is restored.
#[derive(Default)]
pub(super) struct LeftOut {
    paid: BTreeSet<OrderRef>,
    /// What a catch-up repeats.
    pub(super) later: Later,
    /// The erasures of buyers.
    pub(super) erasures: u64,
    /// The first entry of the audit log.
    pub(super) first_act: Option<(EntryAt, AuditEntry)>,
    /// The last entry that was counted. None if the folder has no later entry that can be applied.
    pub(super) through: Option<EntryAt>,
    /// Whether the folder goes on after that entry, behind a gap or a damaged file.
    pub(super) is_partial: bool,
}

impl LeftOut {
    /// The orders that were confirmed after the point, and are still confirmed at the last entry that was counted.
    pub(super) fn paid_orders(&self) -> u64 {
        self.paid.len() as u64
    }

    /// The last entry that was counted, if the catch-up has steps to repeat.
    pub(super) fn pending(&self) -> Option<LogIndex> {
        self.through.filter(|_| !self.later.steps.is_empty()).map(|last| last.index)
    }

    /// Completes the steps. `last` is the state after the last entry that was counted.
    pub(super) fn finish(&mut self, last: Option<&Inventory>) {
        if let Some(last) = last {
            self.later.mask(last);
        }
    }

    /// What a node's history has of the entries after `state`, up to `through`. Erasures are not counted.
    pub(super) fn in_history(orders: &OrderLog, state: &Inventory, through: LogIndex) -> io::Result<Self> {
        let mut left_out = Self { is_partial: orders.appended_index() < Some(through), ..Self::default() };
        for index in (state.last_index().0 + 1..=orders.appended_index().unwrap_or_default().0).map(LogIndex) {
            let events = orders.events_of(index)?;
            left_out.is_partial |= events.is_none();
            if let Some(events) = events.filter(|events| !events.is_empty()) {
                let stamp = orders.events((index, 0), 0)?.first().map_or(state.clock(), |(_, stamp, _)| *stamp);
                left_out.count(None, &Applied { index, stamp, outcome: CommandOutcome::Done, events, touched: Vec::new() }, state);
            }
        }
        left_out.finish(Some(state));
        Ok(left_out)
    }

    /// Counts one entry. `state` has just applied it. History has only the results of entries.
    pub(super) fn count(&mut self, entry: Option<&Entry<'_>>, applied: &Applied, state: &Inventory) {
        self.through = Some(EntryAt { index: applied.index, stamp: applied.stamp });
        // A drop of history counts as an erasure in the state, but is not about a buyer.
        let is_drop = state.history_begin().is_some_and(|begin| begin.dropped_at == applied.stamp);
        self.erasures += u64::from(state.last_erasure().is_some_and(|last| last.index == applied.index) && !is_drop);
        if self.first_act.is_none() {
            self.first_act = act_of(applied);
        }
        self.later.take(entry, applied, state);
        for event in &applied.events {
            let (order, status) = match &event.kind {
                EventKind::Accepted { order, status } => (order.at, *status),
                EventKind::Changed { order, status, .. } => (*order, *status),
                _ => continue,
            };
            if status == Status::Confirmed {
                self.paid.insert(order);
            } else {
                self.paid.remove(&order);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use holdfast_inventory::*;

    use super::LeftOut;

    /// The entries 6, 7 and 9 sell an order each, 8 is an operator's act, and 11 erases the first order.
    fn commands() -> Vec<(Stamp, Command<'static>)> {
        let sell = |seq, buyer: &'static str| {
            let lines = [OrderLine { sku: SkuId(0), units: 1 }].into_iter().collect();
            let order = OrderRequest {
                caller: "".into(),
                key: buyer.into(),
                buyer: buyer.into(),
                lines,
                confirm: true,
                apply_before: Stamp(u64::MAX),
            };
            Command::Batch(Batch { session: SessionId(3), seq: Seq(seq), requests: vec![Request::Order(order)] })
        };
        let records = vec![FirstMember { node: NodeId(1), disk: DiskId(1), weight: 1, votes: true }];
        let adjust = AdjustStock { sku: SkuId(0), delta: 5, reason: "found".into(), reference: None, key: "k".into() };
        let erasure = Erasure { orders: vec![OrderRef { index: LogIndex(6), position: 0 }], places: Vec::new() };
        let selling = [
            Command::Bootstrap(Bootstrap { params: Params::default(), secret: Secret([7; 16]) }),
            Command::OpenSession(OpenSession { node: NodeId(1), incarnation: Incarnation(1), attempt: Attempt(1) }),
            Command::CreateSku(CreateSku { name: SkuName::new("tee").unwrap(), stock: 10, settings: SettingsPatch::default() }),
            Command::RaiseWithMembers { to: Level::NEWEST, records },
            sell(1, "ann"),
            sell(2, "bob"),
            Command::AdjustStock(adjust).by(Some(Who::new("eve"))),
            sell(3, "cid"),
        ];
        let later = Stamp(2 * Params::default().idempotency_ttl.0);
        let erasing = [Command::Tick, Command::Operate(Box::new(OperatorCommand::Erase(erasure))).by(Some(Who::new("eve")))];
        selling.into_iter().map(|command| (Stamp(1_000), command)).chain(erasing.map(|command| (later, command))).collect()
    }

    #[test]
    fn it_counts_the_paid_orders_and_the_erasures_after_a_point() {
        for (point, paid, erasures, first_act) in [(5, 3, 1, Some(8)), (7, 1, 1, Some(8)), (9, 0, 1, Some(11)), (11, 0, 0, None)] {
            let mut state = Inventory::new();
            let mut left_out = LeftOut::default();
            state.apply(LogIndex(1), &Entry::Members(vec![NodeId(1)].into()));
            for (index, (stamp, command)) in (2..).zip(commands()) {
                let entry = Entry::Command(stamp, command);
                let applied = state.apply(LogIndex(index), &entry);
                if index > point {
                    left_out.count(Some(&entry), &applied, &state);
                }
            }
            assert_eq!((left_out.paid_orders(), left_out.erasures), (paid, erasures), "at {point}");
            assert_eq!(left_out.first_act.map(|(at, _)| at.index.0), first_act, "at {point}");
        }
    }
}
