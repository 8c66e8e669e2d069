//! Opens the Raft log. Every group (the records of one write and sync) is read and checked, and recent entries stay in memory.
//!
//! A group that does not read back is either the torn end of the log, which was never acknowledged, or damage. It is damage in three
//! cases: a later group follows it; the next segment continues with another sequence; or the file `seen` says that more was acknowledged
//! (see `seen.rs`). A torn end is dropped. A damaged log is never repaired by cutting it: the node refuses to start, with exit code 3.
//!
//! If the last group alone is damaged, and a power cut also destroyed `seen`, the damage looks like a torn end.
//!
//! The next group is simply written over a torn end. No piece of the old group can be mistaken for a new one, because a header is valid
//! only at the offset of its group and with the segment's salt.

use std::io;
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::sync::Arc;

use super::group::{Edit, GroupHeader};
use super::image::{LogImage, read_at};
use super::seen::LogSeen;
use super::segment::{Segment, SegmentError, number_of, segment_path};
use super::tail::LogTail;
use crate::disk::durable_file::{DurableFile, sync_dir};
use crate::disk::files;
use crate::disk::frame::damaged;
use crate::limits::{LOG_SECTOR_BYTES, LOG_TAIL_BYTES};
use crate::{OpenError, Syncer};

const MADE_KIND: u8 = 3;
/// The page cache is dropped this far around the last group: past the zeros that it may carry, and past the cache's largest pages.
const UNCACHED_BYTES: u64 = 4 << 20;

/// What recovery found.
pub(crate) struct Recovered {
    pub(crate) tail: LogTail,
    pub(crate) image: LogImage,
    pub(crate) position: Position,
    pub(crate) seen: LogSeen,
    /// The next log file, if an earlier process created it in advance and it is still empty.
    pub(crate) ready: Option<Segment>,
}

/// Where the log continues.
#[derive(Default)]
pub(crate) struct Position {
    /// The offset at which the last group ends in its segment, and at which the next group is written.
    pub(crate) end: u64,
    /// The sequence number of the last group of records in the log.
    pub(crate) sequence: u64,
    pub(crate) is_made: bool,
    /// The last group's segment, start offset and end offset.
    last: Option<(Arc<Segment>, u64, u64)>,
}

/// The marker file beside the log's directory that records that a log was created. A node whose log is lost or emptied must not start a
/// new one, because it would have forgotten what it acknowledged.
pub(crate) fn created_file(dir: &Path) -> DurableFile {
    DurableFile::new(dir.with_extension("made"), MADE_KIND)
}

/// Reads the log in `dir`. Call [`sync_recovered`] before anything of it is used.
pub(crate) fn recover(dir: &Path) -> Result<Recovered, OpenError> {
    let is_made = created_file(dir).read()?.is_some();
    let numbers = segment_numbers(dir).map_err(OpenError::io(dir))?;
    let mut scan = Scan { position: Position { end: LOG_SECTOR_BYTES as u64, is_made, ..Position::default() }, ..Scan::default() };
    if numbers.is_empty() {
        refuse_lost(dir, is_made)?;
    }
    let (mut ready, mut buffer) = (None, Vec::new());
    for number in &numbers {
        let segment = Segment::open(dir, *number).map_err(|error| segment_error(dir, *number, error))?;
        ready = scan.segment(segment, &mut buffer, numbers.last() == Some(number)).map_err(|error| open_error(dir, error))?;
    }
    let seen = LogSeen::new(dir);
    scan.check_end(&seen).map_err(|error| open_error(dir, error))?;
    let tail = tail_of(&scan.image).map_err(|error| open_error(dir, error))?;
    Ok(Recovered { tail, image: scan.image, position: scan.position, seen, ready })
}

