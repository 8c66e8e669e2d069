//! Parses *plain* requests: those that the loop in `serving` handles without hyper.
//!
//! A request is plain if its end is known from its head, and short enough to wait for in memory: HTTP/1.1, at most one `Content-Length`,
//! and nothing that changes how the body or the connection is read. Every ordinary call is plain. Chunked bodies, `Expect`, `Upgrade`,
//! HTTP/1.0, large batches and all malformed heads stay with hyper. Both use the same parser, so they accept the same heads.

use axum::body::{Body, Bytes};
use http::header::{CONNECTION, CONTENT_LENGTH, EXPECT, TE, TRAILER, TRANSFER_ENCODING, UPGRADE};
use http::{HeaderMap, HeaderName, HeaderValue, Method, Request, Uri, Version};

use crate::limits::{MAX_PLAIN_BODY_BYTES, MAX_PLAIN_HEAD_BYTES, MAX_PLAIN_HEADERS};
use crate::{ListenConfig, Parsed};

/// Bytes of a header field besides its name and value.
const FIELD_BYTES: usize = ": \r\n".len();
/// Bytes of a head besides its fields and the target: the longest method, the version and the line ends.
const REQUEST_LINE_BYTES: usize = "OPTIONS  HTTP/1.1\r\n\r\n".len();

/// A plain request with its whole body.
#[derive(Debug)]
pub(crate) struct PlainRequest {
    pub(crate) request: Request<Body>,
    /// Whether the client asks to close the connection after the answer.
    pub(crate) is_last: bool,
}

/// The length of a request's body, and whether the connection closes afterwards.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Framing {
    /// Length of the body, in bytes.
    length: usize,
    is_last: bool,
}

/// Parses the request at the start of `bytes`.
pub(crate) fn read(bytes: &[u8], config: &ListenConfig) -> Parsed<Box<PlainRequest>> {
    let mut fields = [httparse::EMPTY_HEADER; MAX_PLAIN_HEADERS];
    let mut parsed = httparse::Request::new(&mut fields);
    let head_bytes = match parsed.parse(bytes) {
        Ok(httparse::Status::Complete(length)) if length <= MAX_PLAIN_HEAD_BYTES => length,
        Ok(httparse::Status::Partial) if bytes.len() <= MAX_PLAIN_HEAD_BYTES => return Parsed::Incomplete,
        _ => return Parsed::NotFast,
    };
    let Some(head) = head(&parsed) else { return Parsed::NotFast };
    let Some(Framing { length, is_last }) = framing(&head, config) else { return Parsed::NotFast };
    let end = head_bytes + length;
    let Some(content) = bytes.get(head_bytes..end) else { return Parsed::Incomplete };
    let body = if content.is_empty() { Body::empty() } else { Body::from(Bytes::copy_from_slice(content)) };
    Parsed::Complete(Box::new(PlainRequest { request: head.map(|()| body), is_last }), end)
}

/// Whether `bytes` end within a head that may still become that of a plain request.
pub(crate) fn is_partial_head(bytes: &[u8]) -> bool {
    let mut fields = [httparse::EMPTY_HEADER; MAX_PLAIN_HEADERS];
    bytes.len() <= MAX_PLAIN_HEAD_BYTES && httparse::Request::new(&mut fields).parse(bytes) == Ok(httparse::Status::Partial)
}

/// Whether a request that hyper has parsed could have been served without hyper.
pub(crate) fn is_plain<B>(request: &Request<B>, config: &ListenConfig) -> bool {
    let fields = request.headers();
    let target = request.uri().path_and_query().map_or(0, |target| target.as_str().len());
    let bytes = target + fields.iter().map(|(name, value)| name.as_str().len() + value.len() + FIELD_BYTES).sum::<usize>();
    let is_short = fields.len() <= MAX_PLAIN_HEADERS && bytes + REQUEST_LINE_BYTES <= MAX_PLAIN_HEAD_BYTES;
    is_short && request.uri().scheme().is_none() && framing(request, config).is_some()
}

/// How the body of a request ends; `None` if the request is not plain.
fn framing<B>(request: &Request<B>, config: &ListenConfig) -> Option<Framing> {
    let headers = request.headers();
    let is_special = |name| headers.contains_key(name);
    if request.version() != Version::HTTP_11
        || request.method() == Method::CONNECT
        || [TRANSFER_ENCODING, EXPECT, UPGRADE, TE, TRAILER].into_iter().any(is_special)
    {
        return None;
    }
    let length = body_length(headers).filter(|length| *length <= MAX_PLAIN_BODY_BYTES.min(config.max_body_bytes))?;
    Some(Framing { length, is_last: asks_to_close(headers)? })
}

