//! Moving to other seats, house seats, seats that stay off sale, and plans that are removed.

use serde_json::{Value, json as value};

use super::{add_plan, adjust, best, chosen, plan, taken, venue, with};
use crate::tests::any_age::cancel;
use crate::tests::sales::{create, fields, rows};
use crate::tests::{Reply, Shop, json};

async fn sell(shop: &Shop, key: &str, line: Value, mut more: Value) -> Reply {
    (more["buyer"], more["lines"], more["confirm"]) = ("ann".into(), value!([line]), true.into());
    shop.buy(key, &more.to_string()).await
}

#[tokio::test]
async fn a_party_moves_onto_its_own_seats_and_keeps_them_if_it_is_refused() {
    let shop = venue().await;
    let old = sell(&shop, "a", chosen("hall", &["A-1", "A-2"]), value!({})).await.body["id"].clone();
    sell(&shop, "b", chosen("hall", &["A-4"]), value!({})).await;
    let refused = sell(&shop, "c", chosen("hall", &["A-2", "A-4"]), value!({ "replaces": old })).await;
    assert_eq!((refused.problem(), &refused.body["pointer"]), ("seat-taken", &value!("/lines/0/seats/1")));
    assert_eq!(taken(&shop, "hall").await, ["A-1", "A-2", "A-4"]);
    let moved = sell(&shop, "c", chosen("hall", &["A-2", "A-3"]), value!({ "replaces": old })).await;
    assert_eq!(moved.body["lines"], value!([chosen("hall", &["A-2", "A-3"])]));
    assert_eq!(taken(&shop, "hall").await, ["A-2", "A-3", "A-4"]);
}

#[tokio::test]
async fn a_house_seat_is_blocked_again_unless_its_return_says_otherwise() {
    let shop = venue().await;
    let sold = async |key: &str, seats: &[&str], more: Value| {
        let reply = sell(&shop, key, chosen("adult", seats), more).await;
        reply.body["id"].as_str().unwrap_or_else(|| panic!("{reply:?}")).to_owned()
    };
    adjust(&shop, "floor", "k", "block", value!(["A-1", "A-2", "A-3"])).await;
    let first = sold("a", &["A-1", "A-2", "A-3"], value!({ "house": true })).await;
    let moved = sold("b", &["A-2", "A-3", "A-4"], value!({ "replaces": first })).await;
    assert_eq!(sold("b", &["A-2", "A-3", "A-4"], value!({ "replaces": first })).await, moved);
    assert_eq!(taken(&shop, "floor").await, ["A-1", "A-2", "A-3", "A-4"]);
    let part = value!({ "lines": [chosen("adult", &["A-3"])], "restock": true }).to_string();
    assert_eq!(cancel(&shop, &moved, "part", &part).await.status, 200);
    assert_eq!(taken(&shop, "floor").await, ["A-1", "A-2", "A-4"]);
    let last = sold("c", &["A-2", "A-3", "A-4"], value!({ "replaces": moved, "if_units": 2 })).await;
    assert_eq!(cancel(&shop, &last, "", "{}").await.status, 200);
    assert_eq!(taken(&shop, "floor").await, ["A-1", "A-2"]);
    assert_eq!(fields(&shop.get("/v1/skus/floor").await.body, "stock available confirmed"), value!([5, 5, 0]));
}

