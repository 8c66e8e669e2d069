//! Reads history in sequence, and adds each event of a sale to the sums of its report.

use std::io;

use holdfast_api::{StockChange, Time};
use holdfast_inventory::history::{Beginning, Ending, Origin, StockMove};
use holdfast_inventory::{BY_THE_LINE, EventKind, LogIndex, Order, OrderLine, OrderOptions, OrderRef, SkuId, Stamp, Status};
use holdfast_node_export::report::{Channel, HoldEnd};
use holdfast_storage::LogPosition;

use crate::app::App;
use crate::app::reports::Job;
use crate::limits::REPORT_READ_BYTES;
use crate::port::Port;

/// Reads the next chunk of history, and adds its events to the report. Even after an error, `job.next` is the first uncounted event.
pub(super) fn read_on<P: Port>(app: &App<P>, job: &mut Job) -> io::Result<()> {
    let log = app.port.orders();
    // A read of events stops at a gap, such as one left by installing a snapshot. List the gaps first, to tell that from the end of
    // history.
    let missing = log.missing();
    let events = log.events(job.next, REPORT_READ_BYTES)?;
    let end = (LogIndex(job.goal.0.0 + 1), 0);
    let (count, mut events) = (events.len(), events.into_iter().peekable());
    while let Some((index, stamp, event)) = events.next() {
        job.next = (index, event.position).min(end);
        // Stop at the report's end. Also leave the chunk's last event for the next read: an order's options are in the event that follows
        // it, which this chunk may lack.
        if job.next == end || events.peek().is_none() && count > 1 {
            return Ok(());
        }
        let annotation = || events.peek().map_or_default(|(_, _, next)| next.kind.annotation());
        job.count(app, stamp, event.kind, annotation)?;
    }
    job.next = match missing.iter().find(|range| range.through >= job.next.0) {
        Some(range) if job.subject.lost.contains(range) => range.end(),
        // This gap is not known to be lost for good, so stop before it. The next request for the report sees the gap and answers `stale`.
        Some(range) => range.from.max(job.next),
        None => end,
    }
    .min(end);
    Ok(())
}

impl Job {
    /// Counts the event at `self.next`.
    fn count<P: Port>(
        &mut self,
        app: &App<P>,
        stamp: Stamp,
        event: EventKind,
        annotation: impl FnOnce() -> OrderOptions,
    ) -> io::Result<()> {
        let (at, place): (_, LogPosition) = (Time(stamp.0), self.next);
        let is_ours = |sku: SkuId| self.subject.skus.binary_search(&sku).is_ok();
        match event {
            EventKind::Accepted { order, status } => self.accept(at, &order, status, annotation),
            // Skip the events of dropped orders. Those were never added, so subtracting their units would corrupt the sums.
            EventKind::Changed { order, .. } | EventKind::Reduced { order, .. } if order.index < self.subject.begin => {}
            EventKind::Changed { status: Status::Held { .. }, .. } => {}
            EventKind::Changed { content: Some(order), status, .. } if !self.has_just_expired(order.at) => {
                let presale = self.recent.presales.remove(&order.at);
                self.change(stamp, (&order, presale.as_deref()), status, false, annotation);
            }
            // The arms above handle orders that were still held. This order's hold had ended, so the event is a cancel or a late confirm.
            EventKind::Changed { order, status, .. } => {
                if let Some(stored) = app.port.orders().order_at(order, place)? {
                    self.change(stamp, (&stored.order, stored.options.presale()), status, true, annotation);
                }
            }
            EventKind::Reduced { returned, status: Status::Confirmed, .. } => self.tally.cancel(at, &self.units(&returned), false),
            EventKind::Reduced { order, returned, left, content, .. } => {
                let returned = self.units(&returned);
                self.tally.unhold(&returned);
                if !returned.is_empty() && self.units(&left).is_empty() {
                    self.recent.presales.remove(&order);
                    self.tally.end_hold(HoldEnd::Released, content.is_some_and(|order| order.node == BY_THE_LINE));
                }
            }
            EventKind::Drawn { sku, count, .. } if self.is_on_a_path(sku) => self.tally.draw(at, count),
            EventKind::SoldOut { sku } => self.set_out(at, sku, true),
            EventKind::BackInStock { sku } | EventKind::Restocked { sku, .. } => self.set_out(at, sku, false),
            EventKind::Adjusted { sku, delta, stock, reason, reference }
                if is_ours(sku) && is_listed(StockMove::of(delta, &reason, reference.as_deref())) =>
            {
                let mut change = StockChange::default();
                (change.at, change.sku, change.delta, change.stock) = (at, app.names.of(sku, || app.port.inventory()), delta, stock);
                (change.reason, change.reference) = (reason.into(), reference.map(Into::into));
                self.tally.adjust(change);
            }
            _ => {}
        }
        self.next = place.1.checked_add(1).map_or((LogIndex(place.0.0 + 1), 0), |position| (place.0, position));
        Ok(())
    }

