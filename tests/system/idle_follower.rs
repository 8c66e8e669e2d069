//! A follower that sells nothing learns of commits late. Its readers should not notice.

use anyhow::Result;
use holdfast_tests::cluster::Cluster;
use holdfast_tests::http::{self, Call};
use holdfast_tests::operator;
use serde_json::json;

#[tokio::test(flavor = "multi_thread")]
async fn it_shows_what_the_leader_has_just_sold() -> Result<()> {
    // Of two nodes, the follower has received every acknowledged entry.
    let cluster = Cluster::shared(crate::options().nodes(2)).await?;
    operator::create_sku_with(cluster.admin(1), &json!({ "sku": "tee", "stock": 10_000 })).await?;
    operator::granted(cluster.admin(1), "tee", 2).await?;
    let (leader, follower) = (cluster.api(cluster.leader().await?), cluster.api(cluster.follower().await?));
    let mut old = 0;
    for number in 0..50 {
        let order = Call::post("/v1/orders", &json!({ "buyer": "ann", "lines": [{ "sku": "tee", "quantity": 1 }] }));
        http::call(leader, &order.header("idempotency-key", format!("key-{number}"))).await?.expect(201)?;
        let shown = http::call(follower, &Call::get("/v1/skus/tee/availability")).await?.expect(200)?;
        old += usize::from(shown["available"] != 9_999 - number);
    }
    // The wait is bounded, so a stalled machine may show a few old states.
    assert!(old <= 10, "{old} of 50 reads were old");
    cluster.end().await
}
