//! The end of a sale: units left in slices must reach every buyer.

use std::collections::BTreeMap;

use anyhow::{Result, ensure};
use holdfast_tests::cluster::Cluster;
use holdfast_tests::sale::{Sale, SalePlan};
use holdfast_tests::{checks, operator};

#[tokio::test(flavor = "multi_thread")]
async fn three_units_on_three_nodes_are_sold_to_three_of_three_hundred_buyers() -> Result<()> {
    let cluster = Cluster::shared(crate::options()).await?;
    operator::create_sku(cluster.admin(1), "seat", 3).await?;

    let report = Sale::begin(cluster.apis(), SalePlan::new("seat", 300)).finish().await?;

    println!("{report}");
    report.ensure_exactly(3, "sold-out")?;
    let audit = checks::all(&cluster, "seat", &report).await?;
    ensure!(audit.pool + audit.sliced() == 0, "stranded: {audit:?}");
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn buyers_of_one_node_get_the_units_of_all_slices() -> Result<()> {
    let cluster = Cluster::shared(crate::options()).await?;
    operator::open_sale(cluster.admin(1), "seat", 2_000, 3).await?;

    let report = Sale::begin(vec![cluster.api(2)], SalePlan::new("seat", 2_500)).finish().await?;

    println!("{report}");
    report.ensure_exactly(2_000, "sold-out")?;
    checks::all(&cluster, "seat", &report).await?;
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn slices_follow_the_weights_of_the_nodes() -> Result<()> {
    let mut options = crate::options();
    options.weights = vec![1, 2, 3];
    let cluster = Cluster::shared(options).await?;
    // When each node has a slice of another SKU, the leader knows all of them.
    operator::open_sale(cluster.admin(1), "early", 6_000, 3).await?;

    // A tenth stays in the pool. The rest is granted by weight.
    let audit = operator::open_sale(cluster.admin(1), "seat", 6_000, 3).await?;
    let slices: BTreeMap<u64, u64> = audit.slices.iter().copied().collect();
    ensure!(audit.pool == 600 && slices == BTreeMap::from([(1, 900), (2, 1_800), (3, 2_700)]), "{audit:?}");
    cluster.end().await
}
