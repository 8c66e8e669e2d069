//! Every response has the id of its own request, whether the fast path, the router or the HTTP library serves the request.

use std::collections::BTreeSet;
use std::sync::Arc;

use holdfast_node_listen::in_memory as connect;
use holdfast_node_listen::limits::MAX_REQUEST_ID_BYTES;
use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream};

use super::fake::Fake;
use super::fast::post;
use super::one;
use crate::app::HttpLimits;
use crate::gate::Gate;
use crate::metrics::Metrics;
use crate::{FastOrders, Front};

/// Sends `request`, and returns the response's `X-Request-Id`. Asserts that a problem has the same id in its body.
async fn id_of(client: &mut DuplexStream, request: &str) -> String {
    client.write_all(request.as_bytes()).await.unwrap();
    let mut bytes = Vec::with_capacity(1 << 16);
    client.read_buf(&mut bytes).await.unwrap();
    let response = String::from_utf8(bytes).unwrap();
    let ids: Vec<_> = response.lines().filter_map(|line| line.strip_prefix("x-request-id: ")).collect();
    let [id] = ids[..] else { panic!("{response}") };
    assert_eq!(response.contains("urn:holdfast:problem"), response.contains(&format!(r#""request_id":"{id}""#)), "{response}");
    id.to_owned()
}

#[tokio::test]
async fn a_valid_id_is_adopted_for_one_request_and_any_other_is_replaced() {
    let gate = Gate::new(Arc::new(Fake::selling(1)), Metrics::new(), HttpLimits::default(), None);
    let (longest, mut made) = ("x".repeat(MAX_REQUEST_ID_BYTES), BTreeSet::new());
    let too_long = format!("{longest}x");
    for (given, is_valid) in [("cart/7:a=b", true), (&*longest, true), (&*too_long, false), ("a b", false), ("ä", false), ("", false)] {
        let field = format!("X-Request-ID: {given}\r\n");
        let read = |path: &str| format!("GET {path} HTTP/1.1\r\nHost: localhost\r\n{field}\r\n");
        let batch = post("k", &field, r#"{"orders":[0]}"#).replace("/v1/orders", "/v1/orders/batch");
        let [bought, sold_out] = ["ann", "bob"].map(|buyer| post("k", &field, &one(buyer)));
        let by_hyper = format!("POST /v1/orders HTTP/1.1\r\nHost: localhost\r\n{field}Transfer-Encoding: chunked\r\n\r\n0\r\n\r\n");
        let others = ["/v1/skus/tee/availability", "/v1/time", "/nothing", "/v1/events?buyer=ann"].map(read);
        for request in [bought, sold_out, batch, by_hyper].into_iter().chain(others) {
            let mut client = connect(Front::api(&gate), FastOrders::new(&gate));
            assert_eq!(id_of(&mut client, &read("/livez").replace(&field, "x-request-id: earlier\r\n")).await, "earlier");
            let id = id_of(&mut client, &request).await;
            assert!(if is_valid { id == given } else { id.len() == 16 && made.insert(id.clone()) }, "{id} for {request}");
        }
    }
    let mut client = connect(Front::api(&gate), FastOrders::new(&gate));
    let in_body = post("k", "", &one("ann")) + "\r\nx-request-id: late\r\n";
    assert_eq!(id_of(&mut client, &in_body).await.len(), 16, "only the head counts");
}
