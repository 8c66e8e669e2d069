//! Orders and their steps.

use std::sync::atomic::Ordering;

use holdfast_inventory::{Answer, LateConfirm, Millis, SettingsPatch};

use super::{Shop, get, json, one, order};
use crate::port::Port as _;

async fn step(shop: &Shop, id: &str, step: &str) -> super::Reply {
    shop.api(json("POST", &format!("/v1/orders/{id}/{step}"), &[], "")).await
}

fn id(reply: &super::Reply) -> String {
    reply.body["id"].as_str().unwrap().to_owned()
}

#[tokio::test]
async fn an_order_is_held_and_answered_with_location_and_stamp() {
    let shop = Shop::selling(10);
    let reply = shop.buy("k1", &one("ann")).await;
    assert_eq!(reply.status, 201);
    assert_eq!(reply.header("content-type"), "application/json");
    assert_eq!(reply.header("location"), format!("/v1/orders/{}", id(&reply)));
    assert_eq!(reply.header("holdfast-stamp"), "1000000000000");
    assert_eq!(reply.body["status"], "held");
    assert_eq!(reply.body["lines"][0]["quantity"], 1);
    assert_eq!(reply.body["created_at"], "2001-09-09T01:46:40.000Z");
    assert_eq!(reply.body["expires_at"], "2001-09-09T01:56:40.000Z");
    let read = shop.api(get(reply.header("location"))).await;
    assert_eq!(read.status, 200);
    assert_eq!(read.body["buyer"], "ann");
}

#[tokio::test]
pub(super) async fn an_order_is_read_where_its_entry_is_applied_and_nowhere_else() {
    let shop = Shop::selling(10);
    shop.node.publishes.store(false, Ordering::Relaxed);
    let made = shop.buy("k1", &one("ann")).await;
    shop.node.write_pages();
    let reply = shop.api(get(made.header("location"))).await;
    assert_eq!(reply.status, 503, "its entry is not applied");
    assert_eq!(reply.problem(), "stale");
    shop.node.publish();
    assert_eq!(shop.api(get(made.header("location"))).await.status, 200);
}

#[tokio::test]
async fn lines_of_one_sku_are_summed_and_confirm_buys_at_once() {
    let shop = Shop::selling(10);
    let body = r#"{"buyer":"\"q\\","lines":[{"sku":"tee","quantity":1},{"sku":"tee","quantity":1}],"confirm":true}"#;
    let reply = shop.buy("k1", body).await;
    assert_eq!((reply.status.as_u16(), &reply.body["status"]), (201, &"confirmed".into()));
    assert_eq!(reply.body["lines"].as_array().unwrap().len(), 1);
    assert_eq!(reply.body["lines"][0]["quantity"], 2);
    assert_eq!(reply.body["buyer"], "\"q\\");
    assert!(reply.body.get("expires_at").is_none());
}

#[tokio::test]
async fn a_repeated_key_gives_the_same_order_as_it_is_now() {
    let shop = Shop::selling(10);
    let first = shop.buy("k1", &one("ann")).await;
    assert!(first.headers.get("idempotency-replayed").is_none());
    assert_eq!(step(&shop, &id(&first), "confirm").await.status, 200);
    let again = shop.buy("\"k1\"", &one("ann")).await;
    assert_eq!(again.status, 201);
    assert_eq!(again.header("idempotency-replayed"), "true");
    assert_eq!((id(&again), &again.body["index"]), (id(&first), &first.body["index"]));
    assert_eq!(again.body["status"], "confirmed");
    let other = shop.buy("k1", &one("ann").replace(":1}", ":2}")).await;
    assert_eq!((other.status.as_u16(), other.problem()), (422, "idempotency-key-reused"));
}

