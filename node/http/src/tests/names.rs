//! Any visible text can name a SKU, and a name can be used again after its SKU was removed.

use holdfast_inventory::{Millis, SettingsPatch};

use super::{Shop, get, json, one};

async fn create(shop: &Shop, name: &str, stock: u64) -> super::Reply {
    let body = serde_json::json!({"sku": name, "stock": stock});
    shop.admin(json("POST", "/v1/skus", &[], &body.to_string())).await
}

async fn delete(shop: &Shop, path: &str, headers: &[(&str, &str)]) -> super::Reply {
    shop.admin(json("DELETE", path, headers, "")).await
}

#[tokio::test]
async fn any_visible_text_names_a_sku_everywhere() {
    let shop = Shop::selling(1);
    for (name, path) in [
        ("BLK/42 EU", "BLK%2F42%20EU"),
        ("Gr\u{f6}\u{df}e #5 (100%)", "Gr%C3%B6%C3%9Fe%20%235%20%28100%25%29"),
        ("a%2Fb", "a%252Fb"),
        ("\"x\"\\", "%22x%22%5C"),
    ] {
        let made = create(&shop, name, 9).await;
        assert_eq!((made.status.as_u16(), made.header("location")), (201, &*format!("/v1/skus/{path}")), "{made:?}");
        let read = shop.get(made.header("location")).await;
        assert_eq!(read.body["sku"], name);
        assert_eq!(shop.api(get(&format!("/v1/skus/{path}/availability"))).await.body["sku"], name);
        assert_eq!(shop.get(&format!("/v1/skus/{path}/audit")).await.body["sku"], name);
        let order = serde_json::json!({"buyer": "ann", "lines": [{"sku": name, "quantity": 1}]});
        let order = shop.buy(&format!("k-{path}"), &order.to_string()).await;
        assert_eq!(order.body["lines"][0]["sku"], name, "{order:?}");
        let listed = shop.get(&format!("/v1/orders?sku={path}")).await;
        assert_eq!(listed.body["orders"][0]["lines"][0]["sku"], name);
        let label = name.replace('\\', "\\\\").replace('"', "\\\"");
        let metrics = shop.get("/metrics").await;
        assert!(metrics.body.as_str().unwrap().contains(&format!("holdfast_held_units{{sku=\"{label}\"}} 1")), "{name}");
    }
}

#[tokio::test]
async fn a_name_typed_on_another_machine_is_the_same_name() {
    let shop = Shop::selling(1);
    assert_eq!(create(&shop, "gro\u{308}\u{df}er", 3).await.body["sku"], "gr\u{f6}\u{df}er");
    assert_eq!(create(&shop, "gr\u{f6}\u{df}er", 3).await.problem(), "sku-exists");
    assert_eq!(shop.get("/v1/skus/gro%CC%88%C3%9Fer").await.status, 200);
    assert_eq!(shop.buy("k", &one("ann").replace("tee", "gro\u{308}\u{df}er")).await.status, 201);
}

#[tokio::test]
async fn a_sku_made_by_mistake_is_removed_and_its_name_is_free() {
    let shop = Shop::selling(9);
    assert_eq!(create(&shop, "hat", 5).await.status, 201);
    assert_eq!(shop.buy("k1", &one("ann").replace("tee", "hat").replace(":1}", ":6}")).await.problem(), "insufficient-stock");
    assert_eq!(delete(&shop, "/v1/skus/hat", &[("if-match", "\"7\"")]).await.problem(), "version-stale");
    let gone = delete(&shop, "/v1/skus/hat", &[]).await;
    assert_eq!((gone.status.as_u16(), gone.header("cache-control")), (204, "no-store"), "{gone:?}");
    for reply in [
        delete(&shop, "/v1/skus/hat", &[]).await,
        shop.get("/v1/skus/hat").await,
        shop.get("/v1/skus/hat/availability").await,
        shop.buy("k2", &one("ann").replace("tee", "hat")).await,
    ] {
        assert_eq!(reply.problem(), "unknown-sku");
    }
    assert_eq!(create(&shop, "hat", 7).await.status, 201);
    assert_eq!(shop.buy("k1", &one("ann").replace("tee", "hat").replace(":1}", ":6}")).await.status, 201);
    let listed = shop.get("/v1/skus?limit=1").await;
    let next = listed.header("link").strip_prefix('<').unwrap().split('>').next().unwrap().to_owned();
    assert_eq!(shop.get(&next).await.body["skus"][0]["stock"], 7, "the removed number is passed over");
}

#[tokio::test]
async fn a_sku_with_orders_stays_and_one_that_had_some_can_be_replaced() {
    let shop = Shop::selling(9);
    let order = shop.buy("k1", &one("ann")).await;
    assert_eq!(delete(&shop, "/v1/skus/tee", &[]).await.problem(), "sku-in-use");
    let path = order.header("location");
    assert_eq!(shop.api(json("POST", &format!("{path}/release"), &[], "")).await.status, 200);
    assert_eq!(delete(&shop, "/v1/skus/tee", &[("if-match", "*")]).await.status, 204);
    shop.node.create("tee", 4, SettingsPatch { hold_ttl: Some(Millis(0)), ..SettingsPatch::default() });
    assert_eq!(shop.get("/v1/skus/tee/availability").await.body["available"], 4);
    assert_eq!(shop.buy("k2", &one("ann")).await.body["status"], "confirmed");
    assert_eq!(shop.api(get(path)).await.body["lines"][0]["sku"], "tee", "history keeps the name");
}

#[tokio::test]
async fn a_part_comes_back_at_a_node_that_knows_the_name_from_an_older_sku() {
    let shop = Shop::selling(9);
    let old = shop.buy("k1", &one("ann")).await;
    assert_eq!(shop.api(json("POST", &format!("{}/release", old.header("location")), &[], "")).await.status, 200);
    assert_eq!(delete(&shop, "/v1/skus/tee", &[]).await.status, 204);
    assert_eq!(create(&shop, "tee", 5).await.status, 201);
    let order = shop.neighbour().buy("k2", &one("ann").replace(":1}", ":3}")).await;
    let give_back = async |key: &str, body: &str| {
        let path = format!("{}/release", order.header("location"));
        shop.api(json("POST", &path, &[("idempotency-key", key)], body)).await
    };
    for key in ["r1", "r1", "r2"] {
        let left = give_back(key, r#"{"lines":[{"sku":"tee","quantity":1}]}"#).await;
        assert_eq!(left.body["lines"][0]["quantity"], if key == "r1" { 2 } else { 1 }, "{left:?}");
    }
    let other = give_back("r3", r#"{"lines":[{"sku":"hat","quantity":1}]}"#).await;
    assert_eq!((other.problem(), &other.body["sku"], &other.body["limit"]), ("more-than-left", &"hat".into(), &0.into()));
    assert_eq!(give_back("r4", r#"{"lines":null}"#).await.problem(), "malformed");
    assert_eq!(shop.get("/v1/skus/tee").await.body["held"], 1);
}
