//! The minimum standing that a SKU demands of buyers. A later SKU of the same name does not inherit the minimum, and a merchant cannot
//! lower it by moving goods out of a sale.

use std::sync::atomic::Ordering;

use holdfast_node_access::Mode;
use serde_json::{Value, json as value};

use super::guarded::Guarded;
use super::sales::{create, fields, patch};
use super::{get, json, one, order};

async fn ask_for(door: &Guarded, standings: Value) {
    let set = json("PATCH", "/v1/limits", &[], &value!({ "standing": standings }).to_string());
    assert_eq!(door.admin(&door.operator, set).await.status, 200);
}

#[tokio::test]
async fn a_new_sku_of_the_name_asks_for_none_also_if_the_node_died_halfway() {
    for (method, path, commands) in [("POST", "/v1/skus/tee/retire", 9), ("DELETE", "/v1/skus/tee", 9), ("DELETE", "/v1/skus/tee", 1)] {
        let mut door = Guarded::new(Mode::Keys);
        let merchant = door.merchant();
        ask_for(&door, value!({ "tee": 5 })).await;
        let tee = || create(&value!({ "sku": "tee", "stock": 1 }));
        assert_eq!(door.admin(&merchant, tee()).await.problem(), "sku-exists");
        assert_eq!(door.api(&door.token("ann"), order("k", &one("ann"))).await.status, 403);
        door.admin(&merchant, json("POST", "/v1/skus/tee/close", &[], "")).await;
        door.shop.node.commands_left.store(commands, Ordering::Relaxed);
        assert!(door.admin(&merchant, json(method, path, &[], "")).await.status.is_success());
        door.shop.node.commands_left.store(usize::MAX, Ordering::Relaxed);
        assert_eq!(door.admin(&door.operator, get("/v1/limits")).await.body["standing"]["tee"].is_null(), commands > 1);
        assert_eq!(door.admin(&merchant, tee()).await.status, 201);
        assert_eq!(door.api(&door.token("ann"), order("k", &one("ann"))).await.status, 201);
    }
}

#[tokio::test]
async fn only_an_operator_moves_goods_to_a_lower_standing() {
    let mut door = Guarded::new(Mode::Keys);
    let merchant = door.merchant();
    for sale in ["drop", "outlet"] {
        door.admin(&merchant, create(&value!({ "sku": sale, "kind": "sale" }))).await;
    }
    ask_for(&door, value!({ "drop": 5 })).await;
    let moved = async |key: &str, sale: Option<&str>| door.admin(key, patch("tee", &value!({ "sale": sale }))).await;
    assert_eq!(moved(&merchant, Some("drop")).await.status, 200);
    for sale in [None, Some("outlet")] {
        assert_eq!(fields(&moved(&merchant, sale).await.body, "status sku limit"), value!([403, "tee", 5]));
    }
    assert_eq!([moved(&door.operator, None).await.status, moved(&merchant, Some("drop")).await.status], [200; 2]);
    ask_for(&door, value!({ "tee": 5 })).await;
    assert_eq!(moved(&merchant, None).await.status, 200);
}
