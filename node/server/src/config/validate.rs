//! Checks the values of a configuration, each alone and in combination.

use std::collections::BTreeMap;

use super::error::Flaw;
use super::{Config, Member};
use crate::limits::{MAX_BUFFER_RATIO, MAX_MEMBERS, MAX_WEIGHT, MIN_SECRET_BYTES};

type Checked = Result<(), Flaw>;

/// Every check except that of the secret, which may come from outside the file.
pub(super) fn all(config: &Config) -> Checked {
    cluster(config)?;
    members(&config.members)?;
    raft(config)?;
    // Validate [orders] first, because limits of [stock] depend on it.
    orders(config)?;
    stock(config)?;
    http(config)?;
    tls(config)?;
    access(config)?;
    log(config)
}

/// Valid but probably unintended settings.
pub(super) fn warnings(config: &Config) -> Vec<&'static str> {
    let mut warnings = Vec::new();
    if config.members.len() == 2 {
        warnings
            .push("a cluster of two members cannot sell while either is down, because a majority of two is both: use one or three members");
    }
    if config.cluster.secret.as_ref().is_some_and(|secret| has_unseen_end(secret.reveal())) {
        warnings.push(
            "the cluster secret begins or ends with a blank or an invisible character, which is part of it: a node whose secret lacks it is \
             refused",
        );
    }
    warnings
}

/// Whether a text begins or ends with a character that editors hide or add.
fn has_unseen_end(text: &str) -> bool {
    let is_unseen = |c: char| c.is_whitespace() || c.is_control() || c == super::text::MARK;
    text.starts_with(is_unseen) || text.ends_with(is_unseen)
}

/// Checks the secrets, wherever they came from.
pub(super) fn secret(config: &Config) -> Checked {
    const OTHER: &str = "cluster.other_secret_file";
    let (own, other) = (config.cluster.secret.as_ref(), config.cluster.other_secret.as_ref());
    for (key, secret) in [("cluster.secret", own), (OTHER, other)] {
        if let Some(bytes) = secret.map(|secret| secret.reveal().len()).filter(|bytes| *bytes < MIN_SECRET_BYTES) {
            return refuse(key, format!("must be {MIN_SECRET_BYTES} bytes or longer; it has {bytes}"));
        }
    }
    match (own, other) {
        (None, Some(_)) => refuse(OTHER, "needs a cluster secret beside it: set cluster.secret_file, or remove this key"),
        // Equal secrets mean that the operator lacks the second one, and the next step of the rotation would lock this node out.
        (Some(own), Some(other)) if own == other => {
            refuse(OTHER, "has the cluster secret itself: name the other secret, or remove this key")
        }
        _ => Ok(()),
    }
}

fn cluster(config: &Config) -> Checked {
    if let Some(Err(reason)) = config.cluster.ignore_successor.as_deref().map(str::parse::<holdfast_storage::ClusterId>) {
        return refuse("cluster.ignore_successor", reason);
    }
    let name = &config.cluster.name;
    if name.is_empty() || name.len() > 64 || !name.chars().all(|c| c.is_ascii_graphic()) {
        return refuse("cluster.name", "must be 1 to 64 visible ASCII characters");
    }
    if config.cluster.secret.is_some() && config.cluster.secret_file.is_some() {
        return refuse("cluster.secret_file", "cannot be used together with cluster.secret: remove one of them");
    }
    Ok(())
}

