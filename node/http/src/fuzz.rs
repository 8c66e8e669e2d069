//! Fuzz targets for requests. They compare the node's parsers with independent ones.
#![allow(clippy::missing_panics_doc, reason = "a target panics if its promise is broken")]

use std::borrow::Cow;
use std::collections::BTreeSet;

use holdfast_api::{self as api, NewLine, NewOrder, ProblemType, parse_key, parse_metadata};
use holdfast_inventory::SkuId;
use serde::de::{DeserializeOwned, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::Value;

use crate::fast::plain_head::{self, Read};
use crate::fast::{AVAILABILITY_UNDER, REQUEST_LINE, STEP_UNDER};
use crate::limits::{MAX_BODY_ENTRIES, MAX_POINTED_BYTES};
pub use crate::orders::fuzz::{metadata, order_batch};
use crate::request::order_body::{self, OrderBounds, Unchecked};
use crate::request::{json, params};

/// Checks that the node accepts `body` as an order if and only if its JSON has the fields of an order and no others. An accepted order must
/// survive a round trip, and its validated lines must be within their bounds.
pub fn order_body(body: &[u8]) {
    let read = json::parse::<NewOrder<'_>>(body).ok();
    if let Some(order) = &read {
        crate::orders::fuzz::same_order(body, order);
        let written = serde_json::to_vec(order).expect("an order is JSON");
        let mut again = json::parse::<NewOrder<'_>>(&written).expect("an order just written");
        // Leave metadata out of the comparison, because a round trip may change the last digit of a floating-point number in it.
        again.metadata.clone_from(&order.metadata);
        assert_eq!(&again, order);
        let unchecked = Unchecked { at: "", buyer: &order.buyer, lines: &order.lines };
        if let Ok(lines) = order_body::check(&unchecked, OrderBounds::default(), |_| Some(SkuId(0))) {
            assert!(lines.len() == 1 && (1..=holdfast_api::limits::MAX_QUANTITY).contains(&lines[0].units));
        }
    }
    if crate::request::shape::excess(body, MAX_BODY_ENTRIES).is_some() {
        return assert!(read.is_none());
    }
    // Compare with a generic JSON parser. The two may differ on a repeated field: `Value` keeps the last, while the node refuses the body.
    let value = str::from_utf8(body).ok().and_then(|text| parse_metadata(text).ok()).map(Value::Object);
    match (value.as_ref().and_then(plain_order), read) {
        (Some(plain), Some(order)) => assert_eq!(plain, order),
        (None, Some(order)) => panic!("only the node accepts {order:?}"),
        (Some(plain), None) => assert!(has_field_twice(body), "only the node refuses {plain:?}"),
        (None, None) => {}
    }
}

fn plain_order(value: &Value) -> Option<NewOrder<'_>> {
    let known = ["buyer", "lines", "confirm", "hold_ttl_ms", "reference", "metadata", "presale"];
    let order = value.as_object().filter(|order| order.keys().all(|name| known.contains(&&**name)))?;
    let given = |name: &str| order.get(name).filter(|value| !value.is_null());
    let text = |name: &str| given(name).map_or(Some(None), |text| text.as_str().map(|text| Some(Cow::Borrowed(text))));
    let lines = order.get("lines")?.as_array()?.iter().map(plain_line).collect::<Option<_>>()?;
    let mut plain = NewOrder::new(order.get("buyer")?.as_str()?, lines);
    plain.confirm = order.get("confirm").map_or(Some(false), Value::as_bool)?;
    plain.hold_ttl_ms = given("hold_ttl_ms").map_or(Some(None), |ttl| whole(ttl).map(Some))?;
    (plain.reference, plain.presale) = (text("reference")?, text("presale")?);
    plain.metadata = given("metadata").map_or(Some(None), |fields| fields.as_object().map(|fields| Some(fields.clone())))?;
    Some(plain)
}

fn plain_line(value: &Value) -> Option<NewLine<'_>> {
    let known = ["sku", "quantity", "seats", "apart", "from", "to"];
    let line = value.as_object().filter(|line| line.keys().all(|name| known.contains(&&**name)))?;
    let stop =
        |name: &str| line.get(name).filter(|stop| !stop.is_null()).map_or(Some(None), |stop| Some(Some(Cow::Borrowed(stop.as_str()?))));
    let mut plain = NewLine::new(line.get("sku")?.as_str()?, u32::try_from(whole(line.get("quantity")?)?).ok()?);
    if let Some(seats) = line.get("seats").filter(|seats| !seats.is_null()) {
        let seats = seats.as_array().filter(|seats| (1..=api::limits::MAX_PARTY_SEATS).contains(&seats.len()))?;
        plain.seats = seats.iter().map(|seat| seat.as_str().map(Cow::Borrowed)).collect::<Option<_>>()?;
    }
    plain.apart = line.get("apart").map_or(Some(false), Value::as_bool)?;
    (plain.from, plain.to) = (stop("from")?, stop("to")?);
    Some(plain)
}

