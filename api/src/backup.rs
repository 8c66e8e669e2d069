//! Backups of a running cluster.

use serde::{Deserialize, Serialize};
use utoipa::IntoParams;

/// Query of `POST /v1/backup`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
pub struct BackupQuery {
    /// Accept a backup from a node that lacks a part of the history of orders. Without it such a node answers `stale`.
    #[serde(default)]
    pub may_lack_orders: bool,
}
