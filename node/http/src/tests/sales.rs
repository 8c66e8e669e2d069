//! Selling in a sale, and what availability, audit, feed and metrics say of it.

use std::sync::atomic::Ordering;

use axum::body::Body;
use holdfast_api::{AuditInfo, AvailabilityInfo, SkuInfo};
use holdfast_node_access::Mode;
use http::Request;
use serde_json::{Value, json as value};

use super::guarded::{Guarded, step};
use super::{Reply, Shop, get, json, order};

pub(super) fn create(body: &Value) -> Request<Body> {
    json("POST", "/v1/skus", &[], &body.to_string())
}

pub(super) fn patch(sku: &str, body: &Value) -> Request<Body> {
    json("PATCH", &format!("/v1/skus/{sku}"), &[("if-match", "*")], &body.to_string())
}

pub(super) fn basket(buyer: &str, lines: &[(&str, u32)]) -> Value {
    value!({ "buyer": buyer, "lines": lines.iter().map(|(sku, quantity)| value!({ "sku": sku, "quantity": quantity })).collect::<Vec<_>>() })
}

/// Picks fields of `object`, and returns their values as an array. `names` is a space-separated list. An absent field gives `null`.
pub(super) fn fields(object: &Value, names: &str) -> Value {
    names.split(' ').map(|name| object[name].clone()).collect()
}

/// Applies `fields` to each object of `list`, and returns an array of the results.
pub(super) fn rows(list: &Value, names: &str) -> Value {
    list.as_array().unwrap().iter().map(|object| fields(object, names)).collect()
}

/// The bodies that create the sale `tour` (5 units, at most 3 per buyer) and the SKUs under it: `seat` has 4 units, and `adult` and `child`
/// share the 3 units of the inner sale `floor`.
fn tour() -> [Value; 5] {
    [
        value!({ "sku": "tour", "kind": "sale", "stock": 5, "per_buyer_limit": 3 }),
        value!({ "sku": "floor", "kind": "sale", "sale": "tour", "stock": 3 }),
        value!({ "sku": "adult", "sale": "floor", "title": "Adult" }),
        value!({ "sku": "child", "sale": "floor" }),
        value!({ "sku": "seat", "sale": "tour", "stock": 4 }),
    ]
}

pub(super) async fn on_tour() -> Shop {
    let shop = Shop::selling(9);
    for sku in tour() {
        let created = shop.admin(create(&sku)).await;
        assert_eq!(created.status, 201, "{created:?}");
    }
    shop
}

pub(super) async fn buy(shop: &Shop, buyer: &str, lines: &[(&str, u32)]) -> Reply {
    shop.buy(&format!("{buyer}-{}", shop.reached()), &basket(buyer, lines).to_string()).await
}

async fn availability(shop: &Shop, sku: &str) -> Reply {
    shop.api(get(&format!("/v1/skus/{sku}/availability"))).await
}

