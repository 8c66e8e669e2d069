//! Reads the folder back, so that damage is found while the cluster can still give a new base.
//!
//! Each pass reads the files that are new, whose size or time has changed, or that were last read a day ago. A damaged file is renamed.
//! The next round then sees a gap, and takes a new base if that gap is after the newest one.

use std::collections::BTreeMap;
use std::fs::File;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::Instant;

use holdfast_inventory::LogIndex;
use holdfast_node_cli::failure::Failure;
use holdfast_raft::backup::{BackupError, Folder, Link, Span};
use holdfast_storage::ClusterId;
use tokio_util::sync::CancellationToken;

use crate::backup::losses;
use crate::limits::FOLLOW_READ_EVERY;

/// What the earlier passes have read.
#[derive(Default)]
pub(super) struct Patrol {
    files: BTreeMap<PathBuf, Read>,
}

#[derive(Clone, Copy)]
struct Read {
    link: Link,
    /// The size, and the time of the last change, also of owner or mode.
    version: (u64, i64, i64),
    at: Instant,
}

#[derive(Clone, Copy)]
enum Name {
    Base(LogIndex),
    Log(Span),
}

impl Patrol {
    /// The newest base that the last pass has found sound.
    pub(super) fn newest_base(&self) -> Option<LogIndex> {
        self.files.values().filter(|read| read.link.after.is_none()).map(|read| read.link.through).max()
    }

    /// Checks every file of the listing. Blocks.
    pub(super) fn pass(&mut self, folder: &Folder, cluster: Option<ClusterId>, stop: &CancellationToken) -> Result<(), Failure> {
        let mut earlier = std::mem::take(&mut self.files);
        let bases = folder.bases().iter().map(|index| (folder.base(*index), Name::Base(*index)));
        let mut ends: BTreeMap<LogIndex, Link> = BTreeMap::new();
        let mut outcome = Ok(());
        for (path, name) in bases.chain(folder.logs().iter().map(|span| (folder.log(*span), Name::Log(*span)))) {
            let known = earlier.remove(&path);
            if stop.is_cancelled() {
                return Ok(());
            }
            let check = || match name {
                Name::Base(index) => folder.check_base(index),
                Name::Log(span) => folder.check_log(span),
            };
            let read = read(&path, known, check).and_then(|read| match read.link.after.and_then(|after| ends.get(&after)) {
                Some(before) if read.link.contradicts(before) => Err(BackupError::OtherHistory),
                _ if cluster.is_some_and(|cluster| cluster != read.link.cluster) => Err(BackupError::OtherHistory),
                _ => Ok(read),
            });
            match read {
                Ok(read) => {
                    ends.insert(read.link.through, read.link);
                    self.files.insert(path, read);
                }
                // It has expired since the listing.
                Err(_) if path.symlink_metadata().is_err() => {}
                Err(error) if is_lost(&error) => outcome = outcome.and(losses::set_aside(folder, &path, &error)),
                Err(error) => outcome = outcome.and(Err(Failure::Failed(format!("cannot check {}: {error}", path.display())))),
            }
        }
        let is_needed = |link: &Link| link.after.is_some() && folder.bases().first().is_some_and(|oldest| link.through > *oldest);
        earlier
            .iter()
            .filter(|(_, read)| is_needed(&read.link))
            .try_for_each(|(path, _)| losses::note_missing(folder, path, "it has vanished"))
            .and(outcome)
    }
}

/// Whether the file or its disk is at fault. It is not if this process lacks a permission or a descriptor, or is too old.
fn is_lost(error: &BackupError) -> bool {
    const EIO: i32 = 5;
    error.is_damage() || matches!(error, BackupError::Io(error) if error.raw_os_error().is_none_or(|code| code == EIO))
}

fn read(path: &Path, known: Option<Read>, check: impl FnOnce() -> Result<Link, BackupError>) -> Result<Read, BackupError> {
    let metadata = path.metadata()?;
    let version = (metadata.len(), metadata.ctime(), metadata.ctime_nsec());
    if let Some(known) = known.filter(|known| known.version == version && known.at.elapsed() < FOLLOW_READ_EVERY) {
        return Ok(known);
    } else if metadata.is_file() {
        holdfast_storage::forget_cached(&File::open(path)?, 0, metadata.len());
    }
    Ok(Read { link: check()?, version, at: Instant::now() })
}
