//! The requests of a load. Each thread has one `Work`, which all its connections ask for the next request.

use std::sync::Arc;
use std::time::Instant;

use super::answer::Answer;
use super::outcome::Outcome;
use super::overload::confirms::Paid;
use super::recorder::Recorder;
use super::request::{self, Names};
use super::tally::{Kind, Tally, Verdict};
use crate::oracle::Step;

/// Describes a sent request, so that its response can be counted and recorded.
#[derive(Debug)]
pub(super) enum Request {
    /// An order: its number, the position of its SKU, and how many times it was sent before.
    Order { number: u64, sku: usize, attempt: u8 },
    /// `count` orders from number `first` on.
    Batch { first: u64, count: u64 },
    /// `count` joined confirms.
    Confirms { count: u64 },
    /// Confirms that are repeated if they fail.
    Paid(Paid),
    /// A confirm or release.
    Step { order: Box<str>, step: Step },
    /// A read of an order.
    Read { order: Box<str> },
    /// A read of a SKU, by its position.
    Look { sku: usize },
}

/// Creates the requests of a load and counts their outcomes.
pub(super) trait Work: Send {
    /// For a load that paces itself: when its next request was due, if one is due by `now`. The caller must then call `next`.
    fn take_due(&mut self, now: Instant) -> Option<Instant> {
        Some(now)
    }

    /// Writes the next request into `out`, which is empty.
    fn next(&mut self, now: Instant, host: &str, out: &mut Vec<u8>) -> Request;

    /// Counts the outcome of a request.
    fn finished(&mut self, request: Request, outcome: &Outcome<'_>, tally: &mut Tally);

    /// Whether the measurement should end before its time.
    fn is_done(&self) -> bool {
        false
    }
}

/// Single orders of one unit of one SKU, each from a new buyer.
#[derive(Debug)]
pub(super) struct Orders {
    names: Names,
    sku: Arc<str>,
    next: u64,
    recorder: Option<Arc<Recorder>>,
}

impl Orders {
    pub(super) fn new(names: Names, sku: &Arc<str>, recorder: Option<Arc<Recorder>>) -> Self {
        Self { names, sku: Arc::clone(sku), next: 0, recorder }
    }
}

impl Work for Orders {
    fn next(&mut self, _: Instant, host: &str, out: &mut Vec<u8>) -> Request {
        let number = self.next;
        self.next += 1;
        request::order(out, host, &self.names, number, &self.sku);
        Request::Order { number, sku: 0, attempt: 0 }
    }

    fn finished(&mut self, request: Request, outcome: &Outcome<'_>, tally: &mut Tally) {
        tally.note(Kind::Order, outcome.verdict(), outcome.times);
        if let (Some(recorder), Request::Order { number, .. }) = (&self.recorder, request) {
            recorder.order(&self.names.key(number), &self.names.buyer(number), &self.sku, outcome);
        }
    }
}

/// Batches of orders of one unit of one SKU, each order from a new buyer.
#[derive(Debug)]
pub(super) struct Batches {
    names: Names,
    sku: Arc<str>,
    size: u64,
    next: u64,
    recorder: Option<Arc<Recorder>>,
}

impl Batches {
    pub(super) fn new(names: Names, sku: &Arc<str>, size: u64, recorder: Option<Arc<Recorder>>) -> Self {
        Self { names, sku: Arc::clone(sku), size, next: 0, recorder }
    }
}

impl Work for Batches {
    fn next(&mut self, _: Instant, host: &str, out: &mut Vec<u8>) -> Request {
        let first = self.next;
        self.next += self.size;
        request::batch(out, host, &self.names, first, self.size, &self.sku);
        Request::Batch { first, count: self.size }
    }

    fn finished(&mut self, request: Request, outcome: &Outcome<'_>, tally: &mut Tally) {
        let Request::Batch { first, count } = request else { return };
        count_batch(Kind::Order, count, outcome, tally, |_| ());
        if let Some(recorder) = &self.recorder {
            let orders = (first..first + count).map(|number| (self.names.key(number), self.names.buyer(number)));
            recorder.batch(orders.collect(), &self.sku, outcome);
        }
    }
}

/// Counts the results of a request with `count` calls, and passes the id of each returned order to `on_order`.
pub(super) fn count_batch(kind: Kind, count: u64, outcome: &Outcome<'_>, tally: &mut Tally, mut on_order: impl FnMut(&str)) {
    tally.note_latency(kind, outcome.verdict(), outcome.times);
    let Some(answer) = outcome.answer.filter(Answer::is_success) else {
        return tally.count(kind, outcome.verdict(), count, outcome.times.ended);
    };
    let mut results = answer.results();
    // Equal neighbours are counted together.
    let (mut last, mut equal) = (Verdict::Error, 0);
    for _ in 0..count {
        let (verdict, id) = results.next().unwrap_or((Verdict::Error, None));
        if let Some(id) = id {
            on_order(id);
        }
        if verdict != last {
            tally.count(kind, last, equal, outcome.times.ended);
            (last, equal) = (verdict, 0);
        }
        equal += 1;
    }
    tally.count(kind, last, equal, outcome.times.ended);
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::bench::tally::{Times, Window};

    #[test]
    fn each_result_of_a_batch_is_counted_as_what_it_is() {
        let now = Instant::now();
        let window = Window { start: now, from: now, until: now + std::time::Duration::from_secs(1) };
        let body = br#"{"results":[{"order":{"id":"a"}},{"problem":{"type":"urn:holdfast:problem:sold-out","status":409}},{"order":{"id":"b"}},{"problem":{"type":"urn:holdfast:problem:outcome-unknown"}}]}"#;
        let answer = Some(Answer { status: 200, replayed: false, closes: false, body });
        let outcome = Outcome { answer, is_invalid: false, times: Times { intended: now, began: now, ended: now }, node: 1 };
        let mut tally = Tally::new(window);
        Batches::new(Names::new("r", 0), &"s".into(), 5, None).finished(Request::Batch { first: 0, count: 5 }, &outcome, &mut tally);
        let counts = &tally.counts;
        assert_eq!((counts.acknowledged, counts.errors, tally.acknowledged_within), (2, 1, 2));
        assert_eq!((counts.refused["sold-out"], counts.unknown["outcome-unknown"]), (1, 1));
        assert_eq!(tally.latencies.acknowledged.count(), 1, "one request, one latency");
    }
}
