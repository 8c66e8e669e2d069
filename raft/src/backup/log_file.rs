//! A log file: committed entries that follow a backup, and the digest of the state after them.
//!
//! From level 13 on, its last part has the digest of the state before them. Older builds ignore that part's body.

use std::io::{self, Read};

use holdfast_inventory::{Entry, Level, LogIndex, NodeId, Stamp, codec};
use holdfast_storage::{ClusterId, LogStore};
use serde::{Deserialize, Serialize};

use super::file::{Kind, PartReader, PartWriter};
use super::{BackupError, Link};
use crate::adapter::mirror::EntryV1;
use crate::adapter::types::{LogEntry, log_index, to_state_entry};
use crate::limits::BACKUP_PAGES_BYTES;
use crate::store::log::to_entry;

/// The header of a log file. The serialized layout is frozen: a new field needs a new file version.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogHead {
    /// The cluster that was backed up.
    pub cluster: ClusterId,
    /// The node that supplied the entries.
    pub node: NodeId,
    /// The index of the entry just before the file's first entry.
    pub after: LogIndex,
    /// The index of the file's last entry. Equals `after` if the file has no entries.
    pub through: LogIndex,
    /// Cluster time at the entry `through`.
    pub clock: Stamp,
    /// The level of the cluster at the entry `through`.
    pub level: Level,
    /// The digest of the state after the entry `through`.
    pub digest: u128,
}

impl LogHead {
    /// Reads a whole log file, and returns its header and its place in history. Validates all checksums, and that the file has exactly the
    /// entries that the header names. Needs little memory. Blocks.
    pub fn of_whole(file: impl Read) -> Result<(Self, Link), BackupError> {
        let mut reader = LogReader::open(file)?;
        while reader.entries()?.is_some() {}
        let Self { cluster, after, through, clock, digest, .. } = reader.head;
        Ok((reader.head, Link { cluster, after: Some(after), continues: reader.continues, through, clock, digest }))
    }

    /// The cluster time in the first entry of a log file, if that is a command. Blocks.
    pub fn first_stamp(file: impl Read) -> Result<Option<Stamp>, BackupError> {
        let entries = LogReader::open(file)?.entries()?.unwrap_or_default();
        Ok(if let Some(Ok(Entry::Command(stamp, _))) = entries.first().map(to_state_entry) { Some(stamp) } else { None })
    }
}

/// An iterator over the bytes of a log file, in chunks. Each step may block on the disk. The iterator ends after an error.
pub struct LogChunks {
    head: LogHead,
    /// The digest at `head.after`, if the file names it.
    continues: Option<u128>,
    log: LogStore,
    parts: PartWriter,
    next: Next,
}

enum Next {
    Head,
    After(LogIndex),
    Nothing,
}

impl LogChunks {
    pub(super) fn new(head: LogHead, continues: Option<u128>, log: LogStore) -> Self {
        Self { head, continues, log, parts: PartWriter::default(), next: Next::Head }
    }

    /// The header of the file that is being produced.
    pub fn head(&self) -> &LogHead {
        &self.head
    }

    fn step(&mut self) -> io::Result<Option<Vec<u8>>> {
        let (kind, body, next) = match std::mem::replace(&mut self.next, Next::Nothing) {
            Next::Head => (Kind::LogHead, codec::encode(&self.head), Next::After(self.head.after)),
            Next::After(last) if last >= self.head.through => {
                (Kind::End, self.continues.into_iter().flat_map(u128::to_le_bytes).collect(), Next::Nothing)
            }
            Next::After(last) => {
                let entries = self.entries_after(last)?;
                (Kind::Entries, codec::encode(&entries), Next::After(LogIndex(last.0 + entries.len() as u64)))
            }
            Next::Nothing => return Ok(None),
        };
        let bytes = self.parts.part(kind, &body)?;
        self.next = next;
        Ok(Some(bytes))
    }

    /// Reads at least one entry after `last`. The Raft log counts from 0 and [`LogIndex`] from 1, so the next entry has the index `last.0`
    /// in the Raft log.
    fn entries_after(&self, last: LogIndex) -> io::Result<Vec<EntryV1>> {
        let records = self.log.read(last.0, self.head.through.0, BACKUP_PAGES_BYTES)?;
        if records.first().is_none_or(|first| first.index != last.0) {
            return Err(io::Error::other(format!("the Raft log no longer has the entries after index {last}")));
        }
        records.into_iter().map(|record| Ok(EntryV1::from(&to_entry(record)?))).collect()
    }
}

impl Iterator for LogChunks {
    type Item = io::Result<Vec<u8>>;

    fn next(&mut self) -> Option<Self::Item> {
        self.step().transpose()
    }
}

/// Reads and checks the entries of a log file.
pub(super) struct LogReader<R> {
    pub(super) head: LogHead,
    parts: PartReader<R>,
    last: LogIndex,
    /// Known after the last entry.
    continues: Option<u128>,
}

impl<R: Read> LogReader<R> {
    pub(super) fn open(file: R) -> Result<Self, BackupError> {
        let mut parts = PartReader::open_log(file)?;
        let (_, body) = parts.part()?;
        let head: LogHead = codec::decode(&body).map_err(|error| parts.damaged(error))?;
        Ok(Self { head, parts, last: head.after, continues: None })
    }

    /// The next entries, without a gap; none at the end.
    pub(super) fn entries(&mut self) -> Result<Option<Vec<LogEntry>>, BackupError> {
        let (kind, body) = self.parts.part()?;
        if kind == Kind::End {
            self.continues = body.first_chunk().copied().map(u128::from_le_bytes);
            return if self.last == self.head.through { Ok(None) } else { Err(self.damaged("it ends with another entry than it names")) };
        }
        let entries: Vec<EntryV1> = codec::decode(&body).map_err(|error| self.damaged(error))?;
        let entries: Vec<LogEntry> = entries.into_iter().map(LogEntry::from).collect();
        for entry in &entries {
            if entry.log_id.index() != self.last.0 || self.last >= self.head.through {
                return Err(self.damaged("an entry is out of order"));
            }
            self.last = log_index(&entry.log_id);
        }
        Ok(Some(entries))
    }

    pub(super) fn damaged(&self, reason: impl std::fmt::Display) -> BackupError {
        self.parts.damaged(reason)
    }
}
