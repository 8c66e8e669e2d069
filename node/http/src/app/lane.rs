//! A lane limits the processor time of expensive reads that need no API key.
//!
//! Such a read runs on a blocking thread, because the async workers must serve orders and heartbeats. Its duration is charged to a budget,
//! and later reads wait until the budget has recovered. A waiting read costs only its connection. Durations are wall-clock time, so a node
//! with busy cores serves fewer reads.
//!
//! A hash of what is read assigns each read to one of several queues. So a crowd at one sale delays the reads of another sale by only one
//! turn.

use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher, Hash};
use std::sync::Arc;
use std::time::Duration;

use holdfast_api::ProblemType;
use holdfast_node_process::locks::locked;
use tokio::runtime::Handle;
use tokio::sync::{Mutex, MutexGuard, OwnedSemaphorePermit, Semaphore};
use tokio::time::{Instant, sleep, timeout};

use crate::limits::{LANE_PART, LANE_QUEUES, MAX_LANE_CHARGE, READ_BURST, READ_WAIT};
use crate::reply::Reply;

/// A rate limit on the time that reads take. Each read moves `used_until` further into the future. While `used_until` is more than
/// `READ_BURST` ahead of the clock, new reads must wait.
#[derive(Default)]
pub(crate) struct Budget {
    used_until: std::sync::Mutex<Option<Instant>>,
}

/// Limits the concurrency and the processor time of one kind of expensive read.
pub(crate) struct Lane {
    queues: [Mutex<()>; LANE_QUEUES],
    threads: Arc<Semaphore>,
    budget: Arc<Budget>,
    cores: u32,
}

/// A permit to run expensive work in a lane.
pub(crate) struct Turn<'a> {
    lane: &'a Lane,
    thread: Arc<OwnedSemaphorePermit>,
    _first: MutexGuard<'a, ()>,
}

/// Number of threads that run the node's tasks.
pub(crate) fn workers() -> u32 {
    Handle::try_current().ok().and_then(|runtime| u32::try_from(runtime.metrics().num_workers()).ok()).unwrap_or(1)
}

/// The refusal of a read that would wait longer than [`READ_WAIT`].
pub(crate) fn crowded() -> Reply {
    Reply::new(ProblemType::Overloaded, "Too many costly reads wait at this node. Repeat the request later, or read through a cache.")
}

impl Budget {
    /// How long the next reader must wait.
    pub(crate) fn debt(&self) -> Duration {
        let ahead = locked(&self.used_until).map(|until| until.saturating_duration_since(Instant::now()));
        ahead.unwrap_or_default().saturating_sub(READ_BURST)
    }

    pub(crate) fn spend(&self, time: Duration) {
        let (mut until, now) = (locked(&self.used_until), Instant::now());
        *until = Some(until.map_or(now, |until| until.max(now)) + time);
    }
}

impl Lane {
    /// A lane that runs at most `at_once` reads at a time. Together they get 1/[`LANE_PART`] of the time of `cores` cores.
    pub(crate) fn new(at_once: u32, cores: u32) -> Self {
        let threads = Arc::new(Semaphore::new(at_once as usize));
        Self { queues: std::array::from_fn(|_| Mutex::default()), threads, budget: Arc::default(), cores }
    }

    /// Waits for a turn, without a timeout. Reads with the same `subject` run one at a time.
    pub(crate) async fn turn(&self, subject: impl Hash) -> Option<Turn<'_>> {
        // The hasher is not randomized, so that simulation runs are deterministic.
        let hash = BuildHasherDefault::<DefaultHasher>::default().hash_one(subject);
        let first = self.queues[usize::try_from(hash % LANE_QUEUES as u64).ok()?].lock().await;
        let thread = Arc::new(Arc::clone(&self.threads).acquire_owned().await.ok()?);
        let debt = self.budget.debt();
        if !debt.is_zero() {
            sleep(debt).await;
        }
        Some(Turn { lane: self, thread, _first: first })
    }

    /// Like [`turn`](Self::turn), but refuses after [`READ_WAIT`].
    pub(crate) async fn turn_in_time(&self, subject: impl Hash) -> Result<Turn<'_>, Reply> {
        timeout(READ_WAIT, self.turn(subject)).await.ok().flatten().ok_or_else(crowded)
    }
}

impl Turn<'_> {
    /// Wraps `work` for a blocking thread. The wrapper holds the permit and charges the budget even if the request is dropped meanwhile.
    pub(crate) fn charged<T, W: FnOnce() -> T>(&self, work: W) -> impl FnOnce() -> T + use<T, W> {
        let (thread, budget, cores) = (Arc::clone(&self.thread), Arc::clone(&self.lane.budget), self.lane.cores);
        move || {
            let began = Instant::now();
            let done = work();
            budget.spend((began.elapsed() * LANE_PART / cores).min(MAX_LANE_CHARGE));
            drop(thread);
            done
        }
    }

    /// Runs `work` on a blocking thread.
    pub(crate) async fn run<T: Send + 'static>(&self, work: impl FnOnce() -> T + Send + 'static) -> Result<T, Reply> {
        holdfast_raft::blocking(self.charged(work)).await.map_err(|_| Reply::internal())
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;

    use super::*;

    #[test]
    fn a_subject_leaves_a_turn_to_the_others_and_work_outlives_its_reader() {
        let lane = Lane::new(2, 1);
        let turn = |buyer: &str| lane.turn(buyer).now_or_never().flatten();
        let first = turn("ann").unwrap();
        assert!(turn("ann").is_none());
        let second = turn("bob").unwrap();
        let work = second.charged(|| ());
        drop(second);
        assert!(turn("bob").is_none(), "both threads are taken");
        drop((work, first));
        assert!(turn("ann").is_some());
    }

    #[tokio::test(start_paused = true)]
    async fn work_is_paid_for_by_a_wait_and_a_long_wait_is_refused() {
        let (lane, took) = (Lane::new(1, 1), READ_BURST);
        // Simulate work that lasts `took`: one poll of `advance` is enough to move the paused clock.
        lane.turn("ann").await.unwrap().charged(|| tokio::time::advance(took).now_or_never())();
        let began = Instant::now();
        drop(lane.turn_in_time("bob").await.unwrap());
        assert_eq!(began.elapsed() + READ_BURST, took * LANE_PART);
        lane.budget.spend(2 * READ_WAIT);
        assert_eq!(lane.turn_in_time("bob").await.err().unwrap().kind, ProblemType::Overloaded);
    }
}
