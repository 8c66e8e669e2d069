//! New orders with seats and their retries: through the router, on the fast path and in batches.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use holdfast_node_listen::{FastPath, Parsed, in_memory as connect};
use serde_json::{Value, json as value};

use super::{SEATS, add_plan, best, body, chosen, held, order, taken, venue, with};
use crate::app::HttpLimits;
use crate::gate::Gate;
use crate::metrics::Metrics;
use crate::port::Port;
use crate::tests::fast::post;
use crate::tests::sales::{create, fields};
use crate::tests::wire::ask;
use crate::tests::{Shop, json};
use crate::{FastOrders, Front};

/// The ways to place an order.
#[derive(Clone, Copy, Debug)]
enum Way {
    Router,
    Fast,
    Batch,
}

const WAYS: [Way; 3] = [Way::Router, Way::Fast, Way::Batch];

impl Way {
    /// Places an order, and returns the JSON of the order or, if it is refused, of the problem.
    async fn place(self, shop: &Shop, key: &str, body: &str) -> Value {
        match self {
            Self::Router => shop.buy(key, body).await.body,
            Self::Fast => by_fast_path(shop, &post(key, "", body)).await,
            Self::Batch => {
                let orders = value!({ "orders": [with(serde_json::from_str(body).unwrap(), "idempotency_key", key)] });
                let answer = shop.api(json("POST", "/v1/orders/batch", &[], &orders.to_string())).await.body;
                answer["results"][0].as_object().unwrap().values().next().unwrap().clone()
            }
        }
    }

    /// Places an order that must be refused. Returns the problem's type and its JSON pointer, relative to the order.
    async fn refused(self, shop: &Shop, key: &str, lines: &[Value]) -> String {
        let problem = self.place(shop, key, &body(lines)).await;
        let kind = problem["type"].as_str().unwrap_or_else(|| panic!("{problem}")).rsplit(':').next().unwrap();
        let at = if matches!(self, Self::Batch) { "/orders/0" } else { "" };
        problem["pointer"].as_str().map_or_else(|| kind.to_owned(), |pointer| format!("{kind} {}", pointer.strip_prefix(at).unwrap()))
    }
}

async fn by_fast_path(shop: &Shop, request: &str) -> Value {
    let gate = Gate::new(Arc::clone(&shop.node), Metrics::new(), HttpLimits::default(), None);
    ask(&mut connect(Front::api(&gate), FastOrders::new(&gate)), request).await.body
}

#[tokio::test]
pub(in crate::tests) async fn every_answer_to_a_key_has_the_seats_that_the_order_got() {
    for (way, confirm) in WAYS.into_iter().flat_map(|way| [(way, false), (way, true)]) {
        let shop = venue().await;
        let body = value!({ "buyer": "ann", "lines": [best("tee", 1), best("hall", 2)], "confirm": confirm }).to_string();
        // Keep the order out of the order log, to prove that the first response does not read its seats from there.
        shop.node.publishes.store(false, Ordering::Relaxed);
        let first = way.place(&shop, "k", &body).await;
        shop.node.publish();
        assert_eq!(first["lines"], value!([best("tee", 1), chosen("hall", &taken(&shop, "hall").await)]), "not the order's seats: {way:?}");
        for again in WAYS {
            assert_eq!(again.place(&shop, "k", &body).await, first, "{way:?}, then {again:?}");
        }
    }
}

#[tokio::test]
async fn the_fast_path_takes_orders_with_wishes_and_their_steps() {
    let shop = venue().await;
    let line = with(chosen("train", &["B\"-2"]), "from", "Köln");
    let request = post("k", "", &body(std::slice::from_ref(&line)));
    let gate = Gate::new(Arc::clone(&shop.node), Metrics::new(), HttpLimits::default(), None);
    assert!(matches!(FastOrders::new(&gate).parse(request.as_bytes()), Parsed::Complete(..)));
    let (order, lines) = (by_fast_path(&shop, &request).await, value!([with(line, "to", "Essen")]));
    assert_eq!(order["lines"], lines);
    for (step, status) in [("extend", "held"), ("confirm", "confirmed"), ("cancel", "cancelled")] {
        let request = format!("POST /v1/orders/{}/{step} HTTP/1.1\r\nHost: localhost\r\n\r\n", order["id"].as_str().unwrap());
        assert_eq!(fields(&by_fast_path(&shop, &request).await, "status lines"), value!([status, lines]));
    }
    assert!(taken(&shop, "train").await.is_empty());
}

