//! Setting a stock to a number, and cancels that write units off.

use serde_json::{Value, json as value};

use super::any_age::{bought, cancel};
use super::sales::fields;
use super::{Reply, Shop, json, one};
use crate::port::Port;

async fn set(shop: &Shop, key: &str, mut body: Value) -> Reply {
    body["reason"] = "count".into();
    shop.admin(json("POST", "/v1/skus/tee/adjustments", &[("idempotency-key", key)], &body.to_string())).await
}

#[tokio::test]
async fn of_two_jobs_that_saw_one_stock_only_the_first_sets_it() {
    let shop = Shop::selling(50);
    let body = value!({ "stock": 70, "if_stock": 50 });
    bought(&shop, "ann", "tee", 2).await;
    assert_eq!(fields(&set(&shop, "a", body.clone()).await.body, "stock available"), value!([70, 68]));
    let late = set(&shop, "b", body.clone()).await;
    assert_eq!((late.status.as_u16(), late.problem()), (412, "stock-stale"));
    assert_eq!(set(&shop, "a", body).await.header("idempotency-replayed"), "true");
    assert_eq!(set(&shop, "c", value!({ "stock": 70 })).await.body["stock"], 70);
    assert_eq!(shop.node.inventory().gauges().adjustments, 1);
}

#[tokio::test]
async fn less_than_orders_have_is_refused_or_closes_the_sku() {
    let shop = Shop::selling(9);
    bought(&shop, "ann", "tee", 2).await;
    let refused = set(&shop, "a", value!({ "stock": 1 })).await;
    assert_eq!((refused.problem(), &refused.body["takeable"]), ("adjustment-refused", &value!(7)));
    assert_eq!(fields(&set(&shop, "b", value!({ "stock": 1, "close_if_short": true })).await.body, "stock stopped"), value!([2, true]));
    assert_eq!(shop.buy("k", &one("bob")).await.problem(), "closed");
}

#[tokio::test]
async fn a_wrong_setting_names_its_field() {
    let shop = Shop::selling(9);
    for (body, pointer) in [
        (value!({ "stock": 1, "delta": 1 }), ""),
        (value!({ "delta": 1, "if_stock": 9 }), "/if_stock"),
        (value!({ "delta": 1, "close_if_short": true }), "/close_if_short"),
        (value!({ "stock": -1 }), "/stock"),
        (value!({ "stock": u64::MAX }), "/stock"),
        (value!({ "stock": 1, "if_stock": null }), "/if_stock"),
    ] {
        let refused = set(&shop, "k", body.clone()).await;
        assert_eq!((refused.problem(), &refused.body["pointer"]), ("malformed", &value!(pointer)), "{body}");
    }
    assert_eq!(shop.reached(), 0);
}

#[tokio::test]
async fn a_cancel_writes_its_units_off_once() {
    let shop = Shop::selling(9);
    let id = bought(&shop, "ann", "tee", 2).await;
    let part = r#"{"restock":false,"lines":[{"sku":"tee","quantity":1}]}"#;
    for (key, body, stock) in [("k", part, 8), ("k", part, 8), ("", r#"{"restock":false}"#, 7), ("", r#"{"restock":false}"#, 7)] {
        assert_eq!(cancel(&shop, &id, key, body).await.status, 200);
        assert_eq!(fields(&shop.get("/v1/skus/tee").await.body, "stock available"), value!([stock, 7]));
    }
    assert_eq!(cancel(&shop, &id, "k", &part.replace("false", "true")).await.problem(), "idempotency-key-reused");
    let event = shop.get("/v1/overview").await.body["events"][0].clone();
    assert_eq!(fields(&event, "type delta reason reference"), value!(["stock-adjusted", -1, "returned and not restocked", id]));
}
