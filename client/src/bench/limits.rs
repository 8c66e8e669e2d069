//! Bounds of the load generator.

use std::time::Duration;

/// Most connections at once, over all threads.
pub const MAX_CONNECTIONS: usize = 16_384;
/// Default for the most connections that the `ladder` benchmark tries.
pub const LADDER_TOP: usize = 2_048;
/// The `ladder` benchmark ends when two consecutive doublings of the connections each raise the throughput by less than this fraction.
pub const GAIN_LEAST: f64 = 0.03;
/// Most threads.
pub const MAX_THREADS: usize = 64;
/// Longest duration of one measurement, in seconds.
pub const MAX_SECONDS: u64 = 3_600;
/// Duration of the load before each measurement, to warm up connections, slices and caches.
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
/// How often a generator thread checks for a free connection, or for the last responses of a measurement.
pub const IDLE_GRAIN: Duration = Duration::from_millis(1);
/// Longest sleep of a generator, so that it notices an interrupt.
pub const LONGEST_SLEEP: Duration = Duration::from_millis(50);
/// How often progress is shown.
pub const TOLD_EVERY: Duration = Duration::from_millis(100);
/// A report's timeline counts the responses in slots of this length.
pub const SLOT: Duration = Duration::from_millis(50);
/// Most slots in a report's timeline. Later responses are left out of the timeline.
pub const MAX_SLOTS: usize = 4_096;
/// Longest wait until every node has units of a new SKU.
pub const SPREAD_WITHIN: Duration = Duration::from_secs(2);
/// Longest wait for a node to become ready at the start of a run.
pub const READY_WITHIN: Duration = Duration::from_secs(2);
/// Longest wait for one node's answer about its state.
pub const LOOK_WITHIN: Duration = Duration::from_secs(2);
/// Stock of a SKU that is not meant to sell out.
pub const AMPLE_STOCK: u64 = 10_000_000_000;
/// Default number of connections in the `purchase` benchmark.
pub const PURCHASE_CONNECTIONS: usize = 512;
/// Per-buyer limit of the SKU in the `purchase` benchmark. It makes the nodes count each buyer's units, but no buyer reaches it.
pub const PURCHASE_BUYER_LIMIT: u32 = 4;
/// Most holds that stay open during purchases, about 60 bytes each.
pub const MAX_OPEN_HOLDS: usize = 10_000_000;
/// Request rate for placing the open holds before a measurement: more than any cluster accepts, so that no connection is idle.
pub const OPEN_HOLDS_PER_SECOND: f64 = 1e9;
/// Default number of concurrent buyers when purchases use joined calls.
pub const JOINED_BUYERS: usize = 2_048;
/// At a fixed rate of purchases, calls are by default joined so that this many requests are sent each second.
pub(super) const JOINED_REQUESTS_PER_SECOND: f64 = 500.0;
/// The initial part of a measurement, in which the nodes may still be cold. A note in the report gives the highest latency after it.
pub(super) const COLD_START: Duration = Duration::from_secs(10);
/// Default hold time in the `mix` benchmark, in milliseconds. Short enough for some holds to expire.
pub const MIX_HOLD_MS: u64 = 2_000;
/// Most requests that one measurement may schedule. Unsent requests are counted one by one at the end, so more would take too long.
pub const MAX_OFFERED: f64 = 1e9;
/// Most requests of a flash sale.
pub const MAX_FLASH_REQUESTS: u64 = 100_000_000;
/// Most SKUs in the `mix` benchmark.
pub const MAX_SKUS: usize = 10_000;
/// Most calls kept for the oracle, about 400 bytes each. The run ends when it reaches this number.
pub const MAX_CHECKED_CALLS: usize = 3_000_000;
/// Longest time to read the change feed for the oracle.
pub const FEED_WITHIN: Duration = Duration::from_mins(5);
/// Longest wait for holds to end before the oracle runs.
pub const QUIET_WITHIN: Duration = Duration::from_secs(30);
/// A generator thread that is busy for more than this share of the time may be the bottleneck.
pub const BUSY_SHARE: f64 = 0.9;
/// A generator thread that waits for a core for more than this share of the time may be the bottleneck.
pub const STARVED_SHARE: f64 = 0.3;
/// The generator counts as the bottleneck if over 1 % of the requests that found a free connection were sent more than this late.
pub const LATE_SEND: Duration = Duration::from_millis(2);
/// The cluster counts as saturated if it achieves less than this fraction of the offered request rate.
pub const ACHIEVED_LEAST: f64 = 0.99;
/// By Little's law, rate × latency should equal the number of connections. The report warns if they differ by more than this fraction.
pub const LITTLE_TOLERANCE: f64 = 0.05;
/// A flash sale schedules its requests at this multiple of the cluster's maximum throughput.
pub const FLASH_FACTOR: f64 = 10.0;
/// The cluster has recovered from a flash sale after this many consecutive fast orders.
pub const RECOVERED_ORDERS: usize = 10;
/// After a flash sale, an order counts as fast if its latency is at most this multiple of the 99th percentile before the sale.
pub const RECOVERED_FACTOR: u32 = 2;
/// Longest wait for the latency to recover after a flash sale.
pub const RECOVERY_WITHIN: Duration = Duration::from_secs(15);
/// Orders that measure the latency before a sale.
pub const BASELINE_ORDERS: usize = 100;
/// How often the memory of the nodes is read.
pub const MEMORY_EVERY: Duration = Duration::from_millis(20);
/// Most retries of a request in the `mix` benchmark.
pub const MAX_RETRIES: u8 = 3;
/// Pause before the first retry. Doubles for each further one.
pub const RETRY_PAUSE: Duration = Duration::from_millis(25);
/// Most confirms and releases that one thread of the `mix` benchmark queues. Further holds are left to expire.
pub const MAX_FOLLOW_UPS: usize = 65_536;
/// Orders that each thread of the `mix` benchmark remembers, so that it can read them or send them again.
pub const REMEMBERED_ORDERS: usize = 1_024;
/// How long a buyer in the `line` benchmark, and by default a browser, retries to get a definite response.
pub const BUYER_PATIENCE: Duration = Duration::from_secs(30);
/// In the `line` benchmark, the length of two pauses: from the last join to the draw, and from the draw to the opening.
pub const LINE_PAUSE: Duration = Duration::from_secs(3);
/// Default number of connections for the holds of a crowd in the `overload` benchmark. Its confirms get as many.
pub const CROWD_CONNECTIONS: usize = 2_048;
/// Default number of buyers with which that benchmark measures the capacity for joined calls. They fill two log entries.
pub(super) const CROWD_JOINED_BUYERS: usize = 4_096;
/// Default time for which a hold of a crowd waits for a free connection.
pub(super) const CROWD_PATIENCE: Duration = Duration::from_millis(500);
/// Replaces `CONNECT_PAUSE` for a crowd. Its thousands of connections to a dead node would otherwise keep the generator busy.
pub(super) const CROWD_CONNECT_PAUSE: Duration = Duration::from_secs(1);
/// No attempt of a crowd's confirm begins later than this after the confirm was due.
pub(super) const CONFIRM_WITHIN: Duration = Duration::from_secs(10);
/// Longest backoff of such a confirm, unless the node asks for a longer one.
pub(super) const LONGEST_RETRY_PAUSE: Duration = Duration::from_secs(1);
/// The cluster has recovered from a crowd when it sells this fraction of its capacity in one second.
pub(super) const RECOVERED_SHARE: f64 = 0.85;

