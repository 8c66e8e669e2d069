//! The sealer moves history from sled into volumes, so that sled stays small. Only the sealer changes the layers, one step at a time, and
//! from level 12 on.
//!
//! **Rotate**, which means to close the open database and start a new one, when it is large or damaged, has pages of dropped history, or
//! lacks a journal that the level allows. The writer waits meanwhile:
//!
//! 1. Sync the open database, or its journal.
//! 2. Create the next database with the same metadata, and sync it.
//! 3. Replace the catalog. The closed database gets the spans that are neither missing nor in another layer.
//!
//! **Seal** a range of history from a closed database, a damaged or partly dropped volume, or small adjacent volumes:
//!
//! 1. Write the new volumes, durably ([`adoption`](super::adoption), or else [`seal`](super::seal)).
//! 2. Record what could not be read as missing, and sync that.
//! 3. Replace the catalog.
//! 4. Remove the files that the catalog no longer names, or set damaged ones aside. Readers that still have them open can continue.
//!
//! A failure before the catalog is replaced does not poison the store: the old layers stay readable, and the sealer tries again later.

use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use super::adoption::adopt;
use super::room::remove_second_copy;
use super::seal::Piece;
use crate::disk::abort;
use crate::limits::{CLOSED_DATABASES, MISSING_RANGES, READER_GRACE_PAUSES};
use crate::orders::format::catalog::AbsentV1;
use crate::orders::format::log_position::{FIRST, Missing, Span, without};
use crate::orders::format::names::{LayerId, layer_files, next_number};
use crate::orders::layers::all::Layers;
use crate::orders::layers::closed::Closed;
use crate::orders::layers::health::{Health, describe};
use crate::orders::layers::journal::Journal;
use crate::orders::layers::source::Source;
use crate::orders::layers::volume::Volume;
use crate::orders::shared::core::OrderCore;
use crate::orders::shared::sealer_state::Sealer;
use crate::orders::start::aside;
use crate::orders::start::newest::Folder;
use crate::planted::{self, Planted};

impl OrderCore {
    /// Takes the next step of moving history into volumes. Returns false if there was nothing to do.
    pub(crate) fn seal(&self) -> io::Result<bool> {
        let mut sealer = self.sealer();
        let step = catch_unwind(AssertUnwindSafe(|| sealer.step(self))).unwrap_or_else(|_| Err(io::Error::other("the sealer panicked")));
        let error = step.as_ref().err().filter(|error| error.kind() != io::ErrorKind::Interrupted).map(ToString::to_string);
        if step.is_err() {
            // If this fails too, the next step or the next start removes the unfinished volume.
            sealer.remove_leftovers(self).ok();
        }
        if let (None, Some(error)) = (self.replace_seal_error(error.clone()), error) {
            tracing::error!(%error, "alarm: history cannot be sealed");
        }
        step
    }
}

