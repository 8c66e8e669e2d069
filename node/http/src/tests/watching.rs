//! The change feed, health, time, cluster status and metrics.

use std::time::Duration;

use axum::body::BodyDataStream;
use futures_util::StreamExt as _;
use http::Request;

use holdfast_inventory::{Answer, Content, LogIndex, OrderLine, OrderRef, SkuId, Stamp};

use super::fake::{NODE, START};
use super::{Shop, get, json, one};
use crate::port::Unavailable;

/// Reads `count` events from a stream of the change feed, and returns each with its id.
async fn read(stream: &mut BodyDataStream, count: usize) -> Vec<(String, holdfast_api::ChangeEvent)> {
    let mut text = String::new();
    let all = async {
        while text.matches("\n\n").count() < count {
            text += std::str::from_utf8(&stream.next().await.expect("the stream goes on").unwrap()).unwrap();
        }
    };
    tokio::time::timeout(Duration::from_secs(10), all).await.expect("events within ten seconds");
    let field = |frame: &str, name: &str| frame.lines().find_map(|line| line.strip_prefix(name)).unwrap().trim().to_owned();
    text.split("\n\n")
        .filter(|frame| frame.contains("data:"))
        .map(|frame| (field(frame, "id:"), serde_json::from_str(&field(frame, "data:")).unwrap()))
        .collect()
}

async fn follow(shop: &Shop, path: &str, last: Option<&str>) -> BodyDataStream {
    let request = last.into_iter().fold(Request::get(path), |request, last| request.header("last-event-id", last));
    let response = shop.raw(request.body(axum::body::Body::empty()).unwrap()).await;
    assert_eq!(response.headers()["content-type"], "text/event-stream");
    let mut stream = response.into_body().into_data_stream();
    assert!(stream.next().await.unwrap().unwrap().starts_with(b"retry: "));
    stream
}

#[tokio::test]
async fn the_feed_sends_history_and_then_new_events() {
    let shop = Shop::selling(1);
    let reply = shop.buy("k", &one("ann")).await;
    let mut stream = follow(&shop, "/v1/events?from=1", None).await;
    let first = read(&mut stream, 2).await;
    let names: Vec<&str> = first.iter().map(|(_, event)| event.change.name()).collect();
    assert_eq!(names, ["order-held", "sold-out"]);
    let id = reply.body["id"].as_str().unwrap();
    shop.api(json("POST", &format!("/v1/orders/{id}/release"), &[], "")).await;
    let then = read(&mut stream, 2).await;
    let names: Vec<&str> = then.iter().map(|(_, event)| event.change.name()).collect();
    assert_eq!(names, ["order-released", "back-in-stock"]);
    drop(stream);
    let mut again = follow(&shop, "/v1/events", Some(&first[1].0)).await;
    assert_eq!(read(&mut again, 2).await, then, "goes on after the last event its reader has");
}

#[tokio::test]
async fn a_stream_that_breaks_before_its_first_event_loses_none() {
    let shop = Shop::selling(9);
    for (number, path) in ["/v1/events", "/v1/events?buyer=ann"].into_iter().enumerate() {
        let id = shop.buy(&number.to_string(), &one("ann")).await.body["id"].as_str().unwrap().to_owned();
        let first_id = async |last: Option<&str>| {
            let request = last.into_iter().fold(Request::get(path), |request, last| request.header("last-event-id", last));
            let response = shop.raw(request.body(axum::body::Body::empty()).unwrap()).await;
            assert_eq!(response.headers()["holdfast-cluster"], shop.get("/v1/cluster").await.body["cluster_id"].as_str().unwrap());
            let frame = response.into_body().into_data_stream().next().await.unwrap().unwrap();
            std::str::from_utf8(&frame).unwrap().lines().find_map(|line| line.strip_prefix("id: ")).unwrap().to_owned()
        };
        let start = first_id(None).await;
        shop.api(json("POST", &format!("/v1/orders/{id}/confirm"), &[], "")).await;
        assert_eq!([first_id(Some(&start)).await, first_id(Some("3-3")).await], [&start, "3-3"]);
        assert_eq!(read(&mut follow(&shop, path, Some(&start)).await, 1).await[0].1.change.name(), "order-confirmed");
    }
}

#[tokio::test]
async fn the_feed_reports_a_held_order_once() {
    let shop = Shop::selling(9);
    let id = shop.buy("k1", &one("ann")).await.body["id"].as_str().unwrap().to_owned();
    for step in ["extend", "confirm"] {
        assert_eq!(shop.api(json("POST", &format!("/v1/orders/{id}/{step}"), &[], "")).await.status, 200);
    }
    let mut stream = follow(&shop, "/v1/events?from=1&buyer=ann", None).await;
    let reply = read(&mut stream, 2).await;
    assert_eq!(reply.iter().map(|(_, event)| event.change.name()).collect::<Vec<_>>(), ["order-held", "order-confirmed"]);
}

