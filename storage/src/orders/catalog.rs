//! The files in `orders/`, and the catalog that says which of them are part of the order log.
//!
//! | name | is |
//! |---|---|
//! | `catalog` | the layers, each with its number and its spans. Absent until the first rotation begins |
//! | `db`, `conf`, `blobs`, `snap.*` | database 0, the only one below level 12 |
//! | `N/` | database N |
//! | `N.volume` | volume N |
//!
//! Replacing the catalog is the one step that changes the layers. Files are durable before the catalog names them, and are removed only
//! after the catalog has dropped them. So after a power cut, any file that the catalog does not name is a leftover.

use std::io;
use std::path::{Path, PathBuf};

use holdfast_inventory::{LogIndex, codec};
use serde::{Deserialize, Serialize};

use super::aside::keep_layer;
use super::layers::{Closed, Layers};
use super::log_position::{Missing, Span};
use crate::OpenError;
use crate::disk::durable_file::{DurableFile, sync_dir};
use crate::disk::files;

const CATALOG_KIND: u8 = 8;
const VOLUME_SUFFIX: &str = ".volume";

/// The content of the file `catalog`. The serialized layout is frozen: never add a field.
#[derive(Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct CatalogV1 {
    /// The number of the database that is being written.
    pub(crate) open: u64,
    pub(crate) closed: Vec<ClosedV1>,
    pub(crate) volumes: Vec<(u64, Span)>,
    /// The ranges of history that damage has destroyed since the open database was created. See [`Layers::lost`].
    pub(crate) lost: Vec<Missing>,
    /// The numbers of recently dropped damaged layers, each with a description of the damage. See [`Layers::discarded`].
    pub(crate) discarded: Vec<(u64, String)>,
    /// The layers that end before this entry were dropped as old history. See [`Layers::begin`].
    pub(crate) begin: LogIndex,
}

/// The catalog's record of a [`Closed`] database.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ClosedV1 {
    pub(crate) number: u64,
    pub(crate) spans: Vec<Span>,
    pub(crate) sealed_bytes: u64,
    /// If the database is damaged: the first read error, and the ranges of history that were lost.
    pub(crate) damage: Option<(String, Vec<Missing>)>,
}

impl CatalogV1 {
    pub(crate) fn of(layers: &Layers) -> Self {
        let named = |Closed { items, spans, sealed_bytes, .. }: &Closed| {
            let damage = items.health.damage().map(|error| (error.to_owned(), items.health.lost()));
            ClosedV1 { number: items.number, spans: spans.clone(), sealed_bytes: *sealed_bytes, damage }
        };
        Self {
            open: layers.open.number,
            closed: layers.closed.iter().filter(|closed| !closed.spans.is_empty()).map(named).collect(),
            volumes: layers.volumes.iter().map(|volume| (volume.number, volume.span.clone())).collect(),
            lost: layers.lost.clone(),
            discarded: layers.discarded.clone(),
            begin: layers.begin,
        }
    }

    /// Reads the catalog of the order log in `dir`. A missing catalog is `Damaged` too if later layers exist, because their files would
    /// otherwise be removed as leftovers.
    pub(crate) fn read(dir: &Path) -> Result<Self, OpenError> {
        let file = file_in(dir);
        let damaged = |reason: String| OpenError::Damaged { path: file.path().to_owned(), reason };
        if let Some(body) = file.read()? {
            return codec::decode(&body).map_err(|error| damaged(error.to_string()));
        }
        let is_lost = files::exists(dir) && layer_files(dir).map_err(OpenError::io(dir))?.iter().any(|(number, _)| *number > 0);
        if is_lost { Err(damaged("it is missing".into())) } else { Ok(Self::default()) }
    }

    pub(crate) fn write(&self, dir: &Path) -> io::Result<()> {
        file_in(dir).write(&codec::encode(self))
    }

    /// Moves the files of the damaged layers in `discarded` aside for inspection, and durably removes all other layers that this catalog
    /// does not name.
    pub(crate) fn remove_others(&self, dir: &Path) -> io::Result<()> {
        let mut named: Vec<u64> =
            self.closed.iter().map(|closed| closed.number).chain(self.volumes.iter().map(|(number, _)| *number)).collect();
        named.push(self.open);
        named.sort_unstable();
        // Make the catalog's rename durable before removing anything: a killed process may not have synced the directory.
        sync_dir(dir)?;
        for (number, why) in &self.discarded {
            if layer_files(dir)?.iter().any(|(layer, _)| layer == number) {
                keep_layer(dir, *number, why)?;
            }
        }
        for (_, path) in layer_files(dir)?.into_iter().filter(|(number, _)| named.binary_search(number).is_err()) {
            if files::is_file(&path) { files::remove_file(&path) } else { files::remove_dir_all(&path) }?;
        }
        sync_dir(dir)
    }
}

fn file_in(dir: &Path) -> DurableFile {
    DurableFile::new(dir.join("catalog"), CATALOG_KIND)
}

pub(crate) fn database_path(dir: &Path, number: u64) -> PathBuf {
    if number == 0 { dir.to_owned() } else { dir.join(number.to_string()) }
}

pub(crate) fn volume_path(dir: &Path, number: u64) -> PathBuf {
    dir.join(format!("{number}{VOLUME_SUFFIX}"))
}

/// The path of a layer's file, relative to the data directory.
pub(crate) fn layer_name((number, is_volume): (u64, bool)) -> String {
    let dir = Path::new("orders");
    if is_volume { volume_path(dir, number) } else { database_path(dir, number).join("db") }.display().to_string()
}

/// The entries of `dir` that belong to a layer, each with the number of that layer.
pub(crate) fn layer_files(dir: &Path) -> io::Result<Vec<(u64, PathBuf)>> {
    let mut found = Vec::new();
    for entry in files::read_dir(dir)? {
        let entry = entry?;
        let Ok(name) = entry.file_name().into_string() else { continue };
        let is_of_first = matches!(&*name, "db" | "conf" | "blobs") || name.starts_with("snap.");
        let number = if is_of_first { Some(0) } else { name.trim_end_matches(VOLUME_SUFFIX).parse().ok() };
        found.extend(number.map(|number| (number, entry.path())));
    }
    Ok(found)
}
