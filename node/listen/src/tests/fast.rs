//! Tests of a real listener with a simple fast path, and clients that behave well and badly.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::Bytes;
use axum::routing::post;
use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream};
use tokio::net::TcpStream;
use tokio::sync::Semaphore;
use tokio::task::JoinHandle;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use super::badly::answer;
use super::{SOON, bounds, rest};
use crate::{FastPath, ListenConfig, Parsed, Throttled, bind, serve};

/// Accepts `ask:<word>;` and answers `<word>;`, in capitals if it is the last answer. `big` gets ten megabytes, and `wait` waits until the
/// gate opens. `no` counts as a refusal of some caller behind the peer.
#[derive(Clone)]
struct Words {
    gate: Arc<Semaphore>,
    waiting: Arc<Semaphore>,
}

impl FastPath for Words {
    type Request = String;
    type Answer = String;

    fn parse(&self, bytes: &[u8]) -> Parsed<String> {
        let begins = bytes.len().min(4);
        if bytes[..begins] != b"ask:"[..begins] {
            return Parsed::NotFast;
        }
        match bytes.iter().position(|&byte| byte == b';') {
            None => Parsed::Incomplete,
            Some(end) => Parsed::Complete(String::from_utf8(bytes[4..end].to_vec()).unwrap(), end + 1),
        }
    }

    async fn answer(&self, request: String) -> String {
        if request == "wait" {
            self.waiting.add_permits(1);
            self.gate.acquire().await.unwrap().forget();
        }
        if request == "big" { "x".repeat(10 << 20) } else { request }
    }

    fn throttled(&self, answer: &String) -> Option<Throttled> {
        (answer == "no").then_some(Throttled { retry_after: SOON, is_of_peer: false })
    }

    fn write(&self, answer: String, last: bool, out: &mut Vec<u8>) {
        let answer = if last { answer.to_uppercase() } else { answer };
        out.extend_from_slice(answer.as_bytes());
        out.push(b';');
    }
}

struct Server {
    address: SocketAddr,
    words: Words,
    shutdown: CancellationToken,
    task: JoinHandle<()>,
}

async fn start(config: ListenConfig) -> Server {
    let listener = bind("api", "127.0.0.1:0", None).await.unwrap();
    let address = listener.local_addr().unwrap();
    let shutdown = CancellationToken::new();
    let words = Words { gate: Arc::new(Semaphore::new(0)), waiting: Arc::new(Semaphore::new(0)) };
    let router = Router::new().route("/echo", post(async |body: Bytes| body));
    let task = tokio::spawn(serve(listener, router, words.clone(), config, shutdown.clone()));
    Server { address, words, shutdown, task }
}

async fn connect(server: &Server) -> TcpStream {
    let stream = TcpStream::connect(server.address).await.unwrap();
    stream.set_nodelay(true).unwrap();
    stream
}

/// A connection without a socket, for tests with a paused clock.
fn in_memory() -> DuplexStream {
    super::connect(Router::<()>::new(), Words { gate: Arc::new(Semaphore::new(0)), waiting: Arc::new(Semaphore::new(0)) })
}

async fn send(stream: &mut TcpStream, text: &str) {
    stream.write_all(text.as_bytes()).await.unwrap();
}

async fn expect(stream: &mut TcpStream, expected: &str) {
    let mut received = vec![0; expected.len()];
    timeout(SOON, stream.read_exact(&mut received)).await.expect("an answer in time").unwrap();
    assert_eq!(std::str::from_utf8(&received).unwrap(), expected);
}

const ECHO: &str = "POST /echo HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\nConnection: close\r\n\r\nhello";

#[tokio::test]
async fn requests_are_answered_one_after_the_other_however_they_arrive() {
    let server = start(bounds()).await;
    let mut client = connect(&server).await;
    send(&mut client, "ask:one;").await;
    expect(&mut client, "one;").await;
    send(&mut client, "ask:two;ask:three;ask:f").await;
    expect(&mut client, "two;three;").await;
    for byte in "our;".chars() {
        send(&mut client, &byte.to_string()).await;
    }
    expect(&mut client, "four;").await;
}

