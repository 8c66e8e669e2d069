//! Preserves damaged parts of the order log for the operator, and for the sealer, which keeps trying them.
//!
//! When sled opens a damaged database, it overwrites the damage and everything that the damage cut off. So a database without a journal is
//! copied first.
//! Until the starting node knows whether history was lost, the name of the copy records the kind of damage. If the node crashes in
//! between, the next start finds that name and assesses the same damage.
//!
//! Files that were set aside stay until an operator removes them, and raise an alarm until then.

use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt, FileExt};
use std::path::{Path, PathBuf};

use super::segments::{self, Damage, SEGMENT_BYTES};
use crate::disk::durable_file::sync_dir;
use crate::disk::files::{self, DirBuilder, free_bytes};
use crate::disk::removal::remove_in_steps;
use crate::limits::{ASIDE_COPY_BYTES, SNAPSHOT_SPARE_BYTES};
use crate::orders::format::catalog::Catalog;
use crate::orders::format::names::{LayerId, database_path, journal_path, layer_files};
use crate::{DataDir, OpenError};

const ORDERS: &str = "orders";
/// The name of the note that is stored with the preserved files of a damaged order log. It says what was dropped.
const NOTE: &str = "why.txt";

/// The kind of damage found in the order log's database file. Damage does not always lose history.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OrderDamage {
    /// The end of the database is cut off. Everything written before the damage is intact.
    Cut,
    /// Any item may be gone, although the order log records no missing range for it.
    Holes,
}

impl OrderDamage {
    /// The directory name for the copy of a database with this kind of damage. The copy keeps this name until the starting node has decided
    /// whether history was lost.
    fn name(self) -> &'static str {
        match self {
            Self::Cut => "orders.suspect-cut",
            Self::Holes => "orders.suspect",
        }
    }
}

impl DataDir {
    /// Looks for damage that opening the order log would hide, and copies the database if it finds any. Call it before
    /// [`orders`](Self::orders), and afterwards [`set_orders_aside`](Self::set_orders_aside) or [`clear_orders`](Self::clear_orders).
    pub fn suspect_orders(&self) -> Result<Option<OrderDamage>, OpenError> {
        if cfg!(feature = "simulation") {
            return Ok(None);
        }
        if let Some(earlier) = self.pending_damage() {
            if earlier == OrderDamage::Holes || !self.orders_have_holes()? {
                return Ok(Some(earlier));
            }
            // An earlier start copied the database because its end was cut off. Now items may be gone anywhere in it, so rename the copy to
            // record the worse kind of damage.
            let holes = self.path().join(OrderDamage::Holes.name());
            fs::rename(self.suspect(), &holes).and_then(|()| sync(self.path())).map_err(OpenError::io(holes))?;
            return Ok(Some(OrderDamage::Holes));
        }
        let (orders, Some(damage)) = (self.open_database(), self.hidden_damage()?) else { return Ok(None) };
        let kind = if damage.leaves_holes { OrderDamage::Holes } else { OrderDamage::Cut };
        let suspect = self.path().join(kind.name());
        make_dir(&suspect).and_then(|()| sync(self.path())).map_err(OpenError::io(&suspect))?;
        if let Err(error) = copy(&orders, &suspect, &damage) {
            tracing::warn!(%error, path = %suspect.display(), "the order log may be damaged, and could not be copied before it is opened");
        }
        Ok(Some(kind))
    }

    /// The kind of damage for which a starting node has copied the database, if the node has not yet decided whether history was lost.
    fn pending_damage(&self) -> Option<OrderDamage> {
        [OrderDamage::Holes, OrderDamage::Cut].into_iter().find(|kind| self.path().join(kind.name()).exists())
    }

    /// The directory of the database that is being written. Damage in the other layers or in the catalog is detected when they are opened.
    fn open_database(&self) -> PathBuf {
        let orders = self.path().join(ORDERS);
        database_path(&orders, Catalog::read(&orders).map_or(0, |catalog| catalog.layers.open))
    }

