//! Sequential reading and writing of files with direct I/O, which bypasses the page cache (`O_DIRECT`).
//!
//! A snapshot is read at the next start at the earliest. Writing it through the cache would take more processor time than serializing it,
//! evict pages that are in use, and leave the disk many bytes to write before the next sync of the Raft log returns. A gibibyte takes 5 s
//! through the cache and 1 to 1.8 s with direct I/O. If the file system refuses, and on other systems than Linux, the cache is used, with
//! a sync after every [`SNAPSHOT_SYNC_BYTES`].

use std::io::{self, Read, Write};
use std::path::Path;

use crate::disk::files::{self, File};
use crate::disk::removal::kept_whole;
use crate::limits::{DIRECT_BLOCK_BYTES, DIRECT_BUFFER_BYTES, DIRECT_SYNC_BYTES, SNAPSHOT_SYNC_BYTES};
use crate::platform::is_not_direct;

/// A file that bypasses the page cache until its file system refuses that.
#[derive(Debug)]
struct DirectFile {
    file: File,
    /// Whether the file bypasses the page cache. If so, reads and writes must be aligned to whole blocks, in the file and in memory.
    is_direct: bool,
}

impl DirectFile {
    /// Runs the read or write `call`. Retries if it is interrupted, and falls back to the page cache if direct I/O is refused.
    fn attempt<T>(&mut self, mut call: impl FnMut(&mut File) -> io::Result<T>) -> io::Result<T> {
        loop {
            match call(&mut self.file) {
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                // Direct I/O was refused: the disk's blocks are larger than assumed, or only part of a block is left to transfer. The page
                // cache has no such alignment rules.
                Err(error) if is_not_direct(&error) && self.is_direct => self.go_through_cache()?,
                done => return done,
            }
        }
    }

    fn go_through_cache(&mut self) -> io::Result<()> {
        if self.is_direct {
            files::end_direct(&self.file)?;
            self.is_direct = false;
        }
        Ok(())
    }
}

/// A file being written, with a sync after a bounded number of bytes.
#[derive(Debug)]
pub(crate) struct DirectWriter {
    to: DirectFile,
    buffer: Buffer,
    /// Bytes since the last sync.
    unsynced: usize,
    /// Bytes written to the file.
    written: u64,
}

impl DirectWriter {
    /// Creates the file, readable by its owner alone, or empties it.
    pub(crate) fn create(path: &Path) -> io::Result<Self> {
        let (file, is_direct) = files::create_direct(path)?;
        Ok(Self { to: DirectFile { file, is_direct }, buffer: Buffer::new(), unsynced: 0, written: 0 })
    }

    /// Adds bytes.
    pub(crate) fn put(&mut self, mut bytes: &[u8]) -> io::Result<()> {
        while !bytes.is_empty() {
            bytes = self.buffer.take(bytes);
            if self.buffer.is_full() {
                self.write_out()?;
            }
        }
        Ok(())
    }

    /// Writes the rest of the buffer. It is durable only after [`sync`](Self::sync).
    pub(crate) fn flush(&mut self) -> io::Result<()> {
        if !self.buffer.filled().is_empty() {
            // The file usually ends within a block, and direct I/O cannot write part of a block.
            self.to.go_through_cache()?;
            self.write_out()?;
        }
        Ok(())
    }

    /// Bytes written to the file so far.
    pub(crate) fn written(&self) -> u64 {
        self.written
    }

    /// Makes the file's bytes and its length durable.
    pub(crate) fn sync(&self) -> io::Result<()> {
        self.to.file.sync_all()
    }

    fn write_out(&mut self) -> io::Result<()> {
        let mut written = 0;
        while written < self.buffer.filled().len() {
            let count = self.to.attempt(|file| file.write(&self.buffer.filled()[written..]))?;
            if count == 0 {
                return Err(io::ErrorKind::WriteZero.into());
            }
            written += count;
            self.written += count as u64;
        }
        self.buffer.clear();
        self.unsynced += written;
        if self.unsynced >= if self.to.is_direct { DIRECT_SYNC_BYTES } else { SNAPSHOT_SYNC_BYTES } {
            self.unsynced = 0;
            self.to.file.sync_data()?;
        }
        Ok(())
    }
}

/// Reads a file sequentially, bypassing the page cache where possible.
#[derive(Debug)]
pub struct DirectReader {
    from: DirectFile,
    buffer: Buffer,
    /// How many bytes of the buffer `read` has already returned to the caller.
    taken: usize,
}

impl DirectReader {
    /// Opens a file.
    pub(crate) fn open(path: &Path) -> io::Result<Self> {
        let (file, is_direct) = files::open_direct(path)?;
        Ok(Self { from: DirectFile { file: kept_whole(file)?, is_direct }, buffer: Buffer::new(), taken: 0 })
    }

    fn refill(&mut self) -> io::Result<()> {
        self.taken = 0;
        self.buffer.clear();
        self.from.attempt(|file| self.buffer.fill(file))?;
        // After a short read, the next read would start within a block, which direct I/O does not allow.
        if self.buffer.is_full() { Ok(()) } else { self.from.go_through_cache() }
    }
}

impl Read for DirectReader {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        if self.taken == self.buffer.filled().len() {
            self.refill()?;
        }
        let taken = (&self.buffer.filled()[self.taken..]).read(into)?;
        self.taken += taken;
        Ok(taken)
    }
}

/// Memory that begins at a multiple of [`DIRECT_BLOCK_BYTES`], as direct writes need it.
#[derive(Debug)]
struct Buffer {
    /// One block longer than the buffer, so that the buffer can start at an aligned address.
    memory: Vec<u8>,
    start: usize,
    filled: usize,
}

