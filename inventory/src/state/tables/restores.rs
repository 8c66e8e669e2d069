//! What a cluster remembers of the restores that it descends from: when it was catching up, and the old ids of the orders that came back.
//!
//! An order's id is its position in the log, and an order that comes back gets a new position. The payment provider has stored the old id.
//! So the old position stays the order's *public* one: every id that leaves a node, and every refund's id, is made from it.

use serde::{Deserialize, Serialize};

use super::pages::{Packed, Pages};
use crate::catch_up::Restore;
use crate::state::hashing::{Keyed, StateHash};
use crate::state::limits::{MAX_BROUGHT_BACK, MAX_RESTORES};
use crate::{EntryAt, LogIndex, Millis, OrderRef, Secret, Stamp, codec};

/// The restores of a cluster and of its predecessors. Empty if it was never restored, and always below [`Level::CATCH_UPS`](crate::Level).
#[derive(Clone)]
pub struct Restores {
    head: RestoresHead,
    /// The position of each order that came back, by its public one. An operator's change that was repeated has [`NO_ORDER`].
    current: Pages<Packed>,
    /// The reverse, which snapshots leave out.
    public: Pages<Packed>,
}

/// The serialized layout is frozen and hashed: never add a field.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::state) struct RestoresHead {
    /// Oldest first, like the next field.
    restores: Vec<Restore>,
    catch_ups: Vec<CatchUpTime>,
}

/// The time from a backup until the end of its catch-up. The serialized layout is frozen and hashed: never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::state) struct CatchUpTime {
    /// The first index of the restored cluster, and the time of the backup.
    pub(in crate::state) began: EntryAt,
    pub(in crate::state) ended: Option<EntryAt>,
}

/// A part of a snapshot. The serialized layout is frozen: append variants, but never add a field.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::state) enum RestoresPart {
    /// The key of a page, and its records.
    Page(u64, Vec<(u64, u64)>),
    /// It comes last, with the checksum of the pages.
    Head(RestoresHead, u128),
}

/// No order is at the log index 0.
const NO_ORDER: Packed = Packed(0);

impl Default for Restores {
    /// It hashes with a zero secret, because its checksum only has to show whether two tables differ.
    fn default() -> Self {
        Self { head: RestoresHead::default(), current: Pages::new(Secret([0; 16])), public: Pages::new(Secret([0; 16])) }
    }
}

impl Restores {
    /// The latest restores, oldest first.
    pub fn all(&self) -> &[Restore] {
        &self.head.restores
    }

    /// Whether the cluster sells nothing until an operator ends its catch-up.
    #[inline]
    pub fn is_catching_up(&self) -> bool {
        self.catching_up_since().is_some()
    }

    /// The time of the backup from which the cluster is catching up. The clocks of all holds stand at this time.
    #[inline]
    pub fn catching_up_since(&self) -> Option<Stamp> {
        self.running().map(|running| running.began.stamp)
    }

    /// The restores that the running catch-up makes up for. There are several if a backup from during the catch-up was restored.
    pub fn unfinished(&self) -> impl Iterator<Item = &Restore> {
        self.all().iter().filter(|restore| self.running().is_some_and(|running| running.began.index <= restore.first))
    }

    /// Whether one of those has later entries that are not repeated yet.
    pub fn has_pending(&self) -> bool {
        self.unfinished().any(|restore| restore.through.is_some() && !restore.is_repeated)
    }

    /// Whether a time that a restore has lost may have decided about a payment of this order.
    #[inline]
    pub fn may_have_lost(&self, order: OrderRef) -> bool {
        self.head.catch_ups.last().is_some_and(|last| last.covers(order))
    }

    /// Whether a restore has skipped this position, and no order has come back with it.
    pub fn is_lost(&self, public: OrderRef) -> bool {
        !self.has(public) && self.all().iter().any(|restore| restore.index < public.index && public.index < restore.first)
    }

    /// Whether the order or the operator's change that was at this position has come back.
    pub fn has(&self, public: OrderRef) -> bool {
        Packed::try_new(public).is_some_and(|at| self.current.get(at).is_some())
    }

    /// Whether any order has a public position that is not its own.
    pub fn has_old_ids(&self) -> bool {
        self.public.len() > 0
    }

    /// The position from which the order's id is made.
    #[inline]
    pub fn public(&self, order: OrderRef) -> OrderRef {
        translate(&self.public, order)
    }

    /// The order whose id is made from this position.
    #[inline]
    pub fn current(&self, public: OrderRef) -> OrderRef {
        translate(&self.current, public)
    }

    #[inline]
    fn running(&self) -> Option<&CatchUpTime> {
        self.head.catch_ups.last().filter(|last| last.ended.is_none())
    }

