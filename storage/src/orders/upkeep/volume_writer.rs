//! Writes a [volume](crate::orders::layers::volume) from its pages or behind a journal, and checks one against its pages.

use std::io;
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::PathBuf;

use super::pace::Pace;
use crate::disk::durable_file::sync_dir;
use crate::disk::files::{File, OpenOptions};
use crate::disk::frame::damaged;
use crate::limits::VOLUME_SYNC_BYTES;
use crate::orders::format::filter::Filter;
use crate::orders::format::key_set::Key;
use crate::orders::format::keys::{ALL_ITEMS, ALL_PAGES, RUN_BYTES, entry_of_order, is_hashed, pack_key, page_key, run_key};
use crate::orders::format::log_position::Span;
use crate::orders::format::names::volume_path;
use crate::orders::format::packs::{self, Cutter, Packs};
use crate::orders::format::pages::{Page, keys_of};
use crate::orders::layers::volume::{Label, ONLY_RUN, Volume, add_row, topic_of, trailer_of};
use crate::orders::shared::core::OrderCore;
use crate::planted::{self, Planted};

/// A volume while it is written. The catalog does not name its file yet, so the file is removed after a crash.
pub(crate) struct VolumeWriter<'a> {
    core: &'a OrderCore,
    number: u64,
    path: PathBuf,
    file: File,
    cutter: Cutter,
    /// Completed packs that are not written to the file yet.
    unwritten: Vec<u8>,
    /// The file offset at which they will be written.
    written: u64,
    /// The file offset at which the last completed pack ends.
    bytes: u64,
    table: Vec<u8>,
    /// The CRC-32 of each part of the journal with which the file begins, if it does.
    sums: Vec<u32>,
    keys: Keys,
    pace: Pace<'a>,
}

/// A part of a journal that has the pages of one pack.
pub(crate) struct Row {
    /// The key of its last page.
    pub(crate) last: Vec<u8>,
    /// The offset at which it ends.
    pub(crate) end: u64,
    /// The CRC-32 of its bytes.
    pub(crate) sum: u32,
}

/// The index keys derived from a volume's pages.
#[derive(Default)]
struct Keys(Vec<Key>);

/// An index key as a volume stores it.
pub(crate) fn in_volume(key: &[u8]) -> Key {
    if is_hashed(key) { run_key(ONLY_RUN, key) } else { Key::joined(&[key]) }
}

impl Keys {
    fn add(&mut self, page: &Page) {
        self.0.extend(keys_of(page).map(|key| in_volume(&key)));
    }

    /// Returns the keys, sorted, and the Bloom filter for a volume that holds them and covers `span`. Calls `step` for each comparison.
    fn finish(self, span: &Span, mut step: impl FnMut()) -> (Vec<Key>, Filter) {
        let Self(mut keys) = self;
        keys.sort_unstable_by(|a, b| {
            step();
            a.cmp(b)
        });
        keys.dedup();
        // Keys about orders that were accepted within this volume stay out of the Bloom filter, because look-ups of those orders do not
        // consult the filter.
        let is_asked =
            |key: &&Key| entry_of_order(key).is_none_or(|entry| entry < span.start.0.0 && !planted::is(Planted::FilterOmitsOlder));
        let topic = |key: &Key| topic_of(if key[0] == b'U' { &key[RUN_BYTES..] } else { key });
        let mut topics: Vec<u64> = keys.iter().filter(is_asked).filter_map(topic).collect();
        topics.dedup();
        (keys, Filter::of(&topics))
    }
}

impl<'a> VolumeWriter<'a> {
    pub(crate) fn create(core: &'a OrderCore, number: u64) -> io::Result<Self> {
        Self::open(core, number, OpenOptions::new().create(true).truncate(true))
    }

    /// Continues a journal that has the volume's name too. `rows` are its parts, and `keys` the keys of all its pages.
    pub(crate) fn behind_journal(core: &'a OrderCore, number: u64, rows: &[Row], keys: Vec<Key>) -> io::Result<Self> {
        let mut writer = Self::open(core, number, &mut OpenOptions::new())?;
        for row in rows {
            writer.sums.push(row.sum);
            writer.add_row(&pack_key(&row.last), row.end)?;
        }
        (writer.written, writer.keys) = (writer.bytes, Keys(keys));
        Ok(writer)
    }

