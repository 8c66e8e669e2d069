//! `[http]`: limits of the api and admin listeners.

use holdfast_inventory::Millis;
use holdfast_node_http::Origin;
use holdfast_node_http::throttle::Network;
use serde::{Deserialize, Serialize};

/// Limits of the api and admin listeners.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct HttpSection {
    /// Most connections to the api listener. A further one replaces one that has only waited or read for a second, or gets `overloaded`.
    pub max_connections: u32,
    /// Most connections to the admin listener. A further one replaces one that only waits or reads.
    pub max_admin_connections: u32,
    /// Time for the first byte of a connection, and for the whole head of a request.
    pub header_timeout_ms: Millis,
    /// Time for the whole body of a request.
    pub body_timeout_ms: Millis,
    /// Time after which an idle connection is closed. Must exceed the load balancer's own timeout.
    pub idle_timeout_ms: Millis,
    /// Time without progress after which a client that does not read its answer is disconnected.
    pub write_timeout_ms: Millis,
    /// Largest request body, except for batches.
    pub max_body_bytes: u32,
    /// Largest body of `POST /v1/orders/batch`.
    pub max_batch_body_bytes: u32,
    /// Largest request head.
    pub max_head_bytes: u32,
    /// Most bytes of all unanswered requests together. Small requests are not counted.
    pub max_request_memory_bytes: u64,
    /// Most open event streams on the admin listener.
    pub max_event_streams: u32,
    /// Most open event streams on the api listener. Never more than two thirds of `max_connections`.
    pub max_buyer_streams: u32,
    /// Longest time that a stopping node spends on finishing accepted requests.
    pub drain_timeout_ms: Millis,
    /// Names by which browsers may call the admin listener, besides addresses, `localhost` and the members' hosts.
    pub admin_names: Vec<String>,
    /// Origins whose pages may call the api listener.
    pub cors_origins: Vec<Origin>,
    /// Proxies whose `X-Forwarded-For` is believed.
    pub trusted_proxies: Vec<Network>,
}

impl Default for HttpSection {
    fn default() -> Self {
        Self {
            max_connections: 16_384,
            max_admin_connections: 256,
            header_timeout_ms: Millis(5_000),
            body_timeout_ms: Millis(10_000),
            idle_timeout_ms: Millis(75_000),
            write_timeout_ms: Millis(30_000),
            max_body_bytes: 64 << 10,
            max_batch_body_bytes: 16 << 20,
            max_head_bytes: 16 << 10,
            max_request_memory_bytes: 256 << 20,
            max_event_streams: 1_024,
            max_buyer_streams: 10_000,
            drain_timeout_ms: Millis(10_000),
            admin_names: Vec::new(),
            cors_origins: Vec::new(),
            trusted_proxies: Vec::new(),
        }
    }
}
