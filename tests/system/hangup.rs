//! SIGHUP does not stop a node.

use anyhow::Result;
use holdfast_tests::buyer::Wanted;
use holdfast_tests::cluster::Cluster;
use holdfast_tests::http;
use holdfast_tests::limits::AGREED_WITHIN;
use holdfast_tests::process::{Signal, send};
use holdfast_tests::{operator, wait};

#[tokio::test(flavor = "multi_thread")]
async fn a_node_sells_on_after_a_hangup() -> Result<()> {
    let cluster = Cluster::shared(crate::options().nodes(1)).await?;
    operator::create_sku(cluster.admin(1), "sneaker", 10).await?;
    if let Some(process) = cluster.process_id(1) {
        send(Signal::HUP, process)?;
    }
    let log = cluster.log(1);
    let noticed = async || std::fs::read_to_string(&log).ok()?.contains("SIGHUP").then_some(());
    wait::until("the node to notice", AGREED_WITHIN, noticed).await?;
    let wanted = Wanted { buyer: "ann".into(), key: "after".into(), sku: "sneaker".into(), quantity: 1 };
    http::call(cluster.api(1), &wanted.call()).await?.expect(201)?;
    cluster.end().await
}
