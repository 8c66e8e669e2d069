//! Bounds of the HTTP handlers.

use std::time::Duration;

use holdfast_api::limits::{MAX_BATCH_ORDER_BYTES, MAX_BATCH_ORDERS, MAX_PLAN_SEATS};
use holdfast_inventory::Millis;

const _: () = assert!(r#"{"orders":[]}"#.len() + MAX_BATCH_ORDERS * MAX_BATCH_ORDER_BYTES <= MAX_BATCH_BODY_BYTES);

/// Most metadata fields that the fast parser of orders handles itself. Metadata with more fields is left to serde.
pub(crate) const FLAT_METADATA_FIELDS: usize = 8;

/// If a node's last read index is older than this, the node counts as cut off from the quorum: it is not ready, and reports no leader.
pub const READY_READ_INDEX_AGE: Millis = Millis(2_000);
/// Longest body of every call except a batch and a plan, in bytes, unless configured.
pub const MAX_BODY_BYTES: usize = 64 << 10;
/// Longest body of a batch of orders, in bytes, unless configured. The largest batch that the API allows fits.
pub const MAX_BATCH_BODY_BYTES: usize = 16 << 20;
/// Longest body with a block of history from a backup.
pub const MAX_FILL_BODY_BYTES: usize = 1 << 20;
/// Longer bodies are parsed on a blocking thread, because milliseconds of parsing would delay the other requests of a worker.
pub const PARSE_INLINE_BYTES: usize = 64 << 10;
/// Longest JSON string in a body outside of metadata, in bytes before unescaping. Any valid string fits, even if fully escaped.
pub const MAX_BODY_TEXT_BYTES: usize = 8 << 10;
/// Most JSON array elements and object fields in a body, in total and not counting metadata. In a batch, the limit applies to each order.
pub const MAX_BODY_ENTRIES: usize = 16_384;
/// Most entries of all JSON lists and objects in a seating plan. Enough for a name and two coordinates per seat, even with one seat per
/// row.
pub const MAX_PLAN_ENTRIES: usize = 6 * MAX_PLAN_SEATS;
/// Longest time that an upload waits while the node parses another upload.
pub const UPLOAD_WAIT: Duration = Duration::from_secs(5);
/// Most seating plans whose JSON a node caches.
pub const MAX_PLAN_BODIES: usize = 32;
/// Most entity tags in `If-Match`. More would not fit within the default size limit of a request head.
pub const MAX_ENTITY_TAGS: usize = 8_192;
/// A field name in a problem's JSON pointer is cut to this many bytes.
pub const MAX_POINTED_BYTES: usize = 128;
/// A long parser error is shortened to this many bytes from its start and as many from its end.
pub const REASON_END_BYTES: usize = 200;
/// Most orders for which memory is reserved before a batch is validated. Clients join at most this many calls into one batch.
pub const USUAL_BATCH_ORDERS: usize = 256;
/// Most problems about invalid orders of a batch that are kept in memory. For further invalid orders, the problem is generated again from
/// the order's JSON while the response is sent.
pub const MAX_KEPT_REFUSALS: usize = 64;
/// Beyond `MAX_KEPT_REFUSALS`, a batch keeps an invalid order's JSON instead of its problem, but only if the JSON has at most this many
/// bytes. For a longer order, the problem takes less memory.
pub const MAX_POSTPONED_BYTES: usize = 4 << 10;
/// Chunk size of a streamed batch response, in bytes.
pub const BATCH_CHUNK_BYTES: usize = 16 << 10;
/// Maximum number of open event streams on the admin listener, unless configured.
pub const MAX_EVENT_STREAMS: usize = 1_024;
/// Maximum number of open event streams on the api listener, unless configured.
pub const MAX_BUYER_STREAMS: usize = 10_000;
/// Maximum number of event streams that the tokens of one buyer have open at a node.
pub const MAX_STREAMS_OF_BUYER: usize = 16;
/// Maximum number of unanswered requests that the tokens of one buyer have at a node. It bounds the buyer's part of every queue, thread pool
/// and buffer behind the gate.
pub const MAX_REQUESTS_OF_BUYER: usize = 32;
/// Most long polls on places in waiting lines that one buyer has open at a node.
pub const MAX_POLLS_OF_BUYER: usize = 4;
/// Most long polls on places in waiting lines that are open at a node.
pub const MAX_PLACE_POLLS: usize = 4_096;
/// Between two checks, a long poll sleeps for this time multiplied by the number of open polls.
pub const POLL_PAUSE_EACH: Duration = Duration::from_micros(100);
/// Time that a starting node asks clients to wait, in milliseconds. Short, because they go to another node.
pub const STARTING_RETRY_MS: std::ops::Range<u64> = 100..200;
/// Most attempts to patch a SKU's settings while others change them too. Applies only if the caller requires no particular version.
pub const MAX_PATCH_TRIES: u32 = 5;
/// Attempts to read an order while the order log lags behind a change that the state has applied.
pub const MAX_LOG_READS: u32 = 4;
/// Most replaced orders that one request for a list of refunds reads. They are read because a payment may be on an earlier
/// order of a chain.
pub const MAX_REFUND_LINKS: usize = 1_000;
/// Most orders in a page of refunds. Each needs its history, and a busy node must still respond within a client's timeout of 2 s.
pub const MAX_REFUND_ORDERS: u32 = 200;
/// Rows after which a page of the export of payments ends, and the bytes of history that it reads.
pub const PAYMENTS_PAGE: (usize, usize) = (1_000, 256 << 10);
/// Most records on a page of refunds, and most that one page looks at to find them.
pub const REFUNDS_PAGE: (usize, usize) = (200, 4_000);
/// How many of a buyer's newest orders are searched for a payment before staff enter or honour an order with it.
pub const STAFF_SEARCHED_ORDERS: usize = 1_000;
/// How many of them are searched for a payment before it is refunded, in case staff have used it.
pub const NOTICE_SEARCHED_ORDERS: usize = 64;
/// How long `status` and the console report an outage.
pub const OUTAGE_SHOWN_FOR: Millis = Millis(24 * 3_600_000);
/// Most attempts of a step, such as a cancel, while another request changes the same order, for example by a partial return.
pub const MAX_STEP_TRIES: u32 = 5;
/// Attempts of a cancel with `any_age`. An attempt fails if any order in the same cancel slot is cancelled concurrently.
pub const MAX_ANY_AGE_TRIES: u32 = 64;
/// Bytes of history that an event stream reads at once.
pub const EVENT_READ_BYTES: usize = 64 << 10;
/// Maximum number of concurrent history reads of operators' event streams.
pub const MAX_EVENT_READS: usize = 4;
/// Maximum number of concurrent history reads of buyers' event streams that start in the past. Few, because orders need the processor.
pub const MAX_CATCH_UPS: u32 = 2;
/// Concurrent list requests without an API key, per worker thread. More than one, because they also wait for the disk.
pub const LISTS_AT_ONCE: u32 = 2;
/// A list response with more orders than this is serialized on a blocking thread.
pub const MAX_INLINE_ORDERS: usize = 32;
/// A sale with more SKUs than this is expensive to read, so requests for its availability and board are coalesced and throttled.
pub const MAX_INLINE_SKUS: usize = 16;
/// Most new read requests whose futures are polled before other tasks, such as orders, get to run. The limit is per worker thread.
pub const READ_STEPS_AT_ONCE: usize = 4;
/// Like `READ_STEPS_AT_ONCE`, for read requests that resume after waiting. It is lower, because a read that waits, such as a linearizable
/// read, costs several times as much.
pub const LATER_READ_STEPS_AT_ONCE: usize = 2;
/// Number of queues in a `Lane`, which throttles expensive reads. A hash of a read's subject, such as its SKU or buyer, chooses the queue.
pub const LANE_QUEUES: usize = 64;
/// The expensive reads of one `Lane` may use 1/`LANE_PART` of the processor time of the cores that the lane was given.
pub const LANE_PART: u32 = 4;
/// Most time that one expensive read is charged to the time budget of its `Lane`. Without this cap, a read during a stall of the process or
/// the disk would use up so much budget that later reads would be blocked for long.
pub const MAX_LANE_CHARGE: Duration = Duration::from_millis(250);
/// Responses to reads above this length count towards [`LARGE_ANSWER_BYTES_PER_SECOND`].
pub const LARGE_ANSWER_BYTES: u64 = 16 << 10;
/// Interval at which a node looks for alarms, warnings and lasting refusals, to log them.
pub const WATCH_EVERY: Duration = Duration::from_secs(10);
/// A lasting alarm or warning is logged again after this many of those looks.
pub const WATCH_REPEAT_LOOKS: u64 = 360;
/// Refusals are a warning when this many looks in a row have found new ones.
pub const LASTING_LOOKS: u64 = 3;
/// Failures are an alarm when they are more than this part of the answers in each of those looks. So says the shipped alert too.
pub const FAILING_PERCENT: u64 = 10;
/// A node that serves at least this many requests a second is working at its limit, and what it sheds is no failure.
pub const SERVING_PER_SECOND: u64 = 30;
/// Least and most time that a buyer is told to wait while disks or memory are short, before the jitter.
pub const SHORTAGE_WAIT_MS: (u64, u64) = (1_000, 30_000);

/// Rate at which a listener sends large answers to reads, for each worker thread.
pub const LARGE_ANSWER_BYTES_PER_SECOND: u32 = 128 << 20;
/// Burst allowance: reads wait only when they have overdrawn their time budget by more than this.
pub const READ_BURST: Duration = Duration::from_millis(50);
/// Longest wait of a read for processor time or bandwidth. A read that would wait longer is refused.
pub const READ_WAIT: Duration = Duration::from_secs(2);
/// Bytes of events that a buyer's stream buffers for a slow client. Beyond that, it reads them from history when the client is ready.
pub const MAX_WAITING_BYTES: usize = 4 << 10;
/// A buyer's event stream looks up the buyer's orders to find out which history it can skip. With more orders than this, it skips nothing.
pub const MAX_LEAP_ORDERS: usize = 64;
/// Range of the delay before a browser reconnects to an ended event stream, in milliseconds. Each stream gets a random value.
pub const EVENT_RETRY_MS: std::ops::Range<u64> = 1_000..4_000;
/// An idle event stream sends a comment at this interval, so that clients and proxies keep the connection.
pub const EVENT_KEEP_ALIVE: Duration = Duration::from_secs(15);
/// Most SKU names that a node caches, to look them up without locking the state. A full cache is cleared.
pub const MAX_KNOWN_NAMES: usize = 1_000_000;
/// An event stream collects new entries for this time before it reads them.
pub const EVENT_PACE: Duration = Duration::from_millis(20);
/// An event stream that waits for missing pages of history checks for them at this interval.
pub const EVENT_HOLE_LOOK: Duration = Duration::from_millis(200);
/// An open event stream checks at this interval whether its caller may still read it. The end of the credential and a change of the
/// access policy are checked at once.
pub const STREAM_CHECK: Duration = Duration::from_mins(1);
/// Maximum number of events that `GET /v1/overview` returns.
pub const LATEST_EVENTS: usize = 8;
/// The overview searches backwards for recent events. These are the numbers of log entries that its successive searches cover.
pub const LATEST_SPANS: [u64; 4] = [2, 8, 32, 256];
/// Most chunks of history that the overview reads in each step of [`LATEST_SPANS`].
pub const LATEST_CHUNKS: usize = 4;
/// An overview leaves out the changes of members if the leader does not list them within this time.
pub const OVERVIEW_CHANGES_WITHIN: Duration = Duration::from_millis(500);
/// Timeout for asking a member whether it is ready, when members are listed. It allows two slow round trips. It must stay well below the
/// time that `holdfast status` waits for the list, including the command of release 0.2.0.
pub const MEMBERS_HEALTH_WITHIN: Duration = Duration::from_millis(400);
/// Attempts to change the access policy while others change it too.
pub const MAX_POLICY_TRIES: u32 = 5;
/// Time until a change of the access policy is in force on every node. By then a partitioned node no longer trusts its old policy. It
/// includes a margin for clock drift.
pub const POLICY_HOLDS_AFTER: Duration = Duration::from_millis(READY_READ_INDEX_AGE.0 + 50);
/// Most failed requests that a node logs in a second. Internal errors are always logged.
pub const FAILURES_LOGGED_A_SECOND: u64 = 10;
/// A node that has been unready for this long sends its clients to other nodes. It is long enough that an election does not trigger it.
pub const DISMISS_UNREADY_AFTER: Duration = Duration::from_secs(3);
/// Interval at which a node checks whether it must send its callers elsewhere.
pub const READINESS_CHECK_EVERY: Duration = Duration::from_millis(100);
/// SKUs that a scrape or an overview reads under one lock of the state.
pub const SKUS_PER_LOCK: u32 = 1_000;
/// How long the table of sales lists an ended sale before the upcoming ones.
pub const JUST_ENDED: Millis = Millis(12 * 3_600_000);
/// How long a browser may cache a CORS preflight response. A long time is safe: an origin that is no longer allowed cannot read responses,
/// even with a cached preflight.
pub const PREFLIGHT_KEPT: Duration = Duration::from_hours(2);
/// Most orders in a response of `GET /v1/me/skus/{sku}`.
pub const MAX_HELD_SHOWN: usize = 20;
/// Most backups that a node sends at a time.
pub const MAX_BACKUPS: usize = 1;
/// Most incremental backups that a node sends at a time.
pub const MAX_BACKUP_LOGS: usize = 4;
/// After sending a backup, a node waits at most this long for the cluster to record the backup, and then ends the response.
pub const BACKUP_NOTED_WITHIN: Duration = Duration::from_secs(1);
/// An availability is not cached if it says that a sale opens within this time: a cache would keep buyers waiting past the opening.
pub const UNCACHED_BEFORE_OPENING: Millis = Millis(5_000);
/// Most tickets that one request scans when it lists the places of a waiting line.
pub const TICKETS_PER_LOCK: usize = 65_536;
/// Most tags that are counted at a time in a search for the largest groups of a waiting line.
pub(crate) const COUNTED_TAGS: usize = 65_536;
/// How many of those groups a response has.
pub(crate) const LISTED_TAGS: usize = 20;
/// Most places of a line whose board has cutoffs.
pub(crate) const MAX_FORECAST_PLACES: u32 = 1_000_000;
/// Cutoffs are kept a millisecond for this many places, which is about a hundred times as long as they take to compute.
pub(crate) const FORECAST_PLACES_PER_MS: u32 = 30;
/// The longest that they are kept. A reader may get them for a second more, while new ones are computed.
pub(crate) const FORECAST_AGE: Millis = Millis(9_000);
/// Most overdue draws that get their own alarm. One further alarm counts the rest.
pub const MAX_DRAW_ALARMS: usize = 10;
/// Most paused SKUs that get their own alarm. One further alarm counts the rest.
pub const MAX_PAUSE_ALARMS: usize = 10;
/// Most unfinished call-offs that the cluster's health shows. One further alarm counts the rest.
pub const MAX_CALL_OFFS_SHOWN: usize = 16;
/// Most orders that a call-off cancels in one batch. More would collide in their cancel slots, and delay the orders of other sales.
pub const CALL_OFF_PAGE: usize = 256;
/// How long a call-off rests for each order of a batch. So it cancels fewer than 2,500 orders a second.
pub const CALL_OFF_REST_EACH: Duration = Duration::from_micros(400);
/// How long a call-off rests after each read of history.
pub const CALL_OFF_SCAN_REST: Duration = Duration::from_millis(10);
/// How often a node looks whether it has a call-off to carry out, and how soon it tries again after a failure.
pub const CALL_OFF_LOOK_EVERY: Duration = Duration::from_millis(250);
/// A call-off is stuck after this many passes that change no order. A single pass can miss an order that replaces another meanwhile.
pub const CALL_OFF_IDLE_PASSES: u32 = 2;
/// Longest body of a bulk removal from a waiting line or of an import look-up, in bytes. It fits the maximum number of buyers or ids at
/// their maximum length, unless they contain JSON escapes.
pub const MAX_NAMES_BODY_BYTES: usize = 1 << 20;
/// Most reports whose sums a node keeps, so that the next request reads only newer history.
pub const MAX_REPORTS: usize = 16;
/// How long one request reads history for the report of a sale. The next request resumes there.
pub const REPORT_WORK: Duration = Duration::from_millis(400);
/// Longest time that a request for a report waits for earlier report requests to finish.
pub const REPORT_WAIT: Duration = Duration::from_secs(2);
/// An unfinished report of a sale counts history up to a fixed log entry. After this time without a request, the report is considered
/// abandoned, and the next request moves that end to the newest entry.
pub const REPORT_ABANDONED: Duration = Duration::from_secs(10);
/// Bytes of history that a report reads at once.
pub const REPORT_READ_BYTES: usize = 256 << 10;
/// While orders come in, a report pauses after each read of history. The pause is the read's duration multiplied by this factor.
pub const REPORT_PAUSE_FACTOR: u32 = 4;
/// Most SKUs for which a node counts refused orders.
pub const REFUSAL_SLOTS: usize = 16_384;
/// Slots that are probed to find a SKU's refusal counters.
pub const REFUSAL_PROBES: usize = 8;
/// Most batches of 1,000 orders that one search request scans.
pub const SEARCHED_LISTS: usize = 20;
/// Longest text of a search, in characters.
pub const MAX_SEARCH_CHARS: usize = 255;
/// Most orders that one search with a door key may find.
pub const MAX_FOUND_AT_DOOR: usize = 50;
/// Fewest entries of the audit log that are read for a merchant's page, which leaves some out.
pub const MIN_SCANNED_ACTS: usize = 100;
/// Shortest suffix of an order id that a search matches. A shorter one would match orders by chance.
pub const MIN_SEARCHED_ID_CHARS: usize = 4;
/// Most replaced orders that one search request reads. They are read because the payment searched for may be on an earlier
/// order of a chain.
pub const SEARCHED_REPLACED_ORDERS: usize = 5_000;

/// Most SKUs that are reported as blocking a drop of history.
pub(crate) const MAX_BLOCKING_SKUS: usize = 100;

/// Longest time that a monitor may wait for its next report: a year.
pub const MAX_MONITOR_WITHIN_MS: u64 = 366 * 86_400_000;
/// Most chunks of history in which a node looks for the first event that a webhook sender has yet to send.
pub const MAX_LAG_CHUNKS: usize = 64;

/// A saturated node admits as many orders as it answers within this time, plus that of [`ADMISSION_SYNCS`] syncs.
pub const ADMISSION_TARGET: Duration = Duration::from_millis(90);

/// That time for the limit on requests, which matters while orders come singly.
pub const ADMISSION_SINGLE_TARGET: Duration = Duration::from_millis(25);

/// An order waits for the batch in flight and for its own, and each may wait for the sync of another node's batch.
pub const ADMISSION_SYNCS: u32 = 4;

/// A node counts as saturated if its timers are this late on average.
pub const ADMISSION_LATENESS: Duration = Duration::from_millis(3);

/// Fewest new orders in progress to which a saturated processor lowers the limit.
pub const ADMISSION_LEAST: usize = 256;

/// The limit on requests with new orders in progress when a rush begins.
pub const ADMISSION_FIRST_REQUESTS: usize = 256;

/// Fewest such requests to which a saturated processor lowers their limit.
pub const ADMISSION_LEAST_REQUESTS: usize = 96;

/// While they are slow without a known cause, their limit grows only by one part in this many at a time.
pub const ADMISSION_CAUTIOUS_PART: usize = 128;

/// Fewest ticks between two changes of these limits.
pub const ADMISSION_TICKS: u32 = 4;

/// The limit changes by one part in this many at a time.
pub const ADMISSION_STEP_PART: usize = 8;

/// If orders take several times too long, the limit is divided by that factor instead, but at most by this.
pub const ADMISSION_STEEPEST_FALL: usize = 4;

/// In a burst, a request waits for admission for `orders.request_ttl_ms` divided by this.
pub const BURST_WAIT_PART: u32 = 2;

/// In a standing queue, it waits for `orders.request_ttl_ms` divided by this.
pub const STANDING_WAIT_PART: u32 = 8;

/// Most requests of a standing queue that one tick refuses before the wait of a burst is over.
pub const EARLY_REFUSALS_A_TICK: usize = 32;

/// Shortest `retry_after_ms` of a request that was not admitted, before its random part.
pub const LEAST_RETRY_AFTER: Duration = Duration::from_millis(100);

/// Longest such time. The random part may double it.
pub const MOST_RETRY_AFTER: Duration = Duration::from_millis(500);
