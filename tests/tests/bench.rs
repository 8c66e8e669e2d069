//! What `holdfast bench` learns from real nodes.

use anyhow::{Context, Result};
use holdfast_tests::cluster::Cluster;
use holdfast_tests::command_line::ask;
use holdfast_tests::http::{self, Call};
use serde_json::json;

#[tokio::test(flavor = "multi_thread")]
async fn each_serial_part_is_a_part_of_the_processor_time() -> Result<()> {
    let cluster = Cluster::shared(crate::options().nodes(1)).await?;
    let report = ask(&cluster, 1, &["bench", "ladder", "--connections", "1", "--seconds", "2", "--json"]).await?.json()?;
    let (serial, nodes) = (&report["points"][0]["serial"], &report["points"][0]["nodes"]);
    let whole = nodes["cpu_us_per_request"].as_f64().context("no processor time")?;
    for part in ["desk_us", "consensus_us", "log_us", "apply_us"] {
        let us = serial[part].as_f64().context(part)?;
        assert!(us > 0.0 && us < whole, "{part} in {serial}, of {whole}");
    }
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_purchase_is_what_a_shop_sends_and_counts_when_it_is_paid() -> Result<()> {
    let cluster = Cluster::shared(crate::options().nodes(1)).await?;
    let refused = ask(&cluster, 1, &["bench", "purchase", "--hold-ms", "0"]).await?;
    assert!(refused.code == Some(2) && refused.stderr.contains("must not be 0"), "{refused:?}");

    let report = ask(&cluster, 1, &["bench", "purchase", "--connections", "4", "--seconds", "1", "--check", "--json"]).await?.json()?;
    let (point, sku) = (&report["points"][0], report["skus"][0].as_str().context("no SKU")?);
    let count = |name: &str| point["counts"][name].as_u64().context("no count");
    let (holds, paid) = (count("acknowledged")?, count("steps")?);
    assert_eq!((&report["mode"], &report["violations"]), (&json!("purchase"), &json!([])));
    assert!(paid > 4 && (paid..=paid + 4).contains(&holds), "{point}");
    let rate = point["acknowledged_per_second"].as_f64().context("no rate")?;
    assert!(rate > 0.0 && rate <= paid as f64, "{point}");

    let admin = cluster.admin(1);
    let metrics = http::call(admin, &Call::get("/metrics")).await?.body;
    let metrics = String::from_utf8_lossy(&metrics);
    let writer = metrics.lines().find_map(|line| line.strip_prefix("holdfast_serial_seconds_total{part=\"order_log\"} "));
    assert!(writer.context("no time of the order log's writer")?.parse::<f64>()? > 0.0);
    let get = async |path: String| http::call(admin, &Call::get(&path)).await?.expect(200);
    let shown = get(format!("/v1/skus/{sku}")).await?;
    assert_eq!((&shown["confirmed"], &shown["per_buyer_limit"]), (&json!(paid), &json!(4)));
    let listed = get(format!("/v1/orders?sku={sku}&status=confirmed&limit=1")).await?;
    let order = get(format!("/v1/orders/{}", listed["orders"][0]["id"].as_str().context("no order")?)).await?;
    let lengths = ["buyer", "reference", "payment"].map(|field| order[field].as_str().map(str::len));
    assert_eq!((lengths, &order["metadata"]["channel"]), ([Some(36), Some(17), Some(39)], &json!("web")), "{order}");
    cluster.end().await
}
