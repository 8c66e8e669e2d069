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
    /// Log entries between two snapshots; fewer if they are large.
    pub snapshot_every_entries: u64,
    /// Log entries kept although a snapshot covers them, for nodes slightly behind.
    pub log_keep_entries: u64,
    /// Largest log. Above this size a snapshot is taken and the log before it removed. `cluster.toml` has the exceptions.
    pub log_keep_bytes: u64,
    /// Shortest time between two cleanings of log and snapshots after erasures. A restart ends the wait.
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
