//! Chaos from the command line: `cargo run --release -p holdfast-tests -- chaos --minutes 10`.
//!
//! By default the nodes are this same program, and so are the commands of its operators: they are built with it and never stale.

use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use clap::Parser;

use super::Chaos;
use super::fault::FaultKind;
use super::limits::ORDERS_PER_SECOND;

/// Hurt a real cluster in every way, and judge what its buyers heard.
#[derive(Debug, Parser)]
#[command(name = "chaos")]
struct Args {
    /// How long faults are made.
    #[arg(long, default_value_t = 3.0)]
    minutes: f64,
    /// Draws only kinds that have not fired yet, and ends before the time is over when each has.
    #[arg(long)]
    until_fired: bool,
    /// Only these kinds, such as F5,F13; all if not given.
    #[arg(long, value_delimiter = ',')]
    only: Vec<FaultKind>,
    /// Begins the first round with these kinds.
    #[arg(long, value_delimiter = ',')]
    first: Vec<FaultKind>,
    /// Repeats the draws of another run.
    #[arg(long)]
    seed: Option<u64>,
    /// Begins with the round of this number.
    #[arg(long, default_value_t = 0)]
    round: u64,
    /// Orders that the buyers start in a second. Fewer suit a debug build.
    #[arg(long, default_value_t = ORDERS_PER_SECOND)]
    rate: u32,
    /// Runs this `holdfast` instead, such as a trained one. It has no abort points, so F2 and the read errors of F17 are left out.
    #[arg(long)]
    program: Option<PathBuf>,
}

/// Runs the command `chaos`, which is the first argument of this program.
///
/// # Panics
/// If no thread can be started.
#[tokio::main]
pub async fn main() -> Result<ExitCode> {
    let Args { minutes, until_fired, only, first: first_kinds, seed, round: first_round, rate, program } =
        Args::parse_from(std::env::args_os().skip(1));
    let asks_for_aborts = only.contains(&FaultKind::F2) || first_kinds.contains(&FaultKind::F2);
    ensure!(program.is_none() || !asks_for_aborts, "F2 needs abort points: leave out --program");
    let (mut kinds, seed) = (if only.is_empty() { FaultKind::ALL.to_vec() } else { only }, seed.unwrap_or_else(rand::random));
    kinds.retain(|kind| program.is_none() || *kind != FaultKind::F2);
    let program = program.map_or_else(std::env::current_exe, std::fs::canonicalize).context("cannot find the program")?;
    let program = program.into_os_string().into_string().ok().context("the program's path is not text")?;
    let chaos =
        Chaos { program, lasting: Duration::from_secs_f64(minutes * 60.0), until_fired, kinds, seed, first_round, first_kinds, rate };
    let tally = chaos.run().await?;
    println!("\nseed {seed}\n{tally}");
    Ok(if tally.is_good() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}
