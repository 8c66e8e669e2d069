//! What `holdfast bench` learns from real nodes.

use anyhow::{Context, Result};
use holdfast_tests::cluster::Cluster;
use holdfast_tests::command_line::ask;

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
