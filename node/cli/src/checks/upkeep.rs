//! Checks the cluster's maintenance: the last upgrade is finished, the nodes' settings agree, backups are recent, and erased texts are scrubbed.

use std::fmt;
use std::time::Duration;

use holdfast_client::api::Time;
use serde::Serialize;

use super::{ClusterState, Finding};
use crate::limits::DOCTOR_BACKUP_AGE;

/// A node whose files may still have the texts of an erased buyer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Unscrubbed {
    node: u64,
    /// Whether the Raft log or the snapshots may still have erased texts.
    log: bool,
    /// Whether the order log may still have erased texts.
    orders: bool,
}

pub(crate) fn unscrubbed(state: &ClusterState) -> Vec<Unscrubbed> {
    let all = state.facts().map(|(node, facts)| Unscrubbed { node, log: facts.log_unscrubbed, orders: facts.orders_unscrubbed });
    all.filter(|node| node.log || node.orders).collect()
}

impl Unscrubbed {
    fn parts(self) -> &'static str {
        match (self.log, self.orders) {
            (true, true) => "Raft log and order log",
            (true, false) => "Raft log",
            (false, _) => "order log",
        }
    }
}

impl fmt::Display for Unscrubbed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "node {} ({})", self.node, self.parts())
    }
}

pub(super) fn scrub(state: &ClusterState) -> Vec<Finding> {
    if state.health.as_ref().is_some_and(|health| health.last_erasure.is_none()) {
        return Vec::new();
    }
    let finding = |dirty: Unscrubbed| {
        let node = dirty.node;
        let fix = format!(
            "it cleans that within a day, or at once after `systemctl restart holdfast@{node}`; `holdfast status` names damaged files that it keeps"
        );
        Finding::fault(format!("node {node}: the texts of erased or dropped orders can still be read in its {}", dirty.parts()), fix)
    };
    let on_schedule = state.with(|facts| facts.is_scrubbing_drop);
    unscrubbed(state).into_iter().filter(|dirty| !on_schedule.contains(&dirty.node)).map(finding).chain(Finding::unknown(state)).collect()
}

pub(super) fn level(state: &ClusterState) -> Vec<Finding> {
    let troubles = state.health.iter().flat_map(|health| health.upgrade_troubles(state.cluster.level));
    // A silent member is among the unknown ones.
    let troubles = troubles.filter_map(|(member, problem, fix)| {
        Some(if member.facts.as_ref()?.holds_upgrade { Finding::risk(problem, fix) } else { Finding::fault(problem, fix) })
    });
    let unsealed = Finding::on(
        &state.with(|facts| !facts.is_journaled),
        "its history from before the upgrade is not sealed yet, so a power cut in a rush can destroy the history of acknowledged orders",
        "wait a minute. If `holdfast status` says that history cannot be sealed, make room on its disk",
    );
    troubles.chain(unsealed).chain(Finding::unknown(state)).collect()
}

pub(super) fn settings(state: &ClusterState) -> Vec<Finding> {
    let differing = state.facts().filter(|(_, facts)| !facts.differing_settings.is_empty()).map(|(node, facts)| {
        Finding::fault(
            format!(
                "node {node}: its file has values that do not count, as the cluster has others: {}",
                facts.differing_settings.join(", ")
            ),
            "`holdfast settings show` has those that count. Change them with `holdfast settings set`, or correct the file and restart",
        )
    });
    differing.chain(Finding::unknown(state)).collect()
}

/// Checks the age of the last backup. It uses the later of local time and cluster time, so that a slow clock cannot hide an old backup.
pub(super) fn backup(state: &ClusterState, now: Time) -> Vec<Finding> {
    let now = Time(state.health.as_ref().and_then(|health| health.now).map_or(now.0, |cluster| cluster.0.max(now.0)));
    let problem = match state.facts().map(|(_, facts)| facts.last_backup_at.map(|at| at.0)).max() {
        None => return Finding::unknown(state),
        Some(None) => "the cluster knows of no backup, so losing its disks would lose every order".to_owned(),
        Some(Some(at)) if Duration::from_millis(now.0.saturating_sub(at)) <= DOCTOR_BACKUP_AGE => return Vec::new(),
        Some(Some(at)) => format!("the last backup is of {}, so losing the disks would lose every later order", Time(at)),
    };
    vec![Finding::fault(
        problem,
        "`holdfast backup --out FILE` now, and keep `holdfast backup --follow DIR` running: docs/operating/backup.md",
    )]
}
