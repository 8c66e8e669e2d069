//! `cluster.toml`: one file for all nodes of a cluster, read once at the start.
//!
//! Every key except the members has a default. An unknown key or a bad value is refused with file, key and reason. Keys of times and sizes
//! end in their unit.
//!
//! Some keys become the replicated [`Params`] when the cluster is created. Later edits of the file do not change those, because all
//! replicas must apply the log with equal parameters. `cluster.toml` marks such a key "first value" if `holdfast settings set` can change
//! it later, and otherwise "set at bootstrap".

mod access;
mod cluster;
mod error;
mod exposure;
mod http;
mod load;
mod orders;
mod path;
mod raft;
mod reference;
mod secret;
mod stock;
#[cfg(test)]
mod tests;
mod text;
mod validate;

use std::time::Duration;

use holdfast_inventory::{Millis, NodeId, Params};
use serde::{Deserialize, Serialize};

pub use access::AccessSection;
pub use cluster::{ClusterSection, Member};
pub use error::ConfigError;
pub use holdfast_node_http::throttle::Network;
pub use holdfast_node_listen::TlsSection;
pub use holdfast_node_process::log::{LogFormat, LogSection};
pub use http::HttpSection;
pub use load::SECRET_VARIABLE;
pub use orders::OrdersSection;
pub use raft::RaftSection;
pub use reference::{REFERENCE_FILE, reference};
pub use secret::ClusterSecret;
pub use stock::StockSection;

/// The whole configuration.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Config {
    /// Identity of the cluster.
    pub cluster: ClusterSection,
    /// The nodes.
    pub members: Vec<Member>,
    /// Raft: timing, snapshots and log size.
    pub raft: RaftSection,
    /// How stock is distributed over the nodes.
    pub stock: StockSection,
    /// Lifetimes and limits of orders.
    pub orders: OrdersSection,
    /// Limits of the api and admin listeners.
    pub http: HttpSection,
    /// Encryption of the api and admin listeners.
    pub tls: TlsSection,
    /// Authentication of callers.
    pub access: AccessSection,
    /// Format and level of the logs.
    pub log: LogSection,
    /// The names of the keys that the loaded file sets in `[stock]` and `[orders]`. The loader fills this in; the file cannot set it.
    #[serde(skip)]
    pub named_keys: Vec<String>,
}

impl Config {
    /// The member with this id.
    pub fn member(&self, node: NodeId) -> Option<&Member> {
        self.members.iter().find(|member| member.id == node)
    }

    /// Whether `holdfast dev` may have written it. Those of `init`, `setup` and the chart never pass, whatever their name.
    pub fn is_of_dev(&self) -> bool {
        let is_local = self.members.iter().all(|member| member.peer.starts_with("127.0.0.1:"));
        self.cluster.name == "dev" && is_local && !self.tls.only
    }

    /// The replicated parameters of a new cluster.
    pub fn params(&self) -> Params {
        let (stock, orders) = (&self.stock, &self.orders);
        Params {
            idempotency_ttl: orders.idempotency_ttl_ms,
            idempotency_after_end: orders.idempotency_after_end_ms,
            cancel_window: orders.cancel_window_ms,
            buyer_retention: orders.buyer_retention_ms,
            max_orders: orders.max_orders,
            max_orders_per_buyer: orders.max_orders_per_buyer,
            default_hold_ttl: orders.default_hold_ttl_ms,
            max_hold_ttl: orders.max_hold_ttl_ms,
            max_skus: stock.max_skus,
            max_stock: stock.max_stock,
            max_line_units: orders.max_line_units,
            max_lines: orders.max_lines,
            max_batch_requests: orders.max_batch_requests,
            max_entry_bytes: orders.max_entry_bytes,
            sweep_per_entry: orders.sweep_per_entry,
            pooled_below_per_node: stock.pooled_below_per_node,
            sliced_above_per_node: stock.sliced_above_per_node,
            state_hash_every: orders.state_hash_every,
        }
    }
}

/// Converts a configured time for use with local timers.
pub fn duration(millis: Millis) -> Duration {
    Duration::from_millis(millis.0)
}
