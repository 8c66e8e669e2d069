//! An order as history tells it.

use std::borrow::Cow;

use holdfast_inventory::{Content, KeyHash, LogIndex, NodeId, Order, OrderLines, OrderRef, Params, Stamp, Status};

/// An order as history tells it.
#[derive(Clone, Debug)]
pub(super) struct Sold {
    pub(super) attempt: usize,
    pub(super) key: KeyHash,
    pub(super) buyer: String,
    /// The lines that were accepted.
    pub(super) lines: OrderLines,
    /// The lines from each entry on that changed them.
    pub(super) left: Vec<(LogIndex, OrderLines)>,
    pub(super) created: Stamp,
    pub(super) node: NodeId,
    /// Every status it had, with the entry that gave it.
    pub(super) statuses: Vec<(LogIndex, Status)>,
    /// Stamp of the last one.
    pub(super) since: Stamp,
    /// Until when its key was promised to be kept before the entry of the last status.
    promised_before: Stamp,
    /// Where the state notes its cancels.
    pub(super) slot: u64,
    /// The entry that erased it.
    pub(super) erased_at: Option<LogIndex>,
}

impl Sold {
    /// An order that the entry `order.at.index` accepted.
    pub(super) fn new(order: &Order, status: Status, attempt: usize, slot: u64) -> Self {
        Self {
            slot,
            attempt,
            key: order.key,
            buyer: order.buyer.to_string(),
            lines: order.lines.clone(),
            left: vec![(order.at.index, order.lines.clone())],
            created: order.created,
            node: order.node,
            statuses: vec![(order.at.index, status)],
            since: order.created,
            promised_before: Stamp(u64::MAX),
            erased_at: None,
        }
    }

    pub(super) fn status(&self) -> Status {
        self.statuses[self.statuses.len() - 1].1
    }

    /// Every status that the order had at an entry, before, in and after it.
    pub(super) fn statuses_at(&self, index: LogIndex) -> &[(LogIndex, Status)] {
        values_at(&self.statuses, index, |(at, _)| *at)
    }

    /// The entry at `index` gives it another status.
    pub(super) fn change(&mut self, index: LogIndex, stamp: Stamp, status: Status, params: &Params) {
        if self.statuses.last().is_some_and(|(at, _)| *at < index) {
            self.promised_before = self.key_promised_until(params);
        }
        self.statuses.push((index, status));
        self.since = stamp;
    }

    /// The lines that are left of it.
    pub(super) fn lines_now(&self) -> &OrderLines {
        &self.left[self.left.len() - 1].1
    }

    /// All lines that the order had at an entry, before, in and after it.
    pub(super) fn lines_at(&self, index: LogIndex) -> &[(LogIndex, OrderLines)] {
        values_at(&self.left, index, |(at, _)| *at)
    }

    /// Its content as a node reads it that has applied the entries up to `index`.
    pub(super) fn content_at(&self, index: LogIndex) -> Content<'static> {
        let known = self.left.partition_point(|(at, _)| *at <= index).max(1);
        let lines = self.left[known - 1].1.clone();
        Content { buyer: Cow::Owned(self.name_at(index).to_owned()), lines, created: self.created, node: self.node }
    }

    /// Its buyer as history shows it after an entry.
    pub(super) fn name_at(&self, index: LogIndex) -> &str {
        if self.erased_at.is_some_and(|at| at <= index) { "" } else { &self.buyer }
    }

    /// The order `at` as it is now.
    pub(super) fn order(&self, at: OrderRef) -> Order {
        let (buyer, lines) = (self.name_at(LogIndex(u64::MAX)).into(), self.lines_now().clone());
        Order { at, buyer, lines, created: self.created, node: self.node, key: self.key, previous: None }
    }

    /// First stamp at which its key may be forgotten by an entry. What time has undone is swept before a command that would
    /// have prolonged it.
    pub(super) fn key_kept_until(&self, index: LogIndex, params: &Params) -> Stamp {
        let is_of_this_entry = self.statuses.last().is_some_and(|(at, _)| *at == index);
        if is_of_this_entry { self.promised_before } else { self.key_promised_until(params) }
    }

    /// The same, by its status: as the guarantees promise.
    fn key_promised_until(&self, params: &Params) -> Stamp {
        let after_end = self.since + params.idempotency_after_end;
        match self.status() {
            Status::Held { .. } => Stamp(u64::MAX),
            Status::Released | Status::Expired => after_end,
            Status::Confirmed | Status::Cancelled => after_end.max(self.created + params.idempotency_ttl),
        }
    }
}

/// The values of a growing list that stand for an entry: the last one before it, and those made in it.
pub(super) fn values_at<T>(values: &[T], index: LogIndex, at: impl Fn(&T) -> LogIndex) -> &[T] {
    let from = values.partition_point(|value| at(value) < index);
    let to = values.partition_point(|value| at(value) <= index);
    &values[from.saturating_sub(1)..to]
}
