//! Tests the client's calls about payments and refunds.

use holdfast_client::api::{
    ChangeChoices, ConfirmOrder, EventQuery, HonourOrder, LineOrder, LineSettings, OpenSku, OrderQuery, ProblemType, RefundSearch, Time,
    paths,
};
use holdfast_client::{ClientConfig, ClientError, Holdfast};
use serde_json::{Value, json};

use crate::script::{NOW_MS, Node, Step, answer, order, problem, stamped};
use crate::{client, config};

fn holdfast(node: &Node) -> Holdfast {
    client(&[node]).into()
}

fn refund(id: &str) -> Value {
    json!({ "id": id, "order": "o-1", "reason": "late_payment", "payments": ["p"], "whole_payment": true, "lines": [],
            "at": "2026-11-20T12:00:00.000Z", "index": 9 })
}

/// The target and the body of each request.
fn requests(node: &Node) -> Value {
    node.seen().iter().map(|seen| json!([seen.target, serde_json::from_slice::<Value>(&seen.body).ok()])).collect()
}

fn paid(units: u32) -> ConfirmOrder {
    let mut confirm = ConfirmOrder::paid_by("p");
    (confirm.if_units, confirm.reseat) = (Some(units), true);
    confirm
}

#[tokio::test]
async fn a_refused_payment_has_its_refund_alone_and_joined() {
    let refusal = json!({ "type": "urn:holdfast:problem:order-stale", "status": 412, "refund_required": true, "refund": refund("rf-1") });
    let node =
        Node::start([answer(412, &refusal.to_string()), answer(200, &json!({ "results": [{ "problem": refusal }] }).to_string())]).await;
    let holdfast = holdfast(&node);
    for gathered in [0, 1] {
        holdfast.client().gather(gathered);
        let failed = holdfast.orders().settle("o-1", &paid(3)).await.unwrap_err();
        assert!(failed.error.refund_required(), "{failed}");
        assert_eq!(serde_json::to_value(failed.refund).unwrap(), refund("rf-1"));
    }
    let joined = json!({ "confirms": [{ "id": "o-1", "payment": "p", "if_units": 3, "reseat": true }] });
    let single = json!({ "payment": "p", "if_units": 3, "reseat": true });
    assert_eq!(requests(&node), json!([["/v1/orders/o-1/confirm", single], [paths::ORDERS_CONFIRMS, joined]]));
}

#[tokio::test]
async fn no_refusal_is_final_while_the_same_payment_with_other_options_is_unanswered() {
    let node = Node::start([Step::Lose, stamped(ProblemType::HoldExpired, NOW_MS)]).await;
    let once = Holdfast::new(ClientConfig { retry_for: std::time::Duration::from_millis(100), ..config(&[&node]) }).unwrap();
    for confirm in [paid(1), ConfirmOrder::paid_by("p")] {
        let failed = once.orders().settle("o-1", &confirm).await.unwrap_err();
        assert!(matches!(failed.error, ClientError::Unknown { .. }) && failed.refund.is_none(), "{failed}");
    }
}

