//! Every response with an order shows its seats and its journey.

use std::time::Duration;

use futures_util::StreamExt as _;
use holdfast_api as api;
use holdfast_node_access::Mode;
use serde_json::{Value, from_value, json as value};

use super::{add_plan, best, body, chosen, held, plan, taken, venue, with};
use crate::tests::any_age::age;
use crate::tests::guarded::{Guarded, step};
use crate::tests::sales::{create, fields, rows};
use crate::tests::{Shop, get, json, order};

/// Returns all events of the change feed. The stream never ends, so this adds a stock adjustment as an end marker, and reads up to it.
pub(super) async fn events(shop: &Shop) -> Vec<Value> {
    let mark = json("POST", "/v1/skus/tee/adjustments", &[("idempotency-key", "end")], r#"{"delta":1,"reason":"the end"}"#);
    assert_eq!(shop.admin(mark).await.status, 200);
    let (mut stream, mut text) = (shop.raw(get("/v1/events?from=1")).await.into_body().into_data_stream(), String::new());
    while !text.contains("the end") {
        let frame = tokio::time::timeout(Duration::from_secs(10), stream.next()).await.unwrap().unwrap().unwrap();
        text += std::str::from_utf8(&frame).unwrap();
    }
    let data = text.lines().filter_map(|line| line.strip_prefix("data:")).filter(|data| !data.contains("the end"));
    let events: Vec<Value> = data.map(|data| serde_json::from_str(data).unwrap()).collect();
    assert!(
        events
            .iter()
            .all(|event| from_value::<api::ChangeEvent>(event.clone()).is_ok_and(|event| event.change != api::FeedChange::Unknown))
    );
    events
}

#[tokio::test]
async fn reads_lists_history_and_the_feed_follow_the_seats_of_an_order() {
    let shop = venue().await;
    let leg = |seats: &[&str]| value!([with(with(chosen("train", seats), "from", "Köln"), "to", "Essen")]);
    let id = held(&shop, "k", leg(&["A-1", "A-2", "B\"-3"]).as_array().unwrap()).await;
    for (call, seat) in [("release", "A-2"), ("cancel", "A-1")] {
        let part = value!({ "lines": [chosen("train", &[seat])] }).to_string();
        shop.api(json("POST", &format!("/v1/orders/{id}/{call}"), &[("idempotency-key", call)], &part)).await;
        shop.api(step(&id, "confirm")).await;
    }
    let (all, two, one) = (leg(&["A-1", "A-2", "B\"-3"]), leg(&["A-1", "B\"-3"]), leg(&["B\"-3"]));
    let other = shop.neighbour();
    assert_eq!(other.get(&format!("/v1/orders/{id}")).await.body["lines"], one);
    for query in ["", "?sku=train", "?buyer=ann", "?buyer=ann&key=k"] {
        let page = other.get(&format!("/v1/orders{query}")).await.body;
        assert_eq!(page["orders"][0]["lines"], one, "{query}");
    }
    shop.api(step(&id, "cancel")).await;
    assert_eq!(
        rows(&shop.get(&format!("/v1/orders/{id}/history")).await.body["events"], "lines"),
        value!([[all], [leg(&["A-2"])], [two], [leg(&["A-1"])], [one]])
    );
    assert_eq!(shop.get("/v1/overview").await.body["events"][0]["order"]["lines"], one);
    let told: Value = events(&shop).await.iter().map(|event| value!([event["type"], event["order"]["lines"], event["returned"]])).collect();
    let expected = value!([
        ["order-held", all, null],
        ["order-reduced", two, leg(&["A-2"])],
        ["order-confirmed", two, null],
        ["order-reduced", one, leg(&["A-1"])],
        ["order-cancelled", one, null],
    ]);
    assert_eq!(told, expected);
}

#[tokio::test]
async fn the_offer_of_a_line_has_seats() {
    let shop = venue().await;
    shop.admin(json("PUT", "/v1/skus/hall/line", &[], r#"{"order":"arrival","max_quantity":4}"#)).await;
    let together = async || shop.get("/v1/skus/hall/line").await.body["together"].clone();
    assert_eq!(together().await, 4);
    let served = shop.api(json("POST", "/v1/skus/hall/line", &[], r#"{"buyer":"ann","quantity":3}"#)).await.body;
    let seats = taken(&shop, "hall").await;
    assert_eq!((seats.len(), &served["order"]["lines"]), (3, &value!([chosen("hall", &seats)])));
    let place = from_value::<api::LinePlace>(served.clone()).unwrap();
    assert_eq!(place.place.order.unwrap().lines[0].seats, seats);
    let confirmed = shop.api(step(served["order"]["id"].as_str().unwrap(), "confirm")).await.body;
    let read = shop.api(get(&format!("/v1/places/{}", served["id"].as_str().unwrap()))).await.body;
    assert_eq!([&confirmed["lines"], &read["order"]["lines"]], [&served["order"]["lines"]; 2]);
}

#[tokio::test]
async fn an_erased_order_keeps_its_seats() {
    let shop = venue().await;
    let id = held(&shop, "k", &[chosen("hall", &["A-1"])]).await;
    shop.api(step(&id, "confirm")).await;
    age(&shop);
    assert_eq!(shop.admin(json("POST", "/v1/erasures", &[], r#"{"buyer":"ann"}"#)).await.body["orders"], 1);
    assert_eq!(fields(&shop.get(&format!("/v1/orders/{id}")).await.body, "erased lines"), value!([true, [chosen("hall", &["A-1"])]]));
    assert_eq!(taken(&shop, "hall").await, ["A-1"]);
}

#[tokio::test]
async fn a_merchant_seats_a_hall_and_a_buyer_finds_the_seats_again() {
    let mut guarded = Guarded::new(Mode::Keys);
    let (merchant, token) = (guarded.merchant(), guarded.token("ann"));
    assert_eq!(add_plan(&guarded.shop, &plan()).await.problem(), "unauthorized");
    let id = guarded.admin(&merchant, json("POST", "/v1/plans", &[], &plan().to_string())).await.body["id"].clone();
    guarded.admin(&merchant, create(&value!({ "sku": "hall", "plan": id }))).await;
    let block = json("POST", "/v1/skus/hall/adjustments", &[("idempotency-key", "b")], r#"{"block":["A-1"],"reason":"camera"}"#);
    assert_eq!(guarded.admin(&merchant, block).await.status, 200);
    assert_eq!(guarded.api(&token, order("k", &body(&[chosen("hall", &["A-2"])]))).await.status, 201);
    assert_eq!(taken(&guarded.shop, "hall").await, ["A-1", "A-2"]);
    assert_eq!(guarded.api(&token, get("/v1/me/skus/hall")).await.body["orders"][0]["lines"], value!([chosen("hall", &["A-2"])]));
    let acts = guarded.admin(&guarded.operator, get("/v1/access/log")).await.body["acts"].to_string();
    assert!(acts.contains("plan add") && acts.contains("sku block"), "{acts}");
}

#[tokio::test]
async fn a_sale_over_trains_is_sold_out_when_no_journey_is_left() {
    let shop = Shop::selling(0);
    let id = add_plan(&shop, &plan()).await.body["id"].clone();
    shop.admin(create(&value!({ "sku": "day", "kind": "sale" }))).await;
    shop.admin(create(&value!({ "sku": "early", "sale": "day", "plan": id, "stops": ["P", "Q", "R"] }))).await;
    let day = async || fields(&shop.get("/v1/skus/day/availability").await.body, "available sold_out final unlimited");
    let mut orders = Vec::new();
    for end in ["to", "from"] {
        assert_eq!(day().await, value!([7, false, false, null]));
        orders.push(held(&shop, end, &[with(with(best("early", 7), "apart", true), end, "Q")]).await);
    }
    for id in orders {
        assert_eq!(day().await, value!([0, true, false, null]));
        shop.api(step(&id, "confirm")).await;
    }
    assert_eq!(day().await, value!([0, true, true, null]));
}

#[tokio::test]
async fn a_retry_with_named_seats_gets_its_order_whatever_plan_the_name_has_by_now() {
    let shop = venue().await;
    let id = held(&shop, "k", &[chosen("hall", &["A-2"])]).await;
    shop.api(step(&id, "confirm")).await;
    for seats in [&["2", "1"][..], &["9"], &[]] {
        for action in ["close", "retire"] {
            assert_eq!(shop.admin(json("POST", &format!("/v1/skus/hall/{action}"), &[], "")).await.status, 200);
        }
        assert_eq!(shop.buy("new", &body(&[best("hall", 1)])).await.problem(), "unknown-sku");
        let plan = add_plan(&shop, &value!({ "rows": [{ "name": "A", "seats": seats }] })).await.body["id"].clone();
        let hall = if seats.is_empty() { value!({ "sku": "hall", "stock": 1 }) } else { value!({ "sku": "hall", "plan": plan }) };
        assert_eq!(shop.admin(create(&hall)).await.status, 201);
        let again = shop.buy("k", &body(&[chosen("hall", &["A-2"])])).await.body;
        assert_eq!(fields(&again, "id retired"), value!([id, ["hall"]]), "{again}");
        let batch = value!({ "orders": [{ "idempotency_key": "k", "buyer": "ann", "lines": [chosen("hall", &["A-2"])] }] });
        assert_eq!(shop.api(json("POST", "/v1/orders/batch", &[], &batch.to_string())).await.body["results"][0]["order"]["id"], id);
        assert!(shop.buy("k", &body(&[chosen("hall", &["A-1"])])).await.status.is_client_error(), "another seat, of the same number");
    }
}
