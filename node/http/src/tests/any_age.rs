//! Cancels of orders that the state has forgotten. No unit may go back to the stock twice.

use std::sync::atomic::Ordering;

use holdfast_inventory::{Answer, LogIndex, Refusal, Stamp};
use holdfast_node_access::Mode;
use serde_json::{Value, json as value};

use super::guarded::Guarded;
use super::sales::{basket, fields, rows};
use super::{Reply, Shop, json};
use crate::port::Port;

pub(super) const DAY: u64 = 86_400_000;
pub(super) const WHOLE: &str = r#"{"any_age":true}"#;
pub(super) const ONE_UNIT: &str = r#"{"any_age":true,"lines":[{"sku":"tee","quantity":1}]}"#;

/// Places an order that is confirmed at once, and returns its id.
pub(super) async fn bought(shop: &Shop, buyer: &str, sku: &str, units: u32) -> String {
    let mut order = basket(buyer, &[(sku, units)]);
    order["confirm"] = true.into();
    let reply = shop.buy(sku, &order.to_string()).await;
    reply.body["id"].as_str().unwrap_or_else(|| panic!("{reply:?}")).to_owned()
}

pub(crate) async fn cancel(shop: &Shop, id: &str, key: &str, body: &str) -> Reply {
    let headers = [("idempotency-key", key)];
    shop.api(json("POST", &format!("/v1/orders/{id}/cancel"), &headers[..usize::from(!key.is_empty())], body)).await
}

/// Advances cluster time until the state has forgotten every order.
pub(crate) fn age(shop: &Shop) {
    for _ in 0..3 {
        shop.node.pass(31 * DAY);
    }
    assert_eq!(shop.node.inventory().gauges().orders, 0);
}

async fn confirmed(shop: &Shop) -> Value {
    shop.get("/v1/skus/tee").await.body["confirmed"].clone()
}

/// Sets up a shop where Ann and Bob bought two units each, and both orders are forgotten. Also returns the id of Ann's order.
async fn old_order() -> (Shop, String) {
    let shop = Shop::selling(9);
    let id = bought(&shop, "ann", "tee", 2).await;
    bought(&shop, "bob", "tee", 2).await;
    age(&shop);
    (shop, id)
}

