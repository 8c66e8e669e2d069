//! Connections whose requests go different ways.

use axum::Router;
use axum::body::{Body, Bytes};
use axum::routing::{get, post};
use http::StatusCode;
use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream};
use tokio::time::timeout;

use super::{SOON, bounds, connect, rest};
use crate::limits::FAST_PATH_PATIENCE;
use crate::signal::Signal;
use crate::{NoFastPath, connection};

const HELLO: &str = "GET /hello HTTP/1.1\r\nHost: x\r\n\r\n";
const LAST: &str = "GET /hello HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n";
const CHUNKED: &str = "POST /echo HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nhi\r\n0\r\n\r\n";

fn router() -> Router {
    let stream = async || Body::from_stream(futures_util::stream::iter([Ok::<_, std::io::Error>(Bytes::from_static(b"tick "))]));
    let slow = async |body: Bytes| {
        tokio::task::yield_now().await;
        body
    };
    Router::new()
        .route("/hello", get(async || "hello"))
        .route("/echo", post(async |body: Bytes| body))
        .route("/nothing", get(async || StatusCode::NO_CONTENT))
        .route("/large", get(async || "~".repeat(3 << 20)))
        .route("/stream", get(stream))
        .route("/slow", post(slow))
}

/// Sends a request and reads one answer that ends with `end`.
async fn ask(client: &mut DuplexStream, request: &str, end: &str) -> String {
    client.write_all(request.as_bytes()).await.unwrap();
    let mut received = Vec::new();
    while !received.ends_with(end.as_bytes()) {
        assert!(timeout(SOON, client.read_buf(&mut received)).await.unwrap().unwrap() > 0, "closed after {received:?}");
    }
    String::from_utf8(received).unwrap()
}

#[tokio::test]
async fn a_connection_stays_in_the_loop_whatever_ordinary_requests_it_brings() {
    let mut client = connect(router(), NoFastPath);
    let nothing = HELLO.replace("/hello", "/nothing");
    for _ in 0..3 {
        // hyper would close the connection after its second plain request.
        assert!(!ask(&mut client, HELLO, "hello").await.contains("connection"));
        let echoed = ask(&mut client, "POST /echo HTTP/1.1\r\nHost: x\r\nContent-Length: 3\r\n\r\nabc", "abc").await;
        assert!(echoed.contains("\r\ncontent-length: 3\r\n"), "{echoed}");
        let head = ask(&mut client, &HELLO.replace("GET", "HEAD"), "\r\n\r\n").await;
        assert_eq!(head.matches("content-length: 5\r\n").count(), 1, "{head}");
        assert!(!ask(&mut client, &nothing, "\r\n\r\n").await.contains("content-length"));
    }
    let large = ask(&mut client, &format!("{}{LAST}", HELLO.replace("/hello", "/large")), "hello").await;
    assert_eq!(large.matches('~').count(), 3 << 20);
    assert_eq!(large.matches("connection: close").count(), 1, "only with the last answer");
    assert_eq!(rest(&mut client).await, "", "closed as the last request asked");
}

