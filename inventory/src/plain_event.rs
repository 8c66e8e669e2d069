//! Writes the acceptance of an order and the steps in its life, which nearly all events are, several times faster than serde and with the
//! same bytes. So it writes the outcomes of a batch.

use crate::plain::Onto;
use crate::{BatchOutcomes, Event, EventKind, Outcome, Status, codec};

/// Upper bound of an acceptance without its text and lines.
const MOST_BYTES: usize = 96;
/// Most bytes of a line.
const LINE_BYTES: usize = 10;

/// Appends the event. False if it is of another kind; then nothing is appended.
pub(crate) fn write(event: &Event, bytes: &mut Vec<u8>) -> bool {
    match &event.kind {
        EventKind::Accepted { order, status } => {
            bytes.reserve(MOST_BYTES + order.buyer.as_bytes().len() + LINE_BYTES * order.lines.len());
            let mut onto = Onto(bytes);
            onto.number(event.position.into());
            onto.number(0);
            onto.order(order);
            onto.status(*status);
            true
        }
        EventKind::Changed { order, status, content } => {
            let mut onto = Onto(bytes);
            onto.number(event.position.into());
            onto.number(1);
            onto.place(*order);
            onto.status(*status);
            onto.0.push(content.is_some().into());
            if let Some(content) = content {
                onto.order(content);
            }
            true
        }
        _ => false,
    }
}

/// Appends the outcomes of a batch, for the digest.
pub(crate) fn write_outcomes(BatchOutcomes { index, stamp, outcomes }: &BatchOutcomes, bytes: &mut Vec<u8>) {
    let mut onto = Onto(bytes);
    onto.number(index.0);
    onto.number(stamp.0);
    onto.number(outcomes.len() as u64);
    for outcome in outcomes {
        if let Outcome::Accepted { order, status } = outcome {
            onto.number(0);
            onto.place(*order);
            onto.status(*status);
        } else {
            codec::encode_onto(outcome, onto.0);
        }
    }
}

impl Onto<'_> {
    #[inline]
    fn status(&mut self, status: Status) {
        match status {
            Status::Held { until, extended } => {
                self.number(0);
                self.number(until.0);
                self.0.push(extended.into());
            }
            Status::Confirmed => self.number(1),
            Status::Released => self.number(2),
            Status::Expired => self.number(3),
            Status::Cancelled => self.number(4),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use proptest::prelude::*;

    use super::*;
    use crate::plain::Rest;
    use crate::plain::testing::{number, order, place};
    use crate::{LogIndex, Stamp};

    fn status() -> impl Strategy<Value = Status> {
        prop_oneof![
            (number(), any::<bool>()).prop_map(|(until, extended)| Status::Held { until: Stamp(until), extended }),
            Just(Status::Confirmed),
            Just(Status::Released),
            Just(Status::Expired),
            Just(Status::Cancelled),
        ]
    }

    fn kind() -> impl Strategy<Value = EventKind> {
        prop_oneof![
            (order(), status()).prop_map(|(order, status)| EventKind::Accepted { order, status }),
            (place(), status(), prop::option::of(order())).prop_map(|(order, status, content)| EventKind::Changed {
                order,
                status,
                content: content.map(Arc::new)
            }),
        ]
    }

    fn outcome() -> impl Strategy<Value = Outcome> {
        prop_oneof![
            (place(), status()).prop_map(|(order, status)| Outcome::Accepted { order, status }),
            place().prop_map(|order| Outcome::Replayed { order }),
        ]
    }

    proptest! {
        #[test]
        fn it_writes_what_the_general_writer_writes(position in any::<u16>(), kind in kind()) {
            let event = Event { position, kind };
            let mut bytes = b"before".to_vec();
            prop_assert!(write(&event, &mut bytes));
            prop_assert_eq!(&bytes[6..], codec::encode(&event));
        }

        #[test]
        fn so_it_does_for_outcomes(index in number(), stamp in number(), outcomes in prop::collection::vec(outcome(), 0..300)) {
            let (batch, mut bytes) = (BatchOutcomes { index: LogIndex(index), stamp: Stamp(stamp), outcomes }, Vec::new());
            write_outcomes(&batch, &mut bytes);
            prop_assert_eq!(bytes, codec::encode(&batch));
        }

        #[test]
        fn an_order_reads_back(order in order()) {
            let bytes = codec::encode(&order);
            let mut rest = Rest(&bytes);
            prop_assert_eq!(rest.order(), Some(order));
            prop_assert!(rest.0.is_empty());
        }
    }
}
