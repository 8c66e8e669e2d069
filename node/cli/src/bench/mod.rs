//! `holdfast bench`: measures the throughput and latency of a cluster.

mod browsers;
mod line;
mod numbers;
mod overload;
mod progress;
mod purchase;

use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::{Args, Subcommand};
use holdfast_client::api::limits::MAX_STOCK;
use holdfast_client::bench::limits::{AMPLE_STOCK, LADDER_TOP, MAX_FLASH_REQUESTS};
use holdfast_client::bench::report::Table;
use holdfast_client::bench::{self, BenchError, Mix, Mode, Report, Settings, Shares};
use holdfast_node_process::stop;
use serde::Serialize;
use tokio::sync::watch;

use self::browsers::{OpeningArgs, VisitsArgs};
use self::numbers::{connections, exponent, percents, pids, rate, rates, seconds, sizes, skus, threads};
use self::overload::OverloadArgs;
use self::progress::Progress;
use self::purchase::PurchaseArgs;
use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::list::{self, List};
use crate::output;
use crate::values::read_millis;

/// Measure the throughput and latency of a cluster.
///
/// A run creates its own SKUs (bench-…) and closes them at the end; their orders stay in the order history. Every run ends by itself.
/// Ctrl-C ends it early and prints the results so far.
#[derive(Debug, Args)]
pub(crate) struct BenchArgs {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Measure whole purchases: a hold with UUIDs, a reference and metadata, then a confirm with a payment id. Size a cluster by this rate.
    ///
    /// The SKU has a limit per buyer. Use --seconds 2m or more: a short run ends before the nodes have written its orders to history. The
    /// other `bench` commands, except `overload`, send orders without these fields, which cost much less.
    Purchase(PurchaseArgs),
    /// Measure purchases made against purchases offered, below and above the cluster's capacity.
    ///
    /// Each crowd arrives at a fixed rate, whatever the answers are. A hold is sent once. Its confirm uses other connections, and is
    /// repeated for up to 10 s. The buyers use the key in `HOLDFAST_SHOP_KEY` if it is set. --check is not supported.
    Overload(OverloadArgs),
    /// Rehearse an opening: browsers load the shop page, wait for --seconds, and all press the button.
    ///
    /// Each browser has its own connection, and makes the page's requests and retries. The key in `HOLDFAST_SHOP_KEY` signs their tokens. A
    /// shop confirms other holds at --api meanwhile. --check and --report are not supported.
    Opening(OpeningArgs),
    /// Measure new browsers that load the shop page and buy at once, below and above the capacity.
    ///
    /// The browsers and the shop are those of `bench opening`. Each crowd has a warm-up of half of --seconds.
    Visits(VisitsArgs),
    /// Find the plateau, the highest throughput: doubles the connections until two doublings gain less than 3 %.
    Ladder(LadderArgs),
    /// Measure latency at fixed request rates, counted from the time when each request was due.
    Rate(RateArgs),
    /// Measure the start of a flash sale: up to ten times the load that the cluster can serve, with stock for some of the requests.
    Flash(FlashArgs),
    /// Measure the mixed load of a shop: orders, confirms, releases, retries and reads, for one SKU or many.
    Mix(MixArgs),
    /// Measure batch requests with 1 to 8,192 orders.
    Batch(BatchArgs),
}

/// The options that all `bench` commands share.
#[derive(Clone, Debug, Args)]
pub struct Common {
    /// Seconds per measurement, or a time such as 2m.
    #[arg(long, default_value_t = 3, value_parser = seconds)]
    seconds: u64,
    /// Threads of the load generator.
    #[arg(long, default_value_t = 1, value_parser = threads)]
    threads: usize,
    /// How long orders are held, in milliseconds or as a time such as 10m. 0 confirms them at once. Default: set by the cluster.
    #[arg(long, value_name = "MS", value_parser = read_millis)]
    hold_ms: Option<u64>,
    /// Process ids of the nodes, to show their processor time and memory. Default: the nodes found on this machine.
    #[arg(long, value_name = "PID", value_parser = pids)]
    pids: Vec<List<u32>>,
    /// Record every call and check all answers against the change feed. Slower; a violation means exit code 1.
    #[arg(long)]
    check: bool,
    /// Also write a report with plots, as one HTML file.
    #[arg(long, value_name = "FILE.html")]
    report: Option<PathBuf>,
    #[command(flatten)]
    endpoints: Endpoints,
}

#[derive(Debug, Args)]
struct LadderArgs {
    /// Most connections to try.
    #[arg(long, default_value_t = LADDER_TOP, value_parser = connections)]
    connections: usize,
    #[command(flatten)]
    common: Common,
}

#[derive(Debug, Args)]
struct RateArgs {
    /// The cluster's highest throughput, in requests per second. Default: measured first, with a short `bench ladder`.
    #[arg(long, value_name = "RATE", value_parser = rate)]
    plateau: Option<f64>,
    /// Request rates, in percent of the cluster's highest throughput (--plateau).
    #[arg(long, value_name = "PERCENT", default_value = "10,20,30,40,50,60,70,80,90,100,110,120", value_parser = rates)]
    at: Vec<List<u32>>,
    /// Connections. A request that is due while none is free waits for one.
    #[arg(long, default_value_t = 1_024, value_parser = connections)]
    connections: usize,
    #[command(flatten)]
    common: Common,
}

