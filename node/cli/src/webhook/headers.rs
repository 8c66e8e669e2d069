//! Parses the file of `--header-file`: extra HTTP headers, such as a password, that are sent to the receiver with each event.

use http::{HeaderMap, HeaderName, HeaderValue};
use thiserror::Error;

use super::limits::MAX_HEADERS;

/// The headers that the sender sets itself. Overriding them would corrupt the request or its signature.
const OWN: [&str; 9] = [
    "connection",
    "content-encoding",
    "content-length",
    "content-type",
    "host",
    "transfer-encoding",
    "webhook-id",
    "webhook-signature",
    "webhook-timestamp",
];

/// Why a file of headers is refused. No variant contains a header's value, which may be a secret.
#[derive(Debug, Error)]
pub(super) enum HeadersError {
    #[error("line {number} is not like `Authorization: Bearer 123`, in ASCII")]
    Malformed { number: u64 },
    #[error("line {number} has {name}, which the sender sets itself")]
    Reserved { number: u64, name: HeaderName },
    #[error("the file may have {MAX_HEADERS} headers")]
    TooMany,
    #[error("the file has no header")]
    Empty,
}

/// Reads `Name: value` from each line that is not empty and no comment. An error never quotes the text.
pub(super) fn read(text: &str) -> Result<HeaderMap, HeadersError> {
    let mut headers = HeaderMap::new();
    let lines = text.trim_start_matches('\u{feff}').lines().map(str::trim).zip(1_u64..);
    for (line, number) in lines.filter(|(line, _)| !line.is_empty() && !line.starts_with('#')) {
        let (name, value) = header(line).ok_or(HeadersError::Malformed { number })?;
        if OWN.contains(&name.as_str()) {
            return Err(HeadersError::Reserved { number, name });
        }
        if headers.len() == MAX_HEADERS {
            return Err(HeadersError::TooMany);
        }
        headers.append(name, value);
    }
    if headers.is_empty() { Err(HeadersError::Empty) } else { Ok(headers) }
}

fn header(line: &str) -> Option<(HeaderName, HeaderValue)> {
    let (name, value) = line.split_once(':').filter(|_| line.is_ascii())?;
    let mut value = HeaderValue::try_from(value.trim()).ok().filter(|value| !value.is_empty())?;
    value.set_sensitive(true);
    Some((HeaderName::try_from(name).ok()?, value))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_is_read_as_editors_save_it() {
        let headers = read("\u{feff}# for the shop\r\nAuthorization:  Basic YTpi \r\n\r\nX-Tenant:a:b").unwrap();
        assert!(headers.len() == 2 && headers["authorization"] == "Basic YTpi" && headers["x-tenant"] == "a:b");
    }

    #[test]
    fn a_bad_line_is_refused_without_showing_it() {
        let many = "X: s3cret\n".repeat(MAX_HEADERS + 1);
        for text in ["", "s3cret", "A b: s3cret", "X: s3cret\u{a0}1", "X: s3cret\0", "s3cret:", "Webhook-Id: s3cret", &many] {
            assert!(!read(text).unwrap_err().to_string().contains("s3cret"), "{text}");
        }
    }
}
