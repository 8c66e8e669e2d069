//! Counts requests by outcome, and how long they took.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use holdfast_api::ProblemType;
use serde::Serialize;

use super::answer::Answer;
use super::histogram::Histogram;
use super::limits::{COLD_START, MAX_SLOTS, SLOT};

/// Requests by outcome. There is deliberately no total, which would make refusals and unknown outcomes look like sales.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Counts {
    /// Accepted orders, each counted once.
    pub acknowledged: u64,
    /// Repeated orders that were answered with the existing order.
    pub replayed: u64,
    /// Retries of orders without a definite answer.
    pub retries: u64,
    /// Confirms and releases that succeeded.
    pub steps: u64,
    /// Reads that succeeded.
    pub reads: u64,
    /// Definite refusals, by problem type.
    pub refused: BTreeMap<&'static str, u64>,
    /// Requests that may have had an effect, by problem type. Those without a response count under `no-answer`.
    pub unknown: BTreeMap<&'static str, u64>,
    /// Answers that break the contract.
    pub errors: u64,
    /// Requests at a fixed rate that were due but never sent, because no connection was free.
    pub unsent: u64,
}

/// The outcome of one request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Verdict {
    /// It succeeded.
    Success { replayed: bool },
    /// It was definitely refused.
    Refused(ProblemType),
    /// The outcome is unknown: no response came (`None`), or this problem leaves the outcome open.
    Unknown(Option<ProblemType>),
    /// The answer breaks the contract.
    Error,
}

/// The kinds of requests that are counted separately.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Order,
    Step,
    Read,
}

/// The times of one request.
#[derive(Clone, Copy, Debug)]
pub(super) struct Times {
    /// When it should have been sent.
    pub(super) intended: Instant,
    /// The time just before its first byte was sent.
    pub(super) began: Instant,
    /// When the whole answer had arrived, or the request was given up.
    pub(super) ended: Instant,
}

/// The time span of a measurement.
#[derive(Clone, Copy, Debug)]
pub(super) struct Window {
    /// Requests may be sent from here on.
    pub(super) start: Instant,
    /// The warm-up ends, and measuring starts.
    pub(super) from: Instant,
    /// No request is sent from here on.
    pub(super) until: Instant,
}

/// The responses within one interval of 50 ms of a report's timeline.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Slot {
    /// Orders acknowledged.
    pub acknowledged: u32,
    /// Orders refused.
    pub refused: u32,
}

/// Latencies of requests that were due within the window, counted from when they should have been sent.
#[derive(Clone, Debug, Default)]
pub(super) struct Latencies {
    pub(super) acknowledged: Histogram,
    pub(super) refused: Histogram,
    pub(super) steps: Histogram,
    pub(super) reads: Histogram,
    /// Latency of requests with an unknown outcome, up to their error response or timeout.
    pub(super) unknown: Histogram,
}

/// Counts and latencies of one thread, or of all threads.
#[derive(Clone, Debug)]
pub(super) struct Tally {
    pub(super) window: Window,
    pub(super) counts: Counts,
    /// The addresses to which a reconnect has failed.
    pub(super) unreachable: BTreeSet<Arc<str>>,
    pub(super) latencies: Latencies,
    /// The highest latency, ignoring requests that were due within the first [`COLD_START`] of the measurement. The second value is when
    /// that slowest request was due, counted from the start.
    pub(super) longest_warm: Option<(Duration, Duration)>,
    /// How late requests were sent although a connection was free.
    pub(super) lag: Histogram,
    /// Orders acknowledged within the window.
    pub(super) acknowledged_within: u64,
    /// Confirms and releases that succeeded within the window.
    pub(super) steps_within: u64,
    /// Requests answered within the window, with any outcome.
    pub(super) answered_within: u64,
    /// Requests that were sent.
    pub(super) sent: u64,
    /// Requests that were due within the window.
    pub(super) due_within: u64,
    pub(super) timeline: Vec<Slot>,
    pub(super) last_sent: Option<Instant>,
    pub(super) last_acknowledged: Option<Instant>,
    pub(super) last_answered: Option<Instant>,
}

impl Verdict {
    pub(super) fn of(answer: Option<&Answer<'_>>) -> Self {
        let Some(answer) = answer else { return Self::Unknown(None) };
        if answer.is_success() {
            Self::Success { replayed: answer.replayed }
        } else {
            answer.problem().map_or(Self::Error, Self::of_problem)
        }
    }

