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
//! | packs | the values of its [packs](crate::orders::format::packs), in the order of their keys |
//! | table | for each pack: where it ends in the file (4), the length of its key (1), and that key |
//! | filter | a [filter](crate::orders::format::filter) of the [topics](topic_of) of its keys |
//! | label, from version 2 on | the encoded [`Label`], the checksums of a journal's parts if there are any, and their length (4) |
//! | trailer | the lengths of table and filter (4 each); CRC-32 of the volume's number (8), table, filter and label (4); `HFV`, the version |
//!
//! From level 16 on, a whole [journal](crate::orders::format::journal_file) may take the place of the packs of pages. The table divides
//! it into parts, and a reader makes a pack of each.
//!
//! Table and filter stay in memory, so a look-up reads one pack, and only in the volumes that may have its key. The packs of dropped pages
//! may be a hole in the file, and are never read.

use std::io;
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::sync::atomic::{AtomicUsize, Ordering};

use holdfast_inventory::{LogIndex, codec};
use serde::{Deserialize, Serialize};

use super::health::Health;
use crate::disk::abort;
use crate::disk::files::{self, File};
use crate::disk::frame::{damaged, unseal};
use crate::disk::removal::kept_whole;
use crate::limits::MAX_VALUE_BYTES;
use crate::orders::engine::Slice;
use crate::orders::format::filter::Filter;
use crate::orders::format::form::Owner;
use crate::orders::format::journal_file::{FIRST_RECORD, skip_head, take_page};
use crate::orders::format::keys::{ALL_PAGES, entry_of_order, hash_in, is_hashed, log_position_of, may_be_in, pack_key, page_key};
use crate::orders::format::log_position::{FIRST, Span, after};
use crate::orders::format::packs::{self, Cutter, Packs};
use crate::planted::{self, Planted};

const MAGIC: [u8; 4] = *b"HFV\x01";
const MAGIC_WITH_LABEL: [u8; 4] = *b"HFV\x02";
const TRAILER_BYTES: usize = 16;
/// The bytes before the key in each row of a volume's table of packs: the pack's end offset (4) and the key's length (1).
const ROW_BYTES: usize = 5;

/// The run number in the keys of buyers and references of a volume. A database has many sorted sequences (runs) of such keys, but a volume
/// has only one.
pub(crate) const ONLY_RUN: u32 = 0;

/// Whose a volume is, and which history it holds. Volumes have one from level 13 on. The serialized layout is frozen: never add a field.
#[derive(Serialize, Deserialize)]
pub(crate) struct Label {
    pub(crate) owner: Owner,
    pub(crate) span: Span,
}

/// An open volume.
pub(crate) struct Volume {
    pub(crate) number: u64,
    pub(crate) span: Span,
    /// None if the volume has no label.
    pub(crate) owner: Option<Owner>,
    /// The checksum in the trailer.
    pub(crate) checksum: u32,
    /// Length of the file.
    pub(crate) bytes: u64,
    pub(crate) filter: Filter,
    pub(crate) health: Health,
    pub(crate) was_journal: bool,
    /// The CRC-32 of each part of that journal. It also covers the bytes between the pages.
    pub(crate) sums: Vec<u32>,
    file: File,
    table: Vec<u8>,
    /// The offset of each row in `table`, which has one row for each pack in the file.
    rows: Vec<u32>,
    /// The number of packs at the start of the file that have only dropped pages.
    hidden: AtomicUsize,
}

