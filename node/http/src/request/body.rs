//! Reads request bodies and checks the headers that belong to them.

use std::borrow::Cow;

use axum::body::{Body, HttpBody as _};
use axum::extract::Request;
use bytes::{Buf, Bytes};
use holdfast_api::{ProblemType, headers, parse_key};
use holdfast_node_listen::{BodyTimedOut, MemoryFull};
use http::HeaderMap;
use http::header::{CONTENT_ENCODING, CONTENT_TYPE};
use http_body_util::{BodyExt, LengthLimitError, Limited};

use crate::reply::Reply;

/// Refuses a body that is not declared as JSON, or that is compressed.
pub(crate) fn require_json(headers: &HeaderMap) -> Result<(), Reply> {
    if headers.get_all(CONTENT_ENCODING).iter().any(|coding| !coding.as_bytes().trim_ascii().eq_ignore_ascii_case(b"identity")) {
        return Err(Reply::new(ProblemType::NotJson, "The body has a Content-Encoding. Send it as plain JSON."));
    }
    match headers.get(CONTENT_TYPE) {
        Some(value) if is_json(value.as_bytes()) => Ok(()),
        _ => Err(Reply::new(ProblemType::NotJson, "The body is not declared as JSON. Send it with Content-Type: application/json.")),
    }
}

/// Whether a content type is JSON.
pub(crate) fn is_json(content_type: &[u8]) -> bool {
    content_type.split(|&b| b == b';').next().unwrap_or_default().trim_ascii().eq_ignore_ascii_case(b"application/json")
}

/// Reads the headers of a request and its JSON body of at most `limit` bytes.
pub(crate) async fn receive(request: Request, limit: usize) -> Result<(HeaderMap, Bytes), Reply> {
    let (head, content) = request.into_parts();
    require_json(&head.headers)?;
    let bytes = read(content, limit).await?;
    Ok((head.headers, bytes))
}

/// The UTF-8 byte order mark, which some Windows tools write before text.
const BYTE_ORDER_MARK: &[u8] = b"\xef\xbb\xbf";

/// Reads a body of at most `limit` bytes, without its byte order mark.
pub(crate) async fn read(body: Body, limit: usize) -> Result<Bytes, Reply> {
    let mut bytes = read_as_sent(body, limit).await?;
    if bytes.starts_with(BYTE_ORDER_MARK) {
        bytes.advance(BYTE_ORDER_MARK.len());
    }
    Ok(bytes)
}

/// Reads a body of at most `limit` bytes.
pub(crate) async fn read_as_sent(body: Body, limit: usize) -> Result<Bytes, Reply> {
    match gather(Limited::new(body, limit)).await {
        Ok(bytes) => Ok(bytes),
        Err(error) if is_caused_by::<LengthLimitError>(&*error) => Err(too_large(limit)),
        Err(error) if is_caused_by::<BodyTimedOut>(&*error) => {
            Err(Reply::malformed_at("", "The body did not arrive in time. Send the request again."))
        }
        Err(error) if is_caused_by::<MemoryFull>(&*error) => Err(Reply::new(ProblemType::Overloaded, MemoryFull.to_string())),
        Err(_) => Err(Reply::malformed_at("", "The body is shorter than declared. Send the request again.")),
    }
}

/// Reads and discards up to `limit` bytes. Many clients read the response only after they have sent their whole body.
pub(crate) async fn discard(body: Body, limit: usize) {
    let mut body = Limited::new(body, limit);
    while let Some(Ok(_)) = body.frame().await {}
}

/// Collects a body by copying each chunk as it arrives. Keeping a chunk would keep its whole read buffer alive. A body sent byte by byte
/// would then take thousands of times the memory that the listener counts.
async fn gather(mut body: Limited<Body>) -> Result<Bytes, axum::BoxError> {
    let mut bytes = Vec::new();
    while let Some(frame) = body.frame().await {
        let Ok(piece) = frame?.into_data() else { continue };
        if bytes.is_empty() && body.is_end_stream() {
            return Ok(piece);
        }
        bytes.extend_from_slice(&piece);
    }
    // Free the spare capacity, which the listener's memory limit does not count.
    bytes.shrink_to_fit();
    Ok(bytes.into())
}

/// Whether `error` or any of its sources has the type `E`. The sources matter, because axum's `Body` wraps the listener's errors.
fn is_caused_by<E: std::error::Error + 'static>(error: &(dyn std::error::Error + 'static)) -> bool {
    std::iter::successors(Some(error), |error| error.source()).any(<dyn std::error::Error>::is::<E>)
}

fn too_large(limit: usize) -> Reply {
    Reply::new(ProblemType::TooLarge, format!("The body may have at most {limit} bytes. Send a smaller one."))
        .with(|problem| problem.limit = Some(limit as u64))
}

/// The `pointer` of a problem about the header `Idempotency-Key`.
const KEY: &str = "header/idempotency-key";

