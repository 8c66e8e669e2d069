//! Reads the pages of a closed database or of volumes in order, and finds where damage in them ends.

use std::io;
use std::sync::Arc;

use holdfast_inventory::LogIndex;

use super::closed::Closed;
use super::volume::Volume;
use crate::disk::frame::is_damage;
use crate::orders::format::keys::page_key;
use crate::orders::format::log_position::{LogPosition, Span};
use crate::orders::format::packs;
use crate::orders::format::pages::Page;

/// The database or the volumes from which pages are copied.
#[derive(Clone)]
pub(crate) enum Source {
    Database(Closed),
    /// Adjacent volumes, in order.
    Volumes(Vec<Arc<Volume>>),
}

impl Source {
    /// Visits the pages that begin in a span, in order.
    pub(crate) fn each_page(&self, span: &Span, mut visit: impl FnMut(&[u8], &[u8]) -> io::Result<()>) -> io::Result<()> {
        let (from, to) = (page_key(span.start), page_key(span.end));
        match self {
            Self::Database(closed) => closed.each_page(span, visit),
            Self::Volumes(volumes) => volumes.iter().try_for_each(|volume| packs::each_in(&**volume, &from, &to, &mut visit)),
        }
    }

    /// Finds where damage ends: the first entry after `bad` from which the next page can be read, or else `end`. Uses an exponential
    /// search, followed by a binary search.
    pub(crate) fn readable_behind(&self, bad: LogIndex, end: LogPosition) -> LogPosition {
        let is_readable = |index: u64| {
            let first = |key: &[u8], value: &[u8]| Page::read_raw(key, value).and(Err(io::ErrorKind::Interrupted.into()));
            let from = (LogIndex(index), 0);
            from >= end || !self.each_page(&(from..end), first).is_err_and(|error| is_damage(&error))
        };
        let (mut bad, mut step) = (bad.0, 1);
        while !is_readable(bad + step) {
            (bad, step) = (bad + step, 2 * step);
        }
        let mut good = bad + step;
        while good - bad > 1 {
            let middle = bad.midpoint(good);
            *if is_readable(middle) { &mut good } else { &mut bad } = middle;
        }
        end.min((LogIndex(good), 0))
    }
}