fn members(members: &[Member]) -> Checked {
    if members.is_empty() || members.len() > MAX_MEMBERS {
        return refuse("members", format!("must be 1 to {MAX_MEMBERS} members; there are {}", members.len()));
    }
    let mut ids = BTreeMap::new();
    let mut addresses = BTreeMap::new();
    for (position, member) in members.iter().enumerate() {
        let key = |name: &str| format!("members[{position}].{name}");
        if member.id.0 == 0 {
            return refuse(key("id"), "must be 1 or more");
        }
        if let Some(other) = ids.insert(member.id, position) {
            return refuse(key("id"), format!("{} is already the id of members[{other}]: give each member its own id", member.id));
        }
        if member.weight == 0 || member.weight > MAX_WEIGHT {
            return refuse(key("weight"), format!("must be 1 to {MAX_WEIGHT}; it is {}", member.weight));
        }
        for (name, address) in [("api", &member.api), ("admin", &member.admin), ("peer", &member.peer)] {
            if !is_address(address) {
                return refuse(key(name), format!("must be host:port with a port from 1 to 65535; it is {address:?}"));
            }
            if let Some(other) = addresses.insert(address.as_str(), key(name)) {
                return refuse(key(name), format!("{address} is already used by {other}: give each listener its own address"));
            }
        }
    }
    Ok(())
}

fn is_address(address: &str) -> bool {
    address.rsplit_once(':').is_some_and(|(host, port)| {
        let bare = host.strip_prefix('[').and_then(|rest| rest.strip_suffix(']'));
        let host_is_good = bare.map_or(!host.contains(':'), |inner| inner.parse::<std::net::Ipv6Addr>().is_ok());
        let clean = !host.is_empty() && host.chars().all(|c| c.is_ascii_graphic() && c != '/');
        clean && host_is_good && port.parse::<u16>().is_ok_and(|port| port > 0)
    })
}

fn raft(config: &Config) -> Checked {
    let raft = &config.raft;
    at_least("raft.heartbeat_ms", raft.heartbeat_ms.0, 5)?;
    if raft.election_timeout_min_ms.0 < 2 * raft.heartbeat_ms.0 {
        let reason =
            format!("must be at least twice raft.heartbeat_ms ({}); it is {}", raft.heartbeat_ms.0, raft.election_timeout_min_ms.0);
        return refuse("raft.election_timeout_min_ms", reason);
    }
    let (min, max) = (raft.election_timeout_min_ms.0, raft.election_timeout_max_ms.0);
    above("raft.election_timeout_max_ms", max, "raft.election_timeout_min_ms", min)?;
    at_most("raft.election_timeout_max_ms", max, 60_000)?;
    if max < 3 * raft.heartbeat_ms.0 {
        let reason = format!("must be at least three times raft.heartbeat_ms ({}); it is {max}", raft.heartbeat_ms.0);
        return refuse("raft.election_timeout_max_ms", reason);
    }
    at_least("raft.snapshot_every_entries", raft.snapshot_every_entries, 1)?;
    at_least("raft.log_keep_bytes", raft.log_keep_bytes, 1 << 20)
}

fn stock(config: &Config) -> Checked {
    let stock = &config.stock;
    if !(0.0..=MAX_BUFFER_RATIO).contains(&stock.buffer_ratio) {
        return refuse("stock.buffer_ratio", format!("must be from 0 to {MAX_BUFFER_RATIO}; it is {}", stock.buffer_ratio));
    }
    let election = config.raft.election_timeout_max_ms.0;
    above("stock.reclaim_after_ms", stock.reclaim_after_ms.0, "raft.election_timeout_max_ms", election)?;
    not_below("stock.resend_after_ms", stock.resend_after_ms.0, "raft.election_timeout_max_ms", election)?;
    not_above("stock.refill_wait_ms", stock.refill_wait_ms.0, "orders.request_ttl_ms", config.orders.request_ttl_ms.0)?;
    at_least("stock.reconcile_every_ms", stock.reconcile_every_ms.0, 1)?;
    at_least("stock.report_every_ms", stock.report_every_ms.0, 1)?;
    above("stock.reclaim_after_ms", stock.reclaim_after_ms.0, "stock.report_every_ms", stock.report_every_ms.0)?;
    at_least("stock.fresh_for_ms", stock.fresh_for_ms.0, 1)
}

fn orders(config: &Config) -> Checked {
    let orders = &config.orders;
    within("orders.request_ttl_ms", orders.request_ttl_ms.0, 10, 60_000)?;
    at_least("orders.max_waiting", orders.max_waiting.into(), 1)?;
    if orders.memory_limit_bytes > 0 {
        at_least("orders.memory_limit_bytes", orders.memory_limit_bytes, crate::limits::LEAST_MEMORY_LIMIT_BYTES)?;
    }
    // This also validates the replicated parameters of [stock]. The state applies the same bounds to later changes.
    config.params().check().map_err(|flaw| Flaw::new(flaw.key(), flaw.to_string()))
}

