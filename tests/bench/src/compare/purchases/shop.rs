//! One shop process with an SDK: `tests/sdk/speed.ts` or `tests/sdk/speed_shop.py`.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context, Result};
use holdfast_harness::admission::Admission;
use holdfast_harness::command_line::succeed;
use holdfast_harness::nodes::Node;
use serde::Deserialize;
use tokio::process::Command;

use crate::compare::cell::{GENERATOR, Measured};
use crate::compare::limits::{GENERATOR_OVERTIME, SHOP_BUYERS};
use crate::compare::recommended::LIMITED_SKU;

/// The line that a shop prints.
#[derive(Deserialize)]
struct Figures {
    purchases: f64,
    seconds: f64,
    cpu_seconds: f64,
    p50_ms: Option<f64>,
    p99_ms: Option<f64>,
    errors: u64,
}

/// The words of its command without their folders.
pub(super) fn name(command: &str) -> String {
    command.split_whitespace().filter_map(|word| word.rsplit('/').next()).collect::<Vec<_>>().join(" ")
}

/// Runs `command` with the arguments that follow the SDK's folder, and with the key that the nodes ask of buyers.
pub(super) async fn measure(command: &str, nodes: &[Node], seconds: u32) -> Result<Measured> {
    let (mut words, urls) = (command.split_whitespace(), nodes.iter().map(|node| format!("http://{}", node.api)).collect::<Vec<_>>());
    let mut shop = Command::new(words.next().context("--shop names no command")?);
    shop.args(words).args([urls.join(","), LIMITED_SKU.to_owned(), SHOP_BUYERS.to_string(), seconds.to_string()]);
    shop.envs(nodes.first().and_then(|node| Admission::at(node.api).key).map(|key| ("HOLDFAST_KEY", key)));
    let line = succeed(&mut shop, Duration::from_secs(seconds.into()) + GENERATOR_OVERTIME).await?;
    let Figures { purchases, seconds, cpu_seconds, p50_ms, p99_ms, errors } =
        serde_json::from_str(&line).with_context(|| format!("{command} printed no figures: {line}"))?;
    let processor_us = BTreeMap::from([(GENERATOR.to_owned(), cpu_seconds * 1e6 / purchases)]);
    Ok(Measured { per_second: purchases / seconds, p50_ms, p99_ms, unexpected: errors, processor_us, ..Measured::default() })
}