    fn accept(&mut self, at: Time, order: &Order, status: Status, annotation: impl FnOnce() -> OrderOptions) {
        let units = self.units(&order.lines);
        if units.is_empty() {
            return;
        }
        let noted = annotation();
        let channel = match Beginning::of(order.node, &noted) {
            Beginning::New(Origin::WaitingLine) => {
                self.tally.serve();
                Some(Channel::Line)
            }
            Beginning::New(Origin::Import(_)) => Some(Channel::Import),
            Beginning::New(Origin::BoxOffice) => Some(Channel::BoxOffice),
            Beginning::New(Origin::Shop) => (status == Status::Confirmed).then(|| Self::channel(order, noted.presale())),
            Beginning::Replacement(old, _) => (Some(old) != self.recent.cancelled).then_some(Channel::Moved),
        };
        if status == Status::Confirmed {
            self.tally.sell(at, &units, channel);
        } else {
            self.recent.presales.extend(noted.presale().map(|name| (order.at, name.into())));
            self.tally.hold(&units);
        }
    }

    fn has_just_expired(&self, order: OrderRef) -> bool {
        self.recent.expired.0 == self.next.0 && self.recent.expired.1.contains(&order)
    }

    fn change(
        &mut self,
        stamp: Stamp,
        (order, presale): (&Order, Option<&str>),
        status: Status,
        was_not_held: bool,
        annotation: impl FnOnce() -> OrderOptions,
    ) {
        let (at, units, is_offer) = (Time(stamp.0), self.units(&order.lines), order.node == BY_THE_LINE);
        if units.is_empty() {
            return;
        }
        if !was_not_held {
            self.tally.unhold(&units);
        }
        if status == Status::Confirmed {
            // A pending exchange becomes a replacement only now.
            let channel = match Beginning::of(order.node, &annotation()) {
                Beginning::New(_) => Some(Self::channel(order, presale)),
                Beginning::Replacement(old, _) => (Some(old) != self.recent.cancelled).then_some(Channel::Moved),
            };
            self.tally.pay_hold(stamp.0.saturating_sub(order.created.0), was_not_held, is_offer);
            return self.tally.sell(at, &units, channel);
        }
        if status == Status::Cancelled {
            self.recent.cancelled = Some(order.at);
        }
        match Ending::of(status, &annotation()) {
            Some(Ending::Cancelled) => self.tally.cancel(at, &units, false),
            Some(Ending::Replaced(_)) => self.tally.cancel(at, &units, true),
            Some(Ending::TakenBack) => self.tally.take_back(at, &units),
            // An offer goes on in its replacement.
            Some(Ending::ReplacedUnpaid(_)) => self.tally.end_hold(HoldEnd::Replaced, false),
            Some(Ending::Released) => self.tally.end_hold(HoldEnd::Released, is_offer),
            Some(Ending::Expired) => {
                if self.recent.expired.0 != self.next.0 {
                    self.recent.expired = (self.next.0, Vec::new());
                }
                self.recent.expired.1.push(order.at);
                self.tally.end_hold(HoldEnd::Expired, is_offer);
            }
            None => {}
        }
    }

    fn set_out(&mut self, at: Time, sku: SkuId, is_out: bool) {
        if self.is_on_a_path(sku) {
            if let Ok(item) = self.subject.paths.binary_search_by_key(&sku, |path| path[0]) {
                self.tally.note_stock(item, is_out);
            }
            self.out.retain(|other| *other != sku);
            self.out.extend(is_out.then_some(sku));
            self.tally.sell_out(at, self.subject.paths.iter().map(|path| path.iter().any(|sku| self.out.contains(sku))).collect());
        }
    }

    fn is_on_a_path(&self, sku: SkuId) -> bool {
        self.subject.paths.iter().any(|path| path.contains(&sku))
    }

    /// For each order line that belongs to this sale, returns the index of its SKU in `subject.paths`, and its units.
    fn units(&self, lines: &[OrderLine]) -> Vec<(usize, u32)> {
        let item =
            |line: &OrderLine| self.subject.paths.binary_search_by_key(&line.sku, |path| path[0]).ok().map(|item| (item, line.units));
        lines.iter().filter_map(item).collect()
    }

    fn channel(order: &Order, presale: Option<&str>) -> Channel {
        if order.node == BY_THE_LINE {
            return Channel::Line;
        }
        presale.map_or(Channel::Public, |name| Channel::Presale(name.into()))
    }
}

/// Whether the report lists this change of stock. An import would fill the list with a row for each order.
fn is_listed(moved: StockMove) -> bool {
    match moved {
        StockMove::Import | StockMove::TakeBack | StockMove::AdjustmentLikeImport => false,
        StockMove::WriteOff | StockMove::HouseSale | StockMove::Removal | StockMove::Adjustment => true,
    }
}
