//! Whether each backup and each webhook sender that has ever reported still keeps up.

use holdfast_client::api::{Monitor, MonitorKind};

use super::{ClusterState, Finding};
use crate::output::word;

/// The overdue monitors of this kind.
pub(super) fn overdue(state: &ClusterState, kind: MonitorKind) -> Vec<Finding> {
    of_kind(state, kind).filter_map(finding).collect()
}

/// Findings for off-site copies that have never succeeded, but are not overdue yet.
pub(super) fn first_copies(state: &ClusterState) -> Vec<Finding> {
    let first = of_kind(state, MonitorKind::Offsite).filter(|monitor| monitor.done_at.is_none() && !monitor.overdue);
    let problem = |monitor: &Monitor| format!("the copy {} at another site has not succeeded yet", monitor.name);
    first.map(|monitor| Finding::unchecked(problem(monitor), "wait for its first run, or read `journalctl -u holdfast-restic`")).collect()
}

pub(super) fn of_kind(state: &ClusterState, kind: MonitorKind) -> impl Iterator<Item = &Monitor> {
    state.health.iter().flat_map(|health| &health.monitors).filter(move |monitor| monitor.kind == kind)
}

fn finding(monitor: &Monitor) -> Option<Finding> {
    let (problem, fix) = monitor.trouble()?;
    Some(Finding::fault(problem, format!("{fix}. If it is gone for good: `holdfast monitor remove {}`", word(&monitor.name))))
}
