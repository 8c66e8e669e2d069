//! How a node responds when history has a gap, before and after an operator accepts the gap as lost for good.

use axum::body::Body;
use holdfast_inventory::{LogIndex, NodeId, SettingsPatch};
use holdfast_raft::backup::Backup;
use holdfast_storage::Missing;
use http::Request;
use http_body_util::BodyExt;
use serde_json::{Value, json as value};

use super::{Reply, Shop, get, json, one};
use crate::port::{Condition, HealthReply, Port};

/// A shop with a gap in its history. Ann orders before and after the gap. Within the gap, Bob orders and Ann's first order is confirmed.
struct Gapped {
    shop: Shop,
    before: Value,
    within: Value,
    after: Value,
    gap: Missing,
}

async fn gapped() -> Gapped {
    let shop = Shop::selling(9);
    let before = shop.buy("k1", &one("ann")).await.body["id"].clone();
    let lost = async {
        assert_eq!(step(&shop, &before, "confirm").await.status, 200);
        shop.buy("k2", &one("bob")).await.body["id"].clone()
    };
    let within = shop.node.without_pages(lost).await;
    let after = shop.buy("k3", &one("ann")).await.body["id"].clone();
    let gap = shop.node.orders().missing()[0];
    Gapped { shop, before, within, after, gap }
}

async fn step(shop: &Shop, id: &Value, step: &str) -> Reply {
    shop.api(json("POST", &format!("/v1/orders/{}/{step}", id.as_str().unwrap()), &[], "")).await
}

async fn accept(shop: &Shop) -> Reply {
    shop.admin(json("POST", "/v1/cluster/gaps", &[], "")).await
}

/// Reads all pages of an order list. Returns the ids of the listed orders, the ids of the orders whose status is unknown because of a gap,
/// and whether any page reported a gap that an operator has accepted.
async fn listed(shop: &Shop, query: &str) -> (Vec<Value>, Vec<Value>, bool) {
    let (mut known, mut unknown, mut names_gap, mut cursor) = (Vec::new(), Vec::new(), false, String::new());
    loop {
        let page = shop.get(&format!("/v1/orders?{query}{cursor}")).await;
        assert_eq!(page.status, 200, "{query}: {page:?}");
        let ids = |field: &str| page.body[field].as_array().into_iter().flatten().map(|order| order["id"].clone()).collect::<Vec<_>>();
        known.extend(ids("orders"));
        unknown.extend(ids("unknown"));
        names_gap |= page.body["gaps"][0]["accepted_at"].is_string();
        let Some(next) = page.body["next"].as_str() else { return (known, unknown, names_gap) };
        cursor = format!("&cursor={next}");
    }
}

async fn alarms(shop: &Shop) -> String {
    shop.get("/v1/overview").await.body["alarms"].to_string()
}

fn lacks(missing: &[Missing]) -> HealthReply {
    HealthReply::Received(Condition { missing: missing.to_vec(), ..Condition::default() })
}

#[tokio::test]
async fn only_what_no_member_has_is_accepted_and_only_if_all_answer() {
    let Gapped { shop, gap, .. } = gapped().await;
    let other = |heard| *shop.node.others.lock().unwrap() = vec![(NodeId(2), heard)];
    other(HealthReply::Missing);
    let refused = accept(&shop).await;
    assert!(refused.problem() == "older-member" && refused.body["detail"].as_str().unwrap().starts_with("Node 2 "), "{refused:?}");
    assert!(!alarms(&shop).await.contains("no node has"));
    other(lacks(&[]));
    assert_eq!(accept(&shop).await.body, value!({ "gaps": [] }));
    assert!(alarms(&shop).await.contains("node 1 lacks the history of orders of index 8 to 9"));

    other(lacks(&[Missing { from: (gap.through, 0), through: LogIndex(gap.through.0 + 1) }]));
    assert!(alarms(&shop).await.contains("no node has the history of orders of index 9 to 9"));
    let accepted = accept(&shop).await.body;
    assert_eq!((&accepted["gaps"][0]["from"], &accepted["gaps"][0]["through"]), (&value!(9), &value!(9)));
    assert_eq!(shop.get("/v1/orders").await.problem(), "stale", "the other node has a part of the gap");

    let reached = shop.reached();
    other(lacks(&[]));
    assert_eq!((accept(&shop).await.body, shop.reached()), (accepted, reached), "a repetition logs nothing");
}

