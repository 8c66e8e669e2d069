//! Joined purchases without the client: the generator writes the joined requests itself, so that it is not the bottleneck.
//!
//! Every request has the same number of holds, or of confirms. At a fixed rate, the calls of one request are due together. Nothing is
//! retried: a refused or unanswered call ends its purchase.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use super::error::BenchError;
use super::joined::Plan;
use super::limits::{COLD_START, JOINED_REQUESTS_PER_SECOND, MAX_SECONDS, WARM_UP};
use super::load::Load;
use super::outcome::Outcome;
use super::purchase::{Held, pace, place_holds};
use super::report::Point;
use super::request::{self, Uuids};
use super::schedule::whole;
use super::session::Session;
use super::tally::{Kind, Tally};
use super::work::{Request, Work, count_batch};
use crate::limits::MAX_JOINED_CALLS;

pub(super) async fn point(session: &mut Session<'_>, plan: &Plan, sku: &Arc<str>) -> Result<Point, BenchError> {
    session.targets = session.targets.drain(..).map(|target| target.with_credential(plan.key.as_ref())).collect();
    let (size, open_holds, held) = (calls_per_request(plan), plan.open_holds, Arc::<Held>::default());
    let paid = serde_json::to_string(&request::paid(sku)).map_err(|error| BenchError::Generator(error.to_string()))?;
    let amounts = if plan.amounts { format!(r#","paid":{paid}"#) } else { String::new() };
    let work = |left: u64| {
        let (left, held, amounts) = (Arc::new(AtomicU64::new(left)), &held, &amounts);
        move |_| -> Box<dyn Work> {
            let (sku, held, left) = (Arc::clone(sku), Arc::clone(held), Arc::clone(&left));
            Box::new(Purchases {
                uuids: Uuids::random(),
                next: 0,
                sku,
                amounts: amounts.clone(),
                size,
                held,
                open_holds,
                left,
                body: Vec::new(),
            })
        }
    };
    let connections = plan.buyers.div_ceil(size);
    place_holds(session, &held, open_holds, connections, size, work(u64::MAX)).await?;
    let what = format!("joined purchases, {size} a request, {open_holds} open holds");
    let (warm_up, measured) =
        if plan.purchases.is_some() { (Duration::ZERO, Duration::from_secs(MAX_SECONDS)) } else { (WARM_UP, session.settings.measured) };
    let load = Load { what, connections, pace: pace(plan.rate, size), warm_up, measured };
    let measured = session.measure(&load, work(plan.purchases.unwrap_or(u64::MAX))).await?;
    // `tests/bench` parses the text of this note. The latency is in a note because a new field in `Report` would break compatibility.
    session.notes.extend(measured.tally.longest_warm.map(|(took, due)| {
        let (ms, second) = (took.as_secs_f64() * 1e3, due.as_secs_f64());
        format!("after the first {} s, the longest call took {ms:.1} ms and was due at {second:.1} s", COLD_START.as_secs())
    }));
    Ok(Point::of_purchases(&load, &measured).with_calls_per_request(size as u64))
}

fn calls_per_request(plan: &Plan) -> usize {
    let for_rate = plan.rate.and_then(|rate| usize::try_from(whole(2.0 * rate / JOINED_REQUESTS_PER_SECOND)).ok());
    plan.per_request.or(for_rate).unwrap_or(MAX_JOINED_CALLS).min(plan.buyers).clamp(1, MAX_JOINED_CALLS)
}

/// The requests of one thread.
struct Purchases {
    uuids: Uuids,
    /// The number of the next call.
    next: u64,
    sku: Arc<str>,
    /// The field `paid` of each confirm after a comma, or nothing.
    amounts: String,
    /// Calls in a request.
    size: usize,
    held: Arc<Held>,
    open_holds: usize,
    /// The number of purchases still to make, shared by all threads. A failed purchase also lowers it, so that a run against a broken
    /// cluster ends.
    left: Arc<AtomicU64>,
    /// Scratch space for building each request's body.
    body: Vec<u8>,
}

impl Purchases {
    fn count_down(&self, purchases: u64) {
        self.left.try_update(Ordering::Relaxed, Ordering::Relaxed, |left| Some(left.saturating_sub(purchases))).ok();
    }
}

impl Work for Purchases {
    fn next(&mut self, _: Instant, host: &str, out: &mut Vec<u8>) -> Request {
        let (first, count, uuids) = (self.next, self.size as u64, self.uuids);
        self.next += count;
        let calls = first..self.next;
        if let Some(orders) = self.held.take_beyond(self.open_holds, self.size) {
            self.count_down(count);
            let payments = orders.iter().zip(calls).map(|(order, call)| (&**order, uuids.get(2 * call)));
            request::payments(out, &mut self.body, host, &self.amounts, payments);
            return Request::Confirms { count };
        }
        request::checkouts(out, &mut self.body, host, &self.sku, calls.map(|call| [uuids.get(2 * call), uuids.get(2 * call + 1)]));
        Request::Batch { first, count }
    }

    fn finished(&mut self, request: Request, outcome: &Outcome<'_>, tally: &mut Tally) {
        if let Request::Batch { count, .. } = request {
            let mut placed = Vec::with_capacity(self.size);
            count_batch(Kind::Order, count, outcome, tally, |id| placed.push(Box::from(id)));
            self.count_down(count.saturating_sub(placed.len() as u64));
            self.held.lock().append(&mut placed);
        } else if let Request::Confirms { count } = request {
            count_batch(Kind::Step, count, outcome, tally, |_| ());
        }
    }

    fn is_done(&self) -> bool {
        self.left.load(Ordering::Relaxed) == 0
    }
}
