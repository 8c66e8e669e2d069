//! The books of an order: amounts and their records, money that has left already, and a payment that buys only once.

use holdfast_api::Time;
use holdfast_inventory::{Level, SettingsPatch};
use serde_json::{Value, json as value};

use super::any_age::{DAY, ONE_UNIT, WHOLE, age, cancel};
use super::chains::pay;
use super::paying::{MINUTE, hold, post, shop, with_cap};
use super::refund_records::{ONE_CAP, listed};
use super::sales::{basket, fields, rows};
use super::{Reply, Shop, json, order};

pub(super) fn priced(sku: &str, quantity: u32, amount: u64) -> Value {
    value!([{ "sku": sku, "quantity": quantity, "amount": amount }])
}

/// The confirm of the payment `first`: 1,000 for three caps, and a fee of 100.
fn first_payment() -> Value {
    value!({ "payment": "first", "paid": { "amount": 1_100, "lines": priced("cap", 3, 1_000) } })
}

/// An order of Ann that has got the [`first_payment`].
pub(super) async fn three_caps(shop: &Shop) -> String {
    let id = hold(shop, "ann", 3).await;
    assert_eq!(post(shop, &id, "confirm", &first_payment()).await.body["paid"], first_payment()["paid"]);
    id
}

/// Places an order of Ann for this line, with the fields in `more`.
pub(super) async fn place(shop: &Shop, key: &str, line: (&str, u32), more: Value) -> Reply {
    let mut body = basket("ann", &[line]);
    body.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    shop.admin(order(key, &body.to_string())).await
}

pub(super) fn id(reply: &Reply) -> String {
    reply.body["id"].as_str().unwrap_or_else(|| panic!("{reply:?}")).to_owned()
}

/// The parts of the record in a response, which must need no person.
pub(super) fn parts(reply: &Reply) -> Value {
    assert!(reply.body["refund"]["parts"].is_array() && reply.body["refund"]["check"].is_null(), "{reply:?}");
    rows(&reply.body["refund"]["parts"], "payment amount")
}

#[tokio::test]
async fn the_records_of_a_chain_give_back_exactly_what_was_paid() {
    for is_old in [false, true] {
        let shop = shop();
        let old = three_caps(&shop).await;
        assert_eq!(parts(&cancel(&shop, &old, "one", ONE_CAP).await), value!([["first", 333]]));
        let upgrade =
            value!({ "replaces": old, "if_units": 2, "confirm": true, "value": priced("tee", 2, 900), "paid": { "amount": 233 } });
        let new = id(&place(&shop, "upgrade", ("tee", 2), upgrade).await);
        assert_eq!(pay(&shop, &new, "surcharge").await.status, 200);
        if is_old {
            age(&shop);
        }
        let returned = cancel(&shop, &new, "two", ONE_UNIT).await;
        assert_eq!(parts(&returned), value!([["surcharge", 233], ["first", 217]]));
        let record = returned.body["refund"]["id"].as_str().unwrap();
        assert_eq!(rows(&returned.body["refund"]["parts"], "key"), value!([[format!("{record}-2")], [record]]));
        assert_eq!(parts(&cancel(&shop, &new, "", WHOLE).await), value!([["first", 550]]), "the fee comes last");
        assert_eq!(rows(&listed(&shop, "").await.into(), "amount buyer"), value!([[333, "ann"], [450, "ann"], [550, "ann"]]));
        let history = shop.get(&format!("/v1/orders/{old}/history")).await.body;
        assert_eq!(rows(&history["events"], "refund_amount"), value!([[null], [null], [333], [null]]));
    }
}

#[tokio::test]
async fn an_exchange_for_less_refunds_the_difference_and_one_without_a_value_needs_a_person_later() {
    let shop = shop();
    let cheaper = value!({ "replaces": three_caps(&shop).await, "confirm": true, "value": priced("cap", 3, 700) });
    let exchanged = place(&shop, "cheaper", ("cap", 3), cheaper.clone()).await;
    assert_eq!((parts(&exchanged), &exchanged.body["refund"]["reason"]), (value!([["first", 300]]), &value!("exchange")));
    assert_eq!(place(&shop, "cheaper", ("cap", 3), cheaper).await.body["refund"], exchanged.body["refund"]);
    assert_eq!([listed(&shop, "?sku=cap").await.len(), listed(&shop, "?sku=tee").await.len()], [1, 0]);
    let fewer = place(&shop, "fewer", ("cap", 2), value!({ "replaces": id(&exchanged), "confirm": true })).await;
    assert_eq!(parts(&fewer), value!([["first", 233]]));
    let other = id(&place(&shop, "other", ("tee", 2), value!({ "replaces": id(&fewer), "confirm": true })).await);
    let record = cancel(&shop, &other, "", WHOLE).await.body["refund"].take();
    assert!(record["check"].is_string() && record["amount"].is_null(), "{record}");
}

