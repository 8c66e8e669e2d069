//! Opens the layers that the catalog names. One that cannot be opened is set aside, and its history becomes a missing range.

use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;
use std::sync::Arc;

use holdfast_inventory::codec;

use super::catalog::{CatalogV1, ClosedV1, database_path, layer_name, volume_path};
use super::engine::Engine;
use super::health::{describe, is_damage};
use super::items::Items;
use super::keys::{ALL_STATUSES, BEGIN_KEY, MISSING_KEY, SCRUBBED_KEY, SKU_COUNTS_KEY, THROUGH_KEY, is_of_version_1};
use super::layers::{Closed, Layers};
use super::log_position::{FIRST, Missing, Span, add_missing, without};
use super::memtable::Memtable;
use super::packer::{Packer, Reach};
use super::volume::Volume;
use super::{aside, segments};
use crate::disk::files;
use crate::disk::frame::{damaged, unseal};
use crate::{OpenError, Syncer};

/// The state of the order log after it was opened.
pub(crate) struct Recovered {
    pub(crate) layers: Layers,
    pub(crate) memtable: Memtable,
    pub(crate) packer: Packer,
    /// Whether the open database was damaged and has been replaced by an empty one.
    pub(crate) was_reset: bool,
    /// A description of each volume or closed database that was set aside as damaged.
    pub(crate) losses: Vec<String>,
}

/// A layer that cannot be opened.
struct Loss {
    number: u64,
    lost: Vec<Missing>,
    why: String,
}

/// Opens the order log in `dir`, or creates it. An order log of format version 1 is refused and left unchanged.
pub(crate) fn open(dir: &Path, syncer: &Arc<dyn Syncer>) -> Result<Recovered, OpenError> {
    let (catalog, is_new) = match CatalogV1::read(dir) {
        Err(error @ OpenError::Damaged { .. }) => set_aside(dir, dir, &error).map(|()| (CatalogV1::default(), true))?,
        read => (read?, false),
    };
    let path = database_path(dir, catalog.open);
    let open = || database(Engine::open(&path, Arc::clone(syncer))?, catalog.open);
    let ((memtable, packer), was_reset) = match open() {
        Err(error) if error.kind() == io::ErrorKind::InvalidData => {
            set_aside(dir, &path, &error)?;
            (open().map_err(OpenError::io(&path))?, true)
        }
        opened => (opened.map_err(OpenError::io(&path))?, is_new),
    };
    let status = packer.items.engine.range(ALL_STATUSES.0, ALL_STATUSES.1).next().transpose();
    // A read error is ignored here: the first read that needs the item will report the damage.
    if status.is_ok_and(|status| status.is_some_and(|(key, _)| is_of_version_1(&key))) {
        return Err(OpenError::Version { path: dir.to_owned(), version: 1 });
    }
    let mut found = Recovered { layers: Layers::of(Arc::clone(&packer.items)), memtable, packer, was_reset, losses: Vec::new() };
    found.add_layers(dir, &catalog, syncer).map_err(OpenError::io(dir))?;
    Ok(found)
}

impl Recovered {
    fn add_layers(&mut self, dir: &Path, catalog: &CatalogV1, syncer: &Arc<dyn Syncer>) -> io::Result<()> {
        let mut losses = Vec::new();
        for named in &catalog.closed {
            match closed(dir, named, syncer) {
                Ok(closed) => self.layers.closed.push(closed),
                Err(error) => losses.push(Loss::of((named.number, false), &named.spans, error)?),
            }
        }
        for (number, span) in &catalog.volumes {
            match Volume::open(&volume_path(dir, *number), *number, span.clone()) {
                Ok(volume) => self.layers.volumes.push(Arc::new(volume)),
                Err(error) => losses.push(Loss::of((*number, true), std::slice::from_ref(span), error)?),
            }
        }
        let begin = self.memtable.begin.max(catalog.begin);
        self.layers.begin = catalog.begin;
        self.begin_behind_other_layers()?;
        self.layers.discarded.clone_from(&catalog.discarded);
        self.layers.lost = catalog.lost.iter().chain(losses.iter().flat_map(|loss| &loss.lost)).copied().collect();
        let mut unrecorded = self.layers.lost.clone();
        for known in if unrecorded.is_empty() { Vec::new() } else { self.packer.losses()? } {
            unrecorded.iter().position(|range| *range == known).map(|at| unrecorded.remove(at));
        }
        if !unrecorded.is_empty() {
            self.packer.lose(&unrecorded)?;
            self.memtable.missing.clone_from(&self.packer.written.missing);
        }
        self.memtable.begin_at(begin);
        for loss in &losses {
            aside::keep_layer(dir, loss.number, &loss.why)?;
        }
        let left = CatalogV1::of(&self.layers);
        if !losses.is_empty() {
            left.write(dir)?;
        }
        self.losses = losses.into_iter().map(|loss| loss.why).collect();
        left.remove_others(dir)
    }

