//! A volume: an immutable file with the pages of a gapless span of history, and with all keys that are derived from those pages.
//!
//! The cancellation of an old order is stored in a later volume, so the order's own volume never has to change. A volume stores each status
//! change and each SKU mark as a key of its own, so it has no `S` or `L` items (see `keys.rs`). Its keys of buyers and references are one
//! [run](super::runs).
//!
//! Layout, integers little-endian:
//!
//! | part | holds |
//! |---|---|
//! | packs | the values of its [packs](super::packs), in the order of their keys |
//! | table | for each pack: where it ends in the file (4), the length of its key (1), and that key |
//! | filter | a [filter](super::filter) of the [topics](topic_of) of its keys |
//! | trailer | the lengths of table and filter (4 each); CRC-32 of the volume's number (8), table and filter (4); `HFV` and the version |
//!
//! Table and filter stay in memory, so a look-up reads one pack, and only in the volumes that may have its key.

use std::io;
use std::os::unix::fs::FileExt;
use std::path::Path;

use super::engine::Slice;
use super::filter::Filter;
use super::health::Health;
use super::keys::{bytes_of, hash_in, is_hashed};
use super::log_position::Span;
use super::packs::Packs;
use crate::disk::files::File;
use crate::disk::frame::damaged;

const MAGIC: [u8; 4] = *b"HFV\x01";
const TRAILER_BYTES: usize = 16;
/// The bytes before the key in each row of a volume's table of packs: the pack's end offset (4) and the key's length (1).
const ROW_BYTES: usize = 5;

/// The run number in the keys of buyers and references of a volume. A database has many sorted sequences (runs) of such keys, but a volume
/// has only one.
pub(crate) const ONLY_RUN: u32 = 0;

/// An open volume.
pub(crate) struct Volume {
    pub(crate) number: u64,
    pub(crate) span: Span,
    /// Length of the file.
    pub(crate) bytes: u64,
    pub(crate) filter: Filter,
    pub(crate) health: Health,
    file: File,
    table: Vec<u8>,
    /// The offset of each row in `table`, which has one row for each pack in the file.
    rows: Vec<u32>,
}

impl Volume {
    /// Opens a volume, and loads its table of packs and its Bloom filter. Fails with `InvalidData` if they are damaged, or belong to
    /// another volume.
    pub(crate) fn open(path: &Path, number: u64, span: Span) -> io::Result<Self> {
        let file = File::open(path)?;
        let bytes = file.metadata()?.len();
        let before = |end: u64, length: usize| {
            let start = end.checked_sub(length as u64).ok_or_else(|| damaged("a volume is too short"))?;
            let mut part = vec![0; length];
            file.read_exact_at(&mut part, start).map(|()| (start, part))
        };
        let (end, trailer) = before(bytes, TRAILER_BYTES)?;
        let (end, filter) = before(end, u32_at(&trailer, 4) as usize)?;
        let (packs_end, table) = before(end, u32_at(&trailer, 0) as usize)?;
        if trailer != trailer_of(number, &table, &filter) {
            return Err(damaged("the table of a volume fails its checksum"));
        }
        let rows = rows_of(&table, packs_end).ok_or_else(|| damaged("the table of a volume does not fit its packs"))?;
        Ok(Self { number, span, bytes, filter: Filter::from_bytes(filter)?, health: Health::default(), file, table, rows })
    }

    /// Returns false if the volume certainly has no key in `from..to`. Does not read the disk. All keys of the range must begin with the
    /// same letter. If `topic_of` gives them a hash for the Bloom filter, it must be the same for all of them.
    pub(crate) fn may_have(&self, from: &[u8], to: &[u8]) -> bool {
        let meets_span_behind = |prefix: usize| {
            from[prefix..] < bytes_of(self.span.end)[..]
                && (to.get(..prefix) != from.get(..prefix) || to[prefix..] > bytes_of(self.span.start)[..])
        };
        let has_topic = || topic_of(from).is_none_or(|topic| self.filter.may_have(topic));
        match (from, entry_of_order(from)) {
            ([b'E' | b'O', ..], _) => meets_span_behind(1),
            ([b'K', _, _, _, _, ..], _) => meets_span_behind(5) && has_topic(),
            (_, Some(entry)) if entry >= self.span.start.0.0 => entry <= self.span.end.0.0,
            (_, entry) => (entry.is_some() || is_hashed(from)) && has_topic(),
        }
    }

