//! Two payments for each of a thousand orders, at two nodes, while the leader is killed.

use std::sync::atomic::{AtomicUsize, Ordering};

use anyhow::{Result, ensure};
use futures_util::{StreamExt, TryStreamExt, stream};
use holdfast_tests::chaos::wires::Wires;
use holdfast_tests::cluster::Cluster;
use holdfast_tests::http::{self, Call};
use holdfast_tests::limits::POLL_EVERY;
use holdfast_tests::nodes::Nodes;
use holdfast_tests::operator::Audit;
use holdfast_tests::turn::Turn;
use holdfast_workload::payments::{Paid, pay_twice};
use serde_json::json;

const ORDERS: usize = 1_000;
const AT_ONCE: usize = 32;

#[tokio::test(flavor = "multi_thread")]
async fn exactly_one_of_two_payments_is_kept_while_the_leader_dies() -> Result<()> {
    let turn = Turn::share().await?;
    let mut cluster = Cluster::start(&turn, crate::options()).await?;
    let sku = json!({ "sku": "ticket", "stock": 10 * ORDERS, "hold_ttl_ms": 600_000 });
    http::call(cluster.admin(1), &Call::post("/v1/skus", &sku)).await?.expect(201)?;
    let leader = cluster.leader().await?;
    let others = Nodes::new(cluster.ids().into_iter().filter(|id| *id != leader).map(|id| cluster.node(id)));
    let (_, shop) = Wires::to(others.clone(), None, 1);

    let done = AtomicUsize::new(0);
    let pay =
        async |number| pay_twice(&shop, "ticket", &format!("buyer-{number}")).await.inspect(|_| _ = done.fetch_add(1, Ordering::Relaxed));
    let kill = async {
        while done.load(Ordering::Relaxed) < ORDERS / 3 {
            tokio::time::sleep(POLL_EVERY / 10).await;
        }
        cluster.kill(leader).await?;
        Ok(done.load(Ordering::Relaxed))
    };
    let (paid, done_at_kill): (Vec<Paid>, _) =
        tokio::try_join!(stream::iter(0..ORDERS).map(pay).buffer_unordered(AT_ONCE).try_collect(), kill)?;
    ensure!(done_at_kill < ORDERS - AT_ONCE, "the leader died too late to show anything");

    cluster.spawn(leader)?;
    cluster.ready(leader).await?;
    others.add(cluster.node(leader));
    for order in &paid {
        order.check(&shop, leader).await?;
    }
    let audit = Audit::of(cluster.admin(leader), "ticket").await?;
    ensure!(audit.confirmed == ORDERS as u64, "each order is confirmed once: {audit:?}");
    cluster.end().await
}
