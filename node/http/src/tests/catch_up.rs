//! A restored cluster catches up from its backup and from the shop's payments.

use holdfast_api::LaterSteps;
use holdfast_inventory::catch_up::{Change, Step};
use holdfast_inventory::{LogIndex, codec};
use serde_json::{Value, json as value};

use super::any_age::{age, bought};
use super::chains::pay;
use super::paying::{MINUTE, hold, post, shop};
use super::refund_records::{events, listed};
use super::sales::{basket, create, fields, rows};
use super::{Reply, Shop, call_offs, json};
use crate::HttpLimits;
use crate::port::Port as _;

fn last_index(shop: &Shop) -> LogIndex {
    shop.node.inventory().last_index()
}

fn restored(lost: &Shop, point: LogIndex, has_later: bool) -> (Shop, Vec<Step>) {
    let (node, steps) = lost.node.restored(point, has_later);
    (Shop::of(node, HttpLimits::default(), None), steps)
}

async fn send(shop: &Shop, what: &str, body: &Value) -> Reply {
    shop.admin(json("POST", &format!("/v1/catch-up/{what}"), &[], &body.to_string())).await
}

/// The results, without repetitions in a row.
async fn results(shop: &Shop, what: &str, body: &Value) -> Vec<String> {
    let reply = send(shop, what, body).await;
    let all = reply.body["results"].as_array().unwrap_or_else(|| panic!("{reply:?}"));
    let mut results: Vec<String> = all.iter().map(|it| it["detail"].as_str().or(it["result"].as_str()).unwrap().to_owned()).collect();
    results.dedup();
    results
}

async fn repeat(shop: &Shop, steps: &[Step]) -> Vec<String> {
    let digest = shop.get("/v1/cluster").await.body["catch_up"]["pending"][0]["digest"].as_str().unwrap().to_owned();
    results(shop, "steps", &value!(LaterSteps::new(digest, &codec::encode(&steps), false))).await
}

async fn shown(shop: &Shop, id: &str, names: &str) -> Value {
    fields(&shop.get(&format!("/v1/orders/{id}")).await.body, names)
}

async fn books(shop: &Shop, orders: &[&str]) -> Vec<Value> {
    let mut books = vec![fields(&shop.get("/v1/skus/cap").await.body, "stock held confirmed")];
    for id in orders {
        books.push(shown(shop, id, "id buyer status lines payment paid replaces replaced_by").await);
    }
    books.push(rows(&listed(shop, "").await.into(), "id order reason payments amount check"));
    books
}

/// The ids by which a reader knows the payments and returns.
async fn known_events(shop: &Shop) -> Vec<String> {
    let mut all = events(shop, "").await;
    all.retain(|event| event["type"] == "order-confirmed" || event["type"] == "order-reduced");
    let id = |event: &Value| event["repeats"].as_str().map_or_else(|| format!("{}-{}", event["index"], event["position"]), str::to_owned);
    all.iter().map(id).collect()
}

