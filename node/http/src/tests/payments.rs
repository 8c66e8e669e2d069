//! Payments: an order keeps one payment id, and every read shows it. Also tests which refusals require a refund, and which returns of units
//! the audit log records.

use std::future::ready;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures_util::StreamExt as _;
use holdfast_inventory::{Command, MAX_PARTS_OF_BUYER, SettingsPatch, SkuId};
use holdfast_node_access::Mode;
use serde_json::{Value, json as value};

use super::guarded::{Guarded, step};
use super::{Reply, Shop, get, json, one, order};

async fn hold(shop: &Shop, buyer: &str) -> String {
    let body = value!({ "buyer": buyer, "lines": [{ "sku": "tee", "quantity": 1 }], "reference": format!("WEB-{buyer}") });
    shop.buy("k", &body.to_string()).await.body["id"].as_str().unwrap().to_owned()
}

async fn pay(shop: &Shop, id: &str, payment: &str) -> Reply {
    shop.api(json("POST", &format!("/v1/orders/{id}/confirm"), &[], &value!({ "payment": payment }).to_string())).await
}

/// Returns the problem's name and its field `refund_required`. The second value is `None` if the problem lacks that field.
fn refund(reply: &Reply) -> (&str, Option<bool>) {
    (reply.problem(), reply.body["refund_required"].as_bool())
}

async fn feed(shop: &Shop, count: usize) -> Vec<Value> {
    let mut stream = shop.raw(get("/v1/events?from=1")).await.into_body().into_data_stream();
    let mut events = Vec::new();
    while events.len() < count {
        let frame = tokio::time::timeout(Duration::from_secs(10), stream.next()).await.expect("an event").unwrap().unwrap();
        let data = std::str::from_utf8(&frame).unwrap().lines().filter_map(|line| line.strip_prefix("data:"));
        events.extend(data.map(|data| serde_json::from_str::<Value>(data).unwrap()));
    }
    events
}

fn pass_days(shop: &Shop, days: u64) {
    shop.node.now.fetch_add(days * 86_400_000, Ordering::Relaxed);
    shop.node.command(Command::Tick);
}

#[tokio::test]
async fn the_same_payment_gets_the_same_answer_and_another_is_refunded_at_any_age() {
    let shop = Shop::selling(9);
    let id = hold(&shop, "ann").await;
    for days in [0, 0, 2, 40] {
        pass_days(&shop, days);
        let same = pay(&shop, &id, "pay\"1").await;
        assert_eq!((same.status.as_u16(), &same.body["status"], &same.body["payment"]), (200, &value!("confirmed"), &value!("pay\"1")));
        let other = pay(&shop, &id, "pay-2").await;
        assert_eq!((refund(&other), &other.body["order_status"]), (("order-state", Some(true)), &value!("confirmed")));
        assert_eq!(shop.api(step(&id, "confirm")).await.status, 200);
        assert_eq!(shop.get(&format!("/v1/orders/{id}")).await.body["payment"], "pay\"1");
    }
    for query in ["", "?buyer=ann", "?sku=tee", "?reference=WEB-ann"] {
        assert_eq!(shop.get(&format!("/v1/orders{query}")).await.body["orders"][0]["payment"], "pay\"1", "{query}");
    }
}

#[tokio::test]
async fn events_have_the_reference_and_from_the_confirm_on_the_payment() {
    let shop = Shop::selling(2);
    let (ann, bob) = (hold(&shop, "ann").await, hold(&shop, "bob").await);
    pay(&shop, &ann, "pay-1").await;
    shop.api(step(&bob, "confirm")).await;
    pay(&shop, &bob, "pay-2").await;
    shop.node.command(Command::SetSale { sku: SkuId(0), open: false });
    shop.api(step(&ann, "cancel")).await;
    let told = |event: &Value| {
        let texts = [&event["type"], &event["order"]["reference"], &event["order"]["payment"], &event["state"]];
        texts.into_iter().filter_map(Value::as_str).collect::<Vec<_>>().join(" ")
    };
    let expected = [
        "order-held WEB-ann",
        "order-held WEB-bob",
        "sold-out",
        "order-confirmed WEB-ann pay-1",
        "order-confirmed WEB-bob",
        "order-amended WEB-bob pay-2",
        "order-cancelled WEB-ann pay-1",
        "back-in-stock closed",
    ];
    assert_eq!(feed(&shop, expected.len()).await.iter().map(told).collect::<Vec<_>>(), expected);
}

