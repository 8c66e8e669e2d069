//! The audits of all SKUs, page by page.

use serde_json::{Value, json};

use super::{Shop, one};
use crate::port::Unavailable;

async fn create(shop: &Shop, sku: Value) {
    let made = shop.admin(super::json("POST", "/v1/skus", &[], &sku.to_string())).await;
    assert_eq!(made.status, 201, "{made:?}");
}

/// Returns the SKU names on each page of `/v1/audits`. Asserts that each listed audit equals the response of `/v1/skus/{sku}/audit`.
async fn pages(shop: &Shop, limit: u32) -> Vec<String> {
    let (mut pages, mut cursor) = (Vec::new(), Some("0".to_owned()));
    while let Some(from) = cursor {
        let page = shop.get(&format!("/v1/audits?limit={limit}&cursor={from}")).await.body;
        let mut names = Vec::new();
        for audit in page["audits"].as_array().unwrap() {
            let name = audit["sku"].as_str().unwrap();
            assert_eq!(*audit, shop.get(&format!("/v1/skus/{name}/audit")).await.body);
            names.push(name);
        }
        pages.push(names.join(" "));
        cursor = page["next"].as_str().map(str::to_owned);
    }
    pages
}

#[tokio::test]
async fn pages_have_the_audit_of_each_sku_once() {
    let shop = Shop::selling(3);
    assert_eq!(shop.buy("k", &one("ann")).await.status, 201);
    for name in ["a", "b", "c", "d", "e"] {
        create(&shop, json!({ "sku": name, "stock": 5 })).await;
    }
    for name in ["b", "e"] {
        assert_eq!(shop.admin(super::json("DELETE", &format!("/v1/skus/{name}"), &[], "")).await.status, 204);
    }
    assert_eq!(pages(&shop, 2).await, ["tee a", "c d"]);
    assert_eq!(pages(&shop, 1_000).await, ["tee a c d"]);
}

#[tokio::test]
async fn the_skus_under_a_sale_count_towards_the_limit() {
    let shop = Shop::selling(3);
    create(&shop, json!({ "sku": "tour", "kind": "sale" })).await;
    for name in ["a", "b", "c"] {
        create(&shop, json!({ "sku": name, "stock": 5, "sale": "tour" })).await;
    }
    assert_eq!(pages(&shop, 4).await, ["tee tour", "a b c"]);
}

#[tokio::test]
async fn a_page_needs_a_valid_query_and_a_majority() {
    let shop = Shop::selling(3);
    for query in ["limit=0", "limit=1001", "cursor=x", "sku=tee"] {
        assert_eq!(shop.get(&format!("/v1/audits?{query}")).await.problem(), "malformed", "{query}");
    }
    *shop.node.unavailable.lock().unwrap() = Some(Unavailable::NoLeader);
    assert_eq!(shop.get("/v1/audits").await.problem(), "no-leader");
}
