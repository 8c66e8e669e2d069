//! Bodies that never change, and so are compressed once for all callers.

use std::io::Write as _;

use axum::response::Response;
use bytes::Bytes;
use flate2::Compression;
use flate2::write::GzEncoder;
use http::header::{ACCEPT_ENCODING, CONTENT_ENCODING, VARY};
use http::{HeaderMap, HeaderValue};

/// A body in both forms. Clones share them.
#[derive(Clone, Debug)]
pub(crate) struct Compressed {
    plain: Bytes,
    gzip: Option<Bytes>,
}

impl Compressed {
    /// Takes some milliseconds for a page, and some tens for the plan of a stadium.
    pub(crate) fn new(plain: impl Into<Bytes>) -> Self {
        let plain = plain.into();
        let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
        let gzip = encoder.write_all(&plain).and_then(|()| encoder.finish()).ok();
        Self { gzip: gzip.filter(|gzip| gzip.len() < plain.len()).map(Bytes::from), plain }
    }

    /// Calls `respond` with the form that suits the headers of a request, and names that form in the response.
    pub(crate) fn response(&self, request: &HeaderMap, respond: impl FnOnce(Bytes) -> Response) -> Response {
        let gzip = self.gzip.as_ref().filter(|_| accepts_gzip(request));
        let mut response = respond(gzip.unwrap_or(&self.plain).clone());
        response.headers_mut().append(VARY, HeaderValue::from_static("Accept-Encoding"));
        if gzip.is_some() {
            response.headers_mut().insert(CONTENT_ENCODING, HeaderValue::from_static("gzip"));
        }
        response
    }
}

/// Whether `Accept-Encoding` names gzip with a weight above zero (RFC 9110, section 12.5.3).
fn accepts_gzip(request: &HeaderMap) -> bool {
    let mut codings = request.get_all(ACCEPT_ENCODING).iter().filter_map(|value| value.to_str().ok()).flat_map(|value| value.split(','));
    codings.any(|coding| {
        let (name, weight) = coding.split_once(';').unwrap_or((coding, "q=1"));
        name.trim().eq_ignore_ascii_case("gzip") && weight.bytes().any(|digit| matches!(digit, b'1'..=b'9'))
    })
}

#[cfg(test)]
mod tests {
    use std::io::Read as _;

    use axum::response::IntoResponse as _;

    use super::*;

    /// Whether a request with these headers gets gzip. Checks that the body is whole either way.
    fn gets_gzip(text: &str, headers: &[(&'static str, &'static str)]) -> bool {
        let request = headers.iter().map(|(name, value)| (name.parse().unwrap(), HeaderValue::from_static(value))).collect();
        let mut body = Vec::new();
        let response = Compressed::new(text.to_owned()).response(&request, |bytes| {
            body = bytes.into();
            ().into_response()
        });
        let is_gzip = response.headers().contains_key(CONTENT_ENCODING);
        if is_gzip {
            flate2::read::GzDecoder::new(&std::mem::take(&mut body)[..]).read_to_end(&mut body).unwrap();
        }
        assert_eq!((&body[..], response.headers()[VARY].to_str().unwrap()), (text.as_bytes(), "Accept-Encoding"));
        is_gzip
    }

    #[test]
    fn only_a_caller_that_accepts_gzip_gets_it() {
        let text = "seat ".repeat(100);
        for accepted in ["gzip", "br, GZip , deflate", "gzip;q=0.001", "identity;q=0, gzip ; q=1.0"] {
            assert!(gets_gzip(&text, &[("accept-encoding", accepted)]), "{accepted}");
        }
        for other in ["", "identity", "br;q=1", "gzip;q=0", "gzip; q=0.000, br;q=0.5", "gzipped"] {
            assert!(!gets_gzip(&text, &[("accept-encoding", other)]), "{other}");
        }
        assert!(!gets_gzip(&text, &[]));
        assert!(!gets_gzip("{}", &[("accept-encoding", "gzip")]), "it would grow");
    }
}