impl Volume {
    /// Opens a volume, and loads its table of packs and its Bloom filter. Fails with `InvalidData` if they are damaged, or belong to a
    /// volume of another number. Without a label, the span reaches from the first page to the last.
    pub(crate) fn open(path: &Path, number: u64) -> io::Result<Self> {
        let file = kept_whole(File::open(path)?)?;
        let bytes = file.metadata()?.len();
        let before = |end: u64, length: usize| {
            let start = end.checked_sub(length as u64).ok_or_else(|| damaged("a volume is too short"))?;
            let mut part = vec![0; length];
            file.read_exact_at(&mut part, start).map(|()| (start, part))
        };
        let (end, trailer) = before(bytes, TRAILER_BYTES)?;
        let label_bytes = if trailer.ends_with(&MAGIC_WITH_LABEL) { u32_at(&before(end, 4)?.1, 0) as usize + 4 } else { 0 };
        let (end, label) = before(end, label_bytes)?;
        let (end, filter) = before(end, u32_at(&trailer, 4) as usize)?;
        let (packs_end, table) = before(end, u32_at(&trailer, 0) as usize)?;
        if trailer != trailer_of(number, &table, &filter, &label) {
            return Err(damaged("the table of a volume fails its checksum"));
        }
        let rows = rows_of(&table, packs_end).ok_or_else(|| damaged("the table of a volume does not fit its packs"))?;
        let (label, sums) = label.split_last_chunk::<4>().map(|(label, _)| Label::read(label)).transpose()?.unzip();
        let (owner, span) = label.map(|label| (label.owner, label.span)).unzip();
        let sums = sums.unwrap_or_default();
        let was_journal = !sums.is_empty();
        let (checksum, filter, health, hidden) = (u32_at(&trailer, 8), Filter::from_bytes(filter)?, Health::default(), 0.into());
        let volume =
            Self { number, span: FIRST..FIRST, owner, checksum, bytes, filter, health, was_journal, sums, file, table, rows, hidden };
        Ok(Self { span: span.or_else(|| volume.span_of_pages()).unwrap_or(FIRST..FIRST), ..volume })
    }

    /// Opens a volume whose table is damaged, by walking along its packs of pages as far as they are sound. The result has only pages.
    /// Its trailer must still have the checksum that the catalog has recorded with its span, except for one flipped bit.
    pub(crate) fn without_table(path: &Path, number: u64, (span, checksum): &(Span, u32)) -> io::Result<Self> {
        let (file, mut trailer) = (kept_whole(File::open(path)?)?, [0; TRAILER_BYTES]);
        let bytes = file.metadata()?.len();
        file.read_exact_at(&mut trailer, bytes.saturating_sub(TRAILER_BYTES as u64))?;
        if (u32_at(&trailer, 8) ^ checksum).count_ones() > 1 {
            return Err(damaged("it is not the file that this node wrote"));
        }
        let (mut table, mut packs_end, mut end, mut window) = (Vec::new(), 0, span.start, vec![0_u8; 4 * MAX_VALUE_BYTES]);
        let was_journal = file.read_at(&mut window, FIRST_RECORD).is_ok_and(|read| skip_head(&mut &window[..read]));
        let mut at = if was_journal { FIRST_RECORD } else { 0 };
        while let Ok(read) = file.read_at(&mut window, at) {
            let mut rest = &window[..read];
            if was_journal && skip_head(&mut rest) {
                at += (read - rest.len()) as u64;
                continue;
            }
            let page = if was_journal { take_page(&mut rest) } else { None };
            let page = page.map(|(key, _)| (pack_key(&key), read - rest.len()));
            let Some((pack, length)) = page.or_else(|| packs::delimit(&window[..read])) else { break };
            if !pack.starts_with(&pack_key(ALL_PAGES.0)) {
                end = span.end;
                break;
            }
            (at, end) = (at + length as u64, (log_position_of(&pack)?.0, 0));
            add_row(&mut table, &pack, u32::try_from(at).map_err(io::Error::other)?);
            packs_end = at;
        }
        let rows = rows_of(&table, packs_end).ok_or_else(|| damaged("the table of a volume does not fit its packs"))?;
        let (filter, health, hidden) = (Filter::of(&[]), Health::default(), 0.into());
        let (span, checksum, sums) = (span.start..end, *checksum, Vec::new());
        Ok(Self { number, span, owner: None, checksum, bytes, filter, health, was_journal, sums, file, table, rows, hidden })
    }

    /// Whether the file ends like a volume, which one that the sealer has not finished does not.
    pub(crate) fn was_finished(path: &Path) -> io::Result<bool> {
        let (file, mut end) = (File::open(path)?, [0; MAGIC.len()]);
        let Some(start) = file.metadata()?.len().checked_sub(end.len() as u64) else { return Ok(false) };
        file.read_exact_at(&mut end, start).map(|()| [MAGIC, MAGIC_WITH_LABEL].contains(&end))
    }

