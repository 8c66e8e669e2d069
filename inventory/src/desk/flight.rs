//! The batch in flight: its encoded bytes, which never change, and the requests that wait for its outcome.

use bytes::Bytes;

use crate::desk::limits::ENTRY_HEADER_BYTES;
use crate::desk::pending::Pending;
use crate::{
    Batch, Command, Millis, MonotonicTime, OrderLine, OrderOption, OrderRequest, Request, Seq, SessionId, Transition, codec, fast_codec,
};

/// A batch that was proposed and that this node has not applied yet.
pub(super) struct Flight<W> {
    pub(super) seq: Seq,
    /// The encoded batch. Resends must use identical bytes, because `apply` recognises a repeated batch by `seq` alone.
    pub(super) bytes: Bytes,
    pub(super) items: Vec<Pending<W>>,
    /// Whether the batch was full, so that some queued requests had to wait for the next one.
    pub(super) is_cut: bool,
    pub(super) resend_at: MonotonicTime,
    pub(super) backoff: Millis,
}

/// Encodes the batch command for `items` without building the command, so no text is copied twice.
pub(super) fn encode<W>(session: SessionId, seq: Seq, items: &[Pending<W>]) -> Bytes {
    let nothing = Command::Batch(Batch { session, seq, requests: Vec::new() });
    let most = items.iter().map(|item| most_bytes(&item.submitted.request)).sum::<usize>();
    let mut bytes = Vec::with_capacity(ENTRY_HEADER_BYTES + most);
    codec::encode_onto(&nothing, &mut bytes);
    // The last byte of an empty batch is its request count. Replace that byte with the real count.
    bytes.pop();
    codec::encode_onto(&(items.len() as u64), &mut bytes);
    for item in items {
        fast_codec::batch::write_request(&item.submitted.request, &mut bytes);
    }
    bytes.into()
}

/// An upper bound of the bytes that `request` takes in an encoded batch.
pub(super) fn most_bytes(request: &Request<'_>) -> usize {
    // Upper bounds of encoded sizes, in bytes. A number takes at most its own width plus a tag byte. The request's enum variant (`KIND`) is
    // encoded as a 4-byte number.
    const KIND: usize = 5;
    const STAMP: usize = 9;
    const ORDER_REF: usize = 12;
    const LINE: usize = 10;
    let text = |text: &str| 9 + text.len();
    let lines = |lines: &[OrderLine]| 9 + LINE * lines.len();
    let order = |order: &OrderRequest<'_>| text(&order.caller) + text(&order.key) + text(&order.buyer) + lines(&order.lines) + 1 + STAMP;
    let step = |step: &Transition<'_>| {
        let content = step.content.as_ref().map_or(0, |content| text(&content.buyer) + lines(&content.lines) + STAMP + 9);
        ORDER_REF + 1 + content + STAMP
    };
    KIND + match request {
        Request::Order(submitted) => order(submitted),
        Request::Confirm(submitted) | Request::Release(submitted) | Request::Cancel(submitted) | Request::Extend(submitted) => {
            step(submitted)
        }
        Request::Return { .. } => 5 + 9,
        Request::Join(join) => LINE + text(&join.buyer) + 1 + STAMP,
        Request::Leave { .. } => 5 + 5 + STAMP,
        Request::ChangePlace(_) => 5 + 5 + KIND + 5 + STAMP,
        Request::OrderWith(with) | Request::With(with) => {
            let options = with.options.iter().map(OrderOption::most_bytes);
            most_bytes(&with.request) + 9 + options.sum::<usize>()
        }
        Request::ReleasePart(part) | Request::CancelPart(part) => {
            step(&part.step) + text(&part.caller) + text(&part.key) + lines(&part.lines)
        }
    }
}

#[cfg(test)]
mod tests {
    use std::borrow::Cow;

    use super::*;
    use crate::desk::{BuyerRequest, ClusterTime, Desk, DeskConfig};
    use crate::{
        ChangePlace, Content, Incarnation, Join, LogIndex, MAX_BUYER_BYTES, MAX_KEY_BYTES, MAX_METADATA_BYTES, MAX_NAME_BYTES,
        MAX_REFERENCE_CHARS, NodeId, OrderLines, OrderOptions, OrderRef, Part, PlaceChange, PlaceRef, SkuId, Stamp, Ticket,
    };

    const HUGE: Stamp = Stamp(u64::MAX);

    fn pending(request: Request<'static>) -> Pending<()> {
        let submitted = BuyerRequest { request, key: None, fingerprint: None, buyer: None };
        Pending::new(MonotonicTime(0), ClusterTime { now: Stamp(0), error: Millis(0) }, Millis(1), submitted, None, ())
    }

