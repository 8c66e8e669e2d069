//! Fixed bounds of the client.

use std::time::Duration;

/// Longest answer that is read, in bytes. A full batch of orders is shorter.
pub const MAX_ANSWER_BYTES: usize = 16 << 20;
/// Most memory that is reserved for a response before it has arrived, in bytes.
pub(crate) const MAX_RESERVED_BYTES: usize = 256 << 10;
/// Most levels of objects and lists in an answer: those of stored metadata, and those around it.
pub(crate) const MAX_ANSWER_DEPTH: usize = holdfast_api::limits::MAX_STORED_METADATA_DEPTH + 8;
/// Longest time that one read waits for a place to be served. Proxies often give up after 30 s.
pub const LONGEST_POLL: Duration = Duration::from_secs(25);
/// Longest line of the change feed, in bytes.
pub const MAX_FEED_LINE_BYTES: usize = 1 << 20;
/// Cluster time is asked for again when the last answer is older than this.
pub const TIME_KEPT: Duration = Duration::from_secs(30);
/// The same after an answer showed that the estimate may be wrong.
pub const TIME_DOUBTED: Duration = Duration::from_secs(1);
/// Longest time that a node lets an order request wait, in milliseconds of cluster time. Bounds a request that another process sent with
/// the same key.
pub const FOREIGN_REQUEST_MS: u64 = 2_000;
/// Most idle connections to one node.
pub const IDLE_CONNECTIONS: usize = 64;
/// Longest time that an idle connection is kept.
pub const IDLE_KEPT: Duration = Duration::from_secs(30);
/// Longest silence of the change feed before another node is asked. A node sends a comment more often.
pub const FEED_SILENCE: Duration = Duration::from_mins(1);
/// Longest wait after `rate-limited` while an earlier attempt of the order is open, in milliseconds.
pub(crate) const OPEN_ATTEMPT_WAIT_MS: u64 = 200;
/// Pause between two rechecks of a refusal. Stamps advance once a second while nothing sells.
pub(crate) const RECHECK_PAUSE: Duration = Duration::from_millis(500);
/// Least time for which a success is remembered. A node lags by at most a second, or answers `stale`.
pub(crate) const SUCCESS_KEPT: Duration = Duration::from_secs(5);
/// Most successes of one such period. It ends early with this many.
pub(crate) const MAX_SUCCESSES: usize = 1 << 20;

/// A backup fails if its node sends nothing for this long.
pub const BACKUP_SILENCE: Duration = Duration::from_mins(1);

/// How long a node that did not answer in time, or is drained, is skipped if there are others.
pub(crate) const AVOIDED_FOR: Duration = Duration::from_secs(10);

/// Most orders, confirms and other steps whose open attempts are remembered. With this many, the older half is forgotten.
pub(crate) const MAX_OPEN_STEPS: usize = 100_000;

/// Pause between two reads that wait for a place, in case a node answers at once.
pub(crate) const POLL_PAUSE: Duration = Duration::from_millis(100);

/// The puzzle solver yields to other tasks after this many hashes.
pub(crate) const PUZZLE_ROUND: u64 = 512;

/// With this many requests in flight, further calls wait and are joined. Orders and confirms count separately.
pub(crate) const JOIN_SLOTS: usize = 2;
/// A request that is unanswered for this long no longer makes calls wait.
pub(crate) const JOIN_SLOT_TIME: Duration = Duration::from_millis(100);
/// Most calls in one joined request.
pub(crate) const MAX_JOINED_CALLS: usize = holdfast_api::limits::MAX_BATCH_CONFIRMS;
/// Most bytes of those calls. Nodes and proxies accept 64 KiB in any request.
pub(crate) const MAX_JOINED_BYTES: usize = 60 << 10;
/// Most joined calls fit into this many bytes.
pub(crate) const USUAL_ITEM_BYTES: usize = 256;
/// Longest confirm that is joined, in bytes. Every valid one fits.
pub(crate) const MAX_JOINED_CONFIRM_BYTES: usize = 1 << 10;
/// Calls go alone for this long after a node or a proxy did not serve a joined request.
pub(crate) const JOIN_PAUSE: Duration = Duration::from_secs(10);
