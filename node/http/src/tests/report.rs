//! The report of a sale. `tests/selling/report.py` compares it with the feed of a real cluster.

use holdfast_api::Time;
use holdfast_inventory::Command;
use serde_json::{Value, json as value};

use super::any_age::{ONE_UNIT, age, cancel};
use super::fake::START;
use super::guarded::step;
use super::sales::{basket, create, patch};
use super::{Shop, json, one};
use crate::port::Port;

const OPENING: u64 = 10_000;

pub(super) async fn report(shop: &Shop, sku: &str) -> Value {
    loop {
        let mut reply = shop.get(&format!("/v1/skus/{sku}/report")).await;
        assert_eq!(reply.status, 200, "{reply:?}");
        if let Some(report) = reply.body.get_mut("report") {
            return report.take();
        }
    }
}

/// Creates the sale `shoe`, with three units shared by two sizes. Its presale is open, and holds last a minute.
async fn shoes() -> Shop {
    let shop = Shop::selling(100_000);
    let presales = value!([{ "name": "fans", "opens_at": Time(START) }]);
    let sale =
        value!({ "sku": "shoe", "kind": "sale", "stock": 3, "opens_at": Time(START + OPENING), "presales": presales, "any_name": true });
    assert_eq!(shop.admin(create(&sale)).await.status, 201);
    for (sku, stock) in [("small", 1), ("large", 9)] {
        let size =
            value!({ "sku": sku, "title": "=<b>", "sale": "shoe", "stock": stock, "hold_ttl_ms": 60_000, "late_confirm": "reacquire" });
        assert_eq!(shop.admin(create(&size)).await.status, 201);
    }
    shop
}

async fn place(shop: &Shop, buyer: &str, lines: &[(&str, u32)], more: Value) -> String {
    let mut body = basket(buyer, lines);
    body.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    let reply = shop.buy(&format!("k{}", shop.reached()), &body.to_string()).await;
    reply.body["id"].as_str().unwrap_or_else(|| reply.problem()).to_owned()
}

async fn take(shop: &Shop, id: &str, name: &str) {
    assert_eq!(shop.api(step(id, name)).await.status, 200, "{name}");
}

/// Runs a sale with holds, confirms, replacements, an expiry and returns. If `watched`, also reads the report whenever the clock advances.
async fn eventful(watched: bool) -> Shop {
    let shop = shoes().await;
    let pass = async |ms| {
        shop.node.pass(ms);
        if watched {
            report(&shop, "shoe").await;
        }
    };
    assert_eq!(place(&shop, "eve", &[("small", 1)], value!({})).await, "not-open");
    let fan = place(&shop, "ann", &[("small", 1), ("tee", 2)], value!({ "presale": "fans" })).await;
    pass(OPENING).await;
    take(&shop, &fan, "confirm").await;
    let cart = place(&shop, "bob", &[("large", 1)], value!({})).await;
    let slow = place(&shop, "bob", &[("large", 2)], value!({ "replaces": cart })).await;
    assert_eq!(place(&shop, "eve", &[("large", 1)], value!({})).await, "sold-out");
    pass(70_000).await;
    let undecided = place(&shop, "cy", &[("large", 1)], value!({})).await;
    take(&shop, &undecided, "release").await;
    take(&shop, &slow, "confirm").await;
    pass(10_000).await;
    let part = r#"{"lines":[{"sku":"large","quantity":1}],"restock":false}"#;
    assert_eq!(shop.api(json("POST", &format!("/v1/orders/{slow}/cancel"), &[("idempotency-key", "p")], part)).await.status, 200);
    place(&shop, "ann", &[("large", 1)], value!({ "replaces": fan, "confirm": true })).await;
    place(&shop, "di", &[("small", 1)], value!({})).await;
    pass(0).await;
    shop
}

