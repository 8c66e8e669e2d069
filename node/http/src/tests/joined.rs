//! A confirm or an order that a client joins into a batch gets the same answer as if it were sent alone. The tests send single requests to
//! one fake node and a batch to an identical node, and compare the answers.

use std::collections::BTreeSet;

use holdfast_api::limits::MAX_BATCH_CONFIRMS;
use holdfast_inventory::{Answer, LateConfirm, LogIndex, Millis, OrderRef, Refusal, SettingsPatch, Stamp};
use serde_json::{Value, json as value};

use super::any_age::{DAY, age};
use super::chains::pay;
use super::guarded::step;
use super::sales::basket;
use super::{Reply, Shop, json};
use crate::app::HttpLimits;
use crate::gate::Gate;
use crate::metrics::Metrics;

/// Pass this as the payment id to send a confirm without a `payment` field.
const NONE: &str = "";

async fn confirm_all(shop: &Shop, confirms: &[(String, &str)]) -> Reply {
    let item =
        |(id, payment): &(String, &str)| if *payment == NONE { value!({ "id": id }) } else { value!({ "id": id, "payment": payment }) };
    let body = value!({ "confirms": confirms.iter().map(item).collect::<Vec<_>>() });
    shop.api(json("POST", "/v1/orders/confirms", &[], &body.to_string())).await
}

fn as_result(reply: Reply) -> Value {
    if reply.status.is_success() {
        let is_replayed = reply.headers.contains_key("idempotency-replayed");
        return if is_replayed { value!({ "order": reply.body, "replayed": true }) } else { value!({ "order": reply.body }) };
    }
    let mut problem = reply.body;
    if let Some(stamp) = reply.headers.get("holdfast-stamp") {
        problem["stamp_ms"] = stamp.to_str().unwrap().parse::<u64>().unwrap().into();
    }
    value!({ "problem": problem })
}

/// Overwrites the fields of `result` that are random or depend on the sequence in which a batch's items were served.
fn comparable(mut result: Value) -> Value {
    for pointer in ["/order/index", "/problem/index", "/problem/refund/index", "/problem/request_id", "/problem/retry_after_ms"] {
        if let Some(value) = result.pointer_mut(pointer) {
            *value = true.into();
        }
    }
    result
}

fn assert_same(batch: &Reply, singles: &[Value]) {
    let results = batch.body["results"].as_array().unwrap_or_else(|| panic!("{batch:?}"));
    assert_eq!(results.len(), singles.len());
    for (place, (result, single)) in results.iter().zip(singles).enumerate() {
        assert_eq!(comparable(result.clone()), comparable(single.clone()), "result {place}");
    }
}

async fn counters(shop: &Shop) -> BTreeSet<String> {
    let is_counter = |line: &&str| {
        ["transitions", "orders", "problems", "limit_refusals"].iter().any(|of| line.starts_with(&format!("holdfast_{of}_total")))
    };
    shop.get("/metrics").await.body.as_str().unwrap().lines().filter(is_counter).map(str::to_owned).collect()
}

/// Sends `confirms` singly to `one` and as a batch to `many`, and asserts equal results. Returns for each confirm the order's status, or
/// the problem's name with its `refund_required`.
async fn compare([one, many]: &[Shop; 2], confirms: &[(String, &str)]) -> Vec<String> {
    let mut singles = Vec::new();
    for (id, payment) in confirms {
        singles.push(as_result(if *payment == NONE { one.api(step(id, "confirm")).await } else { pay(one, id, payment).await }));
    }
    assert_same(&confirm_all(many, confirms).await, &singles);
    assert_eq!(counters(one).await, counters(many).await);
    singles.iter().map(outcome).collect()
}

fn outcome(result: &Value) -> String {
    let name = result["order"]["status"].as_str().or(result["problem"]["type"].as_str()).unwrap().rsplit(':').next().unwrap();
    result["problem"]["refund_required"].as_bool().map_or(name.to_owned(), |refund| format!("{name} {refund}"))
}

async fn place(shop: &Shop, buyer: &str, sku: &str, more: Value) -> String {
    let mut body = basket(buyer, &[(sku, 1)]);
    (body["reference"], body["metadata"]) = (value!(format!("WEB-{buyer}")), value!({ "channel": "web" }));
    body.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    let reply = shop.buy(more["replaces"].as_str().unwrap_or("k"), &body.to_string()).await;
    reply.body["id"].as_str().unwrap_or_else(|| panic!("{reply:?}")).to_owned()
}

