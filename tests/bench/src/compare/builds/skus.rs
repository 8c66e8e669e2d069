//! The time of commands over many SKUs ÷ that of the other build. Each build's command line asks a new cluster of its own nodes.

use std::time::Instant;

use anyhow::Result;
use holdfast_harness::command_line::{against, succeed};
use holdfast_harness::operator::granted;
use holdfast_harness::turn::Turn;
use tempfile::NamedTempFile;
use tokio::process::Command;

use crate::compare::cell::System;
use crate::compare::extra::{Extra, Pairs};
use crate::compare::holdfast::Holdfast;
use crate::compare::limits::{LONG_STEP_WITHIN, UNITS_EACH};
use crate::compare::run::Compare;

const COMMANDS: [&str; 3] = ["sku import", "status", "verify --from"];

/// With the SKUs of `--skus`.
pub async fn measure(asked: &Compare, turn: &Turn) -> Result<Vec<Extra>> {
    let (builds, skus, sheet) = (asked.builds()?, asked.growth.skus, NamedTempFile::with_suffix(".csv")?);
    let name = |number: u64| format!("item-{number:09}");
    let lines: Vec<String> = (1..=skus).map(|number| format!("{},{UNITS_EACH}\n", name(number))).collect();
    std::fs::write(sheet.path(), format!("SKU,Stock\n{}", lines.concat()))?;
    let side = async |side: usize| {
        let holdfast = Holdfast::start(turn, builds[side]).await?;
        let nodes = holdfast.nodes(System::Spread);
        let command = |words: &[&str]| against(builds[side], &nodes, words);
        let import = timed(command(&["sku", "import", "--apply"]).arg(sheet.path())).await?;
        // The grants of new SKUs would slow the next command down.
        granted(holdfast.admin(), &name(skus), nodes.len()).await?;
        let status = timed(&mut command(&["status"])).await?;
        let verify = timed(command(&["verify", "--from"]).args(nodes.iter().map(|node| format!("http://{}", node.admin)))).await;
        let verified = verify.as_ref().map_or_else(|error| format!("failed: {error:#}"), |seconds| format!("{seconds:.2} s"));
        eprintln!("  {}: import {import:.2} s, status {status:.2} s, verify {verified}", builds[side]);
        // A build that audits SKU by SKU may give up before it has found a common log index for each.
        let verify = if side == 0 { Some(verify?) } else { verify.ok() };
        holdfast.end().await.map(|()| [Some(import), Some(status), verify])
    };
    let pairs = Pairs::in_turn(asked.rounds, side).await?;
    let rows = |(place, command): (usize, &str)| pairs.rows(&format!("{command}, {skus} SKUs"), "s", |seconds| seconds[place]);
    Ok(COMMANDS.into_iter().enumerate().flat_map(rows).collect())
}

async fn timed(command: &mut Command) -> Result<f64> {
    let began = Instant::now();
    succeed(command, LONG_STEP_WITHIN).await.map(|_| began.elapsed().as_secs_f64())
}