    pub(super) fn of_problem(kind: ProblemType) -> Self {
        if kind.certainly_no_effect() { Self::Refused(kind) } else { Self::Unknown(Some(kind)) }
    }
}

impl Window {
    fn holds(&self, at: Instant) -> bool {
        self.from <= at && at < self.until
    }

    pub(super) fn measured(&self) -> Duration {
        self.until.saturating_duration_since(self.from)
    }
}

impl Tally {
    pub(super) fn new(window: Window) -> Self {
        Self {
            window,
            counts: Counts::default(),
            unreachable: BTreeSet::new(),
            latencies: Latencies::default(),
            longest_warm: None,
            lag: Histogram::default(),
            acknowledged_within: 0,
            steps_within: 0,
            answered_within: 0,
            sent: 0,
            due_within: 0,
            timeline: Vec::new(),
            last_sent: None,
            last_acknowledged: None,
            last_answered: None,
        }
    }

    /// Counts one finished request.
    pub(super) fn note(&mut self, kind: Kind, verdict: Verdict, times: Times) {
        self.count(kind, verdict, 1, times.ended);
        self.note_latency(kind, verdict, times);
    }

    /// Counts `many` orders that were answered together.
    pub(super) fn count(&mut self, kind: Kind, verdict: Verdict, many: u64, at: Instant) {
        let within = if self.window.holds(at) { many } else { 0 };
        let counts = &mut self.counts;
        match (verdict, kind) {
            (Verdict::Success { replayed: true }, Kind::Order) => counts.replayed += many,
            (Verdict::Success { .. }, Kind::Order) => {
                counts.acknowledged += many;
                self.acknowledged_within += within;
                self.last_acknowledged = self.last_acknowledged.max(Some(at));
                self.mark(at, |slot| &mut slot.acknowledged, many);
            }
            (Verdict::Success { .. }, Kind::Step) => {
                counts.steps += many;
                self.steps_within += within;
            }
            (Verdict::Success { .. }, Kind::Read) => counts.reads += many,
            (Verdict::Refused(problem), _) => {
                *counts.refused.entry(problem.name()).or_default() += many;
                if kind == Kind::Order {
                    self.mark(at, |slot| &mut slot.refused, many);
                }
            }
            (Verdict::Unknown(problem), _) => *counts.unknown.entry(problem.map_or("no-answer", ProblemType::name)).or_default() += many,
            (Verdict::Error, _) => counts.errors += many,
        }
        if verdict != Verdict::Unknown(None) {
            self.last_answered = self.last_answered.max(Some(at));
            self.answered_within += within;
        }
    }

    /// Records the latency of a finished request.
    pub(super) fn note_latency(&mut self, kind: Kind, verdict: Verdict, times: Times) {
        if !self.window.holds(times.intended) {
            return;
        }
        let histogram = match (verdict, kind) {
            (Verdict::Error, _) => return,
            (Verdict::Unknown(_), _) => &mut self.latencies.unknown,
            (Verdict::Success { .. }, Kind::Order) => &mut self.latencies.acknowledged,
            (_, Kind::Order) => &mut self.latencies.refused,
            (_, Kind::Step) => &mut self.latencies.steps,
            (_, Kind::Read) => &mut self.latencies.reads,
        };
        histogram.record(times.ended.saturating_duration_since(times.intended));
        self.note_longest(times.intended, times.ended);
    }

    fn note_longest(&mut self, intended: Instant, ended: Instant) {
        if intended >= self.window.start + COLD_START {
            self.longest_warm = self.longest_warm.max(Some((ended.saturating_duration_since(intended), intended - self.window.start)));
        }
    }

    /// Counts a sent request.
    pub(super) fn note_sent(&mut self, intended: Instant, began: Instant) {
        self.sent += 1;
        self.due_within += u64::from(self.window.holds(intended));
        self.last_sent = self.last_sent.max(Some(began));
    }

    /// Counts a request that was due but never sent. It waited at least until the end, so that wait counts as a latency.
    pub(super) fn note_unsent(&mut self, intended: Instant) {
        self.counts.unsent += 1;
        if self.window.holds(intended) {
            self.due_within += 1;
            self.latencies.acknowledged.record(self.window.until - intended);
            self.note_longest(intended, self.window.until);
        }
    }

