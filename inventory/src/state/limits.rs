//! Bounds of the state. Shard, page and chunk sizes shape the bytes of snapshots: changing one changes the format.

use crate::{Millis, Stamp};

// The outcomes of `apply` depend on the following limits, and all replicas must decide alike. Change one only with a new level.

/// The number of shards that an empty hash map (`GradualMap`) starts with; a power of two. It affects outcomes, because each tick looks for
/// buyers to forget in only one shard.
pub(super) const FIRST_SHARDS: usize = 16;
/// Average number of records per shard above which a hash map grows by splitting its next shard.
pub(super) const SHARD_RECORDS: usize = 1_536;
/// Time span of one bucket of hold deadlines. If ticks are on time, a hold's units are freed at most this long after its deadline.
pub(super) const HOLD_GRANULE: Millis = Millis(50);
/// Time span of one bucket of deadlines for idempotency keys and finished orders. They are forgotten at most this much too late.
pub(super) const KEEP_GRANULE: Millis = Millis(60_000);
/// The least time for which a limit per buyer keeps its counts after its SKU has closed: a year, which outlasts the phases of a sale.
pub(super) const LIMIT_RETENTION: Millis = Millis(366 * 86_400_000);
/// The longest hold of a SKU that sets none, for an extension until a time. A payment provider's checkout lasts half an hour or more.
pub(super) const CHECKOUT_HOLD: Millis = Millis(3_600_000);
/// Longest reason or reference of an adjustment, in characters.
pub(super) const MAX_TEXT_CHARS: usize = 200;
/// Maximum number of remembered adjustments, 100 bytes each. Below [`Level::L1_SHOPS`](crate::Level::L1_SHOPS) the limit is `max_skus`.
pub(super) const MAX_ADJUSTMENTS: u32 = 1_000_000;
/// Maximum number of imported orders whose ids the state keeps, 60 bytes each.
pub(super) const MAX_IMPORTED: u64 = 10_000_000;
/// Maximum number of orders and operators' changes that catch-ups bring back, 32 bytes each.
pub(super) const MAX_BROUGHT_BACK: usize = 16_000_000;
/// How many restores a cluster remembers.
pub(super) const MAX_RESTORES: usize = 16;
/// The latest time to which a sale can be put off: the end of the year 9999, which is the last that the API can write.
pub(super) const LAST_STAMP: Stamp = Stamp(253_402_300_799_999);
/// Maximum number of partial returns whose idempotency key is remembered, 75 bytes each.
pub(super) const MAX_PARTS: usize = 1_000_000;
/// Partial returns with a buyer's token are refused while this many are remembered. The rest of the table is reserved for shops.
pub(super) const MAX_PARTS_BY_TOKENS: usize = MAX_PARTS / 2;
/// Maximum number of remembered partial returns that one buyer may have made with a token.
pub const MAX_PARTS_OF_BUYER: u32 = 32;
/// Number of cancel slots. Orders hash to slots, and a slot stores the log index of the last cancel of any of its orders. With fewer slots,
/// more concurrent cancels of forgotten orders would collide and need a retry.
pub(super) const CANCEL_SLOTS: u64 = 4_096;
/// Maximum number of requests that one entry evaluates, regardless of the parameters. Each request may use three of the entry's 65,536
/// event positions.
pub(super) const MAX_JUDGED: usize = 16_384;
/// Replaces `MAX_JUDGED` once the cluster has a seating plan: with seats, a request may use four event positions and an expiry two. Nodes
/// allow no larger batches.
pub(super) const MAX_JUDGED_WITH_SEATS: usize = 8_192;
/// Maximum number of expired records of one kind that an entry removes, regardless of the parameters. Each may add one event to the entry.
pub(super) const MAX_SWEPT: u32 = 8_192;
/// A waiting line that may serve only so many places per second catches up on missed turns that are at most this old. This time exceeds the
/// interval between ticks, so the line can sustain its rate.
pub(super) const PACE_CREDIT: Millis = Millis(100);
/// How long a waiting line pauses when the table of remembered orders is full.
pub(super) const LINE_PAUSE: Millis = Millis(1_000);
/// How many SKUs have their settings in one hash of the whole state. A million at once would stop all sales for a quarter of a second.
pub(super) const COMPARED_SKUS: u32 = 256;
/// Most outages that the state keeps apart. It keeps one only while a hold from before it may be live.
pub(super) const MAX_OUTAGES: usize = 64;
/// Most times of sales that the report of an outage names.
pub(super) const MAX_MISSED_TIMES: usize = 16;
/// Outages that are at most this far apart share a report.
pub(super) const OUTAGES_APART: Millis = Millis(600_000);
/// How long an idle leader may log nothing. While nothing is due, a gap counts as an outage only beyond this time.
pub(super) const IDLE_GAP: Millis = Millis(10_000);

// The following limits affect no outcome of `apply`.

/// Most shards that a snapshot may have. They hold 1.6 billion records of at least 64 bytes.
pub(super) const MOST_SHARDS: usize = 1 << 20;
/// Extra slots at the end of a shard of a hash map. Linear probing uses them when it continues past the last slot that a key can hash to.
/// They fill one cache line.
pub(super) const SPILL_SLOTS: usize = 8;
/// Records per copy-on-write page of a hash map's list of records (`Dense`).
pub(super) const DENSE_PAGE_RECORDS: usize = 512;
/// Records per page in the tables that are keyed by order id (`Pages`).
pub(super) const PAGE_RECORDS: usize = 256;
/// Places per copy-on-write page of a waiting line. Also the chunk size of the list of places that are set aside.
pub(super) const PAGE_PLACES: usize = 512;
/// SKUs per copy-on-write chunk of the table of SKUs.
pub(super) const SKU_CHUNK: usize = 64;
/// Entries per copy-on-write chunk in a time bucket of `Deadlines`.
pub(super) const DEADLINE_CHUNK: usize = 512;
/// While a batch is applied, memory is prefetched for the request that is this many positions ahead. Evaluating this many requests takes
/// longer than a cache miss.
pub(super) const READ_AHEAD: usize = 8;
/// The records that confirms need are prefetched for this many requests at a time.
pub(super) const STEPS_AHEAD: usize = 32;
/// Most ended holds whose memory is kept for the next ones, 256 bytes each.
pub(super) const SPARE_HOLDS: usize = 4_096;
/// When a record is appended to a list, the memory this many bytes past the list's end is prefetched for the next orders.
pub(super) const PREFETCH_DISTANCE_BYTES: usize = 512;
/// A list of records in a snapshot is cut into parts of about this many bytes.
pub(super) const SNAPSHOT_PART_BYTES: usize = 1 << 20;
/// Length of a snapshot's chunks in bytes. The last one may be shorter.
pub(super) const SNAPSHOT_CHUNK_BYTES: usize = 64 << 10;
/// The check of a snapshot spreads a table's keys over this many lists, so that each is quick to grow and to sort.
pub(super) const SEEN_KEY_LISTS: usize = 1_024;
/// How many places of an ended waiting line one command frees from memory.
pub(super) const FREED_PLACES: usize = 128 * 1_024;

/// How far the clock of the node that proposes later hours after a pause may be ahead of the leader's.
pub(super) const OVERRUN_SLACK: Millis = Millis(1_000);
