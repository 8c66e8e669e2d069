//! Kills of the leader, beside etcd's: `target/shipped/failover --kills 50`.

use std::process::ExitCode;

use anyhow::Result;
use clap::Parser;
use holdfast_bench::failover::{Etcd, Gaps, Holdfast, System, kill_leader};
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
        None => Some(Etcd::start().await?),
        Some(reason) => skip::not_run(&reason).map(|()| None)?,
    };
    let (mut own, mut others) = (Gaps::default(), Gaps::default());
    for round in 0..args.kills {
        own.0.push(kill_leader(&mut holdfast, round).await?);
        if let Some(etcd) = &mut etcd {
            others.0.push(kill_leader(etcd, round).await?);
        }
        println!(
            "kill {}: {:.0?}{}",
            round + 1,
            own.0.last().unwrap_or(&own.median()),
            others.0.last().map_or_else(String::new, |gap| format!(", etcd {gap:.0?}"))
        );
    }
    println!("{:<24}{own}", holdfast.name());
    if let Some(etcd) = etcd {
        println!("{:<24}{others}", etcd.name());
        println!("{:<24}{:.2}", "ratio of the medians", own.median().as_secs_f64() / others.median().as_secs_f64());
        etcd.end().await?;
    }
    holdfast.end().await.map(|()| Verdict::Held)
}
