//! Every bound of the crate, by name.

/// To measure the processor time of work that only one thread can do, one piece of it is timed about once per this many nanoseconds of
/// work. So reading the clock adds almost no cost, even on a quiet node.
pub const CPU_SAMPLE_EVERY_NS: u64 = 4_000_000;
/// When processor time is measured by sampling (see `CpuTime`), on average at least one in this many pieces of work is timed.
pub const CPU_SAMPLE_PIECES: u64 = 256;

/// Longest value in a sled database. sled stores larger ones in files that it never syncs.
pub const MAX_VALUE_BYTES: usize = 4096;

/// Longest record of the Raft log, counting its header (`head`) and its payload. Entries that a leader may propose are shorter.
pub const MAX_RECORD_BYTES: usize = 16 << 20;

/// Most bytes that one sync of the Raft log covers. A single append that is larger is not combined with others.
pub const LOG_BATCH_BYTES: usize = 2 << 20;

/// Appends to the Raft log block above this many unwritten bytes.
pub const LOG_QUEUE_BYTES: usize = 64 << 20;

/// Appends to the Raft log block while this many jobs (appends, votes, truncations and so on) wait for the writer.
pub const LOG_QUEUE_JOBS: usize = 4_096;

/// Bytes of recent log records that are kept in memory for reading, in addition to the unwritten records.
pub const LOG_TAIL_BYTES: usize = 16 << 20;

/// Memory counted for a log record besides its head and payload.
pub const RECORD_OVERHEAD_BYTES: usize = 64;

/// Size of a disk sector, which a disk writes completely or not at all. Each write of Raft log records begins at a multiple of this size.
pub const LOG_SECTOR_BYTES: usize = 512;

/// Size of the Raft log's first file (segment). It is filled with zeros in advance, so a small one lets a new node start quickly.
/// Each next file is twice as large.
pub const LOG_FIRST_SEGMENT_BYTES: u64 = 1 << 20;

/// Size of the largest file (segment) of the Raft log, unless one append is larger.
pub const LOG_SEGMENT_BYTES: u64 = 64 << 20;

/// A new file of the Raft log is filled with zeros in pieces of this size. Each piece is synced, unless the log's writer is already waiting
/// for the file.
pub const LOG_ZEROS_BYTES: usize = 1 << 20;

/// The number of full-size Raft log files that are kept for reuse after all their entries were purged. Other such files are removed.
pub const LOG_SPARE_SEGMENTS: usize = 2;

/// The number of requests that may be queued for the thread that creates and recycles the Raft log's files.
pub const LOG_SUPPLY_REQUESTS: usize = 8;

/// Nice value of background threads: those that write volumes and large snapshots, and free removed files.
pub const BACKGROUND_NICE: i32 = 10;

/// With less memory than this, a node's caches and buffers [shrink in proportion](crate::MemoryBudget).
pub const FULL_MEMORY_BYTES: u64 = 3 << 30;

/// Below this much memory they shrink no further.
pub const LEAST_MEMORY_BYTES: u64 = FULL_MEMORY_BYTES / 16;

/// Memory for sled's cached pages, per database.
pub const ENGINE_CACHE_BYTES: u64 = 32 << 20;

/// Interval at which sled's own thread collects garbage and syncs its file. This does not delay the Raft log on the same disk: at 400
/// orders a second, the log's syncs took 1.4 ms (p50) and 7 ms (p99) during such a sync, and 1.6 and 9 ms otherwise. Most of the data is
/// on the disk by then, because sled also waits for each of its own writes.
pub const ENGINE_FLUSH_EVERY_MS: u64 = 1_000;

/// Target size of an order page, without its frame.
pub const PAGE_BYTES: usize = 4_000;

/// Appends to the order log block above this many unwritten bytes.
pub const ORDER_UNWRITTEN_BYTES: usize = 32 << 20;

/// Above this many unwritten bytes, the order log's writer is behind, and the node admits fewer orders.
pub const ORDER_USUAL_BYTES: usize = 12 << 20;