fn http(config: &Config) -> Checked {
    let http = &config.http;
    at_least("http.max_connections", http.max_connections.into(), 1)?;
    at_least("http.max_admin_connections", http.max_admin_connections.into(), 1)?;
    at_least("http.header_timeout_ms", http.header_timeout_ms.0, 1)?;
    at_least("http.body_timeout_ms", http.body_timeout_ms.0, 1)?;
    not_below("http.idle_timeout_ms", http.idle_timeout_ms.0, "http.header_timeout_ms", http.header_timeout_ms.0)?;
    at_least("http.write_timeout_ms", http.write_timeout_ms.0, 1)?;
    at_least("http.max_body_bytes", http.max_body_bytes.into(), 1_024)?;
    let batch = u64::from(http.max_batch_body_bytes);
    not_below("http.max_batch_body_bytes", batch, "http.max_body_bytes", http.max_body_bytes.into())?;
    at_most("http.max_batch_body_bytes", batch, 64 << 20)?;
    within("http.max_head_bytes", http.max_head_bytes.into(), 8_192, 1 << 20)?;
    let largest = batch + u64::from(http.max_head_bytes);
    not_below("http.max_request_memory_bytes", http.max_request_memory_bytes, "the largest batch with its head", largest)?;
    match http.admin_names.iter().find(|name| name.is_empty() || !name.chars().all(|c| c.is_ascii_alphanumeric() || "-._".contains(c))) {
        Some(name) => refuse("http.admin_names", format!("must be names of hosts, without scheme and port; one is {name:?}")),
        None => Ok(()),
    }
}

fn tls(config: &Config) -> Checked {
    match (&config.tls.certificate, &config.tls.key) {
        (Some(_), None) => refuse("tls.key", "must be set together with tls.certificate"),
        (None, Some(_)) => refuse("tls.certificate", "must be set together with tls.key"),
        (None, None) if config.tls.only => refuse("tls.only", "needs tls.certificate and tls.key"),
        _ => Ok(()),
    }
}

fn access(config: &Config) -> Checked {
    if config.access.required && config.access.secret_file.is_none() {
        return refuse("access.required", "needs access.secret_file");
    }
    Ok(())
}

fn log(config: &Config) -> Checked {
    match config.log.filter.parse::<tracing_subscriber::EnvFilter>() {
        Ok(_) => Ok(()),
        Err(error) => refuse("log.filter", format!("must be a filter such as `info,holdfast_raft=debug`: {error}")),
    }
}

fn refuse(key: impl Into<String>, reason: impl Into<String>) -> Checked {
    Err(Flaw::new(key, reason))
}

fn at_least(key: &str, value: u64, least: u64) -> Checked {
    if value < least { refuse(key, format!("must be {least} or more; it is {value}")) } else { Ok(()) }
}

fn at_most(key: &str, value: u64, most: u64) -> Checked {
    if value > most { refuse(key, format!("must be {most} or less; it is {value}")) } else { Ok(()) }
}

fn within(key: &str, value: u64, least: u64, most: u64) -> Checked {
    at_least(key, value, least)?;
    at_most(key, value, most)
}

fn above(key: &str, value: u64, other: &str, bound: u64) -> Checked {
    if value <= bound { refuse(key, format!("must be greater than {other} ({bound}); it is {value}")) } else { Ok(()) }
}

fn not_below(key: &str, value: u64, other: &str, bound: u64) -> Checked {
    if value < bound { refuse(key, format!("must be at least {other} ({bound}); it is {value}")) } else { Ok(()) }
}

fn not_above(key: &str, value: u64, other: &str, bound: u64) -> Checked {
    if value > bound { refuse(key, format!("must be at most {other} ({bound}); it is {value}")) } else { Ok(()) }
}
