//! Limits that an operator sets hold in the whole cluster.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use holdfast_tests::cluster::Cluster;
use holdfast_tests::http::{self, Call};
use holdfast_tests::{command_line, operator};
use serde_json::json;
use tokio::time::sleep;

const SHARED_WITHIN: Duration = Duration::from_secs(20);

fn order(buyer: &str, address: &str) -> Call {
    let order = json!({ "buyer": buyer, "lines": [{ "sku": "tee", "quantity": 1 }] });
    Call::post("/v1/orders", &order).header("idempotency-key", "cart").header("x-forwarded-for", address)
}

#[tokio::test(flavor = "multi_thread")]
async fn what_an_address_orders_at_one_node_counts_at_the_others() -> Result<()> {
    let cluster = Cluster::shared(crate::options().set("http", "trusted_proxies", vec!["127.0.0.0/8"])).await?;
    operator::create_sku(cluster.admin(1), "tee", 1_000).await?;
    let said = command_line::ask(&cluster, 1, &["limit", "address", "1/1h"]).await?;
    ensure!(said.code == Some(0) && said.stdout.contains("1/3600s"), "{}{}", said.stdout, said.stderr);
    for id in cluster.ids() {
        // Waits until the node has applied the limit.
        http::call(cluster.admin(id), &Call::get("/v1/limits")).await?.expect(200)?;
    }
    let mut addresses = (1..=254).map(|number| format!("192.0.2.{number}"));
    for first in cluster.ids() {
        for at in cluster.ids() {
            // An order that is too early empties the bucket by itself. So each attempt has a new address, and waits twice as long.
            let mut lag = Duration::from_millis(100);
            let refused = loop {
                let address = addresses.next().context("no more addresses")?;
                http::definite(cluster.api(first), &order(&format!("first-{address}"), &address), SHARED_WITHIN).await?.expect(201)?;
                sleep(lag).await;
                // One attempt: a repeated one would meet its own charge.
                let next = http::call(cluster.api(at), &order(&format!("next-{address}"), &address)).await?;
                lag *= 2;
                if next.status == 429 || lag > SHARED_WITHIN {
                    break next;
                }
            };
            ensure!(refused.expect(429)?["rule"] == "address" && refused.header("retry-after").is_some(), "node {at}: {refused:?}");
        }
    }
    cluster.end().await
}
