//! The sealer moves history from sled into volumes, so that sled stays small. Only the sealer changes the layers, one step at a time, and
//! from level 12 on.
//!
//! **Rotate**, which means to close the open database and start a new one, when it is large or damaged, or has pages of dropped history.
//! The writer waits meanwhile:
//!
//! 1. Sync the open database.
//! 2. Create the next database with the metadata items (those whose keys begin with `M`), and sync it.
//! 3. Replace the catalog. The closed database gets the spans that are neither missing nor in another layer.
//!
//! **Seal** a range of history from a closed database, a damaged or partly dropped volume, or two small adjacent volumes:
//!
//! 1. Write the new volumes, durably ([`seal`](super::seal)).
//! 2. Record what could not be read as missing, and sync that.
//! 3. Replace the catalog.
//! 4. Remove the files that the catalog no longer names, or set damaged ones aside. Readers that still have them open can continue.
//!
//! A failure before the catalog is replaced does not poison the store: the old layers stay readable, and the sealer tries again later.

use std::io;
use std::sync::Arc;

use super::aside;
use super::catalog::{CatalogV1, database_path, layer_files, layer_name};
use super::core::OrderCore;
use super::engine::Engine;
use super::health::{Health, describe};
use super::items::Items;
use super::keys::{BEGIN_KEY, SCRUBBED_KEY, SKU_COUNTS_KEY};
use super::layers::{Closed, Layers};
use super::log_position::{FIRST, Missing, Span, without};
use super::packer::Packer;
use super::scrub_live::Scrub;
use super::seal::{Piece, Source};
use super::volume::Volume;
use crate::disk::durable_file::sync_dir;
use crate::disk::{abort, files};
use crate::limits::{CLOSED_DATABASES, SNAPSHOT_SPARE_BYTES};
use crate::planted::{self, Planted};

/// The sealer's own state.
pub(crate) struct Sealer {
    /// The number of the newest layer.
    last: u64,
    pub(crate) scrub: Option<Scrub>,
    /// The number of pages from which the sealer has removed erased texts.
    pub(crate) masked_pages: u64,
    /// The total size of the volumes that the sealer has written or read, for progress reports.
    pub(crate) handled_bytes: u64,
    /// Whether the sealer has found damage since the log was opened.
    pub(crate) has_met_damage: bool,
}

impl Sealer {
    pub(crate) fn of(layers: &Layers) -> Self {
        let numbers = layers.health().map(|((number, _), _)| number).chain(layers.discarded.iter().map(|(number, _)| *number));
        Self { last: numbers.max().unwrap_or(0), scrub: None, masked_pages: 0, handled_bytes: 0, has_met_damage: false }
    }

    /// Takes the next step that is due. Returns whether there was one.
    pub(crate) fn step(&mut self, core: &OrderCore) -> io::Result<bool> {
        if !core.form.may_seal() {
            return Ok(false);
        }
        core.poison.check()?;
        let layers = drop_refilled(core);
        if self.drop_layers(core, &layers)? {
            return Ok(true);
        }
        let mut waiting = layers.closed.iter().filter(|closed| !closed.spans.is_empty());
        let is_due = waiting.clone().count() < CLOSED_DATABASES
            && (layers.open.engine.size_on_disk()? >= core.form.sizes.volume_bytes || layers.has_dropped_pages_in_open());
        if (is_due || layers.open.health.damage().is_some()) && self.rotate(core)? || self.begin_scrub(core)? {
            return Ok(true);
        }
        if let Some(volume) = layers.volumes.iter().find(|volume| volume.health.damage().is_some()) {
            return self.reseal(core, std::slice::from_ref(volume)).map(|()| true);
        }
        // Seal the newest database first. One from before level 12 may be large, and the disk may lack the free space to seal it.
        if let Some(closed) = waiting.next_back() {
            return self.seal_closed(core, closed).map(|()| true);
        }
        if let Some(volume) = layers.volumes.first().filter(|volume| volume.span.start.0 < layers.begin) {
            return self.reseal(core, std::slice::from_ref(volume)).map(|()| true);
        }
        let is_one =
            |pair: &&[Arc<Volume>]| pair[0].span.end == pair[1].span.start && pair[0].bytes + pair[1].bytes <= core.form.sizes.merged_bytes;
        match layers.volumes.windows(2).find(is_one) {
            Some(pair) => self.reseal(core, pair).map(|()| true),
            None => self.go_on_scrubbing(core),
        }
    }

