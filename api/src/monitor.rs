//! Monitors: what backups and webhook senders report to the cluster, so that every node can tell when one of them is dead or behind.

use std::fmt;

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use crate::{Time, whole};

/// The work that a monitor watches.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum MonitorKind {
    /// The log files of a continuous backup.
    BackupLog,
    /// Its bases.
    BackupBase,
    /// The check of its files.
    BackupCheck,
    /// The copy of a backup at another site.
    Offsite,
    /// The events of a webhook sender.
    Webhook,
    /// A kind that this build does not know.
    #[serde(other)]
    Unknown,
}

/// The latest report of one kind of work by one program.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct Monitor {
    /// The work.
    pub kind: MonitorKind,
    /// The program that does it.
    pub name: String,
    /// The work is done up to this time; `null` if it has never succeeded.
    pub done_at: Option<Time>,
    /// The work is overdue after this time. The year 1970 means that it has failed.
    pub due_at: Time,
    /// Whether that time has passed.
    pub overdue: bool,
}

/// Body of `POST /v1/monitors/backup`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct BackupReport {
    /// The program that reports: 1 to 255 visible ASCII characters.
    #[schema(pattern = "^[!-~]{1,255}$")]
    pub name: String,
    /// Its work, each kind once at most. The kind `webhook` is refused.
    pub monitors: Vec<WorkReport>,
}

/// How far one kind of work is done.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct WorkReport {
    /// The work.
    pub kind: MonitorKind,
    /// It is done up to this long ago. Without it a known monitor keeps its times, and a new one begins to wait.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::value")]
    #[schema(value_type = u64)]
    pub age_ms: Option<u64>,
    /// It is overdue at this age.
    #[serde(deserialize_with = "whole::number")]
    #[schema(minimum = 1, maximum = 31_622_400_000_u64)]
    pub within_ms: u64,
    /// Whether it is overdue now, whatever its age.
    #[serde(default)]
    pub failed: bool,
}

/// Body of `POST /v1/monitors/webhook`. The node looks up the age of the first event that the receiver lacks.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct WebhookReport {
    /// The sender: 1 to 255 visible ASCII characters.
    #[schema(pattern = "^[!-~]{1,255}$")]
    pub name: String,
    /// The cluster whose feed it sends.
    pub cluster_id: String,
    /// The id of the first event that the receiver may lack, such as `13-0`.
    #[schema(pattern = "^[0-9]{1,19}-[0-9]{1,5}$")]
    pub next: String,
    /// The sender is overdue when an event has waited this long, or when it has not reported for as long.
    #[serde(deserialize_with = "whole::number")]
    #[schema(minimum = 1, maximum = 31_622_400_000_u64)]
    pub within_ms: u64,
    /// Whether the sender also sends the events of `sales=true`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub sales: bool,
    /// Whether the sender also sends the events of `refunds=true`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub refunds: bool,
}

/// Query of `DELETE /v1/monitors`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
#[non_exhaustive]
pub struct MonitorQuery {
    /// The program whose monitors are removed.
    #[serde(default)]
    #[param(required = true, pattern = "^[!-~]{1,255}$")]
    pub name: String,
}

/// Answer to a report, and to a removal.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct MonitorsChanged {
    /// Whether a monitor has changed.
    pub changed: bool,
}

impl MonitorKind {
    /// Its name in JSON and in metrics.
    pub fn name(self) -> &'static str {
        match self {
            Self::BackupLog => "backup-log",
            Self::BackupBase => "backup-base",
            Self::BackupCheck => "backup-check",
            Self::Offsite => "offsite",
            Self::Webhook => "webhook",
            Self::Unknown => "unknown",
        }
    }
}

impl fmt::Display for MonitorKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl Monitor {
    /// If the work is overdue: what that means, and what an operator can do.
    pub fn trouble(&self) -> Option<(String, &'static str)> {
        let (name, done) = (&self.name, self.done_at.map_or_else(|| "the start".to_owned(), |at| at.to_string()));
        let trouble = match self.kind {
            MonitorKind::BackupCheck if self.due_at.0 == 0 => (
                format!("the backup {name} has lost a part, so some earlier times cannot be restored"),
                "`holdfast restore --check` on its folder names the files: docs/operating/alerts.md#holdfastbackupdamaged",
            ),
            MonitorKind::BackupCheck => {
                (format!("the backup {name} has not read its files back since {done}"), "read `journalctl -u holdfast-backup`")
            }
            MonitorKind::BackupBase => {
                (format!("the backup {name} has got no new base since {done}"), "read `journalctl -u holdfast-backup`")
            }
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
        self.overdue.then_some(trouble)
    }

    /// A monitor as it is `now`.
    pub fn new(kind: MonitorKind, name: String, done_at: Option<Time>, due_at: Time, now: Time) -> Self {
        Self { kind, name, done_at, due_at, overdue: now.0 > due_at.0 }
    }
}

impl BackupReport {
    /// The report of this program.
    pub fn new(name: String, monitors: Vec<WorkReport>) -> Self {
        Self { name, monitors }
    }
}

impl WorkReport {
    /// Work that has not failed.
    pub fn new(kind: MonitorKind, age_ms: Option<u64>, within_ms: u64) -> Self {
        Self { kind, age_ms, within_ms, failed: false }
    }
}

impl WebhookReport {
    /// The report of a sender at this position.
    pub fn new(name: String, cluster_id: String, next: String, within_ms: u64) -> Self {
        Self { name, cluster_id, next, within_ms, sales: false, refunds: false }
    }
}

impl MonitorsChanged {
    /// The answer of a node.
    pub fn new(changed: bool) -> Self {
        Self { changed }
    }
}
