//! A sneaker drop by button and by draw: `target/release/drop`.

use std::process::ExitCode;
use std::time::Duration;

use anyhow::Result;
use clap::Parser;
use holdfast_bench::drop::{DropPlan, by_button, by_draw};
use holdfast_bench::start::{self, Program, Verdict};
use holdfast_harness::turn::Turn;

/// Sell one pair a person in twelve sizes, and kill the leader at the opening. Exit code 1: a promise was broken.
#[derive(Debug, Parser)]
struct Args {
    /// Buyers of each sale.
    #[arg(long, default_value_t = 1_000_000)]
    buyers: u32,
    /// Pairs of all sizes.
    #[arg(long, default_value_t = 10_000, value_parser = clap::value_parser!(u32).range(100..))]
    pairs: u32,
    /// Time for all buyers to join the draw.
    #[arg(long, default_value_t = 90)]
    seconds: u64,
    #[command(flatten)]
    program: Program,
}

fn main() -> ExitCode {
    start::run(both(&Args::parse()))
}

async fn both(args: &Args) -> Result<Verdict> {
    let (program, turn, plan) = (args.program.find()?, Turn::take().await?, DropPlan { buyers: args.buyers, pairs: args.pairs });
    println!("{} buyers, {} pairs in twelve sizes, the leader killed at the opening", plan.buyers, plan.pairs);
    by_button(&turn, &program, plan).await?;
    by_draw(&turn, &program, plan, Duration::from_secs(args.seconds)).await?;
    Ok(Verdict::Held)
}