#[tokio::test(start_paused = true)]
async fn a_client_that_sends_ahead_of_its_refusals_is_paused_and_gets_every_answer() {
    let mut client = in_memory();
    let mut paused_ms = async |requests: &str| {
        let (began, expected) = (tokio::time::Instant::now(), requests.replace("ask:", ""));
        client.write_all(requests.as_bytes()).await.unwrap();
        let mut received = vec![0; expected.len()];
        client.read_exact(&mut received).await.unwrap();
        assert_eq!(received, expected.as_bytes());
        began.elapsed().as_millis()
    };
    assert_eq!(paused_ms(&"ask:no;ask:yes;".repeat(5)).await, 0);
    assert_eq!(paused_ms("ask:no;ask:no;ask:no;ask:no;ask:yes;").await, 1 + 2 + 4);
    for _ in 0..5 {
        assert_eq!(paused_ms("ask:no;").await, 0, "as a proxy asks");
    }
}

#[tokio::test]
async fn a_request_that_is_not_fast_reaches_the_router_with_every_byte() {
    let server = start(bounds()).await;
    let mut at_once = connect(&server).await;
    send(&mut at_once, ECHO).await;
    assert!(rest(&mut at_once).await.ends_with("\r\n\r\nhello"));
    let mut later = connect(&server).await;
    send(&mut later, &format!("ask:one;{ECHO}")).await;
    expect(&mut later, "one;").await;
    assert!(rest(&mut later).await.ends_with("\r\n\r\nhello"));
    let mut in_pieces = connect(&server).await;
    for piece in ["P", "OST /echo HT", &ECHO[13..]] {
        send(&mut in_pieces, piece).await;
    }
    assert!(rest(&mut in_pieces).await.ends_with("\r\n\r\nhello"));
}

#[tokio::test]
async fn hyper_refuses_a_request_that_stays_incomplete() {
    let server = start(ListenConfig { header_timeout: Duration::from_millis(50), ..bounds() }).await;
    let mut dawdles = connect(&server).await;
    send(&mut dawdles, "ask:").await;
    assert!(rest(&mut dawdles).await.starts_with("HTTP/1.1 400 "));
    let mut half_closed = connect(&server).await;
    send(&mut half_closed, "ask:on").await;
    half_closed.shutdown().await.unwrap();
    assert!(rest(&mut half_closed).await.starts_with("HTTP/1.1 400 "));
    let mut too_long = connect(&server).await;
    send(&mut too_long, &format!("ask:{}", "x".repeat(crate::limits::FAST_PATH_BYTES))).await;
    assert!(rest(&mut too_long).await.starts_with("HTTP/1.1 400 "));
}

#[tokio::test]
async fn a_silent_connection_is_closed() {
    let server = start(ListenConfig { header_timeout: Duration::from_millis(50), ..bounds() }).await;
    assert_eq!(rest(&mut connect(&server).await).await, "");
}

#[tokio::test(start_paused = true)]
async fn a_kept_connection_has_the_idle_timeout() {
    let mut client = in_memory();
    for _ in 0..3 {
        client.write_all(b"ask:one;").await.unwrap();
        assert_eq!(answer(&mut client, "one;").await, "one;");
        // The timeout of the first byte does not apply between requests.
        tokio::time::sleep(3 * bounds().header_timeout).await;
    }
    tokio::time::sleep(2 * bounds().idle_timeout).await;
    assert_eq!(rest(&mut client).await, "", "the idle timeout closes it");
}

#[tokio::test]
async fn a_long_answer_outlives_the_idle_timeout_and_does_not_end_the_connection() {
    let times = ListenConfig { idle_timeout: Duration::from_millis(40), header_timeout: Duration::from_millis(40), ..bounds() };
    let server = start(times).await;
    let mut client = connect(&server).await;
    send(&mut client, "ask:wait;").await;
    server.words.waiting.acquire().await.unwrap().forget();
    tokio::time::sleep(Duration::from_millis(200)).await;
    server.words.gate.add_permits(1);
    expect(&mut client, "wait;").await;
    assert_eq!(rest(&mut client).await, "", "the idle timeout closes it");
}

