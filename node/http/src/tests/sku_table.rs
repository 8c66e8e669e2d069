//! `GET /v1/overview/skus`, the console's table of SKUs and sales.

use holdfast_inventory::SettingsPatch;
use serde_json::{Value, json as value};

use super::fake::START;
use super::{Shop, json};
use crate::limits::SKUS_PER_LOCK;

async fn table(shop: &Shop, query: &str) -> Value {
    shop.get(&format!("/v1/overview/skus?{query}")).await.body
}

fn names(table: &Value) -> Vec<&str> {
    table["skus"].as_array().unwrap_or_else(|| panic!("{table}")).iter().map(|row| row["sku"].as_str().unwrap()).collect()
}

async fn create(shop: &Shop, sku: Value) {
    let reply = shop.admin(json("POST", "/v1/skus", &[], &sku.to_string())).await;
    assert_eq!(reply.status, 201, "{reply:?}");
}

/// Creates `tee` (5 units) and the sale `Tour` (10) with `floor` (6) and `box` (7). Two units of `floor` are held, and one of `box` is
/// sold.
async fn tour() -> Shop {
    let shop = Shop::selling(5);
    create(&shop, value!({ "sku": "Tour", "kind": "sale", "stock": 10 })).await;
    create(&shop, value!({ "sku": "floor", "kind": "sale", "sale": "Tour", "stock": 6 })).await;
    create(&shop, value!({ "sku": "adult", "sale": "floor" })).await;
    create(&shop, value!({ "sku": "child", "sale": "floor", "title": "Under twelve" })).await;
    create(&shop, value!({ "sku": "box", "sale": "Tour", "stock": 7 })).await;
    shop.buy("1", r#"{"buyer":"ann","lines":[{"sku":"adult","quantity":2}]}"#).await;
    shop.buy("2", r#"{"buyer":"bob","lines":[{"sku":"box","quantity":1}],"confirm":true}"#).await;
    shop
}

#[tokio::test]
async fn a_sale_is_one_row_and_totals_count_each_unit_once() {
    let shop = tour().await;
    let (top, under) = (table(&shop, "").await, table(&shop, "sale=Tour&sort=created").await);
    assert_eq!(
        (names(&top), &top["totals"]),
        (vec!["Tour", "tee"], &value!({ "sales": 1, "goods": 4, "held": 2, "confirmed": 1, "left": 12 }))
    );
    let row = &top["skus"][0];
    assert_eq!(value!([row["is_sale"], row["goods"], row["left"], row["total"]]), value!([true, 3, 7, 10]));
    assert_eq!(names(&under), ["floor", "adult", "child", "box"]);
    assert_eq!(under["totals"], value!({ "sales": 1, "goods": 3, "held": 2, "confirmed": 1, "left": 7 }));
    let adult = &table(&shop, "sku=adult").await["skus"];
    assert_eq!(value!([adult[0]["sale"], adult[0]["left"], adult[0]["total"], adult[1]]), value!(["floor", 4, 6, null]));
    assert_eq!(names(&table(&shop, "q=TWELVE").await), ["Tour"]);
    assert_eq!(names(&table(&shop, "sale=Tour&q=twelve&sort=name").await), ["child", "floor"]);
    assert_eq!(shop.get("/v1/overview").await.body["held"], 2);
}

#[tokio::test]
async fn a_season_is_listed_by_phase_and_ended_sales_have_nothing_left() {
    let shop = tour().await;
    let day = |days: u64| holdfast_api::Time(START + days * 86_400_000);
    let club = value!({ "name": "club", "opens_at": day(1) });
    for sku in [
        value!({ "sku": "tonight", "stock": 100, "closes_at": day(3) }),
        value!({ "sku": "fans", "stock": 100, "opens_at": day(9), "presales": [club], "any_name": true }),
        value!({ "sku": "soon", "stock": 100, "opens_at": day(4) }),
        value!({ "sku": "later", "stock": 100, "opens_at": day(5), "title": "Carmen, night 151" }),
        value!({ "sku": "off", "stock": 1000 }),
        value!({ "sku": "past", "kind": "sale" }),
        value!({ "sku": "matinee", "sale": "past", "stock": 1000, "closes_at": day(1) }),
    ] {
        create(&shop, sku).await;
    }
    shop.node.pass(2 * 86_400_000);
    for step in ["box/pause", "off/call-off"] {
        assert_eq!(shop.admin(json("POST", &format!("/v1/skus/{step}"), &[], "")).await.status, 200);
    }
    assert_eq!(names(&table(&shop, "").await), ["Tour", "tonight", "fans", "tee", "off", "soon", "later", "past"]);
    for (query, expected, left) in [
        ("phase=running", "tonight fans tee", 205),
        ("phase=upcoming", "soon later", 200),
        ("phase=ended", "off past", 0),
        ("q=151%20carmen", "later", 100),
        ("q=past,%20matinee", "past", 0),
        ("q=carmen%20152", "", 0),
        ("q=carmen&phase=paused", "", 0),
    ] {
        let page = table(&shop, query).await;
        assert_eq!((names(&page).join(" "), &page["totals"]["left"]), (expected.to_owned(), &value!(left)), "{query}");
    }
}

#[tokio::test]
async fn rows_show_no_limit_presales_and_the_hours_of_their_sale() {
    let shop = Shop::selling(5);
    let at = |ms: u64| holdfast_api::Time(START + ms);
    let presales = value!([{ "name": "fans", "opens_at": at(1_000) }]);
    create(&shop, value!({ "sku": "free", "kind": "sale", "opens_at": at(2_000), "presales": presales, "any_name": true })).await;
    assert_eq!(table(&shop, "sku=free").await["skus"][0]["left"], 0, "nothing is under it");
    create(&shop, value!({ "sku": "entry", "sale": "free", "stock": holdfast_api::limits::MAX_STOCK })).await;
    for (state, presale) in [("not_open", value!(null)), ("not_open", value!("fans")), ("open", value!(null))] {
        let row = table(&shop, "sale=free").await["skus"][0].clone();
        assert_eq!(value!([row["state"], row["presale"], row["opens_at"], row["left"]]), value!([state, presale, at(2_000), null]));
        shop.node.pass(1_000);
    }
    let top = table(&shop, "sort=left").await;
    assert_eq!((names(&top), &top["totals"]["left"], &top["skus"][1]["total"]), (vec!["tee", "free"], &Value::Null, &Value::Null));
}

#[tokio::test]
async fn pages_of_many_skus_follow_each_other_in_every_order() {
    let shop = tour().await;
    let count = 2 * u64::from(SKUS_PER_LOCK);
    (0..count).for_each(|number| shop.node.create(&format!("s{number:04}"), 100 + number * 7 % count, SettingsPatch::default()));
    shop.admin(json("POST", "/v1/skus/s1999/close", &[], "")).await;
    for (query, expected) in [
        ("limit=2", ["s1998", "s1997"]),
        ("offset=2000", ["tee", "s1999"]),
        ("sort=name&desc=true&limit=2", ["Tour", "tee"]),
        ("sort=created&offset=1000&limit=2", ["s0998", "s0999"]),
        ("sort=changed&desc=true&limit=2", ["s1999", "s1998"]),
        ("sort=total&offset=1&limit=2", ["Tour", "s0000"]),
        ("sort=left&offset=3&limit=2", ["s1143", "s0286"]),
        ("sort=held&desc=true&limit=2", ["Tour", "s1999"]),
        ("sort=confirmed&offset=2000", ["s1999", "Tour"]),
    ] {
        let page = table(&shop, query).await;
        assert_eq!(
            (names(&page), &page["matching"], &page["totals"]["goods"]),
            (expected.into(), &value!(count + 2), &value!(count + 4)),
            "{query}"
        );
    }
    assert!(names(&table(&shop, "offset=4294967295").await).is_empty());
}

#[tokio::test]
async fn a_parameter_that_it_cannot_follow_is_refused() {
    let shop = tour().await;
    let long = format!("q={}", "x".repeat(201));
    for query in ["sort=price", "phase=open", "desc=1", "offset=-1", "limit=1001", "sale=tee", "sku=tee&sale=Tour", "sku=", "page=2", &long]
    {
        assert_eq!(table(&shop, query).await["pointer"], format!("query/{}", query.split('=').next().unwrap()), "{query}");
    }
    assert_eq!(shop.get("/v1/overview/skus?sale=gone").await.problem(), "unknown-sku");
}