impl Buffer {
    fn new() -> Self {
        let memory = vec![0; DIRECT_BUFFER_BYTES + DIRECT_BLOCK_BYTES];
        // `align_offset` may fail to find an aligned address. Direct writes from this buffer are then refused, and the page cache is used.
        let start = memory.as_ptr().align_offset(DIRECT_BLOCK_BYTES).min(DIRECT_BLOCK_BYTES);
        Self { memory, start, filled: 0 }
    }

    /// Fills the buffer by one read.
    fn fill(&mut self, file: &mut File) -> io::Result<()> {
        let end = self.start + DIRECT_BUFFER_BYTES;
        self.filled += file.read(&mut self.memory[self.start + self.filled..end])?;
        Ok(())
    }

    /// Copies as many of `bytes` as fit into the buffer, and returns the rest.
    fn take<'a>(&mut self, bytes: &'a [u8]) -> &'a [u8] {
        let (taken, rest) = bytes.split_at(bytes.len().min(DIRECT_BUFFER_BYTES - self.filled));
        let begin = self.start + self.filled;
        self.memory[begin..begin + taken.len()].copy_from_slice(taken);
        self.filled += taken.len();
        rest
    }

    fn filled(&self) -> &[u8] {
        &self.memory[self.start..self.start + self.filled]
    }

    fn is_full(&self) -> bool {
        self.filled == DIRECT_BUFFER_BYTES
    }

    fn clear(&mut self) {
        self.filled = 0;
    }
}

#[cfg(all(test, not(feature = "simulation")))]
mod tests {
    use super::*;
    use crate::platform::portable;

    fn read_back(path: &Path, piece: usize) -> io::Result<Vec<u8>> {
        let (mut file, mut back, mut part) = (DirectReader::open(path)?, Vec::new(), vec![0; piece]);
        loop {
            match file.read(&mut part)? {
                0 => return Ok(back),
                count => back.extend_from_slice(&part[..count]),
            }
        }
    }

    fn some(length: usize) -> Vec<u8> {
        (0..=250).cycle().take(length).collect()
    }

    /// Files with lengths around the block size and the buffer size must read back unchanged, whatever the size of the single writes.
    #[test]
    fn lengths_of_all_kinds_read_back() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("once");
        let around = |length: usize| [length - 1, length, length + 1];
        for length in [[0, 1, 2], around(DIRECT_BLOCK_BYTES), around(DIRECT_BUFFER_BYTES), around(3 * DIRECT_BUFFER_BYTES)].concat() {
            for piece in [1_000, DIRECT_BLOCK_BYTES, 2 * DIRECT_BUFFER_BYTES + 7] {
                let bytes = some(length);
                let mut file = DirectWriter::create(&path).unwrap();
                bytes.chunks(piece).for_each(|piece| file.put(piece).unwrap());
                file.flush().unwrap();
                file.sync().unwrap();
                assert!(std::fs::read(&path).unwrap() == bytes, "{length} bytes in pieces of {piece}");
                assert!(read_back(&path, piece).unwrap() == bytes, "{length} bytes, read in pieces of {piece}");
            }
        }
    }

    /// A write that the file system refuses as direct I/O must be repeated through the page cache. The test injects the error, because some
    /// file systems accept direct writes from any memory, and some accept none at all.
    #[test]
    fn what_is_refused_goes_through_the_cache() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("once");
        for refusal in [io::ErrorKind::InvalidInput, io::ErrorKind::Unsupported] {
            let mut to = DirectFile { is_direct: true, ..DirectWriter::create(&path).unwrap().to };
            let mut faults = [io::ErrorKind::Interrupted, refusal].into_iter();
            to.attempt(|file| faults.next().map_or_else(|| file.write_all(b"no block"), |fault| Err(fault.into()))).unwrap();
            assert_eq!((to.is_direct, std::fs::read(&path).unwrap()), (false, b"no block".to_vec()));
            assert_eq!(to.attempt(|_| Err::<(), _>(refusal.into())).unwrap_err().kind(), refusal, "the cache's refusal is final");
        }
    }

    /// Most file systems refuse direct I/O from unaligned memory. Writing and reading must still work then, through the page cache.
    #[test]
    fn memory_that_begins_within_a_block_is_written_and_read() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("once");
        let bytes = some(2 * DIRECT_BUFFER_BYTES + 5);
        let mut file = DirectWriter::create(&path).unwrap();
        file.buffer.start = file.buffer.start.checked_sub(1).unwrap_or(1);
        file.put(&bytes).unwrap();
        file.flush().unwrap();
        assert!(std::fs::read(&path).unwrap() == bytes);
        let mut file = DirectReader::open(&path).unwrap();
        file.buffer.start = file.buffer.start.checked_sub(1).unwrap_or(1);
        let mut back = Vec::new();
        file.read_to_end(&mut back).unwrap();
        assert!(back == bytes);
    }

    #[test]
    fn on_other_systems_all_goes_through_the_cache() {
        let dir = tempfile::tempdir().unwrap();
        let (path, bytes) = (dir.path().join("once"), some(SNAPSHOT_SYNC_BYTES + 5));
        let mut writer = DirectWriter::create(&path).unwrap();
        let (file, is_direct) = portable::open_direct(File::options().write(true), &path).unwrap();
        portable::end_direct(&file).unwrap();
        writer.to = DirectFile { file, is_direct };
        writer.put(&bytes).unwrap();
        assert_eq!((is_direct, writer.unsynced), (false, 0), "the cache holds a bounded number of unsynced bytes");
        writer.flush().unwrap();
        assert!(std::fs::read(&path).unwrap() == bytes);
    }
}
