//! What happens to every request before its handler.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use holdfast_node_listen::{ListenConfig, NoFastPath, bind, serve};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio_util::sync::CancellationToken;

use super::{Shop, call, json, one, order, with_host};
use crate::Front;
use crate::app::HttpLimits;
use crate::gate::Gate;
use crate::metrics::Metrics;

#[tokio::test]
async fn a_handler_that_panics_is_a_defect_of_one_request() {
    let shop = Shop::selling(9);
    let gate = Gate::new(Arc::clone(&shop.node), Metrics::new(), HttpLimits::default(), None);
    let batch = r#"{"orders":[{"idempotency_key":"k","buyer":"ann","lines":[{"sku":"tee","quantity":1}]}]}"#;
    for front in [Front::api(&gate), Front::admin(&gate)] {
        shop.node.is_broken.store(true, Ordering::Relaxed);
        for request in [order("k", &one("ann")), json("POST", "/v1/orders/batch", &[], batch)] {
            let reply = call(front.clone(), with_host(request)).await;
            assert_eq!((reply.status.as_u16(), reply.problem()), (500, "internal"));
            assert!(reply.headers.contains_key("retry-after"));
        }
        shop.node.is_broken.store(false, Ordering::Relaxed);
        assert_eq!(call(front, with_host(order("k", &one("ann")))).await.status, 201);
    }
}

#[tokio::test]
async fn a_request_without_a_host_or_with_a_compressed_body_is_refused() {
    let shop = Shop::selling(9);
    let gate = Gate::new(Arc::clone(&shop.node), Metrics::new(), HttpLimits::default(), None);
    let front = Front::api(&gate);
    let reply = call(front.clone(), order("k", &one("ann"))).await;
    assert_eq!((reply.status.as_u16(), reply.problem(), &reply.body["pointer"]), (400, "malformed", &"header/host".into()));
    let packed = json("POST", "/v1/orders", &[("idempotency-key", "k"), ("content-encoding", "gzip")], &one("ann"));
    let reply = call(front, with_host(packed)).await;
    assert_eq!((reply.status.as_u16(), reply.problem()), (415, "not-json"));
    assert_eq!(shop.reached(), 0);
}

/// The HTTP library itself answers invalid HTTP and oversized headers. `docs/reference/problems.md` describes those responses.
#[tokio::test]
async fn what_is_no_request_is_answered_without_a_body() {
    let shop = Shop::selling(9);
    let front = Front::api(&Gate::new(Arc::clone(&shop.node), Metrics::new(), HttpLimits::default(), None));
    let listener = bind("api", "127.0.0.1:0", None).await.unwrap();
    let address = listener.local_addr().unwrap();
    let shutdown = CancellationToken::new();
    let serving = tokio::spawn(serve(listener, front, NoFastPath, ListenConfig::default(), shutdown.clone()));
    let headers = |count: usize| "x: y\r\n".repeat(count);
    for (head, status) in [
        ("NONSENSE\r\n\r\n".to_owned(), 400),
        ("GET /livez HTTP/1.1\r\nhost x\r\n\r\n".to_owned(), 400),
        (format!("GET /livez HTTP/1.1\r\nhost: x\r\n{}\r\n", headers(100)), 431),
        (format!("GET /livez HTTP/1.1\r\nhost: x\r\nlong: {}\r\n\r\n", "x".repeat(17 << 10)), 431),
        ("GET /livez HTTP/1.1\r\n\r\n".to_owned(), 400),
    ] {
        let mut client = tokio::net::TcpStream::connect(address).await.unwrap();
        client.write_all(head.as_bytes()).await.unwrap();
        client.shutdown().await.unwrap();
        let mut received = Vec::new();
        // The node may reset the connection if it closes with unread bytes. Ignore that error, and check what arrived before the reset.
        let _reset = client.read_to_end(&mut received).await;
        let received = String::from_utf8(received).unwrap();
        assert!(received.starts_with(&format!("HTTP/1.1 {status} ")), "{head:.40}: {received}");
        let is_problem = received.contains("application/problem+json");
        assert_eq!(is_problem, head.ends_with("HTTP/1.1\r\n\r\n"), "only the last is a request: {received}");
    }
    shutdown.cancel();
    serving.await.unwrap();
}