#[tokio::test]
async fn it_adds_up_what_became_of_every_unit() {
    let seen = report(&eventful(false).await, "shoe").await;
    let at = |ms| value!(Time(START + ms));
    let units = |item: &Value| value!([item["sku"], item["sold"], item["held"], item["returned"], item["sold_out_at"]]);
    assert_eq!(
        [&seen["items"][0], &seen["items"][1], &seen["total"]].map(units),
        [value!(["small", 0, 1, 0, at(0)]), value!(["large", 2, 0, 1, at(OPENING)]), value!(["shoe", 2, 1, 1, at(OPENING)])]
    );
    assert_eq!(seen["total"]["last_sold_out_at"], at(90_000));
    let timeline = [(OPENING, 1), (80_000, 3), (90_000, 2)].map(|(ms, sold)| value!({ "at": at(ms), "sold": sold }));
    assert_eq!(seen["total"]["timeline"], value!(timeline));
    assert_eq!(seen["holds"], value!({ "placed": 5, "paid": 2, "paid_late": 1, "expired": 0, "released": 1, "replaced": 1, "open": 1 }));
    assert_eq!([&seen["payment"]["median_ms"], &seen["payment"]["longest_ms"]], [10_000, 70_000]);
    let bars: Vec<_> = seen["payment"]["spread"].as_array().unwrap().iter().map(|bar| bar["orders"].as_u64().unwrap()).collect();
    assert_eq!(bars, [1, 0, 0, 1, 0, 0, 0, 0]);
    let (fans, public) = (
        value!({ "channel": "presale", "presale": "fans", "orders": 1, "units": 1 }),
        value!({ "channel": "public", "orders": 1, "units": 2 }),
    );
    assert_eq!(seen["channels"], value!([fans, public]));
    assert_eq!([&seen["items"][0], &seen["items"][1], &seen["total"]].map(|item| &item["changed"]), [-1, 1, 0]);
    assert_eq!((&seen["adjustments"][0]["reason"], &seen["adjustments"][0]["delta"]), (&value!("returned and not restocked"), &value!(-1)));
    let refused =
        [("small", "not-open"), ("large", "sold-out")].map(|(sku, reason)| value!({ "sku": sku, "reason": reason, "requests": 1 }));
    assert_eq!(seen["turned_away"]["counts"], value!(refused));
}

