//! Refuses what a call would ignore: a body that it does not take, parameters in the URL that it does not know, and `If-Match`.
//!
//! Ignoring input is dangerous: a caller who tries to limit a cancel to one unit in an unsupported way would cancel the whole order. Calls
//! that take parameters check them in `params.rs`.

use std::fmt;

use axum::body::Body;
use holdfast_api::ProblemType;
use http::header::IF_MATCH;
use http::{HeaderMap, Request};
use hyper::body::Body as _;
use serde::de::{DeserializeOwned, IgnoredAny, MapAccess, Visitor};
use serde::{Deserialize, Deserializer};

use super::body::{read, require_json};
use super::json::{self, escaped};
use crate::reply::Reply;
use crate::spec::Call;

/// The name of a parameter that makes a URL unique, so that no cache answers it. Its value is never read.
pub(crate) const CACHE_BUSTER: &str = "_";

/// Whether a request has a query, a body or entity tags, which its endpoint might ignore.
pub(crate) fn says_more(request: &Request<Body>) -> bool {
    request.uri().query().is_some() || !request.body().is_end_stream() || has_tags(request)
}

/// Whether `If-Match` names entity tags. `*` does not count, because it matches anything that exists.
pub(crate) fn has_tags(request: &Request<Body>) -> bool {
    request.headers().get_all(IF_MATCH).iter().any(|value| value != "*")
}

/// Refuses a request with a query, `If-Match` or a body that the endpoint `call` would ignore. Reads at most `limit` bytes of such a body.
pub(crate) async fn understood(call: &Call, request: Request<Body>, limit: usize) -> Result<Request<Body>, Reply> {
    if call.query.is_none() {
        check_query(request.uri().query().unwrap_or_default())?;
    }
    if call.method != "GET" && !call.takes_if_match() && has_tags(&request) {
        return Err(Reply::malformed_at("header/if-match", "This call takes no If-Match and would ignore it. Remove the header."));
    }
    if call.has_body() {
        return Ok(request);
    }
    let (head, body) = request.into_parts();
    match read(body, limit).await {
        Ok(bytes) => check_body(&bytes)?,
        Err(reply) if reply.kind == ProblemType::TooLarge => return Err(no_body("")),
        Err(reply) => return Err(reply),
    }
    Ok(Request::from_parts(head, Body::empty()))
}

/// Reads a body that may be left out.
pub(crate) async fn optional<T: DeserializeOwned + Default>(headers: &HeaderMap, body: Body, limit: usize) -> Result<T, Reply> {
    let bytes = read(body, limit).await?;
    if says_nothing(&bytes) {
        return Ok(T::default());
    }
    require_json(headers)?;
    json::parse(&bytes)
}

fn check_query(query: &str) -> Result<(), Reply> {
    let mut names = query.split('&').filter_map(|pair| pair.split('=').next());
    names.find(|name| !["", CACHE_BUSTER].contains(name)).map_or(Ok(()), |name| {
        let detail = format!("This call has no parameter \"{name:.64}\" and would ignore it. Remove it from the URL.");
        Err(Reply::malformed_at(format!("query/{name}"), detail))
    })
}

fn check_body(body: &[u8]) -> Result<(), Reply> {
    if says_nothing(body) {
        return Ok(());
    }
    let field = json::parse::<FirstField>(body).ok().and_then(|first| first.0);
    Err(no_body(&field.unwrap_or_default()))
}

/// Whether a body is empty, `null`, `{}` or `[]`. Some clients always send a body.
pub(crate) fn says_nothing(body: &[u8]) -> bool {
    is_absent(body) || matches!(body.trim_ascii(), [b'[', inside @ .., b']'] if inside.trim_ascii().is_empty())
}

/// Whether a body is empty, `null` or `{}`. `[]` does not count: a cancel without a body returns all units, and an empty list must not do
/// that.
pub(crate) fn is_absent(body: &[u8]) -> bool {
    match body.trim_ascii() {
        [] | b"null" => true,
        [b'{', inside @ .., b'}'] => inside.trim_ascii().is_empty(),
        _ => false,
    }
}

/// The alphabetically first field name of a JSON object. Parsing skips the values.
struct FirstField(Option<String>);

impl<'de> Deserialize<'de> for FirstField {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(Self(None))
    }
}

impl<'de> Visitor<'de> for FirstField {
    type Value = Self;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a map")
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut map: A) -> Result<Self, A::Error> {
        while let Some((field, IgnoredAny)) = map.next_entry::<String, _>()? {
            self.0 = self.0.into_iter().chain([field]).min();
        }
        Ok(self)
    }
}

/// The problem for an unexpected body. It names `field`, unless that is empty.
fn no_body(field: &str) -> Reply {
    if field.is_empty() {
        return Reply::malformed_at("", "This call takes no body and would ignore it. Send the request without one.");
    }
    let detail = format!("This call takes no \"{field:.64}\" and would ignore it. Send the request without a body.");
    Reply::malformed_at(format!("/{}", escaped(field)), detail)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_body_that_says_nothing_is_no_body() {
        for nothing in ["", " \r\n", "{}", " { } ", "null", "[]"] {
            assert!(check_body(nothing.as_bytes()).is_ok(), "{nothing}");
        }
        for (said, pointer) in [(r#"{"a/b":null}"#, "/a~1b"), ("[1]", ""), ("lines=1", ""), ("7", ""), ("{", ""), (r#"{"":1}"#, "")] {
            assert_eq!(check_body(said.as_bytes()).unwrap_err().problem.pointer.as_deref(), Some(pointer), "{said}");
        }
    }

    #[test]
    fn only_a_cache_buster_is_passed_over() {
        for nothing in ["", "_=1797622739427", "_", "&", "_=1&_=2&"] {
            assert!(check_query(nothing).is_ok(), "{nothing}");
        }
        for (query, pointer) in [("x", "query/x"), ("_=1&force=true", "query/force"), ("__=1", "query/__"), ("=1&y=2", "query/y")] {
            assert_eq!(check_query(query).unwrap_err().problem.pointer.as_deref(), Some(pointer), "{query}");
        }
    }
}
