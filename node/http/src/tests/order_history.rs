//! The history of an order.

use std::sync::atomic::Ordering;

use holdfast_inventory::{Command, LateConfirm, Millis, SettingsPatch};
use serde_json::{Value, json as value};

use super::guarded::step;
use super::{Shop, get, json, one};

async fn bought(shop: &Shop, key: &str, body: &str) -> String {
    shop.buy(key, body).await.body["id"].as_str().unwrap().to_owned()
}

async fn history(shop: &Shop, id: &str) -> Value {
    shop.get(&format!("/v1/orders/{id}/history")).await.body
}

/// The type and the units of each event.
fn told(history: &Value) -> Vec<String> {
    let units = |event: &Value| event["lines"].as_array().unwrap().iter().map(|line| line["quantity"].as_u64().unwrap()).sum::<u64>();
    history["events"].as_array().unwrap().iter().map(|event| format!("{} {}", event["type"].as_str().unwrap(), units(event))).collect()
}

/// If an order changes several times within one write (round) of the order log, only its last status is stored. Its history must still show
/// every event, so the test varies the number of steps per round.
#[tokio::test]
async fn it_has_every_event_however_the_order_log_has_stored_them() {
    for steps_a_round in [1, 2, 3, 100] {
        let shop = Shop::selling(9);
        let late = SettingsPatch { hold_ttl: Some(Millis(60_000)), late_confirm: Some(LateConfirm::Reacquire), ..SettingsPatch::default() };
        shop.node.create("cap", 9, late);
        let id = bought(&shop, "k", r#"{"buyer":"ann","lines":[{"sku":"cap","quantity":4}]}"#).await;
        let part = r#"{"lines":[{"sku":"cap","quantity":1}]}"#;
        let steps = [
            ("extend", ""),
            ("release", part),
            ("wait", ""),
            ("confirm", ""),
            ("confirm", r#"{"payment":"pi_1"}"#),
            ("cancel", part),
            ("cancel", ""),
        ];
        for (number, (name, body)) in steps.into_iter().enumerate() {
            if name == "wait" {
                shop.node.pass(600_000);
            } else {
                let key = [("idempotency-key", name)];
                let reply = shop.api(json("POST", &format!("/v1/orders/{id}/{name}"), &key[..usize::from(body == part)], body)).await;
                assert_eq!(reply.status, 200, "{name}: {reply:?}");
            }
            if (number + 1) % steps_a_round == 0 {
                let (index, ..) = shop.node.command(Command::Tick);
                crate::port::Port::orders(&shop.node).sync_through(index).unwrap();
            }
        }
        let seen = history(&shop, &id).await;
        let expected = ["held 4", "reduced 1", "expired 3", "confirmed 3", "amended 3", "reduced 1", "cancelled 2"];
        assert_eq!(
            (told(&seen), &seen["complete"]),
            (expected.map(|event| format!("order-{event}")).into(), &value!(true)),
            "{steps_a_round}"
        );
        assert_eq!([&seen["events"][4]["payment"], &seen["events"][0]["at"]], ["pi_1", "2001-09-09T01:46:40.000Z"]);
        assert!(seen["events"].as_array().unwrap().iter().all(|event| event.get("by").is_none() && event.get("by_line").is_none()));
    }
}

#[tokio::test]
async fn it_waits_for_missing_pages_and_has_their_events_afterwards() {
    let shop = Shop::selling(9);
    let id = bought(&shop, "k", &one("ann")).await;
    assert_eq!(shop.node.without_pages(shop.api(step(&id, "confirm"))).await.status, 200);
    assert_eq!(shop.api(step(&id, "cancel")).await.status, 200);
    assert_eq!(history(&shop, &id).await["type"], "urn:holdfast:problem:stale");
    shop.node.fill_in();
    assert_eq!(told(&history(&shop, &id).await), ["order-held 1", "order-confirmed 1", "order-cancelled 1"]);
    shop.node.publishes.store(false, Ordering::Relaxed);
    shop.node.pass(1);
    assert_eq!(history(&shop, &id).await["type"], "urn:holdfast:problem:stale");
}

#[tokio::test]
async fn after_a_loss_it_says_that_it_is_not_complete() {
    let shop = Shop::selling(9);
    let id = bought(&shop, "k", &one("ann")).await;
    shop.node.without_pages(shop.api(step(&id, "confirm"))).await;
    assert_eq!(shop.admin(json("POST", "/v1/cluster/gaps", &[], "")).await.status, 200);
    let seen = history(&shop, &id).await;
    assert_eq!((told(&seen), &seen["complete"]), (vec!["order-held 1".to_owned()], &value!(false)));
    assert_eq!(shop.get("/v1/orders/nonsense/history").await.problem(), "malformed");
    assert_eq!(shop.api(get(&format!("/v1/orders/{id}/history"))).await.problem(), "not-found");
}
