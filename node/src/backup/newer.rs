//! Refuses to restore a backup if a newer one is known. The older one lacks orders, and their units would be sold again.

use holdfast_api::Time;
use holdfast_node_cli::failure::Failure;
use holdfast_raft::backup::Manifest;

use crate::init::install::backup::{FOLDER, Kept};

/// Fails if one of these machines has a newer backup than the one that is restored.
pub(super) fn refuse_older(restored: &Manifest, kept: &[(String, Kept)]) -> Result<(), Failure> {
    let is_newer = |kept: &Kept| {
        if kept.cluster == restored.cluster.to_string() { kept.index > restored.index.0 } else { kept.as_of.0 > restored.clock.0 }
    };
    let Some((machine, Kept { cluster, as_of, .. })) = kept.iter().find(|(_, kept)| is_newer(kept)) else { return Ok(()) };
    Err(Failure::Failed(format!(
        "{machine} has A NEWER BACKUP in {FOLDER}: of cluster {cluster} as of {as_of}, while this one is as of {}. Nothing was written. \
         Restore that folder instead, or {}",
        Time(restored.clock.0),
        name_the_point(restored)
    )))
}

/// How an operator says that this very backup is meant.
pub(super) fn name_the_point(restored: &Manifest) -> String {
    format!("add --before {} if you mean this point", restored.index.0 + 1)
}

#[cfg(test)]
mod tests {
    use holdfast_inventory::{Level, LogIndex, NodeId, Stamp};
    use holdfast_storage::ClusterId;

    use super::*;

    #[test]
    fn a_newer_backup_of_the_cluster_or_of_another_is_named_with_the_way_out() {
        let (cluster, index, clock) = (ClusterId(1), LogIndex(50), Stamp(5_000));
        let manifest =
            Manifest { cluster, node: NodeId(1), index, clock, level: Level::NEWEST, digest: 0, gaps: Vec::new(), log_end: None };
        let judged = |cluster, index, as_of| {
            let kept = Kept { cluster: ClusterId(cluster).to_string(), index, as_of: Time(as_of) };
            refuse_older(&manifest, &[("a".into(), kept)]).err().map(|failure| failure.detail())
        };
        assert_eq!([judged(1, 50, 5_000), judged(2, 99, 4_000)], [None, None]);
        for refusal in [judged(1, 51, 5_000), judged(2, 1, 6_000)].map(Option::unwrap) {
            assert!(refusal.starts_with("a has A NEWER BACKUP") && refusal.contains("--before 51"), "{refusal}");
        }
    }
}
