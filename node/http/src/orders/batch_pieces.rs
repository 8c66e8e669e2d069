//! Splits the body of a batch into its orders, and validates each. Has no side effects.

use std::borrow::Cow;
use std::fmt;

use bytes::BufMut;
use holdfast_api::limits::MAX_BATCH_ORDERS;
use holdfast_api::{NewLine, check_key, json_parts};
use holdfast_inventory::{OrderLines, SkuId};
use serde::de::{IgnoredAny, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};
use serde_json::value::RawValue;

use super::plain_order::{self, Keyed, Rest};
use super::received::ReceivedKeyed;
use super::terms::Terms;
use crate::digits::put_number;
use crate::reply::Reply;
use crate::request::json;
use crate::request::order_body::{self, OrderBounds, Unchecked};

const ORDERS_POINTER: &str = "/orders/";
/// Longest JSON pointer to an order: the prefix and up to 20 digits.
const POINTER_BYTES: usize = ORDERS_POINTER.len() + 20;

/// How the problems in a batch's response point at invalid fields.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Form {
    /// An explicit batch: JSON pointers start at the batch's body.
    Listed,
    /// Joined calls: JSON pointers start at each order, as if it had been sent alone.
    Joined,
}

impl Form {
    fn of(is_joined: bool) -> Self {
        if is_joined { Self::Joined } else { Self::Listed }
    }

    /// Prefixes the problem's JSON pointer with `/orders/{index}`, unless the batch consists of joined calls.
    pub(super) fn placed(self, index: usize, reply: Reply) -> Reply {
        if self == Self::Joined { reply } else { reply.within(&format!("{ORDERS_POINTER}{index}")) }
    }
}

/// An order's JSON, and its fields if [`plain_order`] can read them.
pub(super) struct Piece<'a> {
    pub(super) json: &'a [u8],
    plain: Option<Keyed<'a>>,
}

impl<'a> Piece<'a> {
    pub(super) fn read(json: &'a [u8]) -> Self {
        Self { json, plain: plain_order::read(json) }
    }
}

/// Finds and reads the orders of a usual body in one pass. They count only if the scan [is whole](Self::is_whole) at its end. Otherwise
/// [`cut`] must judge the body.
pub(super) struct Scan<'a> {
    rest: &'a str,
    count: usize,
}

impl<'a> Scan<'a> {
    pub(super) fn of(body: &'a [u8]) -> Option<(Form, Self)> {
        let (joined, list) = plain_list(body).filter(|(_, list)| list.ends_with(b"]"))?;
        Some((Form::of(joined), Self { rest: str::from_utf8(list).ok()?, count: 0 }))
    }

    pub(super) fn is_whole(&self) -> bool {
        self.count > 0 && without_spaces(self.rest.as_bytes()) == b"]"
    }
}

impl<'a> Iterator for Scan<'a> {
    type Item = Piece<'a>;

    #[inline]
    fn next(&mut self) -> Option<Piece<'a>> {
        if self.count == MAX_BATCH_ORDERS {
            return None;
        }
        let mut ahead = Rest(self.rest);
        ahead.sign(if self.count == 0 { b'[' } else { b',' })?;
        ahead.skip_spaces();
        let (bytes, plain) = match plain_order::read_first(ahead.0) {
            Some((bytes, plain)) => (bytes, Some(plain)),
            None => (first_value_bytes(ahead.0)?, None),
        };
        let (json, rest) = ahead.0.split_at_checked(bytes)?;
        (self.rest, self.count) = (rest, self.count + 1);
        Some(Piece { json: json.as_bytes(), plain })
    }
}

/// The length of the JSON value with which `text` begins.
fn first_value_bytes(text: &str) -> Option<usize> {
    let mut values = serde_json::Deserializer::from_str(text).into_iter::<IgnoredAny>();
    values.next()?.is_ok().then(|| values.byte_offset())
}

/// An order that has passed validation.
pub(super) struct Checked<'a> {
    pub(super) key: Cow<'a, str>,
    pub(super) buyer: Cow<'a, str>,
    /// The order lines as they were sent. `lines` has them merged by SKU.
    pub(super) asked: Vec<NewLine<'a>>,
    pub(super) lines: OrderLines,
    pub(super) terms: Terms,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Batch<Orders> {
    #[serde(default)]
    joined: bool,
    orders: Orders,
}

