//! The metrics of a node. All handles are created once, so that the hot path only increments atomics.
//!
//! Each node has its own recorder instead of the process-wide one: several nodes in one process keep separate numbers. Counters and
//! most histograms live in the recorder. Gauges that mirror the state are read from it at each scrape ([`Scrape`]), so they are never stale.

mod admission;
pub mod catalogue;
mod counted;
mod failures;
mod labelled;
mod listeners;
mod process;
pub mod processor;
mod refusals;
mod scrape;
#[cfg(test)]
mod tests;
mod times;

use std::sync::{Arc, Mutex};
use std::time::Duration;

use holdfast_api::ProblemKind;
use metrics::{Counter, Gauge, Histogram};
use metrics_exporter_prometheus::{Matcher, PrometheusBuilder, PrometheusHandle, PrometheusRecorder};
use tokio_util::sync::CancellationToken;

pub use admission::AdmissionMetrics;
pub use counted::Counted;
pub use labelled::Labelled;
pub use listeners::ListenerMetrics;
pub use process::ProcessUse;
pub use scrape::{MAX_SKU_SERIES, MemberVote, Scrape, SkuNumbers};
pub use times::Times;

use catalogue as c;

/// How often the recorder sorts the observations of its histograms into buckets. Until then, every observation stays in memory.
const UPKEEP_EVERY: Duration = Duration::from_secs(5);

/// Label values of [`c::PROBLEMS`] that are not problem types.
const FURTHER_PROBLEMS: [&str; 2] = ["apply-before-passed", "buyer-share"];
const ACCESS_REFUSALS: [&str; 7] = ["no-key", "invalid-key", "signature", "role", "other-buyer", "standing", "stale"];
const LIMIT_REFUSALS: [&str; 7] = ["buyer", "address", "key", "one-at-a-time", "standing", "delay", "buyer-share"];

const BATCH_BUCKETS: &[f64] = &[1.0, 2.0, 4.0, 8.0, 16.0, 32.0, 64.0, 128.0, 256.0, 512.0, 1024.0, 2048.0, 4096.0, 8192.0];
const GROUP_BUCKETS: &[f64] = &[1.0, 2.0, 3.0, 4.0, 5.0, 8.0, 16.0];
const SECONDS_BUCKETS: &[f64] = &[0.0005, 0.001, 0.002, 0.004, 0.008, 0.015, 0.03, 0.06, 0.125, 0.25, 0.5, 1.0, 2.0, 5.0];

/// The metric handles of one node.
pub struct Metrics {
    /// Answered order requests, by outcome. See [`c::ORDERS`].
    pub orders: Labelled,
    /// The outcome `accepted` of [`c::ORDERS`], without a look-up on the hot path.
    pub orders_accepted: Counter,
    /// Answered confirms, releases, cancels and extensions, by outcome. See [`c::TRANSITIONS`].
    pub transitions: Labelled,
    /// Answered requests to join a waiting line, by outcome. See [`c::JOINS`].
    pub joins: Labelled,
    /// Open requests that wait for a buyer's turn in a waiting line. See [`c::PLACE_POLLS`].
    pub place_polls: Gauge,
    /// Error responses, by problem type. See [`c::PROBLEMS`].
    pub problems: Labelled,
    /// Requests refused for their API key or token, by reason. See [`c::ACCESS_REFUSALS`].
    pub access_refusals: Labelled,
    /// Requests refused by a limit or by load shedding, by rule. See [`c::LIMIT_REFUSALS`].
    pub limit_refusals: Labelled,
    /// Requests from a trusted proxy whose `X-Forwarded-For` has no valid address. See [`c::UNREADABLE_FORWARDED`].
    pub unreadable_forwarded: Counter,
    /// How long a new order would have to queue. See [`c::DELAY_SECONDS`].
    pub delay_seconds: Gauge,
    /// The queue of new orders.
    pub admission: AdmissionMetrics,
    /// Open event streams. See [`c::EVENT_STREAMS`].
    pub event_streams: Gauge,
    /// The listeners' metrics: the memory used by requests, and the status of TLS.
    pub listeners: ListenerMetrics,
    /// Requests per batch that this node proposed. See [`c::BATCH_REQUESTS`].
    pub batch_requests: Histogram,
    /// Response times of writes under `/v1/orders`. See [`c::REQUEST_SECONDS`].
    pub request_seconds: Times,
    /// Time from proposing a batch until this node has applied it. See [`c::COMMIT_SECONDS`].
    pub commit_seconds: Histogram,
    /// How many batches the leader appended to the log together. See [`c::GROUP_BATCHES`].
    pub group_batches: Histogram,
    /// Order requests that have no answer yet. See [`c::WAITING_REQUESTS`].
    pub waiting_requests: Gauge,
    /// Links to other members that are slow, lossy or one-way. See [`c::BAD_LINKS`].
    pub bad_links: Gauge,
    /// 1 if this node recently met another cluster with the same name and secret. See [`c::OTHER_CLUSTER`].
    pub other_cluster: Gauge,
    /// Batches that had to be proposed again. See [`c::REPROPOSALS`].
    pub reproposals: Counter,
    /// Refills that this node requested. See [`c::REFILLS`].
    pub refills: Counter,
    /// Read indexes that this node requested. See [`c::PROBES`].
    pub probes: Counter,
    /// Sessions that this node opened. See [`c::SESSIONS`].
    pub sessions: Counter,
    streaks: Mutex<refusals::Streaks>,
    failures: Mutex<failures::Failures>,
    handle: PrometheusHandle,
}