/// Reads the idempotency key, which the call requires.
pub(crate) fn require_key(headers: &HeaderMap) -> Result<Cow<'_, str>, Reply> {
    let mut values = headers.get_all(headers::IDEMPOTENCY_KEY).iter();
    match (values.next(), values.next()) {
        (Some(value), None) => {
            parse_key(value.as_bytes()).map_err(|error| Reply::malformed_at(KEY, format!("The Idempotency-Key {error}.")))
        }
        (None, _) => Err(Reply::new(
            ProblemType::IdempotencyKeyRequired,
            "The Idempotency-Key is missing. Send 1 to 255 visible ASCII characters: a new key for each purchase or change, and the same key for its retries.",
        )
        .with(|problem| problem.pointer = Some(KEY.to_owned()))),
        (Some(_), Some(_)) => Err(Reply::malformed_at(KEY, "The request has several Idempotency-Key headers. Send only one.")),
    }
}

/// The value of `Apply-Before`.
pub(crate) fn apply_before(headers: &HeaderMap) -> Option<&[u8]> {
    headers.get(headers::APPLY_BEFORE).map(http::HeaderValue::as_bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn headers(name: &'static str, values: &[&'static str]) -> HeaderMap {
        values.iter().map(|value| (http::HeaderName::from_static(name), http::HeaderValue::from_static(value))).collect()
    }

    #[test]
    fn only_json_is_json() {
        for good in ["application/json", "Application/JSON; charset=utf-8", " application/json ;x=1"] {
            assert!(require_json(&headers("content-type", &[good])).is_ok(), "{good}");
        }
        for bad in ["", "text/plain", "application/jsonp", "application/json-patch+json", "application/x-www-form-urlencoded"] {
            assert_eq!(require_json(&headers("content-type", &[bad])).unwrap_err().kind, ProblemType::NotJson, "{bad}");
        }
        assert_eq!(require_json(&HeaderMap::new()).unwrap_err().kind, ProblemType::NotJson);
    }

    #[test]
    fn a_compressed_body_is_refused() {
        let compressed = |coding: &'static str| {
            let mut headers = headers("content-type", &["application/json"]);
            headers.insert(CONTENT_ENCODING, http::HeaderValue::from_static(coding));
            require_json(&headers)
        };
        assert!(compressed("identity").is_ok() && compressed(" Identity ").is_ok());
        for bad in ["gzip", "br", "identity, gzip", "", "deflate"] {
            assert_eq!(compressed(bad).unwrap_err().kind, ProblemType::NotJson, "{bad}");
        }
    }

    #[test]
    fn one_key_is_required() {
        assert_eq!(require_key(&headers("idempotency-key", &["\"a b\""])).unwrap_err().kind, ProblemType::Malformed);
        assert_eq!(require_key(&headers("idempotency-key", &["a", "b"])).unwrap_err().kind, ProblemType::Malformed);
        assert_eq!(require_key(&HeaderMap::new()).unwrap_err().kind, ProblemType::IdempotencyKeyRequired);
        assert_eq!(require_key(&headers("idempotency-key", &["\"k\""])).unwrap(), "k");
    }

    #[tokio::test]
    async fn a_body_over_the_limit_is_too_large() {
        assert_eq!(read(Body::from("12345"), 5).await.unwrap(), "12345");
        assert_eq!(read(Body::from("\u{feff}{}"), 5).await.unwrap(), "{}");
        assert_eq!(read(Body::from("123456"), 5).await.unwrap_err().kind, ProblemType::TooLarge);
        let bounded_before = Body::new(Limited::new(Body::from("123456"), 3));
        assert_eq!(read(bounded_before, 100).await.unwrap_err().kind, ProblemType::TooLarge, "by the listener");
    }

    #[tokio::test]
    async fn no_piece_of_a_body_keeps_its_read_buffer() {
        let buffer = Bytes::from(vec![b'x'; 8_192]);
        let pieces = (0..3).map(move |_| if buffer.is_unique() { Ok(buffer.slice(..1)) } else { Err("an earlier piece is kept") });
        assert_eq!(read(Body::from_stream(futures_util::stream::iter(pieces)), 5).await.unwrap(), "xxx");
    }

    #[tokio::test]
    async fn a_body_that_finds_no_memory_may_be_repeated() {
        let full = futures_util::stream::iter([Err::<Bytes, _>(MemoryFull)]);
        assert_eq!(read(Body::from_stream(full), 5).await.unwrap_err().kind, ProblemType::Overloaded);
    }

    #[tokio::test]
    async fn a_late_body_is_refused_as_such() {
        let late = futures_util::stream::iter([Err::<Bytes, _>(BodyTimedOut)]);
        let refused = read(Body::from_stream(late), 5).await.unwrap_err();
        assert!(refused.problem.detail.contains("in time"), "{refused:?}");
    }
}
