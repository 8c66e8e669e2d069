//! An exchange that waits for its surcharge.

use serde_json::{Value, json as value};

use super::any_age::cancel;
use super::books::{id, parts, place, priced, three_caps};
use super::paying::{MINUTE, post, shop};
use super::refund_records::{ONE_CAP, listed};
use super::sales::{fields, rows};
use super::{Reply, Shop};

/// Holds a fourth cap beside the three of `old`.
async fn upgrade(shop: &Shop, key: &str, old: &str) -> Reply {
    place(shop, key, ("cap", 4), value!({ "replaces": old, "value": priced("cap", 4, 1_400) })).await
}

async fn pay_surcharge(shop: &Shop, hold: &str) -> Reply {
    post(shop, hold, "confirm", &value!({ "payment": "surcharge", "paid": { "amount": 400 } })).await
}

async fn caps(shop: &Shop) -> Value {
    fields(&shop.get("/v1/skus/cap").await.body, "held confirmed")
}

#[tokio::test]
async fn the_paid_order_stays_hers_until_the_surcharge_is_confirmed() {
    let shop = shop();
    let old = three_caps(&shop).await;
    let declined = upgrade(&shop, "declined", &old).await;
    assert_eq!(fields(&declined.body, "status replaces pending_exchange"), value!(["held", old, true]));
    assert_eq!(caps(&shop).await, value!([1, 3]));
    assert_eq!(upgrade(&shop, "other-tab", &old).await.body["pointer"], "/replaces");
    assert_eq!(post(&shop, &id(&declined), "release", &value!({})).await.status, 200);
    assert_eq!(caps(&shop).await, value!([0, 3]));

    let new = id(&upgrade(&shop, "paid", &old).await);
    for _ in 0..2 {
        let confirmed = pay_surcharge(&shop, &new).await.body;
        assert_eq!(fields(&confirmed, "status replaces pending_exchange refund"), value!(["confirmed", old, null, null]));
    }
    assert_eq!(fields(&shop.get(&format!("/v1/orders/{old}")).await.body, "status replaced_by"), value!(["cancelled", new]));
    assert_eq!(rows(&shop.get("/v1/orders?status=confirmed").await.body["orders"], "id"), value!([[new]]));
    assert_eq!((caps(&shop).await, listed(&shop, "").await.len()), (value!([0, 4]), 0));
    assert_eq!(parts(&cancel(&shop, &new, "", "").await), value!([["surcharge", 400], ["first", 1_100]]));
}

#[tokio::test]
async fn a_surcharge_that_comes_too_late_is_refunded_whole() {
    for (change, left) in [("return", 2), ("cancel", 0), ("expiry", 3)] {
        let shop = shop();
        let old = three_caps(&shop).await;
        let hold = id(&upgrade(&shop, "upgrade", &old).await);
        match change {
            "return" => assert_eq!(cancel(&shop, &old, "one", ONE_CAP).await.status, 200),
            "cancel" => assert_eq!(cancel(&shop, &old, "", "").await.status, 200),
            _ => shop.node.pass(MINUTE),
        }
        for _ in 0..2 {
            let refused = pay_surcharge(&shop, &hold).await;
            assert_eq!((&refused.body["refund_required"], parts(&refused)), (&value!(true), value!([["surcharge", 400]])), "{change}");
        }
        assert_eq!(caps(&shop).await, value!([0, left]), "{change}");
    }
}

#[tokio::test]
async fn a_cart_that_was_paid_meanwhile_is_not_paid_for_twice() {
    let shop = shop();
    let old = three_caps(&shop).await;
    let edited = id(&place(&shop, "edit", ("cap", 4), value!({ "replaces": old })).await);
    let whole = value!({ "payment": "again", "paid": { "amount": 1_400, "lines": priced("cap", 4, 1_400) } });
    assert_eq!(parts(&post(&shop, &edited, "confirm", &whole).await), value!([["again", 1_400]]));
    assert_eq!(shop.get(&format!("/v1/orders/{old}")).await.body["status"], "confirmed");
}
