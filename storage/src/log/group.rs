//! A group: the records that one sync makes durable, written at once from the beginning of a sector.
//!
//! Layout: header CRC-32 (of salt and the 16 bytes that follow), body length (u32 LE), sequence (u64 LE), body CRC-32 (u32 LE); the body,
//! which is records; zeros up to the next sector. A record: CRC-32 of all that follows in it (u32 LE), length of what follows these eight
//! bytes (u32 LE), kind, content.
//!
//! An incomplete (torn) group is ignored, because it was never acknowledged. Each group is synced before the next is written. So the
//! *header* of a later group, which is within one sector, proves that every earlier group was synced.
//!
//! Groups are aligned to sectors of 512 bytes. Alignment to blocks of 4 KiB would make a group with a single order eight times as long on
//! disk. The page cache writes whole blocks anyway, so sectors with acknowledged bytes are written again, but always with the same bytes.
//! If a device destroys a sector during such a rewrite, the log can't be recovered from this disk alone.

use std::io;

use bytes::Bytes;

use super::record::LogRecord;
use crate::disk::frame::damaged;
use crate::limits::{LOG_SECTOR_BYTES, MAX_RECORD_BYTES};

/// Length of the header of a group, the records that the Raft log writes and syncs at once.
pub(crate) const GROUP_HEADER_BYTES: usize = 20;
const RECORD_HEADER_BYTES: usize = 8;
/// Bytes before an entry's head: the record's kind, the entry's index, and the length of the head.
const ENTRY_HEADER_BYTES: usize = 13;

const BEGIN: u8 = 1;
const ENTRY: u8 = 2;
const TRUNCATE: u8 = 3;
const PURGE: u8 = 4;
const VOTE: u8 = 5;
const COMMITTED: u8 = 6;

/// The change to the Raft log that one stored record makes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Edit {
    /// The first record of each log file (segment), with the index of the next entry. Copies of the vote, the committed mark and the purge
    /// marker follow it, so that older segments can be removed.
    Begin { next: Option<u64> },
    /// A log entry. Its record begins `offset` bytes into its group, and is `bytes` long including the record's header.
    Entry { index: u64, offset: u32, bytes: u32 },
    /// Removes every entry from the index `next` on. If `next` is none, removes all entries that are not purged.
    Truncate { next: Option<u64> },
    /// Removes the entries up to and including `upto`.
    Purge { upto: u64, marker: Bytes },
    /// Replaces the vote.
    Vote(Bytes),
    /// Replaces the committed mark: the caller's opaque note of the last committed entry.
    Committed(Bytes),
}

/// A group that is being built in memory: records that will be written and synced together.
pub(crate) struct Group {
    bytes: Vec<u8>,
    edits: Vec<Edit>,
}

impl Default for Group {
    fn default() -> Self {
        Self { bytes: vec![0; GROUP_HEADER_BYTES], edits: Vec::new() }
    }
}

impl Group {
    /// Adds an entry.
    pub(crate) fn add_entry(&mut self, record: &LogRecord) {
        let start = self.bytes.len();
        let head_bytes = length_u32(record.head.len());
        self.add(ENTRY, &[&record.index.to_le_bytes(), &head_bytes.to_le_bytes(), &record.head, &record.payload]);
        let bytes = length_u32(self.bytes.len() - start);
        self.edits.push(Edit::Entry { index: record.index, offset: length_u32(start), bytes });
    }

    /// Adds a change other than an entry.
    pub(crate) fn add_edit(&mut self, edit: Edit) {
        match &edit {
            Edit::Begin { next } => self.add(BEGIN, &[&optional(*next)]),
            Edit::Truncate { next } => self.add(TRUNCATE, &[&optional(*next)]),
            Edit::Purge { upto, marker } => self.add(PURGE, &[&upto.to_le_bytes(), marker]),
            Edit::Vote(vote) => self.add(VOTE, &[vote]),
            Edit::Committed(committed) => self.add(COMMITTED, &[committed]),
            Edit::Entry { .. } => return,
        }
        self.edits.push(edit);
    }

    pub(crate) fn add(&mut self, kind: u8, content: &[&[u8]]) {
        let start = self.bytes.len();
        self.bytes.extend_from_slice(&[0; RECORD_HEADER_BYTES]);
        self.bytes.push(kind);
        for part in content {
            self.bytes.extend_from_slice(part);
        }
        let length = length_u32(self.bytes.len() - start - RECORD_HEADER_BYTES);
        self.bytes[start + 4..start + 8].copy_from_slice(&length.to_le_bytes());
        let checksum = crc32fast::hash(&self.bytes[start + 4..]);
        self.bytes[start..start + 4].copy_from_slice(&checksum.to_le_bytes());
    }

