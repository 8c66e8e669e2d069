//! Dropping the oldest history.

use holdfast_api::Time;
use serde_json::{Value, json as value};

use super::any_age::{DAY, ONE_UNIT, WHOLE, age, bought, cancel};
use super::sales::{basket, fields, rows};
use super::{Reply, Shop, json};
use crate::port::Port;

/// Ann bought before the time `cut`, and Bob and Ann after it. The state has forgotten all three orders.
struct Past {
    shop: Shop,
    old: String,
    kept: String,
    cut: Time,
}

async fn past() -> Past {
    let shop = Shop::selling(9);
    let old = bought(&shop, "ann", "tee", 1).await;
    shop.node.pass(2 * DAY);
    let cut = Time(shop.node.time().now.0 - 1);
    let kept = bought(&shop, "bob", "tee", 2).await;
    let mut again = basket("ann", &[("tee", 1)]);
    again["confirm"] = true.into();
    assert_eq!(shop.buy("again", &again.to_string()).await.status, 201);
    age(&shop);
    Past { shop, old, kept, cut }
}

async fn dropping(shop: &Shop, body: Value) -> Reply {
    shop.admin(json("POST", "/v1/cluster/history/drop", &[], &body.to_string())).await
}

#[tokio::test]
async fn confirmed_orders_are_dropped_only_if_their_sku_is_retired_or_named() {
    let Past { shop, old, cut, .. } = past().await;
    let preview = dropping(&shop, value!({ "before": cut, "dry_run": true })).await.body;
    assert_eq!(fields(&preview, "applied changed blocking_skus"), value!([false, true, ["tee"]]));
    let refused = dropping(&shop, value!({ "before": cut })).await;
    assert_eq!((refused.problem(), &refused.body["sku"]), ("history-in-use", &value!("tee")));
    assert_eq!(dropping(&shop, value!({ "before": cut, "skus": ["hat"] })).await.problem(), "unknown-sku");
    assert_eq!(dropping(&shop, value!({ "before": Time(cut.0 + 999 * DAY), "all_skus": true })).await.problem(), "malformed");
    for named in [value!({ "skus": ["tee"] }), value!({ "all_skus": true })] {
        let mut body = named;
        (body["before"], body["dry_run"]) = (value!(cut), value!(true));
        assert!(dropping(&shop, body).await.body.get("blocking_skus").is_none());
    }
    assert_eq!(shop.get(&format!("/v1/orders/{old}")).await.status, 200, "nothing was dropped so far");
    for step in ["close", "retire"] {
        assert_eq!(shop.admin(json("POST", &format!("/v1/skus/tee/{step}"), &[], "{}")).await.status, 200);
    }
    for is_changed in [true, false] {
        let done = dropping(&shop, value!({ "before": cut, "skus": if is_changed { value!([]) } else { value!(["tee"]) } })).await.body;
        assert_eq!(fields(&done, "applied changed history_begin"), value!([true, is_changed, preview["history_begin"]]));
    }
    assert_eq!(preview["history_begin"]["at"], value!(cut));
}

#[tokio::test]
async fn the_payment_of_a_live_ticket_prevents_a_drop_and_the_audit_log_names_what_was_agreed() {
    let Past { shop, old, cut, .. } = past().await;
    shop.node.create("show", 9, holdfast_inventory::SettingsPatch::default());
    let mut last = old;
    for key in ["first", "second"] {
        let mut change = basket("ann", &[("show", 1)]);
        (change["replaces"], change["confirm"], change["any_age"]) = (value!(last), value!(true), value!(true));
        last = shop.buy(key, &change.to_string()).await.body["id"].as_str().unwrap().to_owned();
    }
    assert_eq!(dropping(&shop, value!({ "before": cut, "dry_run": true })).await.body["blocking_skus"], value!(["show"]));
    assert_eq!(dropping(&shop, value!({ "before": cut, "skus": ["tee"] })).await.problem(), "history-in-use");
    assert_eq!(dropping(&shop, value!({ "before": cut, "skus": ["show", "tee"] })).await.body["changed"], true);
    let acts = shop.get("/v1/access/log").await.body;
    assert!(acts["acts"][0]["act"].as_str().unwrap().ends_with(", skus=tee show"), "{acts}");
}

