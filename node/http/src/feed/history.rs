//! Reads the order log in chunks, and converts its events to feed items.

use std::io;

use holdfast_api::{FeedChange, HistoryGap};
use holdfast_inventory::{EventKind, LogIndex, Stamp};
use holdfast_storage::{LogPosition, StoredRefund};

use super::item::{FeedItem, ItemKind, Reported, reported};
use super::sale_change;
use crate::app::{App, MissingHistory};
use crate::limits::EVENT_READ_BYTES;
use crate::orders::refunds;
use crate::port::Port;

/// Which events a reader gets.
#[derive(Clone, Copy)]
pub(super) struct Selection {
    pub(super) imported: bool,
    pub(super) sales: bool,
    pub(super) refunds: Refunds,
    /// The reader has caught up at this position. `None` follows for ever.
    pub(super) until: Option<LogPosition>,
}

/// Whether a reader gets the events `refund-due`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Refunds {
    No,
    Also,
    /// It gets no other event but gaps.
    Only,
}

impl Selection {
    pub(super) const USUAL: Self = Self { imported: true, sales: false, refunds: Refunds::No, until: None };

    pub(super) fn ends_before(self, next: LogPosition) -> bool {
        self.until.is_some_and(|until| next >= until)
    }
}

/// Why a stream has no further event.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Ended {
    CaughtUp,
    /// The node drains, or cannot read its order log.
    BrokenOff,
}

/// A chunk of history.
pub(super) struct Chunk {
    pub(super) events: Vec<FeedItem>,
    /// Where the next chunk starts.
    pub(super) next: LogPosition,
    /// Cluster time of the last event that was read, if any. No event of a later chunk has an earlier time.
    pub(super) stamp: Option<Stamp>,
    pub(super) rest: Rest,
}

impl Chunk {
    /// A chunk with a single item that reports the gap.
    fn of_gap(gap: HistoryGap) -> Self {
        let (log_position, at) = ((LogIndex(gap.through), u16::MAX), Stamp(gap.accepted_at.map_or(0, |at| at.0)));
        Self {
            events: vec![FeedItem { log_position, at, kind: ItemKind::Gap(gap, None) }],
            next: after(log_position),
            stamp: None,
            rest: Rest::More,
        }
    }
}

/// What follows a chunk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Rest {
    /// There may be more events.
    More,
    /// All applied entries were read.
    End,
    /// The next page is missing on this node and is being fetched.
    Gap,
}

/// Reads a chunk of history from `from` on. At the end of history, its `next` is the position after the last applied entry.
pub(super) fn read<P: Port>(app: &App<P>, from: LogPosition, selection: Selection) -> io::Result<Chunk> {
    // Get the end of history and its gaps before reading. Otherwise events that arrive during the read could be skipped as already read.
    let end = end(app);
    let lacks = MissingHistory::of(app);
    if let Some(lost) = lacks.lost_in(from, after(from)) {
        return Ok(Chunk::of_gap(lacks.name(&lost)));
    }
    let missing = &lacks.missing;
    let asked_from = from;
    let from = if selection.refunds == Refunds::Only {
        // Skip to the next refund, but over no missing page.
        let stop = missing.iter().find(|range| range.through >= from.0).map_or(end, |range| range.from.min(end));
        app.port.orders().first_refund_in(from, stop)?.unwrap_or(stop).max(from)
    } else {
        from
    };
    let mut chunk = Chunk { events: Vec::new(), next: from, stamp: None, rest: Rest::More };
    let read = app.port.orders().events(from, EVENT_READ_BYTES)?;
    if let Some(dropped) = app.dropped_with(asked_from.0) {
        return Ok(Chunk::of_gap(dropped));
    }
    if read.is_empty() {
        chunk.rest = Rest::End;
        let gap = missing.iter().find(|range| range.through >= from.0).map(|range| range.from);
        chunk.next = gap.map_or(end, |gap| gap.min(end)).max(from);
    }
    let mut annotations = app.port.orders().annotations();
    let mut read = read.into_iter().peekable();
    while let Some((index, at, event)) = read.next() {
        let log_position = (index, event.position);
        if selection.ends_before(log_position) {
            return Ok(Chunk { next: log_position, rest: Rest::End, ..chunk });
        }
        let converted = match event.kind {
            EventKind::RefundDue(refund) | EventKind::RefundWithSums(refund) if selection.refunds != Refunds::No => {
                let shown = refunds::read(app, StoredRefund { log_position, stamp: at, refund })?;
                shown.map_or(Reported::ContentMissing, |shown| {
                    Reported::Event(ItemKind::Stock { change: Box::new(FeedChange::refund_due(shown)), is_retired: false, moved: None })
                })
            }
            _ if selection.refunds == Refunds::Only => Reported::Nothing,
            EventKind::Acted(entry) if selection.sales => sale_change::reported(app, index, &entry, &lacks)?,
            kind => reported(app, log_position, (kind, read.peek().map(|(_, _, next)| &next.kind)), &lacks, &mut annotations)?,
        };
        match converted {
            Reported::Event(kind) => {
                let item = FeedItem { log_position, at, kind };
                if selection.imported || !item.is_imported() {
                    chunk.events.push(item);
                }
            }
            Reported::Nothing => {}
            Reported::ContentMissing => return Ok(Chunk { next: log_position, rest: Rest::Gap, ..chunk }),
        }
        (chunk.next, chunk.stamp) = (after(log_position), Some(at));
    }
    if missing.iter().any(|range| range.meets(chunk.next, after(chunk.next))) {
        chunk.rest = if lacks.lost_in(chunk.next, after(chunk.next)).is_some() { Rest::More } else { Rest::Gap };
    }
    Ok(chunk)
}

/// The log position after all applied entries.
pub(super) fn end<P: Port>(app: &App<P>) -> LogPosition {
    let applied = *app.port.applied().borrow();
    (LogIndex(applied.0.saturating_add(1)), 0)
}

/// The next log position.
pub(crate) fn after((index, position): LogPosition) -> LogPosition {
    position.checked_add(1).map_or((LogIndex(index.0.saturating_add(1)), 0), |position| (index, position))
}

/// Reads the order log on a blocking thread. `None` if that fails: the stream ends, and its client continues at another node.
pub(super) async fn blocking<T: Send + 'static>(read: impl FnOnce() -> io::Result<T> + Send + 'static) -> Option<T> {
    match holdfast_raft::blocking_for_request(read).await {
        Ok(Ok(read)) => Some(read),
        Ok(Err(error)) | Err(error) => {
            tracing::error!(%error, "the order log cannot be read for the feed");
            None
        }
    }
}
