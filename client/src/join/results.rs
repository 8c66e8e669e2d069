//! Splits the response to a joined request into its results.
//!
//! A *plain* result is an order without seats or escapes, with its fields in the order in which nodes write them. It is parsed by hand in one
//! pass, because serde's two passes were the largest cost of a call. Everything else is left to serde.

use holdfast_api::{AmountPaid, LineAmount, LineInfo, OrderInfo, OrderStatus, Time, json_parts, parse_metadata};
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::value::RawValue;

use crate::limits::{MAX_JOINED_CALLS, USUAL_ITEM_BYTES};

/// The result for one call.
#[derive(Debug, Deserialize)]
#[serde(from = "RawResult<'a>", bound(deserialize = "'de: 'a"))]
pub(super) struct OneResult<'a> {
    /// The JSON of its order. Each call parses its own, so that one faulty result does not fail the others.
    pub(super) order: Option<&'a str>,
    /// The parsed order, if the fast parser, `Reader`, could read it.
    pub(super) plain: Option<Box<OrderInfo>>,
    pub(super) problem: Option<&'a str>,
    pub(super) replayed: bool,
}

#[derive(Deserialize)]
struct RawResult<'a> {
    #[serde(borrow)]
    order: Option<&'a RawValue>,
    #[serde(borrow)]
    problem: Option<&'a RawValue>,
    #[serde(default)]
    replayed: bool,
}

#[derive(Deserialize)]
struct Results<'a> {
    #[serde(borrow)]
    results: Vec<OneResult<'a>>,
}

impl<'a> From<RawResult<'a>> for OneResult<'a> {
    fn from(raw: RawResult<'a>) -> Self {
        Self { order: raw.order.map(RawValue::get), plain: None, problem: raw.problem.map(RawValue::get), replayed: raw.replayed }
    }
}

/// Splits a response body into one result for each call; `None` if `body` is not a list of results.
pub(super) fn split(body: &[u8]) -> Option<Vec<OneResult<'_>>> {
    let by_hand = str::from_utf8(body).ok().and_then(|rest| Reader { rest, times: [None; 2] }.results());
    by_hand.or_else(|| Some(serde_json::from_slice::<Results<'_>>(body).ok()?.results)).or_else(|| without_raw_values(body))
}

/// The slowest way, for metadata that `RawValue` refuses: see [`json_parts`].
fn without_raw_values(body: &[u8]) -> Option<Vec<OneResult<'_>>> {
    #[derive(Deserialize)]
    struct Outline {
        order: Option<IgnoredAny>,
        problem: Option<IgnoredAny>,
        #[serde(default)]
        replayed: bool,
    }
    #[derive(Deserialize)]
    struct Outlines {
        results: Vec<Outline>,
    }
    let body = str::from_utf8(body).ok()?;
    let outlines = serde_json::from_str::<Outlines>(body).ok()?.results;
    let results = json_parts::items(json_parts::field(body, "results")?).zip(outlines).map(|(text, outline)| OneResult {
        order: outline.order.and_then(|_| json_parts::field(text, "order")),
        plain: None,
        problem: outline.problem.and_then(|_| json_parts::field(text, "problem")),
        replayed: outline.replayed,
    });
    Some(results.collect())
}

