//! The cluster finishes a call-off: each paid order gets one refund record, or the call-off is an alarm. An opening ends only a close.

use std::collections::BTreeSet;
use std::sync::Arc;

use holdfast_api::Time;
use holdfast_inventory::{Answer, Level, NodeId, SettingsPatch};
use serde_json::{Value, json as value};

use super::any_age::{DAY, ONE_UNIT, age, bought, cancel};
use super::chains::pay;
use super::fake::{Fake, START};
use super::sales::{basket, create, fields, rows};
use super::{Reply, Shop, json};
use crate::app::HttpLimits;
use crate::gate::{Caller, Gate};
use crate::limits::CALL_OFF_PAGE;
use crate::metrics::Metrics;
use crate::orders::call_off::Passes;
use crate::port::Port;

const REFUND: &str = r#"{"orders":"refund"}"#;
const KEEP: &str = r#"{"orders":"keep"}"#;
pub(super) const END: &str = r#"{"end_call_off":true}"#;

pub(super) async fn send(shop: &Shop, sku: &str, verb: &str, body: &str) -> Reply {
    shop.admin(json("POST", &format!("/v1/skus/{sku}/{verb}"), &[], body)).await
}

fn leader(shop: &Shop) -> Caller<Arc<Fake>> {
    Gate::new(Arc::clone(&shop.node), Metrics::new(), HttpLimits::default(), None).own_caller()
}

/// Lets a new leader take at most this many pages. Returns whether it has run out of work.
async fn work_for(shop: &Shop, turns: usize) -> bool {
    let (caller, mut passes) = (leader(shop), Passes::default());
    for _ in 0..turns {
        if passes.take_turn(&caller).await.is_none() {
            return true;
        }
    }
    false
}

async fn work(shop: &Shop) {
    assert!(work_for(shop, 50).await, "the leader neither finishes nor gives up");
}

async fn progress(shop: &Shop, sku: &str, names: &str) -> Value {
    fields(&shop.get(&format!("/v1/skus/{sku}/call-off")).await.body, names)
}

async fn alarms(shop: &Shop) -> String {
    let health = shop.get("/v1/cluster/health").await.body;
    health["alarms"].as_array().unwrap().iter().map(|alarm| alarm.as_str().unwrap()).collect()
}

/// Newest first.
async fn records(shop: &Shop) -> Value {
    let (mut all, mut query) = (Vec::new(), String::new());
    loop {
        let page = shop.get(&format!("/v1/refunds{query}")).await.body;
        all.extend(page["refunds"].as_array().unwrap().iter().cloned());
        let Some(next) = page["next"].as_str() else { return all.into() };
        query = format!("?cursor={next}");
    }
}

async fn place(shop: &Shop, key: &str, order: &Value) -> String {
    let reply = shop.buy(key, &order.to_string()).await;
    reply.body["id"].as_str().unwrap_or_else(|| panic!("{reply:?}")).to_owned()
}

async fn paid(shop: &Shop, buyer: &str, lines: &[(&str, u32)]) -> String {
    let id = place(shop, "cart", &basket(buyer, lines)).await;
    assert_eq!(pay(shop, &id, &format!("pay-{buyer}")).await.status, 200);
    id
}

async fn status(shop: &Shop, order: &str) -> Value {
    shop.get(&format!("/v1/orders/{order}")).await.body["status"].take()
}

/// A festival whose items each have one paid unit. `early` is retired, and `friday` is over.
async fn festival(shop: Shop) -> Shop {
    assert_eq!(shop.admin(create(&value!({ "sku": "fest", "kind": "sale" }))).await.status, 201);
    for (item, lasts) in [("early", DAY), ("friday", 1_000), ("sunday", DAY)] {
        let goods = value!({ "sku": item, "sale": "fest", "stock": 9, "closes_at": Time(START + lasts) });
        assert_eq!(shop.admin(create(&goods)).await.status, 201);
        paid(&shop, item, &[(item, 1)]).await;
    }
    for verb in ["close", "retire"] {
        assert_eq!(send(&shop, "early", verb, "").await.status, 200);
    }
    shop.node.pass(1_000);
    shop
}

