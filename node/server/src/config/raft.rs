//! `[raft]`: timing, snapshots and log size.

use holdfast_inventory::Millis;
use serde::{Deserialize, Serialize};

/// Raft: timing, snapshots and log size.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct RaftSection {
    /// Interval between the leader's heartbeats.
    pub heartbeat_ms: Millis,
    /// Shortest election timeout.
    pub election_timeout_min_ms: Millis,
    /// Longest election timeout.
    pub election_timeout_max_ms: Millis,
    /// Number of log entries between two snapshots. A snapshot comes sooner if the entries are large.
    pub snapshot_every_entries: u64,
    /// Number of log entries that are kept although a snapshot covers them, so that a node slightly behind can catch up from the log.
    pub log_keep_entries: u64,
    /// Largest size of the Raft log. Above it, the node takes a snapshot and removes the log before that snapshot. While no snapshot is
    /// being sent, the limit is at most 512 MiB, or half the newest snapshot's size if that is more.
    pub log_keep_bytes: u64,
    /// After a buyer is erased, the node replaces its Raft log and snapshots to remove the buyer's texts. It does so at most once in this
    /// time, and always after a restart.
    pub clean_every_ms: Millis,
}

impl Default for RaftSection {
    fn default() -> Self {
        Self {
            heartbeat_ms: Millis(50),
            election_timeout_min_ms: Millis(150),
            election_timeout_max_ms: Millis(300),
            snapshot_every_entries: 20_000,
            log_keep_entries: 10_000,
            log_keep_bytes: 4 << 30,
            clean_every_ms: Millis(holdfast_raft::limits::CLEAN_EVERY_MS),
        }
    }
}