#[tokio::test]
async fn an_extension_names_its_time() {
    let node = Node::start([answer(200, &order("o-1").replace(r#""node""#, r#""expires_at":"1970-01-01T00:00:05.000Z","node""#))]).await;
    assert_eq!(holdfast(&node).orders().extend_until("o-1", Time(5_000)).await.unwrap().expires_at, Some(Time(5_000)));
    assert_eq!(requests(&node), json!([["/v1/orders/o-1/extend", { "until": "1970-01-01T00:00:05.000Z" }]]));
}

#[tokio::test]
async fn refunds_are_listed_and_followed_without_an_admin_address() {
    let page =
        |id: &str, next: Option<&str>| json!({ "refunds": [refund(id)], "next": next, "first_index": 1, "next_index": 10 }).to_string();
    let event = json!({ "index": 9, "position": 0, "at": "2026-11-20T12:00:00.000Z", "type": "refund-due", "refund": refund("rf-3") });
    let feed = answer(200, &format!("data: {event}\n\n"));
    let node = Node::start([answer(200, &page("rf-2", Some("9-0"))), answer(200, &page("rf-1", None)), feed]).await;
    let (holdfast, mut query) = (Holdfast::new(ClientConfig::with_api([&node.url])).unwrap(), RefundSearch::default());
    query.sku = Some("a&b".into());
    let listed = holdfast.refunds().list(query).collect().await.unwrap();
    assert_eq!(listed.iter().map(|refund| &refund.id).collect::<Vec<_>>(), ["rf-2", "rf-1"]);
    assert_eq!(holdfast.events(&EventQuery::default()).with_refunds().next().await.unwrap().refund().unwrap().id, "rf-3");
    let targets: Vec<_> = node.seen().into_iter().map(|seen| seen.target).collect();
    assert_eq!(targets, ["/v1/refunds?sku=a%26b", "/v1/refunds?sku=a%26b&cursor=9-0", "/v1/events?refunds=true"]);
}

#[tokio::test]
async fn honouring_choices_and_openings_send_their_bodies() {
    let node = Node::start([problem(ProblemType::Forbidden)]).await;
    let holdfast = holdfast(&node);
    holdfast.orders().honour("o-1", &HonourOrder::paid_by("p")).await.unwrap_err();
    holdfast.places().change_choices("pl", &ChangeChoices::new(["a", "b"])).await.unwrap_err();
    holdfast.skus().open_with("gig", OpenSku::end_call_off()).await.unwrap_err();
    holdfast.skus().open("gig").await.unwrap_err();
    let expected = json!([
        ["/v1/orders/o-1/honour", { "payment": "p" }],
        ["/v1/places/pl/choices", { "choices": ["a", "b"] }],
        ["/v1/skus/gig/open", { "end_call_off": true }],
        ["/v1/skus/gig/open", { "only_close": true }],
    ]);
    assert_eq!(requests(&node), expected);
}

#[tokio::test]
async fn the_beacon_drand_becomes_a_round_unless_buyers_have_joined_under_that_word() {
    let board = |joined: u32| {
        let draw = json!({ "draw_at": "2023-08-23T15:49:24.000Z", "commitment": "00", "beacon": "drand" });
        let board = json!({ "sku": "cap", "order": "draw", "state": "open", "ended": false, "joined": joined, "waiting": joined,
            "served": 0, "front": 0, "available": 1, "held": 0, "final": false, "max_quantity": 1, "max_places": 9, "index": 3,
            "aside": 0, "as_of_ms": 5, "draw": draw });
        answer(200, &board.to_string())
    };
    let mut settings = LineSettings::default();
    (settings.order, settings.draw_at, settings.beacon) = (LineOrder::Draw, Some(Time(1_692_805_764_000)), Some("drand".into()));
    let round = json!(["drand:quicknet:1000", "hex:96"]);
    for (before, sent) in [(problem(ProblemType::NoLine), round.clone()), (board(0), round), (board(1), json!(["drand", null]))] {
        let node = Node::start([before, board(0)]).await;
        holdfast(&node).lines().set("cap", &settings).await.unwrap();
        let body = &requests(&node)[1][1];
        assert_eq!(json!([body["beacon"], body["beacon_format"]]), sent);
    }
}

#[tokio::test]
async fn a_list_does_not_pass_over_lost_history() {
    let page = json!({ "orders": [], "refunds": [], "first_index": 1, "next_index": 10, "gaps": [{ "from": 3, "through": 4 }] });
    let node = Node::start([answer(200, &page.to_string()), answer(200, &page.to_string())]).await;
    let holdfast = Holdfast::from(client(&[&node]));
    let orders = holdfast.orders().list(OrderQuery::default()).collect().await.unwrap_err();
    let refunds = holdfast.refunds().list(RefundSearch::default()).collect().await.unwrap_err();
    assert!([orders, refunds].iter().all(|error| error.to_string().contains("history is lost")));
}
