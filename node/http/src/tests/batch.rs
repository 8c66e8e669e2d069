//! Many orders in one request.

use super::{Reply, Shop, json};
use crate::app::HttpLimits;
use holdfast_inventory::Answer;
use serde_json::json as value;

fn keyed(key: &str, buyer: &str, sku: &str, quantity: u64) -> serde_json::Value {
    value!({"idempotency_key": key, "buyer": buyer, "lines": [{"sku": sku, "quantity": quantity}]})
}

async fn send(shop: &Shop, orders: &[serde_json::Value]) -> Reply {
    shop.api(json("POST", "/v1/orders/batch", &[], &value!({ "orders": orders }).to_string())).await
}

#[tokio::test]
async fn each_order_of_a_batch_has_its_own_result() {
    let shop = Shop::selling(3);
    let reply = send(
        &shop,
        &[
            keyed("k1", "ann", "tee", 2),
            keyed("k2", "bob", "hat", 1),
            keyed("k1", "ann", "tee", 2),
            keyed("k3", "bob", "tee", 0),
            keyed("k4", "ann", "tee", 1),
            keyed("a b", "cat", "tee", 1),
            keyed("k5", "cat", "tee", 2),
            keyed("k6", "dan", "tee", 1),
        ],
    )
    .await;
    assert_eq!(reply.status, 200, "{reply:?}");
    let results = reply.body["results"].as_array().unwrap();
    let told_of = |place: usize| {
        let problem = &results[place]["problem"];
        problem["type"].as_str().map_or_else(|| results[place]["order"]["status"].as_str().unwrap(), |urn| urn.rsplit(':').next().unwrap())
    };
    let all: Vec<&str> = (0..results.len()).map(told_of).collect();
    assert_eq!(all, ["held", "unknown-sku", "held", "malformed", "buyer-limit", "malformed", "insufficient-stock", "held"]);
    assert_eq!(results[0]["order"]["id"], results[2]["order"]["id"], "a replay inside a batch");
    assert_eq!(results[3]["problem"]["pointer"], "/orders/3/lines/0/quantity");
    assert_eq!(results[5]["problem"]["pointer"], "/orders/5/idempotency_key");
    assert!(results[4]["problem"]["stamp_ms"].is_u64() && results[4]["problem"]["request_id"].is_string());
    assert_eq!(reply.header("holdfast-stamp"), "1000000000000");
}

