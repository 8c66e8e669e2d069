//! Tracks the events that were read from the feed but that the receiver has not accepted yet. It decides which may be sent now, and where a
//! restarted sender must resume. It does no I/O.

use std::collections::{BTreeSet, HashMap, VecDeque};

use holdfast_api::{EventId, FeedChange, FeedEvent};

use super::limits::MAX_WAITING_EVENTS;

/// The events that still have to be delivered. Each order and each SKU has at most one event in flight, so its events arrive in sequence,
/// and a failing event does not delay other orders or SKUs. The events of a replacement also wait for the events of the replaced order.
/// Otherwise a shop might ship the new order, and then the old one.
pub(super) struct Window {
    /// The id of the first event that has not been read from the feed.
    unread: EventId,
    unaccepted: BTreeSet<EventId>,
    /// For each order or SKU with an event in flight, the events that wait for it.
    queues: HashMap<Subject, VecDeque<FeedEvent>>,
    /// The events of a replacement wait in the queue of an earlier order of its chain. This maps the replacement to that earlier order, for
    /// as long as the queue exists.
    successors: HashMap<Subject, Subject>,
}

#[derive(Clone, PartialEq, Eq, Hash)]
enum Subject {
    Order(String),
    Sku(String),
    Unknown,
}

impl Window {
    pub(super) fn new(cursor: EventId) -> Self {
        Self { unread: cursor, unaccepted: BTreeSet::new(), queues: HashMap::new(), successors: HashMap::new() }
    }

    pub(super) fn has_room(&self) -> bool {
        self.unaccepted.len() < MAX_WAITING_EVENTS
    }

    /// Takes the feed's next event, and returns it if it may be sent now.
    pub(super) fn push(&mut self, event: FeedEvent) -> Option<FeedEvent> {
        // Skip events before the cursor: the feed starts at the beginning of a log entry, and the cursor may be inside it.
        if event.id() < self.unread {
            return None;
        }
        self.pass(&event);
        self.unaccepted.insert(event.id());
        let subject = self.queue_of(subject(&event));
        if let Some(queue) = self.queues.get_mut(&subject) {
            queue.push_back(event);
            return None;
        }
        self.queues.insert(subject, VecDeque::new());
        Some(event)
    }

    /// Moves past an event of the feed without sending it.
    pub(super) fn pass(&mut self, event: &FeedEvent) {
        self.link(event);
        let EventId { index, position } = event.id();
        let next = position.checked_add(1).map_or(EventId { index: index + 1, position: 0 }, |position| EventId { index, position });
        self.unread = self.unread.max(next);
    }

    /// Records that the receiver has accepted `event`. Returns the next event of the same queue, if any, which may now be sent.
    pub(super) fn accepted(&mut self, event: &FeedEvent) -> Option<FeedEvent> {
        self.unaccepted.remove(&event.id());
        let subject = self.queue_of(subject(event));
        let next = self.queues.get_mut(&subject)?.pop_front();
        if next.is_none() {
            self.queues.remove(&subject);
            self.successors.retain(|_, queue| *queue != subject);
        }
        next
    }

    /// The position at which a restart must resume: no event before it still needs to be sent.
    pub(super) fn cursor(&self) -> EventId {
        self.unaccepted.first().copied().unwrap_or(self.unread)
    }

    fn queue_of(&self, subject: Subject) -> Subject {
        self.successors.get(&subject).cloned().unwrap_or(subject)
    }

    /// If `event` is about a replacement order, queues that order's events behind the pending events of the replaced order. Does nothing if
    /// the replacement already has its own queue.
    fn link(&mut self, event: &FeedEvent) {
        let FeedEvent::Change(change) = event else { return };
        let Some(old) = change.change.order().and_then(|order| order.replaces.clone()) else { return };
        let (new, queue) = (subject(event), self.queue_of(Subject::Order(old)));
        if self.queues.contains_key(&queue) && !self.queues.contains_key(&new) {
            self.successors.entry(new).or_insert(queue);
        }
    }
}

fn subject(event: &FeedEvent) -> Subject {
    let event = match event {
        FeedEvent::Change(event) => event,
        FeedEvent::Gap(gap) => return gap.order_id.clone().map_or(Subject::Unknown, Subject::Order),
        _ => return Subject::Unknown,
    };
    match &event.change {
        FeedChange::PlaceServed { order_id, .. } => Subject::Order(order_id.clone()),
        FeedChange::RefundDue { refund, .. } => Subject::Order(refund.order.clone()),
        FeedChange::StockAdjusted { sku, .. }
        | FeedChange::SoldOut { sku, .. }
        | FeedChange::BackInStock { sku, .. }
        | FeedChange::LineDrawn { sku, .. }
        | FeedChange::SalePaused { sku, .. }
        | FeedChange::SaleResumed { sku, .. }
        | FeedChange::SalePostponed { sku, .. }
        | FeedChange::SaleCalledOff { sku, .. }
        | FeedChange::SaleReopened { sku, .. } => Subject::Sku(sku.clone()),
        // A pending exchange must get no queue of its own, or its confirm could overtake the end of the paid order.
        other => other.order().map_or(Subject::Unknown, |order| {
            Subject::Order(order.replaces.as_ref().filter(|_| order.pending_exchange).unwrap_or(&order.id).clone())
        }),
    }
}

