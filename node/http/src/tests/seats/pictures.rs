//! The picture of a venue, and the labels of a plan.

use serde_json::{Value, json as value};

use super::{add_plan, plan, venue, with};
use crate::tests::sale_settings::named;
use crate::tests::sales::create;
use crate::tests::{Reply, Shop, get, json};

fn labelled(labels: Value) -> Value {
    with(plan(), "labels", labels)
}

async fn hang(shop: &Shop, sku: &str, picture: &Value) -> Reply {
    shop.admin(json("PATCH", &format!("/v1/skus/{sku}"), &[("if-match", "*")], &value!({ "picture": picture }).to_string())).await
}

#[tokio::test]
async fn a_sale_shows_its_picture_and_keeps_it_from_removal() {
    let shop = venue().await;
    let picture = labelled(value!([
        { "kind": "stage", "at": [45, -60] },
        { "kind": "section", "text": "<Stalls>", "at": [45, -20] },
        { "kind": "row", "text": "Box 2 left", "row": "A" },
        { "kind": "seats", "text": "Chair %s", "row": "A" },
    ]));
    let id = add_plan(&shop, &picture).await.body["id"].clone();
    let path = format!("/v1/plans/{}", id.as_str().unwrap());
    assert_eq!(shop.api(get(&path)).await.body, with(picture, "id", id.clone()));
    assert_eq!(hang(&shop, "floor", &id).await.body["picture"], id);
    let (floor, child) = (shop.api(get("/v1/skus/floor/availability")).await.body, shop.api(get("/v1/skus/child/availability")).await.body);
    assert_eq!([&floor["picture"], &floor["skus"][0]["picture"], &child["picture"]], [&id; 3]);
    assert_eq!(shop.admin(get("/v1/skus/child")).await.body["picture"], Value::Null);
    assert_eq!(shop.admin(json("DELETE", &path, &[], "")).await.problem(), "plan-in-use");
    assert_eq!(hang(&shop, "floor", &Value::Null).await.body["picture"], Value::Null);
    assert_eq!(shop.admin(json("DELETE", &path, &[], "")).await.status, 204);
    assert_eq!(shop.admin(create(&value!({ "sku": "gala", "kind": "sale", "picture": id }))).await.problem(), "unknown-plan");
}

#[tokio::test]
async fn a_wrong_label_or_picture_is_refused_and_an_absent_picture_can_be_removed() {
    let shop = venue().await;
    for label in [
        value!({ "kind": "stage" }),
        value!({ "kind": "stage", "at": [0, 0], "row": "A" }),
        value!({ "kind": "section", "at": [0, 0] }),
        value!({ "kind": "row", "text": "Box", "row": "Z" }),
        value!({ "kind": "seats", "text": "a\nb", "row": "A" }),
    ] {
        assert_eq!(named(&add_plan(&shop, &labelled(value!([label]))).await), "malformed /labels/0");
    }
    assert_eq!(named(&hang(&shop, "floor", &value!("hall")).await), "malformed /picture");
    assert_eq!(hang(&shop, "floor", &value!("0".repeat(32))).await.problem(), "unknown-plan");
    assert_eq!(hang(&shop, "floor", &Value::Null).await.status, 200);
}
