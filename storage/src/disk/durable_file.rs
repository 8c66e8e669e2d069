//! A small file that is replaced as a whole: after a power cut it has the old content or the new.
//!
//! The version in the file's header is the format version of the whole data directory. A change of any format in the directory raises that
//! version, so that a build refuses a directory that it can't read before it changes anything.
//!
//! Layout: `HF`, kind, version, body length (u32 LE), CRC-32 of kind, version and body (u32 LE), body.

use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

use super::files::{self, File, OpenOptions};
use super::rewrite::despite_deletion;
use crate::OpenError;
use crate::limits::DURABLE_FILE_BYTES;

const MAGIC: [u8; 2] = *b"HF";
/// The format version of a data directory that release 0.1.0 can open.
pub(crate) const VERSION: u8 = 4;
/// Version of the file `identity` once the cluster has raised its [`Level`](holdfast_inventory::Level): this version makes release 0.1.0
/// refuse the directory.
pub(crate) const VERSION_WITH_LEVEL: u8 = 5;
const HEADER_BYTES: usize = 12;

/// A small versioned file, and the kind of content that it must have.
#[derive(Clone, Debug)]
pub(crate) struct DurableFile {
    path: PathBuf,
    kind: u8,
}

impl DurableFile {
    pub(crate) fn new(path: PathBuf, kind: u8) -> Self {
        Self { path, kind }
    }

    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    /// Reads and checks the file, and returns its content without the header. Returns none if the file does not exist.
    pub(crate) fn read(&self) -> Result<Option<Vec<u8>>, OpenError> {
        let versioned = self.read_versioned()?;
        versioned.map(|(version, body)| if version == VERSION { Ok(body) } else { Err(self.unread(version)) }).transpose()
    }

    /// Reads and checks the file, and returns its format version and its content without the header. Returns none if the file does not
    /// exist.
    pub(crate) fn read_versioned(&self) -> Result<Option<(u8, Vec<u8>)>, OpenError> {
        let bytes = match files::read(&self.path) {
            Ok(bytes) => bytes,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            Err(source) => return Err(OpenError::Io { path: self.path.clone(), source }),
        };
        self.check(&bytes).map(Some)
    }

    /// Replaces the body. Order: write and sync under another name, rename, sync the directory.
    pub(crate) fn write(&self, body: &[u8]) -> io::Result<()> {
        self.write_versioned(VERSION, body)
    }

    /// Like [`write`](Self::write), but puts the given format version into the file's header.
    pub(crate) fn write_versioned(&self, version: u8, body: &[u8]) -> io::Result<()> {
        let bytes = self.seal(version, body)?;
        let next = self.path.with_extension("tmp");
        despite_deletion(|| {
            let mut file = OpenOptions::new().create(true).write(true).truncate(true).mode(0o600).open(&next)?;
            file.write_all(&bytes)?;
            file.sync_all()?;
            files::rename(&next, &self.path)?;
            self.path.parent().map_or(Ok(()), sync_dir)
        })
    }

    /// The complete content of the file for `body`: the header, followed by the body.
    pub(crate) fn seal(&self, version: u8, body: &[u8]) -> io::Result<Vec<u8>> {
        let length = u32::try_from(body.len()).ok().filter(|_| body.len() <= DURABLE_FILE_BYTES);
        let length = length.ok_or_else(|| io::Error::new(io::ErrorKind::InvalidInput, "the file's body is over its length limit"))?;
        let mut bytes = Vec::with_capacity(HEADER_BYTES + body.len());
        bytes.extend_from_slice(&MAGIC);
        bytes.extend_from_slice(&[self.kind, version]);
        bytes.extend_from_slice(&length.to_le_bytes());
        bytes.extend_from_slice(&checksum(self.kind, version, body).to_le_bytes());
        bytes.extend_from_slice(body);
        Ok(bytes)
    }

    fn unread(&self, version: u8) -> OpenError {
        OpenError::Version { path: self.path.clone(), version }
    }