#[tokio::test]
async fn the_steps_of_a_backup_bring_back_orders_money_and_events_once() {
    let lost = shop();
    let (ann, bob) = (hold(&lost, "ann", 3).await, hold(&lost, "bob", 1).await);
    let point = last_index(&lost);
    let paid = value!({ "amount": 900, "lines": [{ "sku": "cap", "quantity": 3, "amount": 900 }] });
    post(&lost, &ann, "confirm", &value!({ "payment": "p-ann", "paid": paid })).await;
    post(&lost, &ann, "cancel", &value!({ "lines": [{ "sku": "cap", "quantity": 1 }], "restock": false })).await;
    pay(&lost, &ann, "second").await;
    let cy = hold(&lost, "cy", 2).await;
    lost.node.pass(2 * MINUTE);
    assert_eq!(post(&lost, &cy, "honour", &value!({ "payment": "p-cy" })).await.status, 200);
    let mut exchange = basket("cy", &[("cap", 1)]);
    (exchange["replaces"], exchange["confirm"]) = (value!(cy), value!(true));
    let less = lost.buy("less", &exchange.to_string()).await.body["id"].as_str().unwrap().to_owned();
    let eve = hold(&lost, "eve", 1).await;
    assert_eq!(listed(&lost, "").await.len(), 3);

    let (shop, steps) = restored(&lost, point, true);
    for refused in [pay(&shop, &bob, "p-bob").await, shop.buy("k", &basket("di", &[("cap", 1)]).to_string()).await] {
        assert_eq!((refused.problem(), &refused.body["refund_required"]), ("catching-up", &Value::Null));
    }
    for (what, body) in [("end", value!({})), ("payments", value!({ "payments": [] }))] {
        assert_eq!(send(&shop, what, &body).await.problem(), "catch-up-state");
    }
    let digest = shop.get("/v1/cluster").await.body["catch_up"]["pending"][0]["digest"].as_str().unwrap().to_owned();
    let body = |steps: &[Step], last| value!(LaterSteps::new(digest.clone(), &codec::encode(&steps), last));
    assert_eq!(results(&shop, "steps", &body(&steps[..3], false)).await, ["done"]);
    shop.node.reload();
    shop.node.pass(60 * MINUTE);
    // The exchange makes its record by itself.
    assert_eq!(results(&shop, "steps", &body(&steps, false)).await, ["known", "done", "known", "done"]);
    assert_eq!(results(&shop, "steps", &body(&steps, true)).await, ["known"]);
    for ended in [true, false] {
        assert_eq!(send(&shop, "end", &value!({})).await.body["ended"], ended);
    }

    let orders = [&ann, &bob, &cy, &less, &eve].map(String::as_str);
    assert_eq!(books(&shop, &orders).await, books(&lost, &orders).await);
    assert_eq!(known_events(&shop).await, known_events(&lost).await);
    let second = pay(&shop, &ann, "second").await.body;
    assert_eq!((&second["refund_required"], &second["refund"]["check"]), (&value!(true), &Value::Null));
    assert_eq!(pay(&shop, &eve, "p-eve").await.body["id"], eve);
}

#[tokio::test]
async fn the_shops_payments_get_their_goods_and_its_refunds_are_not_due_again() {
    let lost = shop();
    let [ann, bob, cy, di] =
        [hold(&lost, "ann", 3).await, hold(&lost, "bob", 2).await, hold(&lost, "cy", 2).await, hold(&lost, "di", 1).await];
    pay(&lost, &bob, "p-bob").await;
    let point = last_index(&lost);
    for id in [&ann, &cy, &di] {
        post(&lost, id, "release", &value!({})).await;
    }
    let (eve, fay) = (hold(&lost, "eve", 6).await, hold(&lost, "fay", 1).await);

    let (shop, _) = restored(&lost, point, false);
    let caps = |quantity: u32| value!([{ "sku": "cap", "quantity": quantity }]);
    let payments = value!({ "payments": [
        { "order": bob, "payment": "p-bob", "returns": [{ "refund": "r1", "lines": caps(1) }] },
        { "order": cy, "payment": "p-cy", "lines": caps(1) },
        { "order": di, "payment": "p-di", "refunded": true },
        { "order": eve, "payment": "p-eve", "buyer": "eve", "lines": caps(6) },
    ] });
    for result in ["done", "known"] {
        assert_eq!(results(&shop, "payments", &payments).await, [result]);
    }
    let bare = results(&shop, "payments", &value!({ "payments": [{ "order": fay, "payment": "p-fay" }] })).await;
    assert!(bare[0].contains("needs buyer"), "{bare:?}");
    send(&shop, "end", &value!({})).await;

    for (id, status, units) in
        [(&ann, "expired", 3), (&bob, "confirmed", 1), (&cy, "confirmed", 1), (&di, "released", 1), (&eve, "confirmed", 6)]
    {
        assert_eq!(shown(&shop, id, "id status lines").await, value!([id, status, caps(units)]));
    }
    assert_eq!(listed(&shop, "").await.iter().map(|record| &record["settled"]).collect::<Vec<_>>(), [true, true]);
    assert!(events(&shop, "").await.iter().any(|event| event["type"] == "order-reduced" && event["imported"] == true));
    assert_eq!(pay(&shop, &eve, "p-eve").await.status, 200);
    assert_eq!(pay(&shop, &di, "p-di").await.body["refund_required"], false);
    for id in [&ann, &fay] {
        let refusal = pay(&shop, id, "unknown").await.body;
        assert!(refusal["refund"]["check"].is_string() && refusal["refund_required"].is_null(), "{refusal}");
    }
    assert_eq!(send(&shop, "payments", &payments).await.problem(), "catch-up-state");
}

