//! The confirms of a crowd. The holds of one response are confirmed in one request, and its retries stay joined.

use std::collections::BTreeMap;
use std::hash::{BuildHasher as _, RandomState};
use std::sync::Arc;
use std::time::{Duration, Instant};

use super::crowd::{Crowd, lock};
use crate::bench::limits::{CONFIRM_WITHIN, LONGEST_RETRY_PAUSE, RETRY_PAUSE};
use crate::bench::outcome::Outcome;
use crate::bench::request::{self, Uuids};
use crate::bench::tally::{Kind, Tally, Times, Verdict};
use crate::bench::work::{Request, Work};

/// Holds that were paid at the same time.
#[derive(Debug)]
pub(in crate::bench) struct Paid {
    /// The order ids, each followed by a space. One string saves an allocation for each order.
    ids: String,
    pub(super) count: u64,
    due: Instant,
    /// Whether the buyers came after the crowd.
    is_after: bool,
    attempts: u32,
    last_problem: &'static str,
}

impl Paid {
    pub(super) fn new(due: Instant, is_after: bool) -> Self {
        Self { ids: String::new(), count: 0, due, is_after, attempts: 0, last_problem: "unsent" }
    }

    pub(super) fn push(&mut self, id: &str) {
        self.ids.reserve(id.len() + 1);
        self.ids.extend([id, " "]);
        self.count += 1;
    }

    pub(super) fn is_overdue(&self, now: Instant) -> bool {
        now >= self.due + CONFIRM_WITHIN
    }

    fn ids(&self) -> impl Iterator<Item = &str> {
        self.ids.split_terminator(' ')
    }
}

/// Confirms by the time of their next attempt. None stays much longer than [`CONFIRM_WITHIN`], which bounds their number.
#[derive(Default)]
pub(super) struct Queue {
    waiting: BTreeMap<(Instant, u64), Paid>,
    pushed: u64,
}

impl Queue {
    pub(super) fn push(&mut self, at: Instant, paid: Paid) {
        self.pushed += 1;
        self.waiting.insert((at, self.pushed), paid);
    }
}

impl Crowd {
    /// Counts the confirms at the head of the queue as failed, for as long as `is_lost` holds.
    pub(super) fn give_up(&self, is_lost: impl Fn(&Paid) -> bool) {
        let state = &mut *lock(&self.state);
        while let Some(first) = state.queue.waiting.first_entry().filter(|first| is_lost(first.get())) {
            let paid = first.remove();
            state.buying -= paid.count;
            *lock(&self.totals).failed.entry(paid.last_problem).or_default() += paid.count;
        }
    }
}

/// Writes the queued confirms, and queues them again if a retry may help.
pub(super) struct Confirms {
    crowd: Arc<Crowd>,
    uuids: Uuids,
    /// Derives the payment id from the order id, so that a retry names the same payment.
    hasher: RandomState,
    /// Scratch space for a request's body.
    body: Vec<u8>,
}

impl Confirms {
    pub(super) fn new(crowd: &Arc<Crowd>) -> Self {
        Self { crowd: Arc::clone(crowd), uuids: Uuids::random(), hasher: RandomState::new(), body: Vec::new() }
    }

    /// Counts the problems of an attempt. Returns the number of confirmed orders, and the orders to repeat.
    fn sort(&self, paid: &Paid, outcome: &Outcome<'_>) -> (u64, Paid) {
        let (mut confirmed, mut again) = (0, Paid { attempts: paid.attempts + 1, ..Paid::new(paid.due, paid.is_after) });
        let joined = outcome.answer.filter(|answer| answer.is_success() && self.crowd.plan.per_request.is_some());
        let (whole, mut results) = (outcome.verdict(), joined.map(|answer| answer.results()));
        for id in paid.ids() {
            let verdict = results.as_mut().map_or(whole, |results| results.next().map_or(Verdict::Error, |(verdict, _)| verdict));
            let (problem, may_retry) = match verdict {
                Verdict::Success { .. } => {
                    confirmed += 1;
                    continue;
                }
                Verdict::Refused(kind) | Verdict::Unknown(Some(kind)) => (kind.name(), kind.retry_may_help()),
                Verdict::Unknown(None) => ("no-answer", true),
                Verdict::Error => ("invalid-answer", true),
            };
            let mut totals = lock(&self.crowd.totals);
            if paid.attempts == 0 {
                *totals.first_problems.entry(problem).or_default() += 1;
            }
            if may_retry {
                again.push(id);
                again.last_problem = problem;
            } else {
                *totals.failed.entry(problem).or_default() += 1;
            }
        }
        (confirmed, again)
    }

