//! Puts an order together from what the log has of it: its acceptance, its options, its latest status, and what is left of it after
//! partial returns.

use std::io;

use holdfast_inventory::{Event, EventKind, Lines, Order, OrderOptions, OrderRef, Seats, Stamp, Status, StatusAt};

use super::core::OrderCore;
use super::keys::Later;
use super::later::LaterReader;
use super::pages::Page;
use super::place::Place;
use super::seats::without_seats;
use super::status_reader::StatusReader;

/// An order as the log has it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredOrder {
    /// Its content, with the lines that are left after partial returns. The last return keeps what it returned: it ends the order.
    pub order: Order,
    /// Its latest status in the log.
    pub status: StatusAt,
    /// Stamp of its latest event: of this status, or of a later partial return or option.
    pub changed: Stamp,
    /// Its status at acceptance.
    pub accepted_status: Status,
    /// The lines that were accepted.
    pub accepted_lines: Lines,
    /// The seats of those lines.
    pub accepted_seats: Seats,
    /// The options that it has kept of its request and of its steps. Their seats are those of the lines that are left.
    pub options: OrderOptions,
}

/// Reads orders. In the order of history it looks up the later events of neighbouring orders together.
pub(crate) struct OrderReader {
    statuses: StatusReader,
    reductions: LaterReader,
    options: LaterReader,
}

impl Default for OrderReader {
    fn default() -> Self {
        Self {
            statuses: StatusReader::default(),
            reductions: LaterReader::new(Later::Reduction),
            options: LaterReader::new(Later::Options),
        }
    }
}

impl OrderReader {
    /// The order that the event at `at` in the list of `page` accepted, with its lines and options after the event at `until`. None for other
    /// events, and while the page of its first options is missing.
    pub(crate) fn read(&mut self, core: &OrderCore, page: &Page, at: usize, until: Place) -> io::Result<Option<StoredOrder>> {
        let Some(Event { kind: EventKind::Accepted { order, status }, .. }) = page.events.get(at) else { return Ok(None) };
        let Some(mut options) = core.options_behind(page, at)? else { return Ok(None) };
        let latest = self.statuses.status(core, order.at)?.map(|latest| latest.status);
        let now = latest.unwrap_or(StatusAt { status: *status, since: page.stamp });
        let (mut order, mut changed) = (order.clone(), now.since);
        let (accepted_lines, accepted_seats) = (order.lines.clone(), Seats::from(options.seats()));
        let returns = self.reductions.places(core, order.at, until)?;
        let last = if accepted_seats.is_empty() {
            returns.last()
        } else {
            core.last_return_with_seats(&returns.collect::<Vec<_>>())?.map(|(last, behind)| {
                options = without_seats(&options);
                options.set_seats(behind.seats());
                last
            })
        };
        if let Some(last) = last {
            let (left, since) = core.event_at(last, |kind| match kind {
                EventKind::Reduced { order: of, left, .. } if of == order.at => Some(left),
                _ => None,
            })?;
            (order.lines, changed) = (left, changed.max(since));
        }
        for place in self.options.places(core, order.at, until)? {
            let ((_, later), since) = core.event_at(place, |kind| kind.options().filter(|(of, _)| *of == order.at))?;
            options.extend(without_seats(&later).iter().cloned());
            changed = changed.max(since);
        }
        Ok(Some(StoredOrder { order, status: now, changed, accepted_status: *status, accepted_lines, accepted_seats, options }))
    }
}

impl OrderCore {
    pub(crate) fn order(&self, at: OrderRef, until: Place) -> io::Result<Option<StoredOrder>> {
        if at.index < self.begin().0 {
            return Ok(None);
        }
        let Some(page) = self.page_of((at.index, at.position))? else { return Ok(None) };
        let event = page.events.iter().position(|event| event.position == at.position);
        event.map_or(Ok(None), |event| OrderReader::default().read(self, &page, event, until))
    }
}
