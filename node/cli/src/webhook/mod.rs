//! `holdfast webhook`: posts the change feed to a URL, following the Standard Webhooks specification.
//!
//! The sender is a separate process, so that a slow receiver cannot slow a sale and nodes call no outside hosts. It reads events from the
//! cluster's history, and stores only its position there, the *cursor*. Every event is delivered at least once, or is written to the file
//! of `--set-aside`. The events of one order or one SKU arrive in sequence.

mod aside;
mod brake;
mod courier;
mod cursor;
mod forwarder;
#[cfg(any(test, feature = "fuzzing"))]
pub mod fuzz;
mod headers;
mod limits;
mod outage;
#[cfg(test)]
mod outage_tests;
mod receiver;
mod relay;
mod reports;
mod signer;
mod start;
#[cfg(test)]
mod tests;
mod window;

use std::fmt::Display;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use clap::Args;
use holdfast_api::ProblemType;
use holdfast_node_process::limits::MAX_SMALL_FILE_BYTES;
use holdfast_node_process::log::{LogFormat, LogSection};
use holdfast_node_process::{bounded_file, stop};

use self::aside::Aside;
use self::courier::Courier;
use self::cursor::Cursor;
pub use self::cursor::Saved as SavedCursor;
pub use self::forwarder::Forwarder;
use self::limits::{MAX_PARALLEL, USUAL_PARALLEL};
use self::receiver::{Receiver, Route};
use self::relay::{Relay, Wanted};
use self::reports::Reports;
use self::signer::Signer;
pub use self::start::first_index;
use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::list::{self, List};
use crate::member::addresses::MemberAddresses;
use crate::monitor;
use crate::outbound::proxy;
use crate::values::{NotOneOf, read_duration};

const REFUND_DUE: &str = "refund-due";
const TYPES: [&str; 19] = [
    "order-held",
    "order-confirmed",
    "order-released",
    "order-expired",
    "order-cancelled",
    "order-reduced",
    "order-amended",
    "stock-adjusted",
    "sold-out",
    "back-in-stock",
    "line-drawn",
    "place-served",
    "sale-paused",
    "sale-resumed",
    "sale-postponed",
    "sale-called-off",
    "sale-reopened",
    REFUND_DUE,
    holdfast_api::GapEvent::NAME,
];

/// Post every change of orders and stock to a URL, signed, until it is stopped.
#[derive(Debug, Args)]
pub(crate) struct WebhookArgs {
    /// Address of the receiver, with http or https. An https address is reached through the proxy that the environment names.
    #[arg(long, env = "HOLDFAST_WEBHOOK_URL", hide_env_values = true)]
    url: String,
    /// File with the secret that the receiver knows too. With one secret on each line, a message gets one signature for each.
    #[arg(long, value_name = "FILE")]
    secret_file: PathBuf,
    /// File that remembers where to continue. It is created if it is missing. `FILE.members` remembers the nodes' addresses.
    #[arg(long, value_name = "FILE")]
    cursor: PathBuf,
    /// Log index at which a new cursor begins; 0 sends all history. Default: 0, but only until an order has been paid.
    #[arg(long, value_name = "INDEX")]
    from: Option<u64>,
    /// Send only these types of events, such as order-confirmed,refund-due.
    #[arg(long, value_name = "TYPES", value_parser = |text: &str| list::read(text, read_type))]
    only: Vec<List<String>>,
    /// Also send the arrival and the take-back of imported orders and of their units. Their other changes are sent in any case.
    #[arg(long)]
    imported: bool,
    /// Also send pauses, postponements and call-offs. With --only, name their types instead.
    #[arg(long, conflicts_with = "only")]
    sales: bool,
    /// Send refund-due, with the record of each refund. That is the default, but a cursor that has sent none needs this once.
    #[arg(long, conflicts_with = "only")]
    refunds: bool,
    /// Pauses between the attempts of an event that the receiver refuses. The last one repeats. SIGHUP ends the current pauses.
    #[arg(long, value_name = "TIMES", default_value = "5s,5m,30m,2h,5h,10h,14h,20h,24h", value_parser = |text: &str| list::read(text, read_duration))]
    retry_after: Vec<List<Duration>>,
    /// Most requests at a time.
    #[arg(long, value_name = "N", default_value_t = USUAL_PARALLEL, value_parser = clap::value_parser!(u16).range(1..=MAX_PARALLEL))]
    parallel: u16,
    /// PEM file of the authorities that may sign the receiver's certificate. Default: those of the system.
    #[arg(long, value_name = "FILE")]
    receiver_ca: Option<PathBuf>,
    /// File with headers for the receiver, one on each line, such as `Authorization: Bearer 123`.
    #[arg(long, value_name = "FILE")]
    header_file: Option<PathBuf>,
    /// Append an event that the receiver keeps refusing to this file, and go on. Default: no event is given up.
    #[arg(long, value_name = "FILE")]
    set_aside: Option<PathBuf>,
    /// Refusals after which an event is set aside. Overload and missing answers do not count.
    #[arg(long, value_name = "N", default_value_t = 10, requires = "set_aside", value_parser = clap::value_parser!(u32).range(1..))]
    set_aside_after: u32,
    /// The name of this sender in `holdfast monitor list`. Default: this machine's name and the path of the cursor.
    #[arg(long, value_parser = monitor::read_name)]
    name: Option<String>,
    /// The sender counts as overdue when an event has waited this long, or when it has been down for as long.
    #[arg(long, value_name = "TIME", default_value = "10m", value_parser = monitor::read_within)]
    within: Duration,
    #[command(flatten)]
    endpoints: Endpoints,
}

