//! A hand-written codec for the most frequent events: an order's acceptance, its options and its status changes. It has the same results
//! as serde, several times faster. It also encodes the outcomes of a batch.

use crate::fast_codec::{Onto, Rest};
use crate::{BatchOutcomes, Event, EventKind, Outcome, Stamp, Status, Transitioned, codec};

/// Upper bound of the encoded size of an acceptance event, without the buyer's name and the order lines.
const MOST_BYTES: usize = 96;
/// Upper bound of the encoded size of one order line.
const LINE_BYTES: usize = 10;

/// Appends the event.
pub(crate) fn write(event: &Event, bytes: &mut Vec<u8>) {
    Onto(bytes).number(event.position.into());
    write_kind(&event.kind, bytes);
}

/// Appends the encoding of an event without its `position` field.
pub(crate) fn write_kind(kind: &EventKind, bytes: &mut Vec<u8>) {
    let mut onto = Onto(bytes);
    match kind {
        EventKind::Accepted { order, status } => {
            onto.0.reserve(MOST_BYTES + order.buyer.len() + LINE_BYTES * order.lines.len());
            onto.number(0);
            onto.order(order);
            onto.status(*status);
        }
        EventKind::Changed { order, status, content } => {
            onto.number(1);
            onto.place(*order);
            onto.status(*status);
            onto.0.push(content.is_some().into());
            if let Some(content) = content {
                onto.order(content);
            }
        }
        EventKind::Noted { order, reference, metadata } => {
            onto.number(6);
            onto.place(*order);
            onto.optional_text(reference.as_ref());
            onto.optional_text(metadata.as_ref());
        }
        EventKind::Annotated { order, options } => {
            onto.number(11);
            onto.place(*order);
            onto.options(options);
        }
        _ => codec::encode_onto(kind, onto.0),
    }
}

/// Reads an event. `None` if it is of another kind or malformed: the caller then falls back to serde.
#[inline]
pub(crate) fn read(bytes: &[u8]) -> Option<Event> {
    let mut rest = Rest(bytes);
    let position = rest.narrow()?;
    let kind = match rest.chunk()? {
        [0] => EventKind::Accepted { order: rest.order()?, status: rest.status()? },
        [1] => EventKind::Changed {
            order: rest.place()?,
            status: rest.status()?,
            content: if rest.flag()? { Some(rest.order()?) } else { None },
        },
        [6] => EventKind::Noted {
            order: rest.place()?,
            reference: if rest.flag()? { Some(rest.inline_text()?) } else { None },
            metadata: if rest.flag()? { Some(rest.inline_text()?) } else { None },
        },
        [11] => EventKind::Annotated { order: rest.place()?, options: rest.options()? },
        _ => return None,
    };
    rest.0.is_empty().then_some(Event { position, kind })
}

/// Appends the outcomes of a batch, for the digest.
pub(crate) fn write_outcomes(BatchOutcomes { index, stamp, outcomes }: &BatchOutcomes, bytes: &mut Vec<u8>) {
    let mut onto = Onto(bytes);
    onto.number(index.0);
    onto.number(stamp.0);
    onto.number(outcomes.len() as u64);
    for outcome in outcomes {
        match *outcome {
            Outcome::Accepted { order, status } => {
                onto.number(0);
                onto.place(order);
                onto.status(status);
            }
            Outcome::Transitioned(Transitioned { order, status, changed }) => {
                onto.number(2);
                onto.place(order);
                onto.status(status);
                onto.0.push(changed.into());
            }
            _ => codec::encode_onto(outcome, onto.0),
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

impl Rest<'_> {
    #[inline]
    fn status(&mut self) -> Option<Status> {
        Some(match self.chunk()? {
            [0] => Status::Held { until: Stamp(self.number()?), extended: self.flag()? },
            [1] => Status::Confirmed,
            [2] => Status::Released,
            [3] => Status::Expired,
            [4] => Status::Cancelled,
            _ => return None,
        })
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::fast_codec::testing::{number, order, place};
    use crate::{Amounts, LogIndex, OrderOption, OrderOptions, PricedLine, SkuId};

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
                content
            }),
            (place(), prop::option::of(".{0,300}"), prop::option::of(".{0,9}"), prop::option::of(".{0,9}"), any::<bool>()).prop_map(
                |(order, reference, metadata, payment, is_linked)| {
                    let mut options = OrderOptions::of_order(None, reference.as_deref(), metadata.as_deref());
                    options.extend(payment.map(|id| OrderOption::Payment(id.into())));
                    options.extend(is_linked.then_some(OrderOption::Replaces(order)));
                    let line = PricedLine { sku: SkuId(order.position.into()), units: 300, amount: order.index.0 };
                    let paid = Amounts { amount: order.index.0, lines: (0..order.position % 4).map(|_| line).collect() };
                    options.extend(options.payment().is_some().then(|| OrderOption::Paid(paid.into())));
                    EventKind::annotated(order, options)
                }
            ),
            any::<u32>().prop_map(|sku| EventKind::SoldOut { sku: SkuId(sku) }),
        ]
    }

    fn outcome() -> impl Strategy<Value = Outcome> {
        prop_oneof![
            (place(), status()).prop_map(|(order, status)| Outcome::Accepted { order, status }),
            (place(), status(), any::<bool>()).prop_map(|(order, status, changed)| Outcome::Transitioned(Transitioned {
                order,
                status,
                changed
            })),
            place().prop_map(|order| Outcome::Replayed { order }),
        ]
    }

    proptest! {
        #[test]
        fn it_writes_what_the_general_writer_writes(position in any::<u16>(), kind in kind()) {
            let event = Event { position, kind };
            let mut bytes = b"before".to_vec();
            write(&event, &mut bytes);
            prop_assert_eq!(&bytes[6..], codec::encode(&event));
        }

        #[test]
        fn it_reads_what_the_general_reader_reads(position in any::<u16>(), kind in kind(), at: prop::sample::Index, byte: u8) {
            let event = Event { position, kind };
            let mut bytes = codec::encode(&event);
            prop_assert_eq!(read(&bytes), Some(event).filter(|event| !matches!(event.kind, EventKind::SoldOut { .. })));
            *at.get_mut(&mut bytes) = byte;
            prop_assert_eq!(codec::decode_event(&bytes).ok(), codec::decode::<Event>(&bytes).ok());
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