#[tokio::test]
async fn a_surcharge_that_a_person_has_refunded_gets_no_record_when_its_notice_comes_after_the_end() {
    let shop = shop();
    let upgrade =
        value!({ "replaces": three_caps(&shop).await, "confirm": true, "value": priced("tee", 2, 1_400), "paid": { "amount": 400 } });
    let new = id(&place(&shop, "upgrade", ("tee", 2), upgrade).await);
    let returned = cancel(&shop, &new, "one", ONE_UNIT).await.body["refund"].take();
    assert_eq!(rows(&returned["parts"], "payment amount"), value!([[null, 400], ["first", 300]]));
    assert_eq!(parts(&cancel(&shop, &new, "", WHOLE).await), value!([["first", 800]]));
    assert_eq!(pay(&shop, &new, "surcharge").await.problem(), "order-state");
    assert_eq!(rows(&listed(&shop, "").await.into(), "amount"), value!([[700], [800]]));
}

#[tokio::test]
async fn a_surcharge_that_the_record_of_a_call_off_lacks_is_due_whole() {
    let shop = shop();
    let old =
        place(&shop, "cash", ("cap", 1), value!({ "confirm": true, "paid": { "amount": 500, "lines": priced("cap", 1, 500) } })).await;
    let new =
        id(&place(&shop, "upgrade", ("tee", 1), value!({ "replaces": id(&old), "confirm": true, "value": priced("tee", 1, 700) })).await);
    assert_eq!(shop.admin(json("POST", "/v1/skus/tee/call-off", &[], "")).await.status, 200);
    assert_eq!(fields(&cancel(&shop, &new, "", WHOLE).await.body["refund"], "reason amount"), value!(["call_off", 500]));
    let late = post(&shop, &new, "confirm", &value!({ "payment": "surcharge", "paid": { "amount": 200 } })).await;
    assert_eq!(parts(&late), value!([["surcharge", 200]]));
}

#[tokio::test]
async fn a_payment_buys_only_the_lines_that_it_was_made_for() {
    let shop = shop();
    let id = hold(&shop, "ann", 3).await;
    for (paid, pointer) in [
        (value!({ "amount": 9 }), "/paid/lines"),
        (value!({ "amount": 9, "lines": priced("cap", 3, 10) }), "/paid/amount"),
        (value!({ "amount": u64::MAX, "lines": priced("cap", 3, 10) }), "/paid/amount"),
        (value!({ "amount": 9, "lines": priced("cap", 0, 9) }), "/paid/lines/0/quantity"),
    ] {
        let refused = post(&shop, &id, "confirm", &value!({ "payment": "p", "paid": paid })).await;
        assert_eq!((refused.problem(), fields(&refused.body, "pointer refund_required")), ("malformed", value!([pointer, null])));
    }
    let tees = post(&shop, &id, "confirm", &value!({ "payment": "tees", "paid": { "amount": 70, "lines": priced("tee", 3, 60) } })).await;
    assert_eq!((tees.problem(), parts(&tees)), ("order-stale", value!([["tees", 70]])));
    post(&shop, &id, "release", &value!({ "lines": [{ "sku": "cap", "quantity": 1 }] })).await;
    for stale in [first_payment(), value!({ "payment": "blind" })] {
        assert_eq!(fields(&post(&shop, &id, "confirm", &stale).await.body, "refund_required order_status"), value!([true, "held"]));
    }
    assert_eq!(listed(&shop, "").await.len(), 3);
}

#[tokio::test]
async fn joined_confirms_keep_their_amounts() {
    let shop = shop();
    let (right, wrong) = (hold(&shop, "ann", 3).await, hold(&shop, "bob", 2).await);
    let confirms = [&right, &wrong].map(|id| value!({ "id": id, "payment": id, "paid": first_payment()["paid"] }));
    let results =
        shop.api(json("POST", "/v1/orders/confirms", &[], &value!({ "confirms": confirms }).to_string())).await.body["results"].take();
    assert_eq!((&results[0]["order"]["paid"], &results[1]["problem"]["refund"]["amount"]), (&first_payment()["paid"], &value!(1_100)));
    assert_eq!(parts(&cancel(&shop, &right, "", "").await), value!([[right, 1_100]]));
}

