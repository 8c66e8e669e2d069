//! State and functions that all handlers share.
//!
//! A handler that panics ends only its own request: the caller gets `internal`, and the log has the request id. A panic in the middle of a
//! change of shared state still ends the process, through the poisoned lock: see [`locked`](holdfast_node_process::locks::locked).

pub(crate) mod builds;
mod feeds;
pub(crate) mod forecasts;
pub(crate) mod lane;
mod missing_history;
mod plan_bodies;
mod refusals;
pub(crate) mod reports;
pub(crate) mod sku_names;
pub(crate) mod subscriptions;

use std::future::Future;
use std::panic::AssertUnwindSafe;
use std::sync::{Arc, OnceLock};

use axum::response::Response;
use futures_util::{FutureExt, TryFutureExt};
use holdfast_api::ProblemType;
use holdfast_api::limits::{MAX_PLAN_BYTES, MAX_UPLOAD_BODY_BYTES};
use holdfast_inventory::{Epoch, Hashes, Level, LogIndex, OrderRef, PlaceRef, Secret, Stamp, seal, seal_place, unseal, unseal_place};
use holdfast_node_listen::request_id;
use holdfast_raft::SharedRestores;
use tokio::sync::{Mutex, Semaphore};

use self::builds::Builds;
use self::feeds::Feeds;
use self::forecasts::Forecasts;
use self::lane::Lane;
use self::plan_bodies::PlanBodies;
use self::refusals::Refusals;
use self::reports::Reports;
use self::sku_names::SkuNames;
use crate::limits::{
    LISTS_AT_ONCE, MAX_BACKUP_LOGS, MAX_BACKUPS, MAX_BATCH_BODY_BYTES, MAX_BODY_BYTES, MAX_BUYER_STREAMS, MAX_EVENT_STREAMS,
    MAX_PLACE_POLLS,
};
use crate::metrics::Metrics;
use crate::planted::{self, Planted};
use crate::port::{Port, Unavailable};
use crate::reply::failure_log::FailureLog;
use crate::reply::{Reply, problem};
use crate::request::deadline::Deadline;
use crate::request::order_body::OrderBounds;
use crate::spec::Call;
use crate::throttle::Salt;

pub(crate) use feeds::OpenStream;
pub(crate) use missing_history::{MissingHistory, gap_to_api};

/// Configured bounds of the HTTP handlers.
#[derive(Clone, Copy, Debug)]
pub struct HttpLimits {
    /// Longest body of every call except a batch and a plan, in bytes.
    pub max_body_bytes: usize,
    /// Longest body of a batch, in bytes.
    pub max_batch_body_bytes: usize,
    /// Maximum number of open event streams on the admin listener.
    pub max_event_streams: usize,
    /// Maximum number of open event streams on the api listener.
    pub max_buyer_streams: usize,
}

impl Default for HttpLimits {
    fn default() -> Self {
        Self {
            max_body_bytes: MAX_BODY_BYTES,
            max_batch_body_bytes: MAX_BATCH_BODY_BYTES,
            max_event_streams: MAX_EVENT_STREAMS,
            max_buyer_streams: MAX_BUYER_STREAMS,
        }
    }
}

impl HttpLimits {
    /// Longest body with a seating plan, in bytes. It is capped by `max_batch_body_bytes`, because the listener accepts no longer body.
    pub(crate) fn max_plan_bytes(&self) -> usize {
        MAX_PLAN_BYTES.min(self.max_batch_body_bytes)
    }

    /// Longest body of a batch of confirms, in bytes. It is at least 64 KiB, because clients fill such batches nearly to that size,
    /// whatever `max_body_bytes` is configured.
    pub(crate) fn max_confirms_bytes(&self) -> usize {
        self.max_body_bytes.max(64 << 10)
    }

    /// Longest body of an upload, in bytes.
    pub(crate) fn max_upload_bytes(&self) -> usize {
        MAX_UPLOAD_BODY_BYTES.min(self.max_batch_body_bytes)
    }
}

/// The node as the handlers see it. They get it from their `Caller`.
pub(crate) struct App<P> {
    pub(crate) port: P,
    pub(crate) metrics: Arc<Metrics>,
    pub(crate) limits: HttpLimits,
    pub(crate) names: SkuNames,
    pub(crate) plan_bodies: PlanBodies,
    /// Coalesces expensive reads: the availability and board of large sales, and the rolls of waiting lines.
    pub(crate) builds: Builds,
    forecasts: Forecasts,
    /// Limits how much time callers without an API key can spend on listing a buyer's orders.
    pub(crate) lists: Lane,
    pub(crate) feeds: Feeds,
    pub(crate) reports: Reports,
    pub(crate) refusals: Refusals,
    /// A permit for each backup that is being sent.
    pub(crate) backups: Arc<Semaphore>,
    /// A permit for each incremental backup that is being sent. Separate, so that those do not wait for a full backup.
    pub(crate) backup_logs: Arc<Semaphore>,
    /// Locked while a file from the console is received and parsed, so that the node processes one upload at a time.
    pub(crate) uploads: Mutex<()>,
    /// A permit for each long poll on a place in a waiting line.
    pub(crate) polls: Arc<Semaphore>,
    id_codec: OnceLock<IdCodec>,
    failures: FailureLog,
}