    fn lines(count: u32) -> OrderLines {
        (0..count).map(|at| OrderLine { sku: SkuId(u32::MAX - at), units: u32::MAX }).collect()
    }

    fn text(length: usize) -> Cow<'static, str> {
        Cow::Owned("x".repeat(length))
    }

    fn largest(count: u32) -> OrderRequest<'static> {
        let [caller, buyer] = [text(MAX_NAME_BYTES), text(MAX_BUYER_BYTES)];
        OrderRequest { caller, key: text(MAX_KEY_BYTES), buyer, lines: lines(count), confirm: true, apply_before: HUGE }
    }

    fn largest_order(count: u32) -> Request<'static> {
        Request::Order(largest(count))
    }

    fn largest_with() -> Request<'static> {
        let (reference, metadata) = ("é".repeat(MAX_REFERENCE_CHARS), text(MAX_METADATA_BYTES));
        largest_order(16).with(OrderOptions::of_order(Some(Millis(u64::MAX)), Some(&reference), Some(&metadata)))
    }

    fn largest_part() -> Request<'static> {
        let (caller, key) = (text(MAX_NAME_BYTES), text(MAX_KEY_BYTES));
        Request::CancelPart(Box::new(Part { step: largest_step(), caller, key, lines: lines(16) }))
    }

    fn largest_step() -> Transition<'static> {
        let content = Content { buyer: text(MAX_BUYER_BYTES), lines: lines(16), created: HUGE, node: NodeId(u64::MAX) };
        let order = OrderRef { index: LogIndex(u64::MAX), position: u16::MAX };
        Transition { order, content: Some(content), apply_before: HUGE }
    }

    #[test]
    fn the_bytes_are_those_of_the_batch() {
        for count in [0, 1, 250, 251, 300] {
            let requests: Vec<_> =
                (0..count).map(|at| if at % 3 == 0 { largest_order(at % 17) } else { Request::Extend(largest_step()) }).collect();
            let items: Vec<_> = requests.iter().cloned().map(pending).collect();
            let batch = Batch { session: SessionId(300), seq: Seq(7), requests };
            assert_eq!(encode(SessionId(300), Seq(7), &items), codec::encode(&Command::Batch(batch)));
        }
    }

    #[test]
    fn no_request_takes_more_bytes_than_counted() {
        let empty = encode::<()>(SessionId(u64::MAX), Seq(u64::MAX), &[]).len();
        let requests = [
            largest_order(1),
            largest_order(16),
            Request::Confirm(largest_step()),
            Request::Release(Transition { content: None, ..largest_step() }),
            Request::Return { sku: SkuId(u32::MAX), units: u64::MAX },
            largest_with(),
            largest_part(),
            Request::Join(Join {
                sku: SkuId(u32::MAX),
                buyer: text(MAX_BUYER_BYTES),
                quantity: u32::MAX,
                confirm: true,
                apply_before: HUGE,
            }),
            Request::ChangePlace(ChangePlace {
                place: PlaceRef { sku: SkuId(u32::MAX), ticket: Ticket(u32::MAX) },
                change: PlaceChange::Lower(u32::MAX),
                apply_before: HUGE,
            }),
            Request::Leave { place: PlaceRef { sku: SkuId(u32::MAX), ticket: Ticket(u32::MAX) }, apply_before: HUGE },
        ];
        for request in requests {
            let counted = most_bytes(&request);
            let takes = encode(SessionId(u64::MAX), Seq(u64::MAX), &[pending(request)]).len() - empty;
            assert!(takes <= counted, "{takes} > {counted}");
        }
    }

    #[test]
    fn the_largest_batch_fits_an_entry_and_is_decoded() {
        let config = DeskConfig { max_batch_requests: usize::MAX, ..DeskConfig::new(NodeId(1), Incarnation(1)) };
        let mut desk = Desk::<()>::new(config);
        desk.forming.extend((0..10_000).map(|at| pending(largest_order(at % 17))));
        let items: Vec<_> = desk.forming.drain(..desk.cut()).collect();
        let bytes = encode(SessionId(u64::MAX), Seq(u64::MAX), &items);
        let entry = codec::stamp_entry(HUGE, &bytes);
        assert!(entry.len() <= config.max_entry_bytes, "{}", entry.len());
        assert!(entry.len() > config.max_entry_bytes * 8 / 10, "the bound is not far off: {}", entry.len());
        let (_, command) = codec::read_entry(&entry).expect("own bytes");
        assert!(matches!(command, Command::Batch(batch) if batch.requests.len() == items.len()));
        let nothing = encode::<()>(SessionId(u64::MAX), Seq(u64::MAX), &[]);
        assert!(codec::stamp_entry(HUGE, &nothing).len() <= ENTRY_HEADER_BYTES);
    }
}
