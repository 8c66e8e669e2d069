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
    /// The writer does not sync groups of the Raft log.
    LogNotSynced,
    /// Records are reported durable before they are written.
    AcknowledgeBeforeSync,
    /// A vote is reported durable before it is written.
    VoteBeforeSync,
    /// The first group of a segment repeats the previous vote after its own.
    OldVoteBehindNewer,
    /// Readers see a truncation, but it is not written.
    TruncationNotWritten,
    /// The order log's database is flushed, but its file is not synced.
    OrdersNotSynced,
    /// The order log reports durable what it has only passed to its database.
    OrdersDurableUnflushed,
    /// A snapshot is renamed before its file is synced.
    SnapshotNotSynced,
    /// A snapshot is reported before the directory with its name is synced.
    SnapshotNameNotSynced,
    /// The Raft log keeps its spare segments, with their old entries, when it is renewed.
    KeepSpareSegment,
    /// A scrub replaces the order log with its copy before the copy is synced.
    ExchangeBeforeSync,
    /// Frozen keys are dropped before all are packed.
    SetDroppedEarly,
    /// A reader of several packs keeps one iterator of the engine.
    StaleLeaf,
    /// The plain statuses of a group are not read if it has packed ones.
    PackHidesOldStatus,
    /// The keys of a round are stored before its pages.
    KeysBeforePages,
    /// `MI` is stored before the keys that it covers.
    MarkBeforeKeys,
    /// `MI` also covers the rounds since its keys were frozen.
    MarkOfLaterRound,
    /// A start derives no keys in the gaps of `MI`.
    GapsNotDerived,
    /// The last piece of a pack is stored before the others.
    CutInTwoBatches,
    /// A round leaves out its last page.
    SyncLeavesTail,
    /// Packs are written before the directory's identity has their level.
    PackBeforeIdentity,
    /// A scrub keeps the hash of an erased text if it is the key of a pack.
    ScrubKeepsPackKey,
    /// A log with only packed pages counts as one that needs no scrub.
    PacksLookEmpty,
    /// The catalog names a volume that is not synced.
    VolumeNotSynced,
    /// The spans of a closed database include its missing ranges.
    SealCrossesGap,
    /// The filter of a volume lacks the older orders that it changes.
    FilterOmitsOlder,
    /// A reader keeps the layers of its first look-up.
    ReaderKeepsLayers,
    /// A layer that has lost pages is dropped before they are fetched again.
    ReadersSkipDamage,
    /// Pages that the sealer cannot read are not recorded as missing.
    DamageTakenForEmpty,
    /// A scrub counts as done while replaced files still exist.
    ScrubbedBeforeRemoval,
    /// A scrub reseals only the first volume.
    ScrubSkipsLaterVolumes,
    /// The result of a read is returned although history was dropped while the read ran.
    BeginReadTooEarly,
    /// Dropped history stays among the missing ranges, so peers are asked for it.
    DroppedStaysMissing,
}

holdfast_inventory::planted_switch!(pub, process, feature = "planted-bugs");
