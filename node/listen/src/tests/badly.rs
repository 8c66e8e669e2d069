//! Tests of a real listener with clients that behave badly.

use std::net::SocketAddr;
use std::time::Duration;

use axum::Router;
use axum::body::{Body, Bytes};
use axum::routing::{get, post};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::sync::mpsc;
use tokio::task::JoinHandle;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use super::{SOON, bounds, rest};
use crate::kinds::Stream;
use crate::{ListenConfig, NoFastPath, bind, serve};

pub(super) struct Server {
    pub(super) address: SocketAddr,
    pub(super) shutdown: CancellationToken,
    pub(super) task: JoinHandle<()>,
}

pub(super) async fn start(router: Router, config: ListenConfig) -> Server {
    let listener = bind("api", "127.0.0.1:0", None).await.unwrap();
    let address = listener.local_addr().unwrap();
    let shutdown = CancellationToken::new();
    let task = tokio::spawn(serve(listener, router, NoFastPath, config, shutdown.clone()));
    Server { address, shutdown, task }
}

pub(super) fn router() -> Router {
    Router::new().route("/echo", post(async |body: Bytes| body)).route("/hello", get(async || "hello"))
}

pub(super) async fn connect(server: &Server) -> TcpStream {
    TcpStream::connect(server.address).await.unwrap()
}

/// Reads one answer that ends with `body`, on a connection that stays open.
pub(super) async fn answer(stream: &mut impl Stream, body: &str) -> String {
    let mut received = String::new();
    while !received.ends_with(body) {
        let mut piece = [0; 1_024];
        let read = timeout(SOON, stream.read(&mut piece)).await.unwrap().unwrap();
        assert!(read > 0, "closed after {received:?}");
        received.push_str(std::str::from_utf8(&piece[..read]).unwrap());
    }
    received
}

#[tokio::test]
async fn a_connection_with_a_slow_head_is_closed() {
    let server = start(router(), ListenConfig { header_timeout: Duration::from_millis(50), ..bounds() }).await;
    let mut client = connect(&server).await;
    client.write_all(b"GET /hello HTTP/1.1\r\nHost: x\r\nX-Slow: ").await.unwrap();
    assert_eq!(rest(&mut client).await, "");
}

#[tokio::test]
async fn a_silent_connection_is_closed() {
    let server = start(router(), ListenConfig { header_timeout: Duration::from_millis(50), ..bounds() }).await;
    assert_eq!(rest(&mut connect(&server).await).await, "");
}

#[tokio::test(start_paused = true)]
async fn a_kept_connection_has_the_idle_timeout_and_not_that_of_heads() {
    let mut client = super::connect(router(), NoFastPath);
    for _ in 0..2 {
        client.write_all(b"GET /hello HTTP/1.1\r\nHost: x\r\n\r\n").await.unwrap();
        answer(&mut client, "hello").await;
        // The timeout of a head does not apply between requests.
        tokio::time::sleep(3 * bounds().header_timeout).await;
    }
    tokio::time::sleep(2 * bounds().idle_timeout).await;
    assert_eq!(rest(&mut client).await, "", "the idle timeout closes it");
}

#[tokio::test]
async fn the_second_head_of_a_connection_has_a_timeout_too() {
    let server = start(router(), ListenConfig { header_timeout: Duration::from_millis(50), ..bounds() }).await;
    let mut client = connect(&server).await;
    client.write_all(b"GET /hello HTTP/1.1\r\nHost: x\r\n\r\n").await.unwrap();
    answer(&mut client, "hello").await;
    client.write_all(b"GET /hel").await.unwrap();
    assert_eq!(rest(&mut client).await, "");
}

#[tokio::test]
async fn a_long_answer_outlives_the_idle_timeout() {
    let stream = async || {
        let pieces = futures_util::stream::unfold(0, |n| async move {
            tokio::time::sleep(Duration::from_millis(60)).await;
            (n < 5).then(|| (Ok::<_, std::io::Error>(Bytes::from_static(b"tick ")), n + 1))
        });
        Body::from_stream(pieces)
    };
    let times = ListenConfig { header_timeout: Duration::from_millis(30), idle_timeout: Duration::from_millis(50), ..bounds() };
    let server = start(Router::new().route("/stream", get(stream)), times).await;
    let mut client = connect(&server).await;
    client.write_all(b"GET /stream HTTP/1.1\r\nHost: x\r\n\r\n").await.unwrap();
    assert_eq!(rest(&mut client).await.matches("tick").count(), 5);
}

