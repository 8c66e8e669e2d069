//! The layers of written history: the open database (the one being written), closed databases, and volumes. A `Layers` value is immutable;
//! the sealer thread publishes a new one for each change.
//!
//! **Get the layers after reading the memtable.** An item leaves the memtable once the open database has it, and a `Layers` value taken
//! earlier may not include that database.
//!
//! **A layer that has lost pages stays** until the pages were fetched again from peers, or until the node stops. Reads that reach its
//! damage fail. This is needed because callers check for missing ranges *before* they read. If the layer were removed, a caller that
//! checked just before the loss could overlook a cancellation. A journal or a labelled volume stays only for some seconds,
//! after which no such caller is left.

use std::io;
use std::sync::Arc;

use holdfast_inventory::{ErasedOrders, LogIndex};

use super::closed::Closed;
use super::health::Health;
use super::items::{Items, first_of, last_of};
use super::journal::Journal;
use super::volume::{ONLY_RUN, Volume};
use crate::orders::format::catalog::{AbsentV1, Catalog, CatalogV1, ClosedV1, JournaledV1};
use crate::orders::format::journal_file::JournalFile;
use crate::orders::format::keys::{Put, is_packed, run_key, with_log_position};
use crate::orders::format::log_position::{END, FIRST, Missing, Span, without};
use crate::orders::format::names::LayerId;
use crate::orders::format::packs;

#[derive(Clone)]
pub(crate) struct Layers {
    /// The database that the writer writes.
    pub(crate) open: Arc<Items>,
    /// The journal of that database, from level 13 on.
    pub(crate) journal: Option<Arc<JournalFile>>,
    /// The databases from this number on have a journal.
    pub(crate) first_journal: Option<u64>,
    /// The layers that a start could not open, while history is missing.
    pub(crate) absent: Vec<AbsentV1>,
    /// The databases that wait to be sealed, oldest first.
    pub(crate) closed: Vec<Closed>,
    /// The volumes, sorted by their spans, which do not overlap.
    pub(crate) volumes: Vec<Arc<Volume>>,
    /// Volumes that have lost pages. They are no longer in the catalog.
    pub(crate) damaged: Vec<Arc<Volume>>,
    /// Volumes that were set aside, while history is missing. Their keys tell which buyers and references a gap cannot have.
    pub(crate) aside: Vec<Arc<Volume>>,
    /// The ranges of history that damage has destroyed since the open database was created. The open database records them as missing too,
    /// but that record would vanish if damage cut off the end of the database.
    pub(crate) lost: Vec<Missing>,
    /// The most recently dropped damaged layers, each with a description of the damage. Their files are set aside instead of being
    /// removed.
    pub(crate) discarded: Vec<(u64, String)>,
    /// The layers that end before this entry were [dropped](crate::orders::upkeep::retention).
    pub(crate) begin: LogIndex,
    /// The version of the set of erased orders when this process last wrote a volume from which it removed erased texts. A backup that uses
    /// an older set can then no longer get the pages that it needs.
    pub(crate) masked_by: (LogIndex, usize),
}

impl Layers {
    pub(crate) fn of(open: Arc<Items>) -> Self {
        Self {
            open,
            journal: None,
            first_journal: None,
            absent: Vec::new(),
            closed: Vec::new(),
            volumes: Vec::new(),
            damaged: Vec::new(),
            aside: Vec::new(),
            lost: Vec::new(),
            discarded: Vec::new(),
            begin: LogIndex(0),
            masked_by: ErasedOrders::FIRST_VERSION,
        }
    }

    pub(crate) fn catalog(&self) -> Catalog {
        let named = |Closed { number, spans, sealed_bytes, health, .. }: &Closed| {
            let damage = health.damage().map(|error| (error.to_owned(), health.lost()));
            ClosedV1 { number: *number, spans: spans.clone(), sealed_bytes: *sealed_bytes, damage }
        };
        let layers = CatalogV1 {
            open: self.open.number,
            closed: self.waiting().map(named).collect(),
            volumes: self.volumes.iter().map(|volume| (volume.number, volume.span.clone())).collect(),
            lost: self.lost.clone(),
            discarded: self.discarded.clone(),
            begin: self.begin,
        };
        let (checksums, absent) = (self.volumes.iter().map(|volume| volume.checksum).collect(), self.absent.clone());
        Catalog { layers, journaled: self.first_journal.map(|first_journal| JournaledV1 { first_journal, checksums, absent }) }
    }

    /// The span and the checksum of a volume that a start could not open.
    pub(crate) fn absent_volume(&self, number: u64) -> Option<&(Span, u32)> {
        self.absent.iter().filter(|absent| absent.number == number).find_map(|absent| absent.volume.as_ref())
    }

    /// Whether a volume that was set aside proves that `gap` has no hashed key with this prefix.
    pub(crate) fn rules_out(&self, prefix: &[u8], gap: &Missing) -> bool {
        let [from, to] = [FIRST, END].map(|position| with_log_position(prefix, position));
        let has_none = |volume: &Volume| {
            !volume.may_have(&from, &to) || matches!(packs::first_in(volume, &run_key(ONLY_RUN, &from), &run_key(ONLY_RUN, &to)), Ok(None))
        };
        self.aside.iter().any(|volume| volume.span.start <= gap.from && gap.end() <= volume.span.end && has_none(volume))
    }