    /// The damage that sled would hide in the database that is being written. None if that has a journal, which makes up for any damage.
    fn hidden_damage(&self) -> Result<Option<Damage>, OpenError> {
        if Catalog::read(&self.path().join(ORDERS)).is_ok_and(|catalog| catalog.journaled.is_some()) {
            return Ok(None);
        }
        let orders = self.open_database();
        segments::find_damage(&orders).map_err(OpenError::io(&orders))
    }

    /// The directory for the copy that `suspect_orders` makes of a damaged database. It need not exist.
    fn suspect(&self) -> PathBuf {
        self.path().join(self.pending_damage().unwrap_or(OrderDamage::Holes).name())
    }

    /// Whether opening the order log would silently lose items anywhere in it ([holes](OrderDamage::Holes)), or an interrupted start has
    /// already done so. Changes nothing.
    pub fn orders_have_holes(&self) -> Result<bool, OpenError> {
        if self.pending_damage() == Some(OrderDamage::Holes) {
            return Ok(true);
        }
        Ok(self.hidden_damage()?.is_some_and(|damage| damage.leaves_holes))
    }

    /// Removes the copy that `suspect_orders` made. Call it when the damage turns out to have lost no history.
    pub fn clear_orders(&self) -> Result<(), OpenError> {
        let suspect = self.suspect();
        fs::remove_dir_all(&suspect).map_err(OpenError::io(suspect))
    }

    /// Moves the damaged database into the directory of the copy that `suspect_orders` made, so that the next opening starts an empty
    /// database. The order log must be closed.
    pub fn discard_orders(&self) -> Result<(), OpenError> {
        let (orders, suspect) = (self.open_database(), self.suspect());
        let moved = fs::rename(&orders, free_name(&suspect.join(ORDERS))).and_then(|()| make_dir(&orders));
        moved
            .and_then(|()| [&suspect, &self.path().join(ORDERS), self.path()].into_iter().try_for_each(sync))
            .map_err(OpenError::io(orders))
    }

    /// Keeps the copy that `suspect_orders` made, if there is one, for an operator to inspect. Adds a note of `why` history was dropped,
    /// and returns the directory.
    pub fn set_orders_aside(&self, why: &str) -> Result<PathBuf, OpenError> {
        let (suspect, aside) = (self.suspect(), free_name(&self.path().join(ORDERS)));
        if !cfg!(feature = "simulation") {
            let kept = if suspect.exists() { fs::rename(&suspect, &aside) } else { make_dir(&aside) };
            kept.and_then(|()| fs::write(aside.join(NOTE), format!("{why}\n")))
                .and_then(|()| sync(self.path()))
                .map_err(OpenError::io(&aside))?;
        }
        Ok(aside)
    }
}

/// Whether the starting node has yet to decide what to do about damage in the open database of the order log `dir`.
pub(crate) fn has_pending_damage(dir: &Path) -> bool {
    [OrderDamage::Holes, OrderDamage::Cut].into_iter().any(|kind| files::exists(&dir.with_file_name(kind.name())))
}

/// Moves the files of a layer aside.
pub(crate) fn keep_layer(dir: &Path, id: LayerId, why: &str) -> io::Result<()> {
    keep(dir, why, layer_files(dir)?.into_iter().filter(|(layer, _)| *layer == id.layer()).map(|(_, path)| path))
}

/// Moves the files of the catalog's `discarded` layers aside, and durably removes the other layers that it does not name and that
/// `is_leftover` accepts.
pub(crate) fn remove_others(catalog: &Catalog, dir: &Path, is_leftover: impl Fn(LayerId) -> bool) -> io::Result<()> {
    let named = catalog.named();
    let unnamed = || layer_files(dir).map(|files| files.into_iter().filter(|(layer, _)| !named.contains(layer)));
    // Make the catalog's rename durable before removing anything: a killed process may not have synced the directory.
    sync_dir(dir)?;
    for (number, why) in &catalog.layers.discarded {
        let paths: Vec<PathBuf> = unnamed()?.filter(|(layer, _)| layer.number() == *number).map(|(_, path)| path).collect();
        if !paths.is_empty() {
            keep(dir, why, paths)?;
        }
    }
    for (_, path) in unnamed()?.filter(|(layer, _)| is_leftover(*layer)) {
        remove_in_steps(&path)?;
    }
    sync_dir(dir)
}

