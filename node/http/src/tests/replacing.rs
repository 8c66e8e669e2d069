//! An order that replaces another: the links between the two, retries, and the responses to confirms and cancels of the replaced order.

use std::sync::atomic::Ordering;

use holdfast_inventory::SettingsPatch;
use holdfast_node_access::Mode;
use serde_json::{Value, json as value};

use super::any_age::{DAY, ONE_UNIT, WHOLE, age, bought, cancel};
use super::guarded::{Guarded, step};
use super::line::LINE;
use super::sales::{basket, fields, rows};
use super::{Reply, Shop, json, one, order};

fn shop() -> Shop {
    let shop = Shop::selling(9);
    shop.node.create("cap", 9, SettingsPatch::default());
    shop
}

/// The JSON body of an order for one `cap` that replaces the order `old` and also has the fields in `more`.
fn cap(old: &str, more: &Value) -> String {
    let mut body = basket("ann", &[("cap", 1)]);
    body["replaces"] = old.into();
    body.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    body.to_string()
}

fn id(reply: &Reply) -> String {
    reply.body["id"].as_str().unwrap_or_else(|| panic!("{reply:?}")).to_owned()
}

async fn pay(shop: &Shop, id: &str, payment: Option<&str>) -> Reply {
    shop.api(json("POST", &format!("/v1/orders/{id}/confirm"), &[], &value!({ "payment": payment }).to_string())).await
}

async fn sold(shop: &Shop) -> Value {
    rows(&value!([shop.get("/v1/skus/tee").await.body, shop.get("/v1/skus/cap").await.body]), "stock held confirmed")
}

#[tokio::test]
async fn both_orders_name_each_other_wherever_they_are_shown() {
    let shop = shop();
    let old = bought(&shop, "ann", "tee", 2).await;
    let body = cap(&old, &value!({ "confirm": true }));
    let first = shop.buy("swap", &body).await;
    let new = id(&first);
    assert_eq!((first.status.as_u16(), &first.body["replaces"]), (201, &value!(old)));
    assert_eq!(shop.neighbour().buy("swap", &body).await.body, first.body);
    assert_eq!(sold(&shop).await, value!([[9, 0, 0], [9, 0, 1]]));

    let (shown, links) = ("status replaces replaced_by", value!([["confirmed", old, null], ["cancelled", null, new]]));
    let read = value!([shop.get(&format!("/v1/orders/{new}")).await.body, shop.get(&format!("/v1/orders/{old}")).await.body]);
    assert_eq!(rows(&read, shown), links);
    assert_eq!(rows(&shop.get("/v1/orders?buyer=ann").await.body["orders"], shown), links);
    let events = shop.get("/v1/overview").await.body["events"].clone();
    assert_eq!(rows(&value!([events[0]["order"], events[1]["order"]]), shown), links);
    let history = async |id: &str| rows(&shop.get(&format!("/v1/orders/{id}/history")).await.body["events"], "type replaces replaced_by");
    assert_eq!(history(&old).await, value!([["order-confirmed", null, null], ["order-cancelled", null, new]]));
    assert_eq!(history(&new).await, value!([["order-confirmed", old, null]]));
}

#[tokio::test]
async fn a_replaced_order_is_never_shown_without_its_link() {
    let shop = shop();
    let old = bought(&shop, "ann", "tee", 1).await;
    shop.node.publishes.store(false, Ordering::Relaxed);
    assert_eq!(shop.buy("swap", &cap(&old, &value!({ "confirm": true }))).await.status, 201);
    for reply in [shop.get(&format!("/v1/orders/{old}")).await, shop.get("/v1/orders").await, cancel(&shop, &old, "", "").await] {
        assert_eq!(reply.problem(), "stale");
    }
}

