//! A problem as an HTTP answer.

use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use holdfast_api::{Problem, ProblemKind, ProblemType, RefundRecord, headers};
use holdfast_inventory::{LogIndex, Stamp};
use http::header::{CACHE_CONTROL, CONTENT_TYPE, RETRY_AFTER, WWW_AUTHENTICATE};
use http::{HeaderName, HeaderValue, StatusCode};
use serde::Serialize;

use super::reroute::NotSelling;
use super::{NO_STORE, direct};
use crate::digits::put_number;
use crate::throttle::Allowance;

const REQUEST_ID: HeaderName = HeaderName::from_static(headers::REQUEST_ID);
const STAMP: HeaderName = HeaderName::from_static(headers::HOLDFAST_STAMP);
const PROBLEM_JSON: HeaderValue = HeaderValue::from_static(headers::PROBLEM_JSON);

/// The `pointer` of a problem about the header `Apply-Before`.
pub(crate) const APPLY_BEFORE_POINTER: &str = "header/apply-before";

/// The `rule` of a problem that refuses a buyer who has too many requests, streams or long polls open.
pub(crate) const BUYER_SHARE: &str = "buyer-share";

/// The authentication scheme in `WWW-Authenticate` (RFC 6750).
const BEARER: &str = "Bearer";

/// Most problems fit in this many bytes.
const USUAL_BYTES: usize = 384;

/// A problem as an HTTP answer.
#[derive(Clone, Debug)]
pub(crate) struct Reply {
    /// The problem's type.
    pub(crate) kind: ProblemKind,
    /// The body.
    pub(crate) problem: Box<Problem>,
    /// For a definite refusal: the cluster time of the state that it is based on.
    pub(crate) stamp: Option<Stamp>,
    /// For `rate-limited`: the exhausted limit, from which the `RateLimit` headers are made.
    pub(crate) allowance: Option<Allowance>,
    /// Whether the request failed only because this node is drained, stopping or starting.
    pub(crate) is_not_selling: bool,
    /// For a refused confirm: the refund that is due. It is a field of the body, for which [`Problem`] has no room.
    pub(crate) refund: Option<Box<RefundRecord>>,
}

#[derive(Serialize)]
struct WithRefund<'a> {
    #[serde(flatten)]
    problem: &'a Problem,
    refund: &'a RefundRecord,
}

impl Reply {
    /// A problem without optional fields. `detail` says what happened and what the caller can do.
    pub(crate) fn new(kind: impl Into<ProblemKind>, detail: impl Into<std::borrow::Cow<'static, str>>) -> Self {
        let kind = kind.into();
        let is_not_selling = kind.released() == Some(ProblemType::Draining);
        Self { kind, problem: Box::new(Problem::of_kind(kind, detail)), stamp: None, allowance: None, is_not_selling, refund: None }
    }

    /// The problem for a request that arrives while the node is still starting.
    pub(crate) fn starting() -> Self {
        let detail = "This node is starting. The request had no effect. Repeat it, here or at another node.";
        Self { is_not_selling: true, ..Self::new(ProblemType::Stale, detail) }
    }

    /// The problem for a request that must wait until a restored cluster has caught up.
    pub(crate) fn catching_up() -> Self {
        let detail = "The cluster was restored from a backup, and is catching up. The request had no effect. Repeat it later.";
        Self::new(ProblemKind::CatchingUp, detail)
    }

    /// A malformed request; `pointer` is the faulty part: see [`Problem::pointer`].
    pub(crate) fn malformed_at(pointer: impl Into<String>, detail: impl Into<String>) -> Self {
        Self::new(ProblemType::Malformed, detail.into()).with(|problem| problem.pointer = Some(pointer.into()))
    }

    /// No SKU has this name.
    pub(crate) fn unknown_sku(name: &str) -> Self {
        Self::new(ProblemType::UnknownSku, no_such_sku(name)).with(|problem| problem.sku = Some(name.to_owned()))
    }

    /// No order has this id.
    pub(crate) fn unknown_order() -> Self {
        Self::new(ProblemType::UnknownOrder, "This order does not exist. Check the id.")
    }

    /// A defect of the node, logged with the request id.
    pub(crate) fn internal() -> Self {
        Self::new(
            ProblemType::Internal,
            "The node failed to answer. Repeat the request with the same key, and report the request id to the operator.",
        )
    }