/// Time for which order pages are gathered before they are written. Shorter rounds cost more processor time for each order.
pub const ORDER_GATHER_MS: u64 = 200;

/// Bytes of one write batch to the order log's database. In a larger batch, sled takes longer for each key.
pub const ORDER_BATCH_BYTES: usize = 64 << 10;

/// Size to which a new pack (a database value that holds many items) is filled. Later items may grow the pack by a fourteenth of this size,
/// and it then still stays within [`MAX_VALUE_BYTES`].
pub const PACK_BYTES: usize = 3_800;

/// Once this many bytes of new items are merged into one pack, the pack is split before more items are added. All pieces of a split go into
/// one write batch of the database, so this bounds the size of that batch.
pub const PACK_CUT_BYTES: usize = 256 << 10;

/// Most bytes of appended packs whose keys are reserved at once. sled writes a node of its index for each nine keys. If these fill half
/// of a segment, it moves all the packs.
pub const PACK_RESERVED_BYTES: usize = 3 << 19;

/// The keys of fewer appended packs than this are not reserved, because that would cost more than it saves.
pub const LEAST_RESERVED_PACKS: usize = 8;

/// The order log keeps its newest index keys in sorted lists in memory. This many lists of a similar length are merged into one. With a
/// higher number, a key is copied less often and a look-up takes longer.
pub const KEY_LISTS_MERGED: usize = 4;

/// Bits of Bloom filter for each key in the order log's indexes of forgotten buyers and of order references. At this size, one look-up in
/// 2,500 is a false positive and reads a pack needlessly.
pub const FILTER_BITS_PER_KEY: usize = 20;

/// When the order log makes packs and volumes, and of which size.
#[derive(Clone, Copy, Debug)]
pub struct Packing {
    /// Bytes to which a new pack is filled.
    pub pack_bytes: usize,
    /// The order log's writer stores many entries together, in one *round*. It delays a round until this many bytes are unwritten, because
    /// the last pack of a round is never filled up later.
    pub round_bytes: usize,
    /// Above this many bytes a round takes no further entry, and the writer starts at once.
    pub full_round_bytes: usize,
    /// Longest time for which the writer delays writing to gather `round_bytes`. The Raft log keeps the entries durable meanwhile.
    pub round_ms: u64,
    /// New index keys of the order log stay in memory, at 42 bytes each. When there are this many, the set is closed to new keys (frozen)
    /// and written into packs. At most two such sets exist.
    pub set_keys: usize,
    /// The index keys in memory are also written into packs once the pages that they index reach this many bytes. A restart has to read
    /// those pages again to rebuild the keys.
    pub set_page_bytes: usize,
    /// The number of index keys that the writer puts into packs before it checks again whether new entries are due to be written.
    pub slice_keys: usize,
    /// At this size on disk, the database that is being written is closed, and a new one is begun. No volume has more bytes of pages than
    /// this.
    pub volume_bytes: u64,
    /// Most index keys in one volume. They are sorted in memory while the volume is written, at 42 bytes each.
    pub volume_keys: usize,
    /// The same for a journal that becomes a volume. Test builds allow more here, so that they both adopt journals and divide copies.
    pub adopted_keys: usize,
    /// Neighbouring volumes are merged if together they have at most this many bytes.
    pub merged_bytes: u64,
    /// Most bytes of pages in one record of a journal, unless one page is longer. Damage costs at least one record.
    pub record_bytes: usize,
    /// A journal is synced whenever it has grown by this many bytes. A restart writes at most this much again, and no large sync delays the
    /// syncs of the Raft log.
    pub checkpoint_bytes: u64,
    /// Bytes of history that a node reads back in a second, to find damage. That is a million purchases in six minutes.
    pub patrol_bytes: u64,
}

