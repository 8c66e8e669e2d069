//! Limits that an operator sets hold in the whole cluster.

use std::time::Duration;

use anyhow::{Result, ensure};
use holdfast_tests::cluster::Cluster;
use holdfast_tests::http::{self, Call};
use holdfast_tests::{command_line, operator};
use serde_json::json;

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
    for first in cluster.ids() {
        // Waits until the node has applied the limit.
        http::call(cluster.admin(first), &Call::get("/v1/limits")).await?.expect(200)?;
        let (buyer, address) = (format!("buyer-{first}"), format!("192.0.2.{first}"));
        http::definite(cluster.api(first), &order(&buyer, &address), SHARED_WITHIN).await?.expect(201)?;
        for at in cluster.ids() {
            // An order that is too late is 503 and costs nothing, so only the first node's charge can empty the bucket.
            let refused = http::definite(cluster.api(at), &order("next", &address).header("apply-before", "1"), SHARED_WITHIN).await?;
            ensure!(refused.expect(429)?["rule"] == "address" && refused.header("retry-after").is_some(), "node {at}: {refused:?}");
        }
    }
    cluster.end().await
}
