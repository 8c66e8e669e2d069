//! Which callers may make which calls, in each of the access modes `open`, `observe` and `keys`.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use axum::body::Body;
use futures_util::StreamExt as _;
use holdfast_node_access::{KeyName, Mode};
use holdfast_node_listen::{FastPath as _, Parsed};
use http::Request;

use super::fake::START;
use super::guarded::{Guarded, signed, step};
use super::roles::TABLE;
use super::{Shop, get, json, one, order};
use crate::FastOrders;
use crate::app::HttpLimits;
use crate::gate::Gate;
use crate::limits::MAX_STREAMS_OF_BUYER;
use crate::metrics::Metrics;
use crate::router::calls;
use crate::spec::{Call, Listener};

fn request(call: &Call) -> Request<Body> {
    let path = call.path.replace("{sku}", "tee").replace("{id}", "x").replace("{node}", "1").replace("{name}", "nobody");
    // A door key may only search.
    let query = if call.id == "listOrders" { "?buyer=ann" } else { "" };
    json(call.method, &(path + query), &[], "")
}

#[tokio::test]
async fn in_mode_keys_each_call_is_for_the_roles_of_the_table() {
    assert_eq!(TABLE.len(), calls().count());
    for call in calls() {
        let (_, allowed) = TABLE.iter().find(|(id, _)| *id == call.id).expect("the table has every call");
        let mut guarded = Guarded::new(Mode::Keys);
        // One of the calls streams the change feed until the node stops. Signal the stop now, so that its response ends.
        guarded.shop.node.stopping.cancel();
        let (token, merchant) = (guarded.token("ann"), guarded.merchant());
        let backups = guarded.add_key("nightly", holdfast_node_access::Role::Backup);
        let door = guarded.add_key("gate", holdfast_node_access::Role::Door);
        for (who, key) in [
            ('n', ""),
            ('b', &token),
            ('s', &guarded.seller),
            ('v', &guarded.viewer),
            ('m', &merchant),
            ('d', &door),
            ('k', &backups),
            ('o', &guarded.operator),
        ] {
            let mut replies = vec![guarded.admin(key, request(call)).await];
            if call.listener == Listener::Both {
                replies.push(guarded.api(key, request(call)).await);
            }
            for reply in replies {
                let status = reply.status.as_u16();
                let expected = match who {
                    _ if allowed.contains(who) => 0,
                    'n' => 401,
                    _ => 403,
                };
                assert_eq!(if [401, 403].contains(&status) { status } else { 0 }, expected, "{} by {who}: {reply:?}", call.id);
                if status == 401 {
                    assert_eq!((reply.problem(), reply.header("www-authenticate")), ("unauthorized", "Bearer"));
                }
                assert!(!(expected > 0 && reply.headers.contains_key("holdfast-stamp")), "earlier attempts stay open");
            }
        }
    }
}

#[tokio::test]
async fn in_mode_open_no_key_is_looked_at() {
    let (guarded, plain) = (Guarded::new(Mode::Open), Shop::selling(9));
    for key in ["", "nonsense"] {
        for request in
            [order("k", &one("ann")), get("/v1/skus/tee/audit"), get("/v1/orders/x"), json("POST", "/v1/skus/tee/close", &[], "")]
        {
            let (method, uri) = (request.method().clone(), request.uri().clone());
            let reply = guarded.admin(key, request).await;
            assert!(![401, 403].contains(&reply.status.as_u16()), "{method} {uri}: {reply:?}");
        }
    }
    let basic = |request| signed(request, "x");
    assert_eq!(plain.buy("k", &one("ann")).await.status, 201);
    assert_eq!(plain.api(basic(order("l", &one("ann")))).await.status, 201);
    assert!(guarded.admin("", get("/v1/access/log")).await.body["acts"].as_array().unwrap().iter().all(|act| act["who"] == "elsewhere"));
}

