//! Orders that staff enter, and who may enter them.

use holdfast_api::Time;
use holdfast_node_access::{Mode, Role};
use serde_json::{Value, json as value};

use super::box_office::{acts, sale};
use super::fake::START;
use super::guarded::Guarded;
use super::sales::{create, fields, rows};
use super::{Shop, get, json, order};

fn entered(sku: &str, how: &Value) -> String {
    sale(sku, 2, &value!({ "entered": how }))
}

#[tokio::test]
async fn only_merchants_and_operators_pass_a_rule() {
    for mode in [Mode::Open, Mode::Observe, Mode::Keys] {
        let mut door = Guarded::new(mode);
        let staff = [door.merchant(), door.operator.clone()];
        let others = [door.seller.clone(), door.viewer.clone(), door.add_key("nightly", Role::Backup), door.token("ann")];
        let (soon, past) = (Time(START + 3_600_000), Time(START - 1));
        let rules = [
            ("hours", "closed", value!({ "closes_at": past })),
            ("limit", "buyer-limit", value!({ "per_buyer_limit": 1 })),
            ("presale", "not-open", value!({ "any_name": true, "opens_at": soon, "presales": [{ "name": "fans", "opens_at": past }] })),
            ("line", "in-line", value!({})),
        ];
        for (rule, problem, mut sku) in rules {
            (sku["sku"], sku["stock"]) = (rule.into(), 4.into());
            assert_eq!(door.admin(&door.operator, create(&sku)).await.status, 201);
            if rule == "line" {
                let draw = value!({ "order": "draw", "draw_at": soon, "any_name": true }).to_string();
                assert_eq!(door.admin(&door.operator, json("PUT", "/v1/skus/line/line", &[], &draw)).await.status, 200);
            }
            let passing = entered(rule, &value!({ "pass": [rule] }));
            for key in &others {
                assert_eq!(door.api(key, order("k", &passing)).await.problem(), "forbidden", "{mode:?} {rule}");
                // Only mode `keys` refuses these callers on the admin listener. `open` and `observe` give them an operator's rights there.
                if mode == Mode::Keys {
                    assert_eq!(door.admin(key, order("k", &passing)).await.problem(), "forbidden", "{mode:?} {rule}");
                }
            }
            assert!([401, 403].contains(&door.api("", order("k", &passing)).await.status.as_u16()));
            for (number, key) in staff.iter().enumerate() {
                assert_eq!(door.admin(key, order("plain", &entered(rule, &value!({})))).await.problem(), problem);
                let sold = door.admin(key, order(&format!("{rule}{number}"), &passing)).await;
                assert_eq!(sold.body["channel"], "box_office", "{mode:?} {}", sold.body);
                assert!(acts(&door, &sold).await[0].ends_with(&format!("pass={rule}, {rule}:2")));
            }
            assert_eq!(door.admin(&staff[0], order("more", &passing)).await.problem(), "sold-out");
        }
        assert_eq!(door.admin(&door.viewer, get("/v1/skus/line/line")).await.body["passed"], 4);
    }
}

#[tokio::test]
async fn an_import_is_entered_once_with_its_payment_and_time() {
    let (shop, then) = (Shop::selling(0), Time(1_000));
    let how = value!({ "imported": { "source": "old", "id": "é1" }, "add_units": true, "payment": "p1", "placed_at": then });
    let first = shop.admin(order("k", &entered("tee", &how))).await.body;
    let read = shop.get(&format!("/v1/orders/{}", first["id"].as_str().unwrap())).await.body;
    for shown in [&first, &read] {
        assert_eq!(fields(shown, "status channel payment placed_at"), value!(["confirmed", "import", "p1", then]));
    }
    let again = shop.admin(order("other", &sale("tee", 1, &value!({ "buyer": "bob", "entered": how })))).await;
    assert_eq!((fields(&again.body, "id buyer"), again.header("idempotency-replayed")), (fields(&first, "id buyer"), "true"));
    assert_eq!(fields(&shop.admin(get("/v1/skus/tee")).await.body, "stock confirmed"), value!([2, 2]));

    let look_up = async |source: &str| {
        let body = value!({ "source": source, "ids": ["new", "e\u{301}1", first["id"]] }).to_string();
        let known = shop.admin(json("POST", "/v1/imports/lookup", &[], &body)).await.body;
        known["known"].as_array().unwrap().iter().map(|known| known["order"].clone()).collect::<Vec<_>>()
    };
    assert_eq!((look_up("old").await, look_up("other").await), (vec![first["id"].clone(); 2], vec![first["id"].clone()]));
}

