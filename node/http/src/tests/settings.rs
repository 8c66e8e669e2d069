//! Settings that change while the cluster sells, and what each node reports of itself.

use holdfast_api::ClusterHealth;
use holdfast_inventory::{Level, NodeId};
use serde_json::{Value, json as value};

use super::any_age::{DAY, WHOLE, bought, cancel};
use super::sales::{create, fields, rows};
use super::{Reply, Shop, json, one};
use crate::port::{HealthReply, SentFacts};

pub(super) async fn set(shop: &Shop, patch: &Value) -> Reply {
    shop.admin(json("PATCH", "/v1/cluster/settings", &[], &patch.to_string())).await
}

#[tokio::test]
async fn a_change_counts_at_once_and_shows_in_answers_metrics_and_the_audit_log() {
    let shop = Shop::selling(9);
    let id = bought(&shop, "ann", "tee", 1).await;
    let long_hold = value!({ "sku": "cap", "stock": 1, "hold_ttl_ms": 8 * DAY });
    assert_eq!(shop.admin(create(&long_hold)).await.problem(), "malformed");
    let patch = value!({
        "max_orders": 1, "max_orders_per_buyer": 1, "max_skus": 3, "cancel_window_ms": 1_000, "default_hold_ttl_ms": 5, "max_hold_ttl_ms": 9 * DAY
    });
    let shown = set(&shop, &patch).await.body;
    assert!(patch.as_object().unwrap().iter().all(|(name, value)| shown[name] == *value), "{shown}");
    assert_eq!((fields(&shown, "remembered_orders skus"), &shown["fixed"]["idempotency_ttl_ms"]), (value!([1, 1]), &value!(DAY)));
    let reached = shop.reached();
    assert_eq!([set(&shop, &patch).await.body, shop.get("/v1/cluster/settings").await.body], [shown.clone(), shown]);
    assert_eq!(shop.reached(), reached, "a repetition logs nothing");
    let act = shop.get("/v1/access/log").await.body["acts"][0]["act"].to_string();
    assert!(act.contains("settings set") && act.contains("max_skus=3"), "{act}");

    assert_eq!(shop.buy("k", &one("bob")).await.problem(), "capacity");
    assert_eq!(shop.admin(create(&long_hold)).await.status, 201);
    assert_eq!(shop.admin(create(&value!({ "sku": "mug", "stock": 1 }))).await.body["hold_ttl_ms"], 5);
    let full = shop.admin(create(&value!({ "sku": "pen", "stock": 1 }))).await;
    assert!(full.problem() == "malformed" && full.body["detail"].as_str().unwrap().contains("max_skus"), "{full:?}");
    let metrics = shop.get("/metrics").await.body;
    for line in ["holdfast_max_orders 1", "holdfast_max_skus 3", "holdfast_skus 3", "holdfast_cancel_window_seconds 1"] {
        assert!(metrics.as_str().unwrap().lines().any(|shown| shown == line), "{line}");
    }
    shop.node.pass(1_000);
    assert_eq!(fields(&cancel(&shop, &id, "", "").await.body, "pointer limit"), value!(["/any_age", 1_000]));
    assert_eq!(cancel(&shop, &id, "", WHOLE).await.body["status"], "cancelled");
}

#[tokio::test]
async fn a_bad_patch_is_pointed_at_and_changes_nothing() {
    let shop = Shop::selling(9);
    for (patch, pointer) in [
        (value!({ "max_skus": 0 }), "/max_skus"),
        (value!({ "max_skus": 5, "max_orders": 0 }), "/max_orders"),
        (value!({ "max_orders": 5 }), "/max_orders_per_buyer"),
        (value!({ "max_hold_ttl_ms": DAY }), "/max_hold_ttl_ms"),
        (value!({ "default_hold_ttl_ms": 8 * DAY }), "/default_hold_ttl_ms"),
        (value!({ "max_skus": 5, "max_maps_bytes": 0 }), "/max_maps_bytes"),
        (value!({ "max_plans_bytes": 5, "max_skus": 0 }), "/max_skus"),
        (value!({ "max_erased_orders": null }), "/max_erased_orders"),
        (value!({ "max_skus": null }), "/max_skus"),
        (value!({ "max_skus": 1_u64 << 32 }), "/max_skus"),
        (value!({ "idempotency_ttl_ms": DAY }), "/idempotency_ttl_ms"),
    ] {
        let refused = set(&shop, &patch).await;
        assert_eq!((refused.problem(), &refused.body["pointer"]), ("malformed", &value!(pointer)), "{patch}");
    }
    assert_eq!(set(&shop, &value!({})).await.body["max_skus"], 1_000_000);
    assert_eq!(shop.reached(), 0);
}

#[tokio::test]
async fn the_longest_times_overflow_nothing() {
    let shop = Shop::selling(9);
    let patch = value!({ "cancel_window_ms": u64::MAX, "max_hold_ttl_ms": u64::MAX, "default_hold_ttl_ms": u64::MAX });
    assert_eq!(set(&shop, &patch).await.status, 200);
    assert_eq!(shop.admin(create(&value!({ "sku": "cap", "stock": 1 }))).await.status, 201);
    assert_eq!(shop.buy("k", &one("bob").replace("tee", "cap")).await.body["status"], "held");
    let id = bought(&shop, "ann", "tee", 1).await;
    shop.node.pass(400 * DAY);
    assert_eq!(cancel(&shop, &id, "", "").await.body["status"], "cancelled");
}

#[tokio::test]
async fn health_has_the_facts_of_the_members_that_send_them() {
    let shop = Shop::selling(9);
    *shop.node.others.lock().unwrap() = vec![(NodeId(2), HealthReply::Missing)];
    let health = shop.get("/v1/cluster/health").await.body;
    assert_eq!((&health["members"][0]["facts"]["newest_level"], &health["last_erasure"]), (&value!(Level::NEWEST.0), &Value::Null));
    assert_eq!(rows(&health["members"], "id facts")[1], value!([2, null]));
    let facts = serde_json::from_value::<ClusterHealth>(health).unwrap().members[0].facts.clone().unwrap();
    assert_eq!(SentFacts::new(&facts).read(), Some(facts));
}