/// The unparsed orders of a body, as slices of it. Fails if the body itself is malformed.
pub(super) fn cut(body: &[u8]) -> Result<(Form, Vec<&[u8]>), Reply> {
    let plain = plain_list(body).and_then(|(joined, list)| Some(Batch { joined, orders: Pieces::of(list)? }));
    let Batch { joined, orders: Pieces { kept, count } } = plain.map_or_else(|| any_batch(body), Ok)?;
    if (1..=MAX_BATCH_ORDERS).contains(&count) {
        return Ok((Form::of(joined), kept));
    }
    Err(Reply::malformed_at("/orders", format!("A batch must have 1 to {MAX_BATCH_ORDERS} orders, and this one has {count}.")))
}

/// The slow way to find the orders, which also says what is wrong with a body.
fn any_batch(body: &[u8]) -> Result<Batch<Pieces<'_>>, Reply> {
    json::parse(body).or_else(|refusal| {
        let Ok(text) = str::from_utf8(body) else { return Err(refusal) };
        let Batch { joined, .. } = json::parse::<Batch<Vec<IgnoredAny>>>(body)?;
        let orders = json_parts::field(text, "orders").and_then(|list| Pieces::of(list.as_bytes()));
        Ok(Batch { joined, orders: orders.ok_or(refusal)? })
    })
}

/// The fast way to find the orders in a body of the form `{"orders":[…]}` or `{"joined":true,"orders":[…]}`. Returns whether `joined` is
/// present, and the unparsed array. `None` for any other body, which needs the slower [`json::parse`].
fn plain_list(body: &[u8]) -> Option<(bool, &[u8])> {
    let fields = after(body, &["{"])?;
    let joined = after(fields, &["\"joined\"", ":", "true", ","]);
    let list = after(joined.unwrap_or(fields), &["\"orders\"", ":"])?;
    let list = without_spaces(without_spaces(list).strip_suffix(b"}")?);
    list.starts_with(b"[").then_some((joined.is_some(), list))
}

fn after<'a>(text: &'a [u8], tokens: &[&str]) -> Option<&'a [u8]> {
    tokens.iter().try_fold(text, |rest, token| without_spaces(rest).strip_prefix(token.as_bytes()))
}

fn without_spaces(mut text: &[u8]) -> &[u8] {
    while let [b' ' | b'\t' | b'\r' | b'\n', rest @ ..] | [rest @ .., b' ' | b'\t' | b'\r' | b'\n'] = text {
        text = rest;
    }
    text
}

/// Parses and checks the order at `index`. The result depends only on the arguments, and on what `find` returns for each SKU.
pub(super) fn check(
    form: Form,
    index: usize,
    piece: Piece<'_>,
    bounds: OrderBounds,
    find: impl FnMut(&str) -> Option<SkuId>,
) -> Result<Checked<'_>, Reply> {
    let mut room = [0; POINTER_BYTES];
    let at = if form == Form::Joined { "" } else { pointer(index, &mut room) };
    let (key, order) = match piece.plain {
        Some(plain) => plain,
        None => json::parse_at::<ReceivedKeyed<'_>>(at, piece.json)?.split(),
    };
    check_key(&key).map_err(|error| Reply::malformed_at(format!("{at}/idempotency_key"), format!("The idempotency key {error}.")))?;
    let changes = [
        ("replaces", order.replaces.is_some()),
        ("if_units", order.if_units.is_some()),
        ("if_held", order.if_held),
        ("value", order.value.is_some()),
        ("house", order.house),
        ("any_age", order.any_age),
        ("restock", order.restock.is_some()),
        ("entered", order.entered.is_some()),
    ];
    if let Some((field, _)) = changes.into_iter().find(|(_, is_there)| *is_there) {
        return Err(Reply::malformed_at(format!("{at}/{field}"), format!("A batch takes no order with {field}. Send it by itself.")));
    }
    let lines = order_body::check(&Unchecked { at, buyer: &order.buyer, lines: &order.lines }, bounds, find)?;
    let terms = Terms::of(at, &order)?;
    Ok(Checked { key, buyer: order.buyer, asked: order.lines, lines, terms })
}

/// Writes the JSON pointer `/orders/{index}` into `room`, and returns it. The pointer is built for every order of an explicit batch but
/// used only in errors, so it is not worth a heap allocation.
fn pointer(index: usize, room: &mut [u8; POINTER_BYTES]) -> &str {
    let mut free = &mut room[..];
    free.put_slice(ORDERS_POINTER.as_bytes());
    put_number(&mut free, index as u64);
    let used = POINTER_BYTES - free.len();
    std::str::from_utf8(&room[..used]).unwrap_or_default()
}

/// The raw items of a JSON array. Items beyond the batch limit are counted, but not kept.
#[derive(Default)]
struct Pieces<'a> {
    kept: Vec<&'a [u8]>,
    count: usize,
}

