//! A *segment* is one file of the Raft log. It is created at its full size, so that a full disk fails the creation and not an append.
//!
//! Layout of the header, one sector: `HFLS`, version, number, salt and CRC-32 of all before it (u32 LE each), zeros. Groups follow from
//! [`LOG_SECTOR_BYTES`] on. Each time a file becomes a segment it gets a new random salt, which is part of every group's checksum. So
//! neither the old content of a reused file nor bytes that a buyer sent can look like a group.
//!
//! A new file reads as zeros, whichever way it was [filled](Fill). It counts as a segment only once it is renamed to a segment's name,
//! which happens after its header and zeros are synced.

use std::io;
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

use crate::Syncer;
use crate::disk::durable_file::sync_dir;
use crate::disk::files::{self, File, OpenOptions};
use crate::disk::frame::damaged;
use crate::disk::rewrite::copy_back;
use crate::limits::{LOG_SECTOR_BYTES, LOG_ZEROS_BYTES};

const MAGIC: [u8; 4] = *b"HFLS";
/// The format version of the Raft log. Version 1 kept the log in a database.
pub(crate) const LOG_VERSION: u32 = 2;
const HEADER_BYTES: usize = 20;
const KIND: &str = "segment";
/// The extension of a file that is no segment yet.
pub(crate) const UNFINISHED: &str = "unfinished";

/// A file that holds a part of the log.
#[derive(Debug)]
pub(crate) struct Segment {
    /// Position among the segments; the first is 1.
    pub(crate) number: u32,
    pub(crate) salt: u32,
    pub(crate) path: PathBuf,
    pub(crate) file: File,
    /// Whether the file may have blocks that are allocated and were never written. The disk does not record this.
    pub(crate) may_be_unwritten: bool,
}

/// How a new file gets its size.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fill {
    /// Zeros are written, so that a later sync changes no metadata of the file system. Every block reaches the disk twice.
    Zeros,
    /// Blocks are only allocated. The sync after the first write to a block then also commits the file system's journal. Where allocation
    /// fails, zeros are written.
    Allocation,
}

/// The sizes of the Raft log's files. They double from `first` bytes up to `most`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct SegmentBytes {
    pub(crate) first: u64,
    pub(crate) most: u64,
}

impl SegmentBytes {
    /// The size of the segment that follows one of `bytes`. Pass 0 to get the size of the first segment.
    pub(crate) fn after(self, bytes: u64) -> u64 {
        bytes.saturating_mul(2).clamp(self.first, self.most)
    }
}

/// Why a file is not a segment.
#[derive(Debug)]
pub(crate) enum SegmentError {
    /// The file has another format version.
    Version(u32),
    /// The file can't be read, or its header is damaged or names another segment.
    Io(io::Error),
}

impl From<io::Error> for SegmentError {
    fn from(error: io::Error) -> Self {
        Self::Io(error)
    }
}

/// The path of a segment.
pub(crate) fn segment_path(dir: &Path, number: u32) -> PathBuf {
    dir.join(format!("{number:010}.{KIND}"))
}

/// The number in a segment's name; none for other files.
pub(crate) fn number_of(path: &Path) -> Option<u32> {
    let number = path.file_stem()?.to_str()?.parse().ok()?;
    (path.extension()? == KIND).then_some(number)
}

impl Segment {
    /// Opens a segment and checks its header.
    pub(crate) fn open(dir: &Path, number: u32) -> Result<Self, SegmentError> {
        let path = segment_path(dir, number);
        let file = OpenOptions::new().read(true).write(true).open(&path)?;
        let mut header = [0; HEADER_BYTES];
        file.read_exact_at(&mut header, 0)?;
        let salt = read_header(&header, number)?;
        Ok(Self { number, salt, path, file, may_be_unwritten: true })
    }

