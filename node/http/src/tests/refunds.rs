//! `GET /v1/skus/{sku}/refunds`, which lists the cancels of paid units, with the payments to refund.

use holdfast_api::Time;
use holdfast_api::limits::MAX_CHAIN_ORDERS;
use holdfast_inventory::SettingsPatch;
use serde_json::{Value, json as value};

use super::any_age::{DAY, ONE_UNIT, WHOLE, age, bought, cancel};
use super::chains::pay;
use super::sales::{basket, create, fields, patch, rows};
use super::{Shop, json};
use crate::limits::{MAX_REFUND_LINKS, MAX_REFUND_ORDERS};
use crate::port::Port;

fn shop() -> Shop {
    let shop = Shop::selling(99);
    shop.node.create("cap", 99, SettingsPatch::default());
    shop
}

async fn post(shop: &Shop, path: &str, body: Value) {
    let reply = shop.admin(json("POST", path, &[], &if body.is_null() { String::new() } else { body.to_string() })).await;
    assert_eq!(reply.status, 200, "{path}: {reply:?}");
}

async fn place(shop: &Shop, key: &str, order: Value) -> String {
    let reply = shop.buy(key, &order.to_string()).await;
    reply.body["id"].as_str().unwrap_or_else(|| panic!("{reply:?}")).to_owned()
}

async fn paid(shop: &Shop, buyer: &str, lines: &[(&str, u32)]) -> String {
    let id = place(shop, "cart", basket(buyer, lines)).await;
    assert_eq!(pay(shop, &id, &format!("pay-{buyer}")).await.status, 200);
    id
}

async fn replace(shop: &Shop, old: &str, buyer: &str, sku: &str) -> String {
    let mut order = basket(buyer, &[(sku, 1)]);
    (order["replaces"], order["confirm"], order["any_age"]) = (old.into(), true.into(), true.into());
    place(shop, old, order).await
}

async fn page(shop: &Shop, sku: &str) -> Value {
    let reply = shop.get(&format!("/v1/skus/{sku}/refunds")).await;
    assert_eq!(reply.status, 200, "{reply:?}");
    reply.body
}

fn units(sku: &str, quantity: u32) -> Value {
    value!([{ "sku": sku, "quantity": quantity }])
}

#[tokio::test]
async fn each_cancel_of_paid_units_is_listed_with_its_payments_and_the_log_index_sorts_them() {
    let shop = shop();
    shop.admin(patch("tee", &value!({ "per_buyer_limit": null }))).await;
    let (ann, bob) = (paid(&shop, "ann", &[("tee", 3)]).await, paid(&shop, "bob", &[("tee", 1), ("cap", 2)]).await);
    let cy = replace(&shop, &paid(&shop, "cy", &[("cap", 1)]).await, "cy", "tee").await;
    assert_eq!(pay(&shop, &cy, "more").await.status, 200);
    replace(&shop, &paid(&shop, "moved", &[("tee", 1)]).await, "moved", "cap").await;
    let unpaid = place(&shop, "cart", basket("unpaid", &[("tee", 2)])).await;
    let release = format!("/v1/orders/{unpaid}/release");
    assert_eq!(
        shop.api(json("POST", &release, &[("idempotency-key", "k")], &value!({ "lines": units("tee", 1) }).to_string())).await.status,
        200
    );
    assert_eq!(cancel(&shop, &bob, "cap", &value!({ "lines": units("cap", 1) }).to_string()).await.status, 200);
    assert_eq!(cancel(&shop, &ann, "early", ONE_UNIT).await.status, 200);

    post(&shop, "/v1/skus/tee/call-off", Value::Null).await;
    assert_eq!(cancel(&shop, &ann, "", WHOLE).await.status, 200);
    assert_eq!(page(&shop, "tee").await["units_left"], 3);
    let lacking = async |sku: &str| shop.get(&format!("/v1/exports/refunds?sku={sku}")).await.body["units_left"].as_u64();
    assert_eq!((lacking("tee").await, lacking("cap").await), (Some(3), None));
    post(&shop, "/v1/skus/tee/call-off", Value::Null).await;
    post(&shop, &release, Value::Null).await;
    assert_eq!(cancel(&shop, &bob, "tee", ONE_UNIT).await.status, 200);
    assert_eq!(cancel(&shop, &cy, "", WHOLE).await.status, 200);
    assert_eq!(lacking("tee").await, None);

    let listed = page(&shop, "tee").await;
    let expected = value!([
        [cy, true, null, ["more", "pay-cy"], units("tee", 1)],
        [bob, true, true, ["pay-bob"], units("tee", 1)],
        [ann, true, null, ["pay-ann"], units("tee", 2)],
        [ann, false, true, ["pay-ann"], units("tee", 1)],
    ]);
    assert_eq!(rows(&listed["refunds"], "order in_call_off partial payments lines"), expected);
    assert_eq!(
        (fields(&listed, "units_left next"), &listed["call_off"]),
        (value!([0, null]), &shop.get("/v1/skus/tee").await.body["halt"])
    );
    age(&shop);
    assert_eq!(page(&shop, "tee").await, listed);

    post(&shop, "/v1/erasures", value!({ "buyer": "bob" })).await;
    assert_eq!(fields(&page(&shop, "tee").await["refunds"][1], "buyer payments unread"), value!(["", [], [bob]]));
    post(&shop, "/v1/skus/tee/open", value!({ "end_call_off": true })).await;
    assert_eq!(rows(&page(&shop, "tee").await["refunds"], "in_call_off"), value!([[true], [true], [true], [false]]));
}