/// Makes durable what [`recover`] found. A killed process, or one that stopped after a failed sync, may have left one group that was
/// written and not synced. Its bytes are written again, because after a failed sync the kernel treats pages as clean that never reached the
/// disk. Those pages are dropped first: they may count their blocks as written while the file system still has them as only allocated.
pub(crate) fn sync_recovered(dir: &Path, position: &Position, image: &LogImage, syncer: &dyn Syncer) -> io::Result<()> {
    if let Some((segment, from, to)) = &position.last {
        let mut bytes = vec![0; usize::try_from(to - from).map_err(io::Error::other)?];
        segment.file.read_exact_at(&mut bytes, *from)?;
        files::forget_cached(&segment.file, from.saturating_sub(UNCACHED_BYTES), to - from + 2 * UNCACHED_BYTES);
        segment.file.write_all_at(&bytes, *from)?;
        syncer.sync(&segment.file)?;
    }
    let done = position.last.as_ref().map(|(segment, ..)| segment.number);
    match image.segments.back() {
        Some(last) if Some(last.number) != done => syncer.sync(&last.file).and_then(|()| sync_dir(dir)),
        Some(_) => sync_dir(dir),
        None => Ok(()),
    }
}

pub(super) fn segment_numbers(dir: &Path) -> io::Result<Vec<u32>> {
    let entries = match files::read_dir(dir) {
        Ok(entries) => entries,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
        Err(error) => return Err(error),
    };
    let mut numbers = Vec::new();
    for entry in entries {
        numbers.extend(number_of(&entry?.path()));
    }
    numbers.sort_unstable();
    Ok(numbers)
}

/// Called if `dir` has no log files. Fails if it holds a log of format version 1, or if a log was once created here and so has been lost.
fn refuse_lost(dir: &Path, is_made: bool) -> Result<(), OpenError> {
    let old = dir.join("db");
    if files::exists(&old) {
        return Err(OpenError::Version { path: old, version: 1 });
    }
    if is_made {
        return Err(OpenError::LogDamaged { path: dir.to_owned(), reason: "its segments are missing".into() });
    }
    Ok(())
}

/// The state of reading the segments, one after the other.
#[derive(Default)]
struct Scan {
    image: LogImage,
    position: Position,
    /// Number of the last segment read; 0 before the first.
    last_number: u32,
}

impl Scan {
    /// Reads the next segment. Returns the segment if it is empty and ready for use. Only the last segment may be empty.
    fn segment(&mut self, segment: Segment, buffer: &mut Vec<u8>, is_last: bool) -> io::Result<Option<Segment>> {
        let is_first = self.last_number == 0;
        if !is_first && segment.number != self.last_number + 1 {
            return Err(damaged(&format!("segment {} is missing", self.last_number + 1)));
        }
        self.last_number = segment.number;
        let bytes = read_whole(&segment, buffer)?;
        let holds_one = self.group_at(bytes, LOG_SECTOR_BYTES, &segment)?.is_some();
        if !holds_one {
            return self.without_group(segment, bytes, is_first, is_last);
        }
        let segment = Arc::new(segment);
        self.image.segments.push_back(Arc::clone(&segment));
        let mut at = LOG_SECTOR_BYTES;
        while let Some((header, edits)) = self.group_at(bytes, at, &segment)? {
            for edit in edits {
                self.image.apply(edit, segment.number, u32::try_from(at).map_err(io::Error::other)?)?;
            }
            self.position.sequence = header.sequence;
            let end = at + header.padded_bytes();
            self.position.last = Some((Arc::clone(&segment), at as u64, end as u64));
            at = end;
        }
        self.refuse_later_groups(bytes, at, &segment)?;
        self.position.end = at as u64;
        Ok(None)
    }

    fn without_group(&mut self, segment: Segment, bytes: &[u8], is_first: bool, is_last: bool) -> io::Result<Option<Segment>> {
        self.refuse_later_groups(bytes, LOG_SECTOR_BYTES, &segment)?;
        if !is_last || (is_first && segment.number != 1) {
            return Err(damaged(&format!("segment {} is empty", segment.number)));
        }
        // If the segment begins with an incomplete group whose header is intact, the next group must overwrite it. Otherwise two valid
        // headers would have the same sequence number.
        let is_torn = bytes.get(LOG_SECTOR_BYTES..).is_some_and(|rest| GroupHeader::read(rest, segment.salt).is_some());
        if is_first || is_torn {
            self.image.segments.push_back(Arc::new(segment));
            self.position.end = LOG_SECTOR_BYTES as u64;
            return Ok(None);
        }
        Ok(Some(segment))
    }

