//! The free space that sealing needs, and how it gets that space on a disk that is nearly full.
//!
//! A volume is complete before its source is removed, so sealing needs room for a while. It leaves the node's reserve alone, because the
//! replicas seal at about the same time, and new orders stop once most of them are below their reserve.
//!
//! From level 13 on, two steps free space without needing any: removing sled's copy of a closed database, and punching a hole over the
//! dropped pages of a volume.

use std::io;
use std::sync::atomic::Ordering;

use crate::disk::files;
use crate::disk::frame::is_damage;
use crate::limits::{SEAL_MARGIN_BYTES, SEALED_PAGES_PERCENT, SNAPSHOT_SPARE_BYTES};
use crate::orders::format::names::database_path;
use crate::orders::layers::all::Layers;
use crate::orders::layers::closed::Closed;
use crate::orders::shared::core::OrderCore;
use crate::orders::shared::sealer_state::{CountedRoom, Sealer};

impl OrderCore {
    /// How many more bytes must be free before the sealer may write `bytes`.
    pub(crate) fn room_lacking(&self, bytes: u64) -> u64 {
        let floor = (self.reserve_bytes.load(Ordering::Relaxed) + SEAL_MARGIN_BYTES).max(SNAPSHOT_SPARE_BYTES);
        (bytes + floor).saturating_sub(files::free_bytes(&self.dir))
    }

    pub(crate) fn refuse_without_room(&self, bytes: u64) -> io::Result<()> {
        match self.room_lacking(bytes).div_ceil(1 << 20) {
            0 => Ok(()),
            lacking => Err(io::Error::new(io::ErrorKind::StorageFull, format!("it needs {lacking} MiB more of free space for a while"))),
        }
    }
}

impl Sealer {
    /// An upper estimate of the room that sealing the rest of `closed` takes. After a drop that may be far less than the size of its files
    /// suggests. So if the room is lacking, the kept pages are counted, once for each drop.
    pub(crate) fn bytes_to_seal(&mut self, core: &OrderCore, closed: &Closed) -> io::Result<u64> {
        let (bytes, database, begin) = (closed.bytes_to_seal(), closed.number, core.layers().begin);
        if begin.0 == 0 || core.room_lacking(bytes) == 0 {
            return Ok(bytes);
        }
        if self.counted.is_none_or(|counted| (counted.database, counted.begin) != (database, begin)) {
            let mut pages = 0;
            let count = |span| {
                closed.each_page(span, |_, page| {
                    pages += page.len() as u64;
                    core.refuse_if_closed()
                })
            };
            let kept = match closed.spans.iter().try_for_each(count) {
                Ok(()) => pages * SEALED_PAGES_PERCENT / 100,
                Err(error) if is_damage(&error) => bytes,
                Err(error) => return Err(error),
            };
            self.counted = Some(CountedRoom { database, begin, bytes: kept + closed.sealed_bytes });
        }
        Ok(self.counted.map_or(bytes, |counted| bytes.min(counted.bytes.saturating_sub(closed.sealed_bytes))))
    }
}

/// Removes sled's files of one closed database whose journal is whole. Returns whether there was one.
pub(crate) fn remove_second_copy(core: &OrderCore) -> io::Result<bool> {
    let mut layers = Layers::clone(&core.layers());
    for closed in layers.closed.iter_mut().filter(|closed| !closed.spans.is_empty()) {
        let path = database_path(&core.dir, closed.number);
        let Some(journal) = closed.journal.as_ref().filter(|_| closed.health.damage().is_none() && files::exists(&path)) else { continue };
        if journal.is_whole()? {
            journal.load()?;
            (closed.items, closed.database_bytes) = (None, 0);
            core.publish(layers);
            return files::remove_dir_all(path).map(|()| true);
        }
    }
    Ok(false)
}
