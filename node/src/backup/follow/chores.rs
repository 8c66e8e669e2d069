//! The work of a continuous backup that may take minutes, and the removal of old files. All of it blocks.

use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use holdfast_api::{BackupQuery, Time};
use holdfast_client::Client;
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::output;
use holdfast_raft::backup::{BackupError, Folder, Manifest};
use holdfast_storage::ClusterId;
use tokio_util::sync::CancellationToken;

use super::nodes::refuse_other;
use crate::backup::download::download;
use crate::backup::draft::{Draft, unwritable};

pub(super) async fn take_base(client: &Client, cluster: Option<ClusterId>, folder: &Folder) -> Result<(), Failure> {
    let draft = Draft::in_folder(folder.path())?;
    let recorded = download(client, BackupQuery::default(), &draft).await?;
    let (checked, manifest) = draft.check(Manifest::of_whole)?;
    // Nodes before 0.5.0 name their cluster only in the file.
    refuse_other(cluster.or_else(|| folder.cluster().ok()?), manifest.cluster)?;
    let path = folder.base(manifest.index);
    checked.keep(&path)?;
    recorded.record(client, &manifest).await;
    output::line(&format!("{}: as of {}, at level {}", path.display(), Time(manifest.clock.0), manifest.level))
}

/// Reads the newest base and the log files after it, and sets unreadable ones aside. Returns whether all are sound.
pub(super) fn check(folder: &Folder, stop: &CancellationToken) -> Result<bool, Failure> {
    let Some(base) = folder.newest_base() else { return Ok(false) };
    let mut is_sound = keep_if_sound(&folder.base(base), folder.check_base(base))?;
    for span in folder.chain() {
        if stop.is_cancelled() {
            return Ok(false);
        }
        is_sound &= keep_if_sound(&folder.log(span), folder.check_log(span))?;
    }
    Ok(is_sound)
}

fn keep_if_sound(path: &Path, checked: Result<(), BackupError>) -> Result<bool, Failure> {
    match checked {
        Ok(()) => Ok(true),
        // A restore could not use it either, whatever the cause.
        Err(error) if path.exists() => {
            let aside = path.with_extension("damaged");
            fs::rename(path, &aside).map_err(|error| unwritable(&aside, &error))?;
            output::warning(&format!("warning: {} no longer counts, and you may delete it: {error}", aside.display()));
            Ok(false)
        }
        Err(error) => Err(Failure::Failed(format!("cannot check {}: {error}", path.display()))),
    }
}

/// Gives up the older base and its log files, but only if the newer ones are still sound.
pub(super) fn make_room(folder: &Folder, stop: &CancellationToken) -> Result<(), Failure> {
    if check(folder, stop)? {
        remove(&folder.expired(1))?;
        output::warning(
            "warning: the disk was full, so the older base and its log files were deleted. The folder needs room for three bases",
        );
    }
    Ok(())
}

/// Deletes files of the folder.
pub(super) fn remove(files: &[PathBuf]) -> Result<(), Failure> {
    files.iter().try_for_each(|path| match fs::remove_file(path) {
        Err(error) if error.kind() != ErrorKind::NotFound => Err(Failure::Failed(format!("cannot delete {}: {error}", path.display()))),
        _ => Ok(()),
    })
}
