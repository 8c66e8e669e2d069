//! Opens the layers that the catalog names. One that cannot be opened is set aside, and its history becomes a missing range.
//!
//! 1. Open the [newest database](super::newest), or begin another in its place.
//! 2. Open the other layers, and durably record what they have lost as missing.
//! 3. Examine [the files that the catalog does not name](super::strays), and set aside those that must not be removed.
//! 4. Write the catalog, if it has changed.
//! 5. Stop missing the history of the layers that came back.
//! 6. Remove the leftovers.
//!
//! From level 13 on, a lost catalog takes the same steps from an empty one: all history is missing, and every file comes back.

use std::io;
use std::path::Path;
use std::sync::Arc;

use holdfast_inventory::LogIndex;

use super::aside;
use super::clean_stop::has_stopped_cleanly;
use super::newest::{Folder, unless_lost};
use super::strays::{Found, Search};
use crate::disk::durable_file::sync_dir;
use crate::disk::files;
use crate::disk::frame::damaged;
use crate::orders::format::catalog::{self, AbsentV1, Catalog, ClosedV1};
use crate::orders::format::form::{Form, Owner};
use crate::orders::format::keys::{ALL_STATUSES, is_of_version_1};
use crate::orders::format::log_position::{END, FIRST, Missing, Span, add_missing, without};
use crate::orders::format::metadata::{Notes, Reach};
use crate::orders::format::names::{LayerId, database_path, volume_path};
use crate::orders::layers::all::Layers;
use crate::orders::layers::closed::Closed;
use crate::orders::layers::health::describe;
use crate::orders::layers::journal::Journal;
use crate::orders::layers::volume::Volume;
use crate::orders::write::memtable::Memtable;
use crate::orders::write::packer::Packer;
use crate::{OpenError, Syncer};

/// The state of the order log after it was opened.
pub(crate) struct Recovered {
    pub(crate) layers: Layers,
    pub(crate) packer: Packer,
    /// Whether the open database was lost and has been replaced by an empty one.
    pub(crate) was_reset: bool,
    /// A description of each file that was found damaged.
    pub(crate) losses: Vec<String>,
}

/// A layer that cannot be opened.
struct Loss {
    id: LayerId,
    layer: AbsentV1,
    lost: Vec<Missing>,
    why: String,
}

/// Opens the order log in `dir`, or creates it. An order log of format version 1 is refused and left unchanged.
pub(crate) fn open(dir: &Path, syncer: &Arc<dyn Syncer>, form: &Form) -> Result<Recovered, OpenError> {
    let (folder, failed) = (Folder { dir, syncer }, |error| OpenError::io(dir)(error));
    let (stored, mut losses) = match (Catalog::read(dir), form.owner()) {
        // Not the error's own text, which advises to replace the node.
        (Err(OpenError::Damaged { reason, .. }), Some(_)) => {
            (None, vec![format!("orders/catalog is damaged ({reason}); a start makes a new one from the other files")])
        }
        (Err(OpenError::Damaged { reason, .. }), None) => return open_anew(&folder, &format!("its catalog is damaged ({reason})")),
        (Ok(catalog), None) if catalog.journaled.is_some() => return open_anew(&folder, &"it is another node's"),
        (Ok(catalog), Some(owner)) if folder.is_of_another_cluster(&catalog, owner) => {
            (None, vec!["orders/catalog names files of another cluster; a start makes a new one from this cluster's files".into()])
        }
        (read, _) => (Some(read?), Vec::new()),
    };
    let mut catalog = stored.clone().unwrap_or_default();
    let (packer, was_reset) = match form.owner() {
        Some(owner) if stored.is_none() => (folder.begin_without_catalog(&mut catalog, owner).map_err(failed)?, false),
        Some(owner) if catalog.journaled.is_some() => folder.open_with_journal(&mut catalog, owner, &mut losses).map_err(failed)?,
        _ => open_without_journal(&folder, catalog.layers.open)?,
    };
    let mut found = Recovered::of(packer, was_reset, losses);
    found.add_layers(&folder, form.owner(), &catalog, stored.as_ref()).map_err(failed)?;
    Ok(found)
}

