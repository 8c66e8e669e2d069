//! The headers of answers, as the `OpenAPI` document describes them.

use std::collections::BTreeMap;

use holdfast_api::{ProblemType, paths};
use utoipa::openapi::header::HeaderBuilder;
use utoipa::openapi::{Object, Ref, RefOr, ResponseBuilder, Type, header};

use super::calls::Call;

/// Name, type of the value, and description.
type Header = (&'static str, Type, &'static str);

const CACHE_CONTROL: Header = ("Cache-Control", Type::String, "How long a cache may answer instead of a node. Mostly `no-store`.");
const ETAG: Header =
    ("ETag", Type::String, "Changes with the body. Begins with the version of the settings, which `If-Match` is compared with.");
const LOCATION: Header = ("Location", Type::String, "Path of what the request created.");
const LINK: Header = ("Link", Type::String, "Path of the next page, with `rel=\"next\"`. Absent on the last page.");
const STAMP: Header = (
    "Holdfast-Stamp",
    Type::Integer,
    "Cluster time in milliseconds at which a definite answer was true. A batch has the lowest of its definite answers.",
);
const REPLAYED: Header =
    ("Idempotency-Replayed", Type::String, "`true` if an earlier request with the same key did what this one asks for.");
const RETRY_AFTER: Header = ("Retry-After", Type::Integer, "Seconds to wait before a retry.");
const REQUEST_ID: Header = ("X-Request-Id", Type::String, "The `request_id` of the problem.");

const WWW_AUTHENTICATE: Header = ("WWW-Authenticate", Type::String, "`Bearer`: how to send a key or a token.");

const RATE_LIMIT: Header = (
    "RateLimit",
    Type::String,
    "The tightest limit on orders, how many it leaves, and the seconds until it is one more: `\"buyer\";r=3;t=6`.",
);
const RATE_POLICY: Header = ("RateLimit-Policy", Type::String, "Orders and seconds of that limit: `\"buyer\";q=10;w=60`.");

const ALL: [Header; 11] =
    [RATE_LIMIT, RATE_POLICY, CACHE_CONTROL, ETAG, LOCATION, LINK, STAMP, REPLAYED, RETRY_AFTER, REQUEST_ID, WWW_AUTHENTICATE];

/// Every header, for the document's components.
pub(super) fn components() -> BTreeMap<String, RefOr<header::Header>> {
    let described = |(name, kind, description): Header| {
        let header = HeaderBuilder::new().schema(Some(Object::with_type(kind))).description(Some(description)).build();
        (name.to_owned(), RefOr::T(header))
    };
    ALL.into_iter().map(described).collect()
}

/// Adds the headers of a call's success.
pub(super) fn of_success(response: ResponseBuilder, call: &Call) -> ResponseBuilder {
    let mut headers = vec![CACHE_CONTROL];
    if ["Sku", "SkuList", "Audit", "Availability", "Order", "OrderList", "BatchAnswer", "Board", "Place"].contains(&call.answer)
        || call.status == 204
    {
        headers.push(STAMP);
    }
    match call.answer {
        "Sku" => headers.push(ETAG),
        "SkuList" | "OrderList" => headers.push(LINK),
        _ => {}
    }
    if call.method == "POST" && [paths::ORDERS, paths::ORDERS_BATCH, paths::LINE].contains(&call.path) {
        headers.extend([RATE_LIMIT, RATE_POLICY]);
    }
    if [201, 202].contains(&call.status) && call.answer != "GivenKey" {
        headers.push(LOCATION);
    }
    if call.method == "POST" && [paths::ORDERS, paths::ADJUSTMENTS, paths::RELEASE, paths::CANCEL].contains(&call.path) {
        headers.push(REPLAYED);
    }
    add(response, &headers)
}

/// Adds the headers of a problem of one of these types.
pub(super) fn of_problem<'a>(response: ResponseBuilder, kinds: &(impl Iterator<Item = &'a ProblemType> + Clone)) -> ResponseBuilder {
    let mut headers = vec![CACHE_CONTROL, REQUEST_ID, STAMP];
    headers.extend(kinds.clone().any(|kind| kind.retry_may_help()).then_some(RETRY_AFTER));
    headers.extend(kinds.clone().any(|kind| *kind == ProblemType::Unauthorized).then_some(WWW_AUTHENTICATE));
    if kinds.clone().any(|kind| *kind == ProblemType::RateLimited) {
        headers.extend([RATE_LIMIT, RATE_POLICY]);
    }
    add(response, &headers)
}

fn add(response: ResponseBuilder, headers: &[Header]) -> ResponseBuilder {
    headers.iter().fold(response, |response, (name, ..)| response.header_ref(*name, Ref::new(format!("#/components/headers/{name}"))))
}