#[tokio::test]
async fn a_malformed_order_of_a_batch_gets_a_problem_and_the_others_proceed() {
    let good = |key: &str| format!(r#"{{"idempotency_key":"{key}","buyer":"ann","lines":[{{"sku":"tee","quantity":1}}]}}"#);
    let bad = [
        (good("k").replace(":1}", ":-1}"), "/lines/0/quantity"),
        (good("k").replace(":1}", ":1.5}"), "/lines/0/quantity"),
        (good("k").replace("\"ann\"", "7"), "/buyer"),
        (good("k").replace("\"idempotency_key\":\"k\",", ""), ""),
        (good("k").replace("buyer", "byer"), "/byer"),
        (good("k").replacen('{', "{\"buyer\":\"bob\",", 1), ""),
        ("[]".into(), ""),
        (r#"["k","ann",[{"sku":"tee","quantity":1}],false]"#.into(), ""),
        (r#"{"idempotency_key":"k","buyer":"ann","lines":[["tee",1]]}"#.into(), ""),
        ("null".into(), ""),
    ];
    for (bad, pointer) in bad {
        let shop = Shop::selling(9);
        let body = format!(r#"{{"orders":[{},{bad},{}]}}"#, good("k1"), good("k2"));
        let reply = shop.api(json("POST", "/v1/orders/batch", &[], &body)).await;
        assert_eq!(reply.status, 200, "{bad}: {reply:?}");
        let results = &reply.body["results"];
        assert_eq!((&results[0]["order"]["status"], &results[2]["order"]["status"]), (&"held".into(), &"held".into()), "{bad}");
        let problem = &results[1]["problem"];
        assert_eq!(problem["type"], "urn:holdfast:problem:malformed", "{bad}");
        assert_eq!(problem["pointer"].as_str(), Some(&*format!("/orders/1{pointer}")), "{bad}");
        assert_eq!(shop.reached(), 2, "{bad}");
    }
}

#[tokio::test]
async fn an_unknown_sku_in_a_batch_needs_a_read_index() {
    let shop = Shop::selling(9);
    let orders = [keyed("k1", "ann", "hat", 1), keyed("k2", "ann", "tee", 1)];
    let reply = send(&shop, &orders).await;
    let problem = &reply.body["results"][0]["problem"];
    assert_eq!((&problem["sku"], &problem["stamp_ms"]), (&"hat".into(), &1_000_000_000_000_u64.into()));
    assert!(problem["index"].is_u64(), "{reply:?}");
    shop.node.read_index_comes.store(false, std::sync::atomic::Ordering::Relaxed);
    let reply = send(&shop, &orders).await;
    assert_eq!(reply.body["results"][0]["problem"]["type"], "urn:holdfast:problem:stale");
    assert_eq!(reply.body["results"][1]["order"]["status"], "held");
}

#[tokio::test]
async fn the_largest_batch_of_the_contract_is_read() {
    use holdfast_api::limits::{MAX_BATCH_ORDERS, MAX_LINES, MAX_NAME_BYTES, MAX_QUANTITY};
    let shop = Shop::selling(9);
    let name = |of: &str| of.repeat(MAX_NAME_BYTES);
    let lines = vec![value!({"sku": name("x"), "quantity": MAX_QUANTITY}); MAX_LINES];
    let order = value!({"idempotency_key": name("\\"), "buyer": name("\""), "lines": lines, "confirm": false});
    let reply = send(&shop, &vec![order; MAX_BATCH_ORDERS]).await;
    assert_eq!(reply.status, 200, "{:?}", reply.body["detail"]);
    assert_eq!(reply.body["results"].as_array().unwrap().len(), MAX_BATCH_ORDERS);
}

#[tokio::test]
async fn an_answer_reads_as_the_contracts_struct() {
    let shop = Shop::selling(3);
    shop.node.script.lock().unwrap().extend([Answer::Overloaded]);
    let reply = send(&shop, &[keyed("k1", "a\"n", "tee", 1), keyed("k2", "ann", "tee", 1)]).await;
    let answer: holdfast_api::BatchResults = serde_json::from_value(reply.body).unwrap();
    assert!(matches!(&answer.results[0], holdfast_api::OrderResult::Problem(problem) if problem.retry_after_ms.is_some()));
    assert!(matches!(&answer.results[1], holdfast_api::OrderResult::Order(order) if order.buyer == "ann"));
}

#[tokio::test]
async fn what_is_wrong_with_the_batch_itself_refuses_it_whole() {
    let shop = Shop::with_limits(3, HttpLimits { max_body_bytes: 10, max_batch_body_bytes: 2 << 20, ..HttpLimits::default() });
    assert_eq!(send(&shop, &[]).await.body["pointer"], "/orders");
    let many: Vec<_> = (0..8_193).map(|n| keyed(&n.to_string(), "ann", "tee", 1)).collect();
    assert_eq!(send(&shop, &many).await.body["pointer"], "/orders");
    for whole in ["[[{}]]", r#"{"orders":[{}],"more":1}"#, r#"{"orders":{}}"#, r#"{"orders":[{},]}"#, r#"{"orders":[{}]"#] {
        let reply = shop.api(json("POST", "/v1/orders/batch", &[], whole)).await;
        assert_eq!((reply.status.as_u16(), reply.problem()), (400, "malformed"), "{whole}");
    }
    let reply = shop.api(json("POST", "/v1/orders/batch", &[], &"x".repeat(3 << 20))).await;
    assert_eq!((reply.status.as_u16(), reply.problem()), (413, "too-large"));
    assert_eq!(shop.reached(), 0);
}

#[tokio::test]
async fn a_big_batch_is_taken_whole() {
    let shop = Shop::selling(10_000);
    let many: Vec<_> = (0..8_192).map(|n| keyed("k", &format!("buyer-{n}"), "tee", 1)).collect();
    let reply = send(&shop, &many).await;
    assert_eq!(reply.status, 200);
    let results = reply.body["results"].as_array().unwrap();
    assert!(results.iter().enumerate().all(|(n, result)| result["order"]["buyer"] == format!("buyer-{n}")));
}

#[tokio::test]
async fn postponed_problems_equal_those_that_are_kept() {
    let shop = Shop::selling(1_000);
    let round = |number: usize| {
        let mut two = keyed("k", "ann", "tee", 1);
        two["lines"] = value!([{"sku": "tee", "quantity": 1}, {"sku": "hat", "quantity": 1}]);
        [value!(0), keyed("k", &format!("buyer-{number}"), "tee", 1), two, keyed("k", "ann", "tee", 0)]
    };
    for (read_index_comes, unknown) in [(true, "unknown-sku"), (false, "stale")] {
        shop.node.read_index_comes.store(read_index_comes, std::sync::atomic::Ordering::Relaxed);
        let reply = send(&shop, &(0..200).flat_map(round).collect::<Vec<_>>()).await;
        let results = reply.body["results"].as_array().unwrap();
        assert_eq!((results.len(), reply.header("holdfast-stamp")), (800, "1000000000000"));
        assert_eq!(results[2]["problem"]["type"], format!("urn:holdfast:problem:{unknown}"));
        let told = |place: usize| {
            let fields = ["type", "detail", "pointer", "sku", "stamp_ms", "index"].map(|field| &results[place]["problem"][field]);
            value!(fields).to_string().replace(&format!("/orders/{place}"), "")
        };
        for (place, result) in results.iter().enumerate() {
            assert_eq!(told(place), told(place % 4), "{place}");
            assert!(result["problem"]["request_id"].is_string() || result["order"]["buyer"] == format!("buyer-{}", place / 4));
        }
    }
}
