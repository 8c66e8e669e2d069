//! A node answers at once while it waits for the other members.

mod clocks;

use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use holdfast_tests::cluster::Cluster;
use holdfast_tests::http::{self, Call};
use holdfast_tests::limits::READY_WITHIN;
use holdfast_tests::turn::Turn;
use holdfast_tests::wait;
use serde_json::json;

/// Time for the fastest of several answers. Other tests may delay some.
const AT_ONCE: Duration = Duration::from_millis(50);

#[tokio::test(flavor = "multi_thread")]
async fn a_node_that_waits_for_the_others_says_so_at_once_and_then_serves() -> Result<()> {
    let turn = Turn::share().await?;
    let mut cluster = Cluster::prepare(&turn, crate::options())?;
    cluster.spawn(1)?;
    let (api, admin) = (cluster.api(1), cluster.admin(1));
    wait::until("the node to listen", READY_WITHIN, async || http::call(api, &Call::get("/livez")).await.ok()).await?.expect(200)?;
    let order = Call::post("/v1/orders", &json!({ "buyer": "ann", "lines": [{ "sku": "tee", "quantity": 1 }] }));
    let mut fastest = Duration::MAX;
    for _ in 0..10 {
        for (at, call) in [(api, &order), (admin, &Call::get("/v1/cluster"))] {
            let begun = Instant::now();
            let answer = http::call(at, call).await?;
            fastest = fastest.min(begun.elapsed());
            ensure!((answer.status, answer.problem().as_deref()) == (503, Some("stale")), "{answer:?}");
            ensure!(answer.header("retry-after").is_some(), "{answer:?}");
        }
        let ready = http::call(admin, &Call::get("/readyz")).await?.expect(503)?;
        ensure!(ready["reason"] == "the node is starting", "{ready}");
    }
    ensure!(fastest <= AT_ONCE, "the fastest answer took {fastest:?}");
    cluster.start_all().await?;
    cluster.end().await
}
