//! `holdfast webhook`: posts the change feed to a URL, by the Standard Webhooks specification.
//!
//! It is a process of its own, so that a slow receiver cannot slow a sale and nodes call no foreign hosts. The cluster's history is its
//! queue, and a cursor its only state. Every event arrives at least once, and those of one order or one SKU arrive in sequence.

mod courier;
mod cursor;
#[cfg(any(test, feature = "fuzzing"))]
pub mod fuzz;
mod limits;
mod receiver;
mod relay;
mod signer;
mod window;

use std::fmt::Display;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use clap::Args;
use holdfast_node_process::limits::MAX_SMALL_FILE_BYTES;
use holdfast_node_process::log::{LogFormat, LogSection};
use holdfast_node_process::{bounded_file, stop};
use tokio::sync::{Notify, Semaphore};

use self::courier::Courier;
use self::cursor::Cursor;
use self::limits::MAX_PARALLEL;
use self::receiver::Receiver;
use self::relay::Relay;
use self::signer::Signer;
use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::list::{self, List};
use crate::values::read_duration;

const TYPES: [&str; 13] = [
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
    holdfast_api::GapEvent::NAME,
];

/// Post every change of orders and stock to a URL, signed, until it is stopped.
#[derive(Debug, Args)]
pub(crate) struct WebhookArgs {
    /// Address of the receiver, with http or https.
    #[arg(long, env = "HOLDFAST_WEBHOOK_URL", hide_env_values = true)]
    url: String,
    /// File with the secret that the receiver knows too. With several lines, each secret signs.
    #[arg(long, value_name = "FILE")]
    secret_file: PathBuf,
    /// File that remembers where to continue. It is created if it is missing.
    #[arg(long, value_name = "FILE")]
    cursor: PathBuf,
    /// Log index at which a new cursor begins; 0 sends all history. Default: only new events.
    #[arg(long, value_name = "INDEX")]
    from: Option<u64>,
    /// Send only these types of events, such as order-confirmed,sold-out.
    #[arg(long, value_name = "TYPES", value_parser = |text: &str| list::read(text, read_type))]
    only: Vec<List<String>>,
    /// Pauses between the attempts of an event. The last one repeats. SIGHUP ends the current pauses.
    #[arg(long, value_name = "TIMES", default_value = "5s,5m,30m,2h,5h,10h,14h,20h,24h", value_parser = |text: &str| list::read(text, read_duration))]
    retry_after: Vec<List<Duration>>,
    /// Most requests at a time.
    #[arg(long, value_name = "N", default_value_t = 16, value_parser = clap::value_parser!(u16).range(1..=MAX_PARALLEL))]
    parallel: u16,
    /// PEM file of the authorities that may sign the receiver's certificate. Default: those of the system.
    #[arg(long, value_name = "FILE")]
    receiver_ca: Option<PathBuf>,
    #[command(flatten)]
    endpoints: Endpoints,
}

impl WebhookArgs {
    pub(crate) fn json(&self) -> bool {
        self.endpoints.json
    }
}

pub(crate) async fn run(args: WebhookArgs) -> Result<(), Failure> {
    let url = receiver::read_url(&args.url).map_err(Failure::Usage)?;
    let secrets = bounded_file::read(&args.secret_file, MAX_SMALL_FILE_BYTES).map_err(about(&args.secret_file))?;
    let signer = Signer::new(&String::from_utf8_lossy(&secrets)).map_err(about(&args.secret_file))?;
    let courier = Arc::new(Courier {
        receiver: Receiver::new(url.clone(), signer, args.receiver_ca.as_deref()).map_err(Failure::Failed)?,
        pauses: list::all(&args.retry_after),
        places: Semaphore::new(args.parallel.into()),
        hurry: Notify::new(),
        stop: stop::on_signal()?,
    });
    let hurried = Arc::clone(&courier);
    stop::on_hangup(move || hurried.hurry.notify_waiters())?;
    let format = if args.json() { LogFormat::Json } else { LogFormat::Text };
    holdfast_node_process::log::start(&LogSection { format, ..LogSection::default() }, &[]).map_err(Failure::Failed)?;

    let client = args.endpoints.client()?;
    let cluster = client.cluster().await?;
    if args.from.is_some() && args.cursor.exists() {
        tracing::warn!("--from has no effect, because the cursor exists: to begin there, remove {}", args.cursor.display());
    }
    let cursor = Cursor::open(&args.cursor, &cluster.cluster_id, args.from.unwrap_or(cluster.applied + 1)).map_err(about(&args.cursor))?;
    tracing::info!(receiver = url.host(), next = %cursor.next(), "following the feed");
    Relay::new(courier, cursor, list::all(&args.only)).run(&client).await
}

fn about<E: Display>(file: &Path) -> impl FnOnce(E) -> Failure {
    move |error| Failure::Failed(format!("{}: {error}", file.display()))
}

fn read_type(text: &str) -> Result<String, String> {
    if TYPES.contains(&text) { Ok(text.to_owned()) } else { Err(format!("must be one of {}", TYPES.join(", "))) }
}
