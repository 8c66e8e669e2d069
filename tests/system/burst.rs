//! Many calls at once from one Rust client.

use anyhow::{Result, ensure};
use holdfast_client::{Client, ClientConfig, OrderDraft};
use holdfast_tests::cluster::Cluster;
use holdfast_tests::operator;
use holdfast_tests::turn::Turn;
use tokio::task::JoinSet;

const CALLS: u64 = 2_000;

#[tokio::test(flavor = "multi_thread")]
async fn a_burst_of_calls_waits_its_turn_and_each_gets_its_own_order() -> Result<()> {
    let turn = Turn::take().await?;
    let cluster = Cluster::start(&turn, crate::options()).await?;
    operator::create_sku(cluster.admin(1), "tee", 100 * CALLS).await?;
    let client = Client::new(ClientConfig::with_api([format!("http://{}", cluster.api(1))]))?;
    let calls = (0..CALLS).map(|number| {
        let (client, buyer) = (client.clone(), format!("buyer-{number}"));
        async move { (client.place_info(&mut OrderDraft::new(&buyer).line("tee", 1)).await, buyer) }
    });
    for (placed, buyer) in calls.collect::<JoinSet<_>>().join_all().await {
        ensure!(placed?.order.buyer == buyer, "{buyer} got another order");
    }
    cluster.end().await
}