#[tokio::test]
async fn an_old_order_needs_the_field_and_a_repeated_cancel_gets_the_same_answer() {
    let shop = Shop::selling(9);
    let id = bought(&shop, "ann", "tee", 2).await;
    age(&shop);
    for (key, body) in [("", ""), ("", r#"{"any_age":false}"#), ("k", &*ONE_UNIT.replace("true", "false"))] {
        let refused = cancel(&shop, &id, key, body).await;
        assert_eq!((refused.problem(), fields(&refused.body, "pointer limit")), ("unknown-order", value!(["/any_age", 30 * DAY])));
        assert!(refused.body["detail"].as_str().unwrap().contains("its cancel window has ended"), "{refused:?}");
    }
    for body in [WHOLE, WHOLE, ""] {
        let done = cancel(&shop, &id, "", body).await.body;
        assert_eq!(fields(&done, "status buyer lines"), value!(["cancelled", "ann", [{ "sku": "tee", "quantity": 2 }]]));
        assert_eq!(shop.get("/v1/skus/tee").await.body["available"], 9);
    }
    assert_eq!(cancel(&shop, &id, "k", ONE_UNIT).await.body["order_status"], "cancelled");
    assert_eq!(shop.get(&format!("/v1/orders/{id}")).await.body["status"], "cancelled");
    assert_eq!(rows(&shop.get("/v1/orders?status=cancelled").await.body["orders"], "id"), value!([[id]]));
    let history = shop.get(&format!("/v1/orders/{id}/history")).await.body;
    assert_eq!(rows(&history["events"], "type"), value!([["order-confirmed"], ["order-cancelled"]]));
    let events = shop.get("/v1/overview").await.body["events"].clone();
    assert_eq!((&events[0]["type"], &events[0]["order"]["buyer"]), (&value!("order-cancelled"), &value!("ann")));
}

#[tokio::test]
async fn a_part_returns_once_while_its_key_is_remembered() {
    let (shop, id) = old_order().await;
    for is_replayed in [false, true] {
        let done = cancel(&shop, &id, "k", ONE_UNIT).await;
        assert_eq!((&done.body["lines"][0]["quantity"], done.headers.contains_key("idempotency-replayed")), (&value!(1), is_replayed));
        shop.node.pass(DAY / 3);
    }
    assert_eq!(cancel(&shop, &id, "more", &ONE_UNIT.replace(":1", ":2")).await.problem(), "more-than-left");
    assert_eq!(cancel(&shop, &id, "", ONE_UNIT).await.problem(), "idempotency-key-required");
    assert_eq!(confirmed(&shop).await, 3);
    assert_eq!(cancel(&shop, &id, "", WHOLE).await.body["lines"][0]["quantity"], 1);
    shop.node.pass(2 * DAY);
    assert_eq!(cancel(&shop, &id, "k", ONE_UNIT).await.problem(), "order-state");
    assert_eq!(confirmed(&shop).await, 2, "those of Bob");
}

#[tokio::test]
pub(super) async fn a_cancel_that_the_order_log_lacks_yet_is_neither_repeated_nor_hidden() {
    let (shop, id) = old_order().await;
    shop.node.publishes.store(false, Ordering::Relaxed);
    assert_eq!(cancel(&shop, &id, "", WHOLE).await.problem(), "outcome-unknown", "its refund cannot be read");
    let again = cancel(&shop, &id, "", WHOLE).await;
    assert!(confirmed(&shop).await == 2, "the units returned twice");
    for reply in [again, shop.get(&format!("/v1/orders/{id}")).await, shop.get("/v1/orders").await] {
        assert_eq!(reply.problem(), "stale");
    }
    shop.node.publish();
    assert_eq!(cancel(&shop, &id, "", WHOLE).await.body["status"], "cancelled");
    assert_eq!(confirmed(&shop).await, 2);
}

#[tokio::test]
async fn a_list_reads_an_order_again_that_was_cancelled_during_its_read() {
    let (shop, id) = old_order().await;
    shop.node.publishes.store(false, Ordering::Relaxed);
    assert_eq!(cancel(&shop, &id, "", WHOLE).await.problem(), "outcome-unknown", "its refund cannot be read");
    // The cancel is not in the order log yet. The list handler waits twice for the order log to catch up. Write the cancel only at the
    // second wait, as if it had arrived while the handler was reading.
    shop.node.publishes_at_wait.store(2, Ordering::Relaxed);
    assert_eq!(rows(&shop.get("/v1/orders?status=confirmed").await.body["orders"], "buyer"), value!([["bob"]]));
}

#[tokio::test]
async fn a_cancel_through_another_node_between_read_and_apply_returns_nothing_twice() {
    for (key, body, left) in [("", WHOLE, 2), ("k", ONE_UNIT, 3)] {
        let (shop, id) = old_order().await;
        shop.node.has_rival.store(true, Ordering::Relaxed);
        assert_eq!(cancel(&shop, &id, key, body).await.status, 200);
        assert_eq!(confirmed(&shop).await, left);
    }
}

#[tokio::test]
async fn cancels_of_other_orders_in_the_slot_only_delay_it() {
    let (shop, id) = old_order().await;
    let changed = Answer::Refused { refusal: Refusal::OrderChanged, index: LogIndex(1), stamp: Stamp(1) };
    shop.node.script.lock().unwrap().extend([changed; 20]);
    assert_eq!(cancel(&shop, &id, "", WHOLE).await.body["status"], "cancelled");
}

#[tokio::test]
async fn a_gap_behind_the_order_refuses_also_if_it_was_accepted() {
    let (shop, id) = old_order().await;
    assert_eq!(shop.node.without_pages(cancel(&shop, &id, "", WHOLE)).await.problem(), "outcome-unknown");
    assert_eq!(cancel(&shop, &id, "", WHOLE).await.problem(), "stale");
    assert_eq!(shop.admin(json("POST", "/v1/cluster/gaps", &[], "")).await.status, 200);
    let reached = shop.reached();
    for (key, body) in [("", WHOLE), ("k", ONE_UNIT)] {
        let refused = cancel(&shop, &id, key, body).await;
        assert!(refused.problem() == "stale" && refused.body["detail"].as_str().unwrap().contains("lost for good"), "{refused:?}");
    }
    assert_eq!((shop.reached(), confirmed(&shop).await), (reached, value!(2)));
}

#[tokio::test]
async fn the_field_cancels_only_confirmed_orders_and_is_not_for_buyers_or_releases() {
    let guarded = Guarded::new(Mode::Keys);
    let held = guarded.api(&guarded.seller, super::order("k", &super::one("ann"))).await.body["id"].as_str().unwrap().to_owned();
    let step = |step: &str, body: &str| json("POST", &format!("/v1/orders/{held}/{step}"), &[], body);
    assert_eq!(guarded.api(&guarded.token("ann"), step("cancel", WHOLE)).await.problem(), "forbidden");
    for (name, body) in [("release", WHOLE), ("cancel", r#"{"any_age":"yes"}"#), ("cancel", r#"{"any_age":true,"lines":null}"#)] {
        assert_eq!(guarded.api(&guarded.seller, step(name, body)).await.problem(), "malformed", "{body}");
    }
    assert_eq!(guarded.api(&guarded.seller, step("cancel", WHOLE)).await.body["order_status"], "held");
    age(&guarded.shop);
    assert_eq!(guarded.api(&guarded.seller, step("cancel", WHOLE)).await.body["order_status"], "expired");
    assert_eq!(guarded.admin(&guarded.operator, super::get("/v1/skus/tee")).await.body["available"], 9);
}