#[tokio::test]
async fn a_shop_finds_a_call_off_that_has_ended_and_the_cancels_that_belong_to_it() {
    let shop = shop();
    shop.admin(patch("tee", &value!({ "per_buyer_limit": null }))).await;
    let index = async |sku: &str| shop.get(&format!("/v1/skus/{sku}/availability")).await.body["call_off_index"].as_u64();
    let (ann, bob) = (paid(&shop, "ann", &[("tee", 3)]).await, paid(&shop, "bob", &[("tee", 1)]).await);
    assert_eq!(cancel(&shop, &ann, "early", ONE_UNIT).await.status, 200);
    post(&shop, "/v1/skus/tee/call-off", Value::Null).await;
    let during = index("tee").await;
    assert_eq!(cancel(&shop, &ann, "late", ONE_UNIT).await.status, 200);
    assert_eq!(cancel(&shop, &ann, "", WHOLE).await.status, 200);
    replace(&shop, &bob, "bob", "cap").await;
    post(&shop, "/v1/skus/tee/open", value!({ "end_call_off": true })).await;
    assert!(during.is_some() && index("tee").await > during && index("cap").await.is_none());
    let facts = shop.get("/v1/orders?sku=tee&facts=true").await.body["facts"].take();
    assert_eq!(rows(&facts, "id in_call_off"), value!([[bob, null], [ann, true]]));
    assert_eq!(rows(&facts[1]["returns"], "in_call_off"), value!([[null], [true]]));
}

#[tokio::test]
async fn a_sale_has_its_own_call_off_and_its_goods_the_first_one_above_them() {
    let shop = shop();
    shop.admin(create(&value!({ "sku": "tour", "kind": "sale" }))).await;
    for day in ["mon", "tue"] {
        shop.admin(create(&value!({ "sku": day, "sale": "tour", "stock": 9 }))).await;
    }
    let (mon, tue) = (bought(&shop, "ann", "mon", 1).await, bought(&shop, "bob", "tue", 1).await);
    for (sku, order) in [("mon", &mon), ("tour", &tue)] {
        post(&shop, &format!("/v1/skus/{sku}/call-off"), Value::Null).await;
        assert_eq!(cancel(&shop, order, "", WHOLE).await.status, 200);
    }
    assert_eq!(rows(&page(&shop, "mon").await["refunds"], "order in_call_off"), value!([[mon, true]]));
    post(&shop, "/v1/skus/tue/retire", value!({})).await;
    let of_tour = rows(&page(&shop, "tour").await["refunds"], "order in_call_off retired");
    assert_eq!(of_tour, value!([[tue, true, ["tue"]], [mon, false, null]]));
}

