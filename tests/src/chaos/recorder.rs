//! Sends calls and records them for the oracle.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use holdfast_client::api::{BatchAnswer, BatchResult, ProblemType, headers};
use holdfast_client::oracle::{self, Act, Asked, Call as Recorded, Deed, Heard, History, Name, Outcome, Step};

use crate::http::{Answer, Call, Connection};
use crate::limits::{ATTEMPT_WITHIN, CALL_WITHIN};

/// The record.
#[derive(Debug, Default)]
pub struct Book {
    /// Every call that was sent.
    pub history: History,
    /// Time of the first acknowledgement of each order, in microseconds.
    pub acknowledged_us: Vec<u64>,
    /// Answers that break the contract or report a defect.
    pub oddities: BTreeMap<String, usize>,
    /// Attempts given up before the server's timeout.
    pub given_up_early: u64,
}

/// Order calls in a period.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Orders {
    /// Finished calls.
    pub offered: usize,
    /// Accepted ones.
    pub acknowledged: usize,
    /// Ones refused as overloaded.
    pub overloaded: usize,
}

/// Sends and records calls.
#[derive(Debug)]
pub struct Recorder {
    began: Instant,
    /// Time that only the cluster has seen pass, in microseconds.
    skipped_us: AtomicU64,
    book: Mutex<Book>,
    /// The highest stamp in any answer, and when it came: approximate cluster time.
    clock: Mutex<Option<(u64, Instant)>>,
}

/// The result of an attempt.
#[derive(Debug)]
pub enum Attempted {
    /// Nothing was sent, because there was no connection.
    NotSent,
    /// The answer, and the id of its order.
    Heard(Heard, Option<String>),
}

/// A finished call that is being recorded.
struct Keeping<'a> {
    node: u64,
    within: Duration,
    record: fn(&mut History, Recorded),
    began_us: u64,
    ended_us: u64,
    book: MutexGuard<'a, Book>,
}

impl Keeping<'_> {
    /// Records a request with its answer. Returns the answer as the oracle reads it, and the id of its order.
    fn keep(&mut self, asked: Asked, answer: Option<oracle::Answer<'_>>) -> (Heard, Option<String>) {
        let Keeping { node, began_us, ended_us, .. } = *self;
        let (heard, id) = if let Some(answer) = answer {
            let read = answer.read(asked, &mut self.book.history.names);
            if let Some(oddity) = read.oddity {
                *self.book.oddities.entry(oddity).or_default() += 1;
            }
            (read.heard, read.order)
        } else {
            self.book.given_up_early += u64::from(self.within < ATTEMPT_WITHIN);
            (Heard::Nothing, None)
        };
        (self.record)(&mut self.book.history, Recorded { began_us, ended_us, node, asked, heard });
        if matches!((asked, heard), (Asked::Order { .. }, Heard::Order { replayed: false, .. })) {
            self.book.acknowledged_us.push(ended_us);
        }
        (heard, id)
    }
}

impl Default for Recorder {
    fn default() -> Recorder {
        Recorder { began: Instant::now(), skipped_us: AtomicU64::new(0), book: Mutex::default(), clock: Mutex::default() }
    }
}

impl Recorder {
    /// Microseconds since it was created.
    pub fn now_us(&self) -> u64 {
        micros(self.began.elapsed()) + self.skipped_us.load(Ordering::Relaxed)
    }

    /// Moves its clock forward, together with those of all nodes while they are stopped.
    pub fn skip(&self, time: Duration) {
        self.skipped_us.fetch_add(micros(time), Ordering::Relaxed);
        *self.clock.lock().unwrap_or_else(PoisonError::into_inner) = None;
        self.book().acknowledged_us.clear();
    }

    /// The new orders that a node acknowledged before the skipped time, and so in an earlier process.
    pub fn accepted_before_skip(&self, node: u64) -> u64 {
        let (book, until_us) = (self.book(), self.skipped_us.load(Ordering::Relaxed));
        let early = book.history.calls().iter().filter(|call| call.ended_us < until_us && call.node == node);
        early.filter(|call| matches!((call.asked, call.heard), (Asked::Order { .. }, Heard::Order { replayed: false, .. }))).count() as u64
    }

    /// The record so far. Hold the lock briefly.
    pub fn book(&self) -> MutexGuard<'_, Book> {
        self.book.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The number of a name.
    pub fn name(&self, text: &str) -> Name {
        self.book().history.names.number(text)
    }

    /// Order calls since `from_us`, of node `node` or of all.
    pub fn orders_since(&self, from_us: u64, node: Option<u64>) -> Orders {
        let (book, mut orders) = (self.book(), Orders::default());
        // Calls are recorded when they end.
        let recent = book.history.calls().iter().rev().take_while(|call| call.ended_us >= from_us);
        for call in recent.filter(|call| matches!(call.asked, Asked::Order { .. }) && node.is_none_or(|node| node == call.node)) {
            orders.offered += 1;
            orders.acknowledged += usize::from(matches!(call.heard, Heard::Order { .. }));
            orders.overloaded += usize::from(matches!(call.heard, Heard::Refused { problem: ProblemType::Overloaded, .. }));
        }
        orders
    }

    /// Approximate cluster time; `None` before the first answer.
    pub fn cluster_ms(&self) -> Option<u64> {
        let clock = *self.clock.lock().unwrap_or_else(PoisonError::into_inner);
        clock.map(|(stamp, at)| stamp + u64::try_from(at.elapsed().as_millis()).unwrap_or(u64::MAX))
    }

