//! The bytes of a backup file. Integers are little-endian.
//!
//! A file begins with `HFBACKUP` and one byte for the format version. *Parts* follow: the manifest, chunks of the state's snapshot, blocks
//! of order pages, and the end. A part is its kind (1 byte), its length (4 bytes), its body, and a CRC-32 (4 bytes) of all kinds, lengths
//! and bodies so far. So a part that is missing, repeated or moved is detected like a changed one.
//!
//! A log file begins with `HFBAKLOG`, and has other parts: its header, blocks of entries, and the end.

use std::io::{self, Read};
use std::path::{Path, PathBuf};

use crc32fast::Hasher;
use holdfast_inventory::Level;
use holdfast_storage::{ClusterId, OpenError};
use thiserror::Error;

use crate::limits::{BACKUP_LOG_PART_BYTES, BACKUP_PART_BYTES};

const MAGIC: [u8; 8] = *b"HFBACKUP";
const LOG_MAGIC: [u8; 8] = *b"HFBAKLOG";
const VERSION: u8 = 1;

/// Why a backup was not read or not restored.
#[derive(Debug, Error)]
pub enum BackupError {
    /// The file does not begin with the magic bytes of a backup.
    #[error("it is not a Holdfast backup; if it is compressed or encrypted, unpack it first")]
    NotABackup,
    /// The file has this unknown format version, so a newer build wrote it.
    #[error("it has format version {0}, which this build does not read: use a newer build")]
    Version(u8),
    /// The backed-up cluster ran at this level, which this build does not know.
    #[error("it is of level {0}, and this build knows levels up to {newest}: use a newer build", newest = Level::NEWEST)]
    Level(Level),
    /// The file is truncated after this many bytes.
    #[error("it is cut off after {0} bytes: copy it again, or take another backup")]
    Cut(u64),
    /// The file is corrupted: a checksum, a length or the content is invalid.
    #[error("it is damaged before byte {before} ({reason}): copy it again, or take another backup")]
    Damaged {
        /// The number of bytes that had been read when the corruption was detected.
        before: u64,
        /// What is wrong.
        reason: String,
    },
    /// The name of a file in a backup folder does not match the log indexes in the file.
    #[error("it was renamed: its name is not that of its entries")]
    Renamed,
    /// Applying the entries of a log file does not produce the digest that the cluster recorded.
    #[error("its entries do not give the digest that the cluster had: restore an earlier time with --until")]
    Diverged,
    /// A log file names another state than the one that the file before it ends with.
    #[error("it continues another history than the file before it")]
    OtherHistory,
    /// The backup cannot fill a gap of this cluster.
    #[error("it is of cluster {0}, and not of this one")]
    OtherCluster(ClusterId),
    /// The backup of a stopped node cannot fill a gap.
    #[error("it was made with --data, so it may have entries that the cluster never committed")]
    OfStoppedNode,
    /// The backup folder has no base (a full backup).
    #[error("it has no file base-INDEX")]
    NoBase,
    /// Every base in the folder is later than the requested time.
    #[error("its oldest base is later than that point: `holdfast restore --check` lists the times that it has")]
    NoBaseBefore,
    /// The folder has files of two clusters. Holds one file of each, with its cluster id.
    #[error("{} is of cluster {}, but {} of cluster {}: move one cluster's files away", .0[0].1.display(), .0[0].0, .0[1].1.display(), .0[1].0)]
    TwoClusters(Box<[(ClusterId, PathBuf); 2]>),
    /// An error in one file of a folder, with the path of that file.
    #[error("{}: {}", .0.display(), .1)]
    File(PathBuf, Box<Self>),
    /// The new cluster's first log index would be too large to fit into an order id.
    #[error("its log index is too high to be raised: check the clock of this machine")]
    IndexTooHigh,
    /// Reading or writing failed.
    #[error(transparent)]
    Io(#[from] io::Error),
    /// A new data directory cannot be used.
    #[error(transparent)]
    Open(#[from] OpenError),
}

impl BackupError {
    /// Whether the file's bytes are at fault, and not the disk or this build.
    pub fn is_damage(&self) -> bool {
        matches!(self, Self::NotABackup | Self::Cut(_) | Self::Damaged { .. } | Self::Renamed | Self::OtherHistory)
    }

    pub(super) fn of(self, file: &Path) -> Self {
        Self::File(file.to_owned(), Box::new(self))
    }
}

/// The kinds of parts, the checksummed records of which a backup file or a log file consists.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Manifest = 1,
    State = 2,
    Pages = 3,
    End = 4,
    LogHead = 5,
    Entries = 6,
}

/// The maximum length of a part of this kind, in bytes.
fn most_bytes(kind: u8) -> u32 {
    if kind == Kind::Entries as u8 { BACKUP_LOG_PART_BYTES } else { BACKUP_PART_BYTES }
}

/// Encodes the parts of a file in sequence, and keeps the running checksum.
#[derive(Default)]
pub(super) struct PartWriter(Hasher);

impl PartWriter {
    pub(super) fn part(&mut self, kind: Kind, body: &[u8]) -> io::Result<Vec<u8>> {
        let length = u32::try_from(body.len()).ok().filter(|length| *length <= most_bytes(kind as u8));
        let length = length.ok_or_else(|| io::Error::other("a part of the backup is over its length limit"))?;
        let mut bytes = match kind {
            Kind::Manifest => [&MAGIC[..], &[VERSION]].concat(),
            Kind::LogHead => [&LOG_MAGIC[..], &[VERSION]].concat(),
            _ => Vec::new(),
        };
        for piece in [&[kind as u8][..], &length.to_le_bytes(), body] {
            self.0.update(piece);
            bytes.extend_from_slice(piece);
        }
        bytes.extend(self.0.clone().finalize().to_le_bytes());
        Ok(bytes)
    }
}

/// Reads the parts of a file in sequence, and validates their checksums and their order.
pub(super) struct PartReader<R> {
    file: R,
    sum: Hasher,
    read_bytes: u64,
    may_follow: &'static [Kind],
}

impl<R: Read> PartReader<R> {
    pub(super) fn open(file: R) -> Result<Self, BackupError> {
        Self::begin(file, MAGIC, &[Kind::Manifest])
    }

