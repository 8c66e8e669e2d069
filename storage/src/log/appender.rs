//! Appends groups of records to the Raft log's current file (segment), each group with one write and one sync. Opens the next segment when
//! one is full.
//!
//! The next segment is made while the current one fills up. Its first group repeats the vote, the committed mark and the purge marker, so
//! that older segments can be removed once their entries are purged. A group larger than a segment makes its segment longer.
//!
//! While groups are small, a new segment is filled with zeros, which makes each sync cheaper. While they are large, it is only allocated,
//! because zeros would double the written bytes. If groups become small within such a segment, as after a sale, a group now and then
//! carries zeros for those that follow it.

use std::io;
use std::os::unix::fs::FileExt;
use std::sync::Arc;

use super::core::LogCore;
use super::group::{Edit, Group};
use super::record::Completion;
use super::recovery::{Position, created_file};
use super::seen::LogSeen;
use super::segment::{Fill, Segment};
use super::supply::Supply;
use crate::disk::abort;
use crate::limits::LOG_SECTOR_BYTES;
use crate::planted::{self, Planted};

const HEADER: u64 = LOG_SECTOR_BYTES as u64;
/// From this average size of a group on, zeros cost more bytes than a commit of the file system's journal, which is about four blocks.
const LARGE_GROUP_BYTES: u64 = 24 << 10;
/// Each new group has one part in this many of the moving average.
const AVERAGED_GROUPS: u64 = 16;
/// Bytes of zeros that a group carries. They last for hundreds of single orders.
const ZEROS_AHEAD_BYTES: usize = 256 << 10;

/// Writes at the end of the log. After an error it must not be used again.
pub(crate) struct Appender<'a> {
    core: &'a LogCore,
    supply: Supply,
    seen: LogSeen,
    current: Option<Current>,
    /// The sequence number of the last group of records that was written.
    sequence: u64,
    /// The moving average of the groups' sizes.
    average_bytes: u64,
    is_made: bool,
}

/// The segment that is being written.
struct Current {
    segment: Arc<Segment>,
    capacity: u64,
    end: u64,
    /// Blocks from this offset on may never have been written.
    filled: u64,
}

impl Current {
    fn open(segment: Arc<Segment>, end: u64) -> io::Result<Self> {
        let capacity = segment.capacity()?;
        let filled = if segment.may_be_unwritten { end } else { capacity };
        Ok(Self { segment, capacity, end, filled })
    }

    fn is_fresh(&self) -> bool {
        self.end == HEADER
    }

    fn has_room(&self, bytes: u64) -> bool {
        self.end + bytes <= self.capacity
    }
}

impl<'a> Appender<'a> {
    pub(crate) fn new(core: &'a LogCore, supply: Supply, position: &Position, seen: LogSeen) -> io::Result<Self> {
        let last = core.image().segments.back().cloned();
        let current = last.map(|segment| Current::open(segment, position.end)).transpose()?;
        Ok(Self { core, supply, seen, current, sequence: position.sequence, average_bytes: 0, is_made: position.is_made })
    }

    /// Writes a group of records, syncs it, and applies its changes to the `LogImage`, the in-memory index of the log on disk.
    ///
    /// Order: write, sync, note the sync in the file `seen`, update the index. The completion callbacks are called only afterwards, so they
    /// report durable bytes.
    pub(crate) fn append(&mut self, group: Group) -> io::Result<()> {
        let (segment, offset, group) = self.place(group)?;
        let sequence = self.sequence + 1;
        self.average_bytes = (self.average_bytes * (AVERAGED_GROUPS - 1) + group.padded_bytes()) / AVERAGED_GROUPS;
        let (mut bytes, edits) = group.seal(segment.salt, sequence);
        self.add_zeros(&mut bytes);
        abort::point(abort::Point::LogWrite);
        segment.file.write_all_at(&bytes, offset)?;
        abort::point(abort::Point::LogSync);
        if !planted::is(Planted::LogNotSynced) {
            self.core.syncer.sync(&segment.file)?;
        }
        abort::point(abort::Point::LogSynced);
        self.sequence = sequence;
        self.seen.raise(sequence)?;
        let unused = {
            let mut image = self.core.image();
            for edit in edits {
                image.apply(edit, segment.number, position_u32(offset)?)?;
            }
            image.take_unused(segment.number)
        };
        if !unused.is_empty() {
            self.supply.recycle(unused)?;
        }
        self.make_ahead()
    }

    /// Stops the reuse of old segment files, and requests a newly created file as the next segment.
    pub(crate) fn stop_reuse(&mut self) -> io::Result<()> {
        self.supply.stop_reuse()?;
        let number = self.current.as_ref().map_or(0, |current| current.segment.number);
        self.supply.ask(number + 1, self.core.segment_bytes.first, self.fill())
    }