    /// Handles an open database that ends before another layer does, which means that it is the replacement of a lost database. It is set
    /// to continue after the other layers, and all history that they lack is recorded as missing.
    fn begin_behind_other_layers(&mut self) -> io::Result<()> {
        let last = self.layers.spans().map(|span| Missing::around(&span)).max_by_key(|range| range.through);
        let Some(last) = last.filter(|last| self.memtable.written < Some(last.through)) else { return Ok(()) };
        let mut missing = Vec::new();
        for span in without(FIRST..last.end(), self.layers.spans()) {
            add_missing(&mut missing, Missing::around(&span));
        }
        self.memtable = Memtable::recovered(Some(last.through), missing.clone());
        self.packer = Packer::found(Arc::clone(&self.layers.open), Reach { through: Some(last.through), missing }, [])?;
        Ok(())
    }
}

impl Loss {
    /// Describes the loss of a layer. An error that does not indicate damage, such as a lack of memory or of permission, is returned
    /// instead.
    fn of(layer: (u64, bool), spans: &[Span], error: io::Error) -> io::Result<Self> {
        if !is_damage(&error) && error.kind() != io::ErrorKind::NotFound {
            return Err(error);
        }
        let lost: Vec<Missing> = spans.iter().map(Missing::around).collect();
        Ok(Self { number: layer.0, why: describe(&layer_name(layer), &error.to_string(), &lost), lost })
    }
}

/// Opens a database that waits to be sealed, after checking its file. sled would skip damage silently, and the sealer would mistake the
/// skipped pages for entries without events.
fn closed(dir: &Path, named: &ClosedV1, syncer: &Arc<dyn Syncer>) -> io::Result<Closed> {
    let path = database_path(dir, named.number);
    if !cfg!(feature = "simulation") && segments::find_damage(&path)?.is_some_and(|damage| damage.leaves_holes) {
        return Err(damaged("its file has a bad record"));
    }
    let (_, packer) = database(Engine::open_closed(&path, Arc::clone(syncer))?, named.number)?;
    if named.spans.iter().any(|span| !without(span.clone(), packer.written.spans()).is_empty()) {
        return Err(damaged("its end is cut off"));
    }
    if let Some((error, lost)) = &named.damage {
        packer.items.health.mark(&damaged(error));
        for range in lost {
            packer.items.health.lose(*range);
        }
    }
    Ok(Closed {
        bytes: packer.items.engine.size_on_disk()?,
        items: packer.items,
        spans: named.spans.clone(),
        sealed_bytes: named.sealed_bytes,
    })
}

/// Reads a database's metadata, such as its last entry and its missing ranges, and rebuilds the index keys that were not packed yet. Fails
/// with `InvalidData` if the database is damaged.
pub(crate) fn database(engine: Engine, number: u64) -> io::Result<(Memtable, Packer)> {
    // Opening has synced the file, so what is read here is durable.
    let mut memtable = Memtable::recovered(read_meta(&engine, THROUGH_KEY)?, read_meta(&engine, MISSING_KEY)?.unwrap_or_default());
    memtable.sku_counts = read_meta(&engine, SKU_COUNTS_KEY)?.unwrap_or_default();
    memtable.scrubbed = read_meta(&engine, SCRUBBED_KEY)?.unwrap_or_default();
    memtable.begin = read_meta(&engine, BEGIN_KEY)?.unwrap_or_default();
    let items = Arc::new(Items::new(engine, number));
    // Recovery reads many pages, and a damaged page can make sled panic.
    let packer = catch_unwind(AssertUnwindSafe(|| Packer::recover(items, &memtable))).map_err(|_| damaged("reading it panicked"))??;
    Ok((memtable, packer))
}

pub(crate) fn read_meta<T: serde::de::DeserializeOwned>(engine: &Engine, key: &[u8]) -> io::Result<Option<T>> {
    let Some(value) = engine.get(key)? else { return Ok(None) };
    codec::decode(unseal(key, &value)?).map(Some).map_err(|error| damaged(&error.to_string()))
}

/// Renames the damaged `part` to keep it for inspection. `part` is either the whole order log `dir` or one database in it.
fn set_aside(dir: &Path, part: &Path, error: &dyn std::fmt::Display) -> Result<(), OpenError> {
    let aside = aside::free_name(dir);
    tracing::error!(%error, path = %aside.display(), "the order log is damaged; it was set aside, and its pages are fetched from a peer");
    files::rename(part, &aside).map_err(OpenError::io(part))
}
