//! The ages by which bases expire.
//!
//! On one machine the files' times and cluster time jump together, and a jump during a reboot looks like a long stop. So a base ages only
//! while the command runs, by the monotonic clock. A file in the folder carries the ages over a restart. It is not synced, because an old or
//! torn one only makes bases younger.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::{Duration, Instant};
use std::{fs, io};

use holdfast_inventory::LogIndex;
use holdfast_node_cli::whole_file::UNFINISHED;
use holdfast_raft::backup::Folder;
use tempfile::NamedTempFile;

use super::chores;

const FILE: &str = "ages.json";

pub(super) struct Ages {
    by_base: BTreeMap<u64, Duration>,
    counted_at: Instant,
}

impl Ages {
    /// A folder of an earlier release has no ages yet, and begins with those of the clocks.
    pub(super) fn open(folder: &Folder) -> Self {
        let by_base = if folder.others().iter().any(|name| name == FILE) {
            fs::read(folder.path().join(FILE)).ok().and_then(|bytes| serde_json::from_slice(&bytes).ok()).unwrap_or_default()
        } else {
            folder.bases().iter().filter_map(|base| Some((base.0, by_clocks(folder, *base)?))).collect()
        };
        Self { by_base, counted_at: Instant::now() }
    }

    /// Adds the time since the last call, and returns the files that `keep` no longer needs.
    pub(super) fn expired(&mut self, folder: &Folder, keep: Duration) -> Vec<PathBuf> {
        let passed = std::mem::replace(&mut self.counted_at, Instant::now()).elapsed();
        let aged = |base: &LogIndex| (base.0, self.by_base.get(&base.0).map_or(Duration::ZERO, |age| age.saturating_add(passed)));
        self.by_base = folder.bases().iter().map(aged).collect();
        if !self.by_base.is_empty() {
            // A full disk must not prevent deletions.
            self.save(folder).ok();
        }
        folder.expired(keep, |base| self.by_base.get(&base.0).copied().min(by_clocks(folder, base)).unwrap_or_default())
    }

    fn save(&self, folder: &Folder) -> io::Result<()> {
        let draft = NamedTempFile::with_prefix_in(UNFINISHED, folder.path())?;
        fs::write(draft.path(), serde_json::to_vec(&self.by_base)?)?;
        Ok(draft.persist(folder.path().join(FILE)).map(drop)?)
    }
}

/// The lesser of a base's ages by this machine's clock and by the cluster time of the newest file. So a stalled backup deletes nothing.
fn by_clocks(folder: &Folder, base: LogIndex) -> Option<Duration> {
    let clock = |index: LogIndex| Some(folder.state_at(index).ok()??.clock.0);
    let end = folder.last_logged().max(folder.newest_base()).and_then(clock)?;
    Some(chores::age(folder, base)?.ok()?.min(Duration::from_millis(end.checked_sub(clock(base)?)?)))
}