impl Metrics {
    /// All metrics at zero.
    pub fn new() -> Arc<Self> {
        let recorder = Arc::new(recorder());
        let handle = recorder.handle();
        let labelled = |metric: &'static c::Metric, values: &[&'static str]| Labelled::new(Arc::clone(&recorder), metric, values);
        let problems: Vec<&str> = ProblemKind::all().map(ProblemKind::name).chain(FURTHER_PROBLEMS).collect();
        let outcomes = |metric, successes: [&'static str; 2]| labelled(metric, &[&successes[..], &problems].concat());
        let orders = outcomes(&c::ORDERS, ["accepted", "replayed"]);
        let counter = |metric: &c::Metric| metrics::with_local_recorder(&*recorder, || metrics::counter!(metric.name));
        let gauge = |metric: &c::Metric| metrics::with_local_recorder(&*recorder, || metrics::gauge!(metric.name));
        let histogram = |metric: &c::Metric| metrics::with_local_recorder(&*recorder, || metrics::histogram!(metric.name));
        Arc::new(Self {
            orders_accepted: orders.register("accepted"),
            orders,
            transitions: outcomes(&c::TRANSITIONS, ["changed", "unchanged"]),
            joins: outcomes(&c::JOINS, ["joined", "repeated"]),
            place_polls: gauge(&c::PLACE_POLLS),
            problems: labelled(&c::PROBLEMS, &problems),
            access_refusals: labelled(&c::ACCESS_REFUSALS, &ACCESS_REFUSALS),
            limit_refusals: labelled(&c::LIMIT_REFUSALS, &LIMIT_REFUSALS),
            unreadable_forwarded: counter(&c::UNREADABLE_FORWARDED),
            delay_seconds: gauge(&c::DELAY_SECONDS),
            admission: metrics::with_local_recorder(&*recorder, AdmissionMetrics::new),
            event_streams: gauge(&c::EVENT_STREAMS),
            listeners: ListenerMetrics::new(counter, gauge),
            batch_requests: histogram(&c::BATCH_REQUESTS),
            request_seconds: Times::default(),
            commit_seconds: histogram(&c::COMMIT_SECONDS),
            group_batches: histogram(&c::GROUP_BATCHES),
            waiting_requests: gauge(&c::WAITING_REQUESTS),
            bad_links: gauge(&c::BAD_LINKS),
            other_cluster: gauge(&c::OTHER_CLUSTER),
            reproposals: counter(&c::REPROPOSALS),
            refills: counter(&c::REFILLS),
            probes: counter(&c::PROBES),
            sessions: counter(&c::SESSIONS),
            streaks: Mutex::default(),
            failures: Mutex::default(),
            handle,
        })
    }

    /// The page of `/metrics`: the recorder's metrics, then the gauges of `scrape`.
    pub fn render(&self, scrape: &Scrape) -> String {
        self.listeners.refresh();
        let mut page = self.handle.render();
        self.request_seconds.render_into(&mut page, &c::REQUEST_SECONDS);
        scrape.render_into(&mut page);
        page
    }

    /// Regularly sorts the histograms' observations into buckets, until `stop` is cancelled. Otherwise they would pile up in memory.
    pub async fn run_upkeep(self: Arc<Self>, stop: CancellationToken) {
        let mut tick = tokio::time::interval(UPKEEP_EVERY);
        loop {
            tokio::select! {
                biased;
                () = stop.cancelled() => return,
                _ = tick.tick() => self.handle.run_upkeep(),
            }
        }
    }
}

fn recorder() -> PrometheusRecorder {
    let buckets = |builder: PrometheusBuilder, metric: &c::Metric, values: &[f64]| {
        // `set_buckets_for_metric` consumes the builder, so an error needs a new builder. It fails only for an empty list of buckets.
        let fallback = PrometheusBuilder::new();
        builder.set_buckets_for_metric(Matcher::Full(metric.name.to_owned()), values).unwrap_or(fallback)
    };
    let builder = buckets(PrometheusBuilder::new(), &c::BATCH_REQUESTS, BATCH_BUCKETS);
    let builder = buckets(builder, &c::GROUP_BATCHES, GROUP_BUCKETS);
    let recorder = buckets(builder, &c::COMMIT_SECONDS, SECONDS_BUCKETS).build_recorder();
    metrics::with_local_recorder(&recorder, || {
        for metric in c::CATALOGUE {
            match metric.kind {
                c::Kind::Counter => metrics::describe_counter!(metric.name, metric.help),
                c::Kind::Gauge => metrics::describe_gauge!(metric.name, metric.help),
                c::Kind::Histogram => metrics::describe_histogram!(metric.name, metric.help),
            }
        }
    });
    recorder
}
