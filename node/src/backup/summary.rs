//! What the commands print about a backup.

use std::path::Path;

use holdfast_api::Time;
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::output;
use holdfast_raft::backup::{LogEnd, Manifest};
use serde::Serialize;

/// A backup file.
#[derive(Serialize)]
pub(super) struct Summary {
    file: String,
    bytes: u64,
    cluster_id: String,
    node: u64,
    index: u64,
    as_of: Time,
    level: u16,
    /// First and last index of each missing part of the history.
    gaps: Vec<[u64; 2]>,
    /// Of a stopped node only.
    log_end: Option<LogEnd>,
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
            level: manifest.level.0,
            gaps: manifest.gaps.iter().map(|gap| [gap.from.0.0, gap.through.0]).collect(),
            log_end: manifest.log_end,
        })
    }

    pub(super) fn show(&self, json: bool) -> Result<(), Failure> {
        if json { output::json(self) } else { output::fields(&self.fields()) }
    }

    pub(super) fn fields(&self) -> Vec<(&'static str, String)> {
        let gaps: Vec<String> = self.gaps.iter().map(|[from, through]| format!("{from} to {through}")).collect();
        let mut fields = vec![
            ("backup", format!("{}, {} bytes, all checksums right", self.file, self.bytes)),
            ("made of", format!("node {} of cluster {}, at level {}", self.node, self.cluster_id, self.level)),
            ("as of", format!("{}, index {}", self.as_of, self.index)),
            ("history", if gaps.is_empty() { "whole".into() } else { format!("INCOMPLETE: it lacks index {}", gaps.join(", ")) }),
        ];
        fields.extend(self.log_end.map(|LogEnd { term, leader, index }| {
            ("log ends", format!("term {term}, leader {leader}, index {index}; the node was stopped, and may lack the newest orders"))
        }));
        fields
    }
}
