//! Limits of a node that are not configuration keys.

use std::time::Duration;

/// Most members that a cluster, and so its configuration file, may have.
pub const MAX_MEMBERS: usize = 64;
/// Most members that vote. All founders vote, so this also limits a new cluster. With more voters, a commit waits for too many disks.
pub const MAX_VOTERS: usize = 7;
/// Highest weight of a member.
pub const MAX_WEIGHT: u32 = 1_000;
/// Highest value of `stock.buffer_ratio`.
pub const MAX_BUFFER_RATIO: f64 = 0.9;
/// Shortest cluster secret.
pub const MIN_SECRET_BYTES: usize = 16;

/// A first start that still waits for other members after this time is reported as successful, so that the operator can start the next node.
pub const FIRST_START_REFUSED_WITHIN: Duration = Duration::from_secs(5);

/// File descriptors that a node reserves for its own files and its peers, but at most half of its limit. Client connections get the rest.
pub const OWN_DESCRIPTORS: usize = 512;

/// Free space that a node needs besides room for a snapshot. It covers one file of the Raft log, and the order log's events for the holds
/// that end after new orders have stopped.
pub const SPACE_RESERVE_BYTES: u64 = 96 << 20;

/// The next snapshot is expected to exceed the largest one by at most that size divided by this number.
pub const SPACE_SNAPSHOT_GROWTH_PART: u64 = 2;

/// Room in the next snapshot for each remembered order. A confirmed one takes about 120 bytes, a held one more.
pub const SPACE_ORDER_BYTES: u64 = 200;

/// A disk with fewer free inodes counts as full. A snapshot, a segment of the log and each small file need one.
pub const SPACE_RESERVE_INODES: u64 = 16;

/// A disk that was nearly full counts as having room again once it has this many bytes more than its reserve.
pub const SPACE_RESUME_BYTES: u64 = 16 << 20;

/// Free memory that every node needs, for the orders that arrive until all nodes refuse them, and for a backup command beside it.
pub const MEMORY_RESERVE_BYTES: u64 = 32 << 20;
/// Free memory for sealing a volume and for large requests, on a large machine. Full caches take about as much again.
pub const MEMORY_BUFFER_BYTES: u64 = 384 << 20;
/// Memory of a busy node that does not shrink on a small machine.
pub const MEMORY_WORKING_BYTES: u64 = 96 << 20;
/// Memory of a confirmed order with its key and its buyer.
pub const MEMORY_ORDER_BYTES: u64 = 200;
/// Free memory for each order or place. Records that change while a snapshot or a backup is written are in memory twice.
pub const MEMORY_ORDER_RESERVE_BYTES: u64 = 85;
/// Free memory for each SKU, which the check of a snapshot loads a second time.
pub const MEMORY_SKU_RESERVE_BYTES: u64 = 512;
/// Free memory for each hold if there are seats. That check also loads the holds with seats.
pub const MEMORY_HOLD_RESERVE_BYTES: u64 = 400;
/// A node that was short of memory has room again when its reserve is free, and the reserve divided by this number more.
pub const MEMORY_RESUME_PART: u64 = 8;
/// Lowest value of `orders.memory_limit_bytes`. A number of mebibytes in its place would stop all orders.
pub const LEAST_MEMORY_LIMIT_BYTES: u64 = 128 << 20;
/// A process with less memory uses no huge pages, of which many are nearly empty.
pub const HUGE_PAGES_FROM_BYTES: u64 = 3 << 29;

/// How long a stopping node keeps accepting orders after it has stopped accepting connections. Clients with a busy connection move to
/// another node meanwhile.
pub const BUYERS_LEAVE_WITHIN: Duration = Duration::from_millis(250);
/// Time for clients to read their last responses, in addition to the drain timeout.
pub const ANSWERS_TAKEN_WITHIN: Duration = Duration::from_secs(1);
/// Time for the runtime's tasks and consensus to stop.
pub const CONSENSUS_STOPPED_WITHIN: Duration = Duration::from_secs(5);

/// Time for the listeners to close after a fault, so that clients notice at once.
pub const FAULT_LINGER: Duration = Duration::from_millis(200);
/// Time after a fault until the process is ended even if the disk blocks its threads.
pub const LEAVE_WITHIN: Duration = Duration::from_secs(2);
