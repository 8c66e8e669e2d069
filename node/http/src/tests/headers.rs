//! Response headers: the `OpenAPI` document describes each of them, and every response has `Cache-Control`.

use std::collections::BTreeSet;

use http::Request;
use serde_json::Value;

use super::{Reply, Shop, get, json, one, order};
use crate::router::{find, openapi_document};
use crate::spec::Listener;

/// Requests for many endpoints. Some succeed and some are refused.
fn requests() -> Vec<Request<axum::body::Body>> {
    let key = &[("idempotency-key", "k")];
    vec![
        json("POST", "/v1/skus", &[], r#"{"sku":"hat","stock":5}"#),
        json("POST", "/v1/skus", &[], r#"{"sku":"hat","stock":5}"#),
        json("PATCH", "/v1/skus/hat", &[("if-match", "\"1\"")], "{}"),
        json("PATCH", "/v1/skus/hat", &[("if-match", "\"1\"")], "{}"),
        json("POST", "/v1/skus/hat/adjustments", key, r#"{"delta":5,"reason":"more"}"#),
        json("POST", "/v1/skus/hat/adjustments", key, r#"{"delta":5,"reason":"more"}"#),
        json("POST", "/v1/skus/hat/close", &[], ""),
        order("k1", &one("ann")),
        order("k1", &one("ann")),
        order("k2", "{"),
        order("k3", &one("ann").replace("tee", "cap")),
        json("POST", "/v1/orders/batch", &[], r#"{"orders":[{}]}"#),
        get("/v1/skus?limit=1"),
        get("/v1/skus/hat"),
        get("/v1/skus/hat/audit"),
        get("/v1/skus/hat/availability"),
        get("/v1/orders?limit=1"),
        get("/v1/orders/x"),
        get("/v1/time"),
        get("/v1/cluster"),
        get("/readyz"),
        get("/livez"),
        get("/metrics"),
        get("/openapi.json"),
    ]
}

#[tokio::test]
async fn every_answer_speaks_to_caches_and_has_only_described_headers() {
    let document: Value = serde_json::from_str(&openapi_document()).unwrap();
    let shop = Shop::selling(9);
    for request in requests() {
        let (method, path) = (request.method().clone(), request.uri().path().to_owned());
        let call = find(Listener::Admin, &method, &path).unwrap();
        let reply = shop.admin(request).await;
        assert!(reply.headers.contains_key("cache-control"), "{method} {path}: {reply:?}");
        let operation = &document["paths"][call.path][call.method.to_lowercase()];
        let described = operation["responses"][reply.status.as_str()]["headers"].as_object().unwrap();
        let described: BTreeSet<String> = described.keys().map(|name| name.to_lowercase()).collect();
        let sent = reply.headers.keys().map(|name| name.as_str().to_owned()).filter(|name| !name.starts_with("content-"));
        let secret: Vec<_> = sent.filter(|name| !described.contains(name)).collect();
        assert!(secret.is_empty(), "{method} {path} {}: {secret:?} is not described", reply.status);
    }
}

#[tokio::test]
async fn only_what_stays_true_for_a_while_may_be_cached() {
    let shop = Shop::selling(1);
    let cached = |reply: &Reply| reply.header("cache-control").to_owned();
    let availability = "/v1/skus/tee/availability";
    assert_eq!(cached(&shop.get("/openapi.json").await), "max-age=3600");
    assert_eq!(cached(&shop.get(availability).await), "max-age=1");
    assert_eq!(cached(&shop.get(&format!("{availability}?consistency=linearizable")).await), "no-store");
    let bought = shop.buy("k", &one("ann")).await;
    assert_eq!(cached(&bought), "no-store");
    for path in [bought.header("location"), "/v1/skus/tee", "/v1/skus/nobody", "/v1/orders", "/nothing"] {
        assert_eq!(cached(&shop.get(path).await), "no-store", "{path}");
    }
    let gone = shop.get(availability).await;
    assert_eq!((&gone.body["sold_out"], cached(&gone)), (&true.into(), "no-store".into()), "buyers who read it give up");
}

#[tokio::test]
async fn the_tag_of_a_sku_changes_with_its_body_and_a_patch_compares_the_version_only() {
    let shop = Shop::selling(9);
    let before = shop.get("/v1/skus/tee").await;
    assert_eq!(shop.get("/v1/skus/tee").await.header("etag"), before.header("etag"));
    assert_eq!(shop.buy("k", &one("ann")).await.status, 201);
    let after = shop.get("/v1/skus/tee").await;
    assert_ne!((after.header("etag"), &after.body), (before.header("etag"), &before.body));
    assert_ne!(after.header("etag"), before.header("etag"));
    let patch = async |tag: &str| shop.admin(json("PATCH", "/v1/skus/tee", &[("if-match", tag)], r#"{"title":"T"}"#)).await;
    assert_eq!(patch(before.header("etag")).await.body["version"], 2, "a sale changes no settings");
    for (tag, version) in [("W/\"2\"", 3), ("\"3\"", 4), ("\"1\", \"4-x-gzip\"", 5), ("*", 6)] {
        assert_eq!(patch(tag).await.body["version"], version, "{tag}");
    }
    for old in [before.header("etag"), "\"5\"", "\"other\""] {
        let stale = patch(old).await;
        assert_eq!((stale.problem(), &stale.body["version"]), ("version-stale", &6.into()), "{old}");
    }
}
