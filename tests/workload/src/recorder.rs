//! Records calls for the oracle.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard};
use std::time::Duration;

use holdfast_client::api::ProblemType;
use holdfast_client::oracle::{Act, Asked, Call, Deed, Heard, History, Name, Outcome};

use crate::{Answer, Request, lock};

/// The record.
#[derive(Debug, Default)]
pub struct Book {
    /// Every call that was sent.
    pub history: History,
    /// Time of the first acknowledgement of each order, in microseconds.
    pub acknowledged_us: Vec<u64>,
    /// Attempts given up before the server's timeout.
    pub given_up_early: u64,
    /// Answers that break the contract or report a defect.
    pub oddities: BTreeMap<String, usize>,
    /// The highest stamp in any answer, and when it came.
    stamp: Option<(u64, u64)>,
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

/// The record and its clock.
#[derive(Debug)]
pub struct Recorder {
    clock: fn() -> Duration,
    began: Duration,
    /// Time that only the cluster has seen pass, in microseconds.
    skipped_us: AtomicU64,
    book: Mutex<Book>,
}

impl Recorder {
    /// Takes its times from this monotonic clock.
    pub fn new(clock: fn() -> Duration) -> Self {
        Self { clock, began: clock(), skipped_us: AtomicU64::new(0), book: Mutex::default() }
    }

    /// Microseconds since it was created.
    pub fn now_us(&self) -> u64 {
        micros((self.clock)().saturating_sub(self.began)) + self.skipped_us.load(Ordering::Relaxed)
    }

    /// Moves its clock forward, together with those of all nodes while they are stopped.
    pub fn skip(&self, time: Duration) {
        self.skipped_us.fetch_add(micros(time), Ordering::Relaxed);
        self.book().stamp = None;
        self.book().acknowledged_us.clear();
    }

    /// The new orders that a node acknowledged before the skipped time, and so in an earlier process.
    pub fn accepted_before_skip(&self, node: u64) -> u64 {
        let until_us = self.skipped_us.load(Ordering::Relaxed);
        self.book().history.calls().iter().filter(|call| call.ended_us < until_us && call.node == node && is_new_order(call)).count() as u64
    }

    /// The record so far. Hold the lock briefly.
    pub fn book(&self) -> MutexGuard<'_, Book> {
        lock(&self.book)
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

    /// The names in the acts that were acknowledged at `index` or before.
    pub fn done_by(&self, index: u64, name_in: impl Fn(&Deed) -> Option<Name>) -> Vec<String> {
        let book = self.book();
        let done = book.history.acts().iter().filter(|act| act.done_by().is_some_and(|done| done <= index));
        done.filter_map(|act| name_in(&act.deed)).map(|name| book.history.names.text(name).to_owned()).collect()
    }

    /// The buyers who have been erased so far.
    pub fn erased(&self) -> Vec<String> {
        self.done_by(u64::MAX, |deed| if let Deed::Erase { buyer } = deed { Some(*buyer) } else { None })
    }

    /// The buyers that a state at `index` has certainly erased. The response to an erasure has only the index of its search, so its entry
    /// is placed by a new order that began after it.
    pub fn erased_in_state_at(&self, index: u64) -> Vec<String> {
        let book = self.book();
        let is_in_state = |call: &&Call| is_new_order(call) && matches!(call.heard, Heard::Order { index: at, .. } if at <= index);
        let latest_us = book.history.calls().iter().filter(is_in_state).map(|call| call.began_us).max();
        let before = book.history.acts().iter().filter(|act| act.done_by().is_some() && Some(act.ended_us) < latest_us);
        let buyers = before.filter_map(|act| if let Deed::Erase { buyer } = act.deed { Some(buyer) } else { None });
        buyers.map(|name| book.history.names.text(name).to_owned()).collect()
    }

    /// Approximate cluster time; `None` before the first answer.
    pub(crate) fn cluster_ms(&self) -> Option<u64> {
        self.book().stamp.map(|(stamp, at_us)| stamp + (self.now_us() - at_us) / 1_000)
    }

    /// Records an attempt that has just ended, as its request says. Returns the call, if it is one for the oracle.
    pub(crate) fn record(&self, node: u64, began_us: u64, request: &Request, answer: Option<&Answer>) -> Option<Call> {
        let (ended_us, book) = (self.now_us(), &mut *self.book());
        for deed in &request.how.deeds {
            book.history.note(Act::new(began_us, ended_us, deed.clone(), Outcome::of(answer.map(Answer::for_oracle))));
        }
        let mut call = Call { began_us, ended_us, node, asked: request.how.asked?, heard: Heard::Nothing };
        if let Asked::Order { apply_before, .. } = &mut call.asked {
            *apply_before = request.apply_before;
        }
        if let Some(answer) = answer {
            let read = answer.for_oracle().read(call.asked, &mut book.history.names);
            call.heard = read.heard;
            if let Some(oddity) = read.oddity {
                *book.oddities.entry(oddity).or_default() += 1;
            }
            let newer = answer.stamp.filter(|stamp| book.stamp.is_none_or(|(known, _)| known < *stamp));
            // A request expires if the cluster's clock has caught up faster than this one, as after a pause of the whole cluster.
            book.stamp = newer.map(|stamp| (stamp, ended_us)).or(book.stamp).filter(|_| !answer.is("overloaded"));
        }
        let record = if request.how.has_any_age { History::record_any_age } else { History::record };
        record(&mut book.history, call);
        book.acknowledged_us.extend(is_new_order(&call).then_some(ended_us));
        Some(call)
    }
}

fn is_new_order(call: &Call) -> bool {
    matches!((call.asked, call.heard), (Asked::Order { .. }, Heard::Order { replayed: false, .. }))
}

fn micros(time: Duration) -> u64 {
    u64::try_from(time.as_micros()).unwrap_or(u64::MAX)
}
