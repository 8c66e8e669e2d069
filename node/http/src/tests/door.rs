//! The role `door` within its calls. `access.rs` tries its key on every endpoint.

use holdfast_api::AccessInfo;
use holdfast_inventory::SettingsPatch;
use holdfast_node_access::{Mode, Role};
use serde_json::{Value, json as value};

use super::guarded::Guarded;
use super::{Reply, get, json, order};
use crate::limits::MAX_FOUND_AT_DOOR;

fn with_door(mode: Mode) -> (Guarded, String) {
    let mut guarded = Guarded::new(mode);
    let key = guarded.add_key("gate", Role::Door);
    guarded.shop.node.create("gala", 100, SettingsPatch::default());
    (guarded, key)
}

async fn sell(guarded: &Guarded, key: &str, buyer: &str, more: Value) -> Reply {
    let mut body = value!({ "buyer": buyer, "lines": [{ "sku": "gala", "quantity": 1 }], "confirm": true });
    body.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    guarded.api(key, order("k", &body.to_string())).await
}

#[tokio::test(start_paused = true)]
async fn a_door_key_is_listed_with_its_role() {
    let guarded = Guarded::new(Mode::Keys);
    let ops = guarded.operator.as_str();
    let create = || guarded.admin(ops, json("POST", "/v1/access/keys", &[], r#"{"name":"gate","role":"door"}"#));
    let (given, listed) = (create().await.body, guarded.admin(ops, get("/v1/access")).await.body);
    for key in [&given, &listed["keys"][3]] {
        assert_eq!(key["role"], "door");
    }
    assert_eq!(serde_json::from_value::<AccessInfo>(listed).unwrap().keys[3].role, Role::Door);
}

#[tokio::test]
async fn the_door_sells_only_new_paid_orders_and_each_is_audited() {
    let (guarded, door) = with_door(Mode::Keys);
    let sold = sell(&guarded, &door, "ann", value!({})).await.body;
    assert_eq!(sold["channel"], "box_office");
    for more in [
        value!({ "confirm": false }),
        value!({ "presale": "fans" }),
        value!({ "entered": { "pass": ["presale"] } }),
        value!({ "entered": { "pass": ["line"] } }),
        value!({ "replaces": sold["id"] }),
        value!({ "entered": { "imported": { "source": "old", "id": "1" }, "add_units": true } }),
        value!({ "entered": { "placed_at": holdfast_api::Time(1) } }),
    ] {
        assert_eq!(sell(&guarded, &door, "bob", more.clone()).await.problem(), "forbidden", "{more}");
    }
    guarded.admin(&guarded.operator, json("POST", "/v1/skus/gala/close", &[], "")).await;
    assert_eq!(sell(&guarded, &door, "cy", value!({ "entered": { "pass": ["hours"] } })).await.status, 201);
    let acts = guarded.admin(&guarded.viewer, get("/v1/access/log")).await.body["acts"].clone();
    assert_eq!([&acts[0]["who"], &acts[2]["who"]], ["gate.4", "gate.4"]);
}

#[tokio::test]
async fn the_door_finds_an_order_but_gets_no_list() {
    for (mode, status, counted) in [(Mode::Keys, 403, 0), (Mode::Observe, 200, 3)] {
        let (guarded, door) = with_door(mode);
        for number in 0..=MAX_FOUND_AT_DOOR {
            sell(&guarded, &guarded.seller, &format!("b{number}@x"), value!({ "reference": format!("WEB-{number}") })).await;
        }
        for query in ["q=b17", "buyer=b17@x", "reference=WEB-17"] {
            assert_eq!(guarded.admin(&door, get(&format!("/v1/orders?{query}"))).await.body["orders"][0]["buyer"], "b17@x", "{query}");
        }
        for query in ["sku=tee", "q=@", "q=@&limit=1"] {
            assert_eq!(guarded.admin(&door, get(&format!("/v1/orders?{query}"))).await.status, status, "{query}");
        }
        assert_eq!(guarded.admin(&guarded.operator, get("/v1/access")).await.body["would_refuse"], counted);
        let overview = guarded.admin(&door, get("/v1/overview")).await.body;
        assert_eq!(overview["events"].as_array().unwrap().is_empty(), mode == Mode::Keys);
    }
}