    /// The catch-ups that have stopped the clock of this order's hold.
    pub(in crate::state) fn catch_ups_of(&self, order: OrderRef) -> impl Iterator<Item = &CatchUpTime> {
        self.head.catch_ups.iter().filter(move |time| time.covers(order))
    }

    pub(in crate::state) fn is_full(&self) -> bool {
        self.current.len() >= MAX_BROUGHT_BACK
    }

    /// A catch-up that was running in the backup goes on.
    pub(in crate::state) fn begin(&mut self, restore: Restore, clock: Stamp) {
        if !self.is_catching_up() {
            keep_latest(&mut self.head.catch_ups, CatchUpTime { began: EntryAt { index: restore.first, stamp: clock }, ended: None });
        }
        keep_latest(&mut self.head.restores, restore);
    }

    pub(in crate::state) fn end(&mut self, at: EntryAt) {
        if let Some(last) = self.head.catch_ups.last_mut() {
            last.ended.get_or_insert(at);
        }
    }

    /// Returns whether that is new.
    pub(in crate::state) fn note_repeated(&mut self, digest: u128) -> bool {
        let new = self.head.restores.iter_mut().find(|restore| restore.digest == digest && !restore.is_repeated);
        new.map(|restore| restore.is_repeated = true).is_some()
    }

    /// Notes that what was at `public` has come back: as this order, or as an operator's change.
    pub(in crate::state) fn note_back(&mut self, public: OrderRef, order: Option<OrderRef>) {
        let (Some(public), order) = (Packed::try_new(public), order.and_then(Packed::try_new)) else { return };
        self.current.insert(public, order.unwrap_or(NO_ORDER));
        if let Some(order) = order {
            self.public.insert(order, public);
        }
    }

    pub(in crate::state) fn set_back(&mut self, by: Millis) {
        let entries = self.head.catch_ups.iter_mut().flat_map(|time| [Some(&mut time.began), time.ended.as_mut()]);
        entries.flatten().for_each(|entry| entry.stamp = entry.stamp.before(by));
    }

    pub(in crate::state) fn hash_into(&self, hash: &mut Keyed) {
        if !self.all().is_empty() {
            hash.bytes(&codec::encode(&self.head)).u128(self.current.sum());
        }
    }

    /// What [`part`](Self::part) takes for each part of a snapshot.
    pub(in crate::state) fn part_keys(&self) -> impl Iterator<Item = Option<Packed>> {
        self.current.page_keys().map(Some).chain((!self.all().is_empty()).then_some(None))
    }

    pub(in crate::state) fn part(&self, page: Option<Packed>) -> RestoresPart {
        let Some(first) = page else { return RestoresPart::Head(self.head.clone(), self.current.sum()) };
        let records = self.current.page(first).unwrap_or_default();
        RestoresPart::Page(first.0, records.iter().map(|(public, order)| (public.0, order.0)).collect())
    }

    /// False if a snapshot has pages without their head.
    pub(in crate::state) fn is_whole(&self) -> bool {
        self.current.len() == 0 || !self.all().is_empty()
    }

    /// Returns false if the part is invalid or out of order.
    pub(in crate::state) fn fill(&mut self, part: RestoresPart) -> bool {
        match part {
            _ if !self.all().is_empty() => false,
            RestoresPart::Page(first, records) => {
                let records: Vec<(Packed, Packed)> = records.into_iter().map(|(public, order)| (Packed(public), Packed(order))).collect();
                records.iter().filter(|(_, order)| *order != NO_ORDER).for_each(|(public, order)| self.public.insert(*order, *public));
                self.current.push_page(Packed(first), records)
            }
            RestoresPart::Head(head, sum) => {
                self.head = head;
                let counts = [self.head.restores.len(), self.head.catch_ups.len()];
                counts.iter().all(|count| (1..=MAX_RESTORES).contains(count)) && sum == self.current.sum()
            }
        }
    }
}

impl CatchUpTime {
    /// Whether the order was accepted before the end.
    #[inline]
    fn covers(&self, order: OrderRef) -> bool {
        order.index < self.ended.map_or(LogIndex(u64::MAX), |ended| ended.index)
    }
}

impl StateHash for Packed {
    fn hash_into(&self, hash: &mut Keyed) {
        hash.u64(self.0);
    }
}

#[inline]
fn translate(table: &Pages<Packed>, order: OrderRef) -> OrderRef {
    let found = Packed::try_new(order).filter(|_| table.len() > 0).and_then(|at| table.get(at));
    found.filter(|at| **at != NO_ORDER).map_or(order, |at| at.order())
}

fn keep_latest<T>(all: &mut Vec<T>, latest: T) {
    all.push(latest);
    all.drain(..all.len().saturating_sub(MAX_RESTORES));
}
