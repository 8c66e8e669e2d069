//! Fills gaps from the files that were set aside. A read error may pass, and most of a damaged file is sound.
//!
//! While history is missing, the sealer makes *passes* over those files, with a growing pause between them. A pass copies the readable
//! entries into the open database, as if a peer had sent them, and changes no file that was set aside.
//!
//! A file must prove its origin: by its label, by a checksum in the catalog, or because this process has had it open as a layer. A database
//! is never opened again, because sled would overwrite what follows its damage.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use bytes::Bytes;

use super::backfill::PageBlock;
use crate::disk::frame::is_damage;
use crate::limits::{SALVAGE_BLOCK_BYTES, SALVAGE_REST_STEPS};
use crate::orders::format::journal_file::JournalFile;
use crate::orders::format::keys::log_position_of;
use crate::orders::format::log_position::{LogPosition, Missing, Span, within, without};
use crate::orders::format::names::LayerId;
use crate::orders::layers::all::Layers;
use crate::orders::layers::closed::Closed;
use crate::orders::layers::health::Health;
use crate::orders::layers::journal::Journal;
use crate::orders::layers::source::Source;
use crate::orders::layers::volume::Volume;
use crate::orders::shared::core::OrderCore;
use crate::orders::shared::page_writer::write_all;
use crate::orders::shared::sealer_state::Salvage;
use crate::orders::start::aside::files_set_aside;

impl Salvage {
    /// Begins a pass if its pause is over, or if the files have changed. Call it once a second.
    pub(crate) fn begin_if_due(&mut self, core: &OrderCore) {
        let files = if lacking(core).is_empty() { Vec::new() } else { files_set_aside(&core.dir) };
        self.rest = self.rest.saturating_sub(1);
        if files != self.files {
            *self = Self { files, ..Self::default() };
        } else if files.is_empty() || self.rest > 0 || !self.unread.is_empty() {
            return;
        }
        self.backoff = (2 * self.backoff).clamp(1, SALVAGE_REST_STEPS);
        (self.rest, self.unread) = (self.backoff, sources(core, &self.files));
    }

    /// Copies one block. Returns false if no pass is running.
    pub(crate) fn step(&mut self, core: &OrderCore) -> io::Result<bool> {
        let Some((source, span)) = self.unread.pop() else { return Ok(false) };
        if let Some(wanted) = within(std::slice::from_ref(&span), &lacking(core)).first() {
            let (block, next) = read_block(&source, wanted)?;
            self.has_found |= core.fill(&block)?;
            self.unread.push((source, next..span.end));
        }
        if self.unread.is_empty() && std::mem::take(&mut self.has_found) {
            // The operator may delete the files from now on.
            core.poison_on_failure(write_all(core).and_then(|()| core.packer().sync()))?;
            tracing::warn!(gaps_left = lacking(core).len(), "history was recovered from files that had been set aside");
        }
        Ok(true)
    }
}

fn lacking(core: &OrderCore) -> Vec<Span> {
    core.memtable().missing.iter().map(Missing::span).collect()
}

/// Opens all that may have missing history, and shows the volumes among it to readers. What cannot be opened waits for the next pass.
fn sources(core: &OrderCore, files: &[(LayerId, PathBuf)]) -> Vec<(Source, Span)> {
    let (layers, lacking, mut found, mut aside) = (core.layers(), lacking(core), Vec::new(), Vec::new());
    let mut add = |source: Source, spans: &[Span]| found.extend(within(spans, &lacking).into_iter().map(|span| (source.clone(), span)));
    let lost = |health: &Health| health.lost().iter().map(Missing::span).collect::<Vec<_>>();
    for volume in &layers.damaged {
        add(Source::Volumes(vec![Arc::clone(volume)]), &within(&lost(&volume.health), std::slice::from_ref(&volume.span)));
    }
    for closed in layers.closed.iter().filter(|closed| closed.items.is_some()) {
        add(Source::Database(closed.clone()), &lost(&closed.health));
    }
    for (layer, path) in files {
        if let LayerId::Volume(number) = *layer {
            let whole = open_volume(core, path, number).map(Arc::new);
            aside.extend(whole.clone());
            if let Some(volume) = whole.or_else(|| Volume::without_table(path, number, layers.absent_volume(number)?).ok().map(Arc::new)) {
                add(Source::Volumes(vec![Arc::clone(&volume)]), std::slice::from_ref(&volume.span));
            }
        } else if let LayerId::Journal(number) = *layer
            && let Some(closed) = open_journal(core, path, number, &lacking)
        {
            add(Source::Database(closed.clone()), &closed.spans);
        }
    }
    core.publish(Layers { aside, ..Layers::clone(&layers) });
    found
}

fn open_volume(core: &OrderCore, path: &Path, number: u64) -> Option<Volume> {
    let mut volume = Volume::open(path, number).ok()?;
    // Each page has a checksum of its own, so damage between pages need not cost one.
    volume.sums.clear();
    match volume.owner {
        Some(wrote) => wrote.is_in_cluster_of(core.form.owner()?).then_some(volume),
        None => core.layers().absent_volume(number).and_then(|(span, checksum)| volume.expect(span, Some(*checksum)).ok()),
    }
}

/// The whole entries that a journal of this node has of `lacking`.
fn open_journal(core: &OrderCore, path: &Path, number: u64, lacking: &[Span]) -> Option<Closed> {
    let (file, owner) = (JournalFile::open(path, number).ok()?, core.form.owner()?);
    let went_missing = || core.layers().absent.iter().any(|absent| absent.number == number);
    if !file.checkpoint().map_or_else(|_| went_missing(), |last| last.owner.is(owner)) {
        return None;
    }
    let journal = Journal::of(Arc::new(file), lacking.to_vec()).ok()?;
    let holes: Vec<Span> = journal.holes().ok()?.iter().map(|hole| Missing::around(hole).span()).collect();
    Some(Closed::of_journal(number, journal, lacking.iter().flat_map(|span| without(span.clone(), holes.iter().cloned())).collect()))
}

/// Reads whole entries from the start of `span`, until the block is full or damage follows. Also returns where to go on.
fn read_block(source: &Source, span: &Span) -> io::Result<(PageBlock, LogPosition)> {
    let (mut pages, mut bytes, mut full_before) = (Vec::<(LogPosition, Bytes)>::new(), 0, None);
    let read = source.each_page(span, |key, value| {
        let first = log_position_of(key)?;
        if bytes >= SALVAGE_BLOCK_BYTES && pages.last().is_some_and(|(last, _)| last.0 < first.0) {
            full_before = Some((first.0, 0));
            return Err(io::ErrorKind::Interrupted.into());
        }
        bytes += value.len();
        pages.push((first, Bytes::copy_from_slice(value)));
        Ok(())
    });
    let (end, next) = match (full_before, read) {
        (Some(end), _) => (end, end),
        (None, Ok(())) => (span.end, span.end),
        (None, Err(error)) if is_damage(&error) => {
            // The damaged page may belong to the entry of the last readable one.
            let end = pages.last().map_or(span.start, |(last, _)| span.start.max((last.0, 0)));
            (end, source.readable_behind(end.0, span.end))
        }
        (None, Err(error)) => return Err(error),
    };
    pages.retain(|(first, _)| *first < end);
    Ok((PageBlock { from: span.start, next: Some(end), through: end.0, pages }, next))
}
