//! Sells out a stadium and a hundred trains: `target/release/seats`.

use std::process::ExitCode;

use anyhow::Result;
use clap::Parser;
use holdfast_bench::seats::{Scale, on_sale, stadium, trains};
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
    /// Instead, sell a stadium through a presale, the public sale and a waiting list: so many percent of 40,000 seats, 60,000 fans and
    /// 300,000 buyers.
    #[arg(long, value_name = "PERCENT", conflicts_with_all = ["buyers", "trains"], value_parser = clap::value_parser!(u32).range(5..=400))]
    on_sale: Option<u32>,
    /// With --on-sale: the joins a second that this machine manages at least. The times of the phases follow from it.
    #[arg(long, default_value_t = 5_000, requires = "on_sale", value_parser = clap::value_parser!(u32).range(100..=1_000_000))]
    joins_per_second: u32,
    #[command(flatten)]
    program: Program,
}

fn main() -> ExitCode {
    start::run(sell(&Args::parse()))
}

async fn sell(args: &Args) -> Result<Verdict> {
    let (program, turn) = (args.program.find()?, Turn::take().await?);
    if let Some(percent) = args.on_sale {
        Box::pin(on_sale(&turn, &program, Scale { percent, joins_per_second: args.joins_per_second })).await?;
    } else {
        stadium(&turn, &program, args.buyers).await?;
        trains(&turn, &program, args.trains).await?;
    }
    Ok(Verdict::Held)
}
