//! Downloads a backup from a running cluster, and lets the cluster record it once it is stored.

use holdfast_api::{BackupQuery, BackupReceipt, HistoryGap, ProblemType};
use holdfast_client::{Client, ClientError};
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::output;
use holdfast_raft::backup::Manifest;

use super::draft::Draft;

const NEEDS_MAJORITY: &str = "A backup needs a majority of the nodes. If that is lost for good, stop a node that is left, and back it up with \
                              --data DIR --may-lack-orders";

const CHECK_ADDRESSES: &str = "Check that the nodes run, and that --admin or HOLDFAST_ADMIN has their admin addresses";

pub(super) async fn download(client: &Client, query: BackupQuery, draft: &Draft) -> Result<(), Failure> {
    draft.fill(client.backup_base(query).await.map_err(explained)?).await
}

fn explained(error: ClientError) -> Failure {
    match &error {
        ClientError::Unavailable { problem, detail } => {
            let reason = problem.as_ref().map_or(detail.as_str(), |problem| &problem.detail).trim_end_matches('.');
            let advice = match problem.as_ref().map(|problem| problem.kind()) {
                None => format!(". {CHECK_ADDRESSES}"),
                Some(Some(ProblemType::NoLeader)) => format!(". {NEEDS_MAJORITY}"),
                // Any other refusal has its own advice.
                Some(_) => String::new(),
            };
            Failure::Failed(format!("no node gave a backup: {reason}{advice}"))
        }
        _ => error.into(),
    }
}

/// Lets the cluster record a backup. Call it when the file has its name. A failure does not spoil the backup.
pub(super) async fn record(client: &Client, manifest: &Manifest) {
    let mut receipt = BackupReceipt::new(manifest.cluster.to_string(), manifest.index.0);
    receipt.gaps = manifest.gaps.iter().map(|gap| HistoryGap::new(gap.from.0.0, gap.through.0, None)).collect();
    if let Err(error) = client.record_backup(&receipt).await {
        output::warning(&format!(
            "warning: the backup is written, but the cluster may not have recorded it: {}",
            Failure::from(error).detail()
        ));
    }
}