#[tokio::test]
async fn the_shops_exchanges_come_back_with_their_money() {
    let caps = |amount: u64| value!([{ "sku": "cap", "quantity": 2, "amount": amount }]);
    let difference = |amount: u64| value!([{ "refund": "r1", "lines": [{ "sku": "", "quantity": 0, "amount": amount }] }]);
    for price in [800, 1200, 1500] {
        let lost = shop();
        let old = hold(&lost, "ann", 2).await;
        post(&lost, &old, "confirm", &value!({ "payment": "first", "paid": { "amount": 1250, "lines": caps(1200) } })).await;
        let point = last_index(&lost);
        let mut exchange = basket("ann", &[("cap", 2)]);
        (exchange["replaces"], exchange["value"], exchange["confirm"]) = (value!(old), caps(price), value!(price <= 1200));
        let new = lost.buy("other", &exchange.to_string()).await.body["id"].as_str().unwrap().to_owned();
        let mut item = value!({ "order": new, "payment": "first", "buyer": "ann", "replaces": old, "lines": caps(price) });
        let mut wrong = item.clone();
        if price > 1200 {
            post(&lost, &new, "confirm", &value!({ "payment": "more", "paid": { "amount": 300 } })).await;
            (item["payment"], item["fee"], wrong["payment"]) = (value!("more"), value!(300), value!("more"));
        } else {
            wrong["returns"] = difference(399);
        }
        if price < 1200 {
            item["returns"] = difference(400);
        }

        let (shop, _) = restored(&lost, point, false);
        let misread = value!({ "order": old, "payment": "first", "returns": [{ "refund": "r1", "lines": caps(400) }] });
        for _ in 0..2 {
            let taken = send(&shop, "payments", &value!({ "payments": [misread, wrong] })).await.body;
            assert_eq!(rows(&taken["results"], "result"), value!([["failed"], ["failed"]]), "{taken}");
        }
        assert_eq!(fields(&shop.get("/v1/skus/cap").await.body, "held confirmed"), value!([0, 2]));
        for result in ["done", "known"] {
            assert_eq!(results(&shop, "payments", &value!({ "payments": [item] })).await, [result]);
        }
        send(&shop, "end", &value!({})).await;

        let (records, names) = (listed(&shop, "").await, "status lines payment paid value replaces replaced_by");
        assert_eq!(records.len(), usize::from(price < 1200));
        assert!(records.iter().all(|record| record["settled"] == true && record["settled_parts"][0]["amount"] == 400), "{records:?}");
        for id in [&old, &new] {
            assert_eq!(shown(&shop, id, names).await, shown(&lost, id, names).await);
        }
        let refund = post(&shop, &new, "cancel", &value!({})).await.body["refund"].clone();
        assert_eq!(fields(&refund, "amount check"), value!([price + 50, null]));
    }
}

