//! The file of a *journal*: the write-ahead log of one database, from level 13 on.
//!
//! sled reuses a part of its file before the new copy of that part's pages is durable. So a power cut can destroy items that were synced
//! long before, and sled may not notice. The journal has the same pages in a file that only grows.
//!
//! Layout, integers little-endian except in log positions:
//!
//! | part | holds |
//! |---|---|
//! | two slots of [`SLOT_BYTES`] | each a length (4) and a framed [`Checkpoint`] |
//! | records | each `HFJ` and the version, a length (4), and a framed body |
//! | body of a record | a span (20), and all pages of that span: each its log position (10), a length (4) and its value |
//!
//! Each checksum includes the journal's number and the offset, so bytes from elsewhere are never read as a slot or a record.
//!
//! A checkpoint is written only after the records before it are synced, and a start takes only the history that it names: the Raft log
//! still has the later entries. So a torn end costs nothing, and any of that history without a readable record is damage. Every record
//! names its span, so the readable ones show exactly what is left. Fetched pages arrive in any order, and may arrive twice. The later
//! record counts.

use std::io;
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::Path;

use holdfast_inventory::codec;
use serde::{Deserialize, Serialize};

use super::form::Owner;
use super::keys::{bytes_of, log_position_of, page_key};
use super::log_position::{LogPosition, Span};
use super::metadata::{Notes, Reach};
use crate::disk::files::{File, OpenOptions};
use crate::disk::frame::{FRAME_BYTES, close, damaged, is_damage, seal, unseal};
use crate::disk::removal::kept_whole;
use crate::limits::{JOURNAL_SEARCH_BYTES, MAX_FRAMED_BYTES};

/// A checkpoint with the most missing ranges takes half of this.
const SLOT_BYTES: usize = 4_096;
/// The offset of the first record.
pub(crate) const FIRST_RECORD: u64 = 2 * SLOT_BYTES as u64;
const MAGIC: [u8; 4] = *b"HFJ\x01";
const HEAD_BYTES: usize = 8;
const POSITION_BYTES: usize = 10;
/// The bytes of a record before its first page.
pub(crate) const RECORD_HEAD_BYTES: usize = HEAD_BYTES + FRAME_BYTES + 2 * POSITION_BYTES;

/// The state of the order log when the journal had `bytes` bytes. The serialized layout is frozen: never add a field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Checkpoint {
    /// Of two slots, the one with the higher number counts.
    pub(crate) sequence: u64,
    pub(crate) owner: Owner,
    pub(crate) bytes: u64,
    pub(crate) reach: Reach,
    pub(crate) notes: Notes,
}

/// One of the two places of a checkpoint.
#[derive(Clone, Copy)]
pub(crate) enum Slot {
    First,
    Second,
}

/// A record whose checksum is right.
pub(crate) struct Record {
    pub(crate) span: Span,
    /// The offset of the next record.
    pub(crate) end: u64,
    /// The whole record, as the file has it.
    pub(crate) bytes: Vec<u8>,
}

/// An open journal.
pub(crate) struct JournalFile {
    pub(crate) number: u64,
    pub(crate) file: File,
}

impl JournalFile {
    pub(crate) fn create(path: &Path, number: u64) -> io::Result<Self> {
        let file = kept_whole(OpenOptions::new().create(true).read(true).write(true).truncate(true).mode(0o600).open(path)?)?;
        file.write_all_at(&[0; 2 * SLOT_BYTES], 0).map(|()| Self { number, file })
    }

    pub(crate) fn open(path: &Path, number: u64) -> io::Result<Self> {
        Ok(Self { number, file: kept_whole(OpenOptions::new().read(true).write(true).open(path)?)? })
    }

    pub(crate) fn bytes(&self) -> io::Result<u64> {
        self.file.metadata().map(|file| file.len())
    }

    /// The newest checkpoint that can be read.
    pub(crate) fn checkpoint(&self) -> io::Result<Checkpoint> {
        match [Slot::First, Slot::Second].map(|slot| self.read_slot(slot)) {
            [Err(error), _] | [_, Err(error)] if !is_damage(&error) => Err(error),
            slots => slots.into_iter().flatten().max_by_key(|slot| slot.sequence).ok_or_else(|| damaged("the journal has no checkpoint")),
        }
    }

    /// All bytes before the first record.
    pub(crate) fn slots(&self) -> io::Result<Vec<u8>> {
        self.read(0, 2 * SLOT_BYTES)
    }

    fn read_slot(&self, slot: Slot) -> io::Result<Checkpoint> {
        let bytes = self.read(slot.offset(), SLOT_BYTES)?;
        let framed = take_sized(&mut &bytes[..]).ok_or_else(|| damaged("a checkpoint has a wrong length"))?;
        codec::decode(unseal(&self.key_at(slot.offset()), framed)?).map_err(|error| damaged(&error.to_string()))
    }

    pub(crate) fn write_slot(&self, slot: Slot, checkpoint: &Checkpoint) -> io::Result<()> {
        let framed = seal(&self.key_at(slot.offset()), &[&codec::encode(checkpoint)]);
        let bytes = [&length_of(&framed)[..], &framed].concat();
        assert!(bytes.len() <= SLOT_BYTES, "the lists of a checkpoint are bounded");
        self.file.write_all_at(&bytes, slot.offset())
    }

