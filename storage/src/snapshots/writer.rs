//! Writing a snapshot file, from chunks of the state or from a peer's bytes.
//!
//! Layout, integers little-endian: `HFSN`, version (1 byte), index (8), term (8), length of meta (4), meta, CRC-32 of all that (4); then
//! each chunk as length (4), CRC-32 (4), bytes; at the end a length of 0, the number of chunks (8), and the CRC-32 of everything before it
//! (4).
//!
//! The writer does not pause between chunks, and its thread has normal priority. A throttled writer would slow orders down for longer, and
//! would cost more in total.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use bytes::Bytes;

use super::direct::DirectWriter;
use super::files::Snapshots;
use super::info::{Loaded, MAGIC, SnapshotInfo, VERSION};
use super::reader::{SnapshotReader, read_whole};
use crate::disk::abort;
use crate::disk::files::{self, File};
use crate::disk::rewrite::despite_deletion;
use crate::limits::{SNAPSHOT_CHUNK_BYTES, SNAPSHOT_META_BYTES};
use crate::planted::{self, Planted};

impl Snapshots {
    /// Begins a snapshot of the state at `index`. It is not visible before it is finished.
    pub fn writer(&self, index: u64, term: u64, meta: impl AsRef<[u8]>) -> io::Result<SnapshotWriter> {
        SnapshotWriter::begin(self.clone(), self.part_path(), index, term, meta.as_ref())
    }

    /// Begins to receive a peer's snapshot file, byte for byte.
    pub fn receiver(&self) -> io::Result<SnapshotReceiver> {
        Ok(SnapshotReceiver { part: Part::create(self.clone(), self.part_path())? })
    }
}

/// An unfinished snapshot file. The file is removed if this value is dropped before it is published.
#[derive(Debug)]
struct Part {
    snapshots: Snapshots,
    path: PathBuf,
    file: DirectWriter,
    /// Reads the file even if it is deleted.
    held: Arc<File>,
    is_durable: bool,
}

impl Part {
    fn create(snapshots: Snapshots, path: PathBuf) -> io::Result<Self> {
        match despite_deletion(|| Ok((DirectWriter::create(&path)?, Arc::new(File::open(&path)?)))) {
            Ok((file, held)) => Ok(Self { snapshots, path, file, held, is_durable: false }),
            Err(error) => Err(io::Error::new(error.kind(), format!("{} could not be created: {error}", path.display()))),
        }
    }

    fn put(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.file.put(bytes).map_err(|error| self.fault(&error))
    }

    /// Adds context to an error: the file's name, the bytes written so far, and the size of the newest snapshot. On a full disk this tells
    /// the operator how much room was left and how much is needed.
    fn fault(&self, error: &io::Error) -> io::Error {
        let newest = self.snapshots.newest().map_or_else(String::new, |newest| format!("; the newest one has {}", newest.file_bytes));
        let (path, written) = (self.path.display(), self.file.written());
        io::Error::new(error.kind(), format!("{path} could not be written after {written} bytes: {error}{newest}"))
    }

    /// Writes the rest of the file and syncs it. The file keeps its temporary name, so readers do not see it yet.
    fn complete(&mut self) -> io::Result<()> {
        if !self.is_durable {
            self.file.flush().map_err(|error| self.fault(&error))?;
            abort::point(abort::Point::SnapshotSync);
            if !planted::is(Planted::SnapshotNotSynced) {
                self.file.sync().map_err(|error| self.fault(&error))?;
            }
            self.is_durable = true;
        }
        Ok(())
    }

    /// Completes the file, lets `read` describe its content, and then renames it to its final name.
    fn publish<T>(mut self, read: impl FnOnce(&Path) -> io::Result<Loaded<T>>) -> io::Result<Loaded<T>> {
        self.complete()?;
        let Loaded { info, value } = read(&self.path)?;
        Ok(Loaded { info: self.snapshots.publish(&self.path, Arc::clone(&self.held), info)?, value })
    }
}

impl Drop for Part {
    fn drop(&mut self) {
        // A published file has been renamed, so `NotFound` is expected.
        if let Err(error) = files::remove_file(&self.path)
            && error.kind() != io::ErrorKind::NotFound
        {
            tracing::warn!(path = %self.path.display(), %error, "an unfinished snapshot could not be removed; the next start removes it");
        }
    }
}

