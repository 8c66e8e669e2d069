//! The interface of a node's Raft log: append, truncate, purge, vote. All contents are opaque bytes.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread::JoinHandle;
use std::time::Duration;

use bytes::Bytes;

use super::core::{Job, LogCore, LogFiles, Resume};
use super::image::read_at;
use super::record::{Completion, LogBounds, LogRecord, Renewal};
use super::recovery::{Recovered, recover, sync_recovered};
use super::segment::SegmentBytes;
use super::tail::record_bytes;
use super::worker::start_log_writer;
use crate::disk::files;
use crate::disk::frame::damaged;
use crate::disk::lock::DirLock;
use crate::disk::poison::Poison;
use crate::disk::watchdog::{Progress, Watchdog};
use crate::limits::{MAX_MARK_BYTES, MAX_RECORD_BYTES, POISON_CHECK_MS};
use crate::{Disk, OpenError};

/// The Raft log. A cheap handle; dropping the last one writes the queued jobs and ends the writer's thread.
#[derive(Clone)]
pub struct LogStore {
    handle: Arc<Handle>,
}

struct Handle {
    core: Arc<LogCore>,
    /// Held while a change is made visible to readers and its job is queued, so that readers and the writer see changes in the same order.
    order: Mutex<()>,
    writer: Option<JoinHandle<()>>,
}

impl LogStore {
    /// Opens the log in `dir`. The log's last write is repeated with the same bytes and synced, to make sure that it is durable. Nothing
    /// else changes on disk before the first call that writes.
    pub(crate) fn open(dir: &Path, sizes: SegmentBytes, disk: &Disk, lock: Arc<DirLock>) -> Result<Self, OpenError> {
        let Recovered { tail, image, position, seen, ready } = recover(dir)?;
        sync_recovered(dir, &position, &image, &*disk.syncer).map_err(OpenError::io(dir))?;
        let poison = Arc::new(Poison::new(dir));
        let watchdog = Watchdog::start(disk.stall_limit, &poison, || Ok(Progress::default()), None).map_err(OpenError::io(dir))?;
        let files = LogFiles { dir: dir.to_owned(), segment_bytes: sizes, syncer: Arc::clone(&disk.syncer), poison, watchdog };
        let core = Arc::new(LogCore::new(files, tail, image, lock));
        let writer = start_log_writer(&core, Resume { position, seen, ready }).map_err(OpenError::io(dir))?;
        Ok(Self { handle: Arc::new(Handle { core, order: Mutex::new(()), writer }) })
    }

    /// Adds records with consecutive indices at the end. They are readable when this returns, and durable when `done` gets `Ok`. Never
    /// waits: a caller that may be faster than the disk calls [`wait_for_room`](Self::wait_for_room) first. For a gap or an overlap `done`
    /// gets `InvalidInput`, and nothing changes.
    pub fn append(&self, records: Vec<LogRecord>, done: Completion) {
        let core = &self.handle.core;
        let _order = self.handle.order.lock().unwrap_or_else(PoisonError::into_inner);
        if let Err(error) = core.poison.check().and_then(|()| self.check(&records)) {
            return done(Err(error));
        }
        let bytes = records.iter().map(record_bytes).sum();
        let (generation, committed) = {
            let mut tail = core.tail();
            let committed = tail.take_new_committed();
            records.iter().cloned().for_each(|record| tail.push(record));
            (tail.generation(), committed)
        };
        self.queue(bytes, Job::Append { records, generation, committed, done });
    }

    /// Whether the unwritten records are within their limit.
    pub fn has_room(&self) -> bool {
        self.handle.core.queue.has_room()
    }

    /// Blocks until [`has_room`](Self::has_room), or until the log has failed, which the next append reports.
    pub fn wait_for_room(&self) {
        let core = &self.handle.core;
        // Poll for a failure, because a writer that hangs cannot wake this thread.
        while !core.queue.wait_for_room(Duration::from_millis(POISON_CHECK_MS)) && core.poison.reason().is_none() {}
    }

    /// Removes every record after `last_kept`. If that is none, removes all records that are not purged. Takes effect in order with
    /// appends, and is durable before any later append. Blocks on the disk if the record at `last_kept` is no longer in memory.
    pub fn truncate_after(&self, last_kept: Option<u64>) -> io::Result<()> {
        let core = &self.handle.core;
        let _order = self.handle.order.lock().unwrap_or_else(PoisonError::into_inner);
        core.poison.check()?;
        let bounds = self.bounds();
        let Some((last, _)) = bounds.last else { return Ok(()) };
        if last_kept.is_some_and(|keep| keep >= last) {
            return Ok(());
        }
        let purged = bounds.purged.map(|(index, _)| index);
        if last_kept.is_some() && last_kept < purged {
            return Err(invalid("records before the purged index cannot be truncated"));
        }
        let kept = match last_kept.filter(|keep| Some(*keep) != purged) {
            None => None,
            Some(keep) => Some((keep, self.head_of(keep)?)),
        };
        core.tail().truncate_after(kept);
        self.queue(0, Job::Truncate { last_kept: last_kept.or(purged) });
        Ok(())
    }