    /// Checks the header and checksum of a file's bytes, as [`seal`](Self::seal) made them. Returns the format version and the body.
    pub(crate) fn check(&self, bytes: &[u8]) -> Result<(u8, Vec<u8>), OpenError> {
        let damaged = |reason: &str| OpenError::Damaged { path: self.path.clone(), reason: reason.to_owned() };
        let Some((header, body)) = bytes.split_first_chunk::<HEADER_BYTES>() else {
            return Err(damaged("shorter than its header"));
        };
        let [m0, m1, kind, version, l0, l1, l2, l3, c0, c1, c2, c3] = *header;
        if [m0, m1] != MAGIC || kind != self.kind {
            return Err(damaged("not a file of this kind"));
        }
        if u32::from_le_bytes([l0, l1, l2, l3]) as usize != body.len() {
            return Err(damaged("wrong length"));
        }
        if u32::from_le_bytes([c0, c1, c2, c3]) != checksum(kind, version, body) {
            return Err(damaged("checksum does not match"));
        }
        if ![VERSION, VERSION_WITH_LEVEL].contains(&version) {
            return Err(self.unread(version));
        }
        Ok((version, body.to_vec()))
    }
}

/// Makes creations, renames and removals in `dir` survive a power cut.
pub(crate) fn sync_dir(dir: &Path) -> io::Result<()> {
    File::open(dir)?.sync_all()
}

/// Syncs a directory and all files below it.
pub(crate) fn sync_tree(path: &Path) -> io::Result<()> {
    if !files::is_file(path) {
        files::read_dir(path)?.try_for_each(|entry| sync_tree(&entry?.path()))?;
    }
    File::open(path)?.sync_all()
}

fn checksum(kind: u8, version: u8, body: &[u8]) -> u32 {
    let mut hasher = crc32fast::Hasher::new();
    hasher.update(&[kind, version]);
    hasher.update(body);
    hasher.finalize()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_body_is_replaced_as_a_whole() {
        let dir = tempfile::tempdir().unwrap();
        let file = DurableFile::new(dir.path().join("small"), 7);
        assert!(file.read().unwrap().is_none());
        file.write(b"one").unwrap();
        file.write(b"second").unwrap();
        assert_eq!(file.read().unwrap().unwrap(), b"second");
        // A power cut during a write leaves an incomplete temporary file. It must not affect what is read.
        std::fs::write(dir.path().join("small.tmp"), b"HF").unwrap();
        assert_eq!(file.read().unwrap().unwrap(), b"second");
    }

    #[test]
    fn any_flipped_bit_and_any_cut_is_found() {
        let dir = tempfile::tempdir().unwrap();
        let file = DurableFile::new(dir.path().join("small"), 7);
        file.write(b"body").unwrap();
        let good = std::fs::read(file.path()).unwrap();
        for bit in 0..good.len() * 8 {
            let mut bytes = good.clone();
            bytes[bit / 8] ^= 1 << (bit % 8);
            std::fs::write(file.path(), &bytes).unwrap();
            assert!(file.read().is_err(), "bit {bit}");
        }
        for length in 0..good.len() {
            std::fs::write(file.path(), &good[..length]).unwrap();
            assert!(file.read().is_err(), "length {length}");
        }
    }

    #[test]
    fn a_file_of_another_kind_is_refused() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("small");
        DurableFile::new(path.clone(), 7).write(b"body").unwrap();
        assert!(DurableFile::new(path, 8).read().is_err());
    }

    #[test]
    fn another_version_is_refused_as_such() {
        let file = DurableFile::new("small".into(), 7);
        for other in [1, 2, 3, 6] {
            let mut bytes = file.seal(VERSION, b"body").unwrap();
            bytes[3] = other;
            bytes[8..12].copy_from_slice(&checksum(7, other, b"body").to_le_bytes());
            let refused = file.check(&bytes).unwrap_err();
            assert!(refused.refused() && matches!(refused, OpenError::Version { version, .. } if version == other));
            let says = format!("small has format version {other}, which this build does not read");
            assert!(refused.to_string().starts_with(&says), "{refused}");
        }
    }
}
