//! Sends raw HTTP requests over a stream, and parses the responses so that tests can compare them.

use serde_json::Value;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};

/// A response without the values that differ between equal requests, such as the date and the request id.
#[derive(Debug, PartialEq)]
pub(crate) struct Reply {
    pub(crate) status: String,
    pub(crate) headers: Vec<(String, String)>,
    pub(crate) body: Value,
}

impl Reply {
    pub(crate) fn header(&self, name: &str) -> Option<&str> {
        self.headers.iter().find(|(known, _)| known == name).map(|(_, value)| value.as_str())
    }
}

pub(crate) async fn ask<S: AsyncRead + AsyncWrite + Unpin>(stream: &mut S, request: &str) -> Reply {
    stream.write_all(request.as_bytes()).await.unwrap();
    read(stream, request.starts_with("HEAD ")).await
}

/// Reads one response, and asserts that no further bytes came with it.
pub(crate) async fn read<S: AsyncRead + Unpin>(stream: &mut S, has_no_body: bool) -> Reply {
    let mut bytes = Vec::new();
    let head = loop {
        assert!(stream.read_buf(&mut bytes).await.unwrap() > 0, "closed after {:?}", String::from_utf8_lossy(&bytes));
        if let Some((head, _)) = String::from_utf8_lossy(&bytes).split_once("\r\n\r\n") {
            break head.to_owned();
        }
    };
    let (status, fields) = head.split_once("\r\n").unwrap();
    let mut headers: Vec<(String, String)> =
        fields.lines().map(|line| line.split_once(": ").unwrap()).map(|(name, value)| (name.into(), value.into())).collect();
    let lengths: Vec<usize> =
        headers.iter().filter(|(name, _)| name == "content-length").map(|(_, length)| length.parse().unwrap()).collect();
    assert!(lengths.len() <= 1, "{head}");
    let begin = head.len() + 4;
    let end = begin + if has_no_body { 0 } else { lengths.first().copied().unwrap_or(0) };
    while bytes.len() < end {
        stream.read_buf(&mut bytes).await.unwrap();
    }
    assert_eq!(bytes.len(), end, "nothing follows the answer");
    assert!(headers.iter().any(|(name, value)| name == "date" && httpdate::parse_http_date(value).is_ok()));
    for (name, value) in &mut headers {
        if ["date", "x-request-id", "retry-after", "content-length"].contains(&name.as_str()) {
            value.clear();
        }
    }
    headers.sort();
    Reply { status: status.into(), headers, body: body(&bytes[begin..]) }
}

fn body(bytes: &[u8]) -> Value {
    let mut body = serde_json::from_slice(bytes).unwrap_or_else(|_| Value::String(String::from_utf8_lossy(bytes).into_owned()));
    if let Some(problem) = body.as_object_mut() {
        for field in ["request_id", "retry_after_ms"] {
            problem.remove(field);
        }
    }
    body
}