    /// Removes the records up to and including `upto`, which may be beyond the last one, and keeps `marker` in their place. Returns at
    /// once; a later sync makes it durable. An `upto` that is already purged changes nothing.
    pub fn purge(&self, upto: u64, marker: Bytes) -> io::Result<()> {
        let core = &self.handle.core;
        let _order = self.handle.order.lock().unwrap_or_else(PoisonError::into_inner);
        core.poison.check()?;
        if marker.len() > MAX_MARK_BYTES {
            return Err(invalid("the purge marker is over its length limit"));
        }
        if self.bounds().purged.is_some_and(|(index, _)| index >= upto) {
            return Ok(());
        }
        core.tail().purge(upto, marker.clone());
        self.queue(0, Job::Purge { upto, marker });
        Ok(())
    }

    /// Replaces the vote. It is readable at once, and durable when `done` gets `Ok`.
    pub fn save_vote(&self, vote: Bytes, done: Completion) {
        let core = &self.handle.core;
        let _order = self.handle.order.lock().unwrap_or_else(PoisonError::into_inner);
        let allowed = if vote.len() > MAX_MARK_BYTES { Err(invalid("the vote is over its length limit")) } else { core.poison.check() };
        if let Err(error) = allowed {
            return done(Err(error));
        }
        core.tail().vote = Some(vote.clone());
        self.queue(0, Job::Vote { vote, done });
    }

    /// Calls `done` when all writes that were requested before this call are durable, or have failed.
    pub fn barrier(&self, done: Completion) {
        let core = &self.handle.core;
        let _order = self.handle.order.lock().unwrap_or_else(PoisonError::into_inner);
        match core.poison.check() {
            Ok(()) => self.queue(0, Job::Barrier { done }),
            Err(error) => done(Err(error)),
        }
    }

    /// Takes one step of physically removing purged records from the files (see `Renewal`). The step runs after the writes that are already
    /// queued, and then `done` is called. If the log fails meanwhile, `done` may be dropped without a call.
    pub fn renew(&self, step: Renewal, done: Completion) {
        let _order = self.handle.order.lock().unwrap_or_else(PoisonError::into_inner);
        match self.handle.core.poison.check() {
            Ok(()) => self.queue(0, Job::Renew { step, done }),
            Err(error) => done(Err(error)),
        }
    }

    /// The files that the log needs and that were deleted. Blocks on the disk.
    pub(crate) fn deleted_files(&self) -> Vec<PathBuf> {
        self.handle.core.deleted_segments().iter().map(|segment| segment.path.clone()).collect()
    }

    /// Writes those files again. Blocks on the disk.
    pub(crate) fn rewrite_files(&self) -> io::Result<()> {
        for _ in self.deleted_files() {
            let (done, rewritten) = std::sync::mpsc::sync_channel(1);
            self.queue(0, Job::Rewrite { done: Box::new(move |result| drop(done.send(result))) });
            rewritten.recv().map_err(io::Error::other)??;
        }
        Ok(())
    }

    /// Replaces the committed mark, the caller's note of the last committed entry. The new mark is readable at once. It is written with the
    /// next append, without a sync of its own.
    pub fn save_committed(&self, committed: Bytes) {
        let mut tail = self.handle.core.tail();
        tail.committed = Some(committed);
        tail.committed_is_new = true;
    }

    /// The vote that was saved last, even if it is not durable yet.
    pub fn vote(&self) -> Option<Bytes> {
        self.handle.core.tail().vote.clone()
    }

    /// The note of the last committed entry that was last passed to `save_committed`. After a crash it may be an older one.
    pub fn committed(&self) -> Option<Bytes> {
        self.handle.core.tail().committed.clone()
    }

    /// The first and last index, including unwritten records.
    pub fn bounds(&self) -> LogBounds {
        self.handle.core.tail().bounds().clone()
    }

