//! The work of a continuous backup that may take minutes, and the removal of old files. All of it blocks.

use std::fs::{self, File};
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use holdfast_api::{BackupQuery, Time};
use holdfast_client::Client;
use holdfast_inventory::LogIndex;
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::monitor::CLUSTER_FILE;
use holdfast_node_cli::output;
use holdfast_raft::backup::{Folder, Manifest};
use holdfast_storage::ClusterId;
use tokio_util::sync::CancellationToken;

use super::nodes::{Nodes, refuse_other};
use crate::backup::download::{download, record};
use crate::backup::draft::{Draft, unwritable};
use crate::backup::losses;
use crate::limits::FOLLOW_USUAL_BASES;

pub(super) async fn take_base(client: &Client, nodes: &Nodes, folder: &Folder) -> Result<(), Failure> {
    let draft = Draft::in_folder(folder.path())?.sparing(nodes.reserve().for_base());
    download(client, BackupQuery::default(), &draft).await?;
    let (checked, manifest) = draft.check(Manifest::of_whole).map_err(|failure| match failure {
        Failure::Unsound(why) => Failure::Unsound(format!("{why}. If that repeats, restart the nodes one by one to rebuild their state")),
        other => other,
    })?;
    refuse_other(nodes.cluster(), manifest.cluster)?;
    if nodes.contradict(manifest.index, manifest.digest).await {
        return Err(Failure::Unsound(format!("the base of node {} was discarded, because most nodes have another state", manifest.node)));
    }
    let path = folder.base(manifest.index);
    checked.keep(&path)?;
    record(client, &manifest).await;
    output::line(&format!("{}: as of {}", path.display(), Time(manifest.clock.0)))
}

/// Gives up the oldest base and its log files, but only if the newest ones are still sound.
pub(super) fn make_room(folder: &Folder, stop: &CancellationToken) -> Result<(), Failure> {
    let files = folder.oldest_files();
    let is_sound = folder.newest_base().is_some_and(|base| folder.check_base(base).is_ok())
        && folder.chain().into_iter().all(|span| !stop.is_cancelled() && folder.check_log(span).is_ok());
    let Some(base) = files.first().filter(|_| is_sound) else { return Ok(()) };
    remove(folder, &files)?;
    losses::note_missing(folder, base, "the disk was full, so the older base and its log files were deleted")
}

/// The room that further bases will take, if they have the size of the newest.
pub(super) fn growth_bytes(folder: &Folder) -> u64 {
    let newest = folder.newest_base().and_then(|base| folder.base(base).metadata().ok());
    newest.map_or(0, |file| file.len()) * FOLLOW_USUAL_BASES.saturating_sub(folder.bases().len()).max(1) as u64
}

/// Deletes files of the folder, and the directories that they leave empty.
pub(super) fn remove(folder: &Folder, files: &[PathBuf]) -> Result<(), Failure> {
    for path in files {
        if let Some(error) = fs::remove_file(path).err().filter(|error| error.kind() != ErrorKind::NotFound) {
            return Err(Failure::Failed(format!("cannot delete {}: {error}", path.display())));
        }
        let logs = folder.path().join(Folder::LOGS);
        // Stops at the first directory that still has files.
        path.ancestors().skip(1).take_while(|above| above.starts_with(&logs)).try_for_each(fs::remove_dir).ok();
    }
    Ok(())
}

/// Keeps exactly one file `cluster-ID` in a folder that has a base. `behind` is the time since the folder last had every change, if known.
pub(super) fn name_cluster(folder: &Folder, cluster: ClusterId, behind: Option<Duration>) -> Result<(), Failure> {
    let name = format!("{CLUSTER_FILE}{cluster}");
    let Some(base) = folder.newest_base().filter(|_| behind.is_some() || !folder.others().contains(&name)) else { return Ok(()) };
    let is_of_another =
        |other: &&String| **other != name && other.strip_prefix(CLUSTER_FILE).is_some_and(|id| id.parse::<ClusterId>().is_ok());
    remove(folder, &folder.others().iter().filter(is_of_another).map(|other| folder.path().join(other)).collect::<Vec<_>>())?;
    let current_at = behind.map_or_else(|| folder.base(base).metadata()?.modified(), |behind| Ok(SystemTime::now() - behind));
    // Truncating the file would give it the present time for a moment.
    let open = || File::options().append(true).create(true).open(folder.path().join(&name));
    current_at.and_then(|at| open()?.set_modified(at)).map_err(|error| unwritable(folder.path(), &error))
}

/// The time since a base was written. `Err` has the distance if the clock was set back.
pub(super) fn age(folder: &Folder, base: LogIndex) -> Option<Result<Duration, Duration>> {
    Some(Path::metadata(&folder.base(base)).ok()?.modified().ok()?.elapsed().map_err(|ahead| ahead.duration()))
}
