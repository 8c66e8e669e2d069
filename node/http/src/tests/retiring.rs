//! Retired SKUs: the name is free, and the orders stay.

use holdfast_api::AuditInfo;
use http_body_util::BodyExt as _;
use serde_json::{Value, json as value};

use super::any_age::{ONE_UNIT, WHOLE, age, bought, cancel};
use super::sales::{create, fields, rows};
use super::{Reply, Shop, get, json, one};
use crate::metrics::MAX_SKU_SERIES;

const DRY_RUN: &str = r#"{"dry_run":true}"#;

async fn retire(shop: &Shop, sku: &str, body: &str) -> Reply {
    shop.admin(json("POST", &format!("/v1/skus/{sku}/retire"), &[], body)).await
}

async fn close(shop: &Shop, sku: &str) {
    assert_eq!(shop.admin(json("POST", &format!("/v1/skus/{sku}/close"), &[], "")).await.status, 200);
}

async fn rule(shop: &Shop, sku: &str) -> Value {
    let (planned, refused) = (retire(shop, sku, DRY_RUN).await, retire(shop, sku, "").await);
    assert_eq!((planned.problem(), refused.problem(), &planned.body["rule"]), ("sku-active", "sku-active", &refused.body["rule"]));
    refused.body["rule"].clone()
}