#[tokio::test]
async fn one_call_refunds_orders_of_every_kind_once() {
    let shop = Shop::selling(99);
    shop.node.create("cap", 99, SettingsPatch::default());
    let (ann, bob) = (paid(&shop, "ann", &[("tee", 2)]).await, paid(&shop, "bob", &[("tee", 1), ("cap", 1)]).await);
    assert_eq!(cancel(&shop, &ann, "early", ONE_UNIT).await.status, 200);
    let mut exchange = basket("cas", &[("tee", 1)]);
    (exchange["replaces"], exchange["confirm"]) = (paid(&shop, "cas", &[("cap", 1)]).await.into(), true.into());
    let (cas, dee) = (place(&shop, "exchange", &exchange).await, bought(&shop, "dee", "tee", 1).await);
    let hold = place(&shop, "cart", &basket("eve", &[("tee", 1), ("cap", 1)])).await;

    let begun = send(&shop, "tee", "call-off", REFUND).await.body;
    assert_eq!((&begun["state"], fields(&begun["call_off"], "state units_left")), (&value!("closed"), value!(["running", 5])));
    assert_eq!(rows(&shop.get("/v1/cluster/health").await.body["call_offs"], "sku state"), value!([["tee", "running"]]));
    assert_eq!(shop.get("/v1/access/log").await.body["acts"][0]["act"], "call-off decide tee: orders=refund");
    for _ in 0..2 {
        work(&shop).await;
        assert_eq!(send(&shop, "tee", "call-off", REFUND).await.body["call_off"]["state"], "done");
    }
    let tee = value!([{ "sku": "tee", "quantity": 1 }]);
    let due = value!([
        [ann, "call_off", ["pay-ann"], tee],
        [bob, "call_off", ["pay-bob"], tee],
        [cas, "call_off", ["pay-cas"], tee],
        [dee, "call_off", [], tee],
        [ann, "partial_return", ["pay-ann"], tee],
    ]);
    assert_eq!(rows(&records(&shop).await, "order reason payments lines"), due);
    assert_eq!([status(&shop, &bob).await, status(&shop, &hold).await], ["confirmed", "released"]);
    assert_eq!((progress(&shop, "tee", "units_left units_total").await, alarms(&shop).await), (value!([0, 5]), String::new()));
    let for_a_person = records(&shop).await[3].take();
    assert!(for_a_person["check"].is_string());
    assert_eq!(pay(&shop, &dee, "pay-dee").await.body["refund"], for_a_person);
    assert_eq!(pay(&shop, &hold, "pay-eve").await.body["refund"]["payments"], value!(["pay-eve"]));
}

#[tokio::test]
async fn a_call_off_whose_money_has_left_pays_nothing_even_if_it_is_repeated_plainly() {
    let shop = Shop::selling(9);
    let ann = paid(&shop, "ann", &[("tee", 2)]).await;
    for body in [r#"{"orders":"refund","settled":true}"#, REFUND] {
        assert_eq!(send(&shop, "tee", "call-off", body).await.status, 200);
    }
    work(&shop).await;
    assert_eq!(rows(&records(&shop).await, "order settled payments check"), value!([[ann, true, [], null]]));
    assert_eq!(rows(&shop.get("/v1/skus/tee/refunds").await.body["refunds"], "settled payments"), value!([[true, []]]));
}