async fn hold(shop: &Shop, buyer: &str, sku: &str) -> String {
    place(shop, buyer, sku, value!({})).await
}

async fn paid(shop: &Shop, buyer: &str, then: Option<&str>) -> String {
    let id = hold(shop, buyer, "tee").await;
    assert_eq!(pay(shop, &id, "first").await.status, 200);
    if let Some(then) = then {
        assert_eq!(shop.api(step(&id, then)).await.status, 200);
    }
    id
}

/// Creates orders in every state. Returns each order's id, the payment id to confirm it with, and the expected outcome of that confirm.
async fn states(shop: &Shop) -> Vec<((String, &'static str), &'static str)> {
    let late = SettingsPatch { hold_ttl: Some(Millis(60_000)), late_confirm: Some(LateConfirm::Reacquire), ..SettingsPatch::default() };
    shop.node.create("late", 9, late.clone());
    shop.node.create("last", 1, late);
    let (erased, expired) = (paid(shop, "erased", None).await, hold(shop, "expired", "tee").await);
    let (late, too_late) = (hold(shop, "late", "late").await, hold(shop, "too-late", "last").await);
    shop.node.pass(2 * DAY);
    assert_eq!(shop.admin(json("POST", "/v1/erasures", &[], r#"{"buyer":"erased"}"#)).await.body["orders"], 1);
    place(shop, "faster", "last", value!({ "confirm": true })).await;
    let (released, cart) = (hold(shop, "released", "tee").await, hold(shop, "cart", "tee").await);
    shop.api(step(&released, "release")).await;
    let new_cart = place(shop, "cart", "late", value!({ "replaces": cart })).await;
    let first = paid(shop, "chain", None).await;
    let second = place(shop, "chain", "late", value!({ "replaces": first, "confirm": true })).await;
    let third = place(shop, "chain", "tee", value!({ "replaces": second, "confirm": true })).await;
    let gate = Gate::new(shop.node.clone(), Metrics::new(), HttpLimits::default(), None);
    let id_at = |index| gate.app().id_codec().unwrap().order_id(OrderRef { index: LogIndex(index), position: 9 });
    let twice = hold(shop, "twice", "tee").await;
    let all = [
        (hold(shop, "ann", "tee").await, "pay", "confirmed"),
        ("no-id".to_owned(), "pay", "malformed"),
        (hold(shop, "bob", "tee").await, NONE, "confirmed"),
        (hold(shop, "cy", "tee").await, "a b", "malformed"),
        (hold(shop, "di", "tee").await, "pay\"1", "confirmed"),
        (twice.clone(), "card", "confirmed"),
        (twice.clone(), "card", "confirmed"),
        (twice, "wallet", "order-state true"),
        (paid(shop, "same", None).await, "first", "confirmed"),
        (paid(shop, "other", None).await, "pay", "order-state true"),
        (paid(shop, "cancelled", Some("cancel")).await, "first", "order-state false"),
        (paid(shop, "cancelled-other", Some("cancel")).await, "pay", "order-state true"),
        (erased, "first", "confirmed"),
        (expired, "pay", "hold-expired true"),
        (late, "pay", "confirmed"),
        (too_late, "pay", "hold-expired true"),
        (released, "pay", "order-state true"),
        (cart, "pay", "order-state true"),
        (new_cart, "new", "confirmed"),
        (first, "first", "order-state false"),
        (second, "difference", "order-state false"),
        (third, "first", "confirmed"),
        (id_at(2), "pay", "unknown-order true"),
        (id_at(1_000_000), "pay", "stale"),
    ];
    all.map(|(id, payment, outcome)| ((id, payment), outcome)).into()
}

fn shops() -> [Shop; 2] {
    [Shop::selling(99), Shop::selling(99)]
}

#[tokio::test]
async fn a_confirm_of_a_batch_gets_the_single_answer_in_every_state_and_at_any_age() {
    let shops = shops();
    let (confirms, expected): (Vec<_>, Vec<_>) = states(&shops[0]).await.into_iter().unzip();
    states(&shops[1]).await;
    assert_eq!(compare(&shops, &confirms).await, expected);
    assert_eq!(compare(&shops, &confirms).await, expected, "repeated");
    shops.iter().for_each(age);
    compare(&shops, &confirms).await;
}

#[tokio::test]
async fn a_restarted_node_answers_like_one_that_kept_running() {
    let shops = shops();
    let (confirms, expected): (Vec<_>, Vec<_>) = states(&shops[0]).await.into_iter().unzip();
    states(&shops[1]).await;
    shops[1].node.reload();
    assert_eq!(compare(&shops, &confirms).await, expected);

    let without_page = shops[1].node.without_pages(hold(&shops[1], "eve", "tee")).await;
    shops[1].node.reload();
    assert_eq!(outcome(&confirm_all(&shops[1], &[(without_page, "pay")]).await.body["results"][0]), "confirmed");
}

#[tokio::test]
async fn it_also_gets_the_single_answer_from_a_node_in_trouble() {
    let shops = shops();
    let plain = async |shop: &Shop, buyer: &str| shop.buy("k", &super::one(buyer)).await.body["id"].as_str().unwrap().to_owned();
    let (confirm, _) = ([(plain(&shops[0], "ann").await, "pay")], plain(&shops[1], "ann").await);
    let changed = Answer::Refused { refusal: Refusal::OrderChanged, index: LogIndex(1), stamp: Stamp(1) };
    for (answer, expected) in [
        (Answer::NoLeader, "no-leader"),
        (Answer::OutcomeUnknown, "outcome-unknown"),
        (Answer::Overloaded, "overloaded"),
        (changed, "confirmed"),
    ] {
        for shop in &shops {
            shop.node.overload();
            shop.node.script.lock().unwrap().push_back(answer);
        }
        assert_eq!(compare(&shops, &confirm).await, [expected]);
    }
}

#[tokio::test]
async fn what_is_wrong_with_the_list_of_confirms_refuses_it_whole() {
    let shop = Shop::selling(9);
    let confirms = vec![(hold(&shop, "ann", "tee").await, "pay"); MAX_BATCH_CONFIRMS + 1];
    for count in [0, confirms.len()] {
        assert_eq!(confirm_all(&shop, &confirms[..count]).await.body["pointer"], "/confirms");
    }
    for body in [
        r#"{"confirms":[{}]}"#,
        r#"{"confirms":[["a","b"]]}"#,
        r#"{"confirms":[{"id":"a","more":"b"}]}"#,
        r#"{"confirms":[{"id":"a"}],"more":1}"#,
    ] {
        assert_eq!(shop.api(json("POST", "/v1/orders/confirms", &[], body)).await.problem(), "malformed", "{body}");
    }
    assert_eq!(shop.reached(), 1);
    assert_eq!(confirm_all(&shop, &confirms[1..]).await.body["results"][MAX_BATCH_CONFIRMS - 1]["order"]["payment"], "pay");
}

#[tokio::test]
async fn a_joined_order_gets_the_single_answer() {
    let [one, many] = shops();
    let mut seated = basket("dan", &[("tee", 1)]);
    seated["lines"][0]["seats"] = value!(["A-1"]);
    let tee = |buyer, units| basket(buyer, &[("tee", units)]);
    let orders = [
        ("k", tee("ann", 1), "held"),
        ("k", tee("old", 1), "held"),
        ("other", tee("old", 1), "rate-limited"),
        ("k", tee("reused", 2), "idempotency-key-reused"),
        ("k", tee("bob", 3), "buyer-limit"),
        ("k", tee("cy", 0), "malformed"),
        ("k", basket("cy", &[("hat", 1)]), "unknown-sku"),
        ("k", seated, "no-plan"),
    ];
    for shop in [&one, &many] {
        shop.buy("k", &tee("reused", 1).to_string()).await;
        let limits = shop.admin(json("PATCH", "/v1/limits", &[], r#"{"buyer":{"orders":1,"seconds":60},"puzzle_bits":8}"#)).await;
        assert_eq!(limits.status, 200, "{limits:?}");
        shop.buy("k", &tee("old", 1).to_string()).await;
    }
    let (mut singles, mut items) = (Vec::new(), Vec::new());
    for (key, mut order, expected) in orders {
        let single = as_result(one.buy(key, &order.to_string()).await);
        assert_eq!(outcome(&single), expected);
        order["idempotency_key"] = key.into();
        singles.push(single);
        items.push(order);
    }
    assert!(singles[1]["replayed"] == true && singles[2]["problem"]["puzzle"].is_object(), "{singles:?}");
    assert_same(&many.api(json("POST", "/v1/orders/batch", &[], &value!({ "joined": true, "orders": items }).to_string())).await, &singles);
    assert_eq!(counters(&one).await, counters(&many).await);
    let unjoined = many.api(json("POST", "/v1/orders/batch", &[], &value!({ "orders": items }).to_string())).await;
    assert!(serde_json::from_value::<holdfast_api::BatchResults>(unjoined.body).is_ok());
}
