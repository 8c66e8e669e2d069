//! The file system that the stores use: the operating system's, or in a simulation disks in memory.
//!
//! The real and the simulated types both implement the traits of `std::os::unix::fs`, so the same code works with either.

use std::io;
use std::os::unix::fs::DirBuilderExt;
use std::path::Path;

#[cfg(not(feature = "simulation"))]
use std::os::unix::fs::OpenOptionsExt;

#[cfg(not(feature = "simulation"))]
use crate::platform;
#[cfg(not(feature = "simulation"))]
pub(crate) use crate::platform::{allocate, end_direct, forget_cached, punch_hole};

#[cfg(not(feature = "simulation"))]
pub(crate) use std::fs::{
    DirBuilder, File, OpenOptions, hard_link, metadata, read, read_dir, remove_dir_all, remove_file, rename, set_permissions,
};

#[cfg(feature = "simulation")]
pub(crate) use crate::simulated::files::{
    DirBuilder, File, OpenOptions, exists, hard_link, is_file, metadata, read, read_dir, remove_dir_all, remove_file, rename,
    set_permissions,
};

/// Creates a directory and its missing parents with the permissions `mode`, and makes each new name durable.
#[cfg(not(feature = "simulation"))]
pub fn create_dir_durably(dir: &Path, mode: u32) -> io::Result<()> {
    let dir = std::path::absolute(dir)?;
    let missing: Vec<&Path> = dir.ancestors().take_while(|dir| !dir.exists()).collect();
    DirBuilder::new().recursive(true).mode(mode).create(&dir)?;
    missing.into_iter().try_for_each(sync_name)
}

/// A simulated data directory is never lost.
#[cfg(feature = "simulation")]
pub fn create_dir_durably(dir: &Path, mode: u32) -> io::Result<()> {
    DirBuilder::new().recursive(true).mode(mode).create(dir)
}

/// Makes the name of `dir` in its parent durable. A parent that this user cannot read, or that cannot be synced, has no name of ours that
/// could be lost: `dir` is a mount point, or somebody else has made it.
pub(crate) fn sync_name(dir: &Path) -> io::Result<()> {
    use io::ErrorKind::{InvalidInput, PermissionDenied, ReadOnlyFilesystem};
    match dir.parent().map(|parent| File::open(parent)?.sync_all()) {
        Some(Err(error)) if !matches!(error.kind(), InvalidInput | PermissionDenied | ReadOnlyFilesystem) => Err(error),
        _ => Ok(()),
    }
}

/// Whether the path exists.
#[cfg(not(feature = "simulation"))]
pub(crate) fn exists(path: &Path) -> bool {
    path.exists()
}

/// Whether the path is a regular file. Opening anything else could block for ever.
#[cfg(not(feature = "simulation"))]
pub(crate) fn is_file(path: &Path) -> bool {
    path.is_file()
}

/// Whether `path` has stopped being a name of the open `file`: that was deleted, moved or replaced. Other errors prove nothing.
#[cfg(not(feature = "simulation"))]
pub(crate) fn has_lost_name(file: &File, path: &Path) -> bool {
    use std::os::unix::fs::MetadataExt;
    match metadata(path) {
        Ok(named) => file.metadata().is_ok_and(|open| (open.dev(), open.ino()) != (named.dev(), named.ino())),
        Err(error) => error.kind() == io::ErrorKind::NotFound,
    }
}

/// Nobody deletes a simulated file under its node.
#[cfg(feature = "simulation")]
pub(crate) fn has_lost_name(_: &File, _: &Path) -> bool {
    false
}

/// Whether nothing has this path. Other errors prove nothing.
pub(crate) fn is_gone(path: &Path) -> bool {
    metadata(path).is_err_and(|error| error.kind() == io::ErrorKind::NotFound)
}

/// Free bytes of the file system that holds `path`; `u64::MAX` if the file system does not report them.
#[cfg(not(feature = "simulation"))]
pub(crate) fn free_bytes(path: &Path) -> u64 {
    rustix::fs::statvfs(path).ok().filter(|stat| stat.f_blocks > 0).map_or(u64::MAX, |stat| stat.f_bavail.saturating_mul(stat.f_frsize))
}

/// A simulated disk never fills up.
#[cfg(feature = "simulation")]
pub(crate) fn free_bytes(_: &Path) -> u64 {
    u64::MAX
}

/// Creates a file, readable by its owner alone, or empties it. Also returns whether writes bypass the page cache.
#[cfg(not(feature = "simulation"))]
pub(crate) fn create_direct(path: &Path) -> io::Result<(File, bool)> {
    platform::open_direct(OpenOptions::new().create(true).write(true).truncate(true).mode(0o600), path)
}

/// Opens a file for reading. Also returns whether reads bypass the page cache.
#[cfg(not(feature = "simulation"))]
pub(crate) fn open_direct(path: &Path) -> io::Result<(File, bool)> {
    platform::open_direct(OpenOptions::new().read(true), path)
}

/// A simulated disk has no cache to bypass.
#[cfg(feature = "simulation")]
pub(crate) fn create_direct(path: &Path) -> io::Result<(File, bool)> {
    Ok((OpenOptions::new().create(true).write(true).truncate(true).open(path)?, false))
}

/// Opens a file for reading. The returned flag for direct I/O is always false, because a simulated disk has no cache to bypass.
#[cfg(feature = "simulation")]
pub(crate) fn open_direct(path: &Path) -> io::Result<(File, bool)> {
    Ok((File::open(path)?, false))
}

/// Would switch a file from direct I/O to the page cache. Does nothing here, because a simulated file never uses direct I/O.
#[cfg(feature = "simulation")]
pub(crate) fn end_direct(_: &File) -> io::Result<()> {
    Ok(())
}

/// A simulated disk has no cache.
#[cfg(feature = "simulation")]
pub(crate) fn forget_cached(_: &File, _: u64, _: u64) {}

/// Fails, because a simulated file has no blocks to reserve. The caller has to write zeros.
#[cfg(feature = "simulation")]
pub(crate) fn allocate(_: &File, _: u64) -> io::Result<()> {
    Err(io::ErrorKind::Unsupported.into())
}

/// Turns the first `bytes` of the file into zeros, as a hole reads.
#[cfg(feature = "simulation")]
pub(crate) fn punch_hole(path: &Path, bytes: u64) -> io::Result<()> {
    std::os::unix::fs::FileExt::write_all_at(&File::open(path)?, &vec![0; usize::try_from(bytes).map_err(io::Error::other)?], 0)
}