#[derive(Debug, Args)]
struct FlashArgs {
    /// The cluster's highest throughput, in requests per second. Default: measured first, with a short `bench ladder`.
    #[arg(long, value_name = "RATE", value_parser = rate)]
    plateau: Option<f64>,
    /// Requests per sale. Default: as many as the cluster answers in --seconds at its highest throughput.
    #[arg(long, value_parser = clap::value_parser!(u64).range(1..=MAX_FLASH_REQUESTS))]
    requests: Option<u64>,
    /// Stock of each sale, in percent of its requests.
    #[arg(long, value_name = "PERCENT", default_value = "1,10,100", value_parser = percents)]
    stock: Vec<List<f64>>,
    /// Number of connections.
    #[arg(long, default_value_t = 1_024, value_parser = connections)]
    connections: usize,
    #[command(flatten)]
    sale: line::LineSale,
    #[command(flatten)]
    common: Common,
}

#[derive(Debug, Args)]
struct MixArgs {
    /// Number of SKUs.
    #[arg(long, default_value_t = 100, value_parser = skus)]
    skus: usize,
    /// Exponent of the Zipf distribution of orders over the SKUs. 0 spreads them evenly.
    #[arg(long, default_value_t = 1.0, value_parser = exponent)]
    zipf: f64,
    /// Stock of each SKU.
    #[arg(long, default_value_t = AMPLE_STOCK, value_parser = clap::value_parser!(u64).range(0..=MAX_STOCK))]
    stock: u64,
    /// Percentage of accepted orders to confirm.
    #[arg(long, default_value_t = 60, value_name = "PERCENT", value_parser = clap::value_parser!(u32).range(0..=100))]
    confirm: u32,
    /// Percentage of accepted orders to release. Orders neither confirmed nor released expire.
    #[arg(long, default_value_t = 20, value_name = "PERCENT", value_parser = clap::value_parser!(u32).range(0..=100))]
    release: u32,
    /// Percentage of requests that repeat an accepted order with the same idempotency key.
    #[arg(long, default_value_t = 2, value_name = "PERCENT", value_parser = clap::value_parser!(u32).range(0..=100))]
    duplicates: u32,
    /// Percentage of requests that read an order or the availability of a SKU.
    #[arg(long, default_value_t = 20, value_name = "PERCENT", value_parser = clap::value_parser!(u32).range(0..=100))]
    reads: u32,
    /// Number of connections.
    #[arg(long, default_value_t = 100, value_parser = connections)]
    connections: usize,
    /// Requests per second. Default: each connection sends its next request after an answer.
    #[arg(long, value_parser = rate)]
    rate: Option<f64>,
    #[command(flatten)]
    common: Common,
}

#[derive(Debug, Args)]
struct BatchArgs {
    /// Orders per batch.
    #[arg(long, value_name = "ORDERS", default_value = "1,4,16,64,256,1024,4096,8192", value_parser = sizes)]
    sizes: Vec<List<u64>>,
    /// Number of connections. Each sends one batch at a time.
    #[arg(long, default_value_t = 4, value_parser = connections)]
    connections: usize,
    #[command(flatten)]
    common: Common,
}

/// What a run measures.
enum Load {
    Orders(Mode),
    Purchases(bench::purchase::Plan),
    Joined(bench::joined::Plan),
    Overload(bench::overload::Plan),
    Browsers(bench::browsers::Plan),
}

impl BenchArgs {
    pub(crate) fn json(&self) -> bool {
        self.action.common().endpoints.json
    }
}

/// Runs the measurement and prints the results.
pub(crate) async fn run(args: BenchArgs) -> Result<(), Failure> {
    let common = args.action.common().clone();
    let by_line = if let Action::Flash(flash) = &args.action { flash.sale.plan(common.seconds, flash.connections) } else { None };
    let load = args.action.load()?;
    if let Some(file) = &common.report {
        // Fail before the measurement if the report cannot be written.
        std::fs::OpenOptions::new().create(true).append(true).open(file).map_err(|error| unwritten(file, &error))?;
    }
    // Each connection needs a file descriptor.
    holdfast_node_process::raise_open_files();
    let stop = stop::on_signal()?;
    let (stopping, is_stopping) = watch::channel(false);
    tokio::spawn(async move {
        stop.cancelled().await;
        stopping.send_replace(true);
        // Never finish, because dropping `stopping` would make the channel's receivers fail.
        std::future::pending::<()>().await;
    });
    let settings = common.settings();
    let progress = Progress::new();
    if let Some(plan) = by_line {
        let both = bench::line::compare(&settings, plan, &progress, is_stopping).await;
        progress.clear();
        return line::report(&both?, common.endpoints.json);
    }
    let report = match load {
        Load::Orders(mode) => bench::run(&settings, &mode, &progress, is_stopping).await,
        Load::Purchases(plan) => bench::purchase::run(&settings, plan, &progress, is_stopping).await,
        Load::Joined(plan) => bench::joined::run(&settings, &plan, &progress, is_stopping).await,
        Load::Overload(plan) => {
            let curve = bench::overload::run(&settings, &plan, &progress, is_stopping).await;
            progress.clear();
            let curve = curve?;
            return publish(&common, &curve.report, &curve, &curve.tables(), || curve.page());
        }
        Load::Browsers(plan) => {
            let rehearsal = bench::browsers::run(&settings, &plan, &progress, is_stopping).await;
            progress.clear();
            return browsers::report(&rehearsal?, common.endpoints.json);
        }
    };
    progress.clear();
    let report = report?;
    publish(&common, &report, &report, &report.tables(), || report.page())
}

