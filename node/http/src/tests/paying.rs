//! What a shop and its staff do so that a payment gets its goods: `until`, `if_units`, honouring, and the report of an outage.

use std::sync::atomic::Ordering;

use holdfast_api::Time;
use holdfast_inventory::{Level, Millis, SettingsPatch};
use holdfast_node_access::Mode;
use serde_json::{Value, json as value};

use super::any_age::DAY;
use super::chains::pay;
use super::fake::{Fake, START};
use super::guarded::{Guarded, signed};
use super::sales::{basket, fields};
use super::{Reply, Shop, json};
use crate::HttpLimits;

pub(super) const MINUTE: u64 = 60_000;

/// Sells `cap`, whose holds last a minute.
pub(super) fn shop() -> Shop {
    with_cap(Shop::selling(9))
}

pub(super) fn with_cap(shop: Shop) -> Shop {
    shop.node.create("cap", 9, SettingsPatch { hold_ttl: Some(Millis(MINUTE)), ..SettingsPatch::default() });
    shop
}

pub(super) async fn hold(shop: &Shop, buyer: &str, units: u32) -> String {
    shop.buy("hold", &basket(buyer, &[("cap", units)]).to_string()).await.body["id"].as_str().unwrap().to_owned()
}

pub(super) async fn post(shop: &Shop, id: &str, step: &str, body: &Value) -> Reply {
    let key = [("idempotency-key", "part")];
    shop.admin(json("POST", &format!("/v1/orders/{id}/{step}"), &key[..usize::from(body.get("lines").is_some())], &body.to_string())).await
}

#[tokio::test]
async fn a_shop_extends_until_a_time_and_hears_the_latest_one() {
    let shop = shop();
    let id = hold(&shop, "ann", 1).await;
    for wrong in [value!({ "untill": Time(START) }), value!({ "until": "soon" })] {
        assert_eq!(post(&shop, &id, "extend", &wrong).await.problem(), "malformed");
    }
    let late = post(&shop, &id, "extend", &value!({ "until": Time(START + 61 * MINUTE + 1) })).await;
    assert_eq!((late.problem(), &late.body["pointer"]), ("malformed", &value!("/until")));
    assert!(late.body["detail"].as_str().unwrap().contains(&Time(START + 61 * MINUTE).to_string()), "{late:?}");
    for (wanted, got) in [(90_000, 90_000), (70_000, 90_000)] {
        assert_eq!(
            post(&shop, &id, "extend", &value!({ "until": Time(START + wanted) })).await.body["expires_at"],
            value!(Time(START + got))
        );
    }
}

#[tokio::test]
async fn a_token_cannot_name_a_time() {
    let guarded = Guarded::new(Mode::Keys);
    let token = guarded.token("ann");
    let held = guarded.shop.api(signed(super::order("k", &super::one("ann")), &token)).await;
    let (path, body) = (format!("/v1/orders/{}/extend", held.body["id"].as_str().unwrap()), value!({ "until": Time(START + 11 * MINUTE) }));
    assert_eq!(guarded.shop.api(signed(json("POST", &path, &[], &body.to_string()), &token)).await.status, 403);
    assert_eq!(guarded.shop.api(signed(json("POST", &path, &[], &body.to_string()), &guarded.seller)).await.status, 200);
}

#[tokio::test]
async fn a_payment_for_other_units_is_refunded_once_and_leaves_the_hold_alone() {
    let shop = shop();
    let (id, one) = (hold(&shop, "ann", 3).await, value!({ "lines": [{ "sku": "cap", "quantity": 1 }] }));
    post(&shop, &id, "release", &one).await;
    let refused = post(&shop, &id, "confirm", &value!({ "payment": "p3", "if_units": 3 })).await;
    assert_eq!((refused.problem(), fields(&refused.body, "refund_required order_status")), ("order-stale", value!([true, "held"])));
    assert_eq!(fields(&refused.body["refund"], "reason payments whole_payment"), value!(["mismatched_payment", ["p3"], true]));
    assert_eq!(pay(&shop, &id, "p3").await.body["refund"], refused.body["refund"], "it stays refused without the condition");
    let paid = value!({ "payment": "p2", "if_units": 2 });
    assert_eq!(post(&shop, &id, "confirm", &paid).await.body["status"], "confirmed");
    assert_eq!(super::any_age::cancel(&shop, &id, "later", &one.to_string()).await.status, 200);
    assert_eq!(fields(&post(&shop, &id, "confirm", &paid).await.body, "status refund"), value!(["confirmed", null]));
}

#[tokio::test]
async fn an_honoured_payment_is_a_repeat_at_any_age() {
    for days in [0, 40] {
        let shop = shop();
        let id = hold(&shop, "ann", 1).await;
        assert_eq!(post(&shop, &id, "honour", &value!({ "payment": "p" })).await.problem(), "order-state");
        for millis in [MINUTE, days * DAY, days * DAY] {
            shop.node.pass(millis);
        }
        for _ in 0..2 {
            assert_eq!(
                fields(&post(&shop, &id, "honour", &value!({ "payment": "p" })).await.body, "status payment"),
                value!(["confirmed", "p"])
            );
        }
        assert_eq!(fields(&pay(&shop, &id, "p").await.body, "status refund"), value!(["confirmed", null]));
        assert_eq!(shop.get("/v1/skus/cap").await.body["confirmed"], 1);
    }
}

