//! Bounds of the state. Shard, page and chunk sizes shape the bytes of snapshots: changing one changes the format.

use crate::Millis;

// `apply` decides by these, and all replicas must decide alike. Change one only together with a level.

/// Shards of an empty map; a power of two. A tick forgets the buyers of one shard.
pub(super) const FIRST_SHARDS: usize = 16;
/// Average number of records per shard above which a map splits its next shard.
pub(super) const SHARD_RECORDS: usize = 1_536;
/// Width of the buckets of holds: a hold is swept up to this much after its deadline, if a tick comes in time.
pub(super) const HOLD_GRANULE: Millis = Millis(50);
/// Width of the buckets of keys and finished orders: they are forgotten up to this much late.
pub(super) const KEEP_GRANULE: Millis = Millis(60_000);
/// Longest reason or reference of an adjustment, in characters.
pub(super) const MAX_TEXT_CHARS: usize = 200;
/// Most adjustments that are remembered, 100 bytes each. Below [`Level::SHOPS`](crate::Level::SHOPS) it is `max_skus`.
pub(super) const MAX_ADJUSTMENTS: u32 = 1_000_000;
/// Most partial returns whose key is remembered, 75 bytes each.
pub(super) const MAX_PARTS: usize = 1_000_000;
/// A buyer's token makes no partial return while so many are remembered. The rest is kept for shops.
pub(super) const MAX_PARTS_BY_TOKENS: usize = MAX_PARTS / 2;
/// Most partial returns that one buyer may make with a token while their keys are remembered.
pub const MAX_PARTS_OF_BUYER: u32 = 32;
/// Slots that tell when a forgotten order was last cancelled. With fewer, more concurrent cancels would have to be repeated.
pub(super) const CANCEL_SLOTS: u64 = 4_096;
/// Most requests that one entry judges, whatever the parameters allow: each may take three of an entry's 65,536 event positions.
pub(super) const MAX_JUDGED: usize = 16_384;
/// The same once the cluster has a plan: with their seats, a request may take four positions and an expiry two. Nodes allow no larger batches.
pub(super) const MAX_JUDGED_WITH_SEATS: usize = 8_192;
/// Most records of a kind that one entry sweeps, whatever the parameters allow: each may take one event position.
pub(super) const MAX_SWEPT: u32 = 8_192;
/// A line with a pace catches up on turns that are at most this old. Longer than the time between two ticks, so that it keeps its pace.
pub(super) const PACE_CREDIT: Millis = Millis(100);
/// How long a line pauses when the cluster can remember no more orders.
pub(super) const LINE_PAUSE: Millis = Millis(1_000);

// These change no outcome.

/// Most shards that a snapshot may have. They hold 1.6 billion records of at least 64 bytes.
pub(super) const MOST_SHARDS: usize = 1 << 20;
/// Slots of a shard after its last home: one cache line.
pub(super) const SPILL_SLOTS: usize = 8;
/// Records per shared page of a map.
pub(super) const DENSE_PAGE_RECORDS: usize = 512;
/// Records per page of orders.
pub(super) const PAGE_RECORDS: usize = 256;
/// Places per shared page of a line, and ranks per chunk of those set aside.
pub(super) const PAGE_PLACES: usize = 512;
/// SKUs per shared chunk.
pub(super) const SKU_CHUNK: usize = 64;
/// Entries per shared chunk of a deadline bucket.
pub(super) const DEADLINE_CHUNK: usize = 512;
/// By how many requests the fetching of memory is ahead of judging: these take longer than a wait for memory.
pub(super) const READ_AHEAD: usize = 8;
/// For how many requests at a time the records of confirms are fetched.
pub(super) const STEPS_AHEAD: usize = 32;
/// How far behind the end of a list memory is fetched for the next orders, in bytes.
pub(super) const WRITE_AHEAD_BYTES: usize = 512;
/// A list of records in a snapshot is cut into parts of about this many bytes.
pub(super) const SNAPSHOT_PART_BYTES: usize = 1 << 20;
/// Length of a snapshot's chunks in bytes. The last one may be shorter.
pub(super) const SNAPSHOT_CHUNK_BYTES: usize = 64 << 10;
/// Places of an ended line whose memory one command frees.
pub(super) const FREED_PLACES: usize = 128 * 1_024;
