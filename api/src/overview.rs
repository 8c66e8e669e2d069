//! Everything that the console shows, in one answer.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use crate::{ChangeEvent, ClusterStatus, MemberChange, SaleState, SliceUnits, Time, whole};

/// Query of `GET /v1/overview`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct OverviewQuery {
    /// Only SKUs whose name or title contains this text, in upper or lower case: at most 200 characters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[param(max_length = 200)]
    pub q: Option<String>,
    /// Maximum number of SKUs: 1–1,000. Default: 100.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::parameter")]
    #[param(minimum = 1, maximum = 1000)]
    pub limit: Option<u32>,
}

/// Answer to `GET /v1/overview`. It is the node's own view, and may be old while `cluster.leader` is `null`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct Overview {
    /// Cluster time in milliseconds since 1970-01-01 UTC.
    pub now_ms: u64,
    /// As in `GET /v1/cluster`.
    pub cluster: ClusterStatus,
    /// What an operator should look at, in the words of `holdfast status`.
    pub alarms: Vec<String>,
    /// The changes of members that are not complete.
    pub changes: Vec<MemberChange>,
    /// The counters of the members that answered in time.
    pub nodes: Vec<NodeCounters>,
    /// The matching SKUs, newest first and closed ones last. Of too many, those that changed last.
    pub skus: Vec<SkuOverview>,
    /// Number of matching SKUs, whatever `limit` is.
    pub matching: u64,
    /// Units in held orders, of all goods.
    pub held: u64,
    /// A few events of the last log entries, newest first. Empty while the node reaches no majority.
    pub events: Vec<ChangeEvent>,
}

/// What a node has counted since it started. Rates and quantiles are differences between two answers with the same `started`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct NodeCounters {
    /// The member's id.
    pub id: u64,
    /// Grows with each start of the node.
    pub started: u64,
    /// Time from that start until the counters were read, in milliseconds.
    pub uptime_ms: u64,
    /// Answered order requests by outcome, as in the metric `holdfast_orders_total`.
    pub orders: BTreeMap<String, u64>,
    /// How long batches of orders took to commit, as in the metric `holdfast_commit_seconds`. Bounds ascend.
    pub commit_buckets: Vec<CommitBucket>,
}

/// One bucket of a cumulative histogram.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct CommitBucket {
    /// Upper bound in microseconds; `null` for the last bucket, which counts all.
    pub within_us: Option<u64>,
    /// Batches that took at most that long.
    pub count: u64,
}

/// A sale, and where its units are: `stock = pool + Σ slice + held + confirmed`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct SkuOverview {
    /// The SKU's name.
    pub sku: String,
    /// Its title.
    pub title: Option<String>,
    /// Whether it is on sale.
    pub state: SaleState,
    /// Whether an operator stopped the sale.
    pub stopped: bool,
    /// When the sale starts or started.
    pub opens_at: Option<Time>,
    /// All units ever added, minus those removed.
    pub stock: u64,
    /// Units assigned to no node.
    pub pool: u64,
    /// Units assigned to nodes.
    pub slices: Vec<SliceUnits>,
    /// Units in held orders.
    pub held: u64,
    /// Units in confirmed orders.
    pub confirmed: u64,
    /// Places that wait in the queue; absent if the SKU has none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waiting: Option<u32>,
    /// Whether the queue stands still until an operator enters the number of its draw.
    #[serde(default)]
    pub awaits_number: bool,
}
