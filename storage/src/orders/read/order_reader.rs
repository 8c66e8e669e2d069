//! Puts an order together from what the log has of it: its acceptance, its options, its latest status, and what is left of it after
//! partial returns.

use std::io;
use std::sync::Arc;

use holdfast_inventory::{Event, EventKind, Order, OrderLines, OrderOption, OrderOptions, OrderRef, Seats, Stamp, Status, StatusAt};

use super::later::LaterReader;
use super::status_reader::StatusReader;
use crate::orders::format::keys::Later;
use crate::orders::format::log_position::LogPosition;
use crate::orders::format::pages::Page;
use crate::orders::format::seats::without_seats;
use crate::orders::shared::core::OrderCore;

/// An order as the log has it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredOrder {
    /// The order, with the lines that are left after partial returns. A return of all remaining units ends the order, and leaves the lines
    /// as they were.
    pub order: Order,
    /// The order's latest status in the log.
    pub status: StatusAt,
    /// Cluster time of the order's latest event: the status change, or a later partial return or added option.
    pub changed: Stamp,
    /// The status with which the order was accepted.
    pub accepted_status: Status,
    /// The lines that were accepted.
    pub accepted_lines: OrderLines,
    /// The seats of those lines.
    pub accepted_seats: Seats,
    /// The options from the order's request and from later changes. The seats in them are those of the lines that are left.
    pub options: OrderOptions,
    /// The ids of the payments that have come for it, and are due whole.
    pub refused: Vec<Arc<str>>,
}

/// Reads orders. It caches the later events of neighbouring orders, so reading orders in the order of history is cheap.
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
    /// Reads the order that event number `at` of `page` accepted, with its lines and options as of the log position `until`. None if that
    /// event accepts no order, or while the page with the order's initial options is missing.
    pub(crate) fn read(&mut self, core: &OrderCore, page: &Page, at: usize, until: LogPosition) -> io::Result<Option<StoredOrder>> {
        let Some(Event { kind: EventKind::Accepted { order, status }, .. }) = page.events.get(at) else { return Ok(None) };
        let Some(mut options) = core.options_behind(page, at)? else { return Ok(None) };
        let latest = self.statuses.status(core, order.at)?.map(|latest| latest.status);
        let now = latest.unwrap_or(StatusAt { status: *status, since: page.stamp });
        let (mut order, mut changed) = (order.clone(), now.since);
        let (accepted_lines, accepted_seats) = (order.lines.clone(), Seats::from(options.seats()));
        let returns: Vec<LogPosition> = self.reductions.log_positions(core, order.at, until)?.collect();
        let last = if accepted_seats.is_empty() {
            returns.last().copied()
        } else {
            core.last_return_with_seats(&returns)?.map(|(last, behind)| {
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
        let (mut refused, mut previous, mut returns_have_records) = (Vec::new(), page.first, false);
        for log_position in self.options.log_positions(core, order.at, until)? {
            let before = returns[..returns.partition_point(|at| *at < log_position)].last();
            let follows_return = before.is_some_and(|at| at.0 == log_position.0 && *at > previous);
            previous = log_position;
            // Once a return has had a record, so has each later one, as its next indexed event. Those add nothing to the order, and
            // reading them would make each return slower than the last.
            if follows_return && returns_have_records {
                continue;
            }
            let ((later, refund), since) = core.event_at(log_position, |kind| match kind.refund() {
                Some(refund) => (refund.order == order.at).then(|| (OrderOptions::NONE, Some(Arc::clone(refund)))),
                None => kind.options().filter(|(of, _)| *of == order.at).map(|(_, later)| (later, None)),
            })?;
            match refund {
                Some(refund) if refund.is_whole => refused.extend(refund.payments.iter().map(|paid| Arc::clone(&paid.payment))),
                Some(refund) => returns_have_records |= follows_return && refund.earlier.is_empty(),
                None => {}
            }
            if later.has(&OrderOption::Reseated) && last < Some(log_position) {
                options.set_seats(later.seats());
            }
            options.extend(without_seats(&later).iter().cloned());
            changed = changed.max(since);
        }
        Ok(Some(StoredOrder { order, status: now, changed, accepted_status: *status, accepted_lines, accepted_seats, options, refused }))
    }
}

impl OrderCore {
    pub(crate) fn order(&self, at: OrderRef, until: LogPosition) -> io::Result<Option<StoredOrder>> {
        if at.index < self.begin().0 {
            return Ok(None);
        }
        let Some(page) = self.page_of((at.index, at.position))? else { return Ok(None) };
        let event = page.events.iter().position(|event| event.position == at.position);
        event.map_or(Ok(None), |event| OrderReader::default().read(self, &page, event, until))
    }
}

impl OrderCore {
    /// Finds the latest of an order's partial `returns` whose seats can be read. The seats are in the options of the following event, whose
    /// page may be missing. Returns the log position of that return, and those options.
    pub(crate) fn last_return_with_seats(&self, returns: &[LogPosition]) -> io::Result<Option<(LogPosition, OrderOptions)>> {
        for &log_position in returns.iter().rev() {
            let Some(page) = self.page_of(log_position)? else { continue };
            if let Some(options) = page.number_of(log_position).map_or(Ok(None), |at| self.options_behind(&page, at))? {
                return Ok(Some((log_position, options)));
            }
        }
        Ok(None)
    }
}