impl WebhookArgs {
    pub(crate) fn json(&self) -> bool {
        self.endpoints.json
    }
}

pub(crate) async fn run(args: WebhookArgs) -> Result<(), Failure> {
    let url = receiver::read_url(&args.url).map_err(Failure::usage)?;
    let signer = read_file(&args.secret_file, Signer::new)?;
    let headers = args.header_file.as_deref().map(|file| read_file(file, headers::read)).transpose()?.unwrap_or_default();
    let proxy = proxy::of_environment(&url).map_err(Failure::usage)?;
    let through = proxy.as_ref().map(|proxy| proxy.uri().to_string());
    let route = Route { authorities: args.receiver_ca.as_deref(), proxy, headers };
    let receiver = Receiver::new(url.clone(), signer, route).map_err(Failure::failed)?;
    let most_refusals = args.set_aside.is_some().then_some(args.set_aside_after);
    let courier = Arc::new(Courier::new(receiver, list::all(&args.retry_after), args.parallel, most_refusals, stop::on_signal()?));
    let hurried = Arc::clone(&courier);
    stop::on_hangup(move || hurried.hurry())?;
    let format = if args.json() { LogFormat::Json } else { LogFormat::Text };
    holdfast_node_process::log::start(&LogSection { format, ..LogSection::default() }, &[]).map_err(Failure::Failed)?;

    let only = list::all(&args.only);
    let sales = args.sales || only.iter().any(|name| name.starts_with("sale-"));
    let refunds = only.is_empty() || only.iter().any(|name| name == REFUND_DUE);
    let found = Cursor::peek(&args.cursor);
    if only.is_empty() && !args.refunds && found.as_ref().is_some_and(|found| !found.refunds) {
        return Err(Failure::usage(start::REFUNDS_ARE_NEW));
    }
    let (file, cluster) = (args.cursor.with_added_extension("members"), found.as_ref().map(|found| found.cluster.clone()));
    let members = MemberAddresses::start(args.endpoints.config(), file, cluster, |text| tracing::warn!("{text}")).await?;
    let (client, later_clients) = (members.client(), members.clone().later_clients());
    let cluster = client.cluster().await?;
    let first = if args.cursor.exists() {
        if args.from.is_some() {
            tracing::warn!("--from has no effect, because the cursor exists: to begin there, remove {}", args.cursor.display());
        }
        None
    } else if args.from.is_some() {
        args.from
    } else {
        Some(first_index(&client, "--from").await?)
    };
    let own = found.as_ref().filter(|found| found.fits(&cluster)).map_or(&cluster.cluster_id, |found| &found.cluster);
    let mut cursor = Cursor::open(&args.cursor, own, first, refunds).map_err(about(&args.cursor))?;
    cursor.follow_restore(&cluster)?;
    let aside = args.set_aside.as_deref().map(|file| open_aside(file, &args)).transpose()?;
    tracing::info!(receiver = url.host(), proxy = through, next = %cursor.next(), "following the feed");
    let name = args.name.clone().unwrap_or_else(|| monitor::default_name(Some(&args.cursor)));
    let (reports, saved) = (Reports { name, within: args.within, sales, refunds }, cursor.watch());
    let ended = tokio::select! {
        ended = Box::pin(Relay::new(courier, cursor, Wanted { only, imported: args.imported, sales, refunds }, aside).run(client, later_clients)) => ended,
        never = Box::pin(reports.run(&members, saved)) => never,
    };
    ended.map_err(|failure| match &failure {
        Failure::Client(error) if error.problem().is_some_and(|problem| problem.kind() == Some(ProblemType::Malformed)) => {
            // The node has refused the cursor because it is ahead of the cluster's log. Exit with a usage error, so that
            // systemd does not restart the sender. Restarts would fail until the log has grown to the cursor, and the events
            // up to there would never be sent.
            Failure::Usage(format!("{} Remove {}, and name that index with --from", failure.detail(), args.cursor.display()))
        }
        _ => failure,
    })
}

/// Checks the address of a receiver.
pub fn checked_url(text: &str) -> Result<String, String> {
    receiver::read_url(text)
        .map(|_| text.trim().to_owned())
        .map_err(|_| "write it like https://shop.example/hooks, without a user or password".into())
}

fn read_file<T, E: Display>(file: &Path, read: impl FnOnce(&str) -> Result<T, E>) -> Result<T, Failure> {
    let bytes = bounded_file::read(file, MAX_SMALL_FILE_BYTES).map_err(about(file))?;
    read(&String::from_utf8_lossy(&bytes)).map_err(about(file))
}

/// Opens the file of `--set-aside`. Refuses a path that the sender uses for something else: saving the cursor would overwrite the events,
/// and appending events would corrupt a file of secrets, headers or certificates.
fn open_aside(file: &Path, args: &WebhookArgs) -> Result<Aside, Failure> {
    let mut others = [&args.cursor, &args.secret_file].into_iter().chain(&args.header_file).chain(&args.receiver_ca);
    if file.canonicalize().is_ok_and(|file| others.any(|other| other.canonicalize().is_ok_and(|other| other == file))) {
        return Err(Failure::Usage("--set-aside needs a file of its own".into()));
    }
    Aside::open(file).map_err(about(file))
}

fn about<E: Display>(file: &Path) -> impl FnOnce(E) -> Failure {
    move |error| Failure::Failed(format!("{}: {error}", file.display()))
}

fn read_type(text: &str) -> Result<String, NotOneOf> {
    if TYPES.contains(&text) { Ok(text.to_owned()) } else { Err(NotOneOf(TYPES.into())) }
}