/// Sets the whole order log aside, and begins an empty one.
fn open_anew(folder: &Folder<'_>, why: &dyn std::fmt::Display) -> Result<Recovered, OpenError> {
    set_aside(folder.dir, folder.dir, why)?;
    Ok(Recovered::of(open_without_journal(folder, 0)?.0, true, Vec::new()))
}

/// Opens a database from before level 13. Also returns whether it was damaged, and has been replaced by an empty one.
fn open_without_journal(folder: &Folder<'_>, number: u64) -> Result<(Packer, bool), OpenError> {
    let path = database_path(folder.dir, number);
    let (packer, was_reset) = match folder.open_database(number) {
        Err(error) if error.kind() == io::ErrorKind::InvalidData => {
            set_aside(folder.dir, &path, &error)?;
            (folder.open_database(number).map_err(OpenError::io(&path))?, true)
        }
        opened => (opened.map_err(OpenError::io(&path))?, false),
    };
    let status = packer.items.engine.range(ALL_STATUSES.0, ALL_STATUSES.1).next().transpose();
    // A read error is ignored here: the first read that needs the item will report the damage.
    if status.is_ok_and(|status| status.is_some_and(|(key, _)| is_of_version_1(&key))) {
        return Err(OpenError::Version { path: folder.dir.to_owned(), version: 1 });
    }
    Ok((packer, was_reset))
}

impl Recovered {
    fn of(packer: Packer, was_reset: bool, losses: Vec<String>) -> Self {
        let mut layers = Layers::of(Arc::clone(&packer.items));
        layers.journal = packer.journal.as_ref().map(|journal| Arc::clone(&journal.file));
        Self { layers, packer, was_reset, losses }
    }

    /// An empty memtable over these layers.
    pub(crate) fn memtable(&self) -> Memtable {
        let mut memtable = Memtable::recovered(&self.packer.written, &self.packer.notes);
        memtable.begin_at(self.layers.begin);
        memtable
    }

    /// Takes steps 2 to 6 of the module's list. `stored` is the catalog on disk, and `catalog` is that after step 1.
    fn add_layers(&mut self, folder: &Folder<'_>, owner: Option<Owner>, catalog: &Catalog, stored: Option<&Catalog>) -> io::Result<()> {
        let (dir, mut losses) = (folder.dir, self.open_layers(folder, owner, catalog)?);
        self.continue_behind(self.layers.spans().map(|span| span.end).max())?;
        self.layers.lost.extend(losses.iter().flat_map(|loss| &loss.lost));
        self.layers.absent.extend(losses.iter().map(|loss| loss.layer.clone()));
        self.record_losses()?;
        for (id, why) in self.take_strays(folder, owner, stored.is_none())? {
            if losses.iter().all(|loss| loss.id.layer() != id.layer()) {
                aside::keep_layer(dir, id, &why)?;
            }
        }
        let left = self.layers.catalog();
        losses.retain(|loss| !left.named().contains(&loss.id.layer()));
        losses.iter().try_for_each(|loss| aside::keep_layer(dir, loss.id, &loss.why))?;
        if stored.is_none() {
            aside::keep(dir, &self.losses[0], Some(catalog::file_in(dir).path().to_owned()).filter(|path| files::exists(path)))?;
        }
        if stored != Some(&left) {
            left.write(dir)?;
        }
        self.losses.extend(losses.into_iter().map(|loss| loss.why));
        self.stop_missing()?;
        aside::remove_others(&left, dir, |_| true)
    }

