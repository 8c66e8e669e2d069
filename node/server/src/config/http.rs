//! `[http]`: limits of the api and admin listeners.

use holdfast_inventory::Millis;
use holdfast_node_http::Origin;
use holdfast_node_http::throttle::Network;
use serde::{Deserialize, Serialize};

/// Limits of the api and admin listeners.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct HttpSection {
    /// Most connections to the api listener. At the limit, a new connection replaces one that has been idle for ten seconds, or has not
    /// sent its first request within one. If there is no such connection, the new one gets `overloaded`.
    pub max_connections: u32,
    /// Most connections to the admin listener. At the limit, a new connection replaces one that is only waiting for a request or reading
    /// one.
    pub max_admin_connections: u32,
    /// Time limit for a new connection to send its first byte, and for a request to send all its headers.
    pub header_timeout_ms: Millis,
    /// Time limit for a request to send its whole body.
    pub body_timeout_ms: Millis,
    /// Time after which an idle connection is closed. Must exceed the load balancer's own timeout.
    pub idle_timeout_ms: Millis,
    /// Time without progress after which a client that does not read its answer is disconnected.
    pub write_timeout_ms: Millis,
    /// Largest request body, except for batches.
    pub max_body_bytes: u32,
    /// Largest body of `POST /v1/orders/batch`.
    pub max_batch_body_bytes: u32,
    /// Largest request head, that is, the request line and all headers.
    pub max_head_bytes: u32,
    /// Most bytes that all unanswered requests may take together, on both listeners. A request that would exceed this gets `overloaded`.
    /// Requests of up to 4 KiB are not counted.
    pub max_request_memory_bytes: u64,
    /// Most open event streams on the admin listener.
    pub max_event_streams: u32,
    /// Most open event streams on the api listener. Never more than two thirds of `max_connections`.
    pub max_buyer_streams: u32,
    /// Longest time that a stopping node spends on finishing accepted requests.
    pub drain_timeout_ms: Millis,
    /// Host names by which browsers may call the admin listener, and anybody a node that asks for no key, besides IP addresses, `localhost` and the members' hosts.
    pub admin_names: Vec<String>,
    /// Origins whose pages may call the api listener from a browser (CORS), such as `https://shop.example`.
    pub cors_origins: Vec<Origin>,
    /// Addresses and networks of the proxies whose `X-Forwarded-For` header is trusted, such as `10.0.0.0/24`.
    pub trusted_proxies: Vec<Network>,
    /// Whether no proxy in front of the listeners repeats a write.
    pub proxy_never_repeats_writes: bool,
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
            proxy_never_repeats_writes: false,
        }
    }
}