    /// The closed databases that still have history to seal, oldest first.
    pub(crate) fn waiting(&self) -> impl DoubleEndedIterator<Item = &Closed> {
        self.closed.iter().filter(|closed| !closed.spans.is_empty())
    }

    pub(crate) fn databases(&self) -> impl Iterator<Item = &Items> {
        [&*self.open].into_iter().chain(self.closed.iter().filter_map(|closed| closed.items.as_deref()))
    }

    /// The journals that serve reads in place of their databases.
    pub(crate) fn journals(&self) -> impl Iterator<Item = (&Arc<Journal>, &Health)> {
        self.closed.iter().filter_map(|closed| Some((closed.serving_journal()?, &*closed.health)))
    }

    pub(crate) fn all_volumes(&self) -> impl DoubleEndedIterator<Item = &Volume> {
        self.volumes.iter().chain(&self.damaged).map(|volume| &**volume)
    }

    /// The ranges of history that the volumes and the closed databases hold. The open database has the rest.
    pub(crate) fn spans(&self) -> impl Iterator<Item = Span> {
        let closed = self.closed.iter().flat_map(|closed| closed.spans.iter().cloned());
        self.volumes.iter().map(|volume| volume.span.clone()).chain(closed)
    }

    /// The parts of `written` that only the open database has.
    pub(crate) fn spans_of_open(&self, written: Vec<Span>) -> Vec<Span> {
        written.into_iter().flat_map(|span| without(span, self.spans().chain([FIRST..(self.begin, 0)]))).collect()
    }

    pub(crate) fn health(&self) -> impl Iterator<Item = (LayerId, &Health)> {
        let closed = self.closed.iter().map(|closed| (closed.id(), &*closed.health));
        let volumes = self.all_volumes().map(|volume| (LayerId::Volume(volume.number), &volume.health));
        [(LayerId::Database(self.open.number), &*self.open.health)].into_iter().chain(closed).chain(volumes)
    }

    /// The first item in `from..to` in any layer. Keys that have moved into runs are not found: use `Hashed` or `each_in` for them. Once
    /// an item is found, a volume is read only if it may have a smaller key.
    pub(crate) fn first_in(&self, from: &[u8], to: &[u8]) -> io::Result<Option<Put>> {
        let mut found = None;
        for items in self.databases() {
            found = first_of([found, items.health.mark_if_damaged(items.first_in(from, to))?]);
        }
        for (journal, health) in self.journals() {
            found = first_of([found, health.mark_if_damaged(journal.items(from, to).and_then(|mut items| items.next().transpose()))?]);
        }
        for volume in self.all_volumes().filter(|_| is_packed(from)) {
            if volume.may_have(from, found.as_ref().map_or(to, |(key, _)| key)) {
                found = first_of([found, volume.health.mark_if_damaged(packs::first_in(volume, from, to))?]);
            }
        }
        Ok(found)
    }

    /// The last item in `from..to` in any layer. Keys that have moved into runs are not found: use `Hashed` or `each_in` for them.
    pub(crate) fn last_in(&self, from: &[u8], to: &[u8]) -> io::Result<Option<Put>> {
        let mut found = None;
        for items in self.databases() {
            found = last_of([found, items.health.mark_if_damaged(items.last_in(from, to))?]);
        }
        for (journal, health) in self.journals() {
            found = last_of([found, health.mark_if_damaged(journal.items(from, to).and_then(|mut items| items.next_back().transpose()))?]);
        }
        for volume in self.all_volumes().rev().filter(|_| is_packed(from)) {
            if volume.may_have(found.as_ref().map_or(from, |(key, _)| key), to) {
                found = last_of([found, volume.health.mark_if_damaged(packs::last_in(volume, from, to))?]);
            }
        }
        Ok(found)
    }

    /// Visits every copy of every item in `from..to`, in no particular order. Volumes are skipped by their Bloom filters, so the range must
    /// cover at most one [topic](super::volume::topic_of), such as one SKU or the orders of one entry. It must not cover the hashed keys of
    /// buyers and references.
    pub(crate) fn each_in(&self, from: &[u8], to: &[u8], mut visit: impl FnMut(&[u8], &[u8]) -> io::Result<()>) -> io::Result<()> {
        for items in self.databases() {
            items.health.mark_if_damaged(items.each_in(from, to, &mut visit))?;
        }
        for (journal, health) in self.journals() {
            let visit = |item: io::Result<Put>| item.and_then(|(key, value)| visit(&key, &value));
            health.mark_if_damaged(journal.items(from, to).and_then(|mut items| items.try_for_each(visit)))?;
        }
        let mut volumes = self.all_volumes().filter(|volume| volume.may_have(from, to));
        volumes.try_for_each(|volume| volume.health.mark_if_damaged(packs::each_in(volume, from, to, &mut visit)))
    }

    pub(crate) fn size_on_disk(&self) -> io::Result<u64> {
        let older = self.waiting().map(Closed::bytes).chain(self.volumes.iter().map(|volume| volume.stored_bytes()));
        Ok(self.open.engine.size_on_disk()? + self.journal.as_ref().map_or(Ok(0), |journal| journal.bytes())? + older.sum::<u64>())
    }
}
