//! Creating, changing and listing sales. A wrong request changes nothing, and its problem names the mistake.

use holdfast_api::Time;
use holdfast_api::limits::MAX_SALE_SKUS;
use serde_json::{Value, json as value};

use super::fake::START;
use super::sales::{buy, create, fields, on_tour, patch, rows};
use super::{Reply, Shop, json};

/// Sums up a problem in one line: its type, then those of the fields `rule`, `pointer` and `sku` that it has.
pub(super) fn named(reply: &Reply) -> String {
    let parts = ["rule", "pointer", "sku"].into_iter().filter_map(|field| reply.body[field].as_str());
    [reply.problem()].into_iter().chain(parts).collect::<Vec<_>>().join(" ")
}

async fn all_skus(shop: &Shop) -> Value {
    rows(&shop.get("/v1/skus").await.body["skus"], "sku sale version presales")
}

#[tokio::test]
async fn goods_enter_and_leave_a_sale_while_no_order_has_units_of_them() {
    let shop = on_tour().await;
    assert_eq!(fields(&shop.admin(patch("tee", &value!({ "sale": "floor" }))).await.body, "sale kind stock"), value!(["floor", null, 9]));
    let held = buy(&shop, "ann", &[("tee", 1)]).await;
    assert_eq!(named(&shop.admin(patch("tee", &value!({ "sale": null }))).await), "sku-in-use tee");
    shop.api(super::guarded::step(held.body["id"].as_str().unwrap(), "release")).await;
    assert_eq!(named(&shop.admin(patch("tee", &value!({ "sale": null }))).await), "sale-rule leaves-rules tee");
    shop.admin(json("POST", "/v1/skus/tee/close", &[], "")).await;
    assert_eq!(fields(&shop.admin(patch("tee", &value!({ "sale": null }))).await.body, "sale state"), value!([null, "closed"]));
}