    fn next_number(&mut self) -> u64 {
        self.last += 1;
        self.last
    }

    /// Closes the open database and starts a new one. Returns false, and does nothing, while the starting node has yet to assess damage in
    /// the open database, because the node may still discard that database.
    pub(crate) fn rotate(&mut self, core: &OrderCore) -> io::Result<bool> {
        if aside::has_pending_damage(&core.dir) {
            return Ok(false);
        }
        let (mut packer, mut layers, number) = (core.packer(), Layers::clone(&core.layers()), self.next_number());
        let _watched = core.watchdog.watch();
        let old = Arc::clone(&layers.open);
        core.poison_on_failure(old.engine.sync())?;
        if old.number == 0 {
            // Write the first catalog before a second layer exists. Then several layers without a catalog always mean that the catalog was
            // lost.
            CatalogV1::of(&layers).write(&core.dir)?;
        }
        let kept =
            [SKU_COUNTS_KEY, SCRUBBED_KEY, BEGIN_KEY].map(|key| old.engine.get(key).ok().flatten().map(|value| (key.to_vec(), value)));
        let items = Items::new(Engine::open(&database_path(&core.dir, number), Arc::clone(&core.syncer))?, number);
        let next = Packer::found(Arc::new(items), packer.written.clone(), kept.into_iter().flatten())?;
        sync_dir(&core.dir)?;
        let own = if planted::is(Planted::SealCrossesGap) { without(FIRST..packer.written.end(), []) } else { packer.written.spans() };
        let spans = own.into_iter().flat_map(|span| without(span, layers.spans().chain([FIRST..(layers.begin, 0)]))).collect();
        layers.closed.push(Closed { bytes: old.engine.size_on_disk()?, items: old, spans, sealed_bytes: 0 });
        (layers.open, layers.lost) = (Arc::clone(&next.items), Vec::new());
        abort::point(abort::Point::Rotate);
        core.replace_layers(layers)?;
        *packer = next;
        Ok(true)
    }

    fn seal_closed(&mut self, core: &OrderCore, closed: &Closed) -> io::Result<()> {
        // The database is removed only when all of it is sealed. Without disk space for all its volumes, sealing would only fill the disk.
        refuse_without_room(core, closed.bytes_to_seal())?;
        let (span, number) = (&closed.spans[0], self.next_number());
        let piece = Source::Database(Arc::clone(&closed.items)).seal(core, span, number)?;
        let mut layers = Layers::clone(&core.layers());
        for left in layers.closed.iter_mut().filter(|left| left.items.number == closed.items.number) {
            left.spans.splice(..1, without(piece.end..span.end, []));
            left.sealed_bytes += piece.volume.as_ref().map_or(0, |volume| volume.bytes);
        }
        blame(&closed.items.health, &piece, span);
        let is_done = closed.spans.len() == 1 && piece.end == span.end;
        self.commit(core, layers, &[piece], &Vec::from_iter(is_done.then_some(((closed.items.number, false), &closed.items.health))))
    }

