//! Copies one log file from one node, unless that node has another history than the folder.
//!
//! A node shows the same history by its digest at the folder's end. If it has forgotten that, its file begins with the folder's last entry
//! instead, which must have the same cluster time. Another history reaches that index later, because it begins after the disks were put back.

use holdfast_api::{BackupLogQuery, BackupReceipt, BackupSource, ProblemType, Time};
use holdfast_client::Client;
use holdfast_inventory::LogIndex;
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::output;
use holdfast_node_cli::whole_file::{folder_of, sync_folder};
use holdfast_raft::backup::{FileEnd, Folder, LogHead, Span};
use holdfast_storage::{ClusterId, create_dir_durably};

use super::nodes::{Nodes, has_forgotten, refuse_other};
use crate::backup::draft::{Draft, unwritable};

/// Where the next log file begins.
#[derive(Clone, Copy)]
pub(super) struct Start {
    pub(super) after: LogIndex,
    /// The state there, if a file of the folder ends there.
    pub(super) state: Option<FileEnd>,
}

pub(super) enum Copied {
    /// The folder has the entries up to this one, the last that was acknowledged before the call. They took so many bytes.
    Through(LogIndex, u64),
    /// The node has not reached the start, or had another state there.
    OtherHistory,
    /// The node has forgotten its digest at the start, and its entry there is gone or proves nothing.
    Unproven,
}

/// Writes the entries after `start`, if there are any.
pub(super) async fn copy(
    (client, source): &(Client, BackupSource),
    nodes: &Nodes,
    folder: &Folder,
    start: Start,
) -> Result<Copied, Failure> {
    let repeated = start.state.filter(|_| has_forgotten(source, start.after));
    let after = LogIndex(start.after.0.saturating_sub(repeated.is_some().into()));
    let stream = match client.backup_log(BackupLogQuery::new(after.0)).await {
        Err(error) if error.problem().is_some_and(|problem| problem.pointer.as_deref() == Some("query/after")) => {
            return Ok(Copied::OtherHistory);
        }
        Err(error) if repeated.is_some() && error.problem().is_some_and(|problem| problem.kind() == Some(ProblemType::Stale)) => {
            return Ok(Copied::Unproven);
        }
        stream => stream?,
    };
    let draft = Draft::in_folder(folder.path())?.sparing(nodes.reserve());
    draft.fill(stream).await?;
    let (checked, (head, link)) = draft.check(LogHead::of_whole)?;
    refuse_other(nodes.cluster(), head.cluster)?;
    if head.after != after {
        return Err(Failure::Unsound(format!("node {} gave other entries than those after index {after}", head.node)));
    }
    let first_stamp = || LogHead::first_stamp(checked.open()?).map_err(|error| Failure::Unsound(error.to_string()));
    match (start.state, link.continues) {
        (Some(own), _) if repeated.is_some() && first_stamp()? != Some(own.clock) => return Ok(Copied::Unproven),
        _ if repeated.is_some() => {}
        (Some(own), Some(continues)) if own.digest != continues => return Ok(Copied::OtherHistory),
        (Some(_), None) => {
            return Err(Failure::Failed(format!("node {} no longer knows its state at index {after}", head.node)));
        }
        _ if head.through == after => return Ok(Copied::Through(after, 0)),
        _ => {}
    }
    if nodes.contradict(head.through, head.digest).await {
        return Err(Failure::Unsound(format!("a log file of node {} was discarded, because most nodes have another state", head.node)));
    }
    let (span, time) = (Span { after, through: head.through }, Time(head.clock.0).to_string());
    let path = match time.split_once('T').and_then(|(day, rest)| Some((day, rest.get(..2)?))) {
        Some((day, hour)) => folder.filed_log(span, day, hour),
        None => folder.log(span),
    };
    create_dir_durably(folder_of(&path), 0o700).map_err(|error| unwritable(&path, &error))?;
    checked.keep(&path)?;
    Ok(Copied::Through(head.through, path.metadata()?.len()))
}

/// Lets the cluster record that a restore of the folder would have all changes up to `through`.
pub(super) async fn record(client: &Client, cluster: ClusterId, folder: &Folder, through: LogIndex) -> Result<(), Failure> {
    // An earlier round may have renamed the newest file, and then failed to sync its directory.
    let newest = folder.logs().last().map(|span| folder.log(*span));
    for directory in [folder.path()].into_iter().chain(newest.as_deref().map(folder_of).filter(|directory| directory.exists())) {
        sync_folder(directory).map_err(|error| unwritable(directory, &error))?;
    }
    let mut receipt = BackupReceipt::new(cluster.to_string(), through.0);
    receipt.of_log = true;
    // Not an error: the next node would give the same entries again.
    if let Err(error) = client.record_backup(&receipt).await {
        output::warning(&format!("warning: the cluster may not have recorded a log file: {}", Failure::from(error).detail()));
    }
    Ok(())
}