/// Makes a directory beside the order log `dir` with a note of `why`, and moves `paths` into it.
pub(crate) fn keep(dir: &Path, why: &str, paths: impl IntoIterator<Item = PathBuf>) -> io::Result<()> {
    let aside = free_name(dir);
    tracing::error!(path = %aside.display(), "alarm: {why}; keep these files until `holdfast status` says that no history is missing");
    make_dir(&aside)?;
    let mut note = files::OpenOptions::new().create(true).write(true).truncate(true).open(aside.join(NOTE))?;
    writeln!(note, "{why}").and_then(|()| note.sync_all())?;
    for path in paths {
        files::rename(&path, aside.join(path.file_name().unwrap_or_default()))?;
    }
    [Some(&*aside), dir.parent(), Some(dir)].into_iter().flatten().try_for_each(sync_dir)
}

/// Reads the reason why the damaged files in `name`, within the data directory `data`, were set aside. None if they have no note. Blocks.
pub fn why_set_aside(data: &Path, name: &str) -> Option<String> {
    fs::read_to_string(data.join(name).join(NOTE)).ok()?.lines().next().map(str::to_owned)
}

/// The order logs and snapshots that were set aside in the data directory `data`, as sorted paths within it. Blocks.
pub fn set_aside_in(data: &Path) -> Vec<String> {
    let names = |dir: &Path| fs::read_dir(dir).into_iter().flatten().flatten().filter_map(|entry| entry.file_name().into_string().ok());
    let snapshots = data.join("snapshots");
    let snapshots = names(&snapshots).filter(|name| name.strip_suffix(".damaged").is_some()).map(|name| format!("snapshots/{name}"));
    let mut found: Vec<String> = names(data).filter(|name| name.starts_with("orders.damaged-")).chain(snapshots).collect();
    found.sort_unstable();
    found
}

/// The files of layers that were set aside beside the order log `dir`, sorted.
pub(crate) fn files_set_aside(dir: &Path) -> Vec<(LayerId, PathBuf)> {
    let (data, mut found) = (dir.parent().unwrap_or(dir), Vec::new());
    for folder in set_aside_in(data).into_iter().map(|name| data.join(name)) {
        for (layer, path) in layer_files(&folder).unwrap_or_default() {
            found.push((if path == journal_path(&folder, layer.number()) { LayerId::Journal(layer.number()) } else { layer }, path));
        }
    }
    found.sort_unstable();
    found
}

/// The first unused name of the form `<dir>.damaged-N`.
pub(crate) fn free_name(dir: &Path) -> PathBuf {
    let name = |number: u32| dir.with_extension(format!("damaged-{number}"));
    (1..u32::MAX).map(name).find(|path| !files::exists(path)).unwrap_or_else(|| name(u32::MAX))
}

/// Copies the database. If it is too large, only the segments from the damage on are copied, at their original offsets. That is enough,
/// because opening the database does not change the earlier segments.
fn copy(from: &Path, to: &Path, damage: &Damage) -> io::Result<()> {
    let room = ASIDE_COPY_BYTES.min(free_bytes(to).saturating_sub(SNAPSHOT_SPARE_BYTES)) / SEGMENT_BYTES;
    let (original, copy) = (File::open(from.join("db"))?, File::create(to.join("db"))?);
    let all = original.metadata()?.len().div_ceil(SEGMENT_BYTES);
    let offsets = if all <= room { (0..all).map(|at| at * SEGMENT_BYTES).collect() } else { damage.segments.clone() };
    for (offset, _) in offsets.into_iter().zip(0..room) {
        copy.write_all_at(&segments::read(&original, offset, SEGMENT_BYTES)?, offset)?;
    }
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        if entry.file_name() != "db" && entry.file_type()?.is_file() {
            fs::copy(entry.path(), to.join(entry.file_name()))?;
        }
    }
    copy.sync_all()?;
    sync(to)
}

fn make_dir(path: &Path) -> io::Result<()> {
    DirBuilder::new().mode(0o700).create(path)
}

fn sync(dir: &Path) -> io::Result<()> {
    File::open(dir)?.sync_all()
}