/// Encodes and decodes the public ids of orders and places. It also caches the other values that are fixed when the cluster is
/// bootstrapped.
#[derive(Clone)]
pub(crate) struct IdCodec {
    /// Hashes idempotency keys, buyers and request content with the cluster's secret.
    pub(crate) hashes: Hashes,
    pub(crate) salt: Salt,
    secret: Secret,
    epoch: Epoch,
    bounds: OrderBounds,
    restores: SharedRestores,
}

impl IdCodec {
    /// The public id of an order.
    pub(crate) fn order_id(&self, order: OrderRef) -> String {
        seal(&self.secret, self.epoch, self.restores.public(order))
    }

    /// The public id of a place in a waiting line. It includes a hash of the buyer, because after a restore from a backup the same ticket
    /// may go to another buyer.
    pub(crate) fn place_id(&self, place: PlaceRef, buyer: &str) -> String {
        seal_place(&self.secret, place, buyer)
    }

    /// Decodes the public id of a place, without checking the buyer's hash in it. To check that hash, the caller must pass the place and
    /// its buyer to [`place_id`](Self::place_id), and compare the result with `id`.
    pub(crate) fn parse_place_id(&self, id: &str) -> Option<PlaceRef> {
        unseal_place(&self.secret, id)
    }

    /// Decodes the public id of an order. Each id includes the cluster's epoch, a generation number that is always 1 so far. An id with
    /// another epoch gives `unknown-order`, and an invalid id gives `malformed`.
    pub(crate) fn parse_order_id(&self, id: &str) -> Result<OrderRef, Reply> {
        let malformed = || Reply::malformed_at("path", "This is not an order id of this cluster. Copy the whole id from the order.");
        let (epoch, order) = unseal(&self.secret, id).ok_or_else(malformed)?;
        if epoch == self.epoch { Ok(self.restores.current(order)) } else { Err(Reply::unknown_order()) }
    }
}

/// The log index and cluster time of this node's state just after the node caught up with a read index.
#[derive(Clone, Copy)]
pub(crate) struct ReachedReadIndex {
    index: LogIndex,
    stamp: Stamp,
}

impl ReachedReadIndex {
    /// If `reply` is `unknown-sku`, adds this index and time to it, to tell the client as of when the SKU was absent. The SKU was looked up
    /// slightly later, so it may in fact have been removed just after this index.
    pub(crate) fn confirm(self, reply: Reply) -> Reply {
        if reply.kind == ProblemType::UnknownSku { reply.at(self.index, self.stamp) } else { reply }
    }
}

impl<P: Port> App<P> {
    /// Creates the state that the handlers share. Handlers get it only from the gate, so that none can bypass authentication.
    pub(crate) fn new(port: P, metrics: Arc<Metrics>, limits: HttpLimits) -> Arc<Self> {
        let workers = lane::workers();
        Arc::new(Self {
            port,
            metrics,
            limits,
            names: SkuNames::default(),
            plan_bodies: PlanBodies::default(),
            builds: Builds::new(Lane::new(workers.div_ceil(2), workers.div_ceil(2))),
            lists: Lane::new(LISTS_AT_ONCE * workers, workers),
            forecasts: Forecasts::default(),
            feeds: Feeds::new(&limits),
            reports: Reports::default(),
            refusals: Refusals::new(),
            backups: Arc::new(Semaphore::new(MAX_BACKUPS)),
            backup_logs: Arc::new(Semaphore::new(MAX_BACKUP_LOGS)),
            uploads: Mutex::default(),
            polls: Arc::new(Semaphore::new(MAX_PLACE_POLLS)),
            id_codec: OnceLock::new(),
            failures: FailureLog::default(),
        })
    }