    /// Rewrites the adjacent volumes `old` into new ones. This merges them, removes erased texts, and leaves out dropped or damaged pages.
    pub(crate) fn reseal(&mut self, core: &OrderCore, old: &[Arc<Volume>]) -> io::Result<()> {
        refuse_without_room(core, old.iter().map(|volume| volume.bytes).sum())?;
        let start = old[0].span.start.max((core.layers().begin, 0));
        let (mut rest, source, mut pieces) = (start..old[old.len() - 1].span.end, Source::Volumes(old.to_vec()), Vec::new());
        while !rest.is_empty() {
            let piece = source.seal(core, &rest, self.next_number())?;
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
        self.commit(core, layers, &pieces, &old.iter().map(|volume| ((volume.number, true), &volume.health)).collect::<Vec<_>>())
    }

    /// Puts the new volumes in `pieces` into use: records unreadable ranges as missing, replaces the catalog, and removes the old files
    /// (steps 2 to 4 of sealing in the module's list). `layers` must not have the new volumes yet, and must already lack the `replaced`
    /// layers.
    pub(crate) fn commit(
        &mut self,
        core: &OrderCore,
        mut layers: Layers,
        pieces: &[Piece],
        replaced: &[((u64, bool), &Health)],
    ) -> io::Result<()> {
        let new = pieces.iter().filter_map(|piece| piece.volume.clone());
        self.handled_bytes += new.clone().map(|volume| volume.bytes).sum::<u64>();
        self.masked_pages += pieces.iter().map(|piece| piece.masked_pages).sum::<u64>();
        if pieces.iter().any(|piece| piece.masked_pages > 0) {
            layers.masked_by = core.erased().version();
        }
        layers.volumes.extend(new);
        layers.volumes.sort_by_key(|volume| volume.span.start);
        let lost: Vec<Missing> = pieces.iter().filter_map(|piece| Some(piece.lost.as_ref()?.0)).collect();
        layers.lost.extend(lost.iter().filter(|_| !planted::is(Planted::DamageTakenForEmpty)));
        let present = layer_files(&core.dir)?;
        layers.discarded.retain(|(number, _)| present.iter().any(|(layer, _)| layer == number));
        let why =
            |(layer, health): &((u64, bool), &Health)| Some((layer.0, describe(&layer_name(*layer), health.damage()?, &health.lost())));
        layers.discarded.extend(replaced.iter().filter_map(why));
        self.has_met_damage |= !lost.is_empty() || !layers.discarded.is_empty();
        let mut packer = core.packer();
        let watched = core.watchdog.watch();
        if !lost.is_empty() && !planted::is(Planted::DamageTakenForEmpty) {
            core.poison_on_failure(packer.lose(&lost))?;
            core.memtable().lose(&lost);
        }
        abort::point(abort::Point::Seal);
        core.replace_layers(layers)?;
        drop((watched, packer));
        abort::point(abort::Point::Sealed);
        if planted::is(Planted::ScrubbedBeforeRemoval) { Ok(()) } else { remove_leftovers(core) }
    }
}

/// Removes the files that the catalog does not name. Only the sealer may call it, between its steps.
pub(crate) fn remove_leftovers(core: &OrderCore) -> io::Result<()> {
    // If writing the catalog failed, the catalog on disk may differ from the layers in memory, so nothing may be removed.
    core.poison.check()?;
    CatalogV1::of(&core.layers()).remove_others(&core.dir)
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
fn drop_refilled(core: &OrderCore) -> Arc<Layers> {
    let (layers, missing) = (core.layers(), core.memtable().missing.clone());
    let is_missing = |lost: &Missing| missing.iter().any(|range| range.meets(lost.from, lost.end()));
    let stays = |health: &Health| health.lost().iter().any(is_missing) && !planted::is(Planted::ReadersSkipDamage);
    let is_used = |closed: &Closed| !closed.spans.is_empty() || stays(&closed.items.health);
    if layers.closed.iter().all(is_used) && layers.damaged.iter().all(|volume| stays(&volume.health)) {
        return layers;
    }
    let mut left = Layers::clone(&layers);
    left.closed.retain(is_used);
    left.damaged.retain(|volume| stays(&volume.health));
    core.publish(left);
    core.layers()
}

/// Fails unless the disk has room for `bytes` plus two reserves of `SNAPSHOT_SPARE_BYTES`: one for the logs, and one for the open database.
fn refuse_without_room(core: &OrderCore, bytes: u64) -> io::Result<()> {
    let (free, needed) = (files::free_bytes(&core.dir), bytes + 2 * SNAPSHOT_SPARE_BYTES);
    if free >= needed {
        return Ok(());
    }
    let text = format!("{} MiB are free, but it needs {} MiB for a while", free >> 20, needed.div_ceil(1 << 20));
    Err(io::Error::new(io::ErrorKind::StorageFull, text))
}
