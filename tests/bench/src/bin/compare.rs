//! Holdfast beside its peers: `target/shipped/compare --only joined`.
//!
//! The bare handler and the service before Redis are this same program, started as `compare bare …` and `compare shop …`. Each ends when
//! its standard input does, so that it does not outlive a comparison that was killed. Other servers are left behind after a SIGKILL.

use std::io;
use std::path::PathBuf;
use std::process::ExitCode;
use std::thread;

use anyhow::{Context, Result};
use clap::{Parser, ValueEnum};
use holdfast_bench::compare::{Compare, Part, Side, bare, stack};
use holdfast_bench::start::{self, Program, Verdict};
use holdfast_harness::proc;
use tokio::signal::unix::{SignalKind, signal};

/// Measure Holdfast, its peers and another build in turn, and tell their ratios.
///
/// Exit code 1: an error, failed requests, or a collapse under --floor. 3: the whole interval of a ratio misses its bound.
#[derive(Debug, Parser)]
#[allow(clippy::struct_excessive_bools, reason = "each is a flag")]
struct Args {
    /// How often everything is measured.
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u32).range(1..))]
    rounds: u32,
    /// How long each round is.
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u32).range(1..))]
    seconds: u32,
    /// What is measured.
    #[arg(long, value_delimiter = ',', required_unless_present = "floor")]
    only: Vec<Part>,
    #[command(flatten)]
    program: Program,
    /// The `holdfast` that `purchases`, `joined` and the parts `builds…` divide by.
    #[arg(long)]
    against: Option<String>,
    /// Connections at which `builds` compares.
    #[arg(long, value_delimiter = ',', default_value = "100", value_parser = clap::value_parser!(u32).range(1..))]
    connections: Vec<u32>,
    /// Milliseconds added to each sync, one after the other: for `builds`.
    #[arg(long, value_delimiter = ',', default_value = "0,2,8", value_parser = clap::value_parser!(u32).range(..=100))]
    syncs: Vec<u32>,
    /// Lets `builds` ask a follower instead of the leader.
    #[arg(long)]
    follower: bool,
    /// Lets `purchases`, `joined` and `sustained` ask only the leader. `purchases` then shows a follower's processor time.
    #[arg(long)]
    leader: bool,
    /// Holds that stay open in `joined`.
    #[arg(long, default_value_t = 200_000, value_parser = clap::value_parser!(u32).range(1..))]
    open_holds: u32,
    /// What `joined` measures in each round. Default: all sides.
    #[arg(long, value_delimiter = ',')]
    sides: Vec<Side>,
    /// In `joined`, the confirms for --program say what was paid. Those for --against do not, so it may be a build without amounts.
    #[arg(long)]
    amounts: bool,
    /// Purchases in each run of `joined` that pays later. Its other sides run for --seconds.
    #[arg(long, default_value_t = 1_200_000, value_parser = clap::value_parser!(u32).range(1..))]
    purchases: u32,
    /// Purchases a second of the sides `rate` and `other-rate`.
    #[arg(long, default_value_t = 15_000, value_parser = clap::value_parser!(u32).range(1..))]
    joined_rate: u32,
    /// Clients of each database in `joined`, `purchases` and `redis`. Default: a ladder finds the best number.
    #[arg(long, value_parser = clap::value_parser!(u32).range(1..))]
    clients: Option<u32>,
    /// The command of a shop for `sdks`, up to the folder of its SDK. Can be repeated. `tests/sdk/compare.py` passes them.
    #[arg(long, value_name = "COMMAND")]
    shop: Vec<String>,
    /// Lets `crowds` measure only those with this text in their name.
    #[arg(long, value_name = "TEXT")]
    crowd: Option<String>,
    /// The lowest ratio of rates for `builds` and `builds-keys`, such as 0.97. For `purchases` it is an aim.
    #[arg(long)]
    at_least: Option<f64>,
    /// Makes --program slower by so many per cent in `builds`, to see whether that is noticed.
    #[arg(long, value_parser = clap::value_parser!(u32).range(1..100))]
    slower: Option<u32>,
    /// Writes every number into this file.
    #[arg(long)]
    json: Option<PathBuf>,
    /// Half a minute against the bare handler alone: fails if a ratio is under half of the published one.
    #[arg(long, conflicts_with_all = ["only", "json", "rounds", "seconds"])]
    floor: bool,
}

