//! The log as its readers see it: its ends, and the recent records in memory. Changes show here before they are written to disk.

use std::collections::VecDeque;

use bytes::Bytes;

use super::record::{LogBounds, LogRecord};
use crate::limits::{LOG_MARK_BYTES, LOG_TAIL_BYTES, RECORD_OVERHEAD_BYTES};
use crate::memory_budget::MemoryBudget;

/// Bytes that a record takes in memory, and roughly on disk.
pub(crate) fn record_bytes(record: &LogRecord) -> usize {
    record.head.len() + record.payload.len() + RECORD_OVERHEAD_BYTES
}

/// The log as its readers see it.
#[derive(Default)]
pub(crate) struct LogTail {
    /// The most recent records, without gaps, up to the last one. Unwritten records are always among them.
    records: VecDeque<LogRecord>,
    bytes: usize,
    /// Last record on disk. Records up to it may be dropped from memory.
    written: Option<u64>,
    /// The number of truncations so far. Each append carries the value at its time. If the writer reports records as written with an older
    /// value, the report is ignored, because a truncation may have replaced those records.
    generation: u64,
    bounds: LogBounds,
    /// Samples of the log's running size, ascending: an index, and the total bytes of all records up to that index.
    marks: VecDeque<(u64, u64)>,
    total_bytes: u64,
    purged_bytes: u64,
    pub(crate) vote: Option<Bytes>,
    pub(crate) committed: Option<Bytes>,
    /// Whether `committed`, the note of the last committed entry, has changed since it was last passed to the writer.
    pub(crate) committed_is_new: bool,
}

impl LogTail {
    pub(crate) fn new(vote: Option<Bytes>, committed: Option<Bytes>) -> Self {
        Self { vote, committed, ..Self::default() }
    }

    pub(crate) fn bounds(&self) -> &LogBounds {
        &self.bounds
    }

    /// Returns the note of the last committed entry if it has changed since the last call, so that the writer stores it.
    pub(crate) fn take_new_committed(&mut self) -> Option<Bytes> {
        std::mem::take(&mut self.committed_is_new).then(|| self.committed.clone()).flatten()
    }

    pub(crate) fn generation(&self) -> u64 {
        self.generation
    }

    /// The index that the next appended record must have. None if the log has always been empty, and then any index is allowed.
    pub(crate) fn next_index(&self) -> Option<u64> {
        let last = self.bounds.last.as_ref().or(self.bounds.purged.as_ref());
        last.map(|(index, _)| index + 1)
    }

    pub(crate) fn push(&mut self, record: LogRecord) {
        let bytes = record_bytes(&record);
        self.pass(record.index, bytes);
        self.bytes += bytes;
        self.bounds.last = Some((record.index, record.head.clone()));
        self.records.push_back(record);
    }

    /// Adds a record's bytes to the log's running size, without keeping the record in memory.
    pub(crate) fn pass(&mut self, index: u64, bytes: usize) {
        self.total_bytes += bytes as u64;
        if self.marks.back().is_none_or(|(_, total)| self.total_bytes - total >= LOG_MARK_BYTES) {
            self.marks.push_back((index, self.total_bytes));
        }
    }

    /// Notes that every record up to `index` is on disk, and so may leave memory. The note is ignored if the log was truncated since these
    /// records were appended, which an outdated `generation` shows.
    pub(crate) fn mark_written(&mut self, generation: u64, index: u64) {
        if generation == self.generation {
            self.written = Some(index);
        }
        self.evict();
    }

    fn evict(&mut self) {
        let most_bytes = MemoryBudget::current().fit_usize(LOG_TAIL_BYTES);
        while self.bytes > most_bytes
            && let Some(front) = self.records.front()
            && self.written.is_some_and(|written| front.index <= written)
        {
            self.pop_front();
        }
    }

    fn pop_front(&mut self) {
        if let Some(record) = self.records.pop_front() {
            self.bytes -= record_bytes(&record);
        }
    }

    /// Removes the records after `last_kept`, which is the index and the head of the new last record. If it is none, removes all records.
    pub(crate) fn truncate_after(&mut self, last_kept: Option<(u64, Bytes)>) {
        let keep = last_kept.as_ref().map(|(index, _)| *index);
        while let Some(record) = self.records.pop_back_if(|record| keep.is_none_or(|keep| record.index > keep)) {
            self.bytes -= record_bytes(&record);
        }
        while self.marks.pop_back_if(|(index, _)| keep.is_none_or(|keep| *index > keep)).is_some() {}
        self.total_bytes = self.marks.back().map_or(self.purged_bytes, |(_, total)| *total);
        self.written = self.written.zip(keep).map(|(written, keep)| written.min(keep));
        self.generation += 1;
        self.bounds.last = last_kept;
    }

    /// Removes the records up to `upto`, which may be beyond the last.
    pub(crate) fn purge(&mut self, upto: u64, marker: Bytes) {
        while self.records.front().is_some_and(|record| record.index <= upto) {
            self.pop_front();
        }
        while let Some((_, total)) = self.marks.pop_front_if(|(index, _)| *index <= upto) {
            self.purged_bytes = total;
        }
        self.bounds.purged = Some((upto, marker));
        if self.bounds.last.as_ref().is_some_and(|(last, _)| *last <= upto) {
            self.bounds.last = None;
            self.purged_bytes = self.total_bytes;
        }
    }

    /// Bytes from the purged index to the end, to within [`LOG_MARK_BYTES`].
    pub(crate) fn log_bytes(&self) -> u64 {
        self.total_bytes - self.purged_bytes
    }

    /// The last index that may be purged if at least `keep_bytes` are to stay.
    pub(crate) fn purge_keeping(&self, keep_bytes: u64) -> Option<u64> {
        let fitting = self.marks.iter().take_while(|(_, total)| self.total_bytes - total >= keep_bytes);
        fitting.last().map(|(index, _)| *index)
    }

    /// Index of the first record in memory; none if no record is in memory.
    pub(crate) fn first_cached(&self) -> Option<u64> {
        self.records.front().map(|record| record.index)
    }

    /// Records from `start` on and before `end`, up to `max_bytes` but at least one; empty if `start` is not in memory.
    pub(crate) fn read(&self, start: u64, end: u64, max_bytes: usize) -> Vec<LogRecord> {
        let Some(first) = self.first_cached().filter(|first| *first <= start) else { return Vec::new() };
        let skip = usize::try_from(start - first).unwrap_or(usize::MAX);
        let mut bytes = 0;
        self.records
            .iter()
            .skip(skip)
            .take_while(|record| {
                let is_first = bytes == 0;
                bytes += record_bytes(record);
                record.index < end && (is_first || bytes <= max_bytes)
            })
            .cloned()
            .collect()
    }
}