#[tokio::test]
async fn a_buyer_has_their_own_orders_and_no_others() {
    let guarded = Guarded::new(Mode::Keys);
    let (ann, bob) = (guarded.token("ann"), guarded.token("bob"));
    let bought = guarded.api(&ann, order("k", &one("ann"))).await;
    assert_eq!(bought.status, 201, "{bought:?}");
    let id = bought.body["id"].as_str().unwrap().to_owned();
    let path = format!("/v1/orders/{id}");
    assert_eq!(guarded.api(&ann, get(&path)).await.status, 200);
    assert_eq!(guarded.api(&ann, step(&id, "extend")).await.status, 200);

    // Bob gets the same responses for Ann's order as for an order that does not exist.
    let (last, shop) = (id.len() - 1, &guarded.shop);
    for request in [get(&path), step(&id, "extend"), step(&id, "release")] {
        let reply = guarded.api(&bob, request).await;
        assert_eq!((reply.status.as_u16(), reply.problem()), (404, "unknown-order"), "{reply:?}");
        assert_eq!(reply.body["detail"], "This order does not exist. Check the id.");
        assert!(reply.headers.contains_key("holdfast-stamp"));
    }
    assert!(last > 0 && shop.reached() > 0);
    for (key, step_name, status) in [(&ann, "confirm", 403), (&guarded.seller, "confirm", 200), (&ann, "cancel", 403)] {
        assert_eq!(guarded.api(key, step(&id, step_name)).await.status, status, "{step_name}");
    }

    let listed = |query: &str| get(&format!("/v1/orders{query}"));
    for query in ["", "?buyer=ann"] {
        for reply in [guarded.api(&ann, listed(query)).await, guarded.admin(&ann, listed(query)).await] {
            assert_eq!(reply.body["orders"].as_array().map(Vec::len), Some(1), "{query}: {reply:?}");
        }
        assert_eq!(guarded.api(&bob, listed("")).await.body["orders"].as_array().map(Vec::len), Some(0));
    }
    for path in ["/v1/orders?buyer=ann", "/v1/events?buyer=ann"] {
        assert_eq!(guarded.api(&bob, get(path)).await.problem(), "forbidden", "{path}");
        assert_eq!(guarded.admin(&bob, get(path)).await.problem(), "forbidden", "{path}");
    }
}

