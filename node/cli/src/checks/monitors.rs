//! Whether each backup and each webhook sender that has ever reported still keeps up.

use holdfast_client::api::{Monitor, MonitorKind};

use super::{ClusterState, Finding};
use crate::output::word;

/// The overdue monitors of this kind.
pub(super) fn overdue(state: &ClusterState, kind: MonitorKind) -> Vec<Finding> {
    of_kind(state, kind).filter(|monitor| monitor.overdue).map(finding).collect()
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

fn finding(monitor: &Monitor) -> Finding {
    let (name, done) = (&monitor.name, monitor.done_at.map_or_else(|| "the start".to_owned(), |at| at.to_string()));
    let (problem, fix) = match monitor.kind {
        MonitorKind::BackupCheck if monitor.due_at.0 == 0 => (
            format!("the backup {name} has lost a part, so some earlier times cannot be restored"),
            "`holdfast restore --check` on its folder names the files: docs/operating/alerts.md#holdfastbackupdamaged",
        ),
        MonitorKind::BackupCheck => {
            (format!("the backup {name} has not read its files back since {done}"), "read `journalctl -u holdfast-backup`")
        }
        MonitorKind::BackupBase => (format!("the backup {name} has got no new base since {done}"), "read `journalctl -u holdfast-backup`"),
        MonitorKind::Offsite => (
            format!("the copy {name} at another site lacks the orders since {done}"),
            "read `journalctl -u holdfast-restic -u holdfast-backup`",
        ),
        MonitorKind::Webhook => (
            format!("the webhook sender {name} is dead or behind: it may not have sent the events since {done}"),
            "read `journalctl -u 'holdfast-webhook@*'`",
        ),
        _ => (format!("the backup {name} may lack the orders since {done}"), "read `journalctl -u holdfast-backup`"),
    };
    Finding::fault(problem, format!("{fix}. If it is gone for good: `holdfast monitor remove {}`", word(name)))
}