#[tokio::test]
async fn a_replaced_paid_order_calls_for_no_refund_at_any_age() {
    for kept in [Some("pay-1"), None] {
        let shop = shop();
        let old = id(&shop.buy("cart", &one("ann")).await);
        assert_eq!(pay(&shop, &old, kept).await.status, 200);
        let new = id(&shop.buy("swap", &cap(&old, &value!({ "confirm": true }))).await);
        for _ in ["remembered", "forgotten"] {
            for (notice, refund) in [(Some("pay-1"), false), (None, false), (Some("pay-2"), true)] {
                let refused = pay(&shop, &old, notice).await;
                assert_eq!((refused.problem(), &refused.body["refund_required"]), ("order-state", &value!(refund)), "{kept:?} {notice:?}");
            }
            let mut refusals = Vec::new();
            for (key, body) in [("", ""), ("", WHOLE), ("k", ONE_UNIT), ("k", &ONE_UNIT.replace("true", "false"))] {
                refusals.push(cancel(&shop, &old, key, body).await);
            }
            for any_age in [false, true] {
                refusals.push(shop.buy("again", &cap(&old, &value!({ "confirm": true, "any_age": any_age }))).await);
            }
            for refused in refusals {
                assert!(refused.problem() == "order-replaced" && refused.body["detail"].as_str().unwrap().contains(&new), "{refused:?}");
            }
            age(&shop);
        }
        assert_eq!(sold(&shop).await, value!([[9, 0, 0], [9, 0, 1]]));
    }
}

#[tokio::test]
async fn a_repeated_partial_cancel_shows_that_the_rest_was_replaced() {
    let shop = shop();
    let old = bought(&shop, "ann", "tee", 2).await;
    assert_eq!(cancel(&shop, &old, "k", ONE_UNIT).await.status, 200);
    let new = id(&shop.buy("swap", &cap(&old, &value!({ "confirm": true, "if_units": 1 }))).await);
    assert_eq!(fields(&cancel(&shop, &old, "k", ONE_UNIT).await.body, "status replaced_by"), value!(["cancelled", new]));
}

#[tokio::test]
async fn a_payment_and_a_change_of_the_cart_exclude_each_other() {
    let shop = shop();
    let held = shop.buy("cart", &one("ann")).await;
    let old = id(&held);
    assert_eq!(
        fields(&shop.buy("a", &cap(&old, &value!({ "confirm": true }))).await.body, "order_status pointer"),
        value!(["held", "/confirm"])
    );
    shop.node.pass(1_000);
    let changed = shop.buy("b", &cap(&old, &value!({}))).await;
    let new = id(&changed);
    assert_eq!(changed.body["expires_at"], held.body["expires_at"]);
    assert_eq!(fields(&pay(&shop, &old, Some("pay-1")).await.body, "order_status refund_required"), value!(["released", true]));
    assert_eq!(fields(&shop.api(step(&old, "release")).await.body, "status replaced_by"), value!(["released", new]));

    assert_eq!(pay(&shop, &new, Some("pay-2")).await.status, 200);
    let late = shop.buy("c", &cap(&new, &value!({ "if_held": true }))).await;
    assert_eq!((late.problem(), fields(&late.body, "order_status refund_required")), ("order-state", value!(["confirmed", null])));
    assert_eq!(sold(&shop).await, value!([[9, 0, 0], [9, 0, 1]]));
    age(&shop);
    assert_eq!(shop.api(step(&old, "release")).await.body["replaced_by"], new);
}

#[tokio::test]
async fn an_old_order_needs_any_age_and_is_replaced_once() {
    let shop = shop();
    let old = bought(&shop, "ann", "tee", 2).await;
    let expired = id(&shop.buy("cart", &one("bob")).await);
    age(&shop);
    let refused = shop.buy("swap", &cap(&old, &value!({ "confirm": true }))).await;
    assert_eq!((refused.problem(), fields(&refused.body, "pointer limit")), ("unknown-order", value!(["/any_age", 30 * DAY])));
    assert_eq!(shop.buy("swap", &cap(&expired, &value!({}))).await.problem(), "hold-expired");

    shop.node.has_rival.store(true, Ordering::Relaxed);
    let body = cap(&old, &value!({ "confirm": true, "any_age": true, "restock": false }));
    let new = id(&shop.buy("swap", &body).await);
    assert_eq!(id(&shop.buy("swap", &body).await), new);
    assert_eq!(sold(&shop).await, value!([[7, 0, 0], [9, 0, 1]]));
}

