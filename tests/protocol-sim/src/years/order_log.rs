//! A node's order log: the events of the entries that it has reached, without those that a snapshot skipped and no peer has sent yet.
//!
//! It has only what `apply` recorded, masked by the product's function. So a change without an event is missing here too.

use holdfast_inventory::{EventKind, Gap, LogIndex, Millis, MonotonicTime, Order, OrderOption, OrderRef, Seated, Status, mask};

use crate::World;

/// How far a node's order log is. The pages themselves are the same for all nodes.
#[derive(Debug, Default)]
pub(crate) struct OrderLog {
    pub(super) reached: LogIndex,
    /// Each with the moment at which it is filled. One that lasts until the faults end is like an accepted one.
    gaps: Vec<(Gap, MonotonicTime)>,
}

impl World {
    /// A node is about to install a snapshot, and will lack its events for a while.
    pub(crate) fn skip_pages(&mut self, at: usize, through: LogIndex) {
        if self.plan.has_years() {
            let filled = self.now.after(Millis(self.random.one([2, 20, 60, 1_000])));
            let node = &mut self.nodes[at];
            node.orders.gaps.push((Gap { from: LogIndex(node.inventory.last_index().0 + 1), through }, filled));
            node.orders.reached = through;
        }
    }

    /// A node dies. Its order log was synced up to its snapshot, and may keep later pages.
    pub(crate) fn lose_pages(&mut self, at: usize) {
        if self.plan.has_years() {
            let node = &mut self.nodes[at];
            let (least, most) = (node.snapshot.last_index(), node.inventory.last_index());
            node.orders.reached = LogIndex(self.random.between(least.min(most).0, most.0));
        }
    }

    /// The writer of a node has caught up with the state, or with a part of it.
    pub(super) fn write_pages(&mut self, at: usize) {
        let lag = if self.is_healed { 0 } else { self.random.one([0, 0, 1, 3, 10]) };
        let node = &mut self.nodes[at];
        node.orders.reached = node.orders.reached.max(LogIndex(node.inventory.last_index().0.saturating_sub(lag)));
    }

    /// Whether a node lacks the events of any of these entries.
    pub(super) fn lacks(&self, at: usize, from: LogIndex, through: LogIndex) -> bool {
        let is_open = |(gap, filled): &(Gap, MonotonicTime)| self.now < *filled && gap.common(Gap { from, through }).is_some();
        !self.is_healed && self.nodes[at].orders.gaps.iter().any(is_open)
    }

    /// The events that a node has from an entry on and that are `wanted`, masked.
    pub(super) fn events_at(&self, at: usize, from: LogIndex, wanted: impl Fn(&EventKind) -> bool) -> Vec<EventKind> {
        let (node, feed) = (&self.nodes[at], &self.record.feed);
        let pages = feed[feed.partition_point(|(index, ..)| *index < from)..].iter();
        let pages = pages.take_while(|(index, ..)| *index <= node.orders.reached).filter(|(index, ..)| !self.lacks(at, *index, *index));
        let mut kinds: Vec<EventKind> =
            pages.flat_map(|(_, _, events)| events).map(|event| &event.kind).filter(|kind| wanted(kind)).cloned().collect();
        for kind in &mut kinds {
            mask(kind, node.inventory.erased());
        }
        kinds
    }

    /// An order with the lines that are left of it, its status and its seats, as a node's order log has them.
    pub(super) fn stored(&self, at: usize, order: OrderRef) -> Option<(Order, Status, Vec<Seated>)> {
        let mut stored = None;
        for kind in self.events_at(at, order.index, |kind| order_of(kind) == Some(order)) {
            match (kind, &mut stored) {
                (EventKind::Accepted { order, status }, _) => stored = Some((order, status, Vec::new())),
                (EventKind::Changed { status, .. }, Some(stored)) => stored.1 = status,
                (EventKind::Reduced { left, .. }, Some(stored)) => stored.0.lines = left,
                (EventKind::Annotated { options, .. }, Some(stored))
                    if options.iter().any(|option| matches!(option, OrderOption::Seats(_))) =>
                {
                    stored.2 = options.seats().to_vec();
                }
                _ => {}
            }
        }
        stored
    }
}

/// The order that an event is about.
pub(super) fn order_of(kind: &EventKind) -> Option<OrderRef> {
    match kind {
        EventKind::Accepted { order, .. } => Some(order.at),
        EventKind::Changed { order, .. }
        | EventKind::Reduced { order, .. }
        | EventKind::Noted { order, .. }
        | EventKind::Annotated { order, .. }
        | EventKind::Amended { order, .. }
        | EventKind::Served { order, .. }
        | EventKind::BuyerForgotten { latest: order, .. } => Some(*order),
        EventKind::RefundDue(refund) | EventKind::RefundWithSums(refund) => Some(refund.order),
        EventKind::Adjusted { .. }
        | EventKind::SoldOut { .. }
        | EventKind::BackInStock { .. }
        | EventKind::Restocked { .. }
        | EventKind::Drawn { .. }
        | EventKind::PresaleDrawn { .. }
        | EventKind::Blocked { .. }
        | EventKind::Acted(_) => None,
    }
}