#[tokio::test]
async fn it_is_the_same_at_another_node_and_after_the_sale_is_retired() {
    let shop = eventful(true).await;
    shop.node.pass(365 * 86_400_000);
    shop.node.command(Command::Tick);
    let from_history =
        |report: Value| ["total", "items", "holds", "payment", "channels", "adjustments"].map(|field| report[field].to_string());
    let seen = from_history(report(&shop, "shoe").await);
    assert_eq!(from_history(report(&shop.neighbour(), "shoe").await), seen);
    shop.admin(json("POST", "/v1/skus/shoe/close", &[], "")).await;
    for sku in ["small", "large", "shoe"] {
        assert_eq!(shop.admin(json("POST", &format!("/v1/skus/{sku}/retire"), &[], "")).await.status, 200);
    }
    assert_eq!(from_history(report(&shop.neighbour(), "shoe").await).map(|text| text.replace(r#""retired":true,"#, "")), seen);
    assert_eq!(shop.get("/v1/skus/boot/report").await.problem(), "unknown-sku");
}

#[tokio::test]
async fn a_payment_is_late_also_if_its_own_entry_expires_the_hold() {
    let shop = shoes().await;
    shop.node.pass(OPENING);
    let slow = place(&shop, "bob", &[("large", 2)], value!({})).await;
    place(&shop, "cy", &[("large", 1)], value!({})).await;
    shop.node.pass(70_000);
    take(&shop, &slow, "confirm").await;
    shop.node.command(Command::Tick);
    let seen = report(&shop, "shoe").await;
    assert_eq!(seen["holds"], value!({ "placed": 2, "paid": 1, "paid_late": 1, "expired": 1, "released": 0, "replaced": 0, "open": 0 }));
}

#[tokio::test]
async fn an_order_keeps_its_presale_when_that_is_removed() {
    let shop = shoes().await;
    let fan = place(&shop, "ann", &[("small", 1)], value!({ "presale": "fans" })).await;
    place(&shop, "bob", &[("large", 1)], value!({ "presale": "fans", "confirm": true })).await;
    shop.node.pass(OPENING);
    take(&shop, &fan, "confirm").await;
    place(&shop, "cy", &[("large", 1)], value!({ "presale": "fans", "confirm": true })).await;
    assert_eq!(shop.admin(json("PATCH", "/v1/skus/shoe", &[("if-match", "*")], r#"{"presales":[]}"#)).await.status, 200);
    let (fans, public) = (
        value!({ "channel": "presale", "presale": "fans", "orders": 2, "units": 2 }),
        value!({ "channel": "public", "orders": 1, "units": 1 }),
    );
    assert_eq!(report(&shop, "shoe").await["channels"], value!([fans, public]));
    let sheet = shop.get("/v1/exports/orders").await.body["csv"].as_str().unwrap().to_owned();
    assert_eq!(sheet.matches("fans").count(), 2, "{sheet}");
}

#[tokio::test]
async fn a_stock_that_is_taken_away_later_changes_no_earlier_sell_out() {
    let shop = shoes().await;
    shop.admin(create(&value!({ "sku": "never", "sale": "shoe", "stock": 0 }))).await;
    shop.node.pass(OPENING);
    place(&shop, "ann", &[("small", 1)], value!({ "confirm": true })).await;
    for (sku, delta) in [("large", -9), ("shoe", -2)] {
        shop.node.pass(1_000);
        let change = value!({ "delta": delta, "reason": "over" }).to_string();
        assert!(
            shop.admin(json("POST", &format!("/v1/skus/{sku}/adjustments"), &[("idempotency-key", sku)], &change))
                .await
                .status
                .is_success()
        );
    }
    let seen = report(&shop, "shoe").await;
    let times = [&seen["items"][0], &seen["items"][1], &seen["total"]].map(|item| item["sold_out_at"].clone());
    assert_eq!(times, [0, 1_000, 1_000].map(|ms| value!(Time(START + OPENING + ms))));
    assert!(seen["total"]["last_sold_out_at"].is_null());
}

#[tokio::test]
async fn an_order_that_is_moved_from_another_sale_has_a_channel() {
    let shop = shoes().await;
    shop.node.pass(OPENING);
    let old = place(&shop, "ann", &[("tee", 2)], value!({ "confirm": true })).await;
    place(&shop, "ann", &[("large", 2)], value!({ "confirm": true, "replaces": old })).await;
    assert_eq!(report(&shop, "shoe").await["channels"], value!([{ "channel": "moved", "orders": 1, "units": 2 }]));
}

#[tokio::test]
async fn it_has_the_numbers_of_a_line_and_a_bounded_timeline() {
    let shop = Shop::selling(300);
    let draw = value!({ "order": "draw", "draw_at": Time(START + 1_000), "per_second": 1, "any_name": true });
    shop.admin(json("PUT", "/v1/skus/tee/line", &[], &draw.to_string())).await;
    for buyer in 0..301 {
        shop.api(json("POST", "/v1/skus/tee/line", &[], &value!({ "buyer": buyer.to_string(), "confirm": true }).to_string())).await;
    }
    (0..310).for_each(|_| shop.node.pass(1_000));
    let seen = report(&shop, "tee").await;
    let line = value!({ "joined": 301, "waiting": 1, "drawn": 301, "drawn_at": Time(START + 1_000), "served": 300, "paid": 300, "expired": 0, "released": 0 });
    assert_eq!((&seen["line"], &seen["channels"]), (&line, &value!([{ "channel": "line", "orders": 300, "units": 300 }])));
    assert_eq!((&seen["step_ms"], &seen["total"]["timeline"].as_array().unwrap().last().unwrap()["sold"]), (&value!(10_000), &value!(300)));
}

#[tokio::test]
async fn it_waits_for_missing_history_and_names_what_is_lost() {
    let shop = Shop::selling(9);
    let id = shop.buy("k", &one("ann")).await.body["id"].as_str().unwrap().to_owned();
    shop.node.without_pages(shop.api(step(&id, "confirm"))).await;
    take(&shop, &id, "cancel").await;
    assert_eq!(shop.get("/v1/skus/tee/report").await.problem(), "stale");
    assert_eq!(shop.admin(json("POST", "/v1/cluster/gaps", &[], "")).await.status, 200);
    let seen = report(&shop, "tee").await;
    assert!(
        seen["notes"][0].as_str().unwrap().contains("is lost") && seen["gaps"][0].is_object() && seen["total"]["returned"] == 1,
        "{seen}"
    );
    shop.node.fill_in();
    assert!(Port::orders(&shop.node).missing().is_empty());
    let seen = report(&shop, "tee").await;
    assert_eq!((&seen["notes"], &seen["holds"]["paid"]), (&value!([]), &value!(1)));
}

#[tokio::test]
async fn its_sheet_has_the_same_figures_and_no_formula() {
    let page = eventful(false).await.get("/v1/exports/report?sku=shoe&separator=semicolon").await.body;
    let csv = page["csv"].as_str().unwrap().replace('"', "");
    assert!(csv.starts_with("\u{feff}section;sku;title;at;what;number;note\n") && page.get("next").is_none(), "{page}");
    for row in [
        "item;large;'=<b>;;units returned;1;",
        "item;large;'=<b>;;units gained by changes;1;",
        "item;small;'=<b>;;units lost by changes;1;",
        "rush;shoe;;2001-09-09T01:48:01.000Z;units sold by then;3;",
        "channel;shoe;;;presale units;1;fans",
        "turned away;large;'=<b>;;sold-out;1;",
        "total over time;shoe;;2001-09-09T01:48:00.100Z;units sold by then;3;",
    ] {
        assert!(csv.lines().any(|line| line == row), "{row} in {csv}");
    }
}

#[tokio::test]
async fn its_sheet_gives_a_retired_item_its_own_title() {
    let shop = shoes().await;
    shop.node.pass(OPENING);
    place(&shop, "ann", &[("small", 1)], value!({ "confirm": true })).await;
    assert_eq!(place(&shop, "eve", &[("small", 1)], value!({})).await, "sold-out");
    for step in ["close", "retire"] {
        assert_eq!(shop.admin(json("POST", &format!("/v1/skus/small/{step}"), &[], "")).await.status, 200);
    }
    assert_eq!(shop.admin(create(&value!({ "sku": "small", "title": "New", "sale": "shoe", "stock": 1 }))).await.status, 201);
    let csv = shop.get("/v1/exports/report?sku=shoe").await.body["csv"].as_str().unwrap().replace('"', "");
    for row in ["item,small,'=<b>,,units sold,1,retired", "item,small,New,,units sold,0,", "turned away,small,,,sold-out,1,"] {
        assert!(csv.lines().any(|line| line == row), "{row} in {csv}");
    }
}

#[tokio::test]
async fn it_leaves_out_the_later_events_of_dropped_orders() {
    let shop = Shop::selling(100);
    let paid = place(&shop, "ann", &[("tee", 2)], value!({ "confirm": true })).await;
    let cart = place(&shop, "bob", &[("tee", 1)], value!({})).await;
    shop.node.pass(2_000);
    let drop = value!({ "before": Time(shop.node.time().now.0 - 1), "all_skus": true });
    place(&shop, "cy", &[("tee", 2)], value!({ "confirm": true })).await;
    assert_eq!(cancel(&shop, &paid, "back", ONE_UNIT).await.status, 200);
    take(&shop, &cart, "release").await;
    age(&shop);
    assert_eq!(shop.admin(json("POST", "/v1/cluster/history/drop", &[], &drop.to_string())).await.body["changed"], true);
    let seen = report(&shop, "tee").await;
    assert_eq!([&seen["total"]["sold"], &seen["total"]["returned"], &seen["holds"]["placed"], &seen["holds"]["released"]], [2, 0, 0, 0]);
}

#[tokio::test]
async fn a_public_order_stays_public_when_the_opening_moves() {
    let shop = shoes().await;
    shop.node.pass(OPENING);
    place(&shop, "bob", &[("large", 1)], value!({ "confirm": true })).await;
    let later = value!({ "opens_at": Time(START + 9 * OPENING) }).to_string();
    assert_eq!(shop.admin(json("PATCH", "/v1/skus/shoe", &[("if-match", "*")], &later)).await.status, 200);
    assert_eq!(report(&shop, "shoe").await["channels"], value!([{ "channel": "public", "orders": 1, "units": 1 }]));
    let sheet = shop.get("/v1/exports/orders").await.body["csv"].as_str().unwrap().to_owned();
    assert!(sheet.contains("bob") && !sheet.contains("fans"), "{sheet}");
}

#[tokio::test]
async fn channels_returns_and_changes_add_up_to_the_sold_units() {
    let shop = Shop::selling(99);
    shop.admin(patch("tee", &value!({ "per_buyer_limit": null }))).await;
    shop.admin(create(&value!({ "sku": "cap", "stock": 9 }))).await;
    for (buyer, had, has) in [("ann", ("tee", 4), ("tee", 1)), ("bob", ("tee", 2), ("cap", 2)), ("cy", ("cap", 1), ("tee", 3))] {
        let old = place(&shop, buyer, &[had], value!({ "confirm": true })).await;
        let new = place(&shop, buyer, &[has], value!({ "confirm": true, "replaces": old })).await;
        if buyer == "cy" {
            assert_eq!(cancel(&shop, &new, "back", ONE_UNIT).await.status, 200);
        }
    }
    let seen = report(&shop, "tee").await;
    let paid: i64 = seen["channels"].as_array().unwrap().iter().map(|channel| channel["units"].as_i64().unwrap()).sum();
    assert_eq!((paid, ["returned", "changed", "sold"].map(|figure| seen["total"][figure].as_i64().unwrap())), (9, [1, -5, 3]));
}

#[tokio::test]
async fn the_rush_of_a_long_sale_keeps_its_seconds() {
    let shop = Shop::selling(999);
    for number in 0..260 {
        place(&shop, &format!("b{number}"), &[("tee", 1)], value!({ "confirm": true })).await;
        shop.node.pass(if (10..39).contains(&number) { 1_000 } else { 7_200_000 });
    }
    let seen = report(&shop, "tee").await;
    let steps: Vec<_> = (0..30).map(|step| value!({ "at": Time(START + 72_000_000 + 1_000 * step), "sold": 11 + step })).collect();
    assert_eq!(
        (&seen["step_ms"], &seen["rush"]),
        (&value!(21_600_000), &value!({ "step_ms": 1_000, "sold_before": 10, "timeline": steps }))
    );
}