    /// The problem's label in metrics, usually its type. An expired deadline and a buyer's concurrency limit get their own labels, so that
    /// they do not look like overload.
    pub(crate) fn counted_as(&self) -> &'static str {
        match self.kind.released() {
            Some(ProblemType::Overloaded) if self.problem.pointer.as_deref() == Some(APPLY_BEFORE_POINTER) => "apply-before-passed",
            Some(ProblemType::Overloaded) if self.problem.rule.as_deref() == Some(BUYER_SHARE) => BUYER_SHARE,
            _ => self.kind.name(),
        }
    }

    /// Sets optional fields of the problem.
    #[must_use]
    pub(crate) fn with(mut self, set: impl FnOnce(&mut Problem)) -> Self {
        set(&mut self.problem);
        self
    }

    /// Prefixes the problem's JSON pointer with `at`, if it points into the body.
    #[must_use]
    pub(crate) fn within(self, at: &str) -> Self {
        self.with(|problem| {
            if let Some(pointer) = problem.pointer.as_mut().filter(|pointer| pointer.starts_with('/')) {
                pointer.insert_str(0, at);
            }
        })
    }

    /// Sets the log index and cluster time of the state that the problem is based on.
    #[must_use]
    pub(crate) fn at(mut self, index: LogIndex, stamp: Stamp) -> Self {
        self.problem.index = Some(index.0);
        self.stamp = Some(stamp);
        self
    }

    /// Sets `retry_after_ms` if a retry may help, with a random extra wait derived from `jitter`. A problem from a rate limit keeps its
    /// own, exact time, and `overloaded` and `capacity` may bring their own least time.
    #[must_use]
    pub(crate) fn with_retry_after(mut self, jitter: u16) -> Self {
        if let Some(least) = least_wait_ms(self.kind).filter(|_| self.allowance.is_none()) {
            let may_bring = matches!(self.kind.released(), Some(ProblemType::Overloaded | ProblemType::Capacity));
            let least = self.problem.retry_after_ms.filter(|_| may_bring).unwrap_or(least);
            self.problem.retry_after_ms = Some(least + least * u64::from(jitter) / u64::from(u16::MAX));
        }
        self
    }

    /// The status of the HTTP answer.
    pub(crate) fn status(&self) -> StatusCode {
        StatusCode::from_u16(self.kind.status()).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR)
    }

    /// Appends the body as JSON.
    pub(crate) fn write_body(&self, out: &mut Vec<u8>) {
        // Serializing text and numbers into memory cannot fail.
        let written = match &self.refund {
            Some(refund) => serde_json::to_writer(&mut *out, &WithRefund { problem: &self.problem, refund }),
            None => serde_json::to_writer(&mut *out, &self.problem),
        };
        if written.is_err() {
            out.clear();
        }
    }

    /// Appends the headers that [`into_response`](Self::into_response) sets, except the request id. Each is preceded by a line break.
    pub(crate) fn write_head(&self, last: bool, out: &mut Vec<u8>) {
        let mut field = |name: &HeaderName, write: &dyn Fn(&mut Vec<u8>)| {
            out.extend_from_slice(b"\r\n");
            out.extend_from_slice(name.as_str().as_bytes());
            out.extend_from_slice(b": ");
            write(out);
        };
        field(&CONTENT_TYPE, &|out| out.extend_from_slice(headers::PROBLEM_JSON.as_bytes()));
        field(&CACHE_CONTROL, &|out| out.extend_from_slice(NO_STORE.as_bytes()));
        if let Some(wait) = self.retry_after_seconds() {
            field(&RETRY_AFTER, &|out| put_number(out, wait));
        }
        if let Some(stamp) = self.stamp {
            field(&STAMP, &|out| put_number(out, stamp.0));
        }
        if self.status() == StatusCode::UNAUTHORIZED {
            field(&WWW_AUTHENTICATE, &|out| out.extend_from_slice(BEARER.as_bytes()));
        }
        if let Some(allowance) = self.allowance {
            allowance.write_head(out);
        }
        direct::write_head(last, out);
    }

    fn retry_after_seconds(&self) -> Option<u64> {
        self.problem.retry_after_ms.map(|wait| wait.div_ceil(1000))
    }

    /// The HTTP answer.
    pub(crate) fn into_response(self) -> Response {
        let mut body = Vec::with_capacity(USUAL_BYTES);
        self.write_body(&mut body);
        let mut response = Bytes::from(body).into_response();
        *response.status_mut() = self.status();
        let headers = response.headers_mut();
        headers.insert(CONTENT_TYPE, PROBLEM_JSON);
        headers.insert(CACHE_CONTROL, HeaderValue::from_static(NO_STORE));
        if let Some(wait) = self.retry_after_seconds() {
            headers.insert(RETRY_AFTER, HeaderValue::from(wait));
        }
        if let Some(stamp) = self.stamp {
            headers.insert(STAMP, HeaderValue::from(stamp.0));
        }
        if let Some(id) = self.problem.request_id.as_deref().and_then(|id| HeaderValue::from_str(id).ok()) {
            headers.insert(REQUEST_ID, id);
        }
        if self.status() == StatusCode::UNAUTHORIZED {
            headers.insert(WWW_AUTHENTICATE, HeaderValue::from_static(BEARER));
        }
        if let Some(allowance) = self.allowance {
            allowance.set_headers(headers);
        }
        direct::mark(headers);
        if self.is_not_selling {
            response.extensions_mut().insert(NotSelling);
        }
        response
    }
}

/// The detail of `unknown-sku`.
pub(crate) fn no_such_sku(name: &str) -> String {
    // A name that still has percent escapes after decoding was probably encoded twice.
    let is_encoded = name.as_bytes().windows(3).any(|part| part[0] == b'%' && part[1..].iter().all(u8::is_ascii_hexdigit));
    let hint = if is_encoded { "In a URL, percent-encode it only once" } else { "Check the name" };
    format!("There is no SKU \"{name}\". {hint}.")
}

/// The shortest wait before a retry after this type of problem, in milliseconds. Jitter at most doubles it. `None` if no wait is advised.
fn least_wait_ms(kind: ProblemKind) -> Option<u64> {
    // A catch-up takes minutes, so clients should not spend their retries on it.
    if kind == ProblemKind::CatchingUp {
        return Some(15_000);
    }
    match kind.released()? {
        ProblemType::Refilling => Some(100),
        ProblemType::KeyInProgress | ProblemType::OneAtATime => Some(200),
        ProblemType::NoLeader | ProblemType::Overloaded | ProblemType::Stale | ProblemType::OutcomeUnknown => Some(500),
        ProblemType::Draining | ProblemType::Internal | ProblemType::RateLimited => Some(1_000),
        ProblemType::Capacity => Some(30_000),
        _ => None,
    }
}
