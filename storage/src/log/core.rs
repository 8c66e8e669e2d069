//! What the log's handles and its threads share, and the jobs that handles give to the writer.

use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use bytes::Bytes;

use super::image::LogImage;
use super::record::{Completion, LogRecord, Renewal};
use super::recovery::Position;
use super::seen::LogSeen;
use super::segment::{Segment, SegmentBytes};
use super::tail::LogTail;
use crate::Syncer;
use crate::disk::lock::DirLock;
use crate::disk::poison::Poison;
use crate::disk::queue::BoundedQueue;
use crate::disk::watchdog::Watchdog;
use crate::limits::{LOG_QUEUE_BYTES, LOG_QUEUE_JOBS};

/// One job for the writer.
pub(crate) enum Job {
    /// Appends entries. `committed` is the mark of the last committed entry, and is set only if that mark has changed. Every entry up to
    /// the mark is in this job or an earlier one.
    Append {
        records: Vec<LogRecord>,
        generation: u64,
        committed: Option<Bytes>,
        done: Completion,
    },
    Truncate {
        last_kept: Option<u64>,
    },
    Purge {
        upto: u64,
        marker: Bytes,
    },
    Vote {
        vote: Bytes,
        done: Completion,
    },
    /// Writes nothing; completes when all jobs before it are durable.
    Barrier {
        done: Completion,
    },
    Renew {
        step: Renewal,
        done: Completion,
    },
    /// Writes the newest deleted segment again. A failure leaves the log working.
    Rewrite {
        done: Completion,
    },
}

/// What the log's handles and its threads share. No thread holds the locks `tail` and `image` at the same time.
pub(crate) struct LogCore {
    pub(crate) dir: PathBuf,
    pub(crate) segment_bytes: SegmentBytes,
    pub(crate) syncer: Arc<dyn Syncer>,
    pub(crate) queue: BoundedQueue<Job>,
    pub(crate) poison: Arc<Poison>,
    pub(crate) watchdog: Watchdog,
    tail: Mutex<LogTail>,
    image: Mutex<LogImage>,
    _lock: Arc<DirLock>,
}

impl LogCore {
    pub(crate) fn new(files: LogFiles, tail: LogTail, image: LogImage, lock: Arc<DirLock>) -> Self {
        let LogFiles { dir, segment_bytes, syncer, poison, watchdog } = files;
        let queue = BoundedQueue::new(LOG_QUEUE_BYTES, LOG_QUEUE_JOBS);
        let (tail, image) = (Mutex::new(tail), Mutex::new(image));
        Self { dir, segment_bytes, syncer, queue, poison, watchdog, tail, image, _lock: lock }
    }

    /// Locks the log as readers see it: its bounds and its recent records, including those that are not written yet.
    pub(crate) fn tail(&self) -> MutexGuard<'_, LogTail> {
        self.tail.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The segments in use whose files were deleted, oldest first. Blocks on the disk.
    pub(crate) fn deleted_segments(&self) -> Vec<Arc<Segment>> {
        let mut segments: Vec<_> = self.image().segments.iter().cloned().collect();
        segments.retain(|segment| segment.is_deleted());
        // The log removes a file only after it has left the image.
        segments.retain(|segment| self.image().segments.iter().any(|used| Arc::ptr_eq(used, segment)));
        segments
    }

    /// Locks the in-memory index of what the log's files hold.
    pub(crate) fn image(&self) -> MutexGuard<'_, LogImage> {
        self.image.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The directory of a Raft log, and the settings and helpers for writing it.
pub(crate) struct LogFiles {
    pub(crate) dir: PathBuf,
    pub(crate) segment_bytes: SegmentBytes,
    pub(crate) syncer: Arc<dyn Syncer>,
    pub(crate) poison: Arc<Poison>,
    pub(crate) watchdog: Watchdog,
}

/// Where the writer continues after recovery.
pub(crate) struct Resume {
    pub(crate) position: Position,
    pub(crate) seen: LogSeen,
    /// The next log file, if an earlier process created it in advance and it is still empty.
    pub(crate) ready: Option<Segment>,
}