#[tokio::test]
async fn lists_audit_log_and_backup_pass_an_accepted_gap_and_name_it() {
    let Gapped { shop, before, after, gap, .. } = gapped().await;
    let backup = || Request::post("/v1/backup").body(Body::empty()).unwrap();
    for refused in [shop.get("/v1/orders").await, shop.get("/v1/access/log").await, shop.admin(backup()).await] {
        assert_eq!(refused.problem(), "stale");
    }
    assert_eq!(accept(&shop).await.status, 200);
    assert!(!alarms(&shop).await.contains("history"));
    for limit in [1, 2, 100] {
        for filter in ["", "&sku=tee", "&buyer=ann"] {
            assert_eq!(
                listed(&shop, &format!("limit={limit}{filter}")).await,
                (vec![after.clone(), before.clone()], vec![], true),
                "{filter}"
            );
        }
    }
    assert_eq!(listed(&shop, "buyer=bob").await, (vec![], vec![], true));
    assert_eq!(listed(&shop, "status=confirmed").await.0, [before], "the state knows what the gap has taken");
    assert_eq!(listed(&shop, "status=held").await.0, [after]);
    assert!(shop.get("/v1/orders?limit=1").await.body.get("gaps").is_none(), "this page lies behind the gap");

    let acts = shop.get("/v1/access/log").await.body;
    assert_eq!((&acts["acts"][0]["act"], &acts["acts"][0]["who"]), (&value!("history accept: index 8 to 9"), &value!("anyone")));
    assert_eq!(shop.get(&format!("/v1/access/log?before={}", acts["next"])).await.body["gaps"][0]["through"], 9);

    let file = shop.raw(backup()).await.into_body().collect().await.unwrap().to_bytes();
    let saved = Backup::read(&file[..]).unwrap();
    assert!(saved.manifest.gaps == [gap] && saved.state.accepted_gaps().since(gap.entries()).is_some());
    let metrics = shop.get("/metrics").await.body.to_string();
    assert!(metrics.contains(r"holdfast_history_missing_entries 0\n") && metrics.contains(r"holdfast_history_lost_entries 2\n"));
}

#[tokio::test]
async fn a_forgotten_order_from_before_the_end_of_a_gap_has_no_status() {
    let Gapped { shop, before, within, after, .. } = gapped().await;
    assert_eq!(accept(&shop).await.status, 200);
    assert_eq!(step(&shop, &within, "confirm").await.status, 200, "the state has the hold");
    for _ in 0..4 {
        shop.node.pass(30 * 86_400_000);
    }
    assert_eq!(listed(&shop, "limit=9").await, (vec![after.clone()], vec![before.clone()], true));
    for status in ["held", "confirmed"] {
        assert_eq!(listed(&shop, &format!("buyer=ann&status={status}")).await, (vec![], vec![before.clone()], true));
    }
    assert!(shop.get("/v1/orders").await.body["unknown"][0].get("status").is_none());
    for id in [&before, &within] {
        let read = shop.api(get(&format!("/v1/orders/{}", id.as_str().unwrap()))).await;
        for reply in [read, step(&shop, id, "confirm").await, step(&shop, id, "cancel").await] {
            assert!(reply.problem() == "stale" && reply.body["detail"].as_str().unwrap().contains("index 8 to 9 is lost"), "{reply:?}");
        }
    }
    assert_eq!(shop.api(get(&format!("/v1/orders/{}", after.as_str().unwrap()))).await.body["status"], "expired");
}

#[tokio::test]
async fn an_order_of_which_a_part_went_back_in_the_gap_is_unknown_and_blocks_no_list() {
    let shop = Shop::selling(9);
    let id = shop.buy("k1", &one("ann").replace(":1}]", r#":2}],"reference":"A-1","metadata":{"a":1}"#)).await.body["id"].clone();
    let path = format!("/v1/orders/{}/release", id.as_str().unwrap());
    let part = json("POST", &path, &[("idempotency-key", "r")], r#"{"lines":[{"sku":"tee","quantity":1}]}"#);
    assert_eq!(shop.node.without_pages(shop.api(part)).await.status, 200);
    assert_eq!(accept(&shop).await.status, 200);
    assert_eq!(listed(&shop, "reference=A-1").await, (vec![], vec![id], true));
    let page: holdfast_api::OrderPage = serde_json::from_value(shop.get("/v1/orders").await.body).unwrap();
    assert!(page.unknown[0].reference.as_deref() == Some("A-1") && page.unknown[0].metadata.is_some(), "{page:?}");
}

#[tokio::test]
async fn a_gap_does_not_block_the_lists_of_a_later_sku_nor_the_newest_events() {
    let Gapped { shop, gap, .. } = gapped().await;
    shop.node.orders().count_skus(gap.through, 1);
    shop.node.create("cap", 5, SettingsPatch::default());
    let cap = shop.buy("k4", &one("bob").replace("tee", "cap")).await.body["id"].clone();
    for query in ["sku=cap", "sku=cap&buyer=bob", "sku=cap&status=held"] {
        assert_eq!(listed(&shop, query).await, (vec![cap.clone()], vec![], false), "{query}");
    }
    assert_eq!(shop.get("/v1/orders?sku=tee").await.problem(), "stale");
    assert_eq!(shop.get("/v1/overview").await.body["events"][0]["order"]["id"], cap);
}

#[tokio::test]
async fn any_reason_of_any_member_is_an_alarm_and_that_member_does_not_sell() {
    let shop = Shop::selling(9);
    let unready = Condition { unready: Some("it rains".into()), alarms: vec!["it drips".into()], ..Condition::default() };
    *shop.node.others.lock().unwrap() = vec![
        (NodeId(2), HealthReply::Received(unready)),
        (NodeId(3), HealthReply::Received(Condition::default())),
        (NodeId(4), HealthReply::Missing),
    ];
    let told = shop.get("/v1/overview").await.body["alarms"].clone();
    let silent = "node 4 does not answer node 1: check that it is running and can be reached";
    assert_eq!(told, value!(["node 2: it drips", "node 2 is not ready: it rains", silent]));
    let members = shop.get("/v1/cluster/members").await.body["members"].clone();
    assert_eq!([0, 1, 2].map(|at| members[at]["sells"].as_bool().unwrap()), [true, false, true]);
}