impl Sealer {
    /// Takes the next step that is due. Returns whether there was one.
    pub(crate) fn step(&mut self, core: &OrderCore) -> io::Result<bool> {
        if !core.form.may_seal() {
            return Ok(false);
        }
        core.poison.check()?;
        let layers = drop_refilled(core, self.pauses >= READER_GRACE_PAUSES);
        if self.drop_layers(core, &layers)? {
            return Ok(true);
        }
        let is_large = layers.open.engine.size_on_disk()? >= core.form.sizes.volume_bytes;
        let is_due = layers.waiting().count() < CLOSED_DATABASES && (is_large || layers.has_dropped_pages_in_open());
        let is_unsafe = layers.open.health.damage().is_some() || (layers.journal.is_none() && core.form.owner().is_some());
        if (is_due || is_unsafe) && self.rotate(core)? || self.begin_scrub(core)? {
            return Ok(true);
        }
        layers.free_dropped_pages(&core.dir);
        // If the room for a repair is lacking, sealing a database frees some.
        let is_next = |volume: &&Arc<Volume>| layers.waiting().next().is_none() || core.room_lacking(volume.stored_bytes()) == 0;
        if let Some(volume) = layers.volumes.iter().find(|volume| volume.health.damage().is_some()).filter(is_next) {
            return self.reseal(core, std::slice::from_ref(volume)).map(|()| true);
        }
        // Seal the newest database first. One from before level 12 may be large, and the disk may lack the free space to seal it.
        if let Some(closed) = layers.waiting().next_back() {
            return self.seal_closed(core, closed).map(|()| true);
        }
        if let Some(volume) = layers.volumes.first().filter(|volume| volume.span.start.0 < layers.begin) {
            return self.reseal(core, std::slice::from_ref(volume)).map(|()| true);
        }
        if self.salvage.step(core)? {
            return Ok(true);
        }
        match mergeable(&layers.volumes, core.form.sizes.merged_bytes).filter(|small| core.room_lacking(bytes_of(small)) == 0) {
            Some(small) => self.reseal(core, small).map(|()| true),
            None => self.go_on_scrubbing(core),
        }
    }

    /// The number of a new database or volume.
    fn next_number(&mut self, core: &OrderCore, layer: fn(u64) -> LayerId) -> io::Result<u64> {
        self.last = next_number(&core.dir, self.last)?;
        self.own.insert(layer(self.last));
        Ok(self.last)
    }

    /// Removes the files of this process that the catalog does not name. Call it only between steps.
    pub(crate) fn remove_leftovers(&mut self, core: &OrderCore) -> io::Result<()> {
        // If writing the catalog failed, the catalog on disk may differ from the layers in memory, so nothing may be removed.
        core.poison.check()?;
        let catalog = core.layers().catalog();
        aside::remove_others(&catalog, &core.dir, |layer| self.own.contains(&layer))?;
        self.own = catalog.named();
        Ok(())
    }

    /// Closes the open database and starts a new one. Returns false, and does nothing, while the starting node has yet to assess damage in
    /// the open database, because the node may still discard that database.
    pub(crate) fn rotate(&mut self, core: &OrderCore) -> io::Result<bool> {
        if aside::has_pending_damage(&core.dir) {
            return Ok(false);
        }
        let (number, mut packer, mut layers) = (self.next_number(core, LayerId::Database)?, core.packer(), Layers::clone(&core.layers()));
        let watched = core.watchdog.watch();
        let old = Arc::clone(&layers.open);
        core.poison_on_failure(packer.sync())?;
        if old.number == 0 {
            // Write the first catalog before a second layer exists. Then several layers without a catalog always mean that the catalog was
            // lost.
            layers.catalog().write(&core.dir)?;
        }
        let folder = Folder { dir: &core.dir, syncer: &core.syncer };
        let next = folder.create(number, core.form.owner(), packer.written.clone(), packer.notes.clone())?;
        let own = if planted::is(Planted::SealCrossesGap) { without(FIRST..packer.written.end(), []) } else { packer.written.spans() };
        let (spans, health, database_bytes) = (layers.spans_of_open(own), Arc::clone(&old.health), old.engine.size_on_disk()?);
        let is_empty = spans.is_empty();
        let journal = layers.journal.take().map(|file| Journal::of(file, spans.clone()).map(Arc::new)).transpose()?;
        layers.closed.push(Closed { number: old.number, items: Some(old), journal, health, spans, database_bytes, sealed_bytes: 0 });
        (layers.open, layers.lost) = (Arc::clone(&next.items), Vec::new());
        layers.journal = next.journal.as_ref().map(|journal| Arc::clone(&journal.file));
        layers.first_journal = layers.first_journal.or(layers.journal.as_ref().map(|_| number));
        abort::point(abort::Point::Rotate);
        core.replace_layers(layers)?;
        *packer = next;
        drop((watched, packer));
        if is_empty { self.remove_leftovers(core).map(|()| true) } else { Ok(true) }
    }

