//! Reads the volumes and the open journal slowly in the background, so that a node finds damage while its peers still have a copy.
//!
//! The sealer takes one step a second when it has nothing else to do. Each step bypasses the page cache, and checks the checksums of
//! [`patrol_bytes`](crate::limits::Packing::patrol_bytes). Damage is then repaired as if a read had found it.
//!
//! From level 13 on, the patrol first rewrites each volume that has no label, so that a lost catalog can be made anew.

use std::io;

use crate::disk::files;
use crate::disk::frame::is_damage;
use crate::limits::{LABEL_SPEEDUP, PATROL_REST_STEPS};
use crate::orders::format::journal_file::{FIRST_RECORD, JournalFile};
use crate::orders::format::names::volume_path;
use crate::orders::layers::all::Layers;
use crate::orders::shared::core::OrderCore;
use crate::orders::shared::sealer_state::{Patrol, Sealer};

impl OrderCore {
    /// Reads the next part of history back in search of damage.
    pub(crate) fn patrol(&self) {
        let mut sealer = self.sealer();
        sealer.pauses += 1;
        if self.form.may_seal() {
            sealer.salvage.begin_if_due(self);
        }
        if self.form.may_seal()
            && self.poison.check().is_ok()
            && let Err(error) = sealer.patrol(self)
        {
            sealer.remove_leftovers(self).ok();
            if error.kind() != io::ErrorKind::Interrupted {
                tracing::warn!(%error, "history could not be read back; the node tries again later");
            }
        }
    }
}

impl Sealer {
    pub(crate) fn patrol(&mut self, core: &OrderCore) -> io::Result<()> {
        let (layers, mut budget) = (core.layers(), core.form.sizes.patrol_bytes);
        if self.patrol.rest > 0 {
            self.patrol.rest -= 1;
            return Ok(());
        }
        let unlabelled = layers.volumes.iter().find(|volume| volume.owner.is_none() && layers.journal.is_some());
        if let Some(volume) = unlabelled.filter(|volume| core.room_lacking(volume.stored_bytes()) == 0) {
            self.patrol.rest = volume.bytes / (budget * LABEL_SPEEDUP);
            return self.reseal(core, std::slice::from_ref(volume));
        }
        while budget > 0 && self.patrol.rest == 0 {
            self.read_next(core, &layers, &mut budget)?;
        }
        Ok(())
    }

    /// Goes on reading the file at which the patrol is, and takes the bytes off `budget`.
    fn read_next(&mut self, core: &OrderCore, layers: &Layers, budget: &mut u64) -> io::Result<()> {
        let patrol = &mut self.patrol;
        let numbers = layers.volumes.iter().map(|volume| volume.number).chain(layers.journal.as_ref().map(|journal| journal.number));
        let Some(number) = numbers.filter(|number| *number >= patrol.number).min() else {
            *patrol = Patrol { rest: if patrol.began_midway { 0 } else { PATROL_REST_STEPS }, ..Patrol::default() };
            return Ok(());
        };
        let at = if number == patrol.number { patrol.at } else { 0 };
        let read = match (layers.volumes.iter().find(|volume| volume.number == number), &layers.journal) {
            (Some(volume), _) => volume.health.mark_if_damaged(volume.read_from_disk(&volume_path(&core.dir, number), at, budget)),
            (None, Some(journal)) => {
                let end = core.packer().journal.as_ref().map_or(0, |writer| writer.bytes);
                layers.open.health.mark_if_damaged(read_records(journal, at.max(FIRST_RECORD)..end, budget))
            }
            (None, None) => Ok(None),
        };
        (patrol.number, patrol.at) = if let Ok(Some(next)) = read { (number, next) } else { (number + 1, 0) };
        read.map(drop).or_else(|error| if is_damage(&error) { Ok(()) } else { Err(error) })
    }
}

/// Reads the records in `bytes` until `budget` is used up. Returns the offset of the next one; none at the end.
fn read_records(journal: &JournalFile, mut bytes: std::ops::Range<u64>, budget: &mut u64) -> io::Result<Option<u64>> {
    files::forget_cached(&journal.file, bytes.start, *budget);
    while *budget > 0 && !bytes.is_empty() {
        let next = journal.record_at(bytes.start)?.end;
        (*budget, bytes.start) = (budget.saturating_sub(next - bytes.start), next);
    }
    Ok((!bytes.is_empty()).then_some(bytes.start))
}
