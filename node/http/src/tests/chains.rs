//! Chains of replacements: a replacement that expects an outdated quantity (`if_units`), a payment that belongs to another order of the
//! chain, and the limits on a chain's length and total hold time.

use holdfast_api::limits::MAX_CHAIN_ORDERS;
use holdfast_inventory::SettingsPatch;
use serde_json::{Value, json as value};

use super::any_age::{DAY, ONE_UNIT, age, bought, cancel};
use super::guarded::step;
use super::sales::{basket, create, fields};
use super::{Reply, Shop, json};

fn shop() -> Shop {
    let shop = Shop::selling(9);
    shop.node.create("cap", 9, SettingsPatch::default());
    shop
}

pub(super) async fn pay(shop: &Shop, id: &str, payment: &str) -> Reply {
    shop.api(json("POST", &format!("/v1/orders/{id}/confirm"), &[], &value!({ "payment": payment }).to_string())).await
}

/// Replaces the order `old` with an order for one `cap` that also has the fields in `more`. `old` is also the idempotency key.
async fn replace(shop: &Shop, old: &str, more: Value) -> Reply {
    let mut body = basket("ann", &[("cap", 1)]);
    body["replaces"] = old.into();
    body.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    shop.buy(old, &body.to_string()).await
}

fn id(reply: &Reply) -> String {
    reply.body["id"].as_str().unwrap_or_else(|| panic!("{reply:?}")).to_owned()
}

#[tokio::test]
async fn a_stale_form_is_refused_and_a_retry_is_not() {
    let shop = shop();
    let old = bought(&shop, "ann", "tee", 2).await;
    assert_eq!(cancel(&shop, &old, "refund", ONE_UNIT).await.status, 200);
    for seen in [Some(0), Some(2), None] {
        let refused = replace(&shop, &old, value!({ "confirm": true, "if_units": seen })).await;
        assert_eq!((refused.problem(), fields(&refused.body, "status pointer")), ("order-stale", value!([412, "/if_units"])));
    }
    let new = id(&replace(&shop, &old, value!({ "confirm": true, "if_units": 1 })).await);
    assert_eq!(id(&replace(&shop, &old, value!({ "confirm": true, "if_units": 1 })).await), new);
    let alone = value!({ "buyer": "bob", "lines": [{ "sku": "cap", "quantity": 1 }], "if_units": 1 });
    assert_eq!(shop.buy("alone", &alone.to_string()).await.body["pointer"], "/if_units");
}

#[tokio::test]
async fn a_payment_of_the_chain_is_known_at_each_of_its_orders_at_any_age() {
    let shop = shop();
    let first = id(&shop.buy("cart", &basket("ann", &[("tee", 1)]).to_string()).await);
    let second = id(&replace(&shop, &first, value!({})).await);
    assert_eq!(pay(&shop, &second, "ticket").await.status, 200);
    let third = id(&replace(&shop, &second, value!({ "confirm": true })).await);
    let last = id(&replace(&shop, &third, value!({ "confirm": true })).await);
    assert_eq!(pay(&shop, &third, "difference").await.body["refund_required"], false);
    assert_eq!(fields(&pay(&shop, &last, "ticket").await.body, "status payment"), value!(["confirmed", null]));
    assert_eq!(pay(&shop, &last, "its-own").await.body["payment"], "its-own");
    for _ in ["remembered", "forgotten"] {
        for payment in ["ticket", "difference"] {
            for old in [&first, &second, &third] {
                assert_eq!(pay(&shop, old, payment).await.body["refund_required"], false, "{payment}");
            }
            assert_eq!(fields(&pay(&shop, &last, payment).await.body, "status payment"), value!(["confirmed", null]));
        }
        assert_eq!(pay(&shop, &third, "second-tab").await.body["refund_required"], true);
        assert_eq!(shop.get(&format!("/v1/orders/{third}")).await.body["payment"], "difference");
        age(&shop);
    }
}

#[tokio::test]
async fn a_chain_has_a_bound() {
    let shop = shop();
    let mut newest = bought(&shop, "ann", "cap", 1).await;
    for _ in 1..MAX_CHAIN_ORDERS {
        newest = id(&replace(&shop, &newest, value!({ "confirm": true })).await);
    }
    let refused = replace(&shop, &newest, value!({ "confirm": true })).await;
    assert_eq!((refused.problem(), &refused.body["limit"]), ("chain-too-long", &value!(MAX_CHAIN_ORDERS)));
}

#[tokio::test]
async fn the_longest_hold_counts_from_the_first_order() {
    let shop = shop();
    assert_eq!(shop.admin(create(&value!({ "sku": "bike", "stock": 1, "max_hold_ttl_ms": 3 * DAY }))).await.status, 201);
    let held_for = |days| value!({ "lines": [{ "sku": "bike", "quantity": 1 }], "hold_ttl_ms": days * DAY });
    let first = id(&shop.buy("cart", &basket("ann", &[("bike", 1)]).to_string()).await);
    let second = id(&replace(&shop, &first, held_for(2)).await);
    shop.node.pass(DAY + DAY / 2);
    let third = id(&replace(&shop, &second, held_for(1)).await);
    let refused = replace(&shop, &third, held_for(2)).await;
    assert_eq!((refused.problem(), &refused.body["pointer"]), ("malformed", &value!("/hold_ttl_ms")));
    assert!((DAY..=DAY + DAY / 2).contains(&refused.body["limit"].as_u64().unwrap()), "{refused:?}");
}

#[tokio::test]
async fn the_answer_to_a_step_has_the_reference_the_payment_and_the_links() {
    let shop = shop();
    let old = id(&shop.buy("cart", &basket("ann", &[("tee", 1)]).to_string()).await);
    let new = id(&replace(&shop, &old, value!({ "reference": "WEB-1", "metadata": { "a": 1 } })).await);
    let shown = |reply: Reply| fields(&reply.body, "reference replaces payment metadata");
    assert_eq!(shown(shop.api(step(&new, "extend")).await), value!(["WEB-1", old, null, null]));
    for reply in [pay(&shop, &new, "pay-1").await, shop.api(step(&new, "confirm")).await, cancel(&shop, &new, "", "").await] {
        assert_eq!(shown(reply), value!(["WEB-1", old, "pay-1", null]));
    }
}

#[tokio::test]
async fn a_repeated_line_of_a_retired_sku_does_not_buy_its_namesake() {
    let shop = shop();
    let old = bought(&shop, "ann", "cap", 1).await;
    for call in ["close", "retire"] {
        assert_eq!(shop.admin(json("POST", &format!("/v1/skus/cap/{call}"), &[], "{}")).await.status, 200);
    }
    shop.node.create("cap", 9, SettingsPatch::default());
    let neighbour = shop.neighbour();
    let refused = replace(&neighbour, &old, value!({ "confirm": true })).await;
    assert_eq!((refused.problem(), &refused.body["sku"]), ("unknown-sku", &value!("cap")));
    assert_eq!(replace(&neighbour, &old, value!({ "confirm": true, "lines": [{ "sku": "tee", "quantity": 1 }] })).await.status, 201);
}
