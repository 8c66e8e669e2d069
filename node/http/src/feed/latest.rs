//! The newest few events, for the console. A browser could not follow the whole feed of a sale.

use std::collections::VecDeque;
use std::io;

use holdfast_api::{ChangeEvent, FeedChange};
use holdfast_inventory::LogIndex;
use holdfast_storage::Missing;

use super::history::{self, Rest, Selection};
use super::item::{self, FeedItem};
use crate::app::App;
use crate::limits::{LATEST_CHUNKS, LATEST_EVENTS, LATEST_SPANS};
use crate::port::Port;

/// Up to [`LATEST_EVENTS`] events, newest first. Searches backwards until it has enough. May access the disk.
pub(crate) fn latest<P: Port>(app: &App<P>) -> io::Result<Vec<ChangeEvent>> {
    let (mut before, _) = history::end(app);
    let mut events = Vec::new();
    for span in LATEST_SPANS {
        let from = LogIndex(before.0.saturating_sub(span).max(1));
        let last = last_between(app, from, before)?;
        let shown = last.iter().rev().filter_map(|event| item::to_api(app, event));
        // An amendment moves no units.
        events.extend(shown.filter(|event| !matches!(event.change, FeedChange::OrderAmended { .. })));
        if events.len() >= LATEST_EVENTS {
            break;
        }
        before = from;
    }
    events.truncate(LATEST_EVENTS);
    Ok(events)
}

/// The last few events of the log entries `from..before`. It reads forwards, and stops after [`LATEST_CHUNKS`] chunks. In a longer range it
/// therefore misses the newest events.
fn last_between<P: Port>(app: &App<P>, from: LogIndex, before: LogIndex) -> io::Result<VecDeque<FeedItem>> {
    // Start after the last gap, because a read would stop at it.
    let behind_gap = app.port.orders().missing().iter().rfind(|range| range.from.0 < before).map(Missing::end);
    let (mut last, mut next) = (VecDeque::new(), behind_gap.unwrap_or_default().max((from, 0)));
    for _ in 0..LATEST_CHUNKS {
        let chunk = history::read(app, next, Selection::USUAL)?;
        last.extend(chunk.events.into_iter().filter(|event| event.log_position.0 < before));
        last.drain(..last.len().saturating_sub(LATEST_EVENTS));
        next = chunk.next;
        if chunk.rest != Rest::More || next.0 >= before {
            break;
        }
    }
    Ok(last)
}
