//! Buyers' streams, through the routers of a fake node.

mod gaps;

use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::{Body, BodyDataStream};
use futures_util::{FutureExt as _, StreamExt as _};
use holdfast_api::{ChangeEvent, EventId, FeedChange, FeedEvent, OrderInfo, OrderStatus};
use holdfast_inventory::{self as core, Content, LogIndex, NodeId, OrderLine, OrderRef, SettingsPatch, SkuId, Stamp};
use http::{Request, Response};
use tower::ServiceExt as _;

use super::history;
use super::leap::{self, Leap};
use crate::app::{App, HttpLimits};
use crate::gate::Gate;
use crate::metrics::Metrics;
use crate::router;
use crate::spec::Listener;
use crate::tests::{Shop, get, json};

/// A node that sells `cap` without a limit per buyer.
struct Node {
    shop: Shop,
    api: Router,
    admin: Router,
}

impl Node {
    fn new(limits: HttpLimits) -> Self {
        let shop = Shop::selling(1);
        shop.node.create("cap", 100_000, SettingsPatch::default());
        let gate = Gate::new(Arc::clone(&shop.node), Metrics::new(), limits, None);
        Self { shop, api: router::of(Listener::Both, &gate), admin: router::of(Listener::Admin, &gate) }
    }

    /// Orders three caps.
    async fn buy(&self, key: &str, buyer: &str) -> String {
        let body = format!(r#"{{"buyer":"{buyer}","lines":[{{"sku":"cap","quantity":3}}]}}"#);
        self.shop.buy(key, &body).await.body["id"].as_str().unwrap().to_owned()
    }

    async fn step(&self, id: &str, step: &str) {
        assert_eq!(self.shop.api(json("POST", &format!("/v1/orders/{id}/{step}"), &[], "")).await.status, 200);
    }

    /// Gives back one unit of the order `id`. `step` is "release" or "cancel", and `key` is the idempotency key.
    async fn step_with_one(&self, id: &str, step: &str, key: &str) {
        let part = r#"{"lines":[{"sku":"cap","quantity":1}]}"#;
        let reply = self.shop.api(json("POST", &format!("/v1/orders/{id}/{step}"), &[("idempotency-key", key)], part)).await;
        assert_eq!(reply.status, 200, "{reply:?}");
    }

    /// Cancels one unit in a gap of history. The response would have the record of the refund, which is in that gap.
    async fn return_one_without_page(&self, id: &str) {
        let cancel = crate::tests::any_age::cancel(&self.shop, id, "r1", r#"{"lines":[{"sku":"cap","quantity":1}]}"#);
        assert_eq!(self.shop.node.without_pages(cancel).await.problem(), "outcome-unknown");
    }

    fn now(&self) -> u64 {
        self.shop.node.now.load(std::sync::atomic::Ordering::Relaxed)
    }

    async fn follow(&self, query: &str, last: Option<&str>) -> Stream {
        Stream::of(answer(&self.api, query, last).await).await
    }
}

async fn answer(router: &Router, query: &str, last: Option<&str>) -> Response<Body> {
    let request = Request::get(format!("/v1/events{query}"));
    let request = last.into_iter().fold(request, |request, last| request.header("last-event-id", last));
    router.clone().oneshot(request.body(Body::empty()).unwrap()).await.unwrap()
}

struct Stream(BodyDataStream);

impl Stream {
    async fn of(answer: Response<Body>) -> Self {
        assert_eq!(answer.status(), 200);
        let mut stream = answer.into_body().into_data_stream();
        assert!(stream.next().await.unwrap().unwrap().starts_with(b"retry: "));
        Self(stream)
    }

    async fn next(&mut self) -> ChangeEvent {
        let FeedEvent::Change(event) = self.next_or_gap().await else { panic!("a gap") };
        event
    }

    async fn next_or_gap(&mut self) -> FeedEvent {
        let frame = tokio::time::timeout(Duration::from_secs(10), self.0.next()).await.expect("an event within ten seconds");
        let frame = String::from_utf8(frame.expect("the stream goes on").unwrap().to_vec()).unwrap();
        let field = |name: &str| frame.lines().find_map(|line| line.strip_prefix(name)).unwrap().trim().to_owned();
        let event = FeedEvent::from_json(field("data:").as_bytes()).unwrap();
        assert_eq!((field("id:"), field("event:")), (event.id().to_string(), event.name().to_owned()));
        event
    }

    async fn take(&mut self, count: usize) -> Vec<ChangeEvent> {
        let mut events = Vec::new();
        for _ in 0..count {
            events.push(self.next().await);
        }
        events
    }
}

/// The event's type, the number of units in its order, and the number of units that the event gave back.
fn caps(event: &ChangeEvent) -> (&'static str, u32, u32) {
    let units = |lines: &[holdfast_api::LineInfo]| lines.iter().map(|line| line.quantity).sum();
    let (order, returned) = match &event.change {
        FeedChange::OrderReduced { order, returned, .. } => (order, units(returned)),
        FeedChange::OrderHeld { order, .. }
        | FeedChange::OrderConfirmed { order, .. }
        | FeedChange::OrderReleased { order, .. }
        | FeedChange::OrderExpired { order, .. }
        | FeedChange::OrderCancelled { order, .. } => (order, 0),
        other => panic!("{other:?}"),
    };
    (event.change.name(), units(&order.lines), returned)
}

#[tokio::test]
async fn a_stream_sends_the_same_events_wherever_it_starts() {
    let node = Node::new(HttpLimits::default());
    let mut confirmed = Vec::new();
    for round in 0..8 {
        for buyer in ["ann", "bob", "eve"] {
            let id = node.buy(&format!("{buyer}-{round}"), buyer).await;
            // Advance the clock by zero in every third round, so that some entries have the same timestamp.
            node.shop.node.pass(round % 3);
            match round % 4 {
                0 => {
                    node.step(&id, "confirm").await;
                    confirmed.push(id);
                }
                1 => node.step(&id, "release").await,
                2 => node.step(&id, "extend").await,
                _ => node.step_with_one(&id, "release", &id).await,
            }
        }
    }
    // Make partial returns long after the orders were confirmed. They add events without changing an order's status.
    for key in ["r1", "r2"] {
        for id in &confirmed {
            node.shop.node.pass(1);
            node.step_with_one(id, "cancel", &format!("{key}-{id}")).await;
        }
    }
    let all = node.follow("?buyer=bob&from=1", None).await.take(18).await;
    assert_eq!(all.iter().filter(|event| event.change.name() == "order-reduced").count(), 6);
    let ids: Vec<EventId> = all.iter().map(ChangeEvent::id).collect();
    assert!(ids.is_sorted_by(|one, next| one < next), "{ids:?}");

    let mut streams = Vec::new();
    for (had, id) in ids.iter().enumerate() {
        let mut stream = node.follow("?buyer=bob", Some(&id.to_string())).await;
        assert_eq!(stream.take(all.len() - had - 1).await, all[had + 1..], "after {id}");
        streams.push(stream);
        let mut stream = node.follow(&format!("?buyer=bob&from={}", id.index), None).await;
        assert_eq!(stream.take(all.len() - had).await, all[had..], "from {id}");
        streams.push(stream);
    }
    node.buy("other", "ann").await;
    node.buy("last", "bob").await;
    let mut news = Vec::new();
    for stream in &mut streams {
        news.push(stream.next().await);
    }
    assert!(streams.iter_mut().all(|stream| stream.0.next().now_or_never().is_none()), "no second event");
    assert!(news.iter().all(|event| *event == news[0] && event.change.name() == "order-held"), "{news:?}");
}

#[tokio::test]
async fn events_have_the_lines_that_an_order_had_then() {
    let node = Node::new(HttpLimits::default());
    let (id, other) = (node.buy("k1", "ann").await, node.buy("k2", "ann").await);
    let mut read = Vec::new();
    for (step, part) in [("release", true), ("confirm", false), ("cancel", true), ("cancel", false)] {
        if part {
            node.step_with_one(&id, step, step).await;
        } else {
            node.step(&id, step).await;
        }
        let reply = node.shop.api(get(&format!("/v1/orders/{id}"))).await;
        read.push(serde_json::from_value::<OrderInfo>(reply.body).unwrap().lines);
    }
    // Release the three units one by one. The third release ends the order.
    for key in ["r1", "r2", "r3"] {
        node.step_with_one(&other, "release", key).await;
    }
    let events = node.follow("?buyer=ann&from=1", None).await.take(9).await;
    let expected = [
        ("order-held", 3, 0),
        ("order-held", 3, 0),
        ("order-reduced", 2, 1),
        ("order-confirmed", 2, 0),
        ("order-reduced", 1, 1),
        ("order-cancelled", 1, 0),
        ("order-reduced", 2, 1),
        ("order-reduced", 1, 1),
        ("order-released", 1, 0),
    ];
    assert_eq!(events.iter().map(caps).collect::<Vec<_>>(), expected);
    let read: Vec<u32> = read.iter().map(|lines| lines[0].quantity).collect();
    assert_eq!(read, [2, 2, 1, 1], "a read shows the same lines");
}

#[tokio::test]
async fn a_client_that_reads_late_gets_everything_and_delays_nobody() {
    let node = Node::new(HttpLimits::default());
    let (mut late, mut quick) = (node.follow("?buyer=ann", None).await, node.follow("?buyer=bob", None).await);
    for number in 0..100 {
        node.buy(&format!("k{number}"), "ann").await;
    }
    node.buy("bob", "bob").await;
    assert_eq!(quick.next().await.change.name(), "order-held");
    let all = node.follow("?buyer=ann&from=1", None).await.take(100).await;
    assert_eq!(late.take(100).await, all);
    node.buy("one-more", "ann").await;
    assert_eq!(late.next().await.change.name(), "order-held", "it follows again");
}

#[tokio::test]
async fn buyers_take_no_places_of_operators() {
    let node = Node::new(HttpLimits { max_event_streams: 1, max_buyer_streams: 2, ..HttpLimits::default() });
    let mut streams = vec![node.follow("?buyer=ann", None).await, node.follow("?buyer=ann", None).await];
    let refused = answer(&node.api, "?buyer=bob", None).await;
    assert_eq!((refused.status().as_u16(), &refused.headers()["content-type"]), (503, &"application/problem+json".parse().unwrap()));
    let operator = answer(&node.admin, "", None).await;
    assert_eq!(
        (operator.status(), answer(&node.admin, "", None).await.status()),
        (http::StatusCode::OK, http::StatusCode::SERVICE_UNAVAILABLE)
    );
    drop(streams.pop());
    assert_eq!(answer(&node.api, "?buyer=bob", None).await.status(), 200, "a closed stream leaves its place");
}

#[tokio::test]
async fn a_stream_asks_proxies_to_pass_it_on_at_once() {
    let node = Node::new(HttpLimits::default());
    for answer in [answer(&node.api, "?buyer=ann", None).await, answer(&node.admin, "", None).await] {
        let header = |name: &str| answer.headers()[name].to_str().unwrap().to_owned();
        assert_eq!(
            ["content-type", "x-accel-buffering", "cache-control"].map(header),
            ["text/event-stream", "no", "no-store, no-transform"]
        );
    }
}

#[tokio::test]
async fn ten_thousand_buyers_follow_one_node() {
    let node = Node::new(HttpLimits::default());
    let mut streams = Vec::new();
    for buyer in 0..10_000 {
        streams.push(node.follow(&format!("?buyer=b{buyer}"), None).await);
    }
    for buyer in (0..10_000).step_by(400) {
        node.buy(&format!("k{buyer}"), &format!("b{buyer}")).await;
    }
    for (buyer, stream) in streams.iter_mut().enumerate() {
        if buyer % 400 == 0 {
            assert_eq!(stream.next().await.change.name(), "order-held");
        }
        assert!(stream.0.next().now_or_never().is_none(), "buyer {buyer} has no other event");
    }
}

#[tokio::test]
async fn buyers_streams_end_when_the_node_drains() {
    let node = Node::new(HttpLimits::default());
    let mut stream = node.follow("?buyer=ann", None).await;
    node.shop.node.stopping.cancel();
    assert!(tokio::time::timeout(Duration::from_secs(10), stream.0.next()).await.expect("ends").is_none());
}

#[tokio::test]
async fn the_shared_reader_waits_for_missing_pages() {
    let node = Node::new(HttpLimits::default());
    let mut stream = node.follow("?buyer=ann", None).await;
    node.shop.node.without_pages(node.buy("k1", "ann")).await;
    node.buy("k2", "ann").await;
    assert!(tokio::time::timeout(Duration::from_millis(300), stream.0.next()).await.is_err(), "the stream waits at the gap");
    node.shop.node.fill_in();
    let both = stream.take(2).await;
    assert_eq!(both, node.follow("?buyer=ann&from=1", None).await.take(2).await);
}

/// This node's history lacks a partial return of an order. Another node then cancels the rest of that order.
#[tokio::test]
async fn an_event_waits_for_an_earlier_return_on_a_missing_page() {
    let node = Node::new(HttpLimits::default());
    let (created, id) = (Stamp(node.now()), node.buy("k1", "ann").await);
    node.step(&id, "confirm").await;
    let accepted = node.follow("?buyer=ann&from=1", None).await.next().await;
    node.return_one_without_page(&id).await;

    let lines = [OrderLine { sku: SkuId(1), units: 2 }].into_iter().collect();
    let content = Some(Content { buyer: "ann".into(), lines, created, node: NodeId(1) });
    let order = OrderRef { index: LogIndex(accepted.index), position: accepted.position };
    let answer = node.shop.node.cancel_unpaid(order, content);
    let core::Answer::Transitioned { index, .. } = answer else { panic!("{answer:?}") };

    let mut stream = node.follow(&format!("?buyer=ann&from={}", index.0), None).await;
    assert!(tokio::time::timeout(Duration::from_millis(300), stream.0.next()).await.is_err(), "the number of units is not known yet");
    node.shop.node.fill_in();
    assert_eq!(caps(&stream.next().await), ("order-cancelled", 2, 0));
}

/// The log index to which a stream of `buyer` skips if it starts at `from`. `u64::MAX` if it skips all history.
fn skipped_to(node: &Node, buyer: &str, from: u64, since: Option<u64>) -> u64 {
    let app = App::new(Arc::clone(&node.shop.node), Metrics::new(), HttpLimits::default());
    match leap::over(&*app, buyer, (LogIndex(from), 0), since.map(Stamp)).unwrap() {
        Leap::To(log_position) if log_position == history::end(&*app) => u64::MAX,
        Leap::To(log_position) => log_position.0.0,
        Leap::NotBefore(_) => from,
    }
}

#[tokio::test]
async fn history_without_events_of_the_buyer_is_skipped_and_no_other() {
    let node = Node::new(HttpLimits::default());
    node.shop.node.pass(1);
    let id = node.buy("k1", "ann").await;
    let (bought_at, bought) = (node.now(), skipped_to(&node, "ann", 1, None));
    for number in 0..5 {
        node.shop.node.pass(1);
        node.buy(&format!("b{number}"), "bob").await;
    }
    let later = node.now();
    assert_eq!(skipped_to(&node, "eve", 1, None), u64::MAX, "a buyer without orders");
    assert!(bought > 1 && bought < u64::MAX, "the first order is found");
    assert_eq!(skipped_to(&node, "ann", bought + 1, None), bought + 1, "the order may have changed since");
    assert_eq!(skipped_to(&node, "ann", bought + 1, Some(bought_at)), bought + 1, "it may have changed at the same time");
    assert_eq!(skipped_to(&node, "ann", bought + 1, Some(later)), u64::MAX, "it did not change since");
    node.step(&id, "confirm").await;
    assert_eq!(skipped_to(&node, "ann", bought + 1, Some(later)), bought + 1, "it did");
    node.shop.node.pass(86_400_000);
    let next_day = node.now();
    assert_eq!(skipped_to(&node, "ann", bought + 1, Some(next_day)), u64::MAX);
    node.step_with_one(&id, "cancel", "r1").await;
    assert_eq!(skipped_to(&node, "ann", bought + 1, Some(next_day)), bought + 1, "a part was returned, and the status is as old as before");
    assert_eq!(skipped_to(&node, "ann", 1, None), bought);
}

#[tokio::test]
async fn no_history_is_skipped_while_a_page_is_missing() {
    let node = Node::new(HttpLimits::default());
    node.buy("k1", "ann").await;
    node.shop.node.pass(5);
    assert_eq!(skipped_to(&node, "bob", 1, None), u64::MAX);
    node.shop.node.without_pages(node.buy("k2", "ann")).await;
    assert_eq!(skipped_to(&node, "bob", 1, None), 1);
    node.shop.node.fill_in();
    assert_eq!(skipped_to(&node, "bob", 1, None), u64::MAX);
}
