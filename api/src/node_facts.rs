//! What only a node itself knows of its set-up and its machine. `holdfast status` and `holdfast doctor` judge it.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::{AccessMode, Time};

/// What a member reports of its set-up and its machine.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
#[non_exhaustive]
#[allow(clippy::struct_excessive_bools, reason = "independent facts")]
pub struct NodeFacts {
    /// The mode that it enforces.
    pub access: AccessMode,
    /// When the certificate of its HTTP listeners ends, or an authority above it; `null` without TLS.
    pub certificate_ends_at: Option<Time>,
    /// From when that end is an alarm: 14 days before, or later for a short-lived certificate.
    pub certificate_alarm_at: Option<Time>,
    /// Whether its HTTP listeners refuse plain requests.
    pub tls_only: bool,
    /// Whether its certificate or key file has changed and cannot be used, so that it would not start again.
    pub tls_files_unusable: bool,
    /// Whether it has a cluster secret.
    pub has_cluster_secret: bool,
    /// Whether it neither has nor accepts a plain connection with another node.
    pub peers_encrypted: bool,
    /// Whether it accepts a second cluster secret, as it does during a rotation.
    pub accepts_other_secret: bool,
    /// Typical time of a recent sync of its Raft log, in microseconds, if measured.
    pub sync_us: Option<u64>,
    /// The round-trip times to the members that answer. Only the leader measures them.
    pub round_trips: Vec<RoundTrip>,
    /// How far the other members are behind. Only the leader knows that.
    pub lags: Vec<MemberLag>,
    /// Its shortest election timeout.
    pub election_timeout_ms: u64,
    /// Memory that it may still take, if known.
    pub memory_free_bytes: Option<u64>,
    /// About how many more confirmed orders fit into its memory, if known.
    pub memory_room_orders: Option<u64>,
    /// The kinds of requests that it has kept refusing for half a minute or more, as sentences.
    pub lasting_refusals: Vec<String>,
    /// What else may stop its callers soon, as sentences, such as a replaced key that is still in use.
    pub warnings: Vec<String>,
    /// Free bytes on the file system of its data directory.
    pub disk_free_bytes: u64,
    /// Its disk counts as nearly full below this many free bytes.
    pub disk_reserve_bytes: u64,
    /// The room that the further bases of a continuous backup will take; `null` if none shares its file system.
    pub backup_growth_bytes: Option<u64>,
    /// Orders that count towards `max_orders`.
    pub remembered_orders: u64,
    /// The cluster's setting `max_orders`.
    pub max_orders: u64,
    /// The newest level that its build knows.
    pub newest_level: u16,
    /// Whether its configuration keeps the cluster at the level of the previous release.
    pub holds_upgrade: bool,
    /// Cluster time at which the cluster last recorded a whole backup.
    pub last_backup_at: Option<Time>,
    /// Whether its Raft log or its snapshots may still have texts of an erased buyer. The running node cleans them.
    pub log_unscrubbed: bool,
    /// Whether its order log may still have such texts.
    pub orders_unscrubbed: bool,
    /// Whether those texts are only of dropped history, and the node is cleaning them on schedule.
    pub is_scrubbing_drop: bool,
    /// Whether all its history is safe from a power cut. After an upgrade from below level 13, the older history must be sealed first.
    pub is_journaled: bool,
    /// The replicated settings that its configuration file sets to another value than the cluster has. The cluster's value counts.
    pub differing_settings: Vec<String>,
    /// For each shop's key that has called it since its start, by name: the milliseconds since the last call. Calls with its
    /// buyers' tokens count under `NAME (tokens)`. `null` before release 0.9.0.
    pub shop_keys_idle_ms: Option<BTreeMap<String, u64>>,
}

/// The time of a request to another member and its response.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct RoundTrip {
    /// The other member.
    pub node: u64,
    /// The time in microseconds.
    pub us: u64,
}

/// How far a member is behind the leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct MemberLag {
    /// The member.
    pub node: u64,
    /// Age of the oldest log entry that it lacks, in milliseconds; 0 if it lacks none.
    pub ms: u64,
}

impl RoundTrip {
    /// The time to this member.
    pub fn new(node: u64, us: u64) -> Self {
        Self { node, us }
    }
}

impl MemberLag {
    /// The lag of this member.
    pub fn new(node: u64, ms: u64) -> Self {
        Self { node, ms }
    }
}
