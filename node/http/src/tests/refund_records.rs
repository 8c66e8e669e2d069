//! The records of refunds: in responses, in the list and in the feed, and a shop that follows them alone.

use std::collections::BTreeMap;

use holdfast_inventory::Level;
use http_body_util::BodyExt as _;
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;
use serde_json::{Value, json as value};

use super::any_age::{DAY, WHOLE, cancel};
use super::chains::pay;
use super::paying::{MINUTE, hold, post, shop, with_cap};
use super::sales::{basket, fields, rows};
use super::{Shop, get};

pub(super) const ONE_CAP: &str = r#"{"any_age":true,"lines":[{"sku":"cap","quantity":1}]}"#;

/// Oldest first.
pub(super) async fn listed(shop: &Shop, query: &str) -> Vec<Value> {
    let page = shop.get(&format!("/v1/refunds{query}")).await;
    page.body["refunds"].as_array().unwrap_or_else(|| panic!("{page:?}")).iter().rev().cloned().collect()
}

pub(super) async fn events(shop: &Shop, query: &str) -> Vec<Value> {
    let body = shop.raw(get(&format!("/v1/events?from=1&follow=false{query}"))).await.into_body().collect().await.unwrap().to_bytes();
    let data =
        std::str::from_utf8(&body).unwrap().lines().filter_map(|line| serde_json::from_str::<Value>(line.strip_prefix("data:")?).ok());
    data.filter(|event| event["type"].is_string()).collect()
}

async fn feed(shop: &Shop, query: &str) -> Vec<Value> {
    events(shop, query).await.into_iter().filter(|event| event["type"] == "refund-due").map(|mut event| event["refund"].take()).collect()
}

async fn exchange(shop: &Shop, old: &str, units: u32) -> Option<String> {
    let mut body = basket("ann", &[("cap", units)]);
    (body["replaces"], body["confirm"]) = (old.into(), true.into());
    body["if_units"] = shop.get(&format!("/v1/orders/{old}")).await.body["lines"][0]["quantity"].take();
    shop.buy(old, &body.to_string()).await.body["id"].as_str().map(str::to_owned)
}

#[tokio::test]
pub(super) async fn responses_the_list_and_the_feed_have_the_same_records() {
    let shop = shop();
    let (first, late) = (hold(&shop, "ann", 2).await, hold(&shop, "bob", 1).await);
    pay(&shop, &first, "p1").await;
    let second = exchange(&shop, &first, 3).await.unwrap();
    pay(&shop, &second, "p2").await;
    shop.node.pass(MINUTE);
    let mut told = [Vec::new(), Vec::new()];
    for told in &mut told {
        told.push(pay(&shop, &late, "late").await.body["refund"].take());
        told.push(pay(&shop, &second, "twice").await.body["refund"].take());
        told.push(cancel(&shop, &second, "part", ONE_CAP).await.body["refund"].take());
        told.push(cancel(&shop, &second, "", WHOLE).await.body["refund"].take());
    }
    let due = value!([
        ["late_payment", ["late"], true],
        ["second_payment", ["twice"], true],
        ["partial_return", ["p2", "p1"], false],
        ["cancel", ["p2", "p1"], false]
    ]);
    assert_eq!(rows(&told[0].clone().into(), "reason payments whole_payment"), due, "the payments of the chain");
    assert_eq!([&listed(&shop, "").await, &feed(&shop, "&refunds=true").await, &told[1]], [&told[0]; 3], "history");
    assert_eq!(feed(&shop, "").await, [Value::Null; 0]);
    assert_eq!(
        events(&shop, "").await.iter().rfind(|event| event["type"] == "order-cancelled").unwrap()["order"]["refund"],
        told[0][3],
        "the cancel of an exchanged order"
    );
    assert_eq!(listed(&shop, &format!("?order={first}")).await, told[0][1..]);
    assert_eq!([listed(&shop, "?sku=cap").await.len(), listed(&shop, "?sku=tee").await.len()], [4, 0]);
}

#[tokio::test]
async fn a_cancel_without_a_payment_reaches_a_person_and_its_payment_makes_no_second_record() {
    let shop = shop();
    let id = super::any_age::bought(&shop, "ann", "cap", 1).await;
    let unpaid = cancel(&shop, &id, "", WHOLE).await.body["refund"].take();
    assert!(unpaid["check"].is_string(), "{unpaid}");
    for _ in 0..2 {
        assert_eq!(pay(&shop, &id, "p").await.body["refund"], unpaid);
    }
    let second = pay(&shop, &id, "second").await.body["refund"].take();
    assert_eq!(fields(&second, "payments whole_payment check"), value!([["second"], true, null]));
    assert_eq!(listed(&shop, "").await, [unpaid, second]);
}

#[tokio::test]
async fn a_record_that_waits_since_level_15_is_paid_or_reaches_a_person() {
    let shop = with_cap(Shop::of_old_data(Level::L15_PAYMENTS));
    let (paid, cash) = (super::any_age::bought(&shop, "ann", "cap", 1).await, super::any_age::bought(&shop, "bob", "cap", 1).await);
    let unpaid = cancel(&shop, &paid, "", WHOLE).await.body["refund"].take();
    let payable = pay(&shop, &paid, "p").await.body["refund"].take();
    assert_eq!((&unpaid["payments"], fields(&payable, "payments earlier")), (&value!([]), value!([["p"], [unpaid["id"]]])));
    cancel(&shop, &cash, "", WHOLE).await;
    let checked = async || listed(&shop, "").await.iter().map(|record| record["check"].is_string()).collect::<Vec<_>>();
    assert_eq!(checked().await, [false; 3]);
    shop.node.upgrade();
    assert_eq!(checked().await, [false, false, true]);
    pay(&shop, &cash, "late").await;
    assert_eq!(checked().await, [false, false, false, true], "the person may have refunded it");
}