#[tokio::test]
async fn each_wrong_setting_is_named_and_changes_nothing() {
    let shop = on_tour().await;
    shop.admin(create(&value!({ "sku": "cap", "stock": 1 }))).await;
    let line = |sku: &str| json("PUT", &format!("/v1/skus/{sku}/line"), &[], r#"{"order":"arrival"}"#);
    shop.admin(line("cap")).await;
    let (before, fans) = (all_skus(&shop).await, value!([{ "name": "fans", "opens_at": Time(START) }]));
    for (request, expected) in [
        (create(&value!({ "sku": "x" })), "malformed /stock"),
        (create(&value!({ "sku": "x", "kind": "seats" })), "malformed /kind"),
        (create(&value!({ "sku": "x", "sale": "tee" })), "sale-rule not-a-sale tee"),
        (create(&value!({ "sku": "x", "sale": "nothing" })), "unknown-sku nothing"),
        (create(&value!({ "sku": "x", "sale": "" })), "malformed /sale"),
        (create(&value!({ "sku": "x", "kind": "sale", "sale": "floor" })), "sale-rule too-deep x"),
        (create(&value!({ "sku": "x", "kind": "sale", "late_confirm": "refuse" })), "malformed /late_confirm x"),
        (create(&value!({ "sku": "x", "sale": "tour", "presales": fans })), "sale-rule presale-in-sale x"),
        (patch("tour", &value!({ "sale": "floor" })), "sale-rule circle tour"),
        (patch("floor", &value!({ "sale": null })), "sale-rule sale-moves floor"),
        (patch("tour", &value!({ "hold_ttl_ms": 5 })), "malformed /hold_ttl_ms tour"),
        (patch("tee", &value!({ "kind": "sale" })), "malformed /kind"),
        (patch("cap", &value!({ "sale": "tour" })), "sale-rule has-line cap"),
        (patch("tour", &value!({ "presales": fans, "any_name": true })), "sale-rule presale-without-opening tour"),
        (patch("seat", &value!({ "presales": fans, "opens_at": Time(START + 9), "any_name": true })), "sale-rule presale-in-sale seat"),
        (patch("adult", &value!({ "sale": null })), "sale-rule no-limit adult"),
        (line("floor"), "sale-rule line-in-sale floor"),
        (json("DELETE", "/v1/skus/floor", &[], ""), "sku-in-use floor"),
    ] {
        assert_eq!(named(&shop.admin(request).await), expected);
    }
    shop.admin(line("tour")).await;
    assert_eq!(named(&shop.admin(json("DELETE", "/v1/skus/seat", &[], "")).await), "sale-rule line-runs seat");
    assert_eq!(all_skus(&shop).await, before);
}

#[tokio::test]
async fn a_full_sale_takes_no_more_skus_and_keeps_its_metrics() {
    let shop = Shop::selling(1);
    shop.admin(create(&value!({ "sku": "drop", "kind": "sale", "stock": 7 }))).await;
    let size = |size: usize| create(&value!({ "sku": format!("size-{size}"), "sale": "drop" }));
    for number in 0..MAX_SALE_SKUS {
        assert_eq!(shop.admin(size(number)).await.status, 201);
    }
    let over = shop.admin(size(MAX_SALE_SKUS)).await;
    assert_eq!(fields(&over.body, "rule limit"), value!(["too-many-skus", MAX_SALE_SKUS]));
    assert_eq!(shop.get("/v1/skus/drop/availability").await.body["skus"].as_array().unwrap().len(), MAX_SALE_SKUS);
    assert!(shop.get("/metrics").await.body.as_str().unwrap().contains(r#"holdfast_sale_stock_units{sale="drop"} 7"#));
}

#[tokio::test]
async fn settings_of_sales_are_checked_for_plain_goods_too() {
    let shop = Shop::selling(9);
    shop.admin(json("PUT", "/v1/skus/tee/line", &[], r#"{"order":"arrival"}"#)).await;
    let fans = value!([{ "name": "fans", "opens_at": Time(START) }]);
    for (request, status) in [
        (patch("tee", &value!({ "sale": null, "presales": [], "title": "Tee" })), 200),
        (create(&value!({ "sku": "cap", "stock": 1, "kind": "goods", "sale": null, "presales": [] })), 201),
        (patch("cap", &value!({ "sale": "tee" })), 409),
        (patch("cap", &value!({ "presales": fans, "any_name": true })), 409),
        (create(&value!({ "sku": "x", "kind": "sale", "hold_ttl_ms": 1 })), 400),
        (json("POST", "/v1/skus/tee/line", &[], r#"{"buyer":"ann","choices":["cap"]}"#), 409),
    ] {
        let reply = shop.admin(request).await;
        assert_eq!(reply.status, status, "{reply:?}");
    }
    let beside_line = patch("tee", &value!({ "presales": fans, "opens_at": Time(START + 9), "any_name": true }));
    assert_eq!(shop.admin(beside_line).await.status, 200);
}

#[tokio::test]
async fn the_list_has_the_skus_under_a_sale_or_of_a_kind_in_pages() {
    let shop = on_tour().await;
    let names = |page: &Reply| rows(&page.body["skus"], "sku");
    assert_eq!(names(&shop.get("/v1/skus?sale=floor").await), value!([["adult"], ["child"]]));
    assert_eq!(names(&shop.get("/v1/skus?kind=sale").await), value!([["tour"], ["floor"]]));
    let first = shop.get("/v1/skus?sale=tour&kind=goods&limit=2").await;
    let second = shop.get(first.header("link").split(['<', '>']).nth(1).unwrap()).await;
    assert_eq!((names(&first), names(&second), second.body.get("next")), (value!([["adult"], ["child"]]), value!([["seat"]]), None));
    for (query, expected) in [("sale=tee", "sale-rule not-a-sale tee"), ("sale=x", "unknown-sku x"), ("kind=x", "malformed query/kind")] {
        assert_eq!(named(&shop.get(&format!("/v1/skus?{query}")).await), expected);
    }
}
