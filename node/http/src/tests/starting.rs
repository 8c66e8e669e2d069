//! What a node answers before it has started.

use std::sync::Arc;

use holdfast_node_listen::in_memory as connect;

use super::fake::Fake;
use super::fast::post;
use super::one;
use super::wire::ask;
use crate::app::HttpLimits;
use crate::gate::Gate;
use crate::metrics::Metrics;
use crate::{Entrance, FastOrders, Front};

fn get(path: &str) -> String {
    format!("GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n")
}

#[tokio::test]
async fn a_starting_node_sends_clients_elsewhere_and_then_serves_them_on_the_same_connection() {
    let (front, fast) = (Entrance::default(), Entrance::default());
    let mut client = connect(front.clone(), fast.clone());
    let order = post("k", "", &one("ann"));
    for request in [&order, &get("/v1/time"), &get("/metrics")] {
        let reply = ask(&mut client, request).await;
        assert_eq!(
            (reply.status.as_str(), &reply.body["type"]),
            ("HTTP/1.1 503 Service Unavailable", &"urn:holdfast:problem:stale".into())
        );
        assert!(reply.header("retry-after").is_some() && reply.header("x-request-id").is_some(), "{reply:?}");
        assert_eq!(reply.header("holdfast-stamp"), None, "it settles no earlier attempt");
    }
    let (alive, ready) = (ask(&mut client, &get("/livez")).await, ask(&mut client, &get("/readyz")).await);
    assert_eq!((alive.status.as_str(), ready.status.as_str()), ("HTTP/1.1 200 OK", "HTTP/1.1 503 Service Unavailable"));
    assert_eq!((&alive.body, &alive.body["ready"]), (&ready.body, &false.into()));

    let gate = Gate::new(Arc::new(Fake::selling(5)), Metrics::new(), HttpLimits::default(), None);
    front.open(Front::api(&gate));
    fast.open(FastOrders::new(&gate));
    assert_eq!(ask(&mut client, &order).await.status, "HTTP/1.1 201 Created");
    assert_eq!(ask(&mut client, &get("/readyz")).await.status, "HTTP/1.1 200 OK");
}
