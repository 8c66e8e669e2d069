//! Bounds of the Desk.

use crate::Millis;

/// Maximum number of requests that wait at one node.
pub const MAX_WAITING: usize = 65_536;
/// One part in this many of the waiting requests is reserved for steps of existing orders.
pub const STEPS_ROOM_PART: usize = 4;
/// While steps of existing orders could fill every batch, one part in this many is left for new orders.
pub const NEW_ORDERS_PART: usize = 8;
/// Maximum number of requests in one entry. Further requests go into later batches. An entry of 8,192 orders blocks a worker thread for
/// so long that leaders lose their quorum. A limit of 1,024 would cost 7 % of the batch throughput.
pub const MAX_BATCH_REQUESTS: usize = 2_048;
/// Maximum size of one entry, in bytes.
pub const MAX_ENTRY_BYTES: usize = 1 << 20;
/// Upper bound of the bytes that a batch's entry takes besides its requests: the version, the stamp, the kind of command, the session, the
/// batch's sequence number and the request count.
pub const ENTRY_HEADER_BYTES: usize = 64;
/// Sets how many requests the next batch waits for before it is sent. It is a percentage of this sum: the requests that the last batch
/// answered, plus those already queued then. With 60 instead, the throughput of 100 connections falls by a quarter.
pub const GATHER_PER_CENT: usize = 90;
/// A batch waits for all clients of a closed loop (see `gather.rs`) only up to this number. Larger batches take so long to apply that
/// the next batch should be collected meanwhile.
pub const GATHER_ALL_UP_TO: usize = 512;
/// Longest time that a batch waits for all clients of a closed loop, in which each client sends again as soon as it has a response.
pub const GATHER_ALL_AT_MOST: Millis = Millis(20);
/// A batch waits for all clients of a closed loop (see `gather.rs`) only after the number of clients has stayed the same for several
/// batches in a row. Each failed wait doubles the required number of such batches, up to this maximum.
pub const GATHER_ALL_STREAK: u32 = 32;
/// Maximum number of read indexes that a Desk keeps while it has not yet applied the log up to them.
pub const MAX_UNREACHED_READ_INDEXES: usize = 4;
/// Maximum number of journeys for which a Desk caches the result of its search for free seats. A full cache is cleared.
pub const MAX_KNOWN_ROOMS: usize = 32_768;
/// Divisor for the part of a sliced SKU's pool that a node may sell without first asking the leader for a refill: 8 means one eighth.
pub const POOL_SHARE: u64 = 8;
/// A repeated order reserves none of this many last units of a SKU, which is one for each order of the largest call.
pub const SCARCE_UNITS: u64 = 8_192;
/// Length of the windows over which the sale rate is measured.
pub const RATE_WINDOW: Millis = Millis(100);
/// A node asks for a refill when its slice would run out within this time at the current rate of sales.
pub const LOW_WATER: Millis = Millis(100);
/// In a refill request, a node asks for enough units to keep selling for this long at its current rate.
pub const REFILL_LASTS: Millis = Millis(500);
/// Shortest pause between two searches for expired requests.
pub const EXPIRY_GRAIN: Millis = Millis(10);
/// Maximum number of responses to an applied batch that one call of the Desk produces. Later calls produce the rest, so that new requests
/// can be admitted in between.
pub const SETTLE_AT_ONCE: usize = 128;
/// The Desk responds to an applied batch in chunks. After this delay its timer produces the next chunk, unless the Desk's caller has
/// already asked for that chunk.
pub const SETTLE_PAUSE: Millis = Millis(2);
