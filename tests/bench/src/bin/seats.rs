//! Sells out a stadium and a hundred trains: `target/release/seats`.

use std::process::ExitCode;

use anyhow::Result;
use clap::Parser;
use holdfast_bench::seats::{stadium, trains};
use holdfast_bench::start::{self, Program, Verdict};
use holdfast_harness::turn::Turn;

/// Sell out a stadium, and then trains, and kill the leader in each sale. Exit code 1: a promise was broken.
#[derive(Debug, Parser)]
struct Args {
    /// Buyers for the 60,000 seats of the stadium.
    #[arg(long, default_value_t = 1_000_000, value_parser = clap::value_parser!(u32).range(50_000..))]
    buyers: u32,
    /// Trains of 1,200 seats and 20 stops.
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u32).range(1..))]
    trains: u32,
    #[command(flatten)]
    program: Program,
}

fn main() -> ExitCode {
    start::run(both(&Args::parse()))
}

async fn both(args: &Args) -> Result<Verdict> {
    let (program, turn) = (args.program.find()?, Turn::take().await?);
    stadium(&turn, &program, args.buyers).await?;
    trains(&turn, &program, args.trains).await?;
    Ok(Verdict::Held)
}
