//! The holds of a crowd: when they are due, and their requests. None is repeated.

use std::sync::Arc;
use std::time::{Duration, Instant};

use super::Plan;
use super::confirms::Paid;
use super::crowd::{Crowd, State, lock};
use crate::bench::answer::Answer;
use crate::bench::outcome::Outcome;
use crate::bench::request::{self, Uuids};
use crate::bench::schedule::Schedule;
use crate::bench::tally::{Kind, Tally, Window};
use crate::bench::thread::{Pace, ThreadSetup};
use crate::bench::work::{Request, Work, count_batch};

/// When the holds of one thread are due: first by a schedule, if there is one, and then in a closed loop.
pub(super) struct Arrivals {
    schedule: Option<Schedule>,
    /// The schedule ends here, and the closed loop begins.
    closed_from: Instant,
    until: Instant,
    patience: Duration,
    /// Holds in a request.
    size: u64,
    /// This thread's buyers of the closed loop.
    buyers: u64,
    /// Holds that found no connection in time.
    pub(super) unsent: u64,
}

impl Arrivals {
    pub(super) fn new(plan: &Plan, setup: &ThreadSetup, window: Window) -> Self {
        let (schedule, closed_from) = match setup.pace {
            Pace::Closed => (None, window.start),
            Pace::Open { per_second, count } => {
                (Some(Schedule::new(window.start, per_second, count, setup.number, setup.threads)), window.until)
            }
        };
        let (size, buyers) = (plan.size() as u64, plan.buyers().div_ceil(setup.threads).max(plan.size()) as u64);
        Self { schedule, closed_from, until: window.until + plan.after, patience: plan.patience, size, buyers, unsent: 0 }
    }

    /// When the next scheduled request is due.
    pub(super) fn due(&self) -> Option<Instant> {
        self.schedule.as_ref()?.due().filter(|due| *due < self.closed_from)
    }

    pub(super) fn is_over(&self, now: Instant) -> bool {
        now >= self.until && self.due().is_none()
    }

    pub(super) fn drop_overdue(&mut self, now: Instant) {
        if let (Some(schedule), Some(oldest)) = (&mut self.schedule, now.checked_sub(self.patience)) {
            self.unsent += self.size * schedule.left_before(oldest.min(self.closed_from)).count() as u64;
        }
    }

    fn take(&mut self, now: Instant, buying: u64) -> Option<Instant> {
        self.drop_overdue(now);
        let has_free_buyers = (self.closed_from..self.until).contains(&now) && buying + self.size <= self.buyers;
        self.schedule.as_mut().and_then(|schedule| schedule.take(now, self.closed_from)).or(has_free_buyers.then_some(now))
    }
}

/// Writes holds, and queues a confirm for each accepted one.
pub(super) struct Holds {
    crowd: Arc<Crowd>,
    uuids: Uuids,
    next: u64,
    /// Scratch space for a request's body.
    body: Vec<u8>,
}

impl Holds {
    pub(super) fn new(crowd: &Arc<Crowd>) -> Self {
        Self { crowd: Arc::clone(crowd), uuids: Uuids::random(), next: 0, body: Vec::new() }
    }
}

impl Work for Holds {
    fn take_due(&mut self, now: Instant) -> Option<Instant> {
        let State { arrivals: Some(arrivals), buying, .. } = &mut *lock(&self.crowd.state) else { return None };
        arrivals.take(now, *buying).inspect(|_| *buying += arrivals.size)
    }

    fn next(&mut self, _: Instant, host: &str, out: &mut Vec<u8>) -> Request {
        let (first, count, uuids) = (self.next, self.crowd.plan.size() as u64, self.uuids);
        let names = |call: u64| [uuids.get(2 * call), uuids.get(2 * call + 1)];
        self.next += count;
        if self.crowd.plan.per_request.is_some() {
            request::checkouts(out, &mut self.body, host, &self.crowd.sku, (first..self.next).map(names));
            return Request::Batch { first, count };
        }
        let [key, buyer] = names(first);
        request::checkout(out, host, &key, &buyer, &self.crowd.sku);
        Request::Order { number: first, sku: 0, attempt: 0 }
    }

    fn finished(&mut self, request: Request, outcome: &Outcome<'_>, tally: &mut Tally) {
        let mut paid = Paid::new(outcome.times.ended, outcome.times.intended >= tally.window.until);
        if let Request::Batch { count, .. } = request {
            count_batch(Kind::Order, count, outcome, tally, |id| paid.push(id));
        } else {
            tally.note(Kind::Order, outcome.verdict(), outcome.times);
            if let Some(id) = outcome.answer.as_ref().filter(|answer| answer.is_success()).and_then(Answer::order_id) {
                paid.push(id);
            }
        }
        let mut state = lock(&self.crowd.state);
        state.buying -= self.crowd.plan.size() as u64 - paid.count;
        if paid.count > 0 {
            state.queue.push(outcome.times.ended, paid);
            self.crowd.changed.notify_one();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_crowd_ignores_the_answers_and_the_closed_loop_after_it_waits_for_them() {
        let (start, patience) = (Instant::now(), Duration::from_millis(250));
        let at = |ms| start + Duration::from_millis(ms);
        let schedule = Some(Schedule::new(start, 10.0, u64::MAX, 0, 1));
        let mut arrivals = Arrivals { schedule, closed_from: at(1_000), until: at(2_000), patience, size: 4, buyers: 8, unsent: 0 };
        assert_eq!([arrivals.take(at(10), 999), arrivals.take(at(10), 0)], [Some(start), None]);
        assert_eq!((arrivals.take(at(700), 999), arrivals.unsent), (Some(at(500)), 16));
        assert_eq!([arrivals.take(at(1_500), 5), arrivals.take(at(1_500), 4)], [None, Some(at(1_500))]);
        assert_eq!((arrivals.take(at(2_000), 0), arrivals.unsent, arrivals.is_over(at(2_000))), (None, 32, true));
    }
}