    fn key(&self, row: u32) -> &[u8] {
        let row = &self.table[row as usize..];
        &row[ROW_BYTES..][..row[ROW_BYTES - 1].into()]
    }

    fn pack(&self, at: usize) -> io::Result<(Slice, Slice)> {
        let end_of = |at: usize| u32_at(&self.table, self.rows[at] as usize);
        let start = at.checked_sub(1).map_or(0, end_of);
        let mut value = vec![0; (end_of(at) - start) as usize];
        self.file.read_exact_at(&mut value, start.into())?;
        Ok((self.key(self.rows[at]).into(), value[..].into()))
    }
}

impl Packs for Volume {
    fn packs(&self, from: &[u8], to: &[u8]) -> impl DoubleEndedIterator<Item = io::Result<(Slice, Slice)>> {
        let [from, to] = [from, to].map(|bound| self.rows.partition_point(|row| self.key(*row) < bound));
        (from..to).map(|at| self.pack(at))
    }
}

/// The *topic* of a key, which is the hash that a volume's Bloom filter stores for it. It is the hash of the key's buyer, reference or SKU.
/// For the key of an event that changes an order, it is the hash of the entry that accepted the order.
///
/// Without the topics of changed orders, each read of an old order's status would touch every later volume.
pub(crate) fn topic_of(key: &[u8]) -> Option<u64> {
    match key {
        [b'K', rest @ ..] => rest.first_chunk().map(|sku| scattered(!u64::from(u32::from_be_bytes(*sku)))),
        _ if is_hashed(key) => hash_in(key),
        _ => entry_of_order(key).map(scattered),
    }
}

/// Extracts the index of the entry that accepted the order from the key of a status, a partial return or an option. None for other keys.
pub(crate) fn entry_of_order(key: &[u8]) -> Option<u64> {
    let [b'N' | b'P' | b'T', rest @ ..] = key else { return None };
    rest.first_chunk().copied().map(u64::from_be_bytes)
}

/// The finalizer of `SplitMix64`. Stored filters depend on it.
fn scattered(number: u64) -> u64 {
    let number = (number ^ (number >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let number = (number ^ (number >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    number ^ (number >> 31)
}

/// Adds a row to a volume's table of packs, for the pack with this `key` that ends at the file offset `end`.
#[allow(clippy::cast_possible_truncation, reason = "the keys of packs are short")]
pub(crate) fn add_row(table: &mut Vec<u8>, key: &[u8], end: u32) {
    table.extend_from_slice(&end.to_le_bytes());
    table.push(key.len() as u8);
    table.extend_from_slice(key);
}

/// The offset of each row in `table`. None unless the rows describe consecutive packs that end at `packs_end`.
fn rows_of(table: &[u8], packs_end: u64) -> Option<Vec<u32>> {
    let (mut rows, mut at, mut end) = (Vec::new(), 0, 0);
    while at < table.len() {
        rows.push(u32::try_from(at).ok()?);
        let key_bytes = usize::from(*table.get(at + ROW_BYTES - 1)?);
        end = Some(u32_at(table, at)).filter(|next| *next > end)?;
        at += ROW_BYTES + key_bytes;
    }
    rows.shrink_to_fit();
    (at == table.len() && u64::from(end) == packs_end).then_some(rows)
}

#[allow(clippy::cast_possible_truncation, reason = "a volume is shorter than 4 GiB")]
pub(crate) fn trailer_of(number: u64, table: &[u8], filter: &[u8]) -> Vec<u8> {
    let mut hasher = crc32fast::Hasher::new();
    for part in [&number.to_le_bytes(), table, filter] {
        hasher.update(part);
    }
    [(table.len() as u32).to_le_bytes(), (filter.len() as u32).to_le_bytes(), hasher.finalize().to_le_bytes(), MAGIC].concat()
}

fn u32_at(bytes: &[u8], at: usize) -> u32 {
    bytes[at..].first_chunk().copied().map_or(0, u32::from_le_bytes)
}
