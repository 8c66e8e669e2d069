//! A copy of a stopped node's directory for inspection. Opening a store also repairs it, and the original must not change.

use std::fs::{self, DirBuilder, File};
use std::io;
use std::os::unix::fs::{DirBuilderExt, FileExt};
use std::path::{Path, PathBuf};

use holdfast_inventory::{Incarnation, Level, NodeId, codec};

use super::data_dir::{IDENTITY_KIND, PARTS};
use super::identity::{IdentityV1, IdentityV2};
use crate::disk::durable_file::{DurableFile, VERSION_WITH_LEVEL};
use crate::disk::frame::is_damage;
use crate::disk::lock::DirLock;
use crate::orders::format::catalog::Catalog;
use crate::orders::format::journal_file::JournalFile;
use crate::orders::format::names::journal_path;
use crate::{ClusterId, DataDir, OpenError, OpenMode, Roster};

/// The unit in which the kernel fails reads.
const BLOCK_BYTES: usize = 4_096;

impl DataDir {
    /// Copies the directory of a stopped node from `from` to `to`, which must not exist yet, and opens the copy. The original does not
    /// change, and no other process can open it meanwhile. Refuses a directory without a node's data. The copy takes as much disk space as
    /// the original, unless the file system shares blocks between them. The call blocks until the copy is complete.
    pub fn copy(from: &Path, to: &Path) -> Result<DataDir, OpenError> {
        let _lock = lock_original(from)?;
        copy_dir(from, to, &mut |from, to| fs::copy(from, to).map(drop)).map_err(OpenError::io(from))?;
        let copy = Self::open_copy(to)?;
        copy.refuse_missing_part()?;
        Ok(copy)
    }

    /// Like [`copy`](Self::copy), for the last disk of a cluster. What cannot be read becomes zeros, which no checksum accepts, and a missing
    /// part becomes an empty one. A lost identity is made anew from a journal, with the node id 0. Also returns the files with read errors.
    pub fn copy_remains(from: &Path, to: &Path) -> Result<(DataDir, Vec<PathBuf>), OpenError> {
        let (_lock, mut unreadable) = (lock_original(from)?, Vec::new());
        let mut copy_file = |from: &Path, to: &Path| match fs::copy(from, to) {
            Err(error) if is_damage(&error) => {
                copy_readable(from, to).map(|is_whole| unreadable.extend((!is_whole).then(|| from.to_owned())))
            }
            copied => copied.map(drop),
        };
        copy_dir(from, to, &mut copy_file).map_err(OpenError::io(from))?;
        PARTS.iter().try_for_each(|part| fs::create_dir_all(to.join(part))).map_err(OpenError::io(to))?;
        let file = DurableFile::new(to.join("identity"), IDENTITY_KIND);
        if matches!(file.read_versioned(), Ok(None) | Err(OpenError::Damaged { .. }))
            && let Some(identity) = identity_in_journal(&to.join("orders"))
        {
            file.write_versioned(VERSION_WITH_LEVEL, &codec::encode(&identity)).map_err(OpenError::io(to))?;
        }
        Ok((Self::open_copy(to)?, unreadable))
    }

    fn open_copy(path: &Path) -> Result<DataDir, OpenError> {
        let mut copy = DataDir::open(path, OpenMode::Existing)?;
        copy.is_copy = true;
        Ok(copy)
    }
}

fn lock_original(path: &Path) -> Result<Option<DirLock>, OpenError> {
    if !path.is_dir() {
        return Err(OpenError::Absent(path.to_owned()));
    }
    let lock = DirLock::take_if_there(path)?;
    let has_data = PARTS.iter().chain(&["identity", "peers"]).any(|part| path.join(part).exists());
    if has_data { Ok(lock) } else { Err(OpenError::NoData(path.to_owned())) }
}

fn identity_in_journal(orders: &Path) -> Option<IdentityV2> {
    let number = Catalog::read(orders).ok()?.layers.open;
    let owner = JournalFile::open(&journal_path(orders, number), number).ok()?.checkpoint().ok()?.owner;
    let cluster = Some(Roster { cluster: ClusterId(owner.cluster?), members: [].into() });
    let identity = IdentityV1 { disk: owner.disk, node: NodeId(0), incarnation: Incarnation(0), cluster };
    Some(IdentityV2 { identity, level: Level::JOURNALS })
}

fn copy_dir(from: &Path, to: &Path, copy_file: &mut dyn FnMut(&Path, &Path) -> io::Result<()>) -> io::Result<()> {
    DirBuilder::new().mode(0o700).create(to)?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let (kind, target) = (entry.file_type()?, to.join(entry.file_name()));
        // A part may be a link to another disk. If that is not mounted, the copy fails, and does not take the part for lost.
        if kind.is_dir() || kind.is_symlink() && PARTS.iter().any(|part| entry.file_name() == *part) {
            copy_dir(&entry.path(), &target, copy_file)?;
        } else if kind.is_file() {
            copy_file(&entry.path(), &target)?;
        }
    }
    Ok(())
}