#[tokio::test]
async fn a_house_seat_is_never_on_sale_before_or_after_its_order() {
    let shop = venue().await;
    adjust(&shop, "floor", "k", "block", value!(["A-1", "A-2"])).await;
    for (line, problem, pointer) in [
        (chosen("adult", &["A-1", "A-3"]), "seat-taken", "/lines/0/seats/1"),
        (best("adult", 1), "malformed", "/lines"),
        (chosen("train", &["A-1"]), "malformed", "/house"),
    ] {
        let refused = sell(&shop, "a", line, value!({ "house": true })).await;
        assert_eq!((refused.problem(), &refused.body["pointer"]), (problem, &value!(pointer)));
    }
    let id = sell(&shop, "a", chosen("adult", &["A-1"]), value!({ "house": true })).await.body["id"].clone();
    assert_eq!(fields(&shop.get("/v1/skus/floor").await.body, "stock available confirmed"), value!([6, 5, 1]));
    assert_eq!(cancel(&shop, id.as_str().unwrap(), "", r#"{"restock":false}"#).await.status, 200);
    assert_eq!(fields(&shop.get("/v1/overview").await.body["events"][0], "sku delta blocked"), value!(["floor", -1, ["A-1"]]));
    assert_eq!(taken(&shop, "floor").await, ["A-1", "A-2"]);

    let trip = sell(&shop, "b", best("train", 1), value!({})).await.body["id"].clone();
    assert_eq!(cancel(&shop, trip.as_str().unwrap(), "", r#"{"restock":false}"#).await.problem(), "no-write-off");
}

#[tokio::test]
async fn a_removed_plan_takes_only_the_names_and_gives_them_back() {
    let shop = venue().await;
    let line = with(with(chosen("train", &["A-1", "A-2"]), "from", "Köln"), "to", "Essen");
    let id = sell(&shop, "a", line.clone(), value!({})).await.body["id"].as_str().unwrap().to_owned();
    let path = format!("/v1/plans/{}", add_plan(&shop, &plan()).await.body["id"].as_str().unwrap());
    let remove = async |query: &str| shop.admin(json("DELETE", &format!("{path}{query}"), &[], "")).await;
    assert_eq!(fields(&remove("?forget_names=true").await.body, "rule sku"), value!(["live", "hall"]));
    for sku in ["hall", "train", "adult", "child", "floor"] {
        for step in ["close", "retire"] {
            assert_eq!(shop.admin(json("POST", &format!("/v1/skus/{sku}/{step}"), &[], "")).await.status, 200);
        }
    }
    let refused = remove("").await;
    assert_eq!((refused.problem(), &refused.body["rule"]), ("plan-in-use", &value!("names")));
    assert_eq!(remove("?forget_names=true").await.status, 204);
    assert_eq!((remove("").await.problem(), shop.get(&path).await.problem()), ("unknown-plan", "unknown-plan"));

    let lines = async || shop.get(&format!("/v1/orders/{id}")).await.body["lines"].clone();
    assert_eq!(lines().await, value!([{ "sku": "train", "quantity": 2, "from": "Köln", "to": "Essen" }]));
    let back = |line: Value| value!({ "lines": [line] }).to_string();
    assert_eq!(cancel(&shop, &id, "k", &back(chosen("train", &["A-1"]))).await.problem(), "no-plan");
    assert_eq!(cancel(&shop, &id, "k", &back(best("train", 1))).await.status, 200);
    add_plan(&shop, &plan()).await;
    assert_eq!(lines().await[0]["seats"], value!(["A-1"]));
}

#[tokio::test]
async fn an_orders_history_shows_its_house_seats_and_write_offs() {
    let shop = venue().await;
    adjust(&shop, "floor", "k", "block", value!(["A-1", "A-2", "A-3"])).await;
    let first = sell(&shop, "a", chosen("adult", &["A-1", "A-2"]), value!({ "house": true })).await.body["id"].clone();
    let change = value!({ "house": true, "replaces": first, "restock": false });
    let second = sell(&shop, "b", chosen("adult", &["A-2", "A-3"]), change).await.body["id"].clone();
    let part = value!({ "lines": [chosen("adult", &["A-2"])], "restock": false }).to_string();
    assert_eq!(cancel(&shop, second.as_str().unwrap(), "p", &part).await.status, 200);
    assert_eq!(cancel(&shop, second.as_str().unwrap(), "", "").await.status, 200);
    for (id, expected) in [(first, value!([[["A-1", "A-2"], null], [null, 1]])), (second, value!([[["A-3"], null], [null, 1], [null, 1]]))]
    {
        let history = shop.get(&format!("/v1/orders/{}/history", id.as_str().unwrap())).await.body;
        assert_eq!(rows(&history["events"], "house_seats written_off"), expected);
    }
}

#[tokio::test]
async fn a_place_shows_the_whole_order_that_its_winner_has_changed() {
    let shop = venue().await;
    shop.admin(create(&value!({ "sku": "fair", "kind": "sale" }))).await;
    shop.admin(create(&value!({ "sku": "entry", "sale": "fair", "stock": 9 }))).await;
    shop.admin(create(&value!({ "sku": "talk", "sale": "fair", "plan": add_plan(&shop, &plan()).await.body["id"] }))).await;
    shop.admin(json("PUT", "/v1/skus/fair/line", &[], r#"{"order":"arrival"}"#)).await;
    let won = shop.api(json("POST", "/v1/skus/fair/line", &[], r#"{"buyer":"ann","confirm":true,"choices":["entry"]}"#)).await.body;
    let lines = [best("entry", 1), chosen("talk", &["A-1"]), with(with(chosen("train", &["A-2"]), "from", "Köln"), "to", "Essen")];
    let changed =
        shop.buy("k", &value!({ "buyer": "ann", "lines": lines, "confirm": true, "replaces": won["order"]["id"] }).to_string()).await;
    let place = shop.api(crate::tests::get(&format!("/v1/places/{}", won["id"].as_str().unwrap()))).await.body;
    for place in [place, shop.get("/v1/skus/fair/line/places").await.body["places"][0].clone()] {
        assert_eq!(fields(&place["order"], "id lines replaces"), value!([changed.body["id"], lines, won["order"]["id"]]));
        let read = serde_json::from_value::<holdfast_api::LinePlace>(place.clone()).unwrap();
        let seats: Vec<_> = read.place.order.iter().flat_map(|order| &order.lines).flat_map(|line| &line.seats).collect();
        assert!(seats == ["A-1", "A-2"] && value!(read) == place, "{read:?}");
    }
}
