//! Fixed bounds of the client.

use std::time::Duration;

/// Longest answer that is read, in bytes. A full batch of orders is shorter.
pub const MAX_ANSWER_BYTES: usize = 16 << 20;
/// Most memory that is reserved for a response before it has arrived, in bytes.
pub(crate) const MAX_RESERVED_BYTES: usize = 256 << 10;
/// Deepest nesting of JSON in a response: the depth of stored metadata, plus the objects and arrays around it.
pub(crate) const MAX_ANSWER_DEPTH: usize = holdfast_api::limits::MAX_STORED_METADATA_DEPTH + 8;
/// Longest time that one read waits for a place to be served. Proxies often give up after 30 s.
pub const LONGEST_POLL: Duration = Duration::from_secs(25);
/// Longest line of the change feed, in bytes.
pub const MAX_FEED_LINE_BYTES: usize = 1 << 20;
/// How long the client relies on a node's report of cluster time before it asks again.
pub const TIME_KEPT: Duration = Duration::from_secs(30);
/// Replaces `TIME_KEPT` after a response has suggested that the client's estimate of cluster time is wrong.
pub const TIME_DOUBTED: Duration = Duration::from_secs(1);
/// Longest time that a node lets an order request wait, in milliseconds of cluster time. So another process's request with the same
/// idempotency key is decided within this time.
pub const FOREIGN_REQUEST_MS: u64 = 2_000;
/// Most idle connections to one node.
pub const IDLE_CONNECTIONS: usize = 64;
/// Longest time that an idle connection is kept.
pub const IDLE_KEPT: Duration = Duration::from_secs(30);
/// Longest silence of the change feed before another node is asked. A node sends keep-alive comments at shorter intervals.
pub const FEED_SILENCE: Duration = Duration::from_mins(1);
/// Longest wait after `rate-limited` while an earlier attempt is unanswered, in milliseconds. It is short because that attempt may have
/// placed the order, and then the retry is not rate-limited.
pub(crate) const OPEN_ATTEMPT_WAIT_MS: u64 = 200;
/// Pause between the retries that check whether a proxy's copy of a refused request has succeeded. They go on until a response's stamp
/// passes the request's deadline, and an idle cluster's stamp advances only once a second.
pub(crate) const RECHECK_PAUSE: Duration = Duration::from_millis(500);
/// Least time for which the client remembers a successful call, to recognize an outdated refusal from a lagging node. A node lags by at
/// most a second, or answers `stale`.
pub(crate) const SUCCESS_KEPT: Duration = Duration::from_secs(5);
/// Most successful calls that are remembered in one period of `SUCCESS_KEPT`. At this number the period ends early, and the calls of the
/// previous period are forgotten.
pub(crate) const MAX_SUCCESSES: usize = 1 << 20;

/// A backup fails if its node sends nothing for this long.
pub const BACKUP_SILENCE: Duration = Duration::from_mins(1);

/// How long a node that did not answer in time, or is drained, is skipped if there are others.
pub(crate) const AVOIDED_FOR: Duration = Duration::from_secs(10);

/// Most orders, confirms and other steps whose unanswered attempts are remembered. With this many, the older half is forgotten.
pub(crate) const MAX_OPEN_STEPS: usize = 100_000;

/// Pause between two long polls for a place in a line, in case a node answers at once.
pub(crate) const POLL_PAUSE: Duration = Duration::from_millis(100);

/// The puzzle solver yields to other tasks after this many hashes.
pub(crate) const PUZZLE_ROUND: u64 = 512;

/// This part of `max_in_flight` is reserved for the steps of existing orders.
pub(crate) const STEPS_PART: usize = 4;
/// A refusal for overload counts as shedding if the cluster has served a new order within this time.
pub(crate) const SERVING_TIME: Duration = Duration::from_secs(1);
/// The cluster counts as shedding for this long after such a refusal.
pub(crate) const SHEDDING_TIME: Duration = Duration::from_secs(2);
/// In a rush a new order gets this part of `retry_for`, but at least `SHEDDING_TIME`.
pub(crate) const RUSH_PART: u32 = 5;
/// Most time that a call gains while the cluster works off a burst.
pub(crate) const MAX_BURST_TIME: Duration = Duration::from_mins(1);

/// With this many requests in flight, further calls wait and are joined. Orders and confirms count separately.
pub(crate) const JOIN_SLOTS: usize = 2;
/// A request that is unanswered for this long no longer counts towards `JOIN_SLOTS`.
pub(crate) const JOIN_SLOT_TIME: Duration = Duration::from_millis(100);
/// Most calls in one joined request.
pub(crate) const MAX_JOINED_CALLS: usize = holdfast_api::limits::MAX_BATCH_CONFIRMS;
/// Most bytes of the calls in one joined request. Nodes and proxies accept 64 KiB in any request.
pub(crate) const MAX_JOINED_BYTES: usize = 60 << 10;
/// Initial size of the buffer for one joined call, which is enough for a typical call.
pub(crate) const USUAL_ITEM_BYTES: usize = 256;
/// Longest confirm that is joined, in bytes. That is enough for the amounts of 16 lines.
pub(crate) const MAX_JOINED_CONFIRM_BYTES: usize = 4 << 10;
/// Calls are not joined for this long after a response suggests that a node or a proxy does not support joined requests, such as a 404.
/// Timeouts, 429 and server errors do not start this pause.
pub(crate) const JOIN_PAUSE: Duration = Duration::from_secs(10);
