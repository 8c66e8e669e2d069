//! The open connections of the load. It shares its processors with the nodes, so a request costs one write and one read.
//!
//! A node gets orders only after its `/readyz` has answered 200, and so again after each failure, as the manual asks of a load balancer: a
//! starting node takes connections, and answers every order with 503.

use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::sync::{Mutex, MutexGuard, PoisonError};

use bytes::Bytes;
use holdfast_client::api::headers::IDEMPOTENCY_REPLAYED;
use holdfast_harness::http::Answer;
use holdfast_harness::nodes::Node;
use hyper::header::{CONNECTION, HeaderMap, HeaderValue};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use super::limits::{IDLE_FOR_ORDERS_OF, MAX_REPLY_BYTES, MAX_REPLY_HEADERS};

/// The idle connections of each node that is ready.
#[derive(Debug)]
pub(super) struct Pool {
    idle: Mutex<BTreeMap<u64, Vec<TcpStream>>>,
    /// For each node.
    most_idle: f64,
}

impl Pool {
    pub(super) fn new(orders_per_second: f64) -> Pool {
        Pool { idle: Mutex::default(), most_idle: orders_per_second * IDLE_FOR_ORDERS_OF.as_secs_f64() }
    }

    /// A connection to the node, unless it is down or not ready.
    pub(super) async fn take(&self, node: Node) -> Option<TcpStream> {
        let is_open = |idle: &TcpStream| matches!(idle.try_read(&mut [0]), Err(error) if error.kind() == ErrorKind::WouldBlock);
        let idle = self.lock().get_mut(&node.id).map(|idle| std::iter::from_fn(|| idle.pop()).find(is_open));
        if let Some(Some(stream)) = idle {
            return Some(stream);
        }
        let mut stream = TcpStream::connect(node.api).await.ok()?;
        stream.set_nodelay(true).ok()?;
        if idle.is_none() {
            let health = exchange(&mut stream, b"GET /readyz HTTP/1.1\r\nHost: localhost\r\n\r\n").await;
            health.ok().filter(|health| health.status == 200 && !closes(health))?;
            self.lock().entry(node.id).or_default();
        }
        Some(stream)
    }

    /// Keeps a connection for the next order, unless the node closes it after this answer, or enough are idle.
    pub(super) fn give_back(&self, node: Node, stream: TcpStream, answer: &Answer) {
        if let Some(idle) = self.lock().get_mut(&node.id).filter(|idle| !closes(answer) && (idle.len() as f64) < self.most_idle) {
            idle.push(stream);
        }
    }

    /// Closes the connections of a node that has failed.
    pub(super) fn forget(&self, node: Node) {
        self.lock().remove(&node.id);
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<u64, Vec<TcpStream>>> {
        self.idle.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Sends a request and reads the whole answer. After an error, or if it is dropped before, the connection is of no more use.
pub(super) async fn exchange(stream: &mut TcpStream, request: &[u8]) -> io::Result<Answer> {
    stream.write_all(request).await?;
    let mut read = Vec::with_capacity(1024);
    while read.len() < MAX_REPLY_BYTES && stream.read_buf(&mut read).await? > 0 {
        if let Some(answer) = parse(&read)? {
            return Ok(answer);
        }
    }
    Err(ErrorKind::UnexpectedEof.into())
}

fn closes(answer: &Answer) -> bool {
    answer.headers.contains_key(CONNECTION)
}

/// The answer at the start of `bytes`; none if it is incomplete. Of its headers it keeps the two that matter.
fn parse(bytes: &[u8]) -> io::Result<Option<Answer>> {
    let mut room = [httparse::EMPTY_HEADER; MAX_REPLY_HEADERS];
    let mut head = httparse::Response::new(&mut room);
    let httparse::Status::Complete(end) = head.parse(bytes).map_err(io::Error::other)? else { return Ok(None) };
    let value = |name| std::str::from_utf8(head.headers.iter().find(|header| header.name.eq_ignore_ascii_case(name))?.value).ok();
    let length: usize = value("content-length").and_then(|length| length.parse().ok()).ok_or(ErrorKind::InvalidData)?;
    let mut headers = HeaderMap::new();
    for (name, kept) in [(IDEMPOTENCY_REPLAYED, "true"), ("connection", "close")] {
        if value(name) == Some(kept) {
            headers.insert(name, HeaderValue::from_static(kept));
        }
    }
    Ok(bytes[end..].get(..length).map(|body| Answer { status: head.code.unwrap_or_default(), headers, body: Bytes::copy_from_slice(body) }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_answer_is_whole_with_its_last_byte_and_needs_a_length() {
        let yes = b"HTTP/1.1 201 Created\r\ncontent-length: 2\r\nIdempotency-Replayed: true\r\nConnection: close\r\n\r\n{}";
        assert!((0..yes.len()).all(|cut| parse(&yes[..cut]).unwrap().is_none()));
        let answer = parse(yes).unwrap().unwrap();
        assert_eq!((answer.status, closes(&answer), answer.header(IDEMPOTENCY_REPLAYED)), (201, true, Some("true")));
        assert!(parse(b"HTTP/1.1 200 OK\r\n\r\n").is_err() && parse(b"SSH-2.0-x\r\n\r\n").is_err());
    }
}
