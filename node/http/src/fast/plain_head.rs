//! Parses request heads for the fast path, without copying. A head is *plain* if it has nothing unusual. All others go to the ordinary
//! handlers.

use std::borrow::Cow;

use holdfast_api::{headers, parse_key};

use crate::request::origin;

/// Most headers that the fast path accepts.
const MAX_HEADERS: usize = 32;
/// Most digits of `Content-Length` that the fast path accepts.
const MAX_LENGTH_DIGITS: usize = 7;
/// Longest path after its prefix that the fast path accepts. Any SKU name fits, even if it is fully percent-encoded.
const MAX_PATH_BYTES: usize = 448;

/// The head of a new order.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct PlainHead<'a> {
    /// Length of the head with its empty line, in bytes.
    pub(crate) bytes: usize,
    /// Length of the body, in bytes.
    pub(crate) length: usize,
    /// The value of `Host`.
    pub(crate) host: &'a [u8],
    /// The idempotency key.
    pub(crate) key: Cow<'a, str>,
    /// The value of `Apply-Before`.
    pub(crate) apply_before: Option<&'a [u8]>,
    /// The value of `Authorization`.
    pub(crate) authorization: Option<&'a [u8]>,
    /// Whether it has `Holdfast-Reroute`.
    pub(crate) reroutes: bool,
}

/// The head of a request for a step on an order, or for the availability of a SKU.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct ShortHead<'a> {
    /// Length of the head with its empty line, in bytes.
    pub(crate) bytes: usize,
    /// Length of the body, in bytes. A body that is not empty has the content type JSON.
    pub(crate) length: usize,
    /// The value of `Host`.
    pub(crate) host: &'a [u8],
    /// The order's id or the SKU's name, as the path has it.
    pub(crate) subject: &'a str,
    /// The last segment of the path.
    pub(crate) action: &'a str,
    /// The value of `Apply-Before`.
    pub(crate) apply_before: Option<&'a [u8]>,
    /// The value of `Authorization`.
    pub(crate) authorization: Option<&'a [u8]>,
    /// Whether it has `Holdfast-Reroute`.
    pub(crate) reroutes: bool,
}

/// Result of parsing a head.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Read<T> {
    /// More bytes are needed to tell whether the fast path can serve the request.
    Incomplete,
    /// The head is invalid or unusual, so the request goes to the ordinary handler.
    NotPlain,
    /// The head is complete, and has nothing that the fast path cannot handle.
    Plain(T),
}

/// Parses the head of a new order, whose first line is `request_line`.
pub(crate) fn read<'a>(bytes: &'a [u8], request_line: &[u8]) -> Read<PlainHead<'a>> {
    if !bytes.starts_with(request_line) {
        return if request_line.starts_with(bytes) { Read::Incomplete } else { Read::NotPlain };
    }
    read_fields(bytes, |fields, bytes| {
        fields.json?;
        let Fields { apply_before, authorization, reroutes, .. } = fields;
        Some(PlainHead { bytes, length: fields.length?, host: fields.host?, key: fields.key?, apply_before, authorization, reroutes })
    })
}

/// Parses a head whose request line is `{under}{subject}/{action}`. `under` is the method and the path's prefix.
pub(crate) fn read_short<'a>(bytes: &'a [u8], under: &[u8]) -> Read<ShortHead<'a>> {
    if !bytes.starts_with(under) {
        return if under.starts_with(bytes) { Read::Incomplete } else { Read::NotPlain };
    }
    let rest = &bytes[under.len()..];
    // hyper also accepts a request line that ends with `\n` alone. Leave such a request to hyper, because a `\r` may never come.
    let end = match rest.iter().take(MAX_PATH_BYTES).position(|byte| matches!(byte, b'\r' | b'\n')) {
        Some(end) if rest[end] == b'\r' => end,
        None if rest.len() < MAX_PATH_BYTES => return Read::Incomplete,
        _ => return Read::NotPlain,
    };
    let path = std::str::from_utf8(&rest[..end]).ok().and_then(|line| line.strip_suffix(" HTTP/1.1"));
    let Some((subject, action)) = path.and_then(|path| path.split_once('/')) else { return Read::NotPlain };
    read_fields(bytes, |fields, bytes| {
        let (length, Fields { host, json, apply_before, authorization, reroutes, .. }) = (fields.length.unwrap_or(0), fields);
        (length == 0 || json.is_some()).then_some(ShortHead {
            bytes,
            length,
            host: host?,
            subject,
            action,
            apply_before,
            authorization,
            reroutes,
        })
    })
}

/// Finds the values of the header `name` in a raw request head. Rarely needed headers are looked up on demand like this, so that clusters
/// that do not use them spend no time on them.
pub(crate) fn lines<'a>(head: &'a [u8], name: &'static str) -> impl DoubleEndedIterator<Item = &'a [u8]> {
    head.split(|byte| *byte == b'\n').filter_map(move |line| {
        let (start, rest) = line.split_at_checked(name.len())?;
        rest.strip_prefix(b":").filter(|_| start.eq_ignore_ascii_case(name.as_bytes())).map(<[u8]>::trim_ascii)
    })
}

