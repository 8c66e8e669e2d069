//! Erasing a buyer: afterwards no response contains the buyer's personal data, and the units stay sold.

use std::sync::atomic::Ordering;

use holdfast_api::{OrderInfo, OrderPage, Time};
use holdfast_inventory::{Command, Erasure, Level, MAX_ERASED_AT_ONCE, OperatorCommand, SettingsPatch};
use http_body_util::BodyExt as _;
use serde_json::json as value;

use super::any_age::{DAY, ONE_UNIT, WHOLE, age, bought, cancel};
use super::sales::{basket, fields, patch, rows};
use super::{Reply, Shop, json, one};
use crate::port::Port;

const NAME: &str = "private-name";

async fn erase(shop: &Shop, dry_run: bool) -> Reply {
    shop.admin(json("POST", "/v1/erasures", &[], &value!({ "buyer": NAME, "dry_run": dry_run }).to_string())).await
}

/// Places and pays an order, and returns its id. Its buyer, reference, metadata and payment id all contain the word `private`.
async fn paid(shop: &Shop) -> String {
    let mut order = basket(NAME, &[("tee", 2)]);
    (order["reference"], order["metadata"]) = (value!("private-reference"), value!({ "street": "private-street" }));
    let id = shop.buy("k", &order.to_string()).await.body["id"].as_str().unwrap().to_owned();
    assert_eq!(shop.api(json("POST", &format!("/v1/orders/{id}/confirm"), &[], r#"{"payment":"private-payment"}"#)).await.status, 200);
    id
}

#[tokio::test]
async fn an_active_buyer_and_a_dry_run_lose_nothing() {
    let shop = Shop::selling(9);
    assert_eq!(fields(&erase(&shop, true).await.body, "applied orders places"), value!([false, 0, 0]), "nobody has this name");
    let id = paid(&shop).await;
    shop.node.pass(2 * DAY);
    assert_eq!(fields(&erase(&shop, true).await.body, "applied orders places"), value!([false, 1, 0]));
    shop.node.create("cap", 1, SettingsPatch::default());
    bought(&shop, NAME, "cap", 1).await;
    for dry_run in [true, false] {
        let refused = erase(&shop, dry_run).await;
        assert!(refused.problem() == "buyer-active" && !refused.body.to_string().contains(NAME), "{refused:?}");
    }
    for bad in [r#"{"buyer":""}"#, r#"{"buyer":"a b"}"#, r#"{"buyer":"a","apply":false}"#, "{}"] {
        assert_eq!(shop.admin(json("POST", "/v1/erasures", &[], bad)).await.problem(), "malformed", "{bad}");
    }
    assert_eq!(shop.get(&format!("/v1/orders/{id}")).await.body["reference"], "private-reference");
}

#[tokio::test]
async fn a_refusal_names_the_time_at_which_all_orders_can_be_erased() {
    let shop = Shop::selling(9);
    paid(&shop).await;
    shop.node.pass(DAY / 2);
    shop.node.create("cap", 1, SettingsPatch::default());
    let held = shop.buy("later", &basket(NAME, &[("cap", 1)]).to_string()).await.body["id"].as_str().unwrap().to_owned();
    let detail = async || erase(&shop, false).await.body["detail"].as_str().unwrap().to_owned();
    assert!(detail().await.contains(&format!("{held} is held")));
    assert_eq!(shop.api(json("POST", &format!("/v1/orders/{held}/confirm"), &[], r#"{"payment":"later"}"#)).await.status, 200);
    let now = shop.node.inventory().clock().0;
    let at = (now + DAY).next_multiple_of(60_000) + 120_000;
    let said = detail().await;
    assert!(said.contains(&held) && said.contains(&format!("at {} or later", Time(at))), "{said}");
    shop.node.pass(at - 60_000 - now);
    assert_eq!(erase(&shop, false).await.body["orders"], 2, "a minute is left for the sweep of a large sale");
}

#[tokio::test]
async fn an_erasure_that_finds_nothing_is_logged_so_that_the_disks_are_cleaned() {
    let shop = Shop::selling(9);
    let mut last = None;
    for _ in 0..2 {
        assert_eq!(fields(&erase(&shop, false).await.body, "applied orders places"), value!([true, 0, 0]));
        let now = shop.node.inventory().last_erasure().map(|erasure| erasure.index);
        assert!(now > last);
        last = now;
    }
}

#[tokio::test]
async fn a_partial_cancel_that_is_repeated_after_an_erasure_returns_nothing_and_warns() {
    let shop = Shop::selling(9);
    let id = paid(&shop).await;
    shop.node.pass(2 * DAY);
    assert_eq!(cancel(&shop, &id, "r", ONE_UNIT).await.status, 200);
    assert_eq!(erase(&shop, false).await.body["orders"], 1);
    let again = cancel(&shop, &id, "r", ONE_UNIT).await;
    assert!(again.problem() == "order-erased" && again.body["detail"].as_str().unwrap().contains("may have succeeded"), "{again:?}");
    assert_eq!(shop.get("/v1/skus/tee").await.body["available"], 8);
}

#[tokio::test]
async fn so_does_one_that_had_returned_the_last_unit() {
    let shop = Shop::selling(9);
    let id = paid(&shop).await;
    shop.node.pass(2 * DAY);
    for key in ["first", "last"] {
        assert_eq!(cancel(&shop, &id, key, ONE_UNIT).await.status, 200);
    }
    assert_eq!(erase(&shop, false).await.body["orders"], 1);
    assert_eq!(cancel(&shop, &id, "last", ONE_UNIT).await.problem(), "order-erased");
    assert_eq!(shop.get("/v1/skus/tee").await.body["available"], 9);
}

#[tokio::test]
async fn no_answer_and_no_backup_has_an_erased_text() {
    let shop = Shop::selling(9);
    let id = paid(&shop).await;
    bought(&shop, "bob", "tee", 1).await;
    shop.node.pass(2 * DAY);
    assert_eq!(fields(&erase(&shop, false).await.body, "applied orders"), value!([true, 1]));
    assert_eq!(fields(&erase(&shop, false).await.body, "applied orders"), value!([true, 0]));
    let order = shop.get(&format!("/v1/orders/{id}")).await.body;
    assert_eq!(fields(&order, "buyer erased status"), value!(["", true, "confirmed"]));
    assert_eq!(serde_json::from_value::<OrderInfo>(order).unwrap().lines[0].quantity, 2);
    let list = shop.get("/v1/orders").await.body;
    assert_eq!(rows(&list["orders"], "buyer erased"), value!([["bob", null], ["", true]]));
    assert_eq!(serde_json::from_value::<OrderPage>(list).unwrap().orders.len(), 2);
    for query in [format!("buyer={NAME}"), "reference=private-reference".to_owned()] {
        assert_eq!(shop.get(&format!("/v1/orders?{query}")).await.body["orders"], value!([]));
    }
    for path in ["/v1/orders", "/v1/overview", "/v1/access/log", "/metrics", &format!("/v1/orders/{id}/history")] {
        let reply = shop.get(path).await;
        assert!(reply.status == 200 && !reply.body.to_string().contains("private"), "{path}: {reply:?}");
    }
    let mut feed = shop.raw(super::get("/v1/events?from=1")).await.into_body();
    let mut told = String::new();
    while !told.contains("bob") {
        told.push_str(std::str::from_utf8(feed.frame().await.unwrap().unwrap().data_ref().unwrap()).unwrap());
    }
    assert!(told.matches(r#""erased":true"#).count() == 2 && !told.contains("private"), "{told}");
    assert_eq!(shop.get("/v1/access/log").await.body["acts"][1]["act"], "buyer erase: orders=1, places=0");
    assert!(shop.get("/v1/cluster/health").await.body["last_erasure"]["at"].is_string());
    let file = shop.raw(json("POST", "/v1/backup", &[], "")).await.into_body().collect().await.unwrap().to_bytes();
    assert!(!file.windows(7).any(|bytes| bytes == b"private"));
}

#[tokio::test]
async fn an_order_erased_below_level_11_is_cancelled_whole_and_a_late_payment_notice_refunds_nothing() {
    let shop = Shop::of_old_data(Level::L10_SEATS);
    let id = paid(&shop).await;
    let order = shop.node.inventory().buyer_latest(NAME).unwrap();
    shop.node.pass(2 * DAY);
    // The command that releases of that level proposed.
    shop.node.command(Command::Operate(Box::new(OperatorCommand::Erase(Erasure { orders: vec![order], places: Vec::new() }))));
    shop.node.upgrade();
    for body in [ONE_UNIT, &ONE_UNIT.replace("true", "false")] {
        assert_eq!(cancel(&shop, &id, "k", body).await.problem(), "order-erased");
    }
    assert_eq!(cancel(&shop, &id, "", "").await.body["pointer"], "/any_age");
    assert_eq!(fields(&cancel(&shop, &id, "", WHOLE).await.body, "status erased"), value!(["cancelled", true]));
    assert_eq!(shop.get("/v1/skus/tee").await.body["available"], 9);
    let notice = shop.api(json("POST", &format!("/v1/orders/{id}/confirm"), &[], r#"{"payment":"private-payment"}"#)).await;
    assert_eq!((notice.problem(), &notice.body["refund_required"]), ("order-state", &value!(false)));
}

#[tokio::test]
async fn a_waiting_place_leaves_its_line_and_keeps_its_receipt() {
    let shop = Shop::selling(0);
    assert!(shop.admin(json("PUT", "/v1/skus/tee/line", &[], r#"{"order":"arrival"}"#)).await.status.is_success());
    let joined = shop.api(json("POST", "/v1/skus/tee/line", &[], &value!({ "buyer": NAME }).to_string())).await.body;
    assert_eq!(fields(&erase(&shop, false).await.body, "orders places"), value!([0, 1]));
    let places = shop.get("/v1/skus/tee/line/places").await.body;
    assert_eq!(rows(&places["places"], "buyer erased fate receipt"), value!([["", true, "removed", joined["receipt"]]]));
    assert_eq!(shop.get(&format!("/v1/places/{}", joined["id"].as_str().unwrap())).await.problem(), "unknown-place");
}

#[tokio::test]
async fn a_gap_refuses_until_it_is_accepted_and_is_then_named() {
    let shop = Shop::selling(9);
    let id = paid(&shop).await;
    shop.node.without_pages(shop.buy("k", &one("bob"))).await;
    age(&shop);
    assert_eq!(erase(&shop, false).await.problem(), "stale");
    shop.admin(json("POST", "/v1/cluster/gaps", &[], "")).await;
    let done = erase(&shop, false).await.body;
    assert!(done["orders"] == 1 && done["gaps"][0]["accepted_at"].is_string(), "{done}");
    assert_eq!(rows(&shop.get("/v1/orders").await.body["unknown"], "id buyer erased"), value!([[id, "", true]]));
}

#[tokio::test]
pub(super) async fn an_erasure_that_was_broken_off_finishes_when_it_is_repeated() {
    let (shop, count) = (Shop::selling(0), MAX_ERASED_AT_ONCE + 6);
    shop.node.create("cap", 9_999, SettingsPatch::default());
    let order =
        |key| value!({ "idempotency_key": format!("k{key}"), "buyer": NAME, "confirm": true, "lines": [{ "sku": "cap", "quantity": 1 }] });
    shop.api(json("POST", "/v1/orders/batch", &[], &value!({ "orders": (0..count).map(order).collect::<Vec<_>>() }).to_string())).await;
    shop.node.pass(2 * DAY);
    shop.node.commands_left.store(1, Ordering::Relaxed);
    assert_eq!(erase(&shop, false).await.problem(), "outcome-unknown");
    shop.node.commands_left.store(usize::MAX, Ordering::Relaxed);
    let rest = erase(&shop, false).await.body["orders"].clone();
    assert!(rest == 6 && shop.node.inventory().erased().len() == count, "the repetition did not find the rest");
}

/// Sets up a limit of two units per buyer, and a paid order of two units that is erased two days later. Returns the shop and the order's
/// id.
async fn erased_within_the_window() -> (Shop, String) {
    let shop = Shop::selling(9);
    shop.admin(patch("tee", &value!({ "per_buyer_limit": 2 }))).await;
    let id = paid(&shop).await;
    shop.node.pass(2 * DAY);
    assert_eq!(erase(&shop, false).await.body["orders"], 1);
    (shop, id)
}

#[tokio::test]
async fn an_erased_order_keeps_its_one_payment_and_its_cancel_window() {
    let (shop, id) = erased_within_the_window().await;
    let notice = async |payment: &str| {
        shop.api(json("POST", &format!("/v1/orders/{id}/confirm"), &[], &value!({ "payment": payment }).to_string())).await.body
    };
    assert_eq!(fields(&notice("private-payment").await, "status erased payment"), value!(["confirmed", true, null]));
    assert_eq!(fields(&notice("other").await, "status refund_required"), value!([409, true]));
    assert_eq!(rows(&shop.get("/v1/orders").await.body["orders"], "erased payment"), value!([[true, null]]));
    assert_eq!(cancel(&shop, &id, "k", ONE_UNIT).await.problem(), "order-erased");
    assert_eq!(cancel(&shop, &id, "", "").await.body["status"], "cancelled");
    assert_eq!(notice("private-payment").await["refund_required"], false);
    assert_eq!(notice("other").await["refund_required"], true);
}

#[tokio::test]
async fn an_erased_order_counts_towards_the_limit_until_it_is_cancelled_at_any_age() {
    for is_old in [false, true] {
        let (shop, id) = erased_within_the_window().await;
        if is_old {
            age(&shop);
            assert_eq!(cancel(&shop, &id, "", "").await.body["pointer"], "/any_age");
        }
        assert_eq!(shop.buy("new", &one(NAME)).await.problem(), "buyer-limit");
        assert_eq!(cancel(&shop, &id, "", WHOLE).await.status, 200);
        bought(&shop, NAME, "tee", 2).await;
    }
}

#[tokio::test]
async fn it_names_the_later_orders_that_may_have_her_notes() {
    let shop = Shop::selling(9);
    let mut ids = vec![paid(&shop).await];
    let (copy, none) = (value!({ "street": "private-street" }), value!(null));
    for (buyer, metadata) in [("bob", &copy), ("cy", &none), (NAME, &copy), ("di", &none), ("eve", &copy)] {
        let mut order = basket(buyer, &[("tee", 2)]);
        (order["confirm"], order["replaces"], order["metadata"]) = (value!(true), value!(ids.last()), metadata.clone());
        ids.push(shop.buy("next", &order.to_string()).await.body["id"].as_str().unwrap().to_owned());
    }
    age(&shop);
    for dry_run in [true, false] {
        assert_eq!(fields(&erase(&shop, dry_run).await.body, "orders later_orders"), value!([2, [ids[1], ids[5]]]));
    }
}
