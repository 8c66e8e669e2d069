//! Seats, in a hall and a train that share one small plan.

mod changing;
pub(super) mod ordering;
mod pictures;
mod plans;
mod returning;
mod showing;

use holdfast_api::SeatBits;
use serde_json::{Value, json as value};

use super::sales::create;
use super::{Reply, Shop, get, json};

/// The seat names of `plan()`, indexed by each seat's position in the plan. The second row's name has a quote, to test JSON escaping.
const SEATS: [&str; 7] = ["A-1", "A-2", "A-3", "A-4", "B\"-1", "B\"-2", "B\"-3"];

fn plan() -> Value {
    value!({ "rows": [
        { "name": "A", "seats": ["1", "2", "3", "4"], "at": [[0, 0], [30, 0], [60, 0], [90, -5]] },
        { "name": "B\"", "seats": ["1", "2", "3"] },
    ] })
}

async fn add_plan(shop: &Shop, plan: &Value) -> Reply {
    shop.admin(json("POST", "/v1/plans", &[], &plan.to_string())).await
}

/// Creates SKUs with seats: `hall`, `train` (Bonn, Köln, Essen), and the sale `floor`, whose goods `adult` and `child` share its seats.
async fn venue() -> Shop {
    let shop = Shop::selling(9);
    let id = add_plan(&shop, &plan()).await.body["id"].clone();
    for sku in [
        value!({ "sku": "hall", "plan": id, "late_confirm": "reacquire" }),
        value!({ "sku": "train", "plan": id, "stops": ["Bonn", "Köln", "Essen"] }),
        value!({ "sku": "floor", "kind": "sale", "plan": id }),
        value!({ "sku": "adult", "sale": "floor" }),
        value!({ "sku": "child", "sale": "floor" }),
    ] {
        let created = shop.admin(create(&sku)).await;
        assert_eq!(created.status, 201, "{created:?}");
    }
    shop
}

/// An order line that asks for exactly these seats.
fn chosen(sku: &str, seats: &[&str]) -> Value {
    value!({ "sku": sku, "quantity": seats.len(), "seats": seats })
}

/// An order line that lets the node choose the seats.
fn best(sku: &str, quantity: u32) -> Value {
    value!({ "sku": sku, "quantity": quantity })
}

/// Returns the JSON object `line` with `field` set to `value`.
fn with(mut line: Value, field: &str, value: impl Into<Value>) -> Value {
    line[field] = value.into();
    line
}

fn body(lines: &[Value]) -> String {
    value!({ "buyer": "ann", "lines": lines }).to_string()
}

async fn order(shop: &Shop, key: &str, lines: &[Value]) -> Reply {
    shop.buy(key, &body(lines)).await
}

/// Places a hold with these order lines, and returns the order's id.
async fn held(shop: &Shop, key: &str, lines: &[Value]) -> String {
    let reply = order(shop, key, lines).await;
    reply.body["id"].as_str().unwrap_or_else(|| panic!("{reply:?}")).to_owned()
}

async fn adjust(shop: &Shop, sku: &str, key: &str, field: &str, value: Value) -> Reply {
    let body = with(value!({ "reason": "camera" }), field, value);
    shop.admin(json("POST", &format!("/v1/skus/{sku}/adjustments"), &[("idempotency-key", key)], &body.to_string())).await
}

/// Decodes a bitmap of a seat map, such as its field `free`, into seat names.
fn names(bits: &Value) -> Vec<&'static str> {
    serde_json::from_value::<SeatBits>(bits.clone()).unwrap().iter().map(|seat| SEATS[seat]).collect()
}

/// Returns the names of the seats of `sku` that are not free. On a train, that includes a seat that is taken for only one leg.
async fn taken(shop: &Shop, sku: &str) -> Vec<&'static str> {
    let free = names(&shop.api(get(&format!("/v1/skus/{sku}/map"))).await.body["free"]);
    SEATS.into_iter().filter(|seat| !free.contains(seat)).collect()
}
