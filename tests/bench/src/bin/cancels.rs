//! Forgotten orders, each cancelled at all nodes at once while leaders are killed: `target/release/cancels`.

use std::process::ExitCode;

use anyhow::Result;
use clap::Parser;
use holdfast_bench::cancels;
use holdfast_bench::start::{self, Program, Verdict};
use holdfast_harness::turn::Turn;

/// Sell out, wait up to three minutes until the cluster has forgotten the orders, and cancel each at three nodes at once while the leader is killed.
///
/// Exit code 1: a unit did not return exactly once.
#[derive(Debug, Parser)]
struct Args {
    /// Orders that are cancelled.
    #[arg(long, default_value_t = 1_000, value_parser = clap::value_parser!(u32).range(100..))]
    orders: u32,
    #[command(flatten)]
    program: Program,
}

fn main() -> ExitCode {
    start::run(measure(&Args::parse()))
}

async fn measure(args: &Args) -> Result<Verdict> {
    let (program, turn) = (args.program.find()?, Turn::take().await?);
    cancels::run(&turn, &program, args.orders.try_into()?).await?;
    Ok(Verdict::Held)
}
