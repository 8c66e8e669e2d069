//! The role `merchant`, and `GET /v1/me`, which shows callers their own role and permissions.

use std::sync::atomic::Ordering;

use holdfast_node_access::Mode;
use serde_json::json as value;

use super::guarded::{Guarded, step};
use super::{Shop, get, json, one, order};
use crate::router::calls;
use crate::spec::Listener;

#[tokio::test(start_paused = true)]
async fn a_merchants_key_keeps_its_role() {
    let guarded = Guarded::new(Mode::Keys);
    let ops = guarded.operator.as_str();
    let create =
        |role: &str| guarded.admin(ops, json("POST", "/v1/access/keys", &[], &value!({ "name": "anna", "role": role }).to_string()));
    assert_eq!(create("Merchant").await.body["pointer"], "/role");
    let given = create("merchant").await.body;
    assert_eq!(given["role"], "merchant");
    assert_eq!(create("operator").await.problem(), "key-exists");
    let rotated = guarded.admin(ops, json("POST", "/v1/access/keys/anna/rotate", &[], "")).await.body;
    assert_eq!(guarded.admin(rotated["key"].as_str().unwrap(), get("/v1/me")).await.body["role"], "merchant");
    let listed = guarded.admin(ops, get("/v1/access")).await.body;
    assert_eq!(listed["keys"][4]["role"], "merchant");
}

#[tokio::test]
async fn a_merchants_acts_are_recorded_as_an_operators() {
    let mut guarded = Guarded::new(Mode::Keys);
    let anna = guarded.merchant();
    let bought = guarded.api(&guarded.seller, order("k", &one("ann"))).await.body;
    let id = bought["id"].as_str().unwrap();
    assert_eq!(guarded.admin(&anna, step(id, "release")).await.status, 200);
    assert_eq!(guarded.admin(&anna, json("POST", "/v1/skus/tee/close", &[], "")).await.status, 200);
    assert_eq!(guarded.admin(&anna, json("PUT", "/v1/skus/tee/line", &[], r#"{"order":"arrival"}"#)).await.status, 200);
    assert_eq!(guarded.admin(&anna, json("POST", "/v1/skus/tee/open", &[], "")).await.status, 200);
    let offer = guarded.api(&guarded.seller, json("POST", "/v1/skus/tee/line", &[], r#"{"buyer":"bob"}"#)).await.body;
    assert_eq!(guarded.admin(&anna, step(offer["order"]["id"].as_str().unwrap(), "release")).await.status, 200);
    let place = guarded.admin(&anna, get("/v1/skus/tee/line/places")).await.body["places"][0].clone();
    assert_eq!((&place["fate"], &place["by"]), (&value!("returned"), &value!("operator")));
    let log = guarded.admin(&guarded.viewer, get("/v1/access/log?limit=5")).await.body;
    assert!(log["acts"].as_array().unwrap().iter().all(|act| act["who"] == "anna.4"), "{log}");
    assert_eq!(log["acts"][4]["act"], format!("order release {id}: tee:1"));
    let history = guarded.admin(&anna, get(&format!("/v1/orders/{}/history", offer["order"]["id"].as_str().unwrap()))).await.body;
    assert_eq!((&history["events"][0]["by_line"], &history["events"][1]["by"]), (&value!(true), &value!("anna.4")));
}

#[tokio::test]
async fn a_merchant_pages_through_the_audit_entries_of_sales_and_no_others() {
    let mut guarded = Guarded::new(Mode::Keys);
    let anna = guarded.merchant();
    for step in ["close", "open"] {
        guarded.admin(&guarded.operator, json("POST", &format!("/v1/skus/tee/{step}"), &[], "")).await;
        guarded.add_key(step, holdfast_node_access::Role::Viewer);
    }
    let mut path = "/v1/access/log?limit=1".to_owned();
    for expected in [&["sku open tee"][..], &["sku close tee"], &[]] {
        let page = guarded.admin(&anna, get(&path)).await.body;
        assert_eq!(page["acts"].as_array().unwrap().iter().map(|act| act["act"].as_str().unwrap()).collect::<Vec<_>>(), expected);
        path = format!("/v1/access/log?limit=1&before={}", page["next"]);
    }
}

#[tokio::test]
async fn a_caller_is_told_the_operations_of_the_table_of_roles() {
    let mut guarded = Guarded::new(Mode::Keys);
    let (anna, token) = (guarded.merchant(), guarded.token("ann"));
    let door = guarded.add_key("gate", holdfast_node_access::Role::Door);
    let callers =
        [('n', ""), ('b', &token), ('s', &guarded.seller), ('v', &guarded.viewer), ('m', &anna), ('d', &door), ('o', &guarded.operator)];
    for (who, key) in callers {
        for (listener, told) in
            [(Listener::Admin, guarded.admin(key, get("/v1/me")).await), (Listener::Both, guarded.api(key, get("/v1/me")).await)]
        {
            let may = |id| super::roles::TABLE.iter().any(|(call, allowed)| *call == id && allowed.contains(who));
            let expected: Vec<_> = calls().filter(|call| call.is_served_by(listener) && may(call.id)).map(|call| call.id).collect();
            assert_eq!((&told.body["operations"], told.header("cache-control")), (&value!(expected), "no-store"), "{who}");
        }
    }
    // `/v1/me` must work without a recent read index, because the console needs it most when the cluster is broken.
    guarded.shop.node.is_fresh.store(false, Ordering::Relaxed);
    let (merchant, buyer) = (guarded.admin(&anna, get("/v1/me")).await.body, guarded.api(&token, get("/v1/me")).await.body);
    assert_eq!([&merchant["mode"], &merchant["role"], &merchant["key"], &buyer["buyer"]], ["keys", "merchant", "anna.4", "ann"]);
    assert_eq!(guarded.admin("anna.4.wrong", get("/v1/me")).await.problem(), "unauthorized");
    assert_eq!(guarded.admin(&anna, get("/v1/me?key=x")).await.problem(), "malformed");
}

#[tokio::test]
async fn without_mode_keys_everybody_is_told_all_but_what_needs_a_credential() {
    let lacking = |told: &serde_json::Value| -> Vec<&str> {
        calls().map(|call| call.id).filter(|id| !told["operations"].as_array().unwrap().contains(&value!(id))).collect()
    };
    assert_eq!(lacking(&Shop::selling(1).get("/v1/me").await.body), ["readHoldings", "createKey", "rotateKey"]);
    for mode in [Mode::Open, Mode::Observe] {
        let guarded = Guarded::new(mode);
        for key in ["", "nonsense", &guarded.viewer] {
            assert_eq!(lacking(&guarded.admin(key, get("/v1/me")).await.body), ["readHoldings", "createKey", "rotateKey"]);
        }
        assert_eq!(lacking(&guarded.admin(&guarded.operator, get("/v1/me")).await.body), ["readHoldings"]);
        assert_eq!(guarded.admin(&guarded.operator, get("/v1/access")).await.body["would_refuse"], 0);
    }
}