    fn open_layers(&mut self, folder: &Folder<'_>, owner: Option<Owner>, catalog: &Catalog) -> io::Result<Vec<Loss>> {
        let (layers, named, mut losses) = (&mut self.layers, &catalog.layers, Vec::new());
        for closed in &named.closed {
            let owner = owner.filter(|_| catalog.has_journal(closed.number));
            let id = if owner.is_some() { LayerId::Journal(closed.number) } else { LayerId::Database(closed.number) };
            match unless_lost(open_closed(folder, closed, owner))? {
                Ok(closed) => layers.closed.push(closed),
                Err(error) => losses.push(Loss::of(id, None, &closed.spans, &error)),
            }
        }
        for (at, (number, span)) in named.volumes.iter().enumerate() {
            let checksum = catalog.journaled.as_ref().and_then(|journaled| journaled.checksums.get(at)).copied();
            let opened = Volume::open(&volume_path(folder.dir, *number), *number).and_then(|volume| volume.expect(span, checksum));
            match unless_lost(opened)? {
                Ok(volume) => layers.volumes.push(Arc::new(volume)),
                Err(error) => losses.push(Loss::of(LayerId::Volume(*number), checksum, std::slice::from_ref(span), &error)),
            }
        }
        (layers.begin, layers.discarded, layers.lost) = (named.begin, named.discarded.clone(), named.lost.clone());
        if let Some(journaled) = &catalog.journaled {
            (layers.first_journal, layers.absent) = (Some(journaled.first_journal), journaled.absent.clone());
        }
        Ok(losses)
    }

    /// Handles an open database that ends before `end`, where another layer does. It is the replacement of a lost database. It is set to
    /// continue at `end`, and all history that the layers lack is recorded as missing.
    fn continue_behind(&mut self, end: Option<(LogIndex, u16)>) -> io::Result<()> {
        let Some(last) = end.map(|end| Missing::around(&(FIRST..end))).filter(|last| self.packer.written.through < Some(last.through))
        else {
            return Ok(());
        };
        let mut missing = Vec::new();
        for span in without(FIRST..last.end(), self.layers.spans()) {
            add_missing(&mut missing, Missing::around(&span));
        }
        let (reach, notes) = (Reach { through: Some(last.through), missing }, self.packer.notes.clone());
        self.packer = Packer::found(Arc::clone(&self.layers.open), self.packer.journal.take(), reach, notes)?;
        Ok(())
    }

    fn record_losses(&mut self) -> io::Result<()> {
        let mut unrecorded = self.layers.lost.clone();
        for known in if unrecorded.is_empty() { Vec::new() } else { self.packer.losses()? } {
            unrecorded.iter().position(|range| *range == known).map(|at| unrecorded.remove(at));
        }
        if unrecorded.is_empty() { Ok(()) } else { self.packer.lose(&unrecorded) }
    }

    /// Adds the files that fill a gap to the layers. Returns those that must be set aside, each with the reason.
    fn take_strays(&mut self, folder: &Folder<'_>, owner: Option<Owner>, is_catalog_lost: bool) -> io::Result<Vec<(LayerId, String)>> {
        let (written, begin) = (&self.packer.written, self.layers.begin.max(self.packer.notes.begin));
        let held = written.spans().into_iter().chain(self.layers.spans());
        let is_new = is_catalog_lost || self.was_reset;
        let search = Search {
            folder,
            owner,
            layers: &self.layers,
            lacking: without((begin, 0)..END, held),
            begin: (begin, 0),
            end: if is_new { END } else { written.end() },
            is_catalog_lost,
        };
        let Found { volumes, journals, unknown } = search.run()?;
        let ends = volumes.iter().map(|volume| &volume.span).chain(journals.iter().flat_map(|closed| &closed.spans)).map(|span| span.end);
        if let Some(end) = ends.max() {
            self.continue_behind(Some(end))?;
            // These files may have texts that were erased while they were away. Reads mask those, and the node scrubs again.
            self.packer.restate(self.packer.written.clone(), Notes { scrubbed: LogIndex(0), ..self.packer.notes.clone() })?;
        }
        let layers = &mut self.layers;
        layers.first_journal = layers.first_journal.map(|first| journals.iter().map(|closed| closed.number).fold(first, u64::min));
        layers.closed.extend(journals);
        layers.volumes.extend(volumes.into_iter().map(Arc::new));
        layers.volumes.sort_by_key(|volume| volume.span.start);
        layers.volumes.iter().take(1).for_each(|first| first.hide_before(layers.begin));
        let named = layers.catalog().named();
        layers.absent.retain(|absent| absent.volume.is_none() || !named.contains(&LayerId::Volume(absent.number)));
        Ok(unknown)
    }

