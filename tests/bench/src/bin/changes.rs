//! What changes of members cost: `target/release/changes`.

use std::process::ExitCode;

use clap::Parser;
use holdfast_bench::changes::{ChangesPlan, Part};
use holdfast_bench::start::{self, Program};

/// Change the members of a cluster while it sells, kill its leader meanwhile, restart it, and fail if a promise is broken.
///
/// Exit code 1: a promise was broken. 3: only a bound on speed was missed.
#[derive(Debug, Parser)]
struct Args {
    /// Only these parts.
    #[arg(long, value_delimiter = ',')]
    only: Vec<Part>,
    /// A trial of three minutes.
    #[arg(long)]
    quick: bool,
    #[command(flatten)]
    program: Program,
}

fn main() -> ExitCode {
    let Args { only, quick, program } = Args::parse();
    start::run(async {
        let plan = if quick { ChangesPlan::quick(program.find()?) } else { ChangesPlan::whole(program.find()?) };
        plan.run(if only.is_empty() { &Part::ALL } else { &only }).await
    })
}
