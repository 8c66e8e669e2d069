//! Bounds of the HTTP handlers.

use std::time::Duration;

use holdfast_api::limits::{MAX_BATCH_ORDER_BYTES, MAX_BATCH_ORDERS, MAX_PLAN_SEATS};
use holdfast_inventory::Millis;

const _: () = assert!(r#"{"orders":[]}"#.len() + MAX_BATCH_ORDERS * MAX_BATCH_ORDER_BYTES <= MAX_BATCH_BODY_BYTES);

/// Most fields of metadata that the quick reader of orders sorts by itself.
pub(crate) const FLAT_METADATA_FIELDS: usize = 8;

/// A node whose last read index is older does not reach a quorum: it is not ready, and reports no leader.
pub const READY_READ_INDEX_AGE: Millis = Millis(2_000);
/// Longest body of every call except a batch and a plan, in bytes, unless configured.
pub const MAX_BODY_BYTES: usize = 64 << 10;
/// Longest body of a batch of orders, in bytes, unless configured. The largest batch that the contract allows fits.
pub const MAX_BATCH_BODY_BYTES: usize = 16 << 20;
/// Longer bodies are parsed on a blocking thread, because milliseconds of parsing would delay the other requests of a worker.
pub const PARSE_INLINE_BYTES: usize = 64 << 10;
/// Longest text in a body outside of metadata, in bytes as it is written. The longest valid one fits with every character escaped.
pub const MAX_BODY_TEXT_BYTES: usize = 8 << 10;
/// Most entries of all lists and objects in a body outside of metadata, or in one order of a batch.
pub const MAX_BODY_ENTRIES: usize = 16_384;
/// Most entries of all lists and objects in a plan: the name and two coordinates of each seat, also if each has a row of its own.
pub const MAX_PLAN_ENTRIES: usize = 6 * MAX_PLAN_SEATS;
/// Longest time that an upload waits for the one before it.
pub const UPLOAD_WAIT: Duration = Duration::from_secs(5);
/// Plans whose JSON a node keeps.
pub const MAX_PLAN_BODIES: usize = 32;
/// Most tags in `If-Match`. No more fit into a head of the default length.
pub const MAX_ENTITY_TAGS: usize = 8_192;
/// Most bytes of a field's name that a pointer repeats.
pub const MAX_POINTED_BYTES: usize = 128;
/// Of a longer message of the parser, a problem repeats this many bytes from the start and as many from the end.
pub const REASON_END_BYTES: usize = 200;
/// A batch gets room for this many orders before they are checked. Clients join no more.
pub const USUAL_BATCH_ORDERS: usize = 256;
/// Refused orders of a batch whose problems are kept. Those of further ones are postponed until the client reads them.
pub const MAX_KEPT_REFUSALS: usize = 64;
/// Longest order whose problem is postponed. A longer one takes more memory than its problem.
pub const MAX_POSTPONED_BYTES: usize = 4 << 10;
/// Bytes in one chunk of an answer with postponed problems.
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
/// Maximum number of those that wait for a place's turn.
pub const MAX_POLLS_OF_BUYER: usize = 4;
/// Maximum number of requests that wait for a place's turn.
pub const MAX_PLACE_POLLS: usize = 4_096;
/// Such a request pauses this long for each open one between two looks at its place.
pub const POLL_PAUSE_EACH: Duration = Duration::from_micros(100);
/// Time that a starting node asks clients to wait, in milliseconds. Short, because they go to another node.
pub const STARTING_RETRY_MS: std::ops::Range<u64> = 100..200;
/// Attempts to change settings whose version changes meanwhile, if the caller allows any version.
pub const MAX_PATCH_TRIES: u32 = 5;
/// Attempts to read an order log that is behind a return.
pub const MAX_LOG_READS: u32 = 4;
/// A page of refunds ends when it has read this many replaced orders.
pub const MAX_REFUND_LINKS: usize = 1_000;
/// Attempts to take a step on an order of which units are returned meanwhile.
pub const MAX_STEP_TRIES: u32 = 5;
/// Attempts of a cancel at any age, within its deadline. A cancel of any order in the same slot makes one fail.
pub const MAX_ANY_AGE_TRIES: u32 = 64;
/// Bytes of history that an event stream reads in one step.
pub const EVENT_READ_BYTES: usize = 64 << 10;
/// Maximum number of concurrent history reads of operators' event streams.
pub const MAX_EVENT_READS: usize = 4;
/// Maximum number of concurrent history reads of buyers' event streams that start in the past. Few, because orders need the processor.
pub const MAX_CATCH_UPS: u32 = 2;
/// Concurrent lists of callers without a key, for each worker thread. More than one, because they also wait for the disk.
pub const LISTS_AT_ONCE: u32 = 2;
/// A page with more orders is written on a blocking thread.
pub const MAX_INLINE_ORDERS: usize = 32;
/// The availability and the board of a sale with more SKUs under it, or with a train, are built in a lane, and shared.
pub const MAX_INLINE_SKUS: usize = 16;
/// First steps that reads take between two rounds of the other tasks, for each worker thread.
pub const READ_STEPS_AT_ONCE: usize = 4;
/// The same for steps after a wait. Fewer, because a read that waits, such as a linearizable one, costs several times as much as others.
pub const LATER_READ_STEPS_AT_ONCE: usize = 2;
/// Queues in front of a lane. A hash of what is read chooses one.
pub const LANE_QUEUES: usize = 64;
/// A lane gets one in this many parts of the time of its cores.
pub const LANE_PART: u32 = 4;
/// Most that one piece of work adds to the wait in its lane. A pause of the process or the disk must not keep readers out afterwards.
pub const MAX_LANE_CHARGE: Duration = Duration::from_millis(250);
/// An answer to a read is large above this length.
pub const LARGE_ANSWER_BYTES: u64 = 16 << 10;
/// Rate at which a listener sends large answers to reads, for each worker thread.
pub const LARGE_ANSWER_BYTES_PER_SECOND: u32 = 128 << 20;
/// Readers may be this far ahead of a rate without waiting.
pub const READ_BURST: Duration = Duration::from_millis(50);
/// Longest wait of a read for a lane, and for sending a large answer. It is refused instead of waiting longer.
pub const READ_WAIT: Duration = Duration::from_secs(2);
/// Bytes of events that wait for the client of a buyer's event stream. For more, the stream reads history again when its client is ready.
pub const MAX_WAITING_BYTES: usize = 4 << 10;
/// A buyer's event stream that starts in the past looks up this many of the buyer's orders to skip history without events for it.
pub const MAX_LEAP_ORDERS: usize = 64;
/// Time that a browser waits before it opens an ended event stream again. Each stream gets a random one.
pub const EVENT_RETRY_MS: std::ops::Range<u64> = 1_000..4_000;
/// An idle event stream sends a comment at this interval, so that clients and proxies keep the connection.
pub const EVENT_KEEP_ALIVE: Duration = Duration::from_secs(15);
/// Maximum number of SKU names in a node's cache, which starts anew beyond it. A cached name needs no lock of the state.
pub const MAX_KNOWN_NAMES: usize = 1_000_000;
/// An event stream collects new entries for this time before it reads them.
pub const EVENT_PACE: Duration = Duration::from_millis(20);
/// An event stream that waits for missing pages of history checks for them at this interval.
pub const EVENT_HOLE_LOOK: Duration = Duration::from_millis(200);
/// An open event stream checks at this interval whether its caller may still read it. The end of the credential and a change of the
/// access policy are checked at once.
pub const STREAM_CHECK: Duration = Duration::from_mins(1);
/// Most events of an overview.
pub const LATEST_EVENTS: usize = 8;
/// Numbers of log entries by which an overview looks further and further back for events.
pub const LATEST_SPANS: [u64; 4] = [2, 8, 32, 256];
/// Most chunks of history that an overview reads in each of these steps.
pub const LATEST_CHUNKS: usize = 4;
/// An overview leaves out the changes of members if the leader does not list them within this time.
pub const OVERVIEW_CHANGES_WITHIN: Duration = Duration::from_millis(500);
/// The list of members waits this long for a member to say whether it is ready: two slow round trips, and well within an attempt of
/// `status`, also that of release 0.2.0.
pub const MEMBERS_HEALTH_WITHIN: Duration = Duration::from_millis(400);
/// Attempts to change the access policy while others change it too.
pub const MAX_POLICY_TRIES: u32 = 5;
/// Time from a change of the access policy until no node acts by the earlier one: the age at which a node without a majority no longer
/// trusts its own, and a little for clocks that run at different speeds.
pub const POLICY_HOLDS_AFTER: Duration = Duration::from_millis(READY_READ_INDEX_AGE.0 + 50);
/// Most failed requests that a node logs in a second, besides its own defects.
pub const FAILURES_LOGGED_A_SECOND: u64 = 10;
/// A node that has been unready for this long sends its callers elsewhere. An election is shorter.
pub const DISMISS_UNREADY_AFTER: Duration = Duration::from_secs(3);
/// Interval at which a node looks whether it must do so.
pub const READINESS_CHECK_EVERY: Duration = Duration::from_millis(100);
/// A node that has just started looks at this interval whether a majority has confirmed its access policy, to say so in its log.
pub const READ_INDEX_CHECK_EVERY: Duration = Duration::from_secs(1);
/// SKUs that a scrape or an overview reads under one lock of the state.
pub const SKUS_PER_LOCK: u32 = 1_000;
/// Time for which a browser may keep the answer to a preflight. A page of an origin that is no longer listed can read nothing meanwhile.
pub const PREFLIGHT_KEPT: Duration = Duration::from_hours(2);
/// Most orders in the answer that says what a buyer has of a SKU.
pub const MAX_HELD_SHOWN: usize = 20;
/// Most backups that a node sends at a time.
pub const MAX_BACKUPS: usize = 1;
/// Most log files of continuous backups that it sends at a time.
pub const MAX_BACKUP_LOGS: usize = 4;
/// The end of a backup waits this long for the cluster to record it.
pub const BACKUP_NOTED_WITHIN: Duration = Duration::from_secs(1);
/// An availability is not cached if it says that a sale opens within this time: a cache would keep buyers waiting past the opening.
pub const UNCACHED_BEFORE_OPENING: Millis = Millis(5_000);
/// Most tickets that one page of a list of places looks at.
pub const TICKETS_PER_LOCK: usize = 65_536;
/// Most draws that alarms name. One more alarm counts the others.
pub const MAX_DRAW_ALARMS: usize = 10;
/// Most paused SKUs that alarms name. One more alarm counts the others.
pub const MAX_PAUSE_ALARMS: usize = 10;
/// Largest body of a removal from a line or of a look-up of imports, in bytes. It holds the longest names, unless they are escaped.
pub const MAX_NAMES_BODY_BYTES: usize = 1 << 20;
/// Most reports whose sums a node keeps, so that the next request reads only newer history.
pub const MAX_REPORTS: usize = 16;
/// One request works on a report for this long.
pub const REPORT_WORK: Duration = Duration::from_millis(400);
/// A request for a report waits this long for those before it.
pub const REPORT_WAIT: Duration = Duration::from_secs(2);
/// An unfinished report that nobody has asked for in this time is brought up to the present.
pub const REPORT_ABANDONED: Duration = Duration::from_secs(10);
/// Bytes of history that a report reads at once.
pub const REPORT_READ_BYTES: usize = 256 << 10;
/// While orders come in, a report pauses after each read for so many times as long as the read took.
pub const REPORT_PAUSE_FACTOR: u32 = 4;
/// SKUs for which a node counts refusals.
pub const REFUSAL_SLOTS: usize = 16_384;
/// Slots that a refusal tries.
pub const REFUSAL_PROBES: usize = 8;
/// Most lists of 1,000 orders that one page of a search looks at.
pub const SEARCHED_LISTS: usize = 20;
/// Longest text of a search, in characters.
pub const MAX_SEARCH_CHARS: usize = 255;
/// Shortest end of an order's id that a search finds. A shorter one would match orders by chance.
pub const MIN_SEARCHED_ID_CHARS: usize = 4;
/// A page of a search ends early when it has read so many replaced orders for their payments.
pub const SEARCHED_REPLACED_ORDERS: usize = 5_000;

/// Most SKUs that the preview of a drop of history names as being in its way.
pub(crate) const MAX_BLOCKING_SKUS: usize = 100;

/// Longest time that a monitor may wait for its next report: a year.
pub const MAX_MONITOR_WITHIN_MS: u64 = 366 * 86_400_000;
/// Most chunks of history in which a node looks for the first event that a webhook sender has yet to send.
pub const MAX_LAG_CHUNKS: usize = 64;
