//! What a restore to an earlier point gives up, counted while the later entries of the folder are applied.

use std::collections::BTreeSet;
use std::io;

use holdfast_inventory::{Applied, AuditEntry, CommandOutcome, EntryAt, EventKind, Inventory, LogIndex, OrderRef, Status};
use holdfast_storage::OrderLog;

use super::LaterOrders;

/// What a folder has after the point that is restored.
#[derive(Default)]
pub struct LeftOut {
    paid: BTreeSet<OrderRef>,
    /// The orders that are lost, and the changes of those that are kept.
    pub orders: LaterOrders,
    /// The state after the last entry that was counted. It has the names of the SKUs of those orders, and knows which were erased.
    pub state: Option<Inventory>,
    /// The erasures of buyers.
    pub erasures: u64,
    /// The first entry of the audit log.
    pub first_act: Option<(EntryAt, AuditEntry)>,
    /// The last entry that was counted. None if the folder has no later entry that can be applied.
    pub through: Option<EntryAt>,
    /// Whether the folder goes on after that entry, behind a gap or a damaged file.
    pub is_partial: bool,
}

impl LeftOut {
    /// The orders that were confirmed after the point, and are still confirmed at the last entry that was counted.
    pub fn paid_orders(&self) -> u64 {
        self.paid.len() as u64
    }

    /// What a node's history has of the entries after `state`, up to `through`. Erasures are not counted.
    pub(super) fn in_history(orders: &OrderLog, state: &Inventory, through: LogIndex) -> io::Result<Self> {
        let mut left_out = Self { is_partial: orders.appended_index() < Some(through), ..Self::default() };
        for index in (state.last_index().0 + 1..=orders.appended_index().unwrap_or_default().0).map(LogIndex) {
            let events = orders.events_of(index)?;
            left_out.is_partial |= events.is_none();
            if let Some(events) = events.filter(|events| !events.is_empty()) {
                let stamp = orders.events((index, 0), 0)?.first().map_or(state.clock(), |(_, stamp, _)| *stamp);
                left_out.count(&Applied { index, stamp, outcome: CommandOutcome::Done, events, touched: Vec::new() }, state);
            }
        }
        left_out.state = left_out.through.map(|_| state.clone());
        Ok(left_out)
    }

    /// Counts one entry. `state` has just applied it.
    pub(super) fn count(&mut self, applied: &Applied, state: &Inventory) {
        self.through = Some(EntryAt { index: applied.index, stamp: applied.stamp });
        // A drop of history counts as an erasure in the state, but is not about a buyer.
        let is_drop = state.history_begin().is_some_and(|begin| begin.dropped_at == applied.stamp);
        self.erasures += u64::from(state.last_erasure().is_some_and(|last| last.index == applied.index) && !is_drop);
        if self.first_act.is_none() {
            self.first_act = act_of(applied);
        }
        self.orders.take(applied, state);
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

/// The entry of the audit log that a log entry has written, if any.
pub(super) fn act_of(applied: &Applied) -> Option<(EntryAt, AuditEntry)> {
    applied.events.iter().rev().find_map(|event| match &event.kind {
        EventKind::Acted(act) => Some((EntryAt { index: applied.index, stamp: applied.stamp }, (**act).clone())),
        _ => None,
    })
}
