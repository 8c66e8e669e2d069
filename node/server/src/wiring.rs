//! Translates the configuration into the options of each component.

use std::path::PathBuf;

use holdfast_inventory::Incarnation;
use holdfast_inventory::desk::DeskConfig;
use holdfast_inventory::reconcile::ReconcileConfig;
use holdfast_node_access::Root;
use holdfast_node_http::AdminNames;
use holdfast_node_http::overload::AdmissionConfig;
use holdfast_node_http::{HttpLimits, params_by_name};
use holdfast_node_listen::{ListenConfig, RequestMemory};
use holdfast_raft::{PeerListener, PeerNode, RaftConfig, SnapshotPolicy, Timing};

use crate::config::HttpSection;
use crate::config::{Config, Member, duration};
use crate::error::ServeError;
use crate::memory_room::nodes_beside;
use crate::options::ServeOptions;
use crate::runtime::RuntimeConfig;

const PER_MILLE: f64 = 1000.0;

/// Options of the runtime.
pub(crate) fn runtime_config(options: &ServeOptions) -> RuntimeConfig {
    let config = &options.config;
    let (stock, orders) = (&config.stock, &config.orders);
    let desk = DeskConfig {
        max_waiting: orders.max_waiting as usize,
        max_batch_requests: orders.max_batch_requests as usize,
        max_entry_bytes: orders.max_entry_bytes as usize,
        resend_after: stock.resend_after_ms,
        refill_wait: stock.refill_wait_ms,
        fresh_for: stock.fresh_for_ms,
        request_ttl: orders.request_ttl_ms,
        ..DeskConfig::new(options.node, Incarnation(0))
    };
    let reconcile = ReconcileConfig {
        // Validated to be from 0 to 0.9.
        #[allow(clippy::cast_possible_truncation, clippy::cast_sign_loss)]
        buffer_per_mille: (stock.buffer_ratio * PER_MILLE).round() as u32,
        reclaim_after: stock.reclaim_after_ms,
        ..ReconcileConfig::default()
    };
    RuntimeConfig {
        node: options.node,
        desk,
        admission: AdmissionConfig {
            batch: desk.max_batch_requests,
            request_ttl: duration(orders.request_ttl_ms),
            memory_bytes: usize::try_from(config.http.max_request_memory_bytes).unwrap_or(usize::MAX),
            connections: config.http.max_connections as usize,
        },
        reconcile,
        request_ttl: orders.request_ttl_ms,
        report_every: duration(stock.report_every_ms),
        reconcile_every: duration(stock.reconcile_every_ms),
        data: options.data.clone(),
        wall_offset_ms: options.clock_offset_ms,
        asks_time_service: !config.is_of_dev() && !cfg!(feature = "simulation"),
        named_params: named_params(config),
        election_timeout: config.raft.election_timeout_min_ms,
        tls_only: config.tls.only,
        hold_upgrade: config.cluster.hold_upgrade,
        nodes_on_machine: nodes_beside(config, options.node),
        reserve_memory: orders.reserve_memory,
        release_memory: options.release_memory,
    }
}

/// The replicated parameters that the configuration file sets explicitly, each with the file's value.
pub(crate) fn named_params(config: &Config) -> Vec<(&'static str, u64)> {
    params_by_name(&config.params()).into_iter().filter(|(key, _)| config.named_keys.iter().any(|named| named == key)).collect()
}

/// Reads the access secret from `access.secret_file`, if that key is set.
pub(crate) fn access_secret(config: &Config) -> Result<Option<Root>, ServeError> {
    let read = |file: &PathBuf| Root::read(file).map_err(|error| ServeError::Failed(format!("access.secret_file: {error}")));
    config.access.secret_file.as_ref().map(read).transpose()
}

/// A configured member, whose disk is not known yet.
pub fn peer_node(member: &Member) -> PeerNode {
    PeerNode { peer: member.peer.clone(), api: member.api.clone(), admin: member.admin.clone(), disk: 0, weight: member.weight }
}

/// Options of consensus.
pub(crate) fn raft_config(options: &ServeOptions, listener: PeerListener) -> RaftConfig {
    let config = &options.config;
    let members = config.members.iter().map(|member| (member.id, peer_node(member)));
    RaftConfig {
        node: options.node,
        members: members.collect(),
        listener,
        bootstrap: options.bootstrap,
        join: options.join,
        params: config.params(),
        hold_upgrade: config.cluster.hold_upgrade,
        cluster_name: config.cluster.name.clone(),
        cluster_secret: config.cluster.secret.as_ref().map_or_default(|secret| secret.reveal().to_owned()),
        other_secret: config.cluster.other_secret.as_ref().map(|secret| secret.reveal().to_owned()),
        ignore_successor: config.cluster.ignore_successor.as_deref().and_then(|id| id.parse().ok()),
        timing: Timing {
            heartbeat_ms: config.raft.heartbeat_ms.0,
            election_min_ms: config.raft.election_timeout_min_ms.0,
            election_max_ms: config.raft.election_timeout_max_ms.0,
        },
        snapshots: SnapshotPolicy {
            every_entries: config.raft.snapshot_every_entries,
            keep_entries: config.raft.log_keep_entries,
            keep_bytes: config.raft.log_keep_bytes,
            lag_entries: config.raft.snapshot_every_entries.saturating_mul(2),
            clean_every_ms: config.raft.clean_every_ms.0,
            ..SnapshotPolicy::default()
        },
    }
}

/// Limits of the HTTP handlers.
pub(crate) fn http_limits(config: &Config) -> HttpLimits {
    let http = &config.http;
    HttpLimits {
        max_body_bytes: http.max_body_bytes as usize,
        max_batch_body_bytes: http.max_batch_body_bytes as usize,
        max_event_streams: http.max_event_streams as usize,
        // Event streams get at most two thirds of the connections, so that some remain for orders.
        max_buyer_streams: http.max_buyer_streams.min(http.max_connections / 3 * 2) as usize,
    }
}

/// The host names of this cluster.
pub(crate) fn admin_names(config: &Config) -> AdminNames {
    let addresses = config.members.iter().flat_map(|member| [&member.api, &member.admin]);
    let hosts = addresses.filter_map(|address| Some(address.rsplit_once(':')?.0.to_owned()));
    AdminNames::new(hosts.chain(config.http.admin_names.iter().cloned()))
}

/// The bounds of the api listener, without TLS. The admin listener differs only in its own connection limit, so that operators can connect
/// while the api listener is full.
pub(crate) fn listen_config(http: &HttpSection) -> ListenConfig {
    ListenConfig {
        max_connections: http.max_connections as usize,
        header_timeout: duration(http.header_timeout_ms),
        body_timeout: duration(http.body_timeout_ms),
        idle_timeout: duration(http.idle_timeout_ms),
        write_timeout: duration(http.write_timeout_ms),
        drain_timeout: duration(http.drain_timeout_ms),
        max_body_bytes: http.max_batch_body_bytes as usize,
        max_head_bytes: http.max_head_bytes as usize,
        memory: RequestMemory::new(usize::try_from(http.max_request_memory_bytes).unwrap_or(usize::MAX)),
        proxy_never_repeats_writes: http.proxy_never_repeats_writes,
        ..ListenConfig::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The tests of listeners and handlers use the defaults of their own crates, so those must equal the defaults that a real node gets.
    #[test]
    fn the_components_have_the_defaults_of_the_configuration() {
        let config = Config::default();
        let configured = (listen_config(&config.http), http_limits(&config));
        assert_eq!(format!("{configured:?}"), format!("{:?}", (ListenConfig::default(), HttpLimits::default())));
    }
}
