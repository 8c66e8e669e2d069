//! Load from the product's own generator, `holdfast bench`.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use holdfast_harness::command_line::{against, succeed};
use holdfast_harness::nodes::Node;
use serde_json::Value;

use crate::compare::limits::{BATCH_ORDERS, BATCHES_IN_FLIGHT, GENERATOR_OVERTIME};
use crate::compare::wrk::Told;

/// Runs `holdfast bench` with this line of words against `nodes`, and returns its report. It sells SKUs of its own.
pub async fn run(program: &str, nodes: &[Node], line: &str, seconds: u32) -> Result<Value> {
    let line = format!("bench {line} --seconds {seconds} --json");
    let mut command = against(program, nodes, &line.split_whitespace().collect::<Vec<_>>());
    Ok(serde_json::from_str(&succeed(&mut command, Duration::from_secs(seconds.into()) + GENERATOR_OVERTIME).await?)?)
}

/// The number at `pointer` in a report.
pub fn figure(report: &Value, pointer: &str) -> Result<f64> {
    report.pointer(pointer).and_then(Value::as_f64).with_context(|| format!("no {pointer} in {report}"))
}

/// Full batches without pause, held or confirmed at once. The counts include the warm-up, whose processor time the caller measures too.
pub async fn batches(program: &str, nodes: &[Node], seconds: u32, confirm: bool) -> Result<Told> {
    let (connections, hold) = (nodes.len() * BATCHES_IN_FLIGHT, if confirm { "--hold-ms 0" } else { "" });
    let report = run(program, nodes, &format!("batch --sizes {BATCH_ORDERS} --connections {connections} {hold}"), seconds).await?;
    let (counts, per_second) = (&report["points"][0]["counts"], figure(&report, "/points/0/acknowledged_per_second")?);
    ensure!(per_second > 0.0, "no batch was accepted in {seconds} s: {counts}");
    let others = ["refused", "unknown"].into_iter().filter_map(|kind| counts[kind].as_object()).flat_map(|problems| problems.values());
    let unexpected = others.chain([&counts["errors"]]).filter_map(Value::as_u64).sum();
    let expected = counts["acknowledged"].as_u64().context("no count of orders")?;
    Ok(Told { expected, unexpected, seconds: expected as f64 / per_second, p50_ms: None, p99_ms: None })
}
