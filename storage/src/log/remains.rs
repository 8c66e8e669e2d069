//! Reads what is left of a Raft log that may be damaged, for a backup. A node must never vote with such a log, so this only reads.
//!
//! Every sound group counts, wherever it lies. Purges are ignored, because an older snapshot may need the purged entries.

use std::collections::BTreeMap;
use std::io;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use super::group::{Edit, GroupHeader, read_entry};
use super::record::LogRecord;
use super::recovery::segment_numbers;
use super::seen::LogSeen;
use super::segment::{likely_salt, segment_path};
use crate::disk::files::{self, File};
use crate::limits::LOG_SECTOR_BYTES;

/// The entries of a Raft log that can still be read.
#[derive(Default)]
pub struct LogRemains {
    dir: PathBuf,
    places: BTreeMap<u64, Place>,
    /// The index after the last entry that the log is known to have had.
    pub end: u64,
    /// Whether a group is lost after the last readable entry, so that further entries may have followed.
    pub is_cut: bool,
}

struct Place {
    segment: u32,
    offset: u64,
    bytes: u32,
    follows_damage: bool,
}

impl LogRemains {
    /// Reads the log of the data directory `data`. Blocks.
    pub fn read(data: &Path) -> io::Result<Self> {
        let (mut remains, mut sequence) = (Self { dir: data.join("log"), ..Self::default() }, 0);
        for segment in segment_numbers(&remains.dir)? {
            let bytes = files::read(segment_path(&remains.dir, segment))?;
            let Some(salt) = likely_salt(&bytes, segment) else { continue };
            for at in (LOG_SECTOR_BYTES..bytes.len()).step_by(LOG_SECTOR_BYTES) {
                let Some(header) = GroupHeader::read(&bytes[at..], salt).filter(|header| header.sequence > sequence) else { continue };
                let Some(Ok(edits)) = header.read_body(&bytes[at..]) else { continue };
                remains.is_cut |= sequence > 0 && header.sequence > sequence + 1;
                sequence = header.sequence;
                for edit in &edits {
                    remains.apply(edit, segment, at as u64);
                }
            }
        }
        remains.is_cut |= sequence < LogSeen::new(&remains.dir).last().max(1);
        Ok(remains)
    }

    fn apply(&mut self, edit: &Edit, segment: u32, group: u64) {
        match *edit {
            Edit::Entry { index, offset, bytes } => {
                self.end_before(index + 1);
                let follows_damage = std::mem::take(&mut self.is_cut);
                self.places.insert(index, Place { segment, offset: group + u64::from(offset), bytes, follows_damage });
            }
            Edit::Begin { next } | Edit::Truncate { next } => self.end_before(next.unwrap_or(0)),
            Edit::Purge { upto, .. } => self.end = self.end.max(upto + 1),
            Edit::Vote(_) | Edit::Committed(_) => {}
        }
    }

    fn end_before(&mut self, index: u64) {
        if std::mem::replace(&mut self.end, index) > index {
            drop(self.places.split_off(&index));
        }
    }

    /// The entry with this index, unless it is lost. Blocks.
    pub fn entry(&self, index: u64) -> io::Result<Option<LogRecord>> {
        let Some(place) = self.places.get(&index) else { return Ok(None) };
        let mut bytes = vec![0; place.bytes as usize];
        File::open(segment_path(&self.dir, place.segment))?.read_exact_at(&mut bytes, place.offset)?;
        read_entry(&bytes).map(Some)
    }

    /// Whether a group is lost just before this entry. That group may have replaced the entries before it.
    pub fn follows_damage(&self, index: u64) -> bool {
        self.places.get(&index).is_some_and(|place| place.follows_damage)
    }
}