/// Longest response to the request that warms a connection up.
pub(super) const WARM_UP_HEAD_BYTES: usize = 8 << 10;

/// Most browsers that are open at once. Each has one connection.
pub const MAX_BROWSERS: usize = 100_000;
/// Default number of pages that wait for an opening.
pub const OPENING_PAGES: usize = 6_000;
/// Default rate at which those pages load.
pub const LOADED_PAGES_PER_SECOND: f64 = 500.0;
/// Default number of browsers at a time with which the capacity for visits is measured.
pub const VISITING_BUYERS: usize = 128;
/// Default number of seats for a crowd of browsers.
pub(super) const HALL_SEATS: u64 = 20_000;
/// The sale whose line browsers join opens this much later, which is after any run.
pub(super) const LINE_STANDS_FOR: Duration = Duration::from_hours(24);
/// A browser stops keeping a response's body at this length.
pub(super) const KEPT_BODY_BYTES: usize = 4 << 10;
/// The shop beside a crowd of browsers confirms a hold this often.
pub(super) const SHOP_CONFIRM_EVERY: Duration = Duration::from_millis(50);
/// One in so many of those confirms is made by a new client.
pub(super) const NEW_CLIENT_EVERY: usize = 4;
/// The shop places its holds in batches of this size.
pub(super) const SHOP_HOLDS_AT_ONCE: usize = 256;
/// Its holds outlast the crowd by this time.
pub(super) const SHOP_HOLD_MARGIN: Duration = Duration::from_mins(2);