#[tokio::test]
async fn one_purchase_that_a_retry_writes_differently_is_one_order() {
    let shop = Shop::selling(10);
    shop.node.create("hat", 10, SettingsPatch::default());
    let order = |lines: &str, more: &str| format!(r#"{{"buyer":"ann"{more},"lines":[{lines}]}}"#);
    let (tee, hat) = (r#"{"sku":"tee","quantity":2}"#, r#"{"sku":"hat","quantity":1}"#);
    let first = shop.buy("k", &order(&format!("{tee},{hat}"), "")).await;
    let halves = r#"{"sku":"tee","quantity":1},{"quantity":1.0,"sku":"hat"},{"sku":"tee","quantity":1}"#;
    let reversed = format!("{hat},{tee}");
    let defaults = [r#","confirm":false"#, r#","hold_ttl_ms":600000,"metadata":{}"#].map(|defaults| order(&reversed, defaults));
    for same in [order(&reversed, ""), order(halves, "")].into_iter().chain(defaults) {
        let again = shop.buy("k", &same).await;
        assert_eq!((again.status.as_u16(), id(&again)), (201, id(&first)), "{same}");
        assert_eq!((again.header("idempotency-replayed"), &again.body["lines"]), ("true", &first.body["lines"]));
        let keyed = same.replacen('{', r#"{"idempotency_key":"k","#, 1);
        let batch = shop.api(json("POST", "/v1/orders/batch", &[], &format!(r#"{{"orders":[{keyed}]}}"#))).await;
        assert_eq!(batch.body["results"][0]["order"]["id"], first.body["id"], "{same}: {batch:?}");
    }
    let more = hat.replace(":1}", ":2}");
    let longer = order(&reversed, r#","hold_ttl_ms":599999"#);
    for other in [longer, order(&reversed, r#","confirm":true"#), order(&format!("{more},{tee}"), ""), order(tee, "")] {
        assert_eq!(shop.buy("k", &other).await.problem(), "idempotency-key-reused", "{other}");
    }
    assert_eq!(shop.get("/v1/skus/hat").await.body["held"], 1);
}

#[tokio::test]
async fn each_step_answers_again_in_the_same_state() {
    let shop = Shop::selling(10);
    let held = id(&shop.buy("k1", &one("ann")).await);
    let longer = step(&shop, &held, "extend").await;
    assert_eq!((longer.status.as_u16(), &longer.body["status"]), (200, &"held".into()));
    for _ in 0..2 {
        let reply = step(&shop, &held, "confirm").await;
        assert_eq!((reply.status.as_u16(), &reply.body["status"]), (200, &"confirmed".into()));
        assert_eq!(reply.body["lines"][0]["sku"], "tee");
    }
    let refused = step(&shop, &held, "release").await;
    assert_eq!((refused.problem(), &refused.body["order_status"]), ("order-state", &"confirmed".into()));
    for _ in 0..2 {
        let reply = step(&shop, &held, "cancel").await;
        assert_eq!((reply.status.as_u16(), &reply.body["status"]), (200, &"cancelled".into()));
    }
    let other = id(&shop.buy("k2", &one("bob")).await);
    for _ in 0..2 {
        assert_eq!(step(&shop, &other, "release").await.body["status"], "released");
    }
    let reply = shop.api(get(&format!("/v1/orders/{other}"))).await;
    assert_eq!(reply.body["status"], "released");
}

#[tokio::test]
async fn a_late_confirm_asks_for_the_money_back_or_takes_the_units_again() {
    let shop = Shop::selling(10);
    let patch = SettingsPatch { hold_ttl: Some(Millis(1_000)), late_confirm: Some(LateConfirm::Reacquire), ..SettingsPatch::default() };
    shop.node.create("again", 1, patch);
    let refused = id(&shop.buy("k1", &one("ann")).await);
    let taken = id(&shop.buy("k2", &one("ann").replace("tee", "again")).await);
    shop.node.pass(600_000);
    let reply = step(&shop, &refused, "confirm").await;
    assert_eq!((reply.status.as_u16(), reply.problem()), (409, "hold-expired"));
    assert_eq!(reply.body["refund_required"], true);
    let reply = step(&shop, &taken, "confirm").await;
    assert_eq!((reply.status.as_u16(), &reply.body["status"]), (200, &"confirmed".into()), "{reply:?}");
}

#[tokio::test]
async fn an_order_that_the_state_has_forgotten_is_answered_from_its_history() {
    let shop = Shop::selling(10);
    let [expired, released, confirmed] = ["k1", "k2", "k3"].map(|key| (key, one(key)));
    let expired = id(&shop.buy(expired.0, &expired.1).await);
    let released = id(&shop.buy(released.0, &released.1).await);
    let confirmed = id(&shop.buy(confirmed.0, &confirmed.1).await);
    assert_eq!(step(&shop, &released, "release").await.status, 200);
    assert_eq!(step(&shop, &confirmed, "confirm").await.status, 200);
    for _ in 0..4 {
        shop.node.pass(30 * 86_400_000);
    }
    assert_eq!(shop.node.inventory().gauges().orders, 0, "the state knows them: this test shows nothing");
    let late = step(&shop, &expired, "confirm").await;
    assert_eq!((late.status.as_u16(), late.problem(), &late.body["refund_required"]), (409, "hold-expired", &true.into()));
    assert_eq!(step(&shop, &expired, "extend").await.body["refund_required"], false);
    for (order, same, status) in [(&released, "release", "released"), (&confirmed, "confirm", "confirmed")] {
        let again = step(&shop, order, same).await;
        assert_eq!((again.status.as_u16(), &again.body["status"]), (200, &status.into()));
        let other = step(&shop, order, "extend").await;
        assert_eq!((other.problem(), &other.body["order_status"]), ("order-state", &status.into()));
    }
    assert_eq!(step(&shop, &confirmed, "cancel").await.problem(), "unknown-order", "too old to cancel");
}

#[tokio::test]
async fn refusals_of_the_log_have_their_extensions() {
    let shop = Shop::selling(3);
    assert_eq!(shop.buy("k1", &one("ann").replace(":1}", ":2}")).await.status, 201);
    let limit = shop.buy("k2", &one("ann")).await;
    assert_eq!((limit.status.as_u16(), limit.problem()), (409, "buyer-limit"));
    assert_eq!((&limit.body["limit"], &limit.body["bought"], &limit.body["sku"]), (&2.into(), &2.into(), &"tee".into()));
    let few = shop.buy("k3", &one("bob").replace(":1}", ":2}")).await;
    assert_eq!((few.problem(), &few.body["available"]), ("insufficient-stock", &1.into()));
    assert_eq!(shop.buy("k4", &one("bob")).await.status, 201);
    let out = shop.buy("k5", &one("cat")).await;
    assert_eq!((out.status.as_u16(), out.problem(), &out.body["final"]), (409, "sold-out", &false.into()));
    assert!(out.body["index"].is_u64());
    assert!(out.headers.get("retry-after").is_none(), "sold out invites no retry");
    assert_eq!(out.header("holdfast-stamp"), "1000000000000");
}

#[tokio::test]
async fn every_no_of_the_desk_is_a_problem_with_a_wait() {
    for (answer, status, name) in [
        (Answer::KeyInProgress, 409, "key-in-progress"),
        (Answer::Overloaded, 503, "overloaded"),
        (Answer::Draining, 503, "draining"),
        (Answer::Stale, 503, "stale"),
        (Answer::NoLeader, 503, "no-leader"),
        (Answer::OutcomeUnknown, 503, "outcome-unknown"),
    ] {
        let shop = Shop::selling(1);
        shop.node.script.lock().unwrap().push_back(answer);
        let reply = shop.buy("k", &one("ann")).await;
        assert_eq!((reply.status.as_u16(), reply.problem()), (status, name));
        let wait: u64 = reply.header("retry-after").parse().unwrap();
        assert!((1..=60).contains(&wait), "{reply:?}");
        assert!(reply.body["retry_after_ms"].is_u64());
    }
}

#[tokio::test]
async fn apply_before_reaches_the_log() {
    let shop = Shop::selling(1);
    let request = json("POST", "/v1/orders", &[("idempotency-key", "k"), ("apply-before", "1000000000000")], &one("ann"));
    let reply = shop.api(request).await;
    assert_eq!((reply.status.as_u16(), reply.problem()), (503, "overloaded"));
}

#[tokio::test]
async fn a_callers_wrong_clock_is_named_and_is_no_overload() {
    let shop = Shop::selling(9);
    let held = id(&shop.buy("k", &one("ann")).await);
    let seconds = &[("idempotency-key", "k2"), ("apply-before", "1000000002")];
    let batch = format!(r#"{{"orders":[{}]}}"#, one("bob").replacen('{', r#"{"idempotency_key":"k3","#, 1));
    let single = shop.api(json("POST", "/v1/orders", seconds, &one("bob"))).await.body;
    let step = shop.api(json("POST", &format!("/v1/orders/{held}/confirm"), seconds, "")).await.body;
    let many = shop.api(json("POST", "/v1/orders/batch", seconds, &batch)).await.body["results"][0]["problem"].clone();
    for problem in [single, step, many] {
        assert_eq!((&problem["type"], &problem["status"]), (&"urn:holdfast:problem:overloaded".into(), &503.into()));
        let detail = problem["detail"].as_str().unwrap();
        assert!(detail.contains("1970-01-12T13:46:40.002Z") && detail.contains("2001-09-09T01:46:40.000Z"), "{detail}");
        assert_eq!(problem["pointer"], "header/apply-before");
    }
    let again = json("POST", "/v1/orders", &[("idempotency-key", "k"), ("apply-before", "1000000002")], &one("ann"));
    assert_eq!(shop.api(again).await.status, 201, "the key's order is found whatever the clock says");
    let metrics = shop.get("/metrics").await;
    let metrics = metrics.body.as_str().unwrap();
    let counts_overload = |line: &str| line.contains("\"overloaded\"") && !line.ends_with(" 0");
    assert!(
        metrics.contains("holdfast_problems_total{type=\"apply-before-passed\"} 3") && !metrics.lines().any(counts_overload),
        "{metrics}"
    );
}

#[tokio::test]
async fn an_unknown_order_is_not_a_malformed_one() {
    let shop = Shop::selling(1);
    let known = id(&shop.buy("k", &one("ann")).await);
    let forged = known.replace(&known[25..], if known.ends_with('0') { "1" } else { "0" });
    for path in [format!("/v1/orders/{forged}"), "/v1/orders/7".into(), "/v1/orders/%ff".into()] {
        let reply = shop.api(get(&path)).await;
        assert_eq!((reply.status.as_u16(), reply.problem()), (400, "malformed"), "{path}");
    }
    let before = shop.reached();
    assert_eq!(step(&shop, &forged, "confirm").await.problem(), "malformed");
    assert_eq!(shop.reached(), before, "a forged id reaches nobody");
}

#[tokio::test]
async fn orders_are_listed_in_pages_newest_first() {
    let shop = Shop::selling(100);
    for n in 0..5 {
        assert_eq!(shop.buy(&format!("k{n}"), &one(if n % 2 == 0 { "ann" } else { "bob" })).await.status, if n == 4 { 409 } else { 201 });
    }
    let page = shop.api(get("/v1/orders?buyer=ann&limit=1")).await;
    assert_eq!(page.status, 200);
    assert_eq!(page.body["orders"].as_array().unwrap().len(), 1);
    let link = page.header("link");
    let next = link.strip_prefix('<').unwrap().split('>').next().unwrap();
    let rest = shop.api(get(next)).await;
    let (newer, older) = (&page.body["orders"][0], &rest.body["orders"][0]);
    assert!(newer["index"].is_u64() && newer["id"].as_str() > older["id"].as_str(), "{page:?} {rest:?}");
    let all = shop.get("/v1/orders?status=held&sku=tee").await;
    assert_eq!(all.body["orders"].as_array().unwrap().len(), 4);
    assert_eq!(shop.api(get("/v1/orders")).await.problem(), "malformed");
    for bad in ["/v1/orders?limit=0", "/v1/orders?limit=1001", "/v1/orders?cursor=x", "/v1/orders?colour=red", "/v1/orders?status=paid"] {
        assert_eq!(shop.get(bad).await.problem(), "malformed", "{bad}");
    }
    assert_eq!(shop.get("/v1/orders?sku=nobody").await.problem(), "unknown-sku");
}

#[tokio::test]
async fn the_admin_listener_sells_too() {
    let shop = Shop::selling(1);
    assert_eq!(shop.admin(order("k", &one("ann"))).await.status, 201);
}