#[tokio::test]
async fn money_that_has_left_is_counted_and_not_paid_again() {
    let shop = shop();
    let id = three_caps(&shop).await;
    let one = value!({ "lines": [{ "sku": "cap", "quantity": 1 }], "settled": true });
    let record = post(&shop, &id, "cancel", &one).await.body["refund"].take();
    assert_eq!(fields(&record, "settled amount payments parts check"), value!([true, 0, [], null, null]));
    assert_eq!(record["settled_parts"], value!([{ "payment": "first", "amount": 333 }]));
    let other = post(&shop, &id, "cancel", &value!({ "settled": true, "payment": "other" })).await;
    assert_eq!(fields(&other.body, "pointer order_status"), value!(["/payment", "confirmed"]));
    assert_eq!(parts(&cancel(&shop, &id, "", "").await), value!([["first", 767]]));

    let held = hold(&shop, "bob", 1).await;
    assert_eq!(post(&shop, &held, "cancel", &value!({ "settled": true, "payment": "early" })).await.body["status"], "released");
    assert_eq!(pay(&shop, &held, "early").await.body["refund_required"], false);
    assert_eq!(rows(&listed(&shop, &format!("?order={held}")).await.into(), "settled payments"), value!([[true, []]]));
}

#[tokio::test]
async fn a_payment_that_staff_enter_buys_one_order_and_is_not_refunded_as_well() {
    let shop = shop();
    let sell = async |key: &str, payment: &str| {
        place(&shop, key, ("cap", 1), value!({ "confirm": true, "entered": { "payment": payment, "paid_with": "card" } })).await
    };
    let expired = hold(&shop, "ann", 1).await;
    shop.node.pass(MINUTE);
    assert_eq!(pay(&shop, &expired, "refused").await.body["refund_required"], true);
    let sold = id(&sell("first", "pi_a").await);
    assert_eq!(id(&sell("first", "pi_a").await), sold);
    for payment in ["pi_a", "PI_A", "refused"] {
        assert_eq!(sell("again", payment).await.body["pointer"], "/entered/payment", "{payment}");
    }
    assert_eq!(fields(&pay(&shop, &expired, "pi_a").await.body, "refund_required refund"), value!([false, null]));
    let moved = place(&shop, "move", ("cap", 1), value!({ "confirm": true, "replaces": sold })).await;
    assert_eq!(fields(&moved.body, "channel paid_with"), value!(["box_office", "card"]));
}

#[tokio::test]
async fn honouring_needs_a_yes_if_a_refund_is_due_and_never_sells_a_namesake() {
    let shop = shop();
    let (ann, bob) = (hold(&shop, "ann", 1).await, hold(&shop, "bob", 1).await);
    shop.node.pass(MINUTE);
    pay(&shop, &ann, "refused").await;
    let asked = post(&shop, &ann, "honour", &value!({ "payment": "typo" })).await.body;
    assert_eq!((&asked["pointer"], &asked["refund"]["payments"]), (&value!("/not_refunded"), &value!(["refused"])));
    assert_eq!(post(&shop, &ann, "honour", &value!({ "payment": "other", "not_refunded": true })).await.status, 200);
    // The sweep ends Bob's hold.
    shop.node.pass(MINUTE);
    for call in ["close", "retire"] {
        let reply = shop.admin(json("POST", &format!("/v1/skus/cap/{call}"), &[], "{}")).await;
        assert_eq!(reply.status, 200, "{reply:?}");
    }
    shop.node.create("cap", 9, SettingsPatch::default());
    assert_eq!(post(&shop, &bob, "honour", &value!({ "payment": "p" })).await.problem(), "unknown-sku");
}

#[tokio::test]
async fn a_record_keeps_its_payment_when_its_order_is_dropped() {
    let shop = shop();
    let id = three_caps(&shop).await;
    shop.node.pass(2 * DAY);
    let cut = Time(crate::port::Port::time(&shop.node).now.0 - 1);
    let record = cancel(&shop, &id, "", WHOLE).await.body["refund"].take();
    age(&shop);
    shop.admin(json("POST", "/v1/cluster/history/drop", &[], &value!({ "before": cut, "all_skus": true }).to_string())).await;
    assert_eq!(shop.get(&format!("/v1/orders/{id}")).await.problem(), "order-dropped");
    assert_eq!(fields(&listed(&shop, "").await[0], "id payments parts check"), value!([record["id"], ["first"], record["parts"], null]));
}

#[tokio::test]
async fn before_the_upgrade_a_notice_with_amounts_is_to_be_repeated() {
    let shop = with_cap(Shop::of_old_data(Level::L15_PAYMENTS));
    let id = hold(&shop, "ann", 3).await;
    let early = post(&shop, &id, "confirm", &first_payment()).await;
    assert_eq!((early.problem(), fields(&early.body, "rule refund_required")), ("stale", value!(["level", null])));
    shop.node.upgrade();
    assert_eq!(post(&shop, &id, "confirm", &first_payment()).await.status, 200);
}
