//! The configuration of a node.

use std::collections::BTreeMap;
use std::time::Duration;

use holdfast_inventory::{Addresses, NodeId, Params};
use holdfast_storage::ClusterId;

use crate::limits;
use crate::system::net::PeerListener;

/// Addresses and disk of a member. Membership entries contain it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PeerNode {
    /// `host:port` of the member's peer listener.
    pub peer: String,
    /// `host:port` of the member's API listener.
    pub api: String,
    /// `host:port` of the member's admin listener.
    pub admin: String,
    /// The id of the member's disk. It is 0 in a configuration, and is set when the cluster is founded.
    pub disk: u128,
    /// The member's share of the stock that goes into slices, relative to the other members.
    pub weight: u32,
}

impl PeerNode {
    /// This member with its disk id.
    pub(crate) fn on_disk(&self, disk: u128) -> Self {
        Self { disk, ..self.clone() }
    }

    pub(crate) fn addresses(&self) -> Addresses {
        Addresses { peer: self.peer.as_str().into(), api: self.api.as_str().into(), admin: self.admin.as_str().into() }
    }
}

/// The configuration for [`RaftNode::start`](crate::RaftNode::start).
#[derive(Debug)]
pub struct RaftConfig {
    /// The id of this node.
    pub node: NodeId,
    /// All configured members, including this node. These addresses override those in the log. Once a log exists, it decides which nodes
    /// are members.
    pub members: BTreeMap<NodeId, PeerNode>,
    /// The bound socket for peers.
    pub listener: PeerListener,
    /// Found a new cluster if the data directory is empty. No effect otherwise.
    pub bootstrap: bool,
    /// Join a running cluster if the data directory is empty. No effect otherwise. To join, `members` must list this node and at least one
    /// member of that cluster.
    pub join: Option<Join>,
    /// Parameters of a new cluster.
    pub params: Params,
    /// Keep the cluster at the level of the previous release, so that its program can be put back.
    pub hold_upgrade: bool,
    /// The cluster's name. The cluster's id depends on the name, and nodes with another name are refused.
    pub cluster_name: String,
    /// The secret that authenticates peer connections. Every other member must accept it. If it is empty, connections are not encrypted.
    pub cluster_secret: String,
    /// A second secret for a rotation. This node accepts it from peers, but never authenticates itself with it.
    pub other_secret: Option<String>,
    /// The id of a restored cluster that claims to have replaced this cluster. This node ignores that claim and keeps selling.
    pub ignore_successor: Option<ClusterId>,
    /// Heartbeat and election timeouts.
    pub timing: Timing,
    /// When snapshots are made, and how much log is kept after a snapshot.
    pub snapshots: SnapshotPolicy,
}

/// How a node joins a running cluster.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Join {
    /// Whether the node becomes a voter once it has caught up.
    pub vote: bool,
    /// The member that the node replaces. The node inherits that member's vote.
    pub replaces: Option<NodeId>,
}

/// Heartbeat and election timeouts, in milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Timing {
    /// Interval between two heartbeats of the leader.
    pub heartbeat_ms: u64,
    /// Shortest election timeout.
    pub election_min_ms: u64,
    /// Longest election timeout.
    pub election_max_ms: u64,
}

impl Timing {
    /// The leader's lease. A follower gives no vote for this long after the leader's last message, and then starts an election at a random
    /// time up to the longest timeout. The lease takes most of that timeout, because it must be longer than a round trip.
    pub(crate) fn lease_ms(&self) -> u64 {
        // openraft wants a heartbeat interval, a shortest timeout and a lease that are each longer than the one before.
        (self.election_max_ms * 5 / 6).max(self.election_min_ms).max(self.heartbeat_ms + 2)
    }

    pub(crate) fn lease(&self) -> Duration {
        Duration::from_millis(self.lease_ms())
    }

    /// A member that has not answered for this long counts as silent. One heartbeat is in flight at a time, and its answer counts from when
    /// it was sent, so the newest answer of a healthy member is up to two round trips old.
    pub(crate) fn silence_ms(&self) -> u64 {
        2 * self.lease_ms()
    }

    /// The round-trip time from which a link counts as too slow: 80 % of the lease. If a round trip takes the whole lease, nothing commits.
    pub(crate) fn too_slow(&self) -> Duration {
        self.lease() * 4 / 5
    }

    /// How long a link must stay bad to count as faulty. A lost packet, a pause or a reconnect over a slow network takes less time.
    pub(crate) fn lasting(&self) -> Duration {
        self.lease() * 6
    }
}

impl Default for Timing {
    fn default() -> Self {
        Self { heartbeat_ms: 50, election_min_ms: 150, election_max_ms: 300 }
    }
}

/// When snapshots are made.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SnapshotPolicy {
    /// A snapshot is made after this many entries. If the newest snapshot is [large](limits::SNAPSHOT_SMALL_BYTES), the bytes of these
    /// entries must also reach a [fraction](limits::SNAPSHOT_TAIL_PART) of that snapshot's size.
    pub every_entries: u64,
    /// A snapshot is made after this many bytes of log, or a [part](limits::SNAPSHOT_TAIL_PART) of the newest snapshot's size if that is
    /// more.
    pub tail_bytes: u64,
    /// How many entries stay in the log although the newest snapshot covers them, for members that lag a little. In addition, the log
    /// reaches back to the second newest snapshot, if `keep_bytes` allows.
    pub keep_entries: u64,
    /// Maximum size of the log in bytes. Snapshots are made often enough that at most a [fraction](limits::SNAPSHOTS_IN_LOG) of this size
    /// follows the newest snapshot. With a [small snapshot](limits::LOG_KEEP_SMALL_BYTES), less log is kept.
    pub keep_bytes: u64,
    /// A new member has caught up when it lags by no more entries than this. Must be above `every_entries`.
    pub lag_entries: u64,
    /// Shortest time between two cleanings. A cleaning removes erased texts from the log and the snapshots, and makes two snapshots.
    pub clean_every_ms: u64,
}

impl Default for SnapshotPolicy {
    fn default() -> Self {
        Self {
            every_entries: limits::SNAPSHOT_EVERY_ENTRIES,
            tail_bytes: limits::SNAPSHOT_TAIL_BYTES,
            keep_entries: limits::LOG_KEEP_ENTRIES,
            keep_bytes: limits::LOG_KEEP_BYTES,
            lag_entries: 2 * limits::SNAPSHOT_EVERY_ENTRIES,
            clean_every_ms: limits::CLEAN_EVERY_MS,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_lease_ends_within_the_configured_times() {
        let times = [(50, 150, 300), (50, 300, 600), (10, 100, 1_000), (100, 500, 600), (50, 100, 150), (5, 10, 16), (1, 2, 3)];
        for (heartbeat_ms, election_min_ms, election_max_ms) in times {
            let timing = Timing { heartbeat_ms, election_min_ms, election_max_ms };
            assert!((election_min_ms..=election_max_ms).contains(&timing.lease_ms()), "{timing:?}");
            assert!(heartbeat_ms < timing.lease_ms() - 1, "{timing:?}");
        }
        assert_eq!(Timing::default().lease_ms(), 250);
    }
}
