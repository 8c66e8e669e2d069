//! The waiting line of a sale: the buyers' choices of goods, the board, and how a buyer learns that nothing is left for them.

use std::time::Duration;

use axum::body::Body;
use http::Request;
use serde_json::json as value;
use tokio::time::{Instant, sleep};

use super::guarded::step;
use super::sale_settings::named;
use super::sales::{buy, create, fields, rows};
use super::{Reply, Shop, get, json};

const LINE: &str = "/v1/skus/shoe/line";

/// Creates the sale `shoe` with a waiting line, three sizes of one unit each, and a limit of one unit per buyer.
async fn shoes() -> Shop {
    let shop = Shop::selling(9);
    shop.admin(create(&value!({ "sku": "shoe", "kind": "sale", "per_buyer_limit": 1 }))).await;
    for size in ["41", "42", "43"] {
        shop.admin(create(&value!({ "sku": size, "sale": "shoe", "stock": 1, "title": format!("Size {size}") }))).await;
    }
    assert_eq!(shop.admin(json("PUT", LINE, &[], r#"{"order":"arrival"}"#)).await.status, 200);
    shop
}

fn join(buyer: &str, choices: &[&str]) -> Request<Body> {
    json("POST", LINE, &[], &value!({ "buyer": buyer, "choices": choices }).to_string())
}

fn confirm(served: &Reply) -> Request<Body> {
    step(served.body["order"]["id"].as_str().unwrap(), "confirm")
}

#[tokio::test]
async fn a_place_gets_its_best_choice_and_the_board_has_each() {
    let shop = shoes().await;
    let ann = shop.api(join("ann", &["42", "43"])).await;
    let bob = shop.api(join("bob", &["42", "43"])).await;
    assert_eq!(fields(&bob.body, "sku status choices goods"), value!(["shoe", "served", ["42", "43"], "43"]));
    assert_eq!(bob.body["order"]["lines"], value!([{ "sku": "43", "quantity": 1 }]));
    shop.api(join("cy", &["42"])).await;
    shop.api(join("dan", &["43", "42"])).await;
    shop.api(confirm(&ann)).await;

    let board = shop.api(get(LINE)).await.body;
    assert_eq!(fields(&board, "available waiting unlimited"), value!([1, 2, null]));
    assert_eq!(
        rows(&board["choices"], "sku title waiting available held served_to"),
        value!([["41", "Size 41", 0, 1, 0, null], ["42", "Size 42", 2, 0, 0, 0], ["43", "Size 43", 1, 0, 1, 1]])
    );
    assert_eq!([&board["choices"][1]["final"], &board["choices"][2]["final"]], [true, false]);
    let places = shop.get("/v1/skus/shoe/line/places").await.body;
    assert_eq!(
        rows(&places["places"], "buyer goods final"),
        value!([["ann", "42", null], ["bob", "43", null], ["cy", null, true], ["dan", null, null]])
    );
    assert_eq!(named(&buy(&shop, "eve", &[("41", 1)]).await), "in-line shoe");
    assert_eq!(fields(&shop.api(get("/v1/skus/41/availability")).await.body, "waiting top_sale"), value!([2, "shoe"]));
}

#[tokio::test]
async fn each_wrong_choice_is_named_and_takes_no_ticket() {
    let shop = shoes().await;
    for (choices, expected) in [
        (&[][..], "malformed /choices shoe"),
        (&["41", "42", "43", "tee", "x"], "malformed /choices"),
        (&["41", "41"], "malformed /choices/1"),
        (&["41", " "], "malformed /choices/1"),
        (&["41", "44"], "unknown-sku 44"),
        (&["41", "tee"], "not-a-choice tee"),
    ] {
        assert_eq!(named(&shop.api(join("ann", choices)).await), expected, "{choices:?}");
    }
    let of_goods = shop.api(json("POST", "/v1/skus/42/line", &[], r#"{"buyer":"ann"}"#)).await;
    assert_eq!((of_goods.problem(), of_goods.body["detail"].as_str().unwrap().contains("shoe")), ("no-line", true));
    assert_eq!(shop.api(get(LINE)).await.body["joined"], 0);
}

#[tokio::test]
async fn only_the_same_choices_find_a_place_again() {
    let shop = shoes().await;
    shop.api(join("ann", &["42"])).await;
    let bob = shop.api(join("bob", &["42"])).await;
    let other = shop.api(join("bob", &["42", "43"])).await;
    assert_eq!((other.problem(), &other.body["place"]), ("place-state", &bob.body["id"]));
    shop.node.overload();
    assert_eq!(shop.api(join("bob", &["42"])).await.body["id"], bob.body["id"]);
    assert_eq!(shop.api(join("bob", &["43"])).await.problem(), "overloaded");
}

#[tokio::test(start_paused = true)]
async fn a_wait_ends_when_the_place_becomes_final_and_the_next_one_lasts() {
    let shop = shoes().await;
    let (ann, bob) = (shop.api(join("ann", &["42"])).await, shop.api(join("bob", &["42"])).await);
    let wait = || async {
        let began = Instant::now();
        let place = shop.api(get(&format!("{}?wait_ms=20000", bob.header("location")))).await;
        (fields(&place.body, "status final"), began.elapsed().as_secs())
    };
    let pay = async {
        sleep(Duration::from_secs(3)).await;
        shop.api(confirm(&ann)).await
    };
    assert_eq!(tokio::join!(wait(), pay).0, (value!(["waiting", true]), 3));
    assert_eq!(wait().await, (value!(["waiting", true]), 20));
}

#[tokio::test]
async fn a_waiting_buyer_appends_goods_and_drops_only_those_that_are_gone() {
    let shop = shoes().await;
    let ann = shop.api(join("ann", &["42"])).await;
    let path = format!("/v1/places/{}/choices", shop.api(join("bob", &["42"])).await.body["id"].as_str().unwrap());
    let choose = async |choices: &[&str]| shop.api(json("POST", &path, &[], &value!({ "choices": choices }).to_string())).await;
    for wrong in [&["43"][..], &["43", "42"], &[], &["42", "42"], &["42", "tee"]] {
        assert!(choose(wrong).await.status.is_client_error(), "{wrong:?}");
    }
    shop.api(confirm(&ann)).await;
    for _ in 0..2 {
        assert_eq!(fields(&choose(&["43"]).await.body, "status choices goods"), value!(["served", ["43"], "43"]));
    }
    assert_eq!(shop.api(get(LINE)).await.body["choices_changed"], 1);
}