#[tokio::test]
async fn steps_are_repeated_although_their_orders_are_due_to_be_forgotten_or_were_erased() {
    let lost = shop();
    let (ann, bob) = (bought(&lost, "ann", "cap", 1).await, bought(&lost, "bob", "cap", 3).await);
    let point = last_index(&lost);
    let mut exchange = basket("ann", &[("cap", 2)]);
    (exchange["replaces"], exchange["confirm"]) = (value!(ann), value!(true));
    assert_eq!(lost.buy("more", &exchange.to_string()).await.status, 201);
    pay(&lost, &ann, "late").await;
    post(&lost, &bob, "cancel", &value!({ "lines": [{ "sku": "cap", "quantity": 1 }] })).await;
    age(&lost);
    assert_eq!(lost.admin(json("POST", "/v1/erasures", &[], r#"{"buyer":"bob","dry_run":false}"#)).await.body["orders"], 1);

    let (shop, steps) = restored(&lost, point, true);
    let first = repeat(&shop, &steps).await;
    assert!(first.iter().all(|result| result == "done" || result == "known"), "{first:?}");
    assert_eq!(repeat(&shop, &steps).await, ["known"]);
    assert_eq!(shown(&shop, &ann, "payment").await, value!(["late"]));
    assert_eq!(shown(&shop, &bob, "buyer lines").await, shown(&lost, &bob, "buyer lines").await);
    assert_eq!(shop.get("/v1/skus/cap").await.body["confirmed"], 4);
}

#[tokio::test]
async fn exchanges_and_an_honour_are_repeated_for_buyers_who_were_erased_later() {
    let lost = shop();
    let exchange = async |buyer: &str, confirm: bool| {
        let mut order = basket(buyer, &[("cap", 2)]);
        (order["replaces"], order["confirm"]) = (value!(bought(&lost, buyer, "cap", 1).await), value!(confirm));
        order.to_string()
    };
    let (pending, at_once, begun_later) = (exchange("ann", false).await, exchange("bob", true).await, exchange("cy", false).await);
    let (ann, di) = (lost.buy("more", &pending).await.body["id"].as_str().unwrap().to_owned(), hold(&lost, "di", 1).await);
    let point = last_index(&lost);
    assert_eq!(lost.buy("more", &at_once).await.status, 201);
    let cy = lost.buy("more", &begun_later).await.body["id"].as_str().unwrap().to_owned();
    for (id, payment) in [(&ann, "p-ann"), (&cy, "p-cy")] {
        assert_eq!(pay(&lost, id, payment).await.status, 200);
    }
    lost.node.pass(2 * MINUTE);
    assert_eq!(post(&lost, &di, "honour", &value!({ "payment": "p-di" })).await.status, 200);
    age(&lost);
    for buyer in ["ann", "bob", "cy", "di"] {
        let erasure = value!({ "buyer": buyer, "dry_run": false }).to_string();
        assert_eq!(lost.admin(json("POST", "/v1/erasures", &[], &erasure)).await.status, 200);
    }

    let (shop, steps) = restored(&lost, point, true);
    for result in ["done", "known"] {
        assert_eq!(repeat(&shop, &steps).await, [result]);
    }
    assert_eq!(fields(&shop.get("/v1/skus/cap").await.body, "held confirmed"), value!([0, 7]));
}

#[tokio::test]
async fn a_hold_whose_release_is_left_out_gives_way_to_a_later_order() {
    let lost = shop();
    let ann = hold(&lost, "ann", 5).await;
    let point = last_index(&lost);
    post(&lost, &ann, "release", &value!({})).await;
    let bob = bought(&lost, "bob", "cap", 5).await;

    let (shop, steps) = restored(&lost, point, true);
    assert_eq!(repeat(&shop, &steps[1..]).await, ["done"]);
    assert_eq!([shown(&shop, &ann, "status").await, shown(&shop, &bob, "status").await], [value!(["expired"]), value!(["confirmed"])]);
}

#[tokio::test]
async fn a_seat_is_returned_although_its_plan_was_removed() {
    let lost = shop();
    let plan = lost.admin(json("POST", "/v1/plans", &[], r#"{"rows":[{"name":"A","seats":["1","2"]}]}"#)).await;
    assert_eq!(lost.admin(create(&value!({ "sku": "hall", "plan": plan.body["id"] }))).await.status, 201);
    let ann = bought(&lost, "ann", "hall", 2).await;
    let point = last_index(&lost);
    for step in ["close", "retire"] {
        assert_eq!(lost.admin(json("POST", &format!("/v1/skus/hall/{step}"), &[], "")).await.status, 200);
    }
    let removal = format!("/v1/plans/{}?forget_names=true", plan.body["id"].as_str().unwrap());
    assert_eq!(lost.admin(json("DELETE", &removal, &[], "")).await.status, 204);
    assert_eq!(post(&lost, &ann, "cancel", &value!({ "lines": [{ "sku": "hall", "quantity": 1 }] })).await.status, 200);

    let (shop, steps) = restored(&lost, point, true);
    assert_eq!(repeat(&shop, &steps).await, ["done"]);
    assert_eq!(shown(&shop, &ann, "lines").await, shown(&lost, &ann, "lines").await);
}

#[tokio::test]
async fn a_payment_that_a_left_out_call_off_has_refused_buys_its_hold_or_else_is_refunded() {
    let lost = shop();
    let (ann, bob) = (hold(&lost, "ann", 1).await, hold(&lost, "bob", 1).await);
    let point = last_index(&lost);
    assert_eq!(call_offs::send(&lost, "cap", "call-off", r#"{"orders":"refund"}"#).await.status, 200);
    pay(&lost, &ann, "p-ann").await;
    pay(&lost, &bob, "p-bob").await;

    let (shop, mut steps) = restored(&lost, point, true);
    assert!(steps[1..].iter().all(|step| step.call_off == Some(steps[0].entry)), "{steps:?}");
    let payments = value!({ "payments": [{ "order": ann, "payment": "p-ann" }], "ignore_pending": true });
    assert_eq!(results(&shop, "payments", &payments).await, ["done"]);
    steps.retain(|step| matches!(step.change, Change::Record(_)));
    assert_eq!(repeat(&shop, &steps).await, ["known", "done"]);
    assert_eq!(shown(&shop, &ann, "status").await, value!(["confirmed"]));
    assert_eq!(rows(&listed(&shop, "").await.into(), "payments"), value!([[["p-bob"]]]));
}

#[tokio::test]
async fn a_second_payment_is_refunded_and_a_late_one_for_a_resold_seat_goes_to_a_person() {
    let lost = shop();
    let plan = lost.admin(json("POST", "/v1/plans", &[], r#"{"rows":[{"name":"A","seats":["1"]}]}"#)).await;
    assert_eq!(lost.admin(create(&value!({ "sku": "hall", "plan": plan.body["id"], "hold_ttl_ms": MINUTE }))).await.status, 201);
    let seated =
        async |buyer: &str| lost.buy("k", &basket(buyer, &[("hall", 1)]).to_string()).await.body["id"].as_str().unwrap().to_owned();
    let ann = seated("ann").await;
    lost.node.pass(2 * MINUTE);
    let bob = seated("bob").await;
    pay(&lost, &bob, "first").await;

    let (shop, _) = restored(&lost, last_index(&lost), false);
    let lines = value!([{ "sku": "hall", "quantity": 1, "seats": ["A-1"], "amount": 500 }]);
    let refused = [(&ann, "late"), (&bob, "second")];
    let payments = refused.map(|(order, payment)| value!({ "order": order, "payment": payment, "lines": lines }));
    for result in ["done", "known"] {
        let taken = send(&shop, "payments", &value!({ "payments": payments })).await.body;
        assert_eq!([&taken["results"][0]["result"], &taken["results"][1]["result"]], ["failed", result]);
    }
    assert!(shop.get("/v1/access/log").await.body.to_string().contains("payments=2"));
    send(&shop, "end", &value!({})).await;
    let (late, second) = (pay(&shop, &ann, "late").await.body, pay(&shop, &bob, "second").await.body);
    assert!(late["refund"]["check"].is_string() && late["refund_required"].is_null(), "{late}");
    assert_eq!((&second["refund_required"], fields(&second["refund"], "amount check")), (&value!(true), value!([500, null])));
}

#[tokio::test]
async fn a_surcharge_stays_due_if_only_a_first_payment_without_a_notice_was_settled() {
    let lost = shop();
    let point = last_index(&lost);
    let mut exchange = basket("ann", &[("cap", 2)]);
    (exchange["replaces"], exchange["confirm"]) = (value!(bought(&lost, "ann", "cap", 1).await), value!(false));
    let more = lost.buy("more", &exchange.to_string()).await.body["id"].as_str().unwrap().to_owned();
    assert_eq!(pay(&lost, &more, "surcharge").await.status, 200);
    assert_eq!(post(&lost, &more, "cancel", &value!({ "settled": true, "payment": "first" })).await.status, 200);

    let (shop, steps) = restored(&lost, point, true);
    assert_eq!(repeat(&shop, &steps).await, ["done"]);
    assert_eq!(rows(&listed(&shop, "").await.into(), "payments"), value!([[["surcharge"]]]));
    assert_eq!(books(&shop, &[]).await, books(&lost, &[]).await);
}
