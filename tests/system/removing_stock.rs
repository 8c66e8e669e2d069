//! Free stock can be removed while a node is down.

use anyhow::{Result, ensure};
use holdfast_tests::cluster::Cluster;
use holdfast_tests::http::{self, Call};
use holdfast_tests::limits::READY_WITHIN;
use holdfast_tests::turn::Turn;
use holdfast_tests::{operator, wait};
use serde_json::json;

#[tokio::test(flavor = "multi_thread")]
async fn the_units_of_a_dead_node_are_no_reason_for_a_final_refusal() -> Result<()> {
    let turn = Turn::share().await?;
    let mut cluster = Cluster::start(&turn, crate::options().set("stock", "reclaim_after_ms", 5_000)).await?;
    operator::open_sale(cluster.admin(1), "tee", 10_000, 3).await?;
    let (admin, follower) = (cluster.admin(cluster.leader().await?), cluster.follower().await?);
    let remove = async |units: i64| {
        let call = Call::post("/v1/skus/tee/adjustments", &json!({ "delta": -units, "reason": "damaged" }));
        let call = call.header("idempotency-key", units.to_string());
        let is_final = |answer: &http::Answer| answer.header("retry-after").is_none();
        wait::until("a final answer", READY_WITHIN, async || http::call(admin, &call).await.ok().filter(is_final)).await
    };
    cluster.kill(follower).await?;
    ensure!(remove(10_001).await?.expect(409)?["takeable"] == 10_000, "the refusal leaves free units out");
    ensure!(remove(9_900).await?.expect(200)?["stock"] == 100);
    cluster.end().await
}
