//! The limit per buyer holds for concurrent orders at all nodes.

use anyhow::{Result, ensure};
use holdfast_tests::cluster::Cluster;
use holdfast_tests::sale::{Sale, SalePlan};
use holdfast_tests::{checks, operator};
use serde_json::json;

#[tokio::test(flavor = "multi_thread")]
async fn a_buyer_with_a_limit_of_two_gets_two_of_three_hundred_concurrent_orders() -> Result<()> {
    let cluster = Cluster::shared(crate::options()).await?;
    let sku = json!({ "sku": "ticket", "stock": 3_000, "per_buyer_limit": 2, "hold_ttl_ms": 600_000 });
    operator::create_sku_with(cluster.admin(1), &sku).await?;
    operator::granted(cluster.admin(1), "ticket", 3).await?;

    let report = Sale::begin(cluster.apis(), SalePlan::new("ticket", 300).at_once(300).buyer("ann")).finish().await?;

    println!("{report}");
    report.ensure_exactly(2, "buyer-limit")?;
    let audit = checks::all(&cluster, "ticket", &report).await?;
    ensure!(audit.held == 2 && audit.confirmed == 0, "{audit:?}");
    cluster.end().await
}