#[tokio::test]
async fn an_answer_larger_than_the_kernels_buffer_arrives_whole() {
    let server = start(bounds()).await;
    let mut client = connect(&server).await;
    send(&mut client, "ask:big;ask:one;").await;
    let mut received = vec![0; 10 << 20];
    timeout(SOON, client.read_exact(&mut received)).await.unwrap().unwrap();
    assert!(received.iter().all(|&byte| byte == b'x'));
    expect(&mut client, ";one;").await;
}

#[tokio::test]
async fn a_shutdown_finishes_the_request_in_progress_and_marks_the_answer_as_last() {
    let server = start(bounds()).await;
    let (mut client, mut idle) = (connect(&server).await, connect(&server).await);
    send(&mut idle, "ask:one;").await;
    expect(&mut idle, "one;").await;
    send(&mut client, "ask:wait;").await;
    server.words.waiting.acquire().await.unwrap().forget();
    server.shutdown.cancel();
    assert_eq!(rest(&mut idle).await, "", "an idle connection is closed at once");
    server.words.gate.add_permits(1);
    assert_eq!(rest(&mut client).await, "WAIT;");
    timeout(SOON, server.task).await.unwrap().unwrap();
}

#[tokio::test]
async fn before_a_shutdown_each_connection_gets_one_more_answer_and_new_ones_are_refused() {
    let config = bounds();
    let leaving = config.leaving.clone();
    let server = start(config).await;
    let mut client = connect(&server).await;
    send(&mut client, "ask:one;").await;
    expect(&mut client, "one;").await;
    leaving.cancel();
    timeout(SOON, async { while TcpStream::connect(server.address).await.is_ok() {} }).await.expect("no new connections");
    send(&mut client, "ask:two;").await;
    assert_eq!(rest(&mut client).await, "TWO;");
    server.shutdown.cancel();
    timeout(SOON, server.task).await.unwrap().unwrap();
}

#[tokio::test]
async fn a_shutdown_does_not_lose_answers_of_a_client_that_sent_far_ahead() {
    let server = start(bounds()).await;
    let mut client = connect(&server).await;
    // More than the fast path reads at once, so that the kernel still has unread bytes when the connection closes.
    send(&mut client, &format!("ask:wait;{}", "ask:one;".repeat(3 * crate::limits::FAST_PATH_BYTES / 8))).await;
    server.words.waiting.acquire().await.unwrap().forget();
    server.shutdown.cancel();
    server.words.gate.add_permits(1);
    let mut received = String::new();
    timeout(SOON, client.read_to_string(&mut received)).await.unwrap().expect("the end of the answers and no reset");
    assert_eq!(received, "WAIT;");
}

#[tokio::test(start_paused = true)]
async fn the_timeout_of_a_head_does_not_start_again_at_the_handover() {
    let mut client = in_memory();
    let (began, limit) = (tokio::time::Instant::now(), bounds().header_timeout);
    // The start of `ask:`, but also of an unknown method.
    client.write_all(b"a").await.unwrap();
    timeout(3 * limit, client.read_to_end(&mut Vec::new())).await.unwrap().unwrap();
    assert!((limit..limit * 3 / 2).contains(&began.elapsed()), "{:?}", began.elapsed());
}

#[tokio::test]
async fn a_shutdown_closes_what_does_not_finish() {
    let server = start(ListenConfig { drain_timeout: Duration::from_millis(50), ..bounds() }).await;
    let mut client = connect(&server).await;
    send(&mut client, "ask:wait;").await;
    server.words.waiting.acquire().await.unwrap().forget();
    server.shutdown.cancel();
    timeout(SOON, server.task).await.unwrap().unwrap();
    assert_eq!(rest(&mut client).await, "");
}