    /// Decodes the group at the offset `at`; none if the group is incomplete.
    fn group_at(&self, bytes: &[u8], at: usize, segment: &Segment) -> io::Result<Option<(GroupHeader, Vec<Edit>)>> {
        let Some(bytes) = bytes.get(at..) else { return Ok(None) };
        let Some(header) = GroupHeader::read(bytes, segment.salt) else { return Ok(None) };
        if self.position.sequence > 0 && header.sequence != self.position.sequence + 1 {
            return Err(damaged(&format!("group {} follows group {}", header.sequence, self.position.sequence)));
        }
        Ok(header.read_body(bytes).transpose()?.map(|edits| (header, edits)))
    }

    /// Fails if the header of a later group follows the offset `at`. That group was written after the group at `at` was synced, so the
    /// group at `at` is damaged and not merely torn. Old bytes in a reused segment look like a header once in 2^32 sectors, and even then
    /// hardly ever have a plausible sequence number.
    fn refuse_later_groups(&self, bytes: &[u8], at: usize, segment: &Segment) -> io::Result<()> {
        let behind = (at + LOG_SECTOR_BYTES..bytes.len()).step_by(LOG_SECTOR_BYTES);
        for later in behind {
            let Some(header) = GroupHeader::read(&bytes[later..], segment.salt) else { continue };
            let most = (later - at) / LOG_SECTOR_BYTES;
            let follows = header.sequence.checked_sub(self.position.sequence + 2).is_some_and(|beyond| beyond < most as u64);
            if follows || self.position.sequence == 0 {
                let reason = format!("segment {} is damaged at byte {at}, before group {}", segment.number, header.sequence);
                return Err(damaged(&reason));
            }
        }
        Ok(())
    }

    fn check_end(&self, seen: &LogSeen) -> io::Result<()> {
        let (last, seen) = (self.position.sequence, seen.last());
        if last < seen {
            return Err(damaged(&format!("it ends with group {last}, but group {seen} was synced")));
        }
        self.image.check_whole()
    }
}

/// Reads a segment into `buffer`. All segments share the buffer, because the kernel takes longer to provide fresh memory than to read into
/// it.
fn read_whole<'a>(segment: &Segment, buffer: &'a mut Vec<u8>) -> io::Result<&'a [u8]> {
    let length = usize::try_from(segment.file.metadata()?.len()).map_err(io::Error::other)?;
    if buffer.len() < length {
        *buffer = vec![0; length];
    }
    let bytes = &mut buffer[..length];
    segment.file.read_exact_at(bytes, 0)?;
    Ok(bytes)
}

fn tail_of(image: &LogImage) -> io::Result<LogTail> {
    let mut tail = LogTail::new(image.vote.clone(), image.committed.clone());
    if let Some((upto, marker)) = image.purged.clone() {
        tail.purge(upto, marker);
    }
    let mut bytes = 0;
    let recent = image.entries().rev().take_while(|(_, place)| {
        let is_first = bytes == 0;
        bytes += place.record_bytes();
        is_first || bytes <= LOG_TAIL_BYTES
    });
    let older = image.entries().len() - recent.count();
    for (at, (index, place)) in image.entries().enumerate() {
        if at < older {
            tail.pass(index, place.record_bytes());
        } else if let Some((segment, place)) = image.find(index) {
            tail.push(read_at(&segment, place, index)?);
            tail.mark_written(tail.generation(), index);
        }
    }
    Ok(tail)
}

fn segment_error(dir: &Path, number: u32, error: SegmentError) -> OpenError {
    match error {
        SegmentError::Io(error) => open_error(dir, error),
        SegmentError::Version(version) => {
            OpenError::Version { path: segment_path(dir, number), version: u8::try_from(version).unwrap_or(u8::MAX) }
        }
    }
}

fn open_error(dir: &Path, error: io::Error) -> OpenError {
    match error.kind() {
        io::ErrorKind::InvalidData | io::ErrorKind::UnexpectedEof => {
            OpenError::LogDamaged { path: dir.to_owned(), reason: error.to_string() }
        }
        _ => OpenError::Io { path: dir.to_owned(), source: error },
    }
}