#[tokio::test]
async fn every_refusal_of_a_confirm_that_leaves_the_buyer_without_units_calls_for_one_refund() {
    let shop = Shop::selling(9);
    let [expired, released, cancelled] = [hold(&shop, "ann").await, hold(&shop, "bob").await, hold(&shop, "cy").await];
    shop.api(step(&released, "release")).await;
    pay(&shop, &cancelled, "pay-1").await;
    shop.api(step(&cancelled, "cancel")).await;
    shop.node.now.fetch_add(1_000_000, Ordering::Relaxed);
    // After three days the state has forgotten these orders, and the responses must stay the same.
    for days in [0, 3] {
        pass_days(&shop, days);
        for (id, problem) in [(&expired, "hold-expired"), (&released, "order-state"), (&cancelled, "order-state")] {
            assert_eq!(refund(&pay(&shop, id, "pay-2").await), (problem, Some(true)));
            assert_eq!(refund(&shop.api(step(id, "confirm")).await), (problem, Some(true)));
        }
        assert_eq!(refund(&pay(&shop, &cancelled, "pay-1").await), ("order-state", Some(false)));
        assert_eq!(refund(&shop.api(step(&released, "cancel")).await), ("order-state", None));
    }
    // Simulates a restored cluster: it has the same secret, so the order id is valid, but it lacks the orders placed after the backup.
    let restored = Shop::selling(9);
    (0..20).for_each(|_| drop(restored.node.command(Command::Tick)));
    assert_eq!(refund(&pay(&restored, &released, "pay-1").await), ("unknown-order", Some(true)));
}

#[tokio::test]
async fn no_error_of_the_request_calls_for_a_refund() {
    let shop = Shop::selling(9);
    let id = hold(&shop, "ann").await;
    for payment in ["", "a b", "ü", &"x".repeat(256)] {
        let reply = pay(&shop, &id, payment).await;
        assert_eq!((refund(&reply), &reply.body["pointer"]), (("malformed", None), &value!("/payment")));
    }
    assert_eq!(refund(&pay(&shop, "no-id", "pay-1").await), ("malformed", None));
    assert_eq!(shop.get(&format!("/v1/orders/{id}")).await.body["status"], "held");
    assert_eq!(refund(&Guarded::new(Mode::Keys).api("", step(&id, "confirm")).await), ("unauthorized", None));
}

#[tokio::test]
async fn no_read_leaves_out_a_payment_whose_page_may_still_arrive() {
    let shop = Shop::selling(9);
    let id = hold(&shop, "ann").await;
    shop.node.without_pages(pay(&shop, &id, "pay-1")).await;
    shop.buy("k", &one("bob")).await;
    assert_eq!(shop.get(&format!("/v1/orders/{id}")).await.problem(), "stale");
    assert_eq!(shop.get("/v1/orders?buyer=ann").await.problem(), "stale");
    assert_eq!(refund(&pay(&shop, &id, "pay-2").await), ("stale", None), "the gap may have its refund");
    assert_eq!(shop.admin(json("POST", "/v1/cluster/gaps", &[], "")).await.status, 200);
    assert_eq!(refund(&pay(&shop, &id, "pay-2").await), ("order-state", Some(true)));
    assert_eq!(shop.get(&format!("/v1/orders/{id}")).await.body["status"], "confirmed");
    assert_eq!(shop.api(step(&id, "cancel")).await.status, 200);
    assert_eq!(refund(&pay(&shop, &id, "pay-1").await), ("order-state", Some(false)));
}

#[tokio::test]
async fn the_feed_waits_for_the_page_with_the_reference_of_an_order() {
    let shop = Shop::selling(9);
    let id = shop.node.without_pages(hold(&shop, "ann")).await;
    let index = pay(&shop, &id, "pay-1").await.body["index"].as_u64().unwrap();
    let stream = shop.raw(get(&format!("/v1/events?from={index}"))).await.into_body().into_data_stream();
    let mut events = stream.map(|frame| String::from_utf8(frame.unwrap().into()).unwrap()).filter(|frame| ready(frame.contains("data:")));
    assert!(tokio::time::timeout(Duration::from_millis(200), events.next()).await.is_err());
    shop.node.fill_in();
    let event = events.next().await.unwrap();
    assert!(event.contains(r#""reference":"WEB-ann","payment":"pay-1""#), "{event}");
}

#[tokio::test]
async fn the_audit_log_has_the_returns_of_operators_and_a_token_has_a_share_of_partial_returns() {
    let node = Guarded::new(Mode::Keys);
    node.shop.node.create("mug", 99, SettingsPatch::default());
    let placed = node.api(&node.seller, order("k", r#"{"buyer":"ann","lines":[{"sku":"mug","quantity":50}]}"#)).await;
    let id = placed.body["id"].as_str().unwrap();
    let give_back = async |key: &str, number: u32| {
        let (path, lines) = (format!("/v1/orders/{id}/release"), r#"{"lines":[{"sku":"mug","quantity":1}]}"#);
        node.api(key, json("POST", &path, &[("idempotency-key", &number.to_string())], lines)).await
    };
    for number in 0..MAX_PARTS_OF_BUYER {
        assert_eq!(give_back(&node.token("ann"), number).await.status, 200);
    }
    assert_eq!(give_back(&node.token("ann"), 100).await.problem(), "capacity");
    assert_eq!(give_back(&node.seller, 101).await.status, 200);
    assert_eq!(give_back(&node.operator, 102).await.status, 200);
    assert_eq!(node.api(&node.operator, step(id, "release")).await.status, 200);
    let log = node.admin(&node.operator, get("/v1/access/log")).await;
    let acts = log.body["acts"].as_array().unwrap().iter().filter(|act| act["who"] != "elsewhere");
    let acts: Vec<_> = acts.map(|act| format!("{} {}", act["who"].as_str().unwrap(), act["act"].as_str().unwrap())).collect();
    assert_eq!(acts, [16, 1].map(|units| format!("ops.1 order release {id}: mug:{units}")));
}
