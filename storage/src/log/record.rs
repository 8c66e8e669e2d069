//! The types that callers pass to the Raft log and get from it.

use std::io;

use bytes::Bytes;

/// The callback of a write. The writer's thread calls it once, when the write is durable or has failed. It must return quickly.
pub type Completion = Box<dyn FnOnce(io::Result<()>) + Send>;

/// One log entry, opaque. `head` is small (the entry's term); `payload` is what was proposed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogRecord {
    /// The index of the entry in the Raft log.
    pub index: u64,
    /// A small header, which callers can get for the last entry without reading the payload.
    pub head: Bytes,
    /// The entry's bytes.
    pub payload: Bytes,
}

/// Where the log begins and ends.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LogBounds {
    /// Last purged index, with the marker given to [`LogStore::purge`](crate::LogStore::purge).
    pub purged: Option<(u64, Bytes)>,
    /// Last record's index and head; none if no record is left beyond the purged ones.
    pub last: Option<(u64, Bytes)>,
}

/// The steps that physically remove purged records from the log's files. A purge alone leaves their bytes in the current segment and in
/// files that are reused.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Renewal {
    /// The first step. Removes the old log files that were kept for reuse, and from now on removes each purged file instead of reusing it.
    /// Also prepares the new file for `BeginSegment`, so that no append waits for it.
    StopReuse,
    /// The second step. Continues the log in a new file. A purge of all records up to here then removes all older files.
    BeginSegment,
    /// The last step. Allows old log files to be reused again. Completes when the files that were purged before it are durably removed.
    Reuse,
}
