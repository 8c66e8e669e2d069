//! No endpoint of either listener ignores a parameter or a body: it acts on them or refuses the request.

use super::{Shop, get, json, one};
use crate::router::calls;
use crate::spec::Listener;

#[tokio::test]
async fn no_call_passes_over_a_parameter_or_a_body() {
    for call in calls() {
        let shop = Shop::selling(1);
        let path = call.path.replace("{sku}", "tee").replace("{id}", "x").replace("{node}", "1");
        let mut requests = vec![(format!("{path}?_=1&colour=red"), "", "query/colour")];
        if !call.has_body() {
            requests.push((path.clone(), r#"{"colour":"red"}"#, "/colour"));
            requests.push((path, "colour=red", ""));
        }
        for (target, body, pointer) in requests {
            let request = || json(call.method, &target, &[], body);
            let mut replies = vec![shop.admin(request()).await];
            if call.listener == Listener::Both {
                replies.push(shop.api(request()).await);
            }
            for reply in replies {
                assert_eq!((reply.problem(), &reply.body["pointer"]), ("malformed", &pointer.into()), "{} {reply:?}", call.id);
            }
        }
        assert_eq!(shop.reached(), 0, "{}", call.id);
    }
}

#[tokio::test]
async fn a_step_with_terms_that_it_does_not_know_changes_nothing() {
    let shop = Shop::selling(9);
    let held = shop.buy("k", &one("ann")).await;
    let path = held.header("location");
    let terms = shop.api(json("POST", &format!("{path}/extend"), &[], r#"{"hold_ttl_ms":86400000}"#)).await;
    assert_eq!((terms.problem(), &terms.body["pointer"]), ("malformed", &"/hold_ttl_ms".into()));
    assert_eq!(shop.api(get(path)).await.body["expires_at"], held.body["expires_at"]);
    let metrics = shop.get("/metrics").await;
    assert!(metrics.body.as_str().unwrap().contains("holdfast_transitions_total{outcome=\"malformed\"} 1"));
}

#[tokio::test]
async fn an_empty_list_is_refused_where_no_body_does_the_most() {
    let shop = Shop::selling(9);
    let order = shop.buy("k", &one("ann")).await.header("location").to_owned();
    let steps = ["release", "cancel"].map(|step| format!("{order}/{step}"));
    for path in steps.iter().map(String::as_str).chain(["/v1/skus/tee/retire", "/v1/access/keys/web/rotate", "/v1/cluster/leader"]) {
        for body in ["[]", " [ ]\n"] {
            let refused = shop.admin(json("POST", path, &[], body)).await;
            assert!(refused.problem() == "malformed" && refused.body["detail"].as_str().unwrap().contains("list"), "{path}: {refused:?}");
        }
    }
    assert_eq!(shop.get(&order).await.body["status"], "held");
}

#[tokio::test]
async fn a_cache_buster_and_a_body_that_says_nothing_do_no_harm() {
    let shop = Shop::selling(9);
    let order = json("POST", "/v1/orders?_=17", &[("idempotency-key", "k")], &one("ann"));
    let path = shop.api(order).await.header("location").to_owned();
    for (step, body) in [("extend", "{}"), ("confirm", "[]"), ("confirm", "\u{feff} { }\r\n"), ("cancel", "null")] {
        let reply = shop.api(json("POST", &format!("{path}/{step}?_=18"), &[], body)).await;
        assert_eq!(reply.status, 200, "{step} {body}: {reply:?}");
    }
    for path in ["/v1/skus?_=1", "/v1/orders?limit=1&_=2", "/v1/skus/tee/availability?_=3", "/readyz?_=4", "/v1/cluster?_"] {
        assert_eq!(shop.get(path).await.status, 200, "{path}");
    }
}

#[tokio::test]
async fn a_buyer_with_a_plus_sign_is_found_by_it() {
    let shop = Shop::selling(9);
    assert_eq!(shop.buy("k", &one("ann+tickets@example.org")).await.status, 201);
    for query in ["buyer=ann+tickets@example.org", "buyer=ann%2Btickets%40example.org"] {
        let reply = shop.api(get(&format!("/v1/orders?{query}"))).await;
        assert_eq!(reply.body["orders"][0]["buyer"], "ann+tickets@example.org", "{query}");
    }
}

#[tokio::test]
async fn numbers_marks_and_times_are_read_as_ordinary_tools_write_them() {
    let shop = Shop::selling(9);
    let order = format!("\u{feff}{}", one("ann").replace(":1}", ":2.0}"));
    assert_eq!(shop.buy("k", &order).await.body["lines"][0]["quantity"], 2);
    let sku = "\u{feff}{\"sku\":\"hat\",\"stock\":40.0,\"opens_at\":\"2027-10-31 02:30:00+01\"}";
    let made = shop.admin(json("POST", "/v1/skus", &[], sku)).await;
    assert_eq!((&made.body["stock"], &made.body["opens_at"]), (&40.into(), &"2027-10-31T01:30:00.000Z".into()), "{made:?}");
    let local = sku.replace("+01", "");
    let refused = shop.admin(json("POST", "/v1/skus", &[], &local)).await;
    assert_eq!((refused.problem(), &refused.body["pointer"]), ("malformed", &"/opens_at".into()));
    assert!(refused.body["detail"].as_str().unwrap().contains("no offset from UTC"), "{refused:?}");
    let adjust = json("POST", "/v1/skus/hat/adjustments", &[("idempotency-key", "k")], r#"{"delta":-1e1,"reason":"r"}"#);
    assert_eq!(shop.admin(adjust).await.body["stock"], 30);
    let batch = r#"{"orders":[{"idempotency_key":"k","buyer":"bob","lines":[{"sku":"tee","quantity":1.0}]}]}"#;
    let reply = shop.api(json("POST", "/v1/orders/batch", &[], &format!("\u{feff}{batch}"))).await;
    assert_eq!(reply.body["results"][0]["order"]["lines"][0]["quantity"], 1, "{reply:?}");
}
