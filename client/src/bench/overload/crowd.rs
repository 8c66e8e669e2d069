//! One thread of a crowd: a worker for holds, a worker for confirms, and what they share.

use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Instant;

use tokio::sync::Notify;

use super::Plan;
use super::confirms::{Confirms, Queue};
use super::holds::{Arrivals, Holds};
use crate::bench::limits::{IDLE_GRAIN, PACE_GRAIN};
use crate::bench::machine;
use crate::bench::pacer::Pacer;
use crate::bench::thread::{self, ThreadCost, ThreadResult, ThreadSetup};
use crate::bench::work::Work;
use crate::bench::worker::{Source, Worker};

/// The counts of all threads that a `Tally` has no place for.
#[derive(Debug, Default)]
pub(super) struct Totals {
    /// Confirms whose first attempt failed, by problem.
    pub(super) first_problems: BTreeMap<&'static str, u64>,
    /// Confirms that were given up, by their last problem.
    pub(super) failed: BTreeMap<&'static str, u64>,
    /// Purchases of the closed loop in each second after the crowd.
    pub(super) after: Vec<u64>,
    pub(super) last_hold_answered: Option<Instant>,
}

/// The buyers of one thread.
pub(super) struct Crowd {
    pub(super) plan: Plan,
    pub(super) sku: Arc<str>,
    pub(super) totals: Arc<Mutex<Totals>>,
    /// Only this thread locks it.
    pub(super) state: Mutex<State>,
    /// Signals that a response to one worker may have made a request of the other due.
    pub(super) changed: Notify,
}

#[derive(Default)]
pub(super) struct State {
    /// `None` until the measurement starts.
    pub(super) arrivals: Option<Arrivals>,
    pub(super) queue: Queue,
    /// Buyers whose hold was sent, and whose purchase has not ended.
    pub(super) buying: u64,
}

pub(super) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Crowd {
    pub(super) fn new(plan: &Plan, sku: &Arc<str>, totals: &Arc<Mutex<Totals>>) -> Arc<Self> {
        lock(totals).after = (0..plan.after.as_secs()).map(|_| 0).collect();
        let (plan, sku, totals) = (plan.clone(), Arc::clone(sku), Arc::clone(totals));
        Arc::new(Self { plan, sku, totals, state: Mutex::default(), changed: Notify::new() })
    }

    /// Runs until every purchase has ended, or until an interrupt.
    pub(super) async fn run(self: Arc<Self>, mut setup: ThreadSetup) -> Option<ThreadResult> {
        let works: [Box<dyn Work>; 2] = [Box::new(Confirms::new(&self)), Box::new(Holds::new(&self))];
        let workers = works.map(|work| Rc::new(Worker::new(setup.targets.clone(), work, Arc::clone(&setup.signals))));
        let (mut pacer, window) = thread::prepare(&mut setup, &workers).await?;
        let before = machine::thread_use();
        lock(&self.state).arrivals = Some(Arrivals::new(&self.plan, &setup, window));
        for worker in &workers {
            worker.begin(window, Source::Work);
        }
        tokio::select! {
            () = self.keep_time(&workers, &mut pacer) => {}
            () = self.follow_responses(&workers) => {}
        }
        let used = machine::thread_use().since(before);
        let [confirms, holds] = &workers;
        let mut tally = holds.finish()?;
        let mut totals = lock(&self.totals);
        totals.last_hold_answered = totals.last_hold_answered.max(tally.last_answered);
        drop(totals);
        tally.add(&confirms.finish()?);
        self.give_up(|_| true);
        tally.counts.unsent = lock(&self.state).arrivals.as_ref()?.unsent;
        Some(ThreadResult { tally, cost: ThreadCost { sending: used, whole: used } })
    }

    /// Sends what falls due, and ends the waits that last too long.
    async fn keep_time(&self, [confirms, holds]: &[Rc<Worker>; 2], pacer: &mut Pacer) {
        loop {
            confirms.send_due();
            holds.send_due();
            let now = Instant::now();
            self.give_up(|paid| paid.is_overdue(now));
            let due = {
                let State { arrivals: Some(arrivals), buying, .. } = &mut *lock(&self.state) else { return };
                arrivals.drop_overdue(now);
                if holds.should_stop() || arrivals.is_over(now) && *buying == 0 {
                    return;
                }
                arrivals.due().filter(|_| holds.has_idle())
            };
            let pause = due.map_or(IDLE_GRAIN, |due| due.saturating_duration_since(now).clamp(PACE_GRAIN, IDLE_GRAIN));
            if pacer.sleep(pause).await.is_err() {
                return;
            }
        }
    }

    async fn follow_responses(&self, [confirms, holds]: &[Rc<Worker>; 2]) {
        loop {
            self.changed.notified().await;
            confirms.send_due();
            holds.send_due();
        }
    }
}
