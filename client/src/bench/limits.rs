//! Bounds of the load generator.

use std::time::Duration;

/// Most connections at once, over all threads.
pub const MAX_CONNECTIONS: usize = 16_384;
/// Default for the most connections of a ladder.
pub const LADDER_TOP: usize = 2_048;
/// A doubling of connections that gains less than this share gains nothing. Two of them end a ladder.
pub const GAIN_LEAST: f64 = 0.03;
/// Most threads.
pub const MAX_THREADS: usize = 64;
/// Longest measurement of one point.
pub const MAX_SECONDS: u64 = 3_600;
/// Load before each measurement, to warm up connections, slices and caches.
pub const WARM_UP: Duration = Duration::from_millis(300);
/// A request without an answer after this time has an unknown outcome. Longer than a node lets an order wait.
pub const ANSWER_WITHIN: Duration = Duration::from_secs(5);
/// Longest time to open a connection.
pub const CONNECT_WITHIN: Duration = Duration::from_secs(2);
/// Pause before a failed connection is tried again.
pub const CONNECT_PAUSE: Duration = Duration::from_millis(50);
/// Longest answer, in bytes. A full batch is shorter.
pub const MAX_ANSWER_BYTES: usize = 16 << 20;
/// Most headers of an answer.
pub const MAX_HEADERS: usize = 32;
/// Size of a thread's read buffer, which all its connections share.
pub const READ_BYTES: usize = 64 << 10;
/// Shortest sleep of a generator that waits for the next request to be due.
pub const PACE_GRAIN: Duration = Duration::from_micros(100);
/// How often it looks for free connections, or for the last answers.
pub const IDLE_GRAIN: Duration = Duration::from_millis(1);
/// Longest sleep of a generator, so that it notices an interrupt.
pub const LONGEST_SLEEP: Duration = Duration::from_millis(50);
/// How often progress is shown.
pub const TOLD_EVERY: Duration = Duration::from_millis(100);
/// Length of one slot of a timeline.
pub const SLOT: Duration = Duration::from_millis(50);
/// Most slots of a timeline. Later answers are in none.
pub const MAX_SLOTS: usize = 4_096;
/// Longest wait until every node has units of a new SKU.
pub const SPREAD_WITHIN: Duration = Duration::from_secs(2);
/// How long a node that does not serve is asked again.
pub const READY_WITHIN: Duration = Duration::from_secs(2);
/// Longest wait for one node's answer about its state.
pub const LOOK_WITHIN: Duration = Duration::from_secs(2);
/// Stock of a SKU that is not meant to sell out.
pub const AMPLE_STOCK: u64 = 10_000_000_000;
/// Default for the connections of purchases.
pub const PURCHASE_CONNECTIONS: usize = 512;
/// Limit per buyer of their SKU. The nodes count each buyer's units, and no buyer reaches it.
pub const PURCHASE_BUYER_LIMIT: u32 = 4;
/// Most holds that stay open during purchases, about 60 bytes each.
pub const MAX_OPEN_HOLDS: usize = 10_000_000;
/// Rate at which they are offered: more than any cluster accepts, so that no connection waits.
pub const OPEN_HOLDS_PER_SECOND: f64 = 1e9;
/// Default for the buyers of joined purchases.
pub const JOINED_BUYERS: usize = 2_048;
/// Default for the requests a second into which purchases at a fixed rate are joined.
pub(super) const JOINED_REQUESTS_PER_SECOND: f64 = 500.0;
/// The longest call is also reported without this first part of a measurement.
pub(super) const COLD_START: Duration = Duration::from_secs(10);
/// Default hold of a mix, in milliseconds. Short enough for some holds to expire.
pub const MIX_HOLD_MS: u64 = 2_000;
/// Most requests that a point may offer. Those that were never sent are counted one by one at its end.
pub const MAX_OFFERED: f64 = 1e9;
/// Most requests of a flash sale.
pub const MAX_FLASH_REQUESTS: u64 = 100_000_000;
/// Most SKUs of a mix.
pub const MAX_SKUS: usize = 10_000;
/// Most calls kept for the oracle, about 400 bytes each. The run ends there.
pub const MAX_CHECKED_CALLS: usize = 3_000_000;
/// Longest time to read the change feed for the oracle.
pub const FEED_WITHIN: Duration = Duration::from_mins(5);
/// Longest wait for holds to end before the oracle runs.
pub const QUIET_WITHIN: Duration = Duration::from_secs(30);
/// A generator thread that is busy for more than this share of the time may be the bottleneck.
pub const BUSY_SHARE: f64 = 0.9;
/// A generator thread that waits for a core for more than this share of the time may be the bottleneck.
pub const STARVED_SHARE: f64 = 0.3;
/// An open loop whose requests are sent later than this although a connection was free is limited by the generator. 99th percentile.
pub const LATE_SEND: Duration = Duration::from_millis(2);
/// A point that achieves less than this share of the offered rate is saturated.
pub const ACHIEVED_LEAST: f64 = 0.99;
/// Largest relative difference between the connections and rate × latency that is not reported.
pub const LITTLE_TOLERANCE: f64 = 0.05;
/// A flash sale offers this many times the plateau.
pub const FLASH_FACTOR: f64 = 10.0;
/// The cluster has recovered from a flash sale after this many consecutive fast orders.
pub const RECOVERED_ORDERS: usize = 10;
/// An order is fast if it takes at most this many times the 99th percentile from before the sale.
pub const RECOVERED_FACTOR: u32 = 2;
/// Longest wait for that recovery.
pub const RECOVERY_WITHIN: Duration = Duration::from_secs(15);
/// Orders that measure the latency before a sale.
pub const BASELINE_ORDERS: usize = 100;
/// How often the memory of the nodes is read.
pub const MEMORY_EVERY: Duration = Duration::from_millis(20);
/// Most retries of a request in a mix.
pub const MAX_RETRIES: u8 = 3;
/// Pause before the first retry. Doubles for each further one.
pub const RETRY_PAUSE: Duration = Duration::from_millis(25);
/// Most orders of a mix, for each thread, that wait to be confirmed or released. Further ones are left to expire.
pub const MAX_FOLLOW_UPS: usize = 65_536;
/// Orders that each thread of a mix remembers, to read and to repeat them.
pub const REMEMBERED_ORDERS: usize = 1_024;
/// How long a buyer asks for a definite answer, where a sale by button is compared with one by line.
pub const BUYER_PATIENCE: Duration = Duration::from_secs(30);
/// Time from the last buyer's joining to the draw, and from the draw to the opening.
pub const LINE_PAUSE: Duration = Duration::from_secs(3);