/// Parses the header fields after a valid first line.
fn read_fields<'a, T>(bytes: &'a [u8], take: impl Fn(Fields<'a>, usize) -> Option<T>) -> Read<T> {
    let mut fields = [httparse::EMPTY_HEADER; MAX_HEADERS];
    // hyper uses the same parser, so both accept the same heads.
    let mut request = httparse::Request::new(&mut fields);
    match request.parse(bytes) {
        Ok(httparse::Status::Complete(head)) => {
            holdfast_node_listen::begin_request(request.headers.iter().map(|field| (field.name, field.value)));
            fields_of(request.headers).and_then(|fields| take(fields, head)).map_or(Read::NotPlain, Read::Plain)
        }
        Ok(httparse::Status::Partial) => Read::Incomplete,
        Err(_) => Read::NotPlain,
    }
}

/// The header fields that the fast path uses.
#[derive(Default)]
struct Fields<'a> {
    host: Option<&'a [u8]>,
    json: Option<()>,
    length: Option<usize>,
    key: Option<Cow<'a, str>>,
    apply_before: Option<&'a [u8]>,
    authorization: Option<&'a [u8]>,
    reroutes: bool,
}

/// Collects the headers that the fast path uses. `None` if one of those headers is repeated or has an unusual value, or if any
/// header needs the ordinary handler.
fn fields_of<'a>(fields: &[httparse::Header<'a>]) -> Option<Fields<'a>> {
    let mut read = Fields::default();
    for field in fields {
        let value = field.value;
        match Field::of(field.name) {
            Field::Host => once(&mut read.host, value)?,
            Field::ContentType => once(&mut read.json, crate::request::body::is_json(value).then_some(())?)?,
            Field::ContentLength => once(&mut read.length, digits(value)?)?,
            Field::IdempotencyKey => once(&mut read.key, parse_key(value).ok()?)?,
            Field::ApplyBefore => once(&mut read.apply_before, value)?,
            Field::Authorization => once(&mut read.authorization, value)?,
            Field::Reroute => read.reroutes = true,
            Field::Connection if value.eq_ignore_ascii_case(b"keep-alive") => {}
            // Leave a cross-site request to the ordinary handler, which refuses it.
            Field::FetchSite if value == origin::CROSS_SITE => return None,
            Field::Connection | Field::Special => return None,
            Field::FetchSite | Field::Other => {}
        }
    }
    Some(read)
}

fn once<T>(place: &mut Option<T>, value: T) -> Option<()> {
    place.replace(value).is_none().then_some(())
}

fn digits(value: &[u8]) -> Option<usize> {
    let is_plain = !value.is_empty() && value.len() <= MAX_LENGTH_DIGITS && value.iter().all(u8::is_ascii_digit);
    is_plain.then(|| value.iter().fold(0, |sum, digit| sum * 10 + usize::from(digit - b'0')))
}

/// The kinds of header that the fast path tells apart.
enum Field {
    Host,
    ContentType,
    ContentLength,
    IdempotencyKey,
    ApplyBefore,
    Authorization,
    Reroute,
    Connection,
    /// `Sec-Fetch-Site`, by which a browser says whether a page of another site sent the request.
    FetchSite,
    /// A header that the fast path cannot handle, because it affects framing, authentication or preconditions.
    Special,
    Other,
}