#[tokio::test(start_paused = true)]
async fn a_slow_head_stays_in_the_loop_and_a_slow_body_goes_to_hyper() {
    let echo = "POST /echo HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\nhi";
    for (missing, goes_to_hyper) in [("\r\nhi", false), ("hi", true)] {
        let mut client = connect(router(), NoFastPath);
        client.write_all(echo.strip_suffix(missing).unwrap().as_bytes()).await.unwrap();
        tokio::time::sleep(2 * FAST_PATH_PATIENCE).await;
        ask(&mut client, missing, "hi").await;
        assert_eq!(ask(&mut client, HELLO, "hello").await.contains("connection: close"), goes_to_hyper, "{missing:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_head_that_trickles_in_has_the_header_timeout_from_its_first_byte() {
    let mut client = connect(router(), NoFastPath);
    let (began, limit) = (tokio::time::Instant::now(), bounds().header_timeout);
    client.write_all(b"GET /hello HTTP/1.1\r\nX: ").await.unwrap();
    for _ in 0..3 {
        tokio::time::sleep(limit / 4).await;
        client.write_all(b"x").await.unwrap();
    }
    assert_eq!((rest(&mut client).await.as_str(), began.elapsed()), ("", limit));
}

#[tokio::test]
async fn requests_that_were_sent_ahead_are_answered_in_order() {
    let mut client = connect(router(), NoFastPath);
    let echo = |word: &str| format!("POST /echo HTTP/1.1\r\nHost: x\r\nContent-Length: {}\r\n\r\n{word}", word.len());
    client.write_all([echo("one"), echo("two"), LAST.to_owned()].concat().as_bytes()).await.unwrap();
    let received = rest(&mut client).await;
    let bodies: Vec<_> = received.split("\r\n\r\n").skip(1).map(|text| text.split("HTTP/").next().unwrap()).collect();
    assert_eq!(bodies, ["one", "two", "hello"]);
}

#[tokio::test]
async fn after_an_unusual_request_the_next_plain_one_ends_the_connection() {
    for unusual in [CHUNKED, "POST /echo HTTP/1.1\r\nHost: x\r\nTE: x\r\nContent-Length: 2\r\n\r\nhi"] {
        let mut client = connect(router(), NoFastPath);
        for _ in 0..2 {
            assert!(!ask(&mut client, unusual, "hi").await.contains("connection"), "the client may go on with requests of this kind");
        }
        client.write_all(HELLO.as_bytes()).await.unwrap();
        let last = rest(&mut client).await;
        assert!(last.contains("\r\nconnection: close\r\n") && last.ends_with("hello"), "{last}");
    }
}

#[tokio::test]
async fn an_answer_without_a_known_length_is_streamed_and_its_connection_can_be_used_again() {
    let mut client = connect(router(), NoFastPath);
    let streamed = ask(&mut client, &HELLO.replace("/hello", "/stream"), "5\r\ntick \r\n0\r\n\r\n").await;
    assert!(streamed.contains("\r\ntransfer-encoding: chunked\r\n"), "{streamed}");
    client.write_all(HELLO.as_bytes()).await.unwrap();
    assert!(rest(&mut client).await.ends_with("hello"));
    let mut ahead = connect(router(), NoFastPath);
    ahead.write_all([&HELLO.replace("/hello", "/stream"), HELLO].concat().as_bytes()).await.unwrap();
    assert!(rest(&mut ahead).await.ends_with("hello"), "the request after it is not lost");
    let mut last = connect(router(), NoFastPath);
    last.write_all(LAST.replace("/hello", "/stream").as_bytes()).await.unwrap();
    assert!(rest(&mut last).await.contains("connection: close"));
}

#[tokio::test]
async fn a_client_that_closes_its_sending_side_gets_its_answers() {
    let (slow, stream) = (CHUNKED.replace("/echo", "/slow"), HELLO.replace("/hello", "/stream"));
    for (request, end) in [(HELLO, "hello"), (CHUNKED, "\r\n\r\nhi"), (&slow, "\r\n\r\nhi"), (&stream, "tick \r\n0\r\n\r\n")] {
        let mut client = connect(router(), NoFastPath);
        client.write_all(request.as_bytes()).await.unwrap();
        client.shutdown().await.unwrap();
        let answer = rest(&mut client).await;
        assert!(answer.starts_with("HTTP/1.1 200 ") && answer.ends_with(end), "{request}: {answer}");
    }
}

#[tokio::test]
async fn a_silent_event_stream_ends_when_its_client_has_gone() {
    let (alive, mut streams) = tokio::sync::mpsc::unbounded_channel();
    let events = async move || {
        let (held, dropped) = tokio::sync::oneshot::channel::<()>();
        alive.send(dropped).unwrap();
        let silence = futures_util::stream::once(async move {
            let _held = held;
            std::future::pending::<Result<Bytes, std::io::Error>>().await
        });
        ([("content-type", "text/event-stream")], Body::from_stream(silence))
    };
    let mut client = connect(Router::new().route("/hello", get(events)), NoFastPath);
    ask(&mut client, HELLO, "\r\n\r\n").await;
    let mut dropped = streams.recv().await.unwrap();
    assert_eq!(dropped.try_recv(), Err(tokio::sync::oneshot::error::TryRecvError::Empty));
    drop(client);
    assert!(timeout(SOON, dropped).await.expect("the stream is dropped").is_err());
}

#[tokio::test]
async fn another_transfer_coding_than_chunked_is_not_implemented() {
    for (codings, status) in [
        ("gzip, chunked", 501),
        ("gzip\r\nTransfer-Encoding: chunked", 501),
        ("chunked, chunked", 501),
        ("gzip", 400),
        ("identity, Chunked", 200),
    ] {
        let mut client = connect(router(), NoFastPath);
        client.write_all(CHUNKED.replace("chunked", codings).as_bytes()).await.unwrap();
        client.shutdown().await.unwrap();
        let answer = rest(&mut client).await;
        assert!(answer.starts_with(&format!("HTTP/1.1 {status} ")), "{codings}: {answer}");
        assert_eq!(answer.contains("header/transfer-encoding"), status == 501, "{answer}");
    }
}

/// Besides this future, a waiting connection has a timer and a place in the signals.
#[tokio::test]
async fn a_waiting_connection_takes_little_memory() {
    let (finish, cut) = (Signal::default(), Signal::default());
    let (_, server) = tokio::io::duplex(1);
    let serving = connection::run(server, router(), NoFastPath, bounds().into(), finish.subscribe(), cut.subscribe());
    assert!(size_of_val(&serving) <= 1_024, "{} bytes", size_of_val(&serving));
}