/// The fast parser for results. Each method consumes the start of `rest`, and returns `None` if the text lacks the exact expected form.
struct Reader<'a> {
    rest: &'a str,
    /// A cache of the last parsed `created_at` and `expires_at`, with their JSON. Orders of one log entry have the same times.
    times: [Option<(&'a str, Time)>; 2],
}

impl<'a> Reader<'a> {
    fn results(mut self) -> Option<Vec<OneResult<'a>>> {
        self.after(r#"{"results":["#)?;
        let mut results = Vec::with_capacity((self.rest.len() / USUAL_ITEM_BYTES).min(MAX_JOINED_CALLS));
        loop {
            let start = self.rest;
            results.push(self.plain_result().or_else(|| self.any_result(start))?);
            if self.after(",").is_none() {
                return (self.rest == "]}").then_some(results);
            }
        }
    }

    fn any_result(&mut self, start: &'a str) -> Option<OneResult<'a>> {
        let mut values = serde_json::Deserializer::from_str(start).into_iter();
        let result = values.next()?.ok()?;
        self.rest = start.get(values.byte_offset()..)?;
        Some(result)
    }

    fn plain_result(&mut self) -> Option<OneResult<'a>> {
        let start = self.after(r#"{"order":"#)?.rest;
        let plain = self.order()?;
        let json = self.since(start);
        self.after("}")?;
        Some(OneResult { order: Some(json), plain: Some(plain), problem: None, replayed: false })
    }

    fn order(&mut self) -> Option<Box<OrderInfo>> {
        let id = self.after(r#"{"id":"#)?.text()?;
        let status = match self.after(r#","status":"#)?.text()? {
            "held" => OrderStatus::Held,
            "confirmed" => OrderStatus::Confirmed,
            _ => return None,
        };
        let buyer = self.after(r#","buyer":"#)?.text()?;
        let mut lines = vec![self.after(r#","lines":["#)?.line()?];
        while self.after(",").is_some() {
            lines.push(self.line()?);
        }
        let created_at = self.after(r#"],"created_at":"#)?.time(0)?;
        let expires_at = if self.after(r#","expires_at":"#).is_some() { Some(self.time(1)?) } else { None };
        let (node, index) = (self.after(r#","node":"#)?.number()?, self.after(r#","index":"#)?.number()?);
        let mut order = Box::new(OrderInfo::new(id.to_owned(), status, buyer.to_owned(), lines, created_at, node, index));
        order.expires_at = expires_at;
        if self.after(r#","reference":"#).is_some() {
            order.reference = Some(self.text()?.to_owned());
        }
        if self.after(r#","metadata":"#).is_some() {
            // Assume that the first closing brace ends the metadata. If it does not, parsing fails here, and serde reads the result
            // instead.
            order.metadata = Some(parse_metadata(self.take(self.rest.find('}')? + 1)?).ok()?);
        }
        if self.after(r#","payment":"#).is_some() {
            order.payment = Some(self.text()?.to_owned());
        }
        if self.after(r#","paid":"#).is_some() {
            order.paid = Some(Box::new(self.paid()?));
        }
        self.after("}").map(|_| order)
    }

    fn paid(&mut self) -> Option<AmountPaid> {
        let amount = self.after(r#"{"amount":"#)?.number()?;
        let mut lines = vec![self.after(r#","lines":["#)?.priced_line()?];
        while self.after(",").is_some() {
            lines.push(self.priced_line()?);
        }
        self.after("]}").map(|_| AmountPaid::new(amount, lines))
    }

    fn priced_line(&mut self) -> Option<LineAmount> {
        let ((sku, quantity), amount) = (self.units()?, self.after(r#","amount":"#)?.number()?);
        self.after("}").map(|_| LineAmount::new(sku, quantity, amount))
    }

    fn line(&mut self) -> Option<LineInfo> {
        let (sku, quantity) = self.units()?;
        self.after("}").map(|_| LineInfo::new(sku, quantity))
    }

    /// Reads the start of a line.
    fn units(&mut self) -> Option<(&'a str, u32)> {
        Some((self.after(r#"{"sku":"#)?.text()?, self.after(r#","quantity":"#)?.number()?.try_into().ok()?))
    }

    fn time(&mut self, field: usize) -> Option<Time> {
        if let Some((json, time)) = self.times[field]
            && self.after(json).is_some()
        {
            return Some(time);
        }
        let (start, time) = (self.rest, Time::read(self.text()?).ok()?);
        self.times[field] = Some((self.since(start), time));
        Some(time)
    }

    fn text(&mut self) -> Option<&'a str> {
        let length = self.after("\"")?.rest.bytes().position(|byte| matches!(byte, b'"' | b'\\' | ..b' '))?;
        let text = self.take(length)?;
        self.after("\"").map(|_| text)
    }

    fn number(&mut self) -> Option<u64> {
        let digits = self.take(self.rest.bytes().take_while(u8::is_ascii_digit).count())?;
        digits.parse().ok().filter(|_| digits.len() == 1 || !digits.starts_with('0'))
    }

    #[allow(clippy::inline_always, reason = "a comparison with a constant then needs no call of memcmp")]
    #[inline(always)]
    fn after(&mut self, expected: &str) -> Option<&mut Self> {
        self.rest = self.rest.strip_prefix(expected)?;
        Some(self)
    }

    fn take(&mut self, bytes: usize) -> Option<&'a str> {
        let (taken, rest) = self.rest.split_at_checked(bytes)?;
        self.rest = rest;
        Some(taken)
    }

    /// Returns the text that was consumed since `start`, which is an earlier value of `self.rest`.
    fn since(&self, start: &'a str) -> &'a str {
        &start[..start.len() - self.rest.len()]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const BODY: &str = concat!(
        r#"{"results":[{"order":{"id":"a","status":"held","buyer":"a-buyer-with-a-long-name","lines":[{"sku":"Köln","quantity":4294967295},"#,
        r#"{"sku":"t","quantity":1}],"created_at":"2026-11-20T12:00:00.000Z","expires_at":"2026-11-20T12:10:00.000Z","node":0,"index":12,"#,
        r#""reference":"ref","metadata":{"a":"b","c":[1]}}},{"problem":{"status":409}},{"order":{"id":"b"},"replayed":true},"#,
        r#"{"order":{"id":"c","status":"confirmed","buyer":"","lines":[{"sku":"t","quantity":1}],"created_at":"2026-11-20T12:00:00.000Z","#,
        r#""node":1,"index":13,"payment":"p","paid":{"amount":10,"lines":[{"sku":"t","quantity":1,"amount":9}]}}}]}"#
    );

    fn assert_same_as_serde(body: &[u8]) {
        let (ours, serdes) = (split(body), serde_json::from_slice::<Results<'_>>(body).ok().map(|all| all.results));
        assert_eq!(ours.as_ref().map(Vec::len), serdes.as_ref().map(Vec::len), "{}", body.escape_ascii());
        for (ours, serdes) in ours.into_iter().flatten().zip(serdes.into_iter().flatten()) {
            assert_eq!((ours.order, ours.problem, ours.replayed), (serdes.order, serdes.problem, serdes.replayed));
            if let Some(plain) = ours.plain {
                assert_eq!(*plain, serde_json::from_str::<OrderInfo>(serdes.order.unwrap()).unwrap());
            }
        }
    }

    #[test]
    fn usual_orders_are_plain_also_beside_other_results() {
        let are_plain: Vec<_> = split(BODY.as_bytes()).unwrap().iter().map(|result| result.plain.is_some()).collect();
        assert_eq!(are_plain, [true, false, false, true]);
    }

    #[test]
    fn no_key_in_the_metadata_of_one_order_fails_the_others() {
        let odd = r#"{"id":"b","metadata":{"$serde_json::private::RawValue":"["}}"#;
        let body = BODY.replace(r#"{"id":"b"}"#, odd);
        let parts =
            |body| -> Vec<_> { split(body).unwrap().iter().map(|result| (result.order, result.problem, result.replayed)).collect() };
        let mut expected = parts(BODY.as_bytes());
        expected[2].0 = Some(odd);
        assert_eq!(parts(body.as_bytes()), expected);
    }

    #[test]
    fn a_response_with_any_byte_changed_added_or_removed_is_read_as_serde_reads_it() {
        for at in 0..=BODY.len() {
            let (start, rest) = BODY.as_bytes().split_at(at);
            assert_same_as_serde(start);
            for new in b"\"\\{}[],: \n\x1f019-+.ex\xff".chunks(1).chain([&b""[..]]) {
                assert_same_as_serde(&[start, new, rest].concat());
                assert_same_as_serde(&[start, new, rest.get(1..).unwrap_or_default()].concat());
            }
        }
    }
}
