//! Parses HTTP responses into the form that a `History` records.

use holdfast_api::{AvailabilityInfo, OrderInfo, Problem, ProblemType, SkuInfo};

use super::call::{Asked, Content, Heard};
use super::names::Names;

/// An answer as it was received.
#[derive(Clone, Copy, Debug)]
pub struct Answer<'a> {
    /// The status code.
    pub status: u16,
    /// Whether it had the header `Idempotency-Replayed: true`.
    pub replayed: bool,
    /// The body.
    pub body: &'a [u8],
}

/// A parsed answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Read {
    /// The response in the form that a `History` records.
    pub heard: Heard,
    /// The order's id, if the response is an order.
    pub order: Option<String>,
    /// Describes a breach of the API contract or an internal error, if any. An unparsable response is described here, and counts as no
    /// response.
    pub oddity: Option<String>,
}

impl Answer<'_> {
    /// Parses the answer to a call.
    pub fn read(&self, asked: Asked, names: &mut Names) -> Read {
        let read = match (self.status, asked) {
            (200 | 201, Asked::Order { .. } | Asked::Step { .. } | Asked::Read { .. }) => self.order(names),
            (200, Asked::Look { .. }) => self
                .json::<AvailabilityInfo>()
                .map(|read| Read::of(Heard::Available { index: read.index, available: read.available, held: read.held })),
            (200 | 201, Asked::Adjust { .. }) => self.json::<SkuInfo>().map(|sku| Read::of(Heard::Adjusted { index: sku.index })),
            _ => self.problem(names),
        };
        read.unwrap_or_else(|| {
            let oddity = format!("status {} with {}", self.status, String::from_utf8_lossy(self.body));
            Read { oddity: Some(oddity), ..Read::of(Heard::Nothing) }
        })
    }

    fn json<T: serde::de::DeserializeOwned>(&self) -> Option<T> {
        serde_json::from_slice(self.body).ok()
    }

    fn order(&self, names: &mut Names) -> Option<Read> {
        let order: OrderInfo = self.json()?;
        let content = Some(Content::of(&order));
        let heard =
            Heard::Order { id: names.number(&order.id), index: order.index, status: order.status, replayed: self.replayed, content };
        let keeps_text = !order.erased || order.reference.is_some() || order.metadata.is_some() || order.payment.is_some();
        let oddity = (order.buyer.is_empty() && keeps_text).then(|| format!("an order without a buyer is not wholly erased: {order:?}"));
        Some(Read { order: Some(order.id), oddity, heard })
    }

    fn problem(&self, names: &mut Names) -> Option<Read> {
        let parsed: Problem = self.json()?;
        let problem = parsed.any_kind().filter(|kind| kind.status() == self.status)?;
        let oddity = (problem == ProblemType::Internal).then(|| format!("an internal error: {parsed}"));
        let sku = parsed.sku.as_deref().map(|sku| names.number(sku));
        let is_final = parsed.is_final.unwrap_or(false);
        let heard = Heard::refusal(problem, sku, parsed.index, parsed.available, is_final)?;
        Some(Read { oddity, ..Read::of(heard) })
    }
}

impl Read {
    fn of(heard: Heard) -> Self {
        Self { heard, order: None, oddity: None }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::oracle::History;

    fn read(status: u16, body: &str) -> Read {
        let mut history = History::default();
        let (key, buyer) = (history.names.number("k"), history.names.number("ann"));
        let asked = Asked::Order { key, body: history.body(buyer, &[], false), apply_before: None };
        Answer { status, replayed: false, body: body.as_bytes() }.read(asked, &mut history.names)
    }

    #[test]
    fn problems_are_read_and_defects_and_nonsense_are_odd() {
        let sold_out = r#"{"type":"urn:holdfast:problem:sold-out","status":409,"sku":"tee","index":7,"final":true}"#;
        let parsed = read(409, sold_out);
        assert!(matches!(parsed.heard, Heard::Refused { problem: ProblemType::SoldOut, index: Some(7), is_final: true, .. }));
        assert_eq!(parsed.oddity, None);
        let full = read(409, r#"{"type":"urn:holdfast:problem:presale-full","status":409,"sku":"tee","index":7}"#);
        assert!(full.heard.is_final_no() && full.heard.problem() == Some(holdfast_api::ProblemKind::PresaleFull));
        let waits = read(503, r#"{"type":"urn:holdfast:problem:catching-up","status":503}"#);
        assert!(waits.oddity.is_none() && !waits.heard.is_final_no() && !waits.heard.may_have_had_effect());
        assert!(read(503, sold_out).oddity.is_some(), "another status than its type's");
        assert!(read(500, r#"{"type":"urn:holdfast:problem:internal","status":500}"#).oddity.is_some());
        let erased = r#""id":"a","status":"confirmed","buyer":"","lines":[],"created_at":"2026-01-01T00:00:00.000Z","node":1,"index":7"#;
        let is_odd = |more: &str| read(200, &format!("{{{erased}{more}}}")).oddity.is_some();
        assert_eq!([r#","erased":true"#, "", r#","erased":true,"payment":"card-7""#].map(is_odd), [false, true, true]);
        let parsed = read(201, r#"{"id":"a"}"#);
        assert_eq!((parsed.heard, parsed.oddity.is_some()), (Heard::Nothing, true));
    }
}