/// The sizes that this build uses. Test builds use small sizes, so that short runs exercise every step.
pub const PACKING: Packing = if cfg!(feature = "simulation") {
    Packing {
        pack_bytes: 300,
        round_bytes: 2 << 10,
        full_round_bytes: 4 << 10,
        round_ms: 2_000,
        set_keys: 64,
        set_page_bytes: 16 << 10,
        slice_keys: 16,
        volume_bytes: 12 << 10,
        volume_keys: 100,
        adopted_keys: 1_000,
        merged_bytes: 3 << 10,
        record_bytes: 500,
        checkpoint_bytes: 3 << 10,
        patrol_bytes: 1 << 10,
    }
} else if cfg!(feature = "abort-points") {
    Packing {
        round_bytes: 8 << 10,
        full_round_bytes: 128 << 10,
        round_ms: 2_000,
        set_keys: 1 << 10,
        set_page_bytes: 1 << 20,
        slice_keys: 256,
        volume_bytes: 3 << 20,
        volume_keys: 1 << 14,
        merged_bytes: 1 << 20,
        checkpoint_bytes: 256 << 10,
        ..FULL_PACKING
    }
} else {
    FULL_PACKING
};

/// The sizes of the program `holdfast`, [however it was built](crate::use_full_sizes).
pub const FULL_PACKING: Packing = Packing {
    pack_bytes: PACK_BYTES,
    round_bytes: 64 << 10,
    full_round_bytes: 3 << 19,
    round_ms: 60_000,
    set_keys: 1 << 19,
    set_page_bytes: 64 << 20,
    slice_keys: 1 << 13,
    volume_bytes: 384 << 20,
    volume_keys: 4_000_000,
    adopted_keys: 4_000_000,
    merged_bytes: 128 << 20,
    record_bytes: 32 << 10,
    checkpoint_bytes: 4 << 20,
    patrol_bytes: 1 << 20,
};

/// While this many closed databases of the order log wait to be sealed into volumes, the current one keeps growing instead of being closed.
pub const CLOSED_DATABASES: usize = 2;

/// Each crash leaves one journal to be sealed. If more than this many wait, a start seals some before the node runs.
pub const CRASHED_JOURNALS: usize = 4;

/// Bytes of a damaged journal that are read at once in search of the next record.
pub const JOURNAL_SEARCH_BYTES: usize = 4 << 10;

/// The free space that sealing a database without a journal requires for its volumes, in percent of the database's size.
pub const SEALED_PERCENT: u64 = 75;

/// The same for a database with a journal, in percent of the journal's size. A volume has the index keys too.
pub const SEALED_JOURNAL_PERCENT: u64 = 150;

/// The same for the part of a database that a drop has left, in percent of the size of its pages.
pub const SEALED_PAGES_PERCENT: u64 = 200;

/// Bytes that sealing leaves free above the node's reserve, so that the logs can grow until the sealer has noticed and given way.
pub const SEAL_MARGIN_BYTES: u64 = 32 << 20;

/// After it has read all history back, the sealer skips this many of its steps, which it takes once a second.
pub const PATROL_REST_STEPS: u64 = 60;

/// The longest pause between two passes over the files that were set aside, in the sealer's steps.
pub const SALVAGE_REST_STEPS: u64 = 300;
/// Bytes of pages that one step copies from such a file.
pub const SALVAGE_BLOCK_BYTES: usize = 256 << 10;

/// A file that has lost pages fails the reads that began before the loss, until the sealer has paused this often, for a second each.
pub const READER_GRACE_PAUSES: u64 = 10;

/// Volumes from before level 13 are rewritten with a label this many times as fast as history is read back.
pub const LABEL_SPEEDUP: u64 = 8;

/// Bytes of a volume that are written between two syncs.
pub const VOLUME_SYNC_BYTES: usize = 4 << 20;

/// Interval at which the sealer, the thread that moves history into volumes, looks for work.
pub const SEAL_LOOK_MS: u64 = 1_000;

/// How long the sealer works between two rests while the node sells.
pub(crate) const SEAL_WORK_MS: u64 = 2;

/// The length of such a rest.
pub(crate) const SEAL_REST_MS: u64 = 8;

/// The sealer rests only if the newest entry is younger than this.
pub(crate) const SEAL_BUSY_MS: u64 = 50;

