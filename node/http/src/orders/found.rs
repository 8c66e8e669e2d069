//! An order as a node has [found](super::find) it.

use std::borrow::Cow;
use std::sync::Arc;

use holdfast_inventory::{
    Content, HoldMarks, HoldNotes, LogIndex, Millis, Order, OrderLine, OrderLines, OrderOption, OrderOptions, OrderRef, Seated, Seats,
    SkuId, Stamp, Status, Transition,
};
use holdfast_storage::StoredOrder;

use super::order_json::NO_OPTIONS;
use crate::request::deadline::Deadline;

/// An order, as it was at `index`.
pub(crate) struct Found {
    pub(crate) order: Arc<Order>,
    /// The seats of the order's lines.
    pub(crate) seats: Vec<Seated>,
    /// Those of the order's SKUs that were retired or removed.
    pub(crate) retired: Vec<SkuId>,
    pub(crate) status: Status,
    pub(crate) index: LogIndex,
    pub(crate) stamp: Stamp,
    /// The details that only the order log stores. `None` if the order came from the state, which a look-up tries first.
    pub(super) history: Option<Box<History>>,
    /// The options that the state keeps for a held order, such as its reference.
    pub(super) hold_notes: Option<HoldNotes>,
    pub(super) marks: HoldMarks,
}

pub(super) struct History {
    accepted_lines: OrderLines,
    accepted_seats: Seats,
    accepted_hold: Millis,
    options: OrderOptions,
}

impl Found {
    /// The lines before any unit was returned.
    pub(crate) fn accepted_lines(&self) -> &[OrderLine] {
        self.history.as_ref().map_or(&self.order.lines, |history| &history.accepted_lines)
    }

    /// The order's seats before any unit was returned.
    pub(crate) fn accepted_seats(&self) -> &[Seated] {
        self.history.as_ref().map_or(self.seats.as_slice(), |history| &*history.accepted_seats)
    }

    /// The hold time with which the order was accepted, or zero if it was confirmed at once. `None` if the order log was not read.
    pub(crate) fn accepted_hold(&self) -> Option<Millis> {
        self.history.as_ref().map(|history| history.accepted_hold)
    }

    /// The order's stored options. They are certain to be complete only if the order came from `find_whole`.
    pub(crate) fn options(&self) -> &OrderOptions {
        self.history.as_ref().map_or(&NO_OPTIONS, |history| &history.options)
    }

    /// The order's notes: its reference, payment, amounts and links to replacements. Empty if they were not read: see `find_noted`.
    pub(crate) fn notes(&self) -> impl Iterator<Item = OrderOption> {
        use OrderOption::{Paid, PaidWith, Payment, Reference, ReplacedBy, Replaces, TakenBack, Value};
        let logged = self.options().iter().filter(|option| {
            matches!(option, Reference(_) | Payment(_) | Replaces(_) | ReplacedBy(_) | TakenBack | Paid(_) | Value(_) | PaidWith(_))
        });
        logged.cloned().chain(self.hold_notes.iter().flat_map(HoldNotes::options)).chain(self.pending().map(OrderOption::Pending))
    }

    /// The order that this order replaced. `None` if there is no such order, or if the link was not read.
    pub(super) fn replaces(&self) -> Option<OrderRef> {
        self.notes().find_map(|note| if let OrderOption::Replaces(order) = note { Some(order) } else { None })
    }

    /// The number of units in all its lines.
    pub(super) fn units(&self) -> u64 {
        self.order.lines.iter().map(|line| u64::from(line.units)).sum()
    }

    /// A step of this order. It always has the content, because the state may drop its own copy before the step is applied.
    pub(super) fn transition(&self, deadline: Deadline) -> Transition<'static> {
        let Order { at, buyer, lines, created, node, .. } = &*self.order;
        let content = Content { buyer: Cow::Owned(str::to_owned(buyer)), lines: lines.clone(), created: *created, node: *node };
        Transition { order: *at, content: Some(content), apply_before: deadline.apply_before }
    }

    /// The paid order that this one was to replace as a pending exchange.
    #[inline]
    pub(super) fn pending(&self) -> Option<OrderRef> {
        self.marks.pending.or_else(|| self.options().pending())
    }

    pub(super) fn of(stored: StoredOrder, retired: Vec<SkuId>, status: Status, index: LogIndex, stamp: Stamp) -> Self {
        let accepted_hold = match stored.accepted_status {
            Status::Held { until, .. } => Millis(until.0.saturating_sub(stored.order.created.0)),
            _ => Millis(0),
        };
        let StoredOrder { order, accepted_lines, accepted_seats, options, .. } = stored;
        let seats = options.seats().to_vec();
        let history = Some(Box::new(History { accepted_lines, accepted_seats, accepted_hold, options }));
        Self { order: Arc::new(order), seats, retired, status, index, stamp, history, hold_notes: None, marks: HoldMarks::default() }
    }
}