#[tokio::test]
async fn a_body_over_the_bound_is_413_with_and_without_a_declared_length() {
    let server = start(router(), ListenConfig { max_body_bytes: 100, ..bounds() }).await;
    let mut declared = connect(&server).await;
    declared.write_all(b"POST /echo HTTP/1.1\r\nHost: x\r\nContent-Length: 1000000\r\n\r\n").await.unwrap();
    assert!(rest(&mut declared).await.starts_with("HTTP/1.1 413 "));
    let mut chunked = connect(&server).await;
    let head = "POST /echo HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n";
    chunked.write_all(format!("{head}80\r\n{}\r\n", "x".repeat(128)).as_bytes()).await.unwrap();
    assert!(rest(&mut chunked).await.starts_with("HTTP/1.1 413 "));
}

#[tokio::test]
async fn a_slow_body_is_refused() {
    let server = start(router(), ListenConfig { body_timeout: Duration::from_millis(50), ..bounds() }).await;
    let mut client = connect(&server).await;
    client.write_all(b"POST /echo HTTP/1.1\r\nHost: x\r\nContent-Length: 10\r\n\r\nhalf").await.unwrap();
    assert!(rest(&mut client).await.starts_with("HTTP/1.1 400 "));
}

#[tokio::test]
async fn a_head_over_the_bound_is_431() {
    let server = start(router(), ListenConfig { max_head_bytes: 8_192, ..bounds() }).await;
    let mut client = connect(&server).await;
    client.write_all(format!("GET /hello HTTP/1.1\r\nX: {}\r\n\r\n", "y".repeat(9_000)).as_bytes()).await.unwrap();
    assert!(rest(&mut client).await.starts_with("HTTP/1.1 431 "));
}

#[tokio::test]
async fn a_connection_over_the_bound_is_answered_overloaded_until_one_is_free() {
    let server = start(router(), ListenConfig { max_connections: 1, grace: SOON * 6, ..bounds() }).await;
    let mut first = connect(&server).await;
    first.write_all(b"GET /hello HTTP/1.1\r\nHost: x\r\n\r\n").await.unwrap();
    answer(&mut first, "hello").await;
    let refused = rest(&mut connect(&server).await).await;
    assert!(refused.starts_with("HTTP/1.1 503 ") && refused.contains("urn:holdfast:problem:overloaded"), "{refused}");
    assert!(refused.to_ascii_lowercase().contains("retry-after: "));
    drop(first);
    let place_is_free = async {
        loop {
            let mut next = connect(&server).await;
            next.write_all(b"GET /hello HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n").await.unwrap();
            if rest(&mut next).await.ends_with("hello") {
                break;
            }
        }
    };
    timeout(SOON, place_is_free).await.expect("a connection is free again");
}

/// A handler that reports its start and answers when the gate opens.
pub(super) fn gated() -> (Router, mpsc::Receiver<()>, CancellationToken) {
    let (started, starts) = mpsc::channel(1);
    let gate = CancellationToken::new();
    let opened = gate.clone();
    let handler = async move || {
        started.send(()).await.unwrap();
        opened.cancelled().await;
        "done"
    };
    (Router::new().route("/slow", get(handler)), starts, gate)
}

#[tokio::test]
async fn a_shutdown_finishes_the_request_in_progress_and_accepts_no_new_connection() {
    let (router, mut starts, gate) = gated();
    let server = start(router, bounds()).await;
    let mut client = connect(&server).await;
    let mut idle = connect(&server).await;
    client.write_all(b"GET /slow HTTP/1.1\r\nHost: x\r\n\r\n").await.unwrap();
    starts.recv().await.unwrap();
    server.shutdown.cancel();
    assert_eq!(rest(&mut idle).await, "", "an idle connection is closed at once");
    gate.cancel();
    assert!(rest(&mut client).await.ends_with("done"));
    timeout(SOON, server.task).await.unwrap().unwrap();
    assert!(TcpStream::connect(server.address).await.is_err());
}

#[tokio::test]
async fn a_shutdown_closes_what_does_not_finish() {
    let (router, mut starts, _gate) = gated();
    let server = start(router, ListenConfig { drain_timeout: Duration::from_millis(50), ..bounds() }).await;
    let mut client = connect(&server).await;
    client.write_all(b"GET /slow HTTP/1.1\r\nHost: x\r\n\r\n").await.unwrap();
    starts.recv().await.unwrap();
    server.shutdown.cancel();
    timeout(SOON, server.task).await.unwrap().unwrap();
    assert_eq!(rest(&mut client).await, "");
}

#[tokio::test]
async fn the_error_for_a_port_in_use_says_what_to_do() {
    let first = bind("api", "127.0.0.1:0", None).await.unwrap();
    let address = first.local_addr().unwrap().to_string();
    let error = bind("api", &address, None).await.unwrap_err().to_string();
    assert!(error.starts_with(&format!("api cannot listen on {address}: ")) && error.contains("Free the port"), "{error}");
}