    /// Continues the log in a new segment, even if the current one has room, and writes the new segment's opening records.
    pub(crate) fn begin_segment(&mut self) -> io::Result<()> {
        // Recovery accepts an empty segment only at the end of the log, so write a group into this one before leaving it.
        if self.current.as_ref().is_none_or(Current::is_fresh) {
            self.append(Group::default())?;
        }
        let number = self.current.as_ref().map_or(0, |current| current.segment.number);
        self.current = Some(self.next_segment(number, 0)?);
        self.append(Group::default())
    }

    /// Allows old segment files to be reused again. Calls `done` once the segments that are unused by now have been removed.
    pub(crate) fn reuse(&mut self, done: Completion) -> io::Result<()> {
        self.supply.reuse(done)
    }

    /// Writes the newest deleted segment again, and uses the copy from now on. One at a time, because appends wait meanwhile.
    ///
    /// Order: the file `seen`, then the segments from the newest to the oldest. So a crash in between leaves a log that recovery refuses,
    /// and never one that seems whole and lacks its end.
    pub(crate) fn rewrite(&mut self) -> io::Result<()> {
        self.seen.rewrite(self.sequence)?;
        let Some(deleted) = self.core.deleted_segments().pop() else { return Ok(()) };
        let copy = Arc::new(deleted.copy_back()?);
        let mut image = self.core.image();
        let used = image.segments.iter_mut().chain(self.current.as_mut().map(|current| &mut current.segment));
        used.filter(|segment| segment.number == copy.number).for_each(|segment| *segment = Arc::clone(&copy));
        Ok(())
    }

    /// Reserves room for a group of records, and returns its segment and offset. If it is the first group of a segment, the records that
    /// open a segment (see `LogImage::beginning`) are put before its own.
    fn place(&mut self, group: Group) -> io::Result<(Arc<Segment>, u64, Group)> {
        let mut current = match self.current.take() {
            Some(current) => current,
            None => self.next_segment(0, 0)?,
        };
        self.mark_made()?;
        if !current.is_fresh() && !current.has_room(group.padded_bytes()) {
            current = self.next_segment(current.segment.number, current.capacity)?;
        }
        let group = if current.is_fresh() {
            let image = self.core.image();
            let mut beginning = image.beginning();
            beginning.append(group);
            if let Some(vote) = image.vote.clone().filter(|_| planted::is(Planted::OldVoteBehindNewer)) {
                beginning.add_edit(Edit::Vote(vote));
            }
            beginning
        } else {
            group
        };
        let bytes = group.padded_bytes();
        if !current.has_room(bytes) {
            current.segment.grow(current.end + bytes, &*self.core.syncer)?;
            current.capacity = current.end + bytes;
        }
        let place = (Arc::clone(&current.segment), current.end, group);
        current.end += bytes;
        self.current = Some(current);
        Ok(place)
    }

    fn next_segment(&mut self, number: u32, capacity: u64) -> io::Result<Current> {
        self.supply.ask(number + 1, self.core.segment_bytes.after(capacity), self.fill())?;
        let made = self.supply.take()?;
        // It may have been deleted while it waited. If no copy succeeds now, `rewrite` tries again.
        let segment = Arc::new(if made.is_deleted() { made.copy_back().unwrap_or(made) } else { made });
        self.core.image().segments.push_back(Arc::clone(&segment));
        Current::open(segment, HEADER)
    }

    /// What suits groups like the recent ones.
    fn fill(&self) -> Fill {
        if self.average_bytes < LARGE_GROUP_BYTES { Fill::Zeros } else { Fill::Allocation }
    }

    /// Appends zeros to the `bytes` of the group that was just placed, if groups are small and this one reaches unwritten blocks.
    fn add_zeros(&mut self, bytes: &mut Vec<u8>) {
        if self.fill() == Fill::Zeros
            && let Some(current) = &mut self.current
            && current.end > current.filled
            && current.has_room(ZEROS_AHEAD_BYTES as u64)
        {
            current.filled = current.end + ZEROS_AHEAD_BYTES as u64;
            bytes.resize(bytes.len() + ZEROS_AHEAD_BYTES, 0);
        }
    }

    /// Writes the file `log.made`, so that a later start never mistakes a lost log for a new one. Must precede the first write of records.
    fn mark_made(&mut self) -> io::Result<()> {
        if !self.is_made {
            created_file(&self.core.dir).write(&[])?;
            self.is_made = true;
        }
        Ok(())
    }

    /// Requests the next segment once half of this one is full.
    fn make_ahead(&mut self) -> io::Result<()> {
        match &self.current {
            Some(current) if current.end > current.capacity / 2 => {
                self.supply.ask(current.segment.number + 1, self.core.segment_bytes.after(current.capacity), self.fill())
            }
            _ => Ok(()),
        }
    }
}

/// Converts an offset in a segment. Offsets are below 4 GiB, because a segment exceeds its size limit only to hold one larger write.
fn position_u32(position: u64) -> io::Result<u32> {
    u32::try_from(position).map_err(io::Error::other)
}