#[tokio::test]
async fn a_refusal_names_the_sale_whose_number_decided() {
    let shop = on_tour().await;
    let ann = buy(&shop, "ann", &[("adult", 1), ("child", 1)]).await;
    assert_eq!(rows(&ann.body["lines"], "sku"), value!([["adult"], ["child"]]));
    let over = buy(&shop, "ann", &[("seat", 2)]).await;
    assert_eq!((over.problem(), fields(&over.body, "sku limit bought")), ("buyer-limit", value!(["tour", 3, 2])));
    let many = buy(&shop, "bob", &[("adult", 2)]).await;
    assert_eq!((many.problem(), fields(&many.body, "sku available")), ("insufficient-stock", value!(["floor", 1])));
    assert_eq!(buy(&shop, "bob", &[("seat", 3)]).await.status, 201);
    let gone = buy(&shop.neighbour(), "cy", &[("adult", 1)]).await;
    assert_eq!((gone.problem(), fields(&gone.body, "sku final")), ("sold-out", value!(["tour", false])));
    let itself = buy(&shop, "cy", &[("floor", 1)]).await;
    assert_eq!((itself.problem(), &itself.body["sku"]), ("not-goods", &value!("floor")));

    let events = shop.get("/v1/overview").await.body["events"].take();
    assert!(events.as_array().unwrap().iter().any(|event| fields(event, "type sku") == value!(["sold-out", "tour"])), "{events}");
    let path = format!("/v1/orders/{}/release", ann.body["id"].as_str().unwrap());
    let part = shop.api(json("POST", &path, &[("idempotency-key", "part")], r#"{"lines":[{"sku":"tour","quantity":1}]}"#)).await;
    assert_eq!(part.problem(), "more-than-left", "a return cannot name the sale");
}

#[tokio::test]
async fn availability_is_that_of_the_whole_path_and_a_sale_has_all_under_it() {
    let shop = on_tour().await;
    buy(&shop, "ann", &[("seat", 3)]).await;
    let tour = availability(&shop, "tour").await;
    assert_eq!(fields(&tour.body, "kind available held hold_ttl_ms top_sale"), value!(["sale", 2, 3, null, null]));
    assert_eq!(
        rows(&tour.body["skus"], "sku kind sale title available per_buyer_limit unlimited"),
        value!([
            ["floor", "sale", "tour", null, 2, 3, null],
            ["adult", null, "floor", "Adult", 2, 3, null],
            ["child", null, "floor", null, 2, 3, null],
            ["seat", null, "tour", null, 1, 3, null]
        ])
    );
    assert_eq!(tour.header("cache-control"), "max-age=1");

    shop.admin(json("POST", "/v1/skus/tour/close", &[], "")).await;
    let adult = availability(&shop, "adult").await.body;
    assert_eq!(fields(&adult, "sale top_sale state stopped skus"), value!(["floor", "tour", "closed", true, null]));
    assert_eq!(fields(&shop.get("/v1/skus/adult").await.body, "state stopped"), value!(["closed", null]));
    assert_eq!(serde_json::from_value::<AvailabilityInfo>(adult).unwrap().available, 2);
}

#[tokio::test]
async fn one_sold_out_sku_under_a_sale_needs_fresh_state_and_the_sale_is_cached_while_another_sells() {
    let shop = on_tour().await;
    buy(&shop, "ann", &[("child", 3)]).await;
    let tour = availability(&shop, "tour").await;
    assert_eq!(rows(&tour.body["skus"], "sold_out final"), value!([[true, false], [true, false], [true, false], [false, false]]));
    assert_eq!((&tour.body["sold_out"], tour.header("cache-control")), (&value!(false), "max-age=1"));
    assert_eq!(availability(&shop, "adult").await.header("cache-control"), "no-store");
    shop.node.is_fresh.store(false, Ordering::Relaxed);
    shop.node.read_index_comes.store(false, Ordering::Relaxed);
    assert_eq!([availability(&shop, "tour").await.problem(), availability(&shop, "adult").await.problem()], ["stale"; 2]);
    assert_eq!(availability(&shop, "seat").await.status, 200);
}

#[tokio::test]
async fn an_open_sale_is_cached_only_while_some_of_its_goods_are_open() {
    let shop = on_tour().await;
    for (goods, cached_for) in [("adult", "max-age=1"), ("child", "max-age=1"), ("seat", "no-store")] {
        shop.admin(json("POST", &format!("/v1/skus/{goods}/close"), &[], "")).await;
        let tour = availability(&shop, "tour").await;
        assert_eq!(tour.header("cache-control"), cached_for, "after closing {goods}");
    }
}

#[tokio::test]
async fn no_limit_is_marked_until_a_capacity_is_set_and_only_in_sales() {
    let shop = Shop::selling(holdfast_api::limits::MAX_STOCK);
    let sale = shop.admin(create(&value!({ "sku": "stream", "kind": "sale" }))).await.body;
    shop.admin(create(&value!({ "sku": "pass", "sale": "stream", "stock": holdfast_api::limits::MAX_STOCK }))).await;
    assert_eq!([&sale["unlimited"], &availability(&shop, "pass").await.body["unlimited"]], [true; 2]);
    assert_eq!([&shop.get("/v1/skus/tee").await.body["unlimited"], &availability(&shop, "tee").await.body["unlimited"]], [&Value::Null; 2]);
    let more = shop.admin(json("POST", "/v1/skus/stream/adjustments", &[("idempotency-key", "m")], r#"{"delta":7,"reason":"more"}"#)).await;
    assert!(more.body["detail"].as_str().unwrap().starts_with("The SKU has no limit."), "{more:?}");
    let delta = 7 - i64::try_from(serde_json::from_value::<SkuInfo>(sale).unwrap().stock).unwrap();
    let body = value!({ "delta": delta, "reason": "a capacity" }).to_string();
    shop.admin(json("POST", "/v1/skus/stream/adjustments", &[("idempotency-key", "k")], &body)).await;
    assert_eq!(fields(&availability(&shop, "pass").await.body, "unlimited available"), value!([null, 7]));
}

#[tokio::test]
async fn audit_and_metrics_count_each_unit_once() {
    let shop = on_tour().await;
    let ann = buy(&shop, "ann", &[("adult", 2)]).await;
    shop.api(step(ann.body["id"].as_str().unwrap(), "confirm")).await;
    buy(&shop, "bob", &[("seat", 1)]).await;
    let audit = shop.get("/v1/skus/tour/audit").await.body;
    assert_eq!(fields(&audit, "kind pool held confirmed conserved"), value!(["sale", 2, 1, 2, true]));
    assert_eq!(rows(&audit["skus"], "held confirmed unlimited"), value!([[0, 2, null], [0, 2, true], [0, 0, true], [1, 0, null]]));
    assert!(serde_json::from_value::<AuditInfo>(audit.clone()).unwrap().adds_up());
    assert!(serde_json::from_value::<AuditInfo>(audit).unwrap().adds_up());

    let page = shop.get("/metrics").await.body;
    let series = |name: &str| page.as_str().unwrap().lines().filter_map(|line| line.strip_prefix(name)).collect::<Vec<_>>().join(" ");
    assert_eq!(series("holdfast_stock_units"), r#"{sku="tee"} 9 {sku="seat"} 4"#);
    assert_eq!(series("holdfast_pool_units"), r#"{sku="tee"} 9 {sku="seat"} 3"#);
    assert_eq!(series("holdfast_confirmed_units"), r#"{sku="tee"} 0 {sku="adult"} 2 {sku="child"} 0 {sku="seat"} 0"#);
    assert_eq!(series("holdfast_sale_confirmed_units"), r#"{sale="tour"} 2 {sale="floor"} 2"#);
    assert_eq!(series("holdfast_sale_available_units"), r#"{sale="tour"} 2 {sale="floor"} 1"#);
}

#[tokio::test]
async fn the_standing_of_a_sale_counts_for_its_goods_in_orders_and_choices() {
    let door = Guarded::new(Mode::Keys);
    for sku in tour() {
        door.admin(&door.operator, create(&sku)).await;
    }
    door.admin(&door.operator, json("PATCH", "/v1/limits", &[], r#"{"standing":{"floor":5}}"#)).await;
    let (new, old) = (door.token("ann"), door.token_with("ann", r#","standing":5"#));
    let wish = |sku: &str| order(sku, &basket("ann", &[(sku, 1)]).to_string());
    assert_eq!(fields(&door.api(&new, wish("adult")).await.body, "rule sku limit"), value!(["standing", "floor", 5]));
    assert_eq!([door.api(&new, wish("seat")).await.status, door.api(&old, wish("adult")).await.status], [201; 2]);
    door.admin(&door.operator, json("PUT", "/v1/skus/tour/line", &[], r#"{"order":"arrival"}"#)).await;
    let join = || json("POST", "/v1/skus/tour/line", &[], r#"{"buyer":"ann","choices":["seat","child"]}"#);
    assert_eq!(fields(&door.api(&new, join()).await.body, "rule sku"), value!(["standing", "floor"]));
    assert_eq!(door.api(&old, join()).await.status, 202);
}
