//! Tests that a call-off succeeds only when all is done, says what is left to do, and follows orders that are replaced while it runs.

use axum::extract::Path;
use axum::http::StatusCode;
use axum::routing::{get, post};
use axum::{Json, Router};
use holdfast_api::{Problem, ProblemKind, paths};
use serde_json::{Value, json};
use tokio_util::sync::CancellationToken;

use super::*;
use crate::fake_node::client_of;

const SKU: &str = r#"{"sku":"gig","stock":8,"available":8,"held":0,"confirmed":0,"mode":"sliced","state":"closed","hold_ttl_ms":0,
                      "late_confirm":"refuse","version":1,"index":1}"#;

#[tokio::test]
async fn a_failure_after_the_close_says_that_the_sale_is_closed() {
    let node = Router::new()
        .route(paths::SKU, get(|| async { SKU }))
        .route(paths::CALL_OFF, post(|| async { SKU }))
        .route(paths::ORDERS, get(|| async { StatusCode::SERVICE_UNAVAILABLE }));
    let client = client_of(node).await;
    for apply in [false, true] {
        let command = AllOrders { sku: Some("gig".into()), apply, choices: Choices::default() };
        let said = command.run(&client, false).await.unwrap_err().message(false);
        assert_eq!(said.contains("The sale of gig is closed. Repeat"), apply, "{said}");
    }
}

#[tokio::test]
async fn units_of_orders_that_no_list_had_are_a_failure_unless_they_were_dropped() {
    let gap = json!({ "gaps": [{ "from": 2, "through": 4 }] });
    let drop = json!({ "history_begin": { "index": 5, "at": "2026-01-01T00:00:00.000Z" } });
    // The audit shows units, but no order is listed. The command succeeds only if old history was dropped and none of the units is held.
    // With a gap in history it fails with a different message, because repeating the command would not help.
    for (held, mut page, failure) in [
        (1, json!({}), Some("orders that were not listed still have 3 units")),
        (1, drop.clone(), Some("orders that were not listed still have 3 units")),
        (0, gap, Some("orders whose history is lost still have 2 units")),
        (0, drop, None),
    ] {
        page["orders"] = json!([]);
        let audit = json!({ "sku": "gig", "stock": 8, "pool": 6 - held, "slices": [], "held": held, "confirmed": 2, "conserved": true,
                            "index": 9, "digest": "0" });
        let client = client_of(Router::new().route(paths::AUDIT, get(Json(audit))).route(paths::ORDERS, get(Json(page)))).await;
        let items = Items::default();
        let job = Job { client: &client, sku: "gig", goods: &[], items: &items, retired: &[], whole_orders: false };
        let said = job.check_nothing_is_left().await.err().map(|failure| failure.to_string());
        assert_eq!(said.as_deref().and_then(|said| said.split(['.', ',']).next()), failure);
    }
}

/// The JSON of the order `id`, with replacements that happened after the command listed it. `kept` was replaced by `kept-2` and then
/// `kept-3`, all of the same SKU. `moved` and `held` were replaced by orders of another SKU.
fn changed(id: &str) -> Value {
    let (status, sku, replaces, replaced_by) = match id {
        "kept" => ("cancelled", "gig", None, Some("kept-2")),
        "kept-2" => ("cancelled", "gig", Some("kept"), Some("kept-3")),
        "kept-3" => ("confirmed", "gig", Some("kept-2"), None),
        "moved" => ("cancelled", "gig", None, Some("other")),
        "held" => ("released", "gig", None, Some("other-held")),
        _ => ("confirmed", "tee", None, None),
    };
    json!({ "id": id, "status": status, "buyer": "ann", "lines": [{ "sku": sku, "quantity": 1 }], "created_at": "2026-01-01T00:00:00.000Z",
            "node": 1, "index": 1, "replaces": replaces, "replaced_by": replaced_by, "payment": replaces.is_none().then(|| format!("pay-{id}")) })
}

