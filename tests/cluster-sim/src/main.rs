//! Runs seeds and reports violations.

use std::time::Instant;

use anyhow::{Result, bail};
use clap::Parser;
use holdfast_simulation::{Counts, Planted, plant, run, trace};
use tracing_subscriber::fmt::format::Writer;
use tracing_subscriber::fmt::time::FormatTime;

/// Simulate whole nodes, seed by seed.
#[derive(Parser)]
struct Options {
    /// Number of seeds.
    #[arg(long, default_value_t = 100)]
    seeds: u64,
    /// The first seed. The million from 1000000000 on all have a line, those from 2000000000 on sales, those from
    /// 3000000000 on a past season, those from 4000000000 on seats, those from 5000000000 on half-broken links, those from
    /// 6000000000 on changes of orders, those from 7000000000 on copies of disks, another cluster, starved nodes or two faults at once,
    /// those from 8000000000 on sales that go wrong and entered orders, those from 9000000000 on a burst of buyers,
    /// those from 10000000000 on changed offers, those from 11000000000 on an outage and late payments,
    /// and those from 12000000000 on a line for each phase of a sale.
    #[arg(long, default_value_t = 0)]
    from: u64,
    /// Run only this seed and print its trace.
    #[arg(long)]
    seed: Option<u64>,
    /// Plant this bug in the disks first.
    #[arg(long)]
    plant: Option<String>,
}

/// Writes the time as the trace does.
struct Simulated;

impl FormatTime for Simulated {
    fn format_time(&self, w: &mut Writer<'_>) -> std::fmt::Result {
        write!(w, "{}", trace::now().as_micros())
    }
}

fn main() -> Result<()> {
    let options = Options::parse();
    if std::env::var_os("HOLDFAST_LOG").is_some() {
        let filter = tracing_subscriber::EnvFilter::from_env("HOLDFAST_LOG");
        tracing_subscriber::fmt().with_env_filter(filter).with_writer(std::io::stderr).with_ansi(false).with_timer(Simulated).init();
    }
    if let Some(name) = &options.plant {
        let Some(bug) = Planted::ALL.into_iter().find(|bug| format!("{bug:?}") == *name) else {
            bail!("{name} is not one of {:?}", Planted::ALL);
        };
        plant(Some(bug));
    }
    if let Some(seed) = options.seed {
        let outcome = run(seed, true);
        print!("{}", outcome.text);
        println!("seed {seed}: {} trace {:016x}, {} lines", outcome.counts, outcome.hash, outcome.lines);
        return judge(u64::from(!outcome.violations.is_empty()));
    }
    let (began, mut counts, mut bad) = (Instant::now(), Counts::default(), 0);
    for seed in options.from..options.from + options.seeds {
        let outcome = run(seed, false);
        counts.add(&outcome.counts);
        if !outcome.violations.is_empty() {
            bad += 1;
            println!("seed {seed}: {}", outcome.violations.join("\n  "));
        }
    }
    print!("{counts}");
    println!("{} seeds in {:.1} s, {bad} with violations", options.seeds, began.elapsed().as_secs_f64());
    judge(bad)
}

fn judge(bad: u64) -> Result<()> {
    if bad > 0 {
        bail!("{bad} seeds with violations");
    }
    Ok(())
}
