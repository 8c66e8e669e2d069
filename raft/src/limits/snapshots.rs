//! The bounds of making, sending and loading snapshots.

/// A snapshot is made after this many log entries.
pub const SNAPSHOT_EVERY_ENTRIES: u64 = 100_000;

/// A snapshot is made after this many bytes of log, however few entries they are. That is about two million orders in large batches, which
/// a restart replays in four seconds.
pub const SNAPSHOT_TAIL_BYTES: u64 = 128 << 20;

/// After a large snapshot, the next one waits until the log has grown by the snapshot's size divided by this number, because every snapshot
/// is written in full.
pub const SNAPSHOT_TAIL_PART: u64 = 8;

/// A snapshot below this size is cheap. So the next snapshot follows after `SNAPSHOT_EVERY_ENTRIES` entries, however few bytes they have.
pub const SNAPSHOT_SMALL_BYTES: u64 = 64 << 20;

/// From this many remembered orders and places in lines on, the members take turns with their snapshots.
pub const SNAPSHOT_TURN_LEAST_RECORDS: u64 = if cfg!(feature = "simulation") { 100 } else { 100_000 };

/// The length of a member's turn, for each [`SNAPSHOT_TURN_RECORDS`]. A snapshot begins in the first half of a turn, which must be longer
/// than [`TRIM_EVERY_MS`](super::TRIM_EVERY_MS).
pub const SNAPSHOT_TURN_MS: u64 = 3_000;

/// Longest wait for a turn. The time of an idle cluster moves in long steps, which may skip a member's turn again and again.
pub const SNAPSHOT_TURN_WAIT_MS: u64 = if cfg!(feature = "simulation") { 2_000 } else { 120_000 };

/// How many records a busy node writes into a snapshot in half of [`SNAPSHOT_TURN_MS`].
pub const SNAPSHOT_TURN_RECORDS: u64 = 2_000_000;

/// Holds whose notes are read from the order log in one step, after a snapshot was loaded.
pub const NOTES_AT_ONCE: usize = 1_024;

/// Pause before notes are looked for again that were in a missing part of the order log.
pub const NOTES_RETRY_MS: u64 = 5_000;

/// Bytes of a snapshot in one frame.
pub const SNAPSHOT_PART_BYTES: usize = 512 << 10;

/// Most parts of a snapshot, each of `SNAPSHOT_PART_BYTES`, that are buffered between disk and network.
pub const SNAPSHOT_PARTS_AHEAD: usize = 4;

/// Chunks of a snapshot file that are read and checked while earlier ones are decoded.
pub const SNAPSHOT_CHUNKS_AHEAD: usize = 32;

/// Loading a snapshot takes up to this many times its size in memory.
pub const SNAPSHOT_MEMORY_FACTOR: u64 = 3;

/// A snapshot transfer is cancelled after this long without progress.
pub const SNAPSHOT_STALL_MS: u64 = 10_000;

/// Pause before a snapshot is sent again to a node that refused it, probably because its disk is full.
pub const SNAPSHOT_REFUSED_PAUSE_MS: u64 = 5_000;

/// Shortens the pause after a refused snapshot to this multiple of the attempt's duration, so that a small snapshot is retried soon.
pub const SNAPSHOT_REFUSED_PAUSE_FACTOR: u32 = 4;

/// Shortest pause before a refused snapshot is sent again.
pub const SNAPSHOT_REFUSED_PAUSE_LEAST_MS: u64 = 1_000;

/// Longest wait for a receiver to install a snapshot.
pub const SNAPSHOT_INSTALL_MS: u64 = 120_000;

/// The log after the newest snapshot may take at most the log's size limit divided by this number. The log reaches back to the previous
/// snapshot, so it holds two such stretches, plus what is appended while a snapshot is written.
pub const SNAPSHOTS_IN_LOG: u64 = 3;
