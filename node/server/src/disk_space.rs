//! Used and free disk space.

use std::os::unix::fs::MetadataExt;
use std::path::Path;

use holdfast_storage::Snapshots;
use rustix::fs::StatVfs;

use crate::limits::{SPACE_ORDER_BYTES, SPACE_RESERVE_BYTES, SPACE_RESERVE_INODES, SPACE_RESUME_BYTES, SPACE_SNAPSHOT_GROWTH_PART};

/// Total size of all files below `directory`. Unreadable files count as empty.
pub fn directory_bytes(directory: &Path) -> u64 {
    let Ok(entries) = std::fs::read_dir(directory) else { return 0 };
    entries
        .flatten()
        .filter_map(|entry| {
            let meta = entry.metadata().ok()?;
            Some(if meta.is_dir() { directory_bytes(&entry.path()) } else { meta.len() })
        })
        .sum()
}

/// Free bytes on the file system of `directory`, or 0 if unknown.
pub fn free_bytes(directory: &Path) -> u64 {
    rustix::fs::statvfs(directory).map_or(0, |stat| stat.f_bavail.saturating_mul(stat.f_frsize))
}

/// Names the file system of `directory`, alike for all processes and containers of one machine. Only on Linux.
pub fn file_system(directory: &Path) -> Option<String> {
    /// Btrfs and ZFS, whose subvolumes have their own device numbers but share their free space.
    const POOLED: [i128; 2] = [0x9123_683e, 0x2fc1_2fc1];
    let machine = std::fs::read_to_string("/proc/sys/kernel/random/boot_id").ok()?;
    let kind = i128::from(rustix::fs::statfs(directory).ok()?.f_type);
    let device = if POOLED.contains(&kind) { kind } else { directory.metadata().ok()?.dev().into() };
    Some(format!("{}/{device:x}", machine.trim()))
}

/// The alarm of a node whose state has failed the check of a snapshot. Blocks.
pub(crate) fn snapshot_alarm(data: &Path) -> Option<String> {
    let [now, earlier] = [Snapshots::REFUSED, Snapshots::REFUSED_EARLIER].map(|name| data.join("snapshots").join(name));
    if now.exists() {
        let what = "its last snapshot could not be loaded and was discarded, so its log grows until one succeeds";
        return Some(format!("{what}: docs/operating/failures.md#a-snapshot-is-refused"));
    }
    let what = "its state was corrupted in memory, and a restart has rebuilt it";
    let checks = "test the machine's memory, check its orders with `holdfast verify`";
    earlier.exists().then(|| format!("{what}: {checks}, then delete the empty file {}", earlier.display()))
}

/// The alarm of a node whose disk has no free inodes. Blocks.
pub(crate) fn inode_alarm(data: &Path) -> Option<String> {
    let lacks = rustix::fs::statvfs(data).is_ok_and(|stat| lacks_inodes(&stat));
    lacks.then(|| "its disk has no free inodes, so it cannot create files: remove other files from it (`df -i` counts them)".into())
}

/// Whether the file system is nearly out of inodes. Some file systems have no fixed number of inodes, and report a total of 0.
fn lacks_inodes(stat: &StatVfs) -> bool {
    stat.f_files > 0 && stat.f_favail < SPACE_RESERVE_INODES
}

/// The free space of a data directory, and how much of it the node needs to go on.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Headroom {
    /// The free bytes, plus what an unfinished snapshot has written so far, because the reserve already accounts for that snapshot.
    pub(crate) free_bytes: u64,
    /// The free bytes that the node needs to go on: room for the next snapshot, and for the logs to grow.
    pub(crate) reserve_bytes: u64,
}

impl Headroom {
    /// Measures the headroom for a state that remembers this many `orders`. `None` if the file system does not report its size. Blocks.
    pub(crate) fn of(data: &Path, orders: u64) -> Option<Self> {
        let stat = rustix::fs::statvfs(data).ok().filter(|stat| stat.f_blocks > 0)?;
        let free_bytes = if lacks_inodes(&stat) { 0 } else { stat.f_bavail.saturating_mul(stat.f_frsize) };
        Some(Self::beside_snapshots(&data.join("snapshots"), orders, free_bytes))
    }

    fn beside_snapshots(snapshots: &Path, orders: u64, free_bytes: u64) -> Self {
        let (mut largest, mut unfinished) = (0, 0);
        for entry in std::fs::read_dir(snapshots).into_iter().flatten().flatten() {
            let bytes = entry.metadata().map_or(0, |meta| meta.len());
            match entry.path().extension().and_then(|extension| extension.to_str()) {
                Some("snap") => largest = bytes.max(largest),
                Some("part") => unfinished += bytes,
                _ => {}
            }
        }
        // Also estimate from the order count: in a fast sale millions of orders arrive between two snapshots, so the last one's size says
        // little.
        let next = (largest + largest / SPACE_SNAPSHOT_GROWTH_PART).max(orders * SPACE_ORDER_BYTES);
        Self { free_bytes: free_bytes.saturating_add(unfinished.min(next)), reserve_bytes: next + SPACE_RESERVE_BYTES }
    }

    /// Whether free space is below the reserve. If the node `was_short` of space at the last check, it needs a little extra to recover, so
    /// that sales do not stop and resume with every file that is written or removed.
    pub(crate) fn is_short(self, was_short: bool) -> bool {
        self.free_bytes < self.reserve_bytes + if was_short { SPACE_RESUME_BYTES } else { 0 }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_disk_without_inodes_is_named() {
        let dir = tempfile::tempdir().unwrap();
        assert_eq!(inode_alarm(dir.path()), None);
        let with = |f_files, f_favail| lacks_inodes(&StatVfs { f_files, f_favail, ..rustix::fs::statvfs(dir.path()).unwrap() });
        assert_eq!([with(900, SPACE_RESERVE_INODES - 1), with(900, SPACE_RESERVE_INODES), with(0, 0)], [true, false, false]);
    }

    #[test]
    fn the_reserve_fits_the_next_snapshot_and_writing_that_one_makes_no_node_short() {
        let dir = tempfile::tempdir().unwrap();
        let write = |name: &str, bytes| std::fs::write(dir.path().join(name), vec![0; bytes]).unwrap();
        let with = |bytes: u64| Headroom::beside_snapshots(dir.path(), 0, SPACE_RESERVE_BYTES + bytes);
        write("1.snap", 600);
        write("2.snap", 1_000);
        assert!(with(1_499).is_short(false) && !with(1_500).is_short(false));
        assert!(with(1_500).is_short(true) && !with(1_500 + SPACE_RESUME_BYTES).is_short(true));
        write("3.part", 900);
        assert!(with(599).is_short(false) && !with(600).is_short(false));
        assert_eq!(Headroom::beside_snapshots(dir.path(), 100, 0).reserve_bytes, SPACE_RESERVE_BYTES + 100 * SPACE_ORDER_BYTES);
        assert!(Headroom::of(&dir.path().join("absent"), 0).is_none(), "unknown is not full");
    }
}
