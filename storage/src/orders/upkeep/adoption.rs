//! Turns the journal of a closed database into a volume, from level 16 on. No page is copied or decoded: the index is merged from the
//! sorted keys that the database has.
//!
//! 1. Read the keys and the journal. If anything is [irregular](crate::orders::write::memtable::Memtable::irregular_at) or damaged,
//!    the sealer [copies](super::seal) the pages instead.
//! 2. Give the file the volume's name too.
//! 3. Append the index, and sync it.
//!
//! The catalog names the journal until all that is done. After a crash the second name is a leftover, and the journal's reader skips what
//! follows its records.

use std::io;

use super::pace::Pace;
use super::volume_writer::{Row, VolumeWriter, in_volume};
use crate::disk::files;
use crate::disk::frame::{damaged, is_damage};
use crate::orders::format::journal_file::{FIRST_RECORD, JournalFile, RECORD_HEAD_BYTES, take_page};
use crate::orders::format::key_set::Key;
use crate::orders::format::keys::{ALL_MARK_LISTS, ALL_PAGES, page_key, sku_key};
use crate::orders::format::log_position::Span;
use crate::orders::format::marks;
use crate::orders::format::names::{journal_path, volume_path};
use crate::orders::layers::closed::Closed;
use crate::orders::layers::items::Items;
use crate::orders::layers::volume::Volume;
use crate::orders::shared::core::OrderCore;

/// The letters of the index keys, in the order that they have in a volume.
const LETTERS: [u8; 8] = *b"KNOPQTBR";

/// Makes the volume `number` of all that `closed` has. None if its pages must be copied; no file was made then.
pub(crate) fn adopt(core: &OrderCore, closed: &Closed, number: u64) -> io::Result<Option<Volume>> {
    let (Some(items), Some(journal), [span]) = (&closed.items, &closed.journal, &closed.spans[..]) else { return Ok(None) };
    let is_regular = core.memtable().irregular_at.is_none_or(|at| at.0.saturating_add(1) < span.start.0.0);
    let fits = journal.bytes <= FIRST_RECORD + core.form.sizes.volume_bytes;
    if !core.form.may_write_once() || !is_regular || !fits || closed.health.damage().is_some() {
        return Ok(None);
    }
    // Not in the background: a reader of sled holds up the writer.
    let read = merged_keys(core, items, span, journal.bytes);
    let read = read.and_then(|keys| Ok((keys, crate::in_background(|| rows_of(core, &journal.file, span))?)));
    let (keys, rows) = match read {
        Err(error) if is_damage(&error) => return Ok(None),
        read => read?,
    };
    let path = volume_path(&core.dir, number);
    match files::hard_link(journal_path(&core.dir, closed.number), &path) {
        // The journal was deleted, or the file system has no links.
        Err(_) if files::is_gone(&path) => return Ok(None),
        linked => linked?,
    }
    if files::has_lost_name(&journal.file.file, &path) {
        return Err(io::Error::other("another file has the name of a journal"));
    }
    crate::in_background(|| VolumeWriter::behind_journal(core, number, &rows, keys)?.finish(span.clone())).map(Some)
}

/// The index keys of the database, sorted as in a volume. `InvalidData` if it has pages outside `span`, or too many keys for one volume.
fn merged_keys(core: &OrderCore, items: &Items, span: &Span, journal_bytes: u64) -> io::Result<Vec<Key>> {
    if items.first_in(ALL_PAGES.0, &page_key(span.start))?.or(items.first_in(&page_key(span.end), ALL_PAGES.1)?).is_some() {
        return Err(damaged("the database has other pages too"));
    }
    // Growing would copy the keys into fresh memory. Room that stays unused is never touched.
    let room = usize::try_from(journal_bytes).map_or(0, |bytes| bytes / size_of::<Key>()).min(core.form.sizes.adopted_keys);
    let (mut keys, mut sorted, mut pace) = (Vec::<Key>::with_capacity(room), 0, Pace::new(core));
    let add = |keys: &mut Vec<Key>, key: &[u8]| {
        keys.push(in_volume(key));
        if keys.len() > core.form.sizes.adopted_keys { Err(damaged("the database has too many keys")) } else { Ok(()) }
    };
    items.each_in(ALL_MARK_LISTS.0, ALL_MARK_LISTS.1, |key, list| {
        pace.work(list.len());
        marks::read(key, list)?.into_iter().try_for_each(|(sku, first)| add(&mut keys, &sku_key(sku, first)))
    })?;
    for letter in LETTERS {
        core.refuse_if_closed()?;
        items.each_in(&[letter], &[letter + 1], |key, _| {
            pace.work(key.len());
            add(&mut keys, key)
        })?;
        // The stable sort finds the runs, and only merges them.
        keys[sorted..].sort_by(|one, other| {
            pace.work(1);
            one.cmp(other)
        });
        sorted = keys.len();
    }
    Ok(keys)
}

/// Divides the journal into parts that each have the pages of one pack. `InvalidData` unless the file has just the history `span`, in sound
/// pages and in order. This is the only reading of these pages, so the checksums are of the bytes that were checked.
fn rows_of(core: &OrderCore, journal: &JournalFile, span: &Span) -> io::Result<Vec<Row>> {
    let (mut rows, mut row_bytes, mut pace) = (Vec::<Row>::new(), 0, Pace::new(core));
    let (mut at, mut reached, end) = (FIRST_RECORD, span.start, journal.bytes()?);
    // The bytes since the last page. They belong to the part of the next one.
    let mut between = journal.slots()?;
    while at < end {
        core.refuse_if_closed()?;
        let record = journal.record_at(at)?;
        if record.span.start != reached {
            return Err(damaged("the records of the journal are not in order"));
        }
        let (head, mut rest) = record.bytes.split_at(RECORD_HEAD_BYTES);
        between.extend_from_slice(head);
        while !rest.is_empty() {
            let before = rest;
            let taken = take_page(&mut rest).filter(|(key, _)| rows.last().is_none_or(|row| row.last < *key));
            let (last, _) = taken.ok_or_else(|| damaged("a page of the journal is damaged, or not in order"))?;
            let length = before.len() - rest.len();
            let joined = rows.pop_if(|_| row_bytes + length <= core.form.sizes.pack_bytes);
            row_bytes = if joined.is_some() { row_bytes + length } else { length };
            let sum = continued(continued(joined.map_or(0, |row| row.sum), &between), &before[..length]);
            rows.push(Row { last, end: record.end - rest.len() as u64, sum });
            between.clear();
            pace.work(length);
        }
        (at, reached) = (record.end, record.span.end);
    }
    // Records without pages may follow the last page.
    let row = rows.last_mut().filter(|_| reached == span.end).ok_or_else(|| damaged("the journal has no page, or other history"))?;
    (row.end, row.sum) = (end, continued(row.sum, &between));
    Ok(rows)
}

/// The CRC-32 of the bytes that have the checksum `sum`, followed by `bytes`.
fn continued(sum: u32, bytes: &[u8]) -> u32 {
    let mut hasher = crc32fast::Hasher::new_with_initial(sum);
    hasher.update(bytes);
    hasher.finalize()
}