#[tokio::test]
async fn after_a_snapshot_the_seats_come_from_the_order_log_or_the_outcome_is_unknown() {
    for way in WAYS {
        let shop = venue().await;
        shop.node.skips_entries.store(true, Ordering::Relaxed);
        let found = way.place(&shop, "k", &body(&[best("hall", 3)])).await;
        assert_eq!(found["lines"][0]["seats"], value!(taken(&shop, "hall").await), "{way:?}");
        assert_eq!(shop.node.without_pages(way.refused(&shop, "k2", &[best("adult", 2)])).await, "outcome-unknown");
        shop.node.fill_in();
        assert_eq!(way.place(&shop, "k2", &body(&[best("adult", 2)])).await["lines"][0]["seats"], value!(taken(&shop, "floor").await));
    }
}

#[tokio::test]
async fn a_retry_may_spell_its_wishes_otherwise_but_not_change_them() {
    for way in WAYS {
        let shop = venue().await;
        let (hall, train) = (chosen("hall", &["A-1", "A-2"]), with(best("train", 2), "to", "Köln"));
        let first = way.place(&shop, "k", &body(&[hall.clone(), train.clone()])).await;
        for same in [
            vec![train.clone(), hall.clone()],
            vec![with(train.clone(), "from", "Bonn"), chosen("hall", &["A-2", "A-1"])],
            vec![chosen("hall", &["A-2"]), with(with(train.clone(), "to", "Ko\u{308}ln"), "apart", false), chosen("hall", &["A-1"])],
        ] {
            assert_eq!(way.place(&shop, "k", &body(&same)).await, first, "{way:?}: {same:?}");
        }
        for other in [
            [best("hall", 2), train.clone()],
            [chosen("hall", &["A-1", "A-3"]), train.clone()],
            [hall.clone(), best("train", 2)],
            [with(train.clone(), "apart", true), hall.clone()],
            [hall.clone(), with(train.clone(), "seats", first["lines"][1]["seats"].clone())],
        ] {
            assert_eq!(way.refused(&shop, "k", &other).await, "idempotency-key-reused", "{way:?}: {other:?}");
        }
        assert_eq!(taken(&shop, "hall").await, ["A-1", "A-2"]);
    }
}

