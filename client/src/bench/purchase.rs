//! Whole purchases, as a shop makes them: a hold with UUIDs as buyer and idempotency key, a reference and metadata, then a confirm with a
//! payment id. The SKU has a limit per buyer.
//!
//! A purchase costs the nodes several times what a bare hold does, and most of the difference is the writing of history. So only a run of
//! minutes shows the rate that a cluster sustains.
//!
//! A confirm that follows its hold at once finds the order in the processor's cache. Real buyers pay minutes later and in any order, which
//! [`Plan::open_holds`] imitates.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use tokio::sync::watch;

use super::answer::Answer;
use super::error::BenchError;
use super::limits::{AMPLE_STOCK, MAX_OPEN_HOLDS, MAX_SECONDS, OPEN_HOLDS_PER_SECOND, PURCHASE_BUYER_LIMIT, PURCHASE_CONNECTIONS, WARM_UP};
use super::load::Load;
use super::outcome::Outcome;
use super::recorder::Recorder;
use super::report::{Point, Report};
use super::request::{self, Names, Uuid, Uuids};
use super::run::{conclude, report};
use super::session::Session;
use super::settings::{Settings, Watcher};
use super::tally::{Kind, Tally};
use super::thread::Pace;
use super::work::{Request, Work};
use crate::ClientError;
use crate::oracle::Step;

/// How purchases are made.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Plan {
    /// Connections. Each has one request in flight.
    pub connections: usize,
    /// The number of holds to place before the measurement. This many stay open throughout, and each confirm picks one at random. With 0,
    /// each hold is confirmed at once.
    pub open_holds: usize,
    /// Purchases a second; `None`: each connection sends its next request when it has an answer.
    pub rate: Option<f64>,
}

impl Default for Plan {
    fn default() -> Self {
        Self { connections: PURCHASE_CONNECTIONS, open_holds: 0, rate: None }
    }
}

/// Measures purchases. It stops, fails and closes its SKUs as [`run`](super::run()) does. In the report, `acknowledged_per_second` counts
/// confirmed purchases, and all processor times are for one confirmed purchase.
pub async fn run(settings: &Settings, plan: Plan, watcher: &dyn Watcher, stop: watch::Receiver<bool>) -> Result<Report, BenchError> {
    check_plan(settings, plan.open_holds, plan.rate)?;
    let mut session = Session::open(settings, watcher, stop).await?;
    let measured = point(&mut session, plan).await.map(|point| report(&mut session, "purchase", None, vec![point]));
    conclude(session, measured).await
}

pub(super) fn check_plan(settings: &Settings, open_holds: usize, rate: Option<f64>) -> Result<(), ClientError> {
    if settings.hold_ttl_ms == Some(0) {
        return Err(ClientError::Usage { detail: "a purchase is held until it is paid, so the hold time must not be 0".into() });
    }
    if open_holds > MAX_OPEN_HOLDS || rate.is_some_and(|rate| !(1.0..).contains(&rate)) {
        return Err(ClientError::Usage { detail: format!("use at most {MAX_OPEN_HOLDS} open holds, and a rate of at least 1") });
    }
    Ok(())
}

async fn point(session: &mut Session<'_>, plan: Plan) -> Result<Point, BenchError> {
    let sku = session.create_with_limit(AMPLE_STOCK, Some(PURCHASE_BUYER_LIMIT)).await?;
    let (Plan { connections, open_holds, rate }, recorder, held) = (plan, session.recorder.clone(), Arc::<Held>::default());
    let work = |_| -> Box<dyn Work> {
        let (sku, held, recorder) = (Arc::clone(&sku), Arc::clone(&held), recorder.clone());
        Box::new(Purchases { uuids: Uuids::random(), sku, next: 0, held, open_holds, recorder })
    };
    place_holds(session, &held, open_holds, connections, 1, work).await?;
    let what = if open_holds > 0 { format!("purchases, {open_holds} open holds") } else { "purchases".to_owned() };
    let load = Load { what, connections, pace: pace(rate, 1), warm_up: WARM_UP, measured: session.settings.measured };
    Ok(Point::of_purchases(&load, &session.measure(&load, work).await?))
}

