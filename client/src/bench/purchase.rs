//! Whole purchases, as a shop makes them: a hold with UUIDs as buyer and key, a reference and metadata, then a confirm with a payment id.
//! The SKU has a limit per buyer.
//!
//! A purchase costs the nodes several times what a bare hold does, and most of the difference is history. So only a run of minutes shows the
//! rate that a cluster sustains.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Instant;

use tokio::sync::watch;

use super::answer::Answer;
use super::error::BenchError;
use super::limits::{AMPLE_STOCK, PURCHASE_BUYER_LIMIT, PURCHASE_CONNECTIONS, WARM_UP};
use super::load::Load;
use super::outcome::Outcome;
use super::recorder::Recorder;
use super::report::{Point, Report};
use super::request::{self, Uuid, Uuids};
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
    /// Connections. Each makes one purchase after the other.
    pub connections: usize,
}

impl Default for Plan {
    fn default() -> Self {
        Self { connections: PURCHASE_CONNECTIONS }
    }
}

/// Measures purchases, with the promises of [`run`](super::run()). In its point, `acknowledged_per_second` and all processor times count
/// confirmed purchases.
pub async fn run(settings: &Settings, plan: Plan, watcher: &dyn Watcher, stop: watch::Receiver<bool>) -> Result<Report, BenchError> {
    if settings.hold_ttl_ms == Some(0) {
        return Err(ClientError::Usage { detail: "a purchase is held until it is paid, so the hold time must not be 0".into() }.into());
    }
    let mut session = Session::open(settings, watcher, stop).await?;
    let measured = point(&mut session, plan).await.map(|point| report(&mut session, "purchase", None, vec![point]));
    conclude(session, measured).await
}

async fn point(session: &mut Session<'_>, plan: Plan) -> Result<Point, BenchError> {
    let sku = session.create_with_limit(AMPLE_STOCK, Some(PURCHASE_BUYER_LIMIT)).await?;
    let (connections, measured, recorder) = (plan.connections, session.settings.measured, session.recorder.clone());
    let load = Load { what: "purchases".to_owned(), connections, pace: Pace::Closed, warm_up: WARM_UP, measured };
    let measured = session.measure(&load, |_| Box::new(Purchases::new(&sku, recorder.clone()))).await?;
    Ok(Point::of_purchases(&load, &measured))
}

/// The requests of one thread. Nothing is repeated: a refused or unanswered request ends its purchase.
struct Purchases {
    uuids: Uuids,
    sku: Arc<str>,
    next: u64,
    /// Orders to confirm: at most one for each connection, because they go before any new order.
    held: VecDeque<Box<str>>,
    recorder: Option<Arc<Recorder>>,
}

impl Purchases {
    fn new(sku: &Arc<str>, recorder: Option<Arc<Recorder>>) -> Self {
        Self { uuids: Uuids::random(), sku: Arc::clone(sku), next: 0, held: VecDeque::new(), recorder }
    }

    /// Key and buyer of the hold that was request `number`. A payment takes the first of its two.
    fn names(&self, number: u64) -> [Uuid; 2] {
        [0, 1].map(|which| self.uuids.get(2 * number + which))
    }
}

impl Work for Purchases {
    fn next(&mut self, _: Instant, host: &str, out: &mut Vec<u8>) -> Request {
        self.next += 1;
        let [key, buyer] = self.names(self.next);
        if let Some(order) = self.held.pop_front() {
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
                self.held.extend(outcome.answer.as_ref().filter(|answer| answer.is_success()).and_then(Answer::order_id).map(Box::from));
                if let Some(recorder) = &self.recorder {
                    let [key, buyer] = self.names(number);
                    recorder.order(&String::from_utf8_lossy(&key), &String::from_utf8_lossy(&buyer), &self.sku, outcome);
                }
            }
            Request::Step { order, step } => {
                tally.note(Kind::Step, outcome.verdict(), outcome.times);
                self.recorder.iter().for_each(|recorder| recorder.step(&order, step, outcome));
            }
            Request::Batch { .. } | Request::Read { .. } | Request::Look { .. } => {}
        }
    }
}