/// The sealer rests only until the next journal has this part of a full database's size. The next database is then about half full.
pub(crate) const SEAL_PACED_JOURNAL_PART: u64 = 3;

/// Steps of the sealer's work between two readings of the clock.
pub(crate) const SEAL_STEPS_UNTIMED: usize = 1 << 14;

/// How long the sealer, the thread that moves history into volumes, waits after a step that failed.
pub const SEAL_RETRY_MS: u64 = 10_000;

/// The order log stores the statuses of orders in groups. A group is the orders at this many neighbouring positions of one entry. Looking
/// up one order reads all statuses of its group.
pub const STATUS_GROUP: u16 = 32;

/// Below level 11, the order log's writer merges new status items with the stored ones, and writes them, this many at a time.
pub const STATUSES_AT_ONCE: usize = 1_024;

/// The order log's index from SKUs to pages is divided into *regions* of this many consecutive entries. If a region has many index entries
/// (marks), they are stored together.
pub const MARK_REGION: u64 = 64;

/// A *mark* records that a page has an order of a SKU. If one write of the order log has at most this many marks for `MARK_REGION`
/// neighbouring entries, each mark is stored as an item of its own. If it has more, they are stored as lists.
pub const MAX_SINGLE_MARKS: usize = 128;

/// Target size of a stored list of marks. A mark records that a page of the order log has an order of a SKU.
pub const MARK_LIST_BYTES: usize = 3_800;

/// Most pages that one list in the index from SKUs to pages may refer to, because the list identifies a page by one byte.
pub const MARK_LIST_PAGES: usize = 256;

/// Bytes assumed for each page and each entry (mark) while a list in the index from SKUs to pages is filled. Most take less.
pub const MARK_BYTES: usize = 4;

/// Most pages, or orders of one buyer, that one listing call reads.
pub const LIST_SCAN: usize = 512;

/// Bounds the work of one call that lists orders by SKU. The call reads the index from SKUs to pages in regions of `MARK_REGION` entries,
/// and starts no further region once it has read this many of the index's lists. It always reads at least one region.
pub const LIST_SCAN_MARKS: usize = 512;

/// If an order's status changes twice within one write of the order log, only the later status may be indexed. A call for the order's
/// history then searches the pages for the earlier change: at most this many from each end. This is the number of full pages in the largest
/// write.
pub const ORDER_HISTORY_SCAN: usize = ORDER_UNWRITTEN_BYTES / (4 << 10);
/// Most decoded pages that are cached while the history of one order is read.
pub const ORDER_HISTORY_PAGES: usize = 8;

/// Most orders that one listing call returns.
pub const LIST_MAX: usize = 1_000;

/// Most bytes of a damaged order log that a starting node copies aside. It copies them before it opens the log, which changes the file.
pub const ASIDE_COPY_BYTES: u64 = 256 << 20;

/// Most gaps (ranges of missing pages) that the order log tracks. Further gaps are merged into wider ones.
pub const MISSING_RANGES: usize = 64;

/// Bytes that must stay free on the disk when a snapshot is received from a peer, because a node stops if its logs run out of space. This
/// is enough for one segment of the Raft log and some batches of the order log.
pub const SNAPSHOT_SPARE_BYTES: u64 = LOG_SEGMENT_BYTES + (8 << 20);

/// Bytes of a removed file that are freed at once.
pub const REMOVAL_STEP_BYTES: u64 = 8 << 20;

/// Pause between two such steps, in which the logs have the disk to themselves.
pub const REMOVAL_PAUSE_MS: u64 = 20;

/// Longest wait for the readers of a removed file.
pub const REMOVAL_READERS_MS: u64 = 10_000;

/// Most removed files that wait to be freed in steps. Further ones are freed at once.
pub const REMOVAL_QUEUE_FILES: usize = 64;

/// A file is freed at once unless the disk has room for another of its size, and this much more.
pub const REMOVAL_SPARE_BYTES: u64 = 4 << 30;

/// Snapshots kept on disk.
pub const SNAPSHOTS_KEPT: usize = 2;

/// Longest chunk in a snapshot file.
pub const SNAPSHOT_CHUNK_BYTES: usize = 1 << 20;