#[cfg(test)]
mod tests {
    use holdfast_api::{ChangeEvent, OrderInfo, OrderStatus, Time};

    use super::*;

    fn event(position: u16, sku: &str) -> FeedEvent {
        FeedEvent::Change(ChangeEvent::new(EventId { index: 7, position }, Time(0), FeedChange::sold_out(sku.into())))
    }

    #[test]
    fn an_unaccepted_event_holds_back_its_own_subject_and_the_cursor() {
        let [old, first, second, other] = [event(0, "a"), event(1, "a"), event(2, "a"), event(u16::MAX, "b")];
        let mut window = Window::new(first.id());
        assert_eq!([&old, &first, &second, &other].map(|event| window.push(event.clone()).is_some()), [false, true, false, true]);
        assert_eq!((window.accepted(&other), window.cursor()), (None, first.id()));
        assert_eq!((window.accepted(&first), window.cursor()), (Some(second.clone()), second.id()));
        assert_eq!((window.accepted(&second), window.cursor()), (None, EventId { index: 8, position: 0 }));
        assert!(window.queues.is_empty());
    }

    fn confirmed(position: u16, id: &str, replaces: Option<&str>) -> FeedEvent {
        let mut order = OrderInfo::new(id.into(), OrderStatus::Confirmed, "ann".into(), Vec::new(), Time(0), 1, 7);
        order.replaces = replaces.map(Into::into);
        FeedEvent::Change(ChangeEvent::new(EventId { index: 7, position }, Time(0), FeedChange::of_status(order)))
    }

    #[test]
    fn an_order_waits_for_all_that_it_has_replaced() {
        let [first, unsent, third] = [confirmed(0, "a", None), confirmed(1, "b", Some("a")), confirmed(2, "c", Some("b"))];
        let mut window = Window::new(first.id());
        assert_eq!(window.push(first.clone()), Some(first.clone()));
        window.pass(&unsent);
        assert_eq!(window.push(third.clone()), None);
        assert_eq!(window.accepted(&first), Some(third.clone()));
        assert_eq!(window.accepted(&third), None);
        assert!(window.queues.is_empty() && window.successors.is_empty());
    }

    #[test]
    fn the_confirm_of_a_pending_exchange_waits_for_the_paid_order() {
        let mut hold = OrderInfo::new("b".into(), OrderStatus::Held, "ann".into(), Vec::new(), Time(0), 1, 7);
        (hold.replaces, hold.pending_exchange) = (Some("a".into()), true);
        let began = FeedEvent::Change(ChangeEvent::new(EventId { index: 7, position: 0 }, Time(0), FeedChange::of_status(hold)));
        let [old, new] = [confirmed(1, "a", None), confirmed(2, "b", Some("a"))];
        let mut window = Window::new(began.id());
        assert_eq!([&began, &old, &new].map(|event| window.push(event.clone()).is_some()), [true, false, false]);
        assert_eq!([window.accepted(&began), window.accepted(&old)], [Some(old.clone()), Some(new)]);
    }

    #[test]
    fn a_refund_waits_only_for_its_own_order() {
        let due = |position, order: &str| {
            let mut refund = holdfast_api::RefundRecord::default();
            refund.order = order.into();
            FeedEvent::Change(ChangeEvent::new(EventId { index: 7, position }, Time(0), FeedChange::refund_due(refund)))
        };
        let [paid, own, other] = [confirmed(0, "a", None), due(1, "a"), due(2, "b")];
        let mut window = Window::new(paid.id());
        assert_eq!([&paid, &own, &other].map(|event| window.push(event.clone()).is_some()), [true, false, true]);
        assert_eq!(window.accepted(&paid), Some(own));
    }

    #[test]
    fn a_full_window_has_room_again_after_an_answer() {
        let mut window = Window::new(event(0, "a").id());
        for position in 0..u16::try_from(MAX_WAITING_EVENTS).unwrap() {
            window.push(event(position, "a"));
        }
        assert!(!window.has_room());
        window.accepted(&event(0, "a"));
        assert!(window.has_room());
    }
}
