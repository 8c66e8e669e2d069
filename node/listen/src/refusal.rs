//! The answers with which a listener ends a connection by itself.

use std::fmt::Write as _;

use holdfast_api::{Problem, ProblemType, headers};
use tokio::io::AsyncWriteExt;
use tokio::net::TcpStream;
use tokio::time::timeout;

use crate::kinds::Stream;
use crate::limits::{CLOSE_LINGER, MAX_REFUSED_BYTES};
use crate::{MemoryFull, linger, tls};

/// Why a connection is not served.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Refusal {
    TooManyConnections,
    MemoryFull,
    NotTls,
}

/// Refuses a connection above the limit. One with TLS is only closed: an answer would cost a full node a handshake.
pub(crate) async fn turn_away(mut stream: TcpStream, takes_tls: bool) {
    if !takes_tls || matches!(timeout(CLOSE_LINGER, tls::starts_handshake(&stream)).await, Ok(Ok(false))) {
        send(&mut stream, Refusal::TooManyConnections).await;
    }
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

fn answer(refusal: Refusal) -> String {
    let problem = match refusal {
        Refusal::TooManyConnections => Problem::new(
            ProblemType::Overloaded,
            "This node has the maximum number of connections. Repeat the request with the same key, here or at another node.",
        ),
        Refusal::MemoryFull => Problem::new(ProblemType::Overloaded, MemoryFull.to_string()),
        // No redirect: a client that followed it would keep sending its key in the clear first.
        Refusal::NotTls => Problem::new(ProblemType::Malformed, "This node takes only TLS. Call it with https:// at the same port."),
    };
    let problem = Problem { request_id: Some(format!("{:016x}", rand::random::<u64>())), ..problem };
    let mut answer = match refusal {
        Refusal::NotTls => "HTTP/1.1 400 Bad Request".to_owned(),
        _ => format!("HTTP/1.1 503 Service Unavailable\r\nretry-after: {}", rand::random_range(1..=3)),
    };
    // Writing text and numbers into memory cannot fail.
    let body = serde_json::to_string(&problem).unwrap_or_default();
    let _infallible = write!(
        answer,
        "\r\ncontent-type: {}\r\ncache-control: no-store\r\nconnection: close\r\ncontent-length: {}\r\n\r\n{body}",
        headers::PROBLEM_JSON,
        body.len()
    );
    answer
}
