//! The level of the cluster rises with the first request that needs it, and only then.

use std::sync::atomic::Ordering;

use super::{Reply, Shop, json, one, order};

async fn level(shop: &Shop) -> u64 {
    shop.get("/v1/cluster").await.body["level"].as_u64().unwrap()
}

/// Sends an order, a batch and an adjustment, each with an idempotency key that is longer than level 0 allows.
async fn with_long_keys(shop: &Shop) -> Vec<Reply> {
    let (key, buyer) = ("k".repeat(65), one("ann"));
    let batch = format!(r#"{{"orders":[{}]}}"#, one("bob").replacen('{', &format!(r#"{{"idempotency_key":"{key}","#), 1));
    let adjust = json("POST", "/v1/skus/tee/adjustments", &[("idempotency-key", &key)], r#"{"delta":5,"reason":"more"}"#);
    let mut batch = shop.api(json("POST", "/v1/orders/batch", &[], &batch)).await;
    if !batch.body["results"][0]["problem"].is_null() {
        batch.body = batch.body["results"][0]["problem"].take();
    }
    vec![shop.api(order(&key, &buyer)).await, batch, shop.admin(adjust).await]
}

#[tokio::test]
async fn the_first_request_that_needs_a_level_raises_it() {
    let shop = Shop::selling(9);
    assert_eq!(shop.buy(&"k".repeat(64), &one("cat")).await.status, 201);
    assert_eq!(level(&shop).await, 0, "an ordinary order raises nothing");
    for reply in with_long_keys(&shop).await {
        assert!(reply.status.is_success() && reply.body["type"].is_null(), "{reply:?}");
    }
    assert_eq!(level(&shop).await, 1);
}

#[tokio::test]
async fn a_member_that_cannot_follow_is_named_and_nothing_happens() {
    let shop = Shop::selling(9);
    shop.node.has_older_member.store(true, Ordering::Relaxed);
    for reply in with_long_keys(&shop).await {
        assert_eq!(reply.body["type"], "urn:holdfast:problem:older-member", "{reply:?}");
        assert!(reply.body["detail"].as_str().unwrap().contains("Upgrade or start node 3"), "{reply:?}");
    }
    assert_eq!((shop.reached(), level(&shop).await), (0, 0));
}
