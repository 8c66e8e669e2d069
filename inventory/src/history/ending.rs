//! Why an order ended. A partial return ends no order, and needs no interpreter: its units were paid if the order is confirmed.

use crate::{Event, EventKind, OrderOption, OrderOptions, OrderRef, Status};

/// Why an order ended. An order may end twice: it can expire, be confirmed late and be cancelled, and a cancelled one can be taken back.
#[derive(Clone, Copy, Debug)]
#[cfg_attr(test, derive(PartialEq))]
pub enum Ending {
    /// Its hold ran out.
    Expired,
    /// Its hold was given back.
    Released,
    /// It was held, and this hold took its place. A payment for it bought nothing.
    ReplacedUnpaid(OrderRef),
    /// It was confirmed, and its units were given back. This is the only ending that makes a refund due.
    Cancelled,
    /// It was confirmed, and this order took its place. Its payment counts for that order.
    Replaced(OrderRef),
    /// Its import was undone. Its payment belongs to the order of the corrected import.
    TakenBack,
}

impl Ending {
    /// Why an order got `status`. `None` while it is held or confirmed.
    ///
    /// With the annotation of one event as `options`, this is the meaning of that event. With all options of the order, it is the order's
    /// *last* ending. The two differ for a cancel that was followed by a take-back, and the refund of that cancel stays due.
    ///
    /// A take-back counts with any status, because a reader may have read the status before the options.
    #[inline]
    pub fn of(status: Status, options: &OrderOptions) -> Option<Self> {
        match status {
            _ if is_taken_back(options) => Some(Self::TakenBack),
            Status::Held { .. } | Status::Confirmed => None,
            Status::Expired => Some(Self::Expired),
            Status::Released => Some(options.replaced_by().map_or(Self::Released, Self::ReplacedUnpaid)),
            Status::Cancelled => Some(options.replaced_by().map_or(Self::Cancelled, Self::Replaced)),
        }
    }

    /// The order that the event `at` ends, and why. `events` are all events of one log entry.
    pub fn in_entry(events: &[Event], at: usize) -> Option<(OrderRef, Self)> {
        Self::of_event(&events.get(at)?.kind, events.get(at + 1).map(|next| &next.kind))
    }

    fn of_event(event: &EventKind, next: Option<&EventKind>) -> Option<(OrderRef, Self)> {
        match event {
            EventKind::Changed { order, status, .. } => {
                let annotation = next.map_or_default(EventKind::annotation);
                Some((*order, Self::of(*status, &annotation)?))
            }
            // An amendment repeats the order's status. One that brings a late payment to a cancelled order is no second cancel.
            EventKind::Amended { order, options, .. } => is_taken_back(options).then_some((*order, Self::TakenBack)),
            EventKind::Accepted { .. }
            | EventKind::Adjusted { .. }
            | EventKind::SoldOut { .. }
            | EventKind::BackInStock { .. }
            | EventKind::BuyerForgotten { .. }
            | EventKind::Noted { .. }
            | EventKind::Reduced { .. }
            | EventKind::Acted(_)
            | EventKind::Served { .. }
            | EventKind::Drawn { .. }
            | EventKind::PresaleDrawn { .. }
            | EventKind::Annotated { .. }
            | EventKind::Restocked { .. }
            | EventKind::Blocked { .. }
            | EventKind::RefundDue(_)
            | EventKind::RefundWithSums(_) => None,
        }
    }
}

#[inline]
fn is_taken_back(options: &OrderOptions) -> bool {
    options.iter().any(|option| matches!(option, OrderOption::TakenBack))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::LogIndex;

    const ORDER: OrderRef = OrderRef { index: LogIndex(7), position: 0 };
    const NEW: OrderRef = OrderRef { index: LogIndex(9), position: 2 };

    #[test]
    fn the_annotation_says_what_a_change_of_status_means() {
        for (status, mark, ending) in [
            (Status::Confirmed, None, None),
            (Status::Expired, None, Some(Ending::Expired)),
            (Status::Released, None, Some(Ending::Released)),
            (Status::Released, Some(OrderOption::ReplacedBy(NEW)), Some(Ending::ReplacedUnpaid(NEW))),
            (Status::Cancelled, None, Some(Ending::Cancelled)),
            (Status::Cancelled, Some(OrderOption::Seats([].into())), Some(Ending::Cancelled)),
            (Status::Cancelled, Some(OrderOption::ReplacedBy(NEW)), Some(Ending::Replaced(NEW))),
            (Status::Cancelled, Some(OrderOption::TakenBack), Some(Ending::TakenBack)),
        ] {
            let event = EventKind::Changed { order: ORDER, status, content: None };
            let next = mark.map(|mark| EventKind::annotated(ORDER, mark.into()));
            assert_eq!(Ending::of_event(&event, next.as_ref()), ending.map(|ending| (ORDER, ending)), "{status:?}, {next:?}");
        }
    }

    #[test]
    fn an_amendment_changes_the_meaning_of_no_earlier_cancel() {
        let amended = |option: OrderOption| EventKind::Amended { order: ORDER, status: Status::Cancelled, options: option.into() };
        let cancel = EventKind::Changed { order: ORDER, status: Status::Cancelled, content: None };
        let take_back = amended(OrderOption::TakenBack);
        assert_eq!(Ending::of_event(&cancel, Some(&take_back)), Some((ORDER, Ending::Cancelled)));
        assert_eq!(Ending::of_event(&take_back, None), Some((ORDER, Ending::TakenBack)));
        assert_eq!(Ending::of_event(&amended(OrderOption::Payment("late".into())), None), None);
    }
}