    /// Adds a record to `records`, which will be written at the offset `at`. `pages` must be all pages of `span`, in order.
    pub(crate) fn encode(&self, records: &mut Vec<u8>, at: u64, span: &Span, pages: &[(LogPosition, &[u8])]) {
        let start = records.len();
        records.reserve(RECORD_HEAD_BYTES + pages.iter().map(|(_, value)| POSITION_BYTES + size_of::<u32>() + value.len()).sum::<usize>());
        records.extend_from_slice(&MAGIC);
        records.resize(start + HEAD_BYTES + FRAME_BYTES, 0);
        records.extend([span.start, span.end].map(bytes_of).as_flattened());
        for (first, value) in pages {
            for part in [&bytes_of(*first)[..], &length_of(value), value] {
                records.extend_from_slice(part);
            }
        }
        let (head, framed) = records[start..].split_at_mut(HEAD_BYTES);
        head[MAGIC.len()..].copy_from_slice(&length_of(framed));
        close(&self.key_at(at + start as u64), framed);
    }

    pub(crate) fn record_at(&self, at: u64) -> io::Result<Record> {
        let unreadable = || damaged("a record of the journal cannot be read");
        let head = self.read(at, HEAD_BYTES)?;
        let length = head.strip_prefix(&MAGIC).and_then(<[u8]>::first_chunk).map(|length| u32::from_le_bytes(*length) as usize);
        let length = length.filter(|length| *length <= MAX_FRAMED_BYTES).ok_or_else(unreadable)?;
        let bytes = self.read(at, HEAD_BYTES + length)?;
        let mut body = unseal(&self.key_at(at), &bytes[HEAD_BYTES..]).map_err(|_| unreadable())?;
        let span = take_position(&mut body).zip(take_position(&mut body)).map(|(start, end)| start..end).ok_or_else(unreadable)?;
        Ok(Record { span, end: at + (HEAD_BYTES + length) as u64, bytes })
    }

    /// The span and the offset of each readable record, in the order of the file.
    pub(crate) fn scan(&self) -> io::Result<Vec<(Span, u64)>> {
        let (mut found, mut at, end) = (Vec::new(), FIRST_RECORD, self.bytes()?);
        while at < end {
            at = match self.record_at(at) {
                Ok(record) => {
                    found.push((record.span, at));
                    record.end
                }
                Err(error) if is_damage(&error) => self.next_candidate(at + 1, end)?,
                Err(error) => return Err(error),
            };
        }
        Ok(found)
    }

    /// An offset from `from` on before which no record begins.
    fn next_candidate(&self, from: u64, end: u64) -> io::Result<u64> {
        let length = usize::try_from(end - from).map_or(JOURNAL_SEARCH_BYTES, |left| left.min(JOURNAL_SEARCH_BYTES));
        let found = match self.read(from, length) {
            Ok(bytes) => bytes.windows(MAGIC.len()).position(|bytes| *bytes == MAGIC),
            Err(error) if is_damage(&error) => None,
            Err(error) => return Err(error),
        };
        Ok(from + found.unwrap_or(length.saturating_sub(MAGIC.len() - 1)) as u64)
    }

    fn read(&self, at: u64, length: usize) -> io::Result<Vec<u8>> {
        let mut bytes = vec![0; length];
        self.file.read_exact_at(&mut bytes, at).map(|()| bytes)
    }

    fn key_at(&self, at: u64) -> Vec<u8> {
        [self.number, at].map(u64::to_le_bytes).concat()
    }
}

impl Slot {
    fn offset(self) -> u64 {
        self as u64 * SLOT_BYTES as u64
    }
}

impl Record {
    /// The log position and the value of each page, in order.
    pub(crate) fn pages(&self) -> io::Result<Vec<(LogPosition, &[u8])>> {
        let (mut body, mut pages) = (&self.bytes[RECORD_HEAD_BYTES..], Vec::new());
        while !body.is_empty() {
            pages.push(take_position(&mut body).zip(take_sized(&mut body)).ok_or_else(|| damaged("a record ends within a page"))?);
        }
        Ok(pages)
    }
}

/// Skips all of a record that precedes its pages, if `bytes` begin with a record. No log position begins like one.
pub(crate) fn skip_head(bytes: &mut &[u8]) -> bool {
    bytes.starts_with(&MAGIC) && bytes.split_off(..RECORD_HEAD_BYTES).is_some()
}

/// Takes the key and the value of the page with which `bytes` begin. None unless its checksum is right.
pub(crate) fn take_page<'a>(bytes: &mut &'a [u8]) -> Option<(Vec<u8>, &'a [u8])> {
    let (key, value) = (page_key(take_position(bytes)?), take_sized(bytes)?);
    unseal(&key, value).is_ok().then_some((key, value))
}

#[allow(clippy::cast_possible_truncation, reason = "pages and records are far below 4 GiB")]
fn length_of(bytes: &[u8]) -> [u8; 4] {
    (bytes.len() as u32).to_le_bytes()
}

fn take_position(bytes: &mut &[u8]) -> Option<LogPosition> {
    log_position_of(bytes.split_off(..POSITION_BYTES)?).ok()
}

fn take_sized<'a>(bytes: &mut &'a [u8]) -> Option<&'a [u8]> {
    let length = u32::from_le_bytes(*bytes.split_off(..4)?.first_chunk()?);
    bytes.split_off(..length as usize)
}