#[tokio::test]
async fn a_wrong_wish_is_pointed_at_and_reaches_no_log() {
    let shop = venue().await;
    let (reached, train) = (shop.reached(), best("train", 1));
    let cases = [
        (vec![chosen("hall", &["A-1", "A-1"])], "malformed /lines/0/seats/1"),
        (vec![chosen("adult", &["A-1"]), chosen("child", &["A-1"])], "malformed /lines/1/seats/0"),
        (vec![best("tee", 1), chosen("hall", &["A-1", "A-9"])], "unknown-seat /lines/1/seats/1"),
        (vec![chosen("hall", &["A-1\u{1b}"])], "malformed /lines/0/seats/0"),
        (vec![with(chosen("hall", &["A-1"]), "quantity", 2)], "malformed /lines/0/seats"),
        (vec![with(best("hall", 1), "seats", value!([]))], "malformed /lines/0/seats"),
        (vec![chosen("hall", &["A-1"; 17])], "malformed /lines/0/seats"),
        (vec![with(chosen("hall", &["A-1"]), "apart", true)], "malformed /lines/0/apart"),
        (vec![with(best("hall", 17), "apart", true)], "malformed /lines/0/quantity"),
        (vec![with(with(train.clone(), "from", "Essen"), "to", "Bonn")], "malformed /lines/0/to"),
        (vec![with(train.clone(), "to", "Bonn")], "malformed /lines/0/to"),
        (vec![with(train.clone(), "from", "Ulm")], "unknown-stop /lines/0/from"),
        (vec![with(best("hall", 1), "to", "Bonn")], "unknown-stop /lines/0/to"),
        (vec![train.clone(), with(train.clone(), "to", "Köln")], "malformed /lines/1"),
        (vec![chosen("adult", &["A-1"]), best("child", 1)], "malformed /lines/1"),
        (vec![chosen("tee", &["A-1"])], "no-plan /lines/0/seats"),
        (vec![with(best("tee", 1), "apart", true)], "no-plan /lines/0/apart"),
        (vec![with(best("tee", 1), "from", "Bonn")], "no-plan /lines/0/from"),
    ];
    for (way, (lines, problem)) in WAYS.into_iter().flat_map(|way| cases.iter().map(move |case| (way, case))) {
        assert_eq!(way.refused(&shop, "k", lines).await, *problem, "{way:?}: {lines:?}");
    }
    assert_eq!(shop.reached(), reached);
    assert!(order(&shop, "k", &cases[0].0).await.body["detail"].as_str().unwrap().contains("A-1"));
    assert!(order(&shop, "k", &cases[9].0).await.body["detail"].as_str().unwrap().contains("from Essen to Bonn"));
    assert_eq!(Way::Batch.refused(&shop, "k", &[best("hall", 17)]).await, "malformed /lines");
}

#[tokio::test]
async fn a_party_that_cannot_be_seated_is_told_why() {
    for way in WAYS {
        let shop = venue().await;
        held(&shop, "first", &[chosen("adult", &["A-3"]), chosen("child", &["B\"-2"])]).await;
        let lines = [chosen("child", &["A-1"]), chosen("adult", &["A-4", "A-3"])];
        assert_eq!(way.refused(&shop, "k", &lines).await, "seat-taken /lines/1/seats/1");
        assert!(way.place(&shop, "k", &body(&lines)).await["detail"].as_str().unwrap().contains("A-3"));
        let split = way.place(&shop, "k", &body(&[best("adult", 2), best("child", 1)])).await;
        assert_eq!(fields(&split, "type status sku available"), value!(["urn:holdfast:problem:not-together", 409, "floor", 2]));
        assert_eq!(taken(&shop, "floor").await, ["A-3", "B\"-2"]);
        let apart = way.place(&shop, "k", &body(&[with(best("adult", 5), "apart", true)])).await;
        assert_eq!(apart["lines"], value!([chosen("adult", &["A-1", "A-2", "A-4", "B\"-1", "B\"-3"])]));
        held(&shop, "all", &[with(chosen("train", &SEATS), "from", "Köln")]).await;
        assert_eq!(way.refused(&shop, "k2", &[best("train", 1)]).await, "sold-out");
        assert_eq!(way.place(&shop, "k2", &body(&[with(best("train", 1), "to", "Köln")])).await["status"], "held");
    }
}

#[tokio::test]
async fn a_name_that_another_sku_has_by_now_leads_to_its_plan() {
    let shop = venue().await;
    let first = value!({ "buyer": "ann", "lines": [chosen("hall", &["A-1"])], "confirm": true });
    let id = shop.buy("k", &first.to_string()).await.body["id"].as_str().unwrap().to_owned();
    for call in ["close", "retire"] {
        assert_eq!(shop.admin(json("POST", &format!("/v1/skus/hall/{call}"), &[], "")).await.status, 200);
    }
    let plan = add_plan(&shop, &value!({ "rows": [{ "name": "Z", "seats": ["1"] }] })).await.body["id"].clone();
    shop.admin(create(&value!({ "sku": "hall", "plan": plan }))).await;
    assert_eq!(order(&shop, "k2", &[chosen("hall", &["Z-1"])]).await.body["lines"][0]["seats"], value!(["Z-1"]));
    assert_eq!(shop.neighbour().get(&format!("/v1/orders/{id}")).await.body["lines"], first["lines"]);
    assert_eq!(shop.node.inventory().gauges().maps, 3);
}
