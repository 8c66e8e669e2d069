//! The first bytes of a snapshot file, and the description of a complete one.

use std::io;
use std::path::PathBuf;

use bytes::Bytes;

use crate::disk::files::File;
use crate::disk::removal::kept_whole;

pub(crate) const MAGIC: [u8; 4] = *b"HFSN";
pub(crate) const VERSION: u8 = 1;

/// A complete snapshot file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SnapshotInfo {
    /// Index of the last log entry that the snapshot includes.
    pub index: u64,
    /// Term of that entry.
    pub term: u64,
    /// Opaque bytes that the caller stored beside the state.
    pub meta: Bytes,
    /// The path of the file, in the directory `snapshots`.
    pub path: PathBuf,
    /// The length of the file in bytes.
    pub file_bytes: u64,
}

impl SnapshotInfo {
    /// Opens the file to send its raw bytes to a peer. The handle stays readable when newer snapshots replace the file.
    pub fn open_raw(&self) -> io::Result<File> {
        kept_whole(File::open(&self.path)?)
    }
}

/// A snapshot that was read and verified completely, with the value that the caller built from its chunks.
#[derive(Debug)]
pub struct Loaded<T> {
    /// The description of the snapshot's file.
    pub info: SnapshotInfo,
    /// The value that the caller's `read` function returned.
    pub value: T,
}
