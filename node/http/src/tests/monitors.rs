//! Monitors: backups and webhook senders check in with the cluster, so that it notices when one of them stops.

use axum::body::Body;
use holdfast_inventory::MAX_MONITORS_OF_KIND;
use http::Request;
use serde_json::{Value, json as value};

use super::{Shop, json, one};
use crate::port::Port;

fn backup(name: &str, work: &Value) -> Request<Body> {
    json("POST", "/v1/monitors/backup", &[], &value!({ "name": name, "monitors": [work] }).to_string())
}

fn sender(next: u64) -> Request<Body> {
    let report = value!({ "name": "shop", "cluster_id": format!("{:032x}", 9), "next": format!("{next}-0"), "within_ms": 1_000 });
    json("POST", "/v1/monitors/webhook", &[], &report.to_string())
}

fn get(path: &str) -> Request<Body> {
    Request::get(path).body(Body::empty()).unwrap()
}

async fn is_overdue(shop: &Shop) -> Value {
    shop.admin(get("/v1/cluster/health")).await.body["monitors"][0]["overdue"].take()
}

#[tokio::test]
async fn work_that_never_succeeds_becomes_overdue_however_often_it_reports() {
    let (shop, mut work) = (Shop::selling(10), value!({ "kind": "offsite", "within_ms": 1_000 }));
    for expected in [false, false, true] {
        shop.admin(backup("far", &work)).await;
        assert_eq!(is_overdue(&shop).await, expected);
        shop.node.pass(600);
    }
    for (age, failed, expected) in [(1_001, false, true), (999, false, false), (0, true, true)] {
        (work["age_ms"], work["failed"]) = (age.into(), failed.into());
        shop.admin(backup("far", &work)).await;
        assert_eq!(is_overdue(&shop).await, expected, "{work}");
    }
    let page = shop.admin(get("/metrics")).await.body;
    assert!(page.as_str().unwrap().contains("holdfast_monitor_due_timestamp_seconds{kind=\"offsite\",name=\"far\"} 0\n"));
    for changed in [true, false] {
        assert_eq!(shop.admin(Request::delete("/v1/monitors?name=far").body(Body::empty()).unwrap()).await.body["changed"], changed);
    }
}

#[tokio::test]
async fn a_sender_is_as_far_behind_as_the_first_event_that_it_lacks() {
    let shop = Shop::selling(10);
    let index = shop.buy("k", &one("ann")).await.body["index"].as_u64().unwrap();
    shop.node.pass(5_000);
    for (next, expected) in [(index, true), (index + 1, false)] {
        assert_eq!(shop.admin(sender(next)).await.status, 200);
        assert_eq!(is_overdue(&shop).await, expected);
    }
    shop.node.pass(1_001);
    assert_eq!(is_overdue(&shop).await, true, "it is dead");
}

#[tokio::test]
async fn a_reader_that_is_ahead_of_the_cluster_gets_an_error() {
    let shop = Shop::selling(10);
    let next = shop.node.inventory().last_index().0 + 1;
    assert_eq!(shop.raw(get(&format!("/v1/events?from={next}"))).await.status(), 200);
    let resumed = Request::get("/v1/events?buyer=ann").header("last-event-id", format!("{next}-0")).body(Body::empty()).unwrap();
    for (request, pointer) in
        [(get(&format!("/v1/events?from={}", next + 1)), "query/from"), (resumed, "header/last-event-id"), (sender(next + 1), "/next")]
    {
        let refused = shop.admin(request).await;
        assert_eq!((refused.problem(), &refused.body["pointer"]), ("malformed", &pointer.into()));
    }
}

#[tokio::test]
async fn a_bad_report_changes_nothing() {
    let work = value!({ "kind": "backup-log", "age_ms": 0, "within_ms": 1_000 });
    let shop = Shop::selling(10);
    let bad = [
        value!({ "kind": "webhook", "within_ms": 1 }),
        value!({ "kind": "new", "within_ms": 1 }),
        value!({ "kind": "offsite", "within_ms": 0 }),
    ];
    for request in bad.iter().map(|work| backup("near", work)).chain(["", "a b", &"x".repeat(256)].map(|name| backup(name, &work))) {
        assert_eq!(shop.admin(request).await.problem(), "malformed");
    }
    for number in 0..MAX_MONITORS_OF_KIND {
        assert_eq!(shop.admin(backup(&number.to_string(), &work)).await.status, 200);
    }
    assert_eq!(shop.admin(backup("more", &work)).await.problem(), "capacity");
    assert_eq!((shop.admin(sender(1)).await.status.as_u16(), shop.node.inventory().monitors().len()), (200, MAX_MONITORS_OF_KIND + 1));
}