#[tokio::test]
async fn a_report_has_a_channel_for_the_box_office_and_one_for_imports() {
    let shop = Shop::selling(9);
    shop.admin(order("a", &entered("tee", &value!({ "imported": { "source": "old", "id": "1" }, "add_units": true })))).await;
    shop.admin(order("b", &entered("tee", &value!({ "pass": ["limit"] })))).await;
    shop.buy("c", &sale("tee", 1, &value!({ "buyer": "bob" }))).await;
    let report = super::report::report(&shop, "tee").await;
    assert_eq!(rows(&report["channels"], "channel units"), value!([["public", 1], ["box_office", 2], ["import", 2]]));
    assert_eq!((&report["adjustments"], &report["rush"]["sold_before"]), (&value!([]), &value!(2)));
}

#[tokio::test]
async fn a_take_back_removes_what_is_left_of_the_brought_units_and_adds_no_refund() {
    let how = value!({ "imported": { "source": "old", "id": "1" }, "add_units": true, "payment": "p1" });
    let part = r#"{"restock":false,"lines":[{"sku":"tee","quantity":1}]}"#;
    for cancel in [None, Some("{}"), Some(r#"{"restock":false}"#), Some(part)] {
        let shop = Shop::selling(9);
        let path = format!("/v1/orders/{}", shop.admin(order("k", &entered("tee", &how))).await.body["id"].as_str().unwrap());
        let take_back = async |body: &str| shop.admin(json("POST", &format!("{path}/take-back"), &[], body)).await;
        if let Some(body) = cancel {
            assert_eq!(shop.admin(json("POST", &format!("{path}/cancel"), &[("idempotency-key", "c")], body)).await.status, 200);
            assert_eq!(take_back("{}").await.body["pointer"], "/cancelled_too");
        }
        for _ in 0..2 {
            let taken = take_back(r#"{"cancelled_too":true}"#).await.body;
            for shown in [&taken["order"], &shop.get(&path).await.body] {
                assert_eq!(fields(shown, "status taken_back payment"), value!(["cancelled", true, null]), "{taken}");
            }
            assert_eq!(fields(&shop.admin(get("/v1/skus/tee")).await.body, "stock confirmed"), value!([9, 0]), "{cancel:?}");
        }
        let refunds = shop.admin(get("/v1/skus/tee/refunds")).await.body;
        assert_eq!(refunds["refunds"].as_array().unwrap().len(), usize::from(cancel.is_some()));
    }
}

#[tokio::test]
async fn a_wrong_entry_is_refused_with_its_place() {
    let shop = Shop::selling(9);
    for (how, pointer) in [
        (value!({ "placed_at": Time(START + 3_600_000) }), "/entered/placed_at"),
        (value!({ "add_units": true }), "/entered/add_units"),
        (value!({ "payment": "a b" }), "/entered/payment"),
        (value!({ "imported": { "source": "", "id": "1" } }), "/entered/imported/source"),
        (value!({ "pass": ["stock"] }), "/entered/pass/0"),
    ] {
        assert_eq!(shop.admin(order("k", &entered("tee", &how))).await.body["pointer"], pointer);
    }
    assert_eq!(shop.admin(order("k", &sale("tee", 1, &value!({ "confirm": false, "entered": {} })))).await.body["pointer"], "/entered");
    let in_batch = format!(r#"{{"orders":[{}]}}"#, sale("tee", 1, &value!({ "idempotency_key": "k", "entered": { "pass": ["limit"] } })));
    let results = shop.admin(json("POST", "/v1/orders/batch", &[], &in_batch)).await.body;
    assert_eq!(results["results"][0]["problem"]["pointer"], "/orders/0/entered");
    assert_eq!(shop.reached(), 0);
}
