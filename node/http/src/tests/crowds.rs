//! Many concurrent reads of one SKU. The tests count how often the node builds the response, and measure how long readers wait.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::join_all;
use holdfast_node_access::Mode;
use holdfast_node_listen::{FastPath, Parsed};
use http_body_util::BodyExt as _;
use serde_json::{Value, json as value};
use tokio::time::{Instant, sleep};
use tower::ServiceExt as _;

use super::fake::Fake;
use super::guarded::{Guarded, signed};
use super::sales::{basket, buy, create, fields};
use super::{Shop, get, json, one, order, with_host};
use crate::app::HttpLimits;
use crate::gate::Gate;
use crate::limits::{LARGE_ANSWER_BYTES_PER_SECOND, MAX_INLINE_SKUS, READ_BURST, READ_WAIT};
use crate::metrics::Metrics;
use crate::port::{Port, Work};
use crate::{FastOrders, Front, openapi_document};

const CROWD: usize = 100;
const DAY: &str = "/v1/skus/day/availability";
const LINE: &str = "/v1/skus/drop/line";

type Node = Arc<Gate<Arc<Fake>>>;

/// Creates two sales of many SKUs: `day` is a train with two seats, and `drop` has a waiting line. Returns the shop and its gate.
async fn large_sales() -> (Shop, Node) {
    let mut shop = Shop::selling(9);
    let plan = value!({ "rows": [{ "name": "A", "seats": ["1", "2"] }] });
    let plan = shop.admin(json("POST", "/v1/plans", &[], &plan.to_string())).await.body["id"].clone();
    let mut skus = vec![value!({ "sku": "day", "kind": "sale", "plan": plan, "stops": ["A", "B", "C"] })];
    skus.push(value!({ "sku": "drop", "kind": "sale", "per_buyer_limit": 1 }));
    for number in 0..=MAX_INLINE_SKUS {
        skus.push(value!({ "sku": format!("fare-{number}"), "sale": "day" }));
        skus.push(value!({ "sku": format!("size-{number}"), "sale": "drop", "stock": 1 }));
    }
    for sku in skus {
        let created = shop.admin(create(&sku)).await;
        assert_eq!(created.status, 201, "{created:?}");
    }
    assert_eq!(shop.admin(json("PUT", LINE, &[], r#"{"order":"arrival"}"#)).await.status, 200);
    let gate = Gate::new(shop.node.clone(), Metrics::new(), HttpLimits::default(), None);
    shop.api = Front::api(&gate);
    (shop, gate)
}

/// Sends `CROWD` concurrent reads of `paths`, and returns the response bodies. To make the reads overlap, it keeps the node from building a
/// response for `sku` until all reads have arrived and `meanwhile` has run.
async fn crowd(shop: &Shop, gate: &Node, sku: &str, paths: &[&str], meanwhile: impl Future) -> Vec<Bytes> {
    let sku = shop.node.inventory().sku_id(sku).unwrap();
    let taken = gate.app().builds.lane().turn(sku).await;
    let read = async |path: &&str| {
        let answer = shop.api.clone().oneshot(with_host(get(path))).await.unwrap();
        assert_eq!(answer.status(), 200, "{path}");
        answer.into_body().frame().await.unwrap().unwrap().into_data().unwrap()
    };
    let open = async {
        // Tokio's paused clock advances only when all tasks are idle, so this sleep ends once every reader waits.
        sleep(Duration::from_millis(1)).await;
        meanwhile.await;
        drop(taken);
    };
    tokio::join!(join_all(paths.iter().cycle().take(CROWD).map(read)), open).0
}

/// Counts how many responses were built. Readers that share a response get the same buffer, so this counts distinct addresses.
fn builds(bodies: &[Bytes]) -> usize {
    bodies.iter().map(|body| body.as_ptr()).collect::<BTreeSet<_>>().len()
}

fn parsed(body: &Bytes) -> Value {
    serde_json::from_slice(body).unwrap()
}

#[tokio::test(start_paused = true)]
async fn a_crowd_costs_one_build_for_each_question_whatever_its_spelling() {
    let (shop, gate) = large_sales().await;
    let spellings = [DAY, "/v1/skus/d%61y/availability?_=1", "/v1/skus/day/availability?consistency=linearizable"];
    let journeys = [DAY, "/v1/skus/day/availability?to=B", "/v1/skus/day/availability?from=B"];
    let rolls = ["/v1/skus/drop/line/roll", "/v1/skus/drop/line/roll?from=0", "/v1/skus/drop/line/roll?from=1", LINE];
    for (sku, paths, expected) in [("day", &spellings[..], 1), ("day", &journeys, 3), ("drop", &[LINE], 1), ("drop", &rolls, 3)] {
        assert_eq!(builds(&crowd(&shop, &gate, sku, paths, async {}).await), expected, "{paths:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn the_readers_of_a_small_sale_share_their_answer_if_it_has_a_train() {
    let (shop, gate) = large_sales().await;
    let plan = shop.get("/v1/skus/day").await.body["seating"]["plan"].clone();
    for sku in [
        value!({ "sku": "trains", "kind": "sale" }),
        value!({ "sku": "train", "sale": "trains", "plan": plan, "stops": ["A", "B", "C"] }),
        value!({ "sku": "express", "kind": "sale", "plan": plan, "stops": ["A", "B", "C"] }),
        value!({ "sku": "fare", "sale": "express" }),
        value!({ "sku": "halls", "kind": "sale" }),
        value!({ "sku": "hall", "sale": "halls", "plan": plan }),
    ] {
        let created = shop.admin(create(&sku)).await;
        assert_eq!(created.status, 201, "{created:?}");
    }
    for (sale, expected) in [("trains", 1), ("express", 1), ("halls", CROWD)] {
        let paths = ["", "?consistency=linearizable"].map(|query| format!("/v1/skus/{sale}/availability{query}"));
        let bodies = crowd(&shop, &gate, sale, &[&paths[0], &paths[1]], async {}).await;
        assert_eq!((builds(&bodies), &parsed(&bodies[0])["skus"][0]["available"]), (expected, &value!(2)), "{sale}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_shared_answer_has_every_earlier_order_and_the_journey_of_its_reader() {
    let (shop, gate) = large_sales().await;
    assert_eq!(shop.api(get(DAY)).await.body["available"], 2);
    let mut wanted = basket("ann", &[("fare-0", 1)]);
    wanted["lines"][0]["to"] = "B".into();
    let (wanted, paths) = (wanted.to_string(), ["/v1/skus/day/availability?to=B", "/v1/skus/day/availability?from=B"]);
    let bodies = crowd(&shop, &gate, "day", &paths, shop.buy("k", &wanted)).await;
    for (body, expected) in bodies.iter().zip([value!(["A", "B", 1, 1]), value!(["B", "C", 2, 0])].iter().cycle()) {
        let sale = parsed(body);
        assert_eq!((&fields(&sale, "from to available held"), &sale["skus"][3]["available"]), (expected, &expected[2]));
    }
    let (sale, alone) = (shop.api(get(DAY)).await, shop.api(get("/v1/skus/fare-3/availability")).await.body);
    let names = "sku available held sold_out final state seating";
    assert_eq!(fields(&sale.body["skus"][3], names), fields(&alone, names), "the excerpt agrees with the state");
    assert_eq!((sale.header("cache-control"), sale.header("holdfast-stamp")), ("max-age=1", &*sale.body["as_of_ms"].to_string()));
    assert_eq!(shop.api(get("/v1/skus/day/availability?consistency=linearizable")).await.header("cache-control"), "no-store");
    assert_eq!(shop.api(get("/v1/skus/drop/availability")).await.body["waiting"], 0);
}

#[tokio::test]
async fn a_large_sale_is_sold_out_only_by_fresh_state() {
    let (shop, _) = large_sales().await;
    assert_eq!(buy(&shop, "ann", &[("fare-0", 2)]).await.status, 201);
    shop.node.is_fresh.store(false, Ordering::Relaxed);
    shop.node.read_index_comes.store(false, Ordering::Relaxed);
    assert_eq!(shop.api(get(DAY)).await.problem(), "stale");
    shop.node.read_index_comes.store(true, Ordering::Relaxed);
    let current = shop.api(get(DAY)).await;
    assert_eq!((&current.body["sold_out"], current.header("cache-control")), (&value!(true), "no-store"));
}

#[tokio::test]
async fn only_cheap_reads_take_the_fast_path() {
    let fast = FastOrders::new(&large_sales().await.1);
    let is_fast = |sku| {
        matches!(
            fast.parse(format!("GET /v1/skus/{sku}/availability HTTP/1.1\r\nHost: localhost\r\n\r\n").as_bytes()),
            Parsed::Complete(..)
        )
    };
    assert_eq!(["tee", "size-0", "drop", "day", "fare-0"].map(is_fast), [true, true, false, false, false]);
}

#[tokio::test]
async fn a_node_that_is_behind_sheds_costly_reads_and_still_sells() {
    let (shop, _) = large_sales().await;
    shop.node.shed.lock().unwrap().push(Work::Read);
    for path in [DAY, "/v1/skus/drop/line/roll", "/v1/orders?buyer=ann"] {
        assert_eq!(shop.api(get(path)).await.body["rule"], "delay", "{path}");
    }
    for path in ["/v1/skus/fare-0/availability", "/v1/skus/day/map", LINE] {
        assert_eq!(shop.api(get(path)).await.status, 200, "{path}");
    }
    assert_eq!(shop.buy("k", &one("ann")).await.status, 201);
    assert_eq!(shop.get("/v1/orders").await.status, 200);
}

#[tokio::test(start_paused = true)]
async fn the_lists_of_tokens_wait_in_a_lane_and_those_of_keys_do_not() {
    let guarded = Guarded::new(Mode::Keys);
    let gate = Gate::new(guarded.shop.node.clone(), Metrics::new(), HttpLimits::default(), Some(guarded.root.clone()));
    let ask = async |key: &str, request| super::call(Front::api(&gate), with_host(signed(request, key))).await;
    let (ann, _taken, began) = (guarded.token("ann"), gate.app().lists.turn("ann").await, Instant::now());
    assert_eq!(ask(&ann, order("k", &one("ann"))).await.status, 201);
    assert_eq!(ask(&guarded.seller, get("/v1/orders?buyer=ann")).await.status, 200);
    assert_eq!(ask(&guarded.token("bob"), get("/v1/orders")).await.status, 200);
    assert_eq!(began.elapsed(), Duration::ZERO);
    for path in ["/v1/orders", "/v1/me/skus/tee"] {
        assert_eq!(ask(&ann, get(path)).await.problem(), "overloaded");
    }
    assert_eq!(began.elapsed(), 2 * READ_WAIT);
}

#[tokio::test(start_paused = true)]
async fn large_answers_are_paced_and_then_refused_while_everything_else_is_served() {
    let (shop, began) = (Shop::selling(9), Instant::now());
    let each = Duration::from_secs_f64(openapi_document().len() as f64 / f64::from(LARGE_ANSWER_BYTES_PER_SECOND));
    let fit = usize::try_from((READ_WAIT + READ_BURST).as_nanos() / each.as_nanos()).unwrap() + 1;
    let read = async || shop.api.clone().oneshot(with_host(get("/openapi.json"))).await.unwrap().status();
    let others = async {
        sleep(Duration::from_millis(1)).await;
        assert_eq!(shop.buy("k", &one("ann")).await.status, 201);
        assert_eq!(shop.api(get("/v1/skus/tee/availability")).await.status, 200);
        assert_eq!(shop.raw(get("/openapi.json")).await.status(), 200, "the admin listener has its own rate");
        began.elapsed()
    };
    let (statuses, waited) = tokio::join!(join_all((0..fit + 5).map(|_| read())), others);
    let count = |status: u16| statuses.iter().filter(|one| **one == status).count();
    assert_eq!((count(200), count(503), waited), (fit, 5, Duration::from_millis(1)));
    assert!(began.elapsed() + each >= READ_WAIT);
}