    fn seal_closed(&mut self, core: &OrderCore, closed: &Closed) -> io::Result<()> {
        // The database is removed only when all of it is sealed. Without disk space for all its volumes, sealing would only fill the disk.
        let bytes = self.bytes_to_seal(core, closed)?;
        if core.room_lacking(bytes) > 0 && remove_second_copy(core)? {
            return Ok(());
        }
        core.refuse_without_room(bytes)?;
        let (span, number) = (&closed.spans[0], self.next_number(core, LayerId::Volume)?);
        let is_retry = self.tried.replace(closed.number) == Some(closed.number);
        let adopted = if is_retry { None } else { adopt(core, closed, number)? };
        let piece = match adopted {
            Some(volume) => Piece { volume: Some(Arc::new(volume)), lost: None, end: span.end, masked_pages: 0 },
            None => Source::Database(closed.clone()).seal(core, span, number)?,
        };
        let mut layers = Layers::clone(&core.layers());
        for left in layers.closed.iter_mut().filter(|left| left.number == closed.number) {
            left.spans.splice(..1, without(piece.end..span.end, []));
            left.sealed_bytes += piece.volume.as_ref().map_or(0, |volume| volume.bytes);
        }
        blame(&closed.health, &piece, span);
        let is_done = closed.spans.len() == 1 && piece.end == span.end;
        self.commit(core, layers, &[piece], &Vec::from_iter(is_done.then_some((closed.id(), &*closed.health))))
    }

    /// Rewrites the adjacent volumes `old` into new ones. This merges them, removes erased texts, and leaves out dropped or damaged pages.
    pub(crate) fn reseal(&mut self, core: &OrderCore, old: &[Arc<Volume>]) -> io::Result<()> {
        core.refuse_without_room(bytes_of(old))?;
        let start = old[0].span.start.max((core.layers().begin, 0));
        let (mut rest, source, mut pieces) = (start..old[old.len() - 1].span.end, Source::Volumes(old.to_vec()), Vec::new());
        while !rest.is_empty() {
            let piece = source.seal(core, &rest, self.next_number(core, LayerId::Volume)?)?;
            rest.start = piece.end;
            pieces.push(piece);
        }
        let mut layers = Layers::clone(&core.layers());
        layers.volumes.retain(|volume| old.iter().all(|old| old.number != volume.number));
        for volume in old {
            for piece in &pieces {
                blame(&volume.health, piece, &volume.span);
            }
        }
        layers.damaged.extend(old.iter().filter(|volume| !volume.health.lost().is_empty()).cloned());
        self.commit(core, layers, &pieces, &old.iter().map(|volume| (LayerId::Volume(volume.number), &volume.health)).collect::<Vec<_>>())
    }

