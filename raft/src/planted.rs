//! Bugs of this crate that tests plant, one at a time, to show that they are caught.
//!
//! As in [`holdfast_inventory::planted`], but for the whole process. Without the feature `planted-bugs` the compiler removes them.

/// A bug, named after its effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Planted {
    /// The log reports entries as durable when they are only queued.
    CallBackBeforeSync,
    /// The log reports a vote as durable when it is only queued.
    VoteNotAwaited,
    /// A snapshot is made, and the log purged up to it, before the order log is durable up to that index.
    SnapshotBeforeOrders,
    /// A member is admitted with any disk id.
    BelieveAnyDisk,
    /// The log is purged although a learner is catching up from it.
    PurgeUnderLearner,
    /// When a snapshot is installed, the order log does not learn which orders are erased in it.
    ForgetMaskAtInstall,
    /// A node with a secret admits a peer without TLS.
    AdmitPlainPeer,
    /// The handshake's HMACs are not bound to the TLS connection.
    ProofWithoutExporter,
    /// A node decides by its own secret, instead of the peer's, how the peer's frames are numbered.
    SequenceByOwnSecret,
    /// A control connection is used again after a timeout, so that the late response counts for the next request.
    CountLateResponse,
    /// No follower objects to a leader with bad links.
    KeepBadLeader,
    /// No bad link is reported.
    HideBadLinks,
    /// A connecting peer is admitted without calling it back at its known address to check that it is not a copy.
    AdmitAnyCaller,
    /// A node stops when any caller refuses its disk, without verifying that caller.
    ObeyAnyCaller,
    /// A node asks what a peer remembers of its disk only on a connection that makes the peer record this start, even that of a copy.
    RecordBeforeAsking,
    /// Each delay of a follower's timer lengthens its wait for the leader, without a bound.
    WaitWithoutBound,
    /// A leader that commits nothing stays, unless a majority has bad links to it.
    KeepStuckLeader,
    /// A log file of a continuous backup contains entries that the node has not applied.
    ShipUncommitted,
    /// A restore continues after a missing log file.
    SkipMissingFile,
    /// A restore accepts a file of another cluster.
    AcceptOtherCluster,
    /// A node that has installed a snapshot still counts as a second opinion on the digest.
    VouchAfterSnapshot,
}

holdfast_inventory::planted_switch!(pub, process, feature = "planted-bugs");
