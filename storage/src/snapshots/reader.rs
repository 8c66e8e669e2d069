//! Reading a snapshot file, chunk by chunk. Its layout is described in `writer.rs`.
//!
//! A starting node builds its state from the chunks while it verifies them, so it reads the file only once.

use std::io::{self, Read};
use std::path::Path;

use bytes::Bytes;

use super::direct::DirectReader;
use super::info::{Loaded, MAGIC, SnapshotInfo, VERSION};
use crate::disk::files;
use crate::disk::frame::damaged;
use crate::limits::{SNAPSHOT_CHUNK_BYTES, SNAPSHOT_META_BYTES};

/// Iterates over the chunks of a snapshot. Each chunk is verified before it is returned, and an error ends the iteration. If the iteration
/// ends without an error, the whole file is intact.
#[derive(Debug)]
pub struct SnapshotReader<R = DirectReader> {
    file: R,
    /// The checksum of all bytes read so far.
    checksum: crc32fast::Hasher,
    index: u64,
    term: u64,
    meta: Bytes,
    chunks: u64,
    is_over: bool,
}

impl SnapshotReader {
    /// Opens a file and checks its header.
    pub(crate) fn open(path: &Path) -> io::Result<Self> {
        Self::begin(DirectReader::open(path)?)
    }

    fn into_info(self, path: &Path) -> io::Result<SnapshotInfo> {
        let file_bytes = files::metadata(path)?.len();
        Ok(SnapshotInfo { index: self.index, term: self.term, meta: self.meta, path: path.to_owned(), file_bytes })
    }
}

impl<R: Read> SnapshotReader<R> {
    /// Reads and checks the header of a file's bytes.
    pub(crate) fn begin(file: R) -> io::Result<Self> {
        let mut reader =
            Self { file, checksum: crc32fast::Hasher::new(), index: 0, term: 0, meta: Bytes::new(), chunks: 0, is_over: false };
        reader.read_header()?;
        Ok(reader)
    }

    /// Index of the last log entry that the snapshot includes.
    pub fn index(&self) -> u64 {
        self.index
    }

    /// Opaque bytes that the writer's caller stored beside the state.
    pub fn meta(&self) -> &Bytes {
        &self.meta
    }

    fn read_header(&mut self) -> io::Result<()> {
        if self.take::<4>()? != MAGIC {
            return Err(damaged("not a snapshot file"));
        }
        let [version] = self.take()?;
        self.index = u64::from_le_bytes(self.take()?);
        self.term = u64::from_le_bytes(self.take()?);
        let length = u32::from_le_bytes(self.take()?) as usize;
        if length > SNAPSHOT_META_BYTES {
            return Err(damaged("the snapshot's meta is over its length limit"));
        }
        self.meta = self.take_vec(length)?.0.into();
        let expected = self.checksum.clone().finalize();
        if u32::from_le_bytes(self.take()?) != expected {
            return Err(damaged("the snapshot's header fails its checksum"));
        }
        if version != VERSION {
            // Not damage: another build wrote the file, so it must not be set aside.
            return Err(io::Error::new(
                io::ErrorKind::Unsupported,
                format!("this build does not read format version {version} of snapshot files"),
            ));
        }
        Ok(())
    }

    fn read_chunk(&mut self) -> io::Result<Option<Vec<u8>>> {
        let length = u32::from_le_bytes(self.take()?) as usize;
        if length == 0 {
            return self.read_end().map(|()| None);
        }
        if length > SNAPSHOT_CHUNK_BYTES {
            return Err(damaged("a snapshot's chunk is over its length limit"));
        }
        let expected = u32::from_le_bytes(self.take()?);
        let (chunk, checksum) = self.take_vec(length)?;
        self.chunks += 1;
        if checksum == expected { Ok(Some(chunk)) } else { Err(damaged("a snapshot's chunk fails its checksum")) }
    }

    fn read_end(&mut self) -> io::Result<()> {
        let chunks = u64::from_le_bytes(self.take()?);
        let expected = self.checksum.clone().finalize();
        let checksum = u32::from_le_bytes(self.take()?);
        if chunks != self.chunks || checksum != expected || self.file.read(&mut [0])? != 0 {
            return Err(damaged("the snapshot's end does not fit the rest"));
        }
        Ok(())
    }

    fn take<const N: usize>(&mut self) -> io::Result<[u8; N]> {
        let mut bytes = [0; N];
        self.file.read_exact(&mut bytes)?;
        self.checksum.update(&bytes);
        Ok(bytes)
    }

    /// Reads `length` bytes, and returns them with their checksum. That checksum is combined into the file's, so each byte is hashed only
    /// once.
    fn take_vec(&mut self, length: usize) -> io::Result<(Vec<u8>, u32)> {
        let mut bytes = vec![0; length];
        self.file.read_exact(&mut bytes)?;
        let mut own = crc32fast::Hasher::new();
        own.update(&bytes);
        self.checksum.combine(&own);
        Ok((bytes, own.finalize()))
    }
}

impl<R: Read> Iterator for SnapshotReader<R> {
    type Item = io::Result<Vec<u8>>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.is_over {
            return None;
        }
        let item = self.read_chunk().transpose();
        self.is_over = !matches!(item, Some(Ok(_)));
        item
    }
}

/// Passes a file's chunks to `read` and checks the file to its end, even if `read` stops earlier.
pub(crate) fn read_whole<T>(path: &Path, read: impl FnOnce(&mut SnapshotReader) -> io::Result<T>) -> io::Result<Loaded<T>> {
    let mut reader = SnapshotReader::open(path)?;
    let value = read(&mut reader);
    // Verify the rest of the file before looking at the result of `read`. If the file is damaged, that is the error to report, because it
    // explains why `read` failed.
    for chunk in &mut reader {
        chunk?;
    }
    Ok(Loaded { value: value?, info: reader.into_info(path)? })
}

/// Reads and checks a file's header only.
pub(crate) fn read_info(path: &Path) -> io::Result<SnapshotInfo> {
    SnapshotReader::open(path)?.into_info(path)
}
