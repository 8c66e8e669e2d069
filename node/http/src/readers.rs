//! Gives orders and heartbeats priority over reads.
//!
//! Tokio runs tasks in the order in which they wake, so an order would wait behind every ready read each time it is polled. Two rules
//! prevent that:
//!
//! * Only a few reads are polled before the other tasks run again. On an idle node, reads can still use the whole processor.
//! * Large responses have a bandwidth limit, because sending one costs as much as many orders.
//!
//! Reads that are costly to compute also queue in a [lane](crate::app::lane), which limits their processor time.

use std::pin::pin;
use std::sync::Arc;
use std::task::{Context, Poll, Wake, Waker};
use std::time::Duration;

use holdfast_node_listen::join_backlog;
use tokio::sync::{Notify, Semaphore};
use tokio::time::sleep;

use crate::app::lane::{Budget, crowded, workers};
use crate::limits::{LARGE_ANSWER_BYTES_PER_SECOND, LATER_READ_STEPS_AT_ONCE, READ_STEPS_AT_ONCE, READ_WAIT};
use crate::reply::Reply;

/// Schedules the reads of one listener. Each listener has its own, so that a crowd of buyers does not delay operators.
pub(crate) struct Readers {
    first_steps: Semaphore,
    /// Permits for polling the future of a read that has already started. New reads use `first_steps` instead. A started read must not
    /// queue behind new reads, because it may hold a resource that other requests wait for.
    later_steps: Semaphore,
    sending: Budget,
    bytes_per_second: f64,
}

/// A waker that signals that a read can be polled again.
#[derive(Default)]
struct Woken(Notify);

impl Wake for Woken {
    fn wake(self: Arc<Self>) {
        self.0.notify_one();
    }
}

impl Readers {
    pub(crate) fn new() -> Self {
        let workers = workers();
        let steps = |each: usize| Semaphore::new(each * workers as usize);
        let bytes_per_second = f64::from(LARGE_ANSWER_BYTES_PER_SECOND) * f64::from(workers);
        Self {
            first_steps: steps(READ_STEPS_AT_ONCE),
            later_steps: steps(LATER_READ_STEPS_AT_ONCE),
            sending: Budget::default(),
            bytes_per_second,
        }
    }

    /// Runs the future `read`, taking a permit for each poll, so that only a few reads run before orders get their turn. Limiting only the
    /// first poll would not be enough: all reads that wait for the same entry or read index wake at once.
    pub(crate) async fn in_turns<F: Future>(&self, read: F) -> F::Output {
        let (mut read, woken) = (pin!(read), Arc::<Woken>::default());
        let (waker, mut steps) = (Waker::from(Arc::clone(&woken)), &self.first_steps);
        loop {
            let queued = if steps.available_permits() == 0 { join_backlog() } else { None };
            let turn = steps.acquire().await;
            drop(queued);
            let step = read.as_mut().poll(&mut Context::from_waker(&waker));
            // Yield while holding the permit, so that Tokio runs other tasks and polls the sockets before another read gets it. Tokio does
            // not promise that behaviour, so a test checks it.
            tokio::task::yield_now().await;
            drop(turn);
            match step {
                Poll::Ready(answer) => return answer,
                Poll::Pending => woken.0.notified().await,
            }
            steps = &self.later_steps;
        }
    }

    /// Waits until an answer of this length may be sent, or refuses at once if that would take longer than [`READ_WAIT`].
    pub(crate) async fn pace(&self, bytes: u64) -> Result<(), Reply> {
        let debt = self.sending.debt();
        if debt > READ_WAIT {
            return Err(crowded());
        }
        self.sending.spend(Duration::from_secs_f64(bytes as f64 / self.bytes_per_second));
        if !debt.is_zero() {
            sleep(debt).await;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering};

    use futures_util::future::join_all;
    use tokio::sync::Barrier;
    use tokio::time::Instant;

    use super::*;
    use crate::limits::READ_BURST;

    #[tokio::test]
    async fn another_task_waits_for_a_few_steps_of_a_crowd_also_if_all_of_it_wakes_at_once() {
        const CROWD: usize = 500;
        let shared = Arc::new((Readers::new(), Barrier::new(CROWD), AtomicUsize::new(0)));
        for _ in 0..CROWD {
            let shared = Arc::clone(&shared);
            tokio::spawn(async move {
                let (readers, all, steps) = &*shared;
                let read = async {
                    steps.fetch_add(1, Ordering::Relaxed);
                    all.wait().await;
                    steps.fetch_add(1, Ordering::Relaxed);
                };
                readers.in_turns(read).await;
            });
        }
        let other = async move {
            let (mut seen, mut most) = (0, 0);
            while seen < 2 * CROWD {
                tokio::task::yield_now().await;
                let now = shared.2.load(Ordering::Relaxed);
                (seen, most) = (now, most.max(now - seen));
            }
            most
        };
        let most = tokio::spawn(other).await.unwrap();
        assert!(most <= CROWD / 10, "a task waited for {most} steps");
    }

    #[tokio::test(start_paused = true)]
    async fn large_answers_leave_at_their_rate_and_those_that_would_wait_too_long_are_refused() {
        let (readers, began) = (Readers::new(), Instant::now());
        let send = async || readers.pace(LARGE_ANSWER_BYTES_PER_SECOND.into()).await.ok().map(|()| began.elapsed());
        let after = |seconds| Duration::from_secs(seconds).checked_sub(READ_BURST);
        assert_eq!(join_all((0..5).map(|_| send())).await, [Some(Duration::ZERO), after(1), after(2), None, None]);
        assert_eq!(send().await, after(3), "a refusal uses nothing");
    }
}
