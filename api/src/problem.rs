//! The body of every refusal and error: `application/problem+json` (RFC 9457).

use std::borrow::Cow;
use std::fmt;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::{OrderStatus, ProblemKind, ProblemType, Puzzle, Time};

/// What went wrong.
///
/// Each problem type has its own extension fields; the others are absent. Clients must tolerate unknown types and fields.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct Problem {
    /// The problem type as a URN.
    #[serde(rename = "type", default)]
    #[schema(value_type = String, example = "urn:holdfast:problem:sold-out")]
    pub urn: Cow<'static, str>,
    /// Short description of the problem type.
    #[serde(default)]
    #[schema(value_type = String)]
    pub title: Cow<'static, str>,
    /// The HTTP status.
    #[serde(default)]
    pub status: u16,
    /// What happened and what the caller can do, for people. Programs should use `type`.
    #[serde(default)]
    #[schema(value_type = String)]
    pub detail: Cow<'static, str>,
    /// Id of this problem. For internal errors, the node's log has an entry with it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub request_id: Option<String>,

    /// The SKU that the problem is about.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sku: Option<String>,
    /// `sold-out`: whether no order holds units that could come back by expiring.
    #[serde(rename = "final", default, skip_serializing_if = "Option::is_none")]
    pub is_final: Option<bool>,
    /// Log index at which the refusal was true.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub index: Option<u64>,
    /// Cluster time in milliseconds at which the refusal was true. Only in a batch; other answers carry it in the `Holdfast-Stamp` header.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stamp_ms: Option<u64>,
    /// `insufficient-stock`: units that are available, with those that a replacement brings. `not-together`: most seats that are free side by side.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub available: Option<u64>,
    /// `buyer-limit`: maximum number of units per buyer. `too-large`: maximum number of bytes. `more-than-left`: units of the SKU that the
    /// order has. `malformed` at `hold_ttl_ms`: longest hold in milliseconds. `forbidden`: the standing that the SKU asks for.
    /// `sale-rule`: most SKUs under the sale. `unknown-order` at `/any_age`: the cancel window in milliseconds.
    /// `chain-too-long`: most orders in a chain.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub limit: Option<u64>,
    /// `buyer-limit`: units that the buyer already has, held and confirmed together.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bought: Option<u64>,
    /// `not-open`, `closed`: when the sale starts or started, if that time is set. `presale-full`, `buyer-limit` of a presale: when it opens for everybody.
    /// `sale-rule`: when the last presale ends.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub opens_at: Option<Time>,
    /// `not-open`, `closed`: cluster time of the refusal. `overloaded`: cluster time at which the request arrived, if that was after its
    /// `Apply-Before`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub server_time: Option<Time>,
    /// `hold-expired`, and `order-state`, `order-stale` and `unknown-order` of a confirm: whether a shop that reads no `refund` must refund
    /// the payment.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refund_required: Option<bool>,
    /// `order-state`: the order's status.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub order_status: Option<OrderStatus>,
    /// `adjustment-refused`: units that can be removed now.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub takeable: Option<u64>,
    /// `in-line`: places that wait.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waiting: Option<u32>,
    /// `place-state`: id of the buyer's place.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub place: Option<String>,
    /// `version-stale`: the current version of the settings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<u64>,
    /// `malformed`, `idempotency-key-required`, `overloaded`: the part of the request that is wrong. A JSON pointer into the body, empty for the whole
    /// body; or `header/<name>`, `path`, `query` or `query/<name>`. `unknown-order`: `/any_age` if the cancel would succeed with that field.
    /// `seat-taken`, `unknown-seat`, `unknown-stop`, `no-plan`: the seat or stop in the request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pointer: Option<String>,
    /// The limit that refused the request: `buyer`, `address`, `key`, `one-at-a-time`, `standing`, `delay` or `buyer-share`.
    /// `sale-rule`: the rule of sales that the request breaks. `sku-active`: why the SKU cannot be retired.
    /// `buyer-limit`: `presale` if the limit is only that of a presale.
    /// `capacity`, `line-full`, `malformed`: the capacity that has no room, if that is the reason.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rule: Option<String>,
    /// `rate-limited`: work that takes this order past the limit, if the operator allows that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub puzzle: Option<Puzzle>,
    /// How long to wait before a retry, in milliseconds. The `Retry-After` header has the same time rounded up to seconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub retry_after_ms: Option<u64>,
}