    /// Puts the new volumes in `pieces` into use: records unreadable ranges as missing, replaces the catalog, and removes the old files
    /// (steps 2 to 4 of sealing in the module's list). `layers` must not have the new volumes yet, and must already lack the `replaced`
    /// layers.
    pub(crate) fn commit(
        &mut self,
        core: &OrderCore,
        mut layers: Layers,
        pieces: &[Piece],
        replaced: &[(LayerId, &Health)],
    ) -> io::Result<()> {
        let new = pieces.iter().filter_map(|piece| piece.volume.clone());
        if pieces.iter().any(|piece| piece.masked_pages > 0) {
            layers.masked_by = core.erased().version();
        }
        layers.volumes.extend(new);
        layers.volumes.sort_by_key(|volume| volume.span.start);
        let lost: Vec<Missing> = pieces.iter().filter_map(|piece| Some(piece.lost.as_ref()?.0)).collect();
        layers.lost.extend(lost.iter().filter(|_| !planted::is(Planted::DamageTakenForEmpty)));
        let present = layer_files(&core.dir)?;
        layers.discarded.retain(|(number, _)| present.iter().any(|(layer, _)| layer.number() == *number));
        let why = |(layer, health): &(LayerId, &Health)| Some((layer.number(), describe(&layer.name(), health.damage()?, &health.lost())));
        layers.discarded.extend(replaced.iter().filter_map(why));
        if core.memtable().missing.is_empty() {
            layers.absent.clear();
        }
        let damaged = replaced.iter().filter(|(_, health)| health.damage().is_some());
        layers.absent.extend(damaged.map(|(layer, _)| AbsentV1 { number: layer.number(), volume: None }));
        self.pauses = 0;
        let mut packer = core.packer();
        let watched = core.watchdog.watch();
        if !lost.is_empty() && !planted::is(Planted::DamageTakenForEmpty) {
            core.poison_on_failure(packer.lose(&lost))?;
            // At its limit the list was merged across history that is there. The memtable must miss that too: the next round would
            // otherwise tell the journal that it has no pages.
            let stored = &packer.written.missing;
            core.memtable().lose(if stored.len() >= MISSING_RANGES { stored } else { &lost });
        }
        abort::point(abort::Point::Seal);
        core.replace_layers(layers)?;
        drop((watched, packer));
        abort::point(abort::Point::Sealed);
        if planted::is(Planted::ScrubbedBeforeRemoval) { Ok(()) } else { self.remove_leftovers(core) }
    }
}

/// The first row of adjacent volumes that have at most `most_bytes` together. The whole row is merged at once: two at a time would rewrite
/// the first pages for each further volume.
fn mergeable(volumes: &[Arc<Volume>], most_bytes: u64) -> Option<&[Arc<Volume>]> {
    let row_from = |first: usize| {
        let (mut end, mut bytes) = (volumes[first].span.start, 0);
        let joins = |volume: &&Arc<Volume>| {
            bytes += volume.bytes;
            std::mem::replace(&mut end, volume.span.end) == volume.span.start && bytes <= most_bytes
        };
        &volumes[first..][..volumes[first..].iter().take_while(joins).count()]
    };
    (0..volumes.len()).map(row_from).find(|row| row.len() > 1)
}

fn bytes_of(volumes: &[Arc<Volume>]) -> u64 {
    volumes.iter().map(|volume| volume.stored_bytes()).sum()
}

/// Marks a layer as damaged if a step of sealing failed to read some of its pages. `piece` is the result of that step, `span` is the
/// layer's range, and `health` its record of damage.
fn blame(health: &Health, piece: &Piece, span: &Span) {
    if let Some((range, error)) = piece.lost.as_ref().filter(|(range, _)| range.meets(span.start, span.end)) {
        health.mark(error);
        health.lose(*range);
    }
}

/// Drops the layers that the catalog no longer names, except those whose lost pages are still missing. Returns the remaining layers.
/// `is_settled` says that no read from before the last loss is still running.
fn drop_refilled(core: &OrderCore, is_settled: bool) -> Arc<Layers> {
    let (layers, missing) = (core.layers(), core.memtable().missing.clone());
    let is_missing = |lost: &Missing| missing.iter().any(|range| range.meets(lost.from, lost.end()));
    let stays = |health: &Health| health.lost().iter().any(is_missing) && !planted::is(Planted::ReadersSkipDamage);
    let is_used = |closed: &Closed| !closed.spans.is_empty() || (stays(&closed.health) && (closed.items.is_some() || !is_settled));
    // Without a label, only the open file proves that a volume is this node's.
    let is_kept = |volume: &Arc<Volume>| stays(&volume.health) && (volume.owner.is_none() || !is_settled);
    if layers.closed.iter().all(is_used) && layers.damaged.iter().all(is_kept) {
        return layers;
    }
    let mut left = Layers::clone(&layers);
    left.closed.retain(is_used);
    left.damaged.retain(is_kept);
    core.publish(left);
    core.layers()
}
