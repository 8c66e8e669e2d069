//! No omission sells a unit that should not sell: the request is refused, and the way that its problem names works.

use holdfast_api::Time;
use holdfast_api::limits::MAX_STOCK;
use serde_json::{Value, json as value};

use super::fake::START;
use super::sale_settings::named;
use super::sales::{create, patch};
use super::{Reply, Shop, json};

const DAY: u64 = 86_400_000;

async fn add(shop: &Shop, skus: &[Value]) {
    for sku in skus {
        let reply = shop.admin(create(sku)).await;
        assert_eq!(reply.status, 201, "{reply:?}");
    }
}

async fn act(shop: &Shop, sku: &str, verb: &str) -> Reply {
    shop.admin(json("POST", &format!("/v1/skus/{sku}/{verb}"), &[], "")).await
}

async fn plan(shop: &Shop, seats: &[&str]) -> Value {
    let rows = value!({ "rows": [{ "name": "A", "seats": seats }] });
    shop.admin(json("POST", "/v1/plans", &[], &rows.to_string())).await.body["id"].clone()
}

async fn sell(shop: &Shop, key: &str, sku: &str) -> Reply {
    shop.buy(key, &value!({ "buyer": "ann", "confirm": true, "lines": [{ "sku": sku, "quantity": 1 }] }).to_string()).await
}

#[tokio::test]
async fn goods_need_a_stock_unless_they_share_seats_or_a_capacity() {
    let shop = Shop::selling(9);
    let plan = plan(&shop, &["1", "2"]).await;
    let sales = [
        value!({ "sku": "shirt", "kind": "sale" }),
        value!({ "sku": "gala", "kind": "sale", "stock": 99 }),
        value!({ "sku": "stalls", "kind": "sale", "sale": "gala", "plan": plan }),
        value!({ "sku": "floor", "kind": "sale", "sale": "gala", "stock": 9 }),
    ];
    add(&shop, &sales).await;
    for sale in ["shirt", "gala"] {
        assert_eq!(named(&shop.admin(create(&value!({ "sku": "x", "sale": sale }))).await), "sale-rule no-limit /stock x");
    }
    add(&shop, &[value!({ "sku": "adult", "sale": "stalls" }), value!({ "sku": "standing", "sale": "floor" })]).await;
    assert_eq!(shop.admin(create(&value!({ "sku": "x", "sale": "shirt", "stock": MAX_STOCK }))).await.body["unlimited"], true);
    assert_eq!(shop.admin(create(&value!({ "sku": "x", "sale": "shirt" }))).await.problem(), "sku-exists");
    for sale in [value!("shirt"), value!("gala"), Value::Null] {
        assert_eq!(named(&shop.admin(patch("standing", &value!({ "sale": sale }))).await), "sale-rule no-limit standing");
    }
}

#[tokio::test]
async fn a_seat_gets_a_second_sku_in_its_sale_only_if_it_is_declared_separate() {
    let shop = Shop::selling(9);
    let (old, grown) = (plan(&shop, &["1", "2"]).await, plan(&shop, &["2", "3"]).await);
    let skus = [
        value!({ "sku": "gala", "kind": "sale" }),
        value!({ "sku": "inner", "kind": "sale", "sale": "gala" }),
        value!({ "sku": "front", "sale": "gala", "plan": old }),
        value!({ "sku": "loose", "plan": old }),
    ];
    add(&shop, &skus).await;
    for (request, expected) in [
        (create(&value!({ "sku": "x", "sale": "gala", "plan": old })), "sale-rule same-seats x"),
        (create(&value!({ "sku": "x", "kind": "sale", "sale": "gala", "plan": grown })), "sale-rule same-seats x"),
        (create(&value!({ "sku": "x", "sale": "inner", "plan": grown })), "sale-rule same-seats x"),
        (patch("loose", &value!({ "sale": "inner" })), "sale-rule same-seats loose"),
    ] {
        assert_eq!(named(&shop.admin(request).await), expected);
    }
    assert_eq!(shop.admin(create(&skus[2])).await.problem(), "sku-exists");
    assert_eq!(shop.admin(patch("front", &value!({ "sale": "inner" }))).await.status, 200);
    add(&shop, &[value!({ "sku": "matinee", "sale": "gala", "plan": old, "separate_seats": true })]).await;
    assert_eq!(shop.admin(patch("loose", &value!({ "sale": "gala", "separate_seats": true }))).await.status, 200);
}