#[tokio::test]
async fn forgotten_orders_get_one_record_each_through_changes_of_leader_and_lost_answers() {
    let count = 2 * CALL_OFF_PAGE + 9;
    let shop = Shop::selling(count as u64);
    let mut orders = BTreeSet::new();
    for buyer in 0..count {
        orders.insert(bought(&shop, &format!("buyer-{buyer}"), "tee", 1).await);
    }
    age(&shop);
    send(&shop, "tee", "call-off", REFUND).await;
    for lost in [Answer::OutcomeUnknown, Answer::NoLeader] {
        shop.node.script.lock().unwrap().push_back(lost);
        assert!(!work_for(&shop, 1).await);
        shop.node.reload();
        assert_eq!(progress(&shop, "tee", "state").await, value!(["running"]));
    }
    shop.node.has_rival.store(true, std::sync::atomic::Ordering::Relaxed);
    work(&shop).await;
    let records = records(&shop).await;
    let refunded: Vec<String> = records.as_array().unwrap().iter().map(|record| record["order"].as_str().unwrap().to_owned()).collect();
    assert_eq!((refunded.len(), BTreeSet::from_iter(refunded)), (count, orders));
}

#[tokio::test]
async fn a_call_off_without_a_decision_cancels_nothing_and_is_an_alarm_until_it_has_one() {
    let shop = Shop::selling(9);
    let ann = paid(&shop, "ann", &[("tee", 1)]).await;
    assert_eq!(progress(&shop, "tee", "state").await, value!(["not_called_off"]));
    assert_eq!(send(&shop, "tee", "call-off", "").await.body["call_off"]["state"], "undecided");
    work(&shop).await;
    assert!(alarms(&shop).await.contains("nobody has said"));
    assert!(shop.get("/metrics").await.body.as_str().unwrap().contains("holdfast_call_offs{state=\"undecided\"} 1"));
    assert_eq!(shop.get("/v1/overview/skus").await.body["skus"][0]["call_off"], "undecided");
    for body in [KEEP, ""] {
        assert_eq!(fields(&send(&shop, "tee", "call-off", body).await.body["call_off"], "state units_spared"), value!(["done", 1]));
    }
    work(&shop).await;
    assert_eq!((status(&shop, &ann).await, alarms(&shop).await), (value!("confirmed"), String::new()));
    send(&shop, "tee", "call-off", REFUND).await;
    work(&shop).await;
    assert_eq!(status(&shop, &ann).await, "cancelled");
}

