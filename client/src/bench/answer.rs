//! Parses HTTP/1.1 responses that have a `Content-Length`, without copying.

use std::time::Duration;

use holdfast_api::{ProblemType, URN_PREFIX, headers};

use super::limits::{MAX_ANSWER_BYTES, MAX_HEADERS};
use super::tally::Verdict;

/// A complete answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Answer<'a> {
    pub(super) status: u16,
    /// Whether the node replayed the result of an earlier attempt with the same idempotency key.
    pub(super) replayed: bool,
    /// Whether the server closes the connection after it.
    pub(super) closes: bool,
    pub(super) body: &'a [u8],
}

/// The result of parsing.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Parsed<'a> {
    /// An incomplete response. The value is its expected total length, which is known once all headers have arrived.
    Partial(Option<usize>),
    /// A complete answer.
    Complete(Answer<'a>),
    /// Not a valid answer: not HTTP, without a length, or too long.
    Invalid,
}

/// Parses the answer at the start of `bytes`. Ignores what follows: only one request is open at a time.
pub(super) fn parse(bytes: &[u8]) -> Parsed<'_> {
    let mut fields = [httparse::EMPTY_HEADER; MAX_HEADERS];
    let mut head = httparse::Response::new(&mut fields);
    let body_at = match head.parse(bytes) {
        Ok(httparse::Status::Complete(body_at)) => body_at,
        Ok(httparse::Status::Partial) if bytes.len() < MAX_ANSWER_BYTES => return Parsed::Partial(None),
        _ => return Parsed::Invalid,
    };
    let (mut length, mut replayed, mut closes) = (None, false, false);
    for field in &*head.headers {
        if field.name.eq_ignore_ascii_case("content-length") {
            length = std::str::from_utf8(field.value).ok().and_then(|text| text.parse::<usize>().ok());
        } else if field.name.eq_ignore_ascii_case(headers::IDEMPOTENCY_REPLAYED) {
            replayed = field.value == b"true";
        } else if field.name.eq_ignore_ascii_case("connection") {
            closes = field.value.eq_ignore_ascii_case(b"close");
        }
    }
    let (Some(length), Some(status)) = (length.filter(|length| *length <= MAX_ANSWER_BYTES), head.code) else {
        return Parsed::Invalid;
    };
    match bytes.get(body_at..body_at + length) {
        Some(body) => Parsed::Complete(Answer { status, replayed, closes, body }),
        None => Parsed::Partial(Some(body_at + length)),
    }
}

impl<'a> Answer<'a> {
    /// Whether the request succeeded.
    pub(super) fn is_success(&self) -> bool {
        matches!(self.status, 200 | 201)
    }

    /// The problem type in the body; `None` if there is no known type, or if the HTTP status does not belong to that type.
    pub(super) fn problem(&self) -> Option<ProblemType> {
        problem_in(self.body).filter(|kind| kind.status() == self.status)
    }

    /// The first `retry_after_ms` in the body.
    pub(super) fn retry_after(&self) -> Option<Duration> {
        let (_, rest) = str::from_utf8(self.body).ok()?.split_once(r#""retry_after_ms":"#)?;
        rest.split([',', '}']).next()?.parse().ok().map(Duration::from_millis)
    }

    /// The results of a batch in their order, each with its order's id if it has one. Instead of parsing the JSON, this searches for
    /// `{"order":{` and `{"problem":{`, with which only results begin in the responses to the generator.
    pub(super) fn results(&self) -> impl Iterator<Item = (Verdict, Option<&'a str>)> + use<'a> {
        let mut objects = str::from_utf8(self.body).unwrap_or_default().split('{');
        // Neighbours mostly have the same problem, so its type is looked up once.
        let mut last = ("", Verdict::Error);
        std::iter::from_fn(move || {
            let is_order = objects.find(|object| matches!(*object, r#""order":"# | r#""problem":"#))? == r#""order":"#;
            let (value, _) = objects.next()?.strip_prefix(if is_order { r#""id":""# } else { r#""type":""# })?.split_once('"')?;
            if is_order {
                return Some((Verdict::Success { replayed: false }, Some(value)));
            }
            if value != last.0 {
                last = (value, ProblemType::from_urn(value).map_or(Verdict::Error, Verdict::of_problem));
            }
            Some((last.1, None))
        })
    }

    /// The order's id. The JSON of an order starts with it.
    pub(super) fn order_id(&self) -> Option<&str> {
        let rest = self.body.strip_prefix(br#"{"id":""#)?;
        let end = rest.iter().position(|byte| *byte == b'"')?;
        std::str::from_utf8(&rest[..end]).ok()
    }
}

/// The first problem type in `json`.
fn problem_in(json: &[u8]) -> Option<ProblemType> {
    let text = std::str::from_utf8(json).ok()?;
    let urn = &text[text.find(URN_PREFIX)?..];
    ProblemType::from_urn(&urn[..urn.find('"')?])
}

#[cfg(test)]
mod tests {
    use super::*;

    const YES: &[u8] = b"HTTP/1.1 201 Created\r\nContent-Length: 12\r\nIdempotency-Replayed: true\r\n\r\n{\"id\":\"o-1\"}";

    #[test]
    fn an_answer_is_whole_when_its_last_byte_is_there() {
        for cut in 0..YES.len() {
            assert!(matches!(parse(&YES[..cut]), Parsed::Partial(_)), "{cut}");
        }
        let Parsed::Complete(answer) = parse(YES) else { panic!("it is whole") };
        assert_eq!((answer.status, answer.replayed, answer.closes, answer.order_id()), (201, true, false, Some("o-1")));
        assert_eq!(parse(&YES[..YES.len() - 1]), Parsed::Partial(Some(YES.len())));
    }

    #[test]
    fn a_problem_counts_only_with_its_own_status() {
        let body = br#"{"type":"urn:holdfast:problem:sold-out","title":"Sold out"}"#;
        let answer = |status| Answer { status, replayed: false, closes: false, body };
        assert_eq!(answer(409).problem(), Some(ProblemType::SoldOut));
        assert_eq!(answer(500).problem(), None);
    }

    #[test]
    fn a_response_without_a_length_or_in_another_protocol_is_invalid() {
        assert_eq!(parse(b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"), Parsed::Invalid);
        assert_eq!(parse(b"HTTP/1.1 200 OK\r\nContent-Length: 99999999999\r\n\r\n"), Parsed::Invalid);
        assert_eq!(parse(b"SSH-2.0-OpenSSH\r\n\r\n"), Parsed::Invalid);
    }
}