    /// Adds the records of `other` after these.
    pub(crate) fn append(&mut self, other: Self) {
        let shift = length_u32(self.bytes.len() - GROUP_HEADER_BYTES);
        self.bytes.extend_from_slice(&other.bytes[GROUP_HEADER_BYTES..]);
        self.edits.extend(other.edits.into_iter().map(|edit| match edit {
            Edit::Entry { index, offset, bytes } => Edit::Entry { index, offset: offset + shift, bytes },
            edit => edit,
        }));
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.edits.is_empty()
    }

    /// Bytes on disk, padding included.
    pub(crate) fn padded_bytes(&self) -> u64 {
        padded(self.bytes.len()) as u64
    }

    /// Completes the header and the padding. Returns the bytes to write, and the changes that they contain.
    pub(crate) fn seal(mut self, salt: u32, sequence: u64) -> (Vec<u8>, Vec<Edit>) {
        let body = &self.bytes[GROUP_HEADER_BYTES..];
        let (length, checksum) = (length_u32(body.len()), crc32fast::hash(body));
        self.bytes[4..8].copy_from_slice(&length.to_le_bytes());
        self.bytes[8..16].copy_from_slice(&sequence.to_le_bytes());
        self.bytes[16..20].copy_from_slice(&checksum.to_le_bytes());
        let checksum = header_checksum(salt, &self.bytes[4..GROUP_HEADER_BYTES]);
        self.bytes[..4].copy_from_slice(&checksum.to_le_bytes());
        self.bytes.resize(padded(self.bytes.len()), 0);
        (self.bytes, self.edits)
    }
}

/// The intact header of a group of records. The records after it may still be incomplete (torn) after a crash.
#[derive(Clone, Copy, Debug)]
pub(crate) struct GroupHeader {
    pub(crate) sequence: u64,
    body_bytes: usize,
    body_checksum: u32,
}

impl GroupHeader {
    /// The header at the beginning of `bytes`; none if it is not intact.
    pub(crate) fn read(bytes: &[u8], salt: u32) -> Option<Self> {
        let header = bytes.first_chunk::<GROUP_HEADER_BYTES>()?;
        let [h0, h1, h2, h3, l0, l1, l2, l3, s0, s1, s2, s3, s4, s5, s6, s7, b0, b1, b2, b3] = *header;
        let sequence = u64::from_le_bytes([s0, s1, s2, s3, s4, s5, s6, s7]);
        // Sequence numbers start at 1, so that a sector of zeros is never a valid header, whatever the salt.
        (sequence > 0 && header_checksum(salt, &header[4..]) == u32::from_le_bytes([h0, h1, h2, h3])).then_some(Self {
            sequence,
            body_bytes: u32::from_le_bytes([l0, l1, l2, l3]) as usize,
            body_checksum: u32::from_le_bytes([b0, b1, b2, b3]),
        })
    }

    /// Decodes the group of records at the start of `bytes`. Returns none if it is incomplete or fails its checksum, as after a torn write.
    pub(crate) fn read_body(&self, bytes: &[u8]) -> Option<io::Result<Vec<Edit>>> {
        let body = bytes.get(GROUP_HEADER_BYTES..GROUP_HEADER_BYTES + self.body_bytes)?;
        (crc32fast::hash(body) == self.body_checksum).then(|| read_edits(body))
    }

    /// Bytes on disk, padding included.
    pub(crate) fn padded_bytes(&self) -> usize {
        padded(GROUP_HEADER_BYTES + self.body_bytes)
    }
}

fn read_edits(body: &[u8]) -> io::Result<Vec<Edit>> {
    let mut edits = Vec::new();
    let mut offset = 0;
    while offset < body.len() {
        let (kind, content, length) = read_record(&body[offset..])?;
        edits.push(read_edit(kind, content, length_u32(GROUP_HEADER_BYTES + offset), length_u32(length))?);
        offset += length;
    }
    Ok(edits)
}

fn read_edit(kind: u8, content: &[u8], offset: u32, bytes: u32) -> io::Result<Edit> {
    let mark = || Bytes::copy_from_slice(content);
    Ok(match kind {
        BEGIN => Edit::Begin { next: read_optional(content)? },
        ENTRY => Edit::Entry { index: leading_u64(content)?.0, offset, bytes },
        TRUNCATE => Edit::Truncate { next: read_optional(content)? },
        PURGE => {
            let (upto, marker) = leading_u64(content)?;
            Edit::Purge { upto, marker: Bytes::copy_from_slice(marker) }
        }
        VOTE => Edit::Vote(mark()),
        COMMITTED => Edit::Committed(mark()),
        _ => return Err(damaged("a record has an unknown kind")),
    })
}

