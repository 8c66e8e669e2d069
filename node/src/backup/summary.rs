//! What the commands print about a backup.

use std::path::Path;

use holdfast_api::{HistoryBegin, Time};
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::output;
use holdfast_raft::backup::{Backup, LogEnd, Manifest};
use serde::Serialize;

use super::cost::{self, Later, TimeSpan};
use super::now;

/// A backup file, or a base with the log files after it.
#[derive(Serialize)]
pub(super) struct Summary {
    file: String,
    bytes: u64,
    cluster_id: String,
    node: u64,
    index: u64,
    as_of: Time,
    /// By this machine's clock.
    age_ms: u64,
    level: u16,
    /// First and last index of each missing part of the history.
    gaps: Vec<[u64; 2]>,
    /// Known only if the state was read.
    #[serde(skip_serializing_if = "Option::is_none")]
    history_begin: Option<HistoryBegin>,
    #[serde(skip)]
    is_state_read: bool,
    /// Of a stopped node only.
    log_end: Option<LogEnd>,
    #[serde(skip_serializing_if = "Option::is_none")]
    folder: Option<FolderSummary>,
}

/// What the folder of a continuous backup adds to its base.
#[derive(Serialize)]
pub(super) struct FolderSummary {
    pub(super) log_files: usize,
    pub(super) log_bytes: u64,
    /// The files that were refused, each with the reason.
    pub(super) unused: Vec<String>,
    /// Why it may lack orders that are wanted.
    pub(super) lacks: Option<String>,
    /// What the continuous backup has set aside or missed.
    pub(super) losses: Vec<String>,
    /// An entry of the audit log at exactly the time of `--until`, which may be the mistake to undo.
    pub(super) included_act: Option<String>,
    pub(super) left_out: Option<Later>,
    /// Only from `--check`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) spans: Vec<TimeSpan>,
}

impl Summary {
    pub(super) fn of(file: &Path, manifest: &Manifest) -> Result<Self, Failure> {
        Ok(Self {
            file: file.display().to_string(),
            bytes: file.metadata()?.len(),
            cluster_id: manifest.cluster.to_string(),
            node: manifest.node.0,
            index: manifest.index.0,
            as_of: Time(manifest.clock.0),
            age_ms: (now() - manifest.clock).0,
            level: manifest.level.0,
            gaps: manifest.gaps.iter().map(|gap| [gap.from.0.0, gap.through.0]).collect(),
            history_begin: None,
            is_state_read: false,
            log_end: manifest.log_end,
            folder: None,
        })
    }

    /// Of a backup whose state was read.
    pub(super) fn of_read(file: &Path, backup: &Backup) -> Result<Self, Failure> {
        let history_begin = backup.state.history_begin().map(|begin| HistoryBegin::new(begin.index.0, Time(begin.at.0)));
        Ok(Self { history_begin, is_state_read: true, ..Self::of(file, &backup.manifest)? })
    }

    pub(super) fn and_folder(self, folder: FolderSummary) -> Self {
        Self { folder: Some(folder), ..self }
    }

    pub(super) fn show(&self, json: bool) -> Result<(), Failure> {
        if json { output::json(self) } else { output::fields(&self.fields()) }
    }

    pub(super) fn fields(&self) -> Vec<(&'static str, String)> {
        let gaps: Vec<String> = self.gaps.iter().map(|[from, through]| format!("{from} to {through}")).collect();
        let has_lost = self
            .folder
            .as_ref()
            .is_some_and(|folder| TimeSpan::have_gap(&folder.spans) || !folder.unused.is_empty() || !folder.losses.is_empty());
        let kept = match self.history_begin {
            Some(begin) if has_lost => format!("begins at {begin}; older history was dropped, and THE FOLDER HAS LOST A PART"),
            Some(begin) => format!("begins at {begin}; older history was dropped"),
            None if has_lost => "whole at this time, but THE FOLDER HAS LOST A PART".into(),
            None if self.is_state_read => "whole".into(),
            None => "has no gaps".into(),
        };
        let mut fields = vec![
            ("backup", format!("{}, {} bytes, all checksums right", self.file, self.bytes)),
            ("made of", format!("node {} of cluster {}", self.node, self.cluster_id)),
            ("as of", format!("{}, index {}", self.as_of, self.index)),
            ("history", if gaps.is_empty() { kept } else { format!("INCOMPLETE: it lacks index {}", gaps.join(", ")) }),
        ];
        if self.is_state_read {
            fields.insert(3, ("age", cost::age(self.age_ms)));
        }
        fields.extend(self.log_end.map(|LogEnd { term, leader, index }| {
            ("log ends", format!("term {term}, leader {leader}, index {index}; the node was stopped, and may lack the newest orders"))
        }));
        if let Some(FolderSummary { log_files, log_bytes, unused, lacks, losses, included_act, left_out, spans }) = &self.folder {
            fields.insert(1, ("replayed", format!("{}, {log_bytes} bytes", output::counted(*log_files as u64, "log file"))));
            fields.extend(unused.iter().map(|reason| ("not used", reason.clone())));
            fields.extend(lacks.iter().map(|lacks| ("may lack", format!("LATER ORDERS: {lacks}"))));
            fields.extend(included_act.iter().map(|act| ("INCLUDES", act.clone())));
            fields.extend(left_out.iter().flat_map(Later::fields));
            fields.extend(spans.iter().map(TimeSpan::field));
            fields.extend(losses.iter().map(|loss| ("lost", loss.clone())));
        }
        fields
    }
}