impl Problem {
    /// A problem without extensions; set those through the public fields.
    ///
    /// `detail` says what happened and what the caller can do.
    pub fn new(kind: ProblemType, detail: impl Into<Cow<'static, str>>) -> Self {
        Self::of_kind(kind.into(), detail)
    }

    /// Like [`new`](Self::new), for every type that this build knows.
    pub fn of_kind(kind: ProblemKind, detail: impl Into<Cow<'static, str>>) -> Self {
        Self {
            urn: Cow::Borrowed(kind.urn()),
            title: Cow::Borrowed(kind.title()),
            status: kind.status(),
            detail: detail.into(),
            ..Self::default()
        }
    }

    /// The problem's type; `None` if this build does not know it.
    pub fn any_kind(&self) -> Option<ProblemKind> {
        ProblemKind::from_urn(&self.urn)
    }

    /// The problem's type, if release 0.2.0 had it. See [`any_kind`](Self::any_kind).
    pub fn kind(&self) -> Option<ProblemType> {
        ProblemType::from_urn(&self.urn)
    }

    /// See [`ProblemType::retry_may_help`]. For an unknown type, the status decides.
    pub fn retry_may_help(&self) -> bool {
        self.any_kind().map_or_else(|| self.status == 429 || self.status >= 500, ProblemKind::retry_may_help)
    }

    /// See [`ProblemType::certainly_no_effect`]. For an unknown type, only a 4xx status guarantees it.
    pub fn certainly_no_effect(&self) -> bool {
        self.any_kind().map_or_else(|| (400..500).contains(&self.status), ProblemKind::certainly_no_effect)
    }
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", if self.title.is_empty() { &self.urn } else { &self.title })?;
        if !self.detail.is_empty() {
            write!(f, ": {}", self.detail)?;
        }
        Ok(())
    }
}

impl std::error::Error for Problem {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_problem_carries_only_the_extensions_it_has() {
        let problem = Problem {
            sku: Some("tee-m".into()),
            is_final: Some(true),
            index: Some(7),
            ..Problem::new(ProblemType::SoldOut, "Nothing is left of tee-m.")
        };
        let text = concat!(
            r#"{"type":"urn:holdfast:problem:sold-out","title":"Sold out","status":409,"#,
            r#""detail":"Nothing is left of tee-m.","sku":"tee-m","final":true,"index":7}"#
        );
        assert_eq!(serde_json::to_string(&problem).unwrap(), text);
        assert_eq!(serde_json::from_str::<Problem>(text).unwrap(), problem);
    }

    #[test]
    fn every_type_round_trips() {
        for kind in ProblemKind::all() {
            let text = serde_json::to_string(&Problem::of_kind(kind, "because")).unwrap();
            let read: Problem = serde_json::from_str(&text).unwrap();
            assert_eq!((read.any_kind(), read.kind()), (Some(kind), kind.released()));
            assert_eq!(read.status, kind.status());
            assert_eq!(read.retry_may_help(), kind.retry_may_help());
            assert_eq!(read.certainly_no_effect(), kind.certainly_no_effect());
        }
    }

    #[test]
    fn an_unknown_type_is_judged_by_its_status() {
        let read = |status: u16| -> Problem {
            serde_json::from_str(&format!(r#"{{"type":"urn:holdfast:problem:new","status":{status},"extra":[]}}"#)).unwrap()
        };
        for (status, retry, no_effect) in [(409, false, true), (429, true, true), (500, true, false), (503, true, false)] {
            let problem = read(status);
            assert_eq!(problem.kind(), None);
            assert_eq!((problem.retry_may_help(), problem.certainly_no_effect()), (retry, no_effect), "{status}");
        }
    }
}