    /// Takes the spans of layers that came back out of the missing ranges. Every start looks for them, because the last one may have crashed
    /// after it wrote the catalog.
    fn stop_missing(&mut self) -> io::Result<()> {
        let (written, begin) = (&self.packer.written, (self.layers.begin.max(self.packer.notes.begin), 0));
        let is_missing = |span: &Span| without(span.start.max(begin)..span.end, written.missing.iter().map(Missing::span)).is_empty();
        let back: Vec<Span> = self.layers.spans().filter(is_missing).collect();
        if back.is_empty() || self.packer.journal.is_none() {
            return Ok(());
        }
        let mut missing = Vec::new();
        for span in written.missing.iter().flat_map(|range| without(range.span(), back.iter().cloned())) {
            add_missing(&mut missing, Missing { from: span.start, ..Missing::around(&span) });
        }
        self.packer.restate(Reach { missing, ..written.clone() }, self.packer.notes.clone())
    }
}

impl Loss {
    fn of(id: LayerId, checksum: Option<u32>, spans: &[Span], error: &io::Error) -> Self {
        let lost: Vec<Missing> = spans.iter().map(Missing::around).collect();
        let layer = AbsentV1 { number: id.number(), volume: spans.first().cloned().zip(checksum) };
        Self { id, layer, why: describe(&id.name(), &error.to_string(), &lost), lost }
    }
}

/// Opens a database that waits to be sealed. `owner` is none if it has no journal. Otherwise sled is opened only if it stopped cleanly.
fn open_closed(folder: &Folder<'_>, named: &ClosedV1, owner: Option<Owner>) -> io::Result<Closed> {
    let ClosedV1 { number, spans, sealed_bytes, damage } = named.clone();
    let open_journal = |owner| Journal::of(Arc::new(folder.open_journal(number, owner)?), spans.clone()).map(Arc::new);
    let open_items = || {
        let packer = folder.open_closed(number)?;
        let is_whole = spans.iter().all(|span| without(span.clone(), packer.written.spans()).is_empty());
        if is_whole { Ok(packer.items) } else { Err(damaged("its end is cut off")) }
    };
    let journal = owner.map(|owner| unless_lost(open_journal(owner))).transpose()?;
    let items = (owner.is_none() || has_stopped_cleanly(folder.dir, number)).then(|| unless_lost(open_items())).transpose()?;
    let (journal, items) = match (journal, items) {
        (Some(Err(error)), None | Some(Err(_))) | (None, Some(Err(error))) => return Err(error),
        (journal, items) => (journal.and_then(Result::ok), items.and_then(Result::ok)),
    };
    let health = items.as_ref().map_or_default(|items| Arc::clone(&items.health));
    if let Some((error, lost)) = damage {
        health.mark(&damaged(&error));
        for range in lost {
            health.lose(range);
        }
    }
    let database_bytes = files::metadata(database_path(folder.dir, number).join("db")).map_or(0, |file| file.len());
    Ok(Closed { number, items, journal, health, spans, database_bytes, sealed_bytes })
}

/// Renames the damaged `part` to keep it for inspection. `part` is either the whole order log `dir` or one database in it.
fn set_aside(dir: &Path, part: &Path, error: &dyn std::fmt::Display) -> Result<(), OpenError> {
    let aside = aside::free_name(dir);
    tracing::error!(%error, path = %aside.display(), "the order log is damaged; it was set aside, and its history is missing");
    files::rename(part, &aside).and_then(|()| dir.parent().map_or(Ok(()), sync_dir)).map_err(OpenError::io(part))
}