    fn count(&self, paid: &Paid, confirmed: u64, times: Times, tally: &mut Tally) {
        let success = Verdict::Success { replayed: false };
        tally.count(Kind::Step, success, confirmed, times.ended);
        for _ in 0..confirmed {
            tally.note_latency(Kind::Step, success, Times { intended: paid.due, ..times });
        }
        if paid.is_after
            && let Ok(second) = usize::try_from(times.ended.saturating_duration_since(tally.window.until).as_secs())
            && let Some(purchases) = lock(&self.crowd.totals).after.get_mut(second)
        {
            *purchases += confirmed;
        }
    }
}

impl Work for Confirms {
    fn take_due(&mut self, now: Instant) -> Option<Instant> {
        self.crowd.give_up(|paid| paid.is_overdue(now));
        lock(&self.crowd.state).queue.waiting.first_key_value().map(|((at, _), _)| *at).filter(|at| *at <= now)
    }

    fn next(&mut self, _: Instant, host: &str, out: &mut Vec<u8>) -> Request {
        let (_, paid) = lock(&self.crowd.state).queue.waiting.pop_first().expect("`take_due` has just found a confirm");
        let payments = paid.ids().map(|id| (id, self.uuids.get(self.hasher.hash_one(id))));
        if self.crowd.plan.per_request.is_some() {
            request::payments(out, &mut self.body, host, "", payments);
        } else {
            payments.for_each(|(id, payment)| request::payment(out, host, id, &payment));
        }
        Request::Paid(paid)
    }

    fn finished(&mut self, request: Request, outcome: &Outcome<'_>, tally: &mut Tally) {
        let Request::Paid(paid) = request else { return };
        let (confirmed, again) = self.sort(&paid, outcome);
        if confirmed > 0 {
            self.count(&paid, confirmed, outcome.times, tally);
        }
        let mut state = lock(&self.crowd.state);
        state.buying -= paid.count - again.count;
        if again.count > 0 {
            let asked = outcome.answer.and_then(|answer| answer.retry_after()).unwrap_or_default();
            state.queue.push(outcome.times.ended + backoff(paid.attempts).max(asked).min(CONFIRM_WITHIN), again);
        }
        self.crowd.changed.notify_one();
    }
}

/// Exponential backoff with full jitter.
fn backoff(retries: u32) -> Duration {
    RETRY_PAUSE.saturating_mul(2_u32.saturating_pow(retries)).min(LONGEST_RETRY_PAUSE).mul_f64(rand::random())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::bench::answer::Answer;
    use crate::bench::overload::Plan;
    use crate::bench::tally::Window;

    #[test]
    fn a_confirm_is_repeated_with_its_payment_while_that_may_help_and_timed_from_when_it_was_due() {
        let start = Instant::now();
        let at = |seconds| start + Duration::from_secs(seconds);
        let crowd = Crowd::new(&Plan { per_request: Some(4), ..Plan::default() }, &"s".into(), &Arc::default());
        let (mut confirms, mut tally) = (Confirms::new(&crowd), Tally::new(Window { start, from: start, until: at(60) }));
        lock(&crowd.state).queue.push(start, Paid { ids: "a b c d ".into(), count: 4, ..Paid::new(start, false) });
        lock(&crowd.state).buying = 4;
        let mut attempt = |second, results: &[&str]| {
            let (mut out, now, body) = (Vec::new(), at(second), format!(r#"{{"results":[{}]}}"#, results.join(",")));
            let times = Times { intended: confirms.take_due(now)?, began: now, ended: now };
            let request = confirms.next(now, "h", &mut out);
            let answer = Some(Answer { status: 200, replayed: false, closes: false, body: body.as_bytes() });
            confirms.finished(request, &Outcome { answer, is_invalid: false, times, node: 1 }, &mut tally);
            Some(String::from_utf8(out).unwrap().split_once('[').unwrap().1.to_owned())
        };
        let order = r#"{"order":{"id":"x","lines":[{"sku":"s"}]}}"#;
        let lost = r#"{"problem":{"type":"urn:holdfast:problem:sold-out"}}"#;
        let busy = r#"{"problem":{"type":"urn:holdfast:problem:overloaded","retry_after_ms":2000}}"#;
        let first = attempt(0, &[order, lost, busy, busy]).unwrap();
        assert_eq!(attempt(1, &[]), None, "the node asked for a longer backoff");
        let second = attempt(2, &[order, busy]).unwrap();
        assert!(second.starts_with(r#"{"id":"c""#) && first.ends_with(&second), "{first} {second}");
        assert_eq!(attempt(10, &[]), None);
        assert_eq!((tally.counts.steps, tally.latencies.steps.max().as_secs(), lock(&crowd.state).buying), (2, 2, 0));
        let totals = lock(&crowd.totals);
        assert_eq!(totals.first_problems, [("overloaded", 2), ("sold-out", 1)].into());
        assert_eq!(totals.failed, [("overloaded", 1), ("sold-out", 1)].into());
    }
}