/// Prints the results as `json` or as `tables`, and writes the HTML page if it was asked for. Fails if the report has violations.
fn publish(
    common: &Common,
    report: &Report,
    json: &impl Serialize,
    tables: &[(&str, Table)],
    page: impl FnOnce() -> String,
) -> Result<(), Failure> {
    if common.endpoints.json {
        output::json(json)?;
    } else {
        show(report, tables)?;
    }
    if let Some(file) = &common.report {
        std::fs::write(file, page()).map_err(|error| unwritten(file, &error))?;
    }
    match report.violations.first() {
        None => Ok(()),
        Some(first) => Err(Failure::Unsound(format!("{} violations: {first}", report.violations.len()))),
    }
}

fn unwritten(file: &Path, error: &io::Error) -> Failure {
    Failure::Failed(format!("cannot write the report to {}: {error}", file.display()))
}

fn show(report: &Report, tables: &[(&str, Table)]) -> Result<(), Failure> {
    if let Some(plateau) = report.plateau {
        let at = plateau.connections.map_or_default(|connections| format!(" with {connections} connections"));
        output::line(&format!("plateau: {:.0} orders/s{at}", plateau.per_second))?;
    }
    for (_, table) in tables {
        output::figures(table)?;
    }
    if let Some(check) = &report.check {
        let (calls, orders) = (check.calls, check.orders);
        output::line(&format!(
            "\nchecked {calls} calls against {orders} orders of the change feed: {} violations",
            report.violations.len()
        ))?;
    }
    report.notes.iter().try_for_each(|note| output::line(&format!("note: {note}")))?;
    if report.interrupted { output::line("note: the run was stopped early") } else { Ok(()) }
}

impl Action {
    fn common(&self) -> &Common {
        match self {
            Self::Purchase(args) => &args.common,
            Self::Overload(args) => &args.common,
            Self::Opening(args) => &args.browsers.common,
            Self::Visits(args) => &args.browsers.common,
            Self::Ladder(args) => &args.common,
            Self::Rate(args) => &args.common,
            Self::Flash(args) => &args.common,
            Self::Mix(args) => &args.common,
            Self::Batch(args) => &args.common,
        }
    }

    fn load(self) -> Result<Load, Failure> {
        Ok(Load::Orders(match self {
            Self::Purchase(args) => return Ok(args.load()),
            Self::Overload(args) => return Ok(Load::Overload(args.plan())),
            Self::Opening(args) => return args.plan().map(Load::Browsers),
            Self::Visits(args) => return args.plan().map(Load::Browsers),
            Self::Ladder(args) => Mode::Ladder { most: args.connections },
            Self::Rate(args) => Mode::Rate { plateau: args.plateau, percents: list::all(&args.at), connections: args.connections },
            Self::Flash(args) => Mode::Flash {
                plateau: args.plateau,
                requests: args.requests,
                percents: list::all(&args.stock),
                connections: args.connections,
            },
            Self::Mix(args) => Mode::Mix(args.mix()?),
            Self::Batch(args) => Mode::Batch { sizes: list::all(&args.sizes), connections: args.connections },
        }))
    }
}

impl MixArgs {
    fn mix(&self) -> Result<Mix, Failure> {
        for (one, other, what) in
            [(self.confirm, self.release, "--confirm and --release"), (self.duplicates, self.reads, "--duplicates and --reads")]
        {
            if one + other > 100 {
                return Err(Failure::Usage(format!("{what} must not exceed 100 together; they are {one} and {other}")));
            }
        }
        let shares = Shares { confirm: self.confirm, release: self.release, duplicates: self.duplicates, reads: self.reads };
        let Self { skus, zipf, stock, connections, rate, .. } = *self;
        Ok(Mix { skus, exponent: zipf, stock, shares, connections, rate })
    }
}

impl Common {
    fn settings(&self) -> Settings {
        Settings {
            nodes: self.endpoints.config(),
            threads: self.threads,
            measured: Duration::from_secs(self.seconds),
            pids: list::all(&self.pids),
            hold_ttl_ms: self.hold_ms,
            check: self.check,
        }
    }
}

impl From<BenchError> for Failure {
    fn from(error: BenchError) -> Self {
        match error {
            BenchError::Client(error) => Self::Client(error),
            error => Self::Failed(error.to_string()),
        }
    }
}
