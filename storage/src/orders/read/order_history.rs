//! Reconstructs the history of one order: all of its events.
//!
//! Index keys lead to the order's partial returns and options. Status changes are harder. The writer stores many entries in one *round*,
//! and below level 11 it indexes only the last of an order's changes in a round. An overwritten change is detected because the next stored
//! status cannot follow from the previous one. For example, a held order is never cancelled without being confirmed first. The overwritten
//! change is in the same round as the stored one, so a short backward search finds it. A round of pages fetched from a peer may span a
//! year. In that case a forward search finds the change, because a hold is short.
//!
//! An overwritten extension of a hold cannot be detected. Extensions are therefore left out here, as they are in the change feed.

use std::collections::BTreeSet;
use std::io;

use holdfast_inventory::{AuditEntry, EventKind, OrderLines, OrderOptions, OrderRef, Seats, Stamp, Status};

use super::later::LaterReader;
use super::refunds::StoredRefund;
use super::status_reader::each_of;
use crate::limits::{ORDER_HISTORY_PAGES, ORDER_HISTORY_SCAN};
use crate::orders::format::keys::{Later, page_key};
use crate::orders::format::log_position::{END, LogPosition, after};
use crate::orders::format::pages::Page;
use crate::orders::format::seats::without_seats;
use crate::orders::format::statuses::group_of;
use crate::orders::shared::core::OrderCore;

/// The history of one order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredOrderHistory {
    /// The order's events, oldest first.
    pub events: Vec<OrderEvent>,
    /// The records of its refunds, oldest first.
    pub refunds: Vec<StoredRefund>,
    /// False if a change of status must have happened, and was not found.
    pub is_complete: bool,
}

/// One event of an order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OrderEvent {
    /// The log position of the event.
    pub log_position: LogPosition,
    /// Cluster time of the Raft entry that caused the event.
    pub stamp: Stamp,
    /// What happened.
    pub change: OrderChange,
    /// The order lines concerned: for a partial return the returned units, otherwise the units that the order had at that time.
    pub lines: OrderLines,
    /// The seats of those units.
    pub seats: Seats,
    /// The options other than seats that this event added to the order.
    pub options: OrderOptions,
    /// The audit entry that directly follows the event and the event's options in the log, if there is one. It may concern something other
    /// than this order.
    pub audit_entry: Option<AuditEntry>,
}

/// What happened to an order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OrderChange {
    /// The order was accepted with this status, or changed to it.
    Status(Status),
    /// Some of the order's units were returned.
    Reduced,
    /// Options were added to the order, and nothing else changed.
    Amended,
}

impl OrderCore {
    pub(crate) fn order_history(&self, order: OrderRef) -> io::Result<Option<StoredOrderHistory>> {
        let (accepted, mut recent) = ((order.index, order.position), Vec::new());
        let Some((_, EventKind::Accepted { order: content, status })) = self.event(accepted, &mut recent)? else { return Ok(None) };
        let mut log_positions = self.status_places(order)?;
        let is_complete = self.add_overwritten(order, (accepted, status), &mut log_positions, &mut recent)?;
        log_positions.insert(accepted);
        for kind in [Later::Reduction, Later::Options] {
            log_positions.extend(LaterReader::new(kind).log_positions(self, order, END)?);
        }
        let (mut events, mut lines, mut seats) = (Vec::new(), content.lines, Seats::default());
        let mut refunds = Vec::new();
        for log_position in log_positions {
            let Some((stamp, kind)) = self.event(log_position, &mut recent)? else { continue };
            let next = self.event(after(log_position), &mut recent)?.map(|(_, next)| next);
            let annotation = next.as_ref().map_or_default(EventKind::annotation);
            let next =
                if annotation.is_empty() { next } else { self.event(after(after(log_position)), &mut recent)?.map(|(_, next)| next) };
            let (change, lines, options) = match kind {
                EventKind::Changed { status: Status::Held { .. }, .. } => continue,
                EventKind::Accepted { status, .. } | EventKind::Changed { status, .. } => {
                    (OrderChange::Status(status), lines.clone(), annotation)
                }
                EventKind::Reduced { returned, left, .. } => {
                    lines = left;
                    (OrderChange::Reduced, returned, annotation)
                }
                EventKind::Amended { options, .. } => (OrderChange::Amended, lines.clone(), options),
                EventKind::RefundDue(refund) | EventKind::RefundWithSums(refund) => {
                    refunds.push(StoredRefund { log_position, stamp, refund });
                    continue;
                }
                _ => continue,
            };
            let audit_entry = if let Some(EventKind::Acted(audit_entry)) = next { Some(*audit_entry) } else { None };
            if change != OrderChange::Amended {
                seats = options.seats().into();
            }
            let seats = if change == OrderChange::Reduced { options.seats_back().into() } else { Seats::clone(&seats) };
            events.push(OrderEvent { log_position, stamp, change, lines, seats, options: without_seats(&options), audit_entry });
        }
        Ok(Some(StoredOrderHistory { events, refunds, is_complete }))
    }

