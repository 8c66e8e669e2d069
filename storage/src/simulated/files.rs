//! The part of `std::fs` that the stores use, over the disks of this thread.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::fs::{Permissions, TryLockError};
use std::io::{self, Read, Write};
use std::os::unix::fs::{DirBuilderExt, FileExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

use super::disk::{Entry, MemoryDisk};

thread_local! {
    /// The simulated disks, by their root. The first component of a path names the disk.
    static DISKS: RefCell<BTreeMap<PathBuf, MemoryDisk>> = const { RefCell::new(BTreeMap::new()) };
}

/// Puts a disk at `root`, and drops an earlier one there.
pub(super) fn insert(root: &Path, disk: MemoryDisk) {
    DISKS.with_borrow_mut(|disks| disks.insert(root.to_owned(), disk));
}

/// Drops all disks of this thread.
pub(super) fn clear() {
    DISKS.with_borrow_mut(BTreeMap::clear);
}

/// Calls `act` with the disk of `path`; none if there is no such disk.
pub(super) fn at<R>(path: &Path, act: impl FnOnce(&mut MemoryDisk) -> R) -> Option<R> {
    DISKS.with_borrow_mut(|disks| disks.iter_mut().find(|(root, _)| path.starts_with(root)).map(|(_, disk)| act(disk)))
}

/// Calls `act` with the disk of `path`, on behalf of the process that uses it.
fn with_disk<R>(path: &Path, act: impl FnOnce(&mut MemoryDisk) -> io::Result<R>) -> io::Result<R> {
    let done = at(path, |disk| disk.check(disk.process()).and_then(|()| act(disk)));
    done.unwrap_or_else(|| Err(io::ErrorKind::NotFound.into()))
}

/// An open file or directory.
#[derive(Debug)]
pub struct File {
    path: PathBuf,
    entry: Entry,
    process: u64,
    cursor: usize,
}

impl File {
    /// Opens for reading.
    pub fn open(path: impl AsRef<Path>) -> io::Result<Self> {
        let path = path.as_ref();
        with_disk(path, |disk| Ok(Self { path: path.to_owned(), entry: disk.entry(path)?, process: disk.process(), cursor: 0 }))
    }

    /// Makes the bytes of a file, or the names in a directory, durable. On a simulated disk this is the same as `sync_all`.
    pub fn sync_data(&self) -> io::Result<()> {
        self.with(|disk, entry| match entry {
            Entry::File(file) => disk.sync_file(file),
            Entry::Dir => {
                disk.store_names(&self.path);
                Ok(())
            }
        })
    }

    /// Makes the bytes of a file, or the names in a directory, survive a simulated power cut.
    pub fn sync_all(&self) -> io::Result<()> {
        self.sync_data()
    }

    /// Says whether a power cut may garble any byte of the file, synced or not.
    pub(crate) fn set_fragile(&self, is_fragile: bool) -> io::Result<()> {
        self.with(|disk, entry| {
            disk.set_fragile(entry, is_fragile);
            Ok(())
        })
    }

    /// The file's metadata, which has only its length.
    pub fn metadata(&self) -> io::Result<Metadata> {
        self.with(|disk, entry| Ok(Metadata(length(disk, entry))))
    }

    /// Always succeeds, because a disk never has two processes at a time.
    #[allow(clippy::unnecessary_wraps, clippy::unused_self, reason = "the signature of std")]
    pub fn try_lock(&self) -> Result<(), TryLockError> {
        Ok(())
    }

    /// Does nothing, because a simulated disk has no file locks.
    #[allow(clippy::unnecessary_wraps, clippy::unused_self, reason = "the signature of std")]
    pub fn unlock(&self) -> io::Result<()> {
        Ok(())
    }

    fn with<R>(&self, act: impl FnOnce(&mut MemoryDisk, Entry) -> io::Result<R>) -> io::Result<R> {
        with_disk(&self.path, |disk| disk.check(self.process).and_then(|()| act(disk, self.entry)))
    }
}

fn length(disk: &MemoryDisk, entry: Entry) -> u64 {
    match entry {
        Entry::File(file) => disk.bytes(file).len() as u64,
        Entry::Dir => 0,
    }
}

fn position(offset: u64) -> io::Result<usize> {
    usize::try_from(offset).map_err(io::Error::other)
}

impl FileExt for File {
    fn read_at(&self, into: &mut [u8], offset: u64) -> io::Result<usize> {
        let offset = position(offset)?;
        self.with(|disk, entry| {
            let Entry::File(file) = entry else { return Err(io::ErrorKind::IsADirectory.into()) };
            let rest = disk.bytes(file).get(offset..).unwrap_or_default();
            let length = rest.len().min(into.len());
            into[..length].copy_from_slice(&rest[..length]);
            Ok(length)
        })
    }

    fn write_at(&self, bytes: &[u8], offset: u64) -> io::Result<usize> {
        let offset = position(offset)?;
        self.with(|disk, entry| {
            let Entry::File(file) = entry else { return Err(io::ErrorKind::IsADirectory.into()) };
            disk.write(file, bytes, offset);
            Ok(bytes.len())
        })
    }
}

impl Read for File {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        let length = self.read_at(into, self.cursor as u64)?;
        self.cursor += length;
        Ok(length)
    }
}

impl Write for File {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let length = self.write_at(bytes, self.cursor as u64)?;
        self.cursor += length;
        Ok(length)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Length of a file.
#[derive(Clone, Copy, Debug)]
pub struct Metadata(u64);

impl Metadata {
    /// The length of the file in bytes.
    #[allow(clippy::len_without_is_empty, reason = "the signature of std")]
    pub fn len(&self) -> u64 {
        self.0
    }
}

/// How a file is opened.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct OpenOptions {
    creates: bool,
    truncates: bool,
}

