//! The cluster's capacities, such as the most waiting lines it can have: how health and metrics show their use, and which capacity a
//! refusal names as full. `tests/system/capacities.rs` runs the commands that those refusals recommend.

use holdfast_inventory::{
    Answer, Command, DrawSecret, LineCommand, LineOrder, LineTerms, LogIndex, MAX_LINES, Refusal, SettingsPatch, SkuId, Stamp,
};
use holdfast_node_access::Mode;
use serde_json::{Value, json as value};

use super::any_age::{DAY, bought};
use super::guarded::Guarded;
use super::line::{LINE, join};
use super::sales::{basket, create};
use super::settings::set;
use super::{Reply, Shop, json, one, order};
use crate::port::Resource;

fn refusal(reply: &Reply) -> (u16, &str, &str) {
    (reply.status.as_u16(), reply.problem(), reply.body["rule"].as_str().unwrap_or_default())
}

fn refuse_next(shop: &Shop, refusal: Refusal) {
    shop.node.script.lock().unwrap().push_back(Answer::Refused { refusal, index: LogIndex(1), stamp: Stamp(1) });
}

/// Reads the cluster's health. Returns the names of the capacities that have a warning, and the list of alarms.
async fn worries(shop: &Shop) -> (Vec<String>, Value) {
    let health = shop.get("/v1/cluster/health").await.body;
    let warned = health["capacities"].as_array().unwrap().iter().filter(|capacity| capacity["warning"].is_string());
    (warned.map(|capacity| capacity["name"].as_str().unwrap().to_owned()).collect(), health["alarms"].clone())
}

#[tokio::test]
async fn orders_warn_first_and_are_an_alarm_only_while_they_are_refused() {
    let shop = Shop::selling(9);
    set(&shop, &value!({ "max_orders": 5, "max_orders_per_buyer": 1 })).await;
    let mut seen = Vec::new();
    for buyer in ["a", "b", "c", "d", "e"] {
        bought(&shop, buyer, "tee", 1).await;
        let (warned, alarms) = worries(&shop).await;
        seen.push((warned.concat(), alarms.as_array().unwrap().len()));
    }
    assert_eq!(value!(seen), value!([["", 0], ["", 0], ["", 0], ["orders", 0], ["orders", 1]]));
    assert_eq!(refusal(&shop.buy("k", &one("f")).await), (503, "capacity", "orders"));
    assert_eq!(refusal(&shop.buy("k", &one("a")).await), (503, "capacity", "buyer-orders"));
    assert!(shop.get("/v1/overview").await.body["alarms"].to_string().contains("`orders` is full, with 5 of 5"));
    let metrics = shop.get("/metrics").await.body;
    for (metric, value) in [("used", 5), ("limit", 5), ("alarm", 1)] {
        let line = format!("holdfast_capacity_{metric}{{capacity=\"orders\"}} {value}");
        assert!(metrics.as_str().unwrap().lines().any(|shown| shown == line), "{line}");
    }
    set(&shop, &value!({ "max_orders": 7, "max_skus": 1 })).await;
    assert_eq!(worries(&shop).await, (vec!["skus".to_owned()], value!([])), "a cluster without room for SKUs sells");
}

#[tokio::test]
async fn full_disks_and_memory_are_not_blamed_on_the_cap_nor_a_wrong_value_on_the_skus() {
    let shop = Shop::selling(9);
    shop.admin(json("PUT", LINE, &[], r#"{"order":"arrival"}"#)).await;
    for (resource, rule) in [(Resource::Disk, "disks"), (Resource::Memory, "memory")] {
        *shop.node.shortage.lock().unwrap() = Some(resource);
        for request in [order("k", &one("ann")), join("ann")] {
            refuse_next(&shop, Refusal::Capacity { of_buyer: false });
            let refused = shop.api(request).await;
            assert_eq!(refusal(&refused), (503, "capacity", rule));
            assert!((1_000..=2_000).contains(&refused.body["retry_after_ms"].as_u64().unwrap()), "the shortage has just begun");
        }
    }
    assert!(worries(&shop).await.1.to_string().contains("new orders are refused for lack of memory"));
    assert!(shop.get("/metrics").await.body.as_str().unwrap().contains("\nholdfast_memory_orders_stopped 1"));
    let backwards = value!({ "sku": "cap", "stock": 1, "opens_at": "2040-01-02T00:00:00Z", "closes_at": "2040-01-01T00:00:00Z" });
    assert_eq!(refusal(&shop.admin(create(&backwards)).await), (400, "malformed", ""));
}

#[tokio::test]
async fn a_partial_return_names_the_limit_of_its_caller() {
    let guarded = Guarded::new(Mode::Keys);
    let held = guarded.api(&guarded.seller, order("k", &basket("ann", &[("tee", 2)]).to_string())).await;
    let path = format!("/v1/orders/{}/release", held.body["id"].as_str().unwrap());
    let (token, key) = (guarded.token("ann"), guarded.seller.clone());
    for (caller, of_buyer, rule) in [(&key, false, "returns"), (&token, false, "token-returns"), (&token, true, "buyer-returns")] {
        refuse_next(&guarded.shop, Refusal::Capacity { of_buyer });
        let part = json("POST", &path, &[("idempotency-key", "p")], r#"{"lines":[{"sku":"tee","quantity":1}]}"#);
        assert_eq!(refusal(&guarded.api(caller, part).await), (503, "capacity", rule));
    }
}

#[tokio::test]
async fn a_refused_erasure_succeeds_after_the_setting_that_it_names() {
    let shop = Shop::selling(9);
    for buyer in ["ann", "bob"] {
        bought(&shop, buyer, "tee", 1).await;
    }
    shop.node.pass(2 * DAY);
    assert_eq!(set(&shop, &value!({ "max_erased_orders": 1 })).await.body["max_erased_orders"], 1);
    let erase = async |buyer: &str| shop.admin(json("POST", "/v1/erasures", &[], &value!({ "buyer": buyer }).to_string())).await;
    assert_eq!(erase("ann").await.body["orders"], 1);
    let refused = erase("bob").await;
    assert_eq!((refusal(&refused), worries(&shop).await.0.concat().as_str()), ((503, "capacity", "erasures"), "erasures"));
    assert!(refused.body["detail"].as_str().unwrap().contains("settings set max_erased_orders="));
    set(&shop, &value!({ "max_erased_orders": 2 })).await;
    assert_eq!(erase("bob").await.body["orders"], 1);
}

#[tokio::test]
async fn a_refused_line_is_set_after_another_has_ended() {
    let shop = Shop::selling(9);
    let terms = LineTerms { order: LineOrder::Arrival, offer_ttl: None, per_second: None, max_quantity: 1, max_places: 1 };
    for sku in (1..).map(SkuId).take(MAX_LINES) {
        shop.node.create(&sku.0.to_string(), 1, SettingsPatch::default());
        shop.node.command(Command::Line(LineCommand::Set { sku, terms: terms.clone(), secret: DrawSecret([0; 32]) }));
    }
    let line = async || shop.admin(json("PUT", LINE, &[], r#"{"order":"arrival"}"#)).await;
    assert_eq!((refusal(&line().await), worries(&shop).await.0.concat().as_str()), ((400, "malformed", "lines"), "lines"));
    assert_eq!(shop.admin(json("DELETE", "/v1/skus/7/line", &[], "")).await.status, 200);
    assert_eq!(line().await.status, 200);
}