    /// Fails with `InvalidData` unless this is the volume that has the history `span`, and this `checksum` if that is known. Without label
    /// and checksum, a volume of another node passes if it has no page outside the span.
    pub(crate) fn expect(self, span: &Span, checksum: Option<u32>) -> io::Result<Self> {
        let fits = match self.owner {
            Some(_) => self.span == *span,
            None => self.span.is_empty() || (span.start <= self.span.start && self.span.end <= span.end),
        };
        if (fits && checksum.is_none_or(|checksum| checksum == self.checksum)) || planted::is(Planted::VolumeRangeNotChecked) {
            Ok(Self { span: span.clone(), ..self })
        } else {
            Err(damaged("it is not the file that this node wrote"))
        }
    }

    /// Returns false if the volume certainly has no key in `from..to`. Does not read the disk. All keys of the range must begin with the
    /// same letter. If `topic_of` gives them a hash for the Bloom filter, it must be the same for all of them.
    pub(crate) fn may_have(&self, from: &[u8], to: &[u8]) -> bool {
        may_be_in(&self.span, from, to, || topic_of(from).is_none_or(|topic| self.filter.may_have(topic)))
    }

    /// The size of the packs that have only pages from before the entry `index`.
    pub(crate) fn bytes_before(&self, index: LogIndex) -> u64 {
        self.start_of(self.row_of(&pack_key(&page_key((index, 0)))))
    }

    /// Stops reading the packs that have only pages from before the entry `index`, so that a hole may take their place.
    pub(crate) fn hide_before(&self, index: LogIndex) {
        self.hidden.fetch_max(self.row_of(&pack_key(&page_key((index, 0)))), Ordering::SeqCst);
    }

    pub(crate) fn hidden_bytes(&self) -> u64 {
        self.start_of(self.hidden.load(Ordering::SeqCst))
    }

    /// The length of the file without the hidden packs.
    pub(crate) fn stored_bytes(&self) -> u64 {
        self.bytes - self.hidden_bytes()
    }

    /// Checks the packs from number `from` on, past the page cache, until `budget` is used up. Returns the number of the next pack; none at
    /// the end. With the first pack it checks that the next start could open the file at `path`.
    pub(crate) fn read_from_disk(&self, path: &Path, from: u64, budget: &mut u64) -> io::Result<Option<u64>> {
        if from == 0 {
            files::forget_cached(&self.file, self.start_of(self.rows.len()), self.bytes);
            let opened = if files::exists(path) { Self::open(path, self.number) } else { Err(damaged("its file is gone")) };
            opened?.expect(&self.span, Some(self.checksum))?;
            *budget = budget.saturating_sub(self.bytes - self.start_of(self.rows.len()));
        }
        let first = usize::try_from(from).unwrap_or(usize::MAX).max(self.hidden.load(Ordering::SeqCst)).min(self.rows.len());
        files::forget_cached(
            &self.file,
            self.start_of(first),
            *budget + self.start_of((first + 1).min(self.rows.len())) - self.start_of(first),
        );
        for at in first..self.rows.len() {
            let (key, value) = self.pack(at)?;
            unseal(&key, &value)?;
            *budget = budget.saturating_sub(value.len() as u64);
            if *budget == 0 {
                return Ok(Some(at as u64 + 1));
            }
        }
        Ok(None)
    }

    /// From the first page up to and including the start of the last one. Damage to the first pack is left to the reads that need it.
    fn span_of_pages(&self) -> Option<Span> {
        let last_in = |at: usize| log_position_of(self.key(self.rows[at])).ok();
        let last = last_in(self.row_of(&pack_key(ALL_PAGES.1)).checked_sub(1)?)?;
        let first = packs::first_in(self, ALL_PAGES.0, ALL_PAGES.1).ok().flatten().and_then(|(key, _)| log_position_of(&key).ok());
        Some(first.or_else(|| last_in(0))?..after(last))
    }

    fn key(&self, row: u32) -> &[u8] {
        let row = &self.table[row as usize..];
        &row[ROW_BYTES..][..row[ROW_BYTES - 1].into()]
    }

    /// The number of the first pack whose key is not less than `key`.
    fn row_of(&self, key: &[u8]) -> usize {
        self.rows.partition_point(|row| self.key(*row) < key)
    }

