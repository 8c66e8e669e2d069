//! Notices deleted files of the order log, and has their history written again.
//!
//! A layer whose file is gone is marked as damaged. The [sealer](crate::orders::upkeep::sealer) then copies it from its open handle into
//! a new volume, and loses nothing.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use super::order_log::OrderLog;
use crate::disk::files;
use crate::disk::frame::damaged;
use crate::orders::format::catalog;
use crate::orders::format::names::{database_path, journal_path, volume_path};
use crate::orders::layers::all::Layers;
use crate::orders::layers::health::Health;

impl OrderLog {
    /// The files that the order log needs and that were deleted. Blocks on the disk.
    pub(crate) fn deleted_files(&self) -> Vec<PathBuf> {
        let layers = self.core().layers();
        let layers = self.deleted_layers(&layers).into_iter().map(|(path, _)| path);
        layers.chain(self.deleted_catalog()).collect()
    }

    /// Writes the catalog again, and asks the sealer to replace the deleted layers. Blocks on the disk.
    pub(crate) fn rewrite_files(&self) -> io::Result<()> {
        let core = self.core();
        core.poison.check()?;
        if self.deleted_catalog().is_some() {
            let _packer = core.packer();
            core.layers().catalog().write(&core.dir)?;
        }
        let layers = core.layers();
        let deleted = self.deleted_layers(&layers);
        if deleted.is_empty() {
            return Ok(());
        } else if !core.form.may_seal() {
            return Err(io::Error::other("history can be written again only when the level has risen"));
        }
        for (_, health) in deleted {
            health.mark(&damaged("its file is gone"));
        }
        core.seal_error().map_or(Ok(()), |error| Err(io::Error::other(error)))
    }

    fn deleted_catalog(&self) -> Option<PathBuf> {
        let core = self.core();
        Some(catalog::file_in(&core.dir).path().to_owned()).filter(|path| core.layers().open.number > 0 && files::is_gone(path))
    }

    fn deleted_layers<'a>(&self, layers: &'a Arc<Layers>) -> Vec<(PathBuf, &'a Health)> {
        let (dir, open) = (&self.core().dir, &layers.open);
        let database = |number| database_path(dir, number).join("db");
        let mut needed = vec![(database(open.number), &*open.health)];
        needed.extend(layers.journal.iter().map(|journal| (journal_path(dir, journal.number), &*open.health)));
        needed.extend(layers.waiting().map(|closed| {
            (if closed.journal.is_some() { journal_path(dir, closed.number) } else { database(closed.number) }, &*closed.health)
        }));
        needed.extend(layers.volumes.iter().map(|volume| (volume_path(dir, volume.number), &volume.health)));
        needed.retain(|(path, _)| files::is_gone(path));
        // The sealer removes a file only after it has published layers without it.
        if needed.is_empty() || Arc::ptr_eq(layers, &self.core().layers()) { needed } else { Vec::new() }
    }
}
