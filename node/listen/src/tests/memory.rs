//! Tests of the bound on the memory of all requests.

use axum::Router;
use axum::body::Bytes;
use axum::routing::post;
use tokio::io::AsyncWriteExt;
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use super::badly::{Server, answer, connect, router, start};
use super::{SOON, bounds, rest};
use crate::{ListenConfig, MemoryFull, RequestMemory};

const ROOM: usize = 200_000;

async fn start_with_room(router: Router) -> (Server, RequestMemory) {
    let memory = RequestMemory::new(ROOM);
    let config = ListenConfig { memory: memory.clone(), header_timeout: SOON * 6, body_timeout: SOON * 6, ..bounds() };
    (start(router, config).await, memory)
}

async fn send(server: &Server, text: &str) -> TcpStream {
    let mut client = connect(server).await;
    client.write_all(text.as_bytes()).await.unwrap();
    client
}

fn request(declared: usize, sent: usize) -> String {
    format!("POST /echo HTTP/1.1\r\nHost: x\r\nContent-Length: {declared}\r\n\r\n{}", "x".repeat(sent))
}

async fn until_used(memory: &RequestMemory, bytes: usize) {
    let reached = async {
        while memory.used_bytes() != bytes {
            tokio::time::sleep(SOON / 5_000).await;
        }
    };
    assert!(timeout(SOON, reached).await.is_ok(), "{} bytes are used, not {bytes}", memory.used_bytes());
}

#[tokio::test]
async fn bytes_count_as_they_arrive_and_not_as_declared() {
    let (server, memory) = start_with_room(router()).await;
    let _silent = send(&server, &request(1_000_000, 0)).await;
    let mut slow = send(&server, &request(1_000_000, 50_000)).await;
    until_used(&memory, 50_000).await;
    slow.write_all(b"x").await.unwrap();
    until_used(&memory, 50_001).await;
    drop(slow);
    until_used(&memory, 0).await;
}

#[tokio::test]
async fn small_requests_go_on_while_a_slow_body_holds_all_memory() {
    let (server, memory) = start_with_room(router()).await;
    let slow = send(&server, &request(1_000_000, ROOM)).await;
    until_used(&memory, ROOM).await;
    let chunked =
        |n| format!("POST /echo HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n{n:x}\r\n{}\r\n0\r\n\r\n", "x".repeat(n));
    for small in [request(3_000, 3_000), chunked(3_000)] {
        assert!(answer(&mut send(&server, &small).await, "xxx").await.starts_with("HTTP/1.1 200 "));
    }
    for in_the_loop in [request(9_000, 9_000), request(60_000, 9_000)] {
        let refused = rest(&mut send(&server, &in_the_loop).await).await;
        assert!(refused.starts_with("HTTP/1.1 503 ") && refused.contains("retry-after: ") && refused.contains("no memory"), "{refused}");
    }
    for in_hyper in [request(100_000, 9_000), chunked(9_000)] {
        answer(&mut send(&server, &in_hyper).await, &MemoryFull.to_string()).await;
    }
    assert_eq!(rest(&mut send(&server, &format!("GET / HTTP/1.1\r\nX: {}", "x".repeat(12_000))).await).await, "");
    assert_eq!((memory.used_bytes(), memory.refusals()), (ROOM, 5));
    drop(slow);
    until_used(&memory, 0).await;
    assert!(answer(&mut send(&server, &request(ROOM, ROOM)).await, "xxx").await.starts_with("HTTP/1.1 200 "));
}

#[tokio::test]
async fn an_incomplete_head_counts() {
    let (server, memory) = start_with_room(router()).await;
    for length in [6_000, 12_000] {
        let head = format!("GET /hello HTTP/1.1\r\nX: {}", "x".repeat(length));
        let mut client = send(&server, &head).await;
        until_used(&memory, head.len()).await;
        client.write_all(b"\r\n\r\n").await.unwrap();
        answer(&mut client, "hello").await;
        until_used(&memory, 0).await;
    }
}

#[tokio::test]
async fn a_request_counts_until_its_answer() {
    for (length, counted) in [(9_000, request(9_000, 9_000).len()), (100_000, 100_000)] {
        let gate = CancellationToken::new();
        let opened = gate.clone();
        let handler = async move |_: Bytes| {
            opened.cancelled().await;
            "done"
        };
        let (server, memory) = start_with_room(Router::new().route("/echo", post(handler))).await;
        let mut client = send(&server, &request(length, length)).await;
        until_used(&memory, counted).await;
        gate.cancel();
        answer(&mut client, "done").await;
        assert_eq!(memory.used_bytes(), 0);
    }
}