    /// The codec of public ids. Fails until the cluster is bootstrapped.
    pub(crate) fn id_codec(&self) -> Result<&IdCodec, Reply> {
        if let Some(id_codec) = self.id_codec.get() {
            return Ok(id_codec);
        }
        let inventory = self.port.inventory();
        if !inventory.is_bootstrapped() {
            return Err(problem::of_unavailable(Unavailable::NoLeader));
        }
        Ok(self.id_codec.get_or_init(|| IdCodec {
            hashes: Hashes::new(*inventory.secret()),
            salt: Salt::new(&Hashes::new(*inventory.secret())),
            secret: *inventory.secret(),
            epoch: inventory.epoch(),
            bounds: inventory.params().into(),
            restores: self.port.restores().clone(),
        }))
    }

    /// Fails with `no-leader` until the cluster is bootstrapped. Before that, the state has only default settings.
    pub(crate) fn require_bootstrapped(&self) -> Result<(), Reply> {
        self.id_codec().map(|_| ())
    }

    /// The size limits of one order. They can be cached, because these settings never change.
    pub(crate) fn order_bounds(&self) -> OrderBounds {
        self.id_codec().map_or_else(|_| OrderBounds::default(), |id_codec| id_codec.bounds)
    }

    /// The deadline of a request that arrives now with this value of `Apply-Before`.
    pub(crate) fn deadline(&self, apply_before: Option<&[u8]>) -> Result<Deadline, Reply> {
        Deadline::read(apply_before, self.port.time().now, self.port.request_ttl())
    }

    /// Waits until this node has applied everything that was committed before the call. A handler must call this before it responds that
    /// something does not exist.
    pub(crate) async fn wait_for_read_index(&self) -> Result<ReachedReadIndex, Reply> {
        if !self.port.request_read_index().await && !planted::is(Planted::NotFoundWithoutReadIndex) {
            return Err(problem::of_unavailable(Unavailable::Stale));
        }
        let inventory = self.port.inventory();
        Ok(ReachedReadIndex { index: inventory.last_index(), stamp: inventory.clock() })
    }

    /// Like [`wait_for_read_index`](Self::wait_for_read_index), but returns at once if the node has reached a read index very recently.
    pub(crate) async fn require_fresh(&self) -> Result<(), Reply> {
        if self.port.is_fresh() { Ok(()) } else { self.wait_for_read_index().await.map(drop) }
    }

    /// Whether the cluster has reached the level that a command or a request needs.
    pub(crate) async fn has_level(&self, level: Level) -> Result<bool, Reply> {
        let has_it = || self.port.inventory().level() >= level;
        if !has_it() {
            self.wait_for_read_index().await?;
        }
        Ok(has_it())
    }

    /// Waits until this node has applied the changes made through other nodes. If that fails, the caller reads possibly stale state.
    pub(crate) async fn catch_up_if_possible(&self) {
        let _may_fail = self.port.linearize().await;
    }

    /// Runs a handler. If it panics, logs the panic and answers `internal`.
    ///
    /// Not an `async fn`, whose future would store the handler twice: as an argument and as the awaited value.
    pub(crate) fn guarded(&self, handler: impl Future<Output = Response>) -> impl Future<Output = Response> {
        self.caught(handler).map(|outcome| outcome.unwrap_or_else(Reply::into_response))
    }

    /// Runs `handler`, whose output may be of any type. If it panics, logs the panic and returns the problem `internal`.
    pub(crate) fn caught<T>(&self, handler: impl Future<Output = T>) -> impl Future<Output = Result<T, Reply>> {
        AssertUnwindSafe(handler).catch_unwind().map_err(|panic| {
            let message = panic.downcast_ref::<&str>().copied().or_else(|| panic.downcast_ref::<String>().map(String::as_str));
            let reply = self.finish(Reply::internal());
            tracing::error!(request_id = reply.problem.request_id, panic = message, "a handler panicked");
            reply
        })
    }

    /// The HTTP answer of a handler's result.
    pub(crate) fn respond(&self, outcome: Result<Response, Reply>) -> Response {
        outcome.unwrap_or_else(|reply| self.finish(reply).into_response())
    }

    /// Counts and logs a problem, and sets its request id and retry time.
    pub(crate) fn finish(&self, reply: Reply) -> Reply {
        self.metrics.problems.add(reply.counted_as(), 1);
        let reply = reply.with_retry_after(rand::random()).with(|problem| problem.request_id = Some(request_id()));
        self.failures.note(&reply, || self.port.time().now);
        reply
    }

    /// Counts and logs a problem that is not sent to the caller.
    pub(crate) fn record_unsent(&self, reply: Reply) {
        drop(self.finish(reply));
    }

    /// Counts a request that was refused before it reached its handler, in the metric that the handler would have used.
    pub(crate) fn count_refused(&self, call: &Call, reply: &Reply) {
        if let Some(counter) = call.counter {
            counter(&self.metrics).add(reply.counted_as(), 1);
        }
    }
}