/// Converts `rate` purchases a second into a request rate. A purchase is two calls. Without a rate, connections send as fast as they can.
pub(super) fn pace(rate: Option<f64>, calls_per_request: usize) -> Pace {
    rate.map_or(Pace::Closed, |rate| Pace::Open { per_second: 2.0 * rate / calls_per_request as f64, count: u64::MAX })
}

/// Places `open_holds` holds before the measurement. `work` collects their ids in `held`.
pub(super) async fn place_holds(
    session: &mut Session<'_>,
    held: &Held,
    open_holds: usize,
    connections: usize,
    calls_per_request: usize,
    work: impl Fn(Names) -> Box<dyn Work>,
) -> Result<(), BenchError> {
    if open_holds == 0 {
        return Ok(());
    }
    let pace = Pace::Open { per_second: OPEN_HOLDS_PER_SECOND, count: open_holds.div_ceil(calls_per_request) as u64 };
    let measured = Duration::from_secs(MAX_SECONDS);
    session.measure(&Load { what: "placing holds".to_owned(), connections, pace, warm_up: Duration::ZERO, measured }, work).await?;
    let placed = held.lock().len();
    if placed < open_holds {
        session.notes.push(format!("only {placed} of {open_holds} holds were open at the start, so the figures include further holds"));
    }
    Ok(())
}

/// The ids of the unpaid orders, shared by all threads. Their number is at most `open_holds` plus the calls in flight.
#[derive(Default)]
pub(super) struct Held(Mutex<Vec<Box<str>>>);

impl Held {
    pub(super) fn lock(&self) -> MutexGuard<'_, Vec<Box<str>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Removes and returns `take` random order ids; `None` if fewer than `keep` would remain.
    pub(super) fn take_beyond(&self, keep: usize, take: usize) -> Option<Vec<Box<str>>> {
        let mut held = self.lock();
        let count = held.len();
        (count >= keep + take).then(|| (0..take).map(|taken| held.swap_remove(rand::random_range(0..count - taken))).collect())
    }
}

/// The requests of one thread. Nothing is repeated: a refused or unanswered request ends its purchase.
struct Purchases {
    uuids: Uuids,
    sku: Arc<str>,
    next: u64,
    held: Arc<Held>,
    /// While more holds than this are open, the next request is a confirm instead of a new hold.
    open_holds: usize,
    recorder: Option<Arc<Recorder>>,
}

impl Purchases {
    /// The two UUIDs of request `number`. A hold uses them as idempotency key and buyer. A confirm uses the first as its payment id.
    fn names(&self, number: u64) -> [Uuid; 2] {
        [0, 1].map(|which| self.uuids.get(2 * number + which))
    }
}

impl Work for Purchases {
    fn next(&mut self, _: Instant, host: &str, out: &mut Vec<u8>) -> Request {
        self.next += 1;
        let [key, buyer] = self.names(self.next);
        if let Some(order) = self.held.take_beyond(self.open_holds, 1).and_then(|mut orders| orders.pop()) {
            request::payment(out, host, &order, &key);
            return Request::Step { order, step: Step::Confirm };
        }
        request::checkout(out, host, &key, &buyer, &self.sku);
        Request::Order { number: self.next, sku: 0, attempt: 0 }
    }

    fn finished(&mut self, request: Request, outcome: &Outcome<'_>, tally: &mut Tally) {
        match request {
            Request::Order { number, .. } => {
                tally.note(Kind::Order, outcome.verdict(), outcome.times);
                self.held
                    .lock()
                    .extend(outcome.answer.as_ref().filter(|answer| answer.is_success()).and_then(Answer::order_id).map(Box::from));
                if let Some(recorder) = &self.recorder {
                    let [key, buyer] = self.names(number);
                    recorder.order(&String::from_utf8_lossy(&key), &String::from_utf8_lossy(&buyer), &self.sku, outcome);
                }
            }
            Request::Step { order, step } => {
                tally.note(Kind::Step, outcome.verdict(), outcome.times);
                self.recorder.iter().for_each(|recorder| recorder.step(&order, step, outcome));
            }
            Request::Batch { .. } | Request::Confirms { .. } | Request::Paid(_) | Request::Read { .. } | Request::Look { .. } => {}
        }
    }
}
