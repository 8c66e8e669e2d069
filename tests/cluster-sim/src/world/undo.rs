//! What the world must do later because of a fault.

use std::time::Duration;

/// A fault to revert.
#[derive(Clone, Copy, Debug)]
pub(super) enum Undo {
    Start(u64),
    HealLinks(u64),
    FastDisk(u64),
    WallClock(u64),
    Latency,
    Slowness,
    Handicap,
}

/// What happens after a node has lost its vote.
#[derive(Clone, Copy, Debug)]
pub(super) struct AtRisk {
    /// How long it is down.
    pub(super) away: Duration,
    /// How long the leader elected with that vote is down.
    pub(super) gone: Duration,
    /// The node that was down during the vote.
    pub(super) third: u64,
}
