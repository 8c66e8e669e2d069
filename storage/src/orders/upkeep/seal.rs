//! Copies the pages of a range of history into a new volume, without erased texts.

use std::io;
use std::sync::Arc;

use super::volume_writer::VolumeWriter;
use crate::disk::frame::is_damage;
use crate::orders::format::log_position::{LogPosition, Missing, Span};
use crate::orders::format::masking::masked_page;
use crate::orders::format::pages::Page;
use crate::orders::layers::source::Source;
use crate::orders::layers::volume::Volume;
use crate::orders::shared::core::OrderCore;

/// The result of copying the first part of a range of history into one volume.
pub(crate) struct Piece {
    /// The new volume; none if the first page is damaged.
    pub(crate) volume: Option<Arc<Volume>>,
    /// The unreadable entries that follow the volume, and the read error.
    pub(crate) lost: Option<(Missing, io::Error)>,
    /// The log position from which the next volume must continue.
    pub(crate) end: LogPosition,
    /// The number of pages from which erased texts were removed.
    pub(crate) masked_pages: u64,
}

/// Why copying stopped before the end of the span, other than for a read error.
enum Halt {
    FullBefore(LogPosition),
    NotWritten(io::Error),
}

impl Source {
    /// Copies the pages of `span` into a new volume with the given `number`, until the span ends, the volume is full, or a page is damaged.
    pub(crate) fn seal(&self, core: &OrderCore, span: &Span, number: u64) -> io::Result<Piece> {
        crate::in_background(|| self.copy(core, span, number))
    }

    fn copy(&self, core: &OrderCore, span: &Span, number: u64) -> io::Result<Piece> {
        let (mut writer, erased) = (VolumeWriter::create(core, number)?, core.erased());
        let (mut halt, mut entry, mut masked_pages) = (None, Vec::new(), 0);
        let push = |writer: &mut VolumeWriter<'_>, entry: &mut Vec<(Page, Vec<u8>)>| {
            entry.drain(..).try_for_each(|(page, value)| writer.push(&page, &value))
        };
        // A volume gets only whole entries. If the rest of an entry were fetched from a peer, the peer might have split it into different
        // pages.
        let read = self.each_page(span, |key, stored| {
            let (page, value) = masked_page(key, stored, &erased)?;
            if entry.first().is_some_and(|(first, _): &(Page, _)| first.first.0 < page.first.0) {
                halt = push(&mut writer, &mut entry).err().map(Halt::NotWritten);
                // Only a database is split at the size limit. If volumes were split too, small ones could be merged and split again for
                // ever.
                if writer.is_full() && matches!(self, Self::Database(_)) {
                    halt.get_or_insert(Halt::FullBefore((page.first.0, 0)));
                }
            }
            if halt.is_some() {
                return Err(io::ErrorKind::Interrupted.into());
            }
            masked_pages += u64::from(*value != *stored);
            entry.push((page, value.into_owned()));
            Ok(())
        });
        let (copied, end, lost) = match (halt, read) {
            (Some(Halt::FullBefore(next)), _) => (next, next, None),
            (None, Ok(())) => push(&mut writer, &mut entry).map(|()| (span.end, span.end, None))?,
            (None, Err(error)) if is_damage(&error) => {
                // The damaged page may belong to the same entry as the last readable page, so that entry counts as lost too.
                let begin = entry.first().map_or(span.start, |(page, _)| span.start.max((page.first.0, 0)));
                let end = self.readable_behind(begin.0, span.end);
                (begin, end, Some((Missing::around(&(begin..end)), error)))
            }
            (Some(Halt::NotWritten(error)), _) | (None, Err(error)) => return Err(error),
        };
        let volume = (span.start < copied).then(|| writer.finish(span.start..copied)).transpose()?.map(Arc::new);
        Ok(Piece { volume, lost, end, masked_pages })
    }
}
