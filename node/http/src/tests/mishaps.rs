//! Pausing a sale, postponing it, calling it off, and removing buyers from its waiting line.

use holdfast_api::Time;
use serde_json::{Value, json as value};

use super::fake::START;
use super::guarded::step;
use super::line::{LINE, join};
use super::sales::fields;
use super::{Reply, Shop, get, json, one};

const HOUR: u64 = 3_600_000;

async fn post(shop: &Shop, path: &str, body: &Value) -> Reply {
    shop.admin(json("POST", &format!("/v1/skus/tee/{path}"), &[], &if body.is_null() { String::new() } else { body.to_string() })).await
}

async fn last_act(shop: &Shop) -> Value {
    shop.admin(get("/v1/access/log")).await.body["acts"][0]["act"].clone()
}

async fn pause_alarms(shop: &Shop) -> usize {
    shop.admin(get("/v1/cluster/health")).await.body.to_string().matches("tee has been paused since").count()
}

#[tokio::test]
async fn a_paused_sale_reads_as_closed_and_its_holds_keep_their_time() {
    let shop = Shop::selling(9);
    let held = shop.buy("k", &one("ann")).await.body;
    let (id, until) = (held["id"].as_str().unwrap(), serde_json::from_value::<Time>(held["expires_at"].clone()).unwrap());
    let paused = post(&shop, "pause", &Value::Null).await.body;
    assert_eq!(fields(&paused, "state stopped"), value!(["closed", true]));
    assert_eq!((&paused["halt"]["kind"], last_act(&shop).await), (&value!("paused"), value!("sku pause tee")));
    assert_eq!(shop.get("/v1/skus/tee/availability").await.body["halt"], paused["halt"]);
    let refused = shop.buy("other", &one("bob")).await;
    assert_eq!((refused.problem(), &refused.body["rule"], pause_alarms(&shop).await), ("closed", &value!("paused"), 0));

    shop.node.pass(2 * HOUR);
    let read = shop.get(&format!("/v1/orders/{id}")).await.body;
    assert_eq!((fields(&read, "status expires_at"), pause_alarms(&shop).await), (value!(["held", Time(until.0 + 2 * HOUR)]), 1));
    assert_eq!(shop.api(step(id, "confirm")).await.body["status"], "confirmed");
    assert_eq!(fields(&post(&shop, "resume", &Value::Null).await.body, "state halt"), value!(["open", null]));
    assert_eq!((shop.buy("other", &one("bob")).await.status.as_u16(), pause_alarms(&shop).await), (201, 0));
}

#[tokio::test]
async fn a_payment_for_a_sale_that_is_called_off_must_be_refunded() {
    let shop = Shop::selling(9);
    let held = shop.buy("k", &one("ann")).await.body;
    let first = post(&shop, "call-off", &Value::Null).await.body;
    assert_eq!((&first["halt"]["kind"], last_act(&shop).await), (&value!("called_off"), value!("sku call-off tee")));
    for _ in 0..2 {
        assert_eq!(shop.api(step(held["id"].as_str().unwrap(), "confirm")).await.body["refund_required"], true);
    }
    assert_eq!(shop.buy("other", &one("bob")).await.body["rule"], "called-off");
    assert_eq!(post(&shop, "resume", &Value::Null).await.body["rule"], "called-off");
    assert_eq!(post(&shop, "call-off", &Value::Null).await.body["halt"], first["halt"]);
    assert_eq!(fields(&post(&shop, "open", &value!({ "end_call_off": true })).await.body, "state halt"), value!(["open", null]));
}

#[tokio::test]
async fn a_sale_is_put_off_only_to_a_later_time() {
    let (shop, later) = (Shop::selling(9), Time(START + HOUR));
    let moved = post(&shop, "postpone", &value!({ "opens_at": later })).await.body;
    assert_eq!((&moved["opens_at"], shop.buy("k", &one("ann")).await.problem()), (&value!(later), "not-open"));
    let refused = post(&shop, "postpone", &value!({ "opens_at": Time(later.0 - 1) })).await;
    assert_eq!((refused.problem(), &refused.body["pointer"]), ("malformed", &value!("/opens_at")));
}

#[tokio::test]
async fn a_removal_has_a_preview_and_can_be_taken_back() {
    let shop = Shop::selling(1);
    shop.admin(json("PUT", LINE, &[], r#"{"order":"arrival"}"#)).await;
    for buyer in ["ann", "bot"] {
        shop.api(join(buyer)).await;
    }
    let results = async |body: Value| post(&shop, "line/removals", &body).await.body["results"].clone();
    for dry_run in [true, false] {
        assert_eq!(
            results(value!({ "buyers": ["ann", "bot", "cy"], "dry_run": dry_run })).await,
            value!(["served", "removed", "not_in_line"])
        );
    }
    assert_eq!(last_act(&shop).await, "line remove tee: buyers=2");
    let refused = shop.api(join("bot")).await;
    assert_eq!((refused.problem(), &refused.body["rule"]), ("place-state", &value!("removed")));
    assert_eq!(results(value!({ "buyers": ["bot"], "undo": true })).await, value!(["restored"]));
    assert_eq!(shop.api(join("bot")).await.body["status"], "waiting");

    let longest = |count: usize| value!({ "buyers": vec!["\"".repeat(holdfast_inventory::MAX_BUYER_BYTES); count] });
    assert_eq!(results(longest(1_000)).await.as_array().unwrap().len(), 1_000);
    assert!(post(&shop, "line/removals", &longest(1_001)).await.status.is_client_error());
}
