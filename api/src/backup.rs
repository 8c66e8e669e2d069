//! Backups of a running cluster.

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use crate::{HistoryGap, whole};

/// Query of `POST /v1/backup` and `POST /v1/backup/base`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct BackupQuery {
    /// Accept a backup from a node that lacks a part of the history of orders. Without it such a node answers `stale`.
    #[serde(default)]
    pub may_lack_orders: bool,
}

/// Query of `POST /v1/backup/log`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
#[non_exhaustive]
pub struct BackupLogQuery {
    /// Log index of the entry before the first one that is wanted. Default: 0.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::parameter")]
    pub after: Option<u64>,
}

/// Body of `POST /v1/backup/reader`: where a continuous backup is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct BackupReader {
    /// A random number. A call replaces the earlier ones with this number.
    #[serde(deserialize_with = "whole::number")]
    pub id: u32,
    /// Log index of the last entry that it has. Default: the last that the node has applied.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::value")]
    #[schema(value_type = u64)]
    pub after: Option<u64>,
    /// How long the node shall keep the entries after that one. It keeps each for ten minutes at most.
    #[serde(deserialize_with = "whole::number")]
    pub keep_for_ms: u64,
    /// The room that its further bases will take. Send it only to a node that has named the backup's own file system.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::value")]
    #[schema(value_type = u64)]
    pub growth_bytes: Option<u64>,
}

/// Answer to `POST /v1/backup/reader`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct BackupSource {
    /// The node's cluster.
    pub cluster_id: String,
    /// The level that the node has applied.
    pub level: u16,
    /// Log index of the last entry that it has applied.
    pub applied: u64,
    /// Whether it still has the entries after the reader's last one.
    pub has_entries: bool,
    /// The digest of the state after the reader's last entry, as 32 hexadecimal digits. Absent unless the node still knows it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub digest: Option<String>,
    /// Whether only time has passed since that entry, so that the reader needs no new log file yet. A majority has confirmed that lately.
    #[serde(default)]
    pub is_idle: bool,
    /// The node's disk. Only on Linux.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub disk: Option<BackupDisk>,
}

/// What a backup must know of a node's disk, in case they share it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct BackupDisk {
    /// Identifies the machine and the file system, until the machine restarts.
    pub file_system: String,
    /// The disk counts as nearly full below this many free bytes.
    pub reserve_bytes: u64,
}

/// Body of `POST /v1/backup/receipts`: a backup is stored, and was checked.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct BackupReceipt {
    /// The cluster that it was made of.
    pub cluster_id: String,
    /// Log index of the last entry that a restore would have.
    #[serde(deserialize_with = "whole::number")]
    pub index: u64,
    /// The history that it lacks.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub gaps: Vec<HistoryGap>,
    /// Whether only a log file is new. The audit log leaves those out.
    #[serde(default)]
    pub of_log: bool,
}

/// Answer to `POST /v1/backup/receipts`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct BackupRecorded {
    /// False if the backup has a gap that no operator has accepted.
    pub recorded: bool,
}

impl BackupLogQuery {
    /// The entries after this index.
    pub fn new(after: u64) -> Self {
        Self { after: Some(after) }
    }
}

impl BackupReader {
    /// A reader at this index.
    pub fn new(id: u32, after: Option<u64>, keep_for_ms: u64) -> Self {
        Self { id, after, keep_for_ms, growth_bytes: None }
    }
}

impl BackupSource {
    /// The answer of a node.
    pub fn new(cluster_id: String, level: u16, applied: u64, has_entries: bool) -> Self {
        Self { cluster_id, level, applied, has_entries, digest: None, is_idle: false, disk: None }
    }
}

impl BackupDisk {
    /// The disk of a node.
    pub fn new(file_system: String, reserve_bytes: u64) -> Self {
        Self { file_system, reserve_bytes }
    }
}

impl BackupReceipt {
    /// The receipt of a whole backup file.
    pub fn new(cluster_id: String, index: u64) -> Self {
        Self { cluster_id, index, gaps: Vec::new(), of_log: false }
    }
}

impl BackupRecorded {
    /// The answer of a node.
    pub fn new(recorded: bool) -> Self {
        Self { recorded }
    }
}