impl<'a> Pieces<'a> {
    /// `None` if `list` is no JSON array. [`json_parts`] says why there are two ways.
    fn of(list: &'a [u8]) -> Option<Self> {
        serde_json::from_slice(list).ok().or_else(|| {
            let list = str::from_utf8(list).ok()?;
            serde_json::from_str::<Vec<IgnoredAny>>(list).ok()?;
            Some(json_parts::items(list).fold(Self::default(), Self::with))
        })
    }

    fn with(mut self, piece: &'a str) -> Self {
        self.count += 1;
        if self.count <= MAX_BATCH_ORDERS {
            self.kept.push(piece.as_bytes());
        }
        self
    }
}

impl<'de: 'a, 'a> Deserialize<'de> for Pieces<'a> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_seq(Self::default())
    }
}

impl<'de: 'a, 'a> Visitor<'de> for Pieces<'a> {
    type Value = Self;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a sequence")
    }

    fn visit_seq<A: SeqAccess<'de>>(mut self, mut list: A) -> Result<Self, A::Error> {
        while let Some(piece) = list.next_element::<&'de RawValue>()? {
            self = self.with(piece.get());
        }
        Ok(self)
    }
}

/// Asserts that a whole scan gives what [`cut`] and [`Piece::read`] give. Returns whether the scan was whole.
#[cfg(any(test, feature = "fuzzing"))]
pub(super) fn assert_agrees(body: &[u8]) -> bool {
    let Some((form, mut scan)) = Scan::of(body) else { return false };
    let pieces: Vec<Piece<'_>> = scan.by_ref().collect();
    if !scan.is_whole() {
        return false;
    }
    assert_eq!(cut(body).ok(), Some((form, pieces.iter().map(|piece| piece.json).collect::<Vec<_>>())));
    for piece in &pieces {
        assert_eq!(format!("{:?}", piece.plain), format!("{:?}", Piece::read(piece.json).plain));
    }
    true
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn after_any_change_of_a_sign_a_whole_scan_finds_the_orders_that_a_cut_finds() {
        let usual = br#"{"orders":[ {"idempotency_key":"k","buyer":"b","lines":[{"sku":"t","quantity":1}]} ,10,{"a":["\""]} ]}"#;
        assert!(assert_agrees(usual));
        for (before, after) in (0..usual.len()).map(|at| usual.split_at(at)) {
            assert_agrees(&[before, &after[1..]].concat());
            for byte in *b"{}[],:\"\\ \n0-.e\x00\x0c\xc3" {
                assert_agrees(&[before, &[byte], after].concat());
                assert_agrees(&[before, &[byte], &after[1..]].concat());
            }
        }
    }

    #[test]
    fn a_scan_has_the_bounds_of_a_batch() {
        let is_whole = |orders: usize| assert_agrees(format!(r#"{{"orders":[{}]}}"#, vec!["0"; orders].join(",")).as_bytes());
        assert_eq!([0, 1, MAX_BATCH_ORDERS, MAX_BATCH_ORDERS + 1].map(is_whole), [false, true, true, false]);
    }

    #[test]
    fn joined_purchases_take_the_quick_readers() {
        let order = r#"{"idempotency_key":"0c1e-41","buyer":"77a0-9f","lines":[{"sku":"bar","quantity":1}],"reference":"WEB-0c1e","metadata":{"channel":"web","price":12900}}"#;
        let list = format!("[{order},{order}]");
        let body = format!(r#"{{"joined":true,"orders":{list}}}"#);
        assert_eq!(plain_list(body.as_bytes()), Some((true, list.as_bytes())));
        assert!(assert_agrees(body.as_bytes()));
        assert!(plain_order::assert_agrees(order.as_bytes()));
    }

    #[test]
    fn no_key_in_one_order_fails_the_batch() {
        for odd in [r#"{"$serde_json::private::RawValue":1}"#, r#"{"metadata":{"\u0024serde_json::private::RawValue":"["}}"#] {
            for body in [format!(r#"{{"joined":true,"orders":[0,{odd}]}}"#), format!(r#"{{"orders":[0, {odd} ],"joined":true}}"#)] {
                assert_eq!(cut(body.as_bytes()).unwrap(), (Form::Joined, vec![&b"0"[..], odd.as_bytes()]));
            }
            assert!(cut(format!(r#"{{"orders":[{odd},]}}"#).as_bytes()).is_err());
        }
    }

    #[test]
    fn joined_may_be_anywhere() {
        for (body, form) in [(r#"{"orders":[0],"joined":true}"#, Form::Joined), (r#"{"joined":false,"orders":[0]}"#, Form::Listed)] {
            assert_eq!(cut(body.as_bytes()).unwrap(), (form, vec![&b"0"[..]]));
        }
    }
}
