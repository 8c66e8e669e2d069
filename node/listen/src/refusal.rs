//! The error responses that a listener sends itself before it closes a connection.

use std::fmt::Write as _;
use std::io::{Read as _, Write as _};
use std::sync::atomic::{AtomicU64, Ordering};

use axum::body::Body;
use holdfast_api::{Problem, ProblemType, headers};
use http::header::{CACHE_CONTROL, CONNECTION, CONTENT_TYPE, TRANSFER_ENCODING};
use http::{HeaderMap, HeaderValue, Response, StatusCode};
use tokio::io::AsyncWriteExt;
use tokio::net::TcpStream;
use tokio::time::timeout;

use crate::kinds::Stream;
use crate::limits::{CLOSE_LINGER, MAX_REFUSED_BYTES, SMALL_REQUEST_BYTES};
use crate::{MemoryFull, current, linger, software, tls};

/// Why a connection is not served.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Refusal {
    TooManyConnections,
    TooBusy,
    MemoryFull,
    NotTls,
}

/// Refuses a connection above the limit. One with TLS is only closed: an answer would cost a full node a handshake.
pub(crate) async fn turn_away(stream: std::net::TcpStream, takes_tls: bool) {
    let Ok(mut stream) = TcpStream::from_std(stream) else { return };
    if !takes_tls || matches!(timeout(CLOSE_LINGER, tls::starts_handshake(&stream)).await, Ok(Ok(false))) {
        send(&mut stream, Refusal::TooManyConnections).await;
    }
}

/// Refuses a connection that has waited in vain, without a task. Its request has arrived by now, so closing needs no lingering.
///
/// Returns whether the client has sent plain HTTP. Only such a client gets a response.
pub(crate) fn shed(mut stream: &std::net::TcpStream) -> bool {
    let mut request = [0; SMALL_REQUEST_BYTES];
    let is_plain = stream.read(&mut request).is_ok_and(|length| length > 0 && request[0] != software::HANDSHAKE);
    if is_plain {
        // The client may have left.
        drop(stream.write(answer(Refusal::TooBusy).as_bytes()));
    }
    is_plain
}

/// Answers with a problem and closes the connection, within [`CLOSE_LINGER`].
pub(crate) async fn send<T: Stream>(stream: &mut T, refusal: Refusal) {
    let written = async {
        stream.write_all(answer(refusal).as_bytes()).await?;
        linger::close(stream, MAX_REFUSED_BYTES).await
    };
    match timeout(CLOSE_LINGER, written).await {
        Ok(Ok(())) => {}
        Ok(Err(error)) => tracing::debug!(%error, "a refused connection ended early"),
        Err(_) => tracing::debug!("a refused connection did not close in time"),
    }
}

/// The answer to a request with another transfer coding than `chunked` (RFC 9112, section 6.1). hyper would pass the coded bytes on.
pub(crate) fn of_coding(fields: &HeaderMap) -> Option<Response<Body>> {
    let codings = fields.get_all(TRANSFER_ENCODING).iter().flat_map(|value| value.as_bytes().split(|byte| *byte == b','));
    // hyper has checked that the last one is `chunked`.
    codings.map(<[u8]>::trim_ascii).filter(|coding| !coding.is_empty() && !coding.eq_ignore_ascii_case(b"identity")).nth(1)?;
    let problem = Problem {
        urn: "about:blank".into(),
        title: "Not Implemented".into(),
        status: StatusCode::NOT_IMPLEMENTED.as_u16(),
        detail: "The only supported Transfer-Encoding is chunked. Send the body without another one.".into(),
        pointer: Some("header/transfer-encoding".to_owned()),
        ..Problem::default()
    };
    let mut answer = Response::new(Body::from(body(problem, &current::request_id())));
    *answer.status_mut() = StatusCode::NOT_IMPLEMENTED;
    for (name, value) in [(CONTENT_TYPE, headers::PROBLEM_JSON), (CACHE_CONTROL, "no-store"), (CONNECTION, "close")] {
        answer.headers_mut().insert(name, HeaderValue::from_static(value));
    }
    Some(answer)
}

fn body(problem: Problem, id: &str) -> String {
    // Writing text and numbers into memory cannot fail.
    serde_json::to_string(&Problem { request_id: Some(id.to_owned()), ..problem }).unwrap_or_default()
}

static REFUSED_CONNECTIONS: AtomicU64 = AtomicU64::new(0);

/// How many connections the listeners of this process have told that they are full.
pub fn refused_connections() -> u64 {
    REFUSED_CONNECTIONS.load(Ordering::Relaxed)
}

fn answer(refusal: Refusal) -> String {
    REFUSED_CONNECTIONS.fetch_add(matches!(refusal, Refusal::TooManyConnections).into(), Ordering::Relaxed);
    let problem = match refusal {
        Refusal::TooManyConnections => Problem::new(
            ProblemType::Overloaded,
            "This node has the maximum number of connections. Repeat the request with the same key, here or at another node.",
        ),
        Refusal::TooBusy => Problem::new(
            ProblemType::Overloaded,
            "This node has no time for more connections. Repeat the request with the same key, here or at another node.",
        ),
        Refusal::MemoryFull => Problem::new(ProblemType::Overloaded, MemoryFull.to_string()),
        // No redirect: a client that followed it would keep sending its key in the clear first.
        Refusal::NotTls => Problem::new(ProblemType::Malformed, "This node takes only TLS. Call it with https:// at the same port."),
    };
    let mut answer = match refusal {
        Refusal::NotTls => "HTTP/1.1 400 Bad Request".to_owned(),
        _ => format!("HTTP/1.1 503 Service Unavailable\r\nretry-after: {}", rand::random_range(1..=3)),
    };
    let id = current::new_id();
    let body = body(problem, &id);
    let _infallible = write!(
        answer,
        "\r\ncontent-type: {}\r\ncache-control: no-store\r\nholdfast-delivery: direct\r\nkeep-alive: direct\r\n\
         x-request-id: {id}\r\nconnection: close\r\ncontent-length: {}\r\n\r\n{body}",
        headers::PROBLEM_JSON,
        body.len()
    );
    answer
}
