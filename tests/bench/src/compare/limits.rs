//! Bounds and deadlines of a comparison.

use std::time::Duration;

/// What a measured process may take beyond the time it was given.
pub const LOAD_OVERTIME: Duration = Duration::from_secs(20);

/// The same for `holdfast bench`, which also creates its SKUs, warms up, and may climb a ladder or place holds first.
pub const GENERATOR_OVERTIME: Duration = Duration::from_mins(3);

/// Low-priority threads of a node write the history for this long after the load has ended.
pub const TRAILING: Duration = Duration::from_millis(200);

/// Buyers whose prepared requests `wrk` sends in turn.
pub const PREPARED_BUYERS: u32 = 20_000;

/// Between two loads: what the one before left to write must not fall to the next.
pub const SETTLES_WITHIN: Duration = Duration::from_millis(300);

/// How long one of two interleaved sides sends at a time.
pub const SLICE_MS: u32 = 100;

/// Slices of each side that pass while the two `wrk` start.
pub const IDLE_SLICES: u32 = 2;

/// An undecided ratio with a wider interval counts as not measured.
pub const WIDEST_INTERVAL: f64 = 0.1;

/// Rounds after which both sides get new clusters. Two clusters of one build differ, and each takes more snapshots as it grows.
pub const ROUNDS_A_CLUSTER: u32 = 10;

/// A statement that prepares a database.
pub const LONG_STEP_WITHIN: Duration = Duration::from_mins(15);

/// Connections that are tried for a plateau.
pub const LADDER: [u32; 5] = [64, 256, 512, 1024, 2048];

/// A ladder ends at the first rung with less than this part of the best rate.
pub const PAST_THE_PLATEAU: f64 = 0.75;

/// How long each rung is tried.
pub const LADDER_SECONDS: u32 = 2;

/// Units of the SKU that is sold: more than any run sells.
pub const STOCK: u64 = 100_000_000_000;

/// Units that one buyer may have in a purchase, as in `postgresql-schema.sql`. Each system checks it, and no buyer reaches it.
pub const BUYER_LIMIT: u32 = 4;

/// Connections of refusals, and of reads of availability.
pub const REFUSAL_CONNECTIONS: u32 = 256;

/// Connections of long runs of purchases.
pub const PURCHASE_CONNECTIONS: u32 = 512;

/// Buyers of joined purchases.
pub const JOINED_BUYERS: u32 = 2048;

/// The same at a fixed rate, so that calls are still sent on time during a stall.
pub const FIXED_RATE_BUYERS: u32 = 8192;

/// A run of joined purchases times out if it makes fewer than this many a second.
pub const SLOWEST_JOINED_RATE: u32 = 2000;

/// How often the nodes' files are listed during that run.
pub const FILES_LISTED_EVERY: Duration = Duration::from_millis(500);

/// Longest wait after that run for a sealing to end.
pub const SEALED_WITHIN: Duration = Duration::from_mins(3);

/// Buyers of one shop process with an SDK.
pub const SHOP_BUYERS: u32 = 512;

/// Purchases in one statement of `PostgreSQL`: as many as the product's clients join at most.
pub const JOINED_IN_A_STATEMENT: u32 = 256;

/// Clients of pgbench that are tried with such statements. Eight have as many purchases in flight as the product has buyers.
pub const JOINED_POSTGRESQL_LADDER: [u32; 5] = [2, 4, 8, 16, 32];

/// Buyers that are tried with pipelined calls of Redis.
pub const JOINED_REDIS_LADDER: [u32; 3] = [256, 2048, 8192];

/// A writer of the order log has caught up when it takes no processor time for this long.
pub const WRITER_RESTS_FOR: Duration = Duration::from_secs(1);

/// A sustained load goes on for this long after its last round, so that the round is counted under load.
pub const LAST_WINDOW_MARGIN_SECONDS: u32 = 2;

/// Warnings of the nodes that are printed. All are counted.
pub const WARNINGS_SHOWN: usize = 20;

/// Connections of a crowd of readers.
pub const CROWD_READERS: u32 = 500;

/// Connections that order beside it. Few, so that every delay of an order lowers their rate.
pub const CROWD_BUYERS: u32 = 10;

/// The crowd reads for this long before they prepare to begin.
pub const CROWD_LEAD: Duration = Duration::from_millis(500);

/// Rounds of the short comparison: half a minute in all.
pub const FLOOR_ROUNDS: u32 = 6;

/// How long each of them is.
pub const FLOOR_SECONDS: u32 = 1;

/// Files that a process may have open at least: twice the most connections that are tried, since a node keeps some for itself.
pub const OPEN_FILES: u64 = 4096;

/// Connections of the service before Redis.
pub const REDIS_CONNECTIONS: usize = 8;

/// Orders that wait on each of them at most.
pub const REDIS_QUEUED: usize = 1024;

/// Clients of pgbench that are tried with a row for each unit.
pub const SKIP_LOCKED_LADDER: [u32; 7] = [8, 32, 64, 128, 256, 512, 1024];

/// So many new connections of `PostgreSQL` need a second to start and to fill their caches.
pub const POSTGRESQL_WARMED_A_SECOND: u32 = 128;

/// Rows of units for each second of a run of pgbench: several times what it sells on two cores.
pub const UNIT_ROWS_A_SECOND: u32 = 25_000;
