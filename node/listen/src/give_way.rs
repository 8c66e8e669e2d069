//! Gives a node's other tasks priority over client connections during overload.
//!
//! Tokio has no priorities. A heartbeat would wait behind thousands of busy connections, and an overloaded leader would seem dead. So a
//! timer measures the runtime's lag. While it is late, connections queue here, and resume a few at a time. Separate threads would work too,
//! but their wake-ups add a quarter to each order's processor time.
//!
//! A request is unknown until it is read. So a connection goes first if its current or latest request was [urgent](crate::set_urgent).

use std::collections::VecDeque;
use std::future::poll_fn;
use std::pin::Pin;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::task::ready;
use std::time::Duration;

use holdfast_node_process::locks::locked;
use tokio::runtime::Handle;
use tokio::sync::oneshot;
use tokio::task::yield_now;
use tokio::time::{Instant, sleep};

use crate::activity::is_urgent;
use crate::limits::{CALLED_A_WORKER, LAG_WATCHED_EVERY, MAX_LAG, ORDINARY_CALLED_PART};

/// The value of `late_at` while no timer runs.
const UNWATCHED: u64 = 0;

/// The queue of one listener.
pub(crate) struct GiveWay {
    began: Instant,
    /// The time from which the timer counts as late, in milliseconds since `began`.
    late_at: AtomicU64,
    queue: Mutex<Queue>,
}

#[derive(Default)]
struct Queue {
    urgent: VecDeque<oneshot::Sender<()>>,
    ordinary: VecDeque<oneshot::Sender<()>>,
    calls: usize,
}

impl GiveWay {
    pub(crate) fn new() -> Arc<Self> {
        Arc::new(Self { began: Instant::now(), late_at: UNWATCHED.into(), queue: Mutex::default() })
    }

    /// Wraps `connection` so that it queues before each poll while the runtime lags.
    pub(crate) fn queued<F: Future>(self: &Arc<Self>, connection: F) -> impl Future<Output = F::Output> + use<F> {
        let (this, mut connection, mut call) = (Arc::clone(self), Box::pin(connection), None);
        poll_fn(move |context| {
            if let Some(mut awaited) = call.take().or_else(|| this.join()) {
                let called = Pin::new(&mut awaited).poll(context);
                call = called.is_pending().then_some(awaited);
                _ = ready!(called);
            }
            connection.as_mut().poll(context)
        })
    }

    /// The connections that wait for the processor.
    pub(crate) fn length(&self) -> usize {
        let queue = locked(&self.queue);
        queue.urgent.len() + queue.ordinary.len()
    }

    /// How many connections have left the queue since the last call.
    pub(crate) fn take_calls(&self) -> usize {
        std::mem::take(&mut locked(&self.queue).calls)
    }

    /// Joins the queue if the timer is late, and starts the timer if none runs.
    fn join(self: &Arc<Self>) -> Option<oneshot::Receiver<()>> {
        let now = self.began.elapsed();
        if millis(now) < self.late_at.load(Ordering::Relaxed) {
            return None;
        }
        let mut queue = locked(&self.queue);
        match self.late_at.load(Ordering::Relaxed) {
            UNWATCHED => {
                self.late_at.store(millis(now + LAG_WATCHED_EVERY + MAX_LAG), Ordering::Relaxed);
                tokio::spawn(Arc::clone(self).watch());
                None
            }
            late_at if millis(now) < late_at => None,
            _ => {
                let (call, called) = oneshot::channel();
                if is_urgent() { &mut queue.urgent } else { &mut queue.ordinary }.push_back(call);
                Some(called)
            }
        }
    }

    /// The timer's task. After its sleep it wakes the queued connections in groups, until the queue is empty.
    async fn watch(self: Arc<Self>) {
        sleep(LAG_WATCHED_EVERY).await;
        let at_once = CALLED_A_WORKER * Handle::current().metrics().num_workers();
        while self.call(at_once) {
            yield_now().await;
        }
    }

    /// Wakes up to `most` queued connections. Returns false if the queue was empty.
    fn call(&self, most: usize) -> bool {
        let Queue { urgent, ordinary, calls } = &mut *locked(&self.queue);
        let count = (urgent.len() + ordinary.len()).min(most);
        *calls = calls.saturating_add(count);
        let first = urgent.len().min(most - ordinary.len().min(most / ORDINARY_CALLED_PART));
        if count == 0 {
            self.late_at.store(UNWATCHED, Ordering::Relaxed);
        }
        // The connection may have been closed.
        urgent.drain(..first).chain(ordinary.drain(..count - first)).for_each(|call| _ = call.send(()));
        count > 0
    }
}

fn millis(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;
    use tokio::task::JoinSet;

    use super::*;

    const STEP: Duration = Duration::from_millis(1);
    const HEARTBEAT: Duration = Duration::from_millis(50);

    /// Runs connections of three steps each. Returns the longest gap between two heartbeats meanwhile.
    async fn longest_gap(connections: u32, give_way: Option<Arc<GiveWay>>) -> Duration {
        let connection = async || {
            for _ in 0..3 {
                // The first poll moves the clock.
                tokio::time::advance(STEP).now_or_never();
                yield_now().await;
            }
        };
        let (mut tasks, began) = (JoinSet::new(), Instant::now());
        let heartbeats = tokio::spawn(async move {
            let (mut last, mut longest) = (began, Duration::ZERO);
            while began.elapsed() < 3 * connections * STEP {
                sleep(HEARTBEAT).await;
                (longest, last) = (longest.max(last.elapsed()), Instant::now());
            }
            longest
        });
        for _ in 0..connections {
            match &give_way {
                Some(give_way) => tasks.spawn(give_way.queued(connection())),
                None => tasks.spawn(connection()),
            };
        }
        tasks.join_all().await;
        heartbeats.await.unwrap()
    }

    #[tokio::test(start_paused = true)]
    async fn a_heartbeat_passes_a_crowd_of_connections_and_all_of_them_finish() {
        assert!(longest_gap(2_000, None).await > Duration::from_secs(1));
        let give_way = GiveWay::new();
        let gap = longest_gap(2_000, Some(Arc::clone(&give_way))).await;
        assert!(gap < 4 * HEARTBEAT, "{gap:?}");
        sleep(2 * LAG_WATCHED_EVERY).await;
        assert_eq!(Arc::strong_count(&give_way), 1, "an idle listener has a timer");
    }

    #[tokio::test(start_paused = true)]
    async fn urgent_connections_go_first_and_leave_the_others_a_share() {
        let (give_way, room) = (GiveWay::new(), crate::room::Room::new(STEP));
        give_way.late_at.store(1, Ordering::Relaxed);
        tokio::time::advance(STEP).await;
        let join = |is_urgent| {
            let connection = async {
                crate::set_urgent(is_urgent);
                [(); 10].map(|()| give_way.join().unwrap())
            };
            room.activity().of(connection).now_or_never().unwrap()
        };
        let calls = [false, true].map(join);
        give_way.call(8);
        assert_eq!(calls.map(|calls| calls.iter().filter(|call| !call.is_empty()).count()), [2, 6]);
    }

    #[tokio::test(start_paused = true)]
    async fn nobody_queues_while_the_runtime_keeps_up() {
        let give_way = GiveWay::new();
        for _ in 0..100 {
            assert!(give_way.join().is_none());
            sleep(STEP).await;
        }
    }
}