    /// Records from `start` on and before `end`, up to `max_bytes` or the end of the log; at least one if `start` is present. Recent ones
    /// come from memory; older ones block on the disk.
    pub fn read(&self, start: u64, end: u64, max_bytes: usize) -> io::Result<Vec<LogRecord>> {
        loop {
            let (generation, end) = {
                let tail = self.handle.core.tail();
                let records = tail.read(start, end, max_bytes);
                let Some((last, _)) = &tail.bounds().last else { return Ok(records) };
                let is_purged = tail.bounds().purged.as_ref().is_some_and(|(purged, _)| start <= *purged);
                if !records.is_empty() || start > *last || start >= end || is_purged {
                    return Ok(records);
                }
                (tail.generation(), end.min(tail.first_cached().unwrap_or(last + 1)))
            };
            let read = self.read_stored(start, end, max_bytes);
            // If records were truncated or purged during the read, read again.
            let tail = self.handle.core.tail();
            let is_purged = tail.bounds().purged.as_ref().is_some_and(|(purged, _)| start <= *purged);
            if tail.generation() == generation && !is_purged {
                return read;
            }
        }
    }

    /// Whether [`read`](Self::read) finds `start` in memory and does not block.
    pub fn is_cached(&self, start: u64) -> bool {
        let tail = self.handle.core.tail();
        tail.first_cached().map_or(tail.bounds().last.is_none(), |first| first <= start)
    }

    /// Why the store has failed; none while it works.
    pub fn poisoned(&self) -> Option<String> {
        self.handle.core.poison.reason().map(str::to_owned)
    }

    /// Calls `alarm` with the reason when the store fails, or at once if it has already failed. The node must stop then.
    pub fn on_poison(&self, alarm: Box<dyn FnOnce(&str) + Send>) {
        self.handle.core.poison.on_raise(alarm);
    }

    /// Bytes that the log's files take on disk, for the metrics.
    pub fn size_on_disk(&self) -> io::Result<u64> {
        files::read_dir(&self.handle.core.dir)?.map(|entry| Ok(entry?.metadata()?.len())).sum()
    }

    /// Bytes of the records that are not purged, to within a mebibyte.
    pub fn log_bytes(&self) -> u64 {
        self.handle.core.tail().log_bytes()
    }

    /// The last index that may be purged if at least `keep_bytes` of records are to stay; none if nothing may be purged.
    pub fn purge_keeping(&self, keep_bytes: u64) -> Option<u64> {
        self.handle.core.tail().purge_keeping(keep_bytes)
    }

    fn check(&self, records: &[LogRecord]) -> io::Result<()> {
        let mut next = self.handle.core.tail().next_index();
        for record in records {
            if next.is_some_and(|next| next != record.index) {
                return Err(invalid("records must follow the last one without a gap"));
            }
            if record.head.len() + record.payload.len() > MAX_RECORD_BYTES {
                return Err(invalid("a record is over its length limit"));
            }
            next = record.index.checked_add(1);
        }
        Ok(())
    }

    fn head_of(&self, index: u64) -> io::Result<Bytes> {
        let record = self.read(index, index + 1, 0)?.pop();
        record.map(|record| record.head).ok_or_else(|| damaged("the record to keep is missing"))
    }

    fn read_stored(&self, start: u64, end: u64, max_bytes: usize) -> io::Result<Vec<LogRecord>> {
        let mut records = Vec::new();
        let mut bytes = 0;
        for index in start..end {
            let found = self.handle.core.image().find(index);
            let (segment, place) = found.ok_or_else(|| damaged("a record is missing in the middle of the log"))?;
            bytes += place.record_bytes();
            if !records.is_empty() && bytes > max_bytes {
                break;
            }
            records.push(read_at(&segment, place, index)?);
        }
        Ok(records)
    }

    /// Queues a job. If the log is closed, its completion gets an error.
    fn queue(&self, bytes: usize, job: Job) {
        if let Err(Job::Append { done, .. } | Job::Vote { done, .. }) = self.handle.core.queue.push(bytes, job) {
            done(Err(io::Error::other("the Raft log is closed")));
        }
    }
}

impl Drop for Handle {
    fn drop(&mut self) {
        self.core.queue.close();
        let Some(writer) = self.writer.take() else { return };
        if self.core.poison.reason().is_some() {
            #[allow(clippy::mem_forget, reason = "the writer may never return from the disk, nor sled, which flushes when it is dropped")]
            std::mem::forget(Arc::clone(&self.core));
            return;
        }
        // The last handle may be dropped inside a completion, on the writer's own thread.
        if writer.thread().id() != std::thread::current().id() && writer.join().is_err() {
            tracing::error!("the Raft log's writer panicked");
        }
    }
}

fn invalid(what: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidInput, what)
}