fn head(parsed: &httparse::Request<'_, '_>) -> Option<Request<()>> {
    let mut head = Request::new(());
    // hyper also accepts `*` and whole URLs.
    let path = parsed.path.filter(|path| parsed.version == Some(1) && path.starts_with('/'))?;
    *head.uri_mut() = Uri::try_from(path).ok()?;
    *head.method_mut() = Method::from_bytes(parsed.method?.as_bytes()).ok()?;
    let headers = head.headers_mut();
    headers.reserve(parsed.headers.len());
    for field in &*parsed.headers {
        headers.append(HeaderName::from_bytes(field.name.as_bytes()).ok()?, HeaderValue::from_bytes(field.value).ok()?);
    }
    Some(head)
}

fn body_length(headers: &HeaderMap) -> Option<usize> {
    let mut lengths = headers.get_all(CONTENT_LENGTH).iter();
    match (lengths.next(), lengths.next()) {
        (None, _) => Some(0),
        (Some(length), None) if length.as_bytes().iter().all(u8::is_ascii_digit) => length.to_str().ok()?.parse().ok(),
        _ => None,
    }
}

/// `None` if `Connection` has an option that only hyper understands.
fn asks_to_close(headers: &HeaderMap) -> Option<bool> {
    let mut closes = false;
    for option in headers.get_all(CONNECTION).iter().flat_map(|value| value.as_bytes().split(|byte| *byte == b',')) {
        match option.trim_ascii() {
            close if close.eq_ignore_ascii_case(b"close") => closes = true,
            keep if keep.is_empty() || keep.eq_ignore_ascii_case(b"keep-alive") => {}
            _ => return None,
        }
    }
    Some(closes)
}

#[cfg(test)]
mod tests {
    use http_body_util::BodyExt;

    use super::*;

    fn parse(text: &str) -> Parsed<Box<PlainRequest>> {
        read(text.as_bytes(), &ListenConfig::default())
    }

    #[tokio::test]
    async fn a_plain_request_is_complete_with_its_last_byte_and_ends_there() {
        let text = "\r\nPATCH /v1/skus/a%2Fb?x=1 HTTP/1.1\r\nHOST: h\r\nX: 1\r\nx:\t2 \r\nContent-Length: 5\r\n\r\nhello";
        for end in 0..text.len() {
            assert!(matches!(parse(&text[..end]), Parsed::Incomplete), "{end}");
        }
        let Parsed::Complete(plain, end) = parse(&format!("{text}GET /")) else { panic!("not plain") };
        assert_eq!((end, plain.is_last), (text.len(), false));
        let (head, body) = plain.request.into_parts();
        assert_eq!((head.method.as_str(), head.uri.to_string().as_str()), ("PATCH", "/v1/skus/a%2Fb?x=1"));
        assert_eq!(head.headers.get_all("x").iter().collect::<Vec<_>>(), ["1", "2"]);
        assert_eq!(body.collect().await.unwrap().to_bytes(), "hello");
    }

    #[test]
    fn a_request_with_an_unclear_end_or_an_unusual_head_is_not_plain() {
        let long = format!("X: {}", "x".repeat(MAX_PLAIN_HEAD_BYTES));
        let many = "X: y\r\n".repeat(MAX_PLAIN_HEADERS) + "X: y";
        let large = format!("Content-Length: {}", MAX_PLAIN_BODY_BYTES + 1);
        for field in [
            "Transfer-Encoding: chunked",
            "Expect: 100-continue",
            "Upgrade: h2c",
            "Connection: upgrade",
            "Connection: close, TE",
            "TE: trailers",
            "Trailer: x",
            "Content-Length: 1\r\nContent-Length: 1",
            "Content-Length: +1",
            "Content-Length: ",
            "Content-Length: 99999999999999999999999",
            "Bad Name: x",
            " folded: x",
            &long,
            &many,
            &large,
        ] {
            assert!(matches!(parse(&format!("GET / HTTP/1.1\r\n{field}\r\n\r\n")), Parsed::NotFast), "{field:.40}");
        }
        for line in ["GET / HTTP/1.0", "GET http://h/ HTTP/1.1", "OPTIONS * HTTP/1.1", "CONNECT h:1 HTTP/1.1", "GET /", "\u{16}\u{3}"] {
            assert!(matches!(parse(&format!("{line}\r\nHost: h\r\n\r\n")), Parsed::NotFast), "{line}");
        }
    }

    #[test]
    fn a_client_may_ask_to_close() {
        for (field, closes) in [("Connection: keep-alive", false), ("Connection: Keep-Alive, Close", true), ("Connection:", false)] {
            let Parsed::Complete(plain, _) = parse(&format!("GET / HTTP/1.1\r\n{field}\r\n\r\n")) else { panic!("{field}") };
            assert_eq!(plain.is_last, closes, "{field}");
        }
    }
}
