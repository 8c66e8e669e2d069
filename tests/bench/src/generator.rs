//! Load from the product's own generator, `holdfast bench`.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use holdfast_harness::admission::Admission;
use holdfast_harness::command_line::{against, succeed};
use holdfast_harness::nodes::Node;
use serde_json::Value;

use crate::compare::cell::{GENERATOR, Measured};
use crate::compare::limits::GENERATOR_OVERTIME;
use crate::compare::wrk::Told;

/// The name of the processor time of all nodes together.
pub const NODES: &str = "nodes";

/// The name of the 99.9th percentile in [`Measured::more`].
pub const P99_9: &str = "p99.9, ms";

/// The name of the highest latency.
pub const LONGEST_CALL: &str = "longest call, ms";

/// The name of the highest latency without the start of the run.
pub const LONGEST_WARM_CALL: &str = "longest call after the first 10 s, ms";

/// Runs `holdfast bench` with this line of words against `nodes`, and returns its report. It sells SKUs of its own.
pub async fn run(program: &str, nodes: &[Node], line: &str, seconds: u32) -> Result<Value> {
    run_within(program, nodes, &format!("{line} --seconds {seconds}"), seconds).await
}

/// The same for a line that says itself when the load ends, which should be within `seconds`.
pub async fn run_within(program: &str, nodes: &[Node], line: &str, seconds: u32) -> Result<Value> {
    let line = format!("bench {line} --json");
    let mut command = against(program, nodes, &line.split_whitespace().collect::<Vec<_>>());
    for (variable, listener) in nodes.iter().take(1).flat_map(|node| [("HOLDFAST_KEY", node.admin), ("HOLDFAST_SHOP_KEY", node.api)]) {
        command.envs(Admission::at(listener).key.map(|key| (variable, key)));
    }
    Ok(serde_json::from_str(&succeed(&mut command, Duration::from_secs(seconds.into()) + GENERATOR_OVERTIME).await?)?)
}

/// The number at `pointer` in a report.
pub fn figure(report: &Value, pointer: &str) -> Result<f64> {
    report.pointer(pointer).and_then(Value::as_f64).with_context(|| format!("no {pointer} in {report}"))
}

/// Purchases with these options.
pub async fn purchases(program: &str, nodes: &[Node], options: &str, seconds: u32) -> Result<Measured> {
    read_purchases(&run(program, nodes, &format!("purchase {options}"), seconds).await?)
}

/// The figures in a report of purchases. Each latency is that of the slower step, and processor times are those that the generator has read.
pub fn read_purchases(report: &Value) -> Result<Measured> {
    let notes = || report["notes"].as_array().into_iter().flatten().filter_map(Value::as_str);
    notes().for_each(|note| eprintln!("  note: {note}"));
    let of = |pointer: &str| figure(report, &format!("/points/0/{pointer}"));
    let slower = |name: &str| anyhow::Ok(Some(of(&format!("latency/acknowledged/{name}"))?.max(of(&format!("latency/steps/{name}"))?)));
    let processor_us = [(NODES, of("nodes/cpu_us_per_request")?), (GENERATOR, of("generator/cpu_us_per_request")?)];
    let longest = ["acknowledged", "steps", "refused", "unknown"].into_iter().filter_map(|kind| of(&format!("latency/{kind}/max_ms")).ok());
    let warm = notes().find_map(|note| note.split_once("the longest call took ")?.1.split(' ').next()?.parse().ok());
    let more = [(P99_9, slower("p99_9_ms")?), (LONGEST_CALL, longest.reduce(f64::max)), (LONGEST_WARM_CALL, warm)];
    let unexpected = told(report)?.unexpected;
    if unexpected > 0 {
        eprintln!("  outcomes: {}", report["points"][0]["counts"]);
    }
    Ok(Measured {
        per_second: of("acknowledged_per_second")?,
        p50_ms: slower("p50_ms")?,
        p99_ms: slower("p99_ms")?,
        unexpected,
        processor_us: processor_us.map(|(name, us)| (name.to_owned(), us)).into(),
        serial_us: serial_us(report),
        more: more.into_iter().filter_map(|(name, ms)| Some((name, ms?))).collect(),
    })
}

/// The first row of a report. The counts include the warm-up, whose processor time the caller measures too.
pub fn told(report: &Value) -> Result<Told> {
    let (counts, per_second) = (&report["points"][0]["counts"], figure(report, "/points/0/acknowledged_per_second")?);
    ensure!(per_second > 0.0, "no order was accepted: {counts}");
    let others = ["refused", "unknown"].into_iter().filter_map(|kind| counts[kind].as_object()).flat_map(|problems| problems.values());
    let lost_a_node = report["notes"].to_string().contains("was unreachable");
    let unexpected = others.chain([&counts["errors"], &counts["unsent"]]).filter_map(Value::as_u64).sum::<u64>() + u64::from(lost_a_node);
    let expected = counts["acknowledged"].as_u64().context("no count of orders")?;
    let [p50_ms, p99_ms] = ["p50_ms", "p99_ms"].map(|name| report["points"][0]["latency"]["acknowledged"][name].as_f64());
    Ok(Told { expected, unexpected, seconds: expected as f64 / per_second, p50_ms, p99_ms })
}

/// Microseconds for an order in each serial part, in the first row of a report.
pub fn serial_us(report: &Value) -> BTreeMap<String, f64> {
    let parts = report["points"][0]["serial"].as_object().into_iter().flatten();
    parts.filter_map(|(name, us)| Some((name.strip_suffix("_us")?.to_owned(), us.as_f64()?))).collect()
}