#[tokio::test]
async fn a_dropped_order_of_a_chain_is_named() {
    let shop = shop();
    let old = paid(&shop, "ann", &[("tee", 1)]).await;
    age(&shop);
    let cut = Time(shop.node.time().now.0 - 1);
    let new = replace(&shop, &old, "ann", "tee").await;
    shop.node.pass(DAY);
    post(&shop, "/v1/cluster/history/drop", value!({ "before": cut, "all_skus": true })).await;
    assert_eq!(cancel(&shop, &new, "", WHOLE).await.status, 200);
    let listed = page(&shop, "tee").await;
    assert_eq!(rows(&listed["refunds"], "order payments unread"), value!([[new, [], [old]]]));
    assert_eq!(listed["history_begin"]["at"], value!(cut));
}

#[tokio::test]
async fn an_order_whose_cancel_is_lost_is_listed_as_unknown() {
    let shop = shop();
    let order = paid(&shop, "ann", &[("tee", 1)]).await;
    assert_eq!(shop.node.without_pages(cancel(&shop, &order, "", WHOLE)).await.problem(), "outcome-unknown");
    post(&shop, "/v1/cluster/gaps", Value::Null).await;
    for is_forgotten in [false, true] {
        if is_forgotten {
            age(&shop);
        }
        let page = shop.get("/v1/exports/refunds?sku=tee").await.body;
        let row = format!("\n\"{order}\",\"unknown\",\"ann\",\"\",\"pay-ann\",\"tee\",\"1\",");
        assert!(page["csv"].as_str().unwrap().contains(&row) && page["gaps"].is_array(), "{page}");
    }
}

#[tokio::test]
async fn a_page_reads_a_bounded_number_of_orders() {
    let (shop, mut orders) = (shop(), Vec::new());
    for number in 0..=MAX_REFUND_ORDERS {
        let id = paid(&shop, &format!("b{number}"), &[("tee", 1)]).await;
        assert_eq!(cancel(&shop, &id, "", WHOLE).await.status, 200);
        orders.insert(0, value!([id, [format!("pay-b{number}")]]));
    }
    assert_second_page_has_only_the_last(&shop, orders).await;
}

#[tokio::test]
async fn long_chains_end_a_page_early_and_the_next_one_has_the_rest() {
    let (shop, mut orders) = (shop(), Vec::new());
    for number in 0..MAX_REFUND_LINKS / (MAX_CHAIN_ORDERS - 1) + 2 {
        let mut last = paid(&shop, &format!("b{number}"), &[("cap", 1)]).await;
        for link in 2..=MAX_CHAIN_ORDERS {
            last = replace(&shop, &last, &format!("b{number}"), if link < MAX_CHAIN_ORDERS { "cap" } else { "tee" }).await;
        }
        assert_eq!(cancel(&shop, &last, "", WHOLE).await.status, 200);
        orders.insert(0, value!([last, [format!("pay-b{number}")]]));
    }
    assert_second_page_has_only_the_last(&shop, orders).await;
}

async fn assert_second_page_has_only_the_last(shop: &Shop, mut orders: Vec<Value>) {
    let first = page(shop, "tee").await;
    let second = shop.get(&format!("/v1/skus/tee/refunds?cursor={}", first["next"].as_str().unwrap())).await.body;
    let last = orders.pop();
    assert_eq!(rows(&first["refunds"], "order payments"), value!(orders));
    assert_eq!((rows(&second["refunds"], "order payments"), second.get("next")), (value!([last]), None));
}

#[tokio::test]
async fn goods_that_were_removed_from_the_sale_keep_their_refunds() {
    let shop = shop();
    for sku in [value!({ "sku": "tour", "kind": "sale" }), value!({ "sku": "tue", "stock": 1, "sale": "tour" })] {
        assert_eq!(shop.admin(create(&sku)).await.status, 201);
    }
    let ann = paid(&shop, "ann", &[("tue", 1)]).await;
    post(&shop, "/v1/skus/tour/call-off", Value::Null).await;
    assert_eq!(cancel(&shop, &ann, "all", WHOLE).await.status, 200);
    assert!(shop.admin(json("DELETE", "/v1/skus/tue", &[("if-match", "*")], "")).await.status.is_success());
    assert_eq!(rows(&page(&shop, "tour").await["refunds"], "order"), value!([[ann]]));
}