/// Alignment of direct I/O, in the file and in memory. It is a multiple of the sector size of most disks.
pub const DIRECT_BLOCK_BYTES: usize = 4_096;

/// Bytes of a snapshot that are written or read at once.
pub const DIRECT_BUFFER_BYTES: usize = 1 << 20;

/// Bytes of a snapshot written with direct I/O between two syncs. Some file systems accept such writes and use the cache anyway.
pub const DIRECT_SYNC_BYTES: usize = 64 << 20;

/// Bytes of a snapshot written through the page cache between two syncs.
pub const SNAPSHOT_SYNC_BYTES: usize = 4 << 20;

/// A disk remembers at most this many starts of its node. The list distinguishes the disk from older copies of it.
pub const STARTS_KEPT: usize = 4_096;

/// When an operator readmits a disk that its peers refuse, the disk's next incarnation is raised to a multiple of this number. No copy of a
/// disk is started that often, so the readmitted disk has a higher incarnation than every copy.
pub const READMISSION_LEAP: u64 = 1_000_000;

/// Longest body of a small durable file (identity, starts, peers).
pub const DURABLE_FILE_BYTES: usize = 1 << 20;

/// Longest wait for the lock of a database that this process has just closed.
pub const ENGINE_LOCK_WAIT_MS: u64 = 5_000;

/// Timeout for opening a database. The same time is added for each GiB of its size. On idle cores a GiB takes about a second.
pub const ENGINE_OPEN_MS: u64 = 120_000;

/// Extra time that the watchdog allows one write in a database of 1 GiB, for sled's scan of its segments. The allowance grows with the
/// square of the size. On idle cores the scan took 32 s with 25 GiB, and this allows ten times as much.
pub const ENGINE_SCAN_MS: u64 = 500;

/// A write or sync that takes longer than this counts as failed. Kernels wait 30 s for a disk's command, then reset the disk and try again:
/// this leaves time for that, and the other nodes sell meanwhile.
pub const STALL_LIMIT_MS: u64 = 60_000;

/// How often the watchdog checks a running write within [`STALL_LIMIT_MS`].
pub const STALL_CHECKS: u32 = 30;

/// The number of checks by the disk watchdog after which a stalled write is logged. With the default `STALL_LIMIT_MS` that is four seconds.
pub const STALL_LOGGED_CHECKS: u32 = 2;

/// When a database write hangs, the watchdog syncs a small file to find out whether the disk still works. That sync may take this many of
/// the watchdog's check intervals: ten seconds with the default `STALL_LIMIT_MS`.
pub const STALL_PROBE_CHECKS: u32 = 5;

/// Interval at which a thread that waits for a store's writer checks whether the store has failed. Polling is needed because a writer that
/// hangs cannot wake the waiting threads.
pub const POISON_CHECK_MS: u64 = 500;

/// The Raft log notes an entry's index and the total size up to it once per this many bytes. From these samples it estimates how many bytes
/// of log follow an index.
pub const LOG_MARK_BYTES: u64 = 1 << 20;

/// Most bytes of the vote, and of the marker of the last purged entry, that the Raft log stores beside its entries. The mark of the last
/// committed entry is meant to stay within this too, but its length is not checked.
pub const MAX_MARK_BYTES: usize = 3_072;

/// Longest value read from the order log. A page with one oversized event may exceed [`MAX_VALUE_BYTES`].
pub const MAX_FRAMED_BYTES: usize = 1 << 20;

/// Longest metadata of a snapshot.
pub const SNAPSHOT_META_BYTES: usize = 64 << 10;

/// Most pages that `Annotations` caches. It looks up the options, such as a reference or a payment id, that are attached to events.
pub const ANNOTATED_PAGES: usize = 64;

/// A write whose directory was deleted waits this long for the node to make it again.
pub const DELETED_DIRECTORY_WAIT_MS: u64 = 4_000;

/// Bytes of a deleted file that are copied in one step.
pub const REWRITE_PIECE_BYTES: usize = 1 << 20;