    pub(super) fn open_log(file: R) -> Result<Self, BackupError> {
        Self::begin(file, LOG_MAGIC, &[Kind::LogHead])
    }

    fn begin(file: R, magic: [u8; 8], may_follow: &'static [Kind]) -> Result<Self, BackupError> {
        let mut reader = Self { file, sum: Hasher::new(), read_bytes: 0, may_follow };
        for expected in magic {
            if reader.array()? != [expected] {
                return Err(BackupError::NotABackup);
            }
        }
        match reader.array()? {
            [VERSION] => Ok(reader),
            [other] => Err(BackupError::Version(other)),
        }
    }

    /// Reads the next part, and returns its kind and its body. The first part must be the manifest of a backup or the header of a log file.
    /// No bytes may follow the part `Kind::End`.
    pub(super) fn part(&mut self) -> Result<(Kind, Vec<u8>), BackupError> {
        let head @ [kind, length @ ..] = self.array::<5>()?;
        let length = u32::from_le_bytes(length);
        if length > most_bytes(kind) {
            return Err(self.damaged("a part is too long"));
        }
        let body = self.bytes(length.into())?;
        self.sum.update(&head);
        self.sum.update(&body);
        if u32::from_le_bytes(self.array()?) != self.sum.clone().finalize() {
            return Err(self.damaged("a checksum is wrong"));
        }
        let kind =
            self.may_follow.iter().copied().find(|known| *known as u8 == kind).ok_or_else(|| self.damaged("a part is out of order"))?;
        if kind == Kind::End && self.file.read(&mut [0])? > 0 {
            return Err(self.damaged("bytes follow its end"));
        }
        self.may_follow = match kind {
            Kind::Manifest => &[Kind::State],
            Kind::State => &[Kind::State, Kind::Pages, Kind::End],
            Kind::Pages => &[Kind::Pages, Kind::End],
            Kind::LogHead | Kind::Entries => &[Kind::Entries, Kind::End],
            Kind::End => &[],
        };
        Ok((kind, body))
    }

    /// The checksum of all parts so far.
    pub(super) fn sum(&self) -> u32 {
        self.sum.clone().finalize()
    }

    pub(super) fn damaged(&self, reason: impl std::fmt::Display) -> BackupError {
        BackupError::Damaged { before: self.read_bytes, reason: reason.to_string() }
    }

    fn array<const N: usize>(&mut self) -> Result<[u8; N], BackupError> {
        self.bytes(N as u64)?.try_into().map_err(|_| BackupError::Cut(self.read_bytes))
    }

    fn bytes(&mut self, length: u64) -> Result<Vec<u8>, BackupError> {
        let mut bytes = Vec::new();
        let read = self.file.by_ref().take(length).read_to_end(&mut bytes)? as u64;
        self.read_bytes += read;
        if read == length { Ok(bytes) } else { Err(BackupError::Cut(self.read_bytes)) }
    }
}
