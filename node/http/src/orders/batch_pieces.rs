//! Cuts the body of a batch into its orders, and checks one of them. Pure.

use std::borrow::Cow;
use std::fmt;

use bytes::BufMut;
use holdfast_api::limits::MAX_BATCH_ORDERS;
use holdfast_api::{NewLine, check_key};
use holdfast_inventory::{Lines, SkuId};
use serde::de::{SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};
use serde_json::value::RawValue;

use super::plain_order;
use super::received::ReceivedKeyed;
use super::terms::Terms;
use crate::digits::put_number;
use crate::reply::Reply;
use crate::request::json;
use crate::request::order_body::{self, OrderBounds, Unchecked};

const ORDERS_POINTER: &str = "/orders/";
/// With the digits of any number.
const POINTER_BYTES: usize = ORDERS_POINTER.len() + 20;

/// An order that has passed the checks of its form.
pub(super) struct Checked<'a> {
    pub(super) key: Cow<'a, str>,
    pub(super) buyer: Cow<'a, str>,
    /// The lines as they were written, and their sums.
    pub(super) asked: Vec<NewLine<'a>>,
    pub(super) lines: Lines,
    pub(super) terms: Terms,
}

/// The unparsed orders of a body, as slices of it. Fails if the body itself is malformed.
pub(super) fn cut(body: &[u8]) -> Result<Vec<&[u8]>, Reply> {
    #[derive(Deserialize)]
    #[serde(deny_unknown_fields)]
    struct Batch<'a> {
        #[serde(borrow)]
        orders: Pieces<'a>,
    }
    let Pieces { kept, count } = match plain_list(body).and_then(|list| serde_json::from_slice(list).ok()) {
        Some(pieces) => pieces,
        None => json::parse::<Batch<'_>>(body)?.orders,
    };
    if (1..=MAX_BATCH_ORDERS).contains(&count) {
        return Ok(kept);
    }
    Err(Reply::malformed_at("/orders", format!("A batch must have 1 to {MAX_BATCH_ORDERS} orders, and this one has {count}.")))
}

/// The list in `{"orders":[…]}`. Parsing it alone saves the passes of [`json::parse`] over the body.
fn plain_list(body: &[u8]) -> Option<&[u8]> {
    let start = [&b"{"[..], b"\"orders\"", b":"];
    let list = start.into_iter().try_fold(body, |rest, token| without_spaces(rest).strip_prefix(token))?;
    Some(without_spaces(without_spaces(list).strip_suffix(b"}")?)).filter(|list| list.starts_with(b"["))
}

fn without_spaces(mut text: &[u8]) -> &[u8] {
    while let [b' ' | b'\t' | b'\r' | b'\n', rest @ ..] | [rest @ .., b' ' | b'\t' | b'\r' | b'\n'] = text {
        text = rest;
    }
    text
}

/// Parses and checks the order at `place`. The result depends only on the arguments, and on what `find` returns for each SKU.
pub(super) fn check(
    place: usize,
    piece: &[u8],
    bounds: OrderBounds,
    find: impl FnMut(&str) -> Option<SkuId>,
) -> Result<Checked<'_>, Reply> {
    let mut room = [0; POINTER_BYTES];
    let at = pointer(place, &mut room);
    let (key, order) = match plain_order::read(piece) {
        Some(plain) => plain,
        None => json::parse_at::<ReceivedKeyed<'_>>(at, piece)?.split(),
    };
    check_key(&key).map_err(|error| Reply::malformed_at(format!("{at}/idempotency_key"), format!("The idempotency key {error}.")))?;
    let changes = [
        ("replaces", order.replaces.is_some()),
        ("if_units", order.if_units.is_some()),
        ("house", order.house),
        ("any_age", order.any_age),
        ("restock", order.restock.is_some()),
    ];
    if let Some((field, _)) = changes.into_iter().find(|(_, is_there)| *is_there) {
        return Err(Reply::malformed_at(format!("{at}/{field}"), format!("A batch takes no order with {field}. Send it by itself.")));
    }
    let lines = order_body::check(&Unchecked { at, buyer: &order.buyer, lines: &order.lines }, bounds, find)?;
    let terms = Terms::of(at, &order)?;
    Ok(Checked { key, buyer: order.buyer, asked: order.lines, lines, terms })
}

/// The pointer of an order. Only a problem shows it, so it gets no allocation.
fn pointer(place: usize, room: &mut [u8; POINTER_BYTES]) -> &str {
    let mut free = &mut room[..];
    free.put_slice(ORDERS_POINTER.as_bytes());
    put_number(&mut free, place as u64);
    let used = POINTER_BYTES - free.len();
    std::str::from_utf8(&room[..used]).unwrap_or_default()
}

/// The items of a list. Those beyond the largest batch are only counted.
struct Pieces<'a> {
    kept: Vec<&'a [u8]>,
    count: usize,
}

impl<'de: 'a, 'a> Deserialize<'de> for Pieces<'a> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_seq(Self { kept: Vec::new(), count: 0 })
    }
}

impl<'de: 'a, 'a> Visitor<'de> for Pieces<'a> {
    type Value = Self;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a sequence")
    }

    fn visit_seq<A: SeqAccess<'de>>(mut self, mut list: A) -> Result<Self, A::Error> {
        while let Some(piece) = list.next_element::<&'de RawValue>()? {
            self.count += 1;
            if self.count <= MAX_BATCH_ORDERS {
                self.kept.push(piece.get().as_bytes());
            }
        }
        Ok(self)
    }
}
