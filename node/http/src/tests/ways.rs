//! A listener parses plain requests in its own loop, and leaves unusual ones to the HTTP library. Both ways must give the same response to
//! a request, however its bytes are split in transit.

use std::sync::Arc;

use holdfast_node_listen::NoFastPath;
use holdfast_node_listen::in_memory as connect;
use tokio::io::AsyncWriteExt;

use super::fake::Fake;
use super::fast::post;
use super::one;
use super::wire::{Reply, ask, read};
use crate::app::HttpLimits;
use crate::gate::Gate;
use crate::metrics::Metrics;
use crate::{FastOrders, Front};

/// A header that makes the listener hand the connection to the HTTP library, instead of serving it itself. The handlers ignore it.
const BY_THE_LIBRARY: &str = "TE: trailers\r\n";

fn node() -> Arc<Gate<Arc<Fake>>> {
    Gate::new(Arc::new(Fake::selling(1_000_000)), Metrics::new(), HttpLimits::default(), None)
}

fn request(line: &str, fields: &str, body: &str) -> String {
    let length = if body.is_empty() { String::new() } else { format!("Content-Length: {}\r\n", body.len()) };
    format!("{line} HTTP/1.1\r\nHost: localhost\r\n{fields}{length}\r\n{body}")
}

/// Requests for the api listener. `key` is the buyer and the idempotency key, so pass a new value to get new orders instead of replays.
fn for_shops(key: &str) -> Vec<String> {
    let json = "Content-Type: application/json\r\n";
    let batch = format!(r#"{{"orders":[{{"idempotency_key":"b{key}","buyer":"{key}","lines":[{{"sku":"tee","quantity":1}}]}}]}}"#);
    vec![
        post(key, "", &one(key)),
        post(key, "", "{"),
        request("POST /v1/orders", json, &one(key)),
        request("POST /v1/orders/batch", json, &batch),
        request("GET /v1/orders?buyer=ann&limit=3", "", ""),
        request("GET /v1/orders", "Accept: */*\r\n", ""),
        request("POST /v1/orders/x/confirm", "", ""),
        request("HEAD /v1/skus/tee/availability", "", ""),
        request("GET /v1/skus/t%65e/availability?consistency=linearizable", "", ""),
        request("GET /v1/time", "", "{}"),
        request("GET /nothing", "", ""),
        request("HEAD /nothing", "", ""),
        request("PUT /v1/orders", "", "x"),
        request("POST /v1/orders/x/confirm", "Sec-Fetch-Site: cross-site\r\n", ""),
        request("GET /v1/time", "Host: twice\r\n", ""),
    ]
}

/// Requests for the admin listener.
fn for_operators(name: &str) -> Vec<String> {
    let json = "Content-Type: application/json\r\n";
    vec![
        request("POST /v1/skus", json, &format!(r#"{{"sku":"{name}","stock":5}}"#)),
        request(&format!("GET /v1/skus/{name}"), "", ""),
        request(&format!("PATCH /v1/skus/{name}"), &format!("{json}If-Match: *\r\n"), "{}"),
        request(&format!("POST /v1/skus/{name}/close"), "", ""),
        request(&format!("POST /v1/skus/{name}/close"), "Origin: null\r\n", ""),
        request(&format!("DELETE /v1/skus/{name}"), "", ""),
        request("GET /v1/cluster", "", ""),
        request("GET /readyz", "", ""),
    ]
}

/// Adds a header to `request` that makes the HTTP library serve it.
fn by_the_library(request: &str) -> String {
    request.replacen("\r\n", &format!("\r\n{BY_THE_LIBRARY}"), 1)
}

async fn in_two_parts(stream: &mut (impl tokio::io::AsyncRead + tokio::io::AsyncWrite + Unpin), request: &str, cut: usize) -> Reply {
    stream.write_all(&request.as_bytes()[..cut]).await.unwrap();
    // Let the node read the first part before the rest is sent.
    tokio::task::yield_now().await;
    stream.write_all(&request.as_bytes()[cut..]).await.unwrap();
    read(stream, request.starts_with("HEAD ")).await
}

#[tokio::test]
async fn every_call_of_a_shop_is_answered_alike_by_the_loop_and_by_the_library_wherever_it_is_cut() {
    let (looped, library) = (node(), node());
    let mut kept = connect(Front::api(&looped), FastOrders::new(&looped));
    for place in 0..for_shops("k").len() {
        for cut in 0..for_shops("k1000")[place].len() {
            let request = &for_shops(&format!("k{}", 1_000 + cut))[place];
            let mut other = connect(Front::api(&library), FastOrders::new(&library));
            let replies = (in_two_parts(&mut kept, request, cut).await, ask(&mut other, &by_the_library(request)).await);
            assert_eq!(replies.0, replies.1, "{cut}: {request}");
            let stays_open = replies.0.header("keep-alive").map(|_| "keep-alive");
            assert_eq!(replies.0.header("connection"), stays_open, "the connection stays in the loop");
        }
    }
}

#[tokio::test]
async fn every_call_of_an_operator_is_answered_alike_by_the_loop_and_by_the_library_wherever_it_is_cut() {
    let (looped, library) = (node(), node());
    let mut kept = connect(Front::admin(&looped), NoFastPath);
    for cut in 0..for_operators("s1000").iter().map(String::len).max().unwrap() {
        let mut statuses = String::new();
        for request in for_operators(&format!("s{}", 1_000 + cut)) {
            let mut other = connect(Front::admin(&library), NoFastPath);
            let replies =
                (in_two_parts(&mut kept, &request, cut.min(request.len())).await, ask(&mut other, &by_the_library(&request)).await);
            assert_eq!(replies.0, replies.1, "{cut}: {request}");
            statuses += &replies.0.status[9..13];
        }
        assert_eq!(statuses, "201 200 200 200 403 204 200 200 ");
    }
}

#[tokio::test]
async fn a_chunked_or_an_old_request_gets_the_same_answer() {
    let (looped, library) = (node(), node());
    let body = one("ann");
    let plain = ask(&mut connect(Front::api(&looped), FastOrders::new(&looped)), &post("k", "", &body)).await;
    let chunks = format!("{:x}\r\n{body}\r\n0\r\n\r\n", body.len());
    let chunked =
        post("k", "", &body).replace(&format!("Content-Length: {}", body.len()), "Transfer-Encoding: chunked").replace(&body, &chunks);
    assert_eq!(ask(&mut connect(Front::api(&library), FastOrders::new(&library)), &chunked).await, plain);
    let old = request("GET /v1/orders?buyer=ann", "Connection: keep-alive\r\n", "");
    let new = ask(&mut connect(Front::api(&looped), FastOrders::new(&looped)), &old).await;
    let old = ask(&mut connect(Front::api(&library), FastOrders::new(&library)), &old.replace("HTTP/1.1", "HTTP/1.0")).await;
    assert_eq!((old.status.as_str(), old.header("connection")), ("HTTP/1.0 200 OK", Some("keep-alive")));
    assert_eq!(old.body, new.body);
}
