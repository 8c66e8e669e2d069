//! Cluster time and the health of a node.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Answer to `GET /v1/time`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct ServerTime {
    /// Cluster time in milliseconds since 1970-01-01 UTC.
    pub now_ms: u64,
    /// The node's estimate differs from cluster time by at most this many milliseconds.
    pub error_bound_ms: u64,
}

/// Answer to `GET /livez` and, with status 200 or 503, `GET /readyz`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct Health {
    /// Whether the node can accept orders now. `/livez` reports it too, but always answers 200.
    pub ready: bool,
    /// Why the node is not ready.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
}