/// Reads and checks the entry in `bytes`, which begin with its header.
pub(crate) fn read_entry(bytes: &[u8]) -> io::Result<LogRecord> {
    let (kind, content, _) = read_record(bytes)?;
    let (index, content) = leading_u64(content)?;
    let (head_bytes, content) = content.split_first_chunk::<4>().ok_or_else(too_short)?;
    let head_bytes = u32::from_le_bytes(*head_bytes) as usize;
    if kind != ENTRY || head_bytes > content.len() {
        return Err(damaged("a record is not an entry"));
    }
    let mut head = Bytes::copy_from_slice(content);
    let payload = head.split_off(head_bytes);
    Ok(LogRecord { index, head, payload })
}

/// Bytes of head and payload in an entry that is `bytes` long with its header.
pub(crate) fn entry_content_bytes(bytes: u32) -> usize {
    (bytes as usize).saturating_sub(RECORD_HEADER_BYTES + ENTRY_HEADER_BYTES)
}

/// Kind, content and whole length of the record at the beginning of `bytes`.
fn read_record(bytes: &[u8]) -> io::Result<(u8, &[u8], usize)> {
    let Some(([c0, c1, c2, c3, l0, l1, l2, l3], _)) = bytes.split_first_chunk::<RECORD_HEADER_BYTES>() else {
        return Err(too_short());
    };
    let length = u32::from_le_bytes([*l0, *l1, *l2, *l3]) as usize;
    if length > MAX_RECORD_BYTES + ENTRY_HEADER_BYTES {
        return Err(damaged("a record is over its length limit"));
    }
    let whole = bytes.get(..RECORD_HEADER_BYTES + length).ok_or_else(too_short)?;
    if crc32fast::hash(&whole[4..]) != u32::from_le_bytes([*c0, *c1, *c2, *c3]) {
        return Err(damaged("a record fails its checksum"));
    }
    let (kind, content) = whole[RECORD_HEADER_BYTES..].split_first().ok_or_else(too_short)?;
    Ok((*kind, content, whole.len()))
}

fn header_checksum(salt: u32, header: &[u8]) -> u32 {
    let mut hasher = crc32fast::Hasher::new();
    hasher.update(&salt.to_le_bytes());
    hasher.update(header);
    hasher.finalize()
}

fn padded(bytes: usize) -> usize {
    bytes.next_multiple_of(LOG_SECTOR_BYTES)
}

/// Encodes an optional number as a presence flag followed by the number.
fn optional(number: Option<u64>) -> [u8; 9] {
    let mut bytes = [u8::from(number.is_some()); 9];
    bytes[1..].copy_from_slice(&number.unwrap_or(0).to_le_bytes());
    bytes
}

fn read_optional(content: &[u8]) -> io::Result<Option<u64>> {
    let (flag, number) = content.split_first().ok_or_else(too_short)?;
    let (number, _) = leading_u64(number)?;
    Ok((*flag == 1).then_some(number))
}

fn leading_u64(content: &[u8]) -> io::Result<(u64, &[u8])> {
    let (number, rest) = content.split_first_chunk::<8>().ok_or_else(too_short)?;
    Ok((u64::from_le_bytes(*number), rest))
}

fn too_short() -> io::Error {
    damaged("a record is shorter than its length says")
}

/// Converts a length within a group of records. A group holds at most `LOG_BATCH_BYTES` and one more record, far less than 4 GiB.
fn length_u32(length: usize) -> u32 {
    u32::try_from(length).unwrap_or(u32::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_entry_reads_back_and_any_flipped_bit_or_cut_is_found() {
        let entry = LogRecord { index: 7, head: Bytes::from_static(b"head"), payload: Bytes::from_static(b"payload") };
        let mut group = Group::default();
        group.add_entry(&entry);
        let bytes = &group.bytes[GROUP_HEADER_BYTES..];
        assert_eq!(read_entry(bytes).unwrap(), entry);
        assert_eq!(entry_content_bytes(length_u32(bytes.len())), entry.head.len() + entry.payload.len());
        for bit in 0..bytes.len() * 8 {
            let mut flipped = bytes.to_vec();
            flipped[bit / 8] ^= 1 << (bit % 8);
            assert!(read_entry(&flipped).is_err(), "bit {bit}");
        }
        for length in 0..bytes.len() {
            assert!(read_entry(&bytes[..length]).is_err(), "length {length}");
        }
    }

    #[test]
    fn a_group_is_read_under_its_own_salt_only() {
        let mut group = Group::default();
        group.add_edit(Edit::Vote(Bytes::from_static(b"vote")));
        let (bytes, edits) = group.seal(5, 9);
        assert_eq!(bytes.len(), LOG_SECTOR_BYTES);
        let header = GroupHeader::read(&bytes, 5).unwrap();
        assert_eq!((header.sequence, header.read_body(&bytes).unwrap().unwrap()), (9, edits));
        assert!(GroupHeader::read(&bytes, 6).is_none());
        let zeros = [0; LOG_SECTOR_BYTES];
        assert!((0..10_000).all(|salt| GroupHeader::read(&zeros, salt).is_none()));
    }
}
