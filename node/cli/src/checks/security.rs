//! Whether callers need keys, and whether all traffic is encrypted and stays so.

use std::fmt;
use std::time::Duration;

use holdfast_client::api::{AccessMode, Time};
use serde::Serialize;

use super::{ClusterState, Finding};
use crate::limits::DOCTOR_CERTIFICATE_LEFT;

/// Whether the nodes talk to each other by TLS.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum PeerTraffic {
    Encrypted,
    /// Traffic is plaintext, because no cluster secret is configured.
    Plain,
    /// The health of the members could not be read.
    Unknown,
}

pub(crate) fn peer_traffic(state: &ClusterState) -> PeerTraffic {
    if state.facts().next().is_none() {
        PeerTraffic::Unknown
    } else if state.with(|facts| !facts.has_cluster_secret).is_empty() {
        PeerTraffic::Encrypted
    } else {
        PeerTraffic::Plain
    }
}

impl fmt::Display for PeerTraffic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Encrypted => "encrypted",
            Self::Plain => "plain",
            Self::Unknown => "unknown",
        })
    }
}

pub(super) fn access(state: &ClusterState) -> Vec<Finding> {
    const FIX: &str = "give the callers keys, then `holdfast access keys`: docs/operating/access.md";
    const OPEN: &str = "no key is needed, so anybody who connects can order, read buyers' names and change the stock";
    let open = Finding::on(&state.with(|facts| facts.access != AccessMode::Keys), OPEN, FIX);
    open.into_iter().chain(Finding::unknown(state)).collect()
}

pub(super) fn traffic(state: &ClusterState) -> Vec<Finding> {
    let findings = [
        Finding::on(
            &state.with(|facts| facts.certificate_ends_at.is_none()),
            "no TLS, so keys and buyers' names can be read on their way from callers",
            "set `tls.certificate` and `tls.key`, and restart the nodes one by one: docs/operating/tls.md",
        ),
        Finding::on(
            &state.with(|facts| facts.certificate_ends_at.is_some() && !facts.tls_only),
            "plain HTTP is accepted too, so a caller with http:// gives its key away",
            "set `tls.only = true`, and restart the nodes one by one",
        ),
        between_nodes(state),
        Finding::on(
            &state.with(|facts| facts.accepts_other_secret),
            "a second cluster secret is accepted, so anybody who has that one can pose as a node",
            "finish the rotation: first every node must run with the new secret in `cluster.secret_file`, and only then remove \
             `cluster.other_secret_file`. The rounds are in docs/operating/tls.md",
        ),
    ];
    findings.into_iter().flatten().chain(Finding::unknown(state)).collect()
}

fn between_nodes(state: &ClusterState) -> Option<Finding> {
    (peer_traffic(state) == PeerTraffic::Plain).then(|| {
        Finding::fault(
            "there is no cluster secret, so buyers' names pass between nodes in plain text, and anybody can pose as a node",
            "`openssl rand -hex 32 > cluster.secret`, name it in `cluster.secret_file` on all nodes, stop all, and start all",
        )
    })
}

pub(super) fn certificates(state: &ClusterState, now: Time) -> Vec<Finding> {
    let mut findings = Finding::unknown(state);
    for (node, end) in state.facts().filter_map(|(node, facts)| Some((node, facts.certificate_ends_at?))) {
        if Duration::from_millis(end.0.saturating_sub(now.0)) < DOCTOR_CERTIFICATE_LEFT {
            let what = if end.0 <= now.0 {
                format!("ended at {end}, so callers refuse it")
            } else {
                format!("ends at {end}, and callers then refuse it")
            };
            let fix = format!(
                "`holdfast enroll --renew {node}`, or ask the authority that signed it, and copy the file to the node. For all nodes at \
                 once, or if the authority ends: docs/operating/tls.md#renew-it"
            );
            findings.push(Finding::fault(format!("node {node}: its certificate {what}"), fix));
        }
    }
    findings.extend(Finding::on(
        &state.with(|facts| facts.tls_files_unusable),
        "the certificate or key on disk cannot be used, so a restart would fail or callers would refuse the node",
        "copy both files again; `journalctl -u holdfast@ID` says what is wrong",
    ));
    findings
}
