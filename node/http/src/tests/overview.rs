//! `GET /v1/overview`, from which the console gets its data.

use std::sync::atomic::Ordering;

use holdfast_api::{FeedChange, Overview};
use holdfast_inventory::SettingsPatch;

use super::{Shop, json, one};
use crate::limits::{LATEST_EVENTS, SKUS_PER_LOCK};

async fn overview(shop: &Shop, query: &str) -> Overview {
    serde_json::from_value(shop.get(&format!("/v1/overview{query}")).await.body).unwrap()
}

fn names(overview: &Overview) -> Vec<&str> {
    overview.skus.iter().map(|sku| sku.sku.as_str()).collect()
}

#[tokio::test]
async fn it_shows_the_units_and_the_newest_events_and_logs_nothing() {
    let shop = Shop::selling(50);
    for buyer in 0..20 {
        shop.buy("k", &one(&buyer.to_string())).await;
    }
    (0..7).for_each(|_| shop.node.pass(1));
    let seen = overview(&shop, "").await;
    assert_eq!((seen.skus[0].stock, seen.skus[0].pool, seen.skus[0].held, seen.held), (50, 30, 20, 20));
    let buyers = seen.events.iter().map(|event| match &event.change {
        FeedChange::OrderHeld { order, .. } => order.buyer.parse().unwrap(),
        other => panic!("{other:?}"),
    });
    assert_eq!(buyers.collect::<Vec<u32>>(), (0..20).rev().take(LATEST_EVENTS).collect::<Vec<_>>());
    assert_eq!(shop.reached(), 20);
}

#[tokio::test]
async fn a_node_without_a_majority_shows_stock_but_no_orders() {
    let shop = Shop::selling(5);
    shop.buy("k", &one("ann")).await;
    assert_eq!(overview(&shop, "").await.events.len(), 1);
    shop.node.is_fresh.store(false, Ordering::Relaxed);
    let seen = overview(&shop, "").await;
    assert_eq!((seen.held, seen.events.len()), (1, 0));
}

#[tokio::test]
async fn of_many_skus_it_shows_those_that_sell_or_that_are_searched() {
    let shop = Shop::selling(5);
    (0..SKUS_PER_LOCK).for_each(|number| shop.node.create(&format!("s{number}"), 1, SettingsPatch::default()));
    shop.admin(json("POST", "/v1/skus", &[], r#"{"sku":"cap","stock":1,"title":"Grüne Mütze"}"#)).await;
    shop.buy("k", &one("ann")).await;
    shop.admin(json("POST", "/v1/skus/s7/close", &[], "")).await;
    let seen = overview(&shop, "?limit=2").await;
    assert_eq!((names(&seen), seen.matching), (vec!["cap", "tee"], u64::from(SKUS_PER_LOCK) + 2));
    let found = overview(&shop, "?q=NE+M%C3%9C").await;
    assert_eq!((names(&found), found.matching, found.held), (vec!["cap"], 1, 1));
    for (query, pointer) in [("limit=0".to_owned(), "query/limit"), (format!("q={}", "x".repeat(201)), "query/q")] {
        assert_eq!(shop.get(&format!("/v1/overview?{query}")).await.body["pointer"], pointer);
    }
}