#[tokio::test]
async fn only_a_closed_sku_without_holds_is_retired_and_a_dry_run_changes_nothing() {
    let shop = Shop::selling(9);
    bought(&shop, "ann", "tee", 2).await;
    shop.buy("k", &one("bob")).await;
    assert_eq!(rule(&shop, "tee").await, "not-closed");
    close(&shop, "tee").await;
    assert_eq!(rule(&shop, "tee").await, "holds");
    shop.node.pass(3_600_000);
    let numbers = "sku applied stock available confirmed";
    assert_eq!(fields(&retire(&shop, "tee", DRY_RUN).await.body, numbers), value!(["tee", false, 9, 7, 2]));
    assert_eq!(retire(&shop, "tee", r#"{"dryrun":true}"#).await.problem(), "malformed");
    assert_eq!(fields(&retire(&shop, "tee", "").await.body, numbers), value!(["tee", true, 9, 7, 2]));
    for gone in [retire(&shop, "tee", "").await, shop.get("/v1/skus/tee").await, shop.buy("k2", &one("cat")).await] {
        assert_eq!(gone.problem(), "unknown-sku");
    }
    assert_eq!(shop.get("/v1/access/log").await.body["acts"][0]["act"], "sku retire tee");
}

#[tokio::test]
async fn a_new_sku_of_the_name_sells_and_gets_no_unit_of_the_old_orders() {
    let shop = Shop::selling(9);
    let old = bought(&shop, "ann", "tee", 2).await;
    close(&shop, "tee").await;
    retire(&shop, "tee", "").await;
    assert_eq!(shop.admin(create(&value!({ "sku": "tee", "stock": 5 }))).await.status, 201);
    let new = bought(&shop, "bob", "tee", 1).await;
    assert_eq!(shop.get(&format!("/v1/orders/{old}")).await.body["retired"], value!(["tee"]));
    assert_eq!(rows(&shop.get("/v1/orders").await.body["orders"], "id retired"), value!([[new, null], [old, ["tee"]]]));
    assert_eq!(rows(&shop.get("/v1/orders?sku=tee").await.body["orders"], "id"), value!([[new]]));
    assert_eq!(cancel(&shop, &old, "k", &ONE_UNIT.replace("true", "false")).await.body["lines"][0]["quantity"], 1);
    age(&shop);
    assert_eq!(cancel(&shop, &old, "", WHOLE).await.body["status"], "cancelled");
    assert_eq!(fields(&shop.get("/v1/skus/tee").await.body, "available confirmed"), value!([4, 1]));
}

#[tokio::test]
async fn a_sale_goes_after_its_skus_and_adds_up_meanwhile() {
    let shop = Shop::selling(9);
    shop.admin(create(&value!({ "sku": "tour", "kind": "sale", "stock": 9 }))).await;
    let mut orders = Vec::new();
    for buyer in ["ann", "bob"] {
        shop.admin(create(&value!({ "sku": "floor", "kind": "sale", "sale": "tour" }))).await;
        shop.admin(create(&value!({ "sku": buyer, "sale": "floor" }))).await;
        orders.push(bought(&shop, buyer, buyer, 2).await);
        close(&shop, "floor").await;
        assert_eq!(rule(&shop, "floor").await, "has-skus");
        assert_eq!([retire(&shop, buyer, "").await.status, retire(&shop, "floor", "").await.status], [200; 2]);
    }
    assert_eq!(cancel(&shop, &orders[0], "", "").await.status, 200);
    let audit = shop.get("/v1/skus/tour/audit").await.body;
    assert_eq!(fields(&audit, "conserved confirmed"), value!([true, 2]));
    let under = value!([["floor", true, 0], ["ann", true, 0], ["floor", true, 2], ["bob", true, 2]]);
    assert_eq!(rows(&audit["skus"], "sku retired confirmed"), under);
    assert!(serde_json::from_value::<AuditInfo>(audit).unwrap().adds_up());
    assert_eq!(rows(&shop.get("/v1/orders?sku=tour").await.body["orders"], "buyer"), value!([["bob"], ["ann"]]));
    assert_eq!(shop.get("/v1/overview/skus?sale=tour").await.status, 200);
}

#[tokio::test]
async fn a_repeated_order_gets_its_order_after_its_sku_is_retired_or_replaced() {
    let shop = Shop::selling(9);
    let first = bought(&shop, "ann", "tee", 2).await;
    let batch =
        value!({ "orders": [{ "idempotency_key": "tee", "buyer": "ann", "lines": [{ "sku": "tee", "quantity": 2 }], "confirm": true }] });
    for _ in 0..2 {
        close(&shop, "tee").await;
        assert_eq!(retire(&shop, "tee", "").await.status, 200);
        // Bob's refused order removes `tee` from the node's cache of SKU names, so Ann's retry below cannot rely on that cache.
        assert_eq!(shop.buy("k", &one("bob")).await.problem(), "unknown-sku");
        assert_eq!(bought(&shop, "ann", "tee", 2).await, first);
        let repeated = shop.api(json("POST", "/v1/orders/batch", &[], &batch.to_string())).await;
        assert_eq!(repeated.body["results"][0]["order"]["id"], first, "{repeated:?}");
        assert_eq!(shop.admin(create(&value!({ "sku": "tee", "stock": 5 }))).await.status, 201);
        assert_eq!(bought(&shop, "ann", "tee", 2).await, first);
        assert_eq!(shop.buy("tee", &one("ann")).await.problem(), "idempotency-key-reused");
    }
}

#[tokio::test]
async fn retired_skus_push_no_older_one_out_of_the_metrics() {
    let shop = Shop::selling(9);
    for _ in 0..MAX_SKU_SERIES {
        shop.admin(create(&value!({ "sku": "season", "stock": 1 }))).await;
        close(&shop, "season").await;
        assert_eq!(retire(&shop, "season", "").await.status, 200);
    }
    let metrics = shop.admin(get("/metrics")).await.body;
    assert!(metrics.as_str().unwrap().contains("holdfast_held_units{sku=\"tee\"} 0"), "{metrics}");
}

#[tokio::test]
async fn the_feed_and_a_cancel_tell_a_retired_sku_from_the_new_one_of_its_name() {
    let shop = Shop::selling(2);
    let old = bought(&shop, "ann", "tee", 2).await;
    close(&shop, "tee").await;
    retire(&shop, "tee", "").await;
    assert_eq!(shop.buy("k", &one("bob")).await.problem(), "unknown-sku");
    shop.admin(create(&value!({ "sku": "tee", "stock": 1 }))).await;
    bought(&shop, "bob", "tee", 1).await;
    assert_eq!(cancel(&shop, &old, "", "").await.body["retired"], value!(["tee"]));
    let (mut feed, mut text) = (shop.raw(get("/v1/events?from=1")).await.into_body(), String::new());
    while !text.contains("order-cancelled") {
        text.push_str(std::str::from_utf8(feed.frame().await.unwrap().unwrap().data_ref().unwrap()).unwrap());
    }
    let events = text.lines().filter_map(|line| serde_json::from_str::<Value>(line.strip_prefix("data:")?).ok());
    let told: Value = events.map(|event| value!([event["type"], event.get("order").unwrap_or(&event)["retired"]])).collect();
    let expected = value!([
        ["order-confirmed", ["tee"]],
        ["sold-out", true],
        ["order-confirmed", null],
        ["sold-out", null],
        ["order-cancelled", ["tee"]]
    ]);
    assert_eq!(told, expected);
}