#[tokio::test]
async fn a_wrong_change_names_its_field_and_changes_nothing() {
    let shop = shop();
    let old = bought(&shop, "ann", "tee", 1).await;
    for (more, problem, pointer) in [
        (value!({ "replaces": "42" }), "malformed", "/replaces"),
        (value!({ "replaces": null, "confirm": true }), "malformed", "/replaces"),
        (value!({ "restock": false }), "malformed", "/restock"),
        (value!({ "house": true }), "malformed", "/house"),
        (value!({ "house": true, "confirm": true }), "no-plan", "/lines"),
        (value!({ "confirm": true, "restock": false, "lines": [{ "sku": "tee", "quantity": 2 }] }), "no-write-off", "/restock"),
    ] {
        let refused = shop.buy("swap", &cap(&old, &more)).await;
        assert_eq!((refused.problem(), &refused.body["pointer"]), (problem, &value!(pointer)), "{more}");
    }
    for (more, pointer) in [(r#""any_age":true"#, "/any_age"), (r#""confirm":true,"restock":false"#, "/restock")] {
        assert_eq!(shop.buy("swap", &one("bob").replacen('{', &format!("{{{more},"), 1)).await.body["pointer"], pointer);
    }
    let batch = format!(r#"{{"orders":[{}]}}"#, cap(&old, &value!({ "confirm": true, "idempotency_key": "k" })));
    assert_eq!(
        shop.api(json("POST", "/v1/orders/batch", &[], &batch)).await.body["results"][0]["problem"]["pointer"],
        "/orders/0/replaces"
    );
    assert_eq!(shop.api(json("POST", &format!("/v1/orders/{old}/release"), &[], r#"{"restock":false}"#)).await.problem(), "malformed");
    assert_eq!(sold(&shop).await, value!([[9, 0, 1], [9, 0, 0]]));
}

#[tokio::test]
async fn only_shops_and_operators_replace_and_history_names_the_operator() {
    let mut guarded = Guarded::new(Mode::Keys);
    guarded.shop.node.create("cap", 9, SettingsPatch::default());
    let old = id(&guarded.api(&guarded.token("ann"), order("cart", &one("ann"))).await);
    for key in [guarded.token("ann"), guarded.merchant()] {
        assert_eq!(guarded.api(&key, order("swap", &cap(&old, &value!({})))).await.problem(), "forbidden");
    }
    assert_eq!(guarded.api(&guarded.operator, order("swap", &cap(&old, &value!({})))).await.status, 201);
    let history = guarded.admin(&guarded.operator, super::get(&format!("/v1/orders/{old}/history"))).await.body;
    assert!(history["events"][1]["by"].is_string(), "{history}");
}

#[tokio::test]
async fn a_token_changes_its_own_offer_and_nothing_more() {
    let mut node = Guarded::new(Mode::Keys);
    let (ann, bob, merchant) = (node.token("ann"), node.token("bob"), node.merchant());
    let terms = r#"{"order":"arrival","max_quantity":3}"#;
    assert_eq!(node.admin(&node.operator, json("PUT", LINE, &[], terms)).await.status, 200);
    let place = node.api(&ann, json("POST", LINE, &[], r#"{"buyer":"ann","quantity":2}"#)).await;
    let offered = async || node.api(&ann, super::get(place.header("location"))).await.body["order"].clone();
    let offer = offered().await;
    let old = offer["id"].as_str().unwrap();
    let change = |key: &str, field: &str, value: Value| {
        let mut body = basket("ann", &[("tee", 1)]);
        (body["replaces"], body[field]) = (old.into(), value);
        order(key, &body.to_string())
    };
    let plain = |key: &str| change(key, "if_units", 2.into());
    for (key, field, value, problem) in [
        (&ann, "confirm", value!(true), "forbidden"),
        (&ann, "hold_ttl_ms", value!(5), "forbidden"),
        (&ann, "any_age", value!(true), "forbidden"),
        (&ann, "buyer", value!("bob"), "forbidden"),
        (&ann, "lines", value!([{ "sku": "tee", "quantity": 3 }]), "order-state"),
        (&bob, "buyer", value!("bob"), "unknown-order"),
        (&merchant, "confirm", value!(false), "forbidden"),
        (&merchant, "confirm", value!(true), "order-state"),
    ] {
        assert_eq!(node.api(key, change("wrong", field, value)).await.problem(), problem, "{field}");
    }
    let new = node.api(&ann, plain("first")).await;
    assert_eq!(fields(&new.body, "node expires_at replaces"), value!([0, offer["expires_at"], old]));
    assert_eq!(node.api(&ann, plain("first")).await.body, new.body);
    assert_eq!(offered().await["id"], new.body["id"]);
    assert_eq!(node.api(&ann, plain("second")).await.problem(), "order-replaced");
    assert_eq!(node.api(&node.seller, step(old, "confirm")).await.body["refund_required"], true);
    assert_eq!(node.api(&node.seller, step(&id(&new), "confirm")).await.status, 200);
    assert_eq!(node.api(&ann, change("paid", "replaces", id(&new).into())).await.problem(), "order-state");
}