    /// The offset in the file at which pack number `at` begins.
    fn start_of(&self, at: usize) -> u64 {
        at.checked_sub(1).map_or(0, |before| u32_at(&self.table, self.rows[before] as usize).into())
    }

    fn pack(&self, at: usize) -> io::Result<(Slice, Slice)> {
        let start = self.start_of(at);
        let mut value = vec![0; usize::try_from(self.start_of(at + 1) - start).map_err(io::Error::other)?];
        if abort::fails_reads() {
            return Err(rustix::io::Errno::IO.into());
        }
        self.file.read_exact_at(&mut value, start)?;
        let key = self.key(self.rows[at]);
        if !(self.was_journal && key.starts_with(&pack_key(ALL_PAGES.0))) {
            return Ok((key.into(), value[..].into()));
        }
        let is_sound = self.sums.get(at).is_none_or(|sum| *sum == crc32fast::hash(&value));
        let slots = usize::try_from(FIRST_RECORD.saturating_sub(start)).map_err(io::Error::other)?;
        let pack = value.get(slots..).filter(|_| is_sound).and_then(|part| pack_of(key, part));
        Ok((key.into(), pack.ok_or_else(|| damaged("a value fails its checksum"))?))
    }
}

/// Packs the pages in a `part` of a journal. None unless they are sound, ascend, and make the pack with this `key`.
fn pack_of(key: &[u8], mut part: &[u8]) -> Option<Slice> {
    let (mut cutter, mut last) = (Cutter::new(usize::MAX), Vec::<u8>::new());
    while !part.is_empty() {
        if !skip_head(&mut part) {
            let (next, page) = take_page(&mut part).filter(|(next, _)| *next > last)?;
            cutter.push(&next, page);
            last = next;
        }
    }
    cutter.cut();
    cutter.full.pop().filter(|(made, _)| made[..] == *key).map(|(_, pack)| pack)
}

impl Packs for Volume {
    fn packs(&self, from: &[u8], to: &[u8]) -> impl DoubleEndedIterator<Item = io::Result<(Slice, Slice)>> {
        // Look again after each read: the pack may have become a hole meanwhile.
        let hidden = || self.hidden.load(Ordering::SeqCst);
        (self.row_of(from).max(hidden())..self.row_of(to)).filter_map(move |at| {
            let pack = self.pack(at);
            (at >= hidden()).then_some(pack)
        })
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

/// The finalizer of `SplitMix64`. Stored filters depend on it.
pub(super) fn scattered(number: u64) -> u64 {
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

impl Label {
    /// The label as it stands in the file. `sums` is empty unless the volume was a journal.
    #[allow(clippy::cast_possible_truncation, reason = "a volume is shorter than 4 GiB")]
    pub(crate) fn bytes(&self, sums: &[u32]) -> Vec<u8> {
        let encoded = if sums.is_empty() { codec::encode(self) } else { codec::encode(&(self, sums)) };
        [&encoded[..], &(encoded.len() as u32).to_le_bytes()].concat()
    }

    fn read(bytes: &[u8]) -> io::Result<(Self, Vec<u32>)> {
        let read = codec::decode::<(Self, Vec<u32>)>(bytes).or_else(|_| codec::decode::<Self>(bytes).map(|label| (label, Vec::new())));
        read.map_err(|error| damaged(&format!("the label of a volume: {error}")))
    }
}

/// `label` is empty below level 13.
#[allow(clippy::cast_possible_truncation, reason = "a volume is shorter than 4 GiB")]
pub(crate) fn trailer_of(number: u64, table: &[u8], filter: &[u8], label: &[u8]) -> Vec<u8> {
    let mut hasher = crc32fast::Hasher::new();
    for part in [&number.to_le_bytes(), table, filter, label] {
        hasher.update(part);
    }
    let magic = if label.is_empty() { MAGIC } else { MAGIC_WITH_LABEL };
    [(table.len() as u32).to_le_bytes(), (filter.len() as u32).to_le_bytes(), hasher.finalize().to_le_bytes(), magic].concat()
}

fn u32_at(bytes: &[u8], at: usize) -> u32 {
    bytes[at..].first_chunk().copied().map_or(0, u32::from_le_bytes)
}