    /// `recent` has the pages that were decoded last, newest first. A history needs each page about four times, and a list of refunds or an
    /// export reads the history of every order.
    fn event(&self, at: LogPosition, recent: &mut Vec<Page>) -> io::Result<Option<(Stamp, EventKind)>> {
        let event_in = |page: &Page| page.events.iter().find(|event| event.position == at.1).map(|event| (page.stamp, event.kind.clone()));
        if let Some(found) = recent.iter().filter(|page| page.first.0 == at.0).find_map(event_in) {
            return Ok(Some(found));
        }
        let Some(page) = self.page_of(at)? else { return Ok(None) };
        let found = event_in(&page);
        recent.insert(0, page);
        recent.truncate(ORDER_HISTORY_PAGES);
        Ok(found)
    }

    /// The log positions of all stored status changes of an order. Reads the memtable first, because the writer removes an item from the
    /// memtable only after the database has it.
    fn status_places(&self, order: OrderRef) -> io::Result<BTreeSet<LogPosition>> {
        let unwritten = self.unwritten_statuses(group_of(order))?.into_iter().filter(|(of, _)| *of == order);
        let mut log_positions: BTreeSet<LogPosition> = unwritten.map(|(_, status)| status.at).collect();
        each_of(&self.layers(), group_of(order), |of, status| log_positions.extend((of == order).then_some(status.at)))?;
        Ok(log_positions)
    }

    /// Completes `log_positions`, the log positions of the order's indexed status changes. The index may lack a change that another one
    /// followed within the same write, so this searches the pages wherever a status cannot follow from the previous one. Returns whether
    /// all such changes were found.
    fn add_overwritten(
        &self,
        order: OrderRef,
        mut last: (LogPosition, Status),
        log_positions: &mut BTreeSet<LogPosition>,
        recent: &mut Vec<Page>,
    ) -> io::Result<bool> {
        let (mut is_complete, mut backwards, mut forwards) = (true, ORDER_HISTORY_SCAN, ORDER_HISTORY_SCAN);
        while let Some(&log_position) = log_positions.range(after(last.0)..).next() {
            let Some((stamp, EventKind::Changed { status, .. })) = self.event(log_position, recent)? else { return Ok(false) };
            if !follows(last.1, status, stamp) {
                let between = (after(last.0), log_position);
                let found = match self.last_change_in(order, between, &mut backwards)? {
                    None if backwards == 0 => self.first_change_in(order, between, &mut forwards)?,
                    found => found,
                };
                if let Some(found) = found {
                    log_positions.insert(found);
                    continue;
                }
                is_complete = false;
            }
            last = (log_position, status);
        }
        Ok(is_complete)
    }

    /// The last change of the order's status in `from..to`. `pages` is the remaining budget of page reads.
    fn last_change_in(
        &self,
        order: OrderRef,
        (from, to): (LogPosition, LogPosition),
        pages: &mut usize,
    ) -> io::Result<Option<LogPosition>> {
        let mut end = to;
        while *pages > 0 && end > from {
            *pages -= 1;
            let Some((key, value)) = self.last_in(&page_key((from.0, 0)), &page_key(end))? else { break };
            let page = self.page(&key, &value)?;
            if let Some(log_position) = changes_of(order, &page).rfind(|log_position| (from..to).contains(log_position)) {
                return Ok(Some(log_position));
            }
            end = page.first;
        }
        Ok(None)
    }

    /// Like [`last_change_in`](Self::last_change_in), for the first change.
    fn first_change_in(
        &self,
        order: OrderRef,
        (from, to): (LogPosition, LogPosition),
        pages: &mut usize,
    ) -> io::Result<Option<LogPosition>> {
        let mut begin = (from.0, 0);
        while *pages > 0 {
            *pages -= 1;
            let Some((key, value)) = self.first_in(&page_key(begin), &page_key(to))? else { break };
            let page = self.page(&key, &value)?;
            if let Some(log_position) = changes_of(order, &page).find(|log_position| (from..to).contains(log_position)) {
                return Ok(Some(log_position));
            }
            begin = after(page.first);
        }
        Ok(None)
    }
}

/// The log positions of the events in `page` that change the status of `order`.
fn changes_of(order: OrderRef, page: &Page) -> impl DoubleEndedIterator<Item = LogPosition> {
    let changes = page.events.iter().filter(move |event| matches!(event.kind, EventKind::Changed { order: of, .. } if of == order));
    changes.map(|event| (page.first.0, event.position))
}

/// Whether an order can get the status `next` at `stamp` without a change in between.
fn follows(last: Status, next: Status, stamp: Stamp) -> bool {
    match (last, next) {
        (Status::Held { until, .. }, Status::Confirmed) => stamp < until,
        (last, Status::Cancelled) => last == Status::Confirmed,
        _ => true,
    }
}