#[tokio::test]
async fn a_person_checks_what_holdfast_cannot_know() {
    let shop = with_cap(Shop::of_old_data(Level::L14_REMEDIES));
    let (early, unnamed) = (hold(&shop, "ann", 1).await, super::any_age::bought(&shop, "bob", "cap", 1).await);
    shop.node.pass(2 * MINUTE);
    shop.node.upgrade();
    assert!(pay(&shop, &early, "p").await.body["refund"]["check"].is_string());
    (0..3).for_each(|_| shop.node.pass(31 * DAY));
    assert!(cancel(&shop, &unnamed, "", WHOLE).await.body["refund"]["check"].is_string());
}

#[tokio::test]
async fn each_of_many_refused_payments_has_its_record_and_can_be_searched_for() {
    let shop = shop();
    let id = hold(&shop, "ann", 1).await;
    for number in 0..20 {
        post(&shop, &id, "confirm", &value!({ "payment": format!("pi_{number}"), "if_units": 2 })).await;
    }
    assert_eq!(pay(&shop, &id, "pi_19").await.body["refund_required"], true);
    assert_eq!(listed(&shop, &format!("?order={id}")).await.len(), 20);
    assert_eq!(rows(&shop.get("/v1/orders?q=pi_19").await.body["orders"], "id status"), value!([[id, "held"]]));
}

/// Every unit costs 1, and each of up to three payments is made for the three units of the first order.
#[derive(Clone, Copy, Debug)]
enum Op {
    Notice(u8),
    Exchange,
    ReturnUnit,
    Cancel,
    Expire,
}

/// Plays the operations and all notices, and returns the units that the buyer has in the end.
async fn play(shop: &Shop, is_held: bool, ops: &[Op]) -> u64 {
    let first = if is_held { hold(shop, "ann", 3).await } else { super::any_age::bought(shop, "ann", "cap", 3).await };
    let mut newest = first.clone();
    let units = async |id: &str| {
        let order = shop.get(&format!("/v1/orders/{id}")).await.body;
        order["lines"][0]["quantity"].as_u64().filter(|_| order["status"] == "confirmed").unwrap_or(0)
    };
    for (number, op) in ops.iter().copied().chain((0..3).map(Op::Notice)).enumerate() {
        match op {
            Op::Notice(payment) => drop(post(shop, &first, "confirm", &value!({ "payment": payment.to_string(), "if_units": 3 })).await),
            Op::Exchange if units(&newest).await > 0 => {
                newest = exchange(shop, &newest, units(&newest).await.try_into().unwrap()).await.unwrap();
            }
            Op::ReturnUnit => drop(cancel(shop, &newest, &number.to_string(), ONE_CAP).await),
            Op::Cancel => drop(cancel(shop, &newest, "", WHOLE).await),
            Op::Exchange | Op::Expire => shop.node.pass(MINUTE),
        }
    }
    units(&newest).await
}

#[tokio::test]
async fn a_shop_that_refunds_each_record_once_keeps_exactly_the_price_of_the_goods() {
    let op = prop_oneof![4 => (0..3_u8).prop_map(Op::Notice), 2 => Just(Op::Exchange), 3 => Just(Op::ReturnUnit), 1 => Just(Op::Cancel), 1 => Just(Op::Expire)];
    let (cases, mut runner) = ((any::<bool>(), vec(op, 0..9)), TestRunner::deterministic());
    for _ in 0..120 {
        let ((is_held, ops), shop) = (cases.new_tree(&mut runner).unwrap().current(), shop());
        let (units, records) = (play(&shop, is_held, &ops).await, listed(&shop, "").await);
        let mut left: BTreeMap<&str, i64> = [("0", 3), ("1", 3), ("2", 3)].into();
        // A person refunds a record without a payment from the first one that comes.
        let first = ops.iter().find_map(|op| if let Op::Notice(payment) = op { Some(*payment) } else { None }).unwrap_or(0).to_string();
        for record in &records {
            let payment = record["payments"][0].as_str().unwrap_or(&first);
            *left.get_mut(payment).unwrap() -=
                if record["whole_payment"] == true { 3 } else { record["lines"][0]["quantity"].as_i64().unwrap() };
        }
        let is_right = left.values().all(|left| *left >= 0) && u64::try_from(left.values().sum::<i64>()) == Ok(units);
        assert!(
            is_right && records.iter().all(|record| record["check"].is_string() == record["payments"][0].is_null()),
            "{left:?} for {units} units after {is_held} {ops:?}: {records:#?}"
        );
    }
}

#[tokio::test]
async fn a_return_that_only_the_payment_of_a_difference_covers_needs_a_person() {
    for returns_first in [true, false] {
        let shop = shop();
        let first = super::any_age::bought(&shop, "ann", "cap", 3).await;
        if returns_first {
            cancel(&shop, &first, "part", ONE_CAP).await;
        }
        let second = exchange(&shop, &first, 4).await.unwrap();
        pay(&shop, &second, "difference").await;
        if !returns_first {
            cancel(&shop, &second, "part", ONE_CAP).await;
        }
        let (records, payments) = (listed(&shop, "").await, if returns_first { value!([]) } else { value!(["difference"]) });
        assert!(records.len() == 1 && records[0]["payments"] == payments && records[0]["check"].is_string(), "{records:?}");
    }
}
