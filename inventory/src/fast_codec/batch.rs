//! A hand-written codec for batches of orders and status changes, which make up nearly all entries. It decodes such batches, and
//! encodes orders and confirms, several times faster than serde.
//!
//! The decoder returns either the same value as serde, or `None`. After `None`, the caller falls back to serde, which decodes the remaining
//! cases and reports errors.

use std::borrow::Cow;

use crate::fast_codec::{Onto, Rest};
use crate::with::{ORDER_WITH, WITH};
use crate::{
    Batch, Command, Content, Millis, NodeId, OrderOptions, OrderRequest, Part, Request, Seq, SessionId, SkuId, Stamp, Transition, With,
    codec,
};

/// Longest command that this decoder handles, in bytes. The serde decoder has a size limit, `codec::MAX_DECODED_BYTES`, against which it
/// counts eight bytes for each number. No command up to this length can reach that limit, so this decoder accepts no command that serde
/// would refuse as too large.
const MOST_BYTES: usize = 1 << 20;

/// Nearly every request takes at least this many bytes. The decoder uses this to limit how many requests it allocates memory for in
/// advance, because the count in the input is untrusted.
const REQUEST_BYTES: usize = 5;

/// The serialized variant numbers of [`Request::Order`] and [`Request::Confirm`].
const ORDER: u8 = 0;
const CONFIRM: u8 = 1;

/// Reads a batch, with its text borrowed from `bytes`.
pub(crate) fn read(bytes: &[u8]) -> Option<Command<'_>> {
    const BATCH: u32 = 7;
    let mut rest = Rest(bytes);
    if bytes.len() > MOST_BYTES || rest.narrow::<u32>()? != BATCH {
        return None;
    }
    let (session, seq) = (SessionId(rest.number()?), Seq(rest.number()?));
    let count = usize::try_from(rest.number()?).ok()?;
    let mut requests = Vec::with_capacity(count.min(rest.0.len() / REQUEST_BYTES));
    for _ in 0..count {
        // Fast path: nearly all requests are orders without options. This branch writes such an order from CPU registers straight into
        // `requests`.
        if let [ORDER, order @ ..] = rest.0 {
            rest.0 = order;
            requests.push(Request::Order(rest.order_request()?));
        } else {
            requests.push(rest.request()?);
        }
    }
    rest.0.is_empty().then_some(Command::Batch(Batch { session, seq, requests }))
}

/// Appends a request of a batch.
pub(crate) fn write_request(request: &Request<'_>, bytes: &mut Vec<u8>) {
    let mut onto = Onto(bytes);
    match (request, request.bare(), request.options()) {
        (Request::Order(order), ..) => {
            onto.0.push(ORDER);
            onto.order_request(order);
        }
        (Request::Confirm(step), ..) => {
            onto.0.push(CONFIRM);
            onto.step(step);
        }
        (Request::OrderWith(_), Request::Order(order), options) => {
            onto.number(ORDER_WITH.into());
            onto.order_request(order);
            let hold_ttl = options.hold_ttl();
            onto.0.push(hold_ttl.is_some().into());
            if let Some(ttl) = hold_ttl {
                onto.number(ttl.0);
            }
            onto.optional_text(options.inline_reference());
            onto.optional_text(options.inline_metadata());
        }
        (Request::With(_), bare, options) => {
            onto.number(WITH.into());
            write_request(bare, onto.0);
            onto.options(options);
        }
        _ => codec::encode_onto(request, onto.0),
    }
}

impl Onto<'_> {
    #[inline]
    fn order_request(&mut self, OrderRequest { caller, key, buyer, lines, confirm, apply_before }: &OrderRequest<'_>) {
        for text in [caller, key, buyer] {
            self.text(text.as_bytes());
        }
        self.lines(lines);
        self.0.push((*confirm).into());
        self.number(apply_before.0);
    }

    #[inline]
    fn step(&mut self, Transition { order, content, apply_before }: &Transition<'_>) {
        self.place(*order);
        self.0.push(content.is_some().into());
        if let Some(Content { buyer, lines, created, node }) = content {
            self.text(buyer.as_bytes());
            self.lines(lines);
            self.number(created.0);
            self.number(node.0);
        }
        self.number(apply_before.0);
    }
}