    /// Adds `many` to the counter that `count` selects, in the timeline slot of `at`. Does nothing beyond the last slot.
    fn mark(&mut self, at: Instant, count: impl FnOnce(&mut Slot) -> &mut u32, many: u64) {
        let since = at.saturating_duration_since(self.window.start).as_nanos() / SLOT.as_nanos();
        let Some(place) = usize::try_from(since).ok().filter(|place| *place < MAX_SLOTS) else { return };
        if self.timeline.len() <= place {
            self.timeline.resize(place + 1, Slot::default());
        }
        let count = count(&mut self.timeline[place]);
        *count = count.saturating_add(u32::try_from(many).unwrap_or(u32::MAX));
    }

    /// Adds another thread's counts.
    pub(super) fn add(&mut self, other: &Self) {
        self.counts.add(&other.counts);
        self.unreachable.extend(other.unreachable.iter().cloned());
        self.latencies.acknowledged.add(&other.latencies.acknowledged);
        self.latencies.refused.add(&other.latencies.refused);
        self.latencies.steps.add(&other.latencies.steps);
        self.latencies.reads.add(&other.latencies.reads);
        self.latencies.unknown.add(&other.latencies.unknown);
        self.longest_warm = self.longest_warm.max(other.longest_warm);
        self.lag.add(&other.lag);
        self.acknowledged_within += other.acknowledged_within;
        self.steps_within += other.steps_within;
        self.answered_within += other.answered_within;
        self.sent += other.sent;
        self.due_within += other.due_within;
        if self.timeline.len() < other.timeline.len() {
            self.timeline.resize(other.timeline.len(), Slot::default());
        }
        for (own, more) in self.timeline.iter_mut().zip(&other.timeline) {
            own.acknowledged += more.acknowledged;
            own.refused += more.refused;
        }
        self.last_sent = self.last_sent.max(other.last_sent);
        self.last_acknowledged = self.last_acknowledged.max(other.last_acknowledged);
        self.last_answered = self.last_answered.max(other.last_answered);
    }
}

impl Counts {
    pub(super) fn add(&mut self, other: &Self) {
        self.acknowledged += other.acknowledged;
        self.replayed += other.replayed;
        self.retries += other.retries;
        self.steps += other.steps;
        self.reads += other.reads;
        self.errors += other.errors;
        self.unsent += other.unsent;
        for (own, more) in [(&mut self.refused, &other.refused), (&mut self.unknown, &other.unknown)] {
            for (name, count) in more {
                *own.entry(name).or_default() += count;
            }
        }
    }

    /// Orders with an unknown outcome.
    pub(super) fn unknown_orders(&self) -> u64 {
        self.unknown.values().sum()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_longest_warm_call_counts_from_when_it_was_due_and_leaves_out_the_cold_start() {
        let (start, seconds) = (Instant::now(), Duration::from_secs);
        let mut tally = Tally::new(Window { start, from: start, until: start + seconds(60) });
        for times in [[9, 9, 15], [11, 13, 14], [20, 20, 22]] {
            let [intended, began, ended] = times.map(|second| start + seconds(second));
            tally.note(Kind::Step, Verdict::Success { replayed: false }, Times { intended, began, ended });
        }
        assert_eq!(tally.longest_warm, Some((seconds(3), seconds(11))));
    }

    #[test]
    fn what_comes_after_the_last_slot_is_counted_and_in_no_slot() {
        let start = Instant::now();
        let mut tally = Tally::new(Window { start, from: start, until: start + Duration::from_hours(1) });
        let slots = u32::try_from(MAX_SLOTS).unwrap();
        for slot in [0, 1, slots - 1, slots, 2 * slots] {
            tally.count(Kind::Order, Verdict::Success { replayed: false }, 1, start + SLOT * slot);
        }
        let marked = (0..).zip(&tally.timeline).filter(|(_, slot)| slot.acknowledged > 0).map(|(place, slot)| (place, slot.acknowledged));
        assert_eq!(marked.collect::<Vec<_>>(), [(0, 1), (1, 1), (MAX_SLOTS - 1, 1)]);
        assert_eq!(tally.counts.acknowledged, 5);
    }
}