#[tokio::test]
async fn an_event_about_an_order_whose_page_is_missing_is_waited_for() {
    let shop = Shop::selling(9);
    let bought = shop.node.without_pages(shop.buy("k1", &one("ann").replace("]}", "],\"confirm\":true}"))).await;
    let at = OrderRef { index: LogIndex(bought.body["index"].as_u64().unwrap()), position: 0 };
    let lines = [OrderLine { sku: SkuId(0), units: 1 }].into_iter().collect();
    let content = Some(Content { buyer: "ann".into(), lines, created: Stamp(START), node: NODE });
    let cancelled = shop.node.cancel_unpaid(at, content);
    assert!(matches!(cancelled, Answer::Transitioned { .. }), "{cancelled:?}");
    let (after, from) = (at.index.0 + 1, format!("/v1/events?buyer=ann&from={}", at.index.0 + 1));
    let mut stream = follow(&shop, &from, None).await;
    shop.buy("k2", &one("ann")).await;
    assert!(tokio::time::timeout(Duration::from_millis(300), stream.next()).await.is_err(), "the feed waits at the gap");
    shop.node.fill_in();
    let reply = read(&mut stream, 2).await;
    assert_eq!(reply.iter().map(|(_, event)| event.change.name()).collect::<Vec<_>>(), ["order-cancelled", "order-held"]);
    assert!(reply.iter().all(|(_, event)| event.index > after));
}

#[tokio::test]
async fn a_buyers_feed_has_only_its_own_orders() {
    let shop = Shop::selling(9);
    shop.buy("k1", &one("ann")).await;
    shop.buy("k2", &one("bob")).await;
    shop.buy("k3", &one("ann")).await;
    let mut stream = follow(&shop, "/v1/events?from=1&buyer=bob", None).await;
    shop.buy("k4", &one("bob")).await;
    let reply = read(&mut stream, 2).await;
    assert!(
        reply.iter().all(|(_, event)| matches!(&event.change, holdfast_api::FeedChange::OrderHeld { order, .. } if order.buyer == "bob"))
    );
    assert_eq!(shop.api(get("/v1/events")).await.problem(), "malformed");
    assert_eq!(shop.api(get("/v1/events?buyer=a%20b")).await.problem(), "malformed");
}

#[tokio::test]
async fn streams_end_when_the_node_drains() {
    let shop = Shop::selling(1);
    let mut stream = follow(&shop, "/v1/events", None).await;
    shop.node.stopping.cancel();
    let end = tokio::time::timeout(Duration::from_secs(10), stream.next()).await.expect("ends");
    assert!(end.is_none());
    assert_eq!(shop.get("/v1/events").await.problem(), "draining");
}

#[tokio::test]
async fn health_and_time_answer_on_both_listeners() {
    let shop = Shop::selling(1);
    for reply in [shop.api(get("/readyz")).await, shop.get("/readyz").await, shop.api(get("/livez")).await] {
        assert_eq!((reply.status.as_u16(), &reply.body["ready"]), (200, &true.into()));
    }
    assert_eq!(shop.get("/readyz?voting=true").await.status, 200);
    assert_eq!(shop.get("/readyz?vote=true").await.problem(), shop.get("/livez?vote=true").await.problem());
    let reply = shop.api(get("/v1/time")).await;
    assert_eq!((&reply.body["now_ms"], &reply.body["error_bound_ms"]), (&1_000_000_000_000_u64.into(), &5.into()));
    *shop.node.unavailable.lock().unwrap() = Some(Unavailable::NoLeader);
    let reply = shop.get("/readyz").await;
    assert_eq!((reply.status.as_u16(), &reply.body["reason"]), (503, &"no leader is known".into()));
    assert_eq!(shop.get("/livez").await.status, 200);
}

#[tokio::test]
async fn the_cluster_status_has_its_digest() {
    let shop = Shop::selling(1);
    let reply = shop.get("/v1/cluster").await;
    let status: holdfast_api::ClusterStatus = serde_json::from_value(reply.body).unwrap();
    assert_eq!((status.leader, status.digest.index, status.digest.value.len()), (Some(1), status.applied, 32));
    assert_eq!(status.members[0].disk_id.as_deref(), Some("00000000000000000000000000000005"));
}

#[tokio::test]
pub(super) async fn metrics_count_what_was_answered() {
    let shop = Shop::selling(1);
    shop.buy("k1", &one("ann")).await;
    shop.buy("k1", &one("ann")).await;
    shop.buy("k2", &one("bob")).await;
    shop.buy("k3", "{").await;
    let reply = shop.get("/metrics").await;
    let page = reply.body.as_str().unwrap();
    for line in [
        "holdfast_orders_total{outcome=\"accepted\"} 1",
        "holdfast_orders_total{outcome=\"replayed\"} 1",
        "holdfast_orders_total{outcome=\"sold-out\"} 1",
        "holdfast_orders_total{outcome=\"malformed\"} 1",
        "holdfast_problems_total{type=\"sold-out\"} 1",
        "holdfast_held_units{sku=\"tee\"} 1",
        "holdfast_stranded_units 0",
        "holdfast_raft_is_leader 1",
    ] {
        assert!(page.lines().any(|found| found == line), "{line} not in\n{page}");
    }
    let number = |name: &str| page.lines().find_map(|line| line.strip_prefix(name)).unwrap().trim().parse::<u64>().unwrap();
    assert!((3..number("process_max_fds")).contains(&number("process_open_fds")), "{page}");
    assert!((1 << 20..1 << 36).contains(&number("process_resident_memory_bytes")), "{page}");
}

#[tokio::test(start_paused = true)]
async fn the_members_are_listed_in_time_for_status_while_one_hangs() {
    let shop = Shop::selling(1);
    shop.node.has_hanging_member.store(true, std::sync::atomic::Ordering::Relaxed);
    let listed = tokio::time::timeout(holdfast_node_cli::limits::STATUS_ATTEMPT, shop.get("/v1/cluster/members")).await;
    assert_eq!(listed.unwrap().status, 200);
}
