//! Waiting lines: joining, waiting and leaving, and which callers may do so.

use std::sync::atomic::Ordering;
use std::time::Duration;

use axum::body::Body;
use holdfast_inventory::{Answer, LogIndex, Refusal, Stamp};
use holdfast_node_access::Mode;
use http::Request;
use serde_json::json as value;
use tokio::time::{Instant, sleep};

use super::guarded::{Guarded, step};
use super::{Reply, Shop, get, json, one};
use crate::Front;
use crate::app::HttpLimits;
use crate::gate::Gate;
use crate::limits::MAX_PLACE_POLLS;
use crate::metrics::Metrics;

pub(super) const LINE: &str = "/v1/skus/tee/line";

pub(super) fn join(buyer: &str) -> Request<Body> {
    json("POST", LINE, &[], &value!({ "buyer": buyer }).to_string())
}

fn leave(joined: &Reply) -> Request<Body> {
    json("DELETE", joined.header("location"), &[], "")
}

fn poll(joined: &Reply, wait_ms: u64) -> Request<Body> {
    get(&format!("{}?wait_ms={wait_ms}", joined.header("location")))
}

fn release(served: &Reply) -> Request<Body> {
    step(served.body["order"]["id"].as_str().unwrap(), "release")
}

async fn lined_up(stock: u64) -> Shop {
    let shop = Shop::selling(stock);
    assert_eq!(shop.admin(json("PUT", LINE, &[], r#"{"order":"arrival","max_quantity":2,"max_places":4}"#)).await.status, 200);
    shop
}

#[tokio::test]
async fn a_returned_unit_goes_to_the_next_who_still_waits() {
    let shop = lined_up(1).await;
    let [ann, bob, cy] = [shop.api(join("ann")).await, shop.api(join("bob")).await, shop.api(join("cy")).await];
    assert_eq!(
        value!([ann.status.as_u16(), ann.body["order"]["status"], cy.body["status"], cy.body["rank"]]),
        value!([202, "held", "waiting", 2])
    );
    assert_eq!(shop.api(join("bob")).await.body["id"], bob.body["id"]);
    let other = shop.api(json("POST", LINE, &[], r#"{"buyer":"bob","quantity":2}"#)).await;
    assert_eq!((other.problem(), &other.body["place"]), ("place-state", &bob.body["id"]));
    let direct = shop.buy("k", &one("dan")).await;
    assert_eq!((direct.problem(), &direct.body["waiting"]), ("in-line", &value!(2)));
    assert_eq!(shop.api(leave(&ann)).await.problem(), "place-state");
    assert_eq!(shop.api(leave(&bob)).await.body["status"], "left");

    shop.api(release(&ann)).await;
    assert_eq!(shop.api(poll(&cy, 0)).await.body["order"]["buyer"], "cy");
    assert_eq!(shop.api(join("bob")).await.body["ticket"], 3);
    assert_eq!(shop.api(join("dan")).await.problem(), "line-full");
    let board = shop.api(get(LINE)).await;
    assert_eq!(["joined", "waiting", "served", "front", "held"].map(|field| board.body[field].as_u64().unwrap()), [4, 1, 2, 3, 1]);
    assert_eq!((board.header("cache-control"), cy.header("cache-control")), ("public, max-age=1", "no-store"));

    let metrics = shop.get("/metrics").await.body;
    for series in [r#"holdfast_joins_total{outcome="joined"} 4"#, r#"holdfast_line_waiting_places{sku="tee"} 1"#, "holdfast_places 4"] {
        assert!(metrics.as_str().unwrap().contains(series), "{series}");
    }
}

#[tokio::test]
async fn an_ended_line_has_no_places_and_the_button_works_again() {
    let shop = lined_up(1).await;
    let ann = shop.api(json("POST", LINE, &[], r#"{"buyer":"ann","quantity":2}"#)).await;
    assert_eq!(shop.get("/v1/skus/tee/availability").await.body["waiting"], 1);
    assert_eq!(shop.admin(json("DELETE", LINE, &[], "")).await.body["ended"], true);
    assert_eq!(shop.get("/v1/skus/tee/availability").await.body.get("waiting"), None);
    assert_eq!(shop.api(poll(&ann, 0)).await.problem(), "unknown-place");
    assert_eq!(shop.api(join("bob")).await.problem(), "no-line");
    assert_eq!(shop.buy("k", &one("bob")).await.status, 201);
}

#[tokio::test]
async fn bad_requests_name_their_field_and_change_nothing() {
    let shop = Shop::selling(1);
    for (method, body, pointer) in [
        ("PUT", r#"{"order":"lottery"}"#, "/order"),
        ("PUT", r#"{"order":"arrival","beacon":"x"}"#, "/order"),
        ("PUT", r#"{"order":"arrival","per_second":0}"#, "/per_second"),
        ("PUT", r#"{"order":"arrival","max_quantity":17}"#, "/max_quantity"),
        ("PUT", r#"{"order":"arrival","max_places":4e9}"#, "/max_places"),
        ("PUT", r#"{"order":"arrival","offer_ttl_ms":1e15}"#, "/offer_ttl_ms"),
        ("PUT", r#"{"order":"draw"}"#, "/draw_at"),
        ("PUT", r#"{"order":"draw","draw_at":"2000-01-01T00:00:00Z","any_name":true}"#, "/draw_at"),
        ("PUT", r#"{"order":"draw","draw_at":"2030-01-01T00:00:00Z","beacon":""}"#, "/beacon"),
        ("PUT", r#"{"order":"draw","draw_at":"2030-01-01T00:00:00Z"}"#, "/any_name"),
        ("POST", r#"{"buyer":"a b"}"#, "/buyer"),
        ("POST", r#"{"buyer":"ann","quantity":0}"#, "/quantity"),
    ] {
        let reply = shop.admin(json(method, LINE, &[], body)).await;
        assert_eq!((reply.problem(), reply.body["pointer"].as_str()), ("malformed", Some(pointer)), "{body}");
    }
    for request in [join("ann"), get(LINE), json("DELETE", LINE, &[], ""), json("POST", &format!("{LINE}/draw"), &[], r#"{"beacon":"7"}"#)]
    {
        assert_eq!(shop.admin(request).await.problem(), "no-line");
    }
    assert_eq!(shop.get("/v1/places/x").await.problem(), "malformed");
    assert_eq!(shop.reached(), 0);
}

#[tokio::test(start_paused = true)]
async fn a_long_poll_ends_with_its_time_its_turn_or_the_node() {
    let shop = lined_up(1).await;
    let [ann, bob, cy] = [shop.api(join("ann")).await, shop.api(join("bob")).await, shop.api(join("cy")).await];
    assert_eq!(shop.api(poll(&bob, 30_001)).await.problem(), "malformed");
    let began = Instant::now();
    assert_eq!(shop.api(poll(&bob, 5_000)).await.body["status"], "waiting");
    let (served, stopped, ()) = tokio::join!(shop.api(poll(&bob, 30_000)), shop.api(poll(&cy, 30_000)), async {
        sleep(Duration::from_secs(1)).await;
        shop.api(release(&ann)).await;
        sleep(Duration::from_secs(1)).await;
        shop.node.stopping.cancel();
    });
    assert_eq!((served.body["status"].as_str(), stopped.problem(), began.elapsed().as_secs()), (Some("served"), "draining", 7));
}

#[tokio::test(start_paused = true)]
async fn long_polls_are_bounded_and_plain_reads_go_on() {
    let mut shop = lined_up(0).await;
    let gate = Gate::new(shop.node.clone(), Metrics::new(), HttpLimits::default(), None);
    shop.api = Front::api(&gate);
    gate.app().polls.forget_permits(MAX_PLACE_POLLS - 1);
    let ann = shop.api(join("ann")).await;
    let (last, beyond, plain) = tokio::join!(shop.api(poll(&ann, 99)), shop.api(poll(&ann, 99)), shop.api(poll(&ann, 0)));
    assert_eq!((last.status.as_u16(), beyond.problem(), plain.status.as_u16()), (200, "overloaded", 200));
    assert_eq!(shop.api(poll(&ann, 99)).await.status, 200);
}

#[tokio::test]
async fn a_node_that_is_cut_off_tells_nobody_to_keep_waiting() {
    let shop = lined_up(0).await;
    let ann = shop.api(join("ann")).await;
    shop.node.is_fresh.store(false, Ordering::Relaxed);
    shop.node.read_index_comes.store(false, Ordering::Relaxed);
    assert_eq!([shop.api(get(LINE)).await.problem(), shop.api(poll(&ann, 0)).await.problem()], ["stale"; 2]);
}

#[tokio::test]
async fn a_ticket_that_is_given_out_again_after_a_restore_has_another_id() {
    let (lost, restored) = (lined_up(0).await, lined_up(0).await);
    let (ann, bob) = (lost.api(join("ann")).await, restored.api(join("bob")).await);
    assert_eq!(ann.body["ticket"], bob.body["ticket"]);
    assert_eq!(restored.api(leave(&ann)).await.problem(), "unknown-place");
}

#[tokio::test(start_paused = true)]
async fn limits_stop_new_places_and_never_hide_an_existing_one() {
    let shop = lined_up(0).await;
    assert_eq!(shop.admin(json("PATCH", "/v1/limits", &[], r#"{"buyer":{"orders":1,"seconds":60}}"#)).await.status, 200);
    let ann = shop.api(join("ann")).await;
    let reached = shop.reached();
    assert!(ann.header("ratelimit").contains("r=0"));
    assert_eq!((&shop.api(join("ann")).await.body["id"], shop.reached()), (&ann.body["id"], reached));
    shop.api(leave(&ann)).await;
    assert_eq!(shop.api(join("ann")).await.problem(), "rate-limited");
    shop.node.overload();
    assert_eq!(shop.api(join("bob")).await.body["rule"], "delay");
}

#[tokio::test(start_paused = true)]
async fn a_token_is_good_for_its_own_place_and_cannot_confirm() {
    let door = Guarded::new(Mode::Keys);
    assert_eq!(
        door.admin(&door.operator, json("PUT", LINE, &[], r#"{"order":"draw","draw_at":"2030-01-01T00:00:00Z"}"#)).await.status,
        200
    );
    let (ann, bob, confirmed) = (door.token("ann"), door.token("bob"), || json("POST", LINE, &[], r#"{"buyer":"bob","confirm":true}"#));
    let joined = door.api(&ann, join("ann")).await;
    assert_eq!([door.api(&bob, join("ann")).await.problem(), door.api(&bob, confirmed()).await.problem()], ["forbidden"; 2]);
    assert_eq!(door.api(&door.seller, confirmed()).await.status, 202);
    assert_eq!([door.api(&bob, poll(&joined, 0)).await.problem(), door.api(&bob, leave(&joined)).await.problem()], ["unknown-place"; 2]);
    assert_eq!(door.api(&ann, poll(&joined, 10)).await.body["status"], "waiting");
    assert_eq!(door.api(&ann, leave(&joined)).await.body["status"], "left");
    door.admin(&door.operator, json("PATCH", "/v1/limits", &[], r#"{"standing":{"tee":2}}"#)).await;
    assert_eq!(door.api(&ann, join("ann")).await.body["rule"], "standing");
}

#[tokio::test]
async fn full_disks_hide_no_place() {
    let shop = lined_up(0).await;
    let ann = shop.api(join("ann")).await;
    let full = Answer::Refused { refusal: Refusal::Capacity { of_buyer: false }, index: LogIndex(9), stamp: Stamp(9) };
    shop.node.script.lock().unwrap().extend([full; 2]);
    assert_eq!(shop.api(join("ann")).await.body["id"], ann.body["id"]);
    assert_eq!(shop.api(join("bob")).await.problem(), "capacity");
}