#[tokio::test]
async fn items_that_are_retired_or_over_need_a_choice_which_then_lasts() {
    let shop = festival(Shop::selling(9)).await;
    for (body, pointer) in [
        (r#"{"past":"spare"}"#, "/past"),
        (r#"{"orders":"keep","whole_orders":true}"#, "/whole_orders"),
        (r#"{"orders":"refund","refund":["early","tee"]}"#, "/refund/1"),
        (r#"{"orders":"refund","refund":["early"],"spare":["early"]}"#, "/spare/0"),
    ] {
        let refused = send(&shop, "fest", "call-off", body).await;
        assert_eq!((refused.problem(), &refused.body["pointer"]), ("malformed", &value!(pointer)));
    }
    let preview = send(&shop, "fest", "call-off", r#"{"orders":"refund","spare":["friday"],"dry_run":true}"#).await.body;
    assert_eq!(rows(&preview["call_off"]["items"], "sku fate"), value!([["early", null], ["friday", "spare"], ["sunday", "refund"]]));
    assert_eq!(fields(&preview, "state halt"), value!(["open", null]));

    let refused = send(&shop, "fest", "call-off", REFUND).await;
    assert_eq!((refused.problem(), &refused.body["rule"]), ("sale-rule", &value!("undecided-items")));
    assert!(refused.body["detail"].as_str().unwrap().ends_with(": early, friday."), "{refused:?}");
    assert_eq!(progress(&shop, "fest", "state units_left").await, value!(["undecided", 3]));

    // Sunday's time passes, but it was not played.
    shop.node.pass(2 * DAY);
    for body in [r#"{"orders":"refund","past":"spare","refund":["early"]}"#, REFUND] {
        assert_eq!(send(&shop, "fest", "call-off", body).await.status, 200);
        work(&shop).await;
    }
    assert_eq!(rows(&records(&shop).await, "payments"), value!([[["pay-early"]], [["pay-sunday"]]]));
    assert_eq!(progress(&shop, "fest", "state units_spared").await, value!(["done", 1]));
    assert_eq!(shop.get("/v1/skus/fest/refunds").await.body["units_left"], 0);
    assert_eq!(send(&shop, "friday", "retire", "").await.status, 200);
    assert_eq!(alarms(&shop).await, "");
}

#[tokio::test]
async fn an_erased_buyer_with_other_goods_makes_it_stuck_until_whole_orders_are_allowed() {
    let shop = Shop::selling(9);
    shop.node.create("cap", 9, SettingsPatch::default());
    let (mixed, plain) = (paid(&shop, "ann", &[("tee", 1), ("cap", 1)]).await, bought(&shop, "ann", "tee", 1).await);
    shop.node.pass(2 * DAY);
    shop.node.pass(DAY);
    assert_eq!(shop.admin(json("POST", "/v1/erasures", &[], r#"{"buyer":"ann"}"#)).await.status, 200);
    send(&shop, "tee", "call-off", REFUND).await;
    work(&shop).await;
    shop.node.reload();
    assert_eq!(progress(&shop, "tee", "state units_left stuck_orders").await, value!(["stuck", 1, [mixed]]));
    assert!(alarms(&shop).await.contains("--whole-orders"));
    send(&shop, "tee", "call-off", r#"{"orders":"refund","whole_orders":true}"#).await;
    work(&shop).await;
    assert_eq!((rows(&records(&shop).await, "order"), alarms(&shop).await), (value!([[mixed], [plain]]), String::new()));
}

#[tokio::test]
async fn it_waits_for_missing_history_and_gives_up_on_lost_history() {
    for is_filled in [true, false] {
        let shop = Shop::selling(9);
        shop.node.without_pages(bought(&shop, "ann", "tee", 1)).await;
        let bob = bought(&shop, "bob", "tee", 1).await;
        send(&shop, "tee", "call-off", REFUND).await;
        assert!(!work_for(&shop, 9).await);
        assert_eq!(progress(&shop, "tee", "state").await, value!(["running"]));
        shop.node.pass(5 * 60_000);
        assert!(alarms(&shop).await.contains("no order was cancelled for 5 minutes"));
        if is_filled {
            shop.node.fill_in();
        } else {
            assert_eq!(shop.admin(json("POST", "/v1/cluster/gaps", &[], "")).await.status, 200);
        }
        work(&shop).await;
        assert_eq!(status(&shop, &bob).await, "cancelled");
        assert_eq!(progress(&shop, "tee", "state units_left").await, if is_filled { value!(["done", 0]) } else { value!(["stuck", 1]) });
        assert_eq!(send(&shop, "tee", "call-off", KEEP).await.body["call_off"]["state"], "done");
    }
}

#[tokio::test]
async fn dropped_orders_make_it_stuck() {
    let shop = Shop::selling(9);
    bought(&shop, "ann", "tee", 1).await;
    shop.node.pass(2 * DAY);
    let cut = value!({ "before": Time(shop.node.time().now.0 - 1), "all_skus": true }).to_string();
    let bob = bought(&shop, "bob", "tee", 1).await;
    age(&shop);
    assert_eq!(shop.admin(json("POST", "/v1/cluster/history/drop", &[], &cut)).await.status, 200);
    send(&shop, "tee", "call-off", REFUND).await;
    work(&shop).await;
    assert_eq!(rows(&records(&shop).await, "order"), value!([[bob]]));
    assert!(alarms(&shop).await.contains("lost or dropped"));
}

#[tokio::test]
async fn only_a_call_that_says_so_ends_a_call_off_and_its_cancels() {
    let shop = festival(Shop::selling(9)).await;
    send(&shop, "tee", "pause", "").await;
    for body in ["", END] {
        assert_eq!(send(&shop, "tee", "open", body).await.body["halt"]["kind"], "paused");
    }
    send(&shop, "fest", "call-off", r#"{"orders":"refund","past":"refund"}"#).await;
    let only_close = r#"{"only_close":true}"#;
    for (verb, body) in [("open", only_close), ("close", ""), ("open", only_close), ("open", only_close), ("close", "")] {
        assert_eq!(send(&shop, "fest", verb, body).await.body["halt"]["kind"], "called_off", "{verb}");
        let plain = send(&shop, "fest", "open", "").await;
        assert_eq!(fields(&plain.body, "status rule"), value!([409, "called-off"]));
        assert!(["end_call_off", "only_close"].iter().all(|way| plain.body["detail"].as_str().unwrap().contains(way)));
    }
    assert_eq!(send(&shop, "sunday", "open", "").await.status, 200, "goods may have a close of their own");
    assert_eq!(send(&shop, "sunday", "open", END).await.body["rule"], "called-off");
    assert_eq!(send(&shop, "fest", "open", r#"{"end_call_off":true,"only_close":true}"#).await.problem(), "malformed");
    assert_eq!(fields(&send(&shop, "fest", "open", END).await.body, "state halt"), value!(["open", null]));
    assert_eq!(shop.get("/v1/access/log").await.body["acts"][0]["act"], "sku open fest");
    work(&shop).await;
    assert_eq!(records(&shop).await, value!([]));
    assert_eq!(send(&shop, "fest", "call-off", "").await.body["call_off"]["state"], "undecided");
}

#[tokio::test]
async fn a_call_off_of_the_previous_level_is_an_alarm_only_if_it_was_left_unfinished() {
    for is_finished in [true, false] {
        let shop = festival(Shop::of_old_data(Level::PREVIOUS)).await;
        assert_eq!(send(&shop, "friday", "retire", "").await.status, 200);
        assert_eq!(send(&shop, "fest", "call-off", REFUND).await.body["rule"], "level");
        if is_finished {
            let sunday = shop.get("/v1/orders?buyer=sunday").await.body["orders"][0]["id"].take();
            assert_eq!(cancel(&shop, sunday.as_str().unwrap(), "", "").await.status, 200);
        }
        for _ in 0..2 {
            assert_eq!(alarms(&shop).await.is_empty(), is_finished);
            shop.node.upgrade();
            shop.node.reload();
        }
        work(&shop).await;
        assert_eq!(progress(&shop, "fest", "state").await, value!([if is_finished { "done" } else { "undecided" }]));
    }
}

#[tokio::test]
async fn a_call_off_blocks_house_seats_again() {
    let shop = Shop::selling(9);
    let plan = shop.admin(json("POST", "/v1/plans", &[], r#"{"rows":[{"name":"A","seats":["1","2"]}]}"#)).await.body["id"].clone();
    shop.admin(create(&value!({ "sku": "hall", "plan": plan }))).await;
    shop.admin(json("POST", "/v1/skus/hall/adjustments", &[("idempotency-key", "k")], r#"{"block":["A-1"],"reason":"press"}"#)).await;
    for (seat, house) in [("A-1", true), ("A-2", false)] {
        let lines = value!([{ "sku": "hall", "quantity": 1, "seats": [seat] }]);
        place(&shop, seat, &value!({ "buyer": "ann", "confirm": true, "house": house, "lines": lines })).await;
    }
    send(&shop, "hall", "call-off", REFUND).await;
    work(&shop).await;
    let hall = send(&shop, "hall", "open", END).await.body;
    assert_eq!((fields(&hall, "state available confirmed"), &hall["seating"]["blocked"]), (value!(["open", 1, 0]), &value!(1)));
}

#[tokio::test]
async fn a_leader_that_does_not_sell_leaves_the_work_to_a_member_that_sells() {
    let shop = Shop::selling(9);
    let ann = bought(&shop, "ann", "tee", 1).await;
    send(&shop, "tee", "call-off", REFUND).await;
    for (leader, due) in [(None, "confirmed"), (Some(NodeId(2)), "cancelled")] {
        *shop.node.leader.lock().unwrap() = leader;
        work(&shop).await;
        assert_eq!(status(&shop, &ann).await, due);
    }
}
