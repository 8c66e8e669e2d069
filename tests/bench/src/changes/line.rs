//! One connection to a node. The load shares its processors with the nodes, so a request costs one write and one read, and no HTTP library.

use std::io::{self, ErrorKind};
use std::net::SocketAddr;

use bytes::Bytes;
use holdfast_client::api::headers::IDEMPOTENCY_REPLAYED;
use hyper::HeaderMap;
use hyper::header::HeaderValue;
use memchr::memmem;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use super::limits::MAX_REPLY_BYTES;
use holdfast_harness::http::Answer;

/// A connection that carries one request at a time.
#[derive(Debug)]
pub(super) struct Line {
    stream: TcpStream,
    read: Vec<u8>,
}

/// An answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Reply {
    pub(super) status: u16,
    replayed: bool,
    /// Whether the node closes the connection after it.
    pub(super) closes: bool,
    pub(super) body: Bytes,
}

impl Line {
    pub(super) async fn open(to: SocketAddr) -> io::Result<Line> {
        let stream = TcpStream::connect(to).await?;
        stream.set_nodelay(true)?;
        Ok(Line { stream, read: Vec::with_capacity(1024) })
    }

    /// Whether the node has kept an idle connection open, as far as is known here.
    pub(super) fn is_open(&self) -> bool {
        matches!(self.stream.try_read(&mut [0; 1]), Err(error) if error.kind() == ErrorKind::WouldBlock)
    }

    /// Sends a request and reads the whole answer. After an error, or if it is dropped before, the connection is of no more use.
    pub(super) async fn exchange(&mut self, request: &[u8]) -> io::Result<Reply> {
        self.stream.write_all(request).await?;
        self.read.clear();
        loop {
            if self.stream.read_buf(&mut self.read).await? == 0 {
                return Err(ErrorKind::UnexpectedEof.into());
            }
            if let Some(reply) = parse(&self.read)? {
                return Ok(reply);
            }
        }
    }
}

impl Reply {
    /// The order's id: the JSON of an order begins with it.
    pub(super) fn order_id(&self) -> Option<&str> {
        let rest = self.body.strip_prefix(br#"{"id":""#)?;
        std::str::from_utf8(&rest[..memchr::memchr(b'"', rest)?]).ok()
    }

    /// As the checks after a sale read it.
    pub(super) fn into_answer(self) -> Answer {
        let mut headers = HeaderMap::new();
        if self.replayed {
            headers.insert(IDEMPOTENCY_REPLAYED, HeaderValue::from_static("true"));
        }
        Answer { status: self.status, headers, body: self.body }
    }
}

/// The answer at the start of `bytes`; none if it is incomplete.
fn parse(bytes: &[u8]) -> io::Result<Option<Reply>> {
    let invalid = || io::Error::new(ErrorKind::InvalidData, "not an answer with a length");
    let Some(end) = memmem::find(bytes, b"\r\n\r\n") else {
        return if bytes.len() < MAX_REPLY_BYTES { Ok(None) } else { Err(invalid()) };
    };
    let head = std::str::from_utf8(&bytes[..end]).map_err(|_| invalid())?;
    let mut lines = head.split("\r\n");
    let status = lines.next().and_then(|line| line.split(' ').nth(1)?.parse().ok()).ok_or_else(invalid)?;
    let (mut length, mut replayed, mut closes) = (None, false, false);
    for (name, value) in lines.filter_map(|line| line.split_once(':')) {
        let value = value.trim();
        if name.eq_ignore_ascii_case("content-length") {
            length = value.parse::<usize>().ok().filter(|length| *length <= MAX_REPLY_BYTES);
        } else if name.eq_ignore_ascii_case(IDEMPOTENCY_REPLAYED) {
            replayed = value == "true";
        } else if name.eq_ignore_ascii_case("connection") {
            closes = value.eq_ignore_ascii_case("close");
        }
    }
    let body = bytes.get(end + 4..end + 4 + length.ok_or_else(invalid)?);
    Ok(body.map(|body| Reply { status, replayed, closes, body: Bytes::copy_from_slice(body) }))
}

#[cfg(test)]
mod tests {
    use super::*;

    const YES: &[u8] = b"HTTP/1.1 201 Created\r\ncontent-length: 12\r\nIdempotency-Replayed: true\r\nConnection: close\r\n\r\n\
        {\"id\":\"o-1\"}";

    #[test]
    fn an_answer_is_whole_with_its_last_byte() {
        assert!((0..YES.len()).all(|cut| parse(&YES[..cut]).unwrap().is_none()));
        let reply = parse(YES).unwrap().unwrap();
        assert_eq!((reply.status, reply.closes, reply.order_id()), (201, true, Some("o-1")));
        assert_eq!(reply.into_answer().header(IDEMPOTENCY_REPLAYED), Some("true"));
    }

    #[test]
    fn an_answer_without_a_length_is_an_error() {
        assert!(parse(b"HTTP/1.1 200 OK\r\n\r\n").is_err());
        assert!(parse(b"SSH-2.0-x\r\n\r\n").is_err());
    }
}
