//! Rate limits and load shedding of orders: through the router, on the fast path and in batches.

use std::sync::Arc;

use holdfast_inventory::{Answer, SettingsPatch};
use holdfast_node_access::Mode;
use holdfast_node_listen::{FastPath as _, Parsed, with_peer};
use serde_json::Value;
use sha2::{Digest as _, Sha256};

use super::guarded::{Guarded, step};
use super::{Reply, Shop, call, get, json, one, order, with_host};
use crate::app::HttpLimits;
use crate::gate::Gate;
use crate::metrics::Metrics;
use crate::port::Work;
use crate::{FastOrders, Front};

const ONE_A_MINUTE: &str = r#"{"buyer":{"orders":1,"seconds":60}}"#;

fn patch(body: &str) -> http::Request<axum::body::Body> {
    json("PATCH", "/v1/limits", &[], body)
}

async fn shop_with(limits: &str) -> Shop {
    let shop = Shop::selling(50);
    let set = shop.admin(patch(limits)).await;
    assert_eq!(set.status, 200, "{set:?}");
    shop
}

/// Reduces a response body to one word: the `status` of an order, or the `rule` of a problem, or its type if it names no rule.
fn outcome(body: &Value) -> &str {
    body["rule"].as_str().or(body["type"].as_str()).or(body["status"].as_str()).unwrap().rsplit(':').next().unwrap()
}

