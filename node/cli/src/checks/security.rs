//! Whether callers need keys, and whether all traffic is encrypted and stays so.

use std::fmt;
use std::time::Duration;

use holdfast_client::api::{AccessMode, Time};
use holdfast_inventory::Level;
use serde::Serialize;

use super::{ClusterState, Finding};
use crate::limits::DOCTOR_CERTIFICATE_LEFT;

/// Whether the nodes talk to each other by TLS.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum PeerTraffic {
    Encrypted,
    /// The nodes use TLS, but would still accept plaintext from an older build.
    PlainAllowed,
    /// Some traffic is plaintext, because a member runs an older build without TLS between nodes.
    PartlyPlain,
    /// Traffic is plaintext, because no cluster secret is configured or the answering node runs an older build without TLS between nodes.
    Plain,
    /// The health of the members could not be read.
    Unknown,
}

pub(crate) fn peer_traffic(state: &ClusterState) -> PeerTraffic {
    let is_below = state.cluster.level < Level::PEERS_NEED_TLS.0;
    if state.facts().next().is_none() {
        return if is_below && state.is_older { PeerTraffic::Plain } else { PeerTraffic::Unknown };
    }
    if !state.with(|facts| !facts.has_cluster_secret).is_empty() {
        PeerTraffic::Plain
    } else if is_below && state.unknown().into_iter().any(|node| !state.is_down(node)) {
        PeerTraffic::PartlyPlain
    } else if state.with(|facts| !facts.peers_encrypted).is_empty() {
        PeerTraffic::Encrypted
    } else {
        PeerTraffic::PlainAllowed
    }
}

impl fmt::Display for PeerTraffic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Encrypted => "encrypted",
            Self::PlainAllowed => "encrypted, but plain is accepted until `holdfast level raise`",
            Self::PartlyPlain => "plain with the nodes that run an older build",
            Self::Plain => "plain",
            Self::Unknown => "unknown",
        })
    }
}

pub(super) fn access(state: &ClusterState) -> Vec<Finding> {
    const FIX: &str = "give the callers keys, then `holdfast access keys`: docs/operating/access.md";
    const OPEN: &str = "no key is needed, so anybody who connects can order, read buyers' names and change the stock";
    if state.facts().next().is_some() {
        let open = Finding::on(&state.with(|facts| facts.access != AccessMode::Keys), OPEN, FIX);
        return open.into_iter().chain(Finding::unknown(state)).collect();
    }
    // A node of an older build does not report each member's access mode, so use the mode in the cluster's policy. If there is no policy
    // below level 3, the cluster is open, because authentication needs that level.
    match state.access.as_ref().map(|access| access.mode) {
        Some(AccessMode::Keys) => Vec::new(),
        None if state.cluster.level >= Level::ACCESS_POLICY.0 => Finding::unknown(state),
        _ => vec![Finding::fault(OPEN, FIX)],
    }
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
    const PLAIN: &str = "buyers' names pass between nodes in plain text";
    Some(match peer_traffic(state) {
        PeerTraffic::Encrypted | PeerTraffic::Unknown => return None,
        PeerTraffic::PlainAllowed => {
            Finding::fault("the nodes still accept plain connections from each other, which show buyers' names", "`holdfast level raise`")
        }
        PeerTraffic::Plain if state.facts().next().is_some() => Finding::fault(
            format!("there is no cluster secret, so {PLAIN}, and anybody can pose as a node"),
            "`openssl rand -hex 32 > cluster.secret`, name it in `cluster.secret_file` on all nodes, stop all, and start all",
        ),
        PeerTraffic::Plain | PeerTraffic::PartlyPlain => {
            Finding::fault(format!("an older build runs, so {PLAIN}"), "upgrade every node, then `holdfast level raise`")
        }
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
