//! Admission control: bounds the new orders in progress, so that a larger crowd does not make a node sell less.
//!
//! A new order or a join of a line needs a `Permit` until it has its answer. Confirms and the other steps need none, so they wait behind
//! at most the admitted orders. A request asks for its permit only when its whole body has arrived, so a slow sender holds none.
//!
//! A batch waits unparsed, and is refused as a whole: parsing it would cost half as much as selling it. A single request is parsed first,
//! which costs little beside reading it. So a bot over its rate limit takes no place in the queue, and a retry still finds its order.
//!
//! | module | holds |
//! |---|---|
//! | `bound` | how many orders may be in progress |
//! | `queue` | which waiting request is next, and which is refused |

mod bound;
mod queue;
#[cfg(test)]
mod tests;

use std::sync::Mutex;
use std::time::Duration;

use holdfast_node_listen::join_backlog;
use holdfast_node_process::locks::locked;
use tokio::sync::{Notify, oneshot};
use tokio::time::Instant;

pub use self::bound::{Bottleneck, Load};
use self::bound::{Bound, Count};
pub(crate) use self::queue::{Flow, Shed, Waiting};
use self::queue::{Queue, Verdict};

/// The settings of a node from which admission control derives its own.
#[derive(Clone, Copy, Debug)]
pub struct AdmissionConfig {
    /// Most requests in one batch of the Desk.
    pub batch: usize,
    /// Time from the arrival of a request to its deadline.
    pub request_ttl: Duration,
    /// The memory for all requests. Waiting ones leave some for confirms.
    pub memory_bytes: usize,
    /// The most connections of a listener. Waiting requests leave some for confirms.
    pub connections: usize,
}

/// The admission control of one node. Call [`tick`](Self::tick) regularly, from [`woken`](Self::woken) until it reports that it is idle.
pub struct Admission {
    state: Mutex<State>,
    woken: Notify,
}

struct State {
    in_progress: Count,
    /// The orders that were answered since the last tick.
    ended: usize,
    is_idle: bool,
    bound: Bound,
    queue: Queue,
}

/// What a tick has found.
#[derive(Clone, Copy, Debug)]
pub struct AdmissionView {
    /// Orders that have a permit.
    pub in_progress: usize,
    /// The number of those from which further ones wait.
    pub limit: usize,
    /// The reason for that limit.
    pub bottleneck: Bottleneck,
    /// Orders that wait for a permit.
    pub waiting: usize,
    /// The memory that is counted for their requests.
    pub waiting_bytes: usize,
    /// The longest wait of one of them, not counting an election.
    pub wait: Duration,
    /// Whether no tick is needed before the next order.
    pub is_idle: bool,
}

/// The right of some orders to be in progress, until it is dropped.
pub(crate) struct Permit<'a> {
    admission: &'a Admission,
    orders: usize,
}

/// A request's place in the queue. If its client leaves just as it is admitted, this returns the permit.
struct Place<'a> {
    admission: &'a Admission,
    orders: usize,
    verdict: oneshot::Receiver<Verdict>,
}

impl Admission {
    /// Admission control for a node that knows no leader yet.
    pub fn new(config: AdmissionConfig) -> Self {
        let state =
            State { in_progress: Count::default(), ended: 0, is_idle: false, bound: Bound::new(&config), queue: Queue::new(config) };
        Self { state: Mutex::new(state), woken: Notify::new() }
    }

    /// Admits `orders` orders together, at once or after a wait. They may exceed the limit, so a batch of any size gets its turn.
    pub(crate) async fn enter(&self, orders: usize, waiting: impl FnOnce() -> Waiting) -> Result<Permit<'_>, Shed> {
        let verdict = {
            let mut state = locked(&self.state);
            if std::mem::take(&mut state.is_idle) {
                self.woken.notify_one();
            }
            // While there is room, nobody waits.
            if state.has_room() {
                state.begin(Count { orders, requests: 1 });
                return Ok(Permit { admission: self, orders });
            }
            state.queue.push(Instant::now(), orders, waiting())?
        };
        // A shop's batches come on open connections. Holding new ones back would not shorten their queue.
        let _queued = if orders == 1 { join_backlog() } else { None };
        let mut place = Place { admission: self, orders, verdict };
        (&mut place.verdict).await.unwrap_or(Err(Shed::NoLeader))?;
        Ok(Permit { admission: self, orders })
    }

    /// Notes that the cluster allows at most `requests` requests in a batch.
    pub fn bound_batches(&self, requests: usize) {
        let bound = &mut locked(&self.state).bound;
        bound.batch = bound.batch.min(requests);
    }

    /// Notes a change of the leader.
    pub fn leader_changed(&self, has_leader: bool) {
        locked(&self.state).queue.leader_changed(has_leader.then(Instant::now));
    }

    /// Adapts the limit to the `load` of the time since the last tick, and refuses the requests that have waited too long.
    pub fn tick(&self, load: Load) -> AdmissionView {
        let (state, now) = (&mut *locked(&self.state), Instant::now());
        let ended = std::mem::take(&mut state.ended);
        state.bound.observe(load, state.in_progress, ended);
        state.admit_waiting();
        let wait = state.queue.longest_wait(now);
        state.queue.expire(now, state.bound.per_second());
        let ((limit, bottleneck), (waiting, waiting_bytes)) = (state.bound.limit(), state.queue.size());
        let in_progress = state.in_progress.orders;
        // If orders wait below their limit, that of the requests holds them back.
        let (limit, bottleneck) =
            if waiting > 0 && in_progress < limit { (in_progress, Bottleneck::Processor) } else { (limit, bottleneck) };
        state.is_idle = state.in_progress.requests + ended == 0 && bottleneck == Bottleneck::Batches;
        AdmissionView { in_progress, limit, bottleneck, waiting, waiting_bytes, wait, is_idle: state.is_idle }
    }

    /// Waits for the first order after an idle tick.
    pub async fn woken(&self) {
        self.woken.notified().await;
    }
}

impl State {
    fn has_room(&self) -> bool {
        self.in_progress.orders < self.bound.limit().0 && self.in_progress.requests < self.bound.request_limit()
    }

    fn begin(&mut self, Count { orders, requests }: Count) {
        self.in_progress.orders += orders;
        self.in_progress.requests += requests;
    }

    fn admit_waiting(&mut self) {
        while self.has_room()
            && let Some(admitted) = self.queue.admit_next()
        {
            self.begin(admitted);
        }
    }
}

impl Permit<'_> {
    /// Replaces the estimated number of orders by the real one.
    pub(crate) fn correct(&mut self, orders: usize) {
        let mut state = locked(&self.admission.state);
        state.in_progress.orders = state.in_progress.orders - std::mem::replace(&mut self.orders, orders) + orders;
        state.admit_waiting();
    }
}

impl Drop for Permit<'_> {
    fn drop(&mut self) {
        let mut state = locked(&self.admission.state);
        state.in_progress.orders -= self.orders;
        state.in_progress.requests -= 1;
        state.ended += self.orders;
        state.admit_waiting();
    }
}

impl Drop for Place<'_> {
    fn drop(&mut self) {
        self.verdict.close();
        if let Ok(Ok(())) = self.verdict.try_recv() {
            drop(Permit { admission: self.admission, orders: self.orders });
        }
    }
}