fn main() -> ExitCode {
    let words: Vec<String> = std::env::args().skip(1).collect();
    let serve = match words.first().map(String::as_str) {
        Some("bare") => serve_bare,
        Some("shop") => serve_shop,
        _ => return start::run(compare(&Args::parse())),
    };
    end_with_input();
    serve(&words[1..]).inspect_err(|error| eprintln!("error: {error:#}")).map_or(ExitCode::FAILURE, |()| ExitCode::SUCCESS)
}

/// On a thread of its own: a blocking read cannot be given up.
fn end_with_input() {
    thread::spawn(|| {
        _ = io::copy(&mut io::stdin(), &mut io::sink());
        std::process::exit(0);
    });
}

fn serve_bare(words: &[String]) -> Result<()> {
    let address = words.first().map_or("127.0.0.1:7099", String::as_str);
    Ok(bare::serve(address)?)
}

fn serve_shop(words: &[String]) -> Result<()> {
    let [address, redis] = words else { anyhow::bail!("shop ADDRESS REDIS") };
    stack::serve(address, redis.parse()?)
}

async fn compare(args: &Args) -> Result<Verdict> {
    // Looked at before a signal is watched, which changes it.
    let may_hang_up = !ignores_hang_up();
    let mut terminate = signal(SignalKind::terminate())?;
    let mut hang_up = if may_hang_up { Some(signal(SignalKind::hangup())?) } else { None };
    let without_terminal = async { if let Some(signal) = &mut hang_up { signal.recv().await } else { std::future::pending().await } };
    // Dropped half-way it ends its servers, waits for them and removes their data, which a signal by itself would not.
    tokio::select! {
        done = whole(args) => done,
        _ = tokio::signal::ctrl_c() => anyhow::bail!("interrupted"),
        _ = terminate.recv() => anyhow::bail!("terminated"),
        _ = without_terminal => anyhow::bail!("hung up"),
    }
}

/// As `nohup` has it: then the loss of its terminal is no reason to end.
fn ignores_hang_up() -> bool {
    let ignored = proc::status(std::process::id(), "SigIgn").and_then(|signals| u64::from_str_radix(&signals, 16).ok());
    // SIGHUP is the first signal.
    ignored.is_some_and(|signals| signals & 1 == 1)
}

fn program() -> Result<String> {
    std::env::current_exe()?.into_os_string().into_string().ok().context("this program's path is not text")
}

async fn whole(args: &Args) -> Result<Verdict> {
    let parts = if args.floor { vec![Part::Floor] } else { args.only.clone() };
    let Args { rounds, seconds, follower, leader, at_least, slower, open_holds, .. } = *args;
    let (program, holdfast, against, connections) = (program()?, args.program.find()?, args.against.clone(), args.connections.clone());
    let syncs = args.syncs.clone();
    let asked = Compare {
        program,
        holdfast,
        against,
        connections,
        syncs,
        follower,
        leader,
        at_least,
        slower,
        open_holds,
        sides: if args.sides.is_empty() { Side::value_variants().to_vec() } else { args.sides.clone() },
        amounts: args.amounts,
        purchases: args.purchases,
        joined_rate: args.joined_rate,
        clients: args.clients,
        shops: args.shop.clone(),
        crowd: args.crowd.clone().unwrap_or_default(),
        rounds,
        seconds,
        parts,
    };
    let results = asked.run().await?;
    println!("{}", results.table());
    if let Some(file) = &args.json {
        std::fs::write(file, results.json().to_string()).with_context(|| format!("cannot write {}", file.display()))?;
    }
    Ok(results.verdict())
}