#[tokio::test]
pub(super) async fn a_refused_payment_is_never_honoured() {
    for refused in [value!({ "payment": "p" }), value!({})] {
        let shop = shop();
        let id = hold(&shop, "ann", 1).await;
        shop.node.pass(MINUTE);
        assert_eq!(post(&shop, &id, "confirm", &refused).await.body["refund_required"], true);
        (0..2).for_each(|_| shop.node.pass(40 * DAY));
        let honoured = post(&shop, &id, "honour", &value!({ "payment": "p", "not_refunded": true })).await;
        assert_eq!(honoured.body["pointer"], "/payment", "goods and money");
    }
}

#[tokio::test]
async fn a_payment_of_another_order_of_the_buyer_is_never_honoured() {
    let shop = shop();
    let place = async |key: &str, more: Value| {
        let mut body = basket("ann", &[("cap", 1)]);
        body.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
        shop.buy(key, &body.to_string()).await.body["id"].as_str().unwrap().to_owned()
    };
    let (id, late) = (place("expired", value!({})).await, place("late", value!({})).await);
    let mut others = Vec::new();
    for payment in ["kept", "exchanged", "cancelled"] {
        let other = place(payment, value!({})).await;
        assert_eq!(pay(&shop, &other, payment).await.status, 200);
        others.push((other, payment));
    }
    place("exchange", value!({ "replaces": others[1].0, "confirm": true })).await;
    assert_eq!(super::any_age::cancel(&shop, &others[2].0, "", super::any_age::WHOLE).await.status, 200);
    shop.node.pass(MINUTE);
    assert_eq!(pay(&shop, &late, "refused").await.body["refund_required"], true);
    others.push((late, "refused"));
    for days in [0, 40] {
        (0..2).for_each(|_| shop.node.pass(days * DAY));
        for (other, payment) in &others {
            let refused = post(&shop, &id, "honour", &value!({ "payment": payment, "not_refunded": true })).await;
            assert_eq!((refused.problem(), &refused.body["pointer"]), ("order-state", &value!("/payment")), "{payment}");
            assert!(refused.body["detail"].as_str().unwrap().contains(other.as_str()), "{refused:?}");
        }
    }
    assert_eq!(post(&shop, &id, "honour", &value!({ "payment": "own" })).await.body["status"], "confirmed");
}

#[tokio::test]
async fn an_order_that_expired_before_the_records_is_honoured_only_after_a_check() {
    let shop = with_cap(Shop::of_old_data(Level::L14_REMEDIES));
    let id = hold(&shop, "ann", 1).await;
    shop.node.pass(2 * MINUTE);
    shop.node.upgrade();
    assert_eq!(post(&shop, &id, "honour", &value!({ "payment": "p" })).await.body["pointer"], "/not_refunded");
    assert_eq!(post(&shop, &id, "honour", &value!({ "payment": "p", "not_refunded": true })).await.status, 200);
}

#[tokio::test]
async fn health_tells_of_an_outage_and_the_payment_after_it_buys() {
    let shop = with_cap(Shop::of(Fake::at(Level::NEWEST, 9), HttpLimits::default(), None));
    let id = hold(&shop, "ann", 1).await;
    shop.node.pass(2 * MINUTE);
    assert_eq!(pay(&shop, &id, "p").await.status, 200);
    let outage = shop.get("/v1/cluster/health").await.body["last_outage"].take();
    assert_eq!(fields(&outage, "count away_ms holds"), value!([1, 2 * MINUTE, 1]));
    assert!(outage["sentence"].as_str().unwrap().contains("1 hold"), "{outage}");
}

#[tokio::test]
async fn only_close_ends_no_call_off() {
    let shop = shop();
    let act = async |verb: &str, body: &str| shop.admin(json("POST", &format!("/v1/skus/cap/{verb}"), &[], body)).await;
    for (first, sells) in [("close", true), ("call-off", false)] {
        for (verb, body) in [(first, "{}"), ("close", "{}"), ("open", r#"{"only_close":true}"#), ("open", r#"{"only_close":true}"#)] {
            assert_eq!(act(verb, body).await.status, 200, "{verb}");
        }
        assert_eq!(shop.buy(first, &basket("ann", &[("cap", 1)]).to_string()).await.status.is_success(), sells);
    }
    assert_eq!(act("open", r#"{"only_closed":true}"#).await.problem(), "malformed");
}

#[tokio::test]
async fn a_node_that_is_cut_off_does_not_say_closed() {
    let shop = shop();
    shop.admin(json("POST", "/v1/skus/cap/close", &[], "")).await;
    shop.node.is_fresh.store(false, Ordering::Relaxed);
    shop.node.read_index_comes.store(false, Ordering::Relaxed);
    assert_eq!(shop.get("/v1/skus/cap/availability").await.problem(), "stale");
    assert_eq!(shop.get("/v1/skus/tee/availability").await.status, 200);
}