impl<'a> Rest<'a> {
    fn request(&mut self) -> Option<Request<'a>> {
        match self.narrow::<u32>()? {
            ORDER_WITH => self.order_with().map(Request::OrderWith),
            WITH => self.with().map(Request::With),
            kind => self.bare(kind),
        }
    }

    #[inline]
    fn bare(&mut self, kind: u32) -> Option<Request<'a>> {
        Some(match kind {
            0 => Request::Order(self.order_request()?),
            1 => Request::Confirm(self.step()?),
            2 => Request::Release(self.step()?),
            3 => Request::Cancel(self.step()?),
            4 => Request::Extend(self.step()?),
            5 => Request::Return { sku: SkuId(self.narrow()?), units: self.number()? },
            7 => Request::ReleasePart(Box::new(self.part()?)),
            8 => Request::CancelPart(Box::new(self.part()?)),
            _ => return None,
        })
    }

    fn order_with(&mut self) -> Option<Box<With<'a>>> {
        let request = Request::Order(self.order_request()?);
        let hold_ttl = if self.flag()? { Some(Millis(self.number()?)) } else { None };
        let reference = if self.flag()? { Some(self.inline_text()?) } else { None };
        let metadata = if self.flag()? { Some(self.inline_text()?) } else { None };
        Some(Box::new(With { request, options: OrderOptions::of_texts(hold_ttl, reference, metadata) }))
    }

    fn with(&mut self) -> Option<Box<With<'a>>> {
        let kind = self.narrow()?;
        Some(Box::new(With { request: self.bare(kind)?, options: self.options()? }))
    }

    fn part(&mut self) -> Option<Part<'a>> {
        Some(Part { step: self.step()?, caller: self.borrowed()?, key: self.borrowed()?, lines: self.lines()? })
    }

    #[inline(always)]
    #[allow(clippy::inline_always, reason = "a call would return the order through memory")]
    fn order_request(&mut self) -> Option<OrderRequest<'a>> {
        let (caller, key, buyer, lines) = (self.borrowed()?, self.borrowed()?, self.borrowed()?, self.lines()?);
        Some(OrderRequest { caller, key, buyer, lines, confirm: self.flag()?, apply_before: Stamp(self.number()?) })
    }

    #[inline]
    fn step(&mut self) -> Option<Transition<'a>> {
        let order = self.place()?;
        let content = if self.flag()? { Some(self.content()?) } else { None };
        Some(Transition { order, content, apply_before: Stamp(self.number()?) })
    }

    #[inline]
    fn content(&mut self) -> Option<Content<'a>> {
        Some(Content { buyer: self.borrowed()?, lines: self.lines()?, created: Stamp(self.number()?), node: NodeId(self.number()?) })
    }

    #[inline]
    fn borrowed(&mut self) -> Option<Cow<'a, str>> {
        self.text().map(Cow::Borrowed)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::OrderOption;
    use crate::fast_codec::testing::{lines, number, place};

    fn text() -> impl Strategy<Value = Cow<'static, str>> {
        ".{0,40}".prop_map(Cow::Owned)
    }

    fn order() -> impl Strategy<Value = OrderRequest<'static>> {
        (text(), text(), text(), lines(), any::<bool>(), number()).prop_map(|(caller, key, buyer, lines, confirm, before)| OrderRequest {
            caller,
            key,
            buyer,
            lines,
            confirm,
            apply_before: Stamp(before),
        })
    }

    fn content() -> impl Strategy<Value = Content<'static>> {
        (text(), lines(), number(), number()).prop_map(|(buyer, lines, created, node)| Content {
            buyer,
            lines,
            created: Stamp(created),
            node: NodeId(node),
        })
    }

    fn request() -> impl Strategy<Value = Request<'static>> {
        let step = (place(), prop::option::of(content()), number()).prop_map(|(order, content, before)| Transition {
            order,
            content,
            apply_before: Stamp(before),
        });
        let step = step.boxed();
        let own = (order(), prop::option::of(number().prop_map(Millis)), text(), prop::option::of(text())).prop_map(
            |(order, hold_ttl, reference, metadata)| {
                Request::Order(order).with(OrderOptions::of_order(hold_ttl, Some(&reference), metadata.as_deref()))
            },
        );
        let paid = (step.clone(), text(), prop::option::of(place())).prop_map(|(step, id, newest)| {
            Request::Confirm(step).with([OrderOption::Payment(id.into())].into_iter().chain(newest.map(OrderOption::NewestOrder)).collect())
        });
        let part = (step.clone(), text(), text(), lines())
            .prop_map(|(step, caller, key, lines)| Box::new(Part { step, caller, key, lines }))
            .boxed();
        prop_oneof![
            4 => order().prop_map(Request::Order),
            1 => step.clone().prop_map(Request::Confirm),
            1 => step.clone().prop_map(Request::Release),
            1 => step.clone().prop_map(Request::Cancel),
            1 => step.prop_map(Request::Extend),
            1 => (any::<u32>(), number()).prop_map(|(sku, units)| Request::Return { sku: SkuId(sku), units }),
            1 => own,
            1 => paid,
            1 => part.clone().prop_map(Request::ReleasePart),
            1 => part.prop_map(Request::CancelPart),
        ]
    }

    proptest! {
        #[test]
        fn it_writes_what_the_general_writer_writes(request in request()) {
            let mut bytes = Vec::new();
            write_request(&request, &mut bytes);
            prop_assert_eq!(bytes, codec::encode(&request));
        }

        #[test]
        fn it_reads_what_the_general_reader_reads_or_nothing(
            (session, seq) in (number(), number()),
            requests in prop::collection::vec(request(), 0..6),
            (at, bit, less) in (any::<prop::sample::Index>(), 0..8_u32, 0_usize..3),
        ) {
            let command = Command::Batch(Batch { session: SessionId(session), seq: Seq(seq), requests });
            let mut bytes = codec::encode(&command);
            prop_assert_eq!(read(&bytes), Some(command));
            let place = at.index(bytes.len());
            bytes[place] ^= 1 << bit;
            bytes.truncate(bytes.len() - less);
            if let Some(read) = read(&bytes) {
                prop_assert_eq!(read, codec::decode_borrowed(&bytes).expect("the general reader reads it too"));
            }
        }
    }
}