#[tokio::test]
async fn an_order_that_is_replaced_during_the_run_gets_no_refund_and_its_successor_does_not_escape() {
    let read = async |Path(id): Path<String>| Json(changed(&id));
    let cancel = async |Path(id): Path<String>| match changed(&id) {
        order if order["replaced_by"].is_null() => Ok(Json(order)),
        _ => Err((StatusCode::CONFLICT, Json(Problem::of_kind(ProblemKind::OrderReplaced, "No.")))),
    };
    let client = client_of(
        Router::new()
            .route(paths::TIME, get(r#"{"now_ms":1767225600000,"error_bound_ms":0}"#))
            .route(paths::ORDER, get(read))
            .route(paths::RELEASE, post(read))
            .route(paths::CANCEL, post(cancel)),
    )
    .await;
    let goods = [serde_json::from_str(SKU).unwrap()];
    let items = Items::default();
    let job = Job { client: &client, sku: "gig", goods: &goods, items: &items, retired: &[], whole_orders: false };
    // A lagging node may list both a replaced order and its replacement.
    for ids in [&["kept", "moved", "held"][..], &["kept", "moved", "held", "kept-3"]] {
        let listed = ids.iter().map(|id| {
            let mut order: OrderInfo = serde_json::from_value(changed(id)).unwrap();
            (order.status, order.replaced_by) = (if *id == "held" { OrderStatus::Held } else { OrderStatus::Confirmed }, None);
            order
        });
        let mut entries = job.entries(&listed.collect::<Vec<_>>()).await.unwrap();
        job.return_all(&mut entries, &CancellationToken::new()).await.unwrap();
        let report: Vec<_> =
            entries.iter().map(|entry| (&*entry.order, entry.action, entry.payment.as_deref(), entry.returns.len())).collect();
        let gone = |id| (id, Action::Gone, None, 0);
        assert_eq!(report, [gone("kept"), gone("moved"), gone("held"), ("kept-3", Action::Cancelled, Some("pay-kept"), 1)]);
    }
}

#[test]
fn a_call_off_succeeds_only_if_all_that_was_to_be_refunded_is() {
    let info = |state: &str, fate: &str| {
        let items = json!([{ "sku": "gig", "paid": 2, "held": 0, "fate": fate }]);
        let info =
            json!({ "sku": "gig", "state": state, "units_left": 0, "units_total": 2, "units_spared": 0, "items": items, "detail": "" });
        serde_json::from_value::<holdfast_api::CallOffInfo>(info).unwrap()
    };
    let sku = serde_json::from_str(SKU).unwrap();
    for (wanted, state, is_done) in
        [("spare", "done", true), ("refund", "done", false), ("spare", "stuck", false), ("spare", "not_called_off", false)]
    {
        let items = Items::of_cluster(&info("undecided", wanted), &sku, &[]);
        assert_eq!(follow::verdict(&info(state, "spare"), &items).is_ok(), is_done, "{wanted}, {state}");
    }
}

#[tokio::test]
async fn the_report_has_the_cancels_that_the_cluster_has_made_during_the_run() {
    let refund = |order: &str, index: u64| {
        json!({ "order": order, "buyer": "ann", "payments": [format!("late-{order}")], "lines": [{ "sku": "gig", "quantity": 1 }],
                "index": index, "in_call_off": true })
    };
    let page = json!({ "refunds": [refund("successor", 12), refund("listed", 11), refund("earlier", 10)], "units_left": 0 });
    let client = client_of(Router::new().route("/v1/skus/gig/refunds", get(Json(page)))).await;
    let planned = [("listed", Action::Cancel), ("replaced", Action::Cancel), ("held", Action::Release)].map(|(id, action)| {
        let mut entry = Entry::new(id.into(), "ann".into(), None);
        (entry.action, entry.returns) = (action, vec![LineInfo::new("gig".to_owned(), 1)]);
        entry
    });
    let mut report = Report { sku: "gig".into(), orders: planned.into(), ..Report::default() };
    let mut end = holdfast_api::CallOffInfo::default();
    end.state = holdfast_api::CallOffState::Done;
    follow::note_outcomes(&client, &mut report, 10, Some(&end)).await.unwrap();
    let outcomes: Vec<_> = report.orders.iter().map(|entry| (&*entry.order, entry.action, entry.payment.as_deref())).collect();
    let expected = [
        ("listed", Action::Cancelled, Some("late-listed")),
        ("replaced", Action::Gone, None),
        ("held", Action::Released, None),
        ("successor", Action::Cancelled, Some("late-successor")),
    ];
    assert_eq!(outcomes, expected);
    assert_eq!((report.orders[0].returns.len(), report.orders[0].keeps.len()), (1, 0));
}