    fn open(core: &'a OrderCore, number: u64, options: &mut OpenOptions) -> io::Result<Self> {
        let path = volume_path(&core.dir, number);
        let file = options.read(true).write(true).mode(0o600).open(&path)?;
        let (cutter, pace) = (Cutter::new(core.form.sizes.pack_bytes), Pace::new(core));
        let (unwritten, table, sums) = (Vec::new(), Vec::new(), Vec::new());
        Ok(Self { core, number, path, file, cutter, unwritten, written: 0, bytes: 0, table, sums, keys: Keys::default(), pace })
    }

    /// Whether the volume has reached its limit of bytes or of keys.
    pub(crate) fn is_full(&self) -> bool {
        self.bytes >= self.core.form.sizes.volume_bytes || self.keys.0.len() >= self.core.form.sizes.volume_keys
    }

    /// Adds the next page.
    pub(crate) fn push(&mut self, page: &Page, value: &[u8]) -> io::Result<()> {
        self.keys.add(page);
        self.cutter.push(&page_key(page.first), value);
        self.take_packs()
    }

    /// Completes the volume: appends the index keys, the table of packs, the Bloom filter and the label. Then syncs the file, reads back
    /// what this writer has written, and syncs the directory.
    pub(crate) fn finish(mut self, span: Span) -> io::Result<Volume> {
        let (keys, filter) = std::mem::take(&mut self.keys).finish(&span, || self.pace.work(1));
        for key in keys {
            self.cutter.push(&key, &[]);
            self.take_packs()?;
        }
        self.cutter.cut();
        self.take_packs()?;
        let label = self.core.form.owner().map_or_default(|owner| Label { owner, span: span.clone() }.bytes(&self.sums));
        for part in [&self.table[..], filter.bytes(), &label, &trailer_of(self.number, &self.table, filter.bytes(), &label)] {
            self.unwritten.extend_from_slice(part);
        }
        self.write()?;
        let volume = Volume::open(&self.path, self.number)?.expect(&span, None)?;
        packs::check(&volume, if volume.was_journal { ALL_PAGES.1 } else { ALL_PAGES.0 })?;
        sync_dir(&self.core.dir).map(|()| volume)
    }

    fn take_packs(&mut self) -> io::Result<()> {
        for (key, value) in std::mem::take(&mut self.cutter.full) {
            self.add_row(&key, self.bytes + value.len() as u64)?;
            self.pace.work(value.len());
            self.unwritten.extend_from_slice(&value);
        }
        if self.unwritten.len() >= VOLUME_SYNC_BYTES { self.write() } else { Ok(()) }
    }

    fn add_row(&mut self, key: &[u8], end: u64) -> io::Result<()> {
        self.bytes = end;
        add_row(&mut self.table, key, u32::try_from(self.bytes).map_err(|_| io::Error::other("a volume would have over 4 GiB"))?);
        Ok(())
    }

    /// Writes and syncs the buffered bytes. Each piece is synced, because one large sync at the end would delay the syncs of the Raft log.
    fn write(&mut self) -> io::Result<()> {
        self.core.refuse_if_closed()?;
        self.core.refuse_without_room(self.unwritten.len() as u64)?;
        self.file.write_all_at(&self.unwritten, self.written)?;
        self.written += self.unwritten.len() as u64;
        self.unwritten.clear();
        if planted::is(Planted::VolumeNotSynced) { Ok(()) } else { self.core.syncer.sync(&self.file) }
    }
}

impl Volume {
    /// Fails unless the volume has exactly the keys and the filter that are derived from its pages, and no page outside its span.
    pub(crate) fn check(&self) -> io::Result<()> {
        packs::check(self, &[])?;
        if self.hidden_bytes() > 0 {
            // The keys of its dropped pages cannot be derived any more.
            return Ok(());
        }
        let mut keys = Keys::default();
        packs::each_in(self, ALL_PAGES.0, ALL_PAGES.1, |key, value| {
            let page = Page::read_raw(key, value)?;
            keys.add(&page);
            if self.span.contains(&page.first) { Ok(()) } else { Err(damaged("a volume has a page outside its span")) }
        })?;
        let (keys, filter) = keys.finish(&self.span, || ());
        let (mut keys, differs) = (keys.iter(), || damaged("the keys of a volume do not fit its pages"));
        for pack in self.packs(ALL_ITEMS.0, ALL_ITEMS.1) {
            let (pack, value) = pack?;
            packs::unpack(&pack, &value, |key, _| {
                if key.starts_with(ALL_PAGES.0) || keys.next().is_some_and(|next| **next == *key) { Ok(()) } else { Err(differs()) }
            })?;
        }
        if keys.next().is_none() && filter == self.filter { Ok(()) } else { Err(differs()) }
    }
}