/// Copies a file block by block, and leaves zeros for each that cannot be read. Returns whether all could be read.
fn copy_readable(from: &Path, to: &Path) -> io::Result<bool> {
    let (copy, mut block, mut is_whole) = (File::create(to)?, [0; BLOCK_BYTES], true);
    let Ok((bytes, original)) = File::open(from).and_then(|file| Ok((file.metadata()?.len(), file))) else { return Ok(false) };
    copy.set_len(bytes)?;
    for at in (0..bytes).step_by(BLOCK_BYTES) {
        let block = &mut block[..usize::try_from(bytes - at).unwrap_or(BLOCK_BYTES).min(BLOCK_BYTES)];
        match original.read_exact_at(block, at) {
            Err(error) if is_damage(&error) => is_whole = false,
            read => read.and_then(|()| copy.write_all_at(block, at))?,
        }
    }
    Ok(is_whole)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::time::SystemTime;

    use super::*;

    fn listing(dir: &Path) -> BTreeMap<String, (u64, SystemTime)> {
        let entries = fs::read_dir(dir).unwrap().map(Result::unwrap);
        entries
            .flat_map(|entry| {
                let meta = entry.metadata().unwrap();
                let name = entry.file_name().into_string().unwrap();
                let inner = if meta.is_dir() { listing(&entry.path()) } else { BTreeMap::new() };
                let inner: Vec<_> = inner.into_iter().map(|(below, what)| (format!("{name}/{below}"), what)).collect();
                inner.into_iter().chain([(name, (meta.len(), meta.modified().unwrap()))])
            })
            .collect()
    }

    #[test]
    fn a_linked_part_is_copied_and_never_taken_for_lost() {
        let room = tempfile::tempdir().unwrap();
        let [data, disk, first, second] = ["data", "disk", "first", "second"].map(|name| room.path().join(name));
        DataDir::open(&data, OpenMode::Create).unwrap().start(NodeId(1)).unwrap();
        fs::rename(data.join("log"), &disk).unwrap();
        std::os::unix::fs::symlink(&disk, data.join("log")).unwrap();
        fs::write(disk.join("segment"), "entries").unwrap();
        DataDir::copy_remains(&data, &first).unwrap();
        assert_eq!(fs::read(first.join("log/segment")).unwrap(), b"entries");
        fs::remove_dir_all(&disk).unwrap();
        assert!(DataDir::copy_remains(&data, &second).is_err());
    }

    #[test]
    fn looking_at_a_copy_leaves_the_original_as_it_is() {
        let root = tempfile::tempdir().unwrap();
        let path = root.path().join("data");
        let dir = DataDir::open(&path, OpenMode::Create).unwrap();
        dir.start(NodeId(1)).unwrap();
        drop(dir.log().unwrap());
        assert!(matches!(DataDir::copy(&path, &root.path().join("copy-1")), Err(OpenError::InUse(_))));
        drop(dir);
        let before = listing(&path);
        let copy = DataDir::copy(&path, &root.path().join("copy-2")).unwrap();
        drop((copy.log().unwrap(), copy.orders().unwrap(), copy.snapshots().unwrap()));
        assert_eq!(copy.peek().unwrap().unwrap().node, NodeId(1));
        assert_eq!(listing(&path), before);
    }

    #[test]
    fn what_holds_no_data_is_refused_and_stays_empty() {
        let root = tempfile::tempdir().unwrap();
        let empty = root.path().join("empty");
        fs::create_dir(&empty).unwrap();
        for path in [&empty, &root.path().join("absent")] {
            assert!(DataDir::copy(path, &root.path().join("copy")).unwrap_err().refused());
        }
        assert_eq!(listing(root.path()).len(), 1, "nothing was made");
        fs::create_dir(empty.join("log")).unwrap();
        assert!(!DataDir::copy(&empty, &root.path().join("copy")).unwrap_err().refused(), "an identity was lost");
    }

    #[test]
    fn a_member_whose_log_is_gone_is_not_opened_and_one_without_orders_not_copied() {
        let root = tempfile::tempdir().unwrap();
        let path = root.path().join("data");
        let dir = DataDir::open(&path, OpenMode::Create).unwrap();
        let mut identity = dir.start(NodeId(1)).unwrap();
        let roster = Roster { cluster: ClusterId(5), members: [(NodeId(1), identity.disk)].into() };
        dir.set_roster(&mut identity, roster).unwrap();
        drop(dir);
        fs::remove_dir(path.join("orders")).unwrap();
        drop(DataDir::open(&path, OpenMode::Existing).unwrap());
        assert!(matches!(DataDir::copy(&path, &root.path().join("copy")), Err(OpenError::PartGone(_))));
        fs::remove_dir(path.join("log")).unwrap();
        assert!(matches!(DataDir::open(&path, OpenMode::Existing), Err(OpenError::LogDamaged { .. })));
    }
}
