//! An in-memory index of the Raft log on disk: the vote, the committed mark, the purge marker, and the file location of each entry. The
//! writer applies each group's changes to this image, and recovery applies the same changes again. Readers use it to find entries that are
//! no longer in memory.

use std::collections::VecDeque;
use std::io;
use std::os::unix::fs::FileExt;
use std::sync::Arc;

use bytes::Bytes;

use super::group::{Edit, Group, entry_content_bytes, read_entry};
use super::record::LogRecord;
use super::segment::Segment;
use crate::disk::frame::damaged;
use crate::limits::RECORD_OVERHEAD_BYTES;

/// The location of an entry on disk. This takes twelve bytes of memory for each entry of the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct EntryLocation {
    segment: u32,
    offset: u32,
    bytes: u32,
}

impl EntryLocation {
    /// Memory that the entry's record takes.
    pub(crate) fn record_bytes(self) -> usize {
        entry_content_bytes(self.bytes) + RECORD_OVERHEAD_BYTES
    }
}

/// An in-memory index of what the Raft log's files (segments) hold.
#[derive(Debug, Default)]
pub(crate) struct LogImage {
    pub(crate) vote: Option<Bytes>,
    pub(crate) committed: Option<Bytes>,
    pub(crate) purged: Option<(u64, Bytes)>,
    /// The index that the next entry must have. If none, any index is allowed.
    next: Option<u64>,
    /// Set if the entries before this index were in log files that no longer exist. A later purge record must cover these entries, or else
    /// the log is damaged.
    absent_before: Option<u64>,
    /// The file locations of the entries before `next`, in ascending order.
    places: VecDeque<EntryLocation>,
    /// The segments that hold the entries, with consecutive numbers.
    pub(crate) segments: VecDeque<Arc<Segment>>,
}

impl LogImage {
    /// Applies a change from a group that begins at `offset` of `segment`. `InvalidData` if it contradicts the changes before it.
    pub(crate) fn apply(&mut self, edit: Edit, segment: u32, offset: u32) -> io::Result<()> {
        match edit {
            Edit::Begin { next } => return self.begin(next),
            Edit::Entry { index, offset: within, bytes } => {
                if let Some(next) = self.next.filter(|next| *next != index) {
                    return Err(damaged(&format!("entry {index} is in the place of entry {next}")));
                }
                self.next = Some(index + 1);
                self.places.push_back(EntryLocation { segment, offset: offset + within, bytes });
            }
            Edit::Truncate { next } => self.truncate(next),
            Edit::Purge { upto, marker } => self.purge(upto, marker),
            Edit::Vote(vote) => self.vote = Some(vote),
            Edit::Committed(committed) => self.committed = Some(committed),
        }
        Ok(())
    }

    fn begin(&mut self, next: Option<u64>) -> io::Result<()> {
        if self.segments.len() <= 1 {
            (self.next, self.absent_before) = (next, next);
            return Ok(());
        }
        let entry = |index: Option<u64>| index.map_or_else(|| "any entry".to_owned(), |index| format!("entry {index}"));
        let reason = || format!("a segment continues at {} instead of {}", entry(next), entry(self.next));
        if next == self.next { Ok(()) } else { Err(damaged(&reason())) }
    }

    fn truncate(&mut self, next: Option<u64>) {
        let next = next.or_else(|| self.purged.as_ref().map(|(upto, _)| upto.saturating_add(1)));
        let first = self.first();
        let kept = next.zip(first).map_or(0, |(next, first)| next.saturating_sub(first));
        self.places.truncate(usize::try_from(kept).unwrap_or(usize::MAX));
        self.next = next;
        self.absent_before = self.absent_before.min(next);
        self.settle_absent();
    }

    fn purge(&mut self, upto: u64, marker: Bytes) {
        let gone = self.first().map_or(0, |first| (upto.saturating_add(1)).saturating_sub(first));
        self.places.drain(..self.places.len().min(usize::try_from(gone).unwrap_or(usize::MAX)));
        self.next = self.next.max(Some(upto.saturating_add(1)));
        self.purged = Some((upto, marker));
        self.settle_absent();
    }

    /// Stops counting the entries of removed log files as missing (`absent_before`), once a purge covers them all.
    fn settle_absent(&mut self) {
        let first_kept = self.purged.as_ref().map_or(0, |(upto, _)| upto.saturating_add(1));
        self.absent_before = self.absent_before.filter(|end| *end > first_kept);
    }

    /// Index of the first entry that is on disk and not purged.
    fn first(&self) -> Option<u64> {
        self.next.map(|next| next - self.places.len() as u64)
    }

    /// Fails if segments with unpurged entries are missing.
    pub(crate) fn check_whole(&self) -> io::Result<()> {
        match self.absent_before {
            Some(end) => Err(damaged(&format!("the segment with the entries before {end} is missing"))),
            None => Ok(()),
        }
    }

    /// The records that open a new segment. They repeat the vote, the committed mark and the purge marker, so that all older segments can
    /// be removed later.
    pub(crate) fn beginning(&self) -> Group {
        let mut group = Group::default();
        group.add_edit(Edit::Begin { next: self.next });
        let purged = self.purged.clone().map(|(upto, marker)| Edit::Purge { upto, marker });
        let marks = [self.vote.clone().map(Edit::Vote), self.committed.clone().map(Edit::Committed), purged];
        marks.into_iter().flatten().for_each(|edit| group.add_edit(edit));
        group
    }

    /// Removes and returns the leading segments that no longer hold any entry, oldest first. The segment `written` is still in use, and
    /// stays.
    pub(crate) fn take_unused(&mut self, written: u32) -> Vec<Arc<Segment>> {
        let needed = self.places.front().map_or(written, |place| place.segment);
        let unused = self.segments.iter().take_while(|segment| segment.number < needed).count();
        self.segments.drain(..unused).collect()
    }

    /// The index and the file location of each entry, ascending.
    pub(crate) fn entries(&self) -> impl DoubleEndedIterator<Item = (u64, EntryLocation)> + ExactSizeIterator + '_ {
        let first = self.first().unwrap_or(0);
        (0..self.places.len()).map(move |at| (first + at as u64, self.places[at]))
    }

    /// The segment that holds an entry, and the entry's location in it.
    pub(crate) fn find(&self, index: u64) -> Option<(Arc<Segment>, EntryLocation)> {
        let place = *self.places.get(usize::try_from(index.checked_sub(self.first()?)?).ok()?)?;
        let first = self.segments.front()?.number;
        let segment = self.segments.get((place.segment.checked_sub(first)?) as usize)?;
        Some((Arc::clone(segment), place))
    }
}

/// Reads and checks the entry at a file location. Blocks on the disk.
pub(crate) fn read_at(segment: &Segment, place: EntryLocation, index: u64) -> io::Result<LogRecord> {
    let mut bytes = vec![0; place.bytes as usize];
    segment.file.read_exact_at(&mut bytes, u64::from(place.offset))?;
    let record = read_entry(&bytes)?;
    if record.index == index { Ok(record) } else { Err(damaged(&format!("entry {} is at the place of entry {index}", record.index))) }
}
