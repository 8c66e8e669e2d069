//! Deliberate bugs (mutants) that tests switch on, one at a time, to show that the tests catch them.
//!
//! This works like [`holdfast_inventory::planted`], but for the whole process, because the stores have threads of their own. Without the
//! feature `planted-bugs` every check for a bug is a constant `false`.
//!
//! No bug omits the sync of a small file (identity, peers): no test could catch it, because the file system flushes a file that is renamed
//! over another.

/// A deliberate bug that a test can switch on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Planted {
    /// The Raft log's writer does not sync what it writes.
    LogNotSynced,
    /// Records are reported durable before they are written.
    AcknowledgeBeforeSync,
    /// A vote is reported durable before it is written.
    VoteBeforeSync,
    /// When a new vote is the first write to a Raft log file, the previous vote is written after it, and so replaces it at a restart.
    OldVoteBehindNewer,
    /// Readers see a truncation of the Raft log, but it is not written to disk.
    TruncationNotWritten,
    /// The order log's database is flushed, but its file is not synced.
    OrdersNotSynced,
    /// The order log reports entries as durable when it has only passed them to its database, without a sync.
    OrdersDurableUnflushed,
    /// A snapshot is renamed before its file is synced.
    SnapshotNotSynced,
    /// A snapshot is reported as finished before its directory is synced, so a power cut can lose the file's name.
    SnapshotNameNotSynced,
    /// When purged records are to be removed from the disk, the Raft log keeps its spare files, which still hold old entries.
    KeepSpareSegment,
    /// The order log drops a set of index keys from memory before all of them are written into packs.
    SetDroppedEarly,
    /// A reader of several packs keeps one sled iterator instead of seeking anew, so it misses items when a pack is split meanwhile.
    StaleLeaf,
    /// If neighbouring orders have statuses in packs, their older statuses, stored without packs below level 11, are not read.
    PackHidesOldStatus,
    /// The order log stores index keys before the pages that they point to.
    KeysBeforePages,
    /// The order log's item `MI`, which records the pages whose index keys are all stored, is written before those keys.
    MarkBeforeKeys,
    /// The order log's item `MI` records pages as indexed although their index keys are still only in memory, because the pages were
    /// written after the packing of keys began.
    MarkOfLaterRound,
    /// A start does not rebuild the index keys of pages that have filled gaps since the order log last stored its index keys.
    GapsNotDerived,
    /// When a pack is split, its last piece is stored before the others, and not in the same atomic batch.
    CutInTwoBatches,
    /// A write of the order log leaves out its last page.
    SyncLeavesTail,
    /// Packs are written before the file `identity` records level 11, so an older build could open the directory and overlook them.
    PackBeforeIdentity,
    /// An order log whose pages are all in packs is taken for empty, and so is recorded as needing no scrub.
    PacksLookEmpty,
    /// The catalog names a volume that is not synced.
    VolumeNotSynced,
    /// When a database of the order log is closed, the ranges of history that it is recorded to hold include its gaps.
    SealCrossesGap,
    /// The Bloom filter of a volume omits the older orders that events in the volume change, so look-ups miss those changes.
    FilterOmitsOlder,
    /// A reader of the order log keeps using the layers of its first look-up, and misses history that has moved to new layers since.
    ReaderKeepsLayers,
    /// A layer that has lost pages is dropped before they are fetched again.
    ReadersSkipDamage,
    /// Pages that cannot be read while history is sealed into a volume are not recorded as missing.
    DamageTakenForEmpty,
    /// A scrub counts as done while replaced files still exist.
    ScrubbedBeforeRemoval,
    /// A scrub rewrites only the first volume, so erased texts stay in the later ones.
    ScrubSkipsLaterVolumes,
    /// The result of a read is returned although history was dropped while the read ran.
    BeginReadTooEarly,
    /// Dropped history stays among the missing ranges, so peers are asked for it.
    DroppedStaysMissing,
    /// The records of the order log's journal are written, but not synced.
    JournalNotSynced,
    /// A start after a crash goes on with sled's file instead of the journal.
    SledTrustedAfterCrash,
    /// A start believes any volume that has the name in the catalog, whatever its range is.
    VolumeRangeNotChecked,
}

holdfast_inventory::planted_switch!(pub, process, feature = "planted-bugs");