/// A snapshot being written. Dropped before [`finish`](Self::finish), it leaves nothing behind.
#[derive(Debug)]
pub struct SnapshotWriter {
    part: Part,
    /// The checksum of all bytes written so far.
    checksum: crc32fast::Hasher,
    chunks: u64,
    /// Describes the file; its length grows with each write.
    info: SnapshotInfo,
}

impl SnapshotWriter {
    fn begin(snapshots: Snapshots, path: PathBuf, index: u64, term: u64, meta: &[u8]) -> io::Result<Self> {
        let Some(length) = u32::try_from(meta.len()).ok().filter(|_| meta.len() <= SNAPSHOT_META_BYTES) else {
            return Err(io::Error::new(io::ErrorKind::InvalidInput, "the snapshot's meta is over its length limit"));
        };
        let mut header = Vec::with_capacity(64 + meta.len());
        header.extend_from_slice(&MAGIC);
        header.push(VERSION);
        header.extend_from_slice(&index.to_le_bytes());
        header.extend_from_slice(&term.to_le_bytes());
        header.extend_from_slice(&length.to_le_bytes());
        header.extend_from_slice(meta);
        header.extend_from_slice(&crc32fast::hash(&header).to_le_bytes());
        let info = SnapshotInfo { index, term, meta: Bytes::copy_from_slice(meta), path: path.clone(), file_bytes: 0 };
        let mut writer = Self { part: Part::create(snapshots, path)?, checksum: crc32fast::Hasher::new(), chunks: 0, info };
        writer.put(&header)?;
        Ok(writer)
    }

    /// Adds a chunk, which may not be empty.
    pub fn chunk(&mut self, chunk: &[u8]) -> io::Result<()> {
        let fits = !chunk.is_empty() && chunk.len() <= SNAPSHOT_CHUNK_BYTES;
        let Some(length) = u32::try_from(chunk.len()).ok().filter(|_| fits) else {
            return Err(io::Error::new(io::ErrorKind::InvalidInput, "a snapshot's chunk is empty or over its length limit"));
        };
        self.chunks += 1;
        let own = hashed(chunk);
        self.put(&length.to_le_bytes())?;
        self.put(&own.clone().finalize().to_le_bytes())?;
        self.put_hashed(chunk, &own)
    }

    /// Makes the snapshot durable and visible, and removes the oldest beyond the newest two.
    pub fn finish(mut self) -> io::Result<SnapshotInfo> {
        let chunks = self.chunks;
        self.put(&0_u32.to_le_bytes())?;
        self.put(&chunks.to_le_bytes())?;
        let checksum = self.checksum.clone().finalize();
        self.put(&checksum.to_le_bytes())?;
        // The file is not read back here. It is read and checked whenever a node starts from it or it is sent to a peer.
        let info = self.info;
        self.part.publish(|_| Ok(Loaded { info, value: () })).map(|made| made.info)
    }

    fn put(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.put_hashed(bytes, &hashed(bytes))
    }

    /// Writes bytes whose checksum `own` is already known. It is combined into the file's checksum, so each byte is hashed only once.
    fn put_hashed(&mut self, bytes: &[u8], own: &crc32fast::Hasher) -> io::Result<()> {
        self.checksum.combine(own);
        self.info.file_bytes += bytes.len() as u64;
        self.part.put(bytes)
    }
}

fn hashed(bytes: &[u8]) -> crc32fast::Hasher {
    let mut hasher = crc32fast::Hasher::new();
    hasher.update(bytes);
    hasher
}

/// A peer's snapshot file being received. Dropped before [`finish`](Self::finish), it leaves nothing behind.
#[derive(Debug)]
pub struct SnapshotReceiver {
    part: Part,
}

impl SnapshotReceiver {
    /// About how many bytes were received.
    pub fn bytes(&self) -> u64 {
        self.part.file.written()
    }

    /// Adds bytes of the file, in order. Fails with [`io::ErrorKind::StorageFull`] before the disk is full, because the logs need room too.
    pub fn write(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.part.snapshots.leave_room().map_err(|error| self.part.fault(&error))?;
        self.part.put(bytes)
    }

    /// Makes all bytes durable. A full disk is noticed here at the latest, while the snapshot can still be refused.
    pub fn complete(&mut self) -> io::Result<()> {
        self.part.complete()
    }

    /// Makes the file durable, passes its chunks to `read` while the whole file is checked, makes it visible, and removes the oldest beyond
    /// the newest two.
    pub fn finish<T>(self, read: impl FnOnce(&mut SnapshotReader) -> io::Result<T>) -> io::Result<Loaded<T>> {
        self.part.publish(|path| read_whole(path, read))
    }
}