#[tokio::test]
async fn that_something_is_paid_is_the_shops_word() {
    let guarded = Guarded::new(Mode::Keys);
    let ann = guarded.token("ann");
    let with = |field: &str| one("ann").replacen('{', &format!("{{{field},"), 1);
    for body in [with(r#""confirm":true"#), with(r#""hold_ttl_ms":1000"#), one("bob")] {
        let reply = guarded.api(&ann, order("k", &body)).await;
        assert_eq!((reply.status.as_u16(), reply.problem()), (403, "forbidden"), "{body}");
    }
    assert_eq!(guarded.shop.reached(), 0);
    assert_eq!(guarded.api(&guarded.seller, order("k", &with(r#""confirm":true"#))).await.body["status"], "confirmed");
    let wrong = format!("{}x", &ann[..ann.len() - 1]);
    let reply = guarded.api(&wrong, order("k", &one("ann"))).await;
    assert_eq!(reply.problem(), "unauthorized");
    assert!(!format!("{reply:?}").contains(&ann[ann.len() - 20..ann.len() - 1]), "a refusal does not repeat the credential");
}

#[tokio::test]
async fn the_fast_path_lets_keys_in_and_leaves_refusals_to_the_library() {
    let guarded = Guarded::new(Mode::Keys);
    let gate = Gate::new(Arc::clone(&guarded.shop.node), Metrics::new(), HttpLimits::default(), Some(guarded.root.clone()));
    let (fast, body) = (FastOrders::new(&gate), one("ann"));
    let order = |key: &str| {
        let head = format!("Host: localhost\r\nContent-Type: application/json\r\nIdempotency-Key: k\r\nAuthorization: Bearer {key}\r\n");
        format!("POST /v1/orders HTTP/1.1\r\n{head}Content-Length: {}\r\n\r\n{body}", body.len())
    };
    let answers = [(guarded.token("bob"), "403 Forbidden"), (guarded.token("ann"), "201 Created"), (guarded.seller.clone(), "201 Created")];
    for (key, status) in answers {
        let Parsed::Complete(request, _) = fast.parse(order(&key).as_bytes()) else { panic!("{status} is answered by the library") };
        let mut answer = Vec::new();
        fast.write(fast.answer(request).await, false, &mut answer);
        assert!(answer.starts_with(format!("HTTP/1.1 {status}\r\n").as_bytes()), "{}", String::from_utf8_lossy(&answer));
    }
    for key in [&guarded.viewer, "shop-web.2.x"] {
        assert!(matches!(fast.parse(order(key).as_bytes()), Parsed::NotFast));
    }
}

#[tokio::test]
async fn a_revoked_key_is_refused_by_the_next_request() {
    let guarded = Guarded::new(Mode::Keys);
    assert_eq!(guarded.api(&guarded.seller, get("/v1/orders?buyer=ann")).await.status, 200);
    let ann = guarded.token("ann");
    guarded.set(1, &guarded.policy.revoke_key("shop-web").unwrap());
    for key in [&guarded.seller, &ann] {
        assert_eq!(guarded.api(key, get("/v1/orders?buyer=ann")).await.problem(), "unauthorized");
    }
}

#[tokio::test]
async fn one_buyer_cannot_take_the_streams_of_all() {
    let guarded = Guarded::new(Mode::Keys);
    let follow = async |buyer: &str| guarded.shop.raw(signed(get("/v1/events"), &guarded.token(buyer))).await;
    let mut open = Vec::new();
    for _ in 0..MAX_STREAMS_OF_BUYER {
        open.push(follow("ann").await);
    }
    assert!(open.iter().all(|stream| stream.status() == 200));
    assert_eq!(follow("ann").await.status(), 503);
    assert_eq!(follow("bob").await.status(), 200);
    open.pop();
    assert_eq!(follow("ann").await.status(), 200);
}

#[tokio::test]
async fn an_open_stream_ends_with_its_key() {
    let guarded = Guarded::new(Mode::Keys);
    let follow = async |key: &str| {
        let answer = guarded.shop.raw(signed(get("/v1/events"), key)).await;
        assert_eq!(answer.status(), 200);
        let mut frames = answer.into_body().into_data_stream();
        assert!(frames.next().await.unwrap().unwrap().starts_with(b"retry: "));
        frames
    };
    let (mut seller, mut viewer) = (follow(&guarded.seller).await, follow(&guarded.viewer).await);
    guarded.set(1, &guarded.policy.revoke_key("shop-web").unwrap());
    assert!(tokio::time::timeout(Duration::from_secs(10), seller.next()).await.expect("ends").is_none());
    assert_eq!(guarded.api(&guarded.operator, order("k", &one("ann"))).await.status, 201);
    let event = tokio::time::timeout(Duration::from_secs(10), viewer.next()).await.expect("goes on").unwrap().unwrap();
    assert!(event.starts_with(b"event: order-held") || event.starts_with(b"id: "), "{event:?}");
}

#[tokio::test]
async fn a_node_without_a_majority_answers_only_what_needs_no_key_and_its_status() {
    for mode in [Mode::Keys, Mode::Observe, Mode::Open] {
        let guarded = Guarded::new(mode);
        guarded.shop.node.is_fresh.store(false, Ordering::Relaxed);
        for (path, answers) in [
            ("/v1/skus/tee/availability", true),
            ("/v1/time", true),
            ("/v1/cluster", true),
            ("/v1/cluster/members", true),
            ("/metrics", true),
            ("/v1/skus", false),
            ("/v1/orders", false),
            ("/v1/access", false),
        ] {
            let reply = guarded.admin(&guarded.operator, get(path)).await;
            assert_eq!(reply.status, if answers { 200 } else { 503 }, "{mode} {path}: {reply:?}");
            assert!(answers || reply.problem() == "stale");
        }
    }
    let plain = Shop::selling(9);
    plain.node.is_fresh.store(false, Ordering::Relaxed);
    assert_eq!(plain.get("/v1/skus").await.status, 200, "without an access secret all is as before");
}

#[tokio::test]
async fn mode_observe_refuses_nothing_and_counts_what_mode_keys_would_refuse() {
    let guarded = Guarded::new(Mode::Observe);
    let (ann, bob) = (guarded.token("ann"), guarded.token("bob"));
    let bought = guarded.api("", order("k", &one("ann"))).await;
    assert_eq!(bought.status, 201);
    let path = format!("/v1/orders/{}", bought.body["id"].as_str().unwrap());
    for (key, refused) in [("", 2), ("shop-web.1.x", 3), (&ann, 3), (&bob, 4), (&guarded.seller, 4)] as [(&str, u64); 5] {
        assert_eq!(guarded.api(key, get(&path)).await.status, 200);
        assert_eq!(guarded.admin(&guarded.viewer, get("/v1/access")).await.body["would_refuse"], refused, "{key:.12}");
    }
    let access = guarded.admin(&guarded.viewer, get("/v1/access")).await.body;
    assert_eq!(access["last_refused"], "GET /v1/orders/{id}: a buyer's token, and the order of another buyer");
    let metrics = guarded.admin(&guarded.viewer, get("/metrics")).await.body;
    assert!(metrics.as_str().unwrap().contains("holdfast_access_refusals_total{reason=\"other-buyer\"} 1"), "{metrics}");
}

#[tokio::test(start_paused = true)]
async fn what_lets_a_caller_in_is_answered_only_when_every_node_must_know_it() {
    let guarded = Guarded::new(Mode::Keys);
    for (method, path, body) in [
        ("POST", "/v1/access/keys", r#"{"name":"till","role":"shop"}"#),
        ("POST", "/v1/access/keys/till/rotate", r#"{"grace_ms":60000}"#),
        ("PATCH", "/v1/access", r#"{"mode":"open"}"#),
    ] {
        let asked = tokio::time::Instant::now();
        let answer = guarded.admin(&guarded.operator, json(method, path, &[], body)).await;
        assert!(answer.status.is_success() && asked.elapsed() >= crate::limits::POLICY_HOLDS_AFTER, "{path}: {answer:?}");
    }
}

#[tokio::test]
async fn operators_change_the_policy_and_their_acts_are_listed() {
    let guarded = Guarded::new(Mode::Keys);
    let ops = &guarded.operator;
    let key = || json("POST", "/v1/access/keys", &[], r#"{"name":"till","role":"shop"}"#);
    let (first, again) = (guarded.admin(ops, key()).await, guarded.admin(ops, key()).await);
    assert_eq!((first.status.as_u16(), &first.body["key"]), (201, &again.body["key"]), "{first:?}");
    let till = first.body["key"].as_str().unwrap();
    assert_eq!(guarded.api(till, get("/v1/orders?buyer=ann")).await.status, 200);
    assert_eq!(guarded.admin(ops, json("POST", "/v1/skus/tee/close", &[], "")).await.status, 200);
    assert_eq!(guarded.admin(ops, json("PATCH", "/v1/skus/tee", &[("if-match", "\"7\"")], "{}")).await.problem(), "version-stale");
    let revoked = guarded.admin(ops, json("DELETE", "/v1/access/keys/till", &[], "")).await;
    assert_eq!(revoked.status, 200, "{revoked:?}");
    assert_eq!(guarded.api(till, get("/v1/orders?buyer=ann")).await.problem(), "unauthorized");
    assert_eq!(guarded.admin(ops, json("DELETE", "/v1/access/keys/none", &[], "")).await.problem(), "unknown-key");

    let log = guarded.admin(&guarded.viewer, get("/v1/access/log")).await.body;
    let acts: Vec<_> =
        log["acts"].as_array().unwrap().iter().map(|act| (act["who"].as_str().unwrap(), act["act"].as_str().unwrap())).collect();
    let expected = [
        ("ops.1", "key revoke till"),
        ("ops.1", "sku change tee"),
        ("ops.1", "sku close tee"),
        ("ops.1", "key create till: role=shop"),
        ("ops.1", "key create till: role=shop"),
        ("elsewhere", "access change"),
    ];
    assert_eq!(acts, expected);
    assert!(log["acts"][1]["refused"].is_string() && log["acts"][0]["refused"].is_null(), "{log}");
    assert!(!log.to_string().contains(till.rsplit('.').next().unwrap()));
}

/// Creating an API key needs an operator's key even in the modes `open` and `observe`. Otherwise anybody could create a key in those modes,
/// and use it after the switch to mode `keys`.
#[tokio::test]
async fn a_key_is_given_to_operators_only_whatever_the_mode() {
    for mode in [Mode::Open, Mode::Observe, Mode::Keys] {
        let guarded = Guarded::new(mode);
        let create = || json("POST", "/v1/access/keys", &[], r#"{"name":"ops","role":"operator"}"#);
        let rotate = || json("POST", "/v1/access/keys/ops/rotate", &[], "");
        for request in [create(), rotate()] {
            assert_eq!(guarded.shop.admin(request).await.problem(), "unauthorized", "{mode}");
        }
        assert_eq!(guarded.admin(&guarded.seller, create()).await.problem(), "forbidden", "{mode}");
        assert_eq!(guarded.admin(&guarded.operator, create()).await.body["key"], guarded.operator, "{mode}");
    }
}

#[tokio::test]
async fn the_secret_file_opens_every_door() {
    let guarded = Guarded::new(Mode::Open);
    let shop = Shop::with_secret(9, HttpLimits::default(), Some(guarded.root.clone()));
    let patched = shop.admin(json("PATCH", "/v1/access", &[], r#"{"mode":"keys"}"#)).await;
    assert_eq!(
        (patched.status.as_u16(), &patched.body["mode"], &patched.body["secret"]),
        (200, &"keys".into(), &"right".into()),
        "{patched:?}"
    );
    assert_eq!(shop.get("/v1/cluster").await.problem(), "unauthorized");
    let root = guarded.root.key(&KeyName::root(START / 1_000 + 60));
    let cluster = shop.admin(signed(get("/v1/cluster"), root.reveal())).await;
    assert_eq!(cluster.status, 200, "{cluster:?}");

    let without = shop.neighbour();
    let health = without.api(get("/readyz")).await;
    assert!(health.status == 503 && health.body["reason"].as_str().unwrap().contains("no access secret"), "{health:?}");
    assert_eq!(without.admin(signed(get("/v1/skus"), &guarded.operator)).await.problem(), "stale", "another node can tell");
}

#[tokio::test]
async fn a_change_of_the_policy_names_its_author_in_mode_open_too() {
    let guarded = Guarded::new(Mode::Open);
    for (key, on, who) in [("nonsense", true, "anyone"), (guarded.operator.as_str(), false, "ops.1")] {
        guarded.admin(key, json("PATCH", "/v1/limits", &[], &format!(r#"{{"one_at_a_time":{on}}}"#))).await;
        assert_eq!(guarded.admin("", get("/v1/access/log")).await.body["acts"][0]["who"], who);
    }
}

#[tokio::test]
async fn a_claim_of_the_wrong_type_is_not_blamed_on_the_header() {
    let guarded = Guarded::new(Mode::Keys);
    let reply = guarded.api(&guarded.token_with("ann", r#","standing":30.5"#), get("/v1/orders")).await;
    assert!(reply.status == 401 && reply.body["detail"].as_str().unwrap().contains("`standing`"), "{reply:?}");
}