async fn batch(shop: &Shop, orders: &[(&str, &str)]) -> Reply {
    let keyed = |(key, buyer): &(&str, &str)| one(buyer).replacen('{', &format!(r#"{{"idempotency_key":"{key}","#), 1);
    let orders: Vec<_> = orders.iter().map(keyed).collect();
    shop.api(json("POST", "/v1/orders/batch", &[], &format!(r#"{{"orders":[{}]}}"#, orders.join(",")))).await
}

fn outcomes(batch: &Reply) -> Vec<&str> {
    batch.body["results"].as_array().unwrap().iter().map(|result| outcome(result.get("order").unwrap_or(&result["problem"]))).collect()
}

#[tokio::test]
async fn a_buyer_over_the_limit_is_told_how_long_to_wait_and_can_still_replay_and_confirm() {
    let shop = shop_with(ONE_A_MINUTE).await;
    let first = shop.buy("1", &one("ann")).await;
    assert_eq!((first.header("ratelimit"), first.header("ratelimit-policy")), (r#""buyer";r=0;t=60"#, r#""buyer";q=1;w=60"#));
    shop.node.pass(20_500);
    let reached = shop.reached();
    let second = shop.buy("2", &one("ann")).await;
    assert_eq!((second.problem(), outcome(&second.body), second.body["retry_after_ms"].as_u64()), ("rate-limited", "buyer", Some(39_500)));
    assert_eq!((second.header("retry-after"), second.header("ratelimit")), ("40", r#""buyer";r=0;t=40"#));
    assert!(shop.reached() == reached && !second.headers.contains_key("holdfast-stamp") && second.body["puzzle"].is_null());
    assert_eq!(shop.buy("1", &one("ann")).await.body["id"], first.body["id"]);
    assert_eq!(shop.api(step(first.body["id"].as_str().unwrap(), "confirm")).await.status, 200);
    assert_eq!(shop.buy("1", &one("bob")).await.status, 201);
    shop.node.pass(39_500);
    assert_eq!(shop.buy("2", &one("ann")).await.status, 201);

    shop.admin(patch(r#"{"buyer":null}"#)).await;
    let free = shop.buy("2", &one("bob")).await;
    assert!(free.status == 201 && !free.headers.contains_key("ratelimit"), "{free:?}");
    assert_eq!(shop.get("/v1/access/log").await.body["acts"][1]["act"], "limit change: buyer=1/60s");
}

#[tokio::test]
async fn an_attempt_that_the_node_failed_costs_nothing() {
    let shop = shop_with(ONE_A_MINUTE).await;
    shop.node.script.lock().unwrap().extend([Answer::NoLeader, Answer::Overloaded]);
    for expected in ["no-leader", "overloaded", "held"] {
        assert_eq!(outcome(&shop.buy("1", &one("ann")).await.body), expected);
    }
}

#[tokio::test]
async fn each_order_of_a_batch_is_judged_by_itself() {
    let shop = shop_with(ONE_A_MINUTE).await;
    let orders = [("1", "ann"), ("2", "ann"), ("1", "ann"), ("1", "bob")];
    let answer = batch(&shop, &orders).await;
    assert_eq!(outcomes(&answer), ["held", "buyer", "key-in-progress", "held"]);
    assert_eq!(answer.header("ratelimit"), r#""buyer";r=0;t=60"#);
    let shop = shop_with(r#"{"one_at_a_time":true}"#).await;
    assert_eq!(outcomes(&batch(&shop, &orders).await), ["held", "one-at-a-time", "key-in-progress", "held"]);
    assert_eq!(shop.buy("2", &one("ann")).await.status, 201);
}

#[tokio::test]
async fn the_fast_path_and_the_router_count_the_same_address() {
    let shop = shop_with(r#"{"address":{"orders":1,"seconds":60}}"#).await;
    let gate = Gate::new(Arc::clone(&shop.node), Metrics::new(), HttpLimits::default(), None);
    gate.trust(&["10.0.0.1".to_owned().try_into().unwrap()]);
    let fast = async |buyer: &str, forwarded: &str| {
        let (path, body, mut out) = (FastOrders::new(&gate), one(buyer), Vec::new());
        let request = format!(
            "POST /v1/orders HTTP/1.1\r\nHost: localhost\r\nX-Forwarded-For: 192.0.2.99\r\nContent-Type: application/json\r\nIdempotency-Key: k\r\n\
             x-forwarded-FOR: {forwarded} \r\nContent-Length: {}\r\n\r\n{body}",
            body.len()
        );
        let Parsed::Complete(request, _) = path.parse(request.as_bytes()) else { panic!("not fast") };
        let answer = path.answer(request).await;
        let throttled = path.throttled(&answer).map(|throttled| (throttled.retry_after.as_secs(), throttled.is_of_peer));
        path.write(answer, false, &mut out);
        (String::from_utf8(out).unwrap(), throttled)
    };
    let (proxy, stranger) = ([10, 0, 0, 1].into(), [10, 0, 0, 2].into());
    for (peer, buyer, forwarded, status) in [
        (proxy, "a", "192.0.2.1", "201"),
        (proxy, "b", "192.0.2.1", "429"),
        (proxy, "c", "192.0.2.2", "201"),
        (stranger, "d", "192.0.2.3", "201"),
        (stranger, "e", "192.0.2.4", "429"),
    ] {
        let (answer, throttled) = with_peer(peer, fast(buyer, forwarded)).await;
        assert_eq!(throttled, (status == "429").then_some((60, peer == stranger)), "{buyer}");
        assert!(answer[9..].starts_with(status) && answer.contains("\r\nratelimit: \"address\";r=0;t=60\r\n"), "{buyer}: {answer}");
    }
    let request = json("POST", "/v1/orders", &[("idempotency-key", "k"), ("x-forwarded-for", "192.0.2.2")], &one("f"));
    let refused = with_peer(proxy, call(Front::api(&gate), with_host(request))).await;
    assert!(refused.body["detail"].as_str().unwrap().starts_with("The address 192.0.2.2 "), "{refused:?}");
}

#[tokio::test]
async fn keys_count_by_key_and_tokens_by_address() {
    let guarded = Guarded::new(Mode::Keys);
    guarded
        .admin(&guarded.operator, patch(r#"{"address":{"orders":1,"seconds":60},"key":{"orders":2,"seconds":60},"puzzle_bits":8}"#))
        .await;
    let (shop, ann, bob) = (&guarded.seller, &guarded.token("ann"), &guarded.token("bob"));
    for (key, buyer, expected) in [
        (ann, "ann", "held"),
        (bob, "bob", "address"),
        (shop, "a", "held"),
        (shop, "b", "held"),
        (shop, "c", "key"),
        (&guarded.operator, "c", "held"),
    ] {
        let answer = with_peer([192, 0, 2, 1].into(), guarded.api(key, order("k", &one(buyer)))).await;
        assert_eq!((outcome(&answer.body), answer.body["puzzle"].is_object()), (expected, expected == "address"), "{buyer}");
    }
}

#[tokio::test]
async fn a_solution_takes_one_order_past_the_limit_for_a_while() {
    let shop = shop_with(r#"{"buyer":{"orders":1,"seconds":3600},"puzzle_bits":12}"#).await;
    let solve = async |key, buyer| {
        let puzzle = shop.buy(key, &one(buyer)).await.body["puzzle"].take();
        let hash = |number: &u32| Sha256::digest(format!("{}{number}", puzzle["challenge"].as_str().unwrap()));
        (0..u32::MAX).find(|number| hash(number)[..2] < [0, 16][..]).unwrap()
    };
    let send = async |key, buyer, solution: u32| {
        let request = json("POST", "/v1/orders", &[("idempotency-key", key), ("holdfast-solution", &solution.to_string())], &one(buyer));
        let answer = shop.neighbour().api(request).await;
        assert!(answer.status == 201 || answer.body["detail"].as_str().unwrap().contains("solution is wrong"), "{answer:?}");
        answer.status
    };
    batch(&shop, &[("1", "ann"), ("1", "bob")]).await;
    let (anns, bobs) = (solve("2", "ann").await, solve("2", "bob").await);
    for (key, buyer, solution) in [("2", "ann", anns + 1), ("3", "ann", anns), ("2", "bob", anns)] {
        assert_eq!(send(key, buyer, solution).await, 429);
    }
    shop.node.pass(60_000);
    assert_eq!(send("2", "ann", anns).await, 201);
    shop.node.pass(60_000);
    assert_eq!(send("2", "bob", bobs).await, 429);
}

#[tokio::test]
async fn a_sku_asks_tokens_for_their_standing() {
    for (mode, too_low) in [(Mode::Keys, "standing"), (Mode::Observe, "held")] {
        let guarded = Guarded::new(mode);
        guarded.shop.node.create("cap", 5, SettingsPatch::default());
        guarded.admin(&guarded.operator, patch(r#"{"standing":{"tee":30}}"#)).await;
        for (key, body, expected) in [
            (guarded.token("a"), one("a").replace('[', r#"[{"sku":"cap","quantity":1},"#), too_low),
            (guarded.token_with("b", r#","standing":29"#), one("b"), too_low),
            (guarded.token_with("c", r#","standing":30"#), one("c"), "held"),
            (guarded.token("d"), one("d").replace("tee", "cap"), "held"),
            (guarded.seller.clone(), one("e"), "held"),
        ] {
            let answer = guarded.api(&key, order("k", &body)).await;
            assert_eq!(outcome(&answer.body), expected, "{mode}: {body}");
            assert!(expected == "held" || (answer.status == 403 && answer.body["sku"] == "tee" && answer.body["limit"] == 30));
        }
    }
}

#[tokio::test]
async fn a_faulty_patch_changes_nothing() {
    let shop = shop_with(ONE_A_MINUTE).await;
    let before = shop.get("/v1/limits").await.body;
    for (field, problem) in [
        (r#""key":{"orders":0,"seconds":1}"#, "malformed"),
        (r#""address":{"orders":1,"seconds":86401}"#, "malformed"),
        (r#""address":"10/60s""#, "malformed"),
        (r#""puzzle_bits":33"#, "malformed"),
        (r#""buyers":null"#, "malformed"),
        (r#""standing":{"":1}"#, "malformed"),
        (r#""standing":{"tea":1}"#, "unknown-sku"),
    ] {
        assert_eq!(shop.admin(patch(&format!(r#"{{"buyer":null,{field}}}"#))).await.problem(), problem, "{field}");
    }
    assert_eq!(shop.get("/v1/limits").await.body, before);
}

#[tokio::test]
async fn a_node_that_sheds_still_replays_and_confirms() {
    let shop = Shop::selling(9);
    let first = shop.buy("1", &one("ann")).await;
    shop.node.overload();
    let shed = shop.buy("2", &one("ann")).await;
    assert_eq!((shed.problem(), outcome(&shed.body), shed.header("retry-after")), ("overloaded", "delay", "1"));
    assert_eq!(shop.buy("1", &one("ann")).await.body["id"], first.body["id"]);
    for refused in
        [shed, batch(&shop, &[("1", "bob"), ("1", "ann")]).await, shop.api(json("POST", "/v1/orders/batch", &[], "unparsed")).await]
    {
        assert_eq!((refused.status.as_u16(), outcome(&refused.body)), (503, "delay"));
        assert!(refused.body["index"].is_null() && !refused.headers.contains_key("holdfast-stamp"), "it must not look final: {refused:?}");
        assert!((500..=1_000).contains(&refused.body["retry_after_ms"].as_u64().unwrap()));
    }
    assert_eq!(shop.api(get("/v1/orders?buyer=ann")).await.status, 200);
    shop.node.shed.lock().unwrap().push(Work::List);
    assert_eq!(shop.api(get("/v1/orders?buyer=ann")).await.problem(), "overloaded");
    assert_eq!(shop.api(step(first.body["id"].as_str().unwrap(), "confirm")).await.status, 200);
}

#[tokio::test]
async fn a_used_key_takes_no_order_past_a_limit_to_the_desk() {
    let shop = shop_with(ONE_A_MINUTE).await;
    let (first, reached) = (shop.buy("1", &one("ann")).await, shop.reached());
    let all_the_rest = r#"{"buyer":"ann","lines":[{"sku":"tee","quantity":49}]}"#;
    assert_eq!(shop.buy("1", all_the_rest).await.problem(), "idempotency-key-reused");
    assert_eq!(shop.buy("1", &one("ann")).await.body["id"], first.body["id"]);
    assert_eq!(shop.reached(), reached);
    let mixed = batch(&shop, &[("2", "ann"), ("1", "ann"), ("1", "bob")]).await;
    assert_eq!((outcomes(&mixed), shop.reached()), (vec!["buyer", "held", "held"], reached + 1));
    assert_eq!(mixed.body["results"][1]["order"]["id"], first.body["id"]);
    assert_eq!(mixed.body["results"][2]["order"]["buyer"], "bob");
}