    /// Sends one call to `node` and records it. Not cancel safe: a dropped call is not recorded, and the oracle would report its order as
    /// never requested.
    pub async fn attempt(&self, connection: &mut Connection, node: u64, asked: Asked, call: &Call, within: Duration) -> Attempted {
        self.send(connection, (node, asked, call), within, History::record).await.0
    }

    /// The same for a cancel of a whole order with `any_age`.
    pub async fn attempt_any_age(&self, connection: &mut Connection, node: u64, asked: Asked, call: &Call) -> Attempted {
        self.send(connection, (node, asked, call), ATTEMPT_WITHIN, History::record_any_age).await.0
    }

    /// The same for any call, with the whole answer if there is one. A cancel must have `any_age`.
    pub async fn attempt_for_answer(&self, connection: &mut Connection, node: u64, asked: Asked, call: &Call) -> Option<(Heard, Answer)> {
        let record = if matches!(asked, Asked::Step { step: Step::Cancel, .. }) { History::record_any_age } else { History::record };
        match self.send(connection, (node, asked, call), ATTEMPT_WITHIN, record).await {
            (Attempted::Heard(heard, _), Some(answer)) => Some((heard, answer)),
            _ => None,
        }
    }

    /// Sends one call to a listener, and records an act for each of its deeds. Not cancel safe.
    pub async fn attempt_act(&self, listener: SocketAddr, call: &Call, deeds: &[Deed]) -> anyhow::Result<Answer> {
        let mut connection = Connection::to(listener);
        connection.ready(ATTEMPT_WITHIN).await?;
        let began_us = self.now_us();
        let answer = connection.send(call, CALL_WITHIN).await;
        let heard = answer.as_ref().ok().map(|answer| oracle::Answer { status: answer.status, replayed: false, body: &answer.body });
        let (ended_us, outcome) = (self.now_us(), Outcome::of(heard));
        for deed in deeds {
            self.book().history.note(Act::new(began_us, ended_us, deed.clone(), outcome));
        }
        answer
    }

    /// The names in the acts that were acknowledged at `index` or before.
    pub fn done_by(&self, index: u64, name_in: impl Fn(&Deed) -> Option<Name>) -> Vec<String> {
        let book = self.book();
        let done = book.history.acts().iter().filter(|act| act.done_by().is_some_and(|done| done <= index));
        done.filter_map(|act| name_in(&act.deed)).map(|name| book.history.names.text(name).to_owned()).collect()
    }

    /// The buyers that were erased at `index` or before.
    pub fn erased_by(&self, index: u64) -> Vec<String> {
        self.done_by(index, |deed| if let Deed::Erase { buyer } = deed { Some(*buyer) } else { None })
    }

    async fn send(
        &self,
        connection: &mut Connection,
        (node, asked, call): (u64, Asked, &Call),
        within: Duration,
        record: fn(&mut History, Recorded),
    ) -> (Attempted, Option<Answer>) {
        if connection.ready(within).await.is_err() {
            return (Attempted::NotSent, None);
        }
        let began_us = self.now_us();
        let answer = connection.send(call, within).await.ok();
        let mut kept = Keeping { node, within, record, began_us, ended_us: self.now_us(), book: self.book() };
        let heard = answer.as_ref().map(|answer| {
            self.note_stamp(answer);
            let replayed = answer.header(headers::IDEMPOTENCY_REPLAYED) == Some("true");
            oracle::Answer { status: answer.status, replayed, body: &answer.body }
        });
        let (heard, id) = kept.keep(asked, heard);
        (Attempted::Heard(heard, id), answer)
    }

    /// Sends many orders in one call to `node`, and records each as a call with the same start and end. Returns the answer to each, or
    /// `None` if nothing was sent. Answers of a batch do not show whether they are repeated, so `is_repetition` counts for all.
    pub async fn attempt_batch(
        &self,
        connection: &mut Connection,
        node: u64,
        (asked, call): (&[Asked], &Call),
        is_repetition: bool,
    ) -> Option<Vec<Heard>> {
        connection.ready(ATTEMPT_WITHIN).await.ok()?;
        let began_us = self.now_us();
        let answer = connection.send(call, ATTEMPT_WITHIN).await.ok();
        let ended_us = self.now_us();
        let told = answer.as_ref().filter(|answer| answer.status == 200);
        let mut results =
            told.and_then(|answer| serde_json::from_slice::<BatchAnswer>(&answer.body).ok()).map(|told| told.results.into_iter());
        let mut kept = Keeping { node, within: ATTEMPT_WITHIN, record: History::record, began_us, ended_us, book: self.book() };
        let keep = |asked: &Asked| {
            let result = results.as_mut().and_then(Iterator::next).and_then(|result| match result {
                BatchResult::Order(order) => Some((201, serde_json::to_vec(&order).ok()?)),
                BatchResult::Problem(problem) => Some((problem.status, serde_json::to_vec(&problem).ok()?)),
            });
            let one = result.as_ref().map(|(status, body)| oracle::Answer { status: *status, replayed: is_repetition, body });
            // A problem with the whole call applies to each order.
            let whole = answer.as_ref().map(|answer| oracle::Answer { status: answer.status, replayed: false, body: &answer.body });
            kept.keep(*asked, one.or(whole)).0
        };
        Some(asked.iter().map(keep).collect())
    }

    fn note_stamp(&self, answer: &Answer) {
        let Some(stamp) = answer.header(headers::HOLDFAST_STAMP).and_then(|text| text.parse().ok()) else { return };
        let mut clock = self.clock.lock().unwrap_or_else(PoisonError::into_inner);
        if clock.is_none_or(|(known, _)| known < stamp) {
            *clock = Some((stamp, Instant::now()));
        }
    }
}

fn micros(time: Duration) -> u64 {
    u64::try_from(time.as_micros()).unwrap_or(u64::MAX)
}