impl Field {
    fn of(name: &str) -> Self {
        let is = |known: &str| name.eq_ignore_ascii_case(known);
        match name.len() {
            2 if is("te") => Self::Special,
            4 if is("host") => Self::Host,
            6 if is("expect") => Self::Special,
            7 if is("upgrade") || is("trailer") => Self::Special,
            8 if is("if-match") => Self::Special,
            9 if is(headers::SIGNATURE) => Self::Special,
            10 if is("connection") => Self::Connection,
            12 if is("content-type") => Self::ContentType,
            12 if is(headers::APPLY_BEFORE) => Self::ApplyBefore,
            13 if is("authorization") => Self::Authorization,
            14 if is("content-length") => Self::ContentLength,
            14 if is("sec-fetch-site") => Self::FetchSite,
            15 if is(headers::IDEMPOTENCY_KEY) => Self::IdempotencyKey,
            15 if is(headers::SIGNATURE_INPUT) => Self::Special,
            16 if is(headers::HOLDFAST_REROUTE) => Self::Reroute,
            16 if is("content-encoding") || is("proxy-connection") => Self::Special,
            17 if is("transfer-encoding") => Self::Special,
            _ => Self::Other,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LINE: &[u8] = b"POST /v1/orders HTTP/1.1\r\n";
    const UNDER: &[u8] = b"POST /v1/orders/";
    const PLAIN: &str = "Host: x\r\nContent-Type: application/json\r\nContent-Length: 12\r\nIdempotency-Key: k\r\n";

    fn head(fields: &str) -> Vec<u8> {
        [LINE, fields.as_bytes(), b"\r\n"].concat()
    }

    #[test]
    fn a_plain_head_is_parsed() {
        let bytes = head(&format!("{PLAIN}apply-before: 17\r\nConnection: Keep-Alive\r\nSec-Fetch-Site: same-site\r\nAccept: */*\r\n"));
        let Read::Plain(plain) = read(&bytes, LINE) else { panic!("not plain") };
        assert_eq!((plain.bytes, plain.length, &*plain.key, plain.apply_before), (bytes.len(), 12, "k", Some(&b"17"[..])));
    }

    #[test]
    fn every_prefix_of_a_plain_head_is_incomplete() {
        let bytes = head(PLAIN);
        for end in 0..bytes.len() {
            assert_eq!(read(&bytes[..end], LINE), Read::Incomplete, "{end}");
        }
    }

    #[test]
    fn the_plain_head_of_a_step_is_parsed_and_every_prefix_is_incomplete() {
        for fields in ["Host: x\r\nApply-Before: 17\r\n", "Apply-Before: 17\r\nhost: x\r\nContent-Length: 0\r\n"] {
            let bytes = [b"POST /v1/orders/abc/confirm HTTP/1.1\r\n", fields.as_bytes(), b"\r\n"].concat();
            let expected = ShortHead {
                bytes: bytes.len(),
                length: 0,
                host: b"x",
                subject: "abc",
                action: "confirm",
                apply_before: Some(b"17"),
                authorization: None,
                reroutes: false,
            };
            assert_eq!(read_short(&bytes, UNDER), Read::Plain(expected));
            for end in 0..bytes.len() {
                assert_eq!(read_short(&bytes[..end], UNDER), Read::Incomplete, "{end}");
            }
        }
    }

    #[test]
    fn a_step_with_a_body_of_no_type_or_an_odd_path_is_not_plain() {
        let long = format!("POST /v1/orders/{}/confirm HTTP/1.1\r\nHost: x\r\n\r\n", "a".repeat(MAX_PATH_BYTES));
        for head in [
            "POST /v1/orders/abc/confirm HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\n",
            "POST /v1/orders/abc/confirm HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n",
            "POST /v1/orders/abc/confirm HTTP/1.1\r\n\r\n",
            "POST /v1/orders/abc/confirm HTTP/1.0\r\nHost: x\r\n\r\n",
            "POST /v1/orders/abc HTTP/1.1\r\nHost: x\r\n\r\n",
            "POST /v1/orders/\u{e4} HTTP/1.1\r\nHost: x\r\n\r\n",
            "GET /v1/orders/abc/confirm HTTP/1.1\r\nHost: x\r\n\r\n",
            &long,
        ] {
            assert_eq!(read_short(head.as_bytes(), UNDER), Read::NotPlain, "{head}");
        }
    }

    #[test]
    fn a_field_that_changes_how_the_request_is_read_is_not_plain() {
        for field in [
            "Transfer-Encoding: chunked",
            "Expect: 100-continue",
            "Connection: close",
            "Connection: upgrade",
            "Upgrade: h2c",
            "Content-Encoding: gzip",
            "TE: trailers",
            "Trailer: x",
            "Signature: x",
            "Signature-Input: x",
            "Sec-Fetch-Site: cross-site",
            "Content-Length: 12",
            "Host: y",
            "Idempotency-Key: l",
            "Authorization: a\r\nAuthorization: b",
            "Content-Type: application/json",
            "Bad Name: x",
            " folded: x",
        ] {
            assert_eq!(read(&head(&format!("{PLAIN}{field}\r\n")), LINE), Read::NotPlain, "{field}");
        }
    }

    #[test]
    fn a_missing_or_unusual_field_is_not_plain() {
        for without in PLAIN.split_inclusive("\r\n") {
            assert_eq!(read(&head(&PLAIN.replace(without, "")), LINE), Read::NotPlain, "without {without}");
        }
        for (plain, odd) in [
            ("Content-Length: 12", "Content-Length: +12"),
            ("Content-Length: 12", "Content-Length: 12, 12"),
            ("Content-Length: 12", "Content-Length: 99999999"),
            ("application/json", "text/plain"),
            ("Idempotency-Key: k", "Idempotency-Key: k k"),
        ] {
            assert_eq!(read(&head(&PLAIN.replace(plain, odd)), LINE), Read::NotPlain, "{odd}");
        }
        let many = "x: y\r\n".repeat(MAX_HEADERS);
        assert_eq!(read(&head(&format!("{PLAIN}{many}")), LINE), Read::NotPlain, "too many fields");
        for line in ["GET /v1/orders HTTP/1.1\r\n", "POST /v1/orders HTTP/1.0\r\n", "POST /v1/orders/ HTTP/1.1\r\n", "x"] {
            assert_eq!(read(line.as_bytes(), LINE), Read::NotPlain, "{line}");
        }
    }
}