#[tokio::test]
async fn a_cancelled_order_prevents_no_drop_and_a_remembered_one_shortens_it() {
    let Past { shop, old, cut, .. } = past().await;
    assert_eq!(cancel(&shop, &old, "", WHOLE).await.status, 200);
    assert_eq!(dropping(&shop, value!({ "before": cut })).await.body["changed"], true);
    let young = bought(&shop, "cat", "tee", 1).await;
    shop.node.pass(DAY);
    let done = dropping(&shop, value!({ "before": Time(shop.node.time().now.0), "all_skus": true })).await.body;
    assert_eq!(fields(&done, "changed is_shortened"), value!([true, true]));
    assert_eq!(rows(&shop.get("/v1/orders").await.body["orders"], "id"), value!([[young]]));
}

#[tokio::test]
pub(super) async fn a_dropped_order_is_gone_and_calls_for_no_refund() {
    let Past { shop, old, kept, cut } = past().await;
    assert_eq!(dropping(&shop, value!({ "before": cut, "all_skus": true })).await.status, 200);
    let paid = shop.api(json("POST", &format!("/v1/orders/{old}/confirm"), &[], r#"{"payment":"pay-1"}"#)).await;
    assert!(paid.body.get("refund_required").is_none(), "a dropped order calls for a refund: {paid:?}");
    let mut change = basket("ann", &[("tee", 1)]);
    (change["replaces"], change["confirm"], change["any_age"]) = (value!(old), value!(true), value!(true));
    let others = [
        shop.get(&format!("/v1/orders/{old}")).await,
        shop.get(&format!("/v1/orders/{old}/history")).await,
        cancel(&shop, &old, "", WHOLE).await,
        cancel(&shop, &old, "k", ONE_UNIT).await,
        shop.buy("change", &change.to_string()).await,
    ];
    for reply in others.into_iter().chain([paid]) {
        assert!(reply.status == 410 && reply.problem() == "order-dropped" && reply.headers.contains_key("holdfast-stamp"), "{reply:?}");
    }
    assert_eq!(shop.get("/v1/skus/tee").await.body["confirmed"], 4);
    assert_eq!(cancel(&shop, &kept, "", WHOLE).await.body["status"], "cancelled");
}

#[tokio::test]
async fn lists_exports_the_audit_log_and_reports_say_where_history_begins() {
    let Past { shop, cut, .. } = past().await;
    let begin = dropping(&shop, value!({ "before": cut, "all_skus": true })).await.body["history_begin"].clone();
    assert_eq!(rows(&shop.get("/v1/orders?buyer=ann").await.body["orders"], "lines"), value!([[[{ "sku": "tee", "quantity": 1 }]]]));
    for path in ["/v1/orders", "/v1/orders?sku=tee", "/v1/orders?buyer=ann", "/v1/exports/orders", "/v1/cluster/health"] {
        let page = shop.get(path).await.body;
        assert!(page["history_begin"] == begin && page.get("gaps").is_none(), "{path}: {page}");
    }
    assert!(shop.get("/v1/orders?limit=1").await.body.get("history_begin").is_none());
    let acts = shop.get("/v1/access/log").await.body;
    let logged = acts["acts"][0]["act"].as_str().unwrap();
    assert!(
        logged.starts_with("history drop: before=2001-09-11T") && logged.ends_with(&format!("index={}, all_skus=true", begin["index"])),
        "{logged}"
    );
    assert_eq!(shop.get(&format!("/v1/access/log?before={}", acts["next"])).await.body["history_begin"], begin);
    let report = shop.get("/v1/skus/tee/report").await.body["report"].clone();
    assert_eq!((&report["history_begin"], &report["total"]["sold"]), (&begin, &value!(3)));
    let erased = shop.admin(json("POST", "/v1/erasures", &[], r#"{"buyer":"ann"}"#)).await.body;
    assert_eq!(erased["orders"], 1);
}

#[tokio::test]
async fn a_node_that_still_fetches_history_drops_none() {
    let Past { shop, cut, .. } = past().await;
    shop.node.without_pages(bought(&shop, "cat", "tee", 1)).await;
    assert_eq!(dropping(&shop, value!({ "before": cut, "all_skus": true })).await.problem(), "stale");
}