impl OpenOptions {
    /// Options that neither create nor truncate the file.
    pub(crate) fn new() -> Self {
        Self::default()
    }

    /// Ignored: every file is opened for reading and writing.
    pub(crate) fn read(&mut self, _: bool) -> &mut Self {
        self
    }

    /// Ignored: every file is opened for reading and writing.
    pub(crate) fn write(&mut self, _: bool) -> &mut Self {
        self
    }

    /// Whether to create a missing file.
    pub(crate) fn create(&mut self, creates: bool) -> &mut Self {
        self.creates = creates;
        self
    }

    /// Whether to empty the file.
    pub(crate) fn truncate(&mut self, truncates: bool) -> &mut Self {
        self.truncates = truncates;
        self
    }

    /// Opens the file at `path` with these options.
    pub(crate) fn open(&self, path: impl AsRef<Path>) -> io::Result<File> {
        let path = path.as_ref();
        with_disk(path, |disk| {
            let file = match disk.file(path) {
                Err(error) if error.kind() == io::ErrorKind::NotFound && self.creates => disk.make_file(path),
                found => found?,
            };
            if self.truncates {
                disk.truncate(file);
            }
            Ok(File { path: path.to_owned(), entry: Entry::File(file), process: disk.process(), cursor: 0 })
        })
    }
}

impl OpenOptionsExt for OpenOptions {
    fn mode(&mut self, _: u32) -> &mut Self {
        self
    }

    fn custom_flags(&mut self, _: i32) -> &mut Self {
        self
    }
}

/// Creates directories.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct DirBuilder {
    recursive: bool,
}

impl DirBuilder {
    /// A builder that creates one directory, and fails if it already exists.
    pub(crate) fn new() -> Self {
        Self::default()
    }

    /// If set, `create` succeeds when the directory already exists.
    pub(crate) fn recursive(&mut self, recursive: bool) -> &mut Self {
        self.recursive = recursive;
        self
    }

    /// Creates the directory.
    pub(crate) fn create(&self, path: impl AsRef<Path>) -> io::Result<()> {
        let path = path.as_ref();
        with_disk(path, |disk| match disk.entry(path) {
            Ok(Entry::Dir) if self.recursive => Ok(()),
            Ok(_) => Err(io::ErrorKind::AlreadyExists.into()),
            Err(_) => {
                disk.make_dir(path);
                Ok(())
            }
        })
    }
}

impl DirBuilderExt for DirBuilder {
    fn mode(&mut self, _: u32) -> &mut Self {
        self
    }
}

/// An entry of a directory.
#[derive(Clone, Debug)]
pub(crate) struct DirEntry(PathBuf);

impl DirEntry {
    /// The full path of the entry.
    pub(crate) fn path(&self) -> PathBuf {
        self.0.clone()
    }

    /// The last component of the entry's path.
    pub(crate) fn file_name(&self) -> std::ffi::OsString {
        self.0.file_name().unwrap_or_default().to_owned()
    }

    /// The entry's metadata, which has only its length.
    pub(crate) fn metadata(&self) -> io::Result<Metadata> {
        metadata(&self.0)
    }
}

/// The entries of a directory, in order.
pub(crate) fn read_dir(path: impl AsRef<Path>) -> io::Result<impl Iterator<Item = io::Result<DirEntry>>> {
    let path = path.as_ref();
    let entries = with_disk(path, |disk| disk.entry(path).map(|_| disk.list(path)))?;
    Ok(entries.into_iter().map(|path| Ok(DirEntry(path))))
}

/// All bytes of a file.
pub(crate) fn read(path: impl AsRef<Path>) -> io::Result<Vec<u8>> {
    let path = path.as_ref();
    with_disk(path, |disk| disk.file(path).map(|file| disk.bytes(file).to_vec()))
}

/// The length of a file.
pub(crate) fn metadata(path: impl AsRef<Path>) -> io::Result<Metadata> {
    let path = path.as_ref();
    with_disk(path, |disk| disk.entry(path).map(|entry| Metadata(length(disk, entry))))
}

/// Whether the path is a file.
pub(crate) fn is_file(path: impl AsRef<Path>) -> bool {
    with_disk(path.as_ref(), |disk| disk.file(path.as_ref())).is_ok()
}

/// Renames a file or a directory.
pub(crate) fn rename(from: impl AsRef<Path>, to: impl AsRef<Path>) -> io::Result<()> {
    with_disk(from.as_ref(), |disk| disk.rename(from.as_ref(), to.as_ref()))
}

/// Gives a file another name, which must be new.
pub(crate) fn hard_link(from: impl AsRef<Path>, to: impl AsRef<Path>) -> io::Result<()> {
    with_disk(from.as_ref(), |disk| disk.link(from.as_ref(), to.as_ref()))
}

/// Removes a file.
pub(crate) fn remove_file(path: impl AsRef<Path>) -> io::Result<()> {
    with_disk(path.as_ref(), |disk| disk.remove_file(path.as_ref()))
}

/// Removes a directory with all that it holds.
pub(crate) fn remove_dir_all(path: impl AsRef<Path>) -> io::Result<()> {
    with_disk(path.as_ref(), |disk| disk.move_dir(path.as_ref(), None))
}

/// Only checks that the path exists. A simulated disk has one user, and so no permissions.
pub(crate) fn set_permissions(path: impl AsRef<Path>, _: Permissions) -> io::Result<()> {
    with_disk(path.as_ref(), |disk| disk.entry(path.as_ref()).map(drop))
}

/// Whether the path exists.
pub(crate) fn exists(path: &Path) -> bool {
    with_disk(path, |disk| disk.entry(path)).is_ok()
}