    /// Turns the unused file at `path` into the segment `number`. If there is no file, it is created with `bytes` zeros, as `how` says.
    ///
    /// Order: write and sync zeros and header, rename, sync the directory. A crash before the last step leaves a file that is no segment
    /// yet, or an empty segment.
    ///
    /// Each piece of zeros is synced, so that a concurrent sync of the log never waits for all of them. These syncs stop once `is_awaited`
    /// is set. The writer is then waiting for this segment and syncs nothing itself, and on a slow disk the extra syncs would stall the
    /// log for many seconds.
    pub(crate) fn make(
        path: &Path,
        number: u32,
        salt: u32,
        bytes: u64,
        how: Fill,
        syncer: &dyn Syncer,
        is_awaited: &AtomicBool,
    ) -> io::Result<Self> {
        let dir = path.parent().ok_or_else(|| io::Error::from(io::ErrorKind::InvalidInput))?;
        let file = OpenOptions::new().read(true).write(true).create(true).truncate(false).mode(0o600).open(path)?;
        let may_be_unwritten = how == Fill::Allocation && file.metadata()?.len() < bytes && files::allocate(&file, bytes).is_ok();
        // Writes only what the file still lacks. If the allocation has failed for a full disk, this reports it.
        write_zeros(&file, bytes, || if is_awaited.load(Ordering::Relaxed) { Ok(()) } else { syncer.sync(&file) })?;
        file.write_all_at(&header(number, salt), 0)?;
        syncer.sync(&file)?;
        let named = segment_path(dir, number);
        files::rename(path, &named)?;
        sync_dir(dir)?;
        Ok(Self { number, salt, path: named, file, may_be_unwritten })
    }

    /// Whether the next start would not find this file. Blocks on the disk.
    pub(crate) fn is_deleted(&self) -> bool {
        files::has_lost_name(&self.file, &self.path)
    }

    /// Writes the deleted file again, and returns the segment in the new one.
    pub(crate) fn copy_back(&self) -> io::Result<Self> {
        let file = copy_back(&self.file, &self.path, UNFINISHED)?;
        Ok(Self { number: self.number, salt: self.salt, path: self.path.clone(), file, may_be_unwritten: false })
    }

    /// Bytes that the segment can hold, including its header.
    pub(crate) fn capacity(&self) -> io::Result<u64> {
        Ok(self.file.metadata()?.len() / LOG_SECTOR_BYTES as u64 * LOG_SECTOR_BYTES as u64)
    }

    /// Extends the segment with zeros to `bytes`, and syncs it.
    pub(crate) fn grow(&self, bytes: u64, syncer: &dyn Syncer) -> io::Result<()> {
        write_zeros(&self.file, bytes, || Ok(()))?;
        syncer.sync(&self.file)
    }
}

/// Lengthens a file to `bytes`, without a final sync.
fn write_zeros(file: &File, bytes: u64, between_pieces: impl Fn() -> io::Result<()>) -> io::Result<()> {
    let zeros = vec![0; LOG_ZEROS_BYTES];
    let mut at = file.metadata()?.len();
    while at < bytes {
        let length = usize::try_from(bytes - at).unwrap_or(usize::MAX).min(LOG_ZEROS_BYTES);
        file.write_all_at(&zeros[..length], at)?;
        at += length as u64;
        if at < bytes {
            between_pieces()?;
        }
    }
    Ok(())
}

pub(crate) fn header(number: u32, salt: u32) -> [u8; HEADER_BYTES] {
    let mut header = [0; HEADER_BYTES];
    header[..4].copy_from_slice(&MAGIC);
    header[4..8].copy_from_slice(&LOG_VERSION.to_le_bytes());
    header[8..12].copy_from_slice(&number.to_le_bytes());
    header[12..16].copy_from_slice(&salt.to_le_bytes());
    let checksum = crc32fast::hash(&header[..16]);
    header[16..].copy_from_slice(&checksum.to_le_bytes());
    header
}

/// Checks a header and returns its salt.
pub(crate) fn read_header(bytes: &[u8; HEADER_BYTES], number: u32) -> Result<u32, SegmentError> {
    let [_, _, _, _, v0, v1, v2, v3, _, _, _, _, s0, s1, s2, s3, c0, c1, c2, c3] = *bytes;
    if crc32fast::hash(&bytes[..16]) != u32::from_le_bytes([c0, c1, c2, c3]) || bytes[..4] != MAGIC {
        return Err(damaged(&format!("the header of segment {number} is damaged")).into());
    }
    let version = u32::from_le_bytes([v0, v1, v2, v3]);
    if version != LOG_VERSION {
        return Err(SegmentError::Version(version));
    }
    let salt = u32::from_le_bytes([s0, s1, s2, s3]);
    if *bytes == header(number, salt) {
        Ok(salt)
    } else {
        Err(damaged(&format!("the header of segment {number} names another one")).into())
    }
}

/// The salt in a header that may be damaged. One flipped bit in the salt is corrected. With a wrong salt, no group can be read.
pub(crate) fn likely_salt(bytes: &[u8], number: u32) -> Option<u32> {
    let stored = u32::from_le_bytes(*bytes.get(12..)?.first_chunk()?);
    let fits = |salt: &u32| bytes[16..].starts_with(&header(number, *salt)[16..]);
    Some((0..u32::BITS).map(|bit| stored ^ (1 << bit)).find(fits).unwrap_or(stored))
}
