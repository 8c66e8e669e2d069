//! Kills of the leader, beside etcd's: `target/shipped/failover --kills 50`.

use std::process::ExitCode;
use std::time::Duration;

use anyhow::{Context, Result};
use clap::Parser;
use holdfast_bench::compare::disk::Disk;
use holdfast_bench::compare::spread::Spread;
use holdfast_bench::failover::{Etcd, Holdfast, System, kill_leader};
use holdfast_bench::start::{self, Program, Verdict};
use holdfast_harness::skip;
use holdfast_harness::turn::Turn;

/// Kill the leader of a cluster of three, and of etcd's, in turn; how long nothing is acknowledged.
#[derive(Debug, Parser)]
struct Args {
    /// Of each.
    #[arg(long, default_value_t = 50)]
    kills: u64,
    #[command(flatten)]
    program: Program,
}

fn main() -> ExitCode {
    start::run(failover(&Args::parse()))
}

async fn failover(args: &Args) -> Result<Verdict> {
    let program = args.program.find()?;
    let turn = Turn::take().await?;
    let mut holdfast = Holdfast::start(&turn, &program).await?;
    let mut etcd = match Etcd::why_not().await {
        None => Some(Etcd::start(Disk::default()).await?),
        Some(reason) => skip::not_run(&reason).map(|()| None)?,
    };
    let (mut own, mut others) = (Vec::new(), Vec::new());
    let ms = |gap: Duration| (gap.as_secs_f64() * 1e3).round();
    for round in 0..args.kills {
        own.push(ms(kill_leader(&mut holdfast, round).await?));
        if let Some(etcd) = &mut etcd {
            others.push(ms(kill_leader(etcd, round).await?));
        }
        let other = others.last().map(|gap| format!(", etcd {gap} ms")).unwrap_or_default();
        println!("kill {}: {} ms{other}", round + 1, own[own.len() - 1]);
    }
    let own = Spread::of(&own).context("no leader was killed")?;
    println!("{:<24}median, least–most in ms\n{:<24}{own:.0}", format!("{} kills", args.kills), holdfast.name());
    if let Some((etcd, others)) = etcd.zip(Spread::of(&others)) {
        println!("{:<24}{others:.0}\n{:<24}{:>7.2}", etcd.name(), "ratio of the medians", own.median / others.median);
        etcd.end().await?;
    }
    holdfast.end().await.map(|()| Verdict::Held)
}