#[tokio::test]
async fn a_retired_sku_keeps_its_seats_if_it_has_sold_any() {
    let shop = Shop::selling(9);
    let (plan, other) = (plan(&shop, &["1", "2"]).await, plan(&shop, &["3"]).await);
    let front = value!({ "sku": "front", "sale": "gala", "plan": plan });
    add(&shop, &[value!({ "sku": "gala", "kind": "sale" })]).await;
    for has_sold in [false, true] {
        add(&shop, std::slice::from_ref(&front)).await;
        if has_sold {
            assert_eq!(sell(&shop, "k", "front").await.status, 201);
        }
        act(&shop, "front", "close").await;
        assert_eq!(act(&shop, "front", "retire").await.status, 200);
    }
    assert_eq!(named(&shop.admin(create(&front)).await), "sale-rule same-seats front");
    add(&shop, &[value!({ "sku": "rear", "sale": "gala", "plan": other })]).await;
}

#[tokio::test]
async fn goods_leave_a_sale_that_restricts_them_only_if_they_do_not_sell_then() {
    let later = Time(START + DAY);
    for (field, rule) in [("opens_at", value!(later)), ("closes_at", value!(later)), ("per_buyer_limit", value!(1)), ("stock", value!(5))] {
        let shop = Shop::selling(9);
        let mut drop = value!({ "sku": "drop", "kind": "sale" });
        drop[field] = rule;
        add(&shop, &[drop, value!({ "sku": "free", "kind": "sale" }), value!({ "sku": "draft", "kind": "sale", "opens_at": later })]).await;
        for sale in ["free", "drop"] {
            assert_eq!(shop.admin(patch("tee", &value!({ "sale": sale }))).await.status, 200, "{field}");
        }
        for sale in [value!("free"), Value::Null] {
            assert_eq!(named(&shop.admin(patch("tee", &value!({ "sale": sale }))).await), "sale-rule leaves-rules tee", "{field}");
        }
        assert_eq!(shop.admin(patch("tee", &value!({ "sale": "draft" }))).await.status, 200, "{field}");
    }
}

#[tokio::test]
async fn a_limit_outlasts_a_close_or_its_sale_does_not_reopen() {
    let shop = Shop::selling(9);
    let skus = [
        value!({ "sku": "tour", "kind": "sale" }),
        value!({ "sku": "gig", "sale": "tour", "stock": 9, "per_buyer_limit": 1 }),
        value!({ "sku": "fair", "stock": 9, "per_buyer_limit": 1, "closes_at": Time(START + DAY) }),
    ];
    add(&shop, &skus).await;
    for sku in ["gig", "fair"] {
        assert_eq!(sell(&shop, sku, sku).await.status, 201);
    }
    act(&shop, "tour", "close").await;
    (0..60).for_each(|_| shop.node.pass(DAY));
    assert_eq!(act(&shop, "tour", "open").await.status, 200);
    assert_eq!(sell(&shop, "second", "gig").await.problem(), "buyer-limit");

    act(&shop, "tour", "close").await;
    shop.node.pass(367 * DAY);
    assert_eq!(named(&act(&shop, "tour", "open").await), "sale-rule counts-forgotten gig");
    assert_eq!(named(&shop.admin(patch("fair", &value!({ "closes_at": null }))).await), "sale-rule counts-forgotten fair");
    shop.admin(patch("gig", &value!({ "per_buyer_limit": null }))).await;
    assert_eq!(act(&shop, "tour", "open").await.status, 200);
}