#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "only numbers that stay the same are cast")]
fn whole(number: &Value) -> Option<u64> {
    let is_whole = |float: &f64| float.fract() == 0.0 && (0.0..=9_007_199_254_740_992.0).contains(float);
    number.as_u64().or_else(|| number.as_f64().filter(is_whole).map(|float| float as u64))
}

/// Whether an object of the body has two fields with the same name.
fn has_field_twice(body: &[u8]) -> bool {
    serde_json::from_slice::<Twice>(body).is_ok_and(|twice| twice.0)
}

/// Whether an object of a JSON value has two fields with the same name.
struct Twice(bool);

impl<'de> Deserialize<'de> for Twice {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(TwiceVisitor)
    }
}

struct TwiceVisitor;

impl<'de> Visitor<'de> for TwiceVisitor {
    type Value = Twice;

    fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("a JSON value")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Twice, A::Error> {
        let (mut names, mut twice) = (BTreeSet::new(), false);
        while let Some((name, value)) = map.next_entry::<String, Twice>()? {
            twice |= value.0 | !names.insert(name);
        }
        Ok(Twice(twice))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Twice, A::Error> {
        let mut twice = false;
        while let Some(value) = list.next_element::<Twice>()? {
            twice |= value.0;
        }
        Ok(Twice(twice))
    }

    fn visit_bool<E>(self, _: bool) -> Result<Twice, E> {
        Ok(Twice(false))
    }

    fn visit_i64<E>(self, _: i64) -> Result<Twice, E> {
        Ok(Twice(false))
    }

    fn visit_u64<E>(self, _: u64) -> Result<Twice, E> {
        Ok(Twice(false))
    }

    fn visit_f64<E>(self, _: f64) -> Result<Twice, E> {
        Ok(Twice(false))
    }

    fn visit_str<E>(self, _: &str) -> Result<Twice, E> {
        Ok(Twice(false))
    }

    fn visit_unit<E>(self) -> Result<Twice, E> {
        Ok(Twice(false))
    }
}

/// Parses `body` as each request type other than an order. It must be refused with a short problem, or survive a round trip.
pub fn request_body(body: &[u8]) {
    fn check<T: DeserializeOwned + Serialize + PartialEq + std::fmt::Debug>(body: &[u8]) {
        match json::parse::<T>(body) {
            Ok(read) => assert_eq!(serde_json::from_slice(&serde_json::to_vec(&read).expect("a body is JSON")).ok(), Some(read)),
            Err(reply) => assert!(reply.kind == ProblemType::Malformed && reply.problem.detail.len() < 16 * MAX_POINTED_BYTES),
        }
    }
    let checks = [
        check::<api::NewSku>,
        check::<api::SkuPatch>,
        check::<api::NewAdjustment>,
        check::<api::NewPlan>,
        check::<api::LineSettings>,
        check::<api::LowerPlace>,
        check::<api::DrawLine>,
        check::<api::PatchLimits>,
        check::<api::PatchAccess>,
        check::<api::NewKey>,
        check::<api::RotateKey>,
        check::<api::PatchMember>,
        check::<api::PatchSettings>,
        check::<api::RetireSku>,
        check::<api::EraseBuyer>,
        check::<api::BackupReader>,
        check::<api::BackupReceipt>,
        check::<api::BackupReport>,
        check::<api::WebhookReport>,
        check::<api::ImportLookup>,
        check::<api::RemoveBuyers>,
    ];
    for check in checks {
        check(body);
    }
    let refusals = [
        json::parse::<api::ReleaseOrder<'_>>(body).err(),
        json::parse::<api::CancelOrder<'_>>(body).err(),
        crate::seats::parse_plan(body).err(),
        json::parse::<api::NewPlace>(body).err(),
        json::parse::<api::TransferLeader>(body).err(),
        json::parse::<api::Postpone>(body).err(),
    ];
    assert!(refusals.iter().flatten().all(|reply| reply.kind == ProblemType::Malformed));
}

/// Checks that every type of query is either parsed, or refused with a problem that points at the query.
pub fn query(bytes: &[u8]) {
    fn check<T: DeserializeOwned>(query: &str) {
        let pointer = params::read::<T>(query).err().map(|reply| reply.problem.pointer.unwrap_or_default());
        assert!(pointer.is_none_or(|pointer| pointer.starts_with("query")));
    }
    let Ok(query) = str::from_utf8(bytes) else { return };
    let checks = [
        check::<api::ActQuery>,
        check::<api::JourneyQuery>,
        check::<api::MapQuery>,
        check::<api::BackupQuery>,
        check::<api::BackupLogQuery>,
        check::<api::FeedQuery>,
        check::<api::OrderSearch>,
        check::<api::OverviewQuery>,
        check::<api::SkuQuery>,
        check::<api::PlaceQuery>,
        check::<api::RemovalQuery>,
        check::<api::RollQuery>,
        check::<api::LineQuery>,
        check::<api::LeaveQuery>,
        check::<api::MonitorQuery>,
        check::<api::RefundQuery>,
        check::<api::RefundExportQuery>,
    ];
    for check in checks {
        check(query);
    }
}

/// Like [`order_head`], for the head of a step or of an availability request.
fn short_head(bytes: &[u8], under: &[u8]) {
    let Read::Plain(head) = plain_head::read_short(bytes, under) else { return };
    let whole = &bytes[..head.bytes];
    for end in [1, whole.len() / 2, whole.len() - 1] {
        assert_eq!(plain_head::read_short(&whole[..end], under), Read::Incomplete, "the first {end} bytes");
    }
    let line = whole.split(|byte| *byte == b'\r').next().unwrap_or_default();
    let path = format!("{}/{} HTTP/1.1", head.subject, head.action);
    assert_eq!(line, [under, path.as_bytes()].concat());
    assert_eq!(plain_head::read_short(whole, under), Read::Plain(head));
}

/// Checks the fast path's parser of heads. For an accepted head, trailing bytes must not matter, prefixes must be incomplete, and an
/// independent parser must find the same fields.
pub fn order_head(bytes: &[u8]) {
    short_head(bytes, STEP_UNDER);
    short_head(bytes, AVAILABILITY_UNDER);
    let Read::Plain(head) = plain_head::read(bytes, REQUEST_LINE) else { return };
    assert!(head.bytes <= bytes.len());
    let whole = &bytes[..head.bytes];
    assert_eq!(plain_head::read(whole, REQUEST_LINE), Read::Plain(plain_head::PlainHead { key: head.key.clone(), ..head }));
    for end in [1, whole.len() / 2, whole.len() - 1] {
        assert_eq!(plain_head::read(&whole[..end], REQUEST_LINE), Read::Incomplete, "the first {end} bytes");
    }
    let lines = whole.split(|byte| *byte == b'\n').skip(1).map(|line| line.strip_suffix(b"\r").unwrap_or(line));
    let fields: Vec<_> =
        lines.filter_map(|line| line.iter().position(|byte| *byte == b':').map(|at| (&line[..at], line[at + 1..].trim_ascii()))).collect();
    let values = |name: &str| {
        fields.iter().filter(|(known, _)| known.eq_ignore_ascii_case(name.as_bytes())).map(|(_, value)| *value).collect::<Vec<_>>()
    };
    assert_eq!(
        values("content-length").iter().map(|value| std::str::from_utf8(value).ok()?.parse().ok()).collect::<Vec<_>>(),
        [Some(head.length)]
    );
    assert_eq!(values("idempotency-key").iter().map(|value| parse_key(value)).collect::<Vec<_>>(), [Ok(head.key)]);
    assert_eq!(values("apply-before"), head.apply_before.into_iter().collect::<Vec<_>>());
    assert_eq!(values("authorization"), head.authorization.into_iter().collect::<Vec<_>>());
    assert!(values("transfer-encoding").is_empty() && values("host").len() == 1);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_repeated_field_is_found_whatever_its_first_value_is() {
        let twice = br#"{"buyer":"ann","lines":[{"sku":"tee-m","quantity":"tee-l","quantity":1}],"confirm":true}"#;
        assert!(has_field_twice(twice));
        order_body(twice);
        assert!(!has_field_twice(br#"{"buyer":"ann","lines":[{"sku":"a","quantity":1},{"sku":"a","quantity":1}]}"#));
    }
}
