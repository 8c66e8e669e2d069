//! The orders that a merchant's key may place, and those that it may not.

use holdfast_node_access::Mode;
use serde_json::{Value, json as value};

use super::guarded::{Guarded, step};
use super::sales::{basket, create};
use super::{Reply, get, json, one, order};

pub(super) fn sale(sku: &str, quantity: u32, more: &Value) -> String {
    let mut body = basket("ann", &[(sku, quantity)]);
    body["confirm"] = true.into();
    body.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    body.to_string()
}

/// Returns what the audit log recorded at the log index of the order `placed`: for each act, who did what. Order ids are left out.
pub(super) async fn acts(door: &Guarded, placed: &Reply) -> Vec<String> {
    let log = door.admin(&door.viewer, get("/v1/access/log")).await.body;
    let own = log["acts"].as_array().unwrap().iter().rev().filter(|act| act["index"] == placed.body["index"]);
    let words = |act: &Value| act["act"].as_str().unwrap().split(' ').filter(|word| word.len() < 26).collect::<Vec<_>>().join(" ");
    own.map(|act| format!("{} {}", act["who"].as_str().unwrap(), words(act))).collect()
}

#[tokio::test]
async fn a_merchant_sells_and_changes_with_a_record_in_the_same_entry() {
    let mut door = Guarded::new(Mode::Keys);
    let anna = door.merchant();
    let sold = door.admin(&anna, order("k", &sale("tee", 2, &value!({})))).await;
    assert_eq!(sold.status, 201);
    assert_eq!(door.admin(&anna, order("k", &sale("tee", 2, &value!({})))).await.body["id"], sold.body["id"]);
    assert_eq!(acts(&door, &sold).await, ["anna.4 order box-office sale tee:2"]);
    let history = door.admin(&anna, get(&format!("/v1/orders/{}/history", sold.body["id"].as_str().unwrap()))).await;
    assert_eq!(history.body["events"][0]["by"], "anna.4");

    let less = |seen: u32| sale("tee", 1, &value!({ "replaces": sold.body["id"], "if_units": seen, "restock": false, "buyer": "bob" }));
    assert_eq!(door.admin(&anna, order("stale", &less(4))).await.problem(), "order-stale");
    let changed = door.admin(&anna, order("less", &less(2))).await;
    assert_eq!(
        acts(&door, &changed).await,
        ["anna.4 order replace tee:2", "anna.4 order replacement tee:1", "anna.4 order write-off tee:1"]
    );
    assert_eq!(door.admin(&anna, order("other-tab", &less(2))).await.problem(), "order-replaced");

    let plan = door.admin(&anna, json("POST", "/v1/plans", &[], r#"{"rows":[{"name":"A","seats":["1","2"]}]}"#)).await;
    door.admin(&anna, create(&value!({ "sku": "hall", "plan": plan.body["id"] }))).await;
    door.admin(&anna, json("POST", "/v1/skus/hall/adjustments", &[("idempotency-key", "b")], r#"{"block":["A-1"],"reason":"press"}"#))
        .await;
    let house = sale("hall", 1, &value!({ "house": true, "lines": [{ "sku": "hall", "quantity": 1, "seats": ["A-1"] }] }));
    assert_eq!(acts(&door, &door.admin(&anna, order("house", &house)).await).await, ["anna.4 order house sale hall:1"]);
    assert!(acts(&door, &door.api(&door.seller, order("shop", &sale("tee", 1, &value!({})))).await).await.is_empty());
}

#[tokio::test]
async fn in_mode_observe_a_batched_sale_has_the_record_of_a_single_one() {
    let mut door = Guarded::new(Mode::Observe);
    let anna = door.merchant();
    let batch = format!(r#"{{"joined":true,"orders":[{}]}}"#, sale("tee", 1, &value!({ "idempotency_key": "b" })));
    let mut batched = door.api(&anna, json("POST", "/v1/orders/batch", &[], &batch)).await;
    batched.body = batched.body["results"][0]["order"].take();
    for sold in [batched, door.api(&anna, order("k", &sale("tee", 1, &value!({})))).await] {
        assert_eq!(acts(&door, &sold).await, ["anna.4 order box-office sale tee:1"]);
    }
}

#[tokio::test]
async fn a_merchant_cannot_hold_batch_use_a_presale_or_confirm_a_hold() {
    let mut door = Guarded::new(Mode::Keys);
    let anna = door.merchant();
    let held = door.api(&door.seller, order("k", &one("ann"))).await.body;
    let (id, reached) = (held["id"].as_str().unwrap(), door.shop.reached());
    let batch = format!(r#"{{"orders":[{}]}}"#, sale("tee", 1, &value!({ "idempotency_key": "b" })));
    for on_admin in [false, true] {
        for request in [
            order("m", &one("ann")),
            order("m", &sale("tee", 1, &value!({ "confirm": false, "hold_ttl_ms": 0 }))),
            order("m", &sale("tee", 1, &value!({ "confirm": false, "replaces": id }))),
            order("m", &sale("tee", 1, &value!({ "presale": "fans" }))),
            json("POST", "/v1/orders/batch", &[], &batch),
            json("POST", "/v1/skus/tee/line", &[], r#"{"buyer":"ann","confirm":true}"#),
            step(id, "confirm"),
            step(id, "extend"),
        ] {
            let reply = if on_admin { door.admin(&anna, request).await } else { door.api(&anna, request).await };
            assert_eq!(reply.problem(), "forbidden");
        }
    }
    assert_eq!(door.shop.reached(), reached);
    assert_eq!(door.admin(&anna, order("m", &sale("tee", 1, &value!({ "replaces": id })))).await.problem(), "order-state");
    assert_eq!(door.admin(&anna, get(&format!("/v1/orders/{id}"))).await.body["status"], "held");
}

#[tokio::test]
async fn an_erasure_keeps_the_name_of_the_merchant() {
    let mut door = Guarded::new(Mode::Keys);
    let anna = door.merchant();
    let sold = door.admin(&anna, order("k", &sale("tee", 1, &value!({ "reference": "Ann Doe" })))).await;
    super::any_age::age(&door.shop);
    assert_eq!(door.admin(&door.operator, json("POST", "/v1/erasures", &[], r#"{"buyer":"ann"}"#)).await.body["orders"], 1);
    let history = door.admin(&anna, get(&format!("/v1/orders/{}/history", sold.body["id"].as_str().unwrap()))).await;
    assert_eq!(history.body["events"][0]["by"], "anna.4");
}
